#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sanlock's leases from two nodes, on a witness and on a data LUN at once: a program runs only while it holds the leases of both.
# Meanwhile the other node does not get the leases, even if the target is killed and started again. It gets them when the program
# ends, or when the program's node has lost its power and its lease has expired. All data written under a lease must be there, and
# the witness must report the events correctly.
. "$(dirname "$0")/lib.sh"
hf_begin sanlock

# sanlock's I/O timeout, usually 10 s. It renews leases every 2 timeouts. Other nodes treat a node as dead after 8 timeouts and 60
# s more, in which its watchdog must reset it.
io=2
disk 1 shared 64M
disk 2 leases 8M
disks_of witness
disk 0 quorum 16M type: witness
target_start
for node in a b; do
	guest_boot $node
	guest $node 'initiator_start; login 1; ln -s $(lun_dev $IQN 1) /dev/shared; ln -s $(lun_dev $IQN 2) /dev/leases
		IQN=$(iqn witness); login 1; ln -s $(lun_dev $IQN 0) /dev/quorum
		mkdir -p /run/sanlock; sanlock daemon -w 0 -U root -G root -e $HF_NAME; wait_for sanlock client status'
done

# /hf/leased COMMAND: runs the command while the node holds the leases of both disks. sanlock ends the command if the leases are
# lost. Error -11 means that the previous owner is releasing them, so try again.
cat >"$HF_RUN/share/leased" <<'END'
#!/bin/bash
said=$(mktemp)
until sanlock client command -r W:vm:/dev/quorum:1048576 -r D:vm:/dev/leases:1048576 -c "$@" >$said 2>&1; do
	grep -q 'acquire done -11' $said || { cat $said; exit 1; }
	sleep 0.2
done
cat $said
END
chmod +x "$HF_RUN/share/leased"
# refused NODE: the node does not get the leases, because another one has them (SANLK_ACQUIRE_IDLIVE, -243).
refused() {
	guest_says "$1" "! /hf/leased /bin/true" | grep -q 'acquire done -243' || fail "$1 was not refused"
}
story() {
	story_becomes witness/0 "Nobody has reserved this disk: it has no owner.
Nobody is registered.
$1
This looks like sanlock (sure)."
}
both="The sanlock heartbeat of a is running.
The sanlock heartbeat of b is running."

guest a "for l in W:quorum D:leases; do
		sanlock client init -s \${l%:*}:0:/dev/\${l#*:}:0 -o $io
		sanlock client init -r \${l%:*}:vm:/dev/\${l#*:}:1048576
	done"
for node in a:1 b:2; do
	guest_start ${node%:*} "for l in W:quorum D:leases; do
			sanlock client add_lockspace -s \${l%:*}:${node#*:}:/dev/\${l#*:}:0 -o $io
		done"
done
guest_wait a >/dev/null
guest_wait b >/dev/null

say "a writes under its leases; b is refused"
guest_start a "/hf/leased /hf/stamp-dev -t /hf/a.track run /dev/shared /tmp/ledger fua,flush 4 3600 /tmp/stop"
guest a "wait_for test -s /hf/a.track; writes_wait /dev/shared"
refused b
story "$both"
say "the target is killed and started again: no lease is lost, and b is still refused"
target_kill
target_start
story "$both"
refused b
guest a 'touch /tmp/stop'
said=$(guest_wait a | tail -n 1)
writer_paused "the target killed" "$said" 20000
guest a 'cp /tmp/ledger /hf/ledger'

say "a's program has ended: b gets the leases at once, finds a's data, and discards it"
guest b "/hf/leased /bin/sh -c '/hf/stamp-dev check /dev/shared /hf/ledger && blkdiscard /dev/shared'"

say "a writes again, and loses its power: b waits until a's lease has expired"
rm -f "$HF_RUN/share/a.track"
guest_start a "rm /tmp/stop /tmp/ledger; /hf/leased /hf/stamp-dev -t /hf/a.track run /dev/shared /tmp/ledger fua,flush 4 3600 /tmp/stop"
guest a "wait_for test -s /hf/a.track; writes_wait /dev/shared"
gone=$SECONDS
guest_kill a
guest_start b "until /hf/leased /bin/true; do sleep 1; done"
story "The sanlock heartbeat of a stopped: it was last seen at T, S ago.
a lost its last session at T.
The sanlock heartbeat of b is running."
guest_wait b >/dev/null
waited=$((SECONDS - gone))
# The lease expires a fixed time after a's last renewal, which was up to two I/O timeouts before the power loss. b tries every second.
[ $waited -ge $((6 * io + 60 - 2)) ] || fail "b waited only $waited s"
timed "takeover of a dead node's leases" $((waited * 1000)) $(((8 * io + 60 + 30) * 1000))
said=$(guest_says b "/hf/stamp-dev replay /hf/a.track /tmp/ledger
	/hf/leased /hf/stamp-dev check /dev/shared /tmp/ledger" | tail -n 1)
say "b: $said"
show_is witness/0 "nobody owns it
software: sanlock (sure)
WARNING: the heartbeat of a has stopped
INITIATOR OWNER SESSIONS KEYS GONE SINCE CHALLENGED HEARTBEAT BEATS
a no 0 0 T - sanlock no
b no 1 0 - - sanlock yes"
log_tells witness/0 "the daemon started serving it
it looks like sanlock (sure)
the daemon started serving it
the heartbeat of a (sanlock, at byte 0) is running
the heartbeat of a (sanlock, at byte 0) stopped; last seen S before
warning begins: a heartbeat has stopped
a (ISID I, group 1) lost its connection"
target_stop
say "done"
