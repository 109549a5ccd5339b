# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# For guests that run a virtual machine themselves (migrate-kernel). /hf/kvm has the files for QEMU.

# kvm_start OPTION...: starts the virtual machine v. Its QMP and its port for jobs are pipes in /tmp; see lib-qemu.sh,
# which also explains the size of its memory.
kvm_start() {
	local options=(-nodefaults -no-user-config -display none -no-reboot -L /hf/kvm/firmware
		-accel tcg,thread=multi,tb-size=64 -cpu Nehalem -m $((192 * 1024 + 8))K -kernel /hf/kvm/vmlinuz -initrd /hf/kvm/initrd
		-append 'console=ttyS0 loglevel=5 mitigations=off no_timer_check norandmaps panic=-1 HF_NAME=v'
		-chardev file,id=console,path=/hf/v/console.log,append=on -serial chardev:console
		-chardev pipe,id=qmp,path=/tmp/qmp -mon chardev=qmp,mode=control -device virtio-serial-pci
		-chardev pipe,id=port,path=/tmp/port -device virtserialport,chardev=port,name=hf)
	rm -f /tmp/{qmp,port}.{in,out}
	mkfifo /tmp/{qmp,port}.{in,out}
	setsid bash -c "$HF_PORT_SERVE" port /hf/v <>/tmp/port.out >/dev/null 2>&1 &
	QEMU_MODULE_DIR=/hf/kvm/modules setsid /hf/qemu-system-x86_64/run "${options[@]}" "$@" \
		>>"/hf/$HF_NAME/kvm.log" 2>&1 &
	# shellcheck disable=SC2034
	IFS= read -t "$GUARD" -r greeting <>/tmp/qmp.out
	kvm_ask '{"execute": "qmp_capabilities"}'
}

# kvm_ask JSON: sends a QMP command and prints the answer.
kvm_ask() {
	local line
	echo "$1" 1<>/tmp/qmp.in
	while IFS= read -t "$GUARD" -r line; do
		case $line in
		*'"return"'*) echo "$line"; return ;;
		*'"error"'*) echo "$line"; return 1 ;;
		*) echo "$line" >>"/hf/$HF_NAME/events.log" ;;
		esac
	done <>/tmp/qmp.out
	return 1
}
