#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Which images of backend: tcmu are served. holdfastd --check and the daemon must agree on each, and both show the backing files.
#
#	tests/tcmu/images.sh [BUILD]
# shellcheck disable=SC2154
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/local_lib.sh"
mkdir "$D/vm" "$D/vm/sub" "$D/vm2"
V=$(realpath "$D/vm")

conf() { # FILE LUNS
	cat > "$1" <<-END
		state_dir: $D/state
		data_dir: $V
		control: $S
		$LIMITS
		portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
		targets: [{name: $IQN:t, initiators: ["*"], luns: [$2]}]
	END
}
new() { qemu-img create -q -f qcow2 "$@"; }
over() { new -u -F "$2" -b "$3" "${@:4}" "$1" 1M; }	# IMAGE FORMAT BACKING [OPTION...]
poke() { printf '%b' "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }	# FILE OFFSET BYTES
# As qemu-img did before 6.1 without -F: the first extension, which has the format, gets an unknown type.
unrecorded() { over "$1" raw "$2" -o compat=0.10 && poke "$1" 72 '\x01'; }

images() (
	set -e
	cd "$V"
	yes | head -c 1M > raw
	cp raw sub/raw
	cp raw ../vm2/raw
	new plain 1M
	qemu-io -c 'write 0 1M' plain
	over mid raw sub/raw
	over chain qcow2 mid
	qemu-img convert -c -O qcow2 plain compressed
	over over_compressed qcow2 compressed
	cp plain zeroed
	qemu-io -c 'write -z 0 64k' zeroed
	new -o cluster_size=128K large 1M
	new -o extended_l2=on subclusters 1M
	new -o refcount_bits=8 refcounts 1M
	new -o data_file=data external 1M
	over over_external qcow2 external
	cp plain snapshot
	qemu-img snapshot -c a snapshot
	cp plain dirty
	poke dirty 79 '\x01'
	new shrunk 2G
	qemu-img resize -q --shrink shrunk 1M
	new -F raw -b raw longer 2M
	qemu-img create -q -f qcow version1 1M
	over over_version1 qcow version1
	over mislabelled qcow2 raw
	over orphan raw none
	over loop qcow2 back
	over back qcow2 loop
	mkfifo fifo
	over over_fifo raw fifo
	over newline raw $'a\nb'
	over 1 raw raw
	for i in {2..17}; do over "$i" qcow2 $((i - 1)); done
	unrecorded old_raw raw
	unrecorded old_qcow2 plain
	unrecorded old_chain mid
	unrecorded old_version1 version1
	over absolute raw "${V}2/raw"
	over dots raw ../vm2/raw
	ln -s ../vm2/raw link
	over linked raw link
	over deep qcow2 dots
	for name in allowed elsewhere anywhere; do cp dots $name; done
	cp plain sized
	# The daemon would repair this one's reference counts and clear its autoclear bit.
	cp plain crashed
	poke crashed $((0x10000)) '\0\0\0\0\0\0\0\0'
	poke crashed 95 '\x80'
	head -c 5000 raw > odd
	cp raw unzoned
	cp raw not_qcow2
)
images > "$out" 2> "$err"
rc=$?
ok "the images are made" [ $rc = 0 ]
[ $rc = 0 ] || result

# IMAGE | more keys | words of the refusal; none: it is served
table="chain||
16||
old_raw||
old_qcow2||
crashed||
allowed|backing_dir: ../vm2|
anywhere|backing_dir: /|
not_qcow2||is no qcow2 image
compressed||is compressed
over_compressed||is compressed
zeroed||allocated and zero
large||clusters of more than 64K
subclusters||has subclusters
refcounts||not 16 bits long
external||has its data in another file
over_external||has its data in another file
snapshot||has snapshots inside
dirty||was not closed cleanly
shrunk||the plugin cannot open $V/shrunk: L1 size is incorrect
longer||needs the same size
sized|size: 2M|and not its size
version1||is no qcow2 image
over_version1||neither raw nor qcow2
mislabelled||records that format for it
orphan||No such file
loop||is its own backing file
over_fifo||neither a file nor a block device
newline||control character
17||more than 16 backing files
old_chain||does not record the format
old_version1||does not record the format
absolute||(expected backing_dir: ${V}2,
dots||${V}2/raw is outside
linked||${V}2/raw is outside
deep||${V}2/raw is outside
elsewhere|backing_dir: sub|${V}2/raw is outside
odd|handler: file_optical|is no image of a DVD
unzoned|handler: file_zbc|is no disk of handler_file_zbc"
lun() { # IMAGE [KEYS]
	local handler=', handler: qcow'
	[[ ${2:-} != handler:* ]] || handler=
	echo "{lun: 0, name: i$1, backend: tcmu, config: '$1'$handler${2:+, $2}}"
}
check() { conf "$D/one.yaml" "$(lun "$@")"; check_config "$D/one.yaml"; }
served() { hf --json lun list "i$1"; json '.luns[0].state == "ready"'; }
refused() { hf --json lun list "i$1"; json ".luns[0] | .state != \"ready\" and (.why // \"\" | contains(\"$2\"))"; }
contents() { find "$V" -type f ! -name '.holdfast-config*' -print0 | sort -z | xargs -0 cksum; }
silent() { [ "$rc" = 0 ] && [ ! -s "$err" ]; }

# A check that hangs is given up. That takes 10 s, so it runs beside the rest.
printf '#!/bin/sh\nexec sleep 600\n' > "$D/hangs"
chmod +x "$D/hangs"
conf "$D/hangs.yaml" "$(lun plain)"
HOLDFAST_TCMU=$D/hangs timeout 120 "$B/holdfastd" --check --config "$D/hangs.yaml" > "$D/hangs.out" 2>&1 &
hanging=$!

before=$(contents)
while IFS='|' read -r image keys words; do
	check "$image" "$keys"
	if [ -n "$words" ]; then
		ok "--check refuses $image" says 1 "$words"
	else
		ok "--check passes $image" silent
	fi
done <<< "$table"
ok "--check has written nothing" [ "$(contents)" = "$before" ]
check chain
lines="ichain: backing file $V/mid (qcow2)
ichain: backing file $V/sub/raw (raw)"
ok "--check lists the backing files" [ "$(grep 'backing file' "$out")" = "$lines" ]
flock "$V/plain" "$B/holdfastd" --check --config "$D/hangs.yaml" > "$out" 2> "$err"
rc=$?
ok "an image in use is a warning" says 0 "$V/plain is used by another process"
flock "$V/mid" "$B/holdfastd" --check --config "$D/one.yaml" > "$out" 2> "$err"
rc=$?
ok "and so is a backing file in use" says 0 "the backing file $V/mid is served as a LUN or written"

# The directory of a block device holds everybody's disks. The loop device goes when its descriptor is closed.
if have_loop_devices; then
	set_up over "$V/on_device" raw /dev/null
	truncate -s 1M "$V/on_device"
	set_up losetup -f --show "$V/on_device"
	device=$(cat "$out")
	exec 8< "$device"
	losetup -d "$device"
	conf "$D/two.yaml" "{lun: 0, name: device, backend: tcmu, handler: qcow, config: $device}"
	check_config "$D/two.yaml"
	ok "an image on a device needs backing_dir for /dev" says 1 "/dev/null is outside"
	exec 8<&-
else
	skip "an image on a device: no loop devices"
fi

# The daemon would serve only one of the two, whichever opens first.
both() { conf "$D/two.yaml" "$(lun "$1"), {lun: 1, name: base, $2}"; check_config "$D/two.yaml"; }	# IMAGE KEYS
both chain "path: sub/raw"
ok "--check refuses a backing file that is a LUN" says 1 "$V/sub/raw is the disk of LUN base"
both chain "backend: tcmu, handler: qcow, config: mid, readonly: on"
ok "also an image that is read-only" says 1 "$V/mid is the disk of LUN base"
both chain "path: sub/raw, online: off"
ok "but not one that is offline" silent
both chain "path: raw"
ok "nor another file" silent

# Some images are backing files of others, which would wait for their locks. So the daemon serves copies.
luns='' n=0
while IFS='|' read -r image keys words; do
	entry=$(lun "$image" "$keys")
	case $image in compressed | external | version1 | 16 | dots)
		cp "$V/$image" "$V/$image.copy"
		entry=${entry/\'$image\'/$image.copy}
	esac
	luns+="${entry/lun: 0/lun: $((n++))}, "
done <<< "$table"
conf "$D/a.yaml" "$luns"
ok "it starts" start "$D/a.yaml"
while IFS='|' read -r image keys words; do
	if [ -n "$words" ]; then
		ok "the daemon refuses $image" soon refused "$image" "$words"
	else
		ok "the daemon serves $image" soon served "$image"
	fi
done <<< "$table"
hf lun list ichain
ok "lun list has the backing files" [ "$(grep 'backing file' "$out")" = "$lines" ]
hf --json lun list ichain
ok "also in JSON" json ".luns[0].backing == [{path: \"$V/mid\", format: \"qcow2\"}, {path: \"$V/sub/raw\", format: \"raw\"}]"
hf --json lun list icrashed
ok "an image without any" json '.luns[0].backing == []'
check chain
ok "--check passes an image that the daemon serves" silent
ok "and lists its backing files" shows "backing file $V/mid"
hf lun add "$IQN:t" base path=sub/raw
ok "lun add refuses a backing file" says 1 "is the backing file of another LUN"
truncate -s 1M "$V/other"
hf lun add "$IQN:t" base path=other --dry-run
ok "but no other file" [ "$rc" = 0 ]
hf lun add "$IQN:t" base path=sub/raw readonly=on
ok "not read-only either" says 1 "is the backing file of another LUN"
hf lun add "$IQN:t" base backend=tcmu handler=qcow config=mid
ok "nor as an image" says 1 "is the backing file of another LUN"
set_up over "$V/overlay" raw other
set_up hf lun add "$IQN:t" base path=other
cp "$D/a.yaml" "$D/before"
hf lun add "$IQN:t" overlay backend=tcmu handler=qcow config=overlay
ok "lun add refuses an overlay whose base is a LUN" says 1 "has a backing file that is the disk of another LUN"
ok "and changes nothing" cmp -s "$D/a.yaml" "$D/before"
set_up hf lun offline base
hf lun add "$IQN:t" overlay backend=tcmu handler=qcow config=overlay
ok "unless the base is offline" [ "$rc" = 0 ]
hf lun online base
ok "lun online refuses the base then" says 1 "is the backing file of another LUN"
set_up hf lun offline overlay
hf lun online base
ok "unless the overlay is offline" [ "$rc" = 0 ]
cp "$D/a.yaml" "$D/before"
hf --json lun list overlay
hf lun online "$IQN:t/$(jq '.luns[0].lun' < "$out")"
ok "lun online refuses an overlay whose base is a LUN" says 1 "has a backing file that is the disk of another LUN"
ok "and leaves it offline" cmp -s "$D/a.yaml" "$D/before"
hf lun online overlay --force
ok "unless it is forced" [ "$rc" = 0 ]
set_up hf lun offline base
sed -i 's|backing_dir: sub|backing_dir: ../vm2|; s|, backing_dir: /}|}|' "$D/a.yaml"
hf reload --force
ok "a reload grants a directory" soon served elsewhere
ok "and withdraws one" soon refused anywhere "is outside"
hf --json lun list ianywhere
ok "a LUN that is closed has no backing files" json '.luns[0].backing == []'
ok "it ends" finish TERM

wait $hanging
ok "a check that hangs is an error" [ $? = 1 ]
ok "which says so" grep -q "of a backing file does not answer" "$D/hangs.out"
ok "no message of a sanitizer" clean_log
result
