#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/second-site.md. The servers `storage` (guest c) and `standby` (guest d) have the package under systemd. Guest a is the host of
# the site that has the storage address, and never changes its configuration.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin second-site
hf_linux_default 6.1
systemd_begin
cp "$HF_DIR/guest-systemctl" "$HF_RUN/share/systemctl"

on() { systemd_says "$1" "$2" >"$HF_RUN/server.out" || fail "on $1: $2"$'\n'"$(tail -n 30 "$HF_RUN/server.out")"; }
authorize() { guest d 'cat /hf/key >>/home/hfbackup/.ssh/authorized_keys'; }
move_address() {
	guest "$1" "ip address del $address/24 dev vec0"
	guest "$2" "ip address add $address/24 dev vec0"
}

# install_server GUEST NAME
install_server() {
	mkfs.ext4 -q "$HF_RUN/disks/$2" 4G >/dev/null
	HF_ROOT_KIND=systemd HF_GUEST_MEMORY=448M guest_boot "$1" ubd "$HF_RUN/disks/$2"
	guest "$1" "hostname $2; mount /dev/ubda /srv; sed -i 's/ d\$/ d standby/' /etc/hosts"
	systemd_boot "$1" 'systemctl disable holdfast'
}

# confirm GUEST COMMAND
confirm() { on "$1" "$2 --plan \$($2 --dry-run | sed -n 's/^Plan ID: //p')"; }

# The host finds all that has reached a backup, and adds a file of this name.
start_host() {
	HF_ROOT_KIND=small guest_boot a
	guest a "cp -a /hf/a.iscsi/. /etc/iscsi; initiator_start; iscsiadm -m node --loginall=automatic; $find_disk
		mount /dev/csv1 /mnt; diff -r -x lost+found /hf/files /mnt; head -c 1M /dev/urandom | tee /hf/files/$1 >/mnt/$1
		umount /mnt; e2fsck -fn /dev/csv1; no_io_errors"
	guest_kill a
}

say "storage sends its backups to standby"
install_server c storage
install_server d standby
address=$(guest_says c 'ip -o -4 address show vec0' | sed 's|.* inet \([^/]*\)/.*|\1|')
on c "holdfast init --platform kvm --network 10.77.1.0/24 --disk csv1=32M --host a=$(iqn a)
	systemctl enable --now holdfast; cp /etc/holdfast/connect-a.sh /hf"
target=$(guest_says c 'holdfast --json lun list csv1' | jq_value -r '.luns[0].target')
find_disk="ln -s \$(lun_dev $target 0) /dev/csv1; wait_for sg_turs /dev/csv1"
HF_ROOT_KIND=small guest_boot a
guest a 'initiator_patient; cp /hf/systemctl /usr/bin; sh /hf/connect-a.sh --wait=$GUARD; cp -a /etc/iscsi /hf/a.iscsi; '"$find_disk"'
	mkdir /hf/files; head -c 4M /dev/urandom >/hf/files/first
	mkfs.ext4 -q -E lazy_itable_init=0 /dev/csv1; mount /dev/csv1 /mnt; cp /hf/files/first /mnt; fsfreeze -f /mnt'
on d "mkdir -p /run/sshd; /usr/sbin/sshd -o KexAlgorithms=curve25519-sha256; $(guide second-site account)"
guest d 'install -m 600 -o hfbackup /dev/null /home/hfbackup/.ssh/authorized_keys'
# The administrator's own login is not tested.
on c "ssh() { cat >/hf/key; }; $(guide second-site job | head -n 1)"
authorize
on c "$(guide second-site job | tail -n +2); holdfast backup run offsite"
guest a 'fsfreeze -u /mnt; echo lost >/mnt/lost; sync -f /mnt'

say "the first site fails, and standby takes over"
guest_kill a
on c 'systemctl kill --signal=KILL holdfast; systemctl stop holdfast'
move_address c d
on d "$(guide second-site key) 2>/hf/refusal || grep ^restrict /hf/refusal >/hf/key"
authorize
confirm d "$(guide second-site takeover)"
start_host second

say "storage starts again, and reports that"
on c 'systemctl start holdfast; wait_for sh -c "holdfast status | grep \"another server has taken over\""'

say "the way back"
on d "$(guide second-site leave)"
move_address d c
on c "$(guide second-site aside)"
confirm c "$(guide second-site return)"
start_host third
on c "$(guide second-site continues)"
expect "files of other users among the backups" "$(guest_says d 'find /srv/backup ! -user hfbackup')" ""
say "done"
