#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every abbreviation of a long option that worked in a release still means the same option. No
# command here reaches a daemon or a target: each ends with a usage error or an unreadable file.
#
#	tests/daemon/options.sh [BUILD]
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/local_lib.sh"

# answer PROGRAM WORD OPTION: the output and exit status of --WORD, which stands for OPTION.
# The messages name the option that was recognized.
answer() {
	local value=''
	if [ "$1" = holdfast ]; then
		[[ $3 != *=* ]] || value="=${3#*=}"
		"$B/holdfast" "--$2$value" import lio "$D/none" 2>&1
	else
		# A missing or surplus value stops the program at once.
		[[ $3 = *=* ]] || value='=x'
		"$B/$1" "--$2$value" 2>&1
	fi
	echo "exit $?"
}

# keeps PROGRAM OPTION...: tries each prefix that only one of these options has.
keeps() {
	local program=$1 option other name prefix full n
	shift
	: > "$err"
	for option; do
		name=${option%%=*}
		full=$(answer "$program" "$name" "$option")
		[[ $full != *unrecognized* && $full != *"exit 12"[67] ]] || echo "$full" >> "$err"
		for ((n = 1; n < ${#name}; n++)); do
			prefix=${name:0:n}
			for other; do
				[[ $other = "$option" || ${other%%=*} != "$prefix"* ]] || continue 2
			done
			[ "$(answer "$program" "$prefix" "$option")" = "$full" ] ||
				echo "--$prefix is not --$name" >> "$err"
		done
	done
	[ ! -s "$err" ]
}

export LC_ALL=C
# NAME=VALUE: the option takes a value. Add a line for each release with new options.
cli=("socket=$D/none" json version help force last=1 older-than=1d dry-run holder since=1d follow)
ok "holdfast 0.1.0" keeps holdfast "${cli[@]}"
ok "holdfast 0.2.0" keeps holdfast "${cli[@]}" wide check once user=u mutual
ok "holdfastd 0.1.0" keeps holdfastd config= check version help
ok "holdfastd 0.2.0" keeps holdfastd config= check version help failover
ok "holdfast-doctor 0.1.0 and 0.2.0" keeps holdfast-doctor second-portal= allow-writes foreign-ok \
	json verbose only= list time-limit= real-time initiator= restart= version help
result
