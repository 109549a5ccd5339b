# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of lib.sh and faults.sh
# Parts of run.sh about Ceph's keys and capabilities.

# ceph_restart mon|osd
ceph_restart() {
	local pid=$1_pid
	kill -9 "${!pid}"
	wait "${!pid}" 2> /dev/null
	"$1_up"
}
reopened() { sed -n "/event=lun_new_key lun=$1 /,\$p" "${D}/log.1" | grep "event=lun .* name=$1 " > "${out}"; } # LUN

# The key is rotated as the guide says, under load. The monitor restarts while the gateways have only the old key.
rotation() {
	local n key new=${D}/new.keyring
	load_start 1 2
	gets 1 data fought kept
	ceph auth get client.holdfast -o "${new}"
	key=$(ceph-authtool --gen-print-key)
	sed -i "s|key = .*|key = ${key}|" "${new}"
	ok "Ceph gets a new key" ceph auth import -i "${new}"
	[[ ${failed} = 0 ]] || return
	ceph_restart mon
	ok "the monitor is back" ceph health > /dev/null
	mark
	ceph-authtool "${C}/keyring" --import-keyring "${new}" > /dev/null
	for n in 1 2; do ok "gateway ${n} uses the new key" gw_log "${n}" event=gateway_new_key; done
	for n in data fought kept; do ok "the owner reopens ${n}" soon reopened "${n}"; done
	ok "and serves them" all_joined 1 2
	ok "the host writes on" writes_on
	report "pause for a new key" "${ms}" ms 2000

	ceph_restart mon
	ceph_restart osd
	mark
	ok "the host writes after monitor and OSD have restarted" writes_again
	ok "both gateways take part" all_joined 1 2
	gets 1 data
	gw_end 1 KILL
	mark
	ok "the standby gateway takes over" writes_again
	gw_start 1
	ok "the other one is back" all_joined 1 2
	load_end 1 2
}
