#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A gateway whose lease has expired starts no I/O and confirms none, also if no blocklist entry stops it.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

READ=28000000000000000100
STATUS=9e120000000000000000000000180000
sends() { echo "$*" >&"${NEXUS[1]}"; }
hears() { read -r -t 150 answer <&"${NEXUS[0]}" && [[ ${answer} =~ $1 ]]; }
# The same, and waits until the LUN is no longer called hung.
recovers() { hears "$1" && awaits 1 eval '! lun_is 1 hung'; }
is_answered() { read -r -t 0 <&"${NEXUS[0]}"; }
hung_or_answered() { is_answered || lun_is 1 hung; }
# The state `hung` says that the daemon has had 5 s to answer.
waits() { awaits 1 hung_or_answered && ! is_answered; }
has_old_data() { grep -qa '^old data' "${C}/image.data"; }
# Gateway 1 serves the LUN to session 0. Gateway 2 is in the table, and does nothing.
begin() {
	gateways_kill
	hosts_stop
	wait
	rm -rf "${C:?}"/* "${D}"/state.*
	ok "two gateways start" gateways_start
	[[ ${failed} = 0 ]] || result
	gateway_freeze 2
	hosts_start
	session 1 a
	asks 0 000000000000
	printf 'old data' 1<> "${C}/image.data"
}

begin
lease_expires
busy_again=0 ok "without a lease the allocation is not told" told busy ask 0 0 "${STATUS}"
sends write 0 0 512
ok "a write waits" waits
ok "and is not started" called 1 start -eq 0
rm "${C}/1.conf.stall"
ok "it ends well when the lease is renewed" recovers '^status 00$'
ok "and was carried out" eval '! has_old_data'

printf 'old data' 1<> "${C}/image.data"
touch "${C}/1.conf.hang"
sends write 0 0 512
ok "a write is started" awaits 1 called 1 start -eq 2
lease_expires
rm "${C}/1.conf.hang"
ok "its status waits" waits
rm "${C}/1.conf.stall"
ok "for the lease" recovers '^status 00$'

printf 'old data' 1<> "${C}/image.data"
rounds 1 2
touch "${C}/1.conf.hang"
sends ask 0 0 "${READ}"
ok "a read is started" awaits 1 called 1 start -eq 3
lease_expires
rm "${C}/1.conf.hang"
ok "its result waits" waits
rm "${C}/1.conf.stall"
ok "until the lease is renewed" recovers '^6f6c642064617461'

lease_expires
sends write 0 0 512
ok "another write waits" waits
ownership_lost
rm "${C}/1.conf.stall"
ok "and ends with BUSY when the LUN is lost" hears '^status 08$'
ok "without having changed the disk" has_old_data

begin
touch "${C}/1.conf.hang"
sends ask 0 0 "${READ}"
ok "a read is started at the owner" awaits 1 called 1 start -eq 1
lease_expires
ownership_lost
rm "${C}/1.conf.stall"
ok "which learns that it has lost the LUN" soon cluster_is 1 '.luns[0].gateway == "gw2"'
rm "${C}/1.conf.hang"
ok "the data that it has read is not sent" hears '^busy$'
result
