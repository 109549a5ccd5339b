#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs tests/commands/windows.py with PowerShell 7: that in PATH, or conda-forge's, which is kept in $HF_CACHE (default ~/.cache/holdfast).
#
#	run.sh BUILD [CLASS[.TEST]...]
set -u
cd "$(dirname "$0")/../.." || exit 1
prefix=${HF_CACHE:-$HOME/.cache/holdfast}/powershell

if ! command -v pwsh > /dev/null; then
	mkdir -p "${prefix%/*}"
	exec 9> "$prefix.lock"
	flock 9
	if [ ! -e "$prefix/installed" ]; then
		if ! command -v micromamba > /dev/null; then
			echo "SKIP: PowerShell 7 is missing: put pwsh into PATH, or micromamba, with which this test installs it"
			echo "0 passed, 0 failed, 1 skipped"
			exit
		fi
		rm -rf "$prefix"
		micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge powershell && touch "$prefix/installed" || exit 1
	fi
	exec 9>&-
	PATH=$PATH:$prefix/bin
fi
# The job has the machine's network only for that download.
isolated=()
! unshare --net true 2> /dev/null || isolated=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
exec "${isolated[@]}" tests/commands/run.sh "$1" windows "${@:2}"
