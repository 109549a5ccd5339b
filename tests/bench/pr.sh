# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Part of run.sh: the cost of reservations.
#
# The gate: CPU time per I/O with 0, 1, 9 and 256 registrants. With 9 and more there is a reservation (Write Exclusive, Registrants
# Only), and the sessions of the load are registered. All four states take turns with the same load on the same LUN.
#
# PR commands: hf-pr repeatedly takes away the access of a running load, and measures how long its commands take.

gate_rows="read-qd32x8|-r100
write-qd32x8|-r0"

# Loads that run while PR commands are measured: name | LUN | options. The first row has no load and shows the time of the commands
# alone, with their commit to the disk. In rows with r2t there are always writes that wait for their data.
pr_loads="idle|0|
write-4k-memory|0|-r0 -q32 -n8
write-64k-r2t-memory|0|-r0 -q16 -n8 -b64K --initial-r2t --no-immediate
write-64k-r2t-file|1|-r0 -q16 -n8 -b64K --initial-r2t --no-immediate
read-256k-memory|0|-r100 -q8 -n8 -b256K"

# Starts a daemon with a LUN in memory and one on a file, and writes both once.
pr_up() {		# pr_up DRIVER
	local l
	daemon_up pr "$1" $((port + 6)) "$holdfastd1" "
  - name: $iqn
    luns:
      - {lun: 0, name: pr, backend: memory, size: $size}
      - {lun: 1, name: pr-file, path: $work/pr.img, size: 256M}" || return 1
	args[pr]="-p $((port + 6)) -t $iqn"
	for l in 0 1; do
		timeout 120 $pin_generator "$tools/hf-bench" ${args[pr]} -l $l -F -b 1M -q 8 -T 100 >/dev/null || fail "pr: fill"
	done
}

gate() {		# gate REPEAT JSON
	local i k n load row opts
	# Change the order each time, so that periodic work of the machine does not always hit the same state.
	local counts=(0 1 9 256)
	: >"$work/results"
	for ((i = 0; i < $1; i++)); do
		while IFS='|' read -r row opts; do
			for ((k = 0; k < ${#counts[@]}; k++)); do
				n=${counts[(k + i) % ${#counts[@]}]}
				load=
				[ $n -gt 1 ] && load=8
				"$tools/hf-pr" ${args[pr]} set $n $load || { fail "gate: $n registrants"; continue; }
				if one gate-$row pr -q32 -n8 $opts --label gate-$row/registrants-$n; then pass; else fail "gate: $row, $n"; fi
			done
		done <<<"$gate_rows"
	done
	"$tools/hf-pr" ${args[pr]} set 0 || fail "gate: the registrations could not be removed"
	awk -v json="$2" -v base=registrants-0 -f "$top/tests/bench/table.awk" "$work/results"
}

pr_commands() {		# pr_commands ROUNDS: appends results to $work/commands
	local row lun opts load
	: >"$work/commands"
	while IFS='|' read -r row lun opts; do
		load=
		if [ -n "$opts" ]; then
			$pin_generator "$tools/hf-bench" ${args[pr]} --label $row -l $lun $opts --fenced -T 1000 >"$work/load" &
			load=$!
			sleep 0.7
		fi
		if ! timeout 120 $pin_generator $first "$tools/hf-pr" ${args[pr]} -l $lun --label $row rounds $1 8 >>"$work/commands"; then
			fail "pr: commands beside $row"
		fi
		[ -n "$load" ] || continue
		kill $load
		wait $load || fail "pr: the load $row failed"
		cat "$work/load" >>"$work/commands"
	done <<<"$pr_loads"
}

# Prints the table and reports its figures. With too few aborted writes in the rows with r2t the latencies mean nothing.
commands_judge() {
	if awk -v json="$1" -v figures="${HF_FIGURES:-/dev/null}" -f "$top/tests/bench/pr.awk" "$work/commands"; then
		pass
	else
		fail "no PR command was measured"
	fi
}

pr() {
	local d=${BENCH_DRIVERS:-io_uring}
	pr_up "${d%% *}" || return
	echo "The gate's cost (1st: no registrant)"
	gate $repeat "$work/gate.json"
	echo
	pr_commands 400
	commands_judge "$work/commands.json"
	printf '{"driver": "%s", "gate":\n%s,\n"commands":\n%s}\n' ${d%% *} "$(<"$work/gate.json")" "$(<"$work/commands.json")" >"$B/pr.json"
}

# The cost of the gate must not grow with the number of registrants. The aim of 1.4 is far below the cost of a search through 256
# registrants. The load uses only 1 MiB, which stays in the cache, because the speed of memory depends on other processes.
pr_check() {
	local gate_rows="read-qd32x8|-r100 -R1M
write-qd32x8|-r0 -R1M"
	pr_up epoll || return
	seconds=0.3
	gate 5 "$work/gate.json"
	awk -v aim=1.4 -v states=8 -v figures="${HF_FIGURES:-/dev/null}" -f "$top/tests/bench/gate.awk" "$work/results" ||
		fail "the cost of the gate was not measured for each number of registrants"
	sync -f "$work"
	pr_commands 24
	commands_judge /dev/null
}
