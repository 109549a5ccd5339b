#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two gateways serve one LUN in Ceph to three hosts that write an OCFS2 volume on it. The gateway that serves it is killed and comes back,
# the LUN is moved, the hosts lose their network to that gateway, it hangs for a while, and it is stopped cleanly. No host sees an error
# or fences itself, and nothing that was acknowledged is lost. The last two need HF_LONG=1.
#
# The hosts' kernel has no scsi_dh_alua, so multipathd alone finds out which path works; gateways-alua has the other kernel.
. "$(dirname "$0")/lib.sh"
hf_begin gateways
. "$HF_DIR/lib-clusterfs.sh"
. "$HF_DIR/lib-multipath.sh"
. "$HF_DIR/lib-gateways.sh"

# A host with o2cb resets itself after 60 s without a heartbeat on the disk. The aim for pauses is half of that.
aim=30000
hosts="a b c"

disk 1 shared 512M
ceph_start
for n in $hosts; do
	multipath_boot_manual "$n"
done
gateways_start
guests "$hosts" "$(gateway_login)"
gateway_paths "$hosts"
node a 'o2cb_config
	mkfs.ocfs2 -q --cluster-stack=o2cb --cluster-name=hf -N 4 -b 4K -C 4K -J size=4M -L shared /dev/mapper/mpatha'
nodes "$hosts" "o2cb_start 31; mount -t ocfs2 /dev/mapper/mpatha /shared; dmesg -C"

# during WHAT COMMAND [ARGUMENT]...: runs the command while all hosts write, checks what they wrote, and reports how long they waited.
round=0
during() {
	local n
	round=$((round + 1))
	from=$(owner shared) to=$((3 - from))
	say "gateway $from serves; $1"
	node a "files_make $round"
	# With shorter rests a host can get no lock on the shared file for a minute, when this machine is busy.
	load_start $round "$hosts" 300
	"${@:2}"
	load_stop "$1" $aim "$hosts"
	node b "stamps_check $round $hosts"
	gateway_paths "$hosts"
	for n in $hosts; do
		guest_runs "$n"
		# Errors of a path are normal. The disk may have none.
		guest "$n" '! dmesg | grep -E "I/O error.* dev dm-|\(o2hb|ocfs2.*(ERROR|error)"'
	done
}

# goes_on: waits until the other gateway serves and each host has written through it.
goes_on() {
	local n before
	hf_wait owner_is shared "$to" || fail "gateway $to has not taken over: $(holdfast cluster status)"
	say "gateway $to serves"
	for n in $hosts; do
		before=$(acks "$n")
		HF_NAP=0.2 hf_wait more_acks "$n" $((before + 1)) || fail "$n does not write through gateway $to"
	done
}
acks() { od -An -tu8 -j24 -N8 "$HF_RUN/share/$round-$1-own.track"; }
more_acks() { [ "$(acks "$1")" -gt "$2" ]; }

killed() {
	gateway_kill "$from"
	goes_on
	gateway_start "$from"
	gateway_paths "$hosts"
}

moved() {
	move shared "$to"
	goes_on
}

cut_off() {
	local n
	for n in $hosts; do
		path_cut "$n" "$from"
	done
	goes_on
	for n in $hosts; do
		path_mend "$n" "$from"
	done
}

# It does not know that it stood still, and has writes in hand that the hosts have repeated through the other one meanwhile.
hung() {
	gateway_signal "$from" STOP
	goes_on
	sleep 2
	gateway_signal "$from" CONT
	gateway_paths "$hosts"
}

stopped() {
	gateway_stop "$from"
	goes_on
	gateway_start "$from"
}

during "the gateway is killed" killed
during "the LUN is moved" moved
during "the hosts lose their network to the gateway" cut_off
[ "${HF_LONG:-0}" = 0 ] || {
	during "the gateway hangs" hung
	during "the gateway is stopped" stopped
}

nodes "$hosts" o2cb_stop
node a 'fsck.ocfs2 -fn /dev/mapper/mpatha'
say "done"
