# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# A script that sources this ends with a table of its phases, and the sum of their tests. The table has, in seconds:
#
#	wall		the elapsed time
#	user, system	the CPU time of the whole machine, so also that of killed daemons and of the kernel's threads
#	idle		the time that the cores had nothing to do, or waited for a disk
#	stolen		the time that a hypervisor gave the cores to others
phase_dir=$(mktemp -d)
touch "$phase_dir/times" "$phase_dir/counts"

phase_sample() { awk -v hz="$(getconf CLK_TCK)" -v wall=$SECONDS 'NR == 1 {
	printf "%d %d %d %d %d\n", wall, ($2 + $3) / hz, ($4 + $7 + $8) / hz, ($5 + $6) / hz, $9 / hz }' /proc/stat; }

# phase NAME COMMAND...: returns the command's exit status. Its tests are those of its last line that has counts.
phase() {
	local before status
	before=$(phase_sample)
	echo "==== $1"
	"${@:2}" | tee "$phase_dir/output"
	status=${PIPESTATUS[0]}
	echo "$1 $before $(phase_sample)" >> "$phase_dir/times"
	grep -xE '[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped' "$phase_dir/output" | tail -n 1 >> "$phase_dir/counts"
	return "$status"
}

phases_end() {
	awk 'BEGIN { row = "%-12s %7s %7s %7s %7s %7s\n"; printf "\n" row, "phase", "wall", "user", "system", "idle", "stolen" }
		{ for (i = 1; i <= 5; i++) all[i] += s[i] = $(i + 6) - $(i + 1); printf row, $1, s[1], s[2], s[3], s[4], s[5] }
		END { printf row, "all", all[1], all[2], all[3], all[4], all[5] }' "$phase_dir/times"
	awk '{ passed += $1; failed += $3; skipped += $5 } END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped }' \
		"$phase_dir/counts"
	rm -r "$phase_dir"
}
trap phases_end EXIT
