# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# For benchmarks of one daemon with files on a file system in a loop device. They set $bench_name and source this file, which restarts
# them in a mount namespace and goes to the top directory. The last line is "N passed, N failed, N skipped".
set -u
if [ -z "${BENCH_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	BENCH_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
cd "$(dirname "$0")/../.." || exit 1
B=${B:-build} passed=0 failed=0
PATH=$PATH:/usr/sbin:/sbin
skip() { echo "SKIP bench $bench_name: $*"; echo "0 passed, 0 failed, 1 skipped"; exit 0; }
give_up() { echo "bench $bench_name: FAILED: $*"; tail -n 5 "$D/log"; echo "$passed passed, $((failed + 1)) failed, 0 skipped"; exit 1; }
result() { echo "$passed passed, $failed failed, 0 skipped"; exit $((failed != 0)); }
need() {
	local tool
	for tool; do command -v "$tool" > /dev/null || skip "no $tool"; done
}
need python3 jq
{ [ -n "${BENCH_UNSHARED:-}" ] && losetup -f > /dev/null 2>&1; } || skip "needs root, a mount namespace and loop devices"
# shellcheck source=/dev/null
. tests/ports.sh
# shellcheck source=/dev/null
. tests/soon.sh
# shellcheck source=/dev/null
. tests/jq.sh
ports_claim 1
port=${ports[0]} iqn=iqn.2026-11.com.example:bench D=$(mktemp -d) daemon='' loads=() mounts=()

# shellcheck disable=SC2317
leave() {
	kill "${loads[@]}" ${daemon:+"$daemon"} 2> /dev/null
	wait
	[ ${#mounts[@]} = 0 ] || umount "${mounts[@]}"
	rm -rf --one-file-system "$D"
}
trap leave EXIT
trap 'exit 1' INT TERM HUP

# mount_at NAME MOUNT_ARGUMENT...: mounts at $D/NAME until the end.
mount_at() { mkdir "$D/$1" && mount "${@:2}" "$D/$1" && mounts+=("$D/$1"); }

# file_system NAME TYPE [MKFS_OPTION...]: a new one of 64 GiB at $D/NAME.
file_system() {
	local loop status
	truncate -s 64G "$D/$1.fs" && "mkfs.$2" -q "${@:3}" "$D/$1.fs" && loop=$(losetup -f --show --direct-io=on "$D/$1.fs") || return
	mount_at "$1" "$loop"
	status=$?
	losetup -d "$loop"	# takes effect with the unmount
	return $status
}

daemon_stop() {
	[ -z "$daemon" ] || { kill "$daemon"; wait "$daemon"; }
	daemon=''
	rm -rf "$D/state" "$D/log"
}

# Starts a daemon with one reactor, and with the list of targets on standard input.
daemon_start() {
	cat > "$D/conf.yaml" <<-END
		state_dir: $D/state
		control: $D/control.sock
		reactors: 1
		portals: [{name: a, listen: "127.0.0.1:$port"}]
		targets:
		$(cat)
	END
	"$B/holdfastd" --config "$D/conf.yaml" 2> "$D/log" &
	daemon=$!
	soon grep -qs state=ready "$D/log" || give_up "the daemon does not start"
}
holdfast() { "$B/holdfast" --socket "$D/control.sock" --json "$@"; }

# show WHAT VALUE UNIT [max|min AIM]
show() {
	local verdict=
	if [ $# = 5 ] && awk -v x="$2" -v bound="$4" -v aim="$5" 'BEGIN { exit !(bound == "max" ? x <= aim : x >= aim) }'; then
		passed=$((passed + 1)) verdict="aim: $4 $5"
	elif [ $# = 5 ]; then
		failed=$((failed + 1)) verdict="aim: $4 $5  MISSED"
	fi
	printf '%-62s %10.2f %-8s %s\n' "$1" "$2" "$3" "$verdict"
}
calc() { jq -n "$1"; }
median() { jq -s "map($1) | sort | .[length / 2 | floor]" "$D/$2"; }	# FILTER FILE
most() { jq -s "map($1) | max" "$D/$2"; }
now() { echo "${EPOCHREALTIME/,/.}"; }
uncache() { dd if="$1" iflag=nocache count=0 status=none; }
