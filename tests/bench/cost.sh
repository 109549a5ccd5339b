# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Part of run.sh: counts what one I/O costs and compares it with baseline.json. On a shared machine times vary, but counters repeat.
#
#	instructions	of the reactor in user space, counted by callgrind, with the epoll driver (valgrind hardly supports io_uring)
#	calls-DRIVER	system calls, counted by strace, with each driver
#	copied		bytes that the daemon copies itself in pieces of 256 bytes or more (copies.c)
#
# Each row runs once before it counts, so that pools and pages are there. With more than one command in flight, all counts
# depend on how much the target finds in its socket at a time, and so on the machine's load. System calls always do. `check` reports
# these as figures, and judges the rest.

# name | figures that are steady enough to compare | LUN | registrants | commands | options
cost_rows="read-4k-qd1|instructions copied calls-epoll calls-io_uring|0|0|2000|-r100
write-4k-qd1|instructions copied calls-epoll calls-io_uring|0|0|2000|-r0
read-4k-qd32x8|instructions copied calls-epoll calls-io_uring|0|0|20000|-r100 -q32 -n8
write-4k-qd32x8|instructions copied calls-epoll calls-io_uring|0|0|20000|-r0 -q32 -n8
read-4k-qd1-256-registrants|instructions|0|256|2000|-r100
write-4k-qd1-256-registrants|instructions|0|256|2000|-r0
read-256k-qd8|instructions copied|0|0|400|-r100 -q8 -b256K -s
read-256k-qd32x8|copied|0|0|4000|-r100 -q32 -n8 -b256K
write-256k-qd8|instructions|0|0|400|-r0 -q8 -b256K -s
read-4k-file-qd32|instructions copied calls-epoll|1|0|10000|-r100 -q32"
cost_baseline=$top/tests/bench/baseline.json

cost_luns() {		# cost_luns NAME
	cat <<-END
		  - name: $iqn
		    luns:
		      - {lun: 0, name: memory, backend: memory, size: 64M, snapshots: {reserve: 0}}
		      - {lun: 1, name: file, path: $work/cost-$1.img, size: 64M, direct: off}
		      - {lun: 2, name: direct, path: $work/cost-$1-direct.img, size: 1M, direct: on}
		      - {lun: 3, name: nothing, backend: 'null', size: 4T, filters: 'delay:min_us=1,max_us=1'}
	END
}

# cost_up NAME DRIVER PORT RUNNER...: starts a daemon under the command RUNNER
cost_up() {
	local name=$1 driver=$2 listen=$3 l
	shift 3
	pin_target="$pin_target $*" BENCH_CONFIG="${BENCH_CONFIG:-}
$(poll_off)" daemon_up $name $driver $listen "$holdfastd1" "$(cost_luns $name)" || return 1
	args[$name]="-p $listen -t $iqn"
	for l in 0 1; do
		timeout 120 $pin_generator "$tools/hf-bench" ${args[$name]} -l $l -F -b 256K -q 8 -T 100 >/dev/null || fail "$name: fill"
	done
}

load_counted() {	# load_counted NAME LUN COMMANDS OPTIONS
	local name=$1 lun=$2 n=$3
	shift 3
	timeout 60 $pin_generator "$tools/hf-bench" ${args[$name]} -l $lun -c $n -T 50 "$@" >/dev/null || fail "cost: $* on $name"
}

cost_registrants() {	# cost_registrants NAME N
	"$tools/hf-pr" ${args[$1]} set $2 $([ $2 = 0 ] || echo 8) || fail "cost: $2 registrants"
}

# The counters. Each one runs the load and prints its figure per I/O.
count_instructions() {	# NAME LUN COMMANDS OPTIONS
	rm -f "$work"/callgrind.*
	callgrind_control -z ${pid[$1]} >/dev/null 2>&1
	load_counted "$@"
	callgrind_control -d ${pid[$1]} >/dev/null 2>&1
	awk -v n=$3 '/^(summary|totals):/ { ir = $2 } END { if (ir) printf "%.1f\n", ir / n }' "$work"/callgrind.* 2>/dev/null
}

count_calls() {
	local s i
	rm -f "$work/strace"
	strace -f -c -o "$work/strace" -p ${pid[$1]} 2>"$work/strace.err" &
	s=$!
	for ((i = 0; i < start_patience; i++)); do
		grep -qs attached "$work/strace.err" && break
		sleep 0.05
	done
	load_counted "$@"
	kill -INT $s
	wait $s 2>/dev/null
	# Count only the calls that belong to I/O, not those of the login.
	awk -v n=$3 '$NF ~ /^(io_uring_enter|epoll_p?wait2?|(p?read|p?write)(v|v2|64)?|recv(from|msg)|send(to|msg)|futex|io_submit|io_getevents|getrusage|mprotect|brk|m(un)?map|madvise)$/ { all += $4 }
		END { if (NR) printf "%.4f\n", all / n }' "$work/strace"
}

copied_now() { od -An -td8 -N8 "$work/copies-$1" | tr -d ' '; }

count_copied() {
	local before
	before=$(copied_now $1)
	load_counted "$@"
	awk -v n=$3 -v d=$(($(copied_now $1) - before)) 'BEGIN { printf "%.1f\n", d / n }'
}

# Instruction counts depend on the compiler, the C library and the processor, because the C library copies with the widest registers
# that it finds. They are compared only if these are the same. Under valgrind, programs see one and the same processor on each machine
# with AVX2 (`valgrind /lib64/ld-linux-x86-64.so.2 --list-diagnostics`), so nothing else of the processor matters.
cost_toolchain() {
	local have=
	! grep -qw avx2 /proc/cpuinfo || have=" avx2"
	echo "$(readelf -p .comment "$holdfastd1" | sed -n 's/^ *\[.*\] *//p' | head -1), $(getconf GNU_LIBC_VERSION), $(uname -m)$have"
}

# cost_judge ROW WHAT FIGURE: prints "ok", "new", "better" or "worse", and the figure in the baseline
cost_judge() {
	awk -v row="$1" -v what="$2" -v x="$3" '
		BEGIN { eps = what == "instructions" ? 10 : what == "copied" ? 16 : 0.01 }
		index($0, "\"row\": \"" row "\"") && index($0, "\"what\": \"" what "\"") {
			match($0, /"per_io": [0-9.]+/)
			base = substr($0, RSTART + 10, RLENGTH - 10) + 0
			found = 1
		}
		END {
			if (!found)
				print "new -"
			else if (x > base * 1.03 && x - base > eps)
				print "worse " base
			else if (x < base * 0.97 && base - x > eps)
				print "better " base
			else
				print "ok " base
		}' "$cost_baseline" 2>/dev/null || echo "new -"	# there is no baseline
}

# Measures a figure. Prints a line for the table and appends one for the JSON.
cost_figure() {		# cost_figure WHAT ROW COUNTER NAME LUN COMMANDS OPTIONS
	local what=$1 row=$2 x verdict base
	shift 2
	x=$("$@")
	[ -n "$x" ] || { fail "cost: $row: no $what"; return; }
	read -r verdict base <<<"$(cost_judge $row $what $x)"
	[ -n "$other_toolchain" ] && [ $what = instructions ] && verdict=unjudged
	printf '%-34s %-16s %12s %12s  %s\n' $row $what $x "$base" $verdict
	printf '{"row": "%s", "what": "%s", "per_io": %s}\n' $row $what $x >>"$work/cost"
	if [[ $what = calls-* && $verdict != new ]]; then
		figure "$row, system calls with ${what#calls-}" $x "per I/O" max "$(awk -v b=$base 'BEGIN { print (b > 1 / 3 ? b * 1.03 : b + 0.01) }')"
	elif [[ $row != *-qd1?(-*) && $verdict != new ]]; then
		figure "$row, $what" $x "per I/O" max "$(awk -v b=$base 'BEGIN { print (b > 500 ? b * 1.03 : b + 16) }')"
	elif [ $mode = check ] && [ $verdict = worse ]; then
		fail "cost: $row: $what per I/O: $x, baseline $base (at most 3 % more)"
		cost_bad=1
	elif [ $mode = check ] && [ $verdict = new ]; then
		fail "cost: $row: $what per I/O has no baseline (tests/bench/run.sh baseline)"
	else
		pass
	fi
}

# The reservation check must cost the same with 256 registrants as with none. This does not depend on the baseline.
gate_judge() {
	if awk -F'"' '{ x = $NF; gsub(/[^0-9.]/, "", x); ir[$4] = x }
		END {
			for (r in ir)
				if (r ~ /-256-registrants$/) {
					one = substr(r, 1, length(r) - 16)
					if (!ir[one] || ir[r] > ir[one] * 1.01 + 10)
						bad = 1
					n++
				}
			exit bad || n != 2
		}' "$work/cost"; then
		pass
	else
		fail "cost: the reservation check costs more instructions with 256 registrants than with none"
	fi
}

# A LUN that has a snapshot tracks its changed blocks. That may cost a write 3 % more. This does not depend on the baseline either.
tracking_judge() {	# tracking_judge NAME
	local cli=("${holdfastd1%/*}/holdfast" --socket "$work/$1/control.sock" snapshot) plain tracked verdict=ok
	plain=$(count_instructions $1 0 2000 -r0)
	# The bookmark that remains preserves no data.
	{ "${cli[@]}" create --temporary memory@base && "${cli[@]}" delete memory@base; } >/dev/null || { fail "cost: no snapshot"; return; }
	tracked=$(count_instructions $1 0 2000 -r0)
	if awk -v a="$plain" -v b="$tracked" 'BEGIN { exit !(a > 0 && b > 0 && b <= a * 1.03) }'; then
		pass
	else
		verdict=worse
		fail "cost: a write takes $tracked instructions with change tracking and $plain without (at most 3 % more)"
	fi
	printf '%-34s %-16s %12s %12s  %s\n' write-4k-qd1-change-tracking instructions "$tracked" "$plain" $verdict
}

# Writes in a queue of 8,192, against the same run's queue of 256: overlapping, and all to one block. The bound allows for a
# range lock for each write, but not for a walk through the queue. Without the delay of LUN 3, no write would stay in flight.
deep_judge() {		# deep_judge NAME
	local shallow row range factor=3 most x verdict
	shallow=$(count_instructions $1 3 8192 -r0 -b512 -q4 -n64)	# as many logins
	for row in "overlapping 1M" "one-block 512"; do
		read -r row range <<<"$row"
		most=$(awk -v a="$shallow" -v f=$factor 'BEGIN { print a * f }') verdict=ok
		x=$(count_instructions $1 3 8192 -r0 -b512 -q128 -n64 -R $range)
		if awk -v x="$x" -v most=$most 'BEGIN { exit !(x + 0 > 0 && x + 0 <= most) }'; then
			pass
		else
			verdict=worse
			fail "cost: a write at 128 x 64 ($row) takes $x instructions, and $shallow at 4 x 64 (at most $factor times as many)"
		fi
		printf '%-34s %-16s %12s %12s  %s\n' write-512-qd128x64-$row instructions "$x" $most $verdict
	done
}

# 32 direct reads that arrive together are submitted with few system calls. They are sent at once, so the load does not split them.
submissions_judge() {	# submissions_judge NAME
	local bursts=20 most=0.4 verdict=ok before after i x
	before=$(od -An -td8 -j8 "$work/copies-$1")
	for ((i = 0; i < bursts; i++)); do
		load_counted $1 2 32 -r100 -q32
	done
	after=$(od -An -td8 -j8 "$work/copies-$1")
	if x=$(awk -v d=$((after - before)) -v n=$((32 * bursts)) -v most=$most 'BEGIN { print d / n; exit !(d && d / n <= most) }'); then
		pass
	else
		verdict=worse
		fail "cost: $x system calls submit a direct read at queue depth 32 (expected above 0, and at most $most)"
	fi
	printf '%-34s %-16s %12s %12s  %s\n' read-4k-direct-qd32 submits-$1 $x $most $verdict
}

# cost_rows_do WHAT COUNTER NAME: measures this figure in all rows that have it
cost_rows_do() {
	local row what lun n regs opts
	cost_registrants $3 0
	while IFS='|' read -r row what lun regs n opts; do
		case " $what " in *" $1 "*) ;; *) continue ;; esac
		[ $regs = 0 ] || cost_registrants $3 $regs
		load_counted $3 $lun $((n / 4)) $opts
		case $1 in calls*) n=$((n * 2)) ;; esac
		cost_figure $1 $row $2 $3 $lun $n $opts
		[ $regs = 0 ] || cost_registrants $3 0
	done <<<"$cost_rows"
}

cost_down() {		# cost_down NAME
	server_end ${pid[$1]}
}

cost_measure() {
	local known d n=1
	cost_bad=0 other_toolchain=
	: >"$work/cost"
	known=$(sed -n 's/.*"toolchain": "\(.*\)".*/\1/p' "$cost_baseline" 2>/dev/null)
	printf '%-34s %-16s %12s %12s\n' row what "per I/O" baseline
	if [ "$known" != "$(cost_toolchain)" ]; then
		other_toolchain=yes
		[ $mode = check ] && skip "comparison of instructions: the baseline is for $known, but this machine has $(cost_toolchain)"
	fi
	# Under valgrind, the daemon would take any drive for a slow one.
	if ! command -v valgrind >/dev/null; then
		skip "instructions: no valgrind"
	elif HOLDFAST_NO_READ_CACHE=1 cost_up instructions epoll $((port + 1)) valgrind --tool=callgrind --toggle-collect=reactor_run --callgrind-out-file="$work/callgrind"; then
		cost_rows_do instructions count_instructions instructions
		gate_judge
		tracking_judge instructions
		deep_judge instructions
		cost_down instructions
	fi
	for d in epoll io_uring; do
		n=$((n + 1))
		truncate -s 16 "$work/copies-$d"
		cost_up $d $d $((port + n)) env LD_PRELOAD="$tools/copies.so" HF_COPIES="$work/copies-$d" || continue
		[ $d = epoll ] && cost_rows_do copied count_copied $d
		submissions_judge $d
		if ! command -v strace >/dev/null; then
			skip "system calls: no strace"
		elif ! strace -o /dev/null true 2>/dev/null; then
			skip "system calls: strace may not trace processes here"
		else
			cost_rows_do calls-$d count_calls $d
		fi
		cost_down $d
	done
}

cost_check() {
	cost_measure
	[ $cost_bad = 0 ] && return
	cat <<-END
		One I/O costs more than in tests/bench/baseline.json. Find the reason with callgrind_annotate or tests/bench/run.sh syscalls.
		If the change is worth the cost, run tests/bench/run.sh baseline and commit the new figures with the change.
	END
}

cost_write() {
	cost_measure
	[ $failed = 0 ] || return
	awk -v toolchain="$(cost_toolchain)" '
		BEGIN { printf "[\n{\"toolchain\": \"%s\"}", toolchain }
		{ printf ",\n%s", $0 }
		END { print "\n]" }' "$work/cost" >"$cost_baseline"
	echo "written: $cost_baseline"
}
