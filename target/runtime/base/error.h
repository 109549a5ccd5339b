/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why an operation of the daemon has failed, for the user who asked for it: a snapshot, a backup,
 * a deletion or a notification. Any thread.
 */
#ifndef TARGET_BASE_ERROR_H
#define TARGET_BASE_ERROR_H

enum { ERROR_TEXT_MAX = 512 };

struct error {
	const char *code; /* static; as in control_error(): "refused", "not_found", ... */
	const char *hint; /* static: what to do; or NULL */
	char text[ERROR_TEXT_MAX];
	/* Of a job for several LUNs: 1 + the index of the LUN that has failed; or 0. */
	unsigned culprit;
};

/* Fills in e and returns err. code and hint are static. Does not block. */
int error_set(struct error *e, int err, const char *code, const char *hint, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
/* "cannot VERB PATH: error". Returns err. */
int error_set_io(struct error *e, int err, const char *verb, const char *path);

#endif
