# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by journey.sh: the page about whole drives.
# shellcheck disable=SC2016 # guests expand their commands

whole_drive() {
	local drive=/dev/disk/by-id/virtio-journey
	say "whole-drives.md: an empty drive gets a label, which hides the host's file system"
	# A loop device has no serial number, so a rule gives it a stable name.
	on s 'modprobe loop; truncate -s 96M /mnt/new/drive
		echo "KERNEL==\"loop*\", ATTR{loop/backing_file}==\"/mnt/new/drive\", SYMLINK+=\"disk/by-id/virtio-journey\"" \
			>/etc/udev/rules.d/61-journey.rules
		udevadm control --reload; udevadm trigger --settle $(losetup --find --show /mnt/new/drive)'
	on s "$(quoted whole-drives 'holdfast lun add TARGET NAME path=PATH' TARGET=data NAME=drive PATH=$drive)"
	expect "the size of the LUN" "$(query 'lun list drive' '.luns[0].size')" $((64 << 20))
	attach a drive
	on a 'mkfs.ext4 -q -L hosts /dev/drive; sync /dev/drive'
	on s "[ \$(blkid -p -o value -s PTTYPE $drive) = gpt ]; [ -z \"\$(blkid -p -o value -s TYPE $drive)\" ]
		[ \$(blkid -p -O 16777216 -o value -s LABEL $drive) = hosts ]"

	say "a wiped label is reported and repaired"
	on s "wipefs --all --force $drive
		label_is_reported() { holdfast problem list | grep 'has lost its label'; }; soon label_is_reported
		$(quoted whole-drives 'holdfast storage relabel LUN' LUN=drive)
		soon holdfast status --check"
	on a "e2fsck -fn /dev/drive; NAA=$(naa drive)
		$(guide operate detach)"
	on s "holdfast lun offline --force drive; $(quoted whole-drives 'holdfast lun remove LUN' LUN=drive) --force
		losetup --detach \$(realpath $drive); rm /mnt/new/drive /etc/udev/rules.d/61-journey.rules"
}
