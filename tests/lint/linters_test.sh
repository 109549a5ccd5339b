#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# linters.sh must find the faults that are planted in a small tree, and leave out exempt files. Its cache must hide none of them.
# Prints what goes wrong.
set -u
linters=$(cd "$(dirname "$0")" && pwd)/linters.sh
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
mkdir -p "$dir/tree/tests" && cd "$dir/tree" && git init -q . || exit 1
export HF_CACHE=$dir/cache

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

printf '%s\n' exempt.c exempt.h 'old.sh moved_exempt.sh' 'cleaned.c -' > list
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

# A stand-in for the linter, which counts its runs. It fails if a file has the word in the settings.
cat > "$dir/linter" << 'END'
#!/bin/sh
[ "$1" != --version ] || exec cat ../version
echo >> ../runs
! grep -Hf ../settings "$@"
END
chmod +x "$dir/linter"
# runs COUNT FINDINGS AFTER [OPTION]: it runs so often for the files a and b, and prints this.
runs() {
	local found
	: > ../runs
	found=$(printf 'a\nb\n' | python3 "${linters%/*}/cached.py" --settings ../settings "${@:4}" -- ../linter ${argument:+"$argument"} {} 2>&1)
	[ "$(wc -l < ../runs) $found" = "$1 $2" ] || echo "the cache, $3: $(wc -l < ../runs) runs, and '$found' (expected $1, and '$2')"
}
echo 1 | tee a b > ../version
echo bad > ../settings
runs 1 '' "at first"
runs 0 '' "without a change"
echo 2 > ../version && runs 1 '' "with another version"
argument=--text runs 1 '' "with another command"
echo bad > b && runs 1 b:bad "with a fault" && runs 1 b:bad "with that fault again"
echo 1 > b && runs 0 '' "with the earlier text"
runs 1 '' "for all files together" --together
echo bad > b && runs 1 b:bad "with a fault in the second of them" --together
echo 1 | tee b > ../settings && runs 1 $'a:1\nb:1' "with other settings"

# A file that has passed is checked again when one that it uses changes.
rm ./*.[ch] ./*.sh script
echo '#include "exempt.h"
int f(void) { return 1 / N; }' > user.c
echo '#define N 1' > exempt.h
printf '#!/bin/bash\n. ./first.sh\necho "%s"\n' "\$name" > user.sh
printf '# shellcheck shell=bash\n. ./moved_exempt.sh\n' > first.sh
echo 'name=x' > moved_exempt.sh
"$linters" clang-tidy-19 list
"$linters" shellcheck list
echo '#define N 0' > exempt.h
echo 'other=x' > moved_exempt.sh
"$linters" clang-tidy-19 list | grep -q 'user.c:.*DivideZero' || echo "the cache hides the change of a header"
finds shellcheck '^user.sh:.*SC2154'
