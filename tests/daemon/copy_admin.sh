#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Copy offload as an administrator sees it: the counters, a mistyped key, commands during a copy, and a full file system.
#
#	tests/daemon/copy_admin.sh [BUILD]
# shellcheck disable=SC2154,SC2317
if [ -z "${COPIES_UNSHARED:-}" ] && [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	COPIES_UNSHARED=1 exec unshare -m bash "$0" "$@"	# mounts are only visible here and end with this process
fi
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"
# shellcheck source=/dev/null
. tests/tools/odx.sh

[ -n "${COPIES_UNSHARED:-}" ] || { skip "all of it: needs root and a mount namespace"; result; }
need mkfs.ext4 qemu-img jq curl
have_loop_devices || { skip "all of it: no loop devices"; result; }
M=$((1 << 20))
media() {
	mkdir "$D/full" && truncate -s 16M "$D/fs" && mkfs.ext4 -q "$D/fs" && mount -o loop "$D/fs" "$D/full" &&
		head -c 32M /dev/urandom | tee "$D/image" > "$D/from" && truncate -s 1T "$D/from"
}
set_up media
# configure [KEY_OF_FROM [KEY_OF_SLOW]]. A copy of all of "from" to "slow" takes hours.
configure() {
	cat > "$D/a.yaml" <<END
state_dir: $D/state
data_dir: $D
control: $S
$LIMITS
metrics: {enabled: on, listen: "127.0.0.1:${ports[1]}"}
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    luns:
      - {lun: 0, name: from, path: from, ${1:-}}
      - {lun: 1, name: to, path: to, size: 8M}
      - {lun: 2, name: slow, path: slow, size: 1T, iops: 10, snapshots: {reserve: 0}, ${2:-}}
      - {lun: 3, name: small, path: full/small, size: 32M}
      - {lun: 4, name: image, path: image}
END
}
url=iscsi://127.0.0.1:${ports[0]}/$IQN:t
good() { hf "$@"; [ "$rc" = 0 ]; }
counted() { hf --json lun list "$1"; json ".luns[0].copy | $2"; }	# NAME FILTER
metric() { curl -fsS -m 120 "http://127.0.0.1:${ports[1]}/metrics" > "$out" && grep -qx "holdfast_lun_copy_$1{.*lun=\"$2\".*} $3" "$out"; }
grows() { good --json lun list slow && soon counted slow ".bytes > $(jq '.luns[0].copy.bytes' "$out")"; }
copy_begin() {
	timeout 120 "$B/tests/tools/odx" copy "$url/0" "$url/2" > /dev/null 2> "$D/copy.err" &
	storm=$!
	grows
}
copy_fails() {	# PATTERN
	wait "$storm"
	rc=$? storm=''
	cp "$D/copy.err" "$err"
	[ "$rc" != 0 ] && [ "$rc" != 124 ] && grep -qE -- "$1" "$err"
}
configure
ok "it starts" start "$D/a.yaml"

# ---- counters ------------------------------------------------------------------------------------
ok "a copy" odx copy "$url/0" "$url/1" 0 0 3M
odx copy "$url/1" "$url/1" 0 1M 2M
ok "one onto its own source is refused" says 1 "sense 5/26/00"
hf --wide lun list to
end=$(awk 'NR == 1 { print index($0, "REFUSED") + 6 }' "$out")
ok "lun list shows both" [ "$(cut -c "-$end" "$out" | awk '{ print $(NF - 1), $NF }' | xargs)" = "COPIED REFUSED 3M 1" ]
ok "the metrics have the bytes" metric bytes_total to $((3 * M))
ok "the refusal" metric refused_total to 1
ok "and nothing for the source" metric bytes_total from 0

# ---- commands during a copy ----------------------------------------------------------------------
ok "a long copy" copy_begin
top_shows() { hf top --once --json && json ".luns[] | select(.name == \"$1\") | $2"; }	# NAME FILTER
ok "top shows its rate" soon top_shows slow '.copied_bytes > 0'
ok "and no earlier refusal" top_shows to '.copies_refused == 0 and .copied_bytes == 0'
hf --wide top --once
ok "its table has the columns" shows "COPIED/S +REFUSED"
(while [ ! -e "$D/enough" ] && [ -d "$D" ]; do out=/dev/null err=/dev/null odx copy "$url/1" "$url/1" 0 1M 2M; sleep 0.1; done) &
nexus=$!
ok "it shows new refusals" soon top_shows to '.copies_refused > 0'
touch "$D/enough"
wait "$nexus"
nexus=''
ok "a snapshot of the destination" good snapshot create slow one --temporary
ok "is deleted" good snapshot delete slow@one
for key in "copy_offload: of" "copy_ofload: off"; do
	configure "$key"
	hf reload
	ok "'$key' is refused" says 1 copy_offload
done
ok "the copy goes on" grows
configure "copy_offload: off"
ok "the source is switched off" good reload
ok "which ends the copy" copy_fails 'sense 5/(23|20)/|status 0?8'
configure
ok "and on" good reload

ok "another copy" copy_begin
configure "" "copy_offload: off"
ok "the destination is switched off" good reload
ok "which ends the copy" copy_fails 'sense 5/20/00'
configure
ok "and on" good reload

for lun in from slow; do
	ok "another copy" copy_begin
	ok "$lun goes offline" good lun offline $lun --force
	ok "which ends the copy" copy_fails .
	ok "and online" good lun online $lun --force
done

# ---- a full file system --------------------------------------------------------------------------
odx copy "$url/0" "$url/3" 0 0 32M
ok "ODX does not make Windows take the disk offline" says 1 "sense B/55/03"
hf --json lun list small
ok "the counted bytes are written" cmp -n "$(jq '.luns[0].copy.bytes' "$out")" "$D/from" "$D/full/small"
ok "the refusal is counted" counted small ".bytes > 0 and .refused == 1"
timeout 120 qemu-img convert -n -C -W -f raw -O raw "$url/4" "$url/3" > "$out" 2> "$err"
rc=$?
ok "qemu-img names the cause" says 1 "No space left"
ok "the zero token frees the space" odx zero "$url/3"
ok "for a smaller copy" odx copy "$url/0" "$url/3" 0 0 4M

ok "a last copy" copy_begin
ok "does not hold up the daemon's end" finish TERM
ok "and fails" copy_fails .
ok "no message of a sanitizer" clean_log
result
