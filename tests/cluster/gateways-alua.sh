#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The kernel's ALUA handler, scsi_dh_alua, with two gateways: it sees the path to the gateway that serves the LUN as active/optimized and
# the other one as standby, also after a move and after that gateway was killed, and dm-multipath writes on without an error. The guest has
# Debian's stock kernel, because User-Mode Linux lacks the handler.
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
guest a '! dmesg | grep "I/O error.* dev dm-"'
say "done"
