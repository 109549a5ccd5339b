#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The target runs on Linux 6.1, where a file system reports an aborted journal differently from later kernels. One write to the journal
# fails, and the drive works again afterwards. The idle LUN must show that its file system has failed.
# shellcheck source=/dev/null disable=SC2016,SC2154 # the guest expands its commands; lib.sh has the variables
. "$(dirname "$0")/lib.sh"
hf_begin aborted-journal
hf_linux_default 6.1
[[ ${HF_TARGET} = holdfast ]] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "${HF_DAEMON}" || skip "sanitizer builds do not run in a guest"
kinds=(ext4 btrfs xfs)

bundle "${HF_DAEMON}"
bundle "$(dirname "${HF_DAEMON}")/holdfast"
for lun in "${!kinds[@]}"; do
	disk "${lun}" "${kinds[lun]}" 8M
	truncate -s 320M "${HF_RUN}/part"
	"mkfs.${kinds[lun]}" -q "${HF_RUN}/part" >/dev/null
	dd if="${HF_RUN}/part" of="${HF_RUN}/array.disk" bs=1M seek=$((lun * 320)) conv=sparse,notrunc status=none
	rm "${HF_RUN}/part"
done
truncate -s 960M "${HF_RUN}/array.disk"
target_config /data 10.77.1.11:3260 | sed -E 's,path: (\w+).img,path: /data/\1/disk.img,' >"${HF_RUN}/share/holdfast.yaml"
cat >"${HF_RUN}/share/drives.sh" <<-'END'
	# map NAME TARGET...
	map() { dmsetup reload "$1" --table "0 655360 ${*:2}"; dmsetup resume --noudevsync --nolockfs "$1"; }
	state_is() { /hf/holdfast/run --socket /data/control.sock --json lun list "$1" | grep "\"state\": *\"$2\""; }
END
guest_boot a ubd "${HF_RUN}/array.disk"
guest a "modprobe -a dm-mod ${kinds[*]}; start=0; for kind in ${kinds[*]}; do"'
		dmsetup create --noudevsync $kind --table "0 655360 linear /dev/ubda $start"; dmsetup mknodes
		mkdir -p /data/{$kind,disks,state}; mount /dev/mapper/$kind /data/$kind
		start=$((start + 655360))
	done
	install -m 600 /hf/holdfast.yaml /etc
	setsid /hf/holdfastd/run --config /etc/holdfast.yaml >/hf/$HF_NAME/target.log 2>&1 &
	wait_for grep -q state=ready /hf/$HF_NAME/target.log'

for lun in "${!kinds[@]}"; do
	say "${kinds[lun]}"
	guest a "kind=${kinds[lun]} start=$((lun * 655360))"'; . /hf/drives.sh
		wait_for state_is $kind ready
		sync -f /data/$kind
		touch /data/$kind/x
		map $kind error
		sync -f /data/$kind || :
		touch /data/$kind/y || :
		map $kind linear /dev/ubda $start
		fails touch /data/$kind/z
		wait_for state_is $kind file_system_failed'
done
say "done"
