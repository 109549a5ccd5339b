#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two gateways: commands over the standby path, and reservations through a move, a stop and a crash of the owner.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

nobody_fenced() { ! grep -qs "^\\[" "${C}/blocklist"; }

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
hosts_start
session 1 a && session 2 a && session 1 b && session 2 b

ok "a host writes over the owner" does 00 write 0 512
ok "and not over the standby path" does 02 write 1 512
ok "it registers over the standby path" does 00 register 1 0x11
ok "and reserves there" does 00 reserve 1 0x11 5
ok "the owner has the key" has_keys 0 0x11
ok "and tells the standby path of another host" has_keys 3 0x11
ok "that host cannot write" does 18 write 2 512
ok "nor reserve over the standby path" does 18 reserve 3 0x22 5
ok "it registers there" does 00 register 3 0x22
ok "and preempts the first host" does 00 preempt 3 0x22 0x11
ok "which is told so on its standby path" told 6/2a/05 ask 1 0 000000000000
ok "once" told 2/04/0b ask 1 0 000000000000
ok "a reset over the standby path" told "reset 0" reset 3 0
ok "reaches the sessions of the owner" told 6/29/03 ask 0 0 000000000000
session 2 b
ok "a new session of a nexus keeps its registration" does 00 reserve 4 0x22 5

ok "the standby gateway goes on" rounds 2 2
ok "with its first connection to Ceph" called 2 connect -eq 1

on 1 cluster move data gw2
ok "the LUN moves" becomes 2 ready
ok "its old owner stands by" becomes 1 elsewhere
ok "the registrant can write" does 00 write 4 512
ok "the preempted host cannot" does 18 write 1 512
ok "nobody was fenced for that" nobody_fenced
ok "the new owner has waited for the fences of others" called 2 osdmap -ge 1

# The clock stands still, so nobody takes this gateway for dead.
ok "the owner stops" gateway_end 2 TERM
ok "and hands the LUN over" becomes 1 ready
ok "with its reservation" does 18 write 0 512
ok "it stays a member" soon cluster_is 1 '[.gateways[].state] == ["alive", "stopped"]'

gateway_start 2
ok "it comes back" becomes 2 elsewhere
session 2 a && session 2 b
owner=${gateways[1]}
gateway_end 1 KILL
rounds 2 2 && tick && tick
ok "the LUN of a gateway that is silent for 1.8 s stays" lun_is 2 elsewhere
ok "later it is taken over" ticks_until lun_is 2 ready
ok "and its owner is fenced" grep -qF "[${owner}/" "${C}/blocklist"
ok "the registrant can write" does 00 write 6 512
ok "the preempted host cannot" does 18 write 5 512
ok "the last gateway stops" gateway_end 2 TERM
result
