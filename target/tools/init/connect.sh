#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Connects this host to its Holdfast targets, now and at every boot. It contains CHAP secrets.
# Run it as root. It can be repeated, and never ends a session. Exit status: 0 if all paths work.
# With once=yes below, it is for temporary LUNs: it logs in on one path, and not at a boot.
#
#	--check		changes nothing; describes this host without secrets, lists what differs,
#			and exits with 1 if anything does
#	--wait=SECONDS	how long a login or a new disk may take (default: 30)
#	--logout	for temporary LUNs: ends their sessions, and removes their node records
#
# It is a subshell, so that a failure does not end a shell into which it is pasted.
# shellcheck disable=SC2154,SC2317 # the settings define variables, and each_path calls functions
(
set -e
#@SETTINGS@

# Has a file TARGET/PORTAL for each path, with the time of the last script. TARGET/.PORTAL has the
# number of sessions that a script has asked for.
stamps=/etc/iscsi/holdfast
# Has a copy of each node record, under its path in open-iscsi's database.
copies=/etc/iscsi/holdfast-records
drop_ins=/etc/multipath/conf.d
nl='
'
check='' logout='' wait=30 status=0 changed='' unreachable='' postponed='' boot_paths=''

fail() { printf 'Failed: %s\n' "$*" >&2; status=1; }
die() { fail "$@"; exit 1; }

# change DESCRIPTION COMMAND...: runs the command, or with --check only reports it.
change() {
	if [ -n "$check" ]; then
		printf 'Needed: %s\n' "$1"
		status=1
		return
	fi
	printf 'Changing: %s\n' "$1"
	description=$1 changed=yes
	shift
	"$@" >/dev/null || die "$description"
}

write_file() {
	mkdir -p "${1%/*}" && printf '%s\n' "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1"
}

# install_file PATH TEXT
install_file() {
	set -- "$1" "# Written by the script of 'holdfast host script', which undoes any edit.$nl$2"
	[ "$(cat "$1" 2>/dev/null)" = "$2" ] || change "write $1" write_file "$@"
}

enable_unit() {
	systemctl is-enabled --quiet "$1" 2>/dev/null || change "enable $1" systemctl enable "$1"
}

start_unit() {
	enable_unit "$1"
	systemctl is-active --quiet "$1" || change "start $1" systemctl start "$1"
}

# Sets value to the first line of a file, or to nothing: devices can vanish at any time.
get() { read -r value 2>/dev/null <"$1" || value=''; }

# ---- settings

choose_settings() {
	login_timeout='' noop_out_interval='' noop_out_timeout='' time2wait=''
	fast_io_fail_tmo=5 no_path_retry=60
	if [ "$deployment" = two-servers ]; then
		login_timeout=2 noop_out_interval=1 noop_out_timeout=2 time2wait=1
		no_path_retry=queue
	elif [ "$multipath" = yes ]; then
		login_timeout=5 noop_out_interval=2 noop_out_timeout=3
	fi
	# The administrator, or the script of another installation, may depend on it.
	if grep -Eqs '^\s*(no_path_retry\s+"?queue|features\s.*queue_if_no_path)' \
		/etc/multipath.conf "$drop_ins"/*.conf; then
		no_path_retry=queue
	fi
	# shellcheck source=/dev/null
	[ ! -e /etc/iscsi/holdfast.conf ] || . /etc/iscsi/holdfast.conf
	case $login_timeout$noop_out_interval$noop_out_timeout$fast_io_fail_tmo in
	*[!0-9]*) die "/etc/iscsi/holdfast.conf has a bad timeout (expected seconds)" ;;
	esac
}

# On another host the script would replace a good secret, and only the next login would fail.
check_host() {
	command -v iscsiadm >/dev/null || die "no iscsiadm (expected root, and open-iscsi)"
	[ "$multipath" != yes ] || command -v multipathd >/dev/null ||
		die "each disk would appear once for each path: install multipath-tools"
	# Its first start generates the IQN.
	start_unit iscsid
	iqn=$(sed -n 's/^InitiatorName=\(.*\)/\L\1/p' /etc/iscsi/initiatorname.iscsi)
	with_initiators check_iqn
}

check_iqn() {
	for name; do
		# shellcheck disable=SC2254 # it is a pattern
		case $iqn in $name) return ;; esac
	done
	die "this script is for $*, not $iqn"
}

check_stamp() {
	get "$stamps/$target/$portal"
	[ "${value:-0}" -le "$created" ] ||
		die "a newer script has run ($stamps/$target/$portal): use 'holdfast host script'"
}

# ---- what the boot depends on

find_system_disks() {
	system_disks=$nl$(for directory in / /usr /boot; do
		lsblk -nsro KNAME "$(findmnt -nvo SOURCE -T $directory)" 2>/dev/null || :
	done)$nl
}

# has_system_disk SESSIONS: whether one of them has a disk of the target with the operating system.
# Sets block to its directory in sysfs.
has_system_disk() {
	for session in $1; do
		get "$session/targetname"
		[ "$value" = "$target" ] || continue
		for block in "$session"/device/target*/*:*/block/*; do
			case $system_disks in *"$nl${block##*/}$nl"*) return 0 ;; esac
		done
	done
	return 1
}

# Once multipathd claims a disk, nothing can be mounted from a single path of it.
check_boot() {
	if has_system_disk '/sys/class/iscsi_session/session*'; then
		no_path_retry=queue
		[ "$multipath" != yes ] || grep -qs ^mpath- "$block"/holders/*/dm/uuid ||
			die "this host boots from $target without multipath: add multipath to its" \
				"initramfs first, or use a script for one network"
	fi
	[ "$multipath" = yes ] || return 0
	for file in /etc/fstab /etc/crypttab; do
		! grep -sv '^\s*#' "$file" | grep -qF -- "-iscsi-$target-lun-" ||
			die "$file has a by-path name of $target, which fails with multipath" \
				"(expected UUID= or /dev/disk/by-id/wwn-*)"
	done
}

# ---- open-iscsi

node() { iscsiadm -m node -T "$target" -p "$portal" "$@"; }

# differences [-n KEY -v VALUE]...: sets keys to those that have another value in the record.
differences() {
	keys=''
	while [ $# != 0 ]; do
		case $record$nl in
		*"$nl$2 = ${4:-<empty>}$nl"*) ;;
		*) keys="$keys ${2##*.}" ;;
		esac
		shift 4
	done
}

# each_record COMMAND...: runs it with file set to each iface's record of the path, and database to
# the directory of open-iscsi, which differs between distributions.
each_record() {
	found=''
	for address in $(printf '%s\n' "$record" | sed -n 's/^node.conn.0..address = //p' | sort -u); do
		for database in /etc/iscsi /var/lib/iscsi; do
			# A record without a portal group tag is the file ADDRESS,PORT.
			file=$database/nodes/$target/$address,${portal##*:}
			for file in "$file"/* "${file%,*}"; do
				[ -f "$file" ] || continue
				found=yes
				"$@" || return
			done
		done
	done
	[ -n "$found" ] || die "the record of $target at $portal is in neither" \
		"/etc/iscsi/nodes nor /var/lib/iscsi/nodes"
}

# write_key KEY VALUE: only the shell itself handles the value. The new file is not beside the
# record, where open-iscsi would take it for the record of another iface.
write_key() (
	umask 077
	new=$database/holdfast-record.new
	{ sed "/^$1 = /d" "$file" && { [ -z "$2" ] || printf '%s = %s\n' "$1" "$2"; }; } >"$new" &&
		sync "$new" && mv "$new" "$file"
)

# iscsiadm takes values only as arguments, which every user of the host can read.
write_keys() {
	left=$(($# / 4))
	while [ "$left" != 0 ]; do
		case $2 in
		*.auth.password | *.auth.password_in) each_record write_key "$2" "$4" || return ;;
		*) set -- "$@" "$1" "$2" "$3" "$4" ;;
		esac
		shift 4
		left=$((left - 1))
	done
	node -o update "$@"
}

update_record() {
	differences "$@"
	[ -z "$keys" ] || change "set$keys for $target at $portal" write_keys "$@"
}

# The copy is of a static record, so a record of another type shows a later discovery. The
# deletion of a discovery deletes each record to which it still has a link. Static is the default,
# and open-iscsi 2.1.9 to 2.1.11 cannot delete a record that has the word.
copy_record() {
	! grep -Eqx 'node.discovery_type = (send_targets|isns|static)' "$file" ||
		write_key node.discovery_type '' || return
	name=${file#"$database/nodes/"}
	copy=$copies/$name
	rm -f "$database"/send_targets/*/"$(echo "$name" | tr / ,)"
	[ "$(cat "$copy" 2>/dev/null)" = "$(cat "$file")" ] ||
		(umask 077 && write_file "$copy" "$(cat "$file")")
}

copy_records() {
	record=$(node)
	each_record copy_record || die "copy the record of $target at $portal"
}

# A higher number that the administrator has chosen stays.
store_session_count() {
	count=$(printf '%s\n' "$record" | sed -n 's/^node.session.nr_sessions = //p' | sort -n | head -n 1)
	get "$stamps/$target/.$portal"
	own=${value:-1}
	[ "${count:=1}" -le "$per_path" ] || [ "$count" = "$own" ] || return 0
	[ "$count" = "$per_path" ] || update_record -n node.session.nr_sessions -v "$per_path"
	[ -n "$check" ] || [ "$own" = "$per_path" ] ||
		write_file "$stamps/$target/.$portal" "$per_path"
	[ "$count" -le "$per_path" ] || note_surplus
}

# The oldest sessions stay, because the first one usually holds the host's reservations.
note_surplus() {
	for id in $(for session in $sessions; do
		get "$session/ifacename"
		echo "${session##*session} $value"
	done | sort -n | awk -v keep="$per_path" '++seen[$2] > keep { print $1 }'); do
		echo "Note: a surplus session ends at the next boot, or with:" \
			"iscsiadm -m session -r $id --logout"
	done
}

store_record() {
	get "$stamps/$target/$portal"
	[ -n "$check" ] || [ "$value" = "$created" ] ||
		write_file "$stamps/$target/$portal" "$created"
	find_sessions
	if ! record=$(node --show 2>/dev/null); then
		change "add $target at $portal" node -o new
		[ -z "$check" ] || return 0
		# A shutdown ends each session that has a record, unless that says onboot.
		! has_system_disk "$sessions" || node -o update -n node.startup -v onboot
		record=$(node --show)
	fi
	# A path for booting keeps its startup mode and its timeouts.
	if [ "${record#*.startup = onboot}" != "$record" ] || has_system_disk "$sessions"; then
		boot_paths="$boot_paths $target,$portal "
		update_record "$@"
		[ -z "$keys" ] ||
			echo "Note: give the new secret for $target to the initramfs or firmware."
		return
	fi
	set -- "$@" -n node.startup -v automatic -n node.leading_login -v No \
		-n node.session.reopen_max -v 0
	# multipathd shortens it in the sessions whose disks it has claimed.
	value=${record#*.replacement_timeout = }
	value=${value%%"$nl"*}
	[ "$value" -ge 120 ] || [ "$value" -lt 0 ] ||
		set -- "$@" -n node.session.timeo.replacement_timeout -v 120
	# The boot waits for the product of the two while any portal is down, so it stays at 120 s.
	[ -z "$login_timeout" ] ||
		set -- "$@" -n 'node.conn[0].timeo.login_timeout' -v "$login_timeout" \
			-n node.session.initial_login_retry_max -v $((119 / login_timeout + 1))
	[ -z "$noop_out_interval" ] ||
		set -- "$@" -n 'node.conn[0].timeo.noop_out_interval' -v "$noop_out_interval"
	[ -z "$noop_out_timeout" ] ||
		set -- "$@" -n 'node.conn[0].timeo.noop_out_timeout' -v "$noop_out_timeout"
	[ -z "$time2wait" ] || set -- "$@" -n node.session.iscsi.DefaultTime2Wait -v "$time2wait"
	update_record "$@"
	store_session_count
}

# A discovery replaces the records with the defaults of iscsid.conf: no secret, and no login at boot.
install_records_service() {
	# shellcheck disable=SC2016 # the text of a script
	install_file /etc/iscsi/holdfast-records.sh '
# Restores each node record that a discovery has replaced. The copies follow all other changes.
umask 077
# put DIRECTORY FILE: replaces the file with the standard input, through that directory.
put() { cat >"$1/holdfast-record.new" && sync "$1/holdfast-record.new" && mv "$1/holdfast-record.new" "$2"; }
for copy in '$copies'/*/*/* '$copies'/*/*; do
	[ -f "$copy" ] || continue
	name=${copy#'$copies'/} database=/var/lib/iscsi
	[ -e "$database/nodes/$name" ] || database=/etc/iscsi
	file=$database/nodes/$name
	if [ ! -e "$file" ]; then
		rm -f "$copy"
	elif grep -Eqx "node.discovery_type = (send_targets|isns)" "$file"; then
		echo "Restoring $file, which a discovery has replaced"
		# A secret that is not from iscsid.conf was set after the discovery, and stays.
		secret=$(sed -n "s/^node.session.auth.password = //p" "$file") auth=$copy
		[ -z "$secret" ] || printf "%s\n" "$secret" | grep -qsFf - /etc/iscsi/iscsid.conf || auth=$file
		{ grep -v "^node.session.auth" "$copy"; grep "^node.session.auth" "$auth"; } | put $database "$file"
		# Otherwise the deletion of that discovery would delete the record.
		rm -f $database/send_targets/*/"$(echo "$name" | tr / ,)"
	elif [ -s "$file" ] && [ "$(cat "$file")" != "$(cat "$copy")" ]; then
		put '$copies' "$copy" <"$file"
	fi
done'
	install_file /etc/systemd/system/holdfast-records.service '[Unit]
Description=Restore the node records of Holdfast targets after a discovery
DefaultDependencies=no
RequiresMountsFor=/var/lib/iscsi
After=systemd-remount-fs.service
Before=open-iscsi.service iscsi.service holdfast-login.service

[Service]
Type=oneshot
ExecStart=/bin/sh /etc/iscsi/holdfast-records.sh

# Also before a restart of open-iscsi.service, which has this alias.
[Install]
WantedBy=iscsi.service'
}

# A device that is created while its LUN is offline has the size 0. Nothing sends it a command, so it
# would never get the unit attention of the LUN's return.
install_attach_service() {
	# shellcheck disable=SC2016 # the text of a script
	install_file /etc/iscsi/holdfast-attach.sh '
# Replaces the device HOST:CHANNEL:TARGET:LUN, which has no size, when its LUN is ready.
device=/sys/class/scsi_device/$1/device
while sleep 3 && [ "$(cat "$device"/block/*/size)" = 0 ]; do
	sg_turs "/dev/$(ls "$device/block")" >/dev/null 2>&1
	[ $? != 2 ] || continue # not ready
	echo 1 >"$device/delete"
	echo "${1#*:}" | tr : " " >"/sys/class/scsi_host/host${1%%:*}/scan"
done'
	install_file /etc/systemd/system/holdfast-attach@.service '[Unit]
Description=Attach the Holdfast disk %i when it comes online
DefaultDependencies=no
Conflicts=shutdown.target
Before=shutdown.target

[Service]
ExecStart=/bin/sh /etc/iscsi/holdfast-attach.sh %i'
}

# open-iscsi reconnects a session for ever, but gives up a first login.
install_login_service() {
	changed=''
	install_records_service
	install_attach_service
	# shellcheck disable=SC2016 # the text of a script
	install_file /etc/iscsi/holdfast-login.sh '
# Repeats each login until it succeeds or is refused (24), or its record is removed or manual.
for path in '$stamps'/*/*; do
	portal=${path##*/} target=${path%/*}
	target=${target##*/}
	while iscsiadm -m node -T "$target" -p "$portal" | grep -qx "node.startup = automatic" &&
		! iscsiadm -m session 2>/dev/null | grep -qF " $portal $target "; do
		iscsiadm -m node -T "$target" -p "$portal" --login
		case $? in 0 | 24) break ;; esac
		sleep 5
	done &
done
wait
# A failed unit would not log out at shutdown.
! systemctl is-failed --quiet open-iscsi || systemctl start --no-block open-iscsi'
	install_file /etc/systemd/system/holdfast-login.service '[Unit]
Description=Login to Holdfast portals that were unreachable at boot
Wants=open-iscsi.service holdfast-records.service
After=open-iscsi.service iscsi.service iscsid.service

[Service]
ExecStart=/bin/sh /etc/iscsi/holdfast-login.sh

[Install]
WantedBy=multi-user.target'
	[ -z "$changed" ] || systemctl daemon-reload
	enable_unit holdfast-records
	enable_unit holdfast-login
}

# The unit also fails if a portal of other storage is down.
try_start() {
	timeout "$wait" systemctl start "$1" ||
		echo "Note: until $1.service has started, a shutdown does not log out." >&2
}

# The unit logs out when it stops, but a boot without node records has skipped it.
start_logout_service() {
	for unit in open-iscsi iscsi; do
		systemctl is-enabled --quiet $unit 2>/dev/null || continue
		systemctl is-active --quiet $unit || change "start $unit" try_start $unit
		return
	done
}

# Sets sessions to the path's directories in sysfs. Each iface has its own.
find_sessions() {
	sessions=''
	for session in /sys/class/iscsi_session/session*; do
		get "$session/targetname"
		[ "$value" = "$target" ] || continue
		connection=/sys/class/iscsi_connection/connection${session##*session}:0
		get "$connection/persistent_address"
		address=$value
		get "$connection/persistent_port"
		case ${portal%,*} in
		"$address:$value" | "[$address]:$value") sessions="$sessions $session" ;;
		esac
	done
}

# Whether each iface with a session has them all. A path for booting gets no further ones.
has_all_sessions() {
	[ -n "$sessions" ] || return 1
	case $per_path$boot_paths in 1 | *" $target,$portal "*) return 0 ;; esac
	for session in $sessions; do
		get "$session/ifacename"
		echo "$value"
	done | sort | uniq -c | awk -v wanted="$per_path" '$1 < wanted { exit 1 }'
}

read_reservation() { timeout "$wait" sg_persist -n -i -r "/dev/$1" 2>/dev/null; }

# Whether a disk of these sessions may be reserved, and multipathd has no key for a new session.
# Writes through that session would fail. Sets reason.
may_be_reserved_without_key() {
	for session in $sessions; do
		for block in "$session"/device/target*/*:*/block/*; do
			[ -e "$block" ] || continue
			disk=${block##*/}
			set -- "$block"/holders/*/dm/name
			get "$1"
			! multipathd getprkey map "$value" 2>/dev/null | grep -q 0x || continue
			reason="sg_persist (package sg3-utils) cannot tell whether $disk is reserved"
			# The first command may only get a unit attention.
			value=$(read_reservation "$disk" || read_reservation "$disk") || return 0
			reason="$disk is reserved, and multipathd has no reservation_key for it"
			! printf '%s\n' "$value" | grep -q 'Key *=' || return 0
		done
		return 1
	done
	return 1
}

log_in() {
	find_sessions
	! has_all_sessions || return 0
	if may_be_reserved_without_key; then
		fail "$target at $portal gets its further sessions at the next boot: $reason"
		postponed=yes
		return
	fi
	case $unreachable in *" $portal "*) return ;; esac
	echo "Changing: log in to $target at $portal"
	timeout "$wait" iscsiadm -m node -T "$target" -p "$portal" --login >/dev/null || case $? in
	15) ;; # another iface has all its sessions
	19 | 24) fail "$target at $portal refuses the login: see 'holdfast status' on the server" ;;
	*) unreachable="$unreachable $portal " ;;
	esac
}

# The plugin for Proxmox scans and claims the LUNs of its target itself.
is_scanned_manually() { node 2>/dev/null | grep -qx 'node.session.scan = manual'; }

# Finds new LUNs, and returns only when the scan of a new session is complete.
scan() {
	! is_scanned_manually || return 0
	find_sessions
	for session in $sessions; do
		get "$session/state"
		[ "$value" = LOGGED_IN ] || continue
		for file in "$session"/device/../scsi_host/host*/scan; do
			echo '- - -' >"$file"
		done
	done
}

# ---- multipath

print_policy() {
	printf '\t\t%s\n' 'path_grouping_policy group_by_prio' 'prio alua' 'failback immediate' \
		'path_selector "service-time 0"' "no_path_retry $no_path_retry"
}

# print_device VENDOR REVISION
print_device() {
	printf '\tdevice {\n'
	printf '\t\t%s\n' "vendor \"$1\"" 'product ".*"' "revision \"$2\"" 'path_checker tur' \
		"fast_io_fail_tmo $fast_io_fail_tmo"
	print_policy
	printf '\t}\n'
}

# The built-in entry for LIO checks a path by reading, which fails on a standby path. A LUN that was
# imported from LIO has Holdfast's version as its revision; LIO's own have 4.0 or 0002.
install_drop_in() {
	install_file "$drop_ins/holdfast.conf" "devices {
$(print_device '^HOLDFAST' '.*'; print_device '^LIO-ORG' '^[01][.]')
}"
}

# An imported LUN has the vendor and product of other storage, so only its WWID identifies it.
install_imported() {
	install_file "$drop_ins/holdfast-$wwid.conf" "multipaths {
	multipath {
		wwid $wwid
$(print_policy)
	}
}"
}

# RHEL's multipathd needs the file, and with an empty one it could claim the host's other disks.
start_multipathd() {
	[ -e /etc/multipath.conf ] || systemctl is-active --quiet multipathd ||
		change 'write /etc/multipath.conf' write_file /etc/multipath.conf \
			"defaults {$nl	find_multipaths strict$nl}"
	start_unit multipathd
}

# Each new disk of the target is claimed before multipath's own rules (56 or later) test it, so that
# LVM never starts on a single path. Given a device, unlike a WWID, multipath obeys all blacklists.
install_rules() {
	file=/etc/udev/rules.d/56-holdfast-$target.rules
	[ "$file" != "$last_rule" ] || return 0
	last_rule=$file
	if is_scanned_manually; then
		[ ! -e "$file" ] || change "remove $file" rm "$file"
		return
	fi
	set -- 'ACTION=="add", KERNEL=="sd*", ENV{DEVTYPE}=="disk"' \
		"ENV{ID_PATH}==\"*-iscsi-$target-lun-*\""
	claim=''
	[ "$multipath" != yes ] || claim="$nl$1, $2, PROGRAM=\"/sbin/multipath -a \$devnode\""
	install_file "$file" "$1, DEVPATH==\"*/session*\", IMPORT{builtin}=\"path_id\"
$1, $2, ATTR{size}==\"0\", SUBSYSTEMS==\"scsi\", \
RUN+=\"/bin/systemctl --no-block start holdfast-attach@%b\"$claim"
}

install_all_rules() {
	changed='' last_rule=''
	each_path install_rules
	# Only multipath needs a running udev.
	[ "$multipath" = yes ] || [ -e /run/udev/control ] || return 0
	[ -z "$changed" ] || udevadm control --reload || fail "udev does not answer"
}

reconfigure() {
	[ -z "$changed" ] || multipathd reconfigure >/dev/null || die "multipathd does not answer"
	changed=''
}

# ---- live paths

# A problem that may pass while the kernel, udev and multipathd set a disk up.
pending() { problems="$problems${nl}Failed: $target at $portal: $*" waiting=yes; }
broken() { problems="$problems${nl}Failed: $target at $portal: $*"; }

# Reloads the active volumes, for which LVM now prefers the map. `multipathd reset multipath` is no
# alternative: it takes the device 8:160 for 8:16, and writes past the end of its copy of the table.
# The caller checks the result.
refresh_group() { vgchange --refresh "$1" </dev/null || :; }

# A volume or process that had $disk open before the map existed stays on that one path.
examine_users() {
	for holder in "$device/block/$disk"/holders/*; do
		get "$holder/dm/name"
		name=$value
		get "$holder/dm/uuid"
		case $value in
		'' | mpath-*) continue ;;
		LVM-*)
			group=$(dmsetup splitname --noheadings -o vg_name "$name")
			case $refreshed in *" $group/$disk "*) ;; *)
				refreshed="$refreshed $group/$disk "
				change "move the volume group $group to $map" refresh_group "$group" ;;
			esac ;;
		esac
		[ ! -e "$holder" ] || broken "$name uses only the path $disk: reactivate it on $map"
	done
	for writer in $writers; do
		[ "${writer#*=}" = "/dev/$disk" ] || continue
		process=${writer%/fd=*}
		get "$process/comm"
		[ "${value:-multipathd}" = multipathd ] ||
			pending "$value (process ${process##*/}) uses only the path $disk:" \
				"restart it with /dev/mapper/$map"
	done
}

# Configures and verifies the multipath map of $disk.
examine_map() {
	case $paths in
	*"$nl$disk|"*) value=${paths#*"$nl$disk|"} ;;
	*) value='' ;;
	esac
	IFS='|' read -r wwid map state <<-END
		${value%%"$nl"*}
	END
	case $map in '['*) map='' ;; esac
	[ -n "$map" ] || [ "$multipath" = yes ] || return 0
	case $wwid in '' | *[!0-9a-f]*)
		pending "multipathd ignores $disk: check the blacklist in /etc/multipath.conf"
		return ;;
	esac
	case $configured in *" $wwid "*) ;; *)
		# multipathd can be set to claim disks with one path, too.
		[ "$multipath" = yes ] || [ -n "$configured" ] || install_drop_in
		configured="$configured $wwid "
		get "$device/vendor"
		[ "$value" = HOLDFAST ] || install_imported
		# By default, multipathd claims only the WWIDs that it was given.
		[ -n "$map" ] || change "let multipathd claim $wwid" multipath -a "$wwid" ;;
	esac
	case $map:$state in
	:*) pending "$disk is in no multipath map: if it is in use, restart this host" ;;
	*':active ready' | *':active ghost') examine_users ;;
	*) pending "$disk of $map is $state" ;;
	esac
}

examine_session() {
	for device in "$session"/device/target*/*:*; do
		get "$device/type"
		[ "$value" = 0 ] || continue
		set -- "$device"/block/*
		disk=${1##*/}
		get "$device/state"
		if [ ! -e "$1" ] || [ "$value" != running ]; then
			pending "LUN ${device##*:} has no working disk (state: $value)"
		else
			examine_map
		fi
	done
}

examine_path() {
	find_sessions
	if [ -z "$sessions" ]; then
		broken "no session"
	elif ! has_all_sessions; then
		broken "fewer than $per_path sessions"
	fi
	for session in $sessions; do
		get "$session/state"
		if [ "$value" = LOGGED_IN ]; then
			examine_session
		else
			# A restart of iscsid would take the old secret from the kernel.
			broken "the session is down. If its secret was replaced, restart this host," \
				"or stop using its disks, log out, and run this script again"
		fi
	done
}

examine_paths() {
	configured='' refreshed='' seconds=0
	while :; do
		problems='' waiting='' changed='' paths=''
		# A query would start multipathd through its socket.
		if systemctl is-active --quiet multipathd; then
			paths=$nl$(multipathd show paths raw format '%d|%w|%m|%t %T') || paths=''
			writers=$(find /proc/[0-9]*/fd -lname '/dev/sd*' -perm -u+w -printf '%h=%l\n' \
				2>/dev/null) || :
		fi
		each_path examine_path
		if [ -n "$changed" ]; then
			reconfigure
		elif [ -z "$waiting" ] || [ -n "$check" ] || [ $seconds -ge "$wait" ]; then
			break
		else
			sleep 1
			seconds=$((seconds + 1))
		fi
	done
	[ -z "$problems" ] || { printf '%s\n' "${problems#"$nl"}" >&2; status=1; }
}

note_old_timeouts() {
	case $boot_paths in *" $target,$portal "*) return 0 ;; esac
	find_sessions
	for session in $sessions; do
		get "/sys/class/iscsi_connection/connection${session##*session}:0/ping_tmo"
		[ "$value" = "${noop_out_timeout:-$value}" ] ||
			echo "Note: $target at $portal gets its timeouts at the next login or boot."
	done
}

# ---- temporary LUNs

# Sets sessions to those of the target, on any path.
find_target_sessions() {
	sessions=''
	for session in /sys/class/iscsi_session/session*; do
		get "$session/targetname"
		[ "$value" != "$target" ] || sessions="$sessions $session"
	done
}

# A second path would be a second disk, so only the first portal that works keeps its record.
log_in_once() {
	find_target_sessions
	[ -z "$sessions" ] || return 0
	node >/dev/null 2>&1 || change "add $target at $portal" node -o new
	record=$(node --show)
	# iscsid.conf may leave the scan to other software, which does not know this target.
	! is_scanned_manually || set -- "$@" -n node.session.scan -v auto
	update_record "$@" -n node.startup -v manual -n node.session.nr_sessions -v 1 \
		-n node.session.initial_login_retry_max -v 1
	echo "Changing: log in to $target at $portal"
	node --login >/dev/null || node -o delete
}

show_disk() {
	[ "$target" != "$shown" ] || return 0
	shown=$target seconds=0
	find_target_sessions
	[ -n "$sessions" ] || { fail "no session to $target: see 'holdfast status' on the server"; return; }
	get "${sessions##* }/state"
	[ "$value" = LOGGED_IN ] || {
		fail "the session to $target is down: see 'holdfast status' on the server." \
			"If the LUN was closed, end the session with --logout"
		return
	}
	until set -- "${sessions##* }"/device/target*/*:*/block/* && [ -e "$1" ]; do
		[ "$seconds" -lt "$wait" ] || { fail "$target has no disk yet"; return; }
		sleep 1
		seconds=$((seconds + 1))
	done
	echo "The disk of $target is /dev/${1##*/}."
}

log_out() {
	find_sessions
	[ -z "$sessions" ] || change "log out of $target at $portal" node --logout
	! node >/dev/null 2>&1 || change "remove $target at $portal" node -o delete
}

use_temporary_luns() {
	shown=''
	if [ -n "$logout" ]; then
		each_path log_out
	else
		[ -n "$check" ] || each_path log_in_once
		each_path show_disk
	fi
	exit $status
}

# ---- the host's side of a support request

# show TITLE COMMAND...: a program that is missing or hangs does not end the report.
show() {
	printf '== %s\n' "$1"
	shift
	timeout "$wait" "$@" </dev/null 2>&1 || :
}

# It opens no disk, because a multipath device without paths would block.
describe_host() {
	show Time date -u
	show Kernel uname -a
	show System grep -hsE '^(PRETTY_NAME|InitiatorName)=' /etc/os-release \
		/etc/iscsi/initiatorname.iscsi
	show open-iscsi iscsiadm --version
	show multipath-tools multipath -h | sed -n 1,2p
	show Addresses ip address
	show Routes ip route
	show 'Node records' iscsiadm -m node
	show Sessions iscsiadm -m session -P 2 | grep -v password
	if systemctl is-active --quiet multipathd; then
		show Maps multipathd show maps format '%n %w %N %Q %t'
		show Paths multipathd show paths format '%m %d %i %t %T %o %p %a'
	fi
	# Not each line with "iscsi": the kernel's command line can have a CHAP secret.
	echo '== Kernel log'
	dmesg 2>/dev/null | grep -E ' (connection|session|sd )[0-9]+:| multipath: ' | tail -n 40
	echo '== Check'
}

# ---- main

options=--check
[ "$once" = no ] || options='--check, --logout'
for option; do
	case $option in
	--check) check=yes ;;
	--logout)
		[ "$once" = yes ] || die "--logout is only for the script of a temporary LUN"
		logout=yes ;;
	--wait=[1-9]*) wait=${option#*=} ;;
	*) wait=bad ;;
	esac
	case $wait in *[!0-9]*) die "bad option $option (expected $options or --wait=SECONDS)" ;; esac
done
[ -z "$check" ] || describe_host
choose_settings
check_host
[ "$once" = no ] || use_temporary_luns
each_path check_stamp
find_system_disks
each_path check_boot
if [ "$multipath" = yes ]; then
	start_multipathd
	changed=''
	install_drop_in
	reconfigure
fi
each_path store_record
[ -n "$check" ] || each_path copy_records
install_login_service
install_all_rules
if [ -z "$check" ]; then
	each_path log_in
	each_path scan
fi
examine_paths
each_path note_old_timeouts
if [ -n "$unreachable" ]; then
	systemctl restart --no-block holdfast-login
	echo "holdfast-login.service keeps trying:$unreachable"
	echo "If this host has no cable to such a portal, see docs/direct-cables.md."
elif [ -z "$postponed" ]; then # the unit would open the postponed sessions
	start_logout_service
fi
[ $status != 0 ] || echo 'This host is connected on all paths.'
exit $status
)
