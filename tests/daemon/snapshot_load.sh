#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Snapshots of two LUNs, one buffered and one direct, while four hosts write one sequence of stamped blocks to both
# (tests/tools/sequence.c). Each snapshot must equal an instant between the start of the command and its first line of output.
#
#	tests/daemon/snapshot_load.sh BUILD xfs|btrfs|ext4|device|full [ROUNDS]
# shellcheck disable=SC2154,SC2317,SC2030,SC2031 # lastpipe is set
if [ -z "${SNAPSHOT_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	SNAPSHOT_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
kind=${2:?xfs, btrfs, ext4, device or full} rounds=${3:-5}
case $kind in
xfs | btrfs) fs=$kind method=reflink ;;
*) fs=ext4 method=copy ;;
esac

[ -n "${SNAPSHOT_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need "mkfs.$fs" jq
have_loop_devices || { skip "all of it: no loop devices"; result; }
grep -qw "$fs" /proc/filesystems || modprobe -q "$fs" || { skip "all of it: the kernel has no $fs"; result; }

LUNS=(buffered direct)
declare -A size=([buffered]=$(((24 << 20) + 3 * 512)) [direct]=$((17 << 20)))	# the first ends within a page
declare -A store=([buffered]=$D/m/buffered.img [direct]=$D/m/direct.img)
declare -A from to	# for each snapshot: the positions of the sequence between which it was taken
URL=iscsi://127.0.0.1:${ports[0]}/$IQN:t

media() {
	local lun held
	mkdir "$D/m" && truncate -s 1G "$D/fs" && "mkfs.$fs" -q "$D/fs" && mount -o loop "$D/fs" "$D/m" || return
	for lun in "${LUNS[@]}"; do
		[ "$kind" != device ] || store[$lun]=$D/$lun.loop
		truncate -s "${size[$lun]}" "${store[$lun]}" || return
		[ "$kind" = device ] || continue
		store[$lun]=$(losetup -f --show "${store[$lun]}") || return
		# A loop device that is detached while it is open goes away with its last user.
		# shellcheck disable=SC2034
		exec {held}< "${store[$lun]}" && losetup -d "${store[$lun]}" || return
	done
}
# On btrfs, the files that the daemon creates are NOCOW and others are not. Have one of each.
own_file() { [ "$kind" != btrfs ] || rm "${store[direct]}"; }

configure() {	# SNAPSHOT_KEYS
	local keys=$1
	[ "$kind" != full ] || keys+=", before: sh $D/before"
	: > "$D/before"
	cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D/m
control: $S
reactors: 2
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    luns:
      - {lun: 0, name: buffered, path: ${store[buffered]}, direct: off, snapshots: {$keys}}
      - {lun: 1, name: direct, path: ${store[direct]}, size: ${size[direct]}, direct: on, snapshots: {$keys}}
END
}

# ---- the hosts -----------------------------------------------------------------------------------
sequence() { "$B/tests/tools/sequence" "$@" > "$out" 2> "$err"; rc=$?; return $rc; }
position() { "$B/tests/tools/sequence" position "$D/sequence"; }
reached() { [ "$(position)" -ge "$1" ] || ! kill -0 "$storm" 2> /dev/null; }
# hosts_write COMMANDS: waits until the hosts have sent so many more, or have ended.
hosts_write() { soon reached $(($(position) + 2 * $1)); }
load_start() {	# OPTION...
	"$B/tests/tools/sequence" write "$@" "$D/sequence" "$URL/0" "$URL/1" 2> "$D/load" &
	storm=$!
	hosts_write 20
}
# Succeeds if no host has seen an error.
load_wait() {
	wait "$storm"
	rc=$? storm=''
	cp "$D/load" "$err"
	return $rc
}
load_stop() { kill "$storm" && load_wait; }

# ---- snapshots -----------------------------------------------------------------------------------
create() {	# NAME [OPTION]
	local line
	from[$1]=$(position) to[$1]=
	timeout 90 "$D/holdfast" --socket "$S" --json snapshot create "${LUNS[@]}" "$@" 2> "$err" | while read -r line; do
		[ -n "${to[$1]}" ] || to[$1]=$(position)
		echo "$line"
	done > "$out"
	rc=${PIPESTATUS[0]}
	return "$rc"
}
delete() {	# NAME
	local lun
	for lun in "${LUNS[@]}"; do
		hf snapshot delete "$lun@$1"
		[ "$rc" = 0 ] || return
	done
}
listed() { hf --json snapshot list; json "[.luns[].snapshots[] | select(.name == \"$1\")] | $2"; }	# NAME FILTER
path_of() { hf --json snapshot list "$1"; jq -r ".luns[0].snapshots[] | select(.name == \"$2\").path" "$out"; }	# LUN NAME
instant_in() { sequence check "$D/sequence" "${from[$1]}" "${to[$1]}" "${@:2}"; }	# NAME FILE...
is_instant() { instant_in "$1" "$(path_of buffered "$1")" "$(path_of direct "$1")"; }
luns_are_current() { sequence check "$D/sequence" "$(position)" "$(position)" "${store[buffered]}" "${store[direct]}"; }

# backup NAME FILTER: updates the copies of both LUNs through a pipe. FILTER must be true for the report of each `send`.
backup() {
	local lun base
	for lun in "${LUNS[@]}"; do
		base=$("$D/holdfast" snapshot base "$D/$lun.copy" 2> /dev/null)
		timeout 90 "$D/holdfast" --socket "$S" --json snapshot send "$lun@$1" --since "$base" 2> "$out" |
			timeout 90 "$D/holdfast" snapshot receive "$D/$lun.copy" > "$err" 2>&1
		rc=$((PIPESTATUS[0] | PIPESTATUS[1]))
		json "$2" || return
	done
}
copies_are_instant() { instant_in "$1" "$D/buffered.copy" "$D/direct.copy"; }
copies_equal() { cmp "$(path_of buffered "$1")" "$D/buffered.copy" && cmp "$(path_of direct "$1")" "$D/direct.copy"; }

# ---- the parts -----------------------------------------------------------------------------------
under_load() {
	local i
	load_start
	for ((i = 1; i <= rounds; i++)); do
		hosts_write 500
		ok "group$i is taken" create "group$i"
	done
	ok "a temporary snapshot is taken" create view --temporary
	hosts_write 500
	ok "a full one beside it" create beside
	ok "the temporary one is sent while hosts write" backup view '.since == null'
	ok "no host has seen an error" load_stop

	ok "the method is $method" listed group1 "length == 2 and all(.method == \"$method\" and .state == \"complete\")"
	for ((i = 1; i <= rounds; i++)); do ok "group$i is one instant" is_instant "group$i"; done
	ok "the temporary one is one instant" copies_are_instant view
	ok "and the one beside it" is_instant beside
	ok "the LUNs have all writes" luns_are_current
	ok "the temporary one is deleted" delete view
	ok "an increment since its bookmark" backup beside '.since == "view"'
	ok "gives the next snapshot" copies_equal beside

	sequence check "$D/sequence" 0 "$(position)" "$(path_of buffered group1)" "$(path_of direct beside)"
	ok "the checker refuses files of two instants" says 1 "no instant"
	instant_in beside "$(path_of buffered group1)" "$(path_of direct group1)"
	ok "and an instant that is too early" says 1 "no instant"
	for ((i = 1; i <= rounds; i++)); do ok "group$i is deleted" delete "group$i"; done
}

# The hosts send few and small commands here. If they changed every block, an increment could not miss one.
few_changes() {	# NAME [OPTION]
	load_start -c 120 -m 64 -d 1000
	ok "$1 is taken" create "$@"
	ok "$1: no host has seen an error" load_wait
}
increment() {	# NAME BASE
	ok "$1 is sent as an increment" backup "$1" ".since == \"$2\""
	ok "$1: the copies are that instant" copies_are_instant "$1"
}

increments() {
	few_changes inc0
	increment inc0 beside
	few_changes inc1
	ok "an increment is smaller than the data" backup inc1 '.since == "inc0" and .bytes < 12 * 1048576'
	ok "the copies are that instant" copies_are_instant inc1
	few_changes inc2 --temporary
	increment inc2 inc1
	ok "inc2 becomes a bookmark" delete inc2
	few_changes skipped
	few_changes deleted
	ok "a snapshot between two backups is deleted" delete deleted
	few_changes inc3
	increment inc3 inc2
	ok "full and increments equal the last snapshot" copies_equal inc3
}

# After a reflink, XFS reports a larger alignment for direct I/O, which must not keep the LUN from opening.
restarts() {
	ok "it ends" finish TERM
	ok "it starts again" start "$D/a.yaml"
	few_changes restarted
	if [ "$kind" = device ]; then
		ok "a device that was closed is read whole" backup restarted '.since == null'
		ok "restarted: the copies are that instant" copies_are_instant restarted
	else
		increment restarted inc3
	fi
	ok "no message of a sanitizer" clean_log

	finish KILL
	ok "it starts after kill -9" start "$D/a.yaml"
	ok "an older snapshot is unchanged" is_instant beside
	few_changes killed
	ok "the next backup is a full one, and says why" backup killed '.since == null and (.full_reason | length > 0)'
	ok "the copies are that instant" copies_are_instant killed
	ok "they equal the snapshot" copies_equal killed
}

unreadable() { hf snapshot send "buffered@$1" --force "$D/stream"; [ "$rc" = 1 ]; }
# leave DIR BYTES: the `before` command of the next snapshot fills DIR. That is after the daemon's check of the free space.
leave() { echo "fallocate -l $(($(df -B1 --output=avail "$1" | tail -n 1) - $2)) $1/filler; : > $D/before" > "$D/before"; }

# out_of_space WHAT DIR BYTES: DIR gets so little free space that the snapshots cannot keep the data of the LUNs.
out_of_space() {
	load_start
	hosts_write 5000
	leave "$2" "$3"
	# It may break even before the command has ended.
	if create "$1-view" --temporary; then
		ok "$1: a temporary snapshot breaks, and the log says why" logs "event=snapshot_broken lun=buffered .*space"
		ok "$1: it cannot be sent" unreadable "$1-view"
		ok "$1: it can be deleted" delete "$1-view"
	else
		ok "$1: a temporary snapshot breaks at once" says 1 space
	fi
	rm "$2/filler"
	leave "$2" "$3"
	create "$1-copy"
	ok "$1: a full snapshot breaks" says 1 "broke: "
	ok "$1: and says why" says 1 space
	ok "$1: no LUN has it" listed "$1-copy" 'length == 0'
	hosts_write 500
	rm "$2/filler"
	ok "$1: with space the next one is taken" create "$1-next"
	ok "$1: no host has seen an error" load_stop
	ok "$1: it is one instant" is_instant "$1-next"
	ok "$1: the LUNs have all writes" luns_are_current
}

full() {
	# Snapshots break at half of the reserve. That is enough for the LUNs, which share the file system with them.
	out_of_space reserve "$D/m" $(($(df -B1 --output=size "$D/m" | tail -n 1) / 20 + (4 << 20)))
	ok "it ends" finish TERM
	ok "no message of a sanitizer" clean_log
	mkdir "$D/full"
	set_up mount -t tmpfs -o size=128M tmpfs "$D/full"
	configure "dir: $D/full, reserve: 0"
	ok "it starts without a reserve" start "$D/a.yaml"
	out_of_space enospc "$D/full" $((2 << 20))
}

set_up media
set_up own_file
configure "reserve: 10"
set_up start "$D/a.yaml"
if [ "$kind" = full ]; then
	full
else
	under_load
	increments
	restarts
fi
ok "it ends" finish TERM
ok "no message of a sanitizer" clean_log
result
