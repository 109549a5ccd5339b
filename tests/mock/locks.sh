#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A client that has taken an image's lock during a move, a failover or a restart is asked for it. Any other keeps it.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

image=${C}/image.data
command_starts() { printf %s "$1" > "${image}@command"; } # ADDRESS
command_locks() { command_starts "$1" && cp "${image}@command" "${image}@lock"; }
command_ends() { rm -f "${image}@command" "${image}@lock"; }
asked() { gateway_logs "$1" "event=lun_lock_returned .*client=$2 "; } # N ADDRESS
# waits N ADDRESS: gateway N has tried twice more, and that client still has the lock.
waits() {
	local tries
	gateway_logs "$1" "event=lun_waiting .*another client, $2:" || return
	tries=$(grep -c '^get_owners ' "${C}/$1.conf.calls")
	awaits "$1" called "$1" get_owners -ge $((tries + 2)) && [[ $(< "${image}@lock") = "$2" ]]
}
# rejoins N: a gateway that was killed starts, and has no heartbeat for tick() until its old one has expired.
rejoins() {
	local pid status
	gateway_start "$1"
	gateway_logs "$1" state=ready || return
	pid=${gateways[$1]} gateways[$1]=''
	ticks_until cluster_is "$1" '.state == "joined"'
	status=$?
	gateways[$1]=${pid}
	return "${status}"
}
not_fenced() { ! grep -qs "$1" "${C}/blocklist"; }
# moves_past ADDRESS FATE N: the LUN moves to gateway N, and a command with that fate has the lock in between.
moves_past() {
	rounds 1 2 && rounds 2 2 && command_starts "$1" && printf %s "$2" > "${image}@fate" || return
	on 1 cluster move data "gw$3"
	becomes "$3" ready && becomes $((3 - $3)) elsewhere && [[ ! -e ${image}@fate ]]
}

gateway_start 1 single
ok "a single server serves an image" becomes 1 ready
command_starts flatten/1
ok "it stops while a command runs" gateway_end 1 TERM
ok "which takes the lock" grep -q flatten/1 "${image}@lock"
gateway_start 1 single
ok "after the restart it is asked for it" asked 1 flatten/1
ok "and the LUN is served" becomes 1 ready
ok "the server stops again" gateway_end 1 TERM
sed -i "s/^[0-9]*/$((EPOCHSECONDS - 90))/" "${image}@holdfast_waiters"
gateway_start 1 single
ok "after more than a minute the client keeps the lock" waits 1 flatten/1
command_ends
ok "until it closes the image" becomes 1 ready
command_starts flatten/1
ok "the server stops once more" gateway_end 1 TERM
command_locks machine/1
gateway_start 1 single
ok "a client that came after the stop keeps the lock" waits 1 machine/1
ok "the server stops for good" gateway_end 1 TERM
command_ends

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
command_starts flatten/2
on 1 cluster move data gw2
ok "after a move the command is asked for the lock" asked 2 flatten/2
ok "and the LUN is served" becomes 2 ready
ok "its old owner stands by" becomes 1 elsewhere
ok "a command ends when it is asked for the lock" moves_past '[flatten/4]' closes 1
ok "and is not fenced" not_fenced flatten/4
ok "one ends just before that" moves_past '[flatten/5]' 'closes early' 2
ok "nor is that one" not_fenced flatten/5
ok "a command dies with the lock" moves_past '[frozen/1]' dies 1
ok "and is fenced" grep -q frozen/1 "${C}/blocklist"
ok "another one dies during the move back" moves_past '[frozen/2]' dies 2
command_starts flatten/2
rounds 2 2 && rounds 1 2
gateway_end 2 KILL
command_locks flatten/3
ok "a command that was faster than a failover is asked, too" ticks_until lun_is 1 ready
ok "which is logged" asked 1 flatten/3
ok "no command was fenced" not_fenced 'flatten/[23]'

on 1 lun offline data
command_locks machine/2
on 1 lun online data
ok "a client that came while the LUN was offline keeps the lock" waits 1 machine/2
ok "the other gateway is back" rejoins 2
rounds 1 2 && rounds 2 2
ok "the waiting gateway stops" gateway_end 1 TERM
ok "the next one waits, too" waits 2 machine/2
command_ends
ok "until the image is free" becomes 2 ready

rounds 2 2
gateway_end 2 KILL
command_locks machine/3
ok "a gateway starts after all were down" rejoins 1
ok "it takes the LUN" ticks_until grep -q event=seat_taken "${D}/log.1"
ok "and leaves the lock to a client that came meanwhile" waits 1 machine/3
ok "which is not fenced" not_fenced machine/3

command_ends
ok "the image is free again" becomes 1 ready
ok "the other gateway is back again" rejoins 2
ok "and stands by" becomes 2 elsewhere
rounds 2 2
gateway_end 1 KILL
sed -i 's/[^ ]* gw1$/rbd\/other gw1/' "${image}@holdfast_holder"
command_locks machine/4
ok "it takes the LUN after a crash" ticks_until grep -q event=seat_taken "${D}/log.2"
ok "but asks nobody if the image's last holder was another cluster" waits 2 machine/4
ok "the gateway stops" gateway_end 2 TERM
result
