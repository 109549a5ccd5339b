#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What hosts can observe of a LUN stays over a handover. upgrade_media.sh has the cases that need root.
#
#	tests/daemon/upgrade_luns.sh [BUILD]
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=tests/daemon/upgrade_disks_lib.sh
. "$(dirname "$0")/upgrade_disks_lib.sh"
CACHING=1a080800ff00
is_unreserved() { hf --json pr show "$1" && json '.reserve6 == null'; }
descriptors() { find /proc/"$daemon"/fd -lname "$D/*.img" -o -lname '*.state' -o -lname '*.writers' -o -lname '*holdfast-memory*' | wc -l; }

# ---- reservations, mode pages, failures, and the lock --------------------------------------------
serve "
      - {lun: 0, name: pr, path: $D/pr.img, size: 1M, pr_retain: standard}
      - {lun: 1, name: old, path: $D/old.img, size: 1M}
      - {lun: 2, name: failed, path: $D/failed.img, size: 1M, filters: \"fault:op=flush,while=$D/noflush\"}
      - {lun: 3, name: memory, backend: memory, size: 16G}
      - {lun: 4, name: none, backend: \"null\", size: 1M}
      - {lun: 5, name: off, path: $D/pr.img.off, size: 1M, online: off}"
set_up ready 0 1 2 3 4
tell register 0 0 0xa
tell reserve 0 0 0xa 1
tell modes_now 0 0 $CACHE_OFF
tell reserve6 0 1
tell reserve6 0 4
touch "$D/noflush"
tell sync 0 2
rm "$D/noflush"
set_up soon state_is failed failed
tell fill 0 3 0 512 1
tell fill 0 3 33554431 512 2
tell fill 0 3 4160 65536 3
set_up ready 0
tell ask 0 0 $READ_KEYS
keys=$answer
tell ask 0 0 $CACHING
caching=$answer
tell ask 0 3 9e120000000000001040000000400000
extents=$answer
set_up covet "$D/pr.img"
for round in first second; do
	ok "the $round upgrade" upgrade
	ok "no unit attention" told "" ask 1 0 $TUR
	ok "the keys and their generation" told "$keys" ask 1 0 $READ_KEYS
	ok "the reservation, without APTPL" conflicts write 1 0 512
	ok "current mode pages" told "$caching" ask 1 0 $CACHING
	ok "RESERVE(6)" conflicts write 1 1 512
	ok "its holder writes" good write 0 1 512
	ok "RESERVE(6) of a LUN that is opened anew" conflicts write 1 4 512
	ok "a failed LUN" told "status 02" write 0 2 512
	ok "a LUN that is offline" state_is off offline
	ok "data in memory: the first block" reads 1 3 0 01
	ok "the last one" reads 1 3 33554431 02
	ok "one in between" reads 1 3 4287 03
	ok "a hole" reads 1 3 4288 00
	ok "the extents" told "$extents" ask 0 3 9e120000000000001040000000400000
	set_up soon writers_saved
	[ $round = second ] || count=$(descriptors)
done
ok "no descriptor is left over" [ "$(descriptors)" = "$count" ]
ok "no other process gets the disk" never_taken
covet_end
tell fill 0 3 8192 512 4
ok "a third upgrade" upgrade
ok "data that was written to inherited memory" reads 1 3 8192 04
timeout 120 qemu-io -d unmap -f raw "iscsi://127.0.0.1:${ports[0]}/$IQN:t/3" -c "discard 4M 32k" > "$out" 2>&1
tell fill 0 3 8193 512 5
ok "a discard clears it" reads 1 3 8192 00
hf lun recover failed
ok "the failed LUN can be recovered" good write 0 2 512
tell drop 0
ok "RESERVE(6) ends with its session" soon good write 1 1 512
ok "a change after the handover" good register 1 0 0xb
end_daemon KILL
ok "a start after it" start "$D/a.yaml"
hf --json pr show pr
ok "has that change" grep -q 0x000000000000000b "$out"
ok "and the recovery" state_is failed ready
finish TERM

# ---- unflushed writes ----------------------------------------------------------------------------
power_fails() {
	end_daemon KILL
	HOLDFAST_BOOT_ID=$1 set_up start "$D/a.yaml"
	log_in
	set_up ready 0
}
writers() { cat "$D"/state/*.writers | cksum; }
writers_changed() { [ "$(writers)" != "$1" ]; }
serve "      - {lun: 0, name: cached, path: $D/cached.img, size: 1M, filters: \"fault:op=flush,while=$D/noflush\"}"
set_up ready 0
tell write 0 0 512
touch "$D/noflush"
ok "an upgrade with unflushed writes" upgrade
ok "neither it nor the next write of that host flushes" good write 0 0 512
rm "$D/noflush"
ok "another host begins to write" good write 1 0 512
ok "an upgrade with both" upgrade
power_fails second
ok "an upgrade while lost writes are to be reported" upgrade
ok "the status says so" state_is cached lost_writes
ok "the first host is told" told "status 02" sync 0 0
ok "an upgrade before it has acknowledged that" upgrade
ok "it is told once" good sync 0 0
ok "the second host is told" told "status 02" sync 1 0
ok "once" good sync 1 0
ok "then all is well" soon state_is cached ready
tell write 0 0 512
ok "an upgrade between a write and its flush" upgrade
before=$(writers)
tell sync 0 0
ok "the flush removes the host's name" soon writers_changed "$before"
ok "and after one more upgrade" upgrade
power_fails third
ok "no loss is reported" good sync 0 0
end_daemon

serve "      - {lun: 0, name: unnamed, path: $D/unnamed.img, size: 1M}"
set_up ready 0
obstacle=$(echo "$D"/state/*.state) obstacle=${obstacle%.state}.writers.new
set_up mkdir "$obstacle"
tell write 0 0 512
set_up logs event=writers_unsaved
rmdir "$obstacle"
ok "an upgrade when a host's name could not be stored" upgrade
ok "its next write" good write 0 0 512
ok "stores it" soon grep -qsF "$IQN:a" "${obstacle%.new}"
end_daemon

# A write may reach the cache after the flush that removes the inherited names has begun.
# A killed daemon leaves a name. Its successors repeat that flush as long as it ends with EAGAIN.
flushes() { grep -c 'event=fault lun=held' "$D/log"; }
flushed_since() { [ "$(flushes)" -gt "$1" ]; }
serve "      - {lun: 0, name: held, path: $D/held.img, size: 1M, filters: \"fault:op=flush,err=EAGAIN,while=$D/hold\"}"
set_up ready 0
touch "$D/hold"
set_up soon good write 0 0 512
end_daemon KILL
set_up start "$D/a.yaml"
log_in
set_up ready 0
set_up soon good write 0 0 512
ok "an upgrade" upgrade
ok "after which the daemon flushes" soon flushed_since "$(flushes)"
ok "a write meanwhile has a flush of its own" told "status 08" write 0 0 512
rm "$D/hold"
end_daemon

# ---- a failure that could not be stored, and the mark of the disk --------------------------------
serve "      - {lun: 0, name: marked, path: $D/marked.img, size: 1M, filters: \"fault:op=flush,while=$D/noflush\"}"
set_up ready 0
tell register 0 0 0xa
touch "$D/noflush"
set_up prlimit --pid "$daemon" --fsize=1:
tell sync 0 0
set_up soon state_is marked failed
set_up prlimit --pid "$daemon" --fsize=unlimited:
rm "$D/noflush"
ok "a failure that is only in memory stays" eval 'upgrade && state_is marked failed'
hf lun recover marked
cp "$D"/state/*.state "$D/older"
tell register 1 0 0xb
end_daemon
cp "$D/older" "$D"/state/*.state
set_up start "$D/a.yaml"
ok "a copy of the state that lacks a change after the handover is refused" state_is marked strange_state
finish TERM

# ---- the debt of rate limits ---------------------------------------------------------------------
# 30 writes spend the burst, and 12 more take 1.2 s less the last one and some slack.
writes() { for ((i = 0; i < $2; i++)); do good write "$1" 512 || return; done; }
serve "
      - {lun: 0, name: limited, backend: \"null\", size: 1M, iops: 10, burst: 3}
      - {lun: 1, name: free, backend: \"null\", size: 1M}" \
	"hosts: [{name: b, initiators: [\"$IQN:b\"], iops: 10, burst: 3}]"
set_up ready 0 1
for path in "0 0" "1 1"; do
	began=${EPOCHREALTIME/./}
	set_up writes "$path" 30
	ok "an upgrade with a debt" upgrade
	ok "the next writes of session and LUN $path" writes "$path" 12
	ok "wait for the limit" [ $((${EPOCHREALTIME/./} - began)) -ge 1000000 ]
done
end_daemon

# ---- edits of the configuration, and files that were changed -------------------------------------
# The previous release may hand over with edits that this one refuses.
export UPGRADE_UNCHECKED=1
# shellcheck disable=SC2034 # cli_lib.sh reads it
holdfastd=$B/tests/daemon/holdfastd-steps
serve "
      - {lun: 0, name: grows, path: $D/grows.img, size: 1M}
      - {lun: 1, name: prealloc, path: $D/prealloc.img, size: 1M}
      - {lun: 2, name: removed, path: $D/removed.img, size: 1M}
      - {lun: 3, name: deleted, path: $D/deleted.img, size: 1M}
      - {lun: 4, name: cut, path: $D/cut.img, size: 1M}
      - {lun: 5, name: writable, path: $D/cached.img.2, readonly: on}
      - {lun: 6, name: moved, path: $D/here.img, size: 1M}$(truncate -s 1M "$D/cached.img.2")"
set_up ready 0 1 2 3 4 5 6
tell fill 0 3 0 512 5
tell fill 0 6 0 512 6
rm "$D/deleted.img"
truncate -s 512K "$D/cut.img"
set_up soon state_is cut shrunk
truncate -s 1M "$D/cut.img" "$D/there.img"
edit '/name: grows/s/size: 1M/size: 2M/; /name: prealloc/s/}/, preallocate: on}/; /name: removed/d; s/readonly: on/readonly: off/; s/here.img/there.img/'
set_up covet "$D/prealloc.img"
ok "an upgrade with edits" upgrade --force
attention() { tell ask 0 "$1" $TUR; [ "$answer" = "$2" ]; }
ok "a larger size is announced" soon attention 0 6/2a/09
ok "and applies" soon told 00000fff00000200 ask 0 0 $CAPACITY
ok "other options apply" [ "$(stat -c %b "$D/prealloc.img")" -ge 2048 ]
ok "without releasing the lock" never_taken
covet_end
ok "a removed LUN's disk is free" flock -n "$D/removed.img" true
set_up ready 3 4 5 6
ok "a deleted file is still served" reads 0 3 0 05
ok "with its warning" soon state_is deleted deleted
ok "a file that was cut stays out of service" state_is cut shrunk
ok "a read-only LUN becomes writable" good write 0 5 512
ok "another path is another file" reads 0 6 0 00
ok "and the former one is free" flock -n "$D/here.img" true
end_daemon

serve "
      - {lun: 0, name: both, path: $D/both.img, size: 1M}
      - {lun: 1, name: enlarged, path: $D/enlarged.img, size: 1M}
      - {lun: 2, name: through, path: $D/through.img, size: 1M}
      - {lun: 3, name: serial, path: $D/serial.img, size: 1M}
      - {lun: 4, name: plain, path: $D/plain.img, size: 1M}
      - {lun: 5, name: left, path: $D/left.img, size: 1M}
      - {lun: 6, name: right, path: $D/right.img, size: 1M}
      - {lun: 7, name: offline, path: $D/offline.img, size: 1M}
      - {lun: 8, name: uuid, path: $D/uuid.img, size: 1M}"
set_up ready 0 1 2 3 4 5 6
tell write 0 2 512
tell reserve6 0 3
tell reserve6 0 4
tell register 0 5 0xa
set_up upgrade	# so that the writer's name is stored
before=$(writers)
truncate -s 2M "$D/enlarged.img"
edit '/name: \(both\|enlarged\)/s/size: 1M/size: 2M, preallocate: on/; /name: through/s/}/, write_cache: off}/
	/name: serial/s/}/, serial: other}/; /name: plain/s/}/, reserve6: off}/
	/name: left/s/left.img/right.img/; /name: right/s/right.img/left.img/
	/name: offline/s/}/, online: off}/; /name: uuid/s/}/, uuid: 11111111-2222-4333-8444-555555555555}/'
ok "an upgrade with more edits" upgrade --force
ok "a larger size applies together with other options" soon told 00000fff00000200 ask 0 0 $CAPACITY
ok "also if the file has it already" soon told 00000fff00000200 ask 0 1 $CAPACITY
ok "a write cache that is turned off is flushed" soon writers_changed "$before"
ok "RESERVE(6) ends if its holder sees another disk" soon is_unreserved serial
ok "or cannot release it any more" soon good write 1 4 512
ok "exchanged disks do not get each other's state" eval 'soon state_is left strange_state && soon state_is right strange_state'
ok "nor does a disk get its state under another UUID" soon state_is uuid strange_state
ok "the disk of a LUN that goes offline is free" flock -n "$D/offline.img" true
end_daemon

unset holdfastd
serve "      - {lun: 0, name: lossy, path: $D/lossy.img, size: 1M, filters: volatile}"
hf upgrade
ok "a cache in the daemon's memory prevents an upgrade" says 5 "LUN lossy cannot be handed over: the filter volatile"
end_daemon

# ---- a plugin ------------------------------------------------------------------------------------
plugin() { pgrep -f "holdfast-tcmu vm\$" -P "$daemon"; }
# It is no child of a daemon that has continued in a new process.
is_only_plugin() { grep -qs holdfast-tcmu "/proc/$1/cmdline" && ! plugin | grep -vx "$1"; }
qemu-img create -q -f qcow2 -F raw -b "$D/there.img" "$D/vm.qcow2"
serve "      - {lun: 0, name: vm, backend: tcmu, handler: qcow, config: $D/vm.qcow2}"
set_up ready 0
tell fill 0 0 0 512 7
pid=$(plugin)
set_up covet "$D/vm.qcow2"
ok "an upgrade with a plugin" upgrade
ok "its process goes on" is_only_plugin "$pid"
ok "with its data" reads 0 0 0 07
ok "and its lock" never_taken
covet_end
hf --json lun show vm
ok "its backing file is known" grep -q "$D/there.img" "$out"
kill -9 "$pid"
ok "it is started again after a crash" logs event=lun_again
ok "and has the data" soon reads 0 0 0 07
edit 's/handler: qcow/&, readonly: on/'
ok "an upgrade with other options" upgrade --force
set_up ready 0
ok "they apply" told "status 02" write 0 0 512
ok "to the same data" reads 0 0 0 07
end_daemon
ok "the image is sound" qemu-img check -q "$D/vm.qcow2"
result
