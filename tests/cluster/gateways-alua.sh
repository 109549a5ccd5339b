#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The kernel's ALUA handler, scsi_dh_alua, with two gateways: it sees the path to the gateway that serves the LUN as active/optimized and
# the other one as standby, also after a move and after that gateway was killed, and dm-multipath writes on without an error. The handler
# sends no I/O to a standby, so a reserved LUN must follow a host that is cut off from its owner without that hint. The guest has Debian's
# stock kernel, because User-Mode Linux lacks the handler.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-qemu.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-gateways.sh"
hf_begin gateways-alua

disk 1 shared 128M
ceph_start
multipath_boot_manual a qemu_boot
gateways_start
guest a "modprobe scsi_dh_alua; $(gateway_login)"
gateway_paths a

# states: what the handler knows of both paths.
states() {
	guest_says a 'for path in 1 2; do
		d=/sys/block/$(basename $(path_dev $path))/device
		echo $path $(cat $d/dh_state $d/access_state)
	done' | xargs
}
states_are() {
	local want
	want=$([ "$1" = 1 ] && echo "1 alua active/optimized 2 alua standby" || echo "1 alua standby 2 alua active/optimized")
	expect "states of the paths while gateway $1 serves" "$(states)" "$want"
}
from=$(owner shared) to=$((3 - from))
states_are "$from"
guest a 'multipath -ll | grep "hwhandler=.1 alua"
	[ "$(multipathd show paths raw format %p | sort -n | xargs)" = "1 50" ]'
say "the handler knows that gateway $from serves"

say "the host scans the path to gateway $to while the LUN is not ready there"
gateway "$to" lun offline --force shared >/dev/null
guest a 'sys=/sys/block/$(basename $(path_dev '"$to"'))
	echo 1 >$sys/device/rescan
	[ "$(<$sys/size)" = 262144 ]'
gateway "$to" lun online shared >/dev/null
gateway_paths a

say "the LUN moves there and back"
guest a 'dmesg -C'
io_start a
for gateway in "$to" "$from"; do
	move shared "$gateway"
	hf_becomes states_are "$gateway"
	io_goes_on a
done
gateway_paths a
io_end a "two moves" $HF_PATH_AIM

say "gateway $from is killed and started again"
io_start a
begin=$(now_ms)
gateway_kill "$from"
hf_wait owner_is shared "$to" || fail "gateway $to has not taken over"
timed "takeover from a killed gateway" $(($(now_ms) - begin)) 10000
io_goes_on a
gateway_start "$from"
gateway_paths a
hf_becomes states_are "$to"
io_end a "the gateway killed" $HF_PATH_AIM

say "the host reserves the LUN, and is cut off from gateway $to"
guest a 'for path in 1 2; do
		sg_turs $(path_dev $path) || :	# takes a unit attention
		sg_persist -n --out --register-ignore --param-sark=a1 $(path_dev $path)
	done
	sg_persist -n --out --reserve --param-rk=a1 --prout-type=5 $(path_dev '"$to"')'
ask_gateway_of shared
pr_is 1 "type 5 of a" "a 1 a1" "a 2 a1"
io_start a
path_cut a "$to"
HF_NAP=0.5 hf_wait owner_is shared "$from" || fail "the LUN stays at gateway $to, which the host does not reach"
io_goes_on a
# Linux needs 10 s to give the path up.
io_end a "a reserved LUN's owner cut off" 12000
grep -h event=seat_offered "$HF_RUN"/target.*.log | grep -q 'a host cannot use it here' ||
	fail "the LUN has moved for another reason: $(grep -h event=seat_offered "$HF_RUN"/target.*.log)"
path_mend a "$to"
gateway_paths a
hf_becomes states_are "$from"
ask_gateway_of shared
pr_is 1 "type 5 of a" "a 1 a1" "a 2 a1"
guest a '! dmesg | grep "I/O error.* dev dm-"'
say "done"
