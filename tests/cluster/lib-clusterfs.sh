# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by scenarios with cluster file systems.
#
#	node GUEST COMMANDS	like guest, guest_says and guest_start, but the commands can also use
#	node_says, node_start	the functions in guest-clusterfs.sh
#	nodes GUESTS COMMANDS	runs them on all these guests at the same time
#	load_start ROUND NODES [MS]	starts writers on each node and waits until each has some
#				acknowledged writes to the shared file. MS: see stamps
#	load_stop WHAT AIM NODES	stops them, checks that each has written, and reports the longest pause

cp "$HF_DIR/guest-clusterfs.sh" "$HF_RUN/share/"
declare -A HF_LOAD=()

node() { guest "$1" ". /hf/guest-clusterfs.sh; $2"; }
node_says() { guest_says "$1" ". /hf/guest-clusterfs.sh; $2"; }
node_start() { guest_start "$1" ". /hf/guest-clusterfs.sh; $2"; }

nodes() { guests "$1" ". /hf/guest-clusterfs.sh; $2"; }

load_start() {
	local n
	HF_LOAD_ROUND=$1
	for n in $2; do
		node_start "$n" "stamps $1 ${3:-}"
		HF_LOAD[$n]=${HF_BACK[$n]}
	done
	for n in $2; do
		hf_wait hf_acked "$1-$n-direct" && hf_wait hf_acked "$1-$n-cached" ||
			fail "$n cannot write the shared file"
	done
}

# hf_acked TRACK [N]: whether its first lane has more than N (8) acknowledgements (stamp.h). At least every ninth is for a flush.
hf_acked() {
	[ "$(od -An -tu8 -j24 -N8 "$HF_RUN/share/$1.track")" -gt "${2:-8}" ]
}

load_stop() {
	local n kind said line pause=0
	for n in $3; do
		for kind in direct cached own; do
			hf_wait hf_acked "$HF_LOAD_ROUND-$n-$kind" 17 || fail "$n: the writer '$kind' does not go on"
		done
	done
	for n in $3; do
		node "$n" stamps_stop
	done
	for n in $3; do
		HF_BACK[$n]=${HF_LOAD[$n]}
		said=$(guest_wait "$n")
		while read -r line; do
			[[ $line =~ ^[0-9]+\ writes\ and\ ([0-9]+)\ flushes.*\ ([0-9]+)\ ms$ ]]
			[ "${BASH_REMATCH[1]}" -gt 1 ] || fail "$n: $line: too few writes to prove anything"
			pause=$((BASH_REMATCH[2] > pause ? BASH_REMATCH[2] : pause))
		done <<<"$said"
		say "$n: ${said//$'\n'/; }"
	done
	timed "$1, longest pause" $pause "$2"
}
