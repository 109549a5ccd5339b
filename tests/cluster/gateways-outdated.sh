#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# outdated.sh on two gateways, with a host that has multipath: migrations and renames of the image, rollbacks, and failovers.
# shellcheck source=/dev/null disable=SC2016,SC2034,SC2154 # guests expand their commands; lib.sh has the variables
. "$(dirname "$0")/lib.sh"
. "${HF_DIR}/lib-multipath.sh"
. "${HF_DIR}/lib-gateways.sh"
. "${HF_DIR}/lib-outdated.sh"
hf_begin gateways-outdated

host_writes() { guest a 'wait_for test -b /dev/mapper/mpatha; dd if=/dev/urandom of=/dev/mapper/mpatha bs=4k count=1 oflag=direct conv=nocreat'; }
on_both() { gateway 1 "$@" && gateway 2 "$@"; }

bring_online() {
	on_both lun online shared >/dev/null
	hf_becomes owner shared >/dev/null
	gateway_paths a
}

fail_over() {
	local from
	from=$(owner shared)
	gateway_stop "${from}"
	hf_becomes owner_is shared $((3 - from))
	gateway_start "${from}"
	gateway_paths a
}

disk 1 shared 32M
ceph_start
multipath_boot_manual a
gateways_start
guest a "$(gateway_login)"
gateway_paths a
host_writes

say "the host writes after a migration, also at the next gateway"
on_both lun offline --force shared >/dev/null
in_net rbd -c "${HF_CEPH}/ceph.conf" migration prepare shared
holdfast cluster redefine shared
bring_online
host_writes
fail_over
host_writes
outdated_is "gateway 1" ""
outdated_is "gateway 2" ""
for step in execute commit; do
	in_net rbd -c "${HF_CEPH}/ceph.conf" --no-progress migration "${step}" shared
done

say "both gateways name the host after a rollback"
ask_gateway_of shared
holdfast snapshot create shared old
on_both lun offline --force shared >/dev/null
holdfast snapshot rollback --force --no-snapshot shared@old >/dev/null
bring_online
hf_becomes outdated_is "gateway 1" warning
hf_becomes outdated_is "gateway 2" warning
old_device_is_refused /dev/mapper/mpatha "${HF_PROBES[@]}"

say "a new login at the owner admits no path at the next gateway"
from=$(owner shared)
guest a "iscsiadm -m node -p 10.77.${from}.1:3260 --logout; path_login ${from}"
gateway_paths a
fail_over
old_device_is_refused /dev/mapper/mpatha "${HF_PROBES[@]}"

say "new devices write at both gateways"
guest a "NAA=$(holdfast --json lun list shared | jq_value -r '.luns[0].naa'); $(guide operate detach); $(guide operate attach)"
gateway_paths a
host_writes
fail_over
host_writes
outdated_is "gateway 1" ""
outdated_is "gateway 2" ""
say "done"
