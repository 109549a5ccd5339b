/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A section of the support file: the output of one program. Even files are read by a program,
 * because a read from a hung disk cannot be interrupted. One thread; aborts if memory is out.
 */
#ifndef TARGET_SUPPORT_SECTION_H
#define TARGET_SUPPORT_SECTION_H

#include <stdint.h>
#include <sys/types.h>

enum { SECTION_SECONDS = 15, SECTION_BYTES_MAX = 16 << 20 };

struct section {
	pid_t pid; /* 0: it was not started */
	int fd;
	uint64_t deadline_ms;
	/* The results of section_wait(): */
	char *text; /* standard output and error, with a NUL after them; the caller frees it */
	size_t len;
	char failure[96]; /* "" after a success */
	bool timed_out;
};

void section_start(struct section *s, const char *const argv[]);
/* Waits until SECTION_SECONDS after the start. Then it kills the program, and keeps its output. */
void section_wait(struct section *s);

#endif
