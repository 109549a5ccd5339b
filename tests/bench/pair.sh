#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The I/O pause of a Linux host when two servers fail over. README.md has the method. It needs root.
#
#	BENCH_REPEAT	rounds (default 3)
#	HF_EVENTS	only these of the functions event_*, in this order
# The libraries share variables with this file, and jq has its own.
# shellcheck disable=SC1091,SC2154,SC2016
. "$(dirname "$0")/../cluster/lib.sh"
. "$HF_DIR/lib-pair.sh"
HF_PCAP=0 hf_begin pair-bench
share=$HF_RUN/share
declare -A first_pid

# loop_make VARIABLE: the device goes away with the last process of this run.
loop_make() {
	local fd
	truncate -s 512M "$HF_RUN/$1.img"
	printf -v "$1" %s "$(losetup --find --show "$HF_RUN/$1.img")"
	# shellcheck disable=SC2034
	exec {fd}<"${!1}"
	losetup --detach "${!1}"
}

# server NAME COMMANDS
server() {
	timeout "$HF_GUARD" nsenter --target "${first_pid[$1]}" --mount --net --pid --uts --ipc \
		setpriv --bounding-set -sys_boot,-sys_module,-sys_time,-sys_rawio,-sys_nice,-sys_resource,-ipc_lock \
		env -i PATH=/usr/sbin:/usr/bin HOLDFAST_PROC_DRBD=/run/drbd bash -ec "$2" </dev/null
}

server_boot() {
	local network
	mkdir -p "$share/$1"
	in_net_start "server-$1" unshare --mount --net --pid --uts --ipc --kill-child \
		"$share/pair-server.sh" "$1" "$HF_RUN" "$server_root" "$volume" "$disk"
	disown
	hf_wait hf_guest_up_or_gone "$1" $!
	[ -e "$share/$1/up" ] || fail "server $1 does not boot"
	first_pid[$1]=$(pgrep --parent $!)
	for network in 1 2 3; do
		in_net ip link add "$1-$network" up master "fabric$network" type veth peer "eth$network" netns "${first_pid[$1]}"
		server "$1" "ip address add 10.77.$network.$(hf_guest_host "$1")/24 dev eth$network; ip link set eth$network up"
	done
	server "$1" 'ip link set lo up'
}

# Whether the standby is ready, and both monitors reach the host.
ready() {
	server "$off" 'holdfast pair status --json' |
		jq_true --arg on "$on" '.active == $on and .warnings == [] and all(.servers[]; .hosts_reached == 1)'
}

starts() { grep -ciF "Result of start operation for address on $off: ok" "$share/$off/pacemaker.log" || :; }
started() { [ "$(starts)" -gt "$1" ]; }

# measure WHAT AIM COMMAND...: the command makes the service move.
measure() {
	local before said
	HF_NAP=2 hf_wait ready || fail "the pair is not ready: $(server "$off" 'holdfast pair status')"
	before=$(starts)
	rm -f "$share/stop"
	guest_start c "/hf/stamp-dev -w 20 run /dev/csv1 /tmp/ledger through 2 3600 /hf/stop"
	guest c 'writes_wait /dev/csv1 110'
	sleep "$((RANDOM % 4)).$((RANDOM % 10))" # any phase of the monitors' probes
	"${@:3}"
	HF_NAP=0.25 hf_wait started "$before" || fail "$1: the service has not moved"
	: >"$share/stop"
	said=$(guest_wait c)
	writer_paused "$1" "$said" "$2"
	say "load average: $(cut -d' ' -f1 /proc/loadavg)"
	guest c '/hf/stamp-dev check /dev/csv1 /tmp/ledger'
	read -r on off <<<"$off $on"
}

switch() { server "$off" "holdfast pair switch $off" >/dev/null; }

# The other server has to replay the XFS log.
power_cut() {
	printf "link delete $on-%s\n" 1 2 3 | in_net ip -batch -
	server "$on" 'mountpoint -q /srv/holdfast; xfs_io -x -c shutdown /srv/holdfast'
	hf_proc_kill "$HF_RUN/procs/server-$on"
	hf_wait hf_gone "${first_pid[$on]}"
	rm "$share/$on/up"
}

event_switch() { measure switch 5000 switch; }

event_shell() {
	server "$on" "rm -f /run/prompt
		sleep $HF_GUARD | PROMPT_COMMAND=': >/run/prompt' script -c 'cd /srv/holdfast && exec bash --norc -i' /dev/null &
		until [ -e /run/prompt ]; do sleep 0.1; done" >/dev/null 2>&1
	measure "switch with a shell in the volume" 5000 switch
}

event_carrier() {
	measure "lost carrier" 15000 path_cut "$on" 1
	path_mend "$off" 1
	sleep 20 # the monitor's hold-down time
}

event_power_cut() {
	measure "power cut" 15000 power_cut
	server_boot "$off"
	server "$off" 'systemctl enable --now corosync pacemaker'
}

HF_ROOT_KIND=${HF_SERVER_ROOT:-full} hf_root_make
server_root=$HF_ROOT
make -s -C "$HF_TOP" install B="$(realpath --relative-to="$HF_TOP" "$HF_BUILD")" DESTDIR="$HF_RUN/installed" PREFIX=/usr >/dev/null
ldd "$HF_BUILD"/holdfast{,d} | sed -n 's/.*=> \([^ ]*\).*/\1/p' | sort -u |
	xargs install -Dt "$HF_RUN/libraries/usr/lib/x86_64-linux-gnu"
cp "$HF_TOP/tests/bench/pair-server.sh" "$HF_DIR/guest-systemctl" "$share/"
loop_make volume
loop_make disk
server_boot a
server_boot b
server a 'holdfast init --server a=10.77.3.11 --server b=10.77.3.12 --volume /dev/disk/by-id/disk \
	--replication a=10.77.2.11 --replication b=10.77.2.12 --fence a=fence_instant --fence b=fence_instant \
	--network 10.77.1.100/24 --platform kvm --disk vms=64M --host c=iqn.2026-11.com.example:c
	cp /etc/holdfast/{pair.json,connect-*} /hf/' >/dev/null
server b 'holdfast init --join /hf/pair.json' >/dev/null
HF_GUEST_MEMORY=192M guest_boot c
HF_NAP=0.5 hf_wait somebody_serves || fail "no server serves: $(server a 'crm_mon -1')"
host_login c
for ((round = 0; round < ${BENCH_REPEAT:-3}; round++)); do
	for event in ${HF_EVENTS:-switch shell carrier power_cut}; do
		"event_$event"
	done
done
guest c no_io_errors
