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
# checks N JQ: gateway N repeats its takeover check, and the other gateway shows such a result.
checks() {
	admin "$1" reload && soon answers $((3 - $1)) ".gateways[] | select(.name == \"gw$1\").takeover_check | . and ($2)" cluster status
}
no_check_listed() { ceph osd blocklist ls > "${out}" && ! grep -q 'permission-check\|^0.0.0.0' "${out}"; }
osdmap_epoch() { ceph osd dump -f json | jq .epoch; }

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
	ok "the standby gateway says that it could not take over" checks 2 '.failing == 3 and (.reason | test("wrong one"))'
	ok "which is critical there" prints 2 '^HOLDFAST CRITICAL: this gateway could not take over 3 LUNs' status --check
	ceph_restart mon
	ok "the monitor is back" eval 'ceph health > /dev/null'
	mark
	ceph-authtool "${C}/keyring" --import-keyring "${new}" > /dev/null
	for n in 1 2; do ok "gateway ${n} uses the new key" gw_log "${n}" event=gateway_new_key; done
	for n in data fought kept; do ok "the owner reopens ${n}" soon reopened "${n}"; done
	ok "and serves them" all_joined 1 2
	ok "the host writes on" writes_on
	report "pause for a new key" "${ms}" ms 2000
	for n in 1 2; do ok "gateway ${n} passes its check again" checks "${n}" '.failing == 0'; done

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

# A LUN moves to a gateway whose client for images has lost its session with the monitor, and has only the old key.
old_key() {
	local new=${D}/new.keyring mover
	ok "gateway 1 gets a disk" moved data 1
	ok "gateway 2 has one, too" moved kept 2 1 --force
	ceph auth get client.holdfast -o "${new}"
	sed -i "s|key = .*|key = $(ceph-authtool --gen-print-key)|" "${new}"
	ok "Ceph gets a new key" ceph auth import -i "${new}"
	ceph_restart mon
	ok "the monitor is back" eval 'ceph health > /dev/null'
	cluster 1 move data gw2 --force &
	mover=$!
	ok "the opening does not hang" gw_log 2 'event=lun_failed .*name=data .*install the new keyring'
	ceph-authtool "${C}/keyring" --import-keyring "${new}" > /dev/null
	ok "with the new keyring all disks are served" all_joined 1 2
	wait "${mover}"
	ok "a reload repeats the check of gateway 1" checks 1 '.failing == 0'
	ok "and that of gateway 2" checks 2 '.failing == 0'
}

# A pool is added as the guide says. Then the takeover check must find each capability that is taken away, and a pool that hangs.
checked() {
	local n epoch osd='profile rbd pool=rbd, profile rbd pool=fast' pools='profile rbd pool=holdfast'
	ceph osd pool create fast 1
	ok "a new pool" timeout 120 rbd -c "${ceph_conf}" pool init fast
	ok "gateway 1 has an image open, so it has a client" moved data 1
	caps fast
	for n in 1 2; do
		ok "gateway ${n} gets a disk in it" lun_add "${n}" 6 fresh pool=fast size=8M
		ok "gateway 1 serves it without a restart" soon serves fresh 1
	done
	ok "gateway 2 could take over all disks" checks 2 '.checked == 4 and .failing == 0'

	caps
	ok "but not without the new pool" checks 2 '.failing == 1 and (.reason | test("^fresh: .*not permitted"))'
	ok "so it does not get that disk" refused 'gateway gw2 could not open LUN .*/fresh' 1 cluster move fresh gw2
	ceph auth caps client.holdfast mon 'profile rbd' osd "${osd/rbd pool=fast/rbd-read-only pool=fast}, ${pools}"
	ok "nor if it may only read the pool" checks 2 '.failing == 1 and (.reason | test("write to the pool fast"))'
	ceph auth caps client.holdfast mon 'profile rbd' osd "${osd}"
	ok "nor without the cluster's pool" checks 2 '.failing == 4 and (.reason | test("this gateway write to the pool"))'
	epoch=$(osdmap_epoch)
	ceph auth caps client.holdfast mon 'allow r' osd "${osd}, ${pools}"
	ok "nor without the permission to fence" checks 2 '.failing == 4 and (.reason | test("fence others"))'
	caps fast
	ok "with all capabilities it could again" checks 2 '.failing == 0'
	ok "the checks have left nothing on the blocklist" no_check_listed
	echo "osdmap epochs during two checks: $(($(osdmap_epoch) - epoch))"

	# With more copies required than there are OSDs, the pool's placement group is inactive.
	ceph osd pool set fast size 3
	ceph osd pool set fast min_size 3
	ok "a pool that hangs does not hide the other one" checks 2 '.checked == 4 and .failing == 1 and (.reason | test("^fresh: .*not answer"))'
	ok "gateway 2 checks again" admin 2 reload
	ok "and stops meanwhile" gw_end 2 TERM
	ceph osd pool set fast min_size 1
	ceph osd pool set fast size 1 --yes-i-really-mean-it
	more="- {lun: 6, name: fresh, ${image/64M/8M}, pool: fast, image: fresh}" gw_start 2
	ok "it checks by itself after its start" soon answers 1 '.gateways[1].takeover_check | .checked == 4 and .failing == 0' cluster status
	lun_gone fresh
	caps
	ok "both gateways serve the other disks" all_joined 1 2
}
