#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Counts the instructions per I/O with LIO and with Holdfast, in one QEMU guest. README.md describes the method.
#
#	tests/bench/lio.sh		prints the table and writes $B/lio.json; a missed aim counts as failed
#	tests/bench/lio.sh check	a test of this script: three short rows, without the aim
#
#	B=build				has tests/bench/hf-bench
#	BENCH_HOLDFASTD=FILE		the daemon ($B/holdfastd)
#	BENCH_ROWS=PATTERN		only these rows
#	BENCH_CONFIG=TEXT		more top-level keys for holdfast.yaml
#	BENCH_KERNEL=RELEASE		the release of Debian whose kernel runs (bookworm)
# shellcheck disable=SC2034 # variables for the libraries
HF_BUILD=${B:-} HF_DAEMON=${BENCH_HOLDFASTD:-}
# shellcheck source=../cluster/lib.sh
. "$(dirname "$0")/../cluster/lib.sh"
# shellcheck source=../cluster/lib-qemu.sh
. "$HF_DIR/lib-qemu.sh"
HF_PCAP=0 HF_ROOT_KIND=small HF_GUEST_MEMORY=1G HF_KERNEL_SUITE=${BENCH_KERNEL:-$HF_SUITE}
HF_QEMU_KEEP+=(drivers/target)

# Name, number of commands, options of hf-bench. STORE stands for device and file. lio-guest.sh makes the stores.
LOADS='read-STORE-qd1		1000	-r100 -q1 -n1
write-STORE-qd1			1000	-r0 -q1 -n1
write-file-fua-qd1		1000	-r0 -q1 -n1 --fua
read-STORE-qd32x1		2000	-r100 -q32 -n1
read-STORE-qd32x8		4000	-r100 -q32 -n8
write-STORE-qd32x8		4000	-r0 -q32 -n8
read-STORE-64k-qd8x4		500	-r100 -q8 -n4 -b64K
write-STORE-64k-qd8x4		500	-r0 -q8 -n4 -b64K
write-drive-fua-qd1		1000	-r0 -q1 -n1 --fua
write-drive-fua-qd32x8		4000	-r0 -q32 -n8 --fua
write-filled-fua-qd32x8		4000	-r0 -q32 -n8 --fua
vm-mix-drive-qd4x8		1000	-r70 -q4 -n8 -b8K-64K --align 8K --fua
vm-mix-filled-qd4x8		1000	-r70 -q4 -n8 -b8K-64K --align 8K --fua
vm-mix-thin-qd4x8		1000	-r70 -q4 -n8 -b8K-64K --align 8K --fua'

case $* in
'') aim=1.1 divisor=1 size_mib=32 pattern=${BENCH_ROWS:-*} ;;
check) aim=0 divisor=5 size_mib=8 pattern='@(read-device-qd1|write-file-fua-qd1|vm-mix-thin-qd4x8)' ;;
*) fail "usage: lio.sh [check]" ;;
esac

# Prints a call of lio-guest.sh for each selected row.
rows() {
	local store name count options
	for store in device file drive filled thin; do
		while read -r name count options; do
			[[ $store != @(device|file) ]] || name=${name/STORE/$store}
			# shellcheck disable=SC2053 # a pattern
			[[ $name != *-$store-* || $name != $pattern ]] || echo "row $name $store $((count / divisor)) $options"
		done <<<"$LOADS"
	done
}

# Turns the guest's lines into one object. Time counts instructions only while the guest is busy, so a row with 1 % of idle time is invalid.
summarize() {
	jq -s --argjson aim "$aim" '{kernel: .[0].kernel, unit: "instructions per I/O", aim: $aim,
		rows: .[1:] | map({row, holdfast: .holdfast.ns, lio: .lio.ns, ratio: (.lio.ns / .holdfast.ns), lio_cached: .lio_cached.ns,
			valid: all(.[] | objects; .idle_ns < .ns / 100)})}'
}

# table FILE: fails if a row is invalid or misses the aim.
table() {
	echo "Instructions per I/O of the whole guest, Linux $(jq_value -r .kernel <"$1")"
	jq -r '.rows[] | [.row, .holdfast, .lio, .ratio, .valid, .lio_cached] | @tsv' "$1" | awk -v aim="$aim" '
		BEGIN { printf "%-24s %9s %9s %13s %4s %-6s %16s\n", "row", "Holdfast", "LIO", "LIO/Holdfast", "aim", "", "LIO, page cache" }
		{
			verdict = $5 != "true" ? "IDLE" : $4 < aim ? "MISSED" : ""
			missed += verdict != ""
			printf "%-24s %9d %9d %13.2f %4s %-6s %16s\n", $1, $2, $3, $4, aim ? aim : "-", verdict,
				$6 ? sprintf("%d (%.2f)", $6, $6 / $2) : "-"
		}
		END { printf "lio: %d passed, %d failed, 0 skipped\n", NR - missed, missed; exit missed > 0 }'
}

# measure FILE: runs the guest, and writes its figures to the file.
measure() {
	hf_begin lio
	cp "$HF_DAEMON" "$HF_RUN/holdfastd"
	bundle "$HF_RUN/holdfastd"
	bundle "$generator"
	cp "$HF_TOP/tests/bench/lio-guest.sh" "$HF_RUN/share/"
	echo "${BENCH_CONFIG:-}" >"$HF_RUN/share/holdfast.yaml"
	HF_QEMU_THREAD=single qemu_boot a -icount shift=0,sleep=off
	guest a ". /hf/lio-guest.sh; setup $size_mib; $(rows); cp /tmp/results /hf/"
	summarize <"$HF_RUN/share/results" >"$1"
}

generator=$HF_BUILD/tests/bench/hf-bench
[ -n "$(rows)" ] || { echo "lio: no row matches BENCH_ROWS; expected one of: $(pattern='*' rows | cut -d' ' -f2 | xargs)"; exit; }
[ -x "$HF_DAEMON" ] || fail "no $HF_DAEMON (expected the path of one holdfastd)"
[ -x "$generator" ] || fail "no $generator (make bench-tools)"
json=$HF_BUILD/lio${1:+-check}.json
# A subshell, because the library exits with 77 if it cannot run here. `|| ...` would switch off `set -e` inside.
set +e
(
	set -e
	measure "$json"
)
case $? in
0) table "$json" ;;
77) echo "lio: 0 passed, 0 failed, 1 skipped" ;;
*) echo "lio: 0 passed, 1 failed, 0 skipped" && exit 1 ;;
esac
