/*
 * GCC puts variables that are initialised with an address into sections of their own, and Clang's
 * AddressSanitizer all variables. They must lie between the marks of first.c and last.c, too, or
 * they would survive a death of the daemon.
 */
SECTIONS {
	.data : { *(.data .data.*) }
	.bss : { *(.bss .bss.*) }
}
