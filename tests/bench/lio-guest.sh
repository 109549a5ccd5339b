# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The part of lio.sh that runs in the guest, whose clock advances by 1 ns for each instruction. Writes JSON lines to /tmp/results.
#
# While the guest waits for the host, its clock jumps from timer to timer. So the programs and their output stay in /tmp.

shopt -s inherit_errexit
CONFIGFS=/sys/kernel/config
TPG=$CONFIGFS/target/iscsi/$IQN/tpgt_1
declare -A PORT=([holdfast]=3260 [lio]=3261) LUN=([device]=0 [file]=1 [cached]=2 [drive]=3 [filled]=4 [thin]=5)
THIN_BYTES=$((1 << 30))

# attributes DIRECTORY NAME=VALUE...
attributes() {
	local pair
	mkdir -p "$1"
	for pair in "${@:2}"; do
		echo -n "${pair#*=}" >"$1/${pair%%=*}"
	done
}

# null_disk NAME MIB [ATTRIBUTE]: makes /dev/NAME. It keeps its data, and completes each request at once.
null_disk() {
	attributes "$CONFIGFS/nullb/$1" "size=$2" memory_backed=1 hw_queue_depth=256 "${@:3}" power=1
	echo none >"/sys/block/$1/queue/scheduler"
}

# stores_make MIB: writes all blocks, so that only the store `thin` pays for their allocation. `drive`, and the XFS with
# `filled` and `thin`, have a write cache and FUA. LIO refuses FUA on a device without a write cache.
stores_make() {
	local path
	null_disk holdfast "$1"
	null_disk lio "$1"
	null_disk files $((3 * $1 + 64))
	mkfs.ext4 -q -b 4096 -N 64 -E lazy_itable_init=0 /dev/files
	mount -t ext4 /dev/files /mnt
	null_disk holdfast-drive "$1" cache_size=16
	null_disk lio-drive "$1" cache_size=16
	null_disk xfs 4096 cache_size=16
	mkfs.xfs -q /dev/xfs
	mount -m -t xfs /dev/xfs /xfs
	truncate -s $THIN_BYTES /xfs/lio-thin
	for path in /dev/{holdfast,lio}{,-drive} /mnt/{holdfast,lio,cached} /xfs/{holdfast,lio}; do
		dd if=/dev/zero "of=$path" bs=1M "count=$1" oflag=direct conv=fsync status=none
	done
	cat /mnt/cached >/dev/null
}

# lio_lun STORE BACKSTORE CONTROL
lio_lun() {
	local backstore=$CONFIGFS/target/core/$2_0/$1 lun=$TPG/lun/lun_${LUN[$1]}
	attributes "$backstore" "control=$3" enable=1
	mkdir "$lun"
	ln -s "$backstore" "$lun/backstore"
}

# lio_start MIB
lio_start() {
	# Without fd_buffered_io each write would be durable (O_DSYNC). fd_async_io selects direct I/O.
	local file=fd_dev_size=$(($1 << 20)),fd_buffered_io=1
	attributes "$TPG/attrib" authentication=0 generate_node_acls=1 demo_mode_write_protect=0
	# Holdfast's defaults.
	attributes "$TPG/param" AuthMethod=None InitialR2T=No ImmediateData=Yes MaxOutstandingR2T=4 MaxBurstLength=1048576 \
		{FirstBurst,MaxRecvDataSegment,MaxXmitDataSegment}Length=262144
	lio_lun device iblock udev_path=/dev/lio
	lio_lun file fileio "fd_dev_name=/mnt/lio,$file,fd_async_io=1"
	lio_lun cached fileio "fd_dev_name=/mnt/cached,$file"
	lio_lun drive iblock udev_path=/dev/lio-drive
	lio_lun filled fileio "fd_dev_name=/xfs/lio,$file,fd_async_io=1"
	lio_lun thin fileio "fd_dev_name=/xfs/lio-thin,fd_dev_size=$THIN_BYTES,fd_buffered_io=1,fd_async_io=1"
	mkdir "$TPG/np/127.0.0.1:${PORT[lio]}"
	attributes "$TPG" enable=1
}

holdfast_start() {
	local store
	cat /hf/holdfast.yaml - >/tmp/holdfast.yaml <<-END
		state_dir: /tmp/state
		control: /tmp/control.sock
		portals: [{name: local, listen: "127.0.0.1:${PORT[holdfast]}"}]
		targets:
		  - name: $IQN
		    luns:
		      - {lun: ${LUN[device]}, name: device, path: /dev/holdfast}
		      - {lun: ${LUN[file]}, name: file, path: /mnt/holdfast}
		      - {lun: ${LUN[drive]}, name: drive, path: /dev/holdfast-drive}
		      - {lun: ${LUN[filled]}, name: filled, path: /xfs/holdfast}
		      - {lun: ${LUN[thin]}, name: thin, path: /xfs/holdfast-thin, size: $THIN_BYTES}
	END
	/tmp/holdfastd/run -c /tmp/holdfast.yaml >/tmp/holdfastd.log 2>&1 &
	trap 'cp /tmp/holdfastd.log "/hf/$HF_NAME/"' EXIT
	for store in device file drive filled thin; do
		until load holdfast $store -c 1 &>/dev/null; do
			kill -0 $!
			sleep 1
		done
	done
}

# setup MIB: starts both targets, with LUNs of this size.
setup() {
	cp -r /hf/holdfastd /hf/hf-bench /tmp/
	modprobe null_blk nr_devices=0
	modprobe -a crc32c_generic ext4 xfs iscsi_target_mod target_core_iblock target_core_file
	mount -t configfs configfs $CONFIGFS
	stores_make "$1"
	lio_start "$1"
	holdfast_start
	idle_ns >/dev/null # the first call loads code from the host
	echo "{\"kernel\": \"$(uname -r)\"}" >/tmp/results
}

# load TARGET STORE OPTION...
load() {
	local dir=/tmp/hf-bench
	# Not through the script `run`, whose shell is on the host.
	$dir/lib/ld-linux-x86-64.so.2 --library-path $dir/lib $dir/program -t "$IQN" -p "${PORT[$1]}" -l "${LUN[$2]}" -T 60 "${@:3}"
}

idle_ns() {
	[[ $(</proc/timer_list) =~ idle_sleeptime\ *:\ ([0-9]+)[^:]*iowait_sleeptime:\ ([0-9]+) ]]
	echo $((BASH_REMATCH[1] + BASH_REMATCH[2]))
}

# count TARGET STORE COMMANDS OPTION...: prints the elapsed ns and the idle ns per I/O, as JSON.
count() {
	local result idle busy=0
	# Checks the data, which costs the generator too much to be counted. This is also the warm-up.
	load "$1" "$2" "${@:4}" -c $(($3 / 20)) -r50 -V -R 4M >/dev/null
	sync -f /mnt /xfs
	idle=$(idle_ns)
	result=$(load "$1" "$2" "${@:4}" -c "$3")
	idle=$(($(idle_ns) - idle))
	# With FUA, sessions can have writes to the same blocks in flight, and Holdfast refuses one that a newer one has overtaken.
	[[ $* != *-n8*--fua* ]] || busy=$(($3 / 200))
	if ! [[ $result =~ \ ios=$3\ .*\ iops=([0-9]+)\ .*\ busy=([0-9]+)\ .*\ r2ts=0\  ]] || ((BASH_REMATCH[2] > busy)); then
		echo "$1: expected $3 commands without R2T, and at most $busy BUSY: $result" >&2
		return 1
	fi
	printf '{"ns": %d, "idle_ns": %d}' $((10 ** 9 / BASH_REMATCH[1])) $((idle / $3))
}

# row NAME STORE COMMANDS OPTION...
row() {
	local holdfast lio cached=null
	holdfast=$(count holdfast "${@:2}")
	lio=$(count lio "${@:2}")
	[ "$2" != file ] || cached=$(count lio cached "${@:3}")
	printf '{"row": "%s", "holdfast": %s, "lio": %s, "lio_cached": %s}\n' "$1" "$holdfast" "$lio" "$cached" >>/tmp/results
}
