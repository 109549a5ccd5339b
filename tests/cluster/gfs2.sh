#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two nodes write a GFS2 volume. corosync detects lost nodes, and dlm_controld fences them with Debian's fence_scsi (dlm.conf; no
# Pacemaker). dlm does not release the locks of a lost node before an agent has fenced it; here the reservation on the volume
# itself does that. One node loses its power and returns. Later it only loses its network and keeps writing. Each time the other
# node fences it, replays its journal, goes on, and reads all data that was durable for it.
#
# Two problems are in GFS2 itself (Linux 6.1). First, its journal relies on barriers that the kernel no longer has: it sends a
# header with a flush in front but does not wait for the blocks before it. A node that dies in between can leave an inconsistent
# journal. With the mount option nobarrier it waits; then the LUN must not have a volatile cache, and this one has none. Second,
# fdatasync by several threads on a sparse file can return before the allocation of a block is in the journal. This also happens
# on User-Mode Linux's own disk without iSCSI. So the files here are not sparse.
. "$(dirname "$0")/lib.sh"
hf_begin gfs2
hf_linux_default 6.1
. "$HF_DIR/lib-clusterfs.sh"

# corosync notices a lost node after 4 s and needs about as long to form the new membership. dlm_controld and fence_scsi (Python,
# with a program for each command) take longer on a busy machine.
aim=40000

disk 1 shared 512M write_cache: off
target_start
begin() {
	guest_boot "$1"
	guest "$1" 'initiator_start; login 1; ln -s $(lun_dev $IQN 1) /dev/gfs2'
}
for n in a b; do
	begin $n
done
node a 'corosync_config; dlm_config /dev/gfs2
	mkfs.gfs2 -q -O -p lock_dlm -t hf:shared -j 2 -J 8 /dev/gfs2'
nodes "a b" dlm_start
# One after the other: a has journal 0, b journal 1.
node a 'mount -t gfs2 -o nobarrier /dev/gfs2 /shared'
node b 'mount -t gfs2 -o nobarrier /dev/gfs2 /shared'
holder=$(pr_show 1 | sed -n 's/^type 5 of //p')
pr_is 1 "type 5 of $holder" "a 1 a1" "b 1 b1"

# lose ROUND HOW WHAT: calls HOW, which takes a out of the cluster, while both nodes write. b must go on.
lose() {
	node b "files_make $1 full"
	load_start "$1" "a b"
	$2
	node b "dmesg -C; wait_for recovered 'jid=0: Journal replayed'; rm /hf/jid*"
	pr_is 1 "type 5 of b" "b 1 b1"
	say "a is fenced, and its journal is replayed"
	sleep 2
	load_stop "$3" $aim b
}

# check_durable ROUND: checks that b reads all data that was durable for a.
check_durable() {
	local said
	said=$(node_says b "stamps_replay $1 a" | xargs)
	say "acknowledged for a: $said"
	node b "stamps_check $1 a b; no_io_errors"
}

say "a loses its power"
power_off() { guest_kill a; }
lose 1 power_off "a node loses its power"
check_durable 1
say "a boots again"
begin a
node a 'dlm_start; mount -t gfs2 -o nobarrier /dev/gfs2 /shared; stamps_check 1 a b'
pr_is 1 "type 5 of b" "a 1 a1" "b 1 b1"

say "a's corosync stops, but its kernel keeps writing"
conflicts() { holdfast --json lun list | jq '.luns[0].counters.conflicts'; }
before=$(conflicts)
stop_talking() { guest a 'kill -STOP $(pidof corosync)'; }
lose 2 stop_talking "a node leaves the cluster"
guest a 'wait_for sh -c "dmesg | grep -q \"reservation conflict\""'
say "a's kernel got $(($(conflicts) - before)) reservation conflicts"
guest_kill a
check_durable 2
node b 'umount /shared; fsck.gfs2 -n /dev/gfs2'
target_stop
say "done"
