#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What snapshots cost, on a file system in a loop device. Prints each figure beside its aim; README.md describes the method.
#
#	tests/bench/snapshot.sh [pause] [increment] [memory] [first] [backup]
#
# B=build; BENCH_FS=xfs (`first` and `backup`: xfs and ext4); BENCH_SECONDS=10: of load during the sweep; BENCH_REPEAT=3
#
# The last line is "N passed, N failed, N skipped". A missed aim counts as failed.
# shellcheck disable=SC2034,SC2154 # variables of the sourced file
bench_name=snapshot fs=${BENCH_FS:-xfs} seconds=${BENCH_SECONDS:-10} repeat=${BENCH_REPEAT:-3}
# shellcheck source=/dev/null
. "$(dirname "$0")/loop_lib.sh"
need "mkfs.$fs" qemu-io

# serve SIZE [MOUNT]: starts a daemon, with the LUN `data` in a new file $file.
serve() {
	daemon_stop
	rm -f "$D/witness/quorum.img"
	file=$D/${2:-m}/$part.img
	daemon_start <<-END
		  - name: $iqn
		    luns: [{lun: 0, name: data, path: $file, size: $1, direct: on}]
		  - name: $iqn-witness
		    luns: [{lun: 0, name: quorum, type: witness, path: $D/witness/quorum.img, size: 16M}]
	END
}
snapshot() { holdfast snapshot "$@" > "$D/out" || give_up "snapshot $*"; }
all_complete() { holdfast snapshot list data | jq_true 'all(.luns[0].snapshots[]; .state == "complete")'; }
sweep_wait() {
	soon all_complete || give_up "the snapshot does not end"
	! grep -q event=snapshot_failed "$D/log" || give_up "the snapshot has failed"
}
bench() { "$B/tests/bench/hf-bench" -p "$port" -t "$iqn" "$@" > /dev/null || give_up "hf-bench $*"; }

witness_p99() { sed -n 's/.* probe=all .* p99=\([0-9.]*\) .*/\1/p' "$D/$1.witness" | jq -s 'max / 1000'; }

# load_start NAME OPTION...: random writes and the witness's probe. load_stop has their results appended to NAME.writes and NAME.witness.
load_start() {
	"$B/tests/bench/hf-bench" -p "$port" -t "$iqn" -r 0 -n 4 -q 8 -w 0.3 -T 3600 --seed "$RANDOM" --json "${@:2}" >> "$D/$1.writes" &
	loads=($!)
	"$B/tests/bench/hf-bench" -p "$port" -t "$iqn-witness" --probe 0 -q 0 -w 0.3 -T 3600 >> "$D/$1.witness" &
	loads+=($!)
	sleep 0.3
}
load_stop() {
	local pid
	kill "${loads[@]}"
	for pid in "${loads[@]}"; do wait "$pid" || give_up "a host has seen an error"; done
	loads=()
}

# An extent of 4 KiB in each range of 256 KiB that the load writes to, so that no first write finds a mere hole.
fragment() {
	python3 - "$file" <<-'END'
		import os, sys
		fd = os.open(sys.argv[1], os.O_WRONLY)
		for i in range(200000):
		    os.pwrite(fd, b"x" * 4096, i << 18)
		os.fsync(fd)
		os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
	END
}

part_pause() {
	local range=$((200000 << 18)) i began
	serve 1T
	fragment || give_up "cannot write $file"
	load_start before -R $range
	sleep 1
	load_stop
	load_start sweep -R $range
	began=$(now)
	snapshot create --no-wait data full
	cat "$D/out" > "$D/pauses"
	for ((i = 0; i < 2 * seconds; i++)); do
		all_complete && break
		sleep 0.5
	done
	load_stop
	sweep_wait
	show "snapshot complete, with the load for up to $seconds s" "$(calc "$(now) - $began")" s
	# A temporary snapshot has the same pause, but no sweep to wait for.
	load_start temporary -R $range
	for ((i = 0; i < 20; i++)); do
		snapshot create --temporary data "view$i"
		head -n 1 "$D/out" >> "$D/pauses"
		snapshot delete "data@view$i"
		sleep 0.05
	done
	load_stop
	show "pause of one full and 20 temporary snapshots, p50" "$(median '.pause_us / 1000' pauses)" ms max 10
	show "pause, maximum" "$(most '.pause_us / 1000' pauses)" ms max 100
	show "writes without a snapshot" "$(most .iops before.writes)" IOPS
	show "writes during the sweep" "$(most .iops sweep.writes)" IOPS
	show "write latency without a snapshot, p99" "$(most '.p99 / 1000' before.writes)" ms
	show "write latency during the sweep, p99" "$(most '.p99 / 1000' sweep.writes)" ms max 50
	show "write latency during the sweep, maximum" "$(most '.max / 1000' sweep.writes)" ms
	show "witness latency without a snapshot, p99" "$(witness_p99 before)" ms
	show "witness latency during the sweep, p99" "$(witness_p99 sweep)" ms max 5
}

bytes_read() { awk '$1 == "read_bytes:" { print $2 }' "/proc/$daemon/io"; }

part_increment() {
	local blocks=$(((2 << 30) / 65536)) changed began before i
	serve 2G
	bench -F -b 1M -q 8 -T 600
	snapshot create data base
	changed=$((blocks / 100 << 16))
	shuf -i "0-$((blocks - 1))" -n $((blocks / 100)) | awk '{ print "write -q -P 7 " $1 * 64 + 8 "k 4k" }' |
		qemu-io -f raw -t writeback "iscsi://127.0.0.1:$port/$iqn/0" > /dev/null || give_up qemu-io
	snapshot create data next
	for ((i = 0; i < 5; i++)); do
		uncache "$file.snapshots/next.img"
		before=$(bytes_read) began=$(now)
		snapshot send data@next --since base "$D/m/stream$i"
		jq "{bytes, read: ($(bytes_read) - $before), speed: ($changed / ($(now) - $began) / 1e6)}" "$D/out" >> "$D/sends"
	done
	uncache "$file.snapshots/next.img"
	began=$(now)
	{ cp --reflink=never "$file.snapshots/next.img" "$D/m/copy" && sync "$D/m/copy"; } || give_up cp
	calc "$blocks * 65536 / ($(now) - $began) / 1e6" > "$D/cp"
	show "increment after 1 % changed: read from the disk" "$(most ".read / $changed" sends)" "x change" max 1.2
	show "increment: sent" "$(most ".bytes / $changed" sends)" "x change" max 1.2
	show "increment: speed, median" "$(median .speed sends)" MB/s
	show "cp --reflink=never and sync: speed" "$(< "$D/cp")" MB/s
	show "increment: relative speed" "$(median ".speed / $(< "$D/cp")" sends)" "x cp" min 0.8
}

kib() { awk -v key="$1:" '$1 == key { print $2 }' "/proc/$daemon/status"; }

part_memory() {
	local tib=4 plain tracking
	# So many writes touch nearly every page of a bitmap.
	scatter() { bench -r 0 -n 4 -q 8 -c $((tib * 2500)) -T 600 --seed "$RANDOM"; }
	peak() { calc "($(kib VmHWM) - $tracking) / 1024 / $tib"; }
	serve ${tib}T
	scatter
	plain=$(kib VmRSS)
	snapshot create data first
	scatter
	tracking=$(kib VmRSS)
	show "memory for change tracking" "$(calc "($tracking - $plain) / 1024 / $tib")" MiB/TiB
	echo 5 > "/proc/$daemon/clear_refs"	# resets the peak
	snapshot create --no-wait data second
	scatter
	sweep_wait
	show "more memory while a snapshot is created, peak" "$(peak)" MiB/TiB max 4
	snapshot create --temporary data view
	scatter
	show "or while a temporary one exists, peak" "$(peak)" MiB/TiB max 4
}

# on_each_fs FUNCTION: calls it with the type of a new file system, which has a filled LUN of 1 GiB.
on_each_fs() {
	local type
	for type in ${BENCH_FS:-xfs ext4}; do
		file_system own "$type" || give_up "cannot mount $type"
		serve 1G own
		bench -F -b 1M -q 8 -T 600
		sync -f "$file"
		"$1" "$type"
		daemon_stop
		umount "$D/own" && unset 'mounts[-1]' && rm -r "$D/own" "$D/own.fs"
	done
}

fua=("$B/tests/bench/hf-bench" -p "$port" -t "$iqn" --fua -w 0 -T 600 --json)
measure() { "${fua[@]}" --seed "$RANDOM" "${@:2}" > "$D/$1" || give_up "hf-bench ${*:2}"; }	# NAME OPTION...

# first_writes NAME ROW: so few that 95 % of the random ones are the first to their 64 KiB.
first_writes() {
	local options=("-b 8K" "-b 8K -q 4 -n 4" "-b 64K -q 4 -s")
	sync -f "$file"
	sleep 0.3
	# shellcheck disable=SC2086
	measure one -r 0 -c 1500 ${options[$2]}
	cat "$D/one" >> "$D/$1$2"
}

# All runs without a snapshot come first, because a reflink would also slow later writes.
first_rows() {
	local names=("random 8 KiB, 1 x 1" "random 8 KiB, 4 x 4" "sequential 64 KiB, 4 x 1") i with without
	for ((i = 0; i < 3 * repeat; i++)); do first_writes "$1-without" $((i % 3)); done
	for ((i = 0; i < 3 * repeat; i++)); do
		snapshot create --temporary data view
		first_writes "$1-with" $((i % 3))
		! grep -q event=snapshot_broken "$D/log" || give_up "the snapshot has broken"
		snapshot delete data@view
		snapshot delete data@view	# its bookmark
	done
	for i in 0 1 2; do
		with=$(median '.iops | round' "$1-with$i") without=$(median .iops "$1-without$i")
		show "$1, ${names[i]}: $with IOPS, p99 $(median '.p99 | round' "$1-with$i") us" \
			"$(calc "$with / $without" | tee -a "$D/rows")" "x without"
	done
}

part_first() {
	on_each_fs first_rows
	show "first writes with FUA under a temporary snapshot, geom. mean" "$(jq -s 'map(log) | add / length | exp' "$D/rows")" "x without" min 0.5
}

backup() { holdfast backup "$@" > "$D/out" || give_up "backup $*"; }

# The load without a backup makes the changes, to a tenth of the blocks.
backup_row() {
	local i mix=(-b 8K-64K --align 8K -r 70 -q 4 -n 8)
	: > "$D/ratios"
	for ((i = 0; i < repeat; i++)); do
		backup set job bandwidth=
		backup run job
		backup set job "bandwidth=$2"
		measure without "${mix[@]}" -c 4000
		"${fua[@]}" --seed "$RANDOM" "${mix[@]}" > "$D/with" &
		loads=($!)
		backup run job
		load_stop
		jq -s '.[1] + {ratio: (.[1].iops / .[0].iops)}' "$D/without" "$D/with" >> "$D/ratios"
	done
	show "$1, VM mix in an incremental backup${2:+ at $2/s}: $(median '.iops | round' ratios) IOPS" \
		"$(median .ratio ratios)" "x without" min 0.8
}

backup_rows() {
	backup add job luns=data "to=$D/witness/backups" manual=on
	backup_row "$1" ""
	backup_row "$1" 100M
	rm -r "$D/witness/backups"
}

[ $# != 0 ] || set -- first backup increment memory pause
{ mount_at witness -t tmpfs tmpfs && file_system m "$fs"; } || skip "cannot mount $fs"
for part; do
	case $part in
	pause) part_pause ;;
	increment) part_increment ;;
	memory) part_memory ;;
	first) part_first ;;
	backup) PATH=$(realpath "$B"):$PATH on_each_fs backup_rows ;;
	*) give_up "no part $part (expected pause, increment, memory, first or backup)" ;;
	esac
done
result
