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
# The tests' mounts end with them.
private=()
! unshare --mount true 2> /dev/null || private=(unshare --mount env HF_CAN_MOUNT=1)
# The fixture shares its processes and hosts with that of the API, which needs Debian's own Python.
PYTHONPATH=tests/api:tests/daemon HF_BUILD=$1 HF_PORTS=${ports[*]} exec "${private[@]}" /usr/bin/python3 -B "tests/commands/$2.py" "${@:3}"
