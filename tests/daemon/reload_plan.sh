#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a reload reports and refuses when it has several changes, and what hosts are told of LUNs that come and go.
# shellcheck disable=SC2154 # variables of the sourced file
# shellcheck source=/dev/null
. "$(dirname "$0")/cli_lib.sh"

T=${IQN}:t
portal="{name: a, listen: \"127.0.0.1:${ports[0]}\", group: 1}"
used='{lun: 0, name: used, path: used.img, size: 2M}'
spare="{lun: 0, name: spare, path: spare.img, size: 1M, filters: \"fault:op=flush,hang,while=${D}/hang\"}"

# configure PORTALS LUNS [LUNS_OF_A_SECOND_TARGET]
configure() {
	cat > "${D}/c.yaml" <<- END
		state_dir: ${D}/state
		control: ${S}
		reactors: 1
		limits: {login_timeout: 3600, nop_interval: 3600}
		portals: [$1]
		targets:
		  - {name: "${T}", luns: [$2]}
		  - {name: "${T}2", luns: [${3:-${spare}}]}
	END
}
changes() { # ACTIONS: a dry run lists these
	hf --json reload --dry-run
	json "[.changes[] | select(.what != \"target\") | \"\(.action) \(.name)\"] | join(\", \") == \"$1\""
}
ready() { hf --json lun list && json 'all(.luns[]; .state == "ready")'; }

configure "${portal}" "${used}"
ok "the daemon starts" start "${D}/c.yaml"
ok "and opens its LUNs" soon ready
hosts_start
tell open "${T}" "${IQN}:a" 1
tell ready 0 0
ok "a host uses the first target" told "status 00" write 0 0 512

ok "the same file changes nothing" changes ""
"${B}/holdfastd" --check --config "${D}/c.yaml" > "${out}" 2> "${err}"
ok "--check does not take the running daemon for another program on its port" test "$(grep -c 'listen:' "${err}" || true)" = 0
configure "${portal}, {name: b, listen: \"127.0.0.1:${ports[1]}\", group: 1}" "${used}"
ok "a new portal is listed" changes "add b"
configure "${portal/\}/, networks: [127.0.0.0/8]\}}" "${used}"
ok "and so is a changed one" changes "change a"

configure "${portal}" "${used/2M/1M}"
hf reload --force
ok "a disk does not get smaller" says 1 "would get smaller"
configure "${portal}" "${used/, size: 2M/}"
ok "but its size may be left out" changes "change used"

configure "${portal}" "${used/used.img/other.img}" "${spare/spare.img/other2.img}"
hf reload
ok "a LUN in use is named before one that --force could replace" says 1 "LUN used would be on another disk, but hosts use it"
ok "and --force is not suggested" test "$(grep -c -e --force "${err}" || true)" = 0

configure "${portal}" "${used}, {lun: 1, name: last, backend: memory, size: 1M}"
ok "a LUN is added behind the others" sighup
ok "the host is told" told 6/3f/0e ask 0 0 000000000000
ok "once" told "" ask 0 0 000000000000
configure "${portal}" "${used}, {lun: 1, name: last, backend: memory, size: 1M, iops: 100}"
ok "its limit is changed" sighup
ok "the host is told nothing" told "" ask 0 0 000000000000
configure "${portal}" "${used}"
hf reload --force
ok "it is removed again" shows "last"
ok "the host is told that, too" told 6/3f/0e ask 0 0 000000000000

touch "${D}/hang"
configure "${portal}" "${used}" "${spare/size:/online: off, size:}"
ok "SIGHUP takes a LUN offline whose last flush hangs" sighup
sleep 0.3
ok "the daemon serves the others meanwhile" told "status 00" write 0 0 512
rm "${D}/hang"
ok "it stops" finish TERM
result
