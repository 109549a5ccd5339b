#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Shared LVM as in docs/proxmox-libvirt.md: two hosts with Debian's units of lvmlockd, sanlock and wdmd. Also the space that a
# host's wipes and discards take or return, and a discard of a whole disk during its first backup.
# shellcheck source=/dev/null disable=SC2016,SC2034
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-server.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin shared-lvm
HF_ROOT_KIND=host HF_IQN=$(iqn data)
M=$((1 << 20))
hf_lvmlockd_make
tar -C "$HF_CACHED" -cf "$HF_RUN/share/lvmlockd.tar" .

on_says() { systemd_says "$1" "export LVM_SUPPRESS_FD_WARNINGS=1; $(guide proxmox-libvirt names); $2"; }
on() { on_says "$@" >/dev/null; }

# host_add NODE HOST ID. User-Mode Linux's own watchdog needs a helper on the host; softdog is the second.
host_add() {
	guest_boot "$1"
	guest "$1" 'tar -C / --keep-directory-symlink -xf /hf/lvmlockd.tar; ldconfig; useradd --system --user-group --groups disk sanlock
		modprobe -a iscsi_tcp sd_mod dm_mod softdog
		ln -sf watchdog1 /dev/watchdog
		rm /lib/udev/rules.d/*-multipath.rules
		echo "activation { monitoring = 0 }" >/etc/lvm/lvm.conf
		printf "%s\n" multipath=no login_timeout=$GUARD noop_out_timeout=$GUARD >/etc/iscsi/holdfast.conf
		initiator_patient
		systemctl mask {e2scrub_reap,systemd-udev-trigger}.service {getty,timers}.target'
	systemd_start "$1"
	on "$1" "sh -s -- --wait=\$GUARD </hf/$2.input; udevadm settle
		ID=$3; $(guide proxmox-libvirt lock-daemons)
		$(guide proxmox-libvirt discards)"
}

server_boot
server_init "$(guide proxmox-libvirt options)" --host --disk
server "cd /srv
	$(guide proxmox-libvirt server)
	holdfast lun resize vms 40G
	holdfast lun resize shared 10G
	holdfast lun set --force shared filters=delay:op=read,ms=500"
server_patient
server "$(guide proxmox-libvirt kernel)"
host_add a kvm1 1
host_add b kvm2 2

say "a creates the volume group and a volume; b joins, and cannot activate that volume"
on a "$(guide proxmox-libvirt lock-create)"
on a "$(guide proxmox-libvirt lock-start)"
on b "$(guide proxmox-libvirt lock-start)"
on a "$(guide proxmox-libvirt volume)"
on b "wdmd --dump | grep sanlock_lvm_vms"
on_says b "{ $(guide proxmox-libvirt locked); } 2>&1 && exit 1 || :" | guide_shows proxmox-libvirt locked

say "the volume moves to b, and the server restarts meanwhile"
on a 'head -c 16M /dev/urandom >/hf/data; dd if=/hf/data of=/dev/vms/db bs=1M oflag=direct status=none'
on a "$(guide proxmox-libvirt share)"
on b "$(guide proxmox-libvirt share)"
server 'systemctl restart holdfast'
on a "$(guide proxmox-libvirt leave)"
on b "$(guide proxmox-libvirt take)"'
	dd if=/dev/vms/db bs=1M count=16 iflag=direct status=none | cmp - /hf/data'
on a 'fails lvchange -asy vms/db 2>/tmp/said; grep "locked by other host" /tmp/said'

say "a wipe of 1 GiB that was never written takes no space"
used=$(disk_used holdfast/vms)
on b 'blkdiscard --zeroout --offset 1G --length 1G /dev/vms/db'
expect "MiB taken by the wipe" $((($(disk_used holdfast/vms) - used) / M)) 0

say "lvremove returns the volume's space"
on b "$(guide proxmox-libvirt remove)"
expect "MiB returned, rounded" $(((used - $(disk_used holdfast/vms) + M / 2) / M)) 16

say "sanlock renews its lease under a rate limit, behind 10 s of reads"
on b 'lvcreate -qn busy -L 64M vms'
server 'holdfast lun set vms bandwidth=3M'
on b 'renewals() { sanlock client renewal -s lvm_vms; }
	renewed() { [ "$(renewals | tail -n 1)" != "$last" ]; }
	next_renewal() { last=$(renewals | tail -n 1); wait_for renewed; }
	next_renewal
	: >/var/log/sanlock.log
	touch /run/reading
	for part in $(seq 24); do
		while [ -e /run/reading ]; do dd if=/dev/vms/busy of=/dev/null bs=1280K skip=$((16 + part)) count=1 iflag=direct status=none; done &
	done
	next_renewal
	next_renewal
	rm /run/reading
	renewals
	fails grep "renewal error" /var/log/sanlock.log'
server 'holdfast lun set vms bandwidth='
on b 'wait_for fails pgrep -x dd'

say "both hosts leave the volume group"
on b "$(guide proxmox-libvirt lock-stop)"
on a "$(guide proxmox-libvirt lock-stop)"

say "a discards 10 GiB during their first backup, whose destination stands still"
# Each of the 40 UNMAPs has data. Its copy takes 20 s on this slow LUN, twice as long as a write may wait.
for ((i = 0; i < 40; i++)); do
	for file in "$HF_RUN"/{disks/holdfast/shared.img,before.img}; do
		dd if="$HF_RUN/share/data" of="$file" bs=1M skip=$((i % 13)) seek=$((256 * i)) count=4 conv=notrunc status=none
	done
done
server 'install -d -o holdfast /srv/backup
	holdfast backup add first luns=shared to=/srv/backup manual=on'
destination='$(cat /proc/$(cat /run/holdfastd.pid)/task/*/children)'
server_says 'holdfast backup run first' >"$HF_RUN/backup.out" 2>&1 &
backup=$!
hf_wait compgen -G "$HF_RUN/disks/backup/shared/*.qcow2" >/dev/null || fail "the backup does not begin: $(cat "$HF_RUN/backup.out")"
server "kill -STOP $destination"
said=$(on_says a 'disk=/sys/block/$(basename $(readlink $(lun 2)))
	before=$(<$disk/device/iorequest_cnt)
	blkdiscard $(lun 2)
	echo "depth $(<$disk/device/queue_depth), $(($(<$disk/device/iorequest_cnt) - before)) commands with their repeats"')
say "a: $said"
expect "MiB left in the LUN's file" $(($(disk_used holdfast/shared) / M)) 0
server "kill -CONT $destination"
wait $backup || fail "the backup: $(cat "$HF_RUN/backup.out")"
qemu-img compare -q -F raw "$HF_RUN"/disks/backup/shared/*.qcow2 "$HF_RUN/before.img" || fail "the version lacks the discarded data"
server_stop
say "done"
