#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# ODX with gateways: a token is of use only on the gateway that made it, and only until its LUN moves.
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh
. tests/tools/odx.sh

url=('' "iscsi://127.0.0.1:${ports[0]}/${T}/0" "iscsi://127.0.0.1:${ports[1]}/${T}/0")
copied() { on "$1" --json lun list && json ".luns[0].copy.bytes == $2 * 1024"; } # N KIB
image_has() { cmp -i "0:$1" -n 64K "${D}/data" "${C}/image.data"; }             # OFFSET
move_to() { on "$1" cluster move data "gw$2" --force && becomes "$2" ready && becomes "$1" elsewhere; } # FROM TO

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
head -c 64K /dev/urandom | tee "${D}/data" | dd of="${C}/image.data" conv=notrunc status=none

ok "the owner makes a token" odx populate "${D}/token" "${url[1]}" 0 64K
ok "and copies" odx write "${D}/token" "${url[1]}" 64K 64K
ok "the data" image_has 64K
ok "and counts it" copied 1 64
odx write "${D}/token" "${url[2]}" 128K 64K
ok "the standby does not" says 1 "sense 2/04/0B"

ok "the LUN moves" move_to 1 2
odx write "${D}/token" "${url[2]}" 128K 64K
ok "the source is out of the new owner's reach" says 1 "WRITE USING TOKEN: sense 5/08/04"
ok "which copies with a token of its own" odx copy "${url[2]}" "${url[2]}" 0 256K 64K
ok "the data" image_has 256K
ok "and counts only that" copied 2 64

ok "the LUN moves back" move_to 2 1
odx write "${D}/token" "${url[1]}" 128K 64K
ok "the token is void, because its data may have changed" says 1 "WRITE USING TOKEN: sense 5/23/"
ok "a new token" odx populate "${D}/token" "${url[1]}" 0 64K
ok "and an upgrade, which closes the image" on 1 upgrade
odx write "${D}/token" "${url[1]}" 128K 64K
ok "that token is void, too" says 1 "WRITE USING TOKEN: sense 5/23/"
ok "no refused copy has written" cmp -i 0:128K -n 64K /dev/zero "${C}/image.data"
ok "gateway 2 stops" gateway_end 2 TERM
ok "gateway 1 stops" gateway_end 1 TERM
result
