# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# A Ceph cluster for tests: one monitor and one OSD, plain processes that keep their data in a directory. They listen on 127.0.0.1, or on
# $ceph_address if that is set. A script sources this.
#
#	ceph_up DIR PORT	starts it; the monitor listens on PORT. 0 when a pool `rbd` can be used (8 s)
#	ceph_down		ends the processes that ceph_up started
#	osd_up, mon_up		start the OSD or the monitor again, after it was killed
#	osd_more [N]		adds OSD N (1), which gets its share of each pool
#	osd_port N		prints the port of OSD N
#	osd_of POOL OBJECT	prints the number of the OSD that has the object
#	osd_pin POOL OBJECT N	moves it to OSD N, with its placement group, and waits for that
#	ceph_settled POOL...	whether each placement group is active, on the OSDs where it belongs
#
# Variables that ceph_up sets: ceph_conf (for clients), mon_pid, osd_pid; osd_more: osd_more_pid. client.admin may do everything; client.holdfast has the
# capabilities that docs/ceph.md tells administrators to give it.
mon_pid='' osd_pid='' osd_more_pid='' osd_more_pids=''
: "${ceph_address:=127.0.0.1}"

# ceph_conf_make DIR PORT: a quick Paxos, as there is one monitor. A client that died is noticed after 12 s instead of 30, or after
# $ceph_watch_s if that is set. One that lives renews its watches every second.
#
# Read leases last an hour instead of 16 s, so that none expires while an OSD is stopped. In Ceph 16 a placement group with one copy
# that gets a request after its lease has expired stays `laggy`, and blocks all I/O until it peers again
# (https://github.com/ceph/ceph/pull/52021). A test in which an OSD is marked down needs the default: the others wait for its leases.
ceph_conf_make() {
	cat <<-END
		[global]
		fsid = 5b7e1c1e-54a2-4b6f-9a55-0b7f1e3f9d10
		mon_host = v2:$ceph_address:$2
		ms_bind_msgr1 = false
		ms_bind_port_min = 13620
		ms_bind_port_max = 13799
		public_network = ${ceph_address%.*}.0/24
		keyring = $1/keyring
		run_dir = $1
		admin_socket =
		log_file = $1/\$name.log
		log_to_stderr = false
		err_to_stderr = true
		osd_pool_default_size = 1
		osd_pool_default_min_size = 1
		osd_pool_default_pg_num = 8
		osd_pool_default_pgp_num = 8
		osd_crush_chooseleaf_type = 0
		mon_allow_pool_size_one = true
		objecter_tick_interval = 1
		[mon]
		mon_data = $1/mon
		paxos_propose_interval = 0.05
		paxos_min_wait = 0.01
		[osd]
		osd_data = $1/osd
		admin_socket = $1/\$name.asok
		osd_objectstore = bluestore
		osd_class_dir = $(echo /usr/lib/*/rados-classes)
		osd_client_watch_timeout = ${ceph_watch_s:-12}
		osd_pool_default_read_lease_ratio = 180
		bluestore_block_size = 4294967296
	END
}

mon_up() {
	ceph-mon -c "$ceph_conf" -i a -f > "$ceph_dir/mon.out" 2>&1 &
	mon_pid=$!
}

osd_up() {
	ceph-osd -c "$ceph_conf" -i 0 -f > "$ceph_dir/osd.out" 2>&1 &
	osd_pid=$!
}

ceph_up() {
	ceph_dir=$1 ceph_conf=$1/ceph.conf
	mkdir -p "$1/mon" "$1/osd" && ceph_conf_make "$1" "$2" > "$ceph_conf" || return 1
	{
		ceph-authtool -C "$1/keyring" --gen-key -n mon. --cap mon 'allow *'
		ceph-authtool "$1/keyring" --gen-key -n client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
		ceph-authtool "$1/keyring" --gen-key -n osd.0 --cap mon 'allow profile osd' --cap osd 'allow *'
		ceph-authtool "$1/keyring" --gen-key -n client.holdfast --cap mon 'profile rbd' --cap osd 'profile rbd'
		monmaptool --create --clobber --fsid 5b7e1c1e-54a2-4b6f-9a55-0b7f1e3f9d10 --addv a "[v2:$ceph_address:$2]" "$1/monmap" &&
			ceph-mon -c "$ceph_conf" -i a --mkfs --monmap "$1/monmap" --keyring "$1/keyring"
	} > "$1/mkfs.out" 2>&1 || { cat "$1/mkfs.out"; return 1; }
	mon_up
	ceph-osd -c "$ceph_conf" -i 0 --mkfs --osd-uuid 0d2f9e7e-2c35-4b4e-8d1a-7b1e6a9c4f01 >> "$1/mkfs.out" 2>&1 &
	local mkfs=$!
	timeout 120 ceph -c "$ceph_conf" osd new 0d2f9e7e-2c35-4b4e-8d1a-7b1e6a9c4f01 0 > /dev/null 2>&1 &&
		wait $mkfs || { tail -n 20 "$1"/*.out; return 1; }
	osd_up
	timeout 120 ceph -c "$ceph_conf" osd pool create rbd 8 > /dev/null 2>&1 &&
		timeout 120 rbd -c "$ceph_conf" pool init rbd || { tail -n 20 "$1"/*.out; return 1; }
}

osd_port() {
	timeout 120 ceph -c "$ceph_conf" osd dump -f json 2> /dev/null |
		jq -r ".osds[] | select(.osd == $1).public_addrs.addrvec[].addr | sub(\".*:\"; \"\")"
}

osd_of() {
	timeout 120 ceph -c "$ceph_conf" osd map "$1" "$2" -f json 2> /dev/null | jq .acting_primary
}

osd_pin() {
	local group end=$((SECONDS + 120))
	group=$(timeout 120 ceph -c "$ceph_conf" osd map "$1" "$2" -f json 2> /dev/null | jq -r .pgid)
	timeout 120 ceph -c "$ceph_conf" osd pg-upmap "$group" "$3" 2> /dev/null || return 1
	until timeout 120 rados -c "$ceph_conf" -p "$1" stat "$2" > /dev/null && [ "$(osd_of "$1" "$2")" = "$3" ]; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.2
	done
}

# A listing needs all placement groups. One that has to be copied first asks for a temporary mapping before it becomes active.
ceph_settled() {
	local pool
	for pool; do timeout 120 rados -c "$ceph_conf" -p "$pool" ls > /dev/null || return 1; done
	[ "$(timeout 120 ceph -c "$ceph_conf" osd dump -f json 2> /dev/null | jq -c .pg_temp)" = '[]' ]
}

osd_more() {
	local n=${1:-1}
	local id=${n}d2f9e7e-2c35-4b4e-8d1a-7b1e6a9c4f02 conf=$ceph_dir/more.$n.conf log=$ceph_dir/more.$n.out
	mkdir -p "$ceph_dir/more.$n"
	sed "s|osd_data = .*|osd_data = $ceph_dir/more.$n|" "$ceph_conf" > "$conf"
	{
		ceph-authtool "$ceph_dir/keyring" --gen-key -n "osd.$n" --cap mon 'allow profile osd' --cap osd 'allow *'
		timeout 120 ceph -c "$ceph_conf" auth add "osd.$n" -i "$ceph_dir/keyring" && timeout 120 ceph -c "$ceph_conf" osd new "$id" "$n" &&
			ceph-osd -c "$conf" -i "$n" --mkfs --osd-uuid "$id"
	} > "$log" 2>&1 || { cat "$log"; return 1; }
	ceph-osd -c "$conf" -i "$n" -f >> "$log" 2>&1 &
	osd_more_pid=$!
	osd_more_pids+=" $!"
	until [ -n "$(osd_port "$n")" ]; do
		kill -0 $osd_more_pid || { cat "$log"; return 1; }
		sleep 0.2
	done
}

ceph_down() {
	local p
	for p in $osd_more_pids $osd_pid $mon_pid; do
		kill -CONT "$p" 2> /dev/null
		kill -9 "$p" 2> /dev/null
		wait "$p" 2> /dev/null
	done
	mon_pid='' osd_pid='' osd_more_pid='' osd_more_pids=''
}
