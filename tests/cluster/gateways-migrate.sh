#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Live migration of a virtual machine whose disk two gateways serve. Each time while it moves to the other host, the gateway that serves
# the disk is killed. Its hosts have dm-multipath with a path to each gateway. The machine sees no error, and loses no write.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-qemu.sh"
. "$HF_DIR/lib-kvm.sh"
hf_begin gateways-migrate
hf_linux_default 6.1
. "$HF_DIR/lib-multipath.sh"
. "$HF_DIR/lib-gateways.sh"

disk 1 data 256M
ceph_start
v_make
# shellcheck disable=SC2034 # lib-kvm.sh uses it
v_disks='disks="-device virtio-scsi-pci
	-blockdev driver=host_device,node-name=lun1,filename=/dev/mapper/mpatha,cache.direct=on,aio=native
	-device scsi-hd,drive=lun1,scsi-id=1,rerror=stop,werror=stop"'
for host in a b; do
	HF_GUEST_MEMORY=700M multipath_boot_manual $host
done
gateways_start
guests "a b" "$(gateway_login)"
gateway_paths "a b"
v_start a
v_on a
hf_vm_up v
say "v runs on a"
guest_start v '/hf/stamp-dev run /dev/lun1 /tmp/ledger fua,flush 4 3600 /tmp/stop'
guest v 'writes_wait /dev/lun1'

for host in b a; do
	from=$(owner data) to=$((3 - from))
	say "v moves to $host, and gateway $from is killed"
	v_move $host gateway_kill "$from"
	hf_wait owner_is data $to || fail "gateway $to has not taken over: $(holdfast cluster status)"
	guest v 'writes_wait /dev/lun1 50'
	gateway_start "$from"
	gateway_paths "a b"
done

guest v 'touch /tmp/stop'
said=$(guest_wait v)
guest v no_io_errors
say "v: $said"
[[ $said =~ ([0-9]+)\ writes ]]
[ "${BASH_REMATCH[1]}" -gt 100 ] || fail "too few writes to prove anything"
guest_says v 'gzip -c /tmp/ledger | base64' | base64 -d | gunzip >"$HF_RUN/share/ledger"
for host in a b; do
	guest $host '/hf/stamp-dev check /dev/mapper/mpatha /hf/ledger'
done
say "done"
