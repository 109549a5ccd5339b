#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/snapshots.md, block by block. A host creates and syncs files on XFS while the volume is snapshotted and backed up. Another host
# mounts the clone, and the first one the volume after a rollback and a restore. Each has all files that were synced before the instant.
# The first host stays mounted under the rollback, and can write again only through a new device.
# shellcheck disable=SC2016 # the guest expands its commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=lib-server.sh
. "$HF_DIR/lib-server.sh"
hf_begin snapshot
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
command -v mkfs.xfs >/dev/null || skip "no mkfs.xfs"
losetup -f >/dev/null 2>&1 || skip "no loop devices"

server_boot
# The other machines of the guide: ssh runs its command on the server itself, and virsh records its arguments.
cat >"$HF_RUN/run/bin/ssh" <<-'END'
	#!/bin/sh
	case $1 in -o | -F) shift 2 ;; esac
	shift
	exec sh -c "$*"
END
printf '#!/bin/sh\necho "$*" >>/run/virsh.log\n' >"$HF_RUN/run/bin/virsh"
chmod +x "$HF_RUN/run/bin/virsh"
# shellcheck disable=SC2034 # lib.sh passes it to the guests
HF_IQN=$(iqn data)
server 'truncate -s 4G /srv/fs; mkfs.xfs -q /srv/fs; mount -o loop /srv/fs /srv
	holdfast init --platform kvm --network 10.77.1.0/24 --prefix iqn.2026-11.com.example --host a=iqn.2026-11.com.example:a \
		--disk csv1=320M --disk sql=320M --disk vm1=320M
	install -d -o holdfast /srv/backup
	install -o holdfast /dev/null /run/virsh.log
	systemctl start holdfast'
server_patient
server "$(guide snapshots schedule)"
server "$(guide consistent-backups freeze)"
server_says 'holdfast host script a' >"$HF_RUN/share/a.input"

# File N has the number N with up to 60,000 digits. Only builtins, because a process costs a guest much.
cat >"$HF_RUN/share/files.sh" <<-'END'
	content() { printf -v text '%0*d' $((8 + $1 * 7919 % 60000)) "$1"; }
	files_write() {
		for ((n = 1; ; n++)); do
			[ ! -e /tmp/stop ] || return 0
			content $n
			echo "$text" >/xfs/$n
			sync /xfs/$n /xfs
			echo $n >>/hf/a/synced
		done
	}
	# files_check DEVICE SYNCED LATER: it has the files up to SYNCED, but not LATER.
	files_check() {
		mkdir -p /xfs
		mount "$1" /xfs
		for ((n = 1; n <= $2; n++)); do
			content $n
			read -r found </xfs/$n
			[ "$found" = "$text" ] || { echo "file $n is wrong"; return 1; }
		done
		[ ! -e "/xfs/$3" ]
		umount /xfs
		xfs_repair -n "$1"
	}
END
synced() { wc -l <"$HF_RUN/share/a/synced"; }
synced_reach() { [ "$(synced)" -ge "$1" ]; }
# more_files N: waits for them. Of the files that are synced after a command, the second was begun after it.
more_files() { hf_wait synced_reach $(($(synced) + $1)) || fail "the host does not write"; }
outdated_hosts() {
	holdfast --json problem list | jq -r '.problems[] | select(.kind == "host_outdated") | "\(.subject | sub(".*:"; "")) \(.level | ascii_downcase)"'
}
scheduled() { holdfast --json snapshot list | jq_true '[.luns[].snapshots[] | select(.state == "complete")] | length >= 2'; }

guest_boot a
guest_boot b
hf_wait scheduled || fail "the schedule has taken no snapshots"
guests "a b" 'initiator_patient; initiator_start'
deliver a
# The mount must be idle under the rollback. By default, XFS writes to its log for another minute after the last change.
guest a 'modprobe xfs; echo 720000 >/proc/sys/fs/xfs/xfssyncd_centisecs'
guest a 'mkdir /xfs; mkfs.xfs -q $(lun_dev $IQN 0); mount $(lun_dev $IQN 0) /xfs; touch /hf/a/synced'
guest_start a '. /hf/files.sh; files_write'

say "a snapshot and two backups, while a writes"
more_files 100
snapshot_synced=$(synced)
server "$(guide snapshots create)"
more_files 2
snapshot_later=$(synced)
server 'holdfast backup add nightly luns=csv1,sql to=/srv/backup manual=on; holdfast backup run nightly'
more_files 30
backup_synced=$(synced)
server_says 'holdfast --json backup run nightly' | jq_true '.luns | all(.tracked)' || fail "the second backup is no increment"
more_files 2
backup_later=$(synced)

say "b finds $snapshot_synced files in the clone"
server "$(guide host-access recovery-host | sed s,:recovery,:b,; guide host-access recovery-target; guide snapshot-restore clone)"
server_says 'holdfast host script recovery' >"$HF_RUN/share/b.input"
deliver b
guest b "IQN=\$(iqn restore); . /hf/files.sh
	files_check \$(lun_dev \$IQN 0) $snapshot_synced $snapshot_later
	dmesg | grep 'XFS.*Ending recovery'
	no_io_errors
	iscsiadm -m node -T \$IQN --logout"
server "$(guide snapshot-restore clone-remove)"
guest a 'touch /tmp/stop'
guest_wait a
guest a 'sync; no_io_errors'

say "a keeps the disk mounted under a rollback, and no tool, rescan or reconnect lets it write"
csv1=$(holdfast --json lun list csv1 | jq_value -r '.luns[0].naa')
server "$(guide snapshot-restore rollback)"
restored=$(server_says 'cksum </srv/holdfast/csv1.img')
server 'systemctl restart holdfast'
guest a 'disk=$(lun_dev $IQN 0)
	wait_for dd if=$disk of=/dev/null bs=4k count=1 iflag=direct
	sg_inq $disk
	echo 1 >/sys/block/${disk##*/}/device/rescan
	/lib/udev/scsi_id -g $disk
	iscsiadm -m session --rescan
	fails sh -c "echo stale >/xfs/stale && sync /xfs/stale"
	umount /xfs'
expect "the restored disk" "$(server_says 'cksum </srv/holdfast/csv1.img')" "$restored"
expect "the problem" "$(outdated_hosts)" "a critical"

say "with a new device a finds the files, and $backup_synced after a restore"
guest a "NAA=$csv1; $(guide operate detach); $(guide operate attach)
	. /hf/files.sh; files_check \$(lun_dev \$IQN 0) $snapshot_synced $snapshot_later"
expect "problems" "$(outdated_hosts)" ""
guest a "NAA=$csv1; $(guide operate detach)"
server "$(guide restore restore)"
guest a "$(guide operate attach)"
server "$(guide restore qemu); cmp /srv/holdfast/csv1.img /srv/csv1-recovered.img"
guest a ". /hf/files.sh; files_check \$(lun_dev \$IQN 0) $backup_synced $backup_later"

say "streams in files, and the commands around the instant"
guest a 'dd if=/dev/urandom of=$(lun_dev $IQN 2) bs=1M count=4 seek=7 oflag=direct'
server "$(guide snapshots streams)"
server "$(guide snapshots streams-restore)"
server 'cmp /srv/holdfast/vm1.img /srv/holdfast/vm1-restored.img'
expect "calls of virsh" "$(xargs <"$HF_RUN/run/virsh.log")" "domfsfreeze vm1 domfsthaw vm1 domfsfreeze vm1 domfsthaw vm1"
say "done"
