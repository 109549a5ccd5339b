# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Gateways that `holdfast init` has set up. Comes after lib.sh.
# shellcheck disable=SC2154,SC2034 # variables of lib.sh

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
