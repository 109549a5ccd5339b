#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The server loses its power, but its hosts do not. A host that had written data and not flushed it gets an error at its next
# flush, once. Nobody gets one after a clean stop, after kill -9 of the daemon, or when everything was flushed. Disk and state
# directory are on an ext4 on a loop device. The content of the loop's file at the moment of the power cut is what survives.
#
#	tests/daemon/powercut.sh [BUILD]	WIRE_DRIVER: the driver of the event loops (auto)
if [ -z "${CUT_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	CUT_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
. "$(dirname "$0")/local_lib.sh"

[ -n "${CUT_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.ext4 python3
have_loop_devices || { skip "all of it: no loop devices"; result; }
media() {
	mkdir "$D/m" && truncate -s 64M "$D/fs0" && mkfs.ext4 -q "$D/fs0" && mount -o loop "$D/fs0" "$D/m" &&
		truncate -s 8M "$D/m/csv.img" "$D/m/safe.img" && sync -f "$D/m"
}
set_up media
fs=0 boot=0

cat > "$D/a.yaml" <<END
state_dir: $D/m/state
control: $S
$LIMITS
driver: ${WIRE_DRIVER:-auto}
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets:
  - name: $IQN:t
    luns:
      - {lun: 0, name: csv, path: $D/m/csv.img, direct: off}
      - {lun: 1, name: safe, path: $D/m/safe.img, write_cache: off, direct: off}
      - {lun: 2, name: hangs, backend: memory, size: 1M, filters: "fault:op=read,hang"}
END

# Sessions 0 and 1 belong to host a (two paths), and session 2 to host b.
hosts() {
	local s lun
	hosts_stop
	hosts_start
	tell open "$IQN:t" "$IQN:a" 2 && tell open "$IQN:t" "$IQN:b" 1 || return
	for s in 0 1 2; do
		for lun in 0 1; do
			tell ready $s $lun || return	# gets the power-on unit attention
		done
	done
}
up() { HOLDFAST_BOOT_ID=boot-$boot start "$D/a.yaml" && hosts; }
# listed HOST N: it is stored that this host writes through its N-th path (target/state/writers.c). Status 3: it is not
listed() {
	python3 - "$IQN:$1" "$2" "$D"/m/state/lu-*.writers "boot-$boot" <<'END'
import struct
import sys

host, path, file = sys.argv[1].encode(), int(sys.argv[2]), open(sys.argv[3], "rb").read()
slot = max((file[i:i + 65536] for i in (0, 65536)), key=lambda s: struct.unpack_from(">Q", s, 8))
if not slot[24:].startswith(sys.argv[-1].encode()):
    sys.exit("the list is still that of the previous boot")
at, name = 64, b""
for _ in range(struct.unpack_from(">I", slot, 60)[0]):
    flags, isid, size = slot[at], slot[at + 8], slot[at + 9]
    name = slot[at + 10:at + 10 + size] or name
    at += 10 + size
    if flags & 1 and (name, isid) == (host, path):
        sys.exit(0)
sys.exit(3)
END
}
# The list can be read before the daemon's write has reached the disk. That write has ended when each thread was seen asleep.
asleep() { ! grep -qs ') [RD] ' "$1"; }
written() {
	local thread
	for thread in /proc/"$daemon"/task/*/stat; do soon asleep "$thread" || return; done
}
# writes S HOST N: session S writes, and that is stored. The query passes all reactors, so they know it, too. The name stays until a
# host that is listed flushes: wait until it is `forgotten` after each such flush.
writes() { good write "$1" 0 512 && soon listed "$2" "$3" 2> /dev/null && written && hf status && good write "$1" 0 512; }
forgotten() { listed a 1; [ $? = 3 ] && written; }
good() { told "status 00" "$@"; }
fails() { told "status 02" "$@"; }

cut() {
	finish KILL
	cp "$D/fs$fs" "$D/fs$((fs + 1))"
	umount "$D/m" && rm "$D/fs$fs" || return
	fs=$((fs + 1)) boot=$((boot + 1))
	mount -o loop "$D/fs$fs" "$D/m"
}

ok "it starts" up
ok "host a writes" writes 0 a 1
ok "the power fails" cut
ok "it starts again" up
ok "the log says what happened" logs "event=writes_lost lun=csv ini=$IQN:a"
ok "host b did not write, its flush is good" good sync 2 0
ok "writes go on" writes 0 a 1
ok "the flush of a fails" fails sync 0 0
ok "once" good sync 0 0
ok "its other path did not write, and it was told" good sync 1 0
ok "the log says so" logs "event=writes_lost_told lun=csv ini=$IQN:a"

ok "what was flushed is forgotten" soon forgotten
ok "both hosts write" writes 1 a 2
ok "b by its path" writes 2 b 1
ok "the power fails again" cut
ok "it starts a third time" up
ok "a flushes by the other path, and is told" fails sync 0 0
ok "the path that wrote is told" fails sync 1 0
ok "b is told" fails sync 2 0
for s in 0 1 2; do
	ok "path $s is told once" good sync $s 0
done

ok "killed, the kernel has what was written" writes 0 a 1
finish KILL
ok "it starts after a kill" up
ok "nobody is told after a kill" good sync 0 0
ok "what it found flushed is no loss later" soon forgotten

# A stop waits 4.5 s for its flushes. If the machine stands still for so long, the writer is rightly told.
after_stop() { if stalled && grep -qE 'lun=csv .*did not end|something hangs' "$D/log"; then verdict=tell; else verdict=good; fi; }
ok "a writes before the stop" writes 0 a 1
hosts_stop
ok "it stops cleanly" finish TERM
after_stop
boot=$((boot + 1))
ok "it starts after the host was booted" up
ok "nobody is told after a stop" $verdict sync 0 0

hangs() { tell ready 2 2 && tell ask 2 2 28000000000000000100 "&" && logs 'event=fault lun=hangs' && hosts_stop && finish TERM; }
ok "a writes before another stop" writes 0 a 1
hangs
ok "it stops though another disk hangs, with an error" [ "$exit_status" = 1 ]
ok "which is said" eval 'grep -q "unfinished=1$" "$D/log" || stalled'
after_stop
boot=$((boot + 1))
ok "it starts after the host was booted again" up
ok "nobody is told of another disk" $verdict sync 0 0

# Another host writes all the time. Its block is not that of a, whose write it could overtake, which gives BUSY.
steadily() {
	python3 -uc 'import sys, time
print("open", sys.argv[1], sys.argv[2], 1)
while True:
    print("write_at 0 0 8 512")
    time.sleep(0.01)' "$IQN:t" "$IQN:c" | python3 tests/daemon/nexus.py "${ports[0]}" > /dev/null
}
steadily 2> /dev/null &	# until the power fails
ok "c writes" soon listed c 1
ok "a writes and flushes" writes 0 a 1
ok "it flushes" good sync 0 0
ok "its name is taken back though c writes" soon forgotten
ok "then the power fails" cut
ok "it starts with a flushed disk" up
ok "nobody is told of what was flushed" good sync 0 0

ok "a writes once more" writes 0 a 1
ok "the power fails, and somebody looks after it" cut
ok "it starts with a loss" up
hf lun recover csv
ok "the administrator says so" shows ' is ready$'
ok "then nobody is told" good sync 0 0

ok "with the cache off" good write 0 1 512
ok "the power fails at once" cut
ok "it starts once more" up
ok "what was durable is no loss" good write 0 1 512

ok "it ends" finish TERM

# A write that is still in the disk can land after the last flush, so that flush vouches for nothing.
sed -i "s|csv.img,|csv.img, filters: \"fault:op=write,hang,while=$D/hang\",|" "$D/a.yaml"
write_hangs() { touch "$D/hang" && tell write 0 0 512 "&" && logs 'event=fault lun=csv'; }
ok "it starts with a disk that can hang" up
ok "a writes to it" writes 0 a 1
ok "its next write hangs" write_hangs
hosts_stop
finish TERM
ok "the stop fails" [ "$exit_status" = 1 ]
ok "and keeps the name of the writer" listed a 1
ok "nothing was found by a sanitizer" clean_log
result
