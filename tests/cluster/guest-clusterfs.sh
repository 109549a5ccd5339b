# SPDX-License-Identifier: Apache-2.0
# Functions for nodes with cluster file systems. Jobs source it after guest-lib.sh.
# shellcheck shell=bash

# ---- OCFS2

# o2cb_config [REGION]: writes /hf/cluster.conf for the cluster hf of the nodes a, b and c. With REGION
# the heartbeat for all volumes is on that device. Otherwise each volume has its own.
o2cb_config() {
	local i=0 node
	mkdir -p /etc/ocfs2
	o2cb add-cluster hf
	for node in a b c; do
		o2cb add-node --ip 10.77.3.$((11 + i)) --number $i hf $node
		i=$((i + 1))
	done
	if [ $# = 1 ]; then
		o2cb add-heartbeat hf "$1"
		o2cb heartbeat-mode hf global
	fi
	cp /etc/ocfs2/cluster.conf /hf/cluster.conf
}

# o2cb_start THRESHOLD: starts o2cb. It treats a node as dead that missed THRESHOLD heartbeats, of 2 s
# each. A node that cannot write its heartbeat resets itself one heartbeat earlier.
o2cb_start() {
	modprobe -a ocfs2_stack_o2cb ocfs2
	mount -t configfs none /sys/kernel/config
	echo o2cb >/sys/fs/ocfs2/cluster_stack
	mkdir -p /etc/ocfs2 /shared
	cp /hf/cluster.conf /etc/ocfs2/cluster.conf
	o2cb register-cluster hf
	echo "$1" >/sys/kernel/config/cluster/hf/heartbeat/dead_threshold
	! grep -q 'heartbeat_mode = global' /hf/cluster.conf || o2cb start-heartbeat hf
}

# o2cb_stop: stops o2cb cleanly.
o2cb_stop() {
	umount /shared
	! grep -q 'heartbeat_mode = global' /hf/cluster.conf || o2cb stop-heartbeat hf
	o2cb unregister-cluster hf
}

# ---- GFS2

# corosync_config: writes /hf/corosync.conf for the cluster hf of the nodes a and b. With two_node a
# single node keeps the quorum after both were members.
corosync_config() {
	cat >/hf/corosync.conf <<-EOF
		totem {
			version: 2
			cluster_name: hf
			transport: udpu
			token: 4000
		}
		quorum {
			provider: corosync_votequorum
			two_node: 1
		}
		nodelist {
			node {
				ring0_addr: 10.77.3.11
				name: a
				nodeid: 1
			}
			node {
				ring0_addr: 10.77.3.12
				name: b
				nodeid: 2
			}
		}
		logging {
			to_syslog: no
			to_stderr: yes
		}
	EOF
}

# dlm_config DEVICE: writes /hf/dlm.conf. Fencing removes a node's registration on the device, and unfencing adds it.
dlm_config() {
	cat >/hf/dlm.conf <<-EOF
		device scsi /usr/sbin/fence_scsi devices=$1
		connect scsi node=1 key=a1
		connect scsi node=2 key=b1
		unfence scsi
	EOF
}

dlm_start() {
	mkdir -p /etc/corosync /etc/dlm /shared /dev/misc
	local dev
	cp /hf/corosync.conf /etc/corosync/
	cp /hf/dlm.conf /etc/dlm/
	modprobe -a dlm gfs2
	mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
	# udev is not running.
	for dev in dlm-control dlm-monitor dlm_plock; do
		ln -sf ../$dev /dev/misc/$dev
	done
	setsid corosync -f >>"/hf/$HF_NAME/corosync.log" 2>&1 &
	wait_for corosync-quorumtool -s
	setsid dlm_controld -D >>"/hf/$HF_NAME/dlm.log" 2>&1 &
	wait_for dlm_member
}

# Whether this node is a member of dlm's cluster. Then it has been unfenced, too.
dlm_member() {
	dlm_tool status | grep -q "^node $(corosync-cmapctl -g runtime.votequorum.this_node_id | sed 's/.* //') M"
}

# ---- writers

# Each round has its own files. Each node has three kinds of writers. One uses O_DIRECT and one the page
# cache; each of them writes to its own 4 MiB of /shared/ROUND. The third writes to a sparse file of the
# node, which allocates blocks and so makes the file system write its journal.
#
# The writers pause after each write. Without that, those of the shared file could starve each other of
# its lock. All call fdatasync, because OCFS2 ignores RWF_DSYNC (in 6.1 it checks only O_DSYNC).

# files_make ROUND [full]: makes the files of a round. With full, the nodes' own files are not sparse.
files_make() {
	local node
	dd if=/dev/zero of="/shared/$1" bs=1M count=32
	for node in a b c; do
		truncate -s 16M "/shared/$1-$node"
		[ $# = 1 ] || dd if=/dev/zero of="/shared/$1-$node" bs=1M count=16
	done
	sync
}

# stamps ROUND [MS]: writes until `stamps_stop`. The writers of the shared file rest for so long after each write (100 ms).
stamps() {
	local first pids=() pid at=/hf/$1-$HF_NAME shared=/shared/$1 rest=${2:-100}
	first=$(($(printf %d "'$HF_NAME") - $(printf %d "'a")))
	rm -f /tmp/stop
	background
	/hf/stamp-dev -w "$rest" -l $first -t "$at-direct.track" \
		run "$shared" "$at-direct" flush 1 3600 /tmp/stop &
	pids+=($!)
	/hf/stamp-dev -w "$rest" -b -l $((4 + first)) -t "$at-cached.track" \
		run "$shared" "$at-cached" flush 1 3600 /tmp/stop &
	pids+=($!)
	/hf/stamp-dev -w 10 -b -t "$at-own.track" \
		run "$shared-$HF_NAME" "$at-own" flush 4 3600 /tmp/stop &
	pids+=($!)
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
}

stamps_stop() {
	touch /tmp/stop
}

# stamps_replay ROUND NODE: rebuilds the ledger of a node that died.
stamps_replay() {
	local kind
	for kind in direct cached own; do
		/hf/stamp-dev replay "/hf/$1-$2-$kind.track" "/hf/$1-$2-$kind"
	done
}

# stamps_check ROUND NODE...: checks on this node what those nodes wrote. The first check adapts the
# ledgers, so later checks, also on other nodes, must find the same data.
stamps_check() {
	local round=$1 node
	shift
	for node; do
		/hf/stamp-dev check "/shared/$round" "/hf/$round-$node-direct"
		/hf/stamp-dev -b check "/shared/$round" "/hf/$round-$node-cached"
		/hf/stamp-dev -b check "/shared/$round-$node" "/hf/$round-$node-own"
	done
}

# recovered PATTERN: whether the kernel of this node or of another has logged this text.
recovered() {
	[ -e "/hf/$1" ] || { dmesg | grep -q "$1" && touch "/hf/$1"; }
}
