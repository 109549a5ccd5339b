#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tests docs/hyper-v.md. Three nodes with two paths each send the commands of Windows' cluster validation and arbitration, while
# they write an OCFS2 volume on another LUN. Windows cannot run here, so clusdisk.c sends the same commands through the kernel at
# the same times. The latency of PR commands is reported. When the owner of the quorum loses its power, one of the two others
# takes the disk, and the witness reports why.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-server.sh"
hf_begin windows
. "$HF_DIR/lib-clusterfs.sh"
HF_DATA_TARGET=data
. "$HF_DIR/lib-windows.sh"

say "Holdfast is set up as in the guide, and holdfast doctor tests it"
server_boot
server "$(guide hyper-v config)"
server "$(guide hyper-v doctor)"
grep ' passed' "$HF_RUN/server.out"
for n in a b c; do
	guest_boot $n
	server_says "holdfast host script $n" >"$HF_RUN/share/$n.input"
	guest $n 'echo multipath=no login_timeout= noop_out_interval= noop_out_timeout= >/etc/iscsi/holdfast.conf'	# clusdisk plays MPIO
	deliver $n
done
nodes "a b c" '. /hf/guest-windows.sh
	lun_dev $(iqn quorum) 0; wait_for disk sql mpio read
	ln -s $(lun_dev $(iqn data) 2) /dev/ocfs2'

say "three nodes write an OCFS2 volume"
node a 'mkfs.ocfs2 -q --cluster-stack=o2cb --cluster-name=hf -N 4 -b 4K -C 4K -J size=4M /dev/ocfs2 131072
	o2cb_config'
nodes "a b c" 'o2cb_start 7; mount -t ocfs2 /dev/ocfs2 /shared'
node a 'files_make 1'
load_start 1 "a b c"

validation

say "the CSV: a owns it, all nodes write; then a fences c, which keeps writing"
for n in b c; do
	disk_is $n csv1 "register" "register good"
done
disk_is a csv1 "register reserve" "register good reserve good"
for n in b c; do
	disk_is $n csv1 "write" "write good"
done
guests "a c" 'ln -s $(lun_dev $(iqn data) 0) /dev/csv1'
fence c a /dev/csv1 '. /hf/guest-windows.sh; disk csv1 preempt=c'
pr_of data/0 "type 5 of a" a b
disk_is b csv1 "write" "write good"

say "the quorum: a defends it against b"
disk_is a quorum "register arbitrate" "register good arbitrate good"
disk_start a quorum "defend=/tmp/over"
sleep 7
disk_is b quorum "register arbitrate owner" "register good arbitrate conflict owner a"
story_is quorum/0 "a took this disk at T, with RESERVE.
Nobody owned it before.
a preempted b at T, with PREEMPT: 2 registrations removed; the owner did not change.
This looks like Windows Server failover clustering (sure)."
say "a loses its power; b and c challenge"
guest_kill a
at_once quorum arbitrate b c
[[ $won = [bc] ]] || fail "the quorum was taken over by: ${won:-nobody}"
lost=$(tr -d $won <<<bc)
say "$won took over"
disk_start $won quorum "defend=/tmp/over"
disk_is $won csv1 "register arbitrate owner" "register good arbitrate good owner $won"

say "the reports that the guide shows"
story_is quorum/0 "$won took this disk from a at T, with PREEMPT; 2 registrations removed.
a had owned it for S, and defended it regularly until T, S before.
$won had challenged it at T, and waited S.
Why: a was logged in, but had stopped defending its reservation.
$won preempted $lost at T, with PREEMPT: 2 registrations removed; the owner did not change.
This looks like Windows Server failover clustering (sure)."
log_tells quorum/0 "the daemon started serving it
a owns the disk now: RESERVE, type 5
b challenged a: RESERVE, reservation conflict
a removed the registration of b (ISID I, group 1): PREEMPT
$won challenged a: RESERVE, reservation conflict
$won owns the disk now: PREEMPT, type 5
$won removed the registration of a (ISID I, group 1): PREEMPT
$won removed the registration of $lost (ISID I, group 1): PREEMPT"
server "$(guide hyper-v look)"
server "$(guide hyper-v night)"

say "upgrade"
before=$(pr_show quorum/0; pr_show data/0)
server "$(guide hyper-v upgrade)"
expect "reservations" "$(pr_show quorum/0; pr_show data/0)" "$before"
sleep 5
guest $won 'touch /tmp/over'
# a is declared dead after 7 heartbeats of 2 s. Recovering its locks and journal takes some more seconds.
nodes "b c" "wait_for recovered 'End replay journal (node 0,'"
load_stop "OCFS2 after a node lost its power" 45000 "b c"
node b 'stamps_replay 1 a; stamps_check 1 b c a'
node c 'stamps_check 1 b c a'

pr_latency 400
say "done"
