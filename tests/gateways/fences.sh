# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of lib.sh and faults.sh
# Parts of run.sh in which administrators use an image's lock, or change the blocklist.
lock_owner() { rbd_admin lock ls "$1" --format json | jq_value -r '.[0].address'; } # IMAGE

# clone_served NAME SIZE: a clone as LUN 3 of gateway 1. It is flattened one object at a time.
clone_served() {
	rbd_admin create --size "$2" --image-feature layering "$1-parent" && rbd_admin snap create --no-progress "$1-parent@base" &&
		rbd_admin clone --rbd-default-clone-format 2 --image-feature layering,exclusive-lock "$1-parent@base" "$1" &&
		rbd_admin config image set "$1" rbd_concurrent_management_ops 1 &&
		lun_add 1 3 "$1" && soon serves "$1" 1 && lun_add 2 3 "$1" && stands_by "$1" 2
}
stands_by() { soon answers "$2" '.luns[0].state == "elsewhere"' lun list "$1"; } # LUN N
flatten_start() { # IMAGE
	rbd -c "${ceph_conf}" flatten "$1" 2> "${D}/flatten" &
	command_pid=$!
	soon grep -q '% complete' "${D}/flatten"
}
flatten_kill() {
	{ kill -9 "${command_pid}"; wait "${command_pid}"; } 2> /dev/null
	command_pid=''
}

fence_count() { cat "${D}"/log.* | grep -c event=lun_taken; }
# rbd prints no progress below 1 %, which the image `endless` does not reach.
endless_watchers() { rbd_admin status endless --format json | jq_true ".watchers | length >= $1"; }
endless_start() {
	rbd -c "${ceph_conf}" flatten endless 2> "${D}/flatten" &
	command_pid=$!
}
is_locked() { lock_owner "$1" > /dev/null; }
short_is_flat() { rbd_admin info short --format json | jq_true 'has("parent") | not'; }

flatten() {
	local n taken
	taken=$(fence_count)
	ok "a clone is served" clone_served short 8G || return
	ok "rbd flatten begins" flatten_start short
	ok "the LUN moves" moved short 2
	ok "the command completes" wait "${command_pid}"
	command_pid=''
	ok "and the image has no parent" short_is_flat
	lun_gone short

	ok "a clone that takes hours to flatten is served" clone_served endless 100T || return
	endless_start
	ok "rbd flatten begins" soon endless_watchers 2
	ok "the LUN moves" moved endless 2 || return
	ok "its owner stops" gw_end 2 TERM
	ok "and the other gateway serves it" soon has endless 1
	ok "nobody was fenced for that" test "$(fence_count)" = "${taken}"
	more="- {lun: 3, name: endless, ${image%, size:*}, image: endless}" gw_start 2
	ok "the gateway is back" soon cluster 2 status
	ok "and stands by" stands_by endless 2
	gw_end 1 KILL
	ok "it serves the LUN after a crash of the owner" soon has endless 2
	ok "the command is still running" kill -0 "${command_pid}"
	flatten_kill
	# Until Ceph drops the watch of the dead command, each notification of the image waits for it.
	n=$(rbd_admin status endless --format json | jq -r --arg owner "$(lock_owner endless)" '.watchers[].address | select(. != $owner)')
	ok "its watch ends" ceph osd blocklist add "${n}" 60

	ok "the LUN is taken offline" admin 2 lun offline endless
	endless_start
	ok "another client locks the image" soon is_locked endless
	n=$(lock_owner endless)
	admin 2 lun online endless
	ok "the gateway waits for a client that came while the LUN was offline" gw_log 2 "lun_waiting lun=endless .*another client, ${n}"
	ok "which keeps the lock" test "$(lock_owner endless)" = "${n}"
	flatten_kill
	ok "the LUN is closed" admin 2 lun offline endless
	ok "and removed" admin 2 lun remove --force endless
	ok "and forgotten" soon cluster 2 forget endless
	gw_start 1
	ok "both gateways take part" all_joined 1 2
}

blocklist() { ceph osd blocklist ls | grep "^$1 "; } # ADDRESS
fenced_for_days() { # ADDRESS
	local entry
	entry=$(blocklist "$1") && [[ $(date -d "${entry#* }" +%s) -gt $((EPOCHSECONDS + 6 * 86400)) ]]
}
table() { timeout 120 rados -c "${ceph_conf}" -p holdfast "$1" holdfast.hv "${@:2}"; }
# fence_lines ADDRESS COUNT: the table has so many lines for this client. Earlier parts may have left others.
fence_lines() {
	local keys key n=0
	keys=$(table listomapkeys) || return
	for key in ${keys}; do
		if [[ ${key} = fence.* ]] && table getomapval "${key}" - 2> /dev/null | grep -qF " $1 "; then n=$((n + 1)); fi
	done
	[[ ${n} = "$2" ]]
}

# The blocklist is cleared while writes of the old owner wait in the tunnel.
cleared() {
	local client
	far "${ports[5]} $(osd_port 0) $(osd_port 1)" || return
	load_start 1 2 3
	gets 3 data fought
	client=$(lock_owner data)
	kill -STOP "${tunnels[0]}"
	healthy 3 0
	mark
	ok "the owner is cut off from Ceph: hosts write again" writes_again
	ok "its client is fenced" fenced_for_days "${client}"
	ok "the blocklist is cleared" ceph osd blocklist clear
	ok "the entry comes back" soon fenced_for_days "${client}"
	ok "with a warning" soon grep -q "event=fence_restored .*client=${client} " "${D}/log.1" "${D}/log.2"
	ok "the OSDs have it" ceph_settled rbd
	healthy 3 1
	kill -CONT "${tunnels[0]}"
	ok "the old owner takes part again" all_joined 3 1 2
	load_end 1 2 3
	ok "and its fence is no longer kept" soon fence_lines "${client}" 0
	near
}

# The rbd command breaks the lock of a frozen gateway. Its entry in the blocklist expires, normally after an hour.
expired() {
	local client id locker lun
	ok "gateway 1 gets a disk" moved data 1
	# With another image of that client to take over, the successor would fence it itself.
	for lun in fought kept; do ok "gateway 2 gets ${lun}" moved "${lun}" 2; done
	read -r client locker id < <(rbd_admin lock ls data --format json | jq -r '.[0] | "\(.address) \(.locker) \(.id)"')
	kill -STOP "${gw[1]}"
	ok "rbd breaks the lock of its frozen owner" rbd_admin lock rm data "${id}" "${locker}"
	healthy 1 0
	ok "the other gateway serves the disk" soon has data 2
	ok "and adopts the fence" gw_log 2 "event=fence_adopted .*client=${client} "
	ok "which the table says" fence_lines "${client}" 1
	# Only a new entry can get another expiry.
	kill -STOP "${gw[2]}"
	ok "the entry is removed" ceph osd blocklist rm "${client}"
	ok "and replaced by a short one" ceph osd blocklist add "${client}" 1
	kill -CONT "${gw[2]}"
	ok "when that has expired, it is put back for a week" soon fenced_for_days "${client}"
	ok "with a warning" gw_log 2 "event=fence_restored .*client=${client} "
	ok "the OSDs have it" ceph_settled rbd
	healthy 1 1
	kill -CONT "${gw[1]}"
	ok "the old owner takes part again" all_joined 1 2
	ok "and its fence is no longer kept" soon fence_lines "${client}" 0
}
