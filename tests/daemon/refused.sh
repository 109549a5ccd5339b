#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A change is checked before it touches a disk, and in the same way by commands, reload, upgrade and --check. The disks are on an ext4
# with 4096-byte sectors, in a mount namespace of its own.
#
#	tests/daemon/refused.sh [BUILD]
# shellcheck disable=SC2154 # variables of the sourced files
if [ -z "${REFUSED_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	REFUSED_UNSHARED=1 exec unshare -m bash "$0" "$@"
fi
WIRE_DRIVER=epoll
# shellcheck source=tests/daemon/upgrade_disks_lib.sh
. "$(dirname "$0")/upgrade_disks_lib.sh"
{ [ -n "${REFUSED_UNSHARED:-}" ] && have_loop_devices; } || { skip "all of it: needs root and loop devices"; result; }
need mkfs.ext4 chattr

loops=()
trap 'losetup -d "${loops[@]}"; cleanup' EXIT
# attach FILE SIZE [OPTION...]: sets $loop
attach() { truncate -s "$2" "$1" && loop=$(losetup -f --show "${@:3}" "$1") && loops+=("$loop"); }
# In memory, because a reload waits only seconds for a growth, whose sync takes longer on a busy disk.
mkdir "$D/ram"
set_up mount -t tmpfs ram "$D/ram"
set_up attach "$D/ram/fs" 64M -b 4096
set_up mkfs.ext4 -q -b 4096 "$loop"
mkdir "$D/m"
set_up mount "$loop" "$D/m"
set_up attach "$D/device" 2M
serve "
      - {lun: 0, name: vms, path: $D/m/vms.img, size: 1G}
      - {lun: 1, name: full, path: $D/m/full.img, size: 1M, preallocate: on}
      - {lun: 2, name: device, path: $loop, size: 2M}
      - {lun: 3, name: frozen, path: $D/m/frozen.img, readonly: on}
      - {lun: 4, name: small, path: $D/small.img, size: 1M}$(truncate -s 1M "$D/m/frozen.img"; chattr +i "$D/m/frozen.img")"
set_up ready 0 1 2 3 4
cp "$D/a.yaml" "$D/good.yaml"
restore() { cp "$D/good.yaml" "$D/a.yaml"; }
untouched() { ! grep -E 'event=(lun_closed|lun_failed|lun_not_grown|upgraded)' "$D/log" && good write 0 0 512; }

# ---- every key, on every route -------------------------------------------------------------------
ok "each key of the schema" python3 tests/daemon/refused.py "$D/a.yaml" "$D/holdfast" --socket "$S"
ok "has closed no disk" untouched

# same NAME EDIT REASON: a reload, an upgrade and --check give the same reason
same() {
	edit "$2"
	hf reload
	ok "$1: reload" says 1 "$3"
	hf upgrade
	ok "$1: upgrade" says 1 "$3"
	check_config "$D/a.yaml"
	ok "$1: --check" says 1 "$3"
	restore
}
same "no space" '/name: vms/s/}/, preallocate: on}/' "size: all of $D/m/vms.img is to be allocated"
same "too large" '/name: vms/s/size: 1G/size: 20T/' "size: 20T, which is more than the file system of $D/m can hold"
same "no space to grow" '/name: full/s/size: 1M/size: 1G/' "size: "
same "a device that has not grown" '/name: device/s/2M}/4M}/' "enlarge the device first"
same "a file that takes no write" 's/readonly: on/readonly: off/' "path: $D/m/frozen.img cannot be written"
hf lun resize full 1G
ok "the growth counts against the free space" says 1 "is to be allocated, which takes 1023M"
hf --json lun set vms preallocate=on
ok "the error code stays" grep -q '"code": "backend"' "$out"
edit '/name: vms/s/size: 1G/size: 20T/'
hf reload --force
ok "a size that cannot be had is refused even with --force" says 1 "LUN vms cannot grow"
restore
edit '/name: vms/s/vms.img/other.img/'
truncate -s 1G "$D/m/other.img"
hf upgrade --force
ok "an upgrade cannot be forced to put another file under a host" says 1 "would be on another disk, but hosts use it"
restore
hf lun add t one path="$D/m/one.img" size=1G preallocate=on --dry-run
ok "a dry run knows that a new LUN has no space" says 1 "is to be allocated"
edit "\$a\\      - {lun: 5, name: one, path: $D/m/1.img, size: 30M, preallocate: on}"
edit "\$a\\      - {lun: 6, name: two, path: $D/m/2.img, size: 30M, preallocate: on}"
hf --json reload --dry-run
ok "and that two share it" json '.unserved == ["two"]'
restore
ok "none of this has closed a disk" untouched

# ---- an upgrade reports what it applies ----------------------------------------------------------
edit '/name: small/s/}/, readonly: on}/'
hf upgrade --dry-run
ok "a dry run names the effect" shows "LUN 4 .small. of .* becomes read-only"
ok "the upgrade" upgrade
ok "has the report of a reload" json '.edits | [.changes[].name, .effects[].effect] == ["small", "read_only"]'
restore
set_up upgrade

# ---- a growth that fails in spite of the check ---------------------------------------------------
state() { hf --json status && json ".config_file.state == $1"; }
chattr +a "$D/m/vms.img"
edit '/name: vms/s/size: 1G/size: 2G/'
hf reload
ok "a reload whose disk has not grown fails" says 1 "LUN vms has not grown"
ok "the status warns of the next start" state '"not_grown"'
chattr -a "$D/m/vms.img"
hf reload
ok "a repeat completes it" test "$rc/$(stat -c %s "$D/m/vms.img")" = 0/2147483648
ok "and ends the warning" state null

# ---- a disk that cannot be reopened in spite of the check -----------------------------------------
set_up ready 0
chattr +a "$D/m/vms.img"
edit '/name: vms/s/}/, engine: workers}/'
hf reload
set_up soon grep -q 'event=lun_failed .* name=vms' "$D/log"
ok "hosts are asked to retry, so that an undo fails no command" soon told busy ask 0 0 $TUR
not_ready() { tell ask 0 0 $TUR && [[ $answer =~ 0?2.04.03 ]]; }
ok "but not for ever" soon not_ready
chattr -a "$D/m/vms.img"
ok "it is served after the repair" ready 0

# ---- a disk that grows beyond its `size` ---------------------------------------------------------
size_is() { hf --json lun list "$1" && json ".luns[0] | .size == $2 * 1048576 and .state == \"ready\""; }
enlarge() { truncate -s "$1" "$D/device" "$D/small.img" && losetup -c "$loop"; }
set_up enlarge 4M
hf lun resize device 3M
ok "a size that would hide its end is refused" says 1 "has 4M"
hf lun resize device
ok "lun resize takes the new size" size_is device 4
set_up enlarge 6M
check_config "$D/a.yaml"
ok "--check only warns" says 0 "warning: targets[0].luns[2].size: 2M, but $loop has 6M"
end_daemon TERM
set_up start "$D/a.yaml"
ok "the next start serves the whole device" size_is device 6
ok "and the whole file" size_is small 6
set_up upgrade
ok "so does an upgrade" size_is device 6
ok "without an error" test -z "$(grep level=error "$D/log")"
hf lun resize small +5M
ok "a growth is added to the size that hosts see" size_is small 11
truncate -s 2M "$D/new.img"
hf lun add t new path="$D/new.img" size=1M
ok "a new LUN must still have its size" says 1 "has 2M"
end_daemon TERM
result
