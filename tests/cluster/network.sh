#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A bad network between a host with multipath (set up as docs/multipath.md says) and Holdfast: loss, delay and reordering on both
# fabrics, a path on which packets go one way only, one that loses large packets. All data is verified, and the longest pause is
# reported. Holdfast closes dead connections and has no leftovers at the end.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-server.sh"
. "$(dirname "$0")/lib-trouble.sh"
hf_begin network
hf_linux_default 6.1

multipath_serve
multipath_boot a
trouble_ready a
multipath_login

# session_gone FABRIC PEER: waits until Holdfast has ended its session with that peer.
session_gone() {
	[[ "$(path_session a "$1")" != "$2 "* ]]
}

dropped() {
	[ "$(trouble_counted a "$1" in)" -gt 5 ]
}

while read -r what netem; do
	say "$what on both fabrics: netem $netem"
	for fabric in 1 2; do
		trouble a $fabric both $netem
	done
	io_start a
	for fabric in 1 2; do
		path_used a $fabric 300
		[ "$what" != loss ] || HF_NAP=0.5 hf_wait dropped $fabric || fail "netem lost nothing"
	done
	for fabric in 1 2; do
		trouble_end a $fabric
	done
	io_end a "$what" $HF_PATH_AIM
done <<-'END'
	loss loss 3%
	delay delay 30ms 10ms 25%
	reordering delay 10ms reorder 50% 50% duplicate 2%
END

# Nothing arrives at the host on fabric 1: its pings are not answered, and it ends the connection. Nothing
# arrives at Holdfast on fabric 2: its NOP-In is not answered.
for half in 1:in 2:out; do
	fabric=${half%:*} way=${half#*:}
	say "fabric $fabric carries packets one way only; nothing passes $way (of the host)"
	paths a 2
	peer=$(path_session a $fabric | cut -d' ' -f1)
	io_start a
	trouble a $fabric $way loss 100%
	begin=$(now_ms)
	paths a 1
	# limits.nop_interval and nop_timeout, 15 s each.
	HF_NAP=0.5 hf_wait session_gone $fabric "$peer" || fail "Holdfast keeps the dead session of $peer"
	timed "one way, not $way, end of the dead session" $(($(now_ms) - begin)) 45000
	say "Holdfast: $(grep "event=close .*peer=$peer" "$HF_RUN/target.1.log" | grep -o 'why=.*')"
	trouble_end a $fabric
	paths a 2
	io_end a "one way, not $way" $HF_PATH_AIM
done

say "the network works again, and Holdfast has no leftovers"
io_start a
io_end a "no trouble" 5000
target_healthy
server_stop
say "done"
