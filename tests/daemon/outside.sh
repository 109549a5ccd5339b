#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What other programs do to a LUN's file: they replace, change or move it, and QEMU opens it. Backups stay right, snapshots are kept,
# and there are never two writers.
#
#	tests/daemon/outside.sh [BUILD]
# shellcheck disable=SC2154,SC2317
# shellcheck source=/dev/null
. "$(dirname "$0")/upgrade_disks_lib.sh"
need qemu-img qemu-io
mkdir "$D/data" "$D/other"
file=$D/data/a.img
fill() { head -c 2M /dev/urandom | dd of="$1" conv=notrunc status=none; }
fill "$file"
fill "$D/data/ro.img"
fill "$D/noise"
conf "      - {lun: 0, name: a, path: $file, snapshots: {reserve: 0}}
      - {lun: 1, name: ro, path: $D/data/ro.img, readonly: on, snapshots: {reserve: 0}}
      - {lun: 2, name: new, path: $D/data/new.img, size: 2M, snapshots: {create: 'cp $D/data/new.img $D/snap; echo $D/snap', delete: 'rm $D/snap'}}"
up() { start "$D/a.yaml" && soon state_is a ready; }
restart() { finish TERM && up; }
cli() { timeout 90 "$D/holdfast" --socket "$S" "$@"; }
host_writes() { timeout 120 qemu-io -f raw -c "write -P $1 ${1}k 4k" -c flush "iscsi://127.0.0.1:${ports[0]}/$IQN:t/0" > "$out" 2>&1; }
n=0
# backup KIND [LUN FILE]: a new snapshot is sent as KIND of stream, and the copy then equals the file.
backup() {
	local lun=${2:-a} base
	base=$(cli snapshot base "$D/$lun.copy" 2> /dev/null)
	cli snapshot create "$lun" "s$((++n))" > "$out" 2> "$err" &&
		cli snapshot send "$lun@s$n" --since "$base" 2> "$err" | cli snapshot receive "$D/$lun.copy" > "$out" 2>&1 &&
		cmp "$D/$lun.copy" "${3:-$file}" && grep -q "sent .* as $1" "$err"
}
FULL='a full stream' INCREMENT='an increment'

# ---- backups ------------------------------------------------------------------------------------------
set_up up
ok "the first backup" backup "$FULL"
set_up host_writes 4
log_in
set_up ready 0
set_up good register 0 0 0xa
hosts_stop
set_up restart
ok "a restart keeps the changed blocks" backup "$INCREMENT"

for copy in 'cp' 'cp -a'; do
	$copy "$file" "$D/older"
	set_up host_writes $((n * 256 % 200 + 100))
	set_up backup "$INCREMENT"
	mv "$D/older" "$file"
	set_up restart
	ok "an older image from '$copy' is moved over the served file" backup "$FULL"
done

cp "$D/noise" "$D/older"
mv "$D/older" "$file"
set_up upgrade --force
set_up restart
ok "also before a handover" backup "$FULL"

finish TERM
touch -r "$file" "$D/time"
fill "$file"
touch -r "$D/time" "$file"
set_up up
ok "the file is written while it is not served, and gets its mtime back" backup "$FULL"

set_up backup "$FULL" ro "$D/data/ro.img"
ok "a read-only LUN has increments" backup "$INCREMENT" ro "$D/data/ro.img"
fill "$D/data/ro.img"
ok "but not after its file was written" backup "$FULL" ro "$D/data/ro.img"
fill "$D/data/ro.img"
set_up restart
ok "also before a restart" backup "$FULL" ro "$D/data/ro.img"

mv "$D/data/new.img" "$D/away"
cp "$D/noise" "$D/data/new.img"
hf snapshot create new one
ok "a command takes no snapshot of another file" says 1 "is no longer the disk that LUN new serves"
mv "$D/away" "$D/data/new.img"

# ---- moves --------------------------------------------------------------------------------------------
first_is_kept() { hf --json snapshot list a && json "[.. | objects | select(.name? == \"s1\")] | length == 1"; }
moved() { hf lun set a "path=$1" && [ "$rc" = 0 ] && file=$1 && soon state_is a ready; }
set_up host_writes 8
mv "$file" "$D/other/b.img"
set_up soon state_is a moved
set_up moved "$D/other/b.img"
ok "a file that was moved keeps its snapshots" first_is_kept
ok "and its changed blocks" backup "$INCREMENT"
# Format 1, as every later version must read it.
printf 'holdfast snapshots 1\n%s\n' "$D/data/a.img.snapshots" > "$(grep -l a.img.snapshots "$D"/state/*.snapshots)"
set_up restart
ok "also after a restart" first_is_kept

hf lun offline a --force
cp -a "$file" "$D/other/c.img"
hf lun set a "path=$D/other/c.img" --force
ok "a copy keeps them, while it is offline" first_is_kept
mv "$D/data/a.img.snapshots" "$D/other/c.img.snapshots"
file=$D/other/c.img
hf lun online a
ok "and they can be moved to it" first_is_kept
ok "its next backup is a full one" backup "$FULL"
ok "which is made beside it" test -e "$file.snapshots/s$n.img" -a ! -e "$D/data/a.img.snapshots"

# ---- QEMU ---------------------------------------------------------------------------------------------
cannot_write() {
	local before
	before=$(cksum < "$1")
	! qemu-img convert -n -f raw -O raw "$D/noise" "$1" 2> "$err" && grep -q 'Failed to get .* lock' "$err" && [ "$(cksum < "$1")" = "$before" ]
}
ok "qemu-img cannot write into a served file" cannot_write "$file"
ok "nor into a read-only one" cannot_write "$D/data/ro.img"
ok "which it can read" qemu-img compare -q -f raw -F raw "$D/data/ro.img" "$D/ro.copy"
ok "any other with -U" qemu-img compare -q -U -f raw -F raw "$file" "$D/a.copy"
hf lun add "$IQN:t" made "path=$D/data/made.img" size=2M
ok "a file that the daemon creates is locked, too" cannot_write "$D/data/made.img"
set_up upgrade
ok "and all stay locked in a handover" cannot_write "$file"

hf lun offline a --force
mkfifo "$D/commands"
qemu-io -f raw "$file" < "$D/commands" > "$D/said" &
storm=$!
exec {commands}> "$D/commands"
echo 'write -P 9 1M 4k' >&"$commands"
ok "QEMU gets the file of an offline LUN" soon grep -q wrote "$D/said"
hf snapshot rollback "a@s$n" --force
ok "then it is not rolled back" says 1 "in use by QEMU"
hf lun online a --force
ok "nor served" eval 'soon state_is a waiting_for_lock && logs "event=lun_waiting lun=a .*locked by QEMU"'
check_config "$D/a.yaml"
ok "--check says so" says 0 "locked by QEMU"
exec {commands}>&-
wait "$storm"
storm=''
ok "until QEMU has ended" soon state_is a ready
ok "whose write is in the next backup" backup "$FULL"

hf lun offline a --force
# As for the read-only disk of a virtual machine: QEMU writes nothing, and forbids others to write.
python3 -c 'import fcntl, sys
disk = open(sys.argv[1])
fcntl.lockf(disk, fcntl.LOCK_SH, 1, 201)
print("locked", flush=True)
sys.stdin.read()' "$file" < "$D/commands" > "$D/said" &
storm=$!
exec {commands}> "$D/commands"
set_up soon grep -q locked "$D/said"
hf lun online a --force
ok "hosts cannot write to a file that QEMU only reads" state_is a waiting_for_lock
exec {commands}>&-
wait "$storm"
storm=''
ok "until that has ended, too" soon state_is a ready
end_daemon
result
