# SPDX-License-Identifier: Apache-2.0
# Reads the lines of hf-pr and of the loads. Prints a table in milliseconds and writes JSON to -v json=FILE. Appends
# lines as tests/figure.sh does to -v figures=FILE. Fails if there is no PR command.

{
	delete v
	for (i = 1; i <= NF; i++) {
		eq = index($i, "=")
		x = substr($i, eq + 1)
		v[substr($i, 1, eq - 1)] = x ~ /^[0-9.]+$/ ? x + 0 : x
	}
	load = v["label"]
}

!("command" in v) {
	printf "%-22s %-20s %d IOPS, %.0f MB/s; commands aborted %d, refused %d\n\n", load, "the load", v["iops"], v["mbs"], v["aborted"],
		v["shut_out"]
	if (load ~ /r2t/)
		printf "PR commands beside %s, aborted writes\t%d\twrites\tmin\t%d\n", load, v["aborted"], aborts >> figures
	json_line(sprintf("\"load\": \"%s\", \"iops\": %d, \"mbs\": %.1f, \"aborted\": %d, \"shut_out\": %d", load, v["iops"],
		v["mbs"], v["aborted"], v["shut_out"]))
	aborts = 0
	next
}

{
	if (!heads++)
		printf "%-22s %-20s %6s %9s %9s %9s  %s\n", "load", "PR command", "n", "p50 ms", "p99 ms", "max ms", "within 100 ms"
	printf "%-22s %-20s %6d %9.2f %9.2f %9.2f  %s\n", load, v["command"], v["n"], v["p50"] / 1e3, v["p99"] / 1e3, v["max"] / 1e3,
		v["max"] <= 1e5 ? "all" : v["p99"] <= 1e5 ? "all but " v["late"] : "NO, " v["late"] " took longer"
	if (v["command"] == "all") {
		printf "PR commands under load, p99 latency\t%g\tms\tmax\t300\n", v["p99"] / 1e3 >> figures
		printf "PR commands under load, maximum latency\t%g\tms\tmax\t2000\n", v["max"] / 1e3 >> figures
	}
	if (v["command"] == "PREEMPT_AND_ABORT")
		aborts = v["n"]
	lines++
	json_line(sprintf("\"load\": \"%s\", \"command\": \"%s\", \"n\": %d, \"p50_us\": %.1f, \"p99_us\": %.1f, \"max_us\": %.1f",
		load, v["command"], v["n"], v["p50"], v["p99"], v["max"]))
}

function json_line(s) {
	printf "%s  {%s}", json_n++ ? ",\n" : "[\n", s > json
}

END {
	print "\n]" > json
	exit !lines
}
