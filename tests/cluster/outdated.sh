#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The rule for outdated devices (target/serve/manage/outdated.h) with a Linux host. Nothing that keeps a disk's data makes the host's
# writes fail. After a rollback, no tool, rescan or reconnection lets its old device write. gateways-outdated.sh has the failovers.
# shellcheck source=/dev/null disable=SC2016,SC2034,SC2154 # guests expand their commands; lib.sh has the variables
. "$(dirname "$0")/lib.sh"
. "${HF_DIR}/lib-outdated.sh"
hf_begin outdated
[[ ${HF_TARGET} = holdfast ]] || skip "needs holdfastd as the target"
file=${HF_RUN}/disks/vm.img

# Sends no command, so that the next tool is the first one on the new connection.
reconnected() {
	hf_becomes sessions_are 1
	guest a 'wait_for grep -x running /sys/block/sda/device/state'
}
sessions_are() { expect "the sessions" "$(holdfast --json session list | jq_value '[.sessions[] | select(.target)] | length')" "$1"; }
crash() { target_kill; target_start; }
while_stopped() { target_stop; "$@"; target_start; }
while_offline() { holdfast lun offline --force vm; "$@"; holdfast lun online vm; }
copy_with() { "$@" "${file}" "${file}.new"; mv "${file}.new" "${file}"; }
move_live() {
	local move=(storage replace "vm=${HF_RUN}/disks/moved.img")
	holdfast "${move[@]}" --plan "$(holdfast --json "${move[@]}" --dry-run | jq_value -r .id)"
}

disk 0 vm 64M
target_patient
target_start
guest_boot a
guest a 'initiator_patient; initiator_start; login 1; mkfs.ext4 -q $(lun_dev $IQN 0); mount /dev/sda /mnt'

for step in crash 'holdfast upgrade' 'while_stopped copy_with cp -a' 'while_stopped copy_with cp -p' 'while_offline copy_with cp -a' \
	"while_stopped truncate -s +8M ${file}" 'while_offline true'; do
	say "the host writes after: ${step}"
	${step} >/dev/null
	reconnected
	guest a 'date >>/mnt/log; sync /mnt/log; no_io_errors'
	outdated_is holdfast ""
done

say "a copy into the offline LUN, below a read-only mount"
guest a 'mount -o remount,ro /mnt'
cp "${file}" "${file}.old"
while_offline qemu-img convert -n "${file}.old" "${file}" >/dev/null
outdated_is holdfast warning
guest a 'fails sh -c "mount -o remount,rw /mnt && date >>/mnt/log && sync /mnt/log"; umount /mnt'
cmp "${file}.old" "${file}"
guest a 'iscsiadm -m node -T $IQN --logout; path_login 1; dd if=/dev/zero of=$(lun_dev $IQN 0) bs=4k count=1 oflag=direct'
outdated_is holdfast ""

holdfast snapshot create vm old
holdfast snapshot rollback --force --online --no-snapshot vm@old >/dev/null 2>&1
for tool in "${HF_PROBES[@]}"; do
	say "the old device cannot write after a reconnection and: ${tool}"
	crash
	reconnected
	old_device_is_refused /dev/sda "${tool}"
done
say "nor after all of them, and an upgrade"
holdfast upgrade
old_device_is_refused /dev/sda "${HF_PROBES[@]}"
outdated_is holdfast critical

say "a host that has crashed and booted writes, also after a rename and a move"
guest_kill a
guest_boot a
guest a 'initiator_patient; initiator_start; login 1; mkfs.ext4 -qF $(lun_dev $IQN 0); mount /dev/sda /mnt'
for step in move_live 'holdfast lun rename vm www' 'holdfast lun resize www 80M'; do
	${step} >/dev/null
	guest a 'date >>/mnt/log; sync /mnt/log; no_io_errors'
done
outdated_is holdfast ""
target_stop
say "done"
