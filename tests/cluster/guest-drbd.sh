# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Functions for the servers of lib-drbd.sh. Source it after guest-lib.sh.

# watch_role PEER: keeps the file /hf/NAME/primary while this server is DRBD's primary. Makes /hf/two-primaries if it becomes that
# while the peer is primary and has not been fenced.
watch_role() {
	local line
	renice -n -20 -p $$ >/dev/null
	drbdsetup events2 all | while read -r line; do
		case $line in
		*" resource "*role:Primary*)
			[ ! -e "/hf/$1/primary" ] || [ -e "/hf/fenced.$1" ] || : >/hf/two-primaries
			: >"/hf/$HF_NAME/primary"
			;;
		*" resource "*role:Secondary*) rm -f "/hf/$HF_NAME/primary" ;;
		esac
	done
}

# file_says FILE TEXT: whether it has this text.
file_says() {
	local text=
	read -rd '' text <"$1" || :
	[[ $text = *"$2"* ]]
}

drbd_says() { file_says /proc/drbd "$1"; }

# both_reach N: whether both monitors reach so many hosts, and neither leads.
both_reach() {
	sleep 2
	[ "$(attrd_updater --query --all --name holdfast-report | grep -cF "reach%22:[$1,$1,1],%22lead%22:0,")" = 2 ]
}

# partition add|resize MIB: makes /dev/ubda1 the first MIB of the disk, whose own size cannot change.
partition() {
	python3 -S - "$@" <<-'END'
		import array, fcntl, struct, sys
		BLKPG = 0x1269
		part = array.array("B", struct.pack("qqi132x", 0, int(sys.argv[2]) << 20, 1))
		fcntl.ioctl(open("/dev/ubda"), BLKPG, struct.pack("iiiP", {"add": 1, "resize": 3}[sys.argv[1]], 0, len(part), part.buffer_info()[0]))
	END
}

# unconstrained: whether the constraint of DRBD's fence-peer handler is gone.
unconstrained() {
	cibadmin --query --scope constraints >/tmp/constraints && ! grep -q drbd-fence-by-handler /tmp/constraints
}
