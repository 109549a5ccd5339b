#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The key copy_offload: its defaults, and that each change reaches the hosts once, with or without a session or a restart.
#
#	tests/daemon/offload_key.sh [BUILD]
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
need jq

# settings DISK_KEYS [WITNESS_KEYS]
settings() {
	cat > "${D}/a.yaml" << END
state_dir: ${D}/state
control: ${S}
${LIMITS}
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: ${IQN}:t
    luns:
      - {lun: 0, name: disk, backend: memory, size: 16M, $1}
      - {lun: 1, name: quorum, type: witness, backend: memory, size: 16M, ${2:-}}
END
}
enabled() { hf --json lun list "$1" && json ".luns[0].copy.enabled == $2"; } # LUN BOOLEAN
reload() { settings "$1" && hf reload && [[ ${rc} = 0 ]]; }
login() { tell login "${IQN}:t" "${IQN}:$1"; }
# hears SESSION N: takes its unit attentions on LUN 0, of which N are INQUIRY DATA HAS CHANGED.
hears() {
	local heard=0
	while tell ask "$1" 0 000000000000 && [[ ${answer} = 6/* ]]; do
		[[ ${answer,,} != 6/3f/03 ]] || heard=$((heard + 1))
	done
	[[ ${heard} = "$2" ]]
}
down() { hosts_stop && finish TERM; }
up() { start "${D}/a.yaml" && hosts_start && login a; }

settings '' 'copy_offload: on'
check_config "${D}/a.yaml"
ok "a witness cannot have it" says 1 'copy_offload: is not supported for a witness'
settings '' 'copy_offload: off'
check_config "${D}/a.yaml"
ok "but may say so" [ "${rc}" = 0 ]

settings ''
ok "a server starts" up
ok "it is on by default" enabled disk true
ok "but not for a witness" enabled quorum false
hf --json lun list disk
ok "nothing was copied" json '.luns[0].copy == {"enabled": true, "bytes": 0, "cloned_bytes": 0, "refused": 0}'
hf --wide lun list
ok "the table has its columns" shows ' WRITTEN +COPIED +REFUSED '
login b
ok "a new LUN has not changed" hears 0 0
hears 1 0
ok "a host writes" told "status 00" fill 0 0 0 512 171
tell drop 1

ok "a reload switches it off" reload 'copy_offload: off'
ok "which is shown" soon enabled disk false
ok "a host is told once" hears 0 1
tell ask 0 0 28000000000000000100
ok "the disk stayed open" [ "${answer:0:4}" = abab ]
login b
ok "a host that had lost its connection is told, too" hears 2 1
ok "a reload without a change" reload 'copy_offload: off'
ok "tells nothing" hears 0 0
down
ok "a restart without a change" up
ok "tells nothing" hears 0 0

down
settings ''
ok "a restart switches it on" up
ok "and tells the host" hears 0 1

# Version 0.2.0 wrote these records without their last word.
down
sed -i -E 's/ [0-9a-f]+$//' "${D}"/state/shown-*
ok "a start after an upgrade" up
ok "tells the host" hears 0 1
ok "no complaint in the log" clean_log
down
result
