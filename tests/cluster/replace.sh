#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/replace-drive.md. The server, guest c, has the package under systemd and udev. Its drives are LUNs of a second daemon, so they
# have WWIDs. Its array begins to fail all I/O, and a labelled drive vanishes. The power fails during their restore.
# At the end, the disk on the new drive moves to a third one. Host a has fenced host b. Both stay logged in, and a keeps a file system on a
# third disk mounted. That disk has no write cache, because a power failure just after a write would rightly fail the next flush.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin replace
hf_linux_default 6.1
systemd_begin
cp "$HF_DIR/guest-systemctl" "$HF_RUN/share/systemctl"

for drive in array:256M newarray:256M whole:64M newwhole:64M spare:64M; do
	disks_of "${drive%:*}"
	disk 0 "${drive%:*}" "${drive#*:}"
done
target_patient
target_start
holdfast lun set newwhole "filters=fault:hang,op=write,off=25165824,len=512,while=$HF_RUN/hang" >/dev/null
mkfs.ext4 -q "$HF_RUN/system.disk" 256M >/dev/null

server() { systemd_says c "$1" >"$HF_RUN/server.out" || fail "on the server: $1"$'\n'"$(tail -n 30 "$HF_RUN/server.out")"; }
states() { guest_says c 'holdfast --json lun list' | jq -r '[.luns[] | "\(.name):\(.state)"] | sort | join(" ")'; }
states_are() { [ "$(states)" = "$1" ]; }
identities() { guest_says a 'for disk in vms sql quorum; do sg_inq --page=0x83 /dev/$disk; done'; }

# boot_server DRIVES COMMANDS: the drives get their names in this order. A guest's root file system is new at each boot.
boot_server() {
	HF_ROOT_KIND=host HF_GUEST_MEMORY=448M guest_boot c ubd "$HF_RUN/system.disk"
	guest c 'mount -m /dev/ubda /system; useradd --system --user-group --uid 901 holdfast
		for dir in /etc/holdfast /etc/udev/rules.d /mnt/backup; do mkdir -p /system$dir; mount -m --bind /system$dir $dir; done
		initiator_patient; initiator_start
		iscsiadm -m discovery -t sendtargets -p "$PORTAL"
		for name in '"$1"'; do iscsiadm -m node -T "$(iqn $name)" -p "$PORTAL" --login; lun_dev "$(iqn $name)" 0; done
		'"$2"
	package_install c holdfast
	guest c 'rm /lib/udev/rules.d/*-multipath.rules
		systemctl mask {iscsid,multipathd}.socket {iscsid,open-iscsi,multipathd,e2scrub_reap,systemd-udev-trigger}.service {getty,timers}.target'
	systemd_start c
	# Outside a container systemd shares the mounts itself, so that a service sees later ones.
	server 'mount --make-rshared /; udevadm trigger --action=add --subsystem-match=block --sysname-match="sd*"; udevadm settle'
}

say "a cluster with a file and the witness on an array, a whole drive, and a file on the system disk"
boot_server "array whole newarray newwhole" 'mkfs.ext4 -q /dev/sda; mount /dev/sda /srv'
server "holdfast init --platform kvm --network 10.77.1.0/24 --state-dir /system/state --disk vms=32M --disk sql=/dev/sdb \
		--host a=$(iqn a) --host b=$(iqn b)
	systemctl enable --now holdfast; cp /etc/holdfast/connect-?.sh /hf
	install -d -o holdfast /system/disks /mnt/backup; holdfast lun add data other path=/system/disks/other.img size=16M write_cache=off"
links=$(guest_says c 'holdfast --json lun list' |
	jq -r '.luns[] | "ln -s $(lun_dev \(.target) \(.lun)) /dev/\(.name); wait_for sg_turs /dev/\(.name)"')
for host in a b; do
	HF_ROOT_KIND=small guest_boot $host
done
guests "a b" 'initiator_patient; cp /hf/systemctl /usr/bin; sh /hf/connect-$HF_NAME.sh --wait=$GUARD; '"$links"
guest b 'for disk in vms sql; do sg_persist --out --register --param-sark=b /dev/$disk; done'
guest a 'for disk in vms sql; do
		sg_persist --out --register --param-sark=a /dev/$disk; sg_persist --out --reserve --param-rk=a --prout-type=5 /dev/$disk
		sg_persist --out --preempt-abort --param-rk=a --param-sark=b --prout-type=5 /dev/$disk
	done
	head -c 12M /dev/urandom >/tmp/data
	for disk in vms sql quorum; do dd if=/tmp/data of=/dev/$disk bs=1M oflag=direct conv=fsync; done
	mkfs.ext4 -q -E lazy_itable_init=0 /dev/other; mount /dev/other /mnt'
before=$(identities)
server 'holdfast backup add nightly luns=vms,sql to=/mnt/backup manual=on; holdfast backup run nightly; holdfast snapshot create vms old; sync'

say "the array fails, and the drive vanishes"
guest c 'echo offline >/sys/block/sda/device/state; echo 1 >/sys/block/sdb/device/delete'
guest a 'fails dd if=/tmp/data of=/dev/vms bs=4k count=1 oflag=direct conv=fsync'
server 'udevadm settle; wait_for sh -c "holdfast problem list | grep \"storage replace\""'

say "the restore stops in the middle of the drive; the third disk works"
touch "$HF_RUN/hang"
server 'mkfs.ext4 -q /dev/sdc; mount -m /dev/sdc /mnt/new
	set -- storage replace --hosts-restarted --accept-data-loss /srv/holdfast=/mnt/new/holdfast sql=/dev/sdd
	holdfast "$@" --dry-run >/hf/c/plan.log
	setsid holdfast "$@" --plan $(sed -n "s/^Plan ID: //p" /hf/c/plan.log) >/hf/c/replace.log 2>&1 &
	wait_for grep "restored LUN vms" /hf/c/replace.log; wait_for sh -c "ls /system/state/*.rollback"'
guest a 'echo during >/mnt/file; sync -f /mnt'

say "after a power failure the drives have other names, and the incomplete one is not served"
guest_kill c
rm "$HF_RUN/hang"
boot_server "newwhole newarray spare" 'mount -m /dev/sdb /mnt/new'
server 'systemctl start holdfast'
hf_wait states_are "other:ready quorum:ready sql:offline vms:ready" || fail "the states are $(states)"
expect "the drives of the daemon's user" "$(guest_says c 'find /dev -type b -user holdfast; ls /etc/udev/rules.d/99-* | wc -l' | xargs)" "/dev/sda 1"
guest a 'wait_for sg_turs /dev/vms; fails dd if=/dev/sql of=/dev/null count=1 iflag=direct'

say "a repeat completes it: the same disks, data and fence; backups and snapshots work"
server 'holdfast storage replace --hosts-restarted'
guest a 'wait_for sg_turs /dev/sql; fails dd if=/dev/zero of=/dev/sql bs=4k count=1 oflag=direct'
server 'holdfast host admit a'	# it has kept its devices, but has none of these mounted
guest a 'for disk in vms sql quorum; do
		wait_for sg_turs /dev/$disk
		dd if=/dev/$disk bs=1M count=12 iflag=direct | cmp - /tmp/data
		dd if=/dev/urandom of=/dev/$disk bs=4k count=1 oflag=direct
	done
	echo afterwards >>/mnt/file; umount /mnt; e2fsck -fn /dev/other; dmesg >/tmp/log; fails grep -E "EXT4-fs (error|warning)" /tmp/log'
expect "the disks' identities" "$(identities)" "$before"
guest b 'for disk in vms sql; do
		wait_for sg_turs /dev/$disk
		fails dd if=/dev/zero of=/dev/$disk bs=4k count=1 oflag=direct 2>/tmp/error; grep "Invalid exchange" /tmp/error
	done'
server 'holdfast backup run nightly; holdfast backup verify nightly; holdfast snapshot create vms sql new; holdfastd --check
	fails grep "lacks the LUN" /hf/c/journal.log /hf/c/replace.log'

say "a drive that works moves to another one while its host writes, with its latest data, its identity and its fence"
guest a 'dd if=/dev/urandom of=/dev/sql bs=1M seek=20 count=2 oflag=direct conv=fsync; dd if=/dev/sql of=/tmp/sql bs=1M iflag=direct'
guest_start a 'background
	until [ -e /tmp/stop ]; do
		head -c 64k /dev/urandom >/tmp/block; at=$((RANDOM % 512))
		dd if=/tmp/block of=/dev/sql bs=64k seek=$at oflag=direct status=none
		dd if=/tmp/block of=/tmp/sql bs=64k seek=$at conv=notrunc status=none
		touch /tmp/writing
	done'
guest a 'wait_for test -e /tmp/writing'
server 'set -- storage replace sql=/dev/sdc
	holdfast "$@" --dry-run | grep "while it stays online"
	holdfast "$@" --plan $(holdfast "$@" --dry-run | sed -n "s/^Plan ID: //p") 2>&1 | grep "moved LUN sql"
	udevadm settle; holdfastd --check; holdfast backup run nightly'
guest a 'touch /tmp/stop'
guest_wait a >/dev/null
expect "the drives of the daemon's user" "$(guest_says c 'find /dev -type b -user holdfast' | xargs)" /dev/sdc
guest a 'wait_for sg_turs /dev/sql; dd if=/dev/sql bs=1M iflag=direct | cmp - /tmp/sql'
expect "the disks' identities" "$(identities)" "$before"
guest b 'wait_for sg_turs /dev/sql
	fails dd if=/dev/zero of=/dev/sql bs=4k count=1 oflag=direct 2>/tmp/error; grep "Invalid exchange" /tmp/error'
say "done"
