#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Handovers with block devices, errors of write-back, a file system that fills up, and one that hangs. It needs root.
#
#	tests/daemon/upgrade_media.sh [BUILD]
if [ -z "${MEDIA_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	MEDIA_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=tests/daemon/upgrade_disks_lib.sh
. "$(dirname "$0")/upgrade_disks_lib.sh"
[ -n "${MEDIA_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need losetup mkfs.ext4 fsfreeze
have_loop_devices || { skip "all of it: no loop devices"; result; }
devices=()
release() {
	thaw
	end_programs
	[ ${#devices[@]} = 0 ] || losetup -d "${devices[@]}"
	cleanup
}
trap release EXIT
media() {
	mkdir "$D/full" "$D/m" && mount -t tmpfs -o size=4M none "$D/full" && truncate -s 64M "$D"/full/{a,b}.img "$D/fs.img" &&
		mkfs.ext4 -q "$D/fs.img" && mount -o loop "$D/fs.img" "$D/m" && head -c 1M /dev/zero > "$D/m/hung.img" &&
		truncate -s 64M "$D"/m/{late,behind}.img || return
	for file in full/a m/hung full/b m/late m/behind; do devices+=("$(losetup -f --show "$D/$file.img")") || return; done
}
set_up media

# ---- an error of write-back that no flush has reported, and a warning about space ----------------
serve "
      - {lun: 0, name: kernel, path: ${devices[0]}, direct: off}
      - {lun: 1, name: thin, path: $D/full/thin.img, size: 64M}
      - {lun: 2, name: protected, path: ${devices[2]}, direct: off}"
set_up ready 0 1 2
tell write 0 0 512
tell write 0 2 512
set_up upgrade	# so that the host's name is stored, and its writes are not flushed
set_up soon copy_is_current
cat /dev/zero > "$D/full/filler" 2> /dev/null
set_up logs 'event=lun_space lun=thin'
set_up soon told 6/38/07 ask 0 1 $TUR
# The kernel has this error for the daemon's descriptor. It would not report it to a new one.
tell write_at 0 0 8192 65536
set_up eval "! sync ${devices[0]}"
tell write_at 0 2 8192 65536
set_up eval "! sync ${devices[2]}"
edit '/name: protected/s/}$/, readonly: on}/'
exclusive() { python3 -c 'import os, sys; os.open(sys.argv[1], os.O_RDONLY | os.O_EXCL)' "$1" 2> /dev/null; }
set_up covet "${devices[0]}"
ok "an upgrade with devices" upgrade
ok "their locks stay" never_taken
covet_end
ok "and so does O_EXCL" eval "! exclusive ${devices[0]}"
ok "the warning about space stays" soon state_is thin nearly_full
ok "and hosts do not get it again" told "" ask 0 1 $TUR
rm "$D/full/filler"
ok "an error that the kernel has kept is reported" told "status 02" sync 0 0
ok "also if the LUN has become read-only" soon state_is protected failed
end_daemon KILL

# ---- I/O that does not end -----------------------------------------------------------------------
ln -s "${devices[3]}" "$D/late"
serve "
      - {lun: 0, name: hung, path: ${devices[1]}, direct: on}
      - {lun: 1, name: memory, backend: memory, size: 1M, filters: \"fault:op=write,hang,while=$D/hang\"}
      - {lun: 2, name: other, path: $D/other.img, size: 1M}
      - {lun: 3, name: late, path: $D/late, direct: off}
      - {lun: 4, name: change, path: $D/change.img, size: 1M, filters: \"fault:op=flush,hang,while=$D/hang\"}
      - {lun: 5, name: behind, path: ${devices[4]}, direct: off}"
# Half of FILE_DIRTY_FIRST starts the write-behind, for which no command waits.
write_behind() {
	for ((i = 0; i < 512; i++)); do good write_at 0 5 $((i * 128)) 65536 || return; done
	soon grep -q '[1-9][0-9]*$' "/sys/block/${devices[4]#/dev/}/inflight"
}
set_up ready 0 1 2 3 4 5
tell fill 0 1 0 512 1
tell write 0 3 512
tell write 0 5 512
set_up upgrade	# the memory is shared from now on, and that host's writes are not flushed
ok "the new program has the buffers for direct I/O" [ "$(awk '$1 == "RssAnon:" { print $2 }' "/proc/$daemon/status")" -gt 65536 ]
cat /dev/zero > "$D/m/filler" 2> /dev/null
tell reserve6 0 3
tell register 1 0 0xb
tell reserve6 1 2
old=$daemon
touch "$D/hang"
freeze
set_up write_behind
tell write_at 0 3 8192 65536
tell modes_now 0 3 $CACHE_OFF "&"	# its flush hangs, and then fails in the old program
tell modes_now 0 4 $CACHE_OFF "&"
tell fill 0 0 0 512 2 "&"
tell fill 0 1 0 512 2 "&"
tell ask 0 0 $TUR	# so the writes have arrived
ok "an upgrade beside a frozen file system" upgrade
ok "gives a new process" [ "$daemon" != "$old" ]
ok "a LUN with a change under way is not handed over" logs 'event=lun_unfinished lun=change'
ok "nor is one in a write-behind" grep -q 'event=lun_unfinished lun=behind' "$D/log"
ok "another disk is served" good write 1 2 512
ok "the hung one waits for its lock" soon state_is hung waiting_for_lock
tell preempt 1 0 0xb 0xb
ok "so no fence is completed" [ "$answer" != "status 00" ]
rm "$D/hang" "$D/late"	# the next program cannot open that disk until its flush has failed
ok "another upgrade meanwhile" upgrade
ok "memory has its data, without the write that hung" reads 1 1 0 01
thaw
wait "$old" 2> /dev/null
ln -s "${devices[3]}" "$D/late"
ok "the disk is served when its I/O has ended" soon state_is hung ready
set_up soon told "" ask 1 0 $TUR
ok "after that write" reads 1 0 0 02
tell ask 1 0 $READ_KEYS
ok "with its registration" [ "${answer: -16}" = 000000000000000b ]
ok "a flush that has failed in the old program is reported" soon state_is late failed
ok "and so is a write-behind" soon state_is behind failed
opened_once() { [ "$(find "/proc/$daemon/fd" -lname "$1" | wc -l)" = 1 ]; }
ok "the descriptor that got the error is closed" soon opened_once "${devices[3]}"
rm "$D/m/filler"
hf lun recover late
ok "a RESERVE(6) has ended with its session, although a change hung" soon good write 1 3 512
hosts_stop
kill "$daemon"
await_end "$daemon" 2> /dev/null
daemon=
ok "nothing was found" clean_log
result
