#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/move-disk.md. All disks of the packaged server move while a Linux host with two paths writes verified data to one, which it
# has reserved. Each read takes 20 ms, so that the host writes before and behind the copy's position.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-server.sh"
hf_begin live-move

multipath_serve
server "holdfast lun set shared filters=delay:op=read,ms=20"
multipath_boot a
multipath_login
guest a 'dd if=/dev/urandom of=/dev/mapper/mpatha bs=1M seek=96 count=64 oflag=direct status=none
	dd if=/dev/mapper/mpatha bs=1M skip=96 count=64 iflag=direct status=none | md5sum >/tmp/sum
	for fabric in 1 2; do sg_persist --out --register --param-sark=a $(path_dev $fabric); done
	sg_persist --out --reserve --param-rk=a --prout-type=7 $(path_dev 1)'
facts() { guest_says a 'sg_inq --page=0x83 $(path_dev 1); sg_persist --read-keys $(path_dev 1) | tail -n 2; sg_persist -r $(path_dev 1) | tail -n 2'; }
before=$(facts)

say "the disks move to another directory, and back to a third one, under load"
io_start a
for move in /srv/holdfast=/srv/new /srv/new=/srv/newer; do
	server "holdfast storage replace $move --plan \$(holdfast storage replace $move --dry-run | sed -n 's/^Plan ID: //p')"
	io_goes_on a
done
io_end a "a move" 3000
expect "the disk's file" "$(holdfast --json lun list shared | jq -r '.luns[0] | "\(.state) \(.backing_store)"')" "ready /srv/newer/shared.img"

say "the host has the same disk, data and reservation, and no path has failed"
expect "the identity and the reservation" "$(facts)" "$before"
guest a 'dd if=/dev/mapper/mpatha bs=1M skip=96 count=64 iflag=direct status=none | md5sum | cmp - /tmp/sum
	paths_ready 2
	map=$(stat -Lc %Hr:%Lr /dev/mapper/mpatha)
	dmesg | fails grep -iE " $map: failing path|I/O error, dev dm"'
server_stop
say "done"
