# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Parts of run.sh that measure for the manuals. They only run if they are asked for.

# registers_over N TIMES [COMMAND...]: a host logs in on gateway N, and after the command registers so often on LUN 0.
# Sets median and longest, in us.
registers_over() {
	sessions "$1"
	say 0 0 000000000000
	[ -z "${3:-}" ] || "${@:3}"
	tell timed 0 0 "$2"
	hosts_end
	read -r _ median longest <<< "$answer"
	[[ $answer = us* ]]
}

# The time of a REGISTER with 1, 2 and 4 gateways: docs/performance.md.
registers() {
	local n median longest
	measure() { # GATEWAYS OVER
		ok "a host registers" registers_over "$2" 300
		echo "REGISTER with $1 gateways, over $([ "$2" = 1 ] && echo the owner || echo another one): median $median us"
	}
	ports_claim 7
	port[4]=${ports[6]}
	ok "gateway 2 ends" gw_end 2 TERM
	ok "gateway 1 serves the disk" soon serves data 1
	measure 1 1
	gw_start 2
	ok "two gateways" all_joined 1 2
	for n in 1 2; do measure 2 $n; done
	for n in 3 4; do gw_start $n; done
	ok "four gateways" all_joined 1 2 3 4
	for n in 1 2; do measure 4 $n; done
	for n in 3 4; do ok "gateway $n ends" gw_end $n TERM; done
	for n in 3 4; do ok "and is removed" soon cluster 1 forget gw$n; done
}

# How long a reservation waits when one of two OSDs, each with a copy of all, dies without a word: docs/gateways.md.
silent() {
	local pool grace median longest
	clean() { ceph osd dump -f json | jq_true '.pg_temp == [] and all(.osds[]; .up == 1)'; }
	ok "another OSD" osd_more || return
	ok "Ceph's default read lease" eval "ceph tell 'osd.*' config set osd_pool_default_read_lease_ratio 0.8 > '$out'" || return
	for pool in rbd holdfast; do ceph osd pool set $pool size 2; done
	ceph config set mon mon_osd_min_down_reporters 1
	ceph config set mon mon_osd_adjust_heartbeat_grace false
	ceph config set global osd_heartbeat_interval 1
	for grace in 6 3; do
		ceph config set global osd_heartbeat_grace $grace
		sleep 10 # for the copies, and for the OSDs to know each other
		ok "both OSDs have all" soon clean
		ok "both gateways serve" all_joined 1 2
		ok "a host registers while an OSD dies" registers_over "$(owner data)" 10 kill -STOP "$osd_more_pid"
		echo "longest REGISTER with osd_heartbeat_grace $grace: $((longest / 1000)) ms"
		kill -CONT "$osd_more_pid"
	done
	ok "both gateways go on" all_joined 1 2
}
