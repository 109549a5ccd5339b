# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by scenarios that need guests in QEMU. These run Debian's own kernel in emulation. They boot in
# 10 to 20 s and are five times slower than guests of User-Mode Linux. But their kernel has what the other
# one lacks (scsi_dh_alua, several processors), and they can migrate.
#
#	qemu_boot NAME [OPTION]...	like guest_boot: the same root, networks and jobs
#
#	host_make HOST N		makes a host for virtual machines: a namespace with an interface
#					in each network, 10.77.1.N to 10.77.3.N. path_cut works with it
#	on_host HOST COMMANDS		runs commands there
#	vm_boot VM HOST [OPTION]...	boots a virtual machine that can migrate. Its root is in memory, and
#					its jobs come through a virtio-serial port. guest, guest_says,
#					guest_start, guest_wait and guest_kill work with it
#	vm_move VM HOST OPTION...	migrates it. The OPTIONs are for QEMU on HOST. Sets HF_MOVE_MS
#					(duration) and HF_DOWN_MS (time without running)
#	vm_move_start, vm_move_wait	the same in two steps. HF_MOVE_RATE: bytes a second, for a slow move
#	qmp PROCESS COMMAND [ARGUMENTS]	sends a command with JSON arguments to QEMU and prints the result.
#					PROCESS is NAME, or VM-HOST

HF_QEMU_NEEDS=(qemu-system-x86_64 busybox cpio depmod unxz)
# The release of Debian whose kernel the next guest boots.
HF_KERNEL_SUITE=$HF_SUITE
# The threads of the emulator: multi, or single, which -icount needs.
HF_QEMU_THREAD=multi
# Programs that the initramfs gets in addition to busybox, by their path in the guests' root.
HF_QEMU_PARTS=(bin/bash bin/dd usr/bin/flock usr/bin/sg_inq usr/bin/sg_persist usr/bin/sg_turs usr/bin/sg_unmap usr/bin/sg_vpd)
# Directories of kernel modules to keep, and modules that a guest needs for booting.
HF_QEMU_KEEP=(arch block crypto drivers/{block,char,md,net/*.ko*,nvme,scsi,virtio} fs lib mm net)
HF_QEMU_MODULES=(virtio_pci virtio_net virtio_console virtio_scsi sd_mod sg 9p 9pnet_virtio overlay)

# vm_serve: sets up the server of docs/proxmox-libvirt.md; needs lib-server.sh. LUN 1 is the disk holdfast/web, and LUN 2 holdfast/shared.
vm_serve() {
	HF_IQN=$(iqn data)
	server_boot
	server_init "$(guide proxmox-libvirt options)" --host --disk
	server "cd /srv
		$(guide proxmox-libvirt server)"
	server "$(guide proxmox-libvirt kernel)"
}

# vm_disks HOST: prints the guide's options for LUN 1 and 2 through QEMU's own initiator. In the guest LUN N is /dev/lunN.
vm_disks() {
	local HOST=$1 disks secret iscsi
	eval "$(guide qemu-initiator options)"
	echo "$disks"
}

# vm_stamps VM DISK: ends stamp-dev in the guest (ledger /tmp/ledger, stop file /tmp/stop). Then it checks the LUN's
# file on the host, so the guest's caches do not matter.
vm_stamps() {
	local said
	guest "$1" 'touch /tmp/stop'
	said=$(guest_wait "$1")
	guest "$1" no_io_errors
	say "$1: $said"
	[[ $said =~ ([0-9]+)\ writes ]]
	[ "${BASH_REMATCH[1]}" -gt 100 ] || fail "too few writes to prove anything"
	guest_says "$1" 'gzip -c /tmp/ledger | base64' | base64 -d | gunzip >"$HF_RUN/ledger"
	said=$("$HF_TOOLS/stamp-dev" check "$HF_RUN/disks/$2.img" "$HF_RUN/ledger") || fail "the LUN's file: $said"
	say "the LUN's file: $said"
}

# pause_start DISK, pause_stop: the second sets HF_PAUSE_MS, the longest time between them without a write to the disk.
pause_start() {
	in_net_start pause "$HF_TOOLS/pause" "$HF_RUN/disks/$1.img" >"$HF_RUN/pause"
}

pause_stop() {
	in_net_stop pause
	HF_PAUSE_MS=$(cut -d' ' -f1 "$HF_RUN/pause")
}

# ---- kernel and initramfs, made once

# hf_qemu_make: sets HF_KERNEL, a directory with vmlinuz, initrd and usr/lib/modules. Makes it if it is not in the cache.
hf_qemu_make() {
	local tool
	for tool in "${HF_QEMU_NEEDS[@]}"; do
		command -v "$tool" >/dev/null || skip "no $tool (make prepare-kernels installs it)"
	done
	hf_root_make
	hf_cached kernel hf_kernel_build "$HF_KERNEL_SUITE ${HF_ROOT##*/} ${HF_QEMU_PARTS[*]} ${HF_QEMU_KEEP[*]} ${HF_QEMU_MODULES[*]}
		$(declare -f hf_initrd_build; cat "$HF_DIR/qemu-init")"
	HF_KERNEL=$HF_CACHED
}

# hf_kernel_build DIR
hf_kernel_build() {
	local new=$1 version
	mkdir -p "$new.deb/usr/lib"
	ln -s usr/lib "$new.deb/lib"
	HF_SUITE=$HF_KERNEL_SUITE hf_apt_begin "$new.apt"
	hf_apt_unpack "$new.deb" "$(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: \(linux-image-\)/\1/p')"
	cp "$new.deb"/boot/vmlinuz-* "$new/vmlinuz"
	version=$(ls "$new.deb/lib/modules")
	mkdir -p "$new/usr/lib/modules/$version"
	(
		cd "$new.deb/lib/modules/$version"
		# shellcheck disable=SC2068
		cp -al --parents modules.{builtin,order}* ${HF_QEMU_KEEP[@]/#/kernel/} "$new/usr/lib/modules/$version"
	)
	rm -r "$new.deb"
	# An emulated guest would take long to decompress them.
	find "$new" -name '*.ko.xz' -exec unxz {} +
	ln -s usr/lib "$new/lib"
	depmod -b "$new" "$version"
	hf_initrd_build "$new" "$version"
	rm "$new/lib"
}

# hf_initrd_build KERNEL VERSION: makes an initramfs with busybox, HF_QEMU_MODULES and HF_QEMU_PARTS.
hf_initrd_build() {
	local root=$1.root file
	rm -rf "$root"
	mkdir -p "$root"/{bin,dev,etc/iscsi,hf,lib64,media,mnt,proc,root,run,sbin,sys,tmp,usr/lib/modules/"$2"}
	ln -s usr/lib "$root/lib"
	cp "$(command -v busybox)" "$root/bin/busybox"
	for file in $(busybox --list); do
		[ "$file" = busybox ] || ln -s busybox "$root/bin/$file"
	done
	for file in "${HF_QEMU_PARTS[@]}"; do
		rm -f "$root/bin/${file##*/}"
		cp "$HF_ROOT/$file" "$root/bin/"
		# Copy the libraries that the loader in the guests' root finds.
		chroot "$HF_ROOT" ldd "/$file" | grep -o '/[^ ]*' | while read -r file; do
			mkdir -p "$root/$(dirname "$file")"
			cp -L "$HF_ROOT/$file" "$root/$file"
		done
	done
	for file in $(modprobe -d "$1" -S "$2" -a --show-depends "${HF_QEMU_MODULES[@]}" |
		sed -n 's/^insmod *//p' | sort -u); do
		file=${file#*/modules/}
		mkdir -p "$root/usr/lib/modules/$(dirname "$file")"
		cp "$1/usr/lib/modules/$file" "$root/usr/lib/modules/$file"
	done
	cp "$1/usr/lib/modules/$2"/modules.{builtin,order}* "$root/usr/lib/modules/$2/"
	depmod -b "$root" "$2"
	cp "$HF_DIR/qemu-init" "$root/init"
	(cd "$root" && find . | cpio -o -H newc --quiet) >"$1/initrd"
	rm -rf "$root"
}

# ---- processes

# When QEMU before 9.0 migrates an emulated machine, it can miss pages that the guest has changed, and the guest hangs or panics
# later (QEMU's commit "physmem: Fix migration dirty bitmap coherency with TCG memory access"). The faulty code is only used for
# memory that is a multiple of 256 KiB, so guests get 8 KiB more.
hf_qemu_memory() {
	echo $(($(numfmt --from=iec "${HF_GUEST_MEMORY:-320M}") / 1024 + 8))K
}

# hf_qemu ROLE GUEST PROCESS NAMESPACE KERNEL_WORDS OPTION...: starts QEMU, recorded as ROLE-GUEST. Does not wait for the boot.
#
# QEMU translates code anew for each address, so programs get the same addresses each time (norandmaps). An old processor is emulated
# faster, because Linux uses neither AVX nor string instructions that copy single bytes there.
hf_qemu() {
	local role=$1 g=$2 process=$3 ns=$4 words=$5 base=$HF_RUN/qemu/$3
	shift 5
	rm -f "$base.in" "$base.out"
	mkfifo "$base.in" "$base.out"
	setsid ip netns exec "$ns" qemu-system-x86_64 -name "$process" -nodefaults -no-user-config \
		-accel "tcg,thread=$HF_QEMU_THREAD" -cpu Nehalem -m "$(hf_qemu_memory)" -display none -no-reboot \
		-kernel "$HF_KERNEL/vmlinuz" -initrd "$HF_RUN/qemu/$g.initrd" \
		-append "console=ttyS0 loglevel=5 mitigations=off no_timer_check norandmaps panic=-1 HF_NAME=$g $words" \
		-chardev "file,id=console,path=$HF_RUN/$g.console,append=on" -serial chardev:console \
		-chardev "pipe,id=qmp,path=$base" -mon chardev=qmp,mode=control \
		"$@" >>"$HF_RUN/$process.console" 2>&1 </dev/null &
	hf_proc_note "$role-$g" $!
	disown		# so that bash prints nothing when the guest is killed
	# QEMU would miss a command that comes before it opened the pipe, so wait for its greeting.
	hf_wait hf_qemu_greets_or_gone "$base" $! && ! hf_gone $! || fail "QEMU $process did not start"
	qmp "$process" qmp_capabilities >/dev/null
}

hf_qemu_greets_or_gone() {
	hf_gone "$2" || IFS= read -t 1 -r _ <>"$1.out"
}

# hf_qmp_send PROCESS COMMAND [ARGUMENTS]: sends a command and does not wait for the answer.
hf_qmp_send() {
	# Open the pipe for reading, too: otherwise this blocks when QEMU has ended.
	jq -nc --arg c "$2" --argjson a "${3:-{\}}" '{execute: $c, id: $c, arguments: $a}' \
		1<>"$HF_RUN/qemu/$1.in"
}

# Events that come before the answer are appended to PROCESS.events.
qmp() {
	local base=$HF_RUN/qemu/$1 line
	hf_qmp_send "$@"
	while IFS= read -t "$HF_GUARD" -r line; do
		case $line in
		*'"event"'*) echo "$line" >>"$base.events" ;;
		*"\"id\": \"$2\""*) jq_value -c 'if has("return") then .return else error(.error.desc) end' \
			<<<"$line"; return ;;
		esac
	done <>"$base.out"
	fail "QEMU $1 does not answer $2"
}

# hf_qemu_up NAME: waits until the guest has booted.
hf_qemu_up() {
	local pid
	pid=$(cut -d' ' -f1 "$HF_RUN/procs/guest-$1")
	hf_wait hf_guest_up_or_gone "$1" "$pid" || fail "guest $1 does not boot"
	[ -e "$HF_RUN/share/$1/up" ] || fail "guest $1 died while booting"
}

qemu_boot() {
	local g=$1 f options=()
	shift
	hf_qemu_make
	hf_guest_share "$g"
	for f in 1 2 3; do
		hf_guest_leg "$g" $f
		options+=(-netdev "tap,id=net$f,ifname=$g-$f,script=no,downscript=no"
			-device "virtio-net-pci,netdev=net$f,mac=$HF_MAC,romfile=")
	done
	for f in "root,path=$HF_ROOT,readonly=on" "kernel,path=$HF_KERNEL,readonly=on" \
		"share,path=$HF_RUN/share"; do
		options+=(-virtfs "local,mount_tag=$f,security_model=none,multidevs=remap")
	done
	mkdir -p "$HF_RUN/qemu"
	ln -sf "$HF_KERNEL/initrd" "$HF_RUN/qemu/$g.initrd"
	hf_qemu guest "$g" "$g" "$HF_NS" "HF_ROOT=9p HF_ADDRS=$(hf_guest_addrs "$g")" "${options[@]}" "$@"
	hf_qemu_up "$g"
}

# ---- virtual machines that migrate

declare -A HF_HOST_ADDR=()

host_make() {
	local f ns=$HF_NS-$1
	ip netns add "$ns"
	echo "$ns" >>"$HF_RUN/netns"
	ip -n "$ns" link set lo up
	for f in 1 2 3; do
		ip -n "$HF_NS" link add "$1-$f" type veth peer name "net$f" netns "$ns"
		ip -n "$HF_NS" link set "$1-$f" master "fabric$f" up
		ip -n "$ns" addr add "10.77.$f.$2/24" dev "net$f"
		ip -n "$ns" link set "net$f" up
	done
	HF_HOST_ADDR[$1]=10.77.3.$2
}

on_host() {
	ip netns exec "$HF_NS-$1" bash -ec "$2"
}

# hf_vm ROLE VM HOST OPTION...
hf_vm() {
	hf_qemu "$1" "$2" "$2-$3" "$HF_NS-$3" "" -device virtio-serial-pci \
		-chardev "pipe,id=port,path=$HF_RUN/qemu/$2.port" -device virtserialport,chardev=port,name=hf \
		"${@:4}"
}

vm_boot() {
	hf_vm_make "$1"
	hf_port_start "$1"
	echo "$2" >"$HF_RUN/qemu/$1.host"
	hf_vm guest "$@"
	hf_vm_up "$1"
}

# hf_vm_make VM: makes its initramfs, which also has the files that other guests find in the share.
hf_vm_make() {
	local second=$HF_RUN/qemu/$1.share
	qemu-img --help | grep ' iscsi' >/dev/null || skip "QEMU has no iSCSI support (package qemu-block-extra)"
	hf_qemu_make
	hf_guest_share "$1"
	rm -rf "$second"
	mkdir -p "$second/hf"
	cp "$HF_RUN"/share/{guest-init,guest-lib.sh,stamp-dev,fenced} "$second/hf/"
	{
		cat "$HF_KERNEL/initrd"
		cd "$second" && find hf | cpio -o -H newc --quiet
	} >"$HF_RUN/qemu/$1.initrd"
}

hf_vm_up() {
	hf_qemu_up "$1"
	# The kernel finds disks in any order, so name them by LUN.
	guest "$1" 'wait_for ls -d /sys/block/sd*
		for disk in /sys/block/sd*; do
			lun=$(readlink -f $disk/device); lun=${lun%:0}
			ln -s ${disk##*/} /dev/lun${lun##*:}
		done'
}

# Receives the results of jobs from the port of qemu-init and writes them into the share's directory $1. One process serves all
# QEMU processes of a virtual machine, because only one of them runs the machine at a time.
HF_PORT_SERVE='cd "$1" || exit
	while read -r n status out; do
		[ "$n" != up ] || { touch up; continue; }
		base64 -d <<<"$out" >"$n.out"
		echo "$status" >"$n.rc"
	done'

hf_port_start() {
	local port=$HF_RUN/qemu/$1.port
	[ ! -e "$HF_RUN/procs/port-$1" ] || hf_proc_kill "$HF_RUN/procs/port-$1"
	rm -f "$port.in" "$port.out"
	mkfifo "$port.in" "$port.out"
	setsid bash -c "$HF_PORT_SERVE" port "$HF_RUN/share/$1" <>"$port.out" &
	hf_proc_note "port-$1" $!
}

# hf_port_send VM N: sends job N.
hf_port_send() {
	local host said
	host=$(cat "$HF_RUN/qemu/$1.host")
	said="$2 $(base64 -w 0 <"$HF_RUN/share/$1/$2.sh")"
	if [ -e "$HF_RUN/procs/guest-$host" ]; then
		(guest "$host" "echo $said 1<>/tmp/port.in") || :	# the host is a guest itself
	else
		echo "$said" 1<>"$HF_RUN/qemu/$1.port.in"
	fi
}

vm_move() {
	vm_move_start "$@"
	vm_move_wait "$1"
}

vm_move_start() {
	local vm=$1 from
	from=$(cat "$HF_RUN/qemu/$vm.host")
	hf_vm incoming "$@" -incoming "tcp:${HF_HOST_ADDR[$2]}:4444"
	echo "$2" >"$HF_RUN/qemu/$vm.to"
	qmp "$vm-$from" migrate-set-parameters "{\"max-bandwidth\": ${HF_MOVE_RATE:-128000000}}" >/dev/null
	qmp "$vm-$from" migrate "{\"uri\": \"tcp:${HF_HOST_ADDR[$2]}:4444\"}" >/dev/null
}

# vm_move_wait VM
vm_move_wait() {
	local vm=$1 from to pid info
	from=$(cat "$HF_RUN/qemu/$vm.host")
	to=$(cat "$HF_RUN/qemu/$vm.to")
	HF_NAP=0.2 hf_wait hf_moved "$vm-$from" || fail "$vm does not move"
	info=$(qmp "$vm-$from" query-migrate)
	[ "$(jq -r .status <<<"$info")" = completed ] || fail "$vm did not move: $info"
	HF_MOVE_MS=$(jq '."total-time"' <<<"$info")
	HF_DOWN_MS=$(jq .downtime <<<"$info")
	hf_wait hf_runs "$vm-$to" || fail "$vm does not run on $to: $(qmp "$vm-$to" query-status)"
	hf_qmp_send "$vm-$from" quit
	pid=$(cut -d' ' -f1 "$HF_RUN/procs/guest-$vm")
	hf_wait hf_gone "$pid" || fail "QEMU $vm-$from does not end"
	mv "$HF_RUN/procs/incoming-$vm" "$HF_RUN/procs/guest-$vm"
	echo "$to" >"$HF_RUN/qemu/$vm.host"
}

hf_moved() {
	local status
	status=$(qmp "$1" query-migrate | jq -r .status)
	[ "$status" = completed ] || [ "$status" = failed ]
}

hf_runs() {
	[ "$(qmp "$1" query-status | jq -r .status)" = running ]
}
