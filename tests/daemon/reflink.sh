#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup with cp --reflink on XFS: LUNs with direct: on still open and take writes of single sectors, and blocks that they share
# with the copy count as space that they may still need.
#
#	tests/daemon/reflink.sh [BUILD]
# shellcheck disable=SC2154,SC2317
if [ -z "${REFLINK_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	REFLINK_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"

[ -n "${REFLINK_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.xfs xfs_io qemu-io python3 jq
have_loop_devices || { skip "all of it: no loop devices"; result; }
ENGINES=(auto libaio workers)
media() {
	mkdir "$D/m" && truncate -s 400M "$D/fs" && mkfs.xfs -q -m reflink=1 "$D/fs" && mount -o loop "$D/fs" "$D/m" || return
	local engine holes=() i
	for engine in "${ENGINES[@]}"; do
		xfs_io -f -c "pwrite -S 1 0 1M" -c fsync "$D/m/$engine" || return
	done
	# More extents than one FIEMAP call returns: 512 holes of 4 KiB in 64 MiB.
	for ((i = 0; i < 512; i++)); do holes+=(-c "fpunch $((i * 128))k 4k"); done
	xfs_io -f -c "pwrite -S 1 0 64M" -c fsync "${holes[@]}" "$D/m/large"
}
set_up media
cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D/m
control: $S
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    luns:
      - {lun: 0, name: auto, path: auto, direct: on}
      - {lun: 1, name: libaio, path: libaio, direct: on, engine: libaio}
      - {lun: 2, name: workers, path: workers, direct: on, engine: workers}
      - {lun: 3, name: large, path: large}
END
lun_is() { hf --json lun list "$1"; json ".luns[0] | $2"; }	# NAME FILTER
qio() { timeout 120 qemu-io -f raw "$@" > "$out" 2>&1 && ! grep -q failed "$out"; }
leave() { xfs_io -f -c "falloc 0 $(($(df -B1 --output=avail "$D/m" | tail -n 1) - ($1 << 20)))" "$D/m/filler"; }	# MIB

# ---- space ---------------------------------------------------------------------------------------
ok "it starts" start "$D/a.yaml"
hosts_start
ok "a session" told "open 1" open "$IQN:t" "$IQN:n1" 1
set_up leave 30
ok "little space is enough for the holes of a disk" soon lun_is large '.space.free < 32 * 1048576 and .space.grow <= 2097152 and .state == "ready"'
ok "a host hears nothing" told "" ask 0 3 000000000000
set_up cp --reflink=always "$D/m/large" "$D/m/large.copy"
ok "after a copy all of the disk may need space" soon lun_is large '.space.grow > 63 * 1048576 and .state == "nearly_full"'
ok "the host is warned" soon told 6/38/07 ask 0 3 000000000000
rm "$D/m/large.copy"
ok "without the copy all is well" soon lun_is large '.space.grow <= 2097152 and .state == "ready"'
hosts_stop
rm "$D/m/filler"

# ---- direct I/O ----------------------------------------------------------------------------------
for engine in "${ENGINES[@]}"; do set_up cp --reflink=always "$D/m/$engine" "$D/m/$engine.copy"; done
ok "it ends" finish TERM
check_config "$D/a.yaml"
ok "--check passes the files that were copied" [ "$rc" = 0 ]
ok "it starts again" start "$D/a.yaml"
for lun in 0 1 2; do
	engine=${ENGINES[lun]}
	ok "$engine: the LUN is served" lun_is "$engine" '.state == "ready" and .block_size == 512'
	reads=(-c "read -P 1 0 512" -c "read -P 2 512 512" -c "read -P 1 1k 7k" -c "read -P 3 8k 1536" -c "read -P 4 64k 4k")
	ok "$engine: hosts write sectors, also with FUA" qio -t none "iscsi://127.0.0.1:${ports[0]}/$IQN:t/$lun" \
		-c "write -P 2 512 512" -c "write -f -P 3 8k 1536" -c "write -P 4 64k 4k" "${reads[@]}"
	ok "$engine: they are in the file" qio -r -U -t none "$D/m/$engine" "${reads[@]}"
	ok "$engine: and not in the copy" qio "$D/m/$engine.copy" -c "read -P 1 0 1M"
done
ok "it ends" finish TERM
ok "no message of a sanitizer" clean_log
result
