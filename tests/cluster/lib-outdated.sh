# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016,SC2034 # guests expand their commands; scenarios read the table
# Sourced by scenarios after lib.sh. Checks of the outdated devices of host a.
#
#	HF_PROBES				commands that ask the device $disk much of what its driver has asked
#	old_device_is_refused DEVICE TOOL...	runs them and all kinds of rescan on each path; a write to DEVICE must fail then
#	outdated_is COMMAND LEVEL		the level of host_outdated at this `holdfast`, or ""

HF_PROBES=('lshw -class disk' 'sg_inq $disk' 'sg_persist $disk' 'sg_modes $disk' 'sg_vpd -a $disk' 'sdparm -i $disk'
	'smartctl -i -d scsi $disk' '/lib/udev/scsi_id -g $disk' 'rescan-scsi-bus.sh -s')

old_device_is_refused() {
	local tools
	printf -v tools '%s >/dev/null || [ $? != 127 ]; ' "${@:2}"
	guest a 'for disk in /dev/sd?; do '"${tools}"' echo 1 >/sys/block/${disk##*/}/device/rescan; done
		iscsiadm -m session --rescan
		dmesg -C
		fails dd if=/dev/urandom of='"$1"' bs=4k count=1 oflag=direct conv=nocreat
		dmesg | grep -E "ASC=0x27|Write protected"'
}

outdated_is() {
	expect "host_outdated" \
		"$($1 --json problem list | jq -r '.problems[] | select(.kind == "host_outdated") | .level | ascii_downcase')" "$2"
}
