# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of cli_lib.sh, and for the scripts that source this file
# Gateways on the mock Ceph cluster (README.md). Comes after tests/daemon/cli_lib.sh. Gateway N listens on ${ports[N - 1]}.
C=${D}/ceph
T=${IQN}:t
gateways=('' '' '') frozen=''
busy_again=1200 # a gateway answers BUSY while a LUN moves
export MOCK_CLOCK=${D}/clock
mkdir "${C}"
touch "${out}" "${err}"
echo 1000000 > "${MOCK_CLOCK}"

follow_upgrade() {
	local n
	for n in "${!gateways[@]}"; do follow_process "gateways[${n}]" "${D}/log.${n}"; done
}
stop_daemons() {
	local n
	for n in "${!gateways[@]}"; do
		[[ -z ${gateways[n]} ]] || ! has_process "${n}" || gateway_end "${n}" TERM
	done
}
gateways_kill() {
	local pid
	for pid in "${gateways[@]}" "${frozen}"; do
		[[ -z ${pid} ]] || kill -9 "${pid}" 2> /dev/null
	done
	frozen=''
}
# A sanitizer's report fails the test, also that of a gateway that was killed later.
leave() {
	local status=$?
	gateways_kill
	end_programs
	if compgen -G "${D}/sanitizer.*" > /dev/null; then
		echo "FAILED: a sanitizer has found something"
		head -n 120 "${D}"/sanitizer.*
		status=1
	fi
	cleanup
	exit "${status}"
}
trap leave EXIT

# gateway_run N: starts the daemon with the file that it has.
gateway_run() {
	local report=log_path=${D}/sanitizer
	: > "${D}/log.$1"
	ASAN_OPTIONS=${ASAN_OPTIONS}:${report} UBSAN_OPTIONS=${UBSAN_OPTIONS:-}:${report} TSAN_OPTIONS="${TSAN_OPTIONS} ${report}" \
		"${B}/tests/mock/holdfastd" --config "${D}/$1.yaml" 2>> "${D}/log.$1" &
	gateways[$1]=$!
}

# gateway_start N [single]: with `single` it is a server that belongs to no cluster.
gateway_start() {
	local ceph="ceph_conf: ${C}/$1.conf, user: holdfast"
	touch "${C}/$1.conf"
	: > "${C}/$1.conf.calls"
	cat > "${D}/$1.yaml" <<- END
		state_dir: ${D}/state.$1
		control: ${D}/$1.sock
		limits: {login_timeout: 3600, nop_interval: 3600}
		reactors: 2
		portals: [{name: net, listen: "127.0.0.1:${ports[$1 - 1]}", group: $1}]
		targets: [{name: "${T}", luns: [{lun: 0, name: data, backend: rbd, ${ceph}, image: data, ${lun_keys:-size: 1M}}]}]
	END
	[[ $# = 2 ]] || echo "cluster: {name: hv, gateway: gw$1, pool: holdfast, ${ceph}}" >> "${D}/$1.yaml"
	gateway_run "$1"
}
# gateway_end N SIGNAL: returns its exit status.
gateway_end() {
	local pid=${gateways[$1]}
	kill "-$2" "${pid}"
	gateways[$1]=''
	reap "${pid}" "${D}/log.$1"
}
# gateway_freeze N: stops it, but not while it has the lock of the mock cluster. Its pid moves to $frozen, so tick() does not wait for it.
gateway_freeze() {
	frozen=${gateways[$1]} gateways[$1]=''
	{ flock 9 && kill -STOP "${frozen}" && soon is_frozen; } 9< "${C}"
}
is_frozen() { ! grep -hs '^State:' "/proc/${frozen}"/task/*/status | grep -v stopped > /dev/null; }
# gateways_start: gateway 1 serves the LUN, and gateway 2 stands by.
gateways_start() {
	gateway_start 1
	becomes 1 ready && gateway_start 2 && becomes 2 elsewhere && soon cluster_is 1 '[.gateways[].state] == ["alive", "alive"]'
}

on() { S=${D}/$1.sock hf "${@:2}"; return "${rc}"; } # N ARGUMENTS...
lun_is() { on "$1" --json lun list && json ".luns[0].state == \"$2\""; }
cluster_is() { on "$1" --json cluster status && json "$2"; }
has_id() { grep -qs " id=$(printf %x "$(stat -c %i "${C}/image.$1")")\b" "${C}"/holdfast.hv@disk.*; } # IMAGE: the table has its id
has_process() { kill -0 "${gateways[$1]}" 2> /dev/null; }
has_ended() { ! has_process "$1" && follow_upgrade && ! has_process "$1"; }
# awaits N COMMAND...: as soon(), but fails at once if gateway N has ended.
awaits() {
	soon either "$@" && ! has_ended "$1" && return
	tail -n 20 "${D}/log.$1" > "${err}"
	return 1
}
either() { has_ended "$1" || "${@:2}"; }
# becomes N STATE: waits until gateway N listens, and its LUN has that state.
becomes() { gateway_logs "$1" state=ready && awaits "$1" lun_is "$@"; }
gateway_logs() { awaits "$1" grep -q -- "$2" "${D}/log.$1"; } # N PATTERN
# called N CALL OPERATOR COUNT: compares how often gateway N has made that call to Ceph.
called() {
	local count
	count=$(grep -c "^$2 " "${C}/$1.conf.calls")
	test "${count}" "$3" "$4"
}

# Gateway 1 cannot write its heartbeat, and more time passes than its lease lasts.
lease_expires() {
	local before
	before=$(grep -c '^stalled ' "${C}/1.conf.calls")
	touch "${C}/1.conf.stall"
	awaits 1 called 1 stalled -gt "${before}"
	echo $(($(< "${MOCK_CLOCK}") + 1600)) > "${MOCK_CLOCK}.new"
	mv "${MOCK_CLOCK}.new" "${MOCK_CLOCK}"
}
# The table says that another gateway has the LUN, which has fenced nobody.
ownership_lost() {
	local line words id
	line=("${C}"/holdfast.hv@lun.*)
	read -r -a words < "${line[0]}"
	read -r _ id _ < "${C}/holdfast.hv@gw.gw2"
	words[1]=$((words[1] + 1)) words[2]=gw2 words[3]=${id}
	printf %s "${words[*]}" > "${line[0]}"
}

# rounds N COUNT: waits until gateway N has written its heartbeat so many more times.
beat_of() { read -r _ _ beat _ < "${C}/holdfast.hv@gw.gw$1"; }
has_beat() { beat_of "$1"; [[ ${beat} -ge $2 ]]; }
rounds() {
	local beat
	beat_of "$1"
	awaits "$1" has_beat "$1" $((beat + $2))
}
# tick: 900 ms pass, which is less than a lease, and each gateway that runs reads the table.
tick() {
	local n beat wanted=()
	echo $(($(< "${MOCK_CLOCK}") + 900)) > "${MOCK_CLOCK}.new"
	mv "${MOCK_CLOCK}.new" "${MOCK_CLOCK}"
	for n in 1 2; do
		[[ -z ${gateways[n]} ]] || { beat_of "${n}"; wanted[n]=$((beat + 2)); }
	done
	for n in "${!wanted[@]}"; do awaits "${n}" has_beat "${n}" "${wanted[n]}"; done
}

# ticks_until COMMAND...: lets time pass until COMMAND succeeds.
ticks_until() { soon or_tick "$@"; }
or_tick() { "$@" || { tick; false; }; }

# session N HOST: opens the next session of nexus.py.
session() { tell port "${ports[$1 - 1]}" && tell open "${T}" "${IQN}:$2" 1; }
# asks SESSION CDB: the answer of LUN 0, after all unit attentions.
asks() { while tell ask "$1" 0 "$2" && [[ ${answer} = 6/* ]]; do :; done; }
answers() { asks "${@:2}" && [[ ${answer} = "$1" ]]; } # ANSWER SESSION CDB
# does STATUS ACTION SESSION ARGUMENTS...: a command of nexus.py for LUN 0, after all unit attentions.
does() { asks "$3" 000000000000 && told "status $1" "$2" "$3" 0 "${@:4}"; }
# has_keys SESSION KEY...: READ KEYS has these, in this order.
has_keys() {
	local keys
	printf -v keys '%016x' "${@:2}"
	asks "$1" 5e000000000000100000 && [[ ${answer:16} = "${keys}" ]]
}
