#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# dm-multipath over two fabrics to two portal groups, set up as docs/multipath.md says. Under I/O a path is
# added, each fabric is cut and returns, and the target is killed (kill -9) and later stopped cleanly. All
# data is verified, the longest pause is reported, and the reservation must stay. mpathpersist.sh tests
# mpathpersist itself. alua.sh tests the kernel's ALUA handler, which these guests lack.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-server.sh"
hf_begin multipath

multipath_serve
multipath_boot a
held=("type 5 of a" "a 1 a1" "a 2 a1")

say "a has two paths, removes one, and reserves the disk"
multipath_login
guest a "$(guide multipath remove)"
paths a 1
guest a "$(guide multipath reserve)"
pr_is 0 "type 5 of a" "a 1 a1"
io_start a

say "a second path is added: multipathd registers it, and a writes through it"
guest a "$(guide multipath add)"
paths a 2
pr_becomes 0 "${held[@]}"
path_used a 2 300
io_end a "a path added" $HF_PATH_AIM

say "the checks in the guide"
said=$(guest_says a "$(guide multipath check)")
for want in 'HOLDFAST,VIRTUAL-DISK' 'group id : 0x1 .*' 'group id : 0x2 .*'; do
	grep -q "$want" <<<"$said" || fail "no '$want' in: $said"
done
expect "portal groups in state active/optimized" "$(grep -c '0x00 (active/optimized)' <<<"$said")" 4
expect "recovery_tmo of the sessions" "$(guest_says a "$(guide multipath recovery)" | xargs)" "5 5"
guest a "$(guide multipath reservation)"

for fabric in 1 2; do
	say "fabric $fabric is cut and returns"
	session=$(path_session a $fabric)
	guest a 'dmesg -C; : >/hf/$HF_NAME/multipathd.log'
	io_start a
	path_cut a $fabric
	paths a 1
	pr_is 0 "${held[@]}"
	io_goes_on a
	path_mend a $fabric
	paths a 2
	io_goes_on a
	io_end a "fabric $fabric cut" $HF_PATH_AIM
	# The guide shows these messages.
	guest a 'dmesg | grep "ping timeout of 3 secs expired"
		dmesg | grep "session recovery timed out after 5 secs"
		dmesg | grep "Failing path"
		dmesg | grep "Reinstating path"
		grep "remaining active paths: 1" /hf/$HF_NAME/multipathd.log'
	[ "$(path_session a $fabric | cut -d' ' -f1)" != "${session%% *}" ] || fail "a still has its old session"
	grep -qE "event=close .*peer=${session%% *} .*why=\"(replaced by a new session|the connection broke)" \
		"$HF_RUN/target.1.log" || fail "Holdfast did not end the session that was cut"
	pr_is 0 "${held[@]}"
done

say "the target is killed under I/O, then stopped cleanly"
guest a 'dmesg -C'
io_start a
server_kill
sleep 1
server_start
paths a 2
pr_is 0 "${held[@]}"
io_goes_on a
server_stop
server_start
paths a 2
io_goes_on a
pr_is 0 "${held[@]}"
io_end a "the target killed, and stopped" $HF_PATH_AIM

say "both fabrics are cut until all paths have failed: I/O waits and does not fail"
io_start a
path_cut a 1
path_cut a 2
guest a 'wait_for paths_ready 0'
sleep 3
path_mend a 1
paths a 1
path_mend a 2
paths a 2
io_end a "both fabrics cut" 50000
pr_is 0 "${held[@]}"
guest a "$(guide multipath release)"
pr_is 0 none
server_stop
say "done"
