# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by scenarios after lib.sh. Two gateways, gw1 and gw2, serve the LUNs of `disk` together: images in a Ceph cluster of plain
# processes. gw1 is on fabric 1 in portal group 1, gw2 on fabric 2 in group 2. So a host has a path to each, and path_cut takes one away.
#
#	ceph_start [ADDRESS]	starts Ceph; boot guests meanwhile. With an address of a fabric they can reach it
#	gateways_start		starts both gateways when Ceph is ready
#	gateway_start N, gateway_kill N, gateway_stop N	one gateway: SIGKILL, and a clean stop
#	gateway_signal N NAME	sends a signal to it
#	gateway N ...		sends a command to it with `holdfast`
#	owner NAME		prints the number of the gateway that serves a LUN now; fails if none does
#	owner_is NAME N		whether it is N. Call it with hf_wait
#	move NAME N		`cluster move`, and checks that N serves the LUN then
#	ask_gateway_of NAME	`holdfast`, pr_is and so on ask the gateway that serves this LUN from now on
#	gateway_login		prints the commands with which a host finds and uses both gateways
#	gateway_paths "NODE..."	waits until their disk has two usable paths, one of them in standby state

# shellcheck source=../rbd/ceph.sh
. "$HF_TOP/tests/rbd/ceph.sh"

ceph_start() {
	local tool
	[ "$HF_TARGET" = holdfast ] || skip "tgtd has no gateways"
	for tool in ceph-mon ceph-osd ceph rbd; do
		command -v $tool >/dev/null || skip "no $tool (make prepare-kernels installs it)"
	done
	HF_CEPH=$(hf_memory_dir)/ceph
	mkdir "$HF_CEPH"
	# The cluster listens on the namespace's own 127.0.0.1. Its processes are in one group with this shell, which waits for them.
	in_net_start ceph env ceph_address="${1:-}" bash -c '. "$1/tests/rbd/ceph.sh"
		ceph_up "$2" 13598 && timeout 240 ceph -c "$ceph_conf" osd pool create holdfast 8 && touch "$2/up"
		wait' ceph "$HF_TOP" "$HF_CEPH" >"$HF_RUN/ceph.log" 2>&1
}

gateways_start() {
	hf_wait test -e "$HF_CEPH/up" || fail "Ceph did not start: $(tail -n 20 "$HF_RUN/ceph.log")"
	gateway_start 1
	gateway_start 2
	hf_wait hf_gateway_names 1 2 || fail "discovery at gateway 1 does not name gateway 2"
}

# hf_gateway_names N M: whether gateway N has read the portals of gateway M.
hf_gateway_names() {
	gateway "$1" --json cluster status | jq_true --arg name "gw$2" '.gateways[] | select(.name == $name) | .portals != []'
}

# gateway_config N: prints its configuration.
gateway_config() {
	local ceph="ceph_conf: $HF_CEPH/ceph.conf, user: holdfast"
	cat <<-END
		state_dir: $HF_RUN/gw$1
		control: $HF_RUN/gw$1.sock
		driver: $HF_DRIVER
		reactors: 1
		cluster: {name: hf, gateway: gw$1, pool: holdfast, $ceph}
		portals: [{name: fabric$1, listen: "10.77.$1.1:3260", group: $1}]
	END
	[ -z "$HF_API" ] || echo "api: {listen: \"10.77.$1.1:$HF_API\"}"	# here it is only the port
	hf_targets "backend: rbd, $ceph, image: %s"
}

gateway_start() {
	local log
	HF_STARTS=$((HF_STARTS + 1))
	log=$HF_RUN/target.$HF_STARTS.gw$1.log
	gateway_config "$1" >"$HF_RUN/gw$1.yaml"
	chmod 600 "$HF_RUN/gw$1.yaml"
	setsid ip netns exec "$HF_NS" "$HF_DAEMON" --config "$HF_RUN/gw$1.yaml" >"$log" 2>&1 &
	# shellcheck disable=SC2034 # hf_ready_or_gone uses it
	HF_TARGET_PID=$!
	hf_proc_note "gw$1" $!
	hf_wait hf_ready_or_gone "$log" || fail "gateway $1 does not get ready"
	grep -q state=ready "$log" || fail "gateway $1 ended"
	hf_wait hf_gateway_joined "$1" || fail "gateway $1 takes no part: $(gateway "$1" cluster status)"
	ln -sfn "gw$1.sock" "$HF_RUN/control.sock"	# for `holdfast`
}

hf_gateway_joined() {
	[ "$(gateway "$1" --json cluster status | jq -r .state)" = joined ]
}

gateway_kill() {
	gateway_signal "$1" KILL
	hf_proc_kill "$HF_RUN/procs/gw$1"
}

gateway_signal() {
	ln -sfn "gw$((3 - $1)).sock" "$HF_RUN/control.sock"	# this one may not answer any more
	kill "-$2" "$(cut -d' ' -f1 "$HF_RUN/procs/gw$1")"
}

gateway_stop() {
	local pid status=0 begin
	begin=$(now_ms)
	pid=$(cut -d' ' -f1 "$HF_RUN/procs/gw$1")
	gateway_signal "$1" TERM
	hf_wait hf_gone "$pid" || fail "gateway $1 does not stop after SIGTERM"
	timed "stop of a gateway after SIGTERM" $(($(now_ms) - begin)) 10000
	wait "$pid" || status=$?
	rm -f "$HF_RUN/procs/gw$1"
	expect "exit status of gateway $1 after SIGTERM" $status 0
}

gateway() {
	"$(dirname "$HF_DAEMON")/holdfast" --socket "$HF_RUN/gw$1.sock" "${@:2}"
}

owner() {
	holdfast --json cluster status | jq_value -r --arg name "$1" '.luns[] | select(.name == $name) | .gateway | ltrimstr("gw")'
}

owner_is() {
	[ "$(owner "$1")" = "$2" ]
}

move() {
	gateway "$2" cluster move "$1" "gw$2" >/dev/null
	# The gateway that owner() asks may learn it a round later.
	hf_wait owner_is "$1" "$2" || expect "gateway of $1" "$(owner "$1")" "$2"
}

# Discovery at one gateway names the portals of both.
gateway_login() {
	cat <<-'END'
		iscsiadm -m discovery -t sendtargets -p 10.77.1.1:3260
		iscsiadm -m node --login
	END
}

# Asks the kernel, because multipathd takes seconds to answer in a guest that writes. Leaves the guests' last guest_start alone.
gateway_paths() {
	local n
	for n in $1; do
		hf_job_start "$n" 'usable() { [ "$(dmsetup status mpatha | grep -oE "[0-9]+:[0-9]+ A" | wc -l)" = 2 ]; }
			wait_for usable || { multipath -ll >&2; false; }'
	done
	for n in $1; do
		hf_job_wait "$n" "$(hf_job_last "$n")"
	done
}

ask_gateway_of() {
	ln -sfn "gw$(owner "$1").sock" "$HF_RUN/control.sock"
}
