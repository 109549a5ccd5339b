#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Snapshots stay whole, and increments exact, whatever happens to the daemon, its LUNs and the files.
#
#	tests/daemon/snapshot_catalog.sh BUILD PART	PART: one of the functions part_* below
#	tests/daemon/snapshot_catalog.sh BUILD make VERSION	saves a fixture of the stored formats
# shellcheck disable=SC2154,SC2034,SC2317 # variables of the sourced file; functions that `ok` calls
# shellcheck disable=SC2016 # eval and the daemon's shell expand them
if [ "${2:-}" = mounts ] && [ -z "${CATALOG_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	CATALOG_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
need python3 jq
F=$D/c.yaml T=$IQN:t A=$D/data/a.img.snapshots client='' device='' value=0
fixtures=$PWD/tests/daemon/stores/snapshots
export MOCK_STEPS=$D/step
leave() {
	thaw
	[ -z "$client" ] || kill -9 "$client" 2> /dev/null
	rm -f "$D"/hold*
	end_programs
	[ -z "$device" ] || losetup -d "$device"
	cleanup
}
trap leave EXIT

# configure [A_KEYS [A_SNAPSHOT_KEYS [MORE_LUNS]]]: the LUNs a and b have 32 blocks of 64 KiB.
configure() {
	cat > "$F" << END
state_dir: $D/state
data_dir: $D/data
control: $S
reactors: 2
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $T
    initiators: ["*"]
    luns:
      - {lun: 0, name: a, path: a.img, ${1:+$1,} snapshots: {${2:-reserve: 0}}}
      - {lun: 1, name: b, path: b.img, snapshots: {reserve: 0}}
      ${3:-}
END
	chmod 600 "$F"
}
mkdir "$D/data" "$D/expected"
head -c 2M /dev/urandom > "$D/data/a.img"
head -c 2M /dev/urandom > "$D/data/b.img"
# hook NAME: notes that it has run, waits while hold.NAME exists, and fails if fail.NAME does.
cat > "$D/hook" << END
#!/bin/sh
echo "\$1 \$HOLDFAST_LUN \$HOLDFAST_SNAPSHOT" >> "$D/hooks"
while [ -e "$D/hold.\$1" ]; do sleep 0.02; done
[ ! -e "$D/fail.\$1" ] || { echo "\$1 went wrong" >&2; exit 3; }
END
chmod +x "$D/hook"
HOOKS="timeout: 1h, before: $D/hook before, after: $D/hook after"

connect() { hosts_stop; hosts_start; told "open 1" open "$T" "$IQN:host" 1; }
up() { start "$F" && connect; }
down() { hosts_stop; finish TERM && clean_log; }
crash() { hosts_stop; finish KILL; clean_log; }
reload() { hosts_stop; hf reload --force; [ "$rc" = 0 ] && soon all_tried && connect; }
# put LUN_NUMBER BLOCK...: writes a new value into these blocks of 64 KiB.
put() {
	local block
	soon told "status 00" ready 0 "$1" || return
	for block in "${@:2}"; do
		value=$((value % 255 + 1))
		told "status 00" fill 0 "$1" $((block * 128 + 8)) 4096 $value || return
	done
}
expect() { cp "$D/data/$1.img" "$D/expected/$1@$2"; }	# LUN NAME: its data as it is now
snap() { expect "$1" "$2" && hf snapshot create "$@" && [ "$rc" = 0 ]; }
delete() { local name; for name; do hf snapshot delete "$name"; [ "$rc" = 0 ] || return; done; }
listed() { hf --json snapshot list "$1"; json ".luns[0] | $2"; }	# LUN FILTER
names() { listed "$1" "[.snapshots[].name] | join(\" \") == \"${*:2}\""; }
whole() { cmp -s "$D/expected/$1@$2" "$D/data/$1.img.snapshots/$2.img"; }
files() { [ "$(find "$1" -mindepth 1 ! -name '.holdfast-config*' -printf '%f\n' 2> /dev/null | LC_ALL=C sort | xargs)" = "${*:2}" ]; }
hooks() { [ "$(xargs < "$D/hooks")" = "$*" ] && : > "$D/hooks"; }
no_commit_file() { ! compgen -G "$D/state/*.commit" > /dev/null; }
failed_with() { [ "$rc" != 0 ] && grep -qF -- "$1" "$err"; }

# backup LUN NAME [OPTION...]: applies its stream to $D/copy, which must then equal it. $out has the answer to `send`.
backup() {
	rm -f "$D/stream"
	hf --json snapshot send "$1@$2" "$D/stream" "${@:3}"
	[ "$rc" = 0 ] && "$D/holdfast" snapshot receive "$D/copy" "$D/stream" > /dev/null 2> "$err" &&
		cmp -s "$D/copy" "$D/expected/$1@$2"
}
first_backup() { rm -rf "$D"/copy*; backup "$@"; }
# increment LUN BASE NAME BLOCKS: onto a copy of BASE, with exactly so many blocks.
increment() { backup "$1" "$3" --since "$2" && json ".since == \"$2\" and .data + .zeroes == $4 * 65536"; }
exact() { first_backup "$1" "$2" && increment "$@"; }
# full LUN BASE NAME REASON
full() { first_backup "$1" "$3" --since "$2" && json ".since == null and (.full_reason | test(\"$4\"))"; }

in_background() {
	: > "$D/client.out"
	"$D/holdfast" --socket "$S" "$@" > "$D/client.out" 2> "$D/client.err" &
	client=$!
}
client_gone() { ! kill -0 "$client" 2> /dev/null; }
# Sets rc, and the output, as hf does.
await_client() {
	soon client_gone || return
	wait "$client"
	rc=$? client=''
	cp "$D/client.out" "$out" && cp "$D/client.err" "$err"
}
client_succeeds() { await_client && [ "$rc" = 0 ]; }
client_fails() { await_client && failed_with "$1"; }

part_chain() {
	configure '' '' '- {lun: 2, name: ram, backend: memory, size: 1M, snapshots: {reserve: 0}}'
	set_up up
	ok "a LUN without snapshots has no directory" files "$D/data" a.img b.img
	ok "five snapshots" eval 'snap a s1 && put 0 1 && snap a s2 && put 0 2 3 && snap a s3 && put 0 3 4 && snap a s4 && put 0 31 && snap a s5'
	ok "each is a raw file" eval 'whole a s1 && whole a s2 && whole a s3 && whole a s4 && whole a s5'
	ok "which is read-only" [ "$(stat -c %a "$A/s1.img")" = 400 ]
	ok "an increment of one step" exact a s2 s3 2
	ok "and of all" exact a s1 s5 5
	hf snapshot send a@s2 --since s3 "$D/wrong"
	ok "none backwards" failed_with "must be older"
	ok "the middle is deleted" eval 'delete a@s3 && files "$A" s1.img s1.record s2.img s2.record s4.img s4.record s5.img s5.record'
	ok "its changes are in the next" exact a s2 s4 3
	ok "the last is deleted" eval 'put 0 9 && delete a@s5 && put 0 10 && snap a s6'
	ok "its changes are in the next" exact a s4 s6 3
	ok "the first is deleted" eval 'delete a@s1 && files "$A" s2.img s2.record s4.img s4.record s6.img s6.record'
	ok "the rest is as before" exact a s2 s6 6
	ok "a restart" eval 'put 0 11 && down && up && put 0 12 && down && up && snap a s7'
	ok "keeps the chain" exact a s6 s7 2
	ok "the list shows no break" listed a 'all(.snapshots[]; .chain_break == null)'

	ok "offline" eval 'put 0 13 && configure "online: off" && reload && names a s2 s4 s6 s7'
	ok "its snapshots are sent" exact a s6 s7 2
	hf snapshot create a new
	ok "but none is taken" failed_with "is offline"
	ok "the last is deleted meanwhile" delete a@s7
	ok "the chain goes on" eval 'configure && reload && snap a s8 && exact a s6 s8 3'

	ok "a write from outside" eval 'down && printf x | dd of="$D/data/a.img" bs=1 seek=70000 conv=notrunc status=none && up && hf host admit --all && snap a s9'
	ok "breaks the chain" full a s8 s9 "changed while the LUN was closed"
	ok "which is logged" logs 'event=snapshot_chain_broken lun=a .*changed while'
	ok "and listed" listed a '[.snapshots[] | select(.chain_break).name] == ["s9"]'
	ok "a crash" eval 'put 0 1 && crash && up && down && up && snap a s10'
	ok "breaks it, too" full a s9 s10 crash
	ok "a new chain begins" eval 'put 0 2 && snap a s11 && exact a s10 s11 1'
	ok "the old one is still good" exact a s2 s6 6
	ok "all are deleted" delete a@s{4,11,2,9,8,10,6}
	ok "nothing is left" eval 'down && files "$D/data" a.img b.img && ! compgen -G "$D/state/*.changes"'

	configure "filters: \"fault:op=flush,hang,while=$D/hold\""
	set_up eval 'up && snap a h1 && put 0 1 && hosts_stop && touch "$D/hold"'
	finish TERM
	ok "a last flush that does not end" eval 'rm "$D/hold" && up && snap a h2'
	ok "breaks the chain" full a h1 h2 "flush|crash"
	set_up down

	configure "filters: \"fault:op=flush,while=$D/fail.flush\"" '' '- {lun: 2, name: ram, backend: memory, size: 1M, snapshots: {reserve: 0}}'
	ok "a failed flush" eval 'up && snap a f1 && put 0 1 && touch "$D/fail.flush" && told "status 02" sync 0 0 && rm "$D/fail.flush" && snap a f2'
	ok "breaks the chain" full a f1 f2 flush
	ok "a LUN in memory" eval 'put 2 1 && hf snapshot create ram r1 && down && up && hf snapshot create ram r2'
	ok "keeps its snapshots, but not its chain" listed ram '[.snapshots[].chain_break != null] == [false, true]'
}

flip() { printf '\125\252' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

part_records() {
	local i
	configure
	set_up up
	for i in 1 2 3 4 5 6 7 8; do set_up eval "put 0 $i && snap a s$i"; done
	set_up eval 'snap b foreign && down'
	cp "$D"/data/b.img.snapshots/* "$A"
	flip "$A/s2.record" 40
	flip "$A/s4.record" 1130
	rm -f "$A/s6.img"
	chmod u+w "$A/s8.img" && truncate -s 1M "$A/s8.img"
	cp "$A/s1.record" "$A/later.record" && flip "$A/later.record" 10
	head -c 100 "$A/s1.record" > "$A/short.pending"
	cp "$A/s1.record" "$A/s1.pending"
	echo mine > "$A/mine.img"
	mkfifo "$A/pipe.record"
	ok "it starts" up
	ok "only valid records are listed" names a s1 s3 s4 s5 s6 s7 s8
	ok "a damaged one is logged" logs 'snapshot_ignored .*s2.record.* is damaged'
	ok "a foreign one" logs 'snapshot_ignored .*foreign.record.* another disk'
	ok "one of a later version" logs 'snapshot_ignored .*later.record.* later version'
	ok "their data is kept" eval 'whole a s1 && whole a s2 && [ -e "$A/foreign.img" ] && [ -e "$A/short.pending" ]'
	for i in s2 foreign mine; do
		hf snapshot create a $i
		ok "and not overwritten: $i" failed_with "belongs to no snapshot"
	done
	ok "no increment passes a missing record" full a s1 s3 "missing or damaged"
	ok "or a damaged map" full a s3 s5 "missing or damaged"
	ok "others do" exact a s4 s5 1
	ok "a damaged map is not folded" eval 'delete a@s4 && full a s3 s5 "missing or damaged"'
	ok "without data it is a bookmark" listed a '.snapshots[] | select(.name == "s6").state == "bookmark"'
	ok "whose map is still used" exact a s5 s7 2
	hf snapshot send a@s8 "$D/wrong"
	ok "data that is cut short is not sent" failed_with "has 1048576 bytes"
	ok "both are deleted" delete a@s6 a@s8
	set_up eval 'put 0 9 && snap a x1 && put 0 10 && snap a x2 && cp -f "$A/x1.record" "$A/x2.record"'
	ok "the map of another snapshot is not used" full a x1 x2 "missing or damaged"
	ok "the stored changes are damaged" eval 'put 0 20 && down && for i in "$D"/state/*.changes; do flip "$i" 1130; done && up'
	ok "so the next backup is a full one" eval 'snap a s9 && full a s7 s9 "missing or damaged"'

	configure '' '' "- {lun: 2, name: old, path: $A/s1.img, readonly: on}
      - {lun: 3, name: linked, path: link.img, readonly: on}"
	ln -s "$A/s3.img" "$D/data/link.img"
	set_up reload
	hf snapshot delete a@s1
	ok "a snapshot that is served stays" failed_with "served as LUN old"
	hf snapshot delete a@s3
	ok "also under another path" failed_with "is in use"
	ok "until those LUNs are gone" eval 'configure && reload && delete a@s1 a@s3'
	ok "it stops" down

	mv "$A/s9.record" "$A/s9.pending" && ln -s s9.record "$A/s9.record"
	ok "it starts with a record that cannot be looked up" up
	hf snapshot list a
	ok "whose snapshot is not taken for an incomplete one" whole a s9
	ok "it stops again" down
}

# step NUMBER ACTION COMMAND...: runs a command of holdfast with that fault. Fails if its job has fewer steps.
step() {
	rm -f "$MOCK_STEPS.hit"
	echo "$1 $2" > "$MOCK_STEPS"
	hf "${@:3}"
	rm -f "$MOCK_STEPS"
	[ -e "$MOCK_STEPS.hit" ]
}
absent() { local lun; for lun; do names "$lun" base && files "$D/data/$lun.img.snapshots" base.img base.record || return; done; }
present() {
	local lun
	for lun; do
		names "$lun" base new && whole "$lun" new && files "$D/data/$lun.img.snapshots" base.img base.record new.img new.record || return
	done
}
reported() { listed "$1" '.summary.warnings[0].text | test("not complete")' && logs "event=snapshot_removed lun=$1 snapshot=new"; }

part_crash() {
	local luns n kept removed
	holdfastd=$B/tests/mock/holdfastd
	configure
	set_up eval 'start "$F" && hf snapshot create a b base && expect a new && expect b new'
	for luns in a "a b"; do
		kept=0 removed=0
		# shellcheck disable=SC2086
		for ((n = 1; ; n++)); do
			step $n kill snapshot create $luns new || break
			ok "$luns, step $n: it starts again" eval 'crash; start "$F"'
			if [ -e "$A/new.img" ]; then
				kept=$((kept + 1))
				ok "$luns, step $n: all are complete" present $luns
				set_up eval 'delete a@new && { [ "$luns" = a ] || delete b@new; }'
			else
				removed=$((removed + 1))
				ok "$luns, step $n: all are removed" absent $luns
				[ $n = 1 ] || ok "$luns, step $n: which is reported" reported a
			fi
			ok "$luns, step $n: the commit point is gone" no_commit_file
		done 2> /dev/null
		ok "$luns: crashes before and after the commit" [ $((kept > 0 && removed > 3)) = 1 ]
		set_up delete a@new
	done
	for ((n = 1; ; n++)); do
		set_up eval 'connect && snap a s1 && put 0 1 && snap a s2 && put 0 2 && snap a s3'
		step $n kill snapshot delete a@s2 || break
		ok "delete, step $n: it starts again" eval 'crash; start "$F"'
		ok "delete, step $n: it is gone" files "$A" base.img base.record s1.img s1.record s3.img s3.record
		ok "delete, step $n: the increment is exact" exact a s1 s3 2
		set_up delete a@s1 a@s3
	done 2> /dev/null
	ok "deleting has steps" [ $n -gt 2 ]
	ok "it stops" down
}

part_errors() {
	local n
	holdfastd=$B/tests/mock/holdfastd
	configure
	set_up eval 'up && expect a base && expect b base && hf snapshot create a b base'
	for ((n = 1; n < 32; n++)); do
		set_up put 0 $n
		expect a new && expect b new
		step $n fail snapshot create a b new || break
		if [ "$rc" = 0 ]; then
			ok "step $n: it does not matter" eval 'whole a new && whole b new && delete a@new b@new'
		else
			ok "step $n: the error is told" failed_with "Input/output error"
			ok "step $n: nothing is left" eval 'absent a b && no_commit_file'
		fi
	done
	ok "a snapshot after all that has every change" exact a base new $n
	ok "failures are counted, and success clears the warning" listed b '.summary | .failures > 10 and .warnings == []'

	rm -f "$MOCK_STEPS.hit"
	echo 3 hang > "$MOCK_STEPS"
	in_background snapshot create a hung
	ok "a job hangs" soon test -e "$MOCK_STEPS.hit"
	ok "hosts write" put 0 0
	ok "the status is there" eval 'hf status; [ "$rc" = 0 ]'
	ok "other LUNs get snapshots" snap b other
	ok "its LUN is closed and opened" eval 'configure "write_cache: off" && reload && put 0 31 && logs "event=lun_closed lun=a"'
	rm "$MOCK_STEPS.hit"
	ok "the job ends" client_succeeds
	ok "the reopened LUN finds the snapshot" soon names a base new hung
	cp "$D/expected/a@new" "$D/expected/a@hung"
	ok "and continues the chain" eval 'snap a next && exact a hung next 2 && exact a new next 2'

	echo 3 hang > "$MOCK_STEPS"
	in_background snapshot create a hung2
	ok "a job hangs at a stop" eval 'soon test -e "$MOCK_STEPS.hit" && put 0 5'
	hosts_stop
	finish TERM
	ok "the stop does not wait for it" eval '[ "$exit_status" = 1 ] && grep -q "event=stop snapshots=1 " "$D/log" && await_client'
	ok "and stores the changes" eval 'up && snap a last && exact a next last 1 && names a base new hung next last'
	ok "it stops" down
}

# The sweep of a hangs until release.
sweep() {
	touch "$D/hold"
	expect a "$1"
	in_background snapshot create "${@:2}" a "$1"
	soon grep -q . "$D/client.out"
}
release() { rm "$D/hold"; }

refuses_jobs() { hf snapshot delete --dry-run a@base; failed_with "the daemon is being upgraded"; }
sends() { grep -qs '^hf-send' /proc/"$daemon"/task/*/comm; }

part_upgrade() {
	local held="filters: \"fault:op=read,hang,while=$D/hold\"" other job
	head -c 16M /dev/urandom > "$D/data/big.img"
	configure "$held" '' '- {lun: 2, name: ram, backend: memory, size: 1M, snapshots: {reserve: 0}}
      - {lun: 3, name: big, path: big.img, snapshots: {reserve: 0}}'
	set_up eval 'up && snap a base && snap b base && snap big base && put 0 1 && hf snapshot create ram base && put 2 3'
	ok "changes before and after upgrades are in one increment" eval 'upgrade && put 0 2 && upgrade && put 0 3 && snap a s1 && exact a base s1 3'
	ok "also of a LUN in memory" eval 'hf snapshot create ram s1 && hf --json snapshot send ram@s1 --since base --dry-run "$D/none" && json ".since and .data + .zeroes == 65536"'
	ok "nothing says that a chain broke" eval '! grep snapshot_chain_broken "$D/log"'

	ok "a temporary snapshot" eval 'put 0 4 && snap a brief --temporary && first_backup a brief && put 0 5 6'
	ok "becomes a bookmark" eval 'upgrade && listed a ".snapshots[-1].state == \"bookmark\""'
	ok "which is a base" eval 'snap a s2 && increment a brief s2 2'

	ok "a sweep" eval 'put 0 7 && sweep s3'
	"$D/holdfast" --socket "$S" upgrade > /dev/null &
	other=$!
	ok "makes an upgrade wait, which refuses new jobs" soon refuses_jobs
	release
	ok "it completes" eval 'client_succeeds && wait "$other" && follow_upgrade && whole a s3 && exact a s2 s3 1'

	request '{"cmd": "snapshot create", "luns": ["b"], "snapshot": "polled"}'
	job=$(jq .result.job "$out")
	ok "the result of a job is still known" eval 'upgrade && request "{\"cmd\": \"snapshot job\", \"job\": $job}" && json ".result.stage == \"done\""'

	mkfifo "$D/unread"
	exec {unread}<> "$D/unread"
	"$D/holdfast" --socket "$S" snapshot send big@base > "$D/unread" 2> "$D/send.err" {unread}<&- &
	other=$!
	ok "a send and a sweep that do not end" eval 'soon sends && put 0 8 && sweep lost'
	ok "do not prevent an upgrade" upgrade
	ok "the job's client is told why" client_fails "cancelled by an upgrade"
	release
	timeout 120 cat "$D/unread" > /dev/null {unread}<&- &
	ok "and so is the sender" eval '! wait "$other" && grep -q "the stream is incomplete" "$D/send.err"'
	exec {unread}<&-
	ok "the status keeps the failure" listed a '.summary.failures == 1'
	ok "no change is lost" eval '! compgen -G "$A/lost*" && put 0 9 && snap a s4 && exact a s3 s4 2'

	ok "a stop after an upgrade stores the changes" eval 'put 0 10 && upgrade && down && up && snap a s5 && exact a s4 s5 1'
	ok "a crash after one does not" eval 'put 0 11 && upgrade && put 0 12 && crash && up && snap a s6 && full a s5 s6 "as in a crash"'
	ok "it stops" down
}

flush_fails() { put 0 1 && touch "$D/fail.flush" && told "status 02" sync 0 0 && rm "$D/fail.flush" && hf lun recover a; }

part_upgrade_breaks() {
	configure "filters: \"fault:op=flush,while=$D/fail.flush\""
	set_up eval 'up && snap a s1 && snap b s1'
	ok "a failed flush before an upgrade" eval 'flush_fails && upgrade && snap a s2'
	ok "breaks the chain" full a s1 s2 flush
	ok "and so does one after it" eval 'flush_fails && snap a s3 && upgrade && flush_fails && snap a s4 && full a s3 s4 flush'
	ok "but not a later chain" eval 'put 0 2 && upgrade && snap a s5 && exact a s4 s5 1'

	sed -i 's/name: b,/& readonly: on,/' "$F"
	ok "a disk that stays locked keeps its chain" eval 'put 1 3 && upgrade && snap b s2 && exact b s1 s2 1'
	set_up eval 'down && up'
	sed -i 's/ readonly: on,//' "$F"
	ok "one that is opened anew does not" eval 'upgrade && snap b s3 && full b s2 s3 "may have changed"'
	ok "it stops" down
}

part_changes() {
	local held="filters: \"fault:op=read,hang,while=$D/hold\""
	configure "$held" "reserve: 0, $HOOKS"
	set_up eval 'up && snap a base && put 0 1'
	ok "the commands run around the instant" hooks before a base after a base

	ok "a sweep" sweep s1
	ok "is listed" listed a '[.snapshots[].state] == ["complete", "creating"]'
	ok "has no image yet" files "$A" base.img base.record s1.part s1.pending
	hf snapshot create b a second
	ok "excludes another" failed_with "another snapshot of LUN a is in progress"
	hf snapshot delete a@s1
	ok "is not deleted" failed_with "is being created"
	ok "outlasts a reload that changes the section and the size" \
		eval 'configure "$held, size: 3M" && reload && soon eval "[ \$(stat -c %s $D/data/a.img) = 3145728 ]"'
	release
	ok "and has the old size" eval 'client_succeeds && whole a s1 && exact a base s1 1'
	ok "the next has the new part" eval 'put 0 2 40 && snap a s2 && exact a s1 s2 17'
	ok "and ran no commands" hooks before a s1 after a s1

	ok "an older one is deleted during a sweep" eval 'put 0 3 && sweep s3 && delete a@s2 && release && client_succeeds && exact a s1 s3 18'

	ok "a group's sweep" eval 'put 0 4 && sweep lost b'
	ok "ends when a LUN goes offline" eval 'configure "$held, online: off" && { hf reload --force; client_fails cancelled; }'
	release
	ok "for all its LUNs" eval 'soon names a base s1 s3 && names b && [ ! -e "$D/data/b.img.snapshots" ]'
	ok "no change is lost" eval 'configure "$held" && reload && put 0 5 && snap a s4 && exact a s3 s4 2'

	ok "a sweep" eval 'put 0 6 && sweep lost-at-stop'
	hosts_stop
	kill -TERM "$daemon"
	ok "is cancelled by a stop" logs 'event=snapshot_failed lun=a snapshot=lost-at-stop .*cancelled'
	release
	ok "which is clean" eval 'finish 0 && await_client && ! compgen -G "$A/lost*"'
	ok "no change is lost" eval 'up && snap a s5 && exact a s4 s5 1'

	ok "a sweep" sweep lost
	sed -i '/name: a,/d' "$F"
	ok "ends when its LUN is removed" eval 'hf reload --force; client_fails cancelled'
	release
	ok "its other snapshots stay" eval 'logs "event=lun_closed lun=a" && whole a s5 && ! compgen -G "$A/lost*"'
	ok "also for the LUN that has the disk next" eval 'configure "" "reserve: 0, $HOOKS" && reload && names a base s1 s3 s4 s5'

	: > "$D/hooks"
	touch "$D/fail.before"
	hf snapshot create a b no
	ok "a failed command before" failed_with "before went wrong"
	ok "is followed by the one after" hooks before a no after a no
	ok "and is a failure" listed a '.summary.failures == 1'
	mv "$D/fail.before" "$D/hold.before"
	in_background snapshot create a no
	ok "so is one that a stop cancels" eval 'soon grep -q before "$D/hooks" && down && hooks before a no after a no && await_client'
	mv "$D/hold.before" "$D/fail.after"
	ok "a failed command after is a warning" eval 'up && snap a yes && grep -q "after went wrong" "$err" "$out" && whole a yes'
	ok "it stops" down

	configure "filters: \"fault:op=write,hang,while=$D/hold\""
	set_up eval 'up && put 0 1 && touch "$D/hold" && tell fill 0 0 0 512 7 "&" && logs event=fault'
	in_background snapshot create a late
	sleep 2 # longer than the first attempt
	ok "a write that hangs delays the instant" [ ! -s "$D/client.out" ]
	release
	ok "and the next attempt succeeds" client_succeeds
	ok "it stops" down
}

part_command() {
	local keys="create: '$D/hook create && cp \$HOLDFAST_PATH $D/volumes/\$HOLDFAST_SNAPSHOT && echo $D/volumes/\$HOLDFAST_SNAPSHOT',
         delete: '$D/hook delete && rm -f $D/volumes/\$HOLDFAST_SNAPSHOT', timeout: 1h"
	mkdir "$D/volumes"
	# The filter keeps writes from the file until a flush.
	configure "filters: volatile" "$keys, max_pause: 20s"
	set_up up
	ok "the command makes the snapshot" eval 'snap a s1 && hooks create a s1 && files "$A" s1.record'
	ok "whose path it prints" listed a ".snapshots[0] | .method == \"command\" and .path == \"$D/volumes/s1\""
	ok "writes are flushed before" eval 'put 0 1 2 && hf snapshot create a s2 && hooks create a s2 && told "status 00" sync 0 0 &&
		expect a s2 && cmp "$D/data/a.img" "$D/volumes/s2"'
	ok "increments work" exact a s1 s2 2
	touch "$D/fail.create"
	ok "a command that fails" eval 'put 0 3 && hf snapshot create a s3; failed_with "create went wrong"'
	ok "deletes nothing" eval 'hooks create a s3 && names a s1 s2 && files "$A" s1.record s2.record'
	mv "$D/fail.create" "$D/hold.create"
	set_up eval 'configure "filters: volatile" "$keys, max_pause: 1s" && reload'
	in_background snapshot create a s3
	ok "a command that hangs" soon grep -q create "$D/hooks"
	ok "holds writes only for a time" put 0 4
	ok "and fails" client_fails create
	ok "what it may have made is deleted" eval 'hooks create a s3 delete a s3 && names a s1 s2'
	set_up eval 'configure "filters: volatile" "$keys, max_pause: 20s" && reload && rm "$D/hold.create"'
	ok "no change is lost" eval 'hf snapshot create a s3 && expect a s3 && exact a s2 s3 2'
	touch "$D/fail.delete"
	hf snapshot delete a@s2
	ok "a snapshot stays if its command fails" eval 'failed_with "delete went wrong" && names a s1 s2 s3'
	rm "$D/fail.delete"
	ok "otherwise it is deleted" eval 'delete a@s2 && files "$D/volumes" s1 s3 && exact a s1 s3 4'
	: > "$D/hooks"
	touch "$D/hold.after"
	set_up eval 'configure "" "$keys, max_pause: 20s, after: $D/hook after" && reload'
	in_background snapshot create a s4
	ok "a crash before the commit" eval 'soon grep -q after "$D/hooks" && crash && await_client && rm "$D/hold.after" && up'
	ok "deletes it" soon eval 'files "$D/volumes" s1 s3 && names a s1 s3'
	set_up eval 'configure "" "create: echo done, delete: echo" && reload && snap a blind'
	hf snapshot send a@blind "$D/wrong"
	ok "without a path it is not sent" failed_with "not known where"
	ok "it stops" down
}

part_temporary() {
	local i
	configure
	set_up up
	ok "a temporary snapshot" eval 'snap a t1 --temporary && put 0 1 2 && files "$A" t1.record'
	ok "has the old data" first_backup a t1
	hf snapshot create a t2 --temporary
	ok "there is only one" failed_with "has a temporary snapshot already"
	ok "but a full one beside it" eval 'snap a full && whole a full && put 0 2 && first_backup a t1 && delete a@full'
	ok "it becomes a bookmark" eval 'delete a@t1 && listed a "[.snapshots[].state] == [\"bookmark\"]"'
	hf snapshot send a@t1 "$D/wrong"
	ok "which has no data" failed_with "is a bookmark"
	ok "but is a base" eval 'snap a t2 --temporary && put 0 1 7 && increment a t1 t2 2'
	ok "a restart ends it, too" eval 'down && up && listed a "[.snapshots[].state] == [\"bookmark\", \"bookmark\"]"'
	ok "and the chain goes on" eval 'snap a t3 --temporary && increment a t2 t3 2 && delete a@t3'
	for i in 4 5 6 7 8 9 10; do set_up eval "put 0 $i && snap a t$i --temporary && delete a@t$i"; done
	ok "the newest bookmarks stay" names a t{3..10}
	ok "a bookmark is deleted" eval 'delete a@t6 && names a t{3,4,5,7,8,9,10}'
	ok "the oldest is still a base" eval 'snap a last --temporary && increment a t3 last 7'
	ok "it stops" down
}

create_many() { # LUN FIRST LAST
	local i
	for ((i = $2; i <= $3; i++)); do hf snapshot create "$1" "n$i"; [ "$rc" = 0 ] || return; done
}

part_limits() {
	local i luns='' longest
	for ((i = 0; i < 65; i++)); do
		luns+="- {lun: $((i + 3)), name: m$i, backend: memory, size: 1M, snapshots: {reserve: 0, timeout: 1h, after: flock -s $D/gate true}}"$'\n      '
	done
	configure '' '' "$luns- {lun: 2, name: quorum, type: witness, path: quorum.img, size: 1M}"
	set_up up
	longest=$(printf 'x%.0s' {1..64})
	ok "the longest name" eval 'snap a $longest && whole a $longest'
	hf snapshot create a auto-1
	ok "not the schedule's" failed_with "reserved for the schedule"
	hf snapshot create a b a twice
	ok "no LUN twice" failed_with "given twice"
	hf snapshot create b quorum never
	ok "never a witness" eval 'failed_with "is a witness" && names b'
	hf snapshot create b a "$longest"
	ok "no name twice" eval 'failed_with "exists already" && names b && [ ! -e "$D/data/b.img.snapshots" ]'
	ok "wrong requests are no failures" listed a '.summary.failures == 0'
	ok "a dry run leaves nothing" eval 'hf snapshot create b m0 dry --dry-run && [ "$rc" = 0 ] && names b && [ ! -e "$D/gate" ] &&
		[ ! -e "$D/data/snapshots" ]'
	ok "the most LUNs" eval 'hf snapshot create m{0..63} all && [ "$rc" = 0 ] && names m63 all'
	exec 7> "$D/gate"
	flock 7
	for ((i = 0; i < 64; i++)); do hf snapshot create m$i job --no-wait; done
	hf snapshot create m64 job
	ok "the most jobs" failed_with "64 snapshot jobs are running"
	exec 7>&-
	ok "which all end" soon eval 'hf --json status; json ".snapshots | .running == 0 and .count == 129"'
	set_up eval 'configure "" "" "- {lun: 2, name: tiny, backend: memory, size: 1M, snapshots: {reserve: 0}}" && reload'
	ok "the most snapshots" create_many tiny 1 256
	hf snapshot create tiny more
	ok "and no more" failed_with "has 256 snapshots"
	ok "they are loaded" eval 'down && up && listed tiny "[.snapshots[].name] == [range(1; 257) | \"n\(.)\"]"'
	ok "it stops" down
}

part_mounts() {
	[ -n "${CATALOG_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; return; }
	need mkfs.ext4 losetup fsfreeze
	have_loop_devices || { skip "all of it: no loop devices"; return; }
	set_up eval 'mkdir "$D/full" && mount -t tmpfs -o size=10M tmpfs "$D/full"'
	configure '' "dir: $D/full, reserve: 50, $HOOKS"
	set_up up
	ok "two copies fit" eval 'snap a s1 && put 0 1 && snap a s2 && put 0 2'
	hf snapshot create a s3 --dry-run
	ok "a third would not" failed_with "a full copy takes 2M"
	ok "a temporary one does" eval 'snap a t --temporary && delete a@t a@t'
	head -c 2M /dev/zero > "$D/full/filler"
	hf snapshot create a s3 --temporary
	ok "nothing below the reserve" failed_with "below the reserve"
	ok "which is shown" listed a '.summary.warnings | map(.kind) == ["no_space"]'
	set_up eval 'rm "$D/full/filler" && configure "" "dir: $D/full, reserve: 0, $HOOKS" && reload && : > "$D/hooks"'
	touch "$D/hold.before"
	in_background snapshot create a s3
	set_up soon grep -q before "$D/hooks"
	cat /dev/zero > "$D/full/filler" 2> /dev/null
	rm "$D/hold.before"
	ok "a full destination breaks the snapshot" client_fails "No space left"
	ok "not the host's write" put 0 3
	ok "one is deleted while it is full" delete a@s2
	ok "no change is lost" eval 'rm "$D/full/filler" && snap a s3 && exact a s1 s3 3'

	set_up eval 'mkdir "$D/m" && truncate -s 32M "$D/fs" && mkfs.ext4 -q "$D/fs" && mount -o loop "$D/fs" "$D/m"'
	set_up eval 'configure "" "dir: $D/m, reserve: 0, $HOOKS" && reload && snap a m1 && : > "$D/hooks" && touch "$D/hold.before"'
	in_background snapshot create a m2
	set_up eval 'soon grep -q before "$D/hooks" && freeze && rm "$D/hold.before" && soon grep -q after "$D/hooks"'
	ok "a destination that hangs does not stop a write" put 0 4
	ok "the snapshot fails" logs 'event=snapshot_failed lun=a snapshot=m2'
	ok "the status says so" eval 'hf --json status; json ".snapshots.warnings[0].kind == \"failed\""'
	ok "other LUNs get snapshots" snap b other
	ok "its LUN is reopened" eval 'configure "write_cache: off" "dir: $D/m, reserve: 0" && reload && put 0 5'
	thaw
	ok "the job ends" client_fails broke
	ok "no change is lost" eval 'snap a m2 && exact a m1 m2 2'

	set_up eval 'down && device=$(losetup -f --show "$D/data/a.img") && configure && sed -i "s|name: a, path: a.img|name: dev, path: $device|" "$F"'
	ok "a device" eval 'up && hf host admit --all && hf snapshot create dev d1 && put 0 1 && down && up && hf snapshot create dev d2'
	ok "loses its chain at a restart" listed dev ".snapshots[1].chain_break != null and (.snapshots[0].path | startswith(\"$D/data/snapshots/\"))"
	ok "but not while it is open" eval 'put 0 2 && hf snapshot create dev d3 && listed dev ".snapshots[2].chain_break == null"'
	ok "it stops" down
}

# The fixture has each format: a chain with a deleted snapshot and a bookmark, stored changes, a group that is committed but not
# finished, and the intent of a rollback. Block N of `a` has the value N from snapshot sN on.
# shellcheck disable=SC2120 # eval passes arguments
fixture_config() {
	configure "${1:-}" '' "- {lun: 2, name: c, path: c.img, snapshots: {reserve: 0}}
      - {lun: 3, name: d, path: d.img, ${2:+$2,} snapshots: {reserve: 0}}"
}
part_make() {
	local lun n
	holdfastd=$B/tests/mock/holdfastd
	for lun in a b c d; do rm -f "$D/data/$lun.img" && truncate -s 2M "$D/data/$lun.img"; done
	fixture_config
	set_up eval 'up && put 0 1 && snap a s1 && put 0 2 && snap a s2 --temporary && put 0 3 && snap a s3 && put 0 4 && snap a s4 &&
		delete a@s4 && snap d back && fixture_config "online: off" "online: off" && reload'
	for ((n = 1; n < 32; n++)); do
		step $n fail snapshot rollback d@back --force --no-snapshot
		! compgen -G "$D/state/*.rollback" > /dev/null || break
	done
	set_up compgen -G "$D/state/*.rollback"
	# Between the commits of the two members.
	set_up eval 'step 16 kill snapshot create b c group; crash; ! no_commit_file && [ -e "$D/data/b.img.snapshots/group.record" ] &&
		[ -e "$D/data/c.img.snapshots/group.pending" ]'
	mkdir -p "$fixtures"
	set_up tar -C "$D" --xattrs --sparse --exclude='*.sock' -cJf "$fixtures/$1.tar.xz" state data expected
}
part_stored() {
	local file v
	for file in "$fixtures"/*.tar.xz; do
		v=$(basename "$file" .tar.xz)
		rm -rf "$D/state" "$D/data"
		set_up tar -C "$D" --xattrs -xJf "$file"
		fixture_config
		ok "$v: it starts" up
		ok "$v: the snapshots are there" listed a '[.snapshots[] | .name, .state] == ["s1", "complete", "s2", "bookmark", "s3", "complete"]'
		ok "$v: with their maps" exact a s1 s3 2
		# The fingerprint has the number of the file's inode.
		ok "$v: the stored changes are read" logs 'event=snapshot_chain_broken lun=a .*was changed while'
		ok "$v: the group is finished" eval 'names b group && names c group && no_commit_file'
		ok "$v: the rollback is not" eval 'hf --json lun list d; json ".luns[0].why | test(\"rollback d@back\")"'
		ok "$v: it stops" down
	done
}

"part_${2:?which part?}" "${@:3}"
result
