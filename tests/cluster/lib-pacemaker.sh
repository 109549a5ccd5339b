# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by the Pacemaker scenarios after lib.sh. It sets up the cluster of docs/kvm-pacemaker.md with the
# commands of that guide.
#
#	cluster_serve [OPTION]...	sets up the storage server, with these further options of `holdfast init`
#	cluster_boot NODE		boots a host without cluster software running
#	cluster_storage "NODE..."	logs these hosts in as docs/kvm-multipath.md says
#	cluster_paths NODE N		waits until N paths are usable there, for all three disks together
#	cluster_install NODE...		starts corosync and Pacemaker there; the storage must be logged in.
#				cluster_changes: commands that change the configuration of corosync before
#	with_names COMMANDS		prints the commands with the block of the guide before them that sets the disks' variables
#	cluster_form FENCING		forms the cluster of a and b. FENCING: the commands that set up fencing
#	fencing_refused			checks that `off` tried to fence `on`, was refused, and runs no resource
#	mon NODE REGEX		waits until crm_mon on that node prints this
#	pacemaker_logs REGEX		waits until Pacemaker has logged this on a node since its last boot
#	vm_start			adds a resource to the group vms: a program that writes a journal on the file
#				system. Sets on (its node), off (the other node) and holder (the node that
#				reserved the witness)
#	vm_journal NODE [FROM]		checks the journal there. Sets vm_last, vm_pause (ms) and vm_nodes
#	vm_wrote NODE WHO WHAT AIM	also checks that WHO wrote it, and reports the longest pause
#	is_fenced NODE WHAT		waits until the node is fenced, and reports how long that took
#	keys_are VICTIM|-		waits until all nodes but VICTIM are registered on all disks
#	writes_again NODE		checks that the node can write to the raw disk $vm1
#	story_after_split SOFTWARE REGISTRATIONS	checks what the witness reports after `on` fenced `off`
#	watchdog NODE			checks that the fenced node notices it and resets itself
#	watchdog_spares NODE		checks that the watchdog's check does not reset the node
#	watchdog_start NODE		repeats that check in the background, as the watchdog service does
#	watchdog_stop NODE		ends that, and checks that every run has passed
#	freeze NODE, thaw NODE		stops and continues a node's processors

. "$HF_DIR/lib-server.sh"
HF_GUEST_MEMORY=${HF_GUEST_MEMORY:-384M}
cluster_luns=(quorum/0 data/0 data/1)

cluster_serve() {
	server_boot
	server_init "$* $(guide kvm-pacemaker options)" --disk
	server "$(guide first-cluster connect)"
}

cluster_boot() {
	guest_boot "$1"
	cp "$HF_DIR/guest-systemctl" "$HF_DIR/guest-vm" "$HF_DIR/guest-cib.xml" "$HF_RUN/share/"
	guest "$1" 'cp /hf/guest-systemctl /usr/bin/systemctl
		mkdir -p /usr/lib/ocf/resource.d/example
		ln -s /hf/guest-vm /usr/lib/ocf/resource.d/example/vm
		/lib/systemd/systemd-udevd --daemon
		udevadm trigger'
	guest "$1" "$(guide kvm-pacemaker install)"
	guest "$1" "$(guide kvm-pacemaker fenced)"
	# A host has no key before its cluster software starts.
	watchdog_spares "$1"
}

cluster_paths() {
	guest "$1" "ready() { [ \"\$(multipathd show paths raw format '%t %T' | grep -c '^active ready')\" = $2 ]; }
		wait_for ready || { multipathd show paths; exit 1; }"
}

cluster_storage() {
	local node
	guests "$1" "$(guide kvm-multipath pings)"
	for node in $1; do
		deliver "$node"
	done
	guests "$1" "$(with_names "$(guide kvm-multipath multipath)")
		wait_for test -b /dev/mapper/quorum -a -b /dev/mapper/images -a -b /dev/mapper/vm1"
}

cluster_install() {
	local cib=guest-cib.xml
	# A real host keeps its configuration over a reset. One that starts without it can be asked to unfence itself before it
	# knows its fence devices, and Pacemaker then gives up until its next recheck.
	[ ! -e "$HF_RUN/share/kept-cib.xml" ] || cib=kept-cib.xml
	[ -e "$HF_RUN/share/authkey" ] ||
		guest "$1" "$(guide kvm-pacemaker authkey)
			cp /etc/corosync/authkey /hf/"
	guests "$*" "cp /hf/authkey /etc/corosync/
		touch /hf/\$HF_NAME/pacemaker.log
		chmod 666 /hf/\$HF_NAME/pacemaker.log
		ln -sf /hf/\$HF_NAME/pacemaker.log /var/log/pacemaker/pacemaker.log
		$(guide kvm-pacemaker corosync)
		${cluster_changes:-}
		install -m 600 -o hacluster -g haclient /hf/$cib /var/lib/pacemaker/cib/cib.xml
		$(guide kvm-pacemaker start)"
}

with_names() {
	guide kvm-pacemaker names
	echo "$1"
}

# Pacemaker exchanges the fencing history 5 s after a node has appeared, and logs nothing then. If the DC is just relaying its own
# unfencing, the peer keeps that request as pending, and it counts as failed after the DC's next boot (fenced_history.c of 2.1.5).
# The default dc-deadtime keeps the two apart, but that of guest-cib.xml does not. The broadcast cancels the fallback after 30 s.
fencing_history_settles() {
	guest a "sleep 5; stonith_admin --history '*' --broadcast"
}

cluster_form() {
	cluster_install a b
	pacemaker_logs '-> S_IDLE'
	mon a 'Online: \[ a b \]'
	fencing_history_settles
	guest a "$1
		$(guide kvm-pacemaker order)"
	keys_are -
	say "both nodes are unfenced"
}

# To ask Pacemaker again and again would take the guests' processor time from it.
pacemaker_logs() {
	HF_NAP=0.25 hf_wait grep -qE -- "$1" "$HF_RUN"/share/[ab]/pacemaker.log || fail "Pacemaker did not log '$1'"
}

mon() {
	guest "$1" "end=\$((SECONDS + GUARD))
		until crm_mon -1 >/tmp/mon && grep -qE '$2' /tmp/mon; do
			[ \$SECONDS -lt \$end ] || { cat /tmp/mon; exit 1; }
			sleep 1
		done"
}

fencing_refused() {
	local lun=${cluster_luns[0]}
	HF_NAP=0.5 hf_wait hf_witness_tells log "$lun" "$off challenged $on: PREEMPT AND ABORT, reservation conflict" ||
		fail "$off has not tried to fence $on: $(hf_witness_says log "$lun")"
	guest "$off" 'fails mountpoint /srv/images
		fails /hf/guest-vm monitor'
}

# hf_witness_tells COMMAND LUN TEXT: whether TEXT is in the output.
hf_witness_tells() {
	hf_witness_says "$1" "$2" | grep -qF -- "$3"
}

vm_start() {
	guest a 'cibadmin --modify --allow-create --scope resources --xml-text "
		<group id=\"vms\"><primitive id=\"vm\" class=\"ocf\" provider=\"example\" type=\"vm\"><operations>
		<op id=\"vm-monitor\" name=\"monitor\" interval=\"5s\" timeout=\"20s\"/>
		</operations></primitive></group>"'
	pacemaker_logs 'Result of start operation for vm on [ab]: ok'
	guest a 'cibadmin --query >/hf/kept-cib.xml'
	on=$(guest_says a 'crm_resource --resource vm --locate | grep -o "[ab] *$"')
	on=${on% }
	off=$([ "$on" = a ] && echo b || echo a)
	holder=$(pr_show "${cluster_luns[0]}" | sed -n 's/^type 5 of //p')
}

vm_journal() {
	local said
	said=$(guest_says "$1" "/hf/guest-vm check ${2:-}")
	read -r vm_last vm_pause vm_nodes <<<"$said"
	say "journal: $vm_last lines, longest pause $vm_pause ms, written by $vm_nodes"
}

# cluster_key NODE: prints the key that fence_scsi makes with key_value=hash.
cluster_key() {
	printf '%.4s%.4s' "$(printf kvm | md5sum)" "$(printf %s "$1" | md5sum)"
}

# corosync needs 11 s (token and consensus). The node without the resource waits 15 s more, and the agent
# takes 1 or 2 s. The rest is for busy machines.
is_fenced() {
	local begin
	begin=$(now_ms)
	keys_are "$1"
	timed "$2, time until the host is fenced" $(($(now_ms) - begin)) 75000
}

vm_wrote() {
	vm_journal "$1"
	expect "who wrote the journal" "$vm_nodes" "$2"
	timed "$3, longest pause of the resource" "$vm_pause" "$4"
}

keys_are() {
	local lun
	for lun in "${cluster_luns[@]}"; do
		HF_NAP=0.5 hf_wait keys_on "$lun" "$1" || fail "reservations of $lun: $(pr_show "$lun" | xargs)"
	done
}

keys_on() {
	local node fabric want=()
	for node in a b; do
		for fabric in "${cluster_fabrics[@]}"; do
			[ "$node" = "$2" ] || want+=("$node $fabric ${cluster_keys[$node]}")
		done
	done
	[ "$(pr_show "$1" | sed 1d)" = "$(printf '%s\n' "${want[@]}")" ] && pr_show "$1" | grep -q '^type 5'
}

writes_again() {
	guest "$1" "fio --name=back --filename=$vm1 --offset=48M --size=8M --rw=randwrite --direct=1 --ioengine=libaio \
		--iodepth=4 --bsrange=4k-64k --verify=crc32c --verify_fatal=1 --minimal"
}

story_after_split() {
	if [ "$holder" = "$on" ]; then
		story_becomes "${cluster_luns[0]}" "$on took this disk at T, with RESERVE.
Nobody owned it before.
$on fenced $off at T, with PREEMPT AND ABORT: $2 removed; the owner did not change.
This looks like Pacemaker with $1 (sure)."
	else
		story_becomes "${cluster_luns[0]}" "$on took this disk from $off at T, with PREEMPT AND ABORT; $2 removed.
$off had owned it for S.
Why: $on fenced $off, which was logged in.
This looks like Pacemaker with $1 (sure)."
	fi
}

# The guests have no watchdog service. It would call the check with the argument "test".
# One run may miss the keys, because each path can have several unit attentions pending.
watchdog() {
	guest "$1" "notices() { local status=0; { $(guide kvm-pacemaker check); } || status=\$?; [ \$status = 2 ]; }
		wait_for notices"
	watchdog_start "$1"
	guest_ends "$1" 'sysrq: Resetting'
}

watchdog_spares() {
	guest "$1" '/etc/watchdog.d/fenced test'
}

watchdog_start() {
	guest "$1" 'rm -f /tmp/stop-watchdog'
	guest_start "$1" 'until [ -e /tmp/stop-watchdog ]; do /etc/watchdog.d/fenced test; sleep 1; done'
}

watchdog_stop() {
	guest "$1" 'touch /tmp/stop-watchdog'
	guest_wait "$1"
	guest_runs "$1"
}

# Stop only the guest's main process: the processes that it traces stop with it.
freeze() {
	kill -STOP "$(cut -d' ' -f1 "$HF_RUN/procs/guest-$1")"
}
thaw() {
	kill -CONT "$(cut -d' ' -f1 "$HF_RUN/procs/guest-$1")"
}
