# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of lib.sh
# The part `grouped` of run.sh: a backup job of two LUNs goes from gateway to gateway, with its history and lineage.

group_at() { has left "$1" && has right "$1"; }

grouped() {
	local n success
	serve 4 left size=16M
	serve 5 right size=16M
	ok "one LUN moves alone" moved right 2
	ok "gateway 1 gets a job of both" admin 1 backup add job luns=left,right "to=${D}/backups" every=52w
	ok "gateway 2 hears that it lacks it" soon prints 2 "gateway gw1 has another configuration: it has a backup job" status
	ok "gateway 2 gets it" admin 2 backup add job luns=left,right "to=${D}/backups" every=52w
	ok "the LUNs come together" soon eval 'group_at 1 || group_at 2'
	n=$(owner left)
	ok "and the job runs" soon answers "${n}" '.jobs[0] | .state == "ok" and .running == false' backup list
	success=$(jq -r '.jobs[0].last_success' "${out}")

	n=$((3 - n))
	ok "one is moved" moved left "${n}"
	ok "and the other goes with it" soon group_at "${n}"
	ok "the new owner knows the last run" soon answers "${n}" ".jobs[0] | .state == \"ok\" and .last_success == \"${success}\"" backup list
	ok "and has not repeated it" answers "${n}" '.versions | length == 2' backup list job
	ok "its run is an increment" answers "${n}" 'all(.luns[]; .tracked)' backup run job

	for n in 1 2; do ok "a LUN goes offline on gateway ${n}" admin "${n}" lun offline left; done
	ok "its image is lost" soon eval 'rbd_admin snap purge --no-progress left && rbd_admin rm --no-progress left'
	ok "a restore says what to do" refused "holdfast cluster redefine" 2 backup restore --force job left
	ok "the gateways forget that image" cluster 2 redefine left
	ok "gateway 2 restores it" admin 2 backup restore --force job left
	for n in 1 2; do ok "it goes online on gateway ${n}" admin "${n}" lun online left; done
	ok "the group is served" soon eval 'group_at 1 || group_at 2'
	ok "gateway 1 repeats its takeover check" admin 1 reload
	ok "and gets the group" soon moved left 1
	ok "which continues the versions" soon group_at 1
	ok "without --force" admin 1 backup run job

	for n in 1 2; do ok "the job is removed on gateway ${n}" admin "${n}" backup remove job; done
	lun_gone left
	lun_gone right
}
