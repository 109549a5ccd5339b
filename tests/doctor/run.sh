#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# holdfast doctor: finds nothing wrong with holdfastd, finds planted bugs and what tgtd is known for, and leaves every LUN as
# it was, also after Ctrl-C, a hung target, or a refusal.
#
#	tests/doctor/run.sh [BUILD [PART...]]	loopback only; DOCTOR_KEEP=1 keeps the directory with logs
#
# The parts, by default all: healthy, refusals, signals, paths, bugs (the planted ones), copies, tgtd.
set -u
cd "$(dirname "$0")/../.." || exit 1
. tests/jq.sh
. tests/soon.sh
. tests/figure.sh
B=$(realpath "${1:-build}")
parts=${*:2}
PATH=$PATH:/usr/sbin:/sbin
export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_leaks=1}
D=$(mktemp -d)
IQN=iqn.2026-11.com.example:doctor
passed=0 failed=0 skipped=0 pids='' rc=0
out=$D/out err=$D/err

# Only what was started here; the tests' daemons have nothing worth an orderly end.
cleanup() {
	for p in $pids $(cat "$D"/hf.*/pid 2> /dev/null); do
		kill -CONT "$p" 2> /dev/null
		kill -9 "$p" 2> /dev/null
	done
	wait 2> /dev/null
	[ -n "${DOCTOR_KEEP:-}" ] && echo "logs: $D" || rm -rf "$D"
}
trap cleanup EXIT
trap 'exit 130' INT TERM HUP

ok() { # NAME COMMAND...
	local name=$1
	shift
	if "$@"; then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		echo "FAILED: $name: $*"
		echo "    status $rc; the end of standard output and error:"
		tail -n 25 "$out" | sed 's/^/    | /'
		tail -n 5 "$err" | sed 's/^/    | /'
	fi
}
skip() { skipped=$((skipped + 1)); echo "SKIP doctor: $*"; }

# ---- ports ----------------------------------------------------------------------------------------
. tests/ports.sh
ports_claim 5
one=127.0.0.1:${ports[0]} two=127.0.0.1:${ports[1]}
URL=iscsi://$one/$IQN PROXY=iscsi://127.0.0.1:${ports[4]}/$IQN

# ---- holdfastd -------------------------------------------------------------------------------------
printf 'doctor-secret-14' > "$D/secret"
chmod 600 "$D/secret"

daemon() { # PROGRAM FILTERS: LUN 0 and 1 of a target behind two portals, and one that asks for a password
	local dir
	dir=$(mktemp -d "$D/hf.XXXX")
	head -c 16M /dev/urandom > "$dir/disk.img"
	cat > "$dir/conf.yaml" <<-END
		state_dir: $dir
		data_dir: $dir
		control: $dir/control.sock
		reactors: 2
		limits: {nop_interval: 3600, login_timeout: 3600}
		portals:
		  - {name: one, listen: "$one", group: 1}
		  - {name: two, listen: "$two", group: 2}
		targets:
		  - name: $IQN
		    luns:
		      - {lun: 0, name: disk, path: disk.img, size: 16M${2:+, filters: '$2'}}
		      - {lun: 1, name: other, backend: memory, size: 16M}
		      - {lun: 2, name: 4k, backend: memory, size: 16M, block_size: 4096}
		      - {lun: 3, name: small, backend: memory, size: 1M}
		  - name: $IQN-chap
		    auth: {user: node, secret_file: $D/secret}
		    luns:
		      - {lun: 0, name: chap, backend: memory, size: 16M}
		  - name: $IQN-acl
		    initiators: ["$IQN-host"]
		    luns:
		      - {lun: 0, name: acl, backend: memory, size: 16M}
	END
	# What an administrator would call: whoever runs is killed, and there is a new one.
	cat > "$dir/restart" <<-END
		. "$PWD/tests/soon.sh"
		ended() { ! grep -qs ') [^Z] ' /proc/"\$1"/task/*/stat; }
		served() { "$B/holdfast" --socket "$dir/control.sock" status 2> /dev/null | grep -qE '^LUNs +6$' && grep -q state=ready "$dir/log"; }
		served_or_ended() { served || ended "\$1"; }
		[ ! -s "$dir/pid" ] || { kill -9 \$(cat "$dir/pid"); soon ended \$(cat "$dir/pid"); }
		"$1" --config "$dir/conf.yaml" > "$dir/log" 2>&1 &
		echo \$! > "$dir/pid"
		soon served_or_ended \$! && ! ended \$!
	END
	sock=$dir/control.sock image=$dir/disk.img restart="bash $dir/restart"
	$restart && sum=$(cksum < "$image") && return 0
	echo "FAILED: $1 does not start"
	tail -n 5 "$dir/log"
	failed=$((failed + 1))
	return 1
}
ended() { ! grep -qs ') [^Z] ' /proc/"$1"/task/*/stat; }
stop() { # the last one started
	local pid
	pid=$(cat "${sock%/*}/pid")
	kill -9 "$pid"
	soon ended "$pid"
	rm "${sock%/*}/pid"
}

# Runs it with the longest time limit, unless the arguments have another. Its process id is in $D/doctor.
doctor() {
	# shellcheck disable=SC2016
	TMPDIR=$D timeout 300 sh -c 'echo $$ > "$0"; exec "$@"' "$D/doctor" "$B/holdfast" doctor --time-limit 600 "$@" > "$out" 2> "$err"
	rc=$?
}
status() { [ $rc = "$1" ]; }
says() { grep -qE -- "$1" "$out" "$err"; }
json() { jq_true "$1" < "$out"; }
registrants() { "$B/holdfast" --socket "$sock" --json pr show "$IQN/0" | jq_true ".luns[0].registrants | length == $1"; }
reservation() { "$B/holdfast" --socket "$sock" --json pr show "$IQN/0" | jq_true ".luns[0].type == $1"; }
untouched() { [ "$(cksum < "$image")" = "$sum" ]; }
# The checks that only judge times, and their verdicts if the machine stood still. Other checks then only warn.
timed='latency-read|latency-write|pr-time|registration-burst'
slow="^($timed) (warn|fail) .*(took|answered after) [0-9.]+ ms"
slow+="|^preempt-(writes|abort-writes|abort-load) warn (PREEMPT.* took [0-9]+ ms|[0-9]+ writes of the fenced node got no answer)"
verdicts() { jq -r '.checks[] | .name + " " + .verdict' "$out"; }
# odd: the verdicts of a JSON report that are not "pass", and do not come from a slow machine
odd() { jq -r '.checks[] | select(.verdict != "pass") | .name + " " + .verdict + " " + .text' "$out" | grep -vE "$slow"; }
all_pass() { json '.checks != []' && ! odd | grep -vE "^($1) "; }	# EXCEPT
# The exit status agrees with the verdicts, and no check has failed but for a time.
no_failure() {
	local names
	names=$(if grep -q '^{' "$out"; then verdicts | sed -n 's/ fail$//p'; else awk '$1 == "FAIL" { print $2 }' "$out"; fi)
	if [ -z "$names" ]; then status 0; else status 1 && ! grep -vxE "$timed" <<< "$names" && says 'took [0-9]{4,} ms'; fi
}

# ---- proxies ---------------------------------------------------------------------------------------
# background NAME COMMAND...: starts a program that says "ready"; the variable NAME gets its process id
background() {
	rm -f "$D/$1.log"
	"${@:2}" > "$D/$1.log" &
	printf -v "$1" %s $!
	pids="$pids $!"
	soon grep -qs ready "$D/$1.log"
}
end() { { kill "$1"; wait "$1"; } 2> /dev/null; }
# triggered TARGET_PORT PATTERN N ACTION... -- OPTIONS...: runs the doctor while trigger.py listens at the portal of $PROXY
triggered() {
	local rules=() proxy
	while [ "$1" != -- ]; do
		rules+=("$1")
		shift
	done
	background proxy python3 tests/doctor/trigger.py "${ports[4]}" "${rules[@]}"
	doctor "${@:2}"
	end "$proxy"
}
# Commands for it. The LBA is the first that the doctor writes to.
PREEMPT=^5f04 PREEMPT_AND_ABORT=^5f05 READ=^280000007000 WRITE=^2a0000007000 WRITE_WITHOUT_DATA="$WRITE.* 0$"
# Actions. The command at which the doctor gets a signal is dropped, so that it cannot get further.
signal() { kill "-$1" "$(cat "$D/doctor")"; false; }
export D
export -f soon signal

part_healthy() {
	echo "== holdfastd: nothing is wrong with it"
	daemon "$B/holdfastd" '' || return
	doctor --json --allow-writes --second-portal "$two" --restart "$restart" "$URL/0"
	ok "no check fails" no_failure
	ok "all are run and pass" all_pass 'none'
	ok "all checks of --list are there, and cleanup" [ "$(verdicts | wc -l)" = $(($("$B/holdfast" doctor --list | wc -l) + 1)) ]
	ok "each says what it asks and means" json '[.checks[] | select(.clause == "" or .asks == "" or .meaning == "" or .title == "")] == []'
	ok "each says what was sent and came back" json '[.checks[] | select(.name != "pr-time" and .name != "cleanup" and (.exchange | length) == 0)] == []'
	ok "the data are as they were" untouched
	ok "no registration stays" registrants 0
	doctor "$URL/0"
	ok "one portal, without writes" no_failure
	ok "what writes is skipped, and says why" says '^ +it writes: run it with --allow-writes'
	ok "the summary" says '[0-9]+ passed, .* '"$(grep -c ^FAIL "$out")"' failed, 17 skipped'
	ok "the data are as they were" untouched
	doctor --json --allow-writes "$URL/2"
	ok "a disk with blocks of 4096 bytes" no_failure
	ok "all are run and pass, but the restart" all_pass 'restart'
	doctor --json --allow-writes --only inquiry,coherent,pr-access "$URL/3"
	ok "a disk too small to write: no failure" status 0
	ok "skipped with the reason" json '.checks[] | select(.name == "coherent") | .verdict == "skipped" and (.text | test("8 MiB"))'
	ok "only what was asked for" json '[.checks[].name] == ["inquiry", "coherent", "pr-access", "cleanup"]'
	doctor --only inquiry --initiator iqn.2026-11.com.example:all "$URL/0"
	ok "one initiator name for all" status 0
	doctor --only inquiry "iscsi://node%-@$one/$IQN-chap/0" <<< doctor-secret-14
	ok "CHAP" status 0
	for url in "node%doctor-secret-14@$one/$IQN-chap/0" "node:doctor-secret-14@$one/$IQN-chap/0" "node%doctor-secret-14@$one" \
		"$one/$IQN-chap/0?target_user=t&target_password=doctor-secret-14"; do
		doctor --only inquiry "iscsi://$url"
		ok "a password on the command line is refused" says 'other users can read a password'
	done
	stop
}

part_refusals() {
	echo "== refusals"
	daemon "$B/holdfastd" '' || return
	doctor --only inquiry "iscsi://node%-@$one/$IQN-chap/0" <<< wrong-secret-1
	ok "a wrong password" status 2
	ok "is explained" says 'rejects the CHAP user or secret for .*:doctor-a.* with -i$'
	doctor --only inquiry "iscsi://$one/$IQN-chap/0"
	ok "no password" says 'requires CHAP: set LIBISCSI_CHAP_USERNAME'
	doctor --only inquiry "iscsi://$one/$IQN-acl/0"
	ok "a name that the ACL lacks" says 'does not admit iqn.2026-11.io.holdfast:doctor-a .* with -i$'
	doctor --only inquiry -i "$IQN-host" "iscsi://$one/$IQN-acl/0"
	ok "that advice works" status 0
	doctor
	ok "no URL" status 2
	doctor iscsi:/nonsense
	ok "a bad URL" status 2
	ok "says what is expected" says 'expected iscsi://'
	doctor --only nonsense "$URL/0"
	ok "an unknown check" status 2
	doctor --time-limit 0 "$URL/0"
	ok "a bad time limit" status 2
	doctor --only nope,thin "$URL/0"
	ok "an unknown check among known ones" status 2
	doctor --second-portal "" "$URL/0"
	ok "a bad second portal" status 2
	doctor "iscsi://127.0.0.1:${ports[2]}/$IQN/0"
	ok "nobody listens" status 2
	ok "says so" says 'login of A at'
	doctor --json "iscsi://$one/$IQN-nobody/0"
	ok "no such target" status 2
	ok "in JSON, too" json '.error | test("login of A.*has no such target.* with -i$")'
	doctor "$URL/9"
	ok "no such LUN" status 2
	background silent python3 -c '
import socket, sys, time
s = socket.create_server(("127.0.0.1", int(sys.argv[1]))); print("ready", flush=True); time.sleep(3600)' "${ports[2]}"
	began=$(now_ms)
	doctor --time-limit 1 "iscsi://127.0.0.1:${ports[2]}/$IQN/0"
	ok "who never answers" status 2
	ok "is said not to" says 'no answer within the time limit'
	figure "doctor --time-limit 1 with a silent portal, run time" $(($(now_ms) - began)) ms max 20000
	end "$silent"
	cp "$B/holdfast" "$D/holdfast"
	(PATH=/nonexistent "$D/holdfast" doctor --list > "$out" 2> "$err")
	rc=$?
	ok "a doctor that is not installed" status 2
	ok "is named" says 'holdfast-doctor.*installed'
	stop
}

part_signals() {
	echo "== Ctrl-C, and worse"
	daemon "$B/holdfastd" '' || return
	exec {closed}> >(:)
	wait $!
	"$B/holdfast" doctor --time-limit 600 "$URL/0" 1>&"$closed" 2> "$err"
	rc=$?
	exec {closed}>&-
	ok "nobody reads: it stops" status 130
	ok "no registration stays" registrants 0
	# At the PREEMPT of this check two hosts are registered, and one has the reservation.
	arbitration=(--only arbitration-undefended "$PROXY/0")
	triggered "${ports[0]}" $PREEMPT 1 'signal INT' -- "${arbitration[@]}"
	ok "Ctrl-C ends it with 130" status 130
	ok "and it says so" says 'interrupted; the LUN is as it was found'
	ok "no registration stays" registrants 0
	ok "no reservation stays" reservation 0
	triggered "${ports[0]}" $PREEMPT 1 'signal TERM' -- --allow-writes --only preempt-writes,abort-task "$PROXY/0"
	ok "SIGTERM with writes under way" status 130
	ok "the data are as they were" untouched
	ok "no registration stays" registrants 0
	# Killed without a chance: what stays is foreign to the next run.
	triggered "${ports[0]}" $PREEMPT 1 'signal KILL' -- "${arbitration[@]}" 2> /dev/null
	ok "a killed doctor leaves registrations" registrants 2
	doctor --allow-writes "$URL/0"
	ok "registrations of others are refused" status 2
	ok "says how many, and whose" says '2 registrations of others.* and a reservation.*killed'
	doctor --json --allow-writes --foreign-ok "$URL/0"
	ok "--foreign-ok goes on" no_failure
	ok "with what disturbs nobody" json '(.checks[] | select(.name == "pr-reserve") | .verdict) == "skipped" and (.checks[] | select(.name == "vpd-83") | .verdict) == "pass"'
	ok "the others' registrations stay" registrants 2
	ok "their reservation stays" reservation 5
	ok "the data are as they were" untouched
	"$B/holdfast" --socket "$sock" pr clear --force "$IQN/0" > /dev/null
	doctor "iscsi://127.0.0.1:${ports[2]}/$IQN/0"
	ok "no target there: exit status" status 2
	ok "and what that means" says "login of A at 127.0.0.1:${ports[2]}: [a-zA-Z]"
	doctor --only restart --restart false "$URL/0"
	ok "a restart command that fails is no verdict" status 0
	ok "but skipped" says 'SKIP  restart'
	# The target hangs.
	pid=$(cat "${sock%/*}/pid") began=$(now_ms)
	triggered "${ports[0]}" $PREEMPT 1 "kill -STOP $pid; soon eval '! grep -q \") [^T] \" /proc/$pid/task/*/stat'" -- \
		--time-limit 1 "${arbitration[@]}"
	figure "doctor --time-limit 1 with a target that hangs, run time" $(($(now_ms) - began)) ms max 30000
	ok "a hung target is named" says 'no answer within the time limit'
	if grep -q ') T ' "/proc/$pid/stat"; then
		ok "it is a failure" status 1
		ok "and that it could not clean up is told" says '^FAIL  cleanup'
	else	# the machine stood still for that second before
		ok "it is a failure, or a reason not to begin" eval 'status 1 || status 2'
		ok "at a command before the PREEMPT" eval '! says "PREEMPT .* -> no answer"'
	fi
	stop
}

# path_up TARGET_PORT: a path through ports[2]; $path is its process id
path_up() { background path python3 tests/relay.py --mute "$D/mute" "${ports[2]}:$1"; }
path_down() { kill "$1"; soon ended "$1"; }
export -f ended path_down
# interrupted TARGET_PORT BEFORE OPTIONS...: runs BEFORE and then SIGINT while two hosts are registered and the test data is on the disk
interrupted() {
	triggered "$1" $PREEMPT 1 "signal STOP; $2; signal INT; signal CONT" -- --allow-writes --only coherent,arbitration-undefended "${@:3}"
}
kept() { sed -nE 's/.* content is in ([^ ]+) .*/\1/p' "$err"; }
clean_after() { # WHAT TARGET/LUN IMAGE PORT: with its sum in $sum
	path_up "$4"
	interrupted "$4" "path_down $path" --second-portal 127.0.0.1:"${ports[2]}" "iscsi://127.0.0.1:${ports[4]}/$2"
	ok "$1: interrupted while the second path is dead" status 130
	ok "$1: the LUN is as it was found" says 'interrupted; the LUN is as it was found'
	image=$3
	ok "$1: the data are as they were" untouched
	doctor --only inquiry "iscsi://127.0.0.1:$4/$2"
	ok "$1: no registration stays" status 0
}
part_paths() {
	echo "== a path that dies"
	daemon "$B/holdfastd" '' || return
	clean_after holdfastd "$IQN/0" "$image" "${ports[0]}"
	path_up "${ports[0]}"
	interrupted "${ports[2]}" "touch $D/mute" "$PROXY/0"
	ok "READ KEYS is not answered any more: that is not clean" says '^FAIL  cleanup'
	ok "it says what is unknown" says 'not clean: registrations may be left: .*READ KEYS.*no answer'
	ok "and removes them all the same" registrants 0
	ok "the data are as they were" untouched
	doctor --only inquiry --time-limit 1 "iscsi://127.0.0.1:${ports[2]}/$IQN/0"
	ok "nor is it at the start" status 2
	# If the machine stands still, an earlier command has no answer in that second.
	ok "said so" says 'whether others use the LUN is unknown|(login of|cannot read the capacity).*no answer within the time limit'
	rm "$D/mute"
	dd if="$image" of="$D/old" bs=512K skip=28 count=1 2> /dev/null # 2 MiB before the end
	# The relay is in front here, so that the doctor finds no portal any more.
	end "$path"
	path_up "${ports[4]}"
	interrupted "${ports[0]}" "path_down $path" "iscsi://127.0.0.1:${ports[2]}/$IQN/0"
	ok "no path works: not clean" says 'interrupted; not clean: 1024 blocks from LBA 28672 on are overwritten'
	ok "their old content is in the file that it names" cmp "$(kept)" "$D/old"
	ok "which can be written back" dd if="$(kept)" of="$image" bs=512 seek=28672 conv=notrunc status=none
	ok "the data are as they were then" untouched
	stop
}

part_bugs() {
	echo "== planted bugs"
	local bug
	for bug in GATE_ONCE NO_DRAIN NO_PERSIST; do
		[ -x "$B/tests/mutants/holdfastd-$bug" ] || { skip "planted bugs: no $B/tests/mutants/holdfastd-$bug (make pr-mutants)"; return; }
	done
	daemon "$B/tests/mutants/holdfastd-GATE_ONCE" '' && {
		# The doctor must not fence before the writes have arrived, which takes a while here.
		triggered "${ports[0]}" "$WRITE_WITHOUT_DATA" 1 'sleep 0.3' -- --json --allow-writes --only preempt-writes "$PROXY/0"
		ok "GATE_ONCE: reservations checked only when a command arrives" status 1
		ok "found by preempt-writes" json '.checks[0] | .verdict == "fail" and (.text | test("fenced node"))'
		stop
	}
	daemon "$B/tests/mutants/holdfastd-NO_PERSIST" '' && {
		doctor --json --only restart --restart "$restart" "$URL/0"
		ok "NO_PERSIST: reservations are answered and not stored" status 1
		ok "found by restart" json '.checks[0] | .verdict == "fail" and (.text | test("registrations are lost"))'
		stop
	}
	daemon "$B/tests/mutants/holdfastd-NO_DRAIN" "fault:op=write,hang,while=$D/hold" && {
		# The victim's writes, which follow those that fill the blocks, hang in the backend when it is fenced. They end between the
		# two reads with which the doctor compares the blocks; an earlier read has saved them.
		printf ffff > "$D/fenced"	# its data: 66h
		triggered "${ports[0]}" $WRITE 2 "touch $D/hold" $PREEMPT_AND_ABORT 1 "soon grep -q event=fault ${sock%/*}/log" \
			$READ 3 "rm $D/hold; soon cmp -s -i $((28672 * 512)):0 -n 4 $image $D/fenced" -- \
			--json --allow-writes --only preempt-abort-load "$PROXY/0"
		ok "NO_DRAIN: PREEMPT AND ABORT does not wait for the backend" status 1
		ok "found by preempt-abort-load" json '.checks[0] | .verdict == "fail" and (.text | test("was carried out after"))'
		stop
	}
	daemon "$B/holdfastd" 'delay:op=write,min_us=1000,max_us=100000' && {
		doctor --json --allow-writes --only preempt-writes,preempt-abort-writes,preempt-abort-load,abort-task,lun-reset "$URL/0"
		ok "the daemon without them, as slow" status 0
		triggered "${ports[0]}" "$WRITE_WITHOUT_DATA" 1 'sleep 0.3' -- --json --allow-writes --only lun-reset "$PROXY/0"
		ok "writes that are slow to arrive are not taken for writes that a reset has missed" status 0
		triggered "${ports[0]}" $PREEMPT all @33=1f -- --json --only arbitration-defended "$PROXY/0"
		ok "a target without PREEMPT fails the arbitration" status 1
		ok "which ends at the first refusal" json '[.checks[0].exchange[] | tostring | select(test("PREEMPT"))] | length == 1'
		triggered "${ports[0]}" '^5[ef]' all @32=ff -- --json --only inquiry,pr-reserve "$PROXY/0"
		ok "a target without reservations is examined" [ "$(verdicts | xargs)" = "inquiry pass pr-reserve fail cleanup pass" ]
		stop
	}
}

# finds CHECK VERDICT TEXT RULE...: with these rules of trigger.py, the check has that verdict and text
finds() {
	triggered "${ports[0]}" "${@:4}" -- --json --allow-writes --only "$1" "$PROXY/0"
	ok "$1 finds: $3" json ".checks[0] | .verdict == \"$2\" and (.text | test(\"$3\"))"
	ok "$1: the data are as they were" untouched
}
part_copies() {
	echo "== copy offload that goes wrong"
	daemon "$B/holdfastd" '' || return
	local populate=^8310 token=^8311 xcopy=^8300 page=^12018f tur=@32=00000000000000000000000000000000
	# Where the lists have the offset into the token, the token, and the low 16 bits of the range's LBA and length.
	local offset=56 rod=64 lba=590 blocks=594
	local scribble="dd if=/dev/zero of=$image bs=512 seek=$((28672 + 600)) count=1 conv=notrunc status=none"
	finds vpd-8f fail 'not that page' $page 1 @34=b0
	finds vpd-8f warn '3PC is 0' ^120000 1 @35=0005
	finds vpd-8f skipped 'ODX is not supported' $page 1 @35=0020
	finds odx-copy fail 'LBA 29695 is reported as written' $token 1 @$blocks=01ff
	finds odx-copy fail 'offset 128.* is reported as written' $token 2 @$offset=0000000000000000
	finds odx-copy fail 'LBA 29568 has changed' $token 2 @$blocks=0081
	finds odx-copy warn 'copy by themselves' $populate 1 @33=1f
	finds odx-short fail 'LBA 29184 is reported as written' $token 1 @$lba=7201 $token 1 @$blocks=01ff
	finds odx-short warn 'Windows takes all for written' $token 1 @$blocks=0100
	# The write reaches the disk, but the tokens do not learn of it.
	finds odx-source-write fail 'data from before a write: LBA 29440' ^2a0000007100000001 1 \
		"head -c 512 /dev/zero | tr '\\0' w | dd of=$image bs=512 seek=$((28672 + 256)) conv=notrunc status=none" ^2a0000007100000001 1 $tur
	finds odx-forged fail 'never made is accepted' $token 1 $tur
	finds odx-forged fail 'a forged token: LBA 29272 has changed' $token 1 "$scribble"
	finds odx-forged fail 'an altered token: .* has other data' $token 6 @$rod=ffff0001
	finds odx-zero fail 'LBA 29185 is reported as written' $token 1 $tur
	finds odx-zero fail 'LBA 29695 has changed' $token 1 @$blocks=01ff
	finds odx-fenced fail 'FFFF0001h.* told that it has written' $token 2 $tur
	finds odx-fenced fail 'fenced node: LBA 29272 has changed' $token 1 "$scribble"
	finds xcopy fail 'LBA 29695 is reported as written' $xcopy 1 @138=01ff
	finds xcopy skipped 'not supported' $xcopy 1 @33=1f
	# LUN 0 answers for LUN 1.
	finds xcopy skipped 'might write to another' ^120183 2 @8=0000
	finds xcopy-fenced fail 'told that it has written' $xcopy 1 $tur
	finds xcopy-fenced fail 'fenced node: LBA 29272 has changed' $xcopy 1 "$scribble"
	doctor --json --allow-writes --only odx-short "$URL/0"
	ok "the count comes from the sense data" json '.checks[0] | .text == "256 of 512 blocks reported" and ([.exchange[].sent][-9] | test("^WRITE USING"))'
	stop
}

tgtd_up() {
	local adm="tgtadm -C ${ports[3]} --lld iscsi"
	mkdir -p /var/run/tgtd
	truncate -s 16M "$D/tgt.img"
	tgtd -f -C "${ports[3]}" --iscsi portal=127.0.0.1:"${ports[3]}" > "$D/tgtd.log" 2>&1 &
	pids="$pids $!"
	soon $adm --op show --mode target > /dev/null 2>&1 && $adm --op new --mode target --tid 1 -T $IQN-tgt || return
	$adm --op new --mode logicalunit --tid 1 --lun 1 -b "$D/tgt.img" --bstype rdwr &&
		$adm --op bind --mode target --tid 1 -I ALL
}
part_tgtd() {
	echo "== tgtd: its known failures, no more and no less"
	if ! command -v tgtd > /dev/null || ! command -v tgtadm > /dev/null; then
		skip "tgtd: not installed (Debian package tgt)"
	elif [ "$(id -u)" != 0 ]; then
		skip "tgtd: needs root"
	elif ! tgtd_up; then
		ok "tgtd starts: $(tail -n 1 "$D/tgtd.log")" false
	else
		doctor --json --allow-writes "iscsi://127.0.0.1:${ports[3]}/$IQN-tgt/1"
		ok "tgtd fails" status 1
		jq -r '.checks[] | .name + " " + .verdict + " " + .text' "$out" | sed -E "/$slow/s/ .*/ pass/" | cut -d ' ' -f 1,2 |
			grep -vE "^($timed) pass\$" > "$D/tgtd"
		grep -v '^#' tests/doctor/tgtd.expected > "$D/tgtd.expected"
		ok "as expected" diff "$D/tgtd.expected" "$D/tgtd"
		doctor --only inquiry --json "iscsi://127.0.0.1:${ports[3]}/$IQN-tgt/1"
		ok "nothing of ours stays there" status 0
		head -c 16M /dev/urandom | dd of="$D/tgt.img" conv=notrunc status=none
		sum=$(cksum < "$D/tgt.img")
		clean_after tgtd "$IQN-tgt/1" "$D/tgt.img" "${ports[3]}"
	fi
}

for part in ${parts:-healthy refusals signals paths bugs copies tgtd}; do
	if declare -F "part_$part" > /dev/null; then "part_$part"; else ok "there is a part $part" false; fi
done
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
