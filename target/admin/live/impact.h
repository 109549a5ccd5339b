/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule for configuration changes: what each host will experience, and whether that is allowed.
 * `reload`, the editing commands and their dry runs all get their verdict from impact_each().
 *
 * Pure: no I/O, no lock, no clock. facts.h gathers its input from the running daemon.
 */
#ifndef TARGET_LIVE_IMPACT_H
#define TARGET_LIVE_IMPACT_H

#include "backends/image.h"
#include "pr/pr.h"
#include "scsi/nexus.h"
#include "target/config/config.h"
#include "target/state/host_luns.h"

/* ---- input ----------------------------------------------------------------------------------- */

/* What the configuration does not say about a LUN. */
struct impact_lun {
	uint8_t uuid[16]; /* all zeroes: it has none yet */
	uint64_t size;	  /* bytes that its backend has; 0: unknown */
	/*
	 * Of the next configuration: its path leads to the very file that the LUN has served, or to
	 * the copy that its mirror offers.
	 */
	bool moved;
	/* Of the same: its file or device lacks the mark of this LUN, so it may have other data. */
	bool unmarked;
	/* Of the same: why it could not be served (config/disk_check.h), or NULL. */
	const char *problem;
	bool unchecked;	  /* the problem is only that the check did not end */
	bool advisory;	  /* the LUN may come online in spite of it, as `lun adopt` needs */
	bool full_copies; /* its schedule is new or changed, and each snapshot copies all data */
	int snapshots_dir_error; /* errno: it gets a snapshots.dir that is unusable */
	/* It would need snapshots where the daemon's user may not write: the repair, or NULL. */
	const char *snapshots_denied;
	/* What its new file or device is, if that is no raw disk; or NULL. */
	const struct image_kind *image;
	/* The rest is of the present configuration. */
	bool open;		/* by this daemon */
	bool standby;		/* another gateway has it open */
	bool in_use;		/* a session has sent it a command; for `lun delete`: it has I/O */
	bool deleted, replaced; /* its open file has no name any more */
	bool moving;		/* it is being copied, and the copy is not offered yet */
	bool rolling_back;	/* this daemon is restoring a snapshot of it */
	const struct pr_state *pr; /* NULL: unknown */
	bool pr_unread;		   /* it is offline, and its saved reservations cannot be read */
	bool reserved6;
	struct nexus reserved6_by;
};

struct impact_session {
	struct nexus nexus;
	const char *target;
	const struct config_portal *portal; /* through which it logged in */
	uint8_t peer[16];		    /* its address, as IPv6 */
	struct login_proof proof;
	bool stale;	 /* an earlier change has ended the credentials of its login */
	bool restricted; /* it has less than the present configuration allows (live/renew.h) */
};

struct impact_host {
	const struct host_luns *seen;
	const struct impact_session *sessions;
	unsigned nsessions;
};

struct impact_input {
	const struct config *now, *next;
	const struct impact_lun *now_luns, *next_luns; /* of all targets, in their order */
	const struct impact_host *hosts;
	unsigned nhosts;
	bool witness_reactor; /* the daemon has one */
};

/* ---- result ---------------------------------------------------------------------------------- */

enum impact_verdict {
	IMPACT_NAMED,	/* the administrator is told */
	IMPACT_FORCE,	/* and must confirm it */
	IMPACT_REFUSED, /* not even then */
};

enum impact_kind {
	/* On a LUN; `initiator` is NULL. */
	IMPACT_TAKEN_AWAY, /* `what` says how; `why` says who still has it, or is NULL */
	IMPACT_DATA_LOST,  /* `why` says where its data is */
	IMPACT_SMALLER,
	IMPACT_CANNOT_GROW, /* `why` says why not */
	IMPACT_SIZE_UNKNOWN,
	IMPACT_MOVE_ENDS,
	IMPACT_UNSERVED, /* `what`: it could not be reopened, grow or have snapshots; and `why` */
	IMPACT_IMAGE,	 /* `what` it is, and `why` is the way to a raw disk */
	/* On a host and a LUN. */
	IMPACT_OTHER_DISK,     /* behind a number that it has used */
	IMPACT_SAME_SIGNATURE, /* as the LUN `what`; `initiator` may be a pattern */
	/* The host loses its access to these two. With `why`, they stay on the LUN. */
	IMPACT_LOSES_RESERVATION,
	IMPACT_LOSES_REGISTRATION,
	IMPACT_LOSES_DISK,
	IMPACT_OFFLINE,
	IMPACT_READ_ONLY,
	IMPACT_MOVED, /* the same identity on other storage; `why` is set if that is unmarked */
	IMPACT_WRITABLE,
	IMPACT_GETS_DISK,
	/* On a host and a target; `name` is NULL. */
	IMPACT_SHUT_OUT,   /* once for each session; `why` says why */
	IMPACT_RECONNECTS, /* the same */
	IMPACT_OPENED,	   /* where all needed a secret; `initiator` may be a pattern */
	IMPACT_NO_CHAP,
	IMPACT_OTHER_CREDENTIALS,
	IMPACT_PREVIOUS_SECRET, /* it ends while a session would still reconnect with it */
	IMPACT_WITHHELD,	/* new rights, until it has proved the present credentials */
	IMPACT_KINDS
};

/* The strings are static, or belong to the input. */
struct impact {
	enum impact_kind kind;
	enum impact_verdict verdict;
	const char *target, *initiator;
	const char *name;    /* of the LUN */
	uint16_t lun;	     /* its number; with an initiator, as that host sees it */
	uint64_t size;	     /* bytes that it has */
	unsigned paths_left; /* IMPACT_SHUT_OUT: portals through which the host keeps a session */
	const char *what, *why;
};

/* Calls fn for each effect of the change, perhaps more than once. Aborts without memory. */
typedef void impact_fn(void *arg, const struct impact *effect);
void impact_each(const struct impact_input *in, impact_fn *fn, void *arg);

/* Whether a LUN has to be closed and opened again when its section changes from a to b. */
bool impact_reopens(const struct config_lun *a, const struct config_lun *b);

#endif
