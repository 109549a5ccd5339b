# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The part of run.sh that tests that hosts see one disk through both gateways. It needs gateways that have just started.
# How many LUNs the first one has taken depends on who was first.
told_metrics() {
	curl -sS "http://127.0.0.1:${ports[0]}/metrics" 2> "$err" | grep -E '^holdfast_(gateway|unserved|luns_taken|let_go|takeover)' |
		sed 's/^\(holdfast_luns_taken_total\) [0-3]$/\1 3/' > "$out"
	grep -v '^#' tests/daemon/gateway.metrics | diff - "$out" > "$err"
}
ok "the metrics are those for which alerts and dashboard are made" soon told_metrics

# ---- what hosts see --------------------------------------------------------------------------------
sessions 1 2
for lun in 0 1 2; do
	calm $lun
	ok "LUN $lun has one identity" identity $lun
	ok "one serial number" same $lun 12018010000000
	ok "one size" same $lun 9e10000000000000000000001000
	[[ $answer == 000000000001ffff00000200* ]] || ok "which is 64 MiB" false
	ok "and the same port groups" same $lun a30a00000000000010000000
	[[ $answer =~ ^00000018.(0|.).*$ ]] || ok "two of them" false
	# Asymmetric access state: 0 is active/optimized, 2 is standby.
	o=$(owner "$(cut -d' ' -f$((lun + 1)) <<< "data fought kept")") s=$((3 - o))
	ok "that of the owner is active/optimized" [ "${answer:8 + 24 * (o - 1) + 1:1}" = 0 ]
	ok "the other one is standby" [ "${answer:8 + 24 * (s - 1) + 1:1}" = 2 ]
	ok "reads work over the owner" told "$(printf '%01024d' 0)" ask $((o - 1)) $lun 28000000000000000100
	ok "and nowhere else" told 2/04/0b ask $((s - 1)) $lun 28000000000000000100
	ok "nor do writes" told "status 02" write $((s - 1)) $lun 512
done

# ---- reservations over all gateways ----------------------------------------------------------------
calm 2
ok "h1 registers over gateway 1" told "status 00" register 0 2 0x11
ok "and over gateway 2" told "status 00" register 1 2 0x11
ok "h2 does, too" told "status 00" register 2 2 0x22
ok "over both" told "status 00" register 3 2 0x22
ok "all gateways have the keys" keys 2 0x11 0x11 0x22 0x22
ok "h1 reserves over the other gateway than that of its first key" told "status 00" reserve 1 2 0x11 5
ok "READ RESERVATION is the same" same 2 5e010000000000100000
ok "and has key and type" [ "${answer:16}" = 00000000000000110000000000050000 ]
ok "READ FULL STATUS is the same" same 2 5e030000000000100000
ok "h2 cannot reserve" told "status 18" reserve 2 2 0x22 5
ok "over no gateway" told "status 18" reserve 3 2 0x22 5
ok "h2 preempts h1 over gateway 1" told "status 00" preempt 2 2 0x22 0x11
ok "h1 learns it on gateway 1, once" attention 6/2a/05 0 2
ok "and on gateway 2, once" attention 6/2a/05 1 2
ok "h2 learns nothing" none 3 2
ok "only h2's keys are left" keys 2 0x22 0x22
o=$(owner kept)
ok "h1 cannot write any more" told "status 18" write $((o - 1)) 2 512
ok "h2 can" told "status 00" write $((o + 1)) 2 512
ok "h2 clears over gateway 2" told "status 00" clear 3 2 0x22
ok "its session on gateway 1 learns it, once" attention 6/2a/03 2 2
ok "no key is left" keys 2
ok "and h1 can write" told "status 00" write $((o - 1)) 2 512

# ---- mode pages and resets over a standby path -----------------------------------------------------
# SWP, in byte 4 of the control page, protects the disk.
s=$((2 - o))
calm 2
ok "the mode pages are the same" same 2 1a080a00ff00
page=${answer:8}
ok "a standby path changes one" told "status 00" modes_now $s 2 "${page:0:8}08${page:10}"
ok "h2 learns it on gateway 1, once" attention 6/2a/01 2 2
ok "and on gateway 2, once" attention 6/2a/01 3 2
ok "all gateways have it" same 2 1a080a00ff00
ok "it is the new one" [ "${answer:16:2}" = 08 ]
ok "the owner obeys it" told "status 02" write $((o - 1)) 2 512
ok "it is changed back" told "status 00" modes_now $s 2 "$page"
calm 2
ok "a standby path resets the LUN" told "reset 0" reset $s 2
for n in 0 1 2 3; do ok "session $n learns it, once" attention 6/29/03 $n 2; done
ok "the LUN moves to the other gateway" goes kept "$o" $((3 - o))
# Twice perhaps: that the old owner has left, and that the new one serves it.
for n in 0 1 2 3; do ok "session $n learns that the port groups have changed" told 6/2a/06 ask $n 2 000000000000; done
reads() { say "$1" 2 28000000000000000100 && [ "$answer" = "$2" ]; }
ok "reads work over the new owner" soon reads $((2 - o)) "$(printf '%01024d' 0)"
ok "and not over the old one" reads $((o - 1)) 2/04/0b
# RESERVE(6) belongs to a path, which cannot be used after a move.
calm 2
ok "h1 reserves with RESERVE(6)" told "status 00" reserve6 $((2 - o)) 2
ok "which keeps h2 out" told "status 18" write $((4 - o)) 2 512
ok "the LUN moves back" goes kept $((3 - o)) "$o"
ok "h1 learns on that path that it has lost the reservation" soon told 6/29/07 ask $((2 - o)) 2 000000000000
calm 2
ok "and h2 can write" told "status 00" write $((o + 1)) 2 512
hosts_end
report "commands that got BUSY while nothing failed" $((100 * repeated / sent)) % 10
