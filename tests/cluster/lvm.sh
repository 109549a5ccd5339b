#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two nodes take over a volume group from each other twenty times, as LVM does it: a node registers, then
# sends PREEMPT AND ABORT for the other node's key. The other node writes to a logical volume meanwhile.
# (The kernel's own target, LIO, hangs in this case.) Both commands must be answered. All later
# writes of the loser must fail without a hang, and the winner's data must stay.
#
# lvm2 in Debian 12 (2.03.16) does not have lvmpersist yet. So sg_persist sends the commands of
# `lvmpersist start --ourkey OURS --removekey THEIRS --access ex` here. lvmpersist waits between the two
# commands, to avoid the problem in LIO; this test does not. The winner also reads on its own session at that
# moment, as udev does after a registration.
. "$(dirname "$0")/lib.sh"
hf_begin lvm
rounds=20

# Delay writes by up to 200 ms, so that some are always in progress.
disk 1 pv 64M 'filters: "delay:op=write,max_us=200000"'
target_start
for node in a b; do
	guest_boot $node
	guest $node 'initiator_start; dmesg -n 1; modprobe dm_mod
		login 1; ln -s $(lun_dev $IQN 1) /dev/pv
		head -c 4M /dev/zero | tr "\0" $HF_NAME >/tmp/mark'
done

# lvm_start NODE: sends the commands of the first node that uses the volume group.
lvm_start() {
	guest "$1" "sg_turs /dev/pv || :
		sg_persist --in --report-capabilities /dev/pv | grep -q 'Write Exclusive: 1'
		sg_persist --no-inquiry --out --register-ignore --param-sark=0x${1}1 /dev/pv
		sg_persist --no-inquiry --out --reserve --param-rk=0x${1}1 --prout-type=1 /dev/pv"
}

# lvm_take NODE FROM: takes over the volume group and overwrites the volume at once. Prints how many ms
# each of the two commands took.
lvm_take() {
	guest_says "$1" "sg_turs /dev/pv >/dev/null 2>&1 || :
		sg_persist --in --report-capabilities /dev/pv 2>&1 | grep -q 'Write Exclusive: 1'
		sg_persist --no-inquiry --in --read-keys /dev/pv 2>&1 | grep -q ' 0x${2}1\$'
		for i in 1 2; do
			dd if=/dev/pv of=/dev/null bs=64k count=200 iflag=direct status=none &
		done
		took() {
			sg_persist -vvv --no-inquiry --out \"\$@\" /dev/pv 2>&1 | sed -n 's/.*duration=\([0-9]*\).*/\1/p'
		}
		took --register-ignore --param-sark=0x${1}1
		took --preempt-abort --param-sark=0x${2}1 --param-rk=0x${1}1 --prout-type=1
		dd if=/tmp/mark of=/dev/vg/lv bs=4M oflag=direct status=none
		wait"
}

# lvm_use NODE: checks the data that lvm_take wrote, then writes to the volume until lvm_leave.
lvm_use() {
	rm -f "$HF_RUN/share/$1/stop" "$HF_RUN/share/$1/uses"
	guest_start "$1" 'dd if=/dev/vg/lv bs=1M iflag=direct status=none | cmp - /tmp/mark
		touch /hf/$HF_NAME/uses
		/hf/fenced /dev/vg/lv 0 4 16 3600 /hf/$HF_NAME/stop'
	hf_wait test -e "$HF_RUN/share/$1/uses" || fail "$1: its data is not on the volume"
	guest "$1" 'writes_wait /dev/vg/lv 32'
}
lvm_leave() {
	guest "$1" 'writes_wait /dev/vg/lv 32; touch /hf/$HF_NAME/stop'
	guest_wait "$1"
}

say "a makes a volume group and reserves it; b sees it but cannot write"
lvm_start a
pr_is 1 "type 1 of a" "a 1 a1"
guest a 'pvcreate -q /dev/pv; vgcreate -q vg /dev/pv; lvcreate -q -Z n -W n -n lv -L 4M vg; vgmknodes'
guest b 'vgchange -q -ay vg; vgmknodes; ! dd if=/dev/zero of=/dev/vg/lv bs=4k count=1 oflag=direct'

slowest_register=0 slowest=0 wrote=0 refused=0 longest=0
loser=a winner=b
guest a 'dd if=/tmp/mark of=/dev/vg/lv bs=4M oflag=direct'
lvm_use a
for ((round = 1; round <= rounds; round++)); do
	took=$(lvm_take $winner $loser)
	read -r register preempt <<<"${took//$'\n'/ }"
	[ -n "$preempt" ] || fail "round $round: no answer"
	slowest_register=$((register > slowest_register ? register : slowest_register))
	slowest=$((preempt > slowest ? preempt : slowest))
	pr_is 1 "type 1 of $winner" "$winner 1 ${winner}1"
	said=$(lvm_leave $loser)
	[[ $said =~ ^([0-9]+)\ writes,\ ([0-9]+)\ failed,\ 0\ succeeded.*longest\ ([0-9]+)\ ms ]] ||
		fail "round $round: $loser: $said"
	[ "${BASH_REMATCH[1]}" -gt 0 ] && [ "${BASH_REMATCH[2]}" -gt 0 ] || fail "round $round: $loser: $said"
	longest=$((BASH_REMATCH[3] > longest ? BASH_REMATCH[3] : longest))
	wrote=$((wrote + BASH_REMATCH[1])) refused=$((refused + BASH_REMATCH[2]))
	lvm_use $winner
	read -r loser winner <<<"$winner $loser"
done
said=$(lvm_leave $loser)
[[ $said =~ \ 0\ failed ]] || fail "$loser: $said"
guest $loser 'vgck vg'
say "$rounds times: $wrote writes, $refused writes refused"
timed "REGISTER under I/O, longest latency" $slowest_register 2000
timed "PREEMPT AND ABORT under I/O, longest latency" $slowest 2000
timed "longest write of a fenced host" $longest 2000
target_stop
say "done"
