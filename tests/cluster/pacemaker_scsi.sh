#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cluster of docs/kvm-pacemaker.md, which is run here block by block: Pacemaker, corosync, fence_scsi, a witness. Both nodes
# write to a raw disk, the active one also a journal on a file system. The cluster's network is split: the active node fences the
# other and goes on. The other is reset, joins, is unfenced, and writes. Then the active node hangs: the other fences it and takes
# over. When the first node continues, none of its pending writes reaches the disk. Each time Holdfast reports who fenced whom and
# why.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pacemaker.sh"
hf_begin pacemaker_scsi
hf_linux_default 6.1
declare -A cluster_keys=([a]=$(cluster_key a) [b]=$(cluster_key b))
cluster_fabrics=(1)

# back NODE: the node resets itself, joins, and writes.
back() {
	watchdog "$1"
	path_mend "$1" 3
	cluster_boot "$1"
	deliver "$1"
	guest "$1" "$(guide kvm-pacemaker names)"
	cluster_install "$1"
	keys_are -
	say "$1 is back, and unfenced"
	writes_again "$1"
	mon "$1" 'Online: \[ a b \]'
}

# If the node hung for 30 s, it has lost its session, too. So there are two possible reports.
story_of_takeover() {
	local took looks
	took="$off took this disk from $on at T, with PREEMPT AND ABORT; 1 registration removed.
$on had owned it for S"
	looks="This looks like Pacemaker with fence_scsi (sure)."
	(story_is quorum/0 "$took; its last session had ended S before.
Why: $on was disconnected.
$looks") 2>/dev/null || story_is quorum/0 "$took.
Why: $off fenced $on, which was logged in.
$looks"
}

cluster_serve
vm1=/dev/disk/by-id/wwn-0x$(holdfast --json lun list | jq_value -r '.luns[] | select(.name == "vm1") | .naa')
for node in a b; do
	cluster_boot $node
	deliver $node
done
guests "a b" "$(guide kvm-pacemaker names)"
say "the cluster is set up with the commands of the guide"
guest a "$(with_names "$(guide kvm-pacemaker format)")"
cluster_form "$(with_names "$(guide kvm-pacemaker fencing)")"
guest a "$(with_names "$(guide kvm-pacemaker resources)")"
vm_start
guest a "$(guide kvm-pacemaker status)"

say "$on runs the machine; the cluster network is split, and both write"
fence_writers $off $on $vm1 2 2 30
path_cut $off 3
is_fenced $off "split cluster"
fence_mark $on $vm1
fencing_refused
fence_check $off $on $vm1 5000
vm_wrote $on $on "split cluster" 10000
story_after_split fence_scsi "1 registration"
say "$off notices that it was fenced and resets itself; the network is repaired"
watchdog_spares $on
back $off

say "$on hangs: $off fences it and takes over"
fence_writers $on $off $vm1 2 2 30
freeze $on
is_fenced $on "hung host"
fence_mark $off $vm1
pacemaker_logs "Result of start operation for vm on $off: ok"
guest $off 'wait_for test -s /tmp/acked'
path_cut $on 3
thaw $on
say "$on continues"
fence_check $on $off $vm1 120000
vm_wrote $off "$on $off" "hung host" 120000
acked=$(guest_says $on 'cat /tmp/acked')
guest $off "grep -q '^$((acked)) $on ' /srv/images/journal"
story_of_takeover
server_says "$(guide kvm-pacemaker who)"
back $on
server_stop
say "done"
