#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server with the package, systemd, and the udev rules of lvm2 and mdadm serves bare drives. A host puts volume groups and an
# array on them, and stays logged in while the server reboots. The drives are LUNs of a second daemon, so they have WWIDs.
# shellcheck source=/dev/null disable=SC2016,SC2034
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin whole-drives
HF_ROOT_KIND=host
holdfast_share
hf_mdadm_make
tar -C "$HF_CACHED" -cf "$HF_RUN/share/mdadm.tar" sbin lib/udev

for lun in 0 1 2 3 4 5; do
	disk $lun drive$lun 32M
done
target_patient
target_start
cat >"$HF_RUN/share/holdfast.yaml" <<-END
	limits: {$HF_LIMITS}
	portals: [{name: net, listen: "10.77.1.11:3260"}]
	targets:
	  - name: $(iqn data)
	    luns:
	      - {lun: 9, name: memory, backend: memory, size: 1M}
END
cat >"$HF_RUN/share/drives.sh" <<-'END'
	drive() { udevadm info -rq symlink "$(lun_dev "$IQN" "$1")" | grep -o '/dev/disk/by-id/wwn-[^ ]*'; }
	type_of() { udevadm info -q property --value --property=ID_FS_TYPE "$1"; }
	serves() { [ "$(holdfast lun list | grep -cw ready)" = "$1" ]; }
	volumes() { cat /sys/block/dm-*/dm/name | sort | xargs; }
	arrays() { grep -c '^md.* active' /proc/mdstat; }
	marks() { find /etc/udev/rules.d -name '64-holdfast-*' | wc -l; }
	drives_checked() { [ $(systemctl show -P SubState holdfast-drives) = exited ]; }
	clashes() { holdfast storage protect | sed -n 's/^LUN \(.*\): .* the name of one of the server.*/\1/p' | xargs; }
	mirror() { mdadm --create "/dev/md/$1" --run --force --level=1 --raid-devices=1 "$2"; }
	group() { vgcreate -q "$@"; lvcreate -q -Zn -L 4M -n data "$1" "$2"; }
END
on_server() { systemd_says a "IQN=$HF_IQN; . /hf/drives.sh; $1"; }

boot() {
	guest_boot "$1"
	guest "$1" 'tar -C / --keep-directory-symlink -xf /hf/mdadm.tar
		modprobe -a dm_mod raid1
		rm /lib/udev/rules.d/*-multipath.rules
		echo "activation { monitoring = 0 }" >/etc/lvm/lvmlocal.conf
		initiator_patient; initiator_start'
}

# Like Debian's initramfs: udev has the rules of lvm2, mdadm and /etc, but not those of the package.
early_boot() {
	boot a
	guest a '[ ! -e /hf/server.tar ] || tar -C / -xf /hf/server.tar
		/lib/systemd/systemd-udevd --daemon
		iscsiadm -m discovery -t sendtargets -p "$PORTAL"
		iscsiadm -m node -T $IQN -p "$PORTAL" --login
		for lun in 0 1 2 3 4 5; do lun_dev $IQN $lun; done
		udevadm settle
		. /hf/drives.sh; '"$1"'
		udevadm settle
		udevadm control --exit'
}

late_boot() {
	package_install a holdfast
	guest a 'sed -i "/^ExecStart=/s/$/ --subsystem-match=block/" /lib/systemd/system/systemd-udev-trigger.service
		systemctl mask {iscsid,multipathd}.socket {iscsid,open-iscsi,multipathd,e2scrub_reap}.service {getty,timers}.target'
	systemd_start a
}

say "the server has an array, and a volume group of its own on two drives"
early_boot 'mirror server $(drive 3)
	group own $(drive 4) $(drive 5)
	install -D -m 600 -t /etc/holdfast /hf/holdfast.yaml'
late_boot
on_server 'udevadm settle
	holdfast lun add data/0 vms path=$(drive 0) --keep-data
	holdfast lun add data/1 parted path=$(drive 1) --keep-data
	holdfast lun add data/2 member path=$(drive 2) --keep-data
	holdfast lun add data/3 array path=$(echo /dev/disk/by-id/md-uuid-*) --keep-data
	[ $(marks) = 4 ]
	udevadm info $(drive 0) | grep UDISKS_IGNORE=1'

say "the drives of that group are not hidden, even if they become LUNs by mistake"
on_server 'holdfast lun add data used path=$(drive 4) --force --keep-data
	fails holdfast lun add data idle path=$(drive 5) 2>/tmp/refused; grep "contains data (LVM2_member)" /tmp/refused
	fails holdfast lun add data idle path=$(drive 5) --erase 2>/tmp/refused; grep "with a drive that is no LUN" /tmp/refused
	holdfast lun add data idle path=$(drive 5) --keep-data
	holdfast storage protect | tee /tmp/report
	grep "used: .*has not been served" /tmp/report
	grep "idle: .*with a drive that is no LUN" /tmp/report
	[ "$(marks) $(type_of $(drive 4)) $(type_of $(drive 5)) $(volumes)" = "4 LVM2_member LVM2_member own-data" ]
	holdfast lun remove --force used
	holdfast lun remove --force idle'

say "a host fills its LUNs"
boot b
guest b '. /hf/drives.sh
	export DM_DISABLE_UDEV=1 MDADM_NO_UDEV=1
	iscsiadm -m discovery -t sendtargets -p 10.77.1.11:3260
	iscsiadm -m node --login
	lun() { lun_dev $(iqn data) $1; }
	printf "\x8e\0\0\0\0\x08\0\0\0\x80\0\0" | dd of=/tmp/table bs=1 seek=450
	printf "\x55\xaa" | dd of=/tmp/table bs=1 seek=510
	dd if=/tmp/table of=$(lun 1) conv=fsync
	blockdev --rereadpt $(lun 1)
	mirror host $(lun 2)
	group vms $(lun 0)
	group parted $(lun 1)1
	group member /dev/md/host
	group array $(lun 3)
	head -c 1M /dev/urandom >/tmp/data
	for name in vms parted member array; do dd if=/tmp/data of=/dev/mapper/$name-data bs=1M oflag=direct conv=fsync; done'

say "the server reboots; one LUN has no rule, as if it had been added with an editor"
on_server 'systemctl stop holdfast
	rm /etc/udev/rules.d/64-holdfast-*$(basename $(drive 1)).rules
	tar -cf /hf/server.tar /etc/holdfast /etc/udev/rules.d /var/lib/holdfast*'
guest_kill a
early_boot 'volumes; [ "$(volumes) $(arrays)" = "array-data member-data own-data parted-data vms-data 2" ]'
late_boot
on_server 'wait_for drives_checked
	journalctl -o cat -u holdfast-drives
	[ "$(volumes) $(arrays) $(marks)" = "own-data 1 4" ]
	wait_for serves 5'
guest b 'for name in vms parted member array; do dd if=/dev/mapper/$name-data bs=1M count=1 iflag=direct | cmp - /tmp/data; done'

say "the rules alone keep LVM and md away from drives that appear later"
on_server 'systemctl stop holdfast
	rm -f /run/lvm/*_online/*
	udevadm trigger --action=add --subsystem-match=block
	udevadm settle
	[ "$(ls /run/lvm/vgs_online) $(volumes) $(arrays) $(type_of $(drive 1)-part1)" = "own own-data 1 holdfast" ]'

say "a boot activates a volume group slowly: thin_check keeps a volume open for longer than dmsetup retries"
on_server 'systemctl stop holdfast-drives
	lvchange -ay vms/data
	systemd-run --unit=lvm-activate-vms --service-type=exec --remain-after-exit -p StandardInput=file:/dev/vms/data sleep 12
	systemctl start holdfast-drives
	wait_for drives_checked
	[ "$(volumes)" = own-data ]'

say "a boot with a mistake in the configuration: the start after its repair frees the drives"
on_server 'systemctl stop holdfast-drives
	lvchange -ay vms/data
	echo "colour: red" >>/etc/holdfast/holdfast.yaml
	fails systemctl start holdfast
	wait_for systemctl is-failed holdfast-drives
	tried_again() { [ $(journalctl -u holdfast-drives | grep -c "has errors") -gt 1 ]; }
	wait_for tried_again
	sed -i /colour/d /etc/holdfast/holdfast.yaml
	systemctl start holdfast
	fails systemctl is-failed holdfast-drives
	wait_for serves 5
	wait_for drives_checked
	systemctl stop holdfast
	udevadm settle'

say "a volume that the server uses stays"
on_server 'lvchange -ay vms/data
	holdfast storage protect 3</dev/vms/data | grep "vms: .*cannot be deactivated"
	{ holdfast storage protect 3>&- | grep "vms: .*a program on the server"; } 3<>/dev/vms/data
	[ "$(volumes) $(type_of $(drive 0))" = "own-data vms-data LVM2_member" ]'

say "an upgrade protects the LUNs of 0.6.0, and frees a locked one"
on_server 'rm /etc/udev/rules.d/64-holdfast-*
	systemctl start holdfast
	wait_for serves 4
	systemctl stop holdfast-groups.timer
	/var/lib/dpkg/info/holdfast.postinst configure 0.6.0
	systemctl is-active holdfast-groups.timer
	[ $(marks) = 4 ]
	wait_for serves 5'

say "the guide"
on_server 'systemctl stop holdfast; udevadm settle; lvchange -ay vms/data; systemctl start holdfast'
on_server "$(guide whole-drives protect)" | tee /dev/stderr | guide_shows whole-drives protect

say "a host's volume groups get the name of the server's, and then share another name"
rename_groups() {
	guest b 'export DM_DISABLE_UDEV=1
		dmsetup remove_all
		vgrename --devices $(lun_dev $(iqn data) 0) '"$1 $3"'
		vgrename --devices $(lun_dev $(iqn data) 1)1 '"$2 $3"
}
on_server 'wait_for serves 5
	[ -z "$(clashes)" ]'
rename_groups vms parted own
on_server 'systemctl is-active holdfast-groups.timer
	systemctl start "$(systemctl show -P Unit holdfast-groups.timer)"
	fails holdfast status --check >/tmp/status; grep CRITICAL /tmp/status
	[ $(holdfast problem list | grep -c "has the name of one of this server") = 2 ]
	[ "$(clashes) $(marks) $(volumes)" = "vms parted 4 own-data" ]
	cp /etc/lvm/lvmlocal.conf /tmp
	echo "devices { global_filter = [\"r|^$(drive 1)|\"] }" >>/etc/lvm/lvmlocal.conf
	[ "$(clashes)" = vms ]
	mv /tmp/lvmlocal.conf /etc/lvm'
rename_groups own own shared
on_server '[ -z "$(clashes)" ]
	fails grep "name of one" <(holdfast problem list)'

say "a host creates such a group, with its system ID, on a drive that LVM on the server remembers as empty"
guest b 'wipefs -a $(lun_dev $(iqn data) 0)'
on_server 'pvscan --cache; pvs; grep ^scan: /run/lvm/hints'
guest b 'vgcreate --config "global/system_id_source=\"uname\"" own $(lun_dev $(iqn data) 0)'
on_server '[ "$(clashes)" = vms ]'
guest b 'vgrename --config "global/system_id_source=\"uname\"" own renamed'

say "the drive of a removed LUN is visible again"
on_server 'holdfast lun offline --force parted
	holdfast lun remove --force parted
	[ "$(marks) $(type_of $(drive 1)-part1)" = "3 LVM2_member" ]'

say "the server puts a volume group of its own on the drive of a LUN, and boots"
on_server 'systemctl stop holdfast
	udevadm settle
	pvcreate -ffy $(drive 0)
	vgcreate -q reused $(drive 0)
	lvcreate -qy -L 8M -n data reused
	mke2fs -q /dev/reused/data
	echo /dev/reused/data /srv/reused ext2 defaults >>/etc/fstab
	[ $(marks) = 3 ]
	tar -cf /hf/server.tar /etc/{holdfast,udev/rules.d,fstab} /var/lib/holdfast*'
guest_kill a
# As if the initramfs had no driver for the drive.
early_boot 'vgchange -an reused; rm /run/lvm/*_online/*'
late_boot
on_server 'mountpoint /srv/reused
	wait_for drives_checked
	[ "$(marks) $(type_of $(drive 0)) $(type_of $(drive 2))" = "2 LVM2_member holdfast" ]
	mountpoint /srv/reused'

say "the rules of a removed package hide nothing"
on_server 'dpkg --no-triggers --remove holdfast
	udevadm control --reload
	udevadm trigger $(drive 2)
	udevadm settle
	[ "$(marks) $(type_of $(drive 2))" = "2 linux_raid_member" ]'
say "done"
