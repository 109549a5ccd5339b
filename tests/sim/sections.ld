/*
 * gcc puts variables that are initialised with an address into sections of their own. They must lie
 * between the marks of first.c and last.c, too, or they would survive a death of the daemon.
 */
SECTIONS { .data : { *(.data .data.rel .data.rel.local) } }
