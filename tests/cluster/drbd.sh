#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/two-servers.md with DRBD 8.4, set up by `holdfast init`: servers a and b have a disk each, and replicate over network 2. Host c holds a
# reservation and writes verified data during each event. It sees no error, no acknowledged write and no change of its reservation is
# lost, and there are never two primaries. After each event both disks become equal again.
#
#	HF_EVENTS="switch ..."	only these of the functions event_*, in this order
#	HF_OUTAGE=620		seconds for which the fence device is silent; 620 also outlasts the default limit of drbdadm
# The variables in single quotes are those of the guests.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pair.sh"
hf_begin "drbd${HF_SERVER_ROOT:+-$HF_SERVER_ROOT}"
pair_begin
events=${HF_EVENTS:-upgrade switch services active_lost failback old_handler standby_lost fencing_fails link_split stale_standby
	all_split both_lost last_resort}
share=$HF_RUN/share
data_mib=319 # the disks have one more, for DRBD's metadata
key=1        # of the reservation
stop=/hf/stop-writer

peer() { [ "$1" = a ] && echo b || echo a; }

# on_server NODE COMMANDS: like guest, with the functions of guest-drbd.sh.
on_server() {
	guest "$1" ". /hf/guest-drbd.sh; $2"
}

# powered COMMAND...: waits until the command succeeds, and is the fence device meanwhile.
powered() {
	hf_wait switch_and "$@" || fail "waited too long for: $*"
}

switch_and() {
	power_switch
	"$@"
}

replica_boot() {
	server_up "$1" ubd "$HF_RUN/$1.disk"
	rm -f "$share/fenced.$1"
	guest "$1" 'modprobe drbd'
	guest_start "$1" ". /hf/guest-drbd.sh; watch_role $(peer "$1")"
}

# servers_back NODE...: they boot and join the cluster.
servers_back() {
	local node
	for node; do
		replica_boot "$node"
		server_restore "$node"
	done
	servers_join "$@"
}

servers_join() {
	local node
	cluster_start "$@"
	for node; do
		logged "$node" "Result of start operation for drbd on $node: ok"
	done
}

# primary_is NODE: checks that it is the only primary that runs, and sets on to it and off to the other server.
primary_is() {
	on=$1 off=$(peer "$1")
	[ ! -e "$share/two-primaries" ] || fail "there were two primaries"
	[ -e "$share/$on/primary" ] || fail "$on is not primary"
	[ ! -e "$share/$off/primary" ] || hf_guest_gone "$off" || fail "$off is primary, too"
}

# redundant: waits until `off` could take over, and checks that it has the same data.
redundant() {
	on_server "$on" 'wait_for drbd_says "cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate"
		wait_for unconstrained'
	HF_NAP=0.5 hf_wait cmp -n "${data_mib}M" "$HF_RUN/a.disk" "$HF_RUN/b.disk" || fail "the disks differ after the resync"
	primary_is "$on"
	guest "$on" 'holdfast --json status | tr -d " \n" | grep -F "\"device\":\"/dev/drbd0\",\"state\":\"in_sync\""'
	standby_ready
	say "$on serves, $off is up to date"
}

# writer_start: c changes the key of its reservation, and begins to write. The job's last write, elsewhere, makes it outlast the event
# even if the writer has missed that.
writer_start() {
	guest c "sg_persist --out --register --param-rk=$key --param-sark=$((key + 1)) /dev/csv1
		rm -f $stop"
	key=$((key + 1))
	guest_start c "background; /hf/stamp-dev -w 30 run /dev/csv1 /tmp/ledger through 2 3600 $stop
		dd if=/dev/zero of=/dev/csv1 bs=4k seek=8k count=1 oflag=direct status=none"
	guest c 'writes_wait /dev/csv1 20'
}

# writer_check [WHAT AIM]: call it when the event has stalled the host. The writer ends after the writes that are waiting now, because
# later ones could overwrite a lost write and hide it. Reports the pause, and checks data and reservation.
writer_check() {
	local said
	sleep 0.5
	: >"$share/${stop##*/}"
	powered test -s "$share/c/${HF_BACK[c]}.rc"
	said=$(guest_wait c)
	[[ $said =~ pause\ ([0-9]+) ]]
	[ $# = 0 ] || timed "$1, longest pause" "${BASH_REMATCH[1]}" "$2"
	data_check
}

data_check() {
	guest c "/hf/stamp-dev check /dev/csv1 /tmp/ledger
		sg_persist --in --read-reservation /dev/csv1 | grep -x ' *Key=0x$key'"
}

# diverge: c writes while only `on` gets the data, and its status says so.
diverge() {
	writer_start
	writer_check
	guest "$on" 'holdfast status | grep "WARNING: /dev/drbd0: the replica is disconnected, so"'
}

# switch_over WHAT: moves the service to `off`.
switch_over() {
	local stops
	stops=$(address_stops)
	writer_start
	guest_start "$on" "$(move_to "$off")"
	powered address_stopped "$stops"
	writer_check "$1" 3000
	guest_wait "$on" >/dev/null
	primary_is "$off"
}

address_stops() { grep -ciF "Result of stop operation for address on $on: ok" "$share/$on/pacemaker.log" || :; }
address_stopped() { [ "$(address_stops)" -gt "$1" ]; }

# One upgrade follows the other while Pacemaker runs three monitor operations, each of which ends by writing the agent's list of devices.
# The daemon gets priority, because a pause of 2 s in a guest with one busy processor would let the host's ping time out.
event_upgrade() {
	local stops before said
	stops=$(address_stops)
	before=$(reconnects)
	writer_start
	said=$(guest_says "$on" "renice -n -5 -p \$(pidof holdfastd)
		for monitor in 1 2 3; do
			touch /tmp/before
			until [ /run/resource-agents/holdfast-target.devices -nt /tmp/before ]; do
				$(guide two-servers upgrade)
			done
		done")
	writer_check upgrade 100
	expect "failed monitor operations" "$(grep -cE 'Unexpected result .* of target' "$share"/[ab]/pacemaker.log | cut -d: -f2 | xargs)" "0 0"
	expect "stops of the address" "$(address_stops)" "$stops"
	expect "reconnects" "$(reconnects)" "$before"
	expect "sessions" "$(grep ^sessions <<<"$said" | sort -u)" "sessions: 2 handed over, 0 logged out"
	say "$(grep -c ^upgraded <<<"$said") upgrades, $(grep ^upgraded <<<"$said" | sort -u | wc -l) processes"
}

reconnects() { grep -c "after recovery" "$share/c/iscsid.log" || :; }

event_switch() { switch_over "planned switch"; }

event_failback() { switch_over "failback"; }

event_services() { services_follow; }

event_active_lost() {
	writer_start
	guest_kill "$on"
	writer_check "power cut of the active server" 15000
	primary_is "$off"
	diverge
	servers_back "$off"
}

# A cluster that was set up by hand has the handler of drbd-utils. The guide's command replaces it without a restart.
event_old_handler() {
	guests "a b" "sed -i 's,fence-peer \".*\",fence-peer \"/usr/lib/drbd/crm-fence-peer.sh --timeout 999999999\",' /etc/drbd.d/holdfast.res"
	if [ "${HF_SERVER_ROOT:-}" = debian13 ]; then standby_warns "would suspend I/O for ever"; else standby_ready; fi
	guests "a b" "$(guide two-servers handler)"
}

event_standby_lost() {
	writer_start
	guest_kill "$off"
	writer_check "power cut of the standby" 15000
	powered test -e "$share/fenced.$off"
	diverge
	servers_back "$off"
}

# The active server cannot tell a dead standby from one that will fence it and take over. So no write may end before the administrator
# confirms that the standby is off, not even after the 90 s for which DRBD's handler waits by default. The service keeps running.
event_fencing_fails() {
	local outage=${HF_OUTAGE:-105} ended confirm stops
	stops=$(address_stops)
	guest c "echo $((outage + HF_GUARD)) >/sys/dev/block/\$(stat -L -c %Hr:%Lr /dev/csv1)/device/timeout"
	writer_start
	guest_kill "$off"
	hf_wait test -e "$share/fence.$off" || fail "$on did not try to fence $off"
	ended=$(writes_ended)
	sleep "$outage"
	expect "writes that have ended" "$(writes_ended)" "$ended"
	confirm=$(guide two-servers confirm)
	guest "$on" "${confirm/--confirm b/--confirm $off}"
	guest c 'writes_wait /dev/csv1 20
		echo 30 >/sys/dev/block/$(stat -L -c %Hr:%Lr /dev/csv1)/device/timeout'
	writer_check
	diverge
	expect "stops of the address" "$(address_stops)" "$stops"
	servers_back "$off"
}

writes_ended() { guest_says c 'read -r _ _ _ _ ended _ </sys/dev/block/$(stat -L -c %Hr:%Lr /dev/csv1)/stat; echo $ended'; }

# Both servers stay in the cluster, and the active one goes on alone.
link_cut() {
	writer_start
	path_cut "$off" 2
	writer_check "$@"
	diverge
	guest_runs "$off"
	primary_is "$on"
}

# A move to the server with old data must not even interrupt the service.
event_link_split() {
	local stops
	stops=$(address_stops)
	link_cut "split of the replication link" 15000
	standby_warns "the DRBD replica is not up to date"
	standby_warns "the constraint drbd-fence-by-handler-holdfast-replica forbids it"
	guest "$on" "$(move_to "$off")"
	expect "stops of the address" "$(address_stops)" "$stops"
	path_mend "$off" 2
}

# The active server loses its power while it has the only current data. The standby must not take over: the host waits until the lost
# server is back.
event_stale_standby() {
	link_cut
	writer_start
	guest_kill "$on"
	path_mend "$off" 2
	powered test -e "$share/fenced.$on"
	guest "$off" 'crm_resource --wait'
	[ ! -e "$share/$off/primary" ] || fail "$off was promoted with old data"
	servers_back "$on"
	writer_check
	primary_is "$on"
}

# The hosts still reach both servers. The active one should win, but the data must be safe with either.
event_all_split() {
	local cut=$off
	writer_start
	path_cut "$cut" 2
	path_cut "$cut" 3
	writer_check "split of all links" 15000
	powered compgen -G "$share/fenced.?"
	if [ -e "$share/fenced.$on" ]; then primary_is "$off"; else primary_is "$on"; fi
	diverge
	path_mend "$cut" 2
	path_mend "$cut" 3
	servers_back "$off"
}

# Either server may take over. Real ones keep Pacemaker's configuration on their own disks.
event_both_lost() {
	cib_keep "$on"
	writer_start
	guest_kill "$on"
	guest_kill "$off"
	rm -f "$share/$on/primary" "$share"/fence.?
	servers_back a b
	writer_check
	if [ -e "$share/a/primary" ]; then primary_is a; else primary_is b; fi
}

# The server with the only current data never returns, and the other one knows that its copy is old, as after `pcs node standby`.
# The host then finds the data and the reservation from before the link was cut.
event_last_resort() {
	writer_start
	writer_check
	guest c 'cp /tmp/ledger /tmp/old-ledger'
	path_cut "$off" 2
	diverge
	guest "$off" 'drbdadm outdate holdfast'
	guest_kill "$on"
	path_mend "$off" 2
	powered test -e "$share/fenced.$on"
	guest "$off" "$(guide two-servers last-resort)"
	key=$((key - 1))
	guest c 'mv /tmp/old-ledger /tmp/ledger'
	data_check
	primary_is "$off"
	on_server "$on" 'fails unconstrained'
	replica_boot "$off"
	server_restore "$off"
	guest "$off" "$(guide two-servers discard)"
	servers_join "$off"
}

# ---- the servers
cp "$HF_DIR/guest-drbd.sh" "$share/"
truncate -s "$((data_mib + 1))M" "$HF_RUN/a.disk" "$HF_RUN/b.disk"
replica_boot a
replica_boot b
pair_init "$(guide two-servers init-drbd)"
primary_is a
services_add

# ---- the host
HF_GUEST_MEMORY=192M guest_boot c
host_login c
guest c "sg_persist --out --register --param-sark=$key /dev/csv1
	sg_persist --out --reserve --param-rk=$key --prout-type=5 /dev/csv1"
redundant

for event in $events; do
	say "event: $event"
	"event_$event"
	redundant
done
guest c no_io_errors
say "done"
