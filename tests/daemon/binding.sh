#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A LUN is bound to its block device. Links stand for the names that the kernel gives to other disks after a reboot.
# tests/unit/test_device_id.c has the kinds of devices.
#
#	tests/daemon/binding.sh [BUILD]
# shellcheck disable=SC2016,SC2154,SC2317
# shellcheck source=/dev/null
. "$(dirname "$0")/upgrade_disks_lib.sh"
have_loop_devices || { skip "all of it: no loop devices"; result; }
declare -A dev
leave() {
	end_programs
	for d in "${dev[@]}"; do losetup -d "$d"; done
	cleanup
}
trap leave EXIT

# attach NAME BYTE: a disk whose first block is full of BYTE.
attach() {
	[ -e "$D/$1.img" ] || { head -c 512 /dev/zero | tr '\0' "\\$2" > "$D/$1.img" && truncate -s 4M "$D/$1.img"; }
	dev[$1]=$(losetup -f --show "$D/$1.img")
}
leads() { ln -sfn "${dev[$2]}" "$D/$1"; }
up() { start "$D/a.yaml" && log_in; }
down() { hosts_stop && finish TERM; }
serves() { soon state_is "$1" ready && ready "$2" && reads 0 "$2" 0 "$3"; }
# NOT READY, MANUAL INTERVENTION REQUIRED, and no write arrives.
refuses() { soon state_is "$1" wrong_disk && soon not_ready "$2" && told "status 02" write 0 "$2" 512; }
not_ready() { tell ask 0 "$1" "$TUR" && [[ $answer =~ 0?2.04.03 ]]; }
wwid() { tell ask 0 0 12018300ff00 && page=$answer; }
same_wwid() { told "$page" ask 0 0 12018300ff00; }
marks() { cat "$D"/state.disks/* | cksum; }

for disk in data:001 iso:002 strange:003 copy:004; do set_up attach "${disk%:*}" "${disk#*:}"; done
leads sdb data
leads sdc iso
serve "      - {lun: 0, name: data, path: $D/sdb, snapshots: {reserve: 0}}
      - {lun: 1, name: iso, path: $D/sdc, readonly: on}"
ok "both are served" eval 'serves data 0 01 && serves iso 1 02'
set_up wwid
set_up good register 0 0 0xa
set_up good reserve 0 0 0xa 1
set_up hf snapshot create data one
check_config "$D/a.yaml"
ok "--check has no objection" eval "[ $rc = 0 ] && ! grep -q 'another disk' '$err'"
rm "$D/sdb"
ok "a device that loses its name is reported" eval 'soon state_is data inaccessible && reads 0 0 0 01'
leads sdb data
ok "until it has it again" serves data 0 01

down
rm "$D/sdb" && cp -a "${dev[data]}" "$D/sdb"
if head -c 1 "$D/sdb" > /dev/null 2>&1; then
	set_up up
	rm "$D/sdb" && cp -a "${dev[data]}" "$D/sdb"
	check_config "$D/a.yaml"
	ok "a device node that was made anew is no deleted disk" test "$rc" = 0
else
	skip "a device node that was made anew: TMPDIR allows no devices"
	leads sdb data
	set_up up
fi

# ---- another disk under the same path ---------------------------------------------------------------
down
leads sdb strange
leads sdc copy
before=$(marks)
check_config "$D/a.yaml"
ok "--check names both disks" says 1 "(found loop $D/strange.img; expected loop $D/data.img)"
ok "also of a read-only LUN" says 1 "holdfast lun adopt iso"
set_up up
ok "a disk that was never served is refused" refuses data 0
ok "also for a read-only LUN" refuses iso 1
ok "hosts still get the LUN's capacity" told 00001fff00000200 ask 0 0 "${CAPACITY}"
ok "the log says what to do" logs "event=lun_failed .*holdfast lun adopt data"
hf status --check
ok "the status is critical" eval "[ $rc = 2 ] && grep -q CRITICAL '$out'"
ok "the disk is not marked" [ "$(marks)" = "$before" ]
hf lun offline data --force
hf snapshot rollback data@one --force --no-snapshot
ok "nor rolled back" says 1 "is not the device with which LUN data was served"
hf lun online data
ok "lun online reports it" says 1 "leads to another disk"
ok "it has its data" [ "$(head -c 512 "${dev[strange]}" | tr -d '\003' | wc -c)" = 0 ]
leads sdb data
leads sdc iso
hf lun online data
ok "the right disks are served without a restart" eval 'serves data 0 01 && serves iso 1 02'

down
leads sdb iso
ln -sfn "$D/strange.img" "$D/sdc"
set_up up
ok "the disk of a read-only LUN is refused, although it has no mark" refuses data 0
ok "and so is a file" refuses iso 1

# ---- the same disk ----------------------------------------------------------------------------------
down
old=${dev[data]}
truncate -s 8M "$D/data.img"
set_up attach data
losetup -d "$old"
leads sdb data
leads sdc iso
set_up up
ok "with another number and a larger size it is served" serves data 0 01

# ---- LUNs of version 0.3.0 have no record -------------------------------------------------------------
down
rm "$D"/state/*.device
set_up up
ok "a LUN without a record is served" serves data 0 01
down
leads sdb strange
set_up up
ok "and has learnt its disk" refuses data 0
leads sdb data
set_up serves data 0 01

rm "$D"/state/*.device
leads sdb strange
before=$(marks)
ok "a handover" upgrade --force
ok "keeps the open disk" eval 'soon state_is data replaced && ready 0 && reads 0 0 0 01'
ok "and records that one" soon grep -qs "^loop $D/data.img" "$D/state/$(basename "$(grep -l /data "$D"/state/*.state)" .state).device"
set_up good register 1 0 0xb
down
ok "the disk that has the name now gets no mark" [ "$(marks)" = "$before" ]
set_up up
ok "and is refused after a restart" refuses data 0

# ---- what the administrator decides -------------------------------------------------------------------
leads sdb copy
hf lun adopt data
ok "another disk is adopted" serves data 0 04
ok "with the LUN's WWID" same_wwid
ok "and its reservation" conflicts write 1 0 512
down
leads sdb data
set_up up
ok "then the former one is refused" refuses data 0
leads sdb copy
ok "and the adopted one is served" serves data 0 04

hf lun offline data --force
sed "s,path: $D/sdb,path: ${dev[strange]},; s/online: off/online: on/" "$D/a.yaml" > "$D/typo.yaml"
check_config "$D/typo.yaml"
ok "--check warns of a new path to another disk" says 0 "${dev[strange]} is another disk than $D/sdb was"
sed -i "s,path: ${dev[strange]},path: ${dev[copy]}," "$D/typo.yaml"
check_config "$D/typo.yaml"
ok "but not to the same one" eval '[ $rc = 0 ] && ! grep -q "another disk than" "$err"'
hf lun set data "path=${dev[strange]}" --force
hf lun online data
ok "another path is a move" serves data 0 03
ok "which is logged" logs "event=lun_rebound lun=data .*strange.img.*copy.img"
ok "with a warning about the name" logs "event=lun_unstable_name lun=data .*${dev[strange]} may be another disk after a reboot"
check_config "$D/a.yaml"
ok "which --check gives, too" says 0 "${dev[strange]} may be another disk after a reboot"

down
sed -i s/iso.img/isp.img/ "$D"/state/*.device
set_up up
ok "a damaged record is not taken for a missing one" eval 'refuses iso 1 && logs "record of its device is damaged"'
hf lun adopt iso
ok "lun adopt replaces it" serves iso 1 02

# ---- increments ---------------------------------------------------------------------------------------
since() { hf snapshot create data "$2" && hf --json snapshot send "data@$2" --since "$1" --dry-run && json ".since == $3"; }
set_up hf snapshot create data two
down
set_up up
set_up serves data 0 03
ok "a device that was closed is read whole" since two three null
ok "and then only its changes" since three four '"three"'
end_daemon
result
