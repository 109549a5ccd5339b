# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after lib-qemu.sh. Thin virtual disks for a guest in QEMU, which the host can stall or fail.
#
#	vdisks_begin			starts a new set of options for qemu_boot in HF_VDISKS
#	vdisk NAME BUS SLOT [SERIAL]	adds the image $HF_RUN/disks/NAME.img. BUS: scsi (SLOT is the target), or nvme or virtio
#					(SLOT is that on the PCI bus). $HF_RUN/share/disks gets a line "NAME PATTERN-IN-SYSFS"
#	vdisks_set GUEST MODE NAME...	stall: reads and writes wait. eio: they fail. enospc: writes fail. ok: all go on

vdisks_begin() {
	HF_VDISKS=(-device virtio-scsi-pci -object "throttle-group,id=stall,x-bps-total=1"
		-blockdev "throttle,node-name=budget,throttle-group=stall,file.driver=null-co")
	: >"$HF_RUN/share/disks"
}

# hf_inject ERRNO TYPE...: prints rules of blkdebug. Flushes must work, or QEMU could not leave that mode.
hf_inject() {
	local type i=0
	for type in "${@:2}"; do
		printf "inject-error.$((i++)).%s," event=none "errno=$1" "iotype=$type"
	done
}

vdisk() {
	local name=$1 slot=$3 node device sysfs pci
	for node in "file,filename=$HF_RUN/disks/$name.img,cache.no-flush=on,node-name=$name-ok" \
		"throttle,throttle-group=stall,file=$name-ok,node-name=$name-stall" \
		"blkdebug,$(hf_inject 5 read write)image=$name-ok,node-name=$name-eio" \
		"blkdebug,$(hf_inject 28 write)image=$name-ok,node-name=$name-enospc" \
		"raw,file=$name-ok,node-name=$name"; do
		HF_VDISKS+=(-blockdev "$node,discard=unmap")
	done
	printf -v pci %02x "$slot"
	case $2 in
	# As with libvirt and Proxmox VE, the name in VPD page 83h is that of the slot.
	scsi) device=scsi-hd,scsi-id=$slot,device_id=drive-scsi$slot,werror=report sysfs="scsi/devices/*:0:$slot:0/block/*" ;;
	nvme) device=nvme,addr=$pci sysfs="pci/devices/*:$pci.0/nvme/*/nvme*n1" ;;
	virtio) device=virtio-blk-pci,addr=$pci,werror=report sysfs="pci/devices/*:$pci.0/virtio*/block/*" ;;
	esac
	HF_VDISKS+=(-device "$device,drive=$name${4:+,serial=$4}")
	echo "$name /sys/bus/$sysfs" >>"$HF_RUN/share/disks"
}

# Reopening a throttle node releases the requests that wait in it.
vdisks_set() {
	[ $# -gt 2 ] || return 0
	# This read uses up the budget of the group, 1 byte a second, for days. A guest can be stalled only once.
	[ "$2" != stall ] || qmp "$1" human-monitor-command '{"command-line": "qemu-io budget \"read -q 0 1M\""}' >/dev/null
	qmp "$1" blockdev-reopen "$(jq -nc --arg mode "$2" '{options: [$ARGS.positional[] |
		{driver: "throttle", "node-name": "\(.)-stall", file: "\(.)-ok", "throttle-group": "stall"},
		{driver: "raw", "node-name": ., file: "\(.)-\($mode)"} | .discard = "unmap"]}' --args "${@:3}")" >/dev/null
}
