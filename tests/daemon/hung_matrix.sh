#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# All kinds of disks hang: files on ext4 and XFS and devices, buffered and direct. Each gets reads, writes, flushes, discards and
# queries, more than fit into the disk's queue. Then 64 LUNs hang at once. The other LUNs and the witness must be served
# meanwhile; their latency is a figure. When the disk continues, all waiting commands must succeed.
#
# The disks are loop devices whose file system is frozen. A loop device carries out its requests in order, so reads behind a write hang
# as well.
#
#	tests/daemon/hung_matrix.sh [BUILD]	WIRE_DRIVER: the driver of the event loops (auto); HUNG_CELLS: run only these
if [ -z "${HUNG_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	HUNG_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
. "$(dirname "$0")/local_lib.sh"
bench=$B/tests/bench/hf-bench devices=() MANY=64

leave() {
	thaw
	end_programs
	local at
	for at in ext4 xfs ram; do ! mountpoint -q "$D/$at" || umount "$D/$at"; done
	for at in "${devices[@]}"; do losetup -d "$at"; done
	cleanup
}
trap leave EXIT

[ -n "${HUNG_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.ext4 mkfs.xfs losetup fsfreeze python3 jq "$bench"
have_loop_devices || { skip "all of it: no loop devices"; result; }

# disk NAME SIZE: a disk that will hang; its device is added to devices
disk() {
	local dev
	truncate -s "$2" "$D/m/$1.img" && dev=$(losetup -f --show "$D/m/$1.img") && devices+=("$dev") && losetup --direct-io=on "$dev"
}
fill() { dd if=/dev/zero of="$1" bs=1M count="$2" conv=notrunc status=none; }
# uncache FILE... : drops them from the page cache
uncache() {
	local at
	for at; do dd if="$at" iflag=nocache count=0 status=none || return; done
}
# ext4 gets no periodic commit: one that hangs would stop a write before its read, which a cell waits for.
media() {
	local i at
	mkdir "$D/m" "$D/ext4" "$D/xfs" "$D/ram" && mount -t tmpfs none "$D/ram" && truncate -s 1500M "$D/fs.img" && mkfs.ext4 -q "$D/fs.img" && mount -o loop "$D/fs.img" "$D/m" &&
		disk ext4 300M && disk xfs 400M && disk buffered 16M && disk direct 16M &&
		mkfs.ext4 -q "${devices[0]}" && mkfs.xfs -q "${devices[1]}" &&
		mount -o commit=600 "${devices[0]}" "$D/ext4" && mount "${devices[1]}" "$D/xfs" &&
		fill "${devices[2]}" 16 && fill "${devices[3]}" 16 || return
	for at in "$D"/{ext4,xfs}; do
		fill "$at/poke" 2 && fill "$at/buffered" 16 && fill "$at/direct" 16 || return
	done
	for i in $(seq $MANY); do fill "$D/xfs/many$i" 1 || return; done
	fill "$D/ram/others" 16 && sync -f "$D/ext4" && sync -f "$D/xfs" &&
		uncache "$D"/xfs/many*
}
set_up media

luns=("$D/ext4/buffered" "$D/ext4/direct" "$D/xfs/buffered" "$D/xfs/direct" "${devices[2]}" "${devices[3]}")
cells=(ext4-buffered ext4-direct xfs-buffered xfs-direct device-buffered device-direct)
{
	cat <<-END
		state_dir: $D/ram/state
		control: $S
		$LIMITS
		driver: ${WIRE_DRIVER:-auto}
		reactors: 2
		portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
		targets:
		  - name: $IQN:witness
		    luns: [{lun: 0, name: witness, type: witness, path: $D/ram/witness, size: 16M}]
		  - name: $IQN:others
		    luns: [{lun: 0, name: file, path: $D/ram/others}, {lun: 1, name: memory, backend: memory, size: 16M}]
		  - name: $IQN:hung
		    luns:
	END
	for i in "${!cells[@]}"; do
		echo "      - {lun: $i, name: ${cells[i]}, path: ${luns[i]}, direct: $([[ ${cells[i]} = *direct ]] && echo on || echo off)}"
	done
	echo "  - name: $IQN:many"
	echo "    luns:"
	for i in $(seq $MANY); do
		echo "      - {lun: $((i - 1)), name: many$i, path: $D/xfs/many$i, direct: $([ $((i % 2)) = 0 ] && echo on || echo off)}"
	done
} > "$D/a.yaml"
ok "it starts" start "$D/a.yaml"

# load TARGET NAME COUNT OPTIONS: so many commands; fails if an answer is wrong or missing
load() {
	"$bench" -p "${ports[0]}" -t "$IQN:$1" --initiator "$IQN-$2" -c "$3" -T 300 "${@:4}" > "$out.$2" 2>&1 &&
		grep -q " ios=$3 " "$out.$2" && return
	head -c 300 "$out.$2"
	return 1
}
# latency NAME CELL: reports that of the load NAME-CELL
latency() {
	figure "$1 beside a hung disk ($2, ${WIRE_DRIVER:-auto}), 99th percentile of latency" \
		"$(sed -n 's/.* p99=\([0-9]*\).*/\1/p' "$out.$1-$2")" us max 100000
}
# waits NAME MS: the daemon has had a command of the load NAME for so long
waits() {
	hf --json session list
	json "any(.sessions[]; .initiator == \"$IQN-$1\" and .oldest_us > $2 * 1000)"
}

# others_read FILE: Another process reads the second half of a LUN here and there. The kernel marks pages where it would read ahead.
others_read() {
	python3 - "$1" <<-'END'
		import os, sys
		for at in range(10 << 20, 14 << 20, 64 << 10):
		    fd = os.open(sys.argv[1], os.O_RDONLY)
		    os.pread(fd, 4096, at)
		    os.pread(fd, 4096, at + 4096)
		    os.close(fd)
	END
}
# fill_queue FILE FIRST: requests reads from the byte FIRST until the disk's queue is full, and waits
fill_queue() {
	python3 - "$@" <<-'END'
		import os, sys
		fd, first = os.open(sys.argv[1], os.O_RDONLY), int(sys.argv[2])
		for at in range(first, first + (2 << 20), 8 << 10):
		    os.posix_fadvise(fd, at, 4096, os.POSIX_FADV_WILLNEED)
	END
}
# disk_of LUN: the device on which the LUN of the target "hung" is
disk_of() { echo "${devices[$1 < 4 ? $1 / 2 : $1 - 2]}"; }
# in_flight DEVICE FIELD N: at least N requests of the device wait for their end: reads (FIELD 1), writes (2) or both (3)
in_flight() {
	local n
	read -ra n < "/sys/block/${1#/dev/}/inflight"
	echo "reads and writes in flight: ${n[*]}" > "$out"
	n[2]=$((n[0] + n[1]))
	[ "${n[$2 - 1]}" -ge "$3" ]
}

# cell NAME TARGET DEPTH LUNS... : all LUNs hang, get all kinds of commands, and continue
cell() {
	local name=$1 target=$2 depth=$3 dev jobs=() others=() i list fua=
	shift 3
	list=$(IFS=,; echo "$*")
	[[ " ${HUNG_CELLS:-$name} " = *" $name "* ]] || return 0
	kill -0 "$daemon" 2> /dev/null || { ok "$name: the daemon lives" false; return; }
	set_up soon copy_is_current	# its sync would be a commit that hangs
	if [ "$target" != many ]; then	# half of it is in the page cache; most other reads go to the disk
		sync -f "$D/ext4" "$D/xfs"	# what the last cell has left
		uncache "$D"/{ext4,xfs}/poke "${luns[$1]}"
		dd if="${luns[$1]}" of=/dev/null bs=1M count=4 status=none
		others_read "${luns[$1]}"
	fi
	freeze
	for i in "$D"/{ext4,xfs}/poke "${devices[@]:2}"; do
		dd if=/dev/zero of="$i" bs=4k count=1 seek=255 oflag=direct conv=notrunc status=none &
		jobs+=($!)
	done
	for dev in "${devices[@]}"; do ok "$name: a write waits in $dev" soon in_flight "$dev" 2 1; done
	if [ "$target" != many ]; then	# This write must read a page first. It holds a lock meanwhile that other writes need, on XFS also reads.
		dd if=/dev/zero of="${luns[$1]}" bs=512 count=1 seek=$((15 << 11 | 3)) conv=notrunc status=none &
		jobs+=($!)
		ok "$name: and a read behind it" soon in_flight "$(disk_of "$1")" 1 1
		case $1 in
		0 | 1) fill_queue "$D/ext4/poke" 0 & ;;
		2 | 3) fill_queue "$D/xfs/poke" 0 & ;;
		*) fill_queue "${luns[$1]}" $((14 << 20)) & ;;
		esac
		jobs+=($!)
		ok "$name: and a full queue" soon in_flight "$(disk_of "$1")" 3 100
	fi
	# The reads come first, while nothing tells the daemon that the disk hangs.
	load "$target" "r-$name" 2048 -l "$list" -r100 -q"$depth" -n2 & jobs+=($!)
	ok "$name: reads hang" soon waits "r-$name" 100
	[[ $name = *direct ]] && fua=--fua
	load "$target" "w-$name" 1024 -l "$list" -r0 -q"$depth" -n2 $fua & jobs+=($!)
	python3 tests/daemon/hung.py "${ports[0]}" "$IQN:$target" "$IQN-$name" "$@" > "$out.$name" 2>&1 & jobs+=($!)
	ok "$name: is asked everything" soon grep -qs sent "$out.$name"
	ok "$name: writes hang" soon waits "w-$name" 300
	load witness "witness-$name" 500 -r50 -q1 -n1 & others+=($!)
	load others "others-$name" 2000 -l 0,1 -r50 -q4 -n2 & others+=($!)
	ok "$name: the witness answers" wait "${others[0]}"
	ok "$name: the others answer" wait "${others[1]}"
	latency witness "$name"
	latency others "$name"
	ok "$name: it hangs" [ -z "$(cat "$out.r-$name" "$out.w-$name" | grep -a label)" ]
	thaw
	for i in "${jobs[@]}"; do ok "$name: all that waited ends" wait "$i"; done
	ok "$name: and ends well" [ "$(tail -n 1 "$out.$name")" = "bad: none" ]
}
for i in "${!cells[@]}"; do cell "${cells[i]}" hung 128 "$i"; done
# shellcheck disable=SC2046
cell many many 128 $(seq 0 $((MANY - 1)))
ok "it ends" finish TERM
ok "nothing was found" clean_log
result
