# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# cli_lib.sh for a daemon whose disks are local, and hang only when the test holds them. The daemon's fixed time-outs then fire only if
# the machine stands still, so start and finish also accept what the daemon rightly does in that case.
# shellcheck source=/dev/null
. "$(dirname "${BASH_SOURCE[0]}")/cli_lib.sh"
# shellcheck source=/dev/null
. tests/stall.sh
# shellcheck source=/dev/null
. tests/figure.sh
PATH=$PATH:/usr/sbin:/sbin
: > "$out"
: > "$err"
# For each configuration: nexus.py answers no pings.
LIMITS='limits: {nop_interval: 3600, login_timeout: 3600}'

# The number of commands of the control socket that run on threads of their own.
questions() { cat /proc/"$daemon"/task/*/comm 2> /dev/null | grep -c '^hf-question'; }
no_questions() { [ "$(questions)" = 0 ]; }

# check_config FILE [OPTION...]: holdfastd --check; sets rc.
check_config() {
	timeout 120 "$B/holdfastd" --check --config "$@" > "$out" 2> "$err"
	rc=$?
}

# The daemon says "ready" after 5 s even if it is still opening LUNs.
start() {
	local began=$SECONDS
	start_daemon "$@" || return
	[ $((SECONDS - began)) -lt 5 ] || soon all_tried
}
all_tried() {
	hf --json lun list
	json 'all(.luns[]; .state != "opening" and .state != "no_answer" and (.state != "waiting_for_lock" or .why != null))'
}

# Also sets exit_status.
finish() {
	kill "-$1" "$daemon"
	await_end "$daemon" 2> /dev/null || kill -9 "$daemon"
	reap "$daemon" "$D/log"
	exit_status=$?
	daemon=
	stopped_well "$exit_status" "$D/log"
}

# upgrade [OPTION...]: hands over to the installed program; $out gets the result as JSON.
# Unlike hf, it also follows a daemon that is no child of this shell.
upgrade() {
	hf --json upgrade "$@"
	[ "$rc" = 0 ] && daemon=$(jq ".pid // $daemon" < "$out")
}

# need TOOL...: ends the test with a skip if one is missing.
need() {
	local tool
	for tool; do
		have "$tool" || { skip "all of it: no $tool"; result; }
	done
}
have_loop_devices() { [ "$(id -u)" = 0 ] && losetup -f > /dev/null 2>&1; }
# set_up COMMAND...: ends the test with a failure if the command fails.
set_up() {
	"$@" > "$out" 2> "$err" && return
	ok "the set-up: $*" false
	result
}

# freeze, thaw: the file system at $D/m. A process outside of the test's session and environment thaws it if the test is killed.
frozen=''
freeze() {
	# shellcheck disable=SC2016
	env -i PATH="$PATH" setsid bash -c 'while kill -0 "$0"; do read -rt 1 <> <(:); done; fsfreeze -u "$1"' $$ "$D/m" > /dev/null 2>&1 &
	frozen=$!
	fsfreeze -f "$D/m"
}
thaw() {
	[ -n "$frozen" ] || return 0
	fsfreeze -u "$D/m"
	{ kill -9 "$frozen" && wait "$frozen"; } 2> /dev/null
	frozen=''
}
