#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# jq 1.6 takes ten times as long to start as later versions, and the tests start it many thousand times. If the machine has 1.6 and
# micromamba, this installs conda-forge's jq into $HF_CACHE, where check.py finds it. The tests work with either.
set -eu
cache=${HF_CACHE:-$HOME/.cache/holdfast}

[ "$(jq --version)" = jq-1.6 ] && command -v micromamba > /dev/null || exit 0
mkdir -p "$cache/bin"
exec 9> "$cache/jq.lock"
flock 9
[ ! -x "$cache/bin/jq" ] || exit 0
rm -rf "$cache/jq"
if micromamba create --yes --quiet --prefix "$cache/jq" --channel conda-forge jq=1.7; then
	ln -sf ../jq/bin/jq "$cache/bin/jq"
else
	echo "jq 1.7 could not be installed. The tests use 1.6, and take longer."
fi
