#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The snapshot commands as an administrator uses and misuses them, and what the status and the metrics then show.
#
#	tests/daemon/snapshot_cli.sh [BUILD]
# shellcheck disable=SC2154,SC2034 # variables of the sourced file
# shellcheck disable=SC2016 # eval expands them
. "$(dirname "$0")/local_lib.sh"
need curl jq python3
F=$D/c.yaml T=$IQN:cluster1 web=${ports[1]} client=''
trap '[ -z "$client" ] || kill -9 "$client" 2> /dev/null; rm -f "$D/hold".*; cleanup' EXIT

# The commands of `held` wait while hold.before or hold.after exists, and fail if fail.before or fail.after does.
cat > "$D/hook" << END
#!/bin/sh
touch "$D/in.\$1"
while [ -e "$D/hold.\$1" ]; do sleep 0.02; done
[ ! -e "$D/fail.\$1" ] || { echo "no guest agent" >&2; exit 3; }
END
chmod +x "$D/hook"
cat > "$F" << END
state_dir: $D/state
data_dir: $D/data
control: $S
reactors: 2
$LIMITS
metrics: {enabled: on, listen: "127.0.0.1:$web"}
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $T
    initiators: [$IQN:node]
    luns:
      - {lun: 0, name: csv, path: csv.img, size: 4M, snapshots: {reserve: 0}}
      - {lun: 1, name: sql, path: sql.img, size: 2M, block_size: 4096, physical_block_size: 16K, snapshots: {reserve: 0}}
      - {lun: 2, name: held, path: held.img, size: 1M,
         snapshots: {reserve: 0, timeout: 1h, before: $D/hook before, after: $D/hook after}}
      - {lun: 3, name: quorum, type: witness, path: quorum.img, size: 1M}
      - {lun: 4, name: plain, path: plain.img, size: 1M}
  - name: $IQN:backup
    initiators: [$IQN:backup]
    luns:
      - {lun: 0, name: scratch, backend: memory, size: 1M}
  - name: $IQN:open
    luns:
      - {lun: 0, name: dvd, backend: "null", size: 1M, readonly: on}
END
chmod 600 "$F"
mkdir "$D/data"
head -c 4M /dev/urandom > "$D/first"
cp "$D/first" "$D/data/csv.img"
set_up start "$F"

refused() { says "$@" && [ ! -s "$out" ]; }
# names LUN [NAME...]: it has exactly these complete snapshots.
names() {
	hf --json snapshot list "$1"
	json "[.luns[0].snapshots[] | select(.state == \"complete\").name] | join(\" \") == \"${*:2}\""
}
path_of() { hf --json snapshot list "$1" && jq -r ".luns[0].snapshots[] | select(.name == \"$2\").path" < "$out"; }
idle() { hf --json lun list "$1" && json '.luns[0].snapshots.running == false'; }
files() { find "$D/data" ! -name '.holdfast-config*' | sort; }
remember() { files > "$D/files" && cp "$F" "$D/config"; }
unchanged() { files | cmp -s - "$D/files" && cmp -s "$F" "$D/config"; }
metrics() { curl -fsS -m 120 "http://127.0.0.1:$web/metrics" > "$out"; }
metric() { metrics && grep -qx "holdfast_lun_$1" "$out"; }
# in_background ARGUMENT...: with the default action for SIGINT, which the shell would have it ignore.
in_background() {
	rm -f "$D"/in.*
	env --default-signal=INT "$D/holdfast" --socket "$S" "$@" > "$D/client.out" 2> "$D/client.err" &
	client=$!
}
client_ends() {
	await_end "$client" 2> /dev/null || kill -9 "$client"
	wait "$client"
	rc=$? client=''
	cp "$D/client.out" "$out"
	cp "$D/client.err" "$err"
}

# ---- before the first snapshot -------------------------------------------------------------------
hf snapshot list
ok "an empty list" shows '^no snapshots$'
hf --json status
ok "nothing in the status" json '.snapshots == null'
ok "nor in the metrics" eval 'metrics && ! grep -q "^holdfast_lun_snapshot" "$out"'

# ---- mistakes ------------------------------------------------------------------------------------
remember
hf snapshot
ok "an incomplete command" refused 2 "'snapshot create' or 'snapshot list'"
hf snapshot create csv
ok "no name" refused 2 "expected: holdfast snapshot create LUN... NAME"
for text in csv csv@ @one; do
	hf snapshot delete "$text"
	ok "'$text' is no snapshot" refused 2 "expected LUN@NAME"
done
long=$(printf 'n%.0s' {1..64})
for name in '' . .. ../x a/b 'a b' -x a@b '$(id)' ä $'a\nb' "${long}n"; do
	hf snapshot create -- csv "$name"
	ok "the name '$name'" refused 1 "expected 1 to 64 letters"
done
hf snapshot create csv $'\xff'
ok "a name that is not UTF-8" refused 1 "not valid UTF-8"
hf snapshot create csv auto-1
ok "a name of the schedule" refused 1 "auto-"
hf snapshot create csv nope one
ok "an unknown LUN" refused 1 'no LUN "nope"'
hf snapshot list "$T/9"
ok "an unknown number" refused 1 "has no LUN 9"
hf snapshot create csv quorum one
ok "a witness" refused 1 "witness"
hf snapshot create csv "$T/0" one
ok "one LUN twice" refused 1 "twice"
mapfile -t many < <(yes csv | head -n 65)
hf snapshot create "${many[@]}" one
ok "too many LUNs" refused 1 "65 LUNs (expected 1 to 64)"
hf snapshot delete csv@one
ok "an unknown snapshot" refused 1 "has no snapshot"
hf snapshot delete csv@one --temporary
ok "an option of another command" refused 2 "has no option --temporary"
hf snapshot create csv sql one --dry-run
ok "a dry run" eval '[ $rc = 0 ] && [ "$(cat "$out")" = "would create csv@one, sql@one" ]'
ok "none of that has left a file" unchanged
hf status --check
ok "or a warning" shows '^HOLDFAST OK'

# ---- create, list, delete ------------------------------------------------------------------------
hf snapshot create csv "$T/1" one
ok "two LUNs" eval 'shows "^instant taken at 2.*thawed$" && shows "^created csv@one, sql@one$" && [ ! -s "$err" ]'
ok "the snapshot is a raw file" cmp -s "$(path_of csv one)" "$D/first"
ok "the log names who did it" logs 'event=admin cmd="snapshot create".* name=sql snapshot=one uid='
hf snapshot create sql one
ok "a name that is taken" refused 1 "already"
hf --json snapshot create "csv@$long"
ok "JSON: a line for the instant and one for the end" eval '[ "$(jq -r .stage < "$out" | xargs)" = "instant done" ] && [ "$(wc -l < "$out")" = 2 ]'
ok "oldest first" names csv one "$long"
hf snapshot list
ok "the table" shows '^sql +one +2[-0-9]+ [:0-9]+Z +complete +(copy|reflink) +2M '
hf snapshot delete "csv@$long" --dry-run
ok "delete: a dry run" eval 'shows "^would delete" && names csv one "$long"'
hf --json snapshot delete "csv@$long"
ok "delete" eval 'json ".stage == \"done\" and .luns == [\"csv\"]" && names csv one'
hf snapshot create csv sql
ok "a forgotten name draws a warning" says 0 "the LUN sql is not part of it"
hf snapshot delete csv@sql
hf snapshot create csv backup --temporary
hf snapshot delete csv@backup
hf snapshot list csv
ok "a temporary one leaves a bookmark" shows '^csv +backup .* bookmark '

# ---- the instant and the end ---------------------------------------------------------------------
touch "$D/hold.before" "$D/hold.after"
in_background snapshot create held one
ok "nothing is reported before the instant" eval 'soon test -e "$D/in.before" && [ ! -s "$D/client.out" ]'
rm "$D/hold.before"
ok "the instant is reported before the end" eval 'soon grep -q "^instant" "$D/client.out" && names held'
hf snapshot list held
ok "the list shows the job" shows '^held: a snapshot job is running'
kill -INT "$client"
client_ends
ok "Ctrl-C" says 130 "the job continues in the daemon"
rm "$D/hold.after"
ok "and it does" soon names held one

touch "$D/hold.after"
ok "the job has ended" soon idle held
hf --json snapshot create held two --no-wait
ok "--no-wait returns at the instant" eval 'json ".stage == \"instant\" and .instant != null" && names held one'
rm "$D/hold.after"
ok "and the snapshot follows" eval 'soon names held one two && soon idle held'

# The job is held until the progress line has appeared twice.
touch "$D/hold.before"
timeout 90 python3 - "$D/hold.before" "$D/holdfast" --socket "$S" snapshot create held shown > "$out" 2> "$err" << 'END'
import os, pty, sys
pid, terminal = pty.fork()
if not pid:
    os.execv(sys.argv[2], sys.argv[2:])
seen = b""
while b"created" not in seen:
    seen += os.read(terminal, 1000)
    if seen.count(b"\rpreparing") >= 2 and os.path.exists(sys.argv[1]):
        os.unlink(sys.argv[1])
print(repr(seen))
sys.exit(os.waitpid(pid, 0)[1] != 0)
END
rc=$?
ok "a terminal gets one line of progress, which is erased" shows "^b'(.rpreparing)+.r +.rinstant taken"
hf snapshot delete held@shown

touch "$D/fail.after"
hf snapshot create held three
ok "a failed 'after' command is one warning" eval 'shows "^created" && [ "$(grep -c "WARNING.*no guest agent" "$err")" = 1 ]'
rm "$D/fail.after"

# ---- failures in the status ----------------------------------------------------------------------
touch "$D/fail.before"
hf snapshot create held four
ok "a failure" refused 1 "no guest agent"
rm "$D/fail.before"
hf status
ok "status: count and age" shows '^snapshots +5 of 3 LUNs, the newest 00:[:0-9]+ old, .* allocated, 1 failure$'
ok "status: the failure" shows 'detail: held: snapshot failed: .*no guest agent'
hf status --check
ok "status --check" eval '[ $rc = 1 ] && grep -q "^HOLDFAST WARNING: held: snapshot failed" "$out"'
hf --json lun list
ok "lun list" json '[.luns[].snapshots.count] == [1, 1, 3, null, null, null, null] and .luns[2].snapshots.warnings[0].kind == "failed"'
for line in 'snapshots{lun="held"} 3' 'snapshot_failed{lun="held"} 1' 'snapshot_failures_total{lun="held"} 1' 'snapshot_failed{lun="csv"} 0'; do
	ok "metrics: $line" soon metric "$line"
done
ok "none for other LUNs" eval '! grep -q "^holdfast_lun_snapshot.*plain" "$out"'
hf snapshot create held four
hf status --check
ok "a success ends the warning" shows '^HOLDFAST OK'

# ---- a schedule that fails, and a file system without space --------------------------------------
# warns KIND: the status has this warning for the LUN plain.
warns() { hf --json status && json "any(.snapshots.warnings[]?; .name == \"plain\" and .kind == \"$1\")"; }
plain_gets() { sed "s|path: plain.img|&, snapshots: {$1}|" "$D/config" > "$F" && hf reload; }
cp "$F" "$D/config"
plain_gets "every: 1s, reserve: 0, before: exit 1"
ok "an overdue schedule" soon warns overdue
ok "in the metrics" eval 'soon metric "snapshot_overdue{lun=\"plain\"} 1" && metric "snapshot_interval_seconds{lun=\"plain\"} 1"'
hf status --check
ok "and in status --check" grep -q '^WARNING: plain: scheduled snapshots (every 1s) have not succeeded' "$out"
mkdir "$D/full"
if mount -t tmpfs -o size=8M tmpfs "$D/full" 2> /dev/null; then
	plain_gets "dir: $D/full, reserve: 50"
	soon eval 'hf snapshot create plain one; [ $rc = 0 ]' # once it has been reopened
	head -c 5M /dev/zero > "$D/full/other"
	ok "too little space" soon warns no_space
	ok "in the metrics" soon metric 'snapshot_below_reserve{lun="plain"} 1'
	hf snapshot list plain
	ok "and in the list" shows '^WARNING: plain: new snapshots are refused, because only [0-9.]+M of 8M is free'
else
	skip "too little space: no tmpfs can be mounted"
fi
cp "$D/config" "$F"
hf reload

# ---- clones --------------------------------------------------------------------------------------
remember
hf snapshot clone csv@one copy
ok "a clone beside its origin needs --force" eval 'refused 1 "visible to $IQN:node: they are copies of one disk" && says 1 "add --force"'
hf snapshot clone csv@one copy --target "$IQN:open"
ok "so does one in a target without an ACL" refused 1 "A target without an ACL"
hf snapshot clone csv@one copy --readonly
ok "and a read-only one" refused 1 "signature in its data"
hf snapshot clone csv@one copy --dry-run
ok "a dry run" eval 'shows "^\+.*origin: csv" && shows "signature.*needs --force" && ! grep -q WARNING "$out"'
while IFS='|' read -r status text arguments; do
	read -ra words <<< "$arguments"
	hf snapshot clone "${words[@]}" --force < /dev/null
	ok "clone $arguments" refused "$status" "$text"
done << END
1|has no snapshot|csv@nope copy
1|has no snapshot|csv@nope copy --readonly
1|no LUN "nope"|nope@one copy
1|there is a LUN sql already|csv@one sql
1|not a valid name for a LUN|csv@one ../copy
1|has no target|csv@one copy --target $IQN:nope
1|there is a LUN $IQN:backup/0 already|csv@one copy --target $IQN:backup/0
2|expected KEY=VALUE|csv@one copy $IQN:backup
2|unknown key 'iop'|csv@one copy iop=100
1|iops|csv@one copy iops=1
2|path cannot be given|csv@one copy path=other.img
2|block_size cannot be given|csv@one copy block_size=4096
END
ok "nothing was copied" unchanged

hf --json snapshot clone sql@one sql2 --target "$IQN:backup/5" iops=1000
ok "a clone for another host" json '.changes == [.changes[0]] and .changes[0].name == "sql2" and .changes[0].lun == 5'
hf --json lun list
ok "it has the block sizes of its origin, and another identity" json '(.luns | map({(.name): .}) | add) as $l | $l.sql2 |
	.state == "ready" and .block_size == 4096 and .physical_block_size == 16384 and .limits.iops == 1000 and .naa != $l.sql.naa'
hf snapshot clone sql@one sql3 --target "$IQN:backup"
ok "a second one for that host" refused 1 "and LUN sql2 are both visible"
hf initiator allow "$IQN:backup" "$IQN:node"
ok "allowing a host of the origin" refused 1 "signature in its data"
cp "$F" "$D/config"
sed -i "s/initiators: \[$IQN:node\]/initiators: [\"$IQN:*\"]/" "$F"
hf reload
ok "the same by a reload" refused 1 "signature in its data"
cp "$D/config" "$F"
hf snapshot clone csv@one copy --force
ok "--force" eval 'shows "^add +lun +copy" && hf --json lun list copy && cmp -s "$(jq -r ".luns[0].path" < "$out")" "$D/first"'

files > "$D/files"
hf snapshot clone csv@one view --readonly --target "$IQN:backup"
hf --json lun list view
ok "--readonly serves the snapshot's own file" eval 'json ".luns[0] | .readonly and .state == \"ready\"" && files | cmp -s - "$D/files"'
hf snapshot delete csv@one
ok "which cannot be deleted meanwhile" eval 'refused 1 "serve" && names csv one'
hf lun remove view --force

hf lun remove copy --force

# ---- rollback ------------------------------------------------------------------------------------
hosts_start
tell open "$T" "$IQN:node" 1
tell write 0 0 512
ok "a host changes the LUN" eval '! cmp -s "$D/data/csv.img" "$D/first"'
hosts_stop
cp "$D/data/csv.img" "$D/second"
hf snapshot rollback csv@one
ok "rollback needs --force" refused 2 "confirm it (--force)"
hf snapshot rollback csv@one --force
ok "and an offline LUN" refused 1 "offline"
hf lun offline csv
hf snapshot create csv two
ok "an offline LUN gets no snapshot" refused 1 "offline"
hf snapshot rollback csv@nope --force
ok "an unknown snapshot" refused 1 "has no snapshot"
hf snapshot rollback csv@one --dry-run
ok "a dry run" eval 'shows "^would roll csv back to one" && cmp -s "$D/data/csv.img" "$D/second" && names csv one'
hf snapshot rollback csv@one --force
kept=$(sed -n 's/^its previous data is in csv@//p' "$out")
ok "rollback" eval 'shows "^rolled csv back to one" && cmp -s "$D/data/csv.img" "$D/first"'
ok "keeps the previous data" cmp -s "$(path_of csv "$kept")" "$D/second"
hf --json snapshot rollback "csv@$kept" --force --no-snapshot
ok "--no-snapshot" eval 'json ".result == null" && cmp -s "$D/data/csv.img" "$D/second" && names csv one "$kept"'
hf lun online csv
ok "the LUN is served again" shows 'csv'

# ---- the daemon ends during a job ----------------------------------------------------------------
touch "$D/hold.before"
in_background snapshot create held five
soon test -e "$D/in.before"
ok "the daemon stops" finish TERM
client_ends
ok "the client reports no success" eval '[ $rc = 1 ] && [ ! -s "$out" ]'
ok "no sanitizer report" clean_log
result
