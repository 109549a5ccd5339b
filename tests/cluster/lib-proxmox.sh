# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016 # guests expand their commands
# Sourced by scenarios after lib.sh and lib-multipath.sh: nodes with the plugin for Proxmox VE. Proxmox's library is the stand-in of
# tests/proxmox.
#
#	nodes_boot [b]		boots node a, which has dm-multipath, and perhaps node b, which has not
#	node NAME COMMANDS	like guest, with the functions of node.sh
#	api_start NAME CONFIG	starts holdfast-api
#	fingerprint LOG		prints that of the API's certificate
#	rounds_start ARGUMENT..., round_begun N, and guest_wait a: tests/proxmox/rounds.t on node a

# Copies the Debian package, the stand-in, and functions for the jobs to the share.
hf_share_plugin() {
	local root=$HF_RUN/share/root
	package_share holdfast-proxmox
	mkdir -p "$root/usr/share/perl5"
	cp -r "$HF_TOP/tests/proxmox/lib/PVE" "$root/usr/share/perl5"
	install -D -t "$root/usr/sbin" "$HF_TOP"/tests/proxmox/{pvesm,rounds.t}
	cat >"$HF_RUN/share/node.sh" <<-'EOF'
		D=/dev/holdfast/vms/vm-100-disk-0
		V=vms:vm-100-disk-0
		put() { printf %s "$1" | dd of=$D bs=4k iflag=fullblock oflag=direct conv=sync,fsync,nocreat status=none; }
		has() { [ "$(dd if=$D bs=4k count=1 iflag=direct status=none | tr -d '\0')" = "$1" ]; }
		size_is() { [ "$(blockdev --getsize64 $D)" = $(($1 << 20)) ]; }
		no_devices() { ! compgen -G '/sys/class/scsi_device/*' && ! compgen -G '/sys/block/dm-*' && ! compgen -G '/dev/holdfast/*/*'; }
		path_count_is() { local map; map=$(readlink -f $D); [ "$(ls /sys/block/${map##*/}/slaves | wc -l)" = "$1" ]; }
		no_path_is_ready() { [[ $(multipathd show paths raw format %t) != *active* ]]; }
		sessions_up() { [ "$(cat /sys/class/iscsi_session/*/state | grep -c LOGGED_IN)" = "$1" ]; }
		# refused TEXT COMMAND...
		refused() { fails "${@:2}" 2>/tmp/said && grep -- "$1" /tmp/said || { cat /tmp/said; false; }; }
	EOF
}

node() { guest "$1" ". /hf/node.sh; $2"; }

nodes_boot() {
	hf_share_plugin
	multipath_boot a
	[ -z "${1:-}" ] || guest_boot b
	guests "a ${1:-}" 'cp -r /hf/root/usr /; mkdir -p /etc/pve'
	package_install a holdfast-proxmox
	[ -z "${1:-}" ] || package_install b holdfast-proxmox
	guest a 'multipathd reconfigure; udevadm control --reload'
	[ -z "${1:-}" ] || guest b 'rm /sbin/multipath{,d} /lib/udev/rules.d/*-multipath.rules; initiator_patient; initiator_start
		/lib/systemd/systemd-udevd --daemon'
}

api_start() {
	setsid ip netns exec "$HF_NS" "$HF_BUILD/holdfast-api" --config "$2" >"$HF_RUN/target.$1.log" 2>&1 &
	hf_proc_note "$1" $!
	hf_wait grep -q event=api_ready "$HF_RUN/target.$1.log" || fail "the API does not get ready"
}

fingerprint() {
	sed -n 's/.*event=api_ready.* fingerprint=\([0-9A-Fa-f:]*\).*/\1/p' "$1"
}

# Programs are slow to start in a guest. Without two rules, udev gets the same IDs from one program instead of several.
rounds_start() {
	: >"$HF_RUN/share/rounds.out"
	guest_start a 'for rule in 55-scsi-sg3_id 80-drivers; do ln -s /dev/null /etc/udev/rules.d/$rule.rules; done; udevadm control --reload
		rounds.t vms '"$*"' >/hf/rounds.out || { tail -n 5 /hf/rounds.out; false; }
		rm /etc/udev/rules.d/{55-scsi-sg3_id,80-drivers}.rules; udevadm control --reload'
}

round_begun() {
	HF_NAP=0.5 hf_wait hf_round_begun_or_job_ended "$1" || fail "a round hangs"
}

hf_round_begun_or_job_ended() {
	grep -qx "# round $1" "$HF_RUN/share/rounds.out" || hf_job_ended a "$HF_RUN/share/a/${HF_BACK[a]}"
}
