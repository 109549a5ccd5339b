#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs one file of command tests (command.py).
#
#	run.sh BUILD FILE [CLASS[.TEST]...]		FILE: without ".py"
set -u
cd "$(dirname "$0")/../.." || exit 1
# shellcheck source=../ports.sh
. tests/ports.sh
ports_claim 2
build=$1
# The tests' mounts end with them.
private=()
! unshare --mount true 2> /dev/null || private=(unshare --mount env HF_CAN_MOUNT=1)
# Some tests run the programs as another user, who may not be able to enter the home directory that has the source tree.
if [ ${#private[@]} != 0 ] && ! setpriv --reuid nobody test -x "$(realpath "$1")" 2> /dev/null; then
	build=$(mktemp -d) || exit
	trap 'rmdir "$build"' EXIT
	# shellcheck disable=SC2016 # the inner shell's arguments
	private+=(sh -c 'mount --bind "$1" "$2" && shift 2 && exec "$@"' sh "$1" "$build")
fi
# The fixture shares its processes and hosts with that of the API, which needs Debian's own Python.
command=(env PYTHONPATH=tests/api:tests/daemon "HF_BUILD=$build" "HF_PORTS=${ports[*]}" "${private[@]}" /usr/bin/python3 -B
	"tests/commands/$2.py" "${@:3}")
[ "$build" != "$1" ] || exec "${command[@]}"
"${command[@]}"
