#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Rollbacks and clones of files and devices: with and without reflinks, and interrupted by kill -9.
#
#	tests/daemon/rollback.sh [BUILD]
# shellcheck disable=SC2154,SC2317
if [ -z "${ROLLBACK_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	ROLLBACK_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"

[ -n "${ROLLBACK_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.xfs qemu-io python3 jq fsfreeze
have_loop_devices || { skip "all of it: no loop devices"; result; }
loops=()
trap 'thaw; end_programs; [ -z "${loops[*]}" ] || losetup -d "${loops[@]}"; cleanup' EXIT
media() {
	local disk loop
	mkdir "$D/m" "$D/data" && truncate -s 400M "$D/fs" && mkfs.xfs -q -m reflink=1 "$D/fs" && mount -o loop "$D/fs" "$D/m" || return
	for disk in one two; do
		truncate -s 16M "$D/$disk.disk" && loop=$(losetup -f --show "$D/$disk.disk") && loops+=("$loop") || return
	done
	ln -s "${loops[0]}" "$D/device"
}
set_up media
declare -A path=([shared]=$D/m/shared [copied]=$D/m/copied [thick]=$D/m/thick [device]=$D/device)
declare -A number=([shared]=0 [copied]=1 [thick]=2 [device]=3 [memory]=4)
cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D/data
control: $S
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    luns:
      - {lun: 0, name: shared, path: ${path[shared]}, size: 16M}
      - {lun: 1, name: copied, path: ${path[copied]}, size: 16M, snapshots: {dir: elsewhere, reserve: 0}}
      - {lun: 2, name: thick, path: ${path[thick]}, size: 16M, preallocate: true}
      - {lun: 3, name: device, path: ${path[device]}, snapshots: {reserve: 0}}
      - {lun: 4, name: memory, backend: memory, size: 16M, snapshots: {reserve: 0}}
END
qio() { timeout 120 qemu-io -f raw "${@:2}" "iscsi://127.0.0.1:${ports[0]}/$IQN:t/${number[$1]}" > "$out" 2>&1 && ! grep -q failed "$out"; }
good() { hf "$@"; [ "$rc" = 0 ]; }
lun_is() { hf --json lun list "$1"; json ".luns[0] | $2"; }	# NAME FILTER
snapshot_path() { hf --json snapshot list "$1"; jq -r ".luns[0].snapshots[] | select(.name | startswith(\"$2\")) | .path" "$out"; }
mib() { echo $(($(stat -c %b "$1") / 2048)); }
is_shared() { filefrag -v "$1" | grep -q 'shared\(,\|$\)'; }
not() { ! "$@"; }
mark() { python3 -c 'import os, sys; print(os.stat(sys.argv[1]).st_ino, os.getxattr(sys.argv[1], "user.holdfast"))' "$1"; }

ok "it starts" start "$D/a.yaml"
for lun in shared copied thick device; do
	file=${path[$lun]}
	ok "$lun: hosts write" qio $lun -c "write -P 1 0 3M" -c "write -P 2 16383k 1k" -c flush
	ok "$lun: a snapshot" good snapshot create $lun old
	cat "$file" > "$D/$lun.old"
	ok "$lun: hosts write over data and holes" qio $lun -c "write -P 3 1M 512" -c "write -P 4 6M 4M" -c "write -z 2M 64k" -c flush
	cat "$file" > "$D/present"
	hf snapshot rollback $lun@old --force
	ok "$lun: no rollback while it is online" says 1 "is online"

	ok "$lun: a clone" good snapshot clone $lun@old $lun-clone --force
	clone=$D/m/$lun-clone.img
	[ $lun != device ] || clone=$D/data/$lun-clone.img
	ok "$lun: it has the snapshot's data" cmp "$clone" "$D/$lun.old"
	ok "$lun: and is sparse" [ "$(mib "$clone")" -le 4 ]

	ok "$lun: offline" good lun offline $lun --force
	[ $lun = device ] || before=$(mark "$file")
	ok "$lun: a dry run" good snapshot rollback $lun@old --dry-run
	ok "$lun: changes nothing" cmp "$file" "$D/present"
	ok "$lun: the rollback" good snapshot rollback $lun@old --force
	ok "$lun: the data is the snapshot's" cmp "$file" "$D/$lun.old"
	ok "$lun: the present is kept" cmp "$(snapshot_path $lun before-rollback-)" "$D/present"
	[ $lun = device ] || ok "$lun: file and mark stay" [ "$(mark "$file")" = "$before" ]
	ok "$lun: online" good lun online $lun --force
	ok "$lun: hosts read it" qio $lun -c "read -P 1 0 3M" -c "read -P 0 6M 4M"
done
ok "a clone on XFS shares its blocks" is_shared "$D/m/shared-clone.img"
ok "and has an extent size hint" grep -qF '[131072]' <(xfs_io -r -c extsize "$D/m/shared-clone.img")
ok "holes are restored" [ "$(mib "${path[shared]}")" -le 4 -a "$(mib "${path[copied]}")" -le 4 ]
touch "$D/m/taken.img"
hf snapshot clone shared@old taken --force
ok "a clone replaces no file" says 1 "exists already"
ok "a snapshot of memory" good snapshot create memory old
hf lun offline memory --force
hf snapshot rollback memory@old --force
ok "is not rolled back" says 1 "not a writable file or device"

# ---- size, allocation and identity ---------------------------------------------------------------
ok "a LUN grows" good lun resize thick 20M
ok "and is written there" qio thick -c "write -P 5 15M 3M" -c flush
hf lun offline thick --force
ok "a rollback without a snapshot" good snapshot rollback thick@old --force --no-snapshot
truncate -s 20M "$D/thick.old"
ok "keeps the size, with zeroes" cmp "${path[thick]}" "$D/thick.old"
ok "and all blocks" [ "$(mib "${path[thick]}")" -ge 20 ]
ok "and takes no snapshot" [ "$(snapshot_path thick before-rollback- | wc -l)" = 1 ]
exec {lock}< "${path[thick]}"
flock "$lock"
hf snapshot rollback thick@old --force
ok "a locked file is refused" says 1 "is in use"
exec {lock}<&-
mv "${path[thick]}" "$D/m/aside"
hf snapshot rollback thick@old --force
ok "a missing file, with advice" says 1 "clone the snapshot instead"
truncate -s 20M "${path[thick]}"
ok "a new file without a mark is accepted" good snapshot rollback thick@old --force --no-snapshot --dry-run
cp --preserve=xattr "${path[shared]}" "${path[thick]}"
hf snapshot rollback thick@old --force
ok "the file of another LUN" says 1 "is the disk of another LUN ($IQN:t/shared)"
mv "$D/m/aside" "${path[thick]}"
hf lun offline device --force
ln -sfn "${loops[1]}" "$D/device"
hf snapshot rollback device@old --force
ok "another device under the same path" says 1 "is not the device"
ln -sfn "${loops[0]}" "$D/device"
truncate -s 8M "$D/one.disk" && losetup -c "${loops[0]}"
hf snapshot rollback device@old --force
ok "a device that has shrunk" says 1 "has 8388608 bytes, but the snapshot has 16777216"

hosts_start
ok "a session" told "open 1" open "$IQN:t" "$IQN:n1" 1
tell ready 0 0
ok "a host registers after the snapshot" told "status 00" register 0 0 0x1234
hosts_stop
hf lun offline shared --force
ok "another rollback" good snapshot rollback shared@old --force
hf lun online shared --force
hf --json pr show shared
ok "keeps the registration" json '[.. | strings | select(endswith("1234"))] | length == 1'

# ---- space ---------------------------------------------------------------------------------------
set_up fallocate -l $(($(df -B1 --output=avail "$D/m" | tail -n 1) - (16 << 20))) "$D/m/filler"
hf snapshot clone shared@old late --force
ok "a clone leaves the reserve to the hosts" says 1 "reserve"
hf snapshot rollback thick@old --force
ok "so does the snapshot before a rollback" says 1 "--no-snapshot"
rm "$D/m/filler"

# ---- kill -9 -------------------------------------------------------------------------------------
ok "hosts write again" qio copied -c "write -P 6 0 8M" -c flush
hf lun offline copied --force
hf --json snapshot list copied
count=$(jq '.luns[0].snapshots | length' "$out")
blocked() { grep -qsE 'percpu_rwsem_wait|sb_start_write' /proc/"$daemon"/task/*/wchan; }
# The first write to the LUN's file waits for the thaw. It is the only one that is made.
set_up soon copy_is_current
freeze
timeout 90 "$D/holdfast" --socket "$S" snapshot rollback copied@old --force > /dev/null 2>&1 &
storm=$!
ok "a rollback has begun" soon blocked
kill -9 "$daemon"
thaw
wait "$daemon" "$storm" 2> /dev/null
daemon='' storm=''
ok "and has not ended" not cmp -s "${path[copied]}" "$D/copied.old"
ok "it starts after the crash" start "$D/a.yaml"
hf snapshot delete copied@old
ok "the snapshot is not deleted" says 1 "roll"
record=$(find "$D" -name 'lu-*.rollback')
mv "$record" "$D/record" && mkdir "$record"
hf snapshot delete copied@old
ok "nor if the record cannot be read" says 1 "read the rollback record"
rmdir "$record" && mv "$D/record" "$record"
hf lun online copied --force
ok "the LUN is not served" soon lun_is copied '.state == "rollback_incomplete" and (.why | contains("rollback copied@old"))'
ok "hosts cannot read it" not qio copied -c "read 0 4k"
hf lun offline copied --force
ok "the rollback runs again" good snapshot rollback copied@old --force
ok "to its end" cmp "${path[copied]}" "$D/copied.old"
hf --json snapshot list copied
ok "the mixture is not kept" json ".luns[0].snapshots | length == $count + 1"
ok "online again" good lun online copied --force
ok "and served" qio copied -c "read -P 1 0 3M"
ok "it stops" finish TERM
ok "without sanitizer reports" clean_log
result
