#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `lun delete` and `lun rename`, also with a kill at each step; the brief list and the free space.
#
#	tests/daemon/disks.sh BUILD PART...
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced file, and code that `ok` runs
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"

T=$IQN:t
F=$D/c.yaml
DATA=$D/data
holdfastd=$B/tests/mock/holdfastd # it has a Ceph, and dies at a chosen fsync()
export MOCK_STEPS=$D/steps MOCK_CLOCK=$D/clock
echo 1000000 > "$MOCK_CLOCK"
READ=28000000000000000100

step() { ok "$@"; [ "$failed" = 0 ] || result; }
# serve [TARGET_KEYS [LUN...]]: a new daemon with new disks, and the LUN `keep`.
serve() {
	[ -z "$daemon" ] || { hosts_stop; step "the daemon stops" finish TERM; }
	rm -rf "$D/state" "$DATA"
	mkdir "$DATA"
	(umask 077; cat > "$F") <<- END
		state_dir: $D/state
		data_dir: $DATA
		control: $S
		$LIMITS
		reactors: 2
		portals: [{name: a, listen: "127.0.0.1:${ports[0]}", group: 1}]
		hosts: [{name: one, initiators: ["$IQN:one"]}, {name: two, initiators: ["$IQN:two"]}]
		targets:
		  - name: $T
		    ${1:-alias: t}
		    luns:
		      - {lun: 0, name: keep, path: keep.img, size: 1M, snapshots: {reserve: 0}}
		$(for lun in "${@:2}"; do echo "      - $lun"; done)
	END
	step "the daemon starts" start "$F"
	hosts_start
}
restart() { hosts_stop; finish "$1"; step "the daemon starts again" start "$F"; hosts_start; }
does() { hf "$@" < /dev/null; [ "$rc" = 0 ]; }
refuses() { hf "${@:2}" < /dev/null; says 1 "$1"; } # TEXT ARGUMENT...
add() { does lun add "$T" "$1" path="$1.img" size=1M "${@:2}"; }
field() { hf --json lun list "$1" && jq -r ".luns[0].$2" "$out"; } # LUN MEMBER
login() { tell login "$T" "$IQN:$1" && [[ $answer = open* ]] && s=$((${answer#open } - 1)); }
sessions() { hf --json session list && json ".sessions | length == $1"; }
says_to() { while tell ask "$@" && [[ $answer = 6/* ]]; do :; done; } # S LUN CDB
status_is() { says_to "$3" "$4" 000000000000 && told "status $1" "${@:2}"; } # STATUS ACTION S LUN...
reads() { says_to "$1" "$2" $READ && [[ $answer =~ ^($3){512}$ ]]; } # S LUN BYTE
# only_keep: nothing is left of any other LUN.
only_keep() {
	local uuid
	uuid=$(field keep uuid | tr -d -)
	{
		find "$DATA" -mindepth 1 ! -name keep.img ! -name '.holdfast-config*'
		find "$D/state" -name 'lu-*' ! -name "lu-$uuid.*" ! -name '*.uuid'
		grep -L "$uuid" "$D"/state/lu-*.uuid
		find "$D/state" -path '*/deleting/*'
	} > "$err"
	[ ! -s "$err" ]
}
# types TEXT ARGUMENT...: runs the command with a terminal as its input.
types() {
	timeout 90 python3 -c 'import os, pty, subprocess, sys
ours, theirs = pty.openpty()
os.write(ours, sys.argv[1].encode() + b"\n")
sys.exit(subprocess.call(sys.argv[2:], stdin=theirs))' "$1" "$D/holdfast" --socket "$S" "${@:2}" \
		> "$out" 2> "$err"
	rc=$?
}

deleting() {
	local naa number
	serve
	login one
	step "a LUN is added" add a
	naa=$(field a naa) number=$(field a lun)
	step "a host writes to it" status_is 00 fill "$s" "$number" 0 512 7
	step "and registers" status_is 00 register "$s" "$number" 1
	step "it gets a snapshot" does snapshot create a s
	step "and a clone" does snapshot clone a@s b --force
	step "and another" does snapshot clone a@s c --force
	hf lun delete a < /dev/null
	step "without a terminal it needs --force" says 2 "confirm it (--force)"
	types b lun delete a
	step "another name is no confirmation" says 1 "nothing was deleted"
	hf lun delete a --dry-run
	step "a dry run names the file" shows "^a.img would be deleted"
	step "and writes no record" [ ! -e "$D/state/deleting" ]
	restart TERM
	login one
	step "the data is still there" reads "$s" "$number" 07
	types a lun delete "$T/$number"
	step "its name confirms it, although a host has used it" shows "^a.img is deleted"
	step "its file and its snapshots are gone" [ -z "$(find "$DATA" -name 'a.*')" ]
	says_to "$s" "$number" $READ
	step "the host has lost it" [ "$answer" = 5/25/00 ]
	step "a second time it is not found" refuses "has no LUN a" lun delete a --force
	step "the clones keep their data" reads "$s" "$(field b lun)" 07
	step "and stay related" grep -q 'name: c,.* origin: b' "$F"
	step "the same name and path are free, and unrelated to the clones" add a
	step "with another NAA id" [ "$(field a naa)" != "$naa" ]
	step "and another number" [ "$(field a lun)" != "$number" ]
	step "it is empty" reads "$s" "$(field a lun)" 00
	step "and has no registration" [ "$(field a pr.registrants)" = 0 ]
	step "an offline LUN is deleted" eval 'does lun offline a && does lun delete a --force'
	step "and so are clones" eval 'does lun delete b --force && does lun delete c --force'
	step "nothing is left" only_keep

	step "a session that saw the old disk keeps its number from coming back" \
		refuses "logged in" lun add "$T/$number" n path=n.img size=1M --force
	hosts_stop
	soon sessions 0
	hosts_start
	login one
	step "so does a host that returns without a logout" \
		refuses "logged in" lun add "$T/$number" n path=n.img size=1M --force
	tell logout "$s"
	soon sessions 0
	login one
	step "a later session does not" does lun add "$T/$number" n path=n.img size=1M
	step "and finds the new disk there" reads "$s" "$number" 00
}

# A move with the same host name: each file gets another inode.
move_server() {
	finish TERM
	for dir in "$DATA" "$D/state"; do
		cp -a "$dir" "$D/moved" && rm -r "$dir" && mv "$D/moved" "$dir"
	done
	step "the daemon starts with copies of its files" start "$F"
	step "and serves them" soon eval 'hf --json lun list && json "all(.luns[]; .state == \"ready\" or .name == \"off\")"'
}

moving() {
	local lun
	serve
	truncate -s 1M "$DATA/old.img"
	cp -a "$DATA/keep.img" "$DATA/copy.img"
	cp -a "$DATA/keep.img" "$DATA/other.img"
	step "a copy with a given UUID is added" add other uuid=0a0b0c0d-0000-4000-8000-000000000001
	for lun in a off old copy; do step "LUN $lun is added" add $lun; done
	step "a snapshot" does snapshot create a s
	step "a clone" does snapshot clone a@s b --force
	step "an offline LUN" does lun offline off
	move_server
	move_server
	for lun in a b off; do
		step "LUN $lun could be deleted" does lun delete $lun --force --dry-run
		step "and is deleted" does lun delete $lun --force
	done
	for lun in old copy other; do
		step "LUN $lun still is not" refuses "no record that Holdfast created" lun delete $lun --force
	done
	step "only their files are gone" [ "$(cd "$DATA" && echo *)" = "copy.img keep.img old.img other.img" ]
}

guards() {
	local foreign="no record that Holdfast created"
	serve 'hosts: [{name: one}, {name: two, luns: [a]}]' \
		"{lun: 1, name: a, path: a.img, size: 1M, filters: \"fault:op=write,hang,while=$D/hang\"}" \
		'{lun: 2, name: ram, backend: memory, size: 1M}'
	truncate -s 1M "$DATA/old.img"
	add old
	step "a file that existed is not deleted" refuses "$foreign" lun delete old --force
	cp -a "$DATA/keep.img" "$DATA/copy.img"
	add copy
	step "nor is a copy, which has the attribute" refuses "$foreign" lun delete copy --force
	step "nor memory" refuses "lun remove" lun delete ram --force
	add moved
	does lun remove moved --force
	ln -s moved.img "$DATA/link.img"
	does lun add "$T" moved path=link.img
	step "nor a symbolic link" refuses "$foreign" lun delete moved --force

	login one
	status_is 00 register "$s" 1 1
	step "a host reserves a LUN" status_is 00 reserve "$s" 1 1 1
	step "it is not deleted" refuses "has a reservation" lun delete a --force
	does lun offline a
	step "nor when it is offline" refuses "has a reservation" lun delete a --force
	does lun online a
	status_is 00 clear "$s" 1 1
	touch "$D/hang"
	tell write "$s" 1 512 '&'
	step "a write hangs" soon eval "[ \"\$(field a tasks)\" = 1 ]"
	step "which keeps it" refuses "I/O in progress" lun delete a --force
	rm "$D/hang"
	soon eval "[ \"\$(field a tasks)\" = 0 ]"
	does snapshot create a s
	step "its snapshot is served" does snapshot clone a@s view --readonly --force
	step "which keeps it" refuses "is served as LUN view" lun delete a --force
	step "and is no disk to delete" refuses "$foreign" lun delete view --force
	does lun remove view --force
	echo notes > "$DATA/a.img.snapshots/notes.img"
	does snapshot create keep k
	cp "$DATA"/keep.img.snapshots/k.* "$DATA/a.img.snapshots"
	step "then it is deleted" does lun delete a --force
	step "but not another LUN's snapshot" rm "$DATA"/a.img.snapshots/k.{img,record}
	step "but not a foreign file among its snapshots" [ "$(ls "$DATA/a.img.snapshots")" = notes.img ]
	login two
	says_to "$s" 0 $READ
	step "a host that had only this LUN gets no others" [ "$answer" = 5/25/00 ]
	request '{"cmd": "lun purge", "name": "../c.yaml"}'
	step "a path is no name" json '.result.purged == false'
}

# Files that are not this LUN's alone.
sharing() {
	local holdfastd=$B/holdfastd # it finds holdfast-tcmu
	serve
	add a
	does snapshot create a s
	does lun offline a
	ln -s a.img "$DATA/link.img"
	does lun add "$T" link path=link.img readonly=on online=off
	step "another LUN has it under another name" refuses "LUN link needs" lun delete a --force
	does lun remove link --force
	exec 8< "$DATA/a.img" && flock -s 8
	step "another process reads it" refuses "is not deleted: another process" lun delete a --force
	exec 8<&-
	set_up qemu-img create -f qcow2 -F raw -b a.img "$DATA/top.qcow2"
	step "it gets an overlay" does lun add "$T" top backend=tcmu handler=qcow config=top.qcow2
	step "which keeps it" refuses "is not deleted" lun delete a --force
	does lun offline top
	step "also when that is offline" refuses "LUN top needs" lun delete a --force
	does lun remove top --force
	step "without them it is deleted" does lun delete a --force

	add a && add b
	does lun remove b --force
	mv "$DATA/b.img" "$DATA/a.img"
	step "the file of another LUN in its place" refuses "is the disk of $T/b" lun delete a --force

	add never online=off
	touch "$DATA/.never.img.creating"
	step "a LUN whose creation was interrupted is deleted" does lun delete never --force
	step "with its temporary file" [ ! -e "$DATA/.never.img.creating" ]
}

# A deletion is interrupted, and then overtaken.
overtaken() {
	local path n
	serve
	for path in a.img "$DATA/../data/a.img"; do
		login one
		step "$path: a disk" doomed
		echo "1 fail" > "$MOCK_STEPS"
		step "$path: its deletion fails" refuses "is not complete" lun delete a --force
		echo "      - {lun: 99, name: a, path: $path}" >> "$F"
		step "$path: an editor brings it back" does reload --force
		step "$path: it is removed" does lun remove a --force
		step "$path: no deletion is pending" refuses "has no LUN a" lun delete a --force
		step "$path: it returns" add a
		step "$path: with its data" reads "$s" "$(field a lun)" 07
		does lun delete a --force
		serve
	done

	login one
	doomed
	killed_after_the_edit
	n=$(field a lun)
	status_is 00 register "$s" "$n" 1
	step "a host reserves a LUN that only the daemon still has" status_is 00 reserve "$s" "$n" 1 1
	restart TERM
	step "the start drops the deletion" logs "event=lun_delete_dropped lun=a"
	step "and the LUN can return" add a
	step "with its reservation" [ "$(field a pr.type)" = 1 ]

	serve
	login one
	doomed
	echo "1 fail" > "$MOCK_STEPS"
	hf lun delete a --force
	echo "      - {lun: 99, name: a, path: a.img}" >> "$F"
	restart TERM
	step "a start with a restored file drops it, too" logs "event=lun_delete_dropped lun=a"

	serve '' "{lun: 1, name: a, path: a.img, size: 1M, filters: \"fault:op=write,hang,while=$D/hang\"}"
	login one
	status_is 00 fill "$s" 1 0 512 7
	killed_after_the_edit
	touch "$D/hang"
	tell write "$s" 1 512 '&'
	soon eval "[ \"\$(field a tasks)\" = 1 ]"
	step "the next command does not complete it during I/O" refuses "has not applied" lun offline keep
	rm "$D/hang"

	serve
	add a
	killed_after_the_edit
	echo "      - {lun: 99, name: edit, backend: memory, size: 1M}" >> "$F"
	step "nor does it apply a later edit" refuses "has not applied" lun offline keep
}

renaming() {
	local naa one
	serve 'hosts: [{name: one, luns: [a, keep]}, {name: two, luns: [{name: a, lun: 5}]}]' \
		'{lun: 1, name: a, path: a.img, size: 1M}'
	naa=$(field a naa)
	login one && one=$s
	login two
	status_is 00 fill "$one" 1 0 512 7
	status_is 00 register "$one" 1 1
	step "a host reserves a LUN" status_is 00 reserve "$one" 1 1 1
	does snapshot create a s
	does snapshot clone a@s clone
	step "a name that is taken" refuses "a LUN keep already" lun rename a keep
	hf lun rename a ../b
	step "one that is none" says 2 "expected a letter"
	step "a LUN that is none" refuses "has no LUN x" lun rename x y
	step "it is renamed" does lun rename a b
	step "it keeps its identity" [ "$(field b naa)" = "$naa" ]
	step "its sessions" sessions 2
	step "its data" reads "$s" 5 07
	step "its reservation" status_is 18 write "$s" 5 512
	step "and the holder" status_is 00 write_at "$one" 1 1 512
	step "and its clone" grep -q 'name: clone,.* origin: b' "$F"
	hf snapshot list b
	step "and its snapshot" shows '^b +s '
	restart KILL
	step "also after a crash" [ "$(field b naa) $(field b pr.type)" = "$naa 1" ]

	finish TERM
	echo '      - {lun: 9, name: a, path: new.img, size: 1M}' >> "$F"
	start "$F"
	step "the old name is free, also for an editor" [ "$(field a state)" = ready ]
	step "and another disk" [ "$(field a naa)" != "$naa" ]
	does snapshot create b t --temporary
	step "a temporary snapshot would end" refuses "--force" lun rename b c
	step "unless that is meant" does lun rename b c --force
	does pr clear c --force
	for lun in a c clone; do step "$lun is deleted" does lun delete $lun --force; done
	step "nothing is left, under any of its names" only_keep

	serve
	login one
	does snapshot create keep s
	does snapshot clone keep@s clone --force
	step "a host that sees a clone and its origin needs no new confirmation" does lun rename clone c

	does lun add "$T" m backend=memory size=1M
	does lun rename m n --force
	step "a LUN without a file is served at once under its new name" [ "$(field n state)" = ready ]
	step "its old name is used again" does lun add "$T" m backend=memory size=1M
	step "for another disk" [ "$(field m naa)" != "$(field n naa)" ]
}

killed_at() { python3 tests/daemon/control_proxy.py "$S" "$1" "$D/holdfast" "${@:2}" > "$out" 2> "$err"; }
doomed() { add a && does snapshot create a s && status_is 00 fill "$s" "$(field a lun)" 0 512 7; }
in_file() { grep -q 'path: a.img' "$F"; }
# Kills `lun delete a` at the first step after it has replaced the file.
killed_after_the_edit() {
	local n=7
	while in_file && killed_at $n lun delete a --force; do n=$((n + 1)); done
}

# The command is killed before and after each request.
crash_command() {
	local n again=0
	serve
	login one
	for ((n = 1; ; n++)); do
		step "step $n: a disk" doomed
		killed_at $n lun delete a --force || break
		in_file || again=$((again + 1))
		hf lun delete a --force
		step "step $n: the same command completes it" only_keep
	done
	step "kills came after the file was replaced" [ $again -ge 4 ]
	step "and before" [ $((n - again)) -ge 8 ]

	for ((n = 1; ; n++)); do
		killed_at $n lun add "$T" a path=a.img size=1M || break
		add a
		step "step $n: a killed add does not block the next" [ "$(field a state)" = ready ]
		does lun delete a --force
	done
	step "adding has steps" [ $n -gt 2 ]
}

# The daemon is killed with it.
crash_both() {
	local n
	serve
	for ((n = 7; ; n++)); do
		login one
		step "step $n: a disk" doomed
		killed_at $n lun delete a --force || break
		restart KILL
		if in_file; then
			step "step $n: a LUN that stays is removed" does lun remove a --force
			restart KILL
			step "step $n: and returns" add a
			login one
			step "step $n: with its data" reads "$s" "$(field a lun)" 07
			does lun delete a --force
		fi
		step "step $n: the start completes it" soon only_keep
	done
	step "all steps were tried" [ $n -ge 14 ]
}

# The daemon dies, or gets an error, at each fsync() of the purge.
crash_purge() {
	local n
	serve
	for ((n = 1; ; n++)); do
		login one
		step "fsync $n: a disk" doomed
		echo "$n fail" > "$MOCK_STEPS"
		hf lun delete a --force
		[ ! -e "$MOCK_STEPS" ] || break
		step "fsync $n: an error is reported" says 1 "is not complete"
		step "fsync $n: a new disk of that name and path" add a
		step "fsync $n: is empty" reads "$s" "$(field a lun)" 00
		does snapshot create a s
		echo "$n kill" > "$MOCK_STEPS"
		hf lun delete a --force
		step "fsync $n: the daemon dies" [ ! -e "$MOCK_STEPS" ]
		restart KILL 2> /dev/null
		step "fsync $n: the start completes it" soon only_keep
	done
	rm "$MOCK_STEPS"
	step "all steps were tried" [ $n -ge 6 ]
}

# file_id FILE: as backends/file/file_delete.h describes it.
file_id() { printf %x-%x "$(stat -c %i "$1")" "$((10#$(stat -c %.9W "$1" | tr -d .)))"; }
set_created() {
	python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.holdfast.created", sys.argv[2].encode())' "$@"
}
# intent FIXTURE ID: puts that record of tests/daemon/stores/deleting into the state directory.
intent() {
	mkdir -p "$D/state/deleting"
	sed "s|@D@|$D|g; s|@ID@|$2|" "tests/daemon/stores/deleting/$1" > "$D/state/deleting/$1"
}

# Format 1 of the intent record, and of a file's record of creation.
stored() {
	local name
	serve
	for name in file other; do
		truncate -s 1M "$DATA/$name.img"
		set_created "$DATA/$name.img" "1 $(file_id "$DATA/$name.img")"
	done
	touch "$D/state/lu-00112233445546778899aabbccddeeff.state"
	intent file.committed "$(file_id "$DATA/other.img")"
	step "a record of another file at that path" does lun delete file
	step "deletes nothing" [ -e "$DATA/file.img" ]
	intent file.committed "$(file_id "$DATA/file.img")"
	exec 8< "$DATA/file.img" && flock 8
	step "a file that is locked stays" refuses "has locked" lun delete file
	exec 8<&-
	sed -i 's/"version": 1/"version": 2/' "$D/state/deleting/file.committed"
	step "a later format is not guessed at" refuses "cannot read" lun delete file
	intent file.committed "$(file_id "$DATA/file.img")"
	add other
	step "a file with the record is deleted" does lun delete other --force
	restart TERM
	step "the start completes a stored deletion" soon only_keep
}

ceph() {
	local C=$D/ceph keys
	keys=(backend=rbd ceph_conf="$C/1.conf" size=1M)
	mkdir "$C"
	touch "$C/1.conf"
	serve
	step "an image is created" does lun add "$T" a image=a "${keys[@]}"
	step "with its record" [ "$(< "$C/image.a@holdfast_created")" = "1 $(printf %x "$(stat -c %i "$C/image.a")")" ]
	truncate -s 1M "$C/image.copy"
	cp "$C/image.a@holdfast_created" "$C/image.copy@holdfast_created"
	does lun add "$T" copy image=copy "${keys[@]}"
	step "a copy is not deleted" refuses "no record that Holdfast created" lun delete copy --force
	request "{\"cmd\": \"lun space\", \"pool\": \"rbd\", \"ceph_conf\": \"$C/1.conf\"}"
	step "a pool's space" json '.result | [.total, .used, .free, .luns, .provisioned] == [6000, 1000, 5000, 2, 2097152]'
	request "{\"cmd\": \"lun space\", \"pool\": \"none\", \"ceph_conf\": \"$C/1.conf\"}"
	step "a pool that is none" json '.error == "Ceph reports no pool none"'
	does snapshot create a s
	step "it is renamed" does lun rename a b
	cp "$C/image.a@snapshots" "$D/snapshots"
	sed -i 's/ - s$/ -c s/' "$C/image.a@snapshots"
	step "an image with a clone is not deleted" refuses "is a clone of it" lun delete b --force
	cp "$D/snapshots" "$C/image.a@snapshots"
	step "without one it is" does lun delete b --force
	step "with its snapshot" [ -z "$(find "$C" -name 'image.a*')" ]
	truncate -s 1M "$C/image.stored"
	intent image.committed 0
	does lun delete image
	step "a record of another image of that name deletes nothing" [ -e "$C/image.stored" ]
	intent image.committed "$(printf %x "$(stat -c %i "$C/image.stored")")"
	step "a stored deletion is completed" does lun delete image
	step "and its image is gone" [ ! -e "$C/image.stored" ]
}

queries() {
	serve '' '{lun: 1, name: off, path: off.img, size: 2M, online: off}' \
		"{lun: 2, name: beside, path: $DATA.img, size: 4M}"
	does snapshot create keep s
	request "{\"cmd\": \"lun list\", \"brief\": true, \"target\": \"$T\"}"
	step "the brief list" json "[.result.luns[] | [.name, .lun, .size, .state, .snapshots]] ==
		[[\"keep\", 0, 1048576, \"ready\", 1], [\"off\", 1, 2097152, \"offline\", null],
		 [\"beside\", 2, 4194304, \"ready\", null]] and .result.luns[0].path == \"$DATA/keep.img\""
	request "{\"cmd\": \"lun space\", \"directory\": \"$DATA/\", \"target\": \"$T\"}"
	step "a directory's space" json ".result | [.luns, .provisioned, .snapshots_provisioned, .total] ==
		[2, 3145728, 1048576, $(($(stat -f -c '%b * %S' "$DATA")))] and .used + .free <= .total"
	request '{"cmd": "lun space", "directory": "data"}'
	step "a relative path" json '.code == "bad_request"'
	request "{\"cmd\": \"lun space\", \"directory\": \"$D/none\"}"
	step "a missing directory" json '.code == "failed"'
	request '{"cmd": "lun list", "brief": true, "target": "none"}'
	step "a target that is none" json '.code == "not_found"'
}

for part in "${@:2}"; do
	step "there is a part $part" [ "$(type -t "$part")" = function ]
	$part
done
hosts_stop
step "the daemon stops" finish TERM
step "no sanitizer found anything" clean_log
result
