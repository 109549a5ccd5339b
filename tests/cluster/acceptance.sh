#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/acceptance-kvm.md, block by block, on the cluster of docs/kvm-multipath.md without its group `vms`. The virtual machine is
# guest-counter.s, which guest-domain runs. It must see no error and no lost write, and boot only when the guide says so.
#
# It does not run `virsh`, the agent VirtualDomain, or the commands inside the virtual machine. For `reboot`, Holdfast stops until the
# paths have failed and starts with a new boot ID, while a loop runs the watchdog's check on both hosts. After its power cut, a host is
# set up again. Scripts stand in for systemctl and ssh. journey.sh has the real restart and reboots, but no Pacemaker.
# shellcheck source=/dev/null disable=SC2016,SC2034
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pacemaker.sh"
. "$HF_DIR/lib-kvm.sh"
command -v qemu-system-x86_64 >/dev/null || skip "no qemu-system-x86_64 (make prepare-kernels installs it)"
hf_begin acceptance
hf_linux_default 6.1
declare -A cluster_keys=([a]=a1 [b]=b1)
cluster_fabrics=(1 2)

# on NODE|server guide_shows GUIDE BLOCK: runs the block there, and checks its output. Only `status --check` may fail.
on() {
	local commands output
	commands=$(guide "$3" "$4" | sed 's/status --check$/& || :/')
	if [ "$1" = server ]; then
		output=$(server_says "cd /srv; $commands" 2>&1) || fail "$4 on the server: $output"
	else
		output=$(guest_says "$1" "$commands") || fail "$4 on $1: $output"
	fi
	"${@:2}" <<<"$output"
}

# Like hf_becomes, with fewer tries: each costs much.
soon() {
	HF_NAP=5 hf_wait hf_apart "$@" || "$@"
}

# ssh root@NODE COMMAND...: for the server. It runs the command as a job in that guest.
ssh_job() {
	local node=${1#root@} job
	cat >"$HF_RUN/share/$node/stdin"
	hf_job_start "$node" "${*:2} </hf/$node/stdin"
	job=$HF_RUN/share/$node/$(hf_job_last "$node")
	timeout "$HF_GUARD" sh -c 'until [ -s "$0" ]; do sleep 0.2; done' "$job.rc" || return
	cat "$job.out"
	return "$(<"$job.rc")"
}

host_boot() {
	cluster_boot "$1"
	guest "$1" 'cp /hf/guest-domain /usr/lib/ocf/resource.d/heartbeat/VirtualDomain'
}

owner_is() {
	local lun
	for lun in quorum/0 data/0 data/1; do
		pr_is $lun "type 5 of $1" "a 1 a1" "a 2 a1" "b 1 b1" "b 2 b1"
	done
}

reports() { od -An -v -w1 -tu1 "$HF_RUN"/share/counter/*; }
reports_reach() { [ "$(reports | wc -l)" -ge "$1" ]; }

# machine_writes BOOTS: waits for more writes, and checks all so far. The last write before a boot may not have been reported.
machine_writes() {
	HF_NAP=0.5 hf_wait reports_reach $(($(reports | wc -l) + 4)) || fail "the machine does not write: $(reports | tail | xargs)"
	expect "the machine's boots" "$(reports | awk '
		$1 == 0 { boots++; booted = 1; next }
		{ step = ($1 - last + 128) % 128 }
		$1 < 128 || (step != 1 && !(booted && step == 2)) { print "(report " $1 " after " last ")" }
		{ last = $1; booted = 0 }
		END { print boots }')" "$1"
}

say "the cluster is set up"
cluster_serve --network 10.77.2.0/24
{
	echo '#!/bin/bash'
	declare -p HF_RUN HF_IQN HF_PORTAL HF_ADDR HF_GUARD
	declare -f ssh_job hf_job_start hf_job_last
	echo 'ssh_job "$@"'
} >"$HF_RUN/run/bin/ssh"
kvm_share
mkdir "$HF_RUN/share/counter"
cp "$HF_DIR/guest-domain" "$HF_RUN/share/"
as -o "$HF_RUN/counter.o" "$HF_DIR/guest-counter.s"
objcopy -O binary -j .text "$HF_RUN/counter.o" "$HF_RUN/share/boot-sector"
host_boot a
host_boot b
cluster_storage "a b"
cluster_paths a 6
cluster_paths b 6
# The host that is unfenced first becomes the owner.
guest a 'dd if=/hf/boot-sector of=/dev/mapper/vm1 oflag=direct
	fence_mpath -o on -n a1 -d /dev/mapper/quorum,/dev/mapper/images,/dev/mapper/vm1'
cluster_form "$(guide kvm-multipath fencing_mpath)"

say "1. validation"
on server guide_shows acceptance-kvm hosts
on server guide_shows acceptance-kvm doctor
guest a 'crm_resource --wait'
guests "a b" "stonith_admin --history '*' --verbose >/tmp/history; cat /tmp/history; fails grep pending /tmp/history"
on a guide_shows acceptance-kvm cluster
on server guide_shows acceptance-kvm keys
soon on server guide_shows acceptance-kvm healthy

say "2. live migration"
guest a "$(guide acceptance-kvm resource)"
on a guide_shows acceptance-kvm start
machine_writes 1
on a guide_shows acceptance-kvm migrate
machine_writes 1
soon on server guide_shows acceptance-kvm healthy

say "3. each cable of the owner"
path_cut a 1
soon on server guide_shows acceptance-kvm cable
soon on a guide_shows acceptance-kvm paths
machine_writes 1
owner_is a
path_mend a 1
cluster_paths a 6
soon on server guide_shows acceptance-kvm healthy
path_cut a 2
soon on server guide_shows acceptance-kvm second-cable
cluster_paths a 3
machine_writes 1
owner_is a
path_mend a 2
cluster_paths a 6
soon on server guide_shows acceptance-kvm healthy
owner_is a

say "4. the owner loses its power"
guest b 'cibadmin --query >/hf/kept-cib.xml'
guest_kill a
keys_are a
pacemaker_logs 'Result of start operation for test on b: ok'
machine_writes 2
guest b 'crm_resource --wait'
on b guide_shows acceptance-kvm fenced
soon on server guide_shows acceptance-kvm takeover
soon on server guide_shows acceptance-kvm lost

say "a returns, and cannot write until it has joined"
host_boot a
cluster_storage a
cluster_paths a 6
watchdog_spares a
guest a 'fails dd if=/dev/zero of=/dev/mapper/vm1 count=2 oflag=direct'
cluster_install a
keys_are -
guest b 'crm_resource --wait'
on b guide_shows acceptance-kvm cluster
soon on server guide_shows acceptance-kvm healthy

say "5. Holdfast restarts"
server "$(guide acceptance-kvm restart)"
machine_writes 2
soon on server guide_shows acceptance-kvm kept
owner_is b
cluster_paths b 6

say "the server reboots; meanwhile the watchdog's check resets no host"
guest b "$(guide acceptance-kvm stop-all)"
watchdog_start a
watchdog_start b
server_stop
cluster_paths a 0
cluster_paths b 0
# While multipath queues, the check waits. Otherwise its commands fail, so a tries that, too.
guest a 'for map in quorum images vm1; do multipathd disablequeueing map $map; done'
watchdog_spares a
guest a 'for map in quorum images vm1; do multipathd restorequeueing map $map; done'
server 'HOLDFAST_BOOT_ID=$(cat /proc/sys/kernel/random/uuid) systemctl start holdfast'
cluster_paths a 6
cluster_paths b 6
watchdog_stop a
watchdog_stop b
soon on server guide_shows acceptance-kvm kept
owner_is b
guest b "$(guide acceptance-kvm start-all)"
machine_writes 3

say "6. the support files"
on server guide_shows acceptance-kvm support
grep -q 'b took this disk from a' "$HF_RUN"/disks/holdfast-support-*.txt
for node in a b; do
	expect "the end of $node.txt" "$(tail -n 1 "$HF_RUN/disks/$node.txt")" "This host is connected on all paths."
done

say "7. the result"
guest b 'crm_mon -1 >/tmp/mon; cat /tmp/mon; fails grep Failed /tmp/mon'
soon on server guide_shows acceptance-kvm healthy
guest b "$(guide acceptance-kvm remove)"
server_stop
say "done"
