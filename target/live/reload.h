/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Another configuration, without a restart. Only what differs is touched: hosts that use the rest
 * notice nothing. A file with any error changes nothing at all.
 */
#ifndef TARGET_LIVE_RELOAD_H
#define TARGET_LIVE_RELOAD_H

#include <jansson.h>
#include <stdbool.h>

#include "target/loop/visit.h"

enum reload_end {
	RELOAD_DONE,	/* with dry_run: it could be */
	RELOAD_INVALID, /* the file has errors */
	RELOAD_REFUSED, /* hosts use what would go away */
	RELOAD_FORCE,	/* the same, and `force` would do it */
	RELOAD_FAILED,	/* out of memory, or the daemon ends */
};

struct reload {
	const char *file; /* NULL: the one that is served */
	bool dry_run, force;
	/* The configuration stays; LUNs whose image another server took are opened anew. */
	bool reopen;
	bool regroup;	     /* with reopen: the port groups of other gateways have changed */
	struct visit *visit; /* the caller's: it is ended for a while, and begun again */
	void (*alive)(void); /* called while it waits; may be NULL */
	/* The result. The caller frees both. */
	json_t *result; /* with RELOAD_DONE: as holdfast(8) describes it */
	char *text;	/* otherwise: messages for people, a line each */
};

/*
 * One at a time: others wait. Then waits a few seconds for disks that are opened and closed. On a
 * thread that may block.
 */
enum reload_end reload_run(struct reload *r);

/* The same for the file that is served, on a thread of its own; the log has the result. */
void reload_begin(void);

/*
 * The same with `reopen`: another server has taken over an image. If it still has it, the LUN waits
 * for it, and hosts are told to use another path. Any thread; does not wait.
 */
void reload_reopen(void);
/* The same, and targets get the port groups of all gateways. */
void reload_regroup(void);

/* The daemon ends: no reload begins any more, and this waits for the one that runs. */
void reload_stop(void);

#endif
