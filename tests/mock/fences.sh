#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gateways keep the client of a gateway that has lost its LUN on the blocklist, for as long as that client may exist.
# shellcheck disable=SC2034,SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

lock=${C}/image.data@lock
blocklist_is() { flock "${C}" tee "${C}/blocklist" <<< "$1" > /dev/null; }
fenced() { grep -qsxF "$1" "${C}/blocklist"; } # ADDRESS
kept() { grep -qsF " $1 $2 " "${C}"/holdfast.hv@fence.*; } # ADDRESS GATEWAY
none_kept() { ! compgen -G "${C}/holdfast.hv@fence.*" > /dev/null; }

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
hosts_start
session 1 a
asks 0 000000000000
printf 'old data' 1<> "${C}/image.data"
client=$(< "${lock}")
touch "${C}/1.conf.hang"
tell write 0 0 512 '&'
ok "an owner whose write hangs loses the LUN" ticks_until lun_is 2 ready
ok "its fence is recorded" soon kept "${client}" gw1
blocklist_is ''
ok "a removed entry comes back" soon fenced "${client}"
ok "with a warning" soon grep -q 'level=warn event=fence_restored gateway=gw1 ' "${D}/log.1" "${D}/log.2"
rm "${C}/1.conf.hang"
ok "the old write is refused" gateway_logs 1 event=lun_fenced
ok "and has changed nothing" grep -qa '^old data' "${C}/image.data"
ok "the fence is dropped when its client is gone" soon none_kept
ok "the old owner stands by" becomes 1 elsewhere

moved=$(< "${lock}")
on 1 cluster move data gw1
ok "the LUN moves back" becomes 1 ready
ok "and the other gateway stands by" becomes 2 elsewhere
client=$(< "${lock}")
gateway_freeze 1
ok "a planned move fences nobody" eval "! fenced '${moved}'"
rm "${lock}"
blocklist_is "${client}"
ok "another client has broken the lock of a frozen owner" ticks_until lun_is 2 ready
ok "its fence is adopted" soon kept "${client}" gw1
ok "the client of the planned move is still not fenced" eval "! fenced '${moved}'"
line=$(compgen -G "${C}/holdfast.hv@fence.*")
flock "${C}" sed -i 's/[0-9]*$/1/' "${line}"
rounds 2 2
for _ in 1 2; do
	blocklist_is ''
	ok "the fence of a dead gateway is kept however old it is" soon fenced "${client}"
done
gateways[1]=${frozen} frozen=''
gateway_end 1 KILL
on 2 cluster forget gw1
ok "until that gateway is forgotten" soon none_kept

# Version 0.2.0 does not name its gateway in the image.
gateway_start 1
ok "the gateway is back" becomes 1 elsewhere
client=$(< "${lock}")
sed -i 's/ gw2$//' "${C}/image.data@holdfast_holder"
gateway_end 2 KILL
ok "it takes over from an older version" ticks_until lun_is 1 ready
ok "whose fence is kept" soon kept "${client}" -
flock "${C}" sed -i 's/[0-9]*$/1/' "${C}"/holdfast.hv@fence.*
ok "for a week" soon none_kept
ok "the gateway stops" gateway_end 1 TERM
result
