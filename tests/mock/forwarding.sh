#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Forwarded changes of reservations that arrive twice, late or without a valid token, or whose owner dies before it answers.
# shellcheck disable=SC2034,SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh
. tests/mock/lib-forward.sh

UNKNOWN_LU=00000000000000000000000000000001

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
hosts_start 2> "${D}/hosts"
session 1 a && session 2 a

# The owner dates only the last few heartbeats of another gateway, so these must stand still.
rounds 2 2 && gateway_freeze 2 && rounds 1 2 && beat_of 2
ok "a message with a wrong token is dropped" forwarded empty 999 "${beat}" 0x11
TOKEN='' ok "and so is one without a token" forwarded empty 999 "${beat}" 0x11
token_line "${beat}" 0123456789abcdef
ok "and one with the token of a former gateway of that name" forwarded empty 999 "${beat}" 0x11
token_line "${beat}"
ok "a change is executed" forwarded "status 00" 1001 "${beat}" 0x11
ok "and a second one" forwarded "status 00" 1002 "${beat}" 0x22
ok "a copy of the first gets its answer" forwarded "status 00" 1001 "${beat}" 0x11
ok "and is not executed" has_keys 0 0x22
ok "nor reported as refused when its LU is gone" forwarded empty 1001 "${beat}" 0x11 "${UNKNOWN_LU}"

ok "a change for a LU that is not served is refused" forwarded refused 1003 "${beat}" 0x33 "${UNKNOWN_LU}"
ok "and so is its copy when the LU is served" forwarded refused 1003 "${beat}" 0x33
ok "but not a retry after the next heartbeat" forwarded "status 00" 1003 $((beat + 1)) 0x33

tick && tick && tick
ok "a change that is 2.7 s old is refused" forwarded refused 1004 "${beat}" 0x44
ok "and not executed" has_keys 0 0x33

# Gateway 2 cannot know whether the owner has executed the change.
gateways[2]=${frozen}
kill -CONT "${frozen}"
rounds 2 2
asks 1 000000000000
messages=$(grep -c '^notify ' "${C}/2.conf.calls")
gateway_freeze 1
exec {from_hosts}<&"${NEXUS[0]}" # bash closes the original when nexus.py ends
echo register 1 0 0x55 >&"${NEXUS[1]}"
ok "a change is forwarded to an owner that hangs" awaits 2 called 2 notify -gt "${messages}"
ok "the standby takes over" ticks_until lun_is 2 ready
answer=''
read -r -t 150 answer <&"${from_hosts}"
ok "the host gets no status" test -z "${answer}"
ok "and loses its connection" grep -q 'closed the connection' "${D}/hosts"
ok "the new owner stops" gateway_end 2 TERM
result
