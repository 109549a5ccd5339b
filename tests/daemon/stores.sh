#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What each version of Holdfast stored opens whole in this one: reservations, saved modes, identities, journals, a fenced host.
#
#	tests/daemon/stores.sh [BUILD]	WIRE_DRIVER: the driver of the event loops (auto)
#	tests/daemon/stores.sh BUILD make VERSION
#
# tests/daemon/stores/VERSION.tar.xz has the state directory and the disks that `make` left, with the daemon of that version as BUILD.
# Make one for each version that changes a format. 0.2.0-modes was made shortly after 0.2.0, when a LU began to keep its current mode
# pages; 0.2.0-hosts after the file host-luns, the flags in shown-* and "seen" in the journal of sessions were added;
# 0.2.0-copy after shown-* got the flag for copy offload; 0.4.0-wce after the saved state began to record that WCE has changed.
. "$(dirname "$0")/local_lib.sh"
stores=$PWD/tests/daemon/stores
T=$IQN:kept

settings() {
	cat > "$D/a.yaml" <<END
state_dir: $D/kept/state
data_dir: $D/kept
control: $S
$LIMITS
driver: ${WIRE_DRIVER:-auto}
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 1}]
targets:
  - name: $T
    luns:
      - {lun: 0, name: csv, path: csv.img, size: 1M}
      - {lun: 1, name: dtc, backend: memory, size: 16M}
      - {lun: 2, name: quorum, type: witness, path: quorum.img, size: 1M}
END
}
up() {
	local lun
	start "$D/a.yaml" || return
	hosts_start
	for host in a b c; do
		tell open "$T" "$IQN:$host" 1 || return
	done
	# The first commands get unit attentions: power on, and what else happened.
	for lun in 0 1 2; do
		for _ in 1 2 3; do
			tell ready 0 $lun && tell ready 1 $lun && tell ready 2 $lun || return
		done
	done
}
down() {
	hosts_stop
	finish TERM
}

# Host a owns LUNs 0 and 2, and has fenced b. LUN 1 is for all registrants, which are a and c, and has no write cache.
fill() {
	local lun page
	for lun in 0 2; do
		told "status 00" register 0 $lun 0xa && told "status 00" register 1 $lun 0xb && told "status 00" register 2 $lun 0xc &&
			told "status 00" reserve 0 $lun 0xa 5 && told "status 00" preempt 0 $lun 0xa 0xb || return
	done
	told "status 00" register 0 1 0x1a && told "status 00" register 2 1 0x1c && told "status 00" reserve 2 1 0x1c 7 || return
	tell ask 0 1 1a080800ff00
	page=${answer:8:40}
	told "status 00" modes 0 1 "08${page:2:2}00${page:6}" && told "status 00" sync 0 1 || return
	# LUN 0 has none either for now, which is not saved in the sense of SCSI.
	tell ask 0 0 1a080800ff00
	page=${answer:8:40}
	told "status 00" modes_now 0 0 "08${page:2:2}00${page:6}" && told "status 00" sync 0 0
}

if [ "${2:-}" = make ]; then
	mkdir -p "$D/kept/state"
	printf kept-data > "$D/kept/csv.img"
	truncate -s 1M "$D/kept/csv.img"
	settings
	if ! up || ! fill || ! down; then
		cat "$D/log"
		exit 1
	fi
	tar -C "$D" --xattrs --sparse --exclude='*.sock' -cJf "$stores/$3.tar.xz" kept
	exit
fi

registered() { # LUN TYPE KEYS: in hexadecimal digits, as PERSISTENT RESERVE IN has them
	tell ask 0 "$1" 5e000000000000010000 && [ "$(echo "${answer:16}" | fold -w 16 | sort | tr '\n' ' ')" = "$3 " ] &&
		tell ask 0 "$1" 5e010000000000010000 && [ "${answer:42:2}" = "$2" ]
}
checked() { check_config "$D/a.yaml"; [ $rc = 0 ]; }
not_logged() { ! grep -E "$1" "$D/log"; }
key() { printf '%016x' "$1"; }

versions=0
for file in "$stores"/*.tar.xz; do
	v=$(basename "$file" .tar.xz)
	versions=$((versions + 1))
	rm -rf "$D/kept"
	tar -C "$D" --xattrs -xJf "$file"
	settings
	ok "$v: the configuration passes --check" checked
	ok "$v: it starts" up
	for lun in 0 2; do
		ok "$v: LUN $lun has its registrations" registered $lun 05 "$(key 10) $(key 12)"
		ok "$v: its owner writes" told "status 00" write 0 $lun 512
		ok "$v: the fenced host does not" told "status 18" write 1 $lun 512
	done
	ok "$v: LUN 1 has its registrations" registered 1 07 "$(key 26) $(key 28)"
	tell ask 0 1 1a080800ff00
	ok "$v: and its saved modes" [ "${answer:12:2}" = 00 ]
	if [[ $v != 0.1.0 && $v != 0.2.0 ]]; then
		tell ask 0 0 1a080800ff00
		ok "$v: current modes stay, too" [ "${answer:12:2}" = 00 ]
	fi
	old=$(printf 'holdfast lu\n%s\n%s' "$T" csv | sha256sum)
	hf lun list --json csv
	if [ "$v" = 0.1.0 ]; then
		ok "$v: hosts know the disk by its old names" json ".luns[0].serial == \"${old:0:12}8${old:13:3}$(printf %x $((0x${old:16:1} & 3 | 8)))${old:17:15}\""
	fi
	hf pr history --json csv
	ok "$v: the history is there" json '[.. | strings | select(test("PREEMPT"))] | length > 0'
	hf witness log --json quorum
	ok "$v: the witness's story is there" json '[.. | objects | select(has("time"))] | length > 3'
	ok "$v: it stops" down
	ok "$v: no disk seems to have changed, and host-luns is intact" not_logged 'event=lun_changed .*what=disk|event=host_luns'
	ok "$v: no complaint in the log" clean_log
done
ok "there are stores" [ $versions -ge 1 ]
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
