# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The stages of the daemon's stop have fixed time-outs (target/stop.c). If the machine or a disk stands still meanwhile, the daemon
# rightly ends with status 1. A test tells that from a stop that hangs by watching for the standstill itself.

# await_end PID [STATES]: waits until the process has ended; its threads may still hang in the kernel. Sets stop_ms to the time that
# took, and stalled_ms to the part in which this shell did not run or a thread was in one of the STATES (default: stopped, or waiting
# for a disk). Fails after two minutes.
await_end() {
	local began=${EPOCHREALTIME/[.,]/} before now state
	now=$began stop_ms=0 stalled_ms=0
	while read -r _ _ state _ 2> /dev/null < "/proc/$1/stat" && [ "$state" != Z ]; do
		[ "$stop_ms" -lt 120000 ] || return 1
		sleep 0.03
		state=
		[ "$stop_ms" -lt 200 ] || ! grep -qs ") [${2:-TD}] " "/proc/$1"/task/*/stat || state=stalled
		before=$now now=${EPOCHREALTIME/[.,]/}
		[ -z "$state" ] && [ $((now - before)) -lt 500000 ] || stalled_ms=$((stalled_ms + (now - before) / 1000))
		stop_ms=$(((now - began) / 1000))
	done
}

# Whether await_end saw a standstill of a second, which is the shortest of those time-outs.
stalled() { [ "$stalled_ms" -ge 1000 ]; }

# stopped_well STATUS LOG: after await_end, the daemon's exit status is 0, or it gave up during a standstill and said so in the file LOG.
stopped_well() {
	[ "$1" != 0 ] || return 0
	[ "$1" = 1 ] && stalled && { [ ! -e "$2" ] || grep -qE 'event=stopped .*(unfinished=[1-9]|something hangs)' "$2"; }
}
