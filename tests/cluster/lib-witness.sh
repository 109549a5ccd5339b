# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by lib.sh. Checks what `holdfast witness` prints about a LUN (type: witness). LUN is a number
# or TARGET/LUN. In TEXT a node is only its letter, T stands for a time, and S for a duration.
#
#	story_is LUN TEXT		checks the output of `witness explain`
#	story_becomes LUN TEXT	waits until the output is TEXT
#	show_is LUN TEXT		checks the output of `witness show`, with single blanks and without
#					the name at its beginning. Ignores the warning about latency
#	log_tells LUN TEXT		checks that `witness log` has these lines in this order. Other lines
#					may stand between them. Counts such as "(3 times)" are left out
#
# With tgtd they check nothing.

hf_witness_mask() {
	sed -E "s/${HF_IQN%:*}:([a-z]+)/\\1/g
		s/20[0-9]{2}-[0-9]{2}-[0-9]{2} [0-9:]{8}( UTC|Z)/T/g
		s/\\b([0-9]+ (ms|s|min|days)|[0-9]+ h [0-9]+ min|some time|([0-9]+d )?[0-9]{2}:[0-9]{2}:[0-9]{2})\\b/S/g
		s/defended [0-9]+ times?/defended N times/
		s/ISID [0-9a-f]{12}/ISID I/"
}

# hf_witness_says COMMAND LUN
hf_witness_says() {
	local lun=$2
	[[ $lun = */* ]] || lun=${HF_IQN##*:}/$lun
	holdfast witness "$1" "$(iqn "$lun")" | hf_witness_mask
}

# hf_same WHAT GOT WANT
hf_same() {
	[ "$2" = "$3" ] || fail "$1 is:"$'\n'"$2"$'\n'"expected:"$'\n'"$3"
}

story_is() {
	[ "$HF_TARGET" = holdfast ] || return 0
	hf_same "the story of $1" "$(hf_witness_says explain "$1" | sed '1d; s/^  //')" "$2"
}

story_becomes() {
	hf_becomes story_is "$@"
}

show_is() {
	[ "$HF_TARGET" = holdfast ] || return 0
	hf_same "witness show $1" \
		"$(hf_witness_says show "$1" | sed -E '/WARNING: latency is/d; 1s/^.*\): //; s/^ +//; s/ +$//' | tr -s ' ')" "$2"
}

log_tells() {
	local got line want
	[ "$HF_TARGET" = holdfast ] || return 0
	got=$(hf_witness_says log "$1" | sed -E 's/^T [^:]*: //; s/ \([0-9]+ times\)$//')
	exec 8<<<"$got"
	while read -r want; do
		while :; do
			read -r line <&8 ||
				fail "the log of $1 has no such line (after the previous ones)"$'\n'"$want"$'\n'"but:"$'\n'"$got"
			[ "$line" != "$want" ] || break
		done
	done <<<"$2"
	exec 8<&-
}
