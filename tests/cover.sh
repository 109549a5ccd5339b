#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs the jobs of the shard full with a build of `make cover`, and prints the covered branches of each folder of the product.
# BUILD/cover/files.txt has those of each file, and BUILD/cover/html the annotated source.
#
#	cover.sh BUILD [JOB...]
set -euf -o pipefail
B=$1
out=$(realpath "$B")/cover
rm -rf "$out"
mkdir -p "$out"
chmod 1777 "$out"	# some programs run as another user
status=0
jobs=("${@:2}")
# The searches for planted bugs test the tests, and their seeds are those of GCC's order of evaluation.
[[ $# -gt 1 ]] || mapfile -t jobs < <(python3 tests/check.py --shard full --list | awk '$2 !~ /^mutant\// { print $2 }')
LLVM_PROFILE_FILE=$out/%m%c.profraw python3 tests/check.py --build "$B" --shard full "${jobs[@]}" || status=$?
find "$out" -name '*.profraw' | llvm-profdata-19 merge --input-files=- --failure-mode=all -o "$out/all.profdata"
programs=("$B/holdfastd" --object="$B"/holdfast{,-api,-doctor,-tcmu} --instr-profile="$out/all.profdata" --ignore-filename-regex=^/usr/)
llvm-cov-19 show "${programs[@]}" --show-branches=count --format=html --output-dir="$out/html"
llvm-cov-19 report "${programs[@]}" | tee "$out/files.txt" | awk '
	$1 ~ /\.[ch]$/ { folder = $1; sub(/\/[^\/]*$/, "", folder); all[folder] += $(NF - 2); missed[folder] += $(NF - 1) }
	$1 == "TOTAL" { all["total"] = $(NF - 2); missed["total"] = $(NF - 1) }
	END { for (f in all) if (all[f]) printf "%-28s %5.1f %% of %5d branches\n", f, 100 - 100 * missed[f] / all[f], all[f] }' |
	sed 's/^total /~/' | LC_ALL=C sort | sed 's/^~/total /'
exit $status
