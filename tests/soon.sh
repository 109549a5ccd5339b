# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash

# soon COMMAND...: polls until COMMAND succeeds. It is for a condition that must become true and then stays true, not for a check that
# may fail by chance. Fails after two minutes, which is only a guard against hangs.
soon() {
	local soon_end=$((SECONDS + 120)) soon_ms=10 soon_pause
	until "$@"; do
		[[ ${SECONDS} -lt ${soon_end} ]] || return 1
		printf -v soon_pause '0.%03d' "${soon_ms}"
		sleep "${soon_pause}"
		soon_ms=$((soon_ms < 200 ? soon_ms * 3 / 2 : soon_ms))
	done
}
