#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What serving an image of Ceph costs: a LUN of `backend: rbd` beside fio, which uses librbd itself, on the same image and cluster
# (tests/rbd/ceph.sh), without a cache in both. They take turns, and the median of the ratios counts.
#
#	tests/bench/rbd.sh	B=build; BENCH_SECONDS=2: of each measurement; BENCH_ROUNDS=5
#
# The last line is "N passed, N failed, N skipped": at queue depth 32 Holdfast does at least 0.9 of the IOPS, at depth 1 it takes at
# most 1.2 of the time.
set -u
cd "$(dirname "$0")/../.." || exit 1
B=${B:-build} seconds=${BENCH_SECONDS:-2} rounds=${BENCH_ROUNDS:-5}
for tool in ceph-mon ceph-osd fio; do
	command -v $tool > /dev/null || { echo "SKIP bench rbd: no $tool"; echo "0 passed, 0 failed, 1 skipped"; exit 0; }
done
. tests/ports.sh
. tests/rbd/ceph.sh
ports_claim 2
D=$(mktemp -d /dev/shm/hf-bench-rbd.XXXXXX) || exit 1
daemon=
leave() {
	[ -z "$daemon" ] || kill -9 "$daemon"
	ceph_down
	rm -rf "$D"
}
trap leave EXIT
trap 'exit 1' INT TERM HUP
give_up() { echo "bench rbd: FAILED: $*"; echo "0 passed, 1 failed, 0 skipped"; exit 1; }

ceph_up "$D/ceph" "${ports[1]}" || give_up "no cluster"
export CEPH_CONF=$ceph_conf
printf '[client]\nrbd_cache = false\n' >> "$ceph_conf"
iqn=iqn.2026-11.com.example:bench
cat > "$D/conf.yaml" <<END
state_dir: $D/state
control: $D/control.sock
reactors: 1
portals: [{name: a, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $iqn
    luns: [{lun: 0, name: bench, backend: rbd, image: bench, user: holdfast, ceph_conf: $ceph_conf, size: 128M}]
END

serve() {
	rm -f "$D/log"
	"$B/holdfastd" --config "$D/conf.yaml" > "$D/log" 2>&1 &
	daemon=$!
	for _ in {1..200}; do
		grep -qs 'event=ready' "$D/log" && grep -q 'event=lun .*name=bench' "$D/log" && return
		sleep 0.05
	done
	give_up "the LUN is not served: $(tail -n 1 "$D/log")"
}
unserve() { kill "$daemon"; wait "$daemon"; daemon=; }

# Each prints IOPS and the median time in microseconds.
holdfast_does() { # READ% DEPTH
	"$B/tests/bench/hf-bench" -p "${ports[0]}" -t $iqn -r "$1" -q "$2" -w 0.3 -T "$seconds" |
		sed -n 's/.* iops=\([0-9]*\) .* p50=\([0-9]*\).*/\1 \2/p'
}
fio_does() {
	local rw=randread
	[ "$1" = 100 ] || rw=randwrite
	fio --name=a --ioengine=rbd --clientname=holdfast --pool=rbd --rbdname=bench --rw=$rw --bs=4k --iodepth="$2" --norandommap \
		--time_based --ramp_time=300ms --runtime="$(awk "BEGIN { print $seconds * 1000 }")ms" --output-format=json 2> /dev/null |
		sed -n '/^{/,$p' | jq -r --arg k "${rw#rand}" '.jobs[0][$k] | "\(.iops | floor) \(.clat_ns.percentile["50.000000"] / 1000 | floor)"'
}

serve
"$B/tests/bench/hf-bench" -p "${ports[0]}" -t $iqn -F -b 1M > /dev/null || give_up "the image cannot be filled"
unserve
rows="100 32,0 32,100 1,0 1"
for ((i = 0; i < rounds; i++)); do
	while read -r -d , what; do
		# shellcheck disable=SC2086
		echo "$what $(fio_does $what) $(serve > /dev/null; holdfast_does $what; unserve)"
	done <<< "$rows,"
done > "$D/results"
# The two measurements of a pair are next to each other in time, so a busy machine slows both.
awk -v rows="$rows" '
function median(list,  v, n, i, j, t) {
	n = split(list, v, " ")
	for (i = 2; i <= n; i++)
		for (j = i; j > 1 && v[j - 1] + 0 > v[j] + 0; j--) { t = v[j]; v[j] = v[j - 1]; v[j - 1] = t }
	return v[int((n + 1) / 2)]
}
NF == 6 {
	at = ($2 == 32) ? 3 : 4
	row = $1 " " $2
	fio[row] = fio[row] " " $at
	holdfast[row] = holdfast[row] " " $(at + 2)
	if ($at) ratio[row] = ratio[row] " " $(at + 2) / $at
}
END {
	printf "%-12s %10s %10s %6s  %s\n", "4 KiB", "fio", "holdfast", "ratio", "expected"
	for (i = 1; i <= split(rows, r, ","); i++) {
		split(r[i], what, " ")
		deep = what[2] == 32
		is = median(ratio[r[i]])
		good = deep ? is >= 0.9 : is > 0 && is <= 1.2
		good ? passed++ : failed++
		printf "%-12s %7d %s %7d %s %6.2f  %s%s\n", (what[1] ? "read" : "write") "-qd" what[2], median(fio[r[i]]), deep ? "/s" : "us",
			median(holdfast[r[i]]), deep ? "/s" : "us", is, deep ? "at least 0.9" : "at most 1.2", good ? "" : ": FAILED"
	}
	printf "%d passed, %d failed, 0 skipped\n", passed, failed
	exit failed > 0
}' "$D/results"
