# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by scenarios after lib-qemu.sh. The virtual machine v runs in QEMU on hosts that are guests of User-Mode Linux, and migrates
# between them. QEMU runs there at a third of its speed.
#
#	v_make			makes v, and gives the hosts QEMU and its files. Before they boot
#	kvm_share		gives them only QEMU; needs no lib-qemu.sh
#	v_disks			the variable with the commands that set $disks on a host: QEMU's options for the LUNs of v
#	v_start HOST [OPTION]...	starts QEMU
#	v_ask HOST COMMAND [ARGUMENTS]	sends a QMP command
#	v_on HOST		records that v runs there
#	v_move HOST [COMMAND]...	migrates v, and runs the command meanwhile
v_make() {
	hf_vm_make v
	kvm_share
	cp "$HF_KERNEL/vmlinuz" "$HF_RUN/share/kvm/"
	cp "$HF_RUN/qemu/v.initrd" "$HF_RUN/share/kvm/initrd"
}
kvm_share() {
	local kvm=$HF_RUN/share/kvm
	mkdir -p "$kvm/firmware" "$kvm/modules"
	cp -Ln /usr/share/seabios/*.bin /usr/share/qemu/*.bin "$kvm/firmware/"
	cp /usr/lib/x86_64-linux-gnu/qemu/accel-tcg-x86_64.so "$kvm/modules/"
	cp "$HF_DIR/guest-kvm.sh" "$HF_RUN/share/"
	bundle "$(command -v qemu-system-x86_64)"
}
v_start() {
	guest "$1" ". /hf/guest-kvm.sh; HF_PORT_SERVE='$HF_PORT_SERVE'
		${v_disks:?}
		kvm_start \$disks ${*:2}"
}
v_ask() {
	guest_says "$1" ". /hf/guest-kvm.sh; kvm_ask '{\"execute\": \"$2\", \"arguments\": ${3:-{\}}}'" |
		jq -c .return
}
v_on() {
	echo "$1" >"$HF_RUN/qemu/v.host"
	cp "$HF_RUN/procs/guest-$1" "$HF_RUN/procs/guest-v"
}

v_move() {
	local from info
	from=$(cat "$HF_RUN/qemu/v.host")
	v_start "$1" -incoming tcp:0:4444
	v_ask "$from" migrate "{\"uri\": \"tcp:10.77.3.$(hf_guest_host "$1"):4444\"}" >/dev/null
	"${@:2}"
	HF_NAP=0.5 hf_wait v_is "$from" query-migrate completed || fail "v does not move"
	hf_wait v_is "$1" query-status running || fail "v does not run on $1"
	info=$(v_ask "$from" query-migrate)
	guest "$from" "echo '{\"execute\": \"quit\"}' 1<>/tmp/qmp.in; wait_for eval '! pgrep -f hf/kvm/initrd'"
	v_on "$1"
	say "moved to $1 in $(jq '."total-time"' <<<"$info") ms, with a downtime of $(jq .downtime <<<"$info") ms"
}
v_is() {
	[ "$(v_ask "$1" "$2" | jq -r .status)" = "$3" ]
}
