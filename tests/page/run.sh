#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web page for administrators in headless Chromium, against a real daemon. Its pictures stay in BUILD/page. The last line counts the
# results.
#
#	tests/page/run.sh [BUILD]
set -u
cd "$(dirname "$0")/../.." || exit 1
B=${1:-build}
if ! command -v chromium > /dev/null; then
	echo "SKIP: all of it: no chromium (make prepare-full)"
	echo "0 passed, 0 failed, 1 skipped"
	exit 0
fi
. tests/ports.sh
ports_claim 3
exec python3 tests/page/test_page.py "$B" "${ports[@]}"
