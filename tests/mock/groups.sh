#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two gateways: the LUNs of a snapshot group or a backup job have one owner.
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced files; functions that ok() calls
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

edit() { sed -i "$2" "${D}/$1.yaml" && on "$1" reload; } # N SED
# add N NUMBER NAME [KEYS]
add() {
	edit "$1" "/^targets/s|]}]\$|, {lun: $2, name: $3, backend: rbd, ceph_conf: ${C}/$1.conf, user: holdfast, image: $3, size: 1M${4:-}}]}]|"
}
# served GATEWAY LUN...
served() {
	local lun
	for lun in "${@:2}"; do
		cluster_is 2 "any(.luns[]; .name == \"${lun}\" and .gateway == \"$1\" and .served and .to == null)" || return
	done
}
is_split() { cluster_is "$1" 'any(.warnings[]; .severity == "warning" and (.text | test("1 group of LUNs is split.* is on gateway gw")))'; }
is_quiet() { cluster_is 1 '.warnings == []' && cluster_is 2 '.warnings == []'; }
moves() { on 2 cluster move "$@" && rounds 1 2 && rounds 2 2; }
epochs() { cut -d ' ' -f 2 "${C}"/holdfast.hv@lun.*; }
group=', snapshots: {every: 52w, group: vm}'

lun_keys="size: 1M${group}"
ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
for _ in 1 2 3 4 5 6; do tick; done

ok "gateway 2 gets a second LUN of the group first" add 2 1 log "${group}"
ok "and serves it" ticks_until served gw2 log
ok "it warns of the split group" ticks_until is_split 2
on 2 cluster move data gw1
ok "the group cannot move to a gateway that lacks a member" grep -q "gw1 does not have LUN ${T}/log, which must move with" "${err}"
ok "gateway 1 gets that LUN" add 1 1 log "${group}"
together() { served gw1 data log || served gw2 data log; }
ok "the group comes together" ticks_until together
ok "a move of one member" moves log gw2
ok "moves both" served gw2 data log
ok "also back" moves data gw1
ok "both" served gw1 data log

for n in 1 2; do add "${n}" 2 index; done
ok "a third LUN is served" ticks_until cluster_is 2 '[.luns[].served] == [true, true, true]'
ok "it moves alone" moves index gw2
ok "without the group" served gw1 data log
for n in 1 2; do
	edit "${n}" "\$a backups: [{name: job, luns: [log, index], to: ${D}/copies, manual: on}]"
done
ok "a backup job joins it to the group, which stays where it is" ticks_until served gw1 data log index
ok "nobody warns" ticks_until is_quiet

on 1 cluster maintenance on
ok "maintenance moves all" soon served gw2 data log index
on 1 cluster maintenance off
ok "they move back" moves index gw1
gateway_end 1 KILL
ok "a failover moves all" ticks_until served gw2 data log index
before=$(epochs)
on 2 cluster forget gw1
gateway_run 1
ok "gateway 1 returns" soon cluster_is 2 '[.gateways[].state] == ["alive", "alive"]'
for _ in 1 2 3 4 5 6 7; do tick; done
ok "and nothing moves" test "$(epochs)" = "${before}"
result
