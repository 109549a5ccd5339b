# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The storage server of stores.sh. A store NAME has the disks /dev/slot/NAME-1, NAME-2, ... and may have these functions:
#
#	NAME_up		creates it (BOOT=1) or assembles it (BOOT=2), and makes /dev/disk/by-id/NAME or mounts /srv/NAME.
#			Without this function the store is its first disk
#	NAME_repair	after its first disk has failed
#	NAME_stall, NAME_resume		in addition to the stall of its first disk
#	NAME_fill, NAME_free		use up its free space, and give it back
#	NAME_used	prints the KiB that the LUN takes, if a discard does not reach the disks
#
# There is no udev, whose many processes are slow in emulation.
export DM_DISABLE_UDEV=1 MDADM_NO_UDEV=1 LVM_SUPPRESS_FD_WARNINGS=1

holdfast() { /opt/holdfast/run "$@"; }
creating() { [ "$BOOT" = 1 ]; }

# each ACTION STORE...
each() {
	local store
	for store in "${@:2}"; do
		if declare -F "${store}_$1" >/dev/null; then
			"${store}_$1"
		elif [ "$1" = up ]; then
			publish "$store" "/dev/slot/$store-1"
		fi
	done
}

# publish STORE DEVICE: what udev's rules would do.
publish() {
	ln -s "$2" "/dev/disk/by-id/$1"
	chown holdfast "$2"
}

disk_find() {
	# shellcheck disable=SC2206 # a pattern
	local found=($2)
	[ -b "/dev/${found[0]##*/}" ] && ln -s "/dev/${found[0]##*/}" "/dev/slot/$1"
}

lvm_configure() {
	echo 'global { thin_check_executable = "" } activation { monitoring = 0 } backup { backup = 0 archive = 0 }' >/etc/lvm/lvm.conf
}

server_prepare() {
	local name pattern file
	# The kernel would look for modules in the initramfs.
	modprobe -a virtio_blk crc32c_generic ext4 dm-mod
	# A stall lasts until all checks are done, so the drivers must not time out.
	modprobe nvme-core io_timeout=3600
	modprobe nvme
	mkdir -p /dev/slot /dev/disk/by-id /opt
	while read -r name pattern; do
		wait_for disk_find "$name" "$pattern"
	done </hf/disks
	for file in /sys/class/scsi_disk/*/device/timeout; do
		echo 3600 >"$file"
	done
	creating || dmsetup create spare --table '0 8 error'
	echo holdfast:x:900:900::/:/bin/false >>/etc/passwd
	echo holdfast:x:900: >>/etc/group
	lvm_configure
	mount -t ext4 /dev/slot/system /var/lib
	install -d -o holdfast /var/lib/holdfast{,.disks} /run/holdfast
	cp -r /hf/holdfast /hf/holdfastd /opt
	install -m 640 -g holdfast /hf/holdfast.yaml /etc
}

server_start() {
	setsid /opt/holdfastd/run --config /etc/holdfast.yaml >/hf/a/target.log 2>&1 &
	echo $! >/run/pid
	wait_for grep -q state=ready /hf/a/target.log
	grep '^Uid:.900' "/proc/$!/status"
}

server_stop() {
	kill "$(</run/pid)"
	wait_for grep -q event=stopped /hf/a/target.log
	sync
}

# ---- md

# array_up STORE LEVEL NUMBER: sets MD to its device, which is another one in each boot.
array_up() {
	local members=(/dev/slot/"$1"-*)
	MD=/dev/md$BOOT$3
	modprobe "raid$2"
	if creating; then
		mdadm --create "$MD" --run --assume-clean --bitmap=internal --bitmap-chunk=1M -l "$2" -n ${#members[@]} "${members[@]}"
	else
		mdadm --assemble "$MD" "${members[@]}"
	fi
}

# array_repair STORE NUMBER: fails unless the first member was faulty.
array_repair() {
	mdadm "/dev/md$BOOT$2" --remove "/dev/slot/$1-1" --re-add "/dev/slot/$1-1"
	wait_for grep -x 0 "/sys/block/md$BOOT$2/md/degraded"
}

md1_up() { array_up md1 1 1; publish md1 "$MD"; }
md1_repair() { array_repair md1 1; }
md5_up() { array_up md5 5 2; publish md5 "$MD"; }
md5_repair() { array_repair md5 2; }

# ---- device mapper

# volume_up STORE DEVICE OPTION...
volume_up() {
	local only=(--devices "$(realpath "$2")")
	if creating; then
		vgcreate "${only[@]}" "$1" "${only[1]}"
		lvcreate "${only[@]}" -n lun "${@:3}"
	else
		vgchange "${only[@]}" -ay "$1"
	fi
	publish "$1" "/dev/mapper/$1-lun"
}

lvm_up() { volume_up lvm /dev/slot/lvm-1 -L 32M lvm; }
lvm_md10_up() { array_up lvm_md10 10 3; volume_up lvm_md10 "$MD" -L 32M lvm_md10; }
lvm_md10_repair() { array_repair lvm_md10 3; }

thin_up() {
	modprobe dm-thin-pool no_space_timeout=1
	volume_up thin /dev/slot/thin-1 -T -L 12M -V 32M thin/pool
}

thin_fill() {
	lvcreate --devices "$(realpath /dev/slot/thin-1)" -T -V 32M -n filler thin/pool
	fails dd if=/dev/zero of=/dev/mapper/thin-filler bs=1M count=16 oflag=direct
}

thin_free() { lvextend --devices "$(realpath /dev/slot/thin-1)" -L +12M thin/pool; }

luks_up() {
	modprobe -a dm-crypt ecb xts
	echo secret >/run/key
	! creating || cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 --offset 2048 /dev/slot/luks-1 /run/key
	cryptsetup open --allow-discards --key-file /run/key /dev/slot/luks-1 luks
	publish luks /dev/mapper/luks
}

# ---- files

# directory_fill DIR
directory_fill() {
	fallocate -l $(($(stat -f -c '%a * %S' "$1") - 1048576)) "$1/filler"
	fails dd if=/dev/zero of="$1/filler" bs=64K oflag=append,direct conv=notrunc
}

xfs_up() {
	array_up xfs 1 4
	modprobe xfs
	! creating || mkfs.xfs -q "$MD"
	mount -m -t xfs "$MD" /srv/xfs
	chown holdfast /srv/xfs
}

xfs_repair() { array_repair xfs 4; }
xfs_fill() { directory_fill /srv/xfs; }
xfs_free() { rm /srv/xfs/filler; }
xfs_used() { du -k /srv/xfs/lun.img; }

# The server is this kernel's. Its file system has no journal, so that it stays writable after I/O errors.
nfs_up() {
	modprobe -a nfsd nfsv4
	! creating || mkfs.ext4 -q -b 4096 -m 0 -O ^has_journal /dev/slot/nfs-1
	mount -m -t ext4 /dev/slot/nfs-1 /export
	chown holdfast /export
	# A periodic write-back during the I/O errors would lose metadata, which ext4 reports to a write after the repair.
	echo 0 >/proc/sys/vm/dirty_writeback_centisecs
	mount -t nfsd nfsd /proc/fs/nfsd
	mount -m -t tmpfs tmpfs /var/lib/nfs
	mkdir /var/lib/nfs/v4recovery
	: >/var/lib/nfs/etab
	echo '/export 127.0.0.1(rw,fsid=0,no_subtree_check)' >/etc/exports
	exportfs -r
	# With a delegation the client would keep the file open, and not ask for its attributes.
	echo 0 >/proc/sys/fs/leases-enable
	rpc.mountd -N 2 -N 3
	rpc.nfsd -N 3 --grace-time 10 2
	# Cached attributes expire during a stall.
	mount -m -t nfs4 -o vers=4.2,acregmax=3 127.0.0.1:/ /srv/nfs
}

# After a write-back error Linux's server may fail all writes until the file is closed. `lun offline` reports the failed flush.
nfs_repair() {
	holdfast lun offline nfs 2>/tmp/said || grep "last flush failed" /tmp/said
	exportfs -f
	holdfast lun online nfs
}

nfs_stall() { ip link set lo down; }
nfs_resume() { ip link set lo up; }
nfs_fill() { directory_fill /export; }
nfs_free() { rm /export/filler; }
nfs_used() { du -k /export/lun.img; }

# ---- ZFS

zfs_tool() { LD_LIBRARY_PATH=/hf/zfs/lib/x86_64-linux-gnu "/hf/zfs/sbin/$1" "${@:2}"; }

# Only the first kernel has the modules.
zvol_up() {
	local module disk parts=()
	creating || return 0
	for module in spl znvpair zcommon icp zavl zlua zzstd zunicode zfs; do
		insmod "/hf/zfs/modules/$module.ko"
	done
	# With whole disks zpool would wait for udev.
	for disk in /dev/slot/zvol-*; do
		addpart "$disk" 1 2048 500000
		parts+=("$(realpath "$disk")1")
	done
	zfs_tool zpool create -m none tank mirror "${parts[@]}"
	zfs_tool zfs create -s -V 32M tank/lun
	wait_for test -b /dev/zd0
	publish zvol /dev/zd0
}

# ZFS admits writes until the pool is over its limit.
zvol_fill() {
	zfs_tool zpool sync
	zfs_tool zfs create -o "reservation=$(($(zfs_tool zfs get -Hpo value available tank) - 1048576))" tank/filler
	fails dd if=/dev/urandom of=/dev/zd0 bs=1M seek=16 count=8 oflag=direct,sync
	zfs_tool zpool sync
}

zvol_free() { zfs_tool zfs destroy tank/filler; }
zvol_repair() { zfs_tool zpool clear tank; }
zvol_used() { zfs_tool zpool sync; echo $(($(zfs_tool zfs get -Hpo value used tank/lun) / 1024)); }
