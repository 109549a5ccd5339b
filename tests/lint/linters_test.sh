#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# linters.sh must find the faults that are planted in a small tree, and leave out exempt files. Prints what goes wrong.
set -u
linters=$(cd "$(dirname "$0")" && pwd)/linters.sh
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
cd "$dir" && git init -q . && mkdir tests || exit 1

# finds LINTER PATTERN...: its output has each pattern, and names no file with "exempt" in its name.
finds() {
	local linter=$1 out pattern
	shift
	out=$("$linters" "$linter" list 2>&1)
	for pattern; do
		grep -q -- "$pattern" <<< "$out" || echo "$linter does not find $pattern (output: ${out:-none})"
	done
	grep exempt <<< "$out"
}

printf '%s\n' exempt.c 'old.sh moved_exempt.sh' 'cleaned.c -' > list
echo 'int f(void) { int *p = 0; return *p; }' | tee exempt.c cleaned.c > new.c
echo '#define TWICE(x) x * 2' > new.h
printf '#!/bin/sh\necho "\x60date\x60"\n' | tee moved_exempt.sh old.sh > script
printf 'import os\n\n\ndef f(x):\n    return x\n' | tee tests/untyped.py > new.py
echo 'eval("1");' > new.js
printf '#!/usr/bin/perl\nopen F, "name";\n' | tee New.pm > program
git add new.c script || exit 1	# files count whether git knows them or not

finds clang-tidy-19 'new.c:.*NullDereference' 'cleaned.c:.*NullDereference' 'new.h:.*macro-parentheses'
finds shellcheck '^script:.*SC2006' '^old.sh:.*SC2006'
finds flake8 '^new.py:.*F401' '^tests/untyped.py:.*F401'
mv tests/untyped.py tests/exempt_from_mypy.py
finds mypy '^new.py:.*no-untyped-def'
rm tests/exempt_from_mypy.py
finds eslint 'new.js:.*no-eval'
finds perlcritic '^New.pm:.*TwoArgOpen' '^program:.*TwoArgOpen'
finds license '^new.c$' '^script$'
finds not-a-linter 'is not installed'
