# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Checks that a process under load does not use more and more memory or descriptors.

# usage_sample PID: prints its number of descriptors, and its resident memory without mapped files in KiB.
usage_sample() {
	local fds=("/proc/$1/fd"/*) key value kib=0
	while read -r key value _; do
		[[ $key != @(RssAnon|RssShmem): ]] || kib=$((kib + value))
	done <<< "$(< "/proc/$1/status")"
	echo "${#fds[@]} $kib"
}

# usage_flat FILE descriptors|memory: prints the range of the first and the last third of the samples in FILE. Single samples
# depend on the commands in flight, so it fails only if all of the last third are above all of the first: by one descriptor, or by
# a tenth of the memory.
usage_flat() {
	awk -v what="$2" '
		function range(from, to, i) {
			min = max = v[from]
			for (i = from; i <= to; i++) {
				min = v[i] < min ? v[i] : min
				max = v[i] > max ? v[i] : max
			}
			return min " to " max
		}
		{ v[NR] = what == "memory" ? $2 : $1 }
		END {
			n = int(NR / 3)
			first = range(1, n)
			limit = what == "memory" ? max * 1.1 : max
			print what (what == "memory" ? " in KiB" : "") ": at first " first ", at last " range(NR - n + 1, NR)
			exit !(n && min > 0 && min <= limit)
		}' "$1"
}
