#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What snapshots cost, on a file system in a loop device. Prints each figure beside its aim; README.md describes the method.
#
#	tests/bench/snapshot.sh [pause] [increment] [memory]	B=build; BENCH_FS=xfs; BENCH_SECONDS=10: of load during the sweep
#
# The last line is "N passed, N failed, N skipped". A missed aim counts as failed.
# shellcheck disable=SC2034,SC2154 # variables of the sourced file
bench_name=snapshot fs=${BENCH_FS:-xfs} seconds=${BENCH_SECONDS:-10}
# shellcheck source=/dev/null
. "$(dirname "$0")/loop_lib.sh"
need "mkfs.$fs" qemu-io

# serve SIZE: starts a daemon, with the LUN `data` in a new file $file.
serve() {
	daemon_stop
	rm -f "$D/witness/quorum.img"
	file=$D/m/$part.img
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

[ $# != 0 ] || set -- increment memory pause
{ mount_at witness -t tmpfs tmpfs && file_system m "$fs"; } || skip "cannot mount $fs"
for part; do
	case $part in
	pause) part_pause ;;
	increment) part_increment ;;
	memory) part_memory ;;
	*) give_up "no part $part (expected pause, increment or memory)" ;;
	esac
done
result
