#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The system allows the daemon no further threads (systemd's TasksMax=). Commands that need one end with BUSY or wait, no disk fails,
# and the next start finds everything in order.
#
#	tests/daemon/threads.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"
need python3 jq

# The controller "pids", of version 1 or 2.
for group in /sys/fs/cgroup/pids /sys/fs/cgroup; do
	group=$group/holdfast-test-$$
	mkdir "$group" 2> /dev/null && [ -e "$group/pids.max" ] && break
	rmdir "$group" 2> /dev/null
	group=
done
[ -n "$group" ] || { skip "all of it: no control group that limits threads"; result; }
leave() {
	cleanup
	soon rmdir "$group" 2> /dev/null
}
trap leave EXIT

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets:
  - name: $IQN:t
    luns:
      - {lun: 0, name: disk, path: $D/disk.img, size: 16M}
END
begins() { start "$D/a.yaml" && echo "$daemon" > "$group/cgroup.procs"; }
limit() { echo 1 > "$group/pids.max"; }	# threads that end make no room
session() {
	hosts_start
	told "open 1" open $IQN:t $IQN:n1 1
}
good_or_busy() { tell "$@" && [[ $answer = "status 00" || $answer = "status 08" ]]; }
ready() { hf --json lun list; json '.luns[0].state == "ready"'; }

# LeakSanitizer would need a thread when this daemon stops.
ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 ok "it starts" begins
ok "a session" session
limit
for i in 1 2 3 4 5; do
	ok "a write without a further thread ($i)" good_or_busy write 0 0 512
	ok "a flush without a further thread ($i)" good_or_busy sync 0 0
done
ok "the disk has not failed" soon ready
echo max > "$group/pids.max"
ok "with threads again a write is GOOD" told "status 00" write 0 0 512
limit
hosts_stop
finish TERM
echo max > "$group/pids.max"
ok "it starts again" begins
ok "the disk has not failed at the end" soon ready
ok "a session" session
ok "a flush is GOOD" told "status 00" sync 0 0
hosts_stop
ok "it ends cleanly" finish TERM
ok "nothing was found" clean_log
result
