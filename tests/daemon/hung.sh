#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A block device with O_DIRECT hangs, and more writes wait for it than fit into its queue. The other LUNs of the same reactor are
# still served, and no write is lost when the device continues. The device is a loop device, and the file system with its file is
# frozen meanwhile.
#
#	tests/daemon/hung.sh [BUILD]	WIRE_DRIVER: the driver of the event loops (auto)
if [ -z "${HUNG_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	HUNG_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
. "$(dirname "$0")/local_lib.sh"
bench=$B/tests/bench/hf-bench device='' other=''

leave() {
	thaw
	end_programs
	[ -z "$device" ] || losetup -d "$device"
	[ -z "$other" ] || losetup -d "$other"
	cleanup
}
trap leave EXIT

[ -n "${HUNG_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.ext4 losetup fsfreeze python3 jq "$bench"
have_loop_devices || { skip "all of it: no loop devices"; result; }

# loop IMAGE: sets dev
loop() { dev=$(losetup -f --show "$1") && losetup --direct-io=on "$dev"; }
media() {
	mkdir "$D/m" && truncate -s 200M "$D/fs.img" && mkfs.ext4 -q "$D/fs.img" && mount -o loop "$D/fs.img" "$D/m" &&
		dd if=/dev/zero of="$D/m/device.img" bs=1M count=64 status=none && loop "$D/m/device.img" && device=$dev &&
		dd if=/dev/zero of="$D/other.img" bs=1M count=32 status=none && loop "$D/other.img" && other=$dev &&
		dd if=/dev/zero of="$D/file.img" bs=1M count=32 status=none && fsfreeze -f "$D/m" && fsfreeze -u "$D/m"
}
set_up media

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
driver: ${WIRE_DRIVER:-auto}
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets:
  - name: $IQN:hung
    luns:
      - {lun: 0, name: hung, path: $device, direct: on}
      - {lun: 1, name: other, path: $other, direct: on}
      - {lun: 2, name: file, path: $D/file.img}
END
ok "it starts" start "$D/a.yaml"

# load LUN NAME COUNT OPTIONS: so many commands; fails if a status is not GOOD or an answer is wrong
load() {
	"$bench" -p "${ports[0]}" -t $IQN:hung --initiator "$IQN-$2" -l "$1" -c "$3" -T 120 "${@:4}" > "$out" 2> "$err"
	rc=$?
	shows " ios=$3 "
}
written() { hf --json lun list hung; json ".luns[0].counters.write.ios >= $1"; }
# The number of writes that hang in the device.
stands() { awk '{ exit !($2 >= 64) }' "/sys/block/${device#/dev/}/inflight"; }
kernel_threads() { grep -l '^iou-wrk' /proc/"$daemon"/task/*/comm 2> /dev/null | wc -l; }

ok "the device works" load 0 before 500 -r0 -q8 -n1
"$bench" -p "${ports[0]}" -t $IQN:hung --initiator "$IQN-hung" -r0 -q32 -n16 -w 0 -T 3600 --patience 120 > "$out.hung" 2>&1 &
storm=$!
ok "many hosts write" soon written 2000
freeze
ok "it hangs, with many writes" soon stands
ok "another device is served" load 1 other 2000 -r50 -q8 -n1
ok "a file is served" load 2 file 2000 -r50 -q8 -n1
ok "no threads wait in the kernel" [ "$(kernel_threads)" -le 16 ]
ok "it still hangs" stands
kill $storm	# the load ends once all its commands are answered
thaw
ok "all that waited has ended well" wait $storm
storm=
ok "what is written then is read" load 0 after 3000 -V -r50 -q32 -n8
ok "it ends" finish TERM
ok "nothing was found" clean_log

# The file system of a LUN with direct I/O is frozen while a host writes to it, as for an LVM snapshot.
set_up dd if=/dev/zero of="$D/m/direct.img" bs=1M count=8 conv=fsync status=none
sed -i "s|path: $device,|path: $D/m/direct.img,|" "$D/a.yaml"
rm -r "$D/state"
ok "it starts with a file there" start "$D/a.yaml"
"$bench" -p "${ports[0]}" -t "$IQN:hung" --initiator "$IQN-hung" -r0 -q1 -n1 -w 0 -T 3600 --patience 120 > "$out.hung" 2>&1 &
storm=$!
ok "a host writes" soon written 200
freeze
ok "beside a frozen file system a file is served" load 2 file 500 -r50 -q8 -n1
kill $storm
thaw
ok "the write that waited has ended well" wait $storm
storm=
ok "it ends again" finish TERM

# The file system with the journals hangs when the daemon is told to end. The stop is quick apart from that wait.
cat > "$D/b.yaml" <<END
state_dir: $D/m/state
control: $S
$LIMITS
driver: ${WIRE_DRIVER:-auto}
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets: [{name: $IQN:memory, luns: [{lun: 0, name: memory, backend: memory, size: 16M}]}]
END
ok "it starts with its state there" start "$D/b.yaml"
hosts_start
ok "a session" told "open 1" open $IQN:memory $IQN:n1 1
set_up soon copy_is_current
freeze
hosts_stop	# its logout adds a record
logs event=logout
began=$(now_ms)
kill "$daemon"
logs event=signal
sleep 2.6	# longer than closing a journal waits
thaw
wait "$daemon"
rc=$? daemon=
# It may give up after 7 s (target/stop.c).
if [ $(($(now_ms) - began)) -lt 7000 ]; then
	ok "it ends cleanly" [ $rc = 0 ]
	ok "with all its records" [ "$(grep -c 'records are not written' "$D/log")" = 0 ]
else
	ok "it ends, late" [ $rc -le 1 ]
	ok "and says so" grep -q event=stopped "$D/log"
fi
result
