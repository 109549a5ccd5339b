#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The daemon starts although something is missing, and serves the rest: files that do not exist, are too small or locked, or whose
# file system does not answer or is full; portals whose address or port is not free. It serves these LUNs and portals as soon as
# that is possible.
#
#	tests/daemon/start.sh [BUILD]
if [ -z "${START_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	START_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
. "$(dirname "$0")/local_lib.sh"
holder='' large=''

leave() {
	thaw
	[ -z "$holder" ] || kill "$holder" 2> /dev/null
	[ -z "$daemon" ] || kill -9 "$daemon" 2> /dev/null
	daemon=
	! mountpoint -q "$D/ram" || umount "$D/ram"
	[ -z "$large" ] || losetup -d "$large"
	cleanup
}
trap leave EXIT
need python3 jq

config() { # FILE LUNS...: one target, a line each
	local file=$1
	shift
	cat > "$file" <<-END
		state_dir: $D/state
		control: $S
		$LIMITS
		reactors: 1
		portals:
		  - {name: net, listen: "127.0.0.1:${ports[0]}", group: 1}
		  - {name: other, listen: "$portal", group: 1}
		targets:
		  - name: $IQN:start
		    luns:
	END
	printf '      - {%s}\n' "$@" >> "$file"
}
state() { # LUN STATE
	hf --json lun list "$1"
	jq_true --arg s "$2" '.luns[0].state == $s' < "$out"
}
hosts() { hosts_start; tell "open $IQN:start $IQN:${1:-host} 1"; }
asked() { [ "$1" = "$(tell "ask 0 $2 $3" && echo "$answer")" ] || { echo "answer: $answer" > "$err"; false; }; }
# For 10 s after the start at $began hosts get BUSY from a LUN that may come soon, and then NOT READY.
asked_to_wait() { tell ask 0 "$1" $READY && [[ $answer = busy || ($answer = 2/04/01 && $((SECONDS - began)) -ge 10) ]]; }
listens() { (: <> "/dev/tcp/127.0.0.1/$1") 2> /dev/null; }
READY=000000000000 CAPACITY=25000000000000000000

# ---- files and portals ---------------------------------------------------------------------------
portal="127.0.0.1:${ports[1]}"
python3 -c "import socket, time
s = socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1); s.bind(('127.0.0.1', ${ports[1]})); s.listen(); print('bound', flush=True); time.sleep(600)" > "$D/bound" &
holder=$!
soon grep -qs bound "$D/bound"
truncate -s 8M "$D/small.img"
truncate -s 4M "$D/empty.img"
config "$D/a.yaml" "lun: 0, name: good, type: witness, path: good.img, size: 4M" "lun: 1, name: absent, path: $D/absent.img" \
	"lun: 2, name: small, path: $D/small.img, size: 16M" "lun: 3, name: unmounted, path: $D/none/x.img, size: 4M"
check_config "$D/a.yaml"
ok "--check: a file that is absent" says 1 "$D/absent.img does not exist"
ok "--check: a size that is not the file's" says 1 "$D/small.img has 8M only"
ok "--check: a directory that is absent" says 1 "there is no directory $D/none"
config "$D/b.yaml" "lun: 0, name: good, type: witness, path: good.img, size: 4M"
check_config "$D/b.yaml"
ok "--check: a port that is taken, as when one moves from another target" \
	says 0 "warning: portals[1].listen: ${portal}: cannot listen: Address already in use"
ok "it starts without them" start "$D/a.yaml"
hosts
ok "what is there is served" asked "" 0 $READY
ok "what is absent may come" asked 2/04/01 1 $READY
ok "a wrong size is for the administrator" asked 2/04/03 2 $READY
ok "a disk that was never served has no capacity" asked 2/04/03 2 $CAPACITY
ok "no file is made where a file system is not mounted" asked 2/04/01 3 $READY
ok "a reset of what is not there is answered" told "reset 0" reset 0 3
ok "state: absent" soon state absent absent
ok "state: unfit" soon state small unfit
ok "the log says why" logs 'name=small .*has 8388608 bytes, fewer than its size'
ok "the portal that is taken, too" logs "name=other .*Address already in use.*tried again"
truncate -s 6M "$D/absent.img"
truncate -s 16M "$D/small.img"
mkdir "$D/none"
ok "a file that comes is served" soon state absent ready
ok "with a unit attention about its capacity" asked 6/2a/09 1 $READY
ok "and one about its identity, which it did not have before" asked 6/3f/03 1 $READY
ok "and its capacity" asked 00002fff00000200 1 $CAPACITY
ok "a file that is mended is served" soon state small ready
ok "a file is made when its directory comes" soon state unmounted ready
kill $holder
wait $holder 2> /dev/null
holder=
ok "a port that gets free is listened on" logs 'name=other .*it listens now'
ok "by the daemon" listens "${ports[1]}"
hosts_stop
ok "it ends" finish TERM

# ---- a disk that was served and is gone ----------------------------------------------------------
rm "$D/none/x.img"
ok "it starts without a disk it had" start "$D/a.yaml"
ok "which is not replaced by an empty one" [ ! -e "$D/none/x.img" ]
ok "state: absent, again" soon state unmounted absent
ok "and says so" logs 'name=unmounted .*served before'
hosts second
ok "hosts get its last capacity" asked 00001fff00000200 3 $CAPACITY
ok "although it is not ready" asked 2/04/01 3 $READY
hosts_stop
ok "it ends again" finish TERM
sed 's/lun: 1,/lun: 5,/; s/lun: 3,/lun: 1,/' "$D/a.yaml" > "$D/b.yaml"
ok "it starts with that disk under the number of another one" start "$D/b.yaml"
ok "state: absent, under that number" soon state unmounted absent
hosts third
ok "hosts do not get the other's capacity" asked 2/04/01 1 $CAPACITY
hosts_stop
ok "it ends with that number" finish TERM
sed 's/name: unmounted,/& online: off,/' "$D/a.yaml" > "$D/b.yaml"
ok "it starts with that disk offline" start "$D/b.yaml"
ok "state: offline" soon state unmounted offline
hosts fourth
ok "hosts get no capacity of an offline disk" asked 2/04/03 3 $CAPACITY
hosts_stop
ok "it ends with the offline disk" finish TERM
mkdir "$D/none/x.img"	# unlike for an absent file, the answers do not change after a minute
shown=$(echo "$D"/state/shown-*-3)
mv "$shown" "$D/shown"
ln -s "${shown##*/}" "$shown"	# leads to itself
ok "it starts although the last capacity cannot be read" start "$D/a.yaml"
ok "state: unfit, without a capacity" soon state unmounted unfit
hosts fifth
ok "hosts get no capacity meanwhile" asked 2/04/03 3 $CAPACITY
mv "$D/shown" "$shown"
ok "they get it once it can be read" soon asked 00001fff00000200 3 $CAPACITY
hosts_stop
ok "it ends with the unfit disk" finish TERM
rmdir "$D/none/x.img"
kept=$(grep -l unmounted "$D"/state/lu-*.state)
mv "$kept" "$D/kept"
ln -s "${kept##*/}" "$kept"	# leads to itself, as unreadable as a bad block
ok "it starts without the disk and what it knew of it" start "$D/a.yaml"
ok "state: absent, still" soon state unmounted absent
ok "and no empty disk is made" [ ! -e "$D/none/x.img" ]
ok "it ends without both" finish TERM
mv "$D/kept" "$kept"
portal="192.0.2.77:${ports[1]}"
config "$D/a.yaml" "lun: 0, name: good, type: witness, path: good.img, size: 4M"
check_config "$D/a.yaml"
ok "--check: an address that no interface has is a warning" says 0 "warning: portals[1].listen: ${portal}: cannot listen: Cannot assign requested address"
ok "it starts without an address" start "$D/a.yaml"
ok "and says that no interface has it" logs 'name=other .*no interface has this address'
ok "it ends without it" finish TERM
portal="127.0.0.1:${ports[1]}"

# ---- a lock that is another's --------------------------------------------------------------------
config "$D/a.yaml" "lun: 0, name: good, type: witness, path: good.img, size: 4M" "lun: 1, name: absent, path: $D/absent.img"
flock "$D/absent.img" sh -c 'echo $$ > "$0"; echo held; exec sleep 600' "$D/held.pid" > "$D/held" &
holder=$!
soon grep -qs held "$D/held"
check_config "$D/a.yaml"
ok "--check: a file that is locked is a warning" says 0 "warning: targets[0].luns[1].path: $D/absent.img is locked by process"
began=$SECONDS
ok "it starts beside a lock that is another's" start "$D/a.yaml"
hosts new # one that returns would first be told that its LUNs have changed
ok "hosts are told to try again" asked_to_wait 1
ok "state: waiting_for_lock" soon state absent waiting_for_lock
kill "$(cat "$D/held.pid")"
wait $holder 2> /dev/null
holder=
ok "it is served when the lock is free" soon state absent ready
ok "hosts are told" asked 6/2a/09 1 $READY
ok "and served" asked "" 1 $READY
hosts_stop
ok "it ends with it" finish TERM

# ---- file systems that are full, or do not answer ------------------------------------------------
media() { mkdir -p "$D/m" && truncate -s 64M "$D/fs.img" && mkfs.ext4 -q "$D/fs.img" && mount -o loop "$D/fs.img" "$D/m"; }
if [ -n "${START_UNSHARED:-}" ] && have mkfs.ext4 && have fsfreeze && have_loop_devices; then
	set_up media
	free() { stat -f -c %f "$D/m"; }
	truncate -s 500M "$D/m/holes.img"
	dd if=/dev/urandom of="$D/m/holes.img" bs=1M count=1 seek=100 conv=notrunc status=none
	fallocate -n -o 200M -l 1M "$D/m/holes.img"
	sync -f "$D/m"
	before=$(free) sum=$(cksum < "$D/m/holes.img")
	config "$D/b.yaml" "lun: 0, name: good, type: witness, path: good.img, size: 4M" \
		"lun: 1, name: large, type: witness, path: $D/m/large.img, size: 500M" \
		"lun: 2, name: holes, type: witness, path: $D/m/holes.img"
	check_config "$D/b.yaml"
	ok "--check: a witness larger than what is free" says 1 "all of $D/m/large.img is to be allocated, which takes 500M"
	ok "--check: a file with holes, too" says 1 "all of $D/m/holes.img"
	ok "it starts with witnesses that do not fit" start "$D/b.yaml"
	ok "state: unfit, as there is no space" soon state large unfit
	ok "the log says that there is no space" logs 'name=large .*No space left on device'
	ok "a file with holes, neither" logs 'name=holes .*No space left on device'
	ok "it ends with them" finish TERM
	sync -f "$D/m"
	ok "nothing of the file system was taken" [ "$(free)" = "$before" ]
	ok "nor of the file" [ "$(cksum < "$D/m/holes.img")" = "$sum" ]

	config "$D/c.yaml" "lun: 0, name: vast, path: $D/m/vast.img, size: 100T"
	check_config "$D/c.yaml"
	ok "--check: more than the file system holds in one file" says 1 "size: 100T, which is more than the file system of $D/m can hold"
	config "$D/c.yaml" "lun: 0, name: thin, path: $D/m/thin.img, size: 1T"
	check_config "$D/c.yaml"
	ok "--check: thin and larger than what is free is good" [ $rc = 0 ]
	ok "--check leaves nothing behind" [ "$(free)" = "$before" ]

	device=$(findmnt -n -o SOURCE "$D/m")
	mkdir "$D/ram"
	truncate -s 8M "$D/large.img"
	if mount -t ramfs none "$D/ram" 2> "$err" && large=$(losetup -b 4096 -f --show "$D/large.img" 2> "$err"); then
		config "$D/b.yaml" "lun: 0, name: mounted, path: $device" "lun: 1, name: large, path: $large" \
			"lun: 2, name: cached, direct: on, path: $D/ram/new.img, size: 4M"
		check_config "$D/b.yaml"
		ok "--check: a device that is mounted" says 1 "$device is in use: mounted"
		ok "--check: a device with large blocks" says 1 "$large needs blocks of 4096 bytes"
		ok "--check: a new file where there is no direct I/O" says 1 "the file system of $D/ram/new.img does not support direct I/O"
		config "$D/b.yaml" "lun: 0, name: large, path: $large, block_size: 4096" \
			"lun: 1, name: cached, direct: on, path: $D/ram/new.img, size: 4M"
		ok "it starts with a device" start "$D/b.yaml"
		ok "which is served" soon state large ready
		ok "a new file without direct I/O is not" soon state cached unfit
		ok "and is not left behind, empty" soon [ ! -e "$D/ram/new.img" ]
		config "$D/b.yaml" "lun: 0, name: large, path: $large, block_size: 4096"
		check_config "$D/b.yaml"
		ok "--check: a device that the daemon has itself" [ $rc = 0 ]
		ok "it ends with the device" finish TERM
	else
		skip "--check of devices: $(head -n 1 "$err")"
	fi

	rm "$D/m/holes.img"
	truncate -s 8M "$D/m/hung.img"
	freeze
	many=()
	for i in {0..29}; do many+=("lun: $i, name: new$i, path: $D/m/new$i.img, size: 4M"); done
	config "$D/c.yaml" "${many[@]}"
	check_config "$D/c.yaml"
	ok "--check: a file system that does not answer" says 1 "the file system of $D/m/new29.img does not answer"
	config "$D/c.yaml" "lun: 0, name: hung, type: witness, path: $D/m/hung.img" "lun: 1, name: good, type: witness, path: good.img, size: 4M" \
		"lun: 2, name: data, path: data.img, size: 4M"
	began=$SECONDS
	"$B/holdfastd" --config "$D/c.yaml" 2> "$D/log" &
	daemon=$!
	ok "others are served beside a file system that does not answer" soon state good ready
	soon listens "${ports[0]}"
	hosts
	ok "hosts learn that this LUN is another disk than before" asked 6/3f/0e 1 $READY
	ok "and use it" asked "" 1 $READY
	ok "the other LUN says that their LUNs have changed" asked 6/3f/0e 0 $READY
	ok "who are told to wait for the other" asked_to_wait 0
	ok "all others are served" soon state data ready
	ok "state: the disk does not answer" soon state hung no_answer
	hf status --check
	ok "status --check: that is critical" [ "$rc" = 2 ]
	ok "and which disk it is" grep -q "^HOLDFAST CRITICAL: hung: it cannot be opened .*: $D/m/hung.img, or .*, does not answer" "$out"
	ok "it is said" logs 'name=hung .*does not answer'
	ok "it still hangs" state hung no_answer
	thaw
	ok "it is served when the file system answers" soon state hung ready
	hosts_stop
	ok "it ends after all" finish TERM

	freeze
	sed -i "s#^state_dir: .*#state_dir: $D/m/state#" "$D/c.yaml"
	check_config "$D/c.yaml"
	ok "--check: a state_dir that does not answer" says 1 "state_dir: the file system of $D/m/state does not answer"
	"$B/holdfastd" --config "$D/c.yaml" 2> "$D/log" &
	daemon=$!
	ok "a state_dir that does not answer keeps nobody from asking" soon state good no_answer
	ok "which is told" logs "name=good .*the file system of $D/m/state, does not answer"
	thaw
	ok "all are served when it does" soon state good ready
	ok "and it ends" finish TERM
else
	skip "full and frozen file systems: not root, or no mkfs.ext4, fsfreeze, loop devices"
fi
ok "nothing was found" clean_log
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
