# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # run.sh has the variables
# Part of run.sh: a LUN without tuning keys against both explicit modes, and small I/O beside a copy. Each run has a new daemon on the
# same file, and a cold cache. Nothing is pinned to a core.

defaults_rows="read-64k-qd8x4|-r100 -q8 -n4 -b64K
read-seq-256k-qd4|-r100 -q4 -n1 -b256K -s
read-4k-qd8x4|-r100 -q8 -n4
read-4k-qd1|-r100 -q1 -n1
mixed-16k-fua-qd4x8|-r70 -q4 -n8 -b16K --fua
write-512-qd8x4|-r0 -q8 -n4 -b512
thin-4k-qd8x4|-r0 -q8 -n4
thin-seq-256k-qd4|-r0 -q4 -n1 -b256K -s
small-alone|-r0 -q1 -n1 --fua
small-beside-copy|-r0 -q1 -n1 --fua"

defaults_cold() { sync "$1" && dd if="$1" iflag=nocache count=0 status=none; }

# defaults_load ROW TARGET OPTIONS...
defaults_load() {
	local row=$1 target=$2
	shift 2
	timeout $((${seconds%.*} + 120)) "$tools/hf-bench" --label "$row/$target" -p "$port" -t "$iqn" -l 0 -P "$p" -T "$seconds" \
		--initiator "$iqn-$row" --seed "$RANDOM" "$@" >> "$work/results"
}

# defaults_one ROW TARGET PROGRAM MODE OPTIONS...
defaults_one() {
	local row=$1 target=$2 program=$3 key=", direct: $4" name=full copy='' rc=0
	[[ $4 = default ]] && key=
	shift 4
	if [[ $row = thin-* ]]; then
		name=thin
		truncate -s 0 "$work/thin.img" && truncate -s "$size" "$work/thin.img" || return
	fi
	defaults_cold "$work/$name.img" || return
	sleep "${BENCH_IDLE:-0.3}"
	rm -f "$work/$name/log"
	reactors=0 daemon_up "$name" auto "$port" "$program" "
  - name: $iqn
    luns: [{lun: 0, name: $name, path: $work/$name.img$key}]" || return
	if [[ $row = small-beside-copy ]]; then
		defaults_load copy-beside-small "$target" -r0 -q8 -n1 -b1M -s -w 0.5 &
		copy=$!
		set -- "$@" -w 0.5
	fi
	defaults_load "$row" "$target" "$@" || rc=1
	[[ -z $copy ]] || wait "$copy" || rc=1
	server_end "$p"
	return $rc
}

# The same two loads without a target. device_one() in media.sh explains the fields.
defaults_fio() {
	defaults_cold "$work/full.img" || return
	fio --filename="$work/full.img" --direct=1 --ioengine=libaio --time_based --runtime="$(awk "BEGIN { print $seconds * 1000 }")ms" \
		--percentile_list=50:99:99.9 --lat_percentiles=1 --output-format=terse --terse-version=3 \
		--name=copy-beside-small --rw=write --bs=1M --iodepth=8 --name=small-beside-copy --rw=randwrite --bs=4k --sync=dsync |
		awk -F';' '
			function percentile(n,    part) { split($(58 + n), part, "="); return part[2] }
			$1 == 3 {
				printf "label=%s/fio iops=%d mbs=%.1f p50=%s p99=%s p999=%s fair=1\n", $3, $49, $48 * 1024 / 1e6,
					percentile(1), percentile(2), percentile(3)
				jobs++
			}
			END { exit jobs != 2 }' >> "$work/results"
}

# defaults_row ROW OPTIONS...: all builds in all modes.
defaults_row() {
	local row=$1 build prefix how
	shift
	for build in $holdfastds; do
		prefix=
		[[ $build = "${holdfastds%% *}" ]] || prefix=${build%%=*}-
		for how in default on off; do
			defaults_one "$row" "$prefix$how" "${build#*=}" "$how" "$@" || fail "$row on $prefix$how"
		done
	done
	[[ $row != small-beside-copy ]] || defaults_fio || fail "$row with fio"
}

defaults() {
	local i row opts
	if ! command -v fio > /dev/null || ! command -v jq > /dev/null; then
		skip "defaults: needs fio and jq"
		return
	fi
	pin_target=
	fio --name=fill --filename="$work/full.img" --size="$size" --rw=write --bs=1M --direct=1 --ioengine=libaio --iodepth=8 > "$work/fio" ||
		{ fail "defaults: no file: $(tail -1 "$work/fio")"; return; }
	: > "$work/results"
	for ((i = 0; i < repeat; i++)); do
		while IFS='|' read -r row opts; do
			# shellcheck disable=SC2053,SC2086 # a pattern, and several options
			[[ $row != ${BENCH_ROWS:-*} ]] || defaults_row "$row" $opts
		done <<< "$defaults_rows"
	done
	awk -v base=on -v json="$B/defaults.json" -f "$top/tests/bench/table.awk" "$work/results"
	printf '\nIOPS of the default, relative to the better of on and off (aim: 0.9)\n'
	jq -r 'group_by(.row)[] | (map({(.target): .iops}) | add) as $iops | "\(.[0].row) \($iops.default / ([$iops.on, $iops.off] | max))"' \
		"$B/defaults.json" | awk '{ printf "%-22s %5.2f\n", $1, $2 }'
}
