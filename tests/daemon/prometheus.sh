#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A real Prometheus scrapes the daemon and evaluates the alert rules, and each query of the Grafana dashboard gets data from it.
#
#	tests/daemon/prometheus.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"
ports_claim 4
web=${ports[2]} prometheus=${ports[3]} server='' files=''
trap 'for p in $server $files; do kill "$p" 2> /dev/null; done; cleanup' EXIT
need prometheus promtool curl jq
rules=$PWD/conf/monitoring/holdfast.rules.yml board=conf/monitoring/grafana.json

run() { timeout 120 "$@" > "$out" 2> "$err"; rc=$?; return $rc; }
# query TEXT: $out is the answer. True: there is data, and not only NaN.
query() {
	run curl -fsS --data-urlencode "query=$1" "http://127.0.0.1:$prometheus/api/v1/query" &&
		jq_value '[.data.result[] | .value[1] | select(. != "NaN")] | length > 0' < "$out" > "$err"
}

# ---- files ---------------------------------------------------------------------------------------
ok "the rules are well formed" run promtool check rules "$rules"
ok "each alert fires when it should" run promtool test rules tests/daemon/prometheus_rules.yml tests/daemon/prometheus_days.yml
sed -n 's/.*alert: //p' "$rules" | while read -r alert; do
	ok "a test of $alert" grep -q "alertname=\"$alert\"" tests/daemon/prometheus_{rules,days}.yml
done

# ---- a cluster with load, and a disk that fails --------------------------------------------------
config "$D/c.yaml" "${ports[0]}" state "$S"
echo "metrics: {enabled: on, listen: \"127.0.0.1:$web\"}" >> "$D/c.yaml"
cat > "$D/prometheus.yml" << END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["$rules"]
scrape_configs:
  - job_name: holdfast
    static_configs: [{targets: ["127.0.0.1:$web"]}]
  - job_name: gateways
    metrics_path: /gateway.metrics
    static_configs: [{targets: ["127.0.0.1:${ports[1]}"]}]
  - job_name: gateway_luns
    metrics_path: /gateway_luns.metrics
    static_configs: [{targets: ["127.0.0.1:${ports[1]}"]}]
END
/usr/bin/python3 -m http.server -b 127.0.0.1 -d tests/daemon "${ports[1]}" > "$D/gateways.log" 2>&1 &
files=$!
ok "the daemon starts" start "$D/c.yaml"
prometheus --config.file="$D/prometheus.yml" --storage.tsdb.path="$D/tsdb" --web.listen-address="127.0.0.1:$prometheus" \
	> "$D/prometheus.log" 2>&1 &
server=$!
hosts_start
tell open $IQN:cluster1 $IQN:host 2
tell open $IQN:quorum $IQN:host 1
ok "Prometheus scrapes the daemon" soon query 'up{job="holdfast"} == 1'
hf snapshot create csv one
ok "a snapshot" shows '^created csv@one'
tell register 0 7 0x1
tell reserve 0 7 0x1 5
touch "$D/noflush"
tell sync 0 7
# Rates need I/O between two scrapes, so there is some each time that a query has no data yet.
with_load() {
	"$@" && return
	"$B/tests/bench/hf-bench" -p "${ports[0]}" -t $IQN:cluster1 -l 0 -R 1M -c 100 -T 120 -r50 > /dev/null
	tell write 2 0 512
	return 1
}

# ---- what an administrator sees ------------------------------------------------------------------
jq -r '.templating.list[] | select(.type == "query") | .definition' $board | while IFS='(), ' read -r _ series _; do
	ok "the dashboard's variables: $series" soon with_load query "${series%%\{*}"
done
jq -r '.. | .expr? // empty' $board | sed 's/\$__rate_interval/1m/g; s/\$[a-z]*/.*/g' > "$D/queries"
ok "the dashboard has queries" test "$(wc -l < "$D/queries")" -gt 20
while read -r q; do
	ok "data for the dashboard" soon with_load query "$q"
done < "$D/queries"
not_ready=$(jq -r '.panels[] | select(.title == "LUNs not ready").targets[0].expr' $board)
ok "the failed LUN is not ready, but those of a standby do not count" soon query "${not_ready//\$instance/.*} == 1"
evaluated() {
	run curl -sS "http://127.0.0.1:$prometheus/api/v1/rules"
	json '[.data.groups[].rules[].health] | length == '"$(grep -c 'alert: ' "$rules")"' and all(. == "ok")'
}
ok "Prometheus can evaluate all rules" soon evaluated
ok "the alert for the failed disk" soon query 'ALERTS{alertname="HoldfastProblem",kind="lun_failed",subject="dtc",alertstate="firing"}'
finish KILL
ok "and for the daemon that is gone" soon query 'ALERTS{alertname="HoldfastDown"}'
result
