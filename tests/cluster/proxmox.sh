#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/proxmox.md: the storage plugin on two nodes with real kernels and CHAP. Node a has dm-multipath, node b has not. Proxmox's
# library is the stand-in of tests/proxmox.
# shellcheck disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-multipath.sh"
hf_begin proxmox
HF_API=$HF_ADDR:3261
secret=a-secret-of-chap

# Copies the files of the Debian package, the stand-in, and functions for the jobs to the share.
share_plugin() {
	local from to root=$HF_RUN/share/root
	while read -r from to; do
		mkdir -p "$root/usr/${to#usr/}"
		# shellcheck disable=SC2086 # it may be a pattern
		cp -r "$HF_TOP"/$from "$root/usr/${to#usr/}"
	done <"$HF_TOP/debian/holdfast-proxmox.install"
	cp -r "$HF_TOP/tests/proxmox/lib/PVE" "$root/usr/share/perl5"
	install -D -t "$root/usr/sbin" "$HF_TOP"/tests/proxmox/{pvesm,rounds.t}
	cat >"$HF_RUN/share/node.sh" <<-'EOF'
		D=/dev/holdfast/vms/vm-100-disk-0
		V=vms:vm-100-disk-0
		put() { printf %s "$1" | dd of=$D bs=4k iflag=fullblock oflag=direct conv=sync,fsync,nocreat status=none; }
		has() { [ "$(dd if=$D bs=4k count=1 iflag=direct status=none | tr -d '\0')" = "$1" ]; }
		size_is() { [ "$(blockdev --getsize64 $D)" = $(($1 << 20)) ]; }
		no_devices() { ! compgen -G '/sys/class/scsi_device/*' && ! compgen -G '/sys/block/dm-*' && ! compgen -G '/dev/holdfast/*/*'; }
		path_count_is() { local map; map=$(readlink -f $D); [ "$(ls /sys/block/${map##*/}/slaves | wc -l)" = "$1" ]; }
		no_path_is_ready() { [[ $(multipathd show paths raw format %t) != *active* ]]; }
		sessions_up() { [ "$(cat /sys/class/iscsi_session/*/state | grep -c LOGGED_IN)" = "$1" ]; }
		# refused TEXT COMMAND...
		refused() { fails "${@:2}" 2>/tmp/said && grep -- "$1" /tmp/said || { cat /tmp/said; false; }; }
	EOF
}

# node NAME COMMANDS: like guest, with those functions.
node() { guest "$1" ". /hf/node.sh; $2"; }

round_begun_or_job_ended() {
	grep -qx "# round $1" rounds.out || hf_job_ended a "$HF_RUN/share/a/${HF_BACK[a]}"
}

api_start() {
	setsid ip netns exec "$HF_NS" "$HF_BUILD/holdfast-api" --config "$HF_RUN/target.yaml" >"$HF_RUN/target.api.log" 2>&1 &
	hf_proc_note api $!
	hf_wait grep -q event=api_ready "$HF_RUN/target.api.log" || fail "the API does not get ready"
}

# The numbers of the plugin's LUNs follow this one, and so pass 255, where Linux's numbering changes.
disk 240 foreign 1M
target_auth pve "$secret"
target_patient
target_start
api_start
share_plugin
block=$(guide proxmox token)
cd "$HF_RUN/share"
eval "${block//\/srv\/holdfast/$HF_RUN/disks}"
echo "$secret" >chap-secret
fingerprint=$(sed -n 's/.*event=api_ready.* fingerprint=\([0-9A-Fa-f:]*\).*/\1/p' "$HF_RUN/target.api.log")

say "the nodes add the storage"
multipath_boot a
guest_boot b
guests "a b" 'cp -r /hf/root/usr /; mkdir -p /etc/pve'
# As on Proxmox, multipathd takes only the disks that it is told to. I/O that is queued stays so.
guest a 'sed -i "s/find_multipaths .*/find_multipaths strict/; s/no_path_retry .*/no_path_retry queue/" /etc/multipath.conf
	multipathd reconfigure; udevadm control --reload'
guest b 'rm /sbin/multipath{,d} /lib/udev/rules.d/*-multipath.rules; initiator_patient; initiator_start; /lib/systemd/systemd-udevd --daemon'
node b "refused 'cannot log in' pvesm add holdfast vms --server $HF_ADDR --fingerprint $fingerprint --holdfast-token $(<token) \
		--username pve --password a-wrong-secret
	fails grep a-wrong-secret /tmp/said; fails compgen -G '/etc/pve/priv/storage/*'"
guests "a b" "cd /hf; fingerprint=$fingerprint
$(guide proxmox add)"
node a 'sessions_up 2; no_devices'

say "50 rounds"
# Programs are slow to start in a guest. Without these rules, udev gets the same IDs from one program instead of several.
guest a 'ln -s /dev/null /etc/udev/rules.d/55-scsi-sg3_id.rules; ln -s /dev/null /etc/udev/rules.d/80-drivers.rules; udevadm control --reload'
begin=$(now_ms)
guest_start a 'rounds.t vms 50 >/hf/rounds.out || { tail -n 5 /hf/rounds.out; false; }'
for round in {1..50}; do
	HF_NAP=0.5 hf_wait round_begun_or_job_ended "$round" || fail "a round hangs"
done
guest_wait a
timed "a round" $((($(now_ms) - begin) / 50)) 5000
guest a 'rm /etc/udev/rules.d/{55-scsi-sg3_id,80-drivers}.rules; udevadm control --reload'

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
guest b "$(guide proxmox logout)"
holdfast reload --force
node b 'refused "has the WWID" pvesm call activate_volumes $V; no_devices'

say "a machine can stop while the API is down"
hf_proc_kill "$HF_RUN/procs/api"
node a 'refused "cannot reach" pvesm call activate_volumes $V; pvesm call deactivate_volumes $V; no_devices'
api_start
node a "pvesm call vdisk_free \$V
$(guide proxmox remove)
$(guide proxmox logout)"

expect "the LUNs" "$(holdfast --json lun list | jq -r '.luns[].name')" foreign
expect "the files of the storage" "$(find "$HF_RUN/disks/pve" -type f)" ""
cmp -n 1M "$HF_RUN/disks/foreign.img" /dev/zero
target_stop
say "done"
