#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs of holdfast doctor leave nothing in a witness's picture: at once, after a restart, and in journals of older versions.
#
#	tests/doctor/witness.sh [BUILD]
#
# witness-vN.journal.xz has a stored picture in format N (3: that of 0.2.0). It records three runs of the doctor. Then n1 registers two
# paths and holds the reservation for 17 s, from which the daemon that wrote format 3 concluded "fence_mpath (sure)".
# shellcheck disable=SC2154
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/local_lib.sh"
need python3 jq xz
config "$D/a.yaml" "${ports[0]}" state "$S"

doctor() {
	"$B/holdfast" doctor --time-limit 600 "$@" "iscsi://127.0.0.1:${ports[0]}/$IQN:quorum/0" > "$out" 2> "$err"
	grep -q '^PASS  cleanup' "$out"
}
picture() { hf --json witness show && json ".luns[0] | .watched and $1"; }
only_n1() { picture "[.nodes[].initiator] == [\"$IQN:n1\"] and all(.software[]; .confidence != \"sure\")"; }
counts() { picture "(.counts | del(.no_room)) == {changes: $1, challenges: 0, removals: 0, defences: 0}"; }
no_doctor_in_story() { hf witness explain && shows "$IQN:n1" && ! shows doctor; }
no_trace() { # WHEN
	ok "$1: only the cluster is listed" soon only_n1
	ok "$1: only its changes count" counts 2
	ok "$1: no path of the doctor is left" picture 'all(.nodes[].paths[]; .isid | endswith("4844") | not)'
	ok "$1: the story" no_doctor_in_story
}

ok "the daemon starts" start "$D/a.yaml"
hosts_start
ok "a host logs in" told "open 1" open "$IQN:quorum" "$IQN:n1" 1
ok "it registers" told "status 00" register 0 0 0x1
ok "reserves" told "status 00" reserve 0 0 0x1 5
ok "and gives up the disk" told "status 00" clear 0 0 0x1
ok "the doctor runs" doctor
no_trace "after a run"
hf --json witness log --last 10000
ok "the log has the run" json 'any(.luns[0].entries[]; .kind == "removed" and .how == "PREEMPT AND ABORT")'
ok "the doctor runs with the host's name" doctor --initiator "$IQN:n1"
ok "that leaves one session" soon picture '.nodes[0].sessions == 1'
has_history() { hf history && shows 'no longer has an owner' && [ "$(grep -c ' witness  ' "$out")" = 2 ]; }
ok "the history has only the host's changes" soon has_history
ok "the daemon ends" finish TERM
hosts_stop
ok "it starts again" start "$D/a.yaml"
no_trace "after a restart"
ok "the daemon ends" finish TERM

# The saved state has no reservation, so the start adds a second change to n1's RESERVE.
journal=$(echo "$D"/state/*.witness.0)
for version in 3 4; do
	xz -dc "tests/doctor/witness-v$version.journal.xz" > "$journal"
	ok "format $version: it starts" start "$D/a.yaml"
	no_trace "format $version"
	ok "format $version: it ends" finish TERM

	xz -dc "tests/doctor/witness-v$version.journal.xz" | sed -n '/"kind":"picture"/,$p' > "$journal"
	ok "format $version, from the stored picture on: it starts" start "$D/a.yaml"
	ok "only the cluster is listed" soon only_n1
	ok "the story" no_doctor_in_story
	ok "it ends" finish TERM
done
ok "its log is clean" clean_log
result
