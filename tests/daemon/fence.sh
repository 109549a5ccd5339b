#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A host is fenced while the kernel has one of its writes. Whatever happens next, no host sees that block change. The write hangs
# because a file system is frozen, which lets reads pass.
#
#	tests/daemon/fence.sh BUILD PART	PART: one of the functions part_* below
# shellcheck disable=SC2317,SC2154 # functions are called through ok; cli_lib.sh sets ports
if [[ -z ${UNSHARED:-} && ${EUID} = 0 ]] && unshare -m true 2> /dev/null; then
	UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
# shellcheck source=/dev/null
. tests/daemon/agent_lib.sh
device=''
leave() {
	thaw
	end_programs
	[[ -z ${device} ]] || losetup -d "${device}"
	! mountpoint -q "${D}/volume" || umount -l "${D}/volume"
	cleanup
}
trap leave EXIT
if [[ -z ${UNSHARED:-} ]] || ! have_loop_devices; then
	skip "all of it: needs root, a mount namespace and loop devices"
	result
fi
need mkfs.ext4 fsfreeze flock

FENCED=0 OWNER=1 THIRD=2 CHALLENGER=3 # sessions
OLD=01 OTHER=02 LATE=09 # the bytes of block 0, of block 64, and of the write that hangs
READY=000000000000 READ_KEYS=5e000000000000100000 READ_BLOCK=28000000000000000100 READ_OTHER=28000000004000000100

mount_new() { mkdir "${D}/$1" && truncate -s 64M "${D}/$1.img" && mkfs.ext4 -q "${D}/$1.img" && mount -o loop "${D}/$1.img" "${D}/$1"; }
# configure DIRECTORY LUN_KEYS
configure() {
	cat > "$1/a.yaml" <<- END
		state_dir: $1/state
		control: ${S}
		reactors: 2
		${LIMITS}
		portals: [{name: a, listen: '127.0.0.1:${ports[0]}'}]
		targets:
		  - name: ${IQN}:t
		    initiators: ["*"]
		    luns:
		      - {lun: 0, name: csv, direct: on, $2}
		      - {lun: 1, name: spare, path: $1/spare.img, size: 8M}
	END
}
asks() { while tell ask "$1" "$2" "$3" && [[ ${answer} = 6/* ]]; do :; done; } # SESSION LUN CDB, after all unit attentions
reads() { asks "$1" 0 "$2" && [[ ${answer} = "$3$3"* ]]; }                     # SESSION CDB BYTE
is_fenced() { asks "${THIRD}" 0 "${READ_KEYS}" && [[ ${answer:16} = 000000000000000b ]]; }
is_not_ready() { asks "${THIRD}" 0 "$1" && [[ ${answer} = 2/04/* || ${answer} = busy ]]; }
has_state() { hf --json lun list csv && json ".luns[0].state == \"$1\""; }
is_locked() { ! flock -n "${device}" true; }
has_write() { hf --json lun list csv && json '.luns[0].tasks > 0'; }

log_in() {
	local session
	hosts_stop
	hosts_start 2> "${D}/hosts"
	for session in "${FENCED}" "${OWNER}" "${THIRD}"; do
		tell open "${IQN}:t" "${IQN}:host${session}" 1 && asks "${session}" 0 "${READY}" && asks "${session}" 1 "${READY}" || return
	done
}

fence_hung_write() {
	set_up log_in
	set_up told 'status 00' register "${FENCED}" 0 0xa
	set_up told 'status 00' register "${OWNER}" 0 0xb
	set_up told 'status 00' reserve "${OWNER}" 0 0xb 5
	set_up told 'status 00' fill "${FENCED}" 0 0 4096 $((16#${OLD}))
	set_up told 'status 00' fill "${FENCED}" 0 64 4096 $((16#${OTHER}))
	set_up soon copy_is_current
	freeze
	tell fill "${FENCED}" 0 0 4096 $((16#${LATE})) '&'
	set_up soon has_write
	ok "the fence is answered while the write hangs" told 'status 00' preempt "${OWNER}" 0 0xb 0xa
	ok "a third host sees it" is_fenced
}

serve_file() {
	configure "${D}" "path: ${D}/m/csv.img, size: 8M, snapshots: {dir: ${D}/snapshots, reserve: 0}"
	set_up start "${D}/a.yaml"
}

# A device finishes a write even if its process has ended.
configure_device() { # DIRECTORY
	set_up dd if=/dev/zero of="${D}/m/device.img" bs=1M count=16 conv=fsync
	device=$(losetup -f --show "${D}/m/device.img")
	configure "$1" "path: ${device}"
}

serve_device() {
	configure_device "${D}"
	set_up start "${D}/a.yaml"
}

next_daemon_serves() {
	ok "the LUN is served when the write has ended" soon has_state ready
	ok "with the fence" is_fenced
	ok "the first read finds that write" reads "${THIRD}" "${READ_BLOCK}" "${LATE}"
	asks "${FENCED}" 0 "${READY}"
	ok "the fenced host cannot write" told 'status 18' write "${FENCED}" 0 512
	hosts_stop
}

part_read() {
	serve_file
	fence_hung_write
	tell ask "${THIRD}" 0 "${READ_BLOCK}" '&'
	ok "a later read of other blocks passes the read of that block" reads "${THIRD}" "${READ_OTHER}" "${OTHER}"
	tell open "${IQN}:t" "${IQN}:challenger" 1 && asks "${CHALLENGER}" 0 "${READY}"
	ok "a challenger registers" told 'status 00' register "${CHALLENGER}" 0 0xc
	ok "and the owner defends its reservation" told 'status 00' preempt "${OWNER}" 0 0xb 0xc
	thaw
	tell answer "${THIRD}"
	ok "the read finds the write" test "${answer:0:4}" = "${LATE}${LATE}"
}

# The killed process stays until the write has ended.
part_kill() {
	serve_device
	fence_hung_write
	kill -KILL "${daemon}"
	timeout 60 "${B}/holdfastd" --config "${D}/a.yaml" > "${out}" 2> "${err}"
	rc=$?
	ok "no other daemon starts" says 1 "another holdfastd"
	ok "the write keeps the device locked" is_locked
	thaw
	wait "${daemon}" 2> /dev/null
	set_up start "${D}/a.yaml"
	set_up log_in
	next_daemon_serves
}

part_upgrade() {
	serve_device
	fence_hung_write
	ok "the write does not prevent an upgrade" upgrade
	set_up log_in
	ok "the write keeps the device locked" is_locked
	ok "the new program does not serve the block" is_not_ready "${READ_BLOCK}"
	ok "or the keys" is_not_ready "${READ_KEYS}"
	thaw
	next_daemon_serves
}

part_snapshot() {
	serve_file
	fence_hung_write
	hf snapshot create csv first
	ok "no snapshot is taken while the write hangs" says 1 "no snapshot was taken"
	thaw
	hf snapshot create csv second
	ok "but afterwards" test "${rc}" = 0
	hf snapshot send csv@second "${D}/second.diff"
	hf snapshot receive "${D}/second.raw" "${D}/second.diff"
	ok "with that write" cmp -n 4096 "${D}/second.raw" <(tr '\0' '\011' < /dev/zero)
}

# Pacemaker starts the standby only after a stop that succeeds, or after it has powered this server off.
part_pair() {
	set_up mount_new volume
	configure_device "${D}/volume"
	agent_set_up "${D}/volume/a.yaml"
	HOLDFAST_BOOT_ID=first set_up server start 0
	read -r daemon _ < "${pid_file}"
	fence_hung_write
	timeout_ms=8000 ok "the service does not stop while the write hangs" server stop 1 "this server must be fenced"
	thaw
	ok "but afterwards" server stop 0
	HOLDFAST_BOOT_ID=second ok "the standby starts" server start 0
	read -r daemon _ < "${pid_file}"
	set_up log_in
	next_daemon_serves
	set_up server stop 0
}

set_up mount_new m
"part_$2"
result
