#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Something hangs and must not delay anything else: a file of a query, a client that does not read, a log that nobody reads, a
# service manager that does not listen, the file system of state_dir. Other clients are answered. SIGTERM ends the daemon,
# with all data on the disks and all locks released.
#
#	tests/daemon/still.sh [BUILD]
if [ -z "${STILL_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	STILL_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
. "$(dirname "$0")/local_lib.sh"
clients=() busy=''

# First let everything continue that hangs here, and then wait for the processes.
leave() {
	thaw
	[ -z "$busy" ] || kill "$busy" 2> /dev/null
	[ ${#clients[@]} = 0 ] || kill "${clients[@]}" 2> /dev/null
	[ -z "$daemon" ] || kill -9 "$daemon" 2> /dev/null
	wait 2> /dev/null
	daemon=
	cleanup
}
trap leave EXIT
need python3 jq
clients_end() {
	kill "${clients[@]}" 2> /dev/null
	wait "${clients[@]}" 2> /dev/null
	clients=()
}

# Checks that there is an answer. Things hang here until the test releases them, so a command that waits for them gets none.
answers() { hf "$@"; [ "$rc" = 0 ]; }
asks() { answers --json "${@:2}" && json "$1"; }	# FILTER COMMAND...
ends() { # WHAT: SIGTERM ends the daemon although that hangs
	kill "$daemon"
	await_end "$daemon" ${frozen:+T} || { kill -9 "$daemon"; return 1; }
	figure "stop while $1 hangs" "$stop_ms" ms max 12500
	[ -n "$frozen" ] && return 0	# the exit status arrives when the last thread ends
	wait "$daemon" 2> /dev/null
	daemon=
}
flushed() { ! grep -qE 'last flush|ios=' "$1" || stalled; }	# LOG
hanging() { [ "$(questions)" -gt 0 ]; }

# ---- a daemon that accepts nobody: its client waits for 10 s, beside the next part ---------------
python3 - "$D/busy.sock" <<'END' > "$D/busy" &
import socket, sys, time
s = socket.socket(socket.AF_UNIX)
s.bind(sys.argv[1])
s.listen(0)
c = [socket.socket(socket.AF_UNIX) for _ in range(2)]
try:
    for one in c:
        one.setblocking(False)
        one.connect(sys.argv[1])
except BlockingIOError:
    print("full", flush=True)
    time.sleep(600)
END
busy=$!
soon grep -qs full "$D/busy"
timeout 120 "$D/holdfast" --socket "$D/busy.sock" status > /dev/null 2> "$D/busy.err" &
unaccepted=$!

# ---- a file in state_dir hangs: a pipe without a writer stands in for it -------------------------
config "$D/a.yaml" "${ports[0]}" state-a "$S"
ok "it starts" start "$D/a.yaml"
answers --json lun list
file() { # NAME KIND
	local uuid
	uuid=$(jq -r ".luns[] | select(.name == \"$1\").uuid" "$out")
	echo "$D/state-a/lu-${uuid//-/}.$2.0"
}
history=$(file csv history) journal=$(file quorum witness)
hang() { rm -f "$1" && mkfifo "$1"; }
go_on() { # readers of the pipe see the end of the file, and the pipe is removed
	exec 8<> "$1"
	rm -f "$1"
	exec 8>&-
}
ask() { timeout 60 "$D/holdfast" --socket "$S" pr history csv > "$D/hung.out" 2> "$D/hung.err" & clients+=($!); }

hang "$history"
ask
ok "a question hangs" soon hanging
ok "others are answered" answers status
ok "a change of reservations is made" answers pr clear --force many
ok "another LUN's history is read" answers pr history many
wait "${clients[0]}"
rc=$?
cp "$D/hung.err" "$err"
ok "the answer says what hangs" says 1 "the file system of state_dir ($D/state-a) does not answer"
for _ in {1..20}; do ask; done
ok "many of them hold up nobody" answers lun list
ok "and cost few threads" [ "$(questions)" -le 8 ]
clients_end
go_on "$history"
ok "what hung is over" soon no_questions
ok "and can be asked again" answers pr history csv
hang "$journal"
timeout 600 "$D/holdfast" --socket "$S" witness log --follow quorum > "$D/follow" 2> "$D/follow.err" &
clients=($!)
hf witness log quorum
ok "the journal of a witness: the same" says 1 "does not answer"
ok "who follows it is told" soon grep -q "does not answer" "$D/follow.err"
ok "its story is told all the same" answers witness explain quorum
go_on "$journal"
soon no_questions
ok "and goes on" kill -0 "${clients[0]}"
clients_end
hang "$history"
ask
ok "a question hangs again" soon hanging
ok "SIGTERM ends the daemon meanwhile" ends "a query"
ok "which is said" eval 'grep -q "unfinished=1$" "$D/log" || stalled'
ok "what was cached is on its disks" flushed "$D/log"
clients_end
rm -f "$history"
hang "$journal"
ok "it starts though the journal of a witness hangs" start "$D/a.yaml"
ok "the witness is served" soon asks '.luns[0].state == "ready"' lun list quorum
ok "and what hangs is said" logs 'event=journal lun=quorum .*do not answer'
ok "it ends without the journal" ends "a journal"
rm -f "$journal"

# ---- a daemon that accepts nobody; a client that does not read its answers; a service manager that does not listen -------------
wait "$unaccepted"
rc=$?
cp "$D/busy.err" "$err"
ok "a daemon that accepts nobody is not waited for without end" says 1 "holdfastd accepts no connection"
ok "it starts again" start "$D/a.yaml"
python3 - "$S" <<-'END' > "$D/mute" &
	import socket, sys, time
	s = socket.socket(socket.AF_UNIX)
	s.connect(sys.argv[1])
	s.settimeout(1)
	try:
	    while True:
	        s.sendall(b'{"cmd":"lun list"}\n' * 1000)
	except socket.timeout:
	    print("full", flush=True)
	    time.sleep(600)
END
clients=($!)
ok "a client asks and does not read" soon grep -qs full "$D/mute"
ok "others are answered" answers status
ok "SIGTERM ends the daemon cleanly" finish TERM
clients_end

python3 - "$D/notify" <<-'END' > "$D/deaf" &
	import socket, sys, time
	s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
	s.bind(sys.argv[1])
	c = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
	c.setblocking(False)
	try:
	    while True:
	        c.sendto(b"x", sys.argv[1])
	except BlockingIOError:
	    print("full", flush=True)
	    time.sleep(600)
END
clients=($!)
soon grep -qs full "$D/deaf"
export NOTIFY_SOCKET=$D/notify
ok "it starts though the service manager does not listen" start "$D/a.yaml"
ok "and serves" answers status
ok "and ends cleanly" finish TERM
unset NOTIFY_SOCKET
clients_end

# ---- nobody reads the log ------------------------------------------------------------------------
mkfifo "$D/pipe"
exec 9<> "$D/pipe"	# open at both ends, and never read
LC_ALL=C dd if=/dev/zero of="$D/pipe" bs=4096 count=10000 oflag=nonblock status=none 2> "$err"
ok "a pipe is full" grep -q 'Resource temporarily unavailable' "$err"
mute() {
	rm -f "$D/log"
	"$B/holdfastd" --config "$1" 2>&9 9>&- &
	daemon=$!
	soon answers status
}
ok "it starts though nobody reads its log" mute "$D/a.yaml"
ok "it ends cleanly" finish TERM
exec 9>&-

# ---- the file system under state_dir stands still, and has the log and the control socket, too --
media() {
	mkdir "$D/m" && truncate -s 100M "$D/fs.img" && mkfs.ext4 -q "$D/fs.img" && mount -o loop "$D/fs.img" "$D/m" &&
		fsfreeze -f "$D/m" && fsfreeze -u "$D/m"
}
[ -n "${STILL_UNSHARED:-}" ] || { skip "a file system that stands still: needs root and a mount namespace"; result; }
for tool in mkfs.ext4 fsfreeze; do
	have $tool || { skip "a file system that stands still: no $tool"; result; }
done
have_loop_devices || { skip "a file system that stands still: no loop devices"; result; }
set_up media
two() { # FILE STATE CONTROL PORT: a disk that is elsewhere
	cat > "$1" <<-END
		state_dir: $2
		control: $3
		$LIMITS
		reactors: 1
		portals: [{name: net, listen: "127.0.0.1:$4", group: 1}]
		targets: [{name: $IQN:data, luns: [{lun: 0, name: data, path: $D/data.img, size: 16M}]}]
	END
}
two "$D/frozen.yaml" "$D/m/state" "$D/m/run/control.sock" "${ports[0]}"
S=$D/m/run/control.sock
exec 9> "$D/m/log"
ok "it starts" mute "$D/frozen.yaml"
exec 9>&-
ok "its disk is served" soon asks '.luns[0].state == "ready"' lun list
hosts_start
ok "a session" told "open 1" open $IQN:data $IQN:n1 1
ok "writes" told "status 00" write 0 0 4096
set_up soon copy_is_current
freeze
hosts_stop	# its logout adds a record, which hangs
ok "SIGTERM ends it while the file system stands still" ends "the file system of state_dir"
hung=$daemon hung_stalled_ms=$stalled_ms
two "$D/next.yaml" "$D/state-next" "$D/next.sock" "${ports[1]}"
S=$D/next.sock
ok "the next daemon starts" start "$D/next.yaml"
ok "and has the disk" soon asks '.luns[0].state == "ready"' lun list
ok "and ends" finish TERM
thaw
wait "$hung" 2> /dev/null
rc=$?
ok "what hung ends when it can" [ "$rc" -le 1 ]
stalled_ms=$hung_stalled_ms
ok "and had flushed" flushed "$D/m/log"
result
