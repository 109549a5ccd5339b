# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Parts of run.sh in which gateways fail while hosts write and fence each other.
list() { local IFS=,; echo "$*"; }
load_start() { # N...: a host and the hammer, over these gateways
	local at=() n
	for n; do at+=("${port[$n]}"); done
	: > "$D/host"
	: > "$D/hammer"
	LD_PRELOAD=$lease_clock "$G/host" run "$(list "${at[@]}")" "$T/0" "$D/ledger" through,fua,flush 9 3600 > "$D/host" 2> "$D/host.err" &
	host=$!
	LD_PRELOAD=$lease_clock "$G/hammer" "$(list "${at[@]}")" "$T/1" 100000 "${hold:-3}" > "$D/hammer" 2>&1 &
	hammer=$!
	ok "the host writes" host_says again 0
	ok "the hammer runs" hammer_says '^running'
	sleep "0.$((RANDOM % 3))$((RANDOM % 10))" # so that faults hit any step of its rounds
}
hammer_said_or_gone() { grep -q -- "$1" "$D/hammer" || ! kill -0 "$hammer" 2> /dev/null; }
hammer_says() { soon hammer_said_or_gone "$1" && grep -q -- "$1" "$D/hammer"; } # PATTERN
hammer_registered() { [ "$(grep '^register' "$D/hammer" | tail -n 1)" = registered ] || ! kill -0 "$hammer" 2> /dev/null; }
# load_end N...: both end, and the ledger is compared over these gateways.
load_end() {
	local at=() n
	for n; do at+=("${port[$n]}"); done
	kill "$host" "$hammer" 2> /dev/null
	wait "$host"
	rc=$?
	host=''
	cat "$D/host.err" "$D/host" > "$out"
	ok "the host saw no error" [ $rc = 0 ]
	grep acknowledged "$D/host"
	LD_PRELOAD=$lease_clock "$G/host" check "$(list "${at[@]}")" "$T/0" "$D/ledger" > "$out" 2> "$err"
	rc=$?
	ok "no acknowledged write is lost" [ $rc = 0 ]
	wait "$hammer"
	rc=$?
	hammer=''
	grep -v '^waiting\|^stalled\|^register' "$D/hammer" > "$out"
	ok "nothing of the victim was written after its key was taken" [ $rc = 0 ]
	tail -n 1 "$D/hammer"
	[[ $(tail -n 1 "$D/hammer") =~ ^([0-9]+)\ rounds ]] && rounds=$((rounds + BASH_REMATCH[1]))
}
# The host measures from now on. Each mark is followed by writes_again or writes_on.
mark() { said=$(grep -c '^again' "$D/host"); kill -USR1 "$host" 2> /dev/null; }
more() { [ "$(grep -c "^$1" "$D/host")" -gt "$2" ]; }
more_or_gone() { more "$@" || ! kill -0 "$host" 2> /dev/null; }
host_says() { # WORD N: waits for such a line after the first N, and sets $ms to its time
	ms=0
	soon more_or_gone "$1" "$2"
	cp "$D/host.err" "$out"
	more "$1" "$2" && ms=$(sed -n "s/^$1 [a-z]* \([0-9]*\) ms/\1/p" "$D/host" | tail -n 1)
}
# Each lane of the host writes something that it has sent since mark. $ms: how long that took.
writes_again() { host_says again "$said"; }
# Each lane writes something from now on. $ms: the longest pause since mark.
writes_on() {
	local n
	n=$(grep -c '^paused' "$D/host")
	kill -USR2 "$host" 2> /dev/null
	host_says paused "$n"
}
median() { printf '%s\n' "$@" | sort -n | sed -n "$(($# / 2 + 1))p"; }
longest() { printf '%s\n' "$@" | sort -n | tail -n 1; }

# A gateway gives a LUN away if its hosts are silent there for seconds, and answer elsewhere. A stall can look like that.
stalls() { echo "$(clock_paused) $(cat "$D/host" "$D/hammer" | grep -c '^stalled')"; }
host_offers() { cat "$D"/log.* | grep "seat_offered lun=$T/$1 " | grep -c 'a host cannot use it here'; } # LUN
declare -A offers_before
# From now on no LUN should move.
moves_watch() {
	local lun
	stalls_before=$(stalls)
	for lun in data fought; do offers_before[$lun]=$(host_offers $lun); done
}
# stays LUN N: gateway N serves it, unless since moves_watch there was a stall, and a gateway has logged that reason for a move.
stays() {
	local o
	soon owner_known "$1" || return
	echo "gateway $o has $1" > "$out"
	# The owner's own status may be one round behind.
	[ "$o" != "$2" ] || { soon has "$1" "$2"; return; }
	[ "$(stalls)" != "$stalls_before" ] && [ "$(host_offers "$1")" != "${offers_before[$1]}" ] &&
		echo "$1 has followed its hosts after a stall"
}
# gets N LUN...: gateway N gets them, and the host writes afterwards.
gets() {
	local lun
	moves_watch
	for lun in "${@:2}"; do ok "gateway $1 gets $lun" moved "$lun" "$1"; done
	mark
	ok "the host writes over it" writes_again
}

kills() {
	local k o times=()
	load_start 1 2
	for ((k = 1; k <= kills; k++)); do
		ok "the disk has an owner" soon owner_known data
		gw_end "$o" KILL
		mark
		ok "hosts write again after kill $k" writes_again
		times+=("$ms")
		gw_start "$o"
		ok "gateway $o is back" all_joined 1 2
		# A gateway that starts holds the hammer's REGISTER. A kill right after each start would never let it finish.
		ok "the hammer goes on" soon hammer_registered
		sleep "0.$((RANDOM % 3))$((RANDOM % 10))"
	done
	report "failover after a kill, median" "$(median "${times[@]}")" ms 5000
	report "failover after a kill, longest" "$(longest "${times[@]}")" ms 10000
	load_end 1 2
}
stop() {
	local o
	load_start 1 2
	ok "the disk has an owner" soon owner_known data
	moves_watch
	kill -STOP "${gw[$o]}"
	healthy "$o" 0
	mark
	ok "hosts write again while the owner stands still" writes_again
	report "failover after SIGSTOP" "$ms" ms 10000
	ok "the other gateway has the disk" soon has data $((3 - o))
	sleep "$((RANDOM % 3)).$((RANDOM % 10))"
	healthy "$o" 1
	kill -CONT "${gw[$o]}"
	ok "it takes part again" all_joined 1 2
	ok "and is not the owner any more" stays data $((3 - o))
	load_end 1 2
}
# Has the owner of the disk move it to the other gateway. Sets o to that one.
handed_over() {
	soon owner_known data || return
	moves_watch
	o=$((3 - o))
	moved data "$o" $((3 - o)) && stays data "$o"
}
move() {
	local o
	load_start 1 2
	mark
	ok "a LUN moves to the other gateway, which serves it" handed_over
	ok "hosts go on" writes_on
	report "pause for a move" "$ms" ms 5000
	mark
	ok "the owner ends" gw_end "$o" TERM
	ok "hosts go on" writes_on
	report "pause when the owner ends" "$ms" ms 5000
	gw_start "$o"
	ok "it is back" all_joined 1 2
	load_end 1 2
	stop_while_forwarding
}
# The standby stops while it waits for the answer to a forwarded command. With a sanitizer, a leak changes its exit status.
stop_while_forwarding() {
	local o standby asker
	ok "the disk has an owner" soon owner_known data
	standby=$((3 - o))
	kill -STOP "${gw[$o]}"
	iscsi-readcapacity16 -i "$IQN:forwarded" "iscsi://127.0.0.1:${port[$standby]}/$T/0" > /dev/null 2>&1 &
	asker=$!
	ok "a host logs in to the standby" gw_log $standby "event=login .*ini=$IQN:forwarded "
	ok "the standby stops cleanly" gw_end $standby TERM
	{ kill $asker; wait $asker; } 2> /dev/null
	kill -CONT "${gw[$o]}"
	gw_start $standby
	ok "it is back" all_joined 1 2
}
# Many moves while hosts write.
moves() {
	local i o n=${GW_MOVES:-100} times=()
	load_start 1 2
	mark
	for ((i = 0; i < n; i++)); do handed_over || break; done
	ok "a LUN moves $n times" [ $i = "$n" ]
	ok "hosts go on" writes_on
	report "longest pause in $n moves" "$ms" ms 5000
	for ((i = 0; i < 9; i++)); do
		mark
		ok "it moves once more" handed_over
		ok "and hosts go on" writes_on
		times+=("$ms")
	done
	report "pause for a move, median" "$(median "${times[@]}")" ms 999
	load_end 1 2
}
# Twice: the last owner starts first, and then last.
all() {
	all_killed owner
	all_killed other
}
all_killed() { # FIRST
	local o
	load_start 1 2
	ok "the disk has an owner" soon owner_known data
	[ "$1" = owner ] || o=$((3 - o))
	gw_end 1 KILL
	gw_end 2 KILL
	mark
	sleep 1
	gw_start "$o"
	sleep 0.5
	gw_start $((3 - o))
	ok "hosts write again after all gateways were killed" writes_again
	report "pause when all are killed, and the $1 starts first" "$ms" ms 15000
	ok "both are back" all_joined 1 2
	load_end 1 2
}

# A third gateway in a network namespace: all that it says to Ceph, and all that hosts say to it, goes through tunnels.
# far PORTS...: ports of Ceph; each argument has a tunnel of its own.
far() {
	local to n=1
	unshare -n true 2> /dev/null || { skip "a gateway that is cut off from Ceph: needs root and a network namespace"; return 1; }
	rm -f "$D"/tunnel.*
	unshare -n sleep 3600 &
	space=$!
	until [ "$(readlink /proc/$space/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.05; done
	nsenter -t $space -n ip link set lo up
	for to; do
		# shellcheck disable=SC2086
		python3 tests/relay.py --from $space --to $$ $to > "$D/tunnel.$n" &
		tunnels+=($!)
		n=$((n + 1))
	done
	python3 tests/relay.py --from $$ --to $space "${port[3]}" > "$D/tunnel.$n" &
	tunnels+=($!)
	for ((; n; n--)); do ok "a tunnel into a namespace" soon grep -qs ready "$D/tunnel.$n"; done
	gw_start 3 nsenter -t $space -n
	ok "a third gateway" all_joined 3 1 2
}
near() {
	ok "the third gateway ends" gw_end 3 TERM
	ok "and is removed" soon cluster 1 forget gw3
	kill "${tunnels[@]}" $space
	wait "${tunnels[@]}" $space 2> /dev/null
	tunnels=() space=''
}
# Three hosts, each on another gateway, fence each other on LUN 0. Each gateway serves it once meanwhile.
three_hosts() {
	local n by victim other o
	all_have() { # KEY...
		local s
		for s in 0 1 2; do
			say $s 0 5e000000000000100000
			has_keys "$@" || return 1
		done
	}
	hosts_start
	for n in 1 2 3; do tell port "${port[$n]}" && tell open "$T" "$IQN:on$n" 1; done
	for o in 1 2 3; do
		ok "gateway $o gets the disk" moved data $o 1 --force
		# Session N is on gateway N + 1, and has the key N + 1. Neither of the two that fight is on the owner.
		other=$((o - 1)) by=$((o % 3)) victim=$(((o + 1) % 3))
		for n in 0 1 2; do ok "host $n sees that" soon active $n "$o"; done
		for n in 0 1 2; do
			say $n 0 000000000000
			ok "host $n registers" told "status 00" register $n 0 $((n + 1))
		done
		ok "all three gateways have the keys" all_have 1 2 3
		ok "one host reserves" told "status 00" reserve $victim 0 $((victim + 1)) 5
		for n in $by $other; do ok "host $n cannot" told "status 18" reserve $n 0 $((n + 1)) 5; done
		ok "another one preempts it" told "status 00" preempt $by 0 $((by + 1)) $((victim + 1))
		ok "it learns that, once" attention 6/2a/05 $victim 0
		ok "the third one learns nothing" none $other 0
		ok "all three gateways have the keys that are left" all_have $((by + 1)) $((other + 1))
		ok "the fenced host cannot strike back" told "status 18" preempt $victim 0 $((victim + 1)) $((by + 1))
		ok "the holder clears" told "status 00" clear $by 0 $((by + 1))
		ok "the third one learns that, once" attention 6/2a/03 $other 0
		ok "no gateway has a key" all_have
	done
	hosts_end
}
# active S N: REPORT TARGET PORT GROUPS over session S says that the group of gateway N is active/optimized.
active() { say "$1" 0 a30a00000000000010000000 && [ "${answer:8 + 24 * ($2 - 1) + 1:1}" = 0 ]; }
three() {
	local o tunnel
	far "${ports[5]} $(osd_port 0) $(osd_port 1)" || return
	three_hosts
	load_start 1 2 3
	gets 3 data fought kept
	sleep "0.$((RANDOM % 5))"
	tunnel=${tunnels[0]}
	kill -STOP "$tunnel"
	healthy 3 0
	mark
	ok "it is cut off from Ceph: hosts write again" writes_again
	report "failover when the owner loses Ceph" "$ms" ms 10000
	ok "another gateway has the disk" soon anywhere data
	ok "which is known" soon owner_known data
	sleep "$((RANDOM % 4)).$((RANDOM % 10))"
	healthy 3 1
	kill -CONT "$tunnel"
	ok "it takes part again" all_joined 3 1 2
	ok "and is not the owner any more" stays data "$o"
	# Two may take over now, and one does.
	gw_end "$o" KILL
	mark
	ok "hosts write again after the owner of three was killed" writes_again
	report "failover after a kill, with three gateways" "$ms" ms 10000
	gw_start "$o"
	ok "it is back" all_joined 1 2 3
	load_end 1 2 3
	near
}
pings_after() { # SECONDS N...: for new sessions
	local n
	for n in "${@:2}"; do admin "$n" config set "limits.nop_interval=$1" limits.nop_timeout=3600 || return; done
}
# The owner reaches Ceph, but no host reaches it. What they had sent arrives there after another gateway has taken over.
unseen() {
	local lun o
	far "${ports[5]} $(osd_port 0) $(osd_port 1)" || return
	ok "the gateways ping as often as by default" pings_after 15 1 2 3
	load_start 1 2 3
	gets 3 data fought
	# A change of reservations that the tunnel delays would be valid when it arrives, and upset a later round.
	ok "the hammer only reads and writes" hammer_says '^waiting for a takeover from path 2'
	kill -STOP "${tunnels[-1]}"
	mark
	ok "it is cut off from its hosts: they write again" writes_again
	report "failover when hosts lose the owner" "$ms" ms 15000
	for lun in data fought; do ok "another gateway serves $lun" soon anywhere $lun; done
	ok "the old one has given it away" gw_log 3 "seat_offered lun=$T/data .*a host cannot use it here"
	moves_watch
	ok "the new one is known" soon owner_known data
	kill -CONT "${tunnels[-1]}"
	sleep 2
	ok "nothing moves back" stays data "$o"
	load_end 1 2 3
	ok "and rarely again" pings_after 3600 1 2
	near
}
# The objects through which gateways get their messages.
boxes() { rados -c "$ceph_conf" -p holdfast ls | grep "^holdfast\.hv\.gw${1:-.}\."; } # [N]
# The owner reaches its hosts and its disks, but the messages of the other gateways get lost.
deaf() {
	local lun before missed
	unheard() { grep -c event=gateway_unwatched "$D/log.1"; }
	noticed() { [ "$(unheard)" -gt "$before" ]; }
	hold=0 load_start 1 2
	gets 1 data fought
	before=$(unheard) missed=$(grep -c event=gateway_alone "$D/log.1")
	mark
	/usr/bin/python3 tests/gateways/unbox.py "$ceph_conf" holdfast "$(boxes 1)" > "$D/unbox" &
	unbox=$!
	ok "it loses its messages" soon grep -qs ready "$D/unbox"
	ok "and notices that" soon noticed
	sleep 6 # longer than a command is passed on
	ok "its hosts go on meanwhile" writes_on
	report "pause while the owner loses its messages" "$ms" ms 5000
	ok "it has lost them until now" kill "$unbox"
	wait "$unbox" 2> /dev/null
	unbox=''
	sleep 2
	ok "it has left out no heartbeat" [ "$(grep -c event=gateway_alone "$D/log.1")" = "$missed" ]
	for lun in data fought; do ok "it still serves $lun" stays $lun 1; done
	load_end 1 2
}
# The gateway of a disk reaches the table of the gateways, but not another OSD that has half of the disk.
partly() {
	local table other tunnel pid n times=()
	lost() { prints 3 'WARNING: this gateway does not reach all of Ceph' status --check; }
	back() { ! lost; }
	place() { ceph osd map holdfast "$1" -f json | jq_value -r '.raw_pgid[-4:]' || echo "none for $1"; }
	offers() { cat "$D"/log.* | grep -c 'seat_offered.*and not this one'; }
	ok "another OSD" osd_more || return
	ok "half of the data goes there" soon ceph_settled rbd holdfast
	table=$(osd_of holdfast holdfast.hv) other=$((1 - table))
	# Its name is random. If all that opening needs lay beside the table, the move below would succeed.
	ok "the header of the image is on the other OSD" \
		osd_pin rbd "rbd_header.$(rbd -c "$ceph_conf" info data --format json | jq -r .id)" $other
	pid=$osd_pid
	[ "$other" = 0 ] || pid=$osd_more_pid
	far "${ports[5]} $(osd_port "$table")" "$(osd_port "$other")" || return
	for n in 1 2 3; do
		ok "the messages of gateway $n lie beside the table in a pool of any size" [ "$(place "$(boxes $n)")" = "$(place holdfast.hv)" ]
	done
	ok "a disk that the third gateway does not have" moved kept 1
	load_start 1 2 3
	gets 3 data
	# Ceph stands still for all, and answers only now and then: nobody could do better.
	n=$(offers)
	for _ in 1 2 3; do
		kill -STOP "$pid"
		sleep 5
		mark
		kill -CONT "$pid"
		ok "Ceph answers the owner, too" writes_again
		times+=("$ms")
	done
	report "pause after an OSD has stalled, longest" "$(longest "${times[@]}")" ms 10000
	ok "the disk stays" stays data 3
	ok "and no other gateway was to take it" [ "$(offers)" = "$n" ]
	gets 3 data
	tunnel=${tunnels[1]}
	kill -STOP "$tunnel"
	mark
	ok "one gateway does not reach the disk: hosts write again" writes_again
	report "failover when the owner loses an OSD" "$ms" ms 25000
	ok "because another gateway has it" soon anywhere data
	ok "administrators are told" soon lost
	for n in 1 2; do
		ok "gateway $n gets another disk" moved kept $n
		ok "the third one still passes commands on to it" kept 3 $n
	done
	mark
	ok "a move to that gateway fails" refused 'gateway gw3 does not serve LUN' 1 cluster move data gw3
	ok "hosts write again" writes_on
	report "pause for a move to a gateway that has lost an OSD" "$ms" ms 30000
	kill -CONT "$tunnel"
	ok "the network works again" soon back
	gets 3 data
	load_end 1 2 3
	near
}
# Rounds of the hammer while nothing fails.
quiet() {
	local n=${GW_ROUNDS:-40}
	[ -z "${GW_FULL:-}" ] || [ $rounds -ge 960 ] || n=$((1000 - rounds))
	LD_PRELOAD=$lease_clock "$G/hammer" "${port[1]},${port[2]}" "$T/1" $n 0 > "$out" 2> "$err"
	rc=$?
	ok "nothing of the victim was written after its key was taken" [ $rc = 0 ]
	tail -n 1 "$out"
	[[ $(tail -n 1 "$out") =~ ^([0-9]+)\ rounds,\ writes\ in\ flight\ in\ ([0-9]+).*at\ most\ ([0-9]+) ]]
	ms=${BASH_REMATCH[3]:-0}
	ok "writes were in flight in all rounds" [ "${BASH_REMATCH[2]:-0}" = "$n" ]
	report "PREEMPT AND ABORT, longest" "$ms" ms 2000
	rounds=$((rounds + n))
}
