#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/restore-vm.md, block by block, with the packaged daemon and its unprivileged user. It is the harder case: the host that gets its
# data back still uses the originals, a volume group with a mounted XFS, and a mounted OCFS2. Both are backed up with unreplayed logs.
# shellcheck disable=SC2016 # the guest expands its commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=lib-server.sh
. "$HF_DIR/lib-server.sh"
hf_begin restore-vm
# shellcheck source=lib-clusterfs.sh
. "$HF_DIR/lib-clusterfs.sh"
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"

server_boot
# shellcheck disable=SC2034 # lib.sh passes it to the guests
HF_IQN=$(iqn data)
server 'holdfast init --platform kvm --network 10.77.1.0/24 --prefix iqn.2026-11.com.example --host a=iqn.2026-11.com.example:a \
		--disk csv1=400M --disk shared=256M
	install -d -o holdfast /srv/backup
	systemctl start holdfast
	holdfast backup add nightly luns=csv1,shared to=/srv/backup manual=on'
server_patient
server 'echo 0123456789abcdef | holdfast secret set a'
server_says 'holdfast host script a' >"$HF_RUN/share/a.input"
guest_boot a
deliver a

say "the host's data is backed up, and then lost"
node a 'echo "activation { udev_sync = 0 udev_rules = 0 }" >/etc/lvm/lvmlocal.conf
	vgcreate -q vms $(lun_dev $IQN 0)
	lvcreate -q -L 4M -n vm-100-disk-0 vms
	lvcreate -q -L 320M -n files vms
	mkfs.xfs -q /dev/vms/files
	mkdir -p /xfs /mnt /var/tmp
	mount /dev/vms/files /xfs
	o2cb_config
	mkfs.ocfs2 -q --cluster-stack=o2cb --cluster-name=hf -N 2 -b 4K -C 4K -J size=4M $(lun_dev $IQN 1)
	o2cb_start 121
	mount -t ocfs2 $(lun_dev $IQN 1) /shared
	head -c 4M /dev/urandom >/tmp/data
	for to in /dev/vms/vm-100-disk-0 /xfs/report.txt /shared/vm-100.qcow2; do dd if=/tmp/data of=$to bs=1M conv=fsync; done'
server 'holdfast backup run nightly'
guest a 'lvremove -qy vms/vm-100-disk-0; rm /xfs/report.txt /shared/vm-100.qcow2'
backups() { server_says 'find /srv/backup/{csv1,shared} -type f | sort | xargs cksum'; }
before=$(backups)

server "$(guide host-access recovery-host)"
server_says "$(guide restore-vm open)" | guide_shows restore-vm open
server_says "$(guide restore-vm close)" | guide_shows restore-vm close

# on_copy LUN COMMANDS: opens its version, and runs them between the login and the logout.
on_copy() {
	local target script
	target=$(server_says "holdfast --json backup open --force nightly $1 a" | jq -r .target)
	server_says "$(guide restore-vm script | sed "s/recovery/a/; s/csv1/$1/; s/>.*//")" >"$HF_RUN/share/connect.sh"
	script="cd /hf; $(guide restore-vm login | sed 's,$, >/tmp/login,'); cat /tmp/login
		copy=\$(sed -n 's/^The disk of $target is \\(.*\\)[.]$/\\1/p' /tmp/login); test -b \"\$copy\""
	script+=$'\n'$(sed 's,/dev/sdx,$copy,g; s,-F -y [^ ]*,& <<<y,g' <<<"$2")
	script+=$'\nno_io_errors\n'$(guide restore-vm logout | if [ "$1" = csv1 ]; then cat; else grep -v vgchange; fi)
	guest a "$script"
	server "test -s /srv/holdfast/$1-backup.overlay; holdfast backup close $1-backup; test ! -e /srv/holdfast/$1-backup.overlay"
}

say "a virtual machine's disk from LVM, and a file from XFS"
on_copy csv1 "$(guide restore-vm lvm; guide restore-vm xfs)"
say "a file from OCFS2"
on_copy shared "$(guide restore-vm ocfs2)"
guest a 'for file in vm-100.raw report.txt vm-100.qcow2; do cmp /tmp/data /var/tmp/$file; done
	dmesg | grep "XFS.*Ending recovery"
	lvcreate -q -L 4M -n vm-100-disk-0 vms
	touch /xfs/new /shared/new; sync'
expect "the backups" "$(backups)" "$before"
say "done"
