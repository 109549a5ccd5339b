#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The programs of a Linux host for host_secrets.py, selected by the name of a link. Their state is in the working directory,
# which also has etc/ and sys/. Each target has one disk, of $VENDOR. Logins fail at the portal $DOWN, and with $BUSY no map can be made.
# The operating system is on the disk $SYSTEM. The disks have $RESERVATION, and multipathd has $KEY.
# sg_persist fails $FAILING_QUERIES times in a row. New records have node.session.scan = $SCAN, and with $UNTAGGED no tag.
# tests/cluster/host-{script,systemd}.sh have the real programs.
put() { mkdir -p "${1%/*}" && echo "$2" >"$1"; }

log_in() {
	echo "$portal" >>logins
	[ "$portal" != "${DOWN:-}" ] || exit 8
	n=$(wc -l <logins) address=${portal%,*}
	session=sys/class/iscsi_session/session$n connection=sys/class/iscsi_connection/connection$n:0
	device=$session/device/target$n/$n:0:0:0
	put "$session/targetname" "$target"
	put "$session/path" "$target,$portal"
	put "$session/state" LOGGED_IN
	put "$session/scsi_host/host$n/scan" ''
	put "$connection/persistent_address" "${address%:*}"
	put "$connection/persistent_port" "${address##*:}"
	put "$connection/ping_tmo" "$(sed -n 's/.*noop_out_timeout = //p' "$record")"
	put "$device/type" 0
	put "$device/state" running
	put "$device/vendor" "${VENDOR:-HOLDFAST}"
	put "$device/block/sd$n/dev" ''
	echo "sd$n 3$(echo "$target" | md5sum | cut -c-32)" >>disks
}

node() {
	case $* in
	'-o new') put "$record" "# BEGIN RECORD
node.session.timeo.replacement_timeout = ${REPLACEMENT:-120}${SCAN:+
node.session.scan = $SCAN}" ;;
	'-o delete') rm -r "${record%/*}" ;;
	--logout) grep -lx "$target,$portal" sys/class/iscsi_session/*/path | while read -r file; do rm -r "${file%/*}"; done ;;
	'-o update'*)
		shift 2
		while [ $# != 0 ]; do
			printf '%s\n' "$(grep -vF "$2 = " "$record")" "$2 = ${4:-<empty>}" >record
			mv record "$record"
			shift 4
		done ;;
	--login)
		count=$(sed -n 's/.*nr_sessions = //p' "$record")
		log_in
		while [ "$(grep -lsx "$target,$portal" sys/class/iscsi_session/*/path | wc -l)" -lt "${count:-1}" ]; do log_in; done ;;
	*)
		cat "$record" || exit
		echo "node.conn[0].address = $address"
		for key in password password_in; do
			grep -q "auth.$key = " "$record" || echo "node.session.auth.$key = <empty>"
		done ;;
	esac
}

case "${0##*/} $*" in
'iscsiadm -m node') ls etc/iscsi/nodes ;;
'iscsiadm -m session -P 2') cat etc/iscsi/nodes/*/*/* ;;
dmesg*) printf '[1.0] %s\n' "Command line: iscsi_password=${SECRET:-}" ' connection1:0: ping timeout' ;;
'iscsiadm -m node'*)
	echo "$*" >>arguments
	target=$4 portal=$6 address=${6%:*}
	record=etc/iscsi/nodes/$4/$address,${6##*:}/default
	[ -z "${UNTAGGED:-}" ] || record=${record%,*}
	shift 6
	node "$@" ;;
'systemctl is-enabled'*) [ -e "etc/enable/$3" ] ;;
'systemctl is-active'*) [ -e "etc/start/$3" ] ;;
'systemctl enable'* | 'systemctl start'*) put "etc/$1/$2" '' ;;
'systemctl restart --no-block'*) put "etc/start/$3" '' ;;
'systemctl daemon-reload' | 'udevadm control --reload' | findmnt*) ;;
sg_persist*)
	echo >>queries
	[ "$(wc -l <queries)" -gt "${FAILING_QUERIES:-0}" ] && rm queries && echo "${RESERVATION:-}" ;;
'multipathd getprkey'*) echo "${KEY:-none}" ;;
lsblk*) echo "${SYSTEM:-vda}" ;;
'dmsetup splitname'*) echo "${5%-*}" ;;
'vgchange --refresh vms') [ -z "${BUSY:-}" ] && rm -r sys/class/iscsi_session/*/device/*/*/block/*/holders ;;
'multipath -a'*) echo "$2" >>etc/wwids ;;
'multipathd reconfigure') [ -n "${BUSY:-}" ] || [ ! -e etc/wwids ] || cp etc/wwids maps ;;
'multipathd show paths'*)
	while read -r disk wwid; do
		if grep -qsx "$wwid" maps; then echo "$disk|$wwid|$wwid|${STATE:-active ready}"; else echo "$disk|$wwid|[orphan]|undef undef"; fi
	done <disks ;;
*) exit 2 ;;
esac
