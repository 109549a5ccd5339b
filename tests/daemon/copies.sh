#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Copy offload between files on XFS, with the ODX client and qemu-img: reflinks, holes, snapshots and rate limits. qemu-img copies by
# itself after an error, so each test also checks the daemon's counters.
#
#	tests/daemon/copies.sh [BUILD]
# shellcheck disable=SC2154,SC2317
if [ -z "${COPIES_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	COPIES_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
# shellcheck source=/dev/null
. tests/tools/odx.sh

[ -n "${COPIES_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.xfs filefrag qemu-img jq curl
have_loop_devices || { skip "all of it: no loop devices"; result; }
M=$((1 << 20))
# The template has 12 MiB of data, and more than one token stands for.
media() {
	mkdir "$D/m" && truncate -s 400M "$D/fs" && mkfs.xfs -q -m reflink=1 "$D/fs" && mount -o loop "$D/fs" "$D/m" &&
		truncate -s 80M "$D/m/template" && random 0 8 && random 62 4
}
random() { dd if=/dev/urandom of="$D/m/template" bs=1M seek="$1" count="$2" conv=notrunc,fsync status=none; }	# MIB MIB
set_up media
LUNS=(template shared elsewhere thick qemu tracked slow plain)
cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D/m
control: $S
$LIMITS
metrics: {enabled: on, listen: "127.0.0.1:${ports[1]}"}
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts: [{name: limited, initiators: ["$IQN:limited"], bandwidth: 16M}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    hosts: [limited]
    luns:
      - {lun: 0, name: template, path: template}
      - {lun: 1, name: shared, path: shared, size: 80M}
      - {lun: 2, name: elsewhere, path: $D/elsewhere, size: 80M}
      - {lun: 3, name: thick, path: thick, size: 8M, preallocate: on}
      - {lun: 4, name: qemu, path: qemu, size: 80M}
      - {lun: 5, name: tracked, path: tracked, size: 16M, snapshots: {reserve: 0}}
      - {lun: 6, name: slow, backend: memory, size: 8M, bandwidth: 16M}
      - {lun: 7, name: plain, backend: memory, size: 8M, copy_offload: off}
END
declare -A url
for i in "${!LUNS[@]}"; do url[${LUNS[i]}]=iscsi://127.0.0.1:${ports[0]}/$IQN:t/$i; done
counted() { hf --json lun list "$1"; json ".luns[0].copy | $2"; }	# NAME FILTER
good() { hf "$@"; [ "$rc" = 0 ]; }
not() { ! "$@"; }
mib() { sync "$1" && echo $(($(stat -c %b "$1") / 2048)); }
is_shared() { filefrag -v "$1" | grep -q 'shared\(,\|$\)'; }
ok "it starts" start "$D/a.yaml"

# ---- reflinks and holes --------------------------------------------------------------------------
odx copy "${url[template]}" "${url[shared]}"
ok "a copy on one XFS: little crosses the network" json ".bytes == 80 * $M and .network_bytes < 100000"
ok "it has the data" cmp "$D/m/template" "$D/m/shared"
ok "shares its blocks" is_shared "$D/m/shared"
ok "has the holes" [ "$(mib "$D/m/shared")" -le 12 ]
ok "and is counted" counted shared ".bytes == 80 * $M and .cloned_bytes >= 12 * $M and .refused == 0"
cloned=$(jq '.luns[0].copy.cloned_bytes' "$out")
curl -fsS -m 120 "http://127.0.0.1:${ports[1]}/metrics" > "$out"
ok "also in the metrics" grep -qx "holdfast_lun_copy_cloned_bytes_total{.*\"shared\".*} $cloned" "$out"
ok "a copy that is not aligned to blocks of XFS" odx copy "${url[template]}" "${url[shared]}" 512 1024 5M
ok "has the data" cmp -i 512:1024 -n 5M "$D/m/template" "$D/m/shared"
ok "a copy within a file" odx copy "${url[shared]}" "${url[shared]}" 0 20M 5M
ok "has the data" cmp -i 0:20M -n 5M "$D/m/shared" "$D/m/shared"

ok "a copy to another file system" odx copy "${url[template]}" "${url[elsewhere]}"
ok "has the data" cmp "$D/m/template" "$D/elsewhere"
ok "and the holes" [ "$(mib "$D/elsewhere")" -le 12 ]
ok "and is counted" counted elsewhere ".bytes == 80 * $M and .cloned_bytes == 0"
ok "the zero token" odx zero "${url[elsewhere]}"
ok "leaves zeroes" cmp -n 80M /dev/zero "$D/elsewhere"
ok "which take no space" [ "$(mib "$D/elsewhere")" = 0 ]
ok "and is counted" counted elsewhere ".bytes == 160 * $M"

ok "a copy of data and holes to a preallocated LUN" odx copy "${url[template]}" "${url[thick]}" 4M 0 8M
ok "has the data" cmp -i 4M:0 -n 8M "$D/m/template" "$D/m/thick"
ok "shares no blocks" not is_shared "$D/m/thick"
ok "makes no holes" [ "$(mib "$D/m/thick")" -ge 8 ]
ok "and is counted" counted thick ".bytes == 8 * $M and .cloned_bytes == 0"

odx zero "${url[plain]}"
ok "Windows would not try a LUN with copy_offload: off" says 1 "8Fh is not listed"

# ---- EXTENDED COPY -------------------------------------------------------------------------------
ok "qemu-img, with several commands at once" timeout 120 qemu-img convert -n -C -W -f raw -O raw "${url[template]}" "${url[qemu]}"
ok "has copied the data" cmp "$D/m/template" "$D/m/qemu"
ok "inside the daemon" counted qemu ".bytes >= 12 * $M and .refused == 0"

# ---- snapshots -----------------------------------------------------------------------------------
backup() {	# SEND-ARGUMENT...
	good --json snapshot send "$@" --force "$D/stream" && timeout 90 "$D/holdfast" snapshot receive "$D/backup" < "$D/stream" > "$err" 2>&1
}
ok "a LUN gets data" odx copy "${url[template]}" "${url[tracked]}" 0 0 8M
cat "$D/m/tracked" > "$D/before"
ok "and a temporary snapshot, which keeps blocks only before they change" good snapshot create tracked one --temporary
ok "a reflink changes it" odx copy "${url[template]}" "${url[tracked]}" 62M 1M 1M
ok "a write" odx copy "${url[template]}" "${url[tracked]}" $((62 * M + 512)) 3M 1M
ok "a hole" odx copy "${url[template]}" "${url[tracked]}" 20M 5M 1M
ok "and the zero token" odx zero "${url[tracked]}" 7M 1M
ok "all in the daemon" counted tracked ".bytes == 12 * $M"
ok "a backup of the snapshot" backup tracked@one
ok "has the old data" cmp "$D/backup" "$D/before"
ok "a second snapshot" good snapshot create tracked two
ok "an incremental backup" backup tracked@two --since one
ok "has just those changes" json ".data + .zeroes == 4 * $M"
ok "and makes the present" cmp "$D/backup" "$D/m/tracked"

ok "a token" odx populate "$D/token" "${url[tracked]}" 0 1M
ok "outlives a snapshot" good snapshot create tracked three
ok "and is used by another host" odx -i "$IQN:other" write "$D/token" "${url[elsewhere]}" 0 1M
ok "offline" good lun offline tracked --force
ok "and online again" good lun online tracked --force
odx write "$D/token" "${url[elsewhere]}" 1M 1M
ok "the token is void" says 1 "sense 5/23/"

# ---- rate limits ---------------------------------------------------------------------------------
# 8 MiB at 16 MiB/s. A limit may be overdrawn by a unit, and the last one takes no time.
PACED=".bytes == 8 * $M and .seconds > 0.3"
odx copy "${url[template]}" "${url[slow]}" 0 0 8M
ok "the destination's limit applies" json "$PACED"
odx copy "${url[slow]}" "${url[elsewhere]}" 0 0 8M
ok "the source's limit applies" json "$PACED"
odx -i "$IQN:limited" copy "${url[template]}" "${url[elsewhere]}" 0 8M 8M
ok "the host's limit applies" json "$PACED"
ok "the data has arrived" cmp -n 8M "$D/m/template" "$D/elsewhere"
ok "twice" cmp -i 0:8M -n 8M "$D/m/template" "$D/elsewhere"
ok "and is counted" counted elsewhere ".bytes == 177 * $M"

ok "it ends" finish TERM
ok "no message of a sanitizer" clean_log
result
