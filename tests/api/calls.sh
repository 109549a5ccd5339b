#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The API's calls (calls.py).
#
#	calls.sh BUILD [CLASS[.TEST]...]
set -u
cd "$(dirname "$0")/../.." || exit 1
# shellcheck source=../ports.sh
. tests/ports.sh
ports_claim 2
# Debian's own Python, which has Debian's jsonschema.
HF_BUILD=$1 HF_PORTS=${ports[*]} exec /usr/bin/python3 -B tests/api/calls.py "${@:2}"
