#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A Linux host measures a LUN without tuning keys against both explicit modes, with a cold cache on the server. The guest is slow, so
# only the ratios mean something.
# shellcheck disable=SC2034 # lib.sh reads the variables
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
hf_begin speed
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
HF_ROOT_KIND=small

modes=(default on off)
disk 0 default 512M
disk 1 on 512M direct: on
disk 2 off 512M direct: off
target_start
for mode in "${modes[@]}"; do
	dd if=/dev/urandom of="$HF_RUN/disks/$mode.img" bs=1M count=512 conv=notrunc oflag=direct status=none
done
guest_boot a
guest a "initiator_patient; initiator_start
	iscsiadm -m discovery -t sendtargets -p \$PORTAL
	iscsiadm -m node -T \$IQN -p \$PORTAL --login"

# row NAME FIO_OPTIONS
row() {
	local lun iops=() best
	for lun in 0 1 2; do
		sync "$HF_RUN/disks/${modes[lun]}.img"
		dd if="$HF_RUN/disks/${modes[lun]}.img" iflag=nocache count=0 status=none
		# In fio's terse format, field 8 has the IOPS of reads and field 49 those of writes.
		iops+=("$(guest_says a "fio --name=row --filename=\$(lun_dev \$IQN $lun) --direct=1 --ioengine=libaio --runtime=2 --minimal $2" |
			awk -F';' '$1 == 3 { print $8 + $49 }')")
		((iops[lun] > 0)) || fail "$1: no I/O on ${modes[lun]}"
	done
	best=$((iops[1] > iops[2] ? iops[1] : iops[2]))
	say "$1: default ${iops[0]}, on ${iops[1]}, off ${iops[2]} IOPS"
	figure "speed: $1, default relative to the better mode" $((100 * iops[0] / best)) % min 90
}
row "64 KiB random reads" "--rw=randread --bs=64k --iodepth=32"
row "256 KiB sequential reads" "--rw=read --bs=256k --iodepth=4"
row "4 KiB random reads" "--rw=randread --bs=4k --iodepth=32"
row "4 KiB random writes" "--rw=randwrite --bs=4k --iodepth=32"
target_stop
say "done"
