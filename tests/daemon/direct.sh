#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `direct: auto`: the mode that each kind of backing store gets, and how it is shown, changed and handed over. It needs root.
#
#	tests/daemon/direct.sh [BUILD]
# shellcheck disable=SC2317,SC2154 # functions are called through ok; cli_lib.sh sets daemon
if [[ -z ${DIRECT_UNSHARED:-} && $(id -u) = 0 ]] && unshare -m true 2> /dev/null; then
	DIRECT_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=tests/daemon/upgrade_disks_lib.sh
. "$(dirname "$0")/upgrade_disks_lib.sh"
[[ -n ${DIRECT_UNSHARED:-} ]] || { skip "all of it: needs root and a mount namespace"; result; }
need losetup mkfs.ext4 mkfs.xfs mkfs.btrfs
have_loop_devices || { skip "all of it: no loop devices"; result; }
devices=()
release() {
	end_programs
	umount -l "$D"/{overlay,ext4,journal,large,xfs,small,btrfs,tmpfs}
	losetup -d "${devices[@]}"
	cleanup
}
trap release EXIT

# attach NAME SIZE [OPTION...]: sets $device.
attach() {
	truncate -s "$2" "$D/$1.img" && device=$(losetup -f --show "${@:3}" "$D/$1.img") && devices+=("$device")
}
# [fs_block=BYTES] file_system NAME TYPE SECTOR_SIZE [MOUNT_OPTION...]: fs_block is for XFS.
file_system() {
	attach "$1" 300M -b "$3" && "mkfs.$2" -q ${fs_block:+-b "size=$fs_block"} "$device" && mkdir "$D/$1" && mount "${@:4}" "$device" "$D/$1"
}
# mode_is LUN true|false PATH: `lun show` and the daemon's descriptor agree on direct I/O.
mode_is() {
	local fd flags has=false
	fd=$(find "/proc/$daemon/fd" -lname "$3" -printf '%f\n' 2> /dev/null | head -1)
	flags=$(awk '$1 == "flags:" { print $2 }' "/proc/$daemon/fdinfo/$fd") || return
	((flags & o_direct)) && has=true
	[[ $has = "$2" ]] && hf --json lun show "$1" && json ".luns[0] | .state == \"ready\" and .direct_io == $2"
}
o_direct=$(python3 -c 'import os; print(os.O_DIRECT)')
settings_are() { hf --json lun show "$1" && json ".luns[0].settings | [.direct, .direct_auto] == $2"; }
# round_trip LUN: one sector in the middle of a block of the file system.
round_trip() { good write_at 0 "$1" 3 512 && good sync 0 "$1"; }

set_up file_system ext4 ext4 512
set_up file_system journal ext4 512 -o data=journal
set_up file_system large ext4 4096
fs_block=$(getconf PAGESIZE) set_up file_system xfs xfs 512
fs_block=1024 set_up file_system small xfs 512
set_up file_system btrfs btrfs 512
mkdir "$D/tmpfs" "$D/overlay" "$D"/ext4/{lower,upper,work}
# Unlike tmpfs and btrfs it reports an alignment for direct I/O, so only its type decides.
set_up mount -t overlay -o "lowerdir=$D/ext4/lower,upperdir=$D/ext4/upper,workdir=$D/ext4/work" none "$D/overlay"
set_up mount -t tmpfs none "$D/tmpfs"
set_up attach device 8M
set_up dd if=/dev/urandom of="$D/xfs/template" bs=1M count=8
set_up cp --reflink=always "$D/xfs/template" "$D/xfs/clone"

# NAME DIRECT PATH [KEYS]
luns=(
	"ext4 true $D/ext4/a"
	"xfs true $D/xfs/a"
	"clone true $D/xfs/clone"
	"device true $device"
	"journal false $D/journal/a"
	"sectors false $D/large/a"
	"btrfs false $D/btrfs/a"
	"tmpfs false $D/tmpfs/a"
	"cached false $D/ext4/cached direct: off"
	"forced true $D/btrfs/forced direct: on, block_size: 4096"
	"blocks true $D/large/blocks block_size: 4096"
	"witness false $D/ext4/witness type: witness"
	"subpage false $D/small/a"
	"overruled false $D/small/overruled direct: on, engine: libaio"
	"whole true $D/small/whole block_size: 4096"
	"overlay false $D/overlay/a"
)
lines=
for i in "${!luns[@]}"; do
	read -r name _ path keys <<< "${luns[i]}"
	lines+=$'\n'"      - {lun: $i, name: $name, path: $path, size: 8M${keys:+, $keys}}"
done
all_modes() {
	local lun name direct path
	for lun in "${luns[@]}"; do
		read -r name direct path _ <<< "$lun"
		ok "$1: direct I/O of $name is $direct" soon mode_is "$name" "$direct" "$path"
	done
}

serve "$lines"
all_modes start
set_up ready {0..8} 12 13
for i in {0..8} 12 13; do ok "a sector is written to ${luns[i]%% *}" round_trip "$i"; done
ok "the template of the clone is unchanged, and only that sector differs" \
	[ "$(cmp -l "$D/xfs/template" "$D/xfs/clone" | awk '{ print int(($1 - 1) / 512) }' | sort -u)" = 3 ]

ok "the log says why direct: on is not honoured" logs 'event=lun_not_direct lun=overruled '
ok "and only for that LUN" [ "$(grep -c event=lun_not_direct "$D/log")" = 1 ]

ok "the setting remains a boolean in JSON: auto" settings_are ext4 '[false, true]'
ok "off" settings_are cached '[false, false]'
ok "on" settings_are forced '[true, false]'
hf lun show ext4
ok "lun show has the setting" grep -Eq '^direct:? +auto$' "$out"
ok "and the choice" grep -Eq '^direct I/O:? +yes$' "$out"

# Version 0.3.0 hands over a LUN without the key in the same way: buffered, with dirty pages and the same options.
ok "a write stays in the page cache" good write_at 0 8 16 4096
edit '/name: cached/s/, direct: off//'
ok "an upgrade" upgrade
all_modes upgrade
ok "the inherited LUN has auto" settings_are cached '[false, true]'
ok "and flushes" good sync 0 8

set_up hf lun set ext4 direct=off
ok "lun set gives the page cache back" soon mode_is ext4 false "$D/ext4/a"
set_up hf lun set ext4 direct=auto
ok "and takes auto" soon mode_is ext4 true "$D/ext4/a"
end_daemon TERM
serve "${lines/, direct: off/}"
ok "the next start chooses for the inherited LUN" soon mode_is cached true "$D/ext4/cached"
end_daemon TERM

# As after a failover: the mode is chosen before the lock is free, and must be the same afterwards.
exec {lock}< "$D/ext4/a"
flock "$lock"
WIRE_DRIVER=epoll serve "$lines"
ok "a LUN waits for its lock" soon state_is ext4 waiting_for_lock
flock -u "$lock"
ok "and then has direct I/O" soon state_is ext4 ready
hf --json lun list
ok "without io_uring the engine follows the mode" json '[.luns[] | select(.name | test("^(ext4|device|tmpfs|overruled)$")) |
	[.direct_io, .engine]] == [[true, "libaio"], [true, "libaio"], [false, "workers"], [false, "workers"]]'
end_daemon TERM
result
