#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the limits of LUNs and hosts delay is shown, and new limits hold without a restart.
#
#	tests/daemon/limits_live.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"
need jq

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts:
  - {name: slow, initiators: ["$IQN:slow"], bandwidth: 1M}
targets:
  - name: $IQN:t
    luns:
      - {lun: 0, name: disk, backend: memory, size: 16M, bandwidth: 1M, burst: 0}
      - {lun: 1, name: free, backend: memory, size: 16M}
END
ok "a server starts" start "$D/a.yaml"
hosts_start
# verifies SESSION LUN N: VERIFY(10) of 1 MiB so many times. It reads the disk and sends no data. All are sent at once, so that a limit
# delays some however slow the machine is. Sets $took, in ms.
verifies() {
	local began
	began=$(now_ms)
	told "good $3" ask_many "$1" "$2" 2f000000000000080000 "$3" && took=$(($(now_ms) - began))
}
# lun NAME FILTER: whether this holds of its JSON
lun() { hf --json lun list && json ".luns[] | select(.name == \"$1\") | $2"; }
# counter NAME PATH: prints it
counter() { hf --json lun list "$1" && jq_value ".luns[0].counters.$2" < "$out"; }

tell login "$IQN:t" "$IQN:fast"
tell login "$IQN:t" "$IQN:slow"
for s in 0:0 0:1 1:0 1:1; do tell ready ${s%:*} ${s#*:}; done
ok "a host uses the disk" verifies 0 0 3
ok "not faster than its limit" [ "$took" -ge 1500 ]
figure "3 MiB under a LUN's limit of 1 MiB/s" "$took" ms max 2500
ok "the limit of the LUN is shown" lun disk '.limits == {"iops": 0, "bandwidth": 1048576, "burst": 0}'
ok "and what it has delayed" lun disk '.counters.delayed_by_lun | (.commands | IN(1, 2)) and .us > 500000 and .refused == 0'
before=$(counter disk delayed_by_lun.us) began=$(now_ms)
verifies 0 0 1
ok "it reads behind a command that has used up the limit" tell ask 0 0 28000000000000000100
took=$(($(now_ms) - began + 1))
# The delays and the latency are different parts of that time.
ok "a delay is no latency of the disk" lun disk ".counters | .latency.read.count == 1 and
	.latency.read.sum_us + .delayed_by_lun.us - $before <= $took * 1000"
by_lun=$(counter disk delayed_by_lun.commands)
ok "a LUN without a limit delays nobody" verifies 0 1 3
ok "as is shown" lun free '.counters | .delayed_by_lun.commands == 0 and .delayed_by_host.commands == 0'
ok "the other host has a limit there, too" verifies 1 1 3
ok "which is its own" lun free '.counters | .delayed_by_lun.commands == 0 and (.delayed_by_host.commands | IN(1, 2))'
by_host=$(counter free delayed_by_host.commands)
hf --json session list
ok "and is shown with its session" json "[.sessions[].delayed.commands] == [$by_lun, $by_host]"

sed -i 's/bandwidth: 1M, burst: 0/iops: 50000/; s/, bandwidth: 1M}/}/' "$D/a.yaml"
sighup
ok "a reload takes other limits" lun disk '.limits == {"iops": 50000, "bandwidth": 0, "burst": 0}'
ok "the disk was not opened anew" lun disk '.counters.latency.read.count == 1'
ok "the host goes on" verifies 0 0 20
ok "so does the other" verifies 1 1 20
ok "nothing is delayed any more" lun disk ".counters.delayed_by_lun.commands == $by_lun"
ok "nor for the other host" lun free ".counters.delayed_by_host.commands == $by_host"

# A host that is logged in gets a name, and with it a limit.
sed -i "s/iops: 50000/iops: 60000/; s/^hosts:/&\n  - {name: late, initiators: [\"$IQN:fast\"], bandwidth: 1M}/" "$D/a.yaml"
sighup
ok "another reload limits a host" lun disk '.limits.iops == 60000 and .counters.delayed_by_host.commands == 0'
ok "which uses the disk" verifies 0 0 3
ok "and is delayed, though it logged in before" lun disk '.counters.delayed_by_host.commands | IN(1, 2)'
result
