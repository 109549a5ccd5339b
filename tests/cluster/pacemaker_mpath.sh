#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cluster of docs/kvm-multipath.md over two fabrics: dm-multipath and fence_mpath. When the cluster's network is split, the
# active node has just lost its second fabric, and the other node its first. The active node still fences the other one on both
# paths, and it stays fenced when the fabrics are back. Then it is reset, joins, is unfenced on both paths, and writes.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pacemaker.sh"
hf_begin pacemaker_mpath
hf_linux_default 6.1
declare -A cluster_keys=([a]=a1 [b]=b1)
cluster_fabrics=(1 2)
vm1=/dev/mapper/vm1

cluster_serve --network 10.77.2.0/24
cluster_boot a
cluster_boot b
cluster_storage "a b"
for node in a b; do
	cluster_paths $node 6
done
say "the cluster is set up with the commands of the guide"
guest a 'mkfs.ext4 -q /dev/mapper/images'
cluster_form "$(guide kvm-multipath fencing_mpath)"
guest a "$(guide kvm-pacemaker resources | sed 's,/dev/disk/by-id/wwn-0x${images:?},/dev/mapper/images,')"
vm_start

say "$on runs the machine and loses its second fabric, $off the first; the cluster network is split; both write"
fence_writers $off $on $vm1 2 2 30
path_cut $on 2
path_cut $off 1
path_cut $off 3
is_fenced $off "split cluster"
fence_mark $on $vm1
fencing_refused
path_mend $on 2
path_mend $off 1
say "the fabrics work again"
for node in a b; do
	cluster_paths $node 6
done
fence_check $off $on $vm1 20000
keys_are $off
vm_wrote $on $on "split cluster" 20000
story_after_split fence_mpath "2 registrations"
say "$off notices that it was fenced and resets itself; the network is repaired"
watchdog_spares $on
watchdog $off
path_mend $off 3
cluster_boot $off
cluster_storage $off
cluster_paths $off 6
cluster_install $off
keys_are -
say "$off is back, and unfenced"
writes_again $off
mon $off 'Online: \[ a b \]'
server_stop
say "done"
