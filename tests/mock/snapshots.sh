#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Snapshots of an RBD image: refusals, schedules, and jobs that are interrupted or lose their LUN.
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced files, and code that `ok` runs
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

LIST=${C}/image.data@snapshots
# begin LINE...: a new cluster, whose image has these snapshots: "FLAGS NAME" (snapshots.c).
begin() {
	local id=0 line
	[[ ${failed} = 0 ]] || result
	gateways_kill
	wait 2> /dev/null
	rm -rf "${C:?}"/* "${D}"/state.*
	truncate -s 1M "${C}/image.data"
	for line; do echo "$((++id)) 1000 1048576 ${line}"; done > "${LIST}"
	echo "${id}" > "${C}/image.data@snap_seq"
}
in_ceph() { cut -d ' ' -f 4- "${LIST}" | paste -s -d , | tee "${out}" | grep -qxE -- "$1"; } # PATTERN
listed() { on "$1" --json snapshot list data && json "[.luns[0].snapshots[].name] | join(\" \") == \"$2\""; }
refused() { ! on "${@:2}" && says 1 "$1"; } # TEXT N ARGUMENTS...
hints() { grep -qF -- "$1" "${err}"; }
lacks() { ! grep -q -- "$1" "$2"; } # PATTERN FILE
starts() { # N ARGUMENTS...: a command in the background
	: > "${D}/held"
	timeout 120 "${D}/holdfast" --socket "${D}/$1.sock" "${@:2}" >> "${D}/held" 2>&1 &
	command_pid=$!
}
# held N CALL [ARGUMENTS...]: waits until that command, or the schedule, hangs in this call to Ceph.
held() {
	touch "${C}/$1.conf.$2"
	[[ $# = 2 ]] || starts "$1" "${@:3}"
	awaits "$1" grep -qx "held $2" "${C}/$1.conf.calls"
}
# ends STATUS TEXT: that command
ends() {
	wait "${command_pid}"
	rc=$?
	cp "${D}/held" "${err}"
	says "$@"
}
takes_over() { gateway_end 1 KILL; ticks_until lun_is 2 ready; }

deletions() {
	begin '- old' '-p guarded' '-c parent' 'tc hidden' '- gone'
	ok "two gateways start" gateways_start
	ok "the trash is not listed" listed 2 'old guarded parent gone'
	ok "a standby deletes nothing" refused 'gateway gw1 serves' 2 snapshot delete data@old
	ok "a protected snapshot stays" refused 'is protected' 1 snapshot delete data@guarded
	ok "until it is unprotected" hints "run 'rbd snap unprotect'"
	ok "one with a clone stays" refused 'rbd/twin is a clone' 1 snapshot delete data@parent
	ok "a dry run" on 1 snapshot delete --dry-run data@old
	ok "a deletion begins" held 1 snap_remove snapshot delete data@gone
	ok "in the trash" in_ceph '- old,-p guarded,-c parent,tc hidden,t gone'
	ok "the owner dies" takes_over
	ok "the next one completes the deletion" gateway_logs 2 'event=snapshot_purged lun=data id=5 '
	ok "and no other" in_ceph '- old,-p guarded,-c parent,tc hidden'
	ok "the parent of a clone is no reason for a warning" lacks snapshot_left "${D}/log.2"

	begin '- old' 't gone'
	lun_keys='readonly: on' gateway_start 1 single
	ok "a read-only LUN is served" becomes 1 ready
	ok "gets no snapshot" refused 'is read-only' 1 snapshot create data new
	ok "and loses none" refused 'is read-only' 1 snapshot delete data@old
	ok "its image is unchanged" in_ceph '- old,t gone'
}

schedules() {
	local manual='- auto-mine,- auto-20200101-000000-good,- auto-2020010x-000000'
	local kept='-p auto-20200101-000001,-c auto-20200101-000002' new='- auto-[0-9]{8}-[0-9]{6}' lines
	local lun_keys='snapshots: {every: 1s, keep: 1, max_pause: 20s}' last
	IFS=, read -r -a lines <<< "${manual},${kept},- auto-20200101-000003"
	begin "${lines[@]}"
	ok "two gateways with a schedule" gateways_start
	ok "the owner deletes old snapshots" gateway_logs 1 'snapshot_deleted.*auto-20200101-000003'
	ok "and its own" awaits 1 called 1 snap_remove -ge 2
	ok "the standby takes none" called 2 snap_create -eq 0
	ok "the owner dies during a snapshot" held 1 snap_create
	ok "the other takes over" takes_over
	ok "with the schedule" gateway_logs 2 snapshot_created
	last=$(grep -m 1 -oP 'snapshot_created.* snapshot=\K\S+' "${D}/log.2")
	ok "and its retention" gateway_logs 2 "snapshot_deleted.*${last}"
	ok "between two runs" held 2 snap_create
	ok "manual, protected and cloned snapshots are still there" in_ceph "${manual},${kept},${new}"
}

lost_lease() {
	local lun_keys='snapshots: {max_pause: 20s}'
	begin
	ok "two gateways start" gateways_start
	gateway_freeze 2
	lease_expires
	starts 1 snapshot create data first
	ok "a snapshot is made without a lease" soon grep -q 'instant taken' "${D}/held"
	rm "${C}/1.conf.stall"
	ok "and completed when the lease is renewed" ends 0 'created data@first'

	lease_expires
	starts 1 snapshot create data second
	ok "another is made" soon grep -q 'instant taken' "${D}/held"
	ownership_lost
	rm "${C}/1.conf.stall"
	ok "it fails when the LUN is lost" ends 1 'holdfast: '
	ok "and never gets its name" in_ceph '- first(,- \.holdfast-.*-second)?'
}

late_answer() {
	local lun_keys='snapshots: {max_pause: 1s}'
	begin
	gateway_start 1 single
	ok "a server starts" becomes 1 ready
	ok "Ceph does not answer" held 1 snap_create snapshot create data late
	ok "so the snapshot fails" ends 1 'within 1 s'
	ok "no second request is made" refused 'has not answered' 1 snapshot create data next
	rm "${C}/1.conf.snap_create"
	ok "the late snapshot is removed" awaits 1 called 1 snap_remove -eq 1
	ok "and never gets its name" soon in_ceph ''
}

renamed() {
	begin '- ours'
	ok "two gateways start" gateways_start
	ok "which record the image's id" soon has_id data
	rounds 2 2
	mv "${C}/image.data" "${C}/image.moved"
	cp "${LIST}" "${C}/image.moved@snapshots"
	truncate -s 1M "${C}/image.data"
	sed -i s/ours/theirs/ "${LIST}"
	ok "the owner lists its image, not the one that has its name now" listed 1 ours
	ok "and so does the standby" listed 2 ours
}

rollbacks() {
	local n
	begin '- small'
	ok "two gateways start" gateways_start
	sed -i 's/size: 1M/size: 2M/' "${D}/1.yaml"
	ok "only the owner gets a larger size" on 1 reload
	ok "a snapshot of it" on 1 snapshot create data large
	ok "an online LUN is not rolled back" refused 'on each gateway' 1 snapshot rollback --force data@large
	ok "it is closed on the standby" on 2 lun offline data
	ok "which is not enough" refused 'online on gateway gw1' 2 snapshot rollback --force data@large
	ok "and on the owner" on 1 lun offline data
	for n in 1 2 1; do rounds "${n}" 3; done
	lease_expires
	ok "a gateway without a lease does not know that" refused 'cannot tell' 1 snapshot rollback --force data@small
	rm "${C}/1.conf.stall"
	for n in 1 2 1; do rounds "${n}" 3; done
	ok "the other's size does not prevent a rollback" on 2 snapshot rollback --force data@large
	ok "another begins" held 2 snap_rollback snapshot rollback --force data@small
	ok "the LUN stays offline" refused 'is being rolled back' 2 lun online --force data
	ok "and is not removed" refused 'is being rolled back' 2 lun remove --force data
	ok "a second rollback has to wait" refused 'wait if a rollback' 1 snapshot rollback --force data@large
	on 1 lun online data
	ok "another gateway does not serve it" becomes 1 rollback_incomplete
	rm "${C}/2.conf.snap_rollback"
	ok "the rollback ends" ends 0 'rolled data back to small'
	ok "then that gateway serves it" becomes 1 ready
}

single_server() {
	begin '- old' '- large'
	sed -i '2s/1048576/2097152/' "${LIST}"
	gateway_start 1 single
	ok "a single server" becomes 1 ready
	ok "closes the LUN" on 1 lun offline data
	ok "a size that it would not serve" refused "remove the LUN's key 'size'" 1 snapshot rollback --force data@large
	touch "${C}/1.conf.metadata_denied"
	ok "a rollback that cannot begin has another hint" refused "'profile rbd'" 1 snapshot rollback --force --no-snapshot data@old
	rm "${C}/1.conf.metadata_denied"
	ok "a rollback begins" held 1 snap_rollback snapshot rollback --force --no-snapshot data@old
	ok "no upgrade meanwhile" refused 'a rollback of LUN data is in progress' 1 upgrade
	gateway_end 1 KILL
	rm "${C}/1.conf.snap_rollback"
	gateway_run 1
	ok "the server restarts" becomes 1 offline
	ok "its snapshot is not deleted" refused 'has not ended' 1 snapshot delete data@old
	on 1 snapshot rollback --dry-run data@old
	ok "a dry run says that the mixture is not kept" shows 'would be lost'
	ok "it is repeated" on 1 snapshot rollback --force data@old
	ok "without a snapshot" in_ceph '- old,- large'
	sed -i 's/size: 1M, *//; s/, *size: 1M//' "${D}/1.yaml"
	ok "without a size" on 1 reload
	ok "the larger snapshot is restored" on 1 snapshot rollback --force data@large
	ok "and served" eval 'on 1 lun online data && becomes 1 ready'
}

for part in deletions schedules lost_lease late_answer renamed rollbacks single_server; do "${part}"; done
result
