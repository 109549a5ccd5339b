# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Completion of holdfast(8) for bash. "holdfast complete" knows the commands, and asks the daemon
# for names.

_holdfast() {
	local line=${COMP_LINE:0:COMP_POINT} words word offers kept

	# COMP_WORDS is also split at the colon of an IQN, at "@" and at "=".
	IFS=$' \t\n' read -ra words <<< "$line"
	[[ $line != *[[:blank:]] ]] || words+=('')
	word=${words[-1]}

	COMPREPLY=()
	offers=$("${words[0]/#\~\//$HOME/}" complete "${words[@]:1}" 2> /dev/null)
	if [[ $? = 3 || ${words[-2]} = [\<\>] || $word = [\<\>]* ]]; then
		compopt -o default
		return
	fi
	[[ $offers ]] || return 0
	mapfile -t COMPREPLY <<< "$offers"
	[[ ${COMPREPLY[0]} != *= ]] || compopt -o nospace

	# Readline replaces only what follows the last such character, and an "@" itself.
	kept=$word
	while [[ $kept && $COMP_WORDBREAKS != *"${kept: -1}"* ]]; do
		kept=${kept%?}
	done
	COMPREPLY=("${COMPREPLY[@]#"${kept%@}"}")
}
complete -F _holdfast holdfast
