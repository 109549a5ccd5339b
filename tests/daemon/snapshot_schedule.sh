#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Scheduled snapshots: retention, groups, commands, and the reserve of free space.
#
#	tests/daemon/snapshot_schedule.sh [BUILD]
# shellcheck disable=SC2154 # local_lib.sh sets ports and answer
# shellcheck source=tests/daemon/local_lib.sh
. "$(dirname "$0")/local_lib.sh"
need python3 jq

write_config() { # LUN...
	cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D/data
control: $S
$LIMITS
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets:
  - name: $IQN:t
    luns:
$(printf '      - {%s}\n' "$@")
END
}
# names LUN FILTER: the names of its complete snapshots, oldest first, pass the filter.
names() {
	hf --json snapshot list "$1"
	json "[.luns[0].snapshots[] | select(.state == \"complete\") | .name] | $2"
}
lines() { [ "$(grep -c "$1" "$2" 2> /dev/null)" -ge "$3" ]; }
reloads() { write_config "$@" && hf reload && [ "$rc" = 0 ]; }
idle() { ! grep -qs hf-snap-auto /proc/"$daemon"/task/*/comm; }

# ---- retention, groups and commands --------------------------------------------------------------
# shellcheck disable=SC2016
note='$HOLDFAST_LUN $HOLDFAST_SNAPSHOT'
a="lun: 0, name: a, path: a.img, size: 1M"
b="lun: 1, name: b, path: b.img, size: 1M"
c="lun: 2, name: c, path: c.img, size: 1M"
write_config "$a" "$b" "$c"
ok "the daemon starts" start "$D/a.yaml"
hf snapshot create a manual
ok "a manual snapshot" names a '. == ["manual"]'
hooks="before: 'echo before $note >> $D/hooks', after: 'echo after $note >> $D/hooks'"
ok "a reload adds schedules" reloads \
	"$a, snapshots: {every: 1s, keep: 2, group: g, reserve: 0, $hooks}" \
	"$b, snapshots: {every: 1s, keep: 200, group: g, reserve: 0}" \
	"$c, snapshots: {every: 1s, reserve: 0, before: 'echo no agent >&2; exit 3'}"
ok "they run" soon names b 'length >= 4'
ok "a failing command is logged" logs "event=snapshot_failed.*exited with status 3: no agent"
ok "and prevents the snapshot" names c '. == []'
ok "a reload removes the schedules" reloads \
	"$a, snapshots: {every: 52w, keep: 2}" "$b" "$c"
ok "the last run ends" soon idle
names b true
last=$(jq -c '[.luns[0].snapshots[].name][-2:]' < "$out")
ok "a group has the same snapshots; the newest and the manual one are kept" \
	names a ". == [\"manual\"] + $last"
ok "their names have the time" names b 'all(test("^auto-[0-9]{8}-[0-9]{6}$"))'
newest=$(jq -r '.[1]' <<< "$last")
ok "the commands ran in order" \
	[ "$(tail -n 2 "$D/hooks")" = "before a $newest"$'\n'"after a $newest" ]
ok "it ends" finish TERM

# ---- free space ----------------------------------------------------------------------------------
mkdir "$D/full"
if ! mount -t tmpfs -o size=40M tmpfs "$D/full" 2> /dev/null; then
	skip "the reserve of free space: no tmpfs can be mounted"
	result
fi
# fill MIB: the size of another file in the file system
fill() { head -c "$1M" /dev/zero > "$D/full/other" 2> /dev/null; true; }
head -c 4M /dev/urandom > "$D/full/d.img"
d="lun: 0, name: d, path: $D/full/d.img"
thin="lun: 1, name: thin, path: $D/full/thin.img, size: 100M"
write_config "$d, snapshots: {reserve: 30}" "$thin"
ok "the daemon starts with a small file system" start "$D/a.yaml"
hf snapshot create d manual
# 28 MiB are above the reserve: the LUN, the manual snapshot and four scheduled ones.
ok "a schedule with more than fits" reloads "$d, snapshots: {every: 1s, keep: 99, reserve: 30}" "$thin"
ok "goes on, and deletes old snapshots" soon lines 'event=snapshot_created.*auto-' "$D/log" 7
ok "the schedule slows down" reloads "$d, snapshots: {every: 52w, keep: 99, reserve: 30}" "$thin"
soon idle
ok "four have fitted" names d 'length == 5'
kept=$(jq -c '[.luns[0].snapshots[].name] | [.[0], .[3], .[4]]' < "$out")

reclaimed=$(grep -c event=snapshot_reclaimed "$D/log")
fill 10
ok "below the reserve the oldest go" soon lines event=snapshot_reclaimed "$D/log" $((reclaimed + 2))
ok "and only as many as needed" names d ". == $kept"
hf snapshot create d more
ok "a new one is refused" says 1 reserve

ok "no reserve" reloads "$d, snapshots: {reserve: 0}" "$thin"
hosts_start
ok "a host logs in" told "open 1" open "$IQN:t" "$IQN:n1" 1
# Nearly full file systems raise unit attentions, which are no failure of the write.
write_waits() {
	tell write 0 1 512
	[ "$answer" != "status 02" ] || tell ask 0 1 000000000000
	[ "$answer" = "status 00" ]
}
fill 40
ok "a write that finds no space succeeds in the end" soon write_waits
ok "it has never failed" [ "$(grep -c 'event=lun_full' "$D/log")" = 0 ]
ok "a scheduled snapshot has made room" names d '.[0] == "manual" and length < 3'
hosts_stop
ok "it ends" finish TERM
ok "no sanitizer has reported anything" clean_log
result
