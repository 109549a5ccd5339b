# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# For scripts that have set $B to the build directory, and $out and $err to files.

# odx ARGUMENT...: runs the ODX client (odx.c). Sets rc and returns it.
odx() {
	timeout 600 "$B/tests/tools/odx" "$@" > "$out" 2> "$err"
	rc=$?
	return $rc
}
