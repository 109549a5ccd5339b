#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The takeover check: what it finds, who is told, which moves it refuses, and when it runs.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

shows() { cluster_is 1 ".gateways[1].takeover_check | . and ($1)"; } # JQ: gateway 1 has this result of gateway 2
finds() { on 2 reload && awaits 1 shows "$1"; }
passes() { finds '.failing == 0 and .reason == null'; }
says() { on "$1" status --check; grep -q -- "$2" "${out}"; } # N PATTERN
refuses() { on 1 cluster "${@:2}"; [[ ${rc} = 1 ]] && grep -q -- "$1" "${err}"; } # PATTERN ARGUMENTS...
# The last check of gateway 2 has made these calls. Another thread connects now and then, to read the pool's space.
last_calls() { test "$(tail -n $# "${C}/2.conf.standby_calls" | xargs || true)" = "$*"; }
# add N: gateway N gets the LUNs a1 and a2 in the pool a, and b1 in the pool b.
add() {
	local name number=0 luns=''
	for name in a1 a2 b1; do
		luns+=", {lun: $((++number)), name: ${name}, backend: rbd, pool: ${name:0:1}, image: ${name}, size: 1M,"
		luns+=" ceph_conf: ${C}/$1.conf, user: holdfast}"
	done
	sed -i "/^targets/s|]}]\$|${luns}]}]|" "${D}/$1.yaml"
	on "$1" reload
}
stands_by() { on 2 --json lun list && json '.luns | length == 4 and all(.state == "elsewhere")'; }
# ticks COUNT: time passes, and then the standby thread has had its turn.
ticks() {
	local i
	for ((i = 0; i < $1; i++)); do tick; done
	rounds 2 5
}

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
ok "at first there is no result" cluster_is 1 '.gateways | all(.takeover_check == null)'
ok "the first check runs by itself" ticks_until cluster_is 1 '[.gateways[].takeover_check | .checked, .failing] == [1, 0, 1, 0]'
ok "it only opens the image" last_calls connect 'open data' shutdown
ok "and fences nobody" test ! -e "${C}/blocklist"
ok "all is well" says 2 '^HOLDFAST OK'

printf true > "${C}/image.data@rbd_cache"
ticks 12
ok "after a success it waits longer than 10 s" shows '.failing == 0'
ok "a reload repeats it, and it finds an option" finds '.failing == 1 and (.reason | test("^data: .*rbd_cache"))'
ok "that is critical on the gateway" says 2 '^HOLDFAST CRITICAL: this gateway could not take over LUN data: .*rbd_cache'
ok "and a warning on the other one" says 1 '^HOLDFAST WARNING: gateway gw2 could not take over LUN data'
ok "which names it at the LUN" cluster_is 1 '.luns[0].takeover_failing_on == ["gw2"]'
on 2 --json status
ok "status has the number for the metric" json '.cluster.takeover_failing == 1'
ok "the log has the LUN" gateway_logs 2 'event=takeover_check_failed lun=data .*rbd_cache'
ok "a move there is refused" refuses 'gateway gw2 could not open LUN .*/data .*rbd_cache' move data gw2
ok "and so is maintenance" refuses 'gateway gw2 could not open LUN .*/data' maintenance on
on 1 can-stop
ok "and a stop" grep -q '^no: gateway gw2 could not open LUN .*/data' "${out}"
ok "the LUN has stayed" cluster_is 1 '.luns[0] | .gateway == "gw1" and .served and .to == null'
rm "${C}/image.data@rbd_cache"
ok "a failed check is repeated by itself" ticks_until shows '.failing == 0'
ok "the log says when it passes" gateway_logs 2 event=takeover_check_passed

printf other > "${C}/key"
ok "it finds a key that Ceph refuses" finds '.failing == 1 and (.reason | test("has no key, or the wrong one"))'
rm "${C}/key"
touch "${C}/2.conf.readonly"
ok "a cluster pool that cannot be written" finds '.failing == 1 and (.reason | test("write to the pool"))'
mv "${C}/2.conf.readonly" "${C}/2.conf.weak"
ok "a missing permission to fence" finds '.failing == 1 and (.reason | test("fence others"))'
ok "which a planned move does not need" on 1 cluster move data gw2
ok "the LUN moves back" on 1 cluster move data gw1
mv "${C}/2.conf.weak" "${C}/2.conf.denied"
touch "${C}/image.data@data_pool"
ok "a data pool that cannot be written" finds '.failing == 1 and (.reason | test("which the image .* needs"))'
ok "--force tries the move all the same" refuses 'another one serves it again' move --force data gw2
rm "${C}/2.conf.denied" "${C}/image.data@data_pool"
mv "${C}/image.data" "${D}/aside"
truncate -s 1M "${C}/image.data"
ok "another image under the name" finds '.failing == 1 and (.reason | test("does not exist any more"))'
mv "${D}/aside" "${C}/image.data"
ok "all is well again" passes

for n in 1 2; do
	ok "gateway ${n} gets LUNs in two more pools" add "${n}"
	ok "gateway 1 serves them" ticks_until cluster_is 1 '.luns | length == 4 and all(.served and .gateway == "gw1")'
done
ok "gateway 2 stands by" awaits 2 stands_by
ok "it checks them" finds '.checked == 4 and .failing == 0'
touch "${C}/2.conf.late.a1"
ok "a pool that hangs is given up" finds '.checked == 4 and .failing == 2 and (.reason | test("^a1: .*do not answer"))'
ok "the other pools pass" cluster_is 1 '[.luns[] | select(.takeover_failing_on != []).name] | sort == ["a1", "a2"]'
ok "one client is enough for all" soon last_calls connect 'open b1' 'open data' shutdown
ok "a time-out refuses no move" on 1 cluster move a2 gw2

rm "${C}/2.conf.late.a1"
for n in 1 2; do
	sed -i "/^targets/s|]}]\$|, {lun: 4, name: own, backend: rbd, image: own, size: 1M, ceph_conf: ${C}/${n}.conf, user: second}]}]|" "${D}/${n}.yaml"
	ok "gateway ${n} gets a LUN with another user" on "${n}" reload
	ok "gateway 1 serves it" ticks_until cluster_is "${n}" 'any(.luns[]; .name == "own" and .served and .gateway == "gw1")'
done
touch "${C}/2.conf.unknown.second"
ok "which is checked as that user" finds '.checked == 5 and .failing == 1 and (.reason | test("^own: .*wrong one"))'

ok "the gateway stops" gateway_end 2 TERM
ok "and its result is gone" soon cluster_is 1 '[.warnings[].kind] == ["gateway_stopped"]'
ok "the other one stops" gateway_end 1 TERM
result
