#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The script of `holdfast host script` on hosts with Debian's systemd, udev rules and LVM. The portal listens on all addresses, as
# after an import.
# shellcheck source=/dev/null disable=SC2016,SC2034
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin host-systemd
HF_ROOT_KIND=host HF_IQN=$(iqn data) HF_PORTALS=(0.0.0.0:3260)
both=10.77.1.1,10.77.2.1

# In its PID namespace, systemd takes the guest for a container.
boot() {
	guest_boot "$1"
	guest "$1" 'modprobe -a iscsi_tcp sd_mod dm_multipath dm_service_time dm_thin_pool
		sed -i /^ConditionVirtualization/d /lib/systemd/system/multipathd.*
		echo "global { thin_check_executable = \"\" } activation { monitoring = 0 }" >/etc/lvm/lvmlocal.conf
		echo login_timeout=$GUARD noop_out_timeout=$GUARD time2wait=0 >/etc/iscsi/holdfast.conf
		systemctl mask {e2scrub_reap,systemd-udev-trigger}.service {getty,timers}.target'
	systemd_start "$1"
}

# connect NODE ADDRESSES
connect() {
	holdfast host script "$(iqn "$1")" "address=$2" >"$HF_RUN/share/connect.sh"
	systemd_says "$1" 'sh -s -- --wait=$GUARD </hf/connect.sh'
}

# Prints the kinds of the devices that are directly on paths.
holders() { guest_says "$1" 'cut -d- -f1 /sys/block/sd*/holders/*/dm/uuid | sort -u | xargs'; }

four_paths() {
	systemd_says a 'ready() { [ $(multipathd show paths raw format "%t %T" | grep -c "^active ready") = 4 ]; }; wait_for ready'
}

disk 0 vms 128M
target_auth hosts secret-of-the-hosts target secret-of-the-target
target_patient
target_start
boot a

say "a volume group on one path"
connect a 10.77.1.1
systemd_says a "udevadm settle; $(guide proxmox-libvirt names); $(guide proxmox-libvirt lvm)"'
	lvcreate -n web -L 32M vms
	lvcreate -n thin -V 16M -L 16M -T vms/pool'
expect "users of the path" "$(holders a)" LVM

say "multipath does not take a disk that the host boots from"
systemd_says a 'mkfs.ext4 -q /dev/vms/thin; mount /dev/vms/thin /boot'
holdfast host script "$(iqn a)" address=$both >"$HF_RUN/share/connect.sh"
systemd_says a 'fails sh /hf/connect.sh 2>/tmp/said; grep "boots from" /tmp/said; umount /boot'

say "a second network"
guest_start a 'background; /hf/stamp-dev -w 50 run /dev/vms/web /hf/ledger fua,flush 1 3600 /tmp/stop'
guest a 'writes_wait /dev/vms/web 10'
connect a $both
expect "users of the paths" "$(holders a)" mpath
expect "a check" "$(systemd_says a 'udevadm settle; sh /hf/connect.sh --check' | sed '1,/^== Check/d')" "This host is connected on all paths."
systemd_says a "$(guide proxmox-libvirt names)"'; readlink $(lun 0) | grep dm-'

say "a process that writes to a single path is reported"
systemd_says a 'fails sh /hf/connect.sh --check 3<>/dev/sda >/tmp/said 2>&1; grep "process.*only the path sda" /tmp/said'

say "a new LUN gets its map without the script"
disk 1 more 8M
target_config "$HF_RUN" "${HF_PORTALS[@]}" >"$HF_RUN/target.yaml"
holdfast reload
systemd_says a 'iscsiadm -m session --rescan'
four_paths

say "the first path fails"
# With resets, because the ping timeout is long: a slow machine must lose no other path.
target_kill
HF_PORTALS=(10.77.2.1:3260)
target_start
guest a 'wait_for grep -x transport-offline /sys/block/sda/device/state'
guest a 'writes_wait /dev/vms/web 10
	dd if=/dev/zero of=/dev/vms/thin bs=64k count=1 oflag=direct
	touch /tmp/stop'
guest_wait a
expect "DefaultTime2Wait of a host that offers 0" "$(holdfast --json session list | jq -c '[.. | .default_time2wait? | numbers]')" "[1]"

say "the first shutdown logs out"
target_stop
HF_PORTALS=(0.0.0.0:3260)
target_start
four_paths
systemd_says a 'for portal in 10.77.{1,2}.1; do iscsiadm -m discovery -t sendtargets -p $portal; done
	iscsiadm -m node -o show >/tmp/said; fails grep -e "= CHAP" -e "= automatic" /tmp/said'
guest a 'kill -RTMIN+4 $(pgrep -xo systemd); wait_for fails pgrep -x "systemd|iscsid"'
expect "sessions" "$(guest_says a 'ls /sys/class/iscsi_session')" ""

say "the boot after a discovery logs in"
guest a 'umount /sys/fs/cgroup; rm -rf /run/systemd/{journal,transient,units} /run/log/journal /var/log/journal'
systemd_start a
systemd_says a 'logged_in() { [ $(iscsiadm -m session | wc -l) = 2 ]; }; wait_for logged_in'
expect "the unit that has logged in" "$(systemd_says a 'journalctl -o cat -u open-iscsi | grep -c "Login to.*successful"')" 2

say "so does a restart of open-iscsi"
systemd_says a 'iscsiadm -m discovery -t sendtargets -p 10.77.1.1; systemctl restart open-iscsi
	logged_in() { [ $(iscsiadm -m session | wc -l) = 2 ]; }; wait_for logged_in'
guest_kill a

say "a joining host activates the volume group on the map"
boot b
said=$(connect b $both)
[[ $said != *"move the volume group"* ]] || fail "LVM started on a single path: $said"
guest b 'wait_for test -b /dev/vms/web; /hf/stamp-dev check /dev/vms/web /hf/ledger'
expect "users of the paths" "$(holders b)" mpath
guest_kill b

say "a host boots while the LUN is offline, and uses it afterwards with no manual step"
holdfast lun offline --force vms >/dev/null
boot c
holdfast host script "$(iqn c)" address=$both >"$HF_RUN/share/connect.sh"
systemd_says c 'sh /hf/connect.sh --wait=1 || :
	polling() { [ $(systemctl list-units --no-legend "holdfast-attach@*" | wc -l) = 2 ]; }; wait_for polling
	udevadm settle; vgs'
holdfast lun online vms >/dev/null
systemd_says c 'wait_for test -b /dev/vms/web; /hf/stamp-dev check /dev/vms/web /hf/ledger
	ready() { [ $(multipathd show paths raw format "%t %T" | grep -c "^active ready") = 4 ]; }; wait_for ready
	blkdiscard -f /dev/vms/web'
expect "users of the paths" "$(holders c)" mpath
say "done"
