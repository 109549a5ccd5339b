#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A host is fenced over the standby gateway while its write hangs at the owner. Then the owner hangs too, and the standby takes over.
# No host sees that block change.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

READ_BLOCK=28000000000000000100
reads_old_data() { asks "$1" "${READ_BLOCK}" && [[ ${answer} = 0101* ]]; }

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
hosts_start
session 1 a && session 2 b && session 1 c && session 2 c
ok "a host registers" does 00 register 0 0x11
ok "and writes" does 00 fill 0 0 512 1
ok "another one registers over the standby path" does 00 register 1 0x22
ok "and reserves" does 00 reserve 1 0x22 5

starts=$(grep -c '^start ' "${C}/1.conf.calls")
touch "${C}/1.conf.hang"
tell fill 0 0 0 512 9 '&'
ok "the next write hangs" awaits 1 called 1 start -gt "${starts}"
ok "the fence is answered meanwhile" does 00 preempt 1 0x22 0x11
ok "a third host sees it at the owner" has_keys 2 0x22
ok "and at the standby" has_keys 3 0x22
tell ask 2 0 "${READ_BLOCK}" '&'
ok "a later command passes its read of that block" has_keys 2 0x22
ok "which has not reached Ceph" called 1 start -eq $((starts + 1))

gateway_freeze 1
ok "the standby takes over" ticks_until lun_is 2 ready
ok "with the fence" has_keys 3 0x22
ok "the third host reads the old data" reads_old_data 3
rm "${C}/1.conf.hang"
gateways[1]=${frozen} frozen=''
kill -CONT "${gateways[1]}"
ok "the write reaches Ceph, which refuses it" awaits 1 grep -q event=lun_fenced "${D}/log.1"
ok "the old owner stands by" becomes 1 elsewhere
ok "the block has not changed" reads_old_data 3
hosts_stop
ok "the old owner stops" gateway_end 1 TERM
ok "as does the new one" gateway_end 2 TERM
result
