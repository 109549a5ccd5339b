# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Measured times and rates. They depend on the machine, so no test judges them: `make bench` runs
# the tests that report them one at a time, and prints each figure beside its aim.
# tests/figure.h is the same for C.

# figure NAME VALUE UNIT max|min AIM: reports VALUE, whose aim is at most (max) or at least (min)
# AIM. Appends one line to the file $HF_FIGURES, if that is set. Never fails.
figure() {
	[ -z "${HF_FIGURES:-}" ] || printf '%s\t%s\t%s\t%s\t%s\n' "$@" >> "$HF_FIGURES" || :
}

# now_ms: prints the time in milliseconds, for differences.
now_ms() {
	echo $((${EPOCHREALTIME/[.,]/} / 1000))
}
