#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `holdfast doctor LUN` on a server from `holdfast init`: it logs in, spares the hosts, and leaves nothing behind.
#
#	tests/doctor/local.sh [BUILD]
# shellcheck source=/dev/null disable=SC2016,SC2034,SC2154,SC2317
. "$(dirname "$0")/../daemon/local_lib.sh"
conf=$D/etc/holdfast.yaml

# It leads a process group, whose id is in $D/pid.
doctor() {
	timeout 300 setsid sh -c 'echo $$ > "$0"; exec "$@"' "$D/pid" "$B/holdfast" doctor -t 600 --socket "$S" "$@" > "$out" 2> "$err"
	rc=$?
}
admin() { set_up "$D/holdfast" --socket "$S" "$@"; }
# The verdicts on latency depend on the machine.
all_well() { jq_true '.error == null and all(.checks[]; (.name | test("latency|time|burst|arbitration")) or .verdict != "fail")' < "$out"; }
verdict() { jq_true ".checks[] | select(.name == \"$1\") | .verdict == \"$2\"" < "$out"; }
only_read() { jq_true 'all(.checks[].exchange[].sent; test("^(INQUIRY|READ|REPORT|MODE SENSE|SendTargets)"))' < "$out"; }
registrants() { hf --json pr show vms && json ".luns[0].registrants | length == $1"; }
sessions() { hf --json session list && json ".sessions | length == $1"; }
paths() { hf --json host paths && cat "$out"; }
is_blank() { cmp -sn 16M "$D/data/vms.img" /dev/zero; }

set_up "$D/holdfast" init --config "$conf" --socket "$S" --state-dir "$D/state" --data-dir "$D/data" --port "${ports[0]}" \
	--prefix "$IQN" --user root --platform kvm --network 127.0.0.1/8 --network 127.0.0.2/8 --disk vms=16M \
	--host "a=$IQN:a" --host "b=$IQN:b"
echo "$LIMITS" >> "$conf"
secret=$(tr -d '"\n' < "$conf" | sed -nE 's/.*user: a,? +secret: ([^ }]{16}).*/\1/p')
set_up start "$conf"
admin lun add data off size=16M online=off
admin lun add data/300 high size=9M

# ---- before any host has logged in
before=$(paths; cat "$conf")
doctor --json --allow-writes vms
ok "no check fails" all_well
for check in vpd-unique discovery preempt-writes lun-reset xcopy; do
	ok "$check passes next to an offline LUN" verdict $check pass
done
ok "both portals are used" jq_true '.second_portal | startswith("127.0.0.2")' < "$out"
ok "the data is restored" is_blank
doctor --json --only pr-reserve quorum
ok "the witness" verdict pr-reserve pass
doctor data/300 --json --only capacity,report-luns,vpd-unique
ok "a high number" json '.blocks == 18432 and .summary.pass == 4'
ok "paths and configuration are the same" test "$before" = "$(paths; cat "$conf")"
doctor off
ok "an offline LUN" says 2 'does not serve LUN off'
doctor nosuch
ok "an unknown LUN" says 2 'nosuch'
doctor -i "$IQN:c" vms
ok "an unknown host" says 2 "not mapped to $IQN:c"
doctor --drop-keys a1 vms
ok "only its own keys can be dropped" says 2 'expected 16 hexadecimal digits'
ok "the daemon stops" finish TERM
ok "no host is believed to have devices" test -z "$(grep -s "$IQN" "$D/state/host-luns")"

# ---- with a connected host. The command of --restart runs while the doctor holds a reservation.
set_up start "$conf"
hosts_start
ok "a logs in" told "open 1" login "$IQN:data" "$IQN:a" a "$secret"
doctor --only restart --restart "cat /proc/\$PPID/cmdline > $D/seen; env >> $D/seen" vms
ok "it borrows the name" grep -qaF "$IQN:a" "$D/seen"
ok "and does not show the secret" test "$(grep -caF -- "$secret" "$D/seen")" = 0
out=$D/orphan err=$D/orphan doctor -w --only coherent,restart --restart "kill -KILL -\$(cat $D/pid)" vms 2> /dev/null
ok "SIGKILL for the process group" test $rc = 137
ok "the registrations go" soon registrants 0
ok "the data is restored" soon is_blank
ok "the host's session stays" soon sessions 1
doctor --only restart --restart 'kill -KILL $PPID' vms
ok "SIGKILL for the program itself" says 137 'repeat the command'
ok "leaves registrations" registrants 2
set_up soon sessions 1
doctor --json --only pr-reserve vms
ok "the next run tests the LUN" verdict pr-reserve pass
ok "and removes them" registrants 0

# ---- two runs at once
doctor --only restart vms --restart \
	"'$B/holdfast' doctor -t 600 --socket '$S' --only pr-reserve vms > $D/second 2>&1 & until [ -s $D/second ]; do sleep 0.1; done"
ok "the second waits" grep -q 'waiting for another' "$D/second"
set_up soon grep -q ' passed, ' "$D/second"
ok "and then tests the LUN" grep -q '^PASS  pr-reserve' "$D/second"

# ---- a LUN in use
tell ready 0 0
ok "a registers" told "status 00" register 0 0 0xa1
ok "and excludes all others" told "status 00" reserve 0 0 0xa1 3
doctor --json -w vms
ok "its reservation fails no check" json '.summary | .fail + .warn == 0'
ok "the doctor only reads" only_read
doctor --force vms
ok "--force does not override it" says 2 'the LUN is in use'
ok "a is still registered" told "status 00" clear 0 0 0xa1
ok "a registers as a running doctor would" told "status 00" register 0 0 0x4846440000010001
doctor --only capacity vms
ok "a key with a session stays" told "status 00" clear 0 0 0x4846440000010001
for lba in 2047 32767; do
	ok "a writes block $lba" told "status 00" fill 0 0 $lba 512 1
	doctor --json -w vms
	ok "no check fails" all_well
	ok "the doctor only reads" only_read
	doctor --json --only pr-reserve --force vms
	ok "unless it is forced" verdict pr-reserve pass
	tell fill 0 0 $lba 512 0
done

# ---- writes that a power failure may have lost are reported to the host, and not to the doctor
# This also shows that the doctor's refused MODE SENSE has not made the host write through.
is_listed() { tell fill 0 0 1 512 0 && grep -qaF "$IQN:a" "$D"/state/lu-*.writers; }
set_up soon is_listed
finish KILL 2> /dev/null
hosts_stop
HOLDFAST_BOOT_ID=another set_up start "$conf"
doctor -w --only coherent vms
ok "the doctor writes and flushes" shows '^PASS  coherent'
hosts_start
tell isid 2
ok "a returns on another path" told "open 1" login "$IQN:data" "$IQN:a" a "$secret"
tell ready 0 0
ok "and is ready" told "status 00" ready 0 0
ok "its flush fails" told "status 02" sync 0 0
hosts_stop
ok "the daemon stops" finish TERM

# ---- a wildcard portal, a pattern, LUN masking and a secret for discovery
cat > "$conf" <<END
state_dir: $D/state2
control: $S
$LIMITS
discovery_auth: {user: finder, secret: discovery-secret}
portals: [{name: all, listen: "0.0.0.0:${ports[0]}", networks: [127.0.0.0/8]}]
hosts:
  - {name: reader, initiators: ["$IQN:reader"]}
  - {name: nodes, initiators: ["$IQN:node*"], auth: {user: n, secret: secret-of-nodes, mutual_user: t, mutual_secret: secret-of-target}}
targets:
  - name: $IQN:data
    hosts: [{name: reader, readonly: true}, {name: nodes, luns: [{name: one, lun: 0}, {name: zero, lun: 1}]}]
    luns: [{lun: 0, name: zero, backend: memory, size: 1M}, {lun: 1, name: one, backend: memory, size: 2M}]
END
set_up start "$conf"
doctor --json --only modes,discovery one
ok "a host that can write, and its number" json '.lun == 0 and .blocks == 4096 and .summary.pass == 3'
ok "the daemon stops" finish TERM
result
