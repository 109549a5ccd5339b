# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Checks that upgrades leave no descriptors or memory behind. Both depend on the commands in flight, so the daemon must be idle.

# usage_sample PID COMMAND...: runs the command eight times, and after each prints the process's number of descriptors and its
# anonymous resident memory in KiB. Single samples may catch a file or a buffer that is needed only for the start.
# PID may be the name of a variable that the command updates.
usage_sample() {
	local fds
	for _ in {1..8}; do
		"${@:2}" > /dev/null || return
		fds=("/proc/$(($1))/fd"/*)
		awk -v fds=${#fds[@]} '$1 == "RssAnon:" { print fds, $2 }' "/proc/$(($1))/status"
	done
}

# usage_flat descriptors|memory BEFORE AFTER: prints the ranges of two such outputs. Fails if all samples AFTER are above all BEFORE.
# Memory may grow by a tenth and 1 MiB, for the bounded records of the hosts that came in between.
usage_flat() {
	local field=1 before after limit
	[ "$1" = descriptors ] || field=2
	mapfile -t before < <(cut -d ' ' -f $field <<< "$2" | sort -n)
	mapfile -t after < <(cut -d ' ' -f $field <<< "$3" | sort -n)
	echo "    $1: ${before[0]} to ${before[-1]} before, ${after[0]} to ${after[-1]} after"
	limit=$((field == 1 ? before[-1] : before[-1] * 11 / 10 + 1024))
	[ "${after[0]}" -le $limit ]
}
