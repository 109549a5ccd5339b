# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Part of run.sh: shows where the CPU time of one I/O is spent. perf (Debian package linux-perf) takes 4,000 samples a second of CPU time.
# A sample in the kernel counts for the system call, one in the C library for the function that was called, and any other for the source
# file. The results are nanoseconds per I/O. They include polling, which makes up the rest of a core for SPDK.

profile_one() {		# profile_one ROW TARGET OPTIONS
	local row=$1 t=$2 record="perf record -q -B -N -e cpu-clock -F 4000 --call-graph fp -o $work/perf -p ${pid[$2]} --"
	shift 2
	: >"$work/results"
	pin_generator="$pin_generator $record" one $row $t "$@" || { fail "$row on $t"; return; }
	{
		nm -l --defined-only "$(readlink /proc/${pid[$t]}/exe)" | awk '$2 ~ /[tT]/ && NF > 3 { sub(/:[0-9]+$/, "", $4); sub(/.*\//, "", $4); print "F", $3, $4 }'
		perf script -i "$work/perf" -F ip,sym,dso 2>/dev/null
	} | awk -v row=$row -v target=$t -v us="$(sed 's/.* cpu=\([0-9.]*\).*/\1/' "$work/results")" '
		$1 == "F" { file[$2] = $3; next }
		NF == 0 {
			if (where != "") {
				n++
				count[where]++
			}
			where = ""
			kernel = 0
			next
		}
		where != "" { next }
		$2 ~ /^__(x64|arm64|se|do)_sys_/ { sub(/.*_sys_/, "kernel:", $2); where = $2; next }
		$NF ~ /kernel|\[unknown\]/ { kernel = 1; next }
		{
			sub(/^(__GI_|__libc_)*_*/, "", $2)
			where = kernel ? "kernel:other" : $2 in file ? file[$2] : $2
			user += !kernel
			sub(/_avx[a-z0-9_]*|_evex[a-z0-9_]*|_erms$/, "", where)
			sub(/_unaligned$/, "", where)
		}
		END {
			if (!n)
				exit
			for (w in count)
				printf "%s %s %s %.0f %.1f\n", row, target, w, count[w] / n * us * 1000, count[w] / n * 100
			printf "%s %s all-user-space %.0f %.1f\n", row, target, user / n * us * 1000, user / n * 100
			printf "%s %s all %.0f 100\n", row, target, us * 1000
		}' >>"$work/profile"
}

profile() {
	local row opts floor t
	if ! command -v perf >/dev/null; then
		skip "profile: no perf (Debian package linux-perf)"
		return
	fi
	: >"$work/profile"
	while IFS='|' read -r row opts floor; do
		case $row in $BENCH_ROWS) ;; *) continue ;; esac
		for t in $names; do
			[ $t = device ] || idle_in $row $floor $t || profile_one $row $t $opts
		done
	done <<<"$rows"
	awk -v least=${BENCH_LEAST:-0.5} '$5 >= least || $3 == "all"' "$work/profile" | sort -s -k1,1 -k2,2 -k4,4nr |
		awk '{ if (last != $1 $2) printf "\n%s, %s\n", $1, $2; last = $1 $2; printf "  %-28s %7d ns %5.1f %%\n", $3, $4, $5 }'
}
