#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The plugin for Proxmox VE with two gateways. The only one that its settings name is killed during the life cycle of disks.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-multipath.sh"
. "$HF_DIR/lib-gateways.sh"
. "$HF_DIR/lib-proxmox.sh"
hf_begin proxmox-gateways
HF_API=3261

second_clone_has_begun() {
	[ "$(cat "$HF_RUN"/target.api?.log | grep -c 'event=api_begin .*/snapshots/s1/clones/')" -ge 2 ]
}

disk 0 foreign 1M
ceph_start
nodes_boot
gateways_start
gateway 1 cluster convert >/dev/null
for n in 1 2; do
	api_start api$n "$HF_RUN/gw$n.yaml"
done
token=$(gateway 1 token create pve target=disk pool=rbd)
node a "pvesm add holdfast vms --server $HF_ADDR --fingerprint $(fingerprint "$HF_RUN/target.api1.log") --holdfast-token $token
	sessions_up 2"

begin=$(now_ms)
rounds_start 3 outage
round_begun 1
move vms.vm-900-disk-0 1
round_begun 2
hf_wait second_clone_has_begun || fail "the second round makes no clone"
say "gateway 1 is killed while it serves an open disk and makes a clone"
gateway_kill 1
hf_proc_kill "$HF_RUN/procs/api1"
round_begun 3
guest_wait a
timed "three rounds" $(($(now_ms) - begin)) 90000

node a 'pvesm status'
expect "the LUNs" "$(holdfast --json lun list | jq -r '.luns[].name')" foreign
expect "the images" "$(in_net rbd -c "$HF_CEPH/ceph.conf" ls)" foreign
expect "stale numbers" "$(holdfast --json initiator forget --dry-run disk "$(iqn a)" | jq .count)" 0
gateway_stop 2
say "done"
