#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two nodes run Debian's sbd with the kernel's software watchdog, on a witness with a target of its own. Tested are the heartbeat
# while a data LUN is saturated, a poison pill, a target that is killed and started again, and a node that loses its path. The
# load verifies all its data, and the witness must report the events correctly.
. "$(dirname "$0")/lib.sh"
hf_begin sbd
hf_linux_default 6.1
load=$HF_BUILD/tests/bench/hf-bench
[ -x "$load" ] || skip "no $load (make bench-tools builds it)"

watchdog=8	# seconds; sbd's default of 5 is too short for guests on a busy machine
HF_PORTALS+=(127.0.0.1:3260)	# for hf-bench
disk 1 bulk 256M write_cache: on
disk 2 shared 64M
disks_of witness
disk 0 quorum 16M type: witness
target_start

# node_up NODE: boots a node, logs in and starts sbd. sbd has its own /dev/log, so no message is lost.
node_up() {
	guest_boot "$1"
	guest "$1" 'initiator_start; login 1; ln -s $(lun_dev $IQN 2) /dev/shared
		IQN=$(iqn witness); login 1; ln -s $(lun_dev $IQN 0) /dev/quorum'
}
sbd_start() {
	cat >"$HF_RUN/share/log.py" <<-'END'
		import socket, sys
		s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		s.bind("/dev/log")
		f = open(sys.argv[1], "ab", 0)
		while True:
		    f.write(s.recv(8192).rstrip(b"\0\n") + b"\n")
	END
	# A 6.1 UML kernel has a /dev/watchdog that needs a helper on the host; softdog is the second.
	guest "$1" 'setsid python3 /hf/log.py /hf/$HF_NAME/sbd.log >/dev/null 2>&1 </dev/null &
		modprobe softdog; wait_for test -c /dev/watchdog1; wait_for test -S /dev/log
		export SBD_PACEMAKER=no SBD_SYNC_RESOURCE_STARTUP=no
		setsid sbd -d /dev/quorum -w /dev/watchdog1 -n $HF_NAME -v -S 0 watch >/dev/null 2>&1 </dev/null &
		wait_for grep "Set watchdog timeout" /hf/$HF_NAME/sbd.log'
}
# quiet NODE: checks that sbd logged no problem with its disk.
quiet() {
	! grep -i 'latency\|fail\|error\|lost\|warning\|outdated' "$HF_RUN/share/$1/sbd.log" ||
		fail "$1: sbd logged a problem with its disk"
}
# story TEXT: checks the witness's report. Holdfast needs up to 25 s to notice a dead connection.
story() {
	story_becomes witness/0 "Nobody has reserved this disk: it has no owner.
Nobody is registered.
$1
This looks like sbd (sure)."
}

node_up a
node_up b
guest a "sbd -d /dev/quorum -1 $watchdog -4 $((2 * watchdog)) create
	sbd -d /dev/quorum allocate a; sbd -d /dev/quorum allocate b"
sbd_start a
sbd_start b
story "The sbd heartbeat of a is running.
The sbd heartbeat of b is running."

say "sixteen sessions read and write 4 to 256 KiB, 64 deep, for 20 s, and node b writes"
guest_start b '/hf/stamp-dev run /dev/shared /tmp/ledger fua,flush 4 3600 /tmp/stop'
in_net nice -n 10 "$load" -t "$HF_IQN" -l 1 -n 16 -q 64 -b 4K-256K -r 50 -V -R 16M -T 20 --patience 60 >"$HF_RUN/load.out" ||
	fail "the load program found an error"
guest b 'writes_wait /dev/shared; touch /tmp/stop'
said=$(guest_wait b)
writer_paused "a writer beside a saturated LUN" "$said" 15000
guest b '/hf/stamp-dev check /dev/shared /tmp/ledger'
[[ $(cat "$HF_RUN/load.out") =~ \ p50=([0-9]+).*\ max=([0-9]+).*\ checked=([0-9]+) ]]
bulk=$((BASH_REMATCH[1] / 1000))
longest=$(($(holdfast --json witness show | jq '.luns[0].latency.longest_us') / 1000))
say "bulk: half of the commands waited $bulk ms, one $((BASH_REMATCH[2] / 1000)) ms; ${BASH_REMATCH[3]} sectors verified"
[ $bulk -gt 20 ] || fail "the load did not saturate the data LUN"
# Holdfast measures from the arrival of a command. sbd would notice delays before that, as it warns at 3 s. The aim is half of
# sbd's loop. Without a load the witness takes 1 ms, or 50 ms when the daemon gets no processor.
timed "the witness beside a saturated LUN, longest latency" $longest 500
quiet a
quiet b

say "the target is killed and started again at once: both nodes keep running"
target_kill
target_start
story "The sbd heartbeat of a is running.
The sbd heartbeat of b is running."
sleep $watchdog
guest_runs a
guest_runs b

say "a sends b the poison pill"
begin=$(now_ms)
guest_start a 'sbd -d /dev/quorum message b off'
hf_wait hf_guest_says b 'sysrq: Power Off' || fail "b ignores the poison pill"
timed "from the poison pill to the power-off" $(($(now_ms) - begin)) 5000
guest_ends b 'sysrq: Power Off'
shot="The sbd heartbeat of b stopped: it was last seen at T, S ago.
Why: a had sent it a message at T, probably a poison pill."
story "The sbd heartbeat of a is running.
$shot"

say "b boots again and loses its path: it resets itself, and a goes on"
node_up b
sbd_start b
story "The sbd heartbeat of a is running.
The sbd heartbeat of b is running."
reset='sysrq: Resetting\|Initiating system reboot'
begin=$(now_ms)
path_cut b 1
HF_NAP=0.2 hf_wait hf_guest_says b "$reset" || fail "b does not reset itself"
timed "from the loss of the path to the reset" $(($(now_ms) - begin)) $(((watchdog + 5) * 1000))
guest_ends b "$reset"
guest_runs a
story "The sbd heartbeat of a is running.
The sbd heartbeat of b stopped: it was last seen at T, S ago.
b lost its last session at T."
show_is witness/0 "nobody owns it
software: sbd (sure)
WARNING: the heartbeat of b has stopped
INITIATOR OWNER SESSIONS KEYS GONE SINCE CHALLENGED HEARTBEAT BEATS
a no 1 0 - - sbd yes
b no 0 0 T - sbd no"
log_tells witness/0 "the daemon started serving it
it looks like sbd (sure)
the daemon started serving it
the heartbeat of b (sbd, at byte 2048) is running
a wrote a message (sbd) to b
the heartbeat of b (sbd, at byte 2048) stopped; last seen S before
warning begins: a heartbeat has stopped
the heartbeat of b (sbd, at byte 2048) is running
warning is over: a heartbeat has stopped
the heartbeat of b (sbd, at byte 2048) stopped; last seen S before
b (ISID I, group 1) lost its connection"
target_stop
say "done"
