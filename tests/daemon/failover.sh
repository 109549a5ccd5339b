#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# holdfastd --failover: two servers serve a volume in turn. What the other server would not have is refused before the start. The
# daemon listens on an address that the server gets later. When the volume is lost, hosts get no error but a closed connection; when
# only one disk fails, they get that error. The status warns about a DRBD replica that is not in sync. The volume is an ext4 on a loop
# device, in a mount and network namespace of its own.
#
#	tests/daemon/failover.sh [BUILD]	WIRE_DRIVER: the driver of the event loops (auto)
if [ -z "${OVER_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -mn true 2> /dev/null; then
	OVER_UNSHARED=1 exec unshare -mn bash "$0" "$@"
fi
. "$(dirname "$0")/local_lib.sh"

[ -n "${OVER_UNSHARED:-}" ] || { skip "all of it: needs root, a mount and a network namespace"; result; }
need mkfs.ext4 xfs_io ip python3 jq curl
have_loop_devices || { skip "all of it: no loop devices"; result; }
media() { mkdir "$D/m" "$D/run" && truncate -s 64M "$D/fs" && mkfs.ext4 -q "$D/fs" && mount -o loop "$D/fs" "$D/m"; }
set_up ip link set lo up
set_up media

# config FILE [MORE_KEYS]: replaces that of cli_lib.sh
config() {
	cat > "$1" <<-END
		state_dir: $D/m/state
		data_dir: $D/m/new
		control: $S
		$LIMITS
		driver: ${WIRE_DRIVER:-auto}
		reactors: 2
		${2:-}
		portals:
		  - {name: net, listen: "127.0.0.1:${ports[0]}", group: 1}
		  - {name: floats, listen: "192.0.2.1:3260", group: 2}
		  - {name: floats6, listen: "[2001:db8::1]:3260", group: 3}
		targets:
		  - name: $IQN:t
		    initiators: ["*"]
		    ${auth:-alias: pair}
		    luns:
		      - {lun: 0, name: csv, path: $D/m/csv.img, size: 8M${keys:-}}
		      - {lun: 1, name: bad, path: $D/m/new/bad.img, size: 8M, filters: "fault:op=write+flush,err=EIO,while=$D/fail"}
	END
	chmod 600 "$1"
}
over() { timeout 60 "$B/holdfastd" --config "$1" --failover > "$out" 2> "$err"; rc=$?; }
# refused TEXT [FILE]: the configuration is refused, with this text
refused() {
	over "${2:-$D/m/a.yaml}"
	says 1 "$1"
}
up() { HOLDFAST_BOOT_ID=$1 start "$D/m/a.yaml" --failover; }
hosts() {
	hosts_start 2> "$D/hosts"
	exec 7<&"${NEXUS[0]}" 8>&"${NEXUS[1]}"	# bash forgets them as soon as the program ends
	tell open "$IQN:t" "$IQN:a" 1 && tell ready 0 0 && tell ready 0 1
}
# unanswered REQUEST...: the connection is closed instead
unanswered() {
	echo "$*" >&8
	! read -r -t 150 answer <&7 && grep -qE 'the target closed the connection|ConnectionReset' "$D/hosts"
}

# ---- what the other server would not have --------------------------------------------------------
config "$D/own.yaml"
ok "a configuration on the server's own disk" refused "is on the server's own disk (expected on the volume" "$D/own.yaml"
config "$D/m/a.yaml"
sed -i "s,^state_dir.*,state_dir: $D/state," "$D/m/a.yaml"
ok "reservations elsewhere" refused "a.yaml:1: state_dir: $D/state is not on the volume that has this file"
sed -i "s,^state_dir.*,state_dir: $D/m," "$D/m/a.yaml"
ok "no place for the marks of devices" refused "a.yaml:1: state_dir: $D/m is the volume itself"
keys=", path: $D/csv.img" config "$D/m/a.yaml"
sed -i "s,path: $D/m/csv.img\, ,," "$D/m/a.yaml"
ok "a disk elsewhere" refused "targets[0].luns[0].path: $D/csv.img is not on the volume"
ok "nothing is created there" test ! -e "$D/csv.img"
config "$D/m/a.yaml" "pr_retain: standard"
ok "reservations that another boot removes" refused "targets[0].luns[0].pr_retain: standard: each failover would remove reservations"
keys=", write_cache: on" config "$D/m/a.yaml"
ok "a write cache" refused "targets[0].luns[0].write_cache: on: when this server fails, hosts lose"
echo 123456789012 > "$D/secret"
chmod 600 "$D/secret"
auth="auth: {user: a, secret_file: $D/secret}" config "$D/m/a.yaml"
ok "a secret elsewhere" refused "targets[0].auth.secret_file: $D/secret is not on the volume"
config "$D/m/a.yaml"
sed -i "s,path: $D/m/new/bad.img,backend: memory," "$D/m/a.yaml"
ok "a disk in memory" refused "targets[0].luns[1].backend: memory: the other server would not have the data"
config "$D/m/a.yaml"
check_config "$D/m/a.yaml" --failover
ok "--check finds no fault with addresses that the server does not have" test $rc = 0
check_config "$D/m/a.yaml"
ok "without --failover it warns" says 0 "no interface has this address"

# ---- DRBD ----------------------------------------------------------------------------------------
export HOLDFAST_PROC_DRBD=$D/drbd HOLDFAST_PAIR_WARNINGS=$D/pair
# proc_drbd STATE...: writes the file as DRBD 8.4 does, with a device for each state
proc_drbd() {
	local state minor=9
	printf 'version: 8.4.11 (api:1/proto:86-101)\nsrcversion: 0123456789ABCDEF0123456\n\n'
	for state; do
		printf '%2d: %s\n' $((minor++)) "$state"
		echo '    ns:8452 nr:0 dw:9100 dr:20817 al:6 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:648'
		[[ $state != cs:Sync* ]] || printf "\t[===>................] sync'ed: 21.0%% (648/820)K\n"
	done
} > "$HOLDFAST_PROC_DRBD"
# replica NAME TEXT STATE: for this state of DRBD, the status has this name, and warns with this text
replica() {
	proc_drbd "$3"
	hf --json status
	ok "$3: JSON" json "[.replicas[] | .device, .state] == [\"/dev/drbd9\", \"$1\"]"
	hf status
	ok "$3: status" shows "detail: /dev/drbd9: .*$2"
	ok "$3: advice" shows "advice: ."
	hf status --check
	ok "$3: --check" test "$rc/$(grep -c "^HOLDFAST WARNING: /dev/drbd9: .*$2" "$out")" = 1/1
}
well() { hf status --check && shows '^HOLDFAST OK' && hf status && ! shows 'WARNING|CRITICAL'; }
has_metric() { curl -sS -m 120 "http://127.0.0.1:${ports[1]}/metrics" > "$out" && grep -qxF "$1" "$out"; }
in_sync='cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----'
alone='cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated C r-----'

config "$D/m/drbd.yaml" "metrics: {enabled: on, listen: \"127.0.0.1:${ports[1]}\"}"
sed -i 's/size: 8M/size: 1M/; s/\.img/-drbd.img/; s/name: csv/name: drbd/; /name: bad/d' "$D/m/drbd.yaml"
ok "it starts without DRBD" start "$D/m/drbd.yaml" --failover
ok "and does not warn" well
echo '{"valid_until_s": 2000000000, "warnings": [{"kind": "pair_fencing", "subject": "b", "text": "no device"}]}' > "$D/pair"
hf --json status
ok "the monitor's warnings are problems" json '[.problems[] | .kind, .subject] == ["pair_fencing", "b"]'
echo '{"valid_until_s": 2000000000, "warnings": [{"kind": "pair_new", "subject": "b", "text": "t", "advice": "a", "severity": "critical"}]}' > "$D/pair"
hf --json status
ok "so is a kind of a newer monitor" json '[.problems[] | .kind, .key, .advice] == ["pair_new", "CRITICAL/pair/b/pair_new", "a"]'
echo '{"valid_until_s": 2000000000, "warnings": [{"kind": "pair_offline", "subject": "b", "text": "t", "repair": "r"}]}' > "$D/pair"
hf --json status
ok "the monitor's repair is offered" json '[.problems[].repair] == ["r"]'
for text in '{"valid_until_s": 1, "warnings": []}' '{'; do
	echo "$text" > "$D/pair"
	hf status
	ok "so is an old or invalid report" shows "detail: the monitor of the two servers has stopped"
done
echo '{"valid_until_s": 2000000000, "warnings": []}' > "$D/pair"
printf 'version: 9.2.8 (api:2/proto:86-122)\nTransports (api:20): tcp (9.2.8)\n' > "$HOLDFAST_PROC_DRBD"
hf --json status
ok "DRBD 9 lists no devices" json '.replicas == []'
proc_drbd "$in_sync" cs:Unconfigured "${alone/Primary/Secondary}" "${in_sync/Connected/VerifyS}"
ok "no warning for devices that are in sync, or not in use here" well
hf --json status
ok "those in use are listed" json '[.replicas[] | .device, .state] == ["/dev/drbd9", "in_sync", "/dev/drbd12", "in_sync"]'
replica disconnected "is disconnected," "$alone"
replica disconnected "is disconnected," 'cs:NetworkFailure ro:Primary/Unknown ds:UpToDate/DUnknown C s---d--'
replica disconnected "does not try to reconnect" 'cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   r-----'
hf --json status
ok "that has a repair" json 'any(.problems[]; .kind == "replica_disconnected" and .repair == "holdfast pair repair")'
replica out_of_date "out of date" 'cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----'
replica out_of_date "out of date" 'cs:SyncTarget ro:Primary/Secondary ds:Inconsistent/UpToDate C r-----'
replica out_of_date "out of date" 'cs:WFBitMapS ro:Primary/Secondary ds:UpToDate/Consistent C r-----'
replica out_of_date "out of date" 'cs:WFBitMapT ro:Primary/Secondary ds:Outdated/UpToDate C r-----'
replica disk_failed "this server's disk" 'cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r-----'
replica peer_disk_failed "other server's disk" 'cs:Connected ro:Primary/Secondary ds:UpToDate/Failed C r-----'
replica asynchronous "can lose them" "${in_sync/ C / A }"
replica asynchronous "can lose them" "${in_sync/ C / B }"
proc_drbd "$in_sync" "$alone" 'cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----'
ok "the metric of a device that is in sync" soon has_metric 'holdfast_replica_in_sync{device="/dev/drbd9"} 1'
ok "and of one that is not" soon has_metric 'holdfast_replica_in_sync{device="/dev/drbd10"} 0'
ok "also during a resync" soon has_metric 'holdfast_replica_in_sync{device="/dev/drbd11"} 0'
finish TERM

# ---- a write cache that a host turned on before --------------------------------------------------
# caching PC: sets $answer to the caching page of LUN 0: current (0), changeable (1) or saved (3) values
caching() {
	tell ask 0 0 "1a08$(printf %02x $(($1 << 6 | 8)))001800"
	answer=${answer:8}
}
cache_on() { caching 0 && tell modes 0 0 "08${answer:2:2}04${answer:6}"; }
keys=", write_cache: off" config "$D/alone.yaml"
sed -i '/name: floats/d' "$D/alone.yaml"
ok "a server that is alone starts" start "$D/alone.yaml"
hf --json status
ok "DRBD devices of that server are not its business" json '.replicas == []'
ok "a host logs in there" hosts
cache_on
ok "it turns the cache on" test "$answer" = "status 00"
hosts_stop
finish TERM

# ---- addresses that come later -------------------------------------------------------------------
ok "it starts" up boot-1
hf --json status
ok "it listens on all addresses" json '[.portals[].listening] == [true, true, true]'
connects() { python3 -c 'import socket, sys; socket.create_connection((sys.argv[1], 3260), 60)' "$1" 2> "$err"; }
fails() { ! "$@"; }
ok "nobody reaches an address that is not there" fails connects 192.0.2.1
ip addr add 192.0.2.1/32 dev lo
ip addr add 2001:db8::1/128 dev lo nodad
ok "it answers as soon as the address is there" connects 192.0.2.1
ok "IPv6, too" connects 2001:db8::1

# ---- a reload keeps the rules --------------------------------------------------------------------
cp "$D/m/a.yaml" "$D/m/good.yaml"
config "$D/m/a.yaml" "pr_retain: standard"
hf reload
ok "a reload refuses what the start would" says 1 "each failover would remove reservations"
cp "$D/m/good.yaml" "$D/m/a.yaml"

# ---- a disk fails, and then the volume -----------------------------------------------------------
ok "a host logs in" hosts
hf --json lun list
ok "without a write cache" json '[.luns[].write_cache] == [false, false]'
caching 3
ok "none is saved, either" test "${answer:4:2}" = 00
caching 1
ok "the host is told that it cannot turn it on" test "${answer:4:2}" = 00
cache_on
ok "and cannot" test "$answer" = "status 02"
ok "it registers and reserves" told "status 00" register 0 0 0xabc
ok "it reserves" told "status 00" reserve 0 0 0xabc 5
ok "it writes" told "status 00" write 0 0 512
: > "$D/fail"
ok "one disk fails: the host gets the error" told "status 02" write 0 1 512
ok "and the other disk works" told "status 00" write 0 0 512
rm "$D/fail"
ok "the volume is lost" xfs_io -x -c "shutdown -f" "$D/m"
ok "the host gets no answer" unanswered write 0 0 512
wait "$daemon"
rc=$?
ok "the daemon has ended with an error" test $rc = 1
ok "and says why" logs "event=volume_lost err="
daemon=
umount "$D/m"

# ---- the other server ----------------------------------------------------------------------------
mkdir -p "$D/m"
ok "where the volume is not mounted nothing starts" refused "$D/m/a.yaml: cannot open"
mount -o loop "$D/fs" "$D/m"
ok "the other server has the volume and starts" up boot-2
ok "the host logs in there" hosts
ok "its writes go on" told "status 00" write 0 0 512
ok "nothing was lost: its flush is good" told "status 00" sync 0 0
hf --json pr show csv
ok "the reservation is there" json '.luns[0].type == 5 and (.luns[0].registrants | length) == 1'

# Without a place for reservations a change of them is no error, either.
ok "the volume is lost again" xfs_io -x -c "shutdown -f" "$D/m"
ok "a reservation gets no answer" unanswered register 0 1 0xdef
wait "$daemon"
ok "the daemon has ended" logs "event=volume_lost err="
daemon=
ok "nothing was found by a sanitizer" clean_log
result
