#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# This machine's librados, which does not know keys of the type aes256k, with a new cluster whose programs are in ROOT: Holdfast names the
# cause, and the remedy of docs/ceph.md works. `run.sh unstable` runs it in namespaces, where ROOT has /dev, /proc and $TMPDIR.
#
#	tests/platforms/old_librados.sh BUILD ROOT
# shellcheck disable=SC2154,SC2317 # variables of the sourced files, and functions that `ok` runs
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
# shellcheck source=/dev/null
. tests/rbd/ceph.sh
trap 'ceph_down; cleanup' EXIT
ports_claim 3
touch "${out}" "${err}"

mkdir "${D}/bin"
classes=$(cd "$2" && echo usr/lib/*/rados-classes)
for tool in ceph ceph-authtool ceph-mon ceph-osd monmaptool rbd; do
	# shellcheck disable=SC2016 # the script's own
	printf '#!/bin/sh\nexec chroot "%s" env -C "%s" PATH=/usr/sbin:/usr/bin CEPH_ARGS=--osd_class_dir=/%s %s "$@"\n' \
		"$2" "${D}" "${classes}" "${tool}" > "${D}/bin/${tool}"
	chmod +x "${D}/bin/${tool}"
done
PATH=${D}/bin:${PATH}
ok "a new cluster" ceph_up "${D}/ceph" "${ports[2]}"
[[ ${failed} = 0 ]] || result
export CEPH_CONF=${ceph_conf}

keyring=${D}/ceph.client.holdfast.keyring
sed "s|keyring = .*|keyring = ${keyring}|" "${ceph_conf}" > "${D}/client.conf"
ceph="ceph_conf: ${D}/client.conf, user: holdfast, pool: rbd"
cat > "${D}/a.yaml" <<- END
	state_dir: ${D}/state
	control: ${S}
	portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
	cluster: {name: hv, gateway: gw1, ${ceph}}
	targets: [{name: "${IQN}:t", luns: [{lun: 0, name: data, backend: rbd, image: data, size: 8M, ${ceph}}]}]
END
check() {
	"${B}/holdfastd" --config "${D}/a.yaml" --check > "${out}" 2> "${err}"
	rc=$?
}
is_refused() { check && [[ ${rc} != 0 ]] && grep -qF "$1" "${err}"; }
is_accepted() { check && [[ ${rc} = 0 ]]; }
guide() { tests/commands/manual.py commands "$1" "$2" > "${D}/block" && env -C "${D}" sh -e "${D}/block" > "${out}" 2> "${err}"; }
health_has() { ceph health detail > "${out}" && grep -q "$1" "${out}"; }
is_ready() { hf --json lun list && json '.luns[0].state == "ready"'; }

ok "the user's key" ceph auth get client.holdfast -o "${keyring}"
ok "begins as the guide says" grep -q 'key = Ag' "${keyring}"
ok "Holdfast names its type" is_refused 'a key of the type aes256k'
ok "the old type is allowed" guide ceph allow-aes
ok "Ceph reports that" soon health_has AUTH_INSECURE_KEYS_CREATABLE
ok "the key is replaced" guide ceph aes-key
ok "the gateway may write and fence" is_accepted
ok "it starts" start "${D}/a.yaml"
ok "and opens the image" soon is_ready
ok "a host writes and reads" timeout 120 qemu-io -f raw -c 'write -P 0x5a 1M 1M' -c flush -c 'read -P 0x5a 1M 1M' \
	"iscsi://127.0.0.1:${ports[0]}/${IQN}:t/0"
ok "the usual rotation" guide gateway-maintenance rotate
ok "gives a key that this librados cannot read, as that guide warns" is_refused 'a key of the type aes256k'
ok "the key is replaced again" guide ceph aes-key
ok "the running gateway takes it" soon grep -q gateway_new_key "${D}/log"
result
