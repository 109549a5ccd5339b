#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Hosts tell disks apart by the serial number and the NAA designator. Two servers with the same configuration have different ones, and
# a disk keeps its own. A copy of a disk does not get the original's unnoticed.
#
#	tests/daemon/names.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"

# server NAME KEYS [LUNS]: a server with a directory of its own and the smallest useful configuration
server() {
	mkdir -p "$D/$1"
	cat > "$D/$1/a.yaml" <<END
state_dir: $D/$1/state
data_dir: $D/$1
control: $S
$LIMITS
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets:
  - name: $IQN:cluster1
    luns:
      - {lun: 0, name: csv1, path: csv1.img, size: 16M$2}
${3-}
END
	start "$D/$1/a.yaml" || return
	hosts
}
hosts() {
	hosts_stop
	hosts_start
	tell open "$IQN:cluster1" "$IQN:a" 1 && tell ready 0 0 # gets the power-on unit attention
}
# names: $serial and $naa as hosts read them, in VPD pages 80h and 83h
names() {
	serial='' naa=''
	tell ask 0 0 12018000ff00 && [ "${answer:0:8}" = 00800020 ] || return
	serial=$(python3 -c "print(bytes.fromhex('${answer:8}').decode())")
	tell ask 0 0 12018300ff00 && [ "${answer:8:8}" = 01030010 ] || return
	naa=${answer:16:32}
}
logged_new() { logs "event=lun_new lun=$1 msg=\"new LUN; it gets a random UUID\"$"; } # NAME
down() { hosts_stop; finish TERM; }
state_is() { hf lun list --json csv1 && [ "$(jq -r '.luns[0].state' < "$out")" = "$1" ]; }

# ---- two servers, one configuration ----------------------------------------------------------------
ok "a server starts" server one ''
ok "its disk has names" names
one=$serial/$naa
ok "a file that the daemon created is logged without advice" logged_new csv1
ok "the command line shows them" hf lun list --json csv1
ok "as hosts see them" json ".luns[0] | .serial == \"$serial\" and .naa == \"$naa\" and (.uuid | gsub(\"-\"; \"\")) == .serial"
down
ok "another server starts with the same configuration" server two ''
ok "its disk has names, too" names
ok "the serial number is another" [ "$serial" != "${one%/*}" ]
ok "the NAA designator is another" [ "$naa" != "${one#*/}" ]
down
ok "the first one starts again" server one ''
ok "its disk has names" names
ok "they are the same" [ "$serial/$naa" = "$one" ]
down

# ---- a copy of its disk ------------------------------------------------------------------------------
mkdir "$D/three"
cp -a "$D/one/csv1.img" "$D/three/"
if python3 -c "import os; os.getxattr('$D/three/csv1.img', 'user.holdfast')" 2> "$err"; then
	ok "a server starts with a copy of the disk" server three ''
	ok "it is not served" told 2/04/03 ask 0 0 000000000000
	ok "nobody is told whose it is" told 5/24/00 ask 0 0 12018300ff00
	ok "the log says how to go on if it was moved" logs "uuid ${one:0:8}-${one:8:4}-"
	ok "and if it is a copy" logs "holdfast lun adopt csv1"
	hf lun adopt csv1
	ok "adopted it is served" soon state_is ready
	ok "hosts that are there are told to look again" soon told 6/3f/03 ask 0 0 000000000000
	ok "it has names" names
	ok "of its own" [ "${serial:0:8}" != "${one:0:8}" ]
	down
	rm -r "$D/three/"*
	cp -a "$D/one/csv1.img" "$D/one/state" "$D/three/"
	uuid=$(sed -E 's/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/\1-\2-\3-\4-\5/' <<< "$one")
	ok "a server starts to which it was moved with its state" server three ", uuid: $uuid"
	ok "with its uuid it is served" names
	ok "as the same disk" [ "$serial/$naa" = "$one" ]
	down
else
	skip "a copied disk: no extended attributes in $D"
fi

# ---- keys in the configuration, and what version 0.1.0 derived from the names ------------------------
ok "names can be given" server four ', serial: beaf11, naa: 60000000000000000e00000000010001'
tell ask 0 0 12018000ff00
ok "the serial number" [ "$answer" = 00800006626561663131 ]
tell ask 0 0 12018300ff00
ok "the NAA designator" [ "${answer:8:40}" = 0103001060000000000000000e00000000010001 ]
down
old=$(printf 'holdfast lu\n%s\n%s' "$IQN:cluster1" csv1 | sha256sum)
old=${old:0:12}8${old:13:3}$(printf %x $((0x${old:16:1} & 3 | 8)))${old:17:15}
uuid=$(sed -E 's/(.{8})(.{4})(.{4})(.{4})(.{12})/\1-\2-\3-\4-\5/' <<< "$old")
server five ", uuid: $uuid"
down
# 0.1.0 left no mark on the disk.
python3 -c "import os; os.removexattr('$D/five/csv1.img', 'user.holdfast')" 2> "$err"
rm -rf "$D/five/state.disks" "$D"/five/state/*.uuid
ok "a disk that has its state under the hash of its names" server five ''
ok "has names" names
ok "that version 0.1.0 gave it" [ "$serial/$naa" = "$old/6${old:1}" ]
down
# The same disk without its state directory, on a file system that is mounted after the start.
mkdir -p "$D/late/volume"
truncate -s 16M "$D/late/volume/csv1.img"
ln -s mounted/csv1.img "$D/late/csv1.img"
ok "a server starts without its disk" server late ''
ok "the disk cannot be opened" logs "event=lun_failed .*csv1"
mv "$D/late/volume" "$D/late/mounted"
ok "an existing file without an identity gets the advice" logs "event=lun_new lun=csv1 .*0\.1\.0.*set uuid: $uuid"
down

# ---- a new disk that is not there yet -----------------------------------------------------------------
mkdir "$D/six"
server six ''
down
rm -r "$D/six/state" "$D/six/csv1.img"
mkdir "$D/six/csv1.img"
ok "a server starts whose disk cannot be opened" server six ''
ok "hosts find no empty serial number" told 5/24/00 ask 0 0 12018000ff00
ok "nor is the page listed" told 000000070086878fb0b1b2 ask 0 0 12010000ff00
ok "nor does the command line show one" hf lun list --json csv1
ok "but null" json '.luns[0] | .uuid == null and .naa == null and .serial == null'
rmdir "$D/six/csv1.img"
ok "it can be opened" soon state_is ready
ok "then it has names" names
down

# ---- how hosts write a LUN ------------------------------------------------------------------------------
ok "a server with high numbers starts" server seven '' "
      - {lun: 5, name: five, backend: memory, size: 16M, serial: five}
      - {lun: 300, name: high, backend: memory, size: 16M, serial: high}"
ok "a memory LUN is logged without advice" logged_new five
# Linux' first command to a LUN that is added by number (Kubernetes, OpenStack): the LUN stands in the CDB, too.
tell ask 0 5 12a000002400
ok "INQUIRY with the LUN in byte 1 is answered" [ "${answer:0:4}" = 0000 ]
tell ask 0 5 12a180002400
ok "VPD pages, too" [ "$answer" = 0080000466697665 ]
ok "flat space addressing" told 0080000468696768 ask 0 $((0x412c)) 12018000ff00
ok "peripheral device addressing, as LIO, libiscsi and QEMU do it" told 0080000468696768 ask 0 $((0x012c)) 12018000ff00
ok "a reset of that LUN" told "reset 0" reset 0 $((0x012c))
ok "a number that does not exist" told 5/25/00 ask 0 $((0x012d)) 000000000000

# ---- a host whose name has a command to the terminal (CSI, U+009B) ----------------------------------------
csi=$(printf '\302\233')
ok "a host with such a name logs in" tell open "$IQN:cluster1" "$IQN:${csi}31m" 1
hf session list --json
ok "its name is escaped in JSON" grep -qF ':\u009b31m"' "$out"
ok "and in the log" logs 'ini=.*:\\xc2\\x9b31m '
hf session list
ok "and in a table" shows ':\?31m'
ok "nowhere it is raw" [ "$(cat "$D/log" "$out" | grep -c "$csi")" = 0 ]
down

ok "nothing was found by a sanitizer" clean_log
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
