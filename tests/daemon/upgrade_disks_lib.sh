# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# What upgrade_luns.sh and upgrade_media.sh share.
# shellcheck source=/dev/null
. "$(dirname "${BASH_SOURCE[0]}")/local_lib.sh"
need python3 jq flock prlimit
TUR=00 SYNC=35 READ_KEYS=5e000000000000100000 CAPACITY=25 CACHE_OFF=0812000000000000000000000000000000000000

# conf LUNS [TOP]: writes the configuration.
conf() {
	cat > "$D/a.yaml" <<-END
		state_dir: $D/state
		control: $S
		$LIMITS
		driver: ${WIRE_DRIVER:-auto}
		reactors: 2
		${2:-}
		portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
		targets:
		  - name: $IQN:t
		    initiators: ["*"]
		    luns:
		$1
	END
}
# serve LUNS [TOP]: a new daemon, with the sessions 0 and 1 of two hosts.
serve() {
	conf "$@"
	rm -rf "$D/state" "$D/state.disks"
	set_up start "$D/a.yaml"
	log_in
}
log_in() {
	hosts_start
	tell open "$IQN:t" "$IQN:a" 1
	tell open "$IQN:t" "$IQN:b" 1
}
end_daemon() {
	hosts_stop
	finish "${1:-TERM}"
	ok "nothing was found" clean_log
}
edit() { sed -i "$1" "$D/a.yaml"; }

# ready LUN...: both sessions take their unit attentions.
ready() {
	local lun s
	for lun; do
		for s in 0 1; do soon told "" ask $s "$lun" $TUR || return; done
	done
}
good() { told "status 00" "$@"; }
conflicts() { told "status 18" "$@"; }
# reads SESSION LUN LBA BYTE: the block is full of that byte, in hex.
reads() { tell ask "$1" "$2" "$(printf '2800%08x00000100' "$3")" && [[ $answer =~ ^($4){512}$ ]]; }
state_is() { hf --json lun list && json ".luns[] | select(.name == \"$1\") | .state == \"$2\""; }

# covet PATH: a process waits for its lock, and gets it if that is ever released.
covet() {
	rm -f "$D/taken"
	flock "$1" touch "$D/taken" &
	storm=$!
	soon grep -qE -- "-> FLOCK +ADVISORY +WRITE $storm " /proc/locks
}
never_taken() { [ ! -e "$D/taken" ] && kill -0 "$storm"; }
covet_end() {
	{ kill "$storm"; wait "$storm"; } 2> /dev/null
	storm=
}
