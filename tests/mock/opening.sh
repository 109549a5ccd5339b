#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An image in Ceph that cannot be opened at once: no monitor answers, it is locked or gone, or its saved state is later or lost.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

gateway_start 2 single
ok "a single server serves an image" becomes 2 ready
hosts_start
session 2 a
ok "a host registers there" does 00 register 0 0x11
ok "the server stops" gateway_end 2 TERM

touch "${C}/1.conf.down"
began=${EPOCHREALTIME/[.,]/}
gateway_start 1
ok "a gateway without Ceph keeps trying" awaits 1 called 1 connect -ge 4
# Its new LUN causes one try without a pause.
ok "at most once a second" test $((${EPOCHREALTIME/[.,]/} - began)) -ge 1900000
ok "and says why it serves nothing" gateway_logs 1 'event=gateway_alone.*no monitor answers'
rm "${C}/1.conf.down"
ok "without that server's state it refuses the image" gateway_logs 1 event=lun_failed
ok "and says where the reservations are" grep -q "they are in .*/state.2: 'holdfast cluster move data" "${D}/log.1"
cp "${D}"/state.2/*.state "${D}/state.1"
ok "with it the LUN is served" becomes 1 ready
[[ ${failed} = 0 ]] || result
session 1 a
ok "and has the registration" has_keys 1 0x11

gateway_start 2 single
ok "a single server waits for the gateway's lock" awaits 2 called 2 get_owners -ge 3
ok "with the image open" called 2 open -eq 1
ok "it stops" gateway_end 2 TERM
ok "the gateway still writes" does 00 write 1 512

ok "the gateway stops" gateway_end 1 TERM
state=("${C}"/*.state)
printf '%020d' 9000000000 > "${state[0]}@epoch"
gateway_start 1
ok "a LUN whose last owner had a clock that was ahead is served" becomes 1 ready
ok "with a later epoch" soon cluster_is 1 '.luns[0].epoch > 9000000000'
session 1 a
ok "and its registration" has_keys 2 0x11

ok "the gateway stops again" gateway_end 1 TERM
mv "${C}/image.data" "${C}/aside"
gateway_start 1
ok "an image that is gone is reported" gateway_logs 1 'event=lun_failed.*served before'
ok "and not replaced by an empty one" test ! -e "${C}/image.data"
mv "${C}/aside" "${C}/image.data"
ok "it is served when it is back" becomes 1 ready

gateway_start 2
ok "a second gateway stands by" becomes 2 elsewhere
ok "and the first one knows" rounds 2 2
rm "${state[0]}"
on 1 cluster move data gw2 &
ok "a LUN without its saved state is not served" gateway_logs 2 'event=lun_failed'
ok "it is passed on" gateway_logs 2 'event=seat_passed'
ok "after three tries" called 2 open -ge 3
ok "no empty state is made" test ! -e "${state[0]}"
result
