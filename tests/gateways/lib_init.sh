# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Gateways that `holdfast init` has set up. Comes after lib.sh.
# shellcheck disable=SC2154,SC2034,SC2016 # variables of lib.sh, and code that `ok` runs

NEW=(--platform kvm --host "a=${IQN}:a" --disk vms=64M --prefix "${IQN}")

init() { # N CLUSTER OPTION...
	timeout 120 "${D}/holdfast" init --cluster "$2" --gateway "gw$1" --ceph-conf "${ceph_conf}" --network 127.0.0.1/8 \
		--port "${port[$1]}" --user "$(id -un)" --config "${D}/etc.$1/holdfast.yaml" --socket "${D}/$1.sock" \
		--state-dir "${D}/new.$1" --data-dir "${D}/data" "${@:3}" < /dev/null > "${out}" 2> "${err}"
}
launch() { # N
	healthy "$1" 1
	env "LD_PRELOAD=${lease_clock} ${asan}" "GW_NUMBER=$1" "${B}/holdfastd" --config "${D}/etc.$1/holdfast.yaml" 2>> "${D}/log.$1" &
	gw[$1]=$!
}
healthy_status() { soon admin "$1" status --check; }

# A host that writes to LUN 0 over gateways 1 and 2. It needs faults.sh.
PATHS=${port[1]},${port[2]}
writer_start() {
	rm -f "${D}/ledger"
	: > "${D}/host"
	LD_PRELOAD=${lease_clock} "${G}/host" run "${PATHS}" "${T}/0" "${D}/ledger" through,fua,flush 3 3600 \
		> "${D}/host" 2> "${D}/host.err" &
	host=$!
	ok "a host writes" host_says again 0
}
still_writes() { mark && writes_again; }
writer_end() {
	kill "${host}" 2> /dev/null
	ok "the host saw no error" eval 'wait "${host}" || ! cp "${D}/host.err" "${out}"'
	host=''
	ok "no acknowledged write is lost" \
		eval 'LD_PRELOAD=${lease_clock} "${G}/host" check "${PATHS}" "${T}/0" "${D}/ledger" > "${out}" 2> "${err}"'
}
