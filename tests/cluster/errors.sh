#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The storage fails under a Linux host with two paths (scsi/failure.c). The program must get the error once, and the host
# must not mark a path as failed.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-server.sh"
hf_begin errors

multipath_serve
server "holdfast lun set shared 'filters=fault:op=flush,err=EOWNERDEAD,count=1,while=/run/lost|fault:op=write,while=/run/broken'"
multipath_boot a
multipath_login
write='dd if=/dev/urandom of=/dev/mapper/mpatha bs=64k count=4 conv=notrunc'

# If the host repeated the flush, the second one would be GOOD, and nobody would learn that data was lost.
say "writes were lost with the server's power: the next fsync fails, the second one succeeds"
guest a "$write,fsync status=none"
touch "$HF_RUN/run/lost"
guest a "fails $write,fsync"
guest a "$write,fsync status=none"
grep -q 'event=fault.*op=flush' "$HF_RUN/target.$HF_STARTS.log" || fail "the target got no flush"

# If dm-multipath took this for a path failure, it would repeat the I/O for ever (no_path_retry queue).
say "all writes to the disk fail: the program gets the error, and both paths stay"
touch "$HF_RUN/run/broken"
begin=$(now_ms)
guest a "fails $write oflag=direct"
timed "a write error reaches the program" $(($(now_ms) - begin)) 20000
rm "$HF_RUN/run/broken"
# Only this map: the witness's paths may have failed at its logout.
guest a "paths_ready 2
	map=\$(stat -Lc %Hr:%Lr /dev/mapper/mpatha)
	test -d /sys/dev/block/\$map/dm
	dmesg | fails grep -i \" \$map: failing path\"
	$write oflag=direct status=none"
server_stop
say "done"
