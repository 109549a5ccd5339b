# SPDX-License-Identifier: Apache-2.0
# Functions for jobs in guests. Each job sources this file first. To start a process costs a guest much, so they read files with `read`.
# shellcheck shell=bash
set -euo pipefail

# Seconds after which a wait counts as a hang. Each job sets it to the host's HF_GUARD.
GUARD=240

# wait_for COMMAND...: repeats the command until it succeeds. Starting `sleep` each time would cost a guest much; nobody writes
# to this pipe.
[ -p /run/nap ] || mkfifo /run/nap 2>/dev/null || :
wait_for() {
	local end=$((SECONDS + GUARD))
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || { echo "waited too long for: $*" >&2; return 1; }
		read -rt 0.1 <>/run/nap || :
	done
}

# writes_wait DEVICE [N]: waits until N more writes to the device have ended, with or without an error. The kernel counts flushes as
# writes, so the default of 300 means more than 100 writes of stamp-dev.
writes_wait() {
	local stat ended
	stat=$(readlink -f "$1")
	stat=/sys/class/block/${stat##*/}/stat
	[ -e "$stat" ] || stat=/sys/dev/block/$(stat -L -c %Hr:%Lr "$1")/stat
	read -r _ _ _ _ ended _ <"$stat"
	wait_for writes_reach "$stat" $((ended + ${2:-300}))
}

writes_reach() {
	local ended
	read -r _ _ _ _ ended _ <"$1" && [ "$ended" -ge "$2" ]
}

# background: the rest of this job is a load. A guest has one processor, and the jobs that steer a scenario get it first.
background() {
	renice -n 5 -p $$ >/dev/null
}

# fails COMMAND...: checks that the command fails. (`! COMMAND` does not end a job if the command succeeds, unless it is the last
# command.)
fails() {
	if "$@"; then
		echo "succeeded: $*" >&2
		return 1
	fi
}

# initiator_start: loads the modules and starts iscsid.
initiator_start() {
	modprobe -a iscsi_tcp sd_mod sg
	setsid iscsid -f -d 2 >>"/hf/$HF_NAME/iscsid.log" 2>&1 &
	wait_for iscsid_answers
}

# initiator_patient: sets open-iscsi's time-outs to GUARD, for tests that cut no path. Call it before initiator_start.
initiator_patient() {
	sed -i -E "s/^(node\..*timeo\..*_timeout) = .*/\1 = $GUARD/" /etc/iscsi/iscsid.conf
	printf "discovery.sendtargets.timeo.%s_timeout = $GUARD\n" login auth active >>/etc/iscsi/iscsid.conf
}

# initiator_multipath REPLACEMENT_TIMEOUT: sets the time-outs of docs/multipath.md, for a host that logs in without its script.
initiator_multipath() {
	sed -i -E "s/^(node.startup) = .*/\1 = automatic/; s/^(node.*replacement_timeout) = .*/\1 = $1/
		s/^(node.*login_timeout) = .*/\1 = 5/; s/^(node.*noop_out_interval) = .*/\1 = 2/
		s/^(node.*noop_out_timeout) = .*/\1 = 3/" /etc/iscsi/iscsid.conf
}

# Status 21 means that there are no sessions.
iscsid_answers() {
	local status=0
	iscsiadm -m session || status=$?
	[ $status = 0 ] || [ $status = 21 ]
}

# node_set IQN NAME=VALUE...: changes the target's node record in open-iscsi.
node_set() {
	local iqn=$1 kv
	shift
	for kv; do
		iscsiadm -m node -T "$iqn" -o update -n "${kv%%=*}" -v "${kv#*=}"
	done
}

# iqn NAME: prints the full name of another target. After IQN=$(iqn NAME) the functions here use that target.
iqn() {
	echo "${IQN%:*}:$1"
}

# login [FABRIC]...: discovers the target and logs in through these fabrics, or through both. The initiator pings
# after 1 s of silence. After multipath_start it gives a path up 3 s later, and its I/O there fails after another 2 s.
login() {
	local f timeout=$GUARD
	[ ! -e /etc/multipath.conf ] || timeout=3
	iscsiadm -m discovery -t sendtargets -p "$PORTAL"
	node_set "$IQN" "node.conn[0].timeo.noop_out_interval=1" "node.conn[0].timeo.noop_out_timeout=$timeout"
	for f in "${@:-1 2}"; do
		path_login $f
	done
}

# path_login FABRIC...: logs in through these fabrics, after a discovery.
path_login() {
	local f
	for f; do
		iscsiadm -m node -T "$IQN" -p "10.77.$f.1:3260" --login
	done
}

# path_dev FABRIC: prints the disk of that path, for a target with one LUN.
path_dev() {
	local c address
	for c in /sys/class/iscsi_connection/connection*; do
		read -r address <"$c/persistent_address" && [ "$address" = "10.77.$1.1" ] || continue
		c=${c##*connection}
		ls -d "/sys/class/iscsi_session/session${c%:*}"/device/target*/*/block/* | sed 's,.*/,/dev/,'
	done
}

# multipath_start KEY: starts udevd and multipathd, which registers KEY on paths that are added later.
multipath_start() {
	cat >/etc/multipath.conf <<-EOF
		defaults {
			find_multipaths no
			user_friendly_names yes
			polling_interval 1
			max_polling_interval 1
			no_path_retry queue
			fast_io_fail_tmo 2
			reservation_key 0x$1:aptpl
		}
	EOF
	modprobe -a dm_multipath dm_service_time
	/lib/systemd/systemd-udevd --daemon
	multipathd
}

# paths_ready N: whether N paths of /dev/mapper/mpatha are usable. paths_wait N: waits for that.
paths_ready() {
	[ -b /dev/mapper/mpatha ] &&
		[ "$(multipathd show paths raw format '%t %T' | grep -c '^active ready')" = "$1" ]
}

paths_wait() {
	wait_for paths_ready "$1"
}

# lun_find IQN LUN: prints its block device, the first one if there are several paths. Fails if there is none.
lun_find() {
	local session name disk
	for session in /sys/class/iscsi_session/session*; do
		read -r name 2>/dev/null <"$session/targetname" && [ "$name" = "$1" ] || continue
		for disk in "$session"/device/target*/*:"$2"/block/*; do
			# A new disk is in sysfs before it can be opened.
			[ -e "$disk" ] && true 2>/dev/null <"/dev/${disk##*/}" && echo "/dev/${disk##*/}" && return 0
		done
	done
	return 1
}

# lun_dev IQN LUN: waits for the block device and prints it.
lun_dev() {
	wait_for lun_find "$1" "$2"
	lun_find "$1" "$2"
}

# no_io_errors: checks that the kernel has logged no I/O error since the boot or the last `dmesg -C`. Call it before a logout,
# because a partition scan that is still running then gets a harmless "device offline".
no_io_errors() {
	! dmesg | grep -E 'I/O error|EXT4-fs (error|warning)|XFS .*(error|orrupt|hut)'
}
