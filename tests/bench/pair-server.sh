#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The inside of a server of pair.sh. Under its own name, it is the first process of new namespaces:
#
#	pair-server.sh NAME RUN ROOT VOLUME DISK
#
# Under the names of the links that it makes, it stands in for those programs. "DRBD" is one loop device that both servers see.
set -eu

boot() {
	local name=$1 run=$2 top=$2/$1 program
	[ $$ = 1 ] || { echo "only pair.sh can start this" >&2; exit 2; }
	hostname "$name"
	mkdir -p "$top"/{upper,work,root}
	mount -t overlay overlay -o "lowerdir=$run/installed:$3:$run/libraries,upperdir=$top/upper,workdir=$top/work" "$top/root"
	cd "$top/root"
	# The cluster gets no watchdog, no sysrq, no sysctl and no socket of this machine.
	mount -t proc -o ro proc proc
	mount -t sysfs sysfs sys
	mount -o remount,bind,ro sys
	mount -t tmpfs -o mode=755 tmpfs run
	mount -t tmpfs -o mode=755 tmpfs dev
	mkdir -p dev/{pts,disk/by-id} run/{lock,resource-agents} hf old
	mkdir -m 1777 dev/shm
	mount -t devpts -o newinstance devpts dev/pts
	mount --bind "$run/share" hf
	cp -a /dev/{null,zero,random,urandom,tty} dev/
	cp -a "$4" dev/drbd0
	cp -a "$5" dev/disk/by-id/disk
	ln -s pts/ptmx /proc/self/fd dev/
	ln -sf /proc/self/mounts etc/mtab
	for program in usr/bin/systemctl usr/sbin/{drbdadm,modprobe,fence_instant} usr/lib/ocf/resource.d/linbit/drbd; do
		ln -sf /hf/pair-server.sh "$program"
	done
	pivot_root . old
	hash -r
	umount --lazy /old
	exec bash -c ": >/hf/$name/up; while :; do sleep 3600; done"
}

set_roles() {
	printf ' 0: cs:Connected ro:%s ds:UpToDate/UpToDate C r-----\n    ns:0 oos:0\n' "$1" >/run/drbd
}

# meta_data ACTION...
meta_data() {
	echo "<resource-agent name=\"${0##*/}\"><version>1.0</version><parameters><parameter name=\"port\"/></parameters><actions>"
	printf '<action name="%s" timeout="60s"/>' "$@"
	echo '</actions></resource-agent>'
}

drbd_agent() {
	case $1 in
	meta-data) meta_data start stop promote demote monitor ;;
	start | demote) set_roles Secondary/Primary ;;&
	start) crm_attribute --promotion --update 10000 ;;
	promote) set_roles Primary/Secondary ;;
	stop) rm -f /run/drbd ;;
	monitor)
		[ -e /run/drbd ] || exit 7
		! grep -q ro:Primary /run/drbd || exit 8
		;;
	esac
}

# It only confirms a power cut that pair.sh has made.
fence_agent() {
	local request=action=metadata
	[ $# != 0 ] || request=$(cat)
	case $request in
	*action=metadata*) meta_data on off reboot monitor ;;
	*action=off* | *action=reboot*) [ ! -e "/hf/$(sed -n 's/^port=//p' <<<"$request")/up" ] ;;
	esac
}

cluster_start() {
	ulimit -l 64
	setsid -f corosync -f
	until corosync-cfgtool -s; do sleep 0.2; done
	install -m 666 /dev/null "/hf/$HOSTNAME/pacemaker.log"
	PCMK_logfile=/hf/$HOSTNAME/pacemaker.log setsid -f pacemakerd -f
}

case "${0##*/} ${1:-}" in
pair-server.sh*) boot "$@" ;;
"systemctl enable") cluster_start </dev/null >"/hf/$HOSTNAME/cluster.log" 2>&1 ;;
"drbdadm sh-minor") echo 0 ;;
"drbdadm sh-dev") echo /dev/drbd0 ;;
"drbdadm sh-ll-dev") echo /dev/disk/by-id/disk ;;
"drbdadm cstate") echo Connected ;;
"drbdadm dstate") echo UpToDate/UpToDate ;;
"drbd "*) drbd_agent "$1" ;;
fence_instant*) fence_agent "$@" ;;
esac
