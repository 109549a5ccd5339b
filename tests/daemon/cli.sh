#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tests the command line against a real daemon: each command as text and as JSON, its errors, and the control socket.
#
#	tests/daemon/cli.sh [BUILD]
#
# CLI_SESSIONS: how many sessions one list has (default 1000).
. "$(dirname "$0")/local_lib.sh"
need jq

# ---- without a daemon ----------------------------------------------------------------------------
config "$D/a.yaml" "${ports[0]}" state-a "$S"
config "$D/b.yaml" "${ports[1]}" state-b "$S"

hf status
ok "no daemon" says 1 "is holdfastd running"
ok "no daemon: the path is named" says 1 "$S"
hf --socket "$D/$(printf 'x%.0s' {1..120})" status
ok "a path too long" says 1 "at most 107 bytes"
hf --help
ok "--help" shows '^usage: holdfast'
ok "it fits a terminal" eval '! grep -E ".{80}" "$out"'
hf --version
ok "--version" shows '^holdfast [0-9]+\.[0-9]+'
hf
ok "nothing typed" says 2 "usage: holdfast"
hf frobnicate
ok "an unknown command" says 2 "unknown command 'frobnicate'"
hf sesion lst
ok "a command misspelt" says 2 "did you mean 'session list'?"
hf statsu
ok "letters swapped" says 2 "did you mean 'status'?"
hf session
ok "half a command" says 2 "expected 'session list'"
hf lun recovr csv
ok "what may lose data is not proposed for a typo" eval 'says 2 "holdfast --help" && ! grep -q "did you mean" "$err"'
hf lun destroy csv
ok "a word that a group does not have" says 2 "'lun offline' or 'lun online' or 'lun remove' or 'lun rename')"
hf status now
ok "an argument too many" says 2 "unexpected argument 'now'"
hf --frob status
ok "an unknown option" says 2 "--frob"
hf lun recover
ok "an argument missing" says 2 "TARGET/LUN"
hf pr clear csv
ok "what destroys asks for --force" says 2 "--force"
hf pr prune csv
ok "and names --dry-run where there is one" says 2 "--dry-run"
hf --wide doctor iscsi://127.0.0.1/x/0
ok "doctor behind options of the daemon" says 2 "'doctor' must be the first argument"
hf --force status
ok "--force where it means nothing" says 2 "has no option --force"
hf pr show $'\xff'
ok "an argument that is no UTF-8" says 2 "UTF-8"

# ---- the socket ----------------------------------------------------------------------------------
sed -i 's/group: 1}/group: 1, congestion: reno}/' "$D/a.yaml"
ok "the daemon starts, its socket's directory is made" start "$D/a.yaml"
if have ss; then
	ss -tlinH "sport = :${ports[0]}" > "$out" 2> "$err"
	rc=$?
	ok "its portal has the congestion control that was asked for" shows '[[:space:]]reno[[:space:]]'
else
	skip "a portal's congestion control: no ss (Debian package iproute2)"
fi
ok "it is a socket" [ -S "$S" ]
ok "of mode 0600" [ "$(stat -c %a "$S")" = 600 ]
# Without TSAN_OPTIONS, because this user may not be able to read the suppressions file in the source tree.
as_nobody() {
	timeout 60 env -u TSAN_OPTIONS setpriv --reuid=65534 --regid=65534 --clear-groups "$D/holdfast" --socket "$S" "$@" > "$out" 2> "$err"
	rc=$?
}
if [ "$(id -u)" = 0 ]; then
	chmod 711 "$D/run"
	as_nobody status
	ok "another user is refused" says 1 "Permission denied"
	ok "and told who may" says 1 "only the user that runs holdfastd"
	as_nobody status --check
	ok "for a monitoring system that is no outage" [ "$rc $(cat "$out")" = "3 HOLDFAST UNKNOWN: this user may not ask the daemon" ]
else
	skip "permissions: not root, so nobody else to be"
fi
timeout 60 "$B/holdfastd" --config "$D/b.yaml" > "$out" 2> "$err"
rc=$?
ok "a second daemon on the same socket" says 1 "another holdfastd has this control socket"
sed "s/:${ports[1]}/:${ports[0]}/" "$D/b.yaml" > "$D/c.yaml"
timeout 60 "$B/holdfastd" --config "$D/c.yaml" > "$out" 2> "$err"
rc=$?
ok "a port that is taken" says 1 "Address already in use, 'ss -tlnp' shows by whom"
sed "s/127.0.0.1:${ports[1]}/192.0.2.77:${ports[1]}/" "$D/b.yaml" > "$D/c.yaml"
timeout 60 "$B/holdfastd" --config "$D/c.yaml" > "$out" 2> "$err"
rc=$?
ok "an address that is not ours" says 1 "no interface has this address"
sed 's/group: 1}/group: 1, congestion: nosuch}/' "$D/b.yaml" > "$D/c.yaml"
timeout 60 "$B/holdfastd" --config "$D/c.yaml" > "$out" 2> "$err"
rc=$?
ok "a congestion control the kernel has not" says 1 "congestion: the kernel does not have it"
hf status
ok "leaves the first alone" shows ready
for _ in {1..20}; do kill -HUP "$daemon"; done
ok "SIGHUP reads the configuration again" logs 'event=reload .*changes=0'
hf status
ok "and ends nothing" shows ready

# ---- each command, text and JSON -----------------------------------------------------------------
pid=$daemon
ok "status: version" shows '^holdfastd [0-9.]+, ready$'
ok "status: pid" shows "^pid +$pid\$"
ok "status: reactors" shows '^REACTOR +SERVES +CONNECTIONS'
hf session list
ok "session list without sessions" shows '^no sessions$'
hf lun list
ok "lun list: titles" shows '^TARGET +LUN +NAME +TYPE +SIZE'
ok "lun list: a row" shows "^$IQN:cluster1 +0 +csv +data +1T +512 +ready"
aligned() {
	awk 'NR == 1 { p = index($0, "NAME") } NR > 1 && (substr($0, p - 1, 1) != " " || substr($0, p, 1) == " ") { bad = 1 }
	     END { exit bad }' "$out"
}
ok "lun list: columns are aligned" aligned
hf lun list "$IQN:cluster1/7"
ok "lun list TARGET/LUN" [ "$(wc -l < "$out")" = 2 ]
hf lun list dtc
ok "lun list NAME" shows '/?dtc +data +200M +4096'
hf lun list "$IQN:cluster1/9"
ok "no such LUN" says 1 "target $IQN:cluster1 has no LUN 9"
hf lun list "$IQN:nowhere/0"
ok "no such target" says 1 "no target \"$IQN:nowhere\""
hf pr show nobody
ok "no such name" says 1 "expected TARGET/LUN, or the name of a LUN"
ok "and what to do" says 1 "holdfast lun list"
hf pr show
ok "pr show" shows "^$IQN:quorum/0 \(quorum\): no reservation, 0 registrants, generation 0\$"
hf lun recover csv
ok "lun recover of a LUN that is well" shows '\(csv\) is ready$'
# Options may stand anywhere.
timeout 60 "$D/holdfast" status --json "--socket=$S" > "$out" 2> "$err"
rc=$?
ok "options behind the command" [ $rc = 0 ]

ok "status --json" json ".pid == $pid and .state == \"ready\" and (.version | type) == \"string\""
ok "status --json: members" json '[.uptime_s, .sessions, .sessions_max, .connections, .half_open,
	.half_open_max, .tasks, .buffers.used, .buffers.budget, .log_dropped, .targets,
	.luns.total, .luns.ready, .luns.waiting_for_lock, .luns.failed] | all(type == "number")'
ok "status --json: reactors" json '([.reactors[].serves] == ["all", "all", "witness"]) and (.reactors[] | [.reactor, .turns,
	.sleeps, .messages, .ios, .cpu_us, .connections, .sessions, .tasks] | all(type == "number"))'
ok "status --json: portals" json ".portals == [{\"name\": \"net\", \"listen\": \"127.0.0.1:${ports[0]}\", \"group\": 1,
	\"listening\": true, \"why\": null}]"
hf --json session list
ok "session list --json" json '.sessions == [] and .missed == 0'
hf --json lun list
ok "lun list --json" json '[.luns[] | .name] == ["quorum", "csv", "dtc", "slow", "many"]'
ok "lun list --json: a LUN" json ".luns[2] | .target == \"$IQN:cluster1\" and .lun == 7 and .size == 209715200 and
	.block_size == 4096 and .state == \"ready\" and .engine == \"memory\" and .backend == \"memory\" and .path == null"
ok "lun list --json: a file" json ".luns[1].path == \"$D/state-a/csv.img\" and .luns[0].type == \"witness\""
ok "lun list --json: identity" json '.luns[] | (.uuid | test("^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")) and
	(.naa | test("^6[0-9a-f]{31}$")) and (.serial | length) == 32'
ok "lun list --json: an identity that is given" json '.luns[2] | .naa == "30000001000000ab" and .serial == "S 1"'
ok "lun list --json: counters" json '.luns[0].counters | [.read.ios, .write.bytes, .flush.ios, .discard.ios, .zero.ios,
	.conflicts, .parked] | all(. == 0)'
hf --json pr show csv
ok "pr show --json" json ".luns == [{\"target\": \"$IQN:cluster1\", \"lun\": 0, \"name\": \"csv\", \"state\": \"ready\", \"served\": true, \"state_text\": \"hosts are served\", \"severity\": null, \"advice\": null, \"why\": null, \"known\": true, \"type\": 0,
	\"type_name\": \"none\", \"scope\": null, \"generation\": 0, \"aptpl\": false, \"reserve6\": null, \"registrants\": []}]"
hf --json lun list "$IQN:cluster1/9"
ok "errors with --json are on standard error" says 1 "has no LUN 9"
ok "standard output has only the error" jq_true 'keys == ["error"] and .error.code == "not_found"' < "$out"

# ---- the protocol --------------------------------------------------------------------------------
raw() { # sends standard input to the socket and prints the answers; fails if the daemon is silent for two minutes
	python3 -c '
import socket, sys
s = socket.socket(socket.AF_UNIX)
s.settimeout(120)
s.connect(sys.argv[1])
s.sendall(sys.stdin.buffer.read())
s.shutdown(socket.SHUT_WR)
while True:
    b = s.recv(65536)
    if not b:
        break
    sys.stdout.buffer.write(b)
' "$S" > "$out" 2> "$err"
	rc=$?
}
answers() { [ "$(grep -cF -- "$2" "$out")" = "$1" ]; }
if have python3; then
	echo 'status' | raw
	ok "no JSON" answers 1 '"code":"bad_request"'
	echo '[1]' | raw
	ok "no object" answers 1 '"code":"bad_request"'
	echo '{}' | raw
	ok "no cmd" answers 1 'has no \"cmd\"'
	echo '{"cmd":"status","cmd":"status"}' | raw
	ok "a member twice" answers 1 '"code":"bad_request"'
	echo '{"cmd":"format"}' | raw
	ok "an unknown cmd" answers 1 '"code":"unknown_command"'
	echo '{"cmd":"status","lun":"csv"}' | raw
	ok "an argument it does not take" answers 1 '"code":"bad_request"'
	echo '{"cmd":"lun list","lun":7}' | raw
	ok "an argument of the wrong type" answers 1 '"code":"bad_request"'
	echo '{"cmd":"lun recover"}' | raw
	ok "an argument missing" answers 1 '"code":"bad_request"'
	echo '{"cmd":"pr clear","lun":"csv"}' | raw
	ok "pr clear without force" answers 1 '"code":"refused"'
	printf '{"cmd":"status"}\n{"cmd":"lun recover","lun":"csv"}\n{"cmd":"status"}\n' | raw
	ok "several requests on one connection" answers 3 '"ok":true'
	head -c 2097152 /dev/zero | tr '\0' x | raw
	ok "a request too long" answers 1 'longer than 2097152 bytes'
	for _ in $(seq 3000); do echo '{"cmd":"lun list","lun":"csv"}'; done | raw
	ok "many requests at once" answers 3000 '"ok":true'
	head -c 65536 /dev/urandom | raw
	ok "noise" [ $rc = 0 ]
	printf '{"cmd":"status"' | raw
	ok "half a request, and gone" [ $rc = 0 ]
	# Some clients do not read their answer or send no request. Others are still answered.
	python3 -c '
import socket, sys, time
idle = [socket.socket(socket.AF_UNIX) for _ in range(20)]
for s in idle:
    s.connect(sys.argv[1])
idle[0].sendall(b"{\"cmd\":\"lun list\"}\n" * 3000)
print("there", flush=True)
time.sleep(600)' "$S" > "$D/idle" &
	idle=$!
	soon grep -qs there "$D/idle"
	began=$(now_ms)
	hf status	# it gives up after 60 s, and each of them has 10 s
	ok "idle clients keep nobody waiting" [ $rc = 0 ]
	figure "holdfast status beside 20 idle clients" $(($(now_ms) - began)) ms max 1000
	{ kill $idle; wait $idle; } 2> /dev/null
else
	skip "the protocol: no python3"
fi
for _ in $(seq 30); do "$D/holdfast" --socket "$S" status > "$out.$_" 2>&1 & pids="${pids-} $!"; done
rc=0
for p in $pids; do wait "$p" || rc=$?; done
ok "thirty at once" [ $rc = 0 ]

# ---- sessions and reservations --------------------------------------------------------------------
if have python3; then
	hosts_start
	ok "two sessions of n1" told "open 2" open $IQN:cluster1 $IQN:n1 2
	ok "one of n2" told "open 3" open $IQN:cluster1 $IQN:n2 1
	hf session list
	ok "session list" shows "^$IQN:cluster1 +$IQN:n1 +800000000001 +[0-9]+ +net +1 +127\.0\.0\.1:[0-9]+ +[01] +20..-..-.. ..:..:..Z +none"
	ok "session list: all of them" [ "$(wc -l < "$out")" = 4 ]
	hf --json session list
	ok "session list --json" json "[.sessions[] | .initiator] == [\"$IQN:n1\", \"$IQN:n1\", \"$IQN:n2\"]"
	ok "session list --json: members" json '.sessions[0] | .type == "normal" and .isid == "800000000001" and
		.portal == "net" and .group == 1 and (.tsih | type) == "number" and .params.header_digest == "None" and
		.params.max_connections == 1 and .params.error_recovery_level == 0 and (.since | endswith("Z"))'
	ok "n1 registers" told "status 00" register 0 0 0x1234
	ok "on both paths" told "status 00" register 1 0 0x1234
	ok "n2 registers" told "status 00" register 2 0 0xfedcba9876543210
	ok "n1 reserves" told "status 00" reserve 0 0 0x1234 5
	hf pr show csv
	ok "pr show: the reservation" shows '\(csv\): write exclusive, registrants only \(type 5, scope LU\), 3 registrants, generation 3$'
	ok "pr show: the holder" shows "^  0x0000000000001234 +yes +yes +$IQN:n1 +800000000001 +1 +127\.0\.0\.1:[0-9]+ +2\$"
	ok "pr show: not a holder" shows "^  0xfedcba9876543210 +no +yes +$IQN:n2 +800000000001 +1 +127"
	hf --json pr show
	ok "pr show --json" json '.luns[1] | .type == 5 and .scope == "LU" and .generation == 3 and
		([.registrants[] | .key] == ["0x0000000000001234", "0x0000000000001234", "0xfedcba9876543210"]) and
		([.registrants[] | .holder] == [true, false, false]) and all(.registrants[]; .logged_in)'
	hf lun list csv
	ok "lun list: type and keys" shows 'WE-RO +3$'

	began=$SECONDS
	: > "$D/noflush"
	ok "a flush fails" told "status 02" sync 0 7
	ok "the log says so, and why" logs "event=io_failed lun=dtc op=flush .*err=EIO msg=\"Input/output error\" ini=$IQN:n1"
	ok "and so do writes from then on" told "status 02" write 0 7 4096
	hf lun list dtc
	ok "the LUN has failed" shows ' failed '
	hf status
	ok "status tells" shows '^LUNs +5: 4 ready, 1 failed$'
	rm "$D/noflush"
	hf lun recover "$IQN:cluster1/7"
	ok "lun recover" shows '\(dtc\) is ready$'
	ok "writes go again" told "status 00" write 0 7 4096
	ok "flushes too" told "status 00" sync 0 7
	ok "it is in the log" logs 'event=admin cmd="lun recover".* name=dtc uid='

	ok "RESERVE(6)" told "status 00" reserve6 2 7
	hf pr show dtc
	ok "pr show: RESERVE(6)" shows "reserved by RESERVE\(6\): $IQN:n2, ISID 800000000001"

	: > "$D/noflush"
	ok "a flush fails, and nobody recovers" told "status 02" sync 2 7
	rm "$D/noflush"

	hf --force pr clear "$IQN:cluster1/0"
	ok "pr clear" shows '\(csv\): no reservation, 0 registrants, generation 4$'
	ok "n2 is told, once" told "status 02" write 2 0 512
	ok "and may write" told "status 00" write 2 0 512

	# A write that takes more than a second.
	: > "$D/hang"
	hangs() {
		local us
		us=$("$D/holdfast" --socket "$S" --json lun list slow | sed -n 's/.*"oldest_us": *\([0-9]*\).*/\1/p')
		[ "${us:-0}" -ge 1200000 ]
	}
	{ soon hangs; rm "$D/hang"; } &
	ok "a slow write" told "status 00" write 1 8 512
	hf --json lun list slow
	ok "its time is counted" json '.luns[0].counters.latency | .write.count == 1 and .write.sum_us > 1000000 and
		(.write.classes | add == 1 and length > 17) and .flush == {"count": 0, "sum_us": 0, "classes": []}'
	hf --json lun list dtc
	ok "of flushes, too, but not that of refused commands" json '.luns[0].counters.latency | .flush.count == 3 and
		.write.count == 2 and .read.count == 0'
	hf --json session list
	ok "and for its host" json '.sessions[1] | .timed == 1 and .timed_us > 1000000'

	recent() { "$@" || [ $((SECONDS - began)) -ge 30 ]; }	# older commands may be forgotten
	hf --json lun list slow
	ok "recent times" recent json '.luns[0].recent | .write.count == 1 and .write.p99_us > 1000000 and .read.p99_us == null and .all.count == 1'
	hf --json status
	ok "status has those of all disks" recent json '.recent | .write.count >= 3 and .flush.count >= 1'
	hf status
	ok "status in words" recent shows '^latency +writes: [0-9.]+m?s, 99 % within [0-9.]+s$'

	# In a terminal tables have the columns that fit.
	tty() { # COLUMNS ARGUMENTS...
		timeout 60 python3 tests/daemon/terminal.py 24 "$1" "" "$D/holdfast" --socket "$S" "${@:2}" > "$out" 2> "$err"
		rc=$?
	}
	fits() { [ "$rc" = 0 ] && awk -v w="$1" '!/WARNING|CRITICAL/ && length($0) > w { print; bad = 1 } END { exit bad }' "$out"; }
	for c in "session list" "lun list" status; do
		# shellcheck disable=SC2086
		tty 80 $c
		ok "$c fits 80 columns" fits 80
	done
	tty 80 lun list
	ok "with what matters" shows '^NAME +SIZE +STATE +.*LATENCY +99 % +LEFT'
	tty 80 session list
	ok "and what session close takes" shows '^TARGET +INITIATOR +TSIH '
	ok "and shortened names" shows '^\.\.[^ ]*:cluster1 +\.\.[^ ]*:n1 .* 127'
	tty 80 --wide lun list
	ok "--wide" shows '^TARGET +LUN +NAME .*LATENCY .*KEYS +MAX IOPS +MAX BANDWIDTH +BACKING STORE$'
	hf --wide lun list
	ok "--wide in a pipe" shows '^TARGET +LUN +NAME .*LATENCY .*KEYS +MAX IOPS +MAX BANDWIDTH +BACKING STORE$'
	hf lun list
	ok "scripts find the columns where they were" shows '^TARGET +LUN +NAME +TYPE +SIZE +BLOCK +STATE +ENGINE +HOME +CACHE +THIN +READONLY +SESSIONS +TASKS +OLDEST +READ +WRITTEN +CONFLICTS +PR +KEYS$'

	# A change that waits for another change, which waits for a write that hangs.
	: > "$D/hang"
	for i in 0 2; do ok "register $i" told "status 00" register $i 8 0x$((i + 1)); done
	ok "a write hangs" told sent write 0 8 512 "&"
	oldest() { hf status; shows '^commands +1 in flight, the oldest for [1-9][0-9]*\.[0-9]+ s$'; }
	ok "status: for how long the oldest command is there" soon oldest
	hf --json lun list slow
	ok "lun list: which disk hangs" json '.luns[0].tasks == 1 and .luns[0].oldest_us > 1000000'
	hf lun list slow
	ok "in the table, too" shows ' 1 +[1-9][0-9]*\.[0-9]+ s '
	hf --json lun list dtc
	ok "and no other" json '.luns[0].oldest_us == 0'
	hf --json session list
	ok "session list: whose command it is" json '[.sessions[] | select(.oldest_us > 1000000) | .initiator] == ["'$IQN':n1"]'
	ok "write protection" told sent modes_now 2 8 0a0a20100840000000000000 "&"
	protecting() { hf status; shows '^commands +2 in flight'; }
	ok "waits" soon protecting
	began=$SECONDS
	"$D/holdfast" --socket "$S" --force pr clear slow > "$D/clear.out" 2> "$D/clear.err" &
	waiting=$!
	logs 'cmd="pr clear".* name=slow'
	ok "it waits on a thread of its own, for 10 s" eval '! no_questions || [ $((SECONDS - began)) -ge 10 ]'
	began=$(now_ms)
	hf status
	ok "others are answered meanwhile" [ $rc = 0 ]
	figure "holdfast status while a change of reservations waits" $(($(now_ms) - began)) ms max 1000
	hf lun list slow
	ok "the change is seen to wait" [ $rc = 0 ]
	wait $waiting
	rc=$?
	cp "$D/clear.out" "$out"
	cp "$D/clear.err" "$err"
	ok "it is answered though the write still hangs" says 1 "the change waits for I/O of LUN slow"
	rm "$D/hang"
	cleared() { hf pr show slow; shows '\(slow\): no reservation, 0 registrants'; }
	ok "and it is made in the end" soon cleared

	# Many sessions.
	n=${CLI_SESSIONS:-1000}
	ok "$n sessions" told "open $((3 + n))" open $IQN:many $IQN:crowd "$n"
	began=$(now_ms)
	hf session list
	ok "are listed" [ "$(wc -l < "$out")" = $((4 + n)) ]
	hf --json session list
	ok "as JSON" json "(.sessions | length) == 3 + $n"
	hf status
	ok "and counted" shows "^sessions +$((3 + n)) of 20000\$"
	figure "holdfast session list (text, JSON) and status with $n sessions" $(($(now_ms) - began)) ms max 30000
	hf session close "$IQN:nobody"
	ok "session close: nobody is there" says 1 "there is no such session"
	hf session close "$IQN:crowd" "$IQN:quorum"
	ok "session close: not on this target" says 1 "there is no such session"
	hf session close "$IQN:CROWD" "$IQN:many"
	ok "session close: all of a host" [ "$rc $(grep -c "^$IQN:crowd" "$out")" = "0 $n" ]
	ok "session close: says that they come back" shows 'logs in again by itself'
	listed() { hf session list; [ "$(wc -l < "$out")" = $(($1 + 1)) ]; }
	ok "they are gone" soon listed 3
	hf session close "$(awk -v n="$IQN:n2" '$2 == n { print $4 }' "$out")"
	ok "session close: one by its TSIH" [ "$rc $(grep -c "^$IQN:" "$out")" = "0 1" ]
	soon listed 2
	ok "the others stay" [ "$(grep -c "$IQN:n1" "$out") $(wc -l < "$out")" = "2 3" ]
	ok "the log says who did it" logs 'cmd="session close".* uid=[0-9]'

	# top
	hf top
	ok "top without a terminal prints once" shows '^LUN +IOPS +READ/S +WRITTEN/S +LATENCY'
	hf top --once --json
	ok "top --json" json '(.seconds > 0.9) and (.luns | map(.name) | index("csv")) and
		(.hosts[] | select(.initiator == "'$IQN':n1") | .sessions == 2 and .iops == 0 and .mean_us == null)'
	hf status --once
	ok "--once is an option of top" says 2 "has no option --once"
	ends() { # KEYS
		TERM=xterm timeout 60 python3 tests/daemon/terminal.py 24 80 "$1" "$D/holdfast" --socket "$S" top > "$out" 2> "$err"
		rc=$?
	}
	ends q
	ok "top in a terminal ends with q" shows 'LUN +IOPS .*QUEUE'
	ok "and fits it" awk 'BEGIN { RS = "\033\\[H" } { if (gsub(/\n/, "") >= 24) bad = 1 } END { exit bad || NR < 2 }' "$out"
	ends $'\003'
	ok "or with Ctrl-C, and leaves the terminal as it was" shows 'HOST +IOPS'

	# Queries during a load.
	if have iscsi-perf; then
		iscsi-perf -i $IQN:storm -b 8 -m 16 -t 600 "iscsi://127.0.0.1:${ports[0]}/$IQN:many/0" > /dev/null 2>&1 &
		storm=$!
		reads() { hf --json lun list many; json '.luns[0].counters.read.ios > 0'; }
		ok "a load runs" soon reads
		bad=0
		for _ in $(seq 10); do
			for c in status "session list" "lun list" "pr show"; do
				# shellcheck disable=SC2086
				hf --json $c
				[ $rc = 0 ] || bad=1
			done
		done
		ok "under load" [ $bad = 0 ]
		{ kill -9 $storm; wait $storm; } 2> /dev/null
		storm=
	else
		skip "under load: no iscsi-perf"
	fi

	# A host that had two paths.
	hf status
	ok "nobody has lost a path" [ "$(grep -c 'path left' "$out")" = 0 ]
	ok "n1 loses one of two" told dropped drop 1
	one_left() { hf status; shows "^ +detail: $IQN:n1 has one path left to cluster1, and had 2"; }
	ok "status warns" soon one_left
	hf lun list
	ok "so does lun list" shows "^WARNING: $IQN:n1 has one path left"
	hf --json status
	ok "in JSON" json ".one_path | length == 1 and .[0].initiator == \"$IQN:n1\" and .[0].had == 2 and .[0].for_s >= 10"
	hf status --check
	ok "and status --check" grep -q "WARNING: $IQN:n1 has one path left to cluster1" "$out"
	tell open $IQN:cluster1 $IQN:n1 2
	ok "n1 comes back" [ "${answer% *}" = open ]
	hf status
	ok "all is well again" [ "$(grep -c 'path left' "$out")" = 0 ]

	hosts_stop
	nobody() { hf session list; shows '^no sessions$'; }
	ok "all gone" soon nobody
else
	skip "sessions and reservations: no python3"
fi

# ---- stop, kill, start ---------------------------------------------------------------------------
ok "it stops cleanly" finish TERM
ok "the socket goes with it" [ ! -e "$S" ]
ok "nothing a sanitizer complains about" clean_log
ok "it starts again" start "$D/a.yaml"
if have python3; then
	hf lun list dtc
	ok "the LUN has still failed" shows ' failed '
	hf lun recover dtc
	ok "until it is told" shows 'is ready$'
fi
finish KILL
ok "killed, it leaves its socket" [ -S "$S" ]
hf status
ok "a killed daemon is reported" says 1 "holdfastd is not running"
ok "a new daemon replaces what was left" start "$D/a.yaml"
ok "and says so" logs 'removed a stale socket'
hf status
ok "and answers" shows '^LUNs +5$'
# A failure of the last flush at the end is remembered, too.
: > "$D/noflush"
finish TERM
ok "what cannot be flushed makes it end with an error" [ "$exit_status" = 1 ]
rm "$D/noflush"
ok "started once more" start "$D/a.yaml"
hf lun list dtc
ok "that LUN has failed" shows ' failed '
hf lun recover dtc
ok "until it is told, once more" shows 'is ready$'
ok "stops" finish TERM
: > "$S"
ok "something else of that name" [ "$(start "$D/a.yaml"; echo $?)" = 1 ]
cp "$D/log" "$err"
rc=1
ok "is an error" says 1 "a file that is not a socket has this name"
ok "and is left alone" [ -f "$S" ]
timeout 60 "$B/holdfastd" --config "$D/a.yaml" --check > "$out" 2> "$err"
rc=$?
ok "--check finds it" says 1 "$S is not a socket"
wait
daemon=
rm "$S"

echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
