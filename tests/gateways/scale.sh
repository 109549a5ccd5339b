#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Measures how long a change of the shared configuration takes with 4 gateways and LUNS (1,000) LUNs. A command ends when all gateways
# have applied its change.
#
#	tests/gateways/scale.sh [BUILD]
# shellcheck disable=SC2154,SC2317,SC2034 # variables of lib.sh, and code that `ok` runs
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
# shellcheck source=/dev/null
. tests/gateways/lib.sh
# shellcheck source=/dev/null
. tests/gateways/lib_init.sh

LUNS=${LUNS:-1000} ROUNDS=9
port[4]=${ports[1]}

serves_luns() { sleep 1 && answers 1 "[.luns[] | select(.served)] | length >= $1" cluster status; } # COUNT

# measure NAME FUNCTION: calls it with a gateway and the number of the round.
measure() {
	local round begun times=()
	for ((round = 0; round < ROUNDS; round++)); do
		begun=$(now_ms)
		ok "$1" "$2" $((round % 4 + 1)) "${round}"
		times+=($(($(now_ms) - begun)))
	done
	mapfile -t times < <(printf '%s\n' "${times[@]}" | sort -n)
	report "$1, 4 gateways, ${LUNS} LUNs, median" "${times[ROUNDS / 2]}" ms 1000
	report "$1, 4 gateways, ${LUNS} LUNs, slowest" "${times[-1]}" ms 1000
}
add_host() { admin "$1" host add "h$2" "initiators=${IQN}:h$2" group=cluster --generate; }
add_lun() { admin "$1" lun add data "new$2" pool=rbd "image=new$2" size=4M; }

for ((n = 1; n < LUNS; n++)); do NEW+=(--disk "d${n}=4M"); done
ok "the cluster is created" init 1 scale "${NEW[@]}" --pool rbd
for n in 2 3 4; do ok "gateway ${n} joins" init "${n}" scale; done
for n in 1 2 3 4; do launch "${n}"; done
for ((n = 100; n < LUNS; n += 100)); do ok "${n} images are created" soon serves_luns "${n}"; done
ok "all LUNs are served" soon serves_luns "${LUNS}"
for n in 1 2 3 4; do ok "gateway ${n} is healthy" healthy_status "${n}"; done
[[ ${failed} = 0 ]] || result
measure "host add" add_host
measure "lun add" add_lun
ok "the new LUNs are served" soon serves_luns $((LUNS + ROUNDS))
result
