#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What an administrator sees when something is missing, and how to repair it. These are the failures in the manual
# that no other test covers: a missing disk and portal, a disk's file that is deleted, replaced or cut, and lost
# reservations.
#
#	tests/daemon/trouble.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"
asks() { hf --json "${@:2}"; json "$1"; }	# FILTER COMMAND...
shows_now() { hf "${@:2}"; shows "$1"; }	# PATTERN COMMAND...
# checked STATUS PATTERN [--json]: what a monitoring system gets
checked() { hf status --check "${@:3}"; [ "$rc" = "$1" ] && grep -qE -- "$2" "$out"; }
need python3 jq

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
reactors: 2
portals:
  - {name: net, listen: "127.0.0.1:${ports[0]}", group: 1}
  - {name: taken, listen: "127.0.0.1:${ports[1]}", group: 2}
targets:
  - name: $IQN:t
    luns:
      - {lun: 0, name: disk, path: $D/disk.img, size: 16M}
      - {lun: 1, name: gone, path: $D/gone.img}
END
python3 -c "
import socket, time
s = socket.create_server(('127.0.0.1', ${ports[1]})); print('there', flush=True); time.sleep(600)" > "$D/other" &
other=$!
soon grep -qs there "$D/other"

# ---- a disk and a portal that are not there ------------------------------------------------------
sed '/name: net,/d' "$D/a.yaml" > "$D/taken.yaml"
ok "it starts without any portal" start "$D/taken.yaml"
ok "that is critical" soon shows_now '^CRITICAL: taken does not listen: .*in use' portal list
ok "also as a problem" asks '[.problems[] | select(.kind == "portal_down").level] == ["critical"]' status
finish TERM
ok "it starts" start "$D/a.yaml"
ok "one of two portals is a warning" soon shows_now '^WARNING: taken does not listen' portal list
ok "status: a portal" soon shows_now "taken 127.0.0.1:${ports[1]}, group 2, NOT LISTENING: .*in use" status
ok "status: how many LUNs are absent" soon shows_now '^LUNs +2: 1 ready, 1 absent$' status
ok "status: what happened" shows " CRITICAL: The file or device of gone is missing. Hosts cannot use this disk.$"
ok "what is missing" shows "detail: $D/gone.img does not exist"
ok "what to do" shows "advice: Mount its file system"
ok "lun list says it, too" shows_now "^  detail: $D/gone.img" lun list
ok "with its level" shows "^CRITICAL: The file or device of gone"
ok "for programs" asks '.troubles == [.troubles[] | select(.name == "gone" and .state == "absent" and .why != null)] and
	.luns.absent == 1 and [.portals[].listening] == [true, false]' status
ok "for monitoring systems" checked 2 '^HOLDFAST CRITICAL: gone: its file .*; and 1 more \| luns=2 sessions=0;;;0;[0-9]+ commands=0$'
ok "each problem has a line" grep -qE '^WARNING: portal taken does not listen: .*in use' "$out"
ok "with JSON, too" checked 2 '"severity": *"critical"' --json
hf pr clear --force gone
ok "a change of its reservations is refused with it" says 1 "$D/gone.img"
kill $other
wait $other 2> /dev/null
truncate -s 16M "$D/gone.img"
ok "all is well when both are there" soon asks '.troubles == [] and all(.portals[]; .listening)' status
ok "and nothing is warned of" soon shows_now '^LUNs +2$' status
ok "a monitoring system is told so" checked 0 '^HOLDFAST OK: 2 LUNs are served \|'

# ---- an image of another format in place of a disk -----------------------------------------------
finish TERM
ok "a daemon that does not answer" checked 2 '^HOLDFAST CRITICAL: holdfastd does not answer$'
cp "$D/a.yaml" "$D/image.yaml"
echo "      - {lun: 2, name: image, path: $D/a.vhdx, readonly: on}
      - {lun: 3, name: meant, path: $D/b.vhdx, format: raw}" >> "$D/image.yaml"
truncate -s 16M "$D/a.vhdx" "$D/b.vhdx"
for f in a b; do printf vhdxfile | dd of="$D/$f.vhdx" conv=notrunc status=none; done
ok "it starts with an image" start "$D/image.yaml"
ok "status warns" soon asks '[.troubles[] | .name + " " + .state] == ["image image"]' status
ok "and says what to do" shows_now "unchanged: holdfast lun set image format=raw" status
ok "the log names the format" logs 'event=lun_image lun=image .*VHDX.*qemu-img convert'
dd if=/dev/zero of="$D/a.vhdx" bs=512 count=1 conv=notrunc status=none
finish TERM
ok "it starts after hosts have made a disk of it" start "$D/image.yaml"
ok "then all is well" soon asks '.troubles == []' status
finish TERM
ok "it starts without it" start "$D/a.yaml"

# ---- the file of a disk is changed under the daemon ----------------------------------------------
state() { asks ".luns[0].state == \"$2\"" lun list "$1"; }
truncate -s 8M "$D/gone.img"
ok "a file that is cut" soon state gone shrunk
ok "is logged" logs 'event=lun_shrunk lun=gone'
hf lun recover gone
ok "lun recover fails while it is too small" says 1 "LUN gone: its file or device is smaller"
truncate -s 16M "$D/gone.img"
ok "as large as it was, it goes on after lun recover" shows_now '\(gone\) is ready$' lun recover gone
mv "$D/gone.img" "$D/kept.img"
ok "a file that is moved away" soon state gone moved
truncate -s 16M "$D/gone.img"
ok "and replaced" soon state gone replaced
mv "$D/kept.img" "$D/gone.img"
ok "and back" soon state gone ready
sum=$(sha256sum < "$D/gone.img")
rm "$D/gone.img"
ok "a file that is deleted" soon state gone deleted
ok "is warned of" shows_now 'CRITICAL: The file of gone was deleted' status
ok "with what to do" shows 'advice: Do not stop the daemon'
saved() { # runs the command from the log
	logs 'event=lun_deleted lun=gone .*save="cp ' &&
		bash -c "$(sed -n 's/.*event=lun_deleted lun=gone .*save="\([^"]*\) NEWFILE".*/\1/p' "$D/log" | tail -n 1) $D/saved.img" &&
		[ "$(sha256sum < "$D/saved.img")" = "$sum" ]
}
ok "its data is saved as the log says" saved
truncate -s 16M "$D/gone.img"	# for the next start

# ---- a file system fills up -----------------------------------------------------------------------
# fill MEGABYTES: so much of its 40 MB is taken by another file
fill() { dd if=/dev/zero of="$D/full/other" bs=1M count="$1" conv=notrunc 2> /dev/null; }
thin() { asks ".luns[] | select(.name == \"$1\") | .state == \"$2\"" lun list; }
mkdir "$D/full"
if mount -t tmpfs -o size=40M tmpfs "$D/full" 2> /dev/null; then
	ok "it ends" finish TERM
	{
		cat "$D/a.yaml"
		echo "      - {lun: 2, name: thin, path: $D/full/thin.img, size: 100M}"
		echo "      - {lun: 3, name: waits, path: $D/full/waits.img, size: 100M, on_full: pause}"
		echo "      - {lun: 4, name: whole, path: $D/full/whole.img, size: 1M, preallocate: on}"
	} > "$D/b.yaml"
	fill 20
	ok "it starts with thin disks" start "$D/b.yaml"
	hosts_start
	ok "a session" told "open 1" open $IQN:t $IQN:n1 1
	ok "enough space is no trouble" thin thin ready
	ok "a host hears nothing" told "" ask 0 2 000000000000
	fill 34
	ok "little space" soon thin thin nearly_full
	ok "is shown" shows_now '^WARNING: The file system of thin is nearly full' lun list
	ok "is no more than a warning" checked 1 '^HOLDFAST WARNING: [a-z]+: its file system is nearly full'
	ok "is logged" logs 'event=lun_space lun=thin .*free='
	warned() { tell ask 0 2 000000000000 && [ "$answer" = 6/38/07 ]; }
	ok "the host is warned" soon warned
	ok "once" told "" ask 0 2 000000000000
	ok "a disk that has all its blocks is none of them" thin whole ready
	ok "no copy is left to free space later" soon copy_is_current
	fill 100
	ok "and again when no space is left" soon warned
	ok "without space a write is an error" told "status 02" write 0 2 512
	ok "which is logged" logs 'event=lun_full lun=thin .*do="free space'
	ok "and shown" thin thin full
	ok "the next write fails, too" told "status 02" write 0 2 512
	ok "a host of another disk there is warned, too" soon told 6/38/07 ask 0 3 000000000000
	# A second warning may still come.
	write_3() { tell write 0 3 512 && [ "$answer" != "status 02" ]; }
	soon write_3
	ok "with on_full: pause the host waits" [ "$answer" = "status 08" ]
	tell isid 0
	ok "a session of libiscsi" told "open 2" login $IQN:t $IQN:n2
	ok "has no unit attention" soon told "" ask 1 3 000000000000
	ok "gets the error, because QEMU pauses for that" told "status 02" write 1 3 512
	ok "each time" told "status 02" write 1 3 512
	rm "$D/full/other"
	ok "until there is space" told "status 00" write 0 3 512
	ok "all is well again" soon thin thin ready
	ok "for both" soon thin waits ready
	hosts_stop
	ok "it ends" finish TERM
	ok "only the first failed write was logged" [ "$(grep -c 'event=lun_full lun=thin ' "$D/log")" = 1 ]
	ok "it starts again" start "$D/a.yaml"
else
	skip "a full file system: no tmpfs can be mounted"
fi

# ---- state_dir is lost ---------------------------------------------------------------------------
# The mark on the disk is updated in the background, at the latest when the daemon stops.
hosts_start
ok "a session" told "open 1" open $IQN:t $IQN:n1 1
tell ready 0 0 # it is told if the thin disks are gone
ok "registers" told "status 00" register 0 0 0x1234
ok "reserves" told "status 00" reserve 0 0 0x1234 5
hf lun adopt disk
ok "what belongs together needs no adopting" says 1 "belong together"
hosts_stop
ok "it ends" finish TERM
mv "$D/state" "$D/lost"
ok "it starts with an empty state_dir" start "$D/a.yaml"
ok "the disk is kept back" soon asks '.luns[0].state == "lost_state" and .luns[0].known == false' pr show disk
ok "its reservations are not said to be none" shows_now 'not known: ' pr show disk
ok "the way on is shown" shows_now 'detail: .*holdfast lun adopt disk' status
ok "lun adopt" shows_now '\(disk\) is ready$' lun adopt disk
ok "it is in the log" logs 'event=admin cmd="lun adopt".* name=disk uid='
ok "without reservations" asks '.luns[0] | .type == 0 and .registrants == []' pr show disk

# ---- state_dir changes under a daemon ------------------------------------------------------------
hosts_start
ok "a session" told "open 1" open $IQN:t $IQN:n1 1
mv "$D/state" "$D/hidden"
mkdir "$D/state"
ok "another directory has its name: status says so" soon asks '.state_dir.state == "hidden"' status
ok "registers" told "status 00" register 0 0 0x1234
ok "reserves" told "status 00" reserve 0 0 0x1234 5
hf status
save=$(sed -n 's/.*to copy them: //p' "$out")
ok "and how to keep the reservations" [ -n "$save" ]
ok "for a monitoring system that is critical" checked 2 '^HOLDFAST CRITICAL: .*another directory has its name'
ok "that works" eval "$save"
hosts_stop
finish TERM
ok "it starts with the new directory" start "$D/a.yaml"
ok "the reservation is there" soon asks '.luns[0].type == 5' pr show disk
rm "$D"/state/lu-*.state
ok "its file is deleted: status says so" soon asks '.state_dir.state == "deleted"' status
ok "it ends cleanly" finish TERM
ok "nothing was found" clean_log
result
