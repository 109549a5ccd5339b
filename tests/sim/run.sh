#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Worlds of the simulation for `make check-full`: each seed is a test. Then half as many worlds with copies, some with tiny windows or read caches, the
# directed cases, and an eighth as many administration worlds.
# Limits on processor time only guard against hangs.
#
#	tests/sim/run.sh [BUILD] [FIRST] [COUNT]
set -u
B=${1:-build}
first=${2:-1} count=${3:-${SEEDS:-1200}}
passed=0 failed=0
# worlds FIRST COUNT
worlds() {
	local at=$1 end=$(($1 + $2)) out rc bad
	while [ "$at" -lt "$end" ]; do
		out=$(ulimit -t 1200; "$B/tests/sim/sim" --seed "$at" --seeds $((end - at)) --stats 2>&1)
		rc=$?
		[ $rc != 0 ] || { echo "$out"; passed=$((passed + end - at)); break; }
		# If it fails or crashes, it prints the seed of the world.
		bad=$(grep -aoE '^seed [0-9]+' <<< "$out" | tail -n 1 | cut -d' ' -f2)
		bad=${bad:-$at}
		echo "== seed $bad, exit status $rc"
		tail -n 4 <<< "$out"
		passed=$((passed + bad - at)) failed=$((failed + 1))
		at=$((bad + 1))
		[ $failed -lt 10 ] || { echo "and so on"; break; }
	done
}
worlds "$first" "$count"
worlds $((first + 1000000)) $((count / 2 + 1))
worlds $((first + 2000000)) $((count / 4 + 1))
worlds $((first + 3000000)) $((count / 16 + 1))
worlds $((first + 4000000)) $((count / 4 + 1))
for millions in 5 6 7; do
	worlds $((first + millions * 1000000)) $((count / 16 + 1))
done
# add COMMAND...: runs it, and adds the counts of its last line.
add() {
	local m status=0
	m=$("$@") || status=$?
	echo "$m"
	if [[ $(tail -n 1 <<< "$m") =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
		passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
		[ "$status" = 0 ] || [ "${BASH_REMATCH[2]}" != 0 ] || failed=$((failed + 1))
	else
		failed=$((failed + 1))
	fi
}
add prlimit --cpu=120 "$B/tests/sim/sim" --cases
add prlimit --cpu=120 "$B/tests/sim/sim" --cases administration --seed "$first" --seeds $((count / 8 + 1))
echo "$passed passed, $failed failed, 0 skipped"
[ $failed = 0 ]
