# SPDX-License-Identifier: Apache-2.0
# Messages in the name of gateway 2 (forward.py). Source it after lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of cli_lib.sh and lib.sh

# forwarded ANSWER NUMBER BEAT KEY [UUID]. Gateway 2 numbers its own messages from 1.
forwarded() { python3 tests/mock/forward.py "${C}" "${@:2}" > "${out}" 2> "${err}" && [[ $(< "${out}") = "$1" ]]; }
# token_line BEAT [ID]: the table says that gateway 2 has $TOKEN since that heartbeat, and gateway 1 has read it.
token_line() {
	local id hash
	read -r _ id _ < "${C}/holdfast.hv@gw.gw2"
	read -r hash _ < <(printf %s "${TOKEN}" | sha256sum)
	printf '1 %s %s %s' "${2:-${id}}" "$1" "${hash}" > "${C}/holdfast.hv@key.gw2"
	rounds 1 2
}
export TOKEN=0123456789abcdef0123456789abcdef
# impersonate: freezes gateway 2, sets $beat to its last heartbeat, and gives it $TOKEN.
impersonate() {
	rounds 2 2 && gateway_freeze 2 && rounds 1 2 || return
	beat_of 2
	token_line "${beat}"
}
