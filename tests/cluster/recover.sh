#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/recovery.md. The server, guest c, has the package under systemd. It loses its system disk, and later everything. Host a has a
# reservation and a mounted file system, and has fenced host b. Neither host's configuration ever changes.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin recover
hf_linux_default 6.1
systemd_begin
cp "$HF_DIR/guest-systemctl" "$HF_RUN/share/systemctl"

server_says() { systemd_says c "$1"; }
server() { server_says "$1" >"$HF_RUN/server.out" || fail "on the server: $1"$'\n'"$(tail -n 30 "$HF_RUN/server.out")"; }
checksum() { guest_says c 'cksum </srv/holdfast/vms.img'; }
kept_out() {
	guest_says c 'holdfast --json problem list' | jq -r '[.problems[] | select(.kind | test("^host_(waiting|fenced|blocked)")) |
		"\(.subject | sub(".*:"; "")):\(.kind)"] | sort | join(" ")'
}
copy_has_fence() { [ "$(guest_says c 'cat /srv/holdfast/.holdfast-config-*.json' | jq -r '.luns[].preempted[]')" = "$(iqn b)" ]; }
is_refused() {
	hf_wait grep -q "event=login_refused .*ini=$(iqn "$1") .*after a recovery" "$HF_RUN/share/c/journal.log" || fail "$1 is not refused"
}

new_data_disk() {
	rm -f "$HF_RUN/disks/srv"
	mkfs.ext4 -q "$HF_RUN/disks/srv" 2G >/dev/null
}

# install_server NAME UID: a guest's root file system is new at each boot.
install_server() {
	HF_ROOT_KIND=systemd HF_GUEST_MEMORY=448M guest_boot c ubd "$HF_RUN/disks/srv"
	guest c "hostname $1; useradd --system --user-group --uid $2 holdfast
		mount /dev/ubda /srv; mount -m -t tmpfs -o mode=755,size=1G backup /mnt/backup
		[ ! -e /hf/backup.tar ] || tar -C /mnt/backup --numeric-owner -xf /hf/backup.tar"
	systemd_boot c 'systemctl disable holdfast'
}

# Sets $saved to the checksum of the disk in the backup.
back_up() {
	guest a 'fsfreeze -f /mnt'
	server 'holdfast backup run nightly; tar -C /mnt/backup -Scf /hf/backup.tar .'
	saved=$(checksum)
	guest a 'fsfreeze -u /mnt'
}

# The host's write waits for the server, and is sent as soon as a login succeeds.
lose_server() {
	guest_kill c
	guest_start a 'dd if=/dev/urandom of=/mnt/data bs=64k count=1 oflag=direct conv=notrunc'
}

# recover SOURCE [OPTION]
recover() {
	server "holdfast recover --plan \$(holdfast recover --dry-run $1 | sed -n 's/^Plan ID: //p') $*"
	expect "the daemon's user and unit" "$(server_says 'stat -c %U /proc/$(pgrep -x holdfastd); systemctl is-enabled holdfast' | xargs)" \
		"holdfast enabled"
}

start_host() {
	HF_ROOT_KIND=small guest_boot "$1"
	guest "$1" "cp -a /hf/$1.iscsi/. /etc/iscsi; initiator_start; iscsiadm -m node --loginall=automatic; $find_disk"
	expect "the WWID on $1" "$(wwid "$1")" "$wwid"
	guest "$1" 'mount /dev/vms /mnt; cmp /hf/data /mnt/data'
	expect "the witness's WWID on $1" "$(wwid "$1" quorum)" "$witness_wwid"
	guest "$1" 'dd if=/dev/quorum bs=64k count=1 iflag=direct | cmp - /hf/votes'
}
wwid() { guest_says "$1" 'cat /sys/block/$(basename $(readlink /dev/'"${2:-vms}"'))/device/wwid'; }
reserve='sg_persist --out --register --param-sark=a /dev/vms; sg_persist --out --reserve --param-rk=a --prout-type=5 /dev/vms'

say "a cluster from holdfast init, with a backup job"
new_data_disk
install_server first 901
server "holdfast init --platform kvm --network 10.77.1.0/24 --disk vms=32M --host a=$(iqn a) --host b=$(iqn b)
	systemctl enable --now holdfast; cp /etc/holdfast/connect-?.sh /hf"
target=$(guest_says c 'holdfast --json lun list vms' | jq_value -r '.luns[0].target')
witness_target=$(guest_says c 'holdfast --json lun list quorum' | jq_value -r '.luns[0].target')
find_disk="ln -s \$(lun_dev $target 0) /dev/vms; wait_for sg_turs /dev/vms
	ln -s \$(lun_dev $witness_target 0) /dev/quorum; wait_for sg_turs /dev/quorum"
for host in a b; do
	HF_ROOT_KIND=small guest_boot $host
done
guests "a b" 'initiator_patient; cp /hf/systemctl /usr/bin; sh /hf/connect-$HF_NAME.sh --wait=$GUARD
	grep -rq "authmethod = CHAP" /etc/iscsi/nodes; cp -a /etc/iscsi /hf/$HF_NAME.iscsi; '"$find_disk"
wwid=$(wwid a)
witness_wwid=$(wwid a quorum)
guest a 'head -c 64k /dev/urandom >/hf/votes; dd if=/hf/votes of=/dev/quorum bs=64k oflag=direct'
guest b 'sg_persist --out --register --param-sark=b /dev/vms'
guest a "$reserve"'; sg_persist --out --preempt-abort --param-rk=a --param-sark=b --prout-type=5 /dev/vms
	mkfs.ext4 -q -E lazy_itable_init=0 /dev/vms; mount /dev/vms /mnt; head -c 1M /dev/urandom | tee /hf/data >/mnt/data'
hf_wait copy_has_fence || fail "the configuration copy does not list b as preempted"
server 'chown holdfast: /mnt/backup; holdfast backup add nightly luns=vms to=/mnt/backup secrets=on'
back_up
guest a 'echo newer | tee -a /hf/data >>/mnt/data; sync -f /mnt'

say "the system disk is lost; hosts that kept running stay out"
lose_server
install_server second 902
before=$(checksum)
recover /srv/holdfast
is_refused a
is_refused b
expect "hosts that are kept out" "$(kept_out)" "a:host_waiting b:host_fenced"
expect "the disk" "$(checksum)" "$before"

say "a is restarted and admitted, and finds its newest data; backups go on"
guest_kill a
server 'holdfast host admit --all'
start_host a
guest a "$reserve"
server 'systemctl restart holdfast'
guest a 'echo again | tee -a /hf/data >>/mnt/data; sync -f /mnt; no_io_errors'
expect "hosts that are kept out" "$(kept_out)" "b:host_fenced"
back_up
guest a 'echo lost >>/mnt/data; sync -f /mnt'

say "everything is lost; a is said to be restarted, but still has its file system mounted"
lose_server
new_data_disk
install_server third 903
recover /mnt/backup --hosts-restarted
is_refused a
is_refused b
expect "hosts that are kept out" "$(kept_out)" "a:host_blocked b:host_fenced"
expect "the disk" "$(checksum)" "$saved"
server 'wait_for sh -c "holdfast history | grep \"a is blocked\""'

say "after a restart and by name, both hosts mount the data of the backup"
for host in a b; do
	guest_kill $host
	server "holdfast host admit $host"
	start_host $host
	guest $host 'touch /mnt/$HF_NAME; umount /mnt; e2fsck -fn /dev/vms; no_io_errors'
done
expect "hosts that are kept out" "$(kept_out)" ""
say "done"
