# SPDX-License-Identifier: Apache-2.0
# Functions for the tests of the command line, which source this file with the build directory as $1: they start a daemon, run
# `holdfast` and check its output.
# shellcheck shell=bash
set -u
shopt -s lastpipe	# so that raw() at the end of a pipe sets rc here
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
. tests/jq.sh
. tests/soon.sh
B=${1:-build}
export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_leaks=1}
export TSAN_OPTIONS=${TSAN_OPTIONS:-suppressions=$PWD/tests/tsan/suppressions halt_on_error=0 exitcode=66}
export HOLDFAST_QUIET_MS=${HOLDFAST_QUIET_MS:-0} # many tests roll back or delete right after a write
D=$(mktemp -d)
chmod 711 "$D"
cp "$B/holdfast" "$D/holdfast"		# where another user can run it
S=$D/run/control.sock
IQN=iqn.2026-11.com.example
passed=0 failed=0 skipped=0 daemon='' nexus='' storm='' reported=''
out=$D/out err=$D/err rc=0 answer='' busy_again=0 sent=0 repeated=0

# Ends all programs that hold files open. Tests with mounts or loop devices of their own call it before they remove those.
end_programs() {
	[ -z "$storm" ] || kill "$storm" 2> /dev/null
	[ -z "$nexus" ] || kill "$nexus" 2> /dev/null
	[ -z "$daemon" ] || kill -9 "$daemon" 2> /dev/null
	wait 2> /dev/null
	storm='' nexus='' daemon=''
}
cleanup() {
	end_programs
	for at in full m ram; do ! mountpoint -q "$D/$at" || umount "$D/$at"; done
	rm -rf "$D"
}
trap cleanup EXIT

# ok NAME COMMAND...: one test.
ok() {
	local name=$1
	shift
	if "$@"; then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		echo "FAILED: $name: $*${answer:+ (last answer to a host: ${answer:0:80})}"
		echo "    status $rc; stdout, stderr of the last command:"
		head -n 20 "$out" | command cut -c 1-300 | sed 's/^/    | /'
		head -n 20 "$err" | command cut -c 1-300 | sed 's/^/    | /'
		died
		[ ! -f "$D/log" ] || clean_log || :
	fi
}
# Prints the last words of a daemon that has ended without being told to, once.
died() {
	[ -n "$daemon" ] && [ "$daemon" != "$reported" ] && ! kill -0 "$daemon" 2> /dev/null || return 0
	reported=$daemon
	echo "    the daemon has ended; the end of its log:"
	tail -n 15 "$D/log" | command cut -c 1-300 | sed 's/^/    | /'
}
skip() {
	skipped=$((skipped + 1))
	echo "SKIP: $*"
}
have() { command -v "$1" > /dev/null; }
# Whatever its exit status, because a test may leave a disk broken. mock/lib.sh replaces it.
stop_daemons() { [ -z "$daemon" ] || ! kill -CONT "$daemon" 2> /dev/null || finish TERM; }
# Prints the counts and ends the test. LeakSanitizer checks only a daemon that stops in order.
result() {
	if [ $failed = 0 ] && grep -qsF __asan_init "$B/holdfastd"; then
		hosts_stop
		stop_daemons
		[ ! -f "$D/log" ] || clean_log > /dev/null || ok "no sanitizer has reported anything" false
	fi
	echo "$passed passed, $failed failed, $skipped skipped"
	[ $failed = 0 ]
	exit
}

# If a thread is slow, an upgrade continues in a new process. That is a child of this shell too, but `wait` does not know it.
# follow_process VARIABLE LOG: unless it is empty, it gets the pid of the newest daemon that writes this log.
follow_process() {
	local children child program
	[ -n "${!1}" ] || return 0
	read -ra children < "/proc/$$/task/$$/children"
	for child in "${children[@]}"; do
		[ "/proc/$child/fd/2" -ef "$2" ] || continue
		read -rd '' program 2> /dev/null < "/proc/$child/cmdline"
		[[ ${program:-} != */holdfastd* ]] || printf -v "$1" %s "$child"
	done
}
# hf calls it; a test must do so after an upgrade that it has started otherwise. mock/lib.sh replaces it.
follow_upgrade() { follow_process daemon "$D/log"; }
# The list of writers is created in the background, after a LUN's first write.
writers_saved() { grep -qs HFWROTE1 "$D"/state/*.writers; }
is_reaped() { ! grep -qsx "PPid:.$$" "/proc/$1/status"; }
# reap PID LOG: as `wait`. For such a new process, the log tells whether it has stopped well.
# A leak fails the test here, because the caller may ignore the status, and the next start removes the log.
reap() {
	local status
	wait "$1" 2> /dev/null
	status=$?
	if [ $status = 127 ]; then
		soon is_reaped "$1" && grep -qE 'event=stopped .*(failed_flushes|unfinished)=0' "$2" && ! grep -q Sanitizer "$2"
		status=$?
	fi
	[ ! -f "$2" ] || ! grep -q LeakSanitizer "$2" || ok "the daemon frees its memory" false
	return $status
}

hf() {
	timeout 90 "$D/holdfast" --socket "$S" "$@" > "$out" 2> "$err"
	rc=$?
	[[ " $* " != *' upgrade '* ]] || follow_upgrade
}
# Checks the exit status and standard error.
says() { [ "$rc" = "$1" ] && grep -qF -- "$2" "$err"; }
shows() { [ "$rc" = 0 ] && grep -qE -- "$1" "$out"; }
json() { [ "$rc" = 0 ] && jq_true "$1" < "$out"; }
# The daemon writes its configuration copy in the background, to state_dir and beside the data. Wait for it before such a file system
# is filled or frozen. The status knows of a reload at once, but of other changes, such as a registration, only within a second.
copy_is_current() { hf --json status && json .config_copy.current; }
copy_has() { jq_true "$2" "$1/.holdfast-config.json" 2> /dev/null && copy_is_current; } # STATE_DIR FILTER
# request JSON: $out gets the answer of the control socket.
request() {
	python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.sendall(sys.argv[2].encode() + b"\n")
print(s.makefile().readline())' "$S" "$1" > "$out"
	rc=$?
}

# ---- ports and daemons ---------------------------------------------------------------------------
. tests/ports.sh
ports_claim 2

# config FILE PORT STATE CONTROL
config() {
	cat > "$1" <<END
state_dir: $D/$3
control: $4
reactors: 2
limits: {nop_interval: 3600, login_timeout: 3600, sessions: 20000}
portals:
  - {name: net, listen: "127.0.0.1:$2", group: 1}
targets:
  - name: $IQN:quorum
    luns:
      - {lun: 0, name: quorum, type: witness, path: quorum.img, size: 16M}
  - name: $IQN:cluster1
    luns:
      - {lun: 0, name: csv, path: csv.img, size: 1T}
      - {lun: 7, name: dtc, backend: memory, size: 200M, block_size: 4096, naa: 30000001000000AB, serial: S 1,
         filters: "fault:op=flush,while=$D/noflush"}
      - {lun: 8, name: slow, backend: memory, size: 16M, filters: "fault:op=write,hang,while=$D/hang"}
  - name: $IQN:many
    luns:
      - {lun: 0, name: many, backend: memory, size: 16M}
END
}
# local_lib.sh replaces start and finish.
start() { start_daemon "$@"; }
start_daemon() { # CONFIG [OPTION...]: starts the daemon, or $holdfastd; its log is $D/log
	rm -f "$D/log" # the old log also contains the line "ready"
	"${holdfastd:-$B/holdfastd}" --config "$@" 2> "$D/log" &
	daemon=$!
	soon ready_or_ended && kill -0 $daemon 2> /dev/null
}
ready_or_ended() { grep -qs state=ready "$D/log" || ! kill -0 $daemon 2> /dev/null; }
finish() { # SIGNAL: ends the daemon; returns its exit status
	local status
	kill "-$1" "$daemon"
	reap "$daemon" "$D/log"
	status=$?
	daemon=
	return $status
}
# Waits until the log contains the text, because a thread of its own writes the log.
logs() { soon grep -q -- "$1" "$D/log"; }
# Has the daemon apply its file by SIGHUP. The line in the log comes when all is applied.
sighup() {
	local before
	before=$(grep -c 'event=reload ' "$D/log")
	kill -HUP "$daemon" && soon reloaded "$before"
}
reloaded() { [ "$(grep -c 'event=reload ' "$D/log")" != "$1" ]; }
clean_log() { ! grep -aE -A 25 'Sanitizer|runtime error' "$D/log" | head -n 80 | grep -a .; }

# Starts nexus.py, which plays the hosts of the daemon on the first port.
hosts_start() {
	coproc NEXUS { exec python3 tests/daemon/nexus.py "${ports[0]}"; }
	nexus=$NEXUS_PID
}
# Ends it, without a logout. A daemon that stops would wait 1.5 s for these sessions.
hosts_stop() {
	[ -z "$nexus" ] || { kill "$nexus"; wait "$nexus"; } 2> /dev/null
	nexus=
}
# Sends a line to nexus.py and sets $answer. A command that gets BUSY is sent again, up to $busy_again times.
# $repeated counts such commands, $sent all lines.
tell() {
	local n
	sent=$((sent + 1))
	for ((n = 0; ; n++)); do
		answer=
		echo "$*" >&"${NEXUS[1]}" && read -r -t 150 answer <&"${NEXUS[0]}" || return
		[[ $answer =~ ^(busy|status\ 08)$ ]] && [ $n -lt "$busy_again" ] || return 0
		repeated=$((repeated + (n == 0)))
		sleep 0.1
	done
}
told() { tell "${@:2}" && [ "$answer" = "$1" ]; }
