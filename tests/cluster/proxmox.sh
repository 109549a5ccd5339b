#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/proxmox.md: the storage plugin on two nodes with real kernels and CHAP. Node a has dm-multipath, node b has not.
# shellcheck disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-multipath.sh"
. "$HF_DIR/lib-proxmox.sh"
hf_begin proxmox
HF_API=0.0.0.0:3261
secret=a-secret-of-chap
rounds=$([ "${HF_LONG:-0}" = 1 ] && echo 50 || echo 3)

# The numbers of the plugin's LUNs follow this one, and so pass 255, where Linux's numbering changes.
disk 252 foreign 1M
target_auth pve "$secret"
target_patient
target_start
api_start api "$HF_RUN/target.yaml"
cd "$HF_RUN/share"
mkdir "$HF_RUN/disks/pve"
holdfast token create pve target=disk "directory=$HF_RUN/disks/pve" >./token
echo "$secret" >chap-secret
fingerprint=$(fingerprint "$HF_RUN/target.api.log")
logout=$(guide proxmox logout | sed s/:data/:disk/)

say "the nodes add the storage"
nodes_boot b
node b "refused 'cannot log in' pvesm add holdfast vms --server $HF_ADDR --fingerprint $fingerprint --holdfast-token $(<token) \
		--username pve --password a-wrong-secret
	fails grep a-wrong-secret /tmp/said; fails compgen -G '/etc/pve/priv/storage/*'"
guests "a b" "cd /hf; fingerprint=$fingerprint
$(guide proxmox add)"
node a 'sessions_up 2; no_devices'

say "$rounds rounds"
begin=$(now_ms)
rounds_start "$rounds"
for round in $(seq "$rounds"); do
	round_begun "$round"
done
guest_wait a
timed "a round" $((($(now_ms) - begin) / rounds)) 5000

say "a disk is shared, as in a live migration, and stays while it is open"
node a 'pvesm call vdisk_alloc vms 100 raw "" 16384; pvesm call activate_volumes $V; put "from a"'
node b 'pvesm call activate_volumes $V; has "from a"; put "from b"'
for g in a b; do
	node $g 'exec 3<$D; refused "cannot remove" pvesm call vdisk_free $V 3<&-; has "from b"'
done

say "it grows while one path is down, and the other node follows"
path_cut a 2
node a 'wait_for sessions_up 1; pvesm call volume_resize $V $((32 << 20)) 1; size_is 32; has "from b"'
path_mend a 2
node a 'wait_for sessions_up 2; pvesm status; wait_for path_count_is 2'
node b 'size_is 16; pvesm call activate_volumes $V; size_is 32'

say "another node deletes it and uses its name again"
node a 'pvesm call vdisk_free $V; pvesm call vdisk_alloc vms 100 raw "" 16384; pvesm call activate_volumes $V'
node b 'fails put "stale"; pvesm call activate_volumes $V; has ""; put "new"'
node a 'has "new"'

say "devices of disks that another node has renamed or deleted go away"
node b 'pvesm call rename_volume $V 101'
node a 'pvesm status; no_devices; pvesm call activate_volumes vms:vm-101-disk-0'
node b 'pvesm call vdisk_free vms:vm-101-disk-0; no_devices'
# A read is queued, because the map has no path left.
node a 'wait_for no_path_is_ready; exec 3</dev/holdfast/vms/vm-101-disk-0
	dd of=/dev/null count=1 status=none <&3 &
	exec 3<&-; pvesm status; fails wait $!; pvesm status; no_devices'

say "the node leaves a guest's partitions and volume groups alone"
node a 'pvesm call vdisk_alloc vms 100 raw "" 16384; pvesm call activate_volumes $V
	pvcreate -q $D; pvesm call deactivate_volumes $V'
guide proxmox lvm >lvm.conf
for g in a b; do
	node $g 'pvesm call activate_volumes $V; udevadm settle
		[ "$(blkid -p -s TYPE -o value $D)" = LVM2_member ]
		[[ $(udevadm info $D) != *LVM2_member* ]]'
done
node a '[ -n "$(pvs)" ]; cp /hf/lvm.conf /etc/lvm; rm -f /run/lvm/hints; [ -z "$(pvs)" ]'
# A partition table with one entry: type 83h, sectors 2048 to 4095.
node b '{ head -c 450 /dev/zero; printf "\x83\0\0\0\0\x08\0\0\0\x08\0\0"; head -c 48 /dev/zero; printf "\x55\xaa"; } |
	dd of=$D bs=4k iflag=fullblock conv=sync,fsync status=none; pvesm call deactivate_volumes $V'
node a 'pvesm call deactivate_volumes $V; pvesm call activate_volumes $V; udevadm settle
	[ -n "$(kpartx -l $D)" ]; fails compgen -G "/dev/mapper/*part1"'

say "a node that finds another disk at the LUN number does not use it"
lun=$(holdfast --json lun list vms.vm-100-disk-0 | jq '.luns[0].lun')
sed -i "s/^    auth:/    hosts: [a, {name: b, luns: [{name: foreign, lun: $lun}]}]\n&/" "$HF_RUN/target.yaml"
echo "hosts: [{name: a, initiators: [$(iqn a)]}, {name: b, initiators: [$(iqn b)]}]" >>"$HF_RUN/target.yaml"
guest b "$logout"
holdfast reload --force
node b 'refused "has the WWID" pvesm call activate_volumes $V; no_devices'

say "a machine can stop while the API is down"
hf_proc_kill "$HF_RUN/procs/api"
node a 'refused "cannot reach" pvesm call activate_volumes $V; pvesm call deactivate_volumes $V; no_devices'
api_start api "$HF_RUN/target.yaml"
node a "pvesm call vdisk_free \$V; pvesm remove vms
$logout"

expect "the LUNs" "$(holdfast --json lun list | jq -r '.luns[].name')" foreign
expect "the files of the storage" "$(find "$HF_RUN/disks/pve" -type f ! -name '.holdfast-config*')" ""
cmp -n 1M "$HF_RUN/disks/foreign.img" /dev/zero
target_stop
say "done"
