#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A reload revokes the ODX tokens of a host that loses a LUN, although that host has logged out.
#
#	tests/daemon/token_acl.sh [BUILD]
# shellcheck disable=SC2154,SC2317
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
# shellcheck source=/dev/null
. tests/tools/odx.sh

need jq
configure() {	# HOSTS
	cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts: [{name: a, initiators: ["$IQN:a"]}, {name: b, initiators: ["$IQN:b"]}]
targets:
  - name: $IQN:t
    hosts: [$1]
    luns: [{lun: 0, name: disk, backend: memory, size: 8M}]
END
}
reload_with() { configure "$1" && hf reload --force && [ "$rc" = 0 ]; }	# HOSTS
url=iscsi://127.0.0.1:${ports[0]}/$IQN:t/0
b_writes() { odx -i "$IQN:b" write "$D/$1" "$url" 4M 1M; }	# TOKEN

configure "a, b"
ok "it starts" start "$D/a.yaml"
ok "one host makes a token" odx -i "$IQN:a" populate "$D/of_a" "$url" 0 1M
ok "and so does another" odx -i "$IQN:b" populate "$D/of_b" "$url" 0 1M
ok "a reload that takes nothing away" reload_with "b, a"
ok "leaves the token valid" b_writes of_a
ok "a reload without the first host" reload_with b
b_writes of_a
ok "revokes its token" says 1 "sense 5/23/06"
ok "but not the other one" b_writes of_b
ok "it ends" finish TERM
ok "no message of a sanitizer" clean_log
result
