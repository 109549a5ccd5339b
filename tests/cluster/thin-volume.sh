#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The target runs in a guest and serves a thin volume of device mapper, as LVM creates it. Such a volume supports discard but not
# write zeroes. A host's discards must return space to the pool, and its requests for zeroes must still leave zeroes.
# shellcheck disable=SC2016 # the guest expands its commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
hf_begin thin-volume
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"

disk 0 thin 64M
bundle "$HF_DAEMON"
target_config /data 10.77.1.11:3260 | sed 's,path: thin.img,path: /dev/mapper/thin,' >"$HF_RUN/share/holdfast.yaml"
truncate -s 128M "$HF_RUN/array.disk"
guest_boot a ubd "$HF_RUN/array.disk"

say "a pool with chunks of 64 KiB, and a volume of 64 MiB"
guest a 'modprobe dm-thin-pool
	create() { dmsetup create --noudevsync "$1" --table "$2"; dmsetup mknodes; }
	create meta "0 16384 linear /dev/ubda 0"
	create data "0 196608 linear /dev/ubda 16384"
	create pool "0 196608 thin-pool /dev/mapper/meta /dev/mapper/data 128 0 1 no_discard_passdown"
	dmsetup message pool 0 "create_thin 0"
	create thin "0 131072 thin /dev/mapper/pool 0"
	cp /hf/holdfast.yaml /etc && chmod 600 /etc/holdfast.yaml
	mkdir -p /data/disks /data/state
	setsid /hf/holdfastd/run --config /etc/holdfast.yaml >/hf/$HF_NAME/target.log 2>&1 &
	wait_for grep -q state=ready /hf/$HF_NAME/target.log'
expect "write zeroes of the volume" "$(guest_says a 'cat /sys/dev/block/$(dmsetup info -c --noheadings -o major,minor thin)/queue/write_zeroes_max_bytes')" 0

guest_boot b
guest b 'initiator_patient; initiator_start
	iscsiadm -m discovery -t sendtargets -p 10.77.1.11:3260
	iscsiadm -m node -T $IQN --login
	sg_readcap -l $(lun_dev $IQN 0) | grep "lbpme=1, lbprz=0"'

mapped_kib() {
	guest_says a 'dmsetup status thin | awk "{ print \$4 / 2 }"'
}

say "a discard returns space to the pool"
guest b 'head -c 8M /dev/urandom >/tmp/data
	dd if=/tmp/data of=$(lun_dev $IQN 0) bs=1M oflag=direct conv=fsync'
expect "KiB mapped after the write" "$(mapped_kib)" 8192
guest b 'blkdiscard -f -o 2M -l 6M $(lun_dev $IQN 0)'
expect "KiB mapped after the discard" "$(mapped_kib)" 2048

say "zeroes within a chunk are written, and the data around them stays"
guest b 'blkdiscard -f -z -o 4K -l 8K $(lun_dev $IQN 0)
	dd if=/dev/zero of=/tmp/data bs=4K seek=1 count=2 conv=notrunc
	sg_sync $(lun_dev $IQN 0)'
guest a 'blockdev --flushbufs /dev/mapper/thin'
guest b 'dd if=$(lun_dev $IQN 0) bs=1M count=2 iflag=direct | cmp -n 2M - /tmp/data
	no_io_errors'
say "done"
