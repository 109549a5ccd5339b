#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups to mounted NFS and SMB shares. The daemon runs as a user in a guest, which also has the NFS server and Samba.
# shellcheck disable=SC2016 # the guest expands its commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck disable=SC2034 # lib-cache.sh uses it
HF_ROOT_KIND=shares
hf_begin backup-shares
hf_linux_default 6.1
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"

bundle "$HF_DAEMON"
bundle "$(dirname "$HF_DAEMON")/holdfast"
cat >"$HF_RUN/share/holdfast.yaml" <<-END
	user: backup
	state_dir: /data/state
	data_dir: /data/disks
	reactors: 1
	portals: [{name: net, listen: "127.0.0.1:3260"}]
	targets: [{name: "$HF_IQN", initiators: ["*"], luns: [{lun: 0, name: disk, path: disk.img, size: 8M}]}]
END
cat >"$HF_RUN/share/smb.conf" <<-END
	[global]
	load printers = no
	[backup]
	path = /export/smb
	writable = yes
END
cat >"$HF_RUN/share/server.sh" <<-'END'
	says() { fails holdfast "${@:2}" >/tmp/said 2>&1; cat /tmp/said; grep -q "$1" /tmp/said; }
	change() { # MIB COUNT
		holdfast lun offline disk
		dd if=/dev/urandom of=/data/disks/disk.img bs=1M seek="$1" count="$2" conv=notrunc
		holdfast lun online disk
	}
	night() {
		change "$@"
		holdfast backup run job
		holdfast status --check
	}
	restores() { # LUN[@VERSION] FILE
		holdfast backup restore --force job "$1" copy
		cmp /data/disks/copy.img "$2"
		holdfast lun remove --force copy
		rm /data/disks/copy.img
	}
	versions() { holdfast backup list job | awk '$1 == "disk" { print $2 }'; }
END
on_server() { guest a ". /hf/server.sh; $1"; }
truncate -s 128M "$HF_RUN/nas.disk"
guest_boot a ubd "$HF_RUN/nas.disk"

say "the servers"
on_server 'modprobe -a nfsd nfsv4 cifs
	mkfs.ext4 -q -b 4096 /dev/ubda
	mount -m /dev/ubda /export
	install -d -o backup /export/{nfs,smb} /data/{state,disks}
	mkdir -p /mnt/{nfs,smb} /var/lib/nfs/v4recovery /var/lib/samba/private /run/samba
	mount -t nfsd nfsd /proc/fs/nfsd
	: >/var/lib/nfs/etab
	echo "/export/nfs 127.0.0.1(rw,fsid=0,no_subtree_check)" >/etc/exports
	exportfs -r
	rpc.mountd -N 2 -N 3
	rpc.nfsd -N 3 --grace-time 10 2
	printf "test\ntest\n" | smbpasswd -c /hf/smb.conf -sa backup
	smbd -s /hf/smb.conf
	wait_for sh -c "ss -ltn | grep -q :445"
	echo "127.0.0.1:/ /mnt/nfs nfs4 defaults 0 0
		//127.0.0.1/backup /mnt/smb cifs username=backup,password=test,uid=$(id -u backup) 0 0" >/etc/fstab
	sed "s,^d=.*,d=/hf/holdfast," /hf/holdfast/run >/usr/bin/holdfast
	chmod 755 /usr/bin/holdfast
	install -D -m 640 -g backup /hf/holdfast.yaml /etc/holdfast/holdfast.yaml
	setsid /hf/holdfastd/run --config /etc/holdfast/holdfast.yaml >/hf/a/target.log 2>&1 &
	wait_for grep -q "event=lun " /hf/a/target.log
	wait_for grep -q state=ready /hf/a/target.log
	change 0 6'

for share in smb nfs; do
	say "$share: not mounted, versions that expire, a restore, and not mounted again"
	on_server "to=/mnt/$share"'
		says "$to is not mounted" backup add job luns=disk to=$to
		mount $to
		holdfast backup add job luns=disk to=$to manual=on keep_last=3 keep_daily=0 keep_weekly=0
		night 0 1
		night 1 1
		night 2 2
		cp /data/disks/disk.img /tmp/oldest
		night 6 1
		night 3 2
		[ "$(versions | wc -l)" = 3 ]
		holdfast backup delete --force job "disk@$(versions | sed -n 2p)"
		[ "$(ls ${to/mnt/export}/disk/*.qcow2 | wc -l)" = 2 ]
		umount $to
		says "$to is not mounted" backup run --force job
		says "$to is not mounted" status --check
		chown backup $to
		mv /etc/fstab /etc/fstab.off
		says "no longer has the versions" backup run job
		mv /etc/fstab.off /etc/fstab
		[ -z "$(ls -A $to)" ]
		mount $to
		holdfast backup verify job
		restores "disk@$(versions | sed -n 1p)" /tmp/oldest
		night 4 1
		restores disk /data/disks/disk.img
		holdfast backup remove job
		wait_for sh -c "! grep -q $to /data/state/backups.json"'
done

say "a directory in /mnt that is in no table works, with a warning"
on_server 'holdfast backup add job luns=disk to=/mnt/nas manual=on
	holdfast backup run job
	says "nothing is mounted at /mnt/nas" status --check
	holdfast problem ack backup_not_mounted job
	holdfast status --check'
say "done"
