#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An upgrade keeps what a session has proved with CHAP, and adds nothing to the journal of sessions.
#
#	tests/daemon/handover_chap.sh [BUILD]
# shellcheck disable=SC2154
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
need python3 jq
config "$D/a.yaml" "${ports[0]}" state "$S"
chmod 600 "$D/a.yaml"
sed -i "/name: $IQN:many/a\\    auth: {user: host, secret: the-first-secret}" "$D/a.yaml"

add_lun() { echo "      - {lun: $1, name: more$1, backend: memory, size: 16M}" >> "$D/a.yaml"; }
keeps_session() { upgrade --force && json '.handed_over == 1 and .logged_out == 0'; }
# Whether the first byte of the INQUIRY data of a LUN is this.
inquiry() { tell ask 0 "$1" 120000002400 && [[ $answer == "$2"* ]]; }
journal_has() { [ "$(cat "$D"/state/sessions.[01] 2> /dev/null | grep -c "\"event\":\"$1\"")" = "$2" ]; }

ok "the daemon starts" start "$D/a.yaml"
hosts_start
ok "a host logs in with CHAP" told "open 1" login "$IQN:many" "$IQN:host" host the-first-secret
ok "an upgrade" keeps_session
add_lun 1
ok "an upgrade with another LUN" keeps_session
ok "the host gets it" inquiry 1 00
sed -i 's/the-first-secret/the-second-secret/' "$D/a.yaml"
add_lun 2
ok "an upgrade with another secret and a third LUN" keeps_session
ok "the host keeps its LUNs" inquiry 1 00
ok "it does not get the new one" inquiry 2 7f
ok "it logs out" tell logout 0
hosts_stop
ok "the daemon ends" finish TERM
ok "the journal has one start" journal_has start 1
ok "one login" journal_has login 1
ok "and one logout" journal_has logout 1
ok "its log is clean" clean_log
result
