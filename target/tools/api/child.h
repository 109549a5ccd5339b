/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life cycle of the HTTP process. It is this program, executed again, so that its memory has
 * none of the configuration's secrets. Its standard input is a socket: it reads its setup there,
 * answers with a byte when it serves, and exits when the other end is closed.
 */
#ifndef TARGET_API_CHILD_H
#define TARGET_API_CHILD_H

#include <sys/types.h>

#include "target/tools/api/api.h"
#include "target/tools/api/http.h"

#define CHILD_OPTION "--http-process" /* its only argument */

struct child_setup {
	uid_t uid; /* both are used only if the program runs as root */
	gid_t gid;
	struct http_options http; /* child_start() fills in the channels */
};

struct child {
	pid_t pid; /* 0: none runs */
	int fd;	   /* the other end of its standard input */
};

/* These run on the main thread of the privileged process. */

/* Starts the process and the threads of its channels. Returns false after a log line. */
bool child_start(struct child *c, struct child_setup *setup, const struct api_daemon *d);
/* Reaps all children that have ended, and logs the end of this one. */
void child_reap(struct child *c);
void child_stop(struct child *c);

/* The main function of the HTTP process. */
_Noreturn void child_main(void);

#endif
