# SPDX-License-Identifier: Apache-2.0
# The boot sector of a virtual machine that needs almost no processor time, so that it can run in a guest beside Pacemaker.
# It increments a counter in sector 1 of its IDE disk for ever, and reports these bytes to QEMU's debug console:
#
#	0	it has booted
#	1	an I/O error, after which it halts
#	128 + N	the counter has durably become N, modulo 128. Each round reads the counter again, so a lost write repeats a number
	.code16
	.set BUFFER, 0x8000
	.set CONSOLE, 0xe9
	.set ATA_DATA, 0x1f0
	.set ATA_COUNT, 0x1f2
	.set ATA_READ, 0x20
	.set ATA_WRITE, 0x30
	.set ATA_FLUSH, 0xe7
	.set ATA_STATUS, 0x1f7
	.set ATA_BUSY, 0x80
	.set ATA_ERROR, 0x01

	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	cld
	sti
report:	out %al, $CONSOLE
	mov $ATA_READ, %bl
	call command
	mov $BUFFER, %di
	rep insw
	incb BUFFER
	mov $ATA_WRITE, %bl
	call command
	mov $BUFFER, %si
	rep outsw
	call ready
	mov $ATA_FLUSH, %bl
	call command
	mov BUFFER, %al
	or $128, %al
	jmp report

# Sends the command in %bl for one sector at LBA 1, and continues with `ready`.
command:
	mov $ATA_COUNT, %dx
	.irp value, $1, $1, $0, $0, $0xe0, %bl
	mov \value, %al
	out %al, %dx
	inc %dx
	.endr

# Waits for the disk, and sets %dx and %cx for the transfer of a sector. The BIOS's timer ends each hlt.
ready:	hlt
	hlt
	mov $ATA_STATUS, %dx
	in %dx, %al
	test $ATA_BUSY, %al
	jnz ready
	and $ATA_ERROR, %al
	jnz error
	mov $ATA_DATA, %dx
	mov $256, %cx
	ret

error:	out %al, $CONSOLE
	cli
	hlt

	.org 510
	.word 0xaa55
