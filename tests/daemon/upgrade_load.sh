#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Many runs of `holdfast upgrade` beside four programs that must not notice them. Each has a target of its own and uses digests.
#
#	holder	libiscsi holds a reservation, and reads back each write. It would reconnect with a new ISID, as QEMU does
#	load	hf-bench verifies reads and writes of up to 1 MiB, with R2Ts and data digests, which libiscsi lacks
#	hammer	tests/pr/hammer.c fences a host that keeps writing
#	windows	tests/pr/windows.c defends and challenges a witness
#
#	tests/daemon/upgrade_load.sh BUILD COUNT	$HOLDFASTD: another daemon
#	tests/daemon/upgrade_load.sh BUILD restart	a plain restart instead, which each check of the hosts must detect
#	tests/daemon/upgrade_load.sh BUILD release	from the previous release and back, twice; then a restart in each version
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced file, and code that `ok` runs
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
# shellcheck source=/dev/null
. tests/usage.sh
count=$2 holdfastd=${HOLDFASTD:-} port=${ports[0]}
url=iscsi://127.0.0.1:$port/$IQN:holder/0
declare -A hosts=()
# AddressSanitizer keeps freed memory resident, and a start frees more the longer the hosts have run.
ASAN_OPTIONS+=:quarantine_size_mb=1
trap 'kill -9 "${hosts[@]}" 2> /dev/null; cleanup' EXIT

# An upgrade logs a session out if its disk stalls for a second, which other tests can cause. The scenario `upgrade` has a real disk.
mkdir "$D/m"
! unshare -m true 2> /dev/null || set_up mount -t tmpfs -o size=256M tmpfs "$D/m"
cat > "$D/conf.yaml" <<END
state_dir: $D/m/state
data_dir: $D/m
control: $S
driver: ${WIRE_DRIVER:-auto}
reactors: 2
$LIMITS
portals:
  - {name: a, listen: "127.0.0.1:$port", group: 1}
  - {name: b, listen: "127.0.0.2:$port", group: 2}
targets:
  - name: $IQN:holder
    luns: [{lun: 0, name: holder, path: holder.img, size: 16M}]
  - name: $IQN:load
    luns:
      - {lun: 0, name: file, path: file.img, size: 16M}
      - {lun: 1, name: memory, backend: memory, size: 8M}
  - name: $IQN:hammer
    luns: [{lun: 0, name: hammer, path: hammer.img, size: 16M, filters: "delay:op=write+zero+discard,max_us=10000"}]
  - name: $IQN:quorum
    luns: [{lun: 0, name: quorum, type: witness, path: quorum.img, size: 16M}]
END

host_start() { # NAME COMMAND...
	"${@:2}" > "$D/$1.out" 2>&1 &
	hosts[$1]=$!
}
hosts_run() {
	local pid
	for pid in "${hosts[@]}"; do kill -0 "$pid" 2> /dev/null || return; done
}
# host_ends_well NAME: $out gets the end of its output.
host_ends_well() {
	kill "${hosts[$1]}" 2> /dev/null
	await_end "${hosts[$1]}" || kill -9 "${hosts[$1]}"
	wait "${hosts[$1]}"
	rc=$?
	unset "hosts[$1]"
	grep -vE '^(round |$|Run Summary| +(CUnit|http|suites|tests|asserts)|Elapsed)' "$D/$1.out" | tail -n 20 > "$out"
	: > "$err"
	[ "$rc" = 0 ] && sed "s/^ */    $1: /" "$out"
}

# Prints how far each host has come: the number of its commands, or of its rounds.
progress() {
	hf --json session list
	jq '("holder", "load") as $t | [.sessions[] | select(.target | endswith($t)) | .commands] | add // 0' "$out"
	grep -hc '^round ' "$D/hammer.out" "$D/windows.out"
}
beyond() { # PROGRESS...
	local now
	hosts_run || return 0
	for now in $(progress); do
		[ "$now" -gt "$1" ] || return
		shift
	done
	[ $# = 0 ]
}
all_go_on() {
	local so_far
	mapfile -t so_far < <(progress)
	soon beyond "${so_far[@]}" && hosts_run
}

connections() {
	hf --json session list
	jq -c '[.sessions[] | [.target, .initiator, .isid, .tsih, .peer, .params]] | sort' "$out"
}
same_connections() { [ "$(connections)" = "$connections" ]; }
logins() {
	hf witness log --last 100000 quorum
	grep -E 'logged (in|out)|daemon (started|stopped)' "$out"
}
all_logins_logged() { [ "$(logins | tee "$D/logins" | grep -c 'logged in')" = 6 ]; }
no_new_logins() { ! logins | grep -vxFf "$D/logins" > "$D/new" && [ "$rc" = 0 ] || ! cp "$D/new" "$out"; }
last_takeover() { hf witness explain quorum && grep -m 1 ' took this disk from ' "$out"; }
story_stays() {
	local story
	story=$(last_takeover) && rm "$D"/m/state/*.witness.? && upgrade && [ "$(last_takeover)" = "$story" ]
}
holder_data_stays() {
	"$B/tests/cluster/stamp-iscsi" check "$url" "$D/holder.ledger" > "$out" 2> "$err"
	grep -q ' 0 bad, 0 lost' "$out"
}

# unnoticed NAME COMMAND...: a check that passes after upgrades, and fails after a restart.
unnoticed() {
	if [ "$count" = restart ]; then ok "a restart fails the check: $1" fails "${@:2}"; else ok "$@"; fi
}
fails() { ! "$@"; }

upgrades() {
	local i
	for ((i = 1; i <= count; i++)); do
		hf upgrade
		{ [ "$rc" = 0 ] && hosts_run; } || { echo "    upgrade $i"; return 1; }
		((i % 10)) || all_go_on || return
	done
}
all_logged() { [ "$(grep -c "event=upgraded .* handed_over=19 logged_out=0 " "$D/log")" = "$count" ]; }
# A slow thread leads to a new process.
pid_was_kept() { [ -n "$(grep -o 'event=upgraded .* pid=[0-9]*' "$D/log" | uniq -d)" ]; }
restart() { finish TERM && start "$D/conf.yaml"; }

# ---- the previous release ----
install_programs() { cp --remove-destination "$1/holdfastd" "$1/holdfast" "$D"; } # DIRECTORY
runs() { cmp -s "/proc/$daemon/exe" "$1/holdfastd"; }
change_to() { install_programs "$1" && upgrade && runs "$1"; }
change_under_load() { change_to "$1" && json '.handed_over == 19 and .logged_out == 0' && all_go_on; }
reservations() {
	local lun
	for lun in holder hammer quorum; do
		hf pr export "$lun" && [ "$rc" = 0 ] && jq 'del(.exported)' "$out" || return
	done
}
same_reservations() { reservations > "$D/now" && diff - "$D/now" <<< "$reservations" > "$out"; }
stranger_is_refused() {
	! "$B/tests/cluster/stamp-iscsi" run "$url" "$D/stranger.ledger" fua 1 60 > "$out" 2>&1 && grep -q 'status 0x18' "$out"
}
check_restart() { # NAME
	ok "$1 restarts" restart
	ok "$1 has the same reservations" same_reservations
	ok "$1 refuses a write without a registration" stranger_is_refused
	ok "$1 has the holder's data" holder_data_stays
	ok "$1 knows the last takeover of the witness" test "$(last_takeover)" = "$takeover"
}
restart_both_versions() {
	reservations=$(reservations) && takeover=$(last_takeover) || return
	check_restart "the previous release"
	change_to "$B" && check_restart "this version"
}

if [ "$count" = release ]; then
	commit=$(sed -n 's/^PREVIOUS_RELEASE, PREVIOUS_COMMIT = .*"\(.*\)"$/\1/p' tests/commands/month.py)
	set_up test -n "$commit"
	old=$B/old-$commit holdfastd=$D/holdfastd
	tests/gateways/build_old.sh "$commit" "$old"
	[ $? != 77 ] || { skip "needs git, and the commit $commit in the history"; result; }
	set_up install_programs "$old"
fi
set_up start "$D/conf.yaml"
# A file LUN opens one more file at its first write (state/writers.h).
for name in holder load hammer; do
	set_up "$B/tests/cluster/stamp-iscsi" stay "${url/%holder*/$name/0}" "$D/$name.ledger" volatile,flush,fua 4 0
done
before=$(usage_sample daemon upgrade)
follow_upgrade
host_start holder "$B/tests/cluster/stamp-iscsi" hold "$url" "$D/holder.ledger" volatile,flush,fua 4 3600
host_start load "$B/tests/bench/hf-bench" -p "$port" -t "$IQN:load" -l 0,1 -R 8M -n 2 -q 4 -b 512-1M --align 512 -r 50 -V \
	--hdigest --ddigest --first 64K --burst 256K -w 0 -T 3600
host_start hammer "$B/tests/pr/hammer" attach "$port" "$IQN:hammer"
host_start windows "$B/tests/pr/windows" --attach "$port" "$IQN:quorum"
set_up soon beyond 100 100 1 1
set_up soon all_logins_logged
connections=$(connections)
ok "19 sessions, all with digests" json '.sessions | length == 19 and all(.params.header_digest == "CRC32C") and
	all(.params.data_digest == "CRC32C" or (.target | endswith("holder")))'

if [ "$count" = restart ]; then
	set_up restart
	set_up await_end "${hosts[holder]}"
	ok "the holder gets RESERVATION CONFLICT" grep -q 'status 0x18' "$D/holder.out"
elif [ "$count" = release ]; then
	for programs in "$B" "$old" "$B" "$old"; do
		ok "a handover to $programs keeps all sessions, and all hosts go on" change_under_load "$programs"
	done
else
	ok "$count upgrades, and all hosts go on" upgrades
	[ "$failed" != 0 ] || ok "each one kept all sessions" soon all_logged
	ok "not each one needed a new process" pid_was_kept
fi
unnoticed "the TCP connections are the same" same_connections
unnoticed "the witness has seen no login" no_new_logins
unnoticed "the holder has seen no conflict, unit attention or wrong data" host_ends_well holder
unnoticed "the load has seen no error" host_ends_well load
unnoticed "no write of a fenced host was late" host_ends_well hammer
unnoticed "each arbitration had the right winner" host_ends_well windows
ok "the holder's data is on the disk" holder_data_stays
if [ "$count" = release ]; then
	ok "an upgrade between two restarts" restart_both_versions
else
	after=$(usage_sample daemon upgrade)
	follow_upgrade
	ok "descriptors are flat" usage_flat descriptors "$before" "$after"
	ok "memory is flat" usage_flat memory "$before" "$after"
fi
ok "the witness keeps its story without a replay of the journal" story_stays
ok "the daemon stops" finish TERM
ok "no sanitizer has reported anything" clean_log
result
