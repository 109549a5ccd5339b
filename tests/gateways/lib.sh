# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Starts Ceph, and has what all tests of gateways need: gateways, and hosts that send single commands. Comes after cli_lib.sh.
. tests/figure.sh
. tests/rbd/ceph.sh
shopt -s extglob
ports_claim 6
port=('' "${ports[@]:2:3}")	# of gateway 1, 2 and 3
G=${B%-asan}/tests/gateways
# Without it the sanitizer stops at the first exception in Ceph's library, which the daemon loads while it runs.
asan=''
[[ $B != *-asan ]] || asan=libstdc++.so.6
C=$D/ceph
[ ! -w /dev/shm ] || C=$(mktemp -d /dev/shm/hf-gateways.XXXXXX)
T=$IQN:t
gw=('' '' '' '')		# their process ids
host='' hammer='' unbox='' command_pid='' space='' tunnels=()
kills=5 rounds=0
# A gateway says BUSY while a LUN moves, and when Ceph has not answered it for a second. Hosts repeat such a command.
busy_again=1200
[ -z "${GW_FULL:-}" ] || kills=50

leave() {
	local p
	for p in $host $hammer $unbox $command_pid ${gw[*]} ${tunnels[*]} $space; do
		kill -CONT "$p" 2> /dev/null
		kill -9 "$p" 2> /dev/null
	done
	ceph_down
	rm -rf "$C"
	cleanup
}
trap leave EXIT
trap 'exit 1' INT TERM HUP PIPE	# PIPE: the hosts of the wire tests have ended

for tool in ceph-mon ceph-osd ceph rbd jq "$G/host" "$G/hammer" "$G/lease_clock.so"; do
	have "$tool" || { echo "FAILED: no $tool (make prepare-ceph)"; failed=1; result; }
done
touch "$out" "$err"
ok "a Ceph cluster" ceph_up "$C" "${ports[5]}" || result
ceph() { command ceph -c "$ceph_conf" "$@" 2> /dev/null; }
rbd_admin() { timeout 120 rbd -c "$ceph_conf" "$@" 2> "$err"; }
ceph osd pool create holdfast 8 > /dev/null
# caps [POOL...]: the gateways' user gets the capabilities of docs/gateways.md, for these further pools too.
caps() {
	local pool osd='profile rbd pool=rbd, profile rbd pool=holdfast'
	for pool; do osd+=", profile rbd pool=$pool"; done
	ceph auth caps client.holdfast mon 'profile rbd' osd "$osd"
}
ok "the guide's capabilities" caps || result

# report NAME VALUE UNIT AIM: a figure that should be at most AIM. The log gets it, too.
report() {
	echo "$1: $2 $3"
	figure "Gateways: $1" "$2" "$3" max "$4"
}

# ---- the clock of the leases: lease_clock.c --------------------------------------------------------
export GW_CLOCK=$D/clock
truncate -s 4096 "$GW_CLOCK"
lease_clock=$(realpath "$G/lease_clock.so")
# Measurements need the real clock.
[[ -z ${HF_FIGURES:-} && ${ONLY:-} != *@(registers|silent)* ]] || lease_clock=''
# healthy N 1|0: whether the clock waits for the heartbeats of gateway N. With 0 the others can take it for dead.
healthy() { printf %s "$2" | dd of="$GW_CLOCK" bs=1 seek="$1" conv=notrunc status=none; }
# Prints a number that grows with each stall of a healthy gateway, or of Ceph.
clock_paused() { od -An -tu4 -j8 -N4 "$GW_CLOCK"; }

# ---- gateways --------------------------------------------------------------------------------------
image="backend: rbd, user: holdfast, ceph_conf: $ceph_conf, size: 64M"
gw_start() { # N [PREFIX...]: its log goes on in $D/log.N
	cat > "$D/$1.yaml" <<-END
		state_dir: $D/state.$1
		control: $D/$1.sock
		limits: {nop_interval: 3600, login_timeout: 3600}
		reactors: 1
		cluster: {name: hv, gateway: gw$1, pool: holdfast, ceph_conf: $ceph_conf, user: holdfast}
		portals: [{name: net, listen: "127.0.0.1:${port[$1]}", group: $1}]
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: data, $image, image: data}
		      - {lun: 1, name: fought, $image, image: fought, filters: "delay:op=write,max_us=20000"}
		      - {lun: 2, name: kept, $image, image: kept}
		      ${more:-}
	END
	[ "$1" != 1 ] || echo "metrics: {enabled: on, listen: \"127.0.0.1:${ports[0]}\"}" >> "$D/1.yaml"
	healthy "$1" 1
	"${@:2}" env "LD_PRELOAD=$lease_clock $asan" "GW_NUMBER=$1" "$B/holdfastd" --config "$D/$1.yaml" 2>> "$D/log.$1" &
	gw[$1]=$!
}
gw_end() { # N SIGNAL: its exit status
	local pid=${gw[$1]} status
	kill "-$2" "$pid"
	gw[$1]=''
	wait "$pid" 2> /dev/null
	status=$?
	healthy "$1" 0
	{ echo "exit status $status"; tail -n 5 "$D/log.$1"; } > "$out"
	return $status
}
# cluster N ARGUMENTS...: asks gateway N
cluster() { timeout 120 "$D/holdfast" --socket "$D/$1.sock" --json cluster "${@:2}" > "$D/cluster" 2> "$err"; }
# admin N ARGUMENTS...: any command, as an administrator types it
admin() { timeout 120 "$D/holdfast" --socket "$D/$1.sock" "${@:2}" > "$out" 2> "$err"; }
refused() { ! admin "${@:2}" && grep -q -- "$1" "$err"; } # WHY N ARGUMENTS...
prints() { admin "$1" "${@:3}"; grep -q -- "$2" "$out"; } # N PATTERN ARGUMENTS...
answers() { admin "$1" --json "${@:3}" && jq_true "$2" "$out"; } # N JQ ARGUMENTS...
# owner LUN: the number of the gateway that serves it, as the first one says that answers
owner() {
	local n
	for n in 1 2 3; do
		[ -n "${gw[$n]}" ] && cluster "$n" status || continue
		jq_value -r --arg l "$1" '.luns[] | select(.name == $l) | .gateway // "" | ltrimstr("gw")' "$D/cluster"
		return
	done
	return 1
}
# owner_known LUN: sets o to its owner; false: it has none at the moment
owner_known() { o=$(owner "$1") && [ -n "$o" ]; }
# has LUN N: gateway N says that it has it open. No other gateway is asked.
has() {
	cluster "$2" status && jq_true --arg l "$1" --arg g "gw$2" '.luns[] | select(.name == $l) | .gateway == $g and .served' "$D/cluster"
}
# serves LUN N: the same, and the first gateway agrees
serves() { [ "$(owner "$1")" = "$2" ] && has "$1" "$2"; }
# moved LUN TO [ASKED [--force]]: gateway ASKED, or 1, is told to move it, and reports success. The command stops waiting if a gateway
# stalls, but the move goes on.
moved() {
	local before
	before=$(clock_paused)
	cluster "${3:-1}" move "$1" "gw$2" "${@:4}" && return
	cat "$D/cluster" "$err" > "$out"
	[ "$(clock_paused)" != "$before" ] && grep -q "gateway gw$2 does not serve LUN" "$out" && soon serves "$1" "$2"
}
# goes LUN FROM TO: gateway 1 is told to move it. True when the old owner stands by, which may be later than the new one serves.
goes() { moved "$1" "$3" && soon answers "$2" '.luns[0].state == "elsewhere"' lun list "$1"; }
anywhere() { serves "$1" 1 || serves "$1" 2; } # LUN
# lun_add N NUMBER NAME KEY=VALUE...: gateway N gets a LUN with the image of that name
lun_add() { admin "$1" lun add "$T/$2" "$3" backend=rbd "image=$3" user=holdfast "ceph_conf=$ceph_conf" "${@:4}"; }
# lun_gone NAME: removes it from gateway 1 and 2, as the guide says
lun_gone() {
	local n
	# After a kill a gateway waits 2 s before it changes the table, which says so long that it has the LUN.
	for n in 1 2; do ok "gateway $n takes part" soon answers $n '.state == "joined"' cluster status; done
	for n in 1 2; do ok "$1 is closed on gateway $n" admin $n lun offline "$1"; done
	for n in 1 2; do ok "and removed" admin $n lun remove --force "$1"; done
	ok "and forgotten" soon cluster 1 forget "$1"
}
# joined N: it takes part, each LUN is served by a gateway that is alive, and its hosts are told so
joined() {
	cluster "$1" status && jq_true '([.gateways[] | select(.state == "alive").name]) as $alive |
		.state == "joined" and (.luns | length == 3 and all(.served and (.gateway | IN($alive[]))))' "$D/cluster" &&
		answers "$1" '.luns | length == 3 and all(.state | IN("ready", "slow", "elsewhere"))' lun list
}
all_joined() {
	local n
	for n; do soon joined "$n" || return 1; done
}
gw_log() { # N PATTERN
	soon grep -q -- "$2" "$D/log.$1"
}

# ---- hosts -----------------------------------------------------------------------------------------
# Sessions: 0 and 1 of host h1 over gateway 1 and 2, 2 and 3 of host h2.
sessions() {
	local h n
	hosts_start
	for h in h1 h2; do
		for n in "$@"; do tell port "${port[$n]}" && tell open "$T" "$IQN:$h" 1; done
	done
}
hosts_end() {
	{ kill "$nexus"; wait "$nexus"; } 2> /dev/null
	nexus=''
}
# same LUN CDB: sets $answer to the answer of all gateways; false: they differ, or it is none
same() {
	local first
	say 0 "$1" "$2"
	first=$answer
	say 1 "$1" "$2"
	[ "$answer" = "$first" ] && [[ $first =~ ^[0-9a-f]{8,}$ ]] && return
	printf 'gateway 1: %s\ngateway 2: %s\n' "$first" "$answer" > "$out"
	return 1
}
# say S LUN CDB: asks until the answer is no unit attention
say() { while tell ask "$@" && [[ $answer = 6/* ]]; do :; done; }
calm() { # LUN: no session has a unit attention left
	local s
	for s in 0 1 2 3; do say $s "$1" 000000000000; done
}
# designators HEX: those of page 83h that name the LU, not the port
designators() {
	local hex=${1:8} n
	while [ -n "$hex" ]; do
		n=$((8 + 2 * 16#${hex:6:2}))
		[ $((16#${hex:2:2} & 0x30)) != 0 ] || echo "${hex:0:n}"
		hex=${hex:n}
	done
}
identity() {
	local first
	say 0 "$1" 12018310000000
	first=$(designators "$answer")
	say 1 "$1" 12018310000000
	printf 'gateway 1: %s\ngateway 2: %s\n' "$first" "$answer" > "$out"
	[ -n "$first" ] && [ "$first" = "$(designators "$answer")" ]
}

# attention CODE S LUN: has this one, and then none. TEST UNIT READY says NOT READY over a standby path.
attention() {
	local first
	tell ask "$2" "$3" 000000000000
	first=$answer
	none "$2" "$3" && [ "$first" = "$1" ] && return
	echo "$first, then $answer" > "$out"
	return 1
}
none() { tell ask "$1" "$2" 000000000000 && [[ $answer =~ ^(2/04/0b)?$ ]]; }
keys() { same "$1" 5e000000000000100000 && has_keys "${@:2}"; } # LUN KEY...: over both gateways
# has_keys KEY...: the answer to READ KEYS has these, in any order
has_keys() { [ "$(fold -w 16 <<< "${answer:16}" | sort)" = "$([ $# = 0 ] || printf '%016x\n' "$@" | sort)" ]; }

# Makes the reservations that stay through all parts.
reserve_kept() {
	sessions 1 2
	calm 2
	ok "h1 registers" told "status 00" register 0 2 0x11
	ok "h2 registers" told "status 00" register 3 2 0x22
	ok "h1 reserves" told "status 00" reserve 0 2 0x11 5
	ok "READ FULL STATUS" same 2 5e030000000000100000
	full=$answer
	hosts_end
}
# All gateways have the reservations of before.
kept() {
	local same
	sessions "$@"
	same 2 5e030000000000100000 && [ "$answer" = "$full" ]
	same=$?
	hosts_end
	return $same
}
