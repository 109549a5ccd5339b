#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The target runs in a guest. Killing the guest (kill -9) is a power cut: its page cache is lost, and its disk file stays. This
# happens during writes with FUA, with flushes and on a write-through disk. After the reboot all data that was acknowledged as
# durable must be there. Writes with neither FUA nor flushes must lose data, which proves that the power cut is real, and the next
# flush of their host must fail once.
. "$(dirname "$0")/lib.sh"
hf_begin powercut
hf_linux_default 6.1
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"

disk 0 cached 64M write_cache: on, direct: off
disk 1 through 64M write_cache: off, direct: off
disk 2 unflushed 64M write_cache: on, direct: off
array=10.77.1.11:3260

bundle "$HF_DAEMON"

# Boots the guest, mounts its file system and starts the daemon.
array_start() {
	guest_boot a ubd "$HF_RUN/array.disk"
	guest a "cp /hf/holdfast.yaml /etc && chmod 600 /etc/holdfast.yaml
		mkdir -p /data && mount /dev/ubda /data && mkdir -p /data/disks /data/state
		setsid /hf/holdfastd/run --config /etc/holdfast.yaml >/hf/\$HF_NAME/target.log 2>&1 &
		wait_for grep -q state=ready /hf/\$HF_NAME/target.log"
}

# These run outside the guest, through libiscsi: stamps_start DISK MODES LANES; stamps_check DISK
stamps_start() {
	in_net_start "stamps-$1" "$HF_TOOLS/stamp-iscsi" run "iscsi://$array/$HF_IQN/$1" \
		"$HF_RUN/ledger.$1" "$2" "$3" 3600 >"$HF_RUN/said.$1"
}

stamps_check() {
	in_net timeout "$HF_GUARD" "$HF_TOOLS/stamp-iscsi" check "iscsi://$array/$HF_IQN/$1" \
		"$HF_RUN/ledger.$1"
}

for kind in ext4:auto xfs:epoll; do
	fs=${kind%:*}
	HF_DRIVER=${kind#*:}
	say "an array on $fs, driver: $HF_DRIVER"
	target_config /data "$array" >"$HF_RUN/share/holdfast.yaml"
	rm -f "$HF_RUN"/ledger.* "$HF_RUN/array.disk"
	truncate -s 1G "$HF_RUN/array.disk"
	guest_boot a ubd "$HF_RUN/array.disk"
	guest a "mkfs.$fs -q /dev/ubda"
	guest_kill a
	array_start
	for round in 1 2 3; do
		stamps_start 0 fua,flush 8
		stamps_start 1 through 4
		stamps_start 2 volatile 2
		for lun in 0 1 2; do
			hf_wait rm "$HF_RUN/ledger.$lun.writing" || fail "disk $lun takes no writes"
		done
		sleep 1.$((RANDOM % 10))
		guest_kill a
		say "power cut ($round)"
		for lun in 0 1 2; do
			in_net_stop stamps-$lun
			say "disk $lun: $(cat "$HF_RUN/said.$lun")"
			[ "$(cut -d' ' -f1 "$HF_RUN/said.$lun")" -gt 30 ] || fail "too few writes to prove anything"
		done
		array_start
		for lun in 0 1 2; do
			stamps_check $lun >"$HF_RUN/said" || fail "disk $lun: $(cat "$HF_RUN/said")"
			said=$(tail -n 1 "$HF_RUN/said")
			say "disk $lun: $said"
		done
		[[ $said =~ ([0-9]+)\ lost\ a\ write ]]
		[ "${BASH_REMATCH[1]}" -gt 0 ] ||
			fail "the disk without flushes lost nothing, so this was not a real power cut"
	done
	guest_kill a
done
say "done"
