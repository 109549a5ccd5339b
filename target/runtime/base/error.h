/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why an operation of the daemon has failed, for the user who asked for it: a snapshot, a backup,
 * a deletion or a notification. Any thread.
 */
#ifndef TARGET_BASE_ERROR_H
#define TARGET_BASE_ERROR_H

enum { ERROR_TEXT_MAX = 512 };

enum error_code {
	ERROR_FAILED,
	ERROR_REFUSED,
	ERROR_NOT_FOUND,
	ERROR_BAD_REQUEST,
	ERROR_EXISTS,
	ERROR_CONFLICT,
	ERROR_NEEDS_FORCE,
	ERROR_BACKEND,
	ERROR_TIMEOUT,
	ERROR_INTERNAL,
	ERROR_CANCELLED, /* by the administrator; its name is that of ERROR_FAILED */
};

struct error {
	enum error_code code;
	const char *hint; /* static: what to do; or NULL */
	char text[ERROR_TEXT_MAX];
	/* Of a job for several LUNs: 1 + the index of the LUN that has failed; or 0. */
	unsigned culprit;
};

/* Fills in e and returns err. hint is static. Does not block. */
int error_set(struct error *e, int err, enum error_code code, const char *hint, const char *fmt,
	      ...) __attribute__((format(printf, 5, 6)));
/* "cannot VERB PATH: error". Returns err. */
int error_set_io(struct error *e, int err, const char *verb, const char *path);
/* The code as the control socket has it: "refused", "not_found", ... */
const char *error_code_name(enum error_code code);
/* ERROR_FAILED for an unknown name. */
enum error_code error_code_named(const char *name);

#endif
