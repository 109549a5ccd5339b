# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# ports_claim N: N free ports of 127.0.0.1 in ports[]. Each belongs to one test at a time, also of other build directories:
# a lock says so, which tests/daemon/daemon.c takes as well and which goes with the shell. Ends the test when there are not enough.
ports=()
ports_claim() {
	local p fd
	for p in {14000..14999}; do
		{ exec {fd}> "/tmp/.holdfast-test-port-$p"; } 2> /dev/null || continue # another user's file
		if flock -n "$fd" && ! (exec 3<> "/dev/tcp/127.0.0.1/$p") 2> /dev/null; then
			ports+=("$p")
			[ ${#ports[@]} = "$1" ] && return
		else
			exec {fd}>&-
		fi
	done
	echo "no free ports"
	echo "0 passed, 1 failed, 0 skipped"
	exit 1
}
