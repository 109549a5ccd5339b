#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every abbreviation of a long option that worked in a release still means the same option. No
# command here reaches a daemon or a target: each ends with a usage error.
#
#	tests/daemon/options.sh [BUILD]
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/local_lib.sh"

# answers TEXT PROGRAM ARGUMENT...: whether it ends with this usage error.
answers() {
	local text words
	read -ra words <<< "$2"
	text=$("$B/${words[0]}" "${words[@]:1}" "${@:3}" 2>&1 < /dev/null)
	[[ $? = 2 && $text = *"$1"* ]]
}

# keeps PROGRAM OPTION...: tries each prefix that only one of the program's options had so far.
# A missing or surplus value stops the program at once, and the message names the option.
keeps() {
	local program=$1 option other name prefix surplus complaint n
	shift
	known[$program]+=" $*"
	: > "$err"
	for option; do
		name=${option%=}
		surplus='' complaint="'--$name' requires"
		[[ $option = *= ]] || surplus='=x' complaint="'--$name' doesn't allow"
		[ "$name" != json ] || complaint="--json: 'x'" # it has got an optional value
		for ((n = 1; n <= ${#name}; n++)); do
			prefix=${name:0:n}
			for other in ${known[$program]}; do
				[[ $other = "$option" || $other != "$prefix"* ]] || continue 2
			done
			answers "$complaint" "$program" "--$prefix$surplus" ||
				echo "--$prefix is not --$name" >> "$err"
		done
	done
	[ ! -s "$err" ]
}

export LC_ALL=C
declare -A known
while IFS=: read -r version program line; do
	read -ra options <<< "$line"
	ok "$program $version" keeps "$program" "${options[@]}"
done < <(grep -v '^#' tests/daemon/released_options.txt)
ok "the list has all programs" test ${#known[@]} = 5
ok "an abbreviation after arguments and other options" \
	answers "--older-than: 'x'" holdfast -s "$D/none" pr prune -fn disk --o x
ok "a value is no abbreviation" answers "--last: '--o'" holdfast -s "$D/none" pr history --l --o
ok "a prefix that was never unique does not become --force" answers ambiguous holdfast --fo
result
