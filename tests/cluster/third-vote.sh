#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/pair-*.md: no fence devices, but sbd and a third vote on c. lib-drbd.sh says what each event checks.
#
#	HF_EVENTS="NAME ..."	only these of the functions event_*, in this order
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pair.sh"
hf_begin third-vote
hf_linux_default 6.1
HF_SERVER_ROOT=${HF_SERVER_ROOT:-full}
. "$HF_DIR/lib-drbd.sh"

# watch_role cannot tell whether a server is off, so each event marks it as fenced once it has stopped.
power_cut() {
	guest_kill "$1"
	touch "$share/fenced.$1"
}

# resets NODE: waits until it has reset itself.
resets() {
	hf_wait hf_guest_says "$1" 'sysrq: Resetting\|Restarting system' || fail "$1 has not reset itself"
	power_cut "$1"
}

# softdog would see the time of a pause in User-Mode Linux, which it does not in a virtual machine. sbd.sh tests its reset.
server_prepare() {
	guest "$1" 'cp -r /hf/server-programs/. /usr/
		modprobe softdog soft_noboot=1'
}

vote_start() { guest c 'corosync-qnetd'; }

event_vote_lost() {
	local stops
	stops=$(address_stops)
	writer_start
	guest c 'pkill -KILL -x corosync-qnetd'
	warns pair_third_vote
	refuses "$off" 'holdfast can-stop' "the third vote does not answer"
	vote_start
	all_clear
	writer_check
	expect "stops of the address" "$(address_stops)" "$stops"
}

event_standby_lost() {
	writer_start
	power_cut "$off"
	writer_check "power cut of the standby" 45000
	diverge
	servers_back "$off"
}

event_active_lost() {
	writer_start
	power_cut "$on"
	writer_check "power cut of the active server" 45000
	primary_is "$off"
	diverge
	servers_back "$off"
}

# isolate on|off: the servers do not reach each other, but both reach the host and the third vote.
isolate() {
	local port
	for port in {a,b}-{2,3}; do
		in_net bridge link set dev "$port" isolated "$1"
	done
}

# After active_lost, b is active. It must be gone before a is promoted.
event_split() {
	writer_start
	isolate on
	resets b
	writer_check split 45000
	primary_is a
	diverge
	isolate off
	servers_back b
}

# The active server resumes after the other has taken over. Its sbd stays stopped, as if no time had passed. A write on that server is
# issued as soon as it resumes, and must never end.
event_paused() {
	local pid
	read -r pid _ <"$HF_RUN/procs/guest-$on"
	writer_start
	guest_start "$on" 'wait_for test -e /hf/resumed; echo late | dd of=/srv/holdfast/late conv=fsync && : >/hf/acknowledged'
	guest "$on" 'pkill -STOP -x sbd'
	kill -STOP "$pid"
	rm "$share/$on/primary"
	writer_check "pause of the active server" 45000
	primary_is "$off"
	writer_start
	touch "$share/resumed"
	kill -CONT "$pid"
	resets "$off"
	rm "$share/resumed"
	[ ! -e "$share/acknowledged" ] || fail "$off completed a write after $on had taken over"
	writer_check
	# The resumed server may have joined before its reset. Pacemaker then fences it again, once it has noticed the loss. A real server
	# waits 30 s after its boot for that.
	guest "$on" "offline() { crm_mon -1 | grep -qF 'OFFLINE: [ $off ]'; }; wait_for offline; crm_resource --wait"
	servers_back "$off"
}

hf_third_vote_make bookworm
# shellcheck disable=SC2153 # lib-cache.sh sets it
cp -r "$HF_CACHED/usr" "$share/vote-programs"
[ "$HF_SERVER_ROOT" != debian13 ] || hf_third_vote_make trixie
cp -r "$HF_CACHED/usr" "$share/server-programs"
rm -rf "$share"/server-programs/{bin,share}
replicas_boot 320
# As its package sets it up.
guest c 'cp -rs /hf/vote-programs/bin /usr/
	mkdir -p /etc/corosync/qnetd /run/corosync-qnetd
	corosync-qnetd-certutil -i -G'
vote_start
replicas_init "$(guide two-servers init-drbd | with_options "$(guide pair-third-vote options)" --fence)"
run_events "${HF_EVENTS:-vote_lost standby_lost active_lost split paused}"
