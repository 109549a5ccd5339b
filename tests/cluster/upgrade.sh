#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two Linux hosts with two paths each, CHAP and both digests do not notice 200 runs of `holdfast upgrade`. Meanwhile a holds a
# reservation and verifies its writes, defends a witness against b as Windows does (clusdisk.c), and fences b again and again.
# Then the same checks must detect a plain restart. The pauses of upgrades and restarts are reported.
# shellcheck disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
# shellcheck source=/dev/null
. "$(dirname "$0")/lib.sh"
# shellcheck source=/dev/null
. "$HF_TOP/tests/usage.sh"
hf_begin upgrade
count=200 lane=8

disks_of cluster1
disk 0 csv1 64M direct: on
disk 1 dtc 64M
disk 2 sql 64M
disks_of quorum
disk 0 quorum 16M type: witness
target_auth hyperv storage-secret
target_patient
target_start
# shellcheck source=/dev/null
. "$HF_DIR/lib-windows.sh"
guest_boot a
guest_boot b
guests "a b" 'initiator_patient
	printf "node.conn[0].iscsi.%sDigest = CRC32C\n" Header Data >>/etc/iscsi/iscsid.conf
	. /hf/guest-windows.sh; cluster_login
	ln -s $(lun_dev $(iqn cluster1) 0) /dev/csv1
	ln -s $(lun_dev $(iqn cluster1) 2) /dev/sql'
expect "sessions with both digests" "$(holdfast --json session list |
	jq '[.sessions[].params | select(.header_digest == "CRC32C" and .data_digest == "CRC32C")] | length')" 8
for lun in csv1 sql quorum; do
	disk_is a $lun "register reserve write" "register good reserve good write good"
done

connections() { holdfast --json session list | jq -c '[.sessions[] | [.initiator, .isid, .tsih, .peer, .params]] | sort'; }
# noticed GUEST: prints what it has logged about connections and unit attentions. Only iscsid logs a logout that the target asked for.
noticed() {
	guest_says "$1" 'dmesg | grep -E "connection[0-9]|session[0-9]|Power-on|Unit Attention" || :
		grep "after recovery" /hf/$HF_NAME/iscsid.log || :'
}

upgrades() {
	local i
	for ((i = 0; i < count; i++)); do
		holdfast upgrade >/dev/null
		sleep 0.$((RANDOM % 3))
	done
}

# pause_of WHAT AIM COMMAND...: reports the longest pause of a writer on an otherwise idle host.
pause_of() {
	guest a 'rm -f /tmp/stop /tmp/paused'
	guest_start a "/hf/stamp-dev -l $((lane += 2)) run /dev/sql /tmp/paused volatile 2 3600 /tmp/stop"
	guest a 'writes_wait /dev/sql'
	"${@:3}"
	guest a 'writes_wait /dev/sql; touch /tmp/stop'
	writer_paused "$1" "$(guest_wait a)" "$2"
	guest a '/hf/stamp-dev check /dev/sql /tmp/paused'
}
starts() { [ "$(grep -c state=ready "$HF_RUN/target.2.log")" = "$1" ]; }
# The new daemon has a service manager, for the next restart.
restart() {
	target_stop
	in_net_start manager python3 "$HF_TOP/tests/daemon/service_manager.py" "$HF_DAEMON" --config "$HF_RUN/target.yaml" \
		>"$HF_RUN/target.2.log" 2>&1
	manager=$!
	hf_wait starts 1
}
restart_with_store() {
	local n
	for n in 2 3 4 5 6; do
		hf_wait all_logged_in
		guest a 'writes_wait /dev/sql'
		kill -USR1 "$manager"
		hf_wait starts $n
	done
}
all_logged_in() { [ "$(connections | jq length)" = 8 ]; }

say "$count upgrades"
guests "a b" 'dmesg -C'
before=$(connections)
used_before=$(usage_sample "$HF_TARGET_PID" holdfast upgrade)
guest_start a 'background
	/hf/stamp-dev -l 1 -w 10 run /dev/sql /tmp/sql fua,flush 2 3600 /tmp/over &
	while ! [ -e /tmp/over ]; do
		fio --name=sql --filename=/dev/sql --offset=16M --size=8M --direct=1 --ioengine=libaio --iodepth=4 --rw=randwrite \
			--bsrange=4k-512k --loops=4 --rate=8m --verify=crc32c --verify_fatal=1 --verify_state_save=0 --minimal >/tmp/fio.said
	done
	wait $!'
writers=${HF_BACK[a]}
disk_start a quorum defend=/tmp/over
defender=${HF_BACK[a]}
guest a 'writes_wait /dev/sql'
upgrades &
upgrader=$!
rounds=0
until hf_gone $upgrader; do
	disk_start b quorum register arbitrate owner
	challenger=${HF_BACK[b]}
	disk_is b csv1 "register write" "register good write good"
	fence_writers b a /dev/csv1 4 2 10
	disk_is a csv1 preempt=b "preempt good"
	fence_mark a /dev/csv1
	fence_check b a /dev/csv1
	expect "b's challenge" "$(hf_job_wait b "$challenger" | xargs)" "register good arbitrate conflict owner a"
	rounds=$((rounds + 1))
done
wait $upgrader || fail "an upgrade has failed"
say "b was fenced, and lost its challenge, $rounds times"

guest a 'writes_wait /dev/sql; touch /tmp/over'
said=$(hf_job_wait a "$writers")
say "a: $said"
expect "a's defence" "$(hf_job_wait a "$defender" | tail -n 1)" defended
guest a '/hf/stamp-dev check /dev/sql /tmp/sql | grep " 0 bad, 0 lost"; no_io_errors'
used_after=$(usage_sample "$HF_TARGET_PID" holdfast upgrade)
expect "the connections" "$(connections)" "$before"
for n in a b; do
	expect "what $n has noticed" "$(noticed $n)" ""
done
expect "upgrades that kept the pid and all sessions" \
	"$(grep -c "event=upgraded .* pid=$HF_TARGET_PID handed_over=8 logged_out=0 " "$HF_RUN/target.1.log")" $((count + 16))
pr_of cluster1/2 "type 5 of a" a
pr_of quorum/0 "type 5 of a" a
for what in descriptors memory; do
	usage_flat $what "$used_before" "$used_after" || fail "$what: not flat"
done
pr_latency 30

say "the pause of a host"
count=10 pause_of "upgrade, Linux host" 100 upgrades
pause_of "restart, Linux host" 2500 restart
[ "$(connections)" != "$before" ] || fail "the check of the connections does not detect a restart"
[ -n "$(noticed a)" ] || fail "the check of the host's logs does not detect a restart"
pause_of "restart with systemd's descriptor store, Linux host" 400 restart_with_store
in_net_stop manager
say "done"
