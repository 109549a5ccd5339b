# SPDX-License-Identifier: Apache-2.0
# The library for scenarios. A scenario sources it, calls hf_begin NAME and then uses the functions
# below. A command that fails ends the scenario and prints the guests' consoles and the target's log.
# Exit status: 0 passed, 77 it cannot run here, otherwise failed.
#
#	HF_CACHE	guest root, UML kernel, helper programs (default ~/.cache/holdfast)
#	HF_BUILD	build directory (default build at the top)
#	HF_DAEMON	the daemon (default $HF_BUILD/holdfastd); `holdfast` must be in the same directory
#	HF_TARGET	holdfast, or tgtd to check whether these scripts cause a failure
#	HF_DRIVER	the key `driver` in its configuration (default auto)
#	HF_LINUX	version of User-Mode Linux, 6.1 or 6.12 (default: the scenario's)
#	HF_GUARD	seconds after which a wait counts as a hang (default 240)
#	HF_FIGURES	file for measured times (tests/figure.sh)
#	HF_KEEP=1	keep the working directory
#	HF_PCAP=0	do not capture packets
#	HF_LOGS		directory for the packet captures of failed scenarios (default $HF_BUILD/cluster)
# shellcheck shell=bash
set -Eeuo pipefail

HF_DIR=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
HF_TOP=$(cd "$HF_DIR/../.." && pwd)
HF_CACHE=${HF_CACHE:-${HOME:+$HOME/.cache/holdfast}}
HF_CACHE=${HF_CACHE:-/var/cache/holdfast}
HF_BUILD=$(realpath -m "${HF_BUILD:-$HF_TOP/build}")
HF_DAEMON=${HF_DAEMON:-$HF_BUILD/holdfastd}
HF_TARGET=${HF_TARGET:-holdfast}
HF_DRIVER=${HF_DRIVER:-auto}
HF_IQN=iqn.2026-11.com.example:disk
HF_ADDR=10.77.1.1			# the target on the first fabric; on the second it is 10.77.2.1
HF_PORTAL=$HF_ADDR:3260
HF_T0=${EPOCHREALTIME/[.,]/}
HF_GUARD=${HF_GUARD:-240}

# shellcheck source=/dev/null
. "$HF_TOP/tests/jq.sh"
# shellcheck source=/dev/null
. "$HF_TOP/tests/figure.sh"
for HF_PART in net target witness guest cache; do
	# shellcheck source=/dev/null
	. "$HF_DIR/lib-$HF_PART.sh"
done

# ---- messages and checks

# say TEXT: prints it with the seconds since the start.
say() {
	printf '%6.1f  %s\n' "$(hf_seconds)" "$*"
}

hf_seconds() {
	local now=${EPOCHREALTIME/[.,]/}
	printf '%d.%d' $(((now - HF_T0) / 1000000)) $(((now - HF_T0) / 100000 % 10))
}

fail() {
	echo "FAIL: $*" >&2
	exit 1
}

skip() {
	echo "SKIP: $*"
	exit 77
}

# expect WHAT GOT WANT: fails unless GOT is WANT.
expect() {
	[ "$2" = "$3" ] || fail "$1: $2, expected $3"
}

# timed WHAT MS AIM: reports a time in ms as a figure. AIM is the most that it should be on an idle machine.
timed() {
	say "$1: $2 ms (aim: $3)"
	figure "$HF_NAME: $1" "$2" ms max "$3"
}

# writer_paused WHAT REPORT AIM: checks that stamp-dev's REPORT has enough writes (see writes_wait in guest-lib.sh), and reports its
# longest pause.
writer_paused() {
	[[ $2 =~ ([0-9]+)\ writes.*pause\ ([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -gt 100 ] || fail "$1: too few writes to prove anything: $2"
	timed "$1, longest pause" "${BASH_REMATCH[2]}" "$3"
}

# hf_becomes COMMAND...: waits until a check passes. After HF_GUARD seconds its failure ends the scenario.
hf_becomes() {
	HF_NAP=0.25 hf_wait hf_apart "$@" || "$@"
}

hf_apart() {
	("$@")
}

# hf_wait COMMAND...: repeats the command until it succeeds. Returns 1 after HF_GUARD seconds. HF_NAP: seconds between two
# tries, for commands that need much of the processor.
#
# Scenarios wait for minutes, so this starts no process for the pauses: nobody writes to the pipe that it reads.
exec {HF_TICK}<> <(:)
hf_wait() {
	local end=$((SECONDS + HF_GUARD))
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || return 1
		read -rt "${HF_NAP:-0.05}" -u "$HF_TICK" || :
	done
}

# ---- begin and end

hf_begin() {
	hf_skip_unless_possible
	if [ "$HF_TARGET" = holdfast ]; then
		[ -x "$HF_DAEMON" ] || skip "no $HF_DAEMON (make builds it)"
	else
		command -v tgtd >/dev/null || skip "no tgtd"
	fi
	HF_RUN=$(mktemp -d "${TMPDIR:-/tmp}/hf-$1.XXXXXX")
	HF_NAME=$1
	HF_NS=hf-$1-$$
	mkdir -p "$HF_RUN/share" "$HF_RUN/disks" "$HF_RUN/state" "$HF_RUN/procs" "$HF_RUN/uml"
	# mktemp makes it unreadable for others, but programs in guests must read the share.
	chmod 755 "$HF_RUN"
	trap 'hf_end $?' EXIT
	trap 'exit 1' INT TERM HUP PIPE
	trap hf_on_error ERR
	hf_net_make
	hf_tools_make
}

# Prints the line of the scenario that failed, not a line of this library.
hf_on_error() {
	local status=$? i line
	[ "$BASHPID" = $$ ] && [ $status != 77 ] || return 0
	for ((i = 1; i < ${#BASH_SOURCE[@]}; i++)); do
		[ "${BASH_SOURCE[i]##*/}" = lib.sh ] || break
	done
	line=${BASH_LINENO[i - 1]}
	echo "FAIL: ${BASH_SOURCE[i]##*/} line $line:" \
		"$(sed -n "${line}s/^[[:space:]]*//p" "${BASH_SOURCE[i]}")" >&2
}

hf_skip_unless_possible() {
	local tool
	[ "$(uname -m)" = x86_64 ] || skip "the guests need an x86-64 host"
	[ "$(id -u)" = 0 ] || skip "needs root (network namespaces)"
	for tool in ip unshare mmdebstrap gcc jq timeout tcpdump; do
		command -v $tool >/dev/null || skip "no $tool (make prepare-full installs it)"
	done
	[ -e /dev/net/tun ] || skip "no /dev/net/tun"
	unshare --net --mount true 2>/dev/null || skip "cannot create network namespaces here"
}

hf_end() {
	local status=$1
	trap - ERR EXIT
	trap '' PIPE	# clean up even if the output is closed,
	trap : INT TERM HUP	# or another signal comes: timeout(1) sends two
	set +e
	grep -ahm 3 '^uml-shim' "$HF_RUN"/*.console 2>/dev/null | sed 's/^/note: /'
	if [ "$status" != 0 ] && [ "$status" != 77 ]; then
		hf_evidence >&2
	fi
	hf_cleanup "$HF_RUN"
	if [ "${HF_KEEP:-0}" = 1 ]; then
		echo "kept: $HF_RUN"
	else
		rm -rf --one-file-system "$HF_RUN"
	fi
	exit "$status"
}

# hf_cleanup RUN: ends the processes of a run and removes its namespaces, nothing else. run.sh calls
# it for scenarios that were killed.
hf_cleanup() {
	local p
	for p in "$1"/procs/*; do
		[ -e "$p" ] && hf_proc_kill "$p"
	done
	[ -s "$1/netns" ] && xargs -n 1 ip netns delete <"$1/netns"
	rm -f "$1/netns"
	[ -s "$1/memory" ] && rm -rf "$(cat "$1/memory")"
	return 0
}

# hf_proc_note NAME PID: records a process group, so that it is ended at the end. The start time
# identifies it if the pid is used again.
hf_proc_note() {
	echo "$2 $(cut -d' ' -f22 "/proc/$2/stat" 2>/dev/null)" >"$HF_RUN/procs/$1"
}

hf_proc_kill() {
	local pid start
	read -r pid start <"$1" || return 0
	if [ "$(cut -d' ' -f22 "/proc/$pid/stat" 2>/dev/null)" = "$start" ]; then
		kill -9 -- "-$pid" 2>/dev/null || :
		wait "$pid" 2>/dev/null || :
		# The other members of the group may end a little later.
		HF_GUARD=5 hf_wait hf_group_gone "$pid" || :
	fi
	rm -f "$1"
}

hf_group_gone() {
	! kill -0 -- "-$1" 2>/dev/null
}

# Prints logs, states and packets after a failure.
hf_evidence() {
	local f
	# Guests that still run write their kernel log to the share first.
	for f in "$HF_RUN"/procs/guest-*; do
		[ -e "$f" ] || continue
		f=${f##*guest-}
		hf_job_start "$f" \
			'{ dmesg | tail -n 40; ip -s link; free -m; } >/hf/$HF_NAME/state.log; sync'
		HF_GUARD=5 hf_wait test -s "$HF_RUN/share/$f/$(hf_job_last "$f").rc"
	done
	for f in "$HF_RUN"/target.*.log "$HF_RUN"/*.console "$HF_RUN"/share/*/*.log; do
		[ -s "$f" ] || continue
		echo "---- ${f#"$HF_RUN"/} (last 60 lines)"
		tail -n 60 "$f"
	done
	for f in $(find "$HF_RUN/share" -name '*.out' -printf '%T@ %p\n' | sort -rn | head -n 4 |
		cut -d' ' -f2); do
		echo "---- guest ${f#"$HF_RUN/share/"} (last 40 lines)"
		tail -n 40 "$f"
	done
	if [ -x "$(dirname "$HF_DAEMON")/holdfast" ] && [ -S "$HF_RUN/control.sock" ]; then
		for f in status "session list" "lun list" "pr show"; do
			echo "---- holdfast $f"
			# shellcheck disable=SC2086
			timeout 5 "$(dirname "$HF_DAEMON")/holdfast" --socket "$HF_RUN/control.sock" $f 2>&1
		done
	fi
	mkdir -p "${HF_LOGS:=$HF_BUILD/cluster}"
	for f in "$HF_RUN"/*.pcap?; do
		[ -s "$f" ] || continue
		echo "---- ${f##*/}, its last packets (complete capture: $HF_LOGS/$HF_NAME.${f##*/})"
		tcpdump -tt -nn -r "$f" 2>/dev/null | tail -n 8
		cp "$f" "$HF_LOGS/$HF_NAME.${f##*/}"
	done
	echo "----"
}
