#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No write with FUA is acknowledged before it is durable on all disks at the bottom of its stack, and disks with FUA get no flushes.
# Target and initiator run in QEMU on a stock kernel, which traces the disks' requests and the target's responses (fua.awk).
#
#	HF_STORES	only these rows of the table
#	HF_KERNELS	the release of Debian whose kernel runs
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=lib-qemu.sh
. "$HF_DIR/lib-qemu.sh"
# shellcheck source=lib-disks.sh
. "$HF_DIR/lib-disks.sh"

# guest-fua.sh builds each stack once on each kind of disk. The kinds nofua (SCSI) and virtio lack FUA; nvmemp is NVMe multipath.
# Of the kind mixed, the first disk has no volatile cache, and only the second is traced.
#
#	copies	how many disks must get each write
#	flushes	whether the first disk is flushed although it has FUA; `any` if that depends on the depth. Holdfast does not know the table of `unknown`
#
# name     kinds                         disks size copies flushes
TABLE='
plain      fua,nofua,nvme,nvmemp,virtio  1     32M  1      no
partition  fua                           1     32M  1      no
linear     fua,nofua                     1     32M  1      no
thinlv     fua,nofua                     2     32M  1      no
raid0      fua                           2     32M  1      no
raid1      fua,nofua                     2     32M  2      no
raid5      fua                           3     32M  2      no
raid6      fua                           4     32M  3      no
raid10     fua                           2     32M  2      no
crypt      fua                           1     32M  1      no
mpath      fua,nofua                     1     32M  1      no
loop       fua                           1     32M  1      yes
unknown    fua                           1     32M  1      yes
drbd       fua,nofua                     2     32M  2      no
file       fua,nofua                     1     320M 1      no
drbdfile   fua,nofua                     2     320M 2      any
drbdfile   mixed                         2     320M 1      any'

# shellcheck disable=SC2034 # for the libraries
HF_ROOT_KIND=stores HF_GUEST_MEMORY=1G HF_PCAP=0 HF_KERNEL_SUITE=${HF_KERNELS:-$HF_SUITE}
scsi_slot=0 pci_slot=16 seed=0

# disk_add NAME KIND SIZE
disk_add() {
	truncate -s "$3" "$HF_RUN/disks/$1.img"
	# In the guest mkfs would take long. DRBD's peer gets a copy, and both have room for its metadata.
	case $1 in
	*file_*-1) mkfs.xfs -q -d size=310m "$HF_RUN/disks/$1.img" ;;
	*file_*-2) cp --sparse=always "$HF_RUN/disks/${1%2}"{1,2}.img ;;
	esac
	case $2 in
	fua | nofua | mixed) vdisk "$1" scsi $((scsi_slot++)) ;;
	*) vdisk "$1" "${2%mp}" $((pci_slot++)) "$1" ;;
	esac
	case $2 in
	fua) HF_VDISKS[-1]+=,dpofua=on ;;
	nofua) HF_VDISKS[-1]+=,dpofua=off ;;
	mixed) [[ $1 == *-1 ]] && HF_VDISKS[-1]+=,write-cache=off || HF_VDISKS[-1]+=,dpofua=on ;;
	nvmemp)
		HF_VDISKS[-1]=nvme-subsys,id=shared
		HF_VDISKS+=(-device "nvme,id=path,subsys=shared,serial=path" -device "nvme-ns,bus=path,drive=$1")
		sed -i '$s, .*, /sys/class/nvme-subsystem/*/nvme*n1,' "$HF_RUN/share/disks"
		;;
	esac
}

# Adds the disks, and prints a line for each LUN: stack, kind, copies, flushes.
stores_list() {
	local stack kinds disks size rest kind i
	while read -r stack kinds disks size rest; do
		[[ " ${HF_STORES:-$stack} " == *" $stack "* ]] || continue
		for kind in ${kinds//,/ }; do
			for ((i = 1; i <= disks; i++)); do
				disk_add "${stack}_$kind-$i" "$kind" "$size"
			done
			echo "$stack $kind $rest"
		done
	done <<<"$TABLE"
}

hf_begin fua
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"
[ -x "$HF_BUILD/tests/bench/hf-bench" ] || fail "no hf-bench (make bench-tools builds it)"
bundle "$HF_DAEMON"
bundle "$HF_BUILD/tests/bench/hf-bench"
cp "$HF_DIR/guest-stores.sh" "$HF_DIR/guest-fua.sh" "$HF_RUN/share/"
vdisks_begin
stores_list >"$HF_RUN/share/stores"
[ -s "$HF_RUN/share/stores" ] || fail "HF_STORES: expected rows of the table"
qemu_boot a "${HF_VDISKS[@]}"
say "the stacks, on Linux $(guest_says a 'uname -r')"
guest a '. /hf/guest-fua.sh; stacks_make; tracing_start'
for mode in "direct: on, engine: "{io_uring,libaio,workers} "direct: off"; do
	say "$mode"
	guest a ". /hf/guest-fua.sh; trace_mode '$mode' $((++seed))"
	awk -f "$HF_DIR/fua.awk" "$HF_RUN/share/trace" || fail "with $mode"
done
say "done"
