#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/moving.md: a target moves from tgtd to Holdfast and back while two hosts write. One host uses multipath with two paths, the
# other a file system over one path. No host may see an error, no data may be lost, and the disks must keep their names, also after
# a new login. The second host has raised its request size, which tgt does not limit.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-server.sh"
hf_begin moving
command -v tgt-admin >/dev/null || skip "no tgt-admin (Debian package tgt)"

server_boot
truncate -s 128M "$HF_RUN/disks/vm.img" "$HF_RUN/disks/data.img"
server 'cat >/etc/tgt/conf.d/disk.conf <<-EOF
	<target iqn.2026-11.com.example:disk>
		backing-store /srv/vm.img
		backing-store /srv/data.img
		params thin_provisioning=1
	</target>
	EOF
	systemctl start tgt'
guest_boot a
guest_boot b
wwn=/dev/disk/by-id/wwn-0x60000000000000000e00000000010001
guest a "initiator_start; multipath_start a1
	for fabric in 1 2; do
		iscsiadm -m discovery -t sendtargets -p 10.77.\$fabric.1
	done
	path_login 1 2
	wait_for eval '[[ \$(readlink $wwn) = */dm-* ]] && [ \$(multipath -ll | grep -c \"active ready\") = 4 ]'"
guest b 'initiator_start; /lib/systemd/systemd-udevd --daemon
	iscsiadm -m discovery -t sendtargets -p $PORTAL
	path_login 1
	mkfs.ext4 -q $(lun_dev $IQN 2)
	echo 16384 >/sys/block/$(basename $(lun_dev $IQN 2))/queue/max_sectors_kb
	mkdir /ext4; wait_for mount /dev/disk/by-id/scsi-SIET_VIRTUAL-DISK_beaf12 /ext4'

# names GUEST: reads the identities again from the disks and prints the names in /dev/disk/by-id with the disk behind each. Leaves
# out tgt's second NAA name.
names() {
	guest_says "$1" 'for disk in /sys/class/scsi_device/*/device; do echo 1 >$disk/rescan; done
		udevadm trigger --action=change --sysname-match=sd\* --sysname-match=dm-\* --settle
		cd /dev/disk/by-id
		for name in *; do
			disk=/sys/class/block/$(basename $(readlink $name))
			echo "$name $(cat $disk/dm/name 2>/dev/null || readlink $disk/device | sed s,.*:,lun,)"
		done' | grep -v '^scsi-33'
}
# identity GUEST: prints the identities of the disks with the commands of the guide.
identity() {
	guest_says "$1" "$(guide moving identity)"
}

# limits: prints the longest requests of both hosts' paths.
limits() {
	guest_says a 'grep . /sys/block/sd*/queue/{max_sectors_kb,discard_max_bytes}'
	guest_says b 'grep . /sys/block/sd*/queue/max_sectors_kb'
}

say "the target in tgtd"
limits=$(limits)
before=$(names a; names b)
said=$(identity a)
expect "LUNs" "$(wc -l <<<"$said")" 2
server "$(guide moving config)"
expect "LUNs that differ from the running tgt" "$(server_says "$(guide moving compare)")" ""
server "sed 's/serial: beaf11/serial: beaf12/' -i.right /etc/holdfast/new.yaml"
[ -n "$(server_says "$(guide moving compare)" || true)" ] || fail "the comparison finds no difference"
server 'mv /etc/holdfast/new.yaml.right /etc/holdfast/new.yaml'

say "two hosts write"
guest b "$(guide moving patience)"
guest_start a "/hf/stamp-dev run $wwn /tmp/ledger fua,flush 4 3600 /tmp/stop"
guest_start b 'while ! [ -e /tmp/stop ]; do
		fio --name=ext4 --directory=/ext4 --size=8M --rw=randwrite --bsrange=4k-64k \
			--fsync=16 --overwrite=1 --verify=crc32c --verify_fatal=1 --minimal >/tmp/fio.said
		fio --name=large --directory=/ext4 --size=16M --rw=write --bs=16M --direct=1 \
			--verify=crc32c --verify_fatal=1 --minimal >/tmp/fio.said
	done'
guest a "writes_wait $wwn"
server "$(guide moving over)"
say "the target is in Holdfast now"
server 'timeout 240 bash -c "until [ \$(holdfast --json session list | jq \".sessions | length\") = 3 ]; do sleep 0.2; done"'
say "three sessions are back"
guest a "writes_wait $wwn"
guest b 'dd if=/dev/zero of=/ext4/zeroes bs=16M count=1 oflag=direct'
server "$(guide moving look)"
guest a "$(guide moving names)"
expect "the names of the disks" "$(names a; names b)" "$before"
expect "the identities of the disks" "$(identity a)" "$said"
expect "limits that the rescan has lowered" "$(paste -d: <(echo "$limits") <(limits) | awk -F: '$4 < $2')" ""

say "the target moves back to tgtd"
server "$(guide moving back)"
guest a "writes_wait $wwn"
guest a 'touch /tmp/stop'
guest b 'touch /tmp/stop'
wrote=$(guest_wait a)
guest_wait b
guest a "/hf/stamp-dev check $wwn /tmp/ledger"
guest b 'no_io_errors; umount /ext4; e2fsck -fn $(lun_dev $IQN 2)'
# iscsid needs 2 s and multipathd 2 s to notice. The rest is for the start of the daemon on a busy machine.
writer_paused "from tgtd to Holdfast and back" "$wrote" 30000

say "done"
