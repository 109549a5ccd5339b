# SPDX-License-Identifier: Apache-2.0
# Sourced by run.sh: starts SPDK's iscsi_tgt, if $BENCH_SPDK names it (README.md). Its configuration file has the same calls that SPDK's
# rpc.py would make. The portal listens only when the target is ready.

# MiB of memory for its pools, in addition to the LUN. Half of it are buffers for immediate data and Data-Out: 2,048 of 64 KiB for each.
spdk_pools=1280

# The media of media.sh that SPDK serves, with its aio bdev. That always opens with O_DIRECT, and SPDK's SCSI layer ignores the FUA bit of
# writes. So the media with the page cache or without a write cache have no counterpart; `kept` is for the row with flushes.
spdk_media="@(direct|kept|disk)"

# SPDK has a fixed MaxRecvDataSegmentLength of 64 KiB and InitialR2T=Yes, so a FirstBurstLength above 64 KiB has no effect. MaxBurstLength is 1 MiB.
spdk_up() {		# spdk_up PORT
	local dir=$work/spdk mib=$(($(megabytes $size) + spdk_pools)) free memory=--no-huge m bdevs= luns=
	mkdir -p "$dir"
	media_make spdk || return 1
	for m in $media; do
		has_medium spdk $m || continue
		# SPDK detects the block size only of devices.
		bdevs+=", {\"method\": \"bdev_aio_create\", \"params\": {\"name\": \"$m\", \"filename\": \"${on[$m]}\", \"block_size\": 512}}"
		luns+=", {\"bdev_name\": \"$m\", \"lun_id\": ${media_lun[$m]}}"
	done
	cat >"$dir/conf.json" <<-END
		{"subsystems": [
		 {"subsystem": "bdev", "config": [
		  {"method": "bdev_malloc_create", "params":
		   {"name": "a", "block_size": 512, "num_blocks": $(($(megabytes $size) * 2048))}}$bdevs]},
		 {"subsystem": "iscsi", "config": [
		  {"method": "iscsi_set_options", "params": {"node_base": "${iqn%:*}", "max_sessions": 1024, "max_queue_depth": 128,
		   "first_burst_length": 65536, "pdu_pool_size": 32768, "immediate_data_pool_size": 2048, "data_out_pool_size": 2048}},
		  {"method": "iscsi_create_portal_group", "params":
		   {"tag": 1, "wait": true, "portals": [{"host": "127.0.0.1", "port": "$1"}]}},
		  {"method": "iscsi_create_initiator_group", "params":
		   {"tag": 1, "initiators": ["ANY"], "netmasks": ["127.0.0.0/8"]}},
		  {"method": "iscsi_create_target_node", "params": {"name": "$iqn", "alias_name": "bench", "disable_chap": true,
		   "queue_depth": 128, "pg_ig_maps": [{"pg_tag": 1, "ig_tag": 1}], "luns": [{"bdev_name": "a", "lun_id": 0}$luns]}},
		  {"method": "iscsi_start_portal_group", "params": {"tag": 1}}]}]}
	END
	# SPDK is made for huge pages. Holdfast and the floor use them, too.
	free=$(awk '/^HugePages_Free/ { n = $2 } /^Hugepagesize/ { print int(n * $2 / 1024) }' /proc/meminfo)
	if [ "${free:-0}" -ge $mib ]; then
		# Mount a hugetlbfs. Without one DPDK needs --in-memory, and newer versions refuse that together with --huge-unlink, which SPDK adds.
		mkdir -p "$dir/huge"
		mount -t hugetlbfs hugetlbfs "$dir/huge" || return 1
		memory=--huge-dir=$dir/huge
	else
		echo "bench: spdk uses ordinary pages: it needs $mib MiB of huge pages, and ${free:-0} MiB are free (vm.nr_hugepages)"
	fi
	RUNTIME_DIRECTORY=$dir $pin_target "${BENCH_SPDK:-iscsi_tgt}" -m 0x1 -s $mib $memory --no-pci --disable-cpumask-locks --num-trace-entries 0 \
		-r "$dir/rpc.sock" -c "$dir/conf.json" >"$dir/log" 2>&1 &
	p=$!
	pids="$pids $p"
	until_port $1 $p || return 1
	names="$names spdk"
	pid[spdk]=$p
	args[spdk]="-p $1 -t $iqn -l 0"
}

spdk_down() {
	mountpoint -q "$work/spdk/huge" && umount "$work/spdk/huge"
}

# SPDK polls all the time. Stop it while others are measured, because it would take half of their core.
spdk_turn() {		# spdk_turn TARGET CONT|STOP
	[ "$1" != spdk ] || kill -$2 ${pid[spdk]}
}
