#compdef holdfast
# SPDX-License-Identifier: Apache-2.0
# Completion of holdfast(8) for zsh. "holdfast complete" knows the commands, and asks the daemon
# for names.

local output
local -a offers expl

output=$(${(Q)words[1]/#\~\//$HOME/} complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)
if (( $? == 3 )); then
	_files
	return
fi
offers=(${(f)output})
_description values expl argument
if [[ $offers[1] = *= ]]; then
	compadd "$expl[@]" -Q -S '' -a offers
else
	compadd "$expl[@]" -Q -a offers
fi
