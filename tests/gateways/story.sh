# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The part of run.sh about journals: they tell one story, whichever gateway served the disk.

# witnessed N TEXT...: the witness log on gateway N has these starts, stops and changes of the owner, and no others.
witnessed() {
	admin "$1" --json witness log quorum || return 1
	jq -r '.luns[0].entries[] | select(.kind | IN("started", "stopped", "owner")).text' "$out" | sed "s/$IQN://g; s/:.*//" |
		diff <(printf '%s\n' "${@:2}") - > "$err"
}

# A host that has logged in and out on gateway N more often than the witness remembers while a disk is not open.
restless() {
	local k
	hosts_start
	tell port "${port[$1]}"
	for ((k = 0; k < 600; k++)); do
		told "open $((k + 1))" open "$T" "$IQN:restless" 1 && tell drop $k || break
	done
	hosts_end
	[ $k = 600 ]
}

story() {
	local n page quorum="- {lun: 3, name: quorum, type: witness, $image, image: quorum}"
	local tale=("gateway gw1 started serving it" "h1 owns the disk now" "gateway gw1 stopped serving it"
		"gateway gw2 started serving it" "h2 owns the disk now" "gateway gw1 started serving it")
	protected() { say "$1" 3 1a080a00ff00 && [ "${answer:16:2}" = 08 ]; }
	for n in 1 2; do
		ok "a quorum disk on gateway $n" lun_add $n 3 quorum type=witness size=64M
		ok "gateway 1 serves it" soon serves quorum 1
	done
	ok "a host comes and goes on the gateway that stands by" restless 2
	sessions 1 2
	calm 3
	for n in 0 1; do ok "h1 registers" told "status 00" register $n 3 0x11; done
	ok "and reserves over the standby path" told "status 00" reserve 1 3 0x11 5
	ok "the owner does not say that a host on another gateway is not logged in" answers 1 \
		'[.luns[0].registrants[] | [.group, .logged_in, .gateway]] == [[1, true, null], [2, null, "gw2"]]' pr show quorum
	ok "it says where to ask" prints 1 "who is logged in there: 'holdfast session list' on gw2$" pr show quorum
	ok "and does not prune that host" answers 1 '.pruned == [] and [.kept[].why] == ["gateway"]' pr prune --dry-run --holder quorum
	ok "the owner lists the reservation" prints 1 ' WE-RO  *2$' lun list quorum
	ok "the other gateway does not say that there is none" prints 2 ' ?  *?$' lun list quorum
	say 0 3 1a080a00ff00
	page=${answer:8}
	ok "h1 changes a mode page" told "status 00" modes_now 0 3 "${page:0:8}08${page:10}"

	ok "the disk moves" goes quorum 1 2
	calm 3
	ok "with its mode page" protected 1
	ok "the new owner knows who is logged in, and misses no path" soon answers 2 \
		'[.luns[0].nodes[] | [(.initiator | sub(".*:"; "")), .sessions, any(.paths[]; .lost)]] == [["h1", 1, false], ["h2", 1, false]]' \
		witness show quorum
	for n in 2 3; do ok "h2 registers" told "status 00" register $n 3 0x22; done
	ok "and preempts h1 over the standby path" told "status 00" preempt 2 3 0x22 0x11
	# No command waits for a journal.
	ok "the other gateway can read that" soon witnessed 1 "${tale[@]:0:5}"
	ok "also in the history" soon answers 1 '.luns[0].changes | length == 6' pr history quorum

	gw_end 2 KILL
	ok "the first gateway takes over" soon serves quorum 1
	ok "with the mode page" protected 2
	ok "it misses no path" soon answers 1 'all(.luns[0].nodes[].paths[]; .lost | not)' witness show quorum
	ok "and explains what happened on the dead one" soon prints 1 "h2 fenced $IQN:h1, which was logged in" witness explain quorum
	more=$quorum gw_start 2
	for n in 1 2; do
		ok "the witness log on gateway $n has each owner" soon witnessed $n "${tale[@]}"
		# Times of two clocks are rounded to milliseconds, so equal ones may differ by one.
		ok "in the order of time" answers $n '[.luns[0].entries[].time | (.[:19] + "Z" | fromdate) * 1000 + (.[20:23] | tonumber)] |
			[., sort] | transpose | all(.[0] - .[1] < 50)' witness log quorum
		ok "the history has each change once" answers $n \
			'[.luns[0].changes[] | "\(.seq) \(.action[:7]) \(.by.initiator[-2:]) \(.by.group)"] ==
			["1 REGISTE h1 1", "2 REGISTE h1 2", "3 RESERVE h1 2", "4 REGISTE h2 1", "5 REGISTE h2 2", "6 PREEMPT h2 1"]' \
			pr history quorum
	done
	hosts_end
	lun_gone quorum
}
