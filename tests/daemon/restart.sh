#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The portals' sockets in the descriptor store of a service manager (service_manager.py, with the settings of conf/holdfast.service).
#
#	tests/daemon/restart.sh [BUILD_DIR]
# shellcheck disable=SC2317,SC2154 # functions are called through ok; cli_lib.sh sets ports
if [ -z "${UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -n true 2> /dev/null; then
	UNSHARED=1 exec unshare -n bash "$0" "$@"	# for a portal on every address
fi
# shellcheck source=tests/daemon/local_lib.sh
. "$(dirname "$0")/local_lib.sh"
need ss ip
[ -z "${UNSHARED:-}" ] || set_up ip link set lo up
manager=''
volume=$(mktemp -d -p /dev/shm) # --failover refuses the root file system
trap '[ -z "$manager" ] || kill "$manager"; cleanup; rm -r "$volume"' EXIT
first="{name: a, listen: '127.0.0.1:${ports[0]}'}"
second="{name: b, listen: '127.0.0.1:${ports[1]}'}"

# configure PORTALS
configure() {
	cat > "$volume/a.yaml" <<-END
		state_dir: $volume/state
		control: $S
		reactors: 2
		$LIMITS
		portals: [$1]
		targets:
		  - name: $IQN:cluster1
		    luns:
		      - {lun: 0, name: csv, path: $volume/csv.img, size: 16M}
		      - {lun: 1, name: slow, path: $volume/slow.img, size: 16M, filters: "delay:ms=200"}
		      - {lun: 2, name: hung, path: $volume/hung.img, size: 16M, filters: "fault:op=write,hang,while=$D/hang"}
	END
}
events() { grep -c "^$1" "$D/events"; }
more_than() { [ "$(events "$2")" -gt "$1" ]; }
# after EVENT COMMAND...: runs the command, and waits until the manager reports this event once more.
after() {
	local before
	before=$(events "$1")
	"${@:2}" && soon more_than "$before" "$1" && daemon=$(< "$D/pid")
}
spawn() {
	python3 tests/daemon/service_manager.py --pid-file "$D/pid" "$@" >> "$D/events" 2> "$D/log" &
	manager=$!
}
# service_start UNIT [OPTION...]
service_start() {
	: > "$D/events"
	after ready spawn --unit "$1" "$B/holdfastd" --config "$volume/a.yaml" "${@:2}"
}
service_restart() { after ready kill -USR1 "$manager"; }
service_stop() { kill "$manager" && service_ended; }
service_ended() {
	await_end "$daemon" 2> /dev/null
	wait "$manager"
	exit_status=$? manager='' daemon=''
	stopped_well "$exit_status" "$D/log"
}
# socket N: prints the inode of the socket that listens at that port of the test.
socket() { ss -Htlne "sport = :${ports[$1]}" | grep -o 'ino:[0-9]*'; }
kept() { [ -n "$2" ] && [ "$(socket "$1")" = "$2" ]; }
replaced() { socket "$1" > "$out" && ! kept "$@"; }
closed() { ! socket "$1"; }
holds() { [ "$(grep ^store "$D/events" | tail -n 1)" = "store $1" ]; }
serves() { printf '%s\n' "open $IQN:cluster1 $IQN:probe 1" | python3 tests/daemon/nexus.py "${ports[$1]}" > "$out" 2> "$err"; }
no_portal_errors() { ! grep event=portal "$D/log"; }
# session HOST: the host logs in and clears its unit attentions; sets $s to the session's number.
session() {
	local lun
	tell open "$IQN:cluster1" "$IQN:$1" 1 && s=$((${answer#open } - 1)) || return
	for lun in 0 1 2; do soon told "status 00" ready "$s" "$lun" || return; done
}
LOGOUT="async 1 0 1" RECONNECT="async 2 0 0"
unit=conf/holdfast.service

# ---- restarts and crashes --------------------------------------------------------------------------
configure "$first, $second"
set_up service_start $unit
a=$(socket 0) b=$(socket 1)
ok "the store has both sockets when the daemon is ready" holds 2
ok "a restart" service_restart
ok "keeps the first socket" kept 0 "$a"
ok "and the second" kept 1 "$b"
ok "which serves" serves 1
ok "the store has each socket once" holds 2
ok "a crash" after ready kill -KILL "$daemon"
ok "keeps the socket, too" kept 0 "$a"
ok "which serves" serves 0

# ---- what hosts are told ---------------------------------------------------------------------------
hosts_start
set_up session n1
ok "a host registers" told "status 00" register "$s" 0 0x1234
ok "and reserves a disk" told "status 00" reserve "$s" 0 0x1234 1
tell write "$s" 1 512 '&'
tell ready "$s" 0 # so the write has arrived
ok "a restart during a write" service_restart
ok "answers it, and then tells the host to reconnect at once" told "status 00, $RECONNECT" rest "$s"
set_up session n2
ok "the reservation holds" told "status 18" write "$s" 0 512
healthy=$s
set_up session n1
touch "$D/hang"
tell write "$s" 2 512 '&'
tell ready "$s" 0
starts=$(events ready)
kill -USR1 "$manager"
ok "a write that hangs does not keep that message from another host" told "$RECONNECT" rest "$healthy"
ok "and gets no answer" told "" rest "$s"
rm "$D/hang"
ok "the daemon returns" soon more_than "$starts" ready
daemon=$(< "$D/pid")

set_up session n1
kill "$manager"
ok "a stop asks for a logout" told "$LOGOUT" rest "$s"
ok "and ends cleanly" service_ended

# A manager that keeps the store after a stop must not keep the port open.
set_up service_start $unit
kill -STOP "$manager"
kill "$daemon"
ok "SIGTERM closes the port, though the store has the socket" soon closed 0
kill -CONT "$manager"
ok "and the daemon ends cleanly" service_ended

# restart_without_store WHAT UNIT [OPTION...]
restart_without_store() {
	set_up service_start "${@:2}"
	ok "$1: nothing is stored" [ "$(events store)" = 0 ]
	set_up session n1
	ok "$1: a restart" service_restart
	ok "$1: asks for a logout" told "$LOGOUT" rest "$s"
	ok "$1: the stop" service_stop
}
grep -v 'FileDescriptorStoreMax=\|FDSTORE=' $unit > "$D/unit"
restart_without_store "no store" "$D/unit"
restart_without_store "--failover" $unit --failover
hosts_stop

# ---- starts that fail ------------------------------------------------------------------------------
# journaled COMMAND...: its standard error, $D/log, counts as the journal.
journaled() { JOURNAL_STREAM=$(stat -c %d:%i "$D/log") "$@"; }
# refused CAUSE
refused() {
	: > "$D/events"
	journaled spawn --unit $unit "$B/holdfastd" --config "$volume/a.yaml"
	soon more_than 0 ended && grep -qx "ended 78" "$D/events" || return
	wait "$manager"
	manager=''
	grep -q "^status $volume/a.yaml:.*$1" "$D/events" && grep -q "^<3>$volume/a.yaml:.*$1" "$D/log"
}
for wrong in "colour: red" "["; do
	echo "$wrong" >> "$volume/a.yaml"
	ok "no restart, and the cause is shown: $wrong" refused "${wrong//[:[]*/}"
	[ -z "$manager" ] || service_stop
	HOLDFAST_CONFIG_EXIT_STATUS=78 check_config "$volume/a.yaml"
	ok "--check still exits with 1" [ $rc = 1 ]
	"$B/holdfastd" --config "$volume/a.yaml" 2> "$err"
	ok "and so does a start without the unit" [ $? = 1 ]
	configure "$first, $second"
done
sed -i "s,^control: .*,control: $D/no/such/control.sock," "$volume/a.yaml"
: > "$D/events"
spawn --unit $unit "$B/holdfastd" --config "$volume/a.yaml"
set_up soon more_than 0 ended
ok "nor with a wrong path for the control socket" grep -qx "ended 78" "$D/events"
ok "which is shown" grep -q "^status control: $D/no/such" "$D/events"
grep -qx "ended 78" "$D/events" || kill "$manager"
wait "$manager"
configure "$first, $second"
echo "import_incomplete: on" >> "$volume/a.yaml" # for a warning
JOURNAL_STREAM=1:1 set_up start "$volume/a.yaml"
ok "a log that is not the journal has no priorities" grep -q '^ts=.* event=ready' "$D/log"
: > "$D/events"
rm "$D/log" && touch "$D/log"
journaled spawn --unit $unit "$B/holdfastd" --config "$volume/a.yaml"
ok "a start beside another daemon is repeated" soon more_than 1 "ended 1"
ok "until that one has ended" after ready finish TERM
ok "an error has its priority" grep -q '^<3>ts=[^ ]* level=error ' "$D/log"
ok "a warning about the configuration, too" grep -q "^<4>$volume/a.yaml.*: warning: " "$D/log"
ok "and information" logs '^<6>ts=[^ ]* level=info event=ready'
set_up service_stop

configure "$first, $second"
mv "$volume/a.yaml" "$volume/late.yaml"
: > "$D/events"
spawn --unit $unit "$B/holdfastd" --config "$volume/a.yaml"
ok "a file that is not mounted yet is reported" soon more_than 0 "status .*cannot open"
ok "and awaited" after ready mv "$volume/late.yaml" "$volume/a.yaml"
set_up service_stop

# ---- a handover ------------------------------------------------------------------------------------
set_up service_start $unit
set_up service_restart
a=$(socket 0)
ok "a handover of a daemon with sockets from the store" after ready hf upgrade
ok "keeps the socket" kept 0 "$a"
ok "the store has each once" holds 2
ok "the service was reloading meanwhile" [ "$(events reloading)" = 1 ]
# The daemon is stopped until its client has gone.
abandon_upgrade() {
	kill -STOP "$daemon"
	python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.sendall(b"""{"cmd": "upgrade"}\n""")' "$S"
	kill -CONT "$daemon"
}
ok "it is ready again after an upgrade that is given up" after ready abandon_upgrade
ok "as the log says" logs "event=upgrade_failed .*client has gone"
ok "a crash after it" after ready kill -KILL "$daemon"
ok "keeps the socket, too" kept 0 "$a"
ok "which serves" serves 0

# ---- descriptors for another process ---------------------------------------------------------------
set_up service_stop
LISTEN_PID=$$ LISTEN_FDS=1 LISTEN_FDNAMES=portal start "$volume/a.yaml" 3< /dev/zero
ok "the daemon leaves descriptors alone that are not meant for it" [ "/proc/$daemon/fd/3" -ef /dev/zero ]
ok "and stops" finish TERM
set_up service_start $unit

# ---- another configuration -------------------------------------------------------------------------
configure "$first"
hf reload --force
ok "a reload closes the port of a removed portal" closed 1
ok "and takes it out of the store" soon holds 1
configure "$first, $second"
hf reload
ok "a new portal goes into the store" soon holds 2
b=$(socket 1)
configure "${second/name: b/name: c}"
ok "a restart without the first portal, and with another name for the second" service_restart
ok "closes the first port" closed 0
ok "keeps the second socket" kept 1 "$b"
ok "and only that is stored" holds 1
configure "${second/\}/, congestion: reno\}}"
if [ "$(< /proc/sys/net/ipv4/tcp_congestion_control)" = reno ]; then
	skip "another congestion control: reno is the default"
else
	ok "a restart with another congestion control" service_restart
	ok "makes a new socket" replaced 1 "$b"
fi
b=$(socket 1)
configure "${second/127.0.0.1/127.0.0.2}"
ok "a restart with another address" service_restart
ok "makes a new socket" replaced 1 "$b"
if [ -z "${UNSHARED:-}" ] || [ ! -e /proc/net/if_inet6 ]; then
	skip "IPV6_V6ONLY: needs root, a network namespace and IPv6"
else
	every="{name: every, listen: '[::]:${ports[1]}'}"
	configure "$every, ${second/127.0.0.1/127.0.0.2}"
	set_up service_restart
	configure "$every"
	ok "a restart without the portal that had IPv4 on the port of [::]" service_restart
	ok "leaves IPv4 to that one" serves 1
	configure "$every, $second"
	ok "a restart with such a portal again" service_restart
	ok "gives each a socket" holds 2
fi
ok "no port was found in use" no_portal_errors

# ---- a daemon that cannot start --------------------------------------------------------------------
echo nonsense >> "$volume/a.yaml"
ok "a restart with a wrong configuration fails" after "ended 78" kill -USR1 "$manager"
ok "and leaves no port open" soon closed 1
wait "$manager"
configure "$first"
ok "it starts when the configuration is repaired" service_start $unit
ok "and stops" service_stop
ok "no sanitizer report" clean_log
result
