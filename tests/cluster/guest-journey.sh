# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Functions for the jobs of journey.sh, after those of guest-lib.sh.

# Like wait_for, for commands that cost a machine much. The last try shows its output.
soon() {
	local end=$((SECONDS + GUARD))
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || { "$@"; return; }
		read -rt 1 <>/run/nap || :
	done
}

# ---- the server

# unit_is PROPERTY VALUE
unit_is() {
	[ "$(systemctl show -P "$1" holdfast)" = "$2" ]
}

# A clean restart, or SIGKILL. systemd must need one start for each.
service_restart() {
	systemctl restart holdfast
	unit_is NRestarts 0
}

service_kill() {
	local pid
	pid=$(systemctl show -P MainPID holdfast)
	kill -KILL "$pid"
	soon fails unit_is NRestarts 0
	systemctl start holdfast	# only waits, because systemd is starting it
	unit_is NRestarts 1
}

# Prints the sessions, each with the number of its connection.
connections() {
	holdfast --json session list | grep -o '"connection": *[0-9]*' | sort
}

# refusal_logged TEXT: whether the log since the boot has a refused login with this reason.
refusal_logged() {
	journalctl -b -u holdfast -g login_refused | grep -F "$1"
}

# backed_up JOB: whether it has a version, and has ended.
backed_up() {
	holdfast backup list | grep -E "^$1 .* ok +no "
}

# runs_package FILE: whether the daemon is the one of this package.
runs_package() {
	dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/sbin/holdfastd | cmp - "/proc/$(systemctl show -P MainPID holdfast)/exe"
}

# registered_twice HOST: whether both of its sessions have its key on vms.
registered_twice() {
	[ "$(holdfast pr show vms | grep -cE "0x0*${1}1 +(yes|no) +yes")" = 2 ]
}

# ---- the hosts

# map_of NAA: waits until multipath has both paths of that disk, and prints the name of the map.
map_of() {
	soon paths_of "$1" 2
	# udev's link is gone for a moment when the map is reloaded.
	dmsetup info -c --noheadings -o name -u "mpath-3$1"
}

# node_of NAA: prints the kernel's own device of that disk's map.
node_of() { echo "/dev/$(dmsetup info -c --noheadings -o blkdevname -u "mpath-3$1")"; }

# paths_of NAA N: whether N paths of that disk work.
paths_of() {
	[ "$(multipathd show paths raw format '%w %t %T' | grep -c "^3$1 active ready")" = "$2" ] && [ -b "/dev/disk/by-id/dm-uuid-mpath-3$1" ]
}

# Whether all paths of all disks work.
paths_work() {
	[ "$(multipathd show paths raw format '%t %T' | sort -u)" = "active ready" ]
}

# The kernel logs errors of single paths whenever they fail. Those of a map would reach programs.
no_map_errors() {
	! dmesg | grep -E 'error, dev dm-|EXT4-fs (error|warning)|XFS .*(error|orrupt|hut)'
}
