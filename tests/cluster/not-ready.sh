#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The server starts, but cannot open a disk. Meanwhile a host with multipath reconnects under I/O, and the second time it boots. It
# must use and trim the disk when that is ready, without a rescan. A host that boots while the disk is offline must not hang in vgs.
# shellcheck source=/dev/null disable=SC2016,SC2154 # guests expand their commands; lib.sh has the variables
. "$(dirname "$0")/lib.sh"
. "${HF_DIR}/lib-multipath.sh"
. "${HF_DIR}/lib-server.sh"
hf_begin not-ready

disk() { holdfast --json lun list shared | jq_value -r ".luns[0].$1"; }
state_is() { expect "the disk's state" "$(disk state)" "$1"; }
sessions_are() { expect "the sessions" "$(holdfast --json session list | jq_value '[.sessions[] | select(.target)] | length')" "$1"; }

# With a directory in its place, hosts are not asked to wait for a minute, as they are for a missing file.
start_without_disk() {
	server_stop
	server "mv ${file} ${file}.away; mkdir ${file}"
	server_start
	hf_becomes state_is unfit
}

return_disk() {
	server "rmdir ${file}; mv ${file}.away ${file}"
	hf_becomes state_is ready
}

# host_reboots SECTORS: the size that it must find for both paths. A guest keeps nothing over a boot, so it runs its script again.
host_reboots() {
	guest_kill a
	multipath_boot a
	guest a "mkdir -p /etc/multipath
		echo mpatha 3${naa} >/etc/multipath/bindings
		multipathd reconfigure"
	guest a 'cp /hf/systemctl /usr/bin/systemctl
		fails sh -s -- --wait=1 </hf/a.input
		iscsiadm -m node -T $(iqn quorum) --logout
		wait_for eval "[ \$(ls -d /sys/block/sd* | wc -l) = 2 ]"
		udevadm settle'
	expect "the sizes of the paths" "$(guest_says a 'cat /sys/block/sd*/size' | xargs)" "$1 $1"
}

multipath_serve
multipath_boot a
multipath_login
file=$(disk path)
naa=$(disk naa)

say "the host reconnects"
io_start a
start_without_disk
hf_becomes sessions_are 2
# iscsid rescans after it has reconnected, but does not tell when that has ended.
guest a 'iscsiadm -m session --rescan'
paths a 0
return_disk
paths a 2
io_goes_on a
io_end a "the disk was not ready" "${HF_PATH_AIM}"

say "the host boots"
start_without_disk
host_reboots 524288
return_disk
paths a 2
guest a 'fio --name=a --filename=/dev/mapper/mpatha --offset=248M --size=8M --rw=write --direct=1 --verify=crc32c --minimal
	blkdiscard -f -o 248M -l 8M /dev/mapper/mpatha'

say "the host boots while the disk is offline"
server 'holdfast lun offline --force shared'
host_reboots 0
guest a 'vgs'
server_stop
say "done"
