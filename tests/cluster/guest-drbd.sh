# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Functions for the servers of drbd.sh. Source it after guest-lib.sh.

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

# drbd_says TEXT: whether /proc/drbd has this text.
drbd_says() {
	local text
	read -rd '' text </proc/drbd || :
	[[ $text = *"$1"* ]]
}

# unconstrained: whether the constraint of DRBD's fence-peer handler is gone.
unconstrained() {
	cibadmin --query --scope constraints >/tmp/constraints && ! grep -q drbd-fence-by-handler /tmp/constraints
}
