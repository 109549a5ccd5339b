#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The speed of copy offload, on XFS in a loop device. Prints each figure beside its aim; README.md describes the method.
#
#	tests/bench/copy.sh [check] [reflink] [zero] [bytes]	B=build
#
# check: a test of this script, with small sizes and without aims for times. Otherwise a missed aim counts as failed.
# shellcheck disable=SC2034,SC2154 # variables of the sourced files
bench_name=copy
# shellcheck source=/dev/null
. "$(dirname "$0")/loop_lib.sh"
# shellcheck source=/dev/null
. tests/tools/odx.sh
need mkfs.xfs xfs_io
out=$D/out err=$D/err url=iscsi://127.0.0.1:$port/$iqn

# Sizes in MiB.
piece=256 pieces=40 thin=102400 moved=512 rounds=5 check=''
if [ "${1:-}" = check ]; then
	piece=8 pieces=10 thin=1024 moved=8 rounds=1 check=yes
	shift
fi

# show_time WHAT VALUE UNIT max|min AIM
show_time() { if [ -n "$check" ]; then show "${@:1:3}"; else show "$@"; fi; }
offload() { odx "$@" || give_up "odx $*: $(< "$err")"; }
# counted LUN FILTER: gives up unless the filter holds of the LUN's counters of copies.
counted() { holdfast lun list "$1" | jq_true ".luns[0].copy | $2" || give_up "the counters of $1 are not: $2"; }

# serve DIRECTORY MIB [DIRECT]: LUN 0 is the file `source` there, and LUN 1 a new thin one, `destination`.
serve() {
	daemon_start <<-END
		  - name: $iqn
		    luns:
		      - {lun: 0, name: source, path: $1/source, direct: ${3:-off}}
		      - {lun: 1, name: destination, path: $1/destination, size: $2M, direct: ${3:-off}}
	END
}
random_file() { head -c "$2M" /dev/urandom > "$1" && sync "$1"; }	# FILE MIB

# A source without holes that needs the space and time of one piece.
serve_repeated() {
	local i clones=()
	daemon_stop
	rm -f "$D"/m/*
	for ((i = 0; i < pieces; i++)); do clones+=(-c "reflink $D/m/piece 0 $((i * piece))m ${piece}m"); done
	{ random_file "$D/m/piece" "$piece" && xfs_io -f "${clones[@]}" -c fsync "$D/m/source" > /dev/null; } || give_up "cannot make the source"
	serve "$D/m" "$1"
}

part_reflink() {
	local mib=$((piece * pieces))
	serve_repeated "$mib"
	offload copy "$url/0" "$url/1"
	counted destination ".bytes == $((mib << 20)) and .cloned_bytes == .bytes"
	{ cmp -n "${piece}M" "$D/m/piece" "$D/m/destination" && cmp -i "0:$((mib - piece))M" "$D/m/piece" "$D/m/destination"; } ||
		give_up "the copy differs"
	show_time "$mib MiB by reflink" "$(jq .seconds "$out")" s max 2
	show "on the network" "$(jq '.network_bytes / 1e6' "$out")" MB max 1
}

part_zero() {
	serve_repeated "$thin"
	offload copy "$url/0" "$url/1"
	offload zero "$url/1"
	counted destination ".bytes == $((piece * pieces + thin << 20))"
	cmp -n "${piece}M" /dev/zero "$D/m/destination" || give_up "the LUN still has data"
	show_time "zero token for a thin LUN of $thin MiB" "$(jq .seconds "$out")" s max 2
	show "allocated afterwards" "$(calc "$(stat -c '%b * %B' "$D/m/destination") / 1048576")" MiB max 1
}

# prepare cached|synced|direct: no dirty data, and the source in the page cache or not.
prepare() {
	sync -f "$D/plain"
	if [ "$1" = cached ]; then cat "$D/plain/source" > /dev/null; else uncache "$D/plain/source"; fi
}
# sync_seconds cached|synced|direct FILE
sync_seconds() {
	local began
	began=$(now)
	if [ "$1" != cached ]; then sync "$2" && calc "$(now) - $began"; else echo 0; fi
}

# bytes_round cached|synced|direct: appends both speeds in MB/s to the file of that name. The client's own time leaves out its logins.
bytes_round() {
	local began ended by_cp by_odx
	prepare "$1"
	began=$(now)
	cp --reflink=never "$D/plain/source" "$D/plain/copy" || give_up cp
	ended=$(now)
	by_cp="$ended - $began + $(sync_seconds "$1" "$D/plain/copy")"
	rm "$D/plain/copy"
	prepare "$1"
	offload copy "$url/0" "$url/1"
	by_odx="$(sync_seconds "$1" "$D/plain/destination") + $(jq .seconds "$out")"
	cmp "$D/plain/source" "$D/plain/destination" || give_up "the copy differs"
	offload zero "$url/1"
	calc "{cp: ($moved * 1.048576 / ($by_cp)), odx: ($moved * 1.048576 / ($by_odx))}" >> "$D/$1"
}

part_bytes() {
	local how i
	daemon_stop
	{ file_system plain xfs -m reflink=0 && random_file "$D/plain/source" "$moved"; } || give_up "cannot make the source"
	for how in cached synced direct; do
		daemon_stop
		rm -f "$D/plain/destination"
		serve "$D/plain" "$moved" "$([ $how = direct ] && echo on)"
		for ((i = 0; i < rounds; i++)); do bytes_round $how; done
		counted destination ".bytes == $((2 * rounds * moved << 20)) and .cloned_bytes == 0"
		show "$moved MiB without reflink, $how" "$(median .odx $how)" MB/s
		show "cp --reflink=never, $how" "$(median .cp $how)" MB/s
	done
	# No aim: write-behind sends most of the LUN's data to the disk meanwhile, and none of cp's.
	show "relative speed, cached" "$(median '.odx / .cp' cached)" "x cp"
	show_time "relative speed, synced" "$(median '.odx / .cp' synced)" "x cp" min 0.9
	show_time "relative speed, direct" "$(median '.odx / .cp' direct)" "x cp" min 0.9
}

[ $# != 0 ] || set -- reflink zero bytes
file_system m xfs -m reflink=1 || skip "cannot mount xfs"
for part; do
	case $part in
	reflink) part_reflink ;;
	zero) part_zero ;;
	bytes) part_bytes ;;
	*) give_up "no part $part (expected reflink, zero or bytes)" ;;
	esac
done
result
