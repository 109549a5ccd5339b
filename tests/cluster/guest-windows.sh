# SPDX-License-Identifier: Apache-2.0
# Functions for nodes that play a Windows cluster. Jobs of the scenario windows source it after guest-lib.sh.
# shellcheck shell=bash

# disk LUN COMMAND...: runs clusdisk on csv1, dtc, sql or quorum, with both paths.
disk() {
	local target='(cluster1|data)' session name path lun=0 paths=()
	case $1 in
	quorum) target=quorum ;;
	dtc) lun=1 ;;
	sql) lun=2 ;;
	esac
	for session in /sys/class/iscsi_session/session*; do
		read -r name <"$session/targetname" && [[ $name =~ :$target$ ]] || continue
		for path in "$session"/device/target*/*:"$lun"/block/*; do
			paths+=("/dev/${path##*/}")
		done
	done
	[ ${#paths[@]} = 2 ] || { echo "$1 has ${#paths[@]} paths" >&2; return 1; }
	shift
	/hf/clusdisk "$HF_NAME" "/hf/$HF_NAME/times" "${paths[0]},${paths[1]}" "$@"
}

# cluster_login: logs in to both targets through both portals, with the secret that the scenario has set.
cluster_login() {
	initiator_start
	iscsiadm -m discovery -t sendtargets -p 10.77.1.1
	iscsiadm -m discovery -t sendtargets -p 10.77.2.1
	for IQN in $(iqn quorum) $(iqn cluster1); do
		node_set "$IQN" node.session.auth.authmethod=CHAP node.session.auth.username=hyperv \
			node.session.auth.password=storage-secret
		path_login 1 2
		lun_dev "$IQN" 0
	done
	wait_for disk sql mpio read
}
