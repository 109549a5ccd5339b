/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A configuration change as a transaction: the file and the running daemon both get it, or neither.
 *
 *	if (txn_begin(&t, path, &options) && txn_lun_remove(&t, "csv2"))	(one of ops.h)
 *		txn_commit(&t);
 *	... report t.result, t.error and t.state ...
 *	txn_end(&t);
 *
 * 1. Lock. txn_begin() waits for other transactions, in any process, and reads the file. It refuses
 *    a file with changes that the daemon has not applied, because the reload would apply them too.
 * 2. Edit. The operation changes the text in memory, keeping its layout and comments (edit/edit.h).
 * 3. Check. txn_commit() writes the text to a temporary file and has the daemon dry-run it.
 * 4. Apply. The temporary file replaces the file (atomic_file.h), and the daemon reloads it.
 * 5. Undo. If the daemon refuses after all, or a disk cannot do what was asked, the old text is
 *    restored. An editor that takes no lock never loses what it saved, at any step.
 *
 * With a shared configuration (config/config_shared.h) the text is the cluster's instead of the
 * file's. The daemon checks and applies it on all gateways, and the lock holds off only
 * transactions of this server: one that loses a race with another gateway is repeated
 * (txn_repeat()).
 *
 * The library does not print, prompt, exit or touch signals, and has no global state; it aborts
 * without memory. A process that is killed in steps 3 to 5 can leave a temporary file behind; if it
 * has replaced the file, the next transaction first has the daemon apply that. Calls block on the
 * lock, on disks and in the callback, so never make them on a reactor or in the control thread. One
 * transaction belongs to one thread.
 */
#ifndef TARGET_TXN_H
#define TARGET_TXN_H

#include <jansson.h>
#include <stdint.h>

#include "target/tools/edit/edit.h"
#include "target/tools/txn/atomic_file.h"
#include "target/tools/txn/txn_error.h"

struct txn_options {
	bool dry_run; /* stop after the check; the result includes what would need force */
	bool force;
	/*
	 * Checks and applies. It gets a borrowed request of the control protocol
	 * (holdfast-control(7)): "reload", "lun list" and others. It returns the whole answer as a
	 * new reference, or NULL if there is none.
	 */
	json_t *(*request)(void *arg, json_t *rq);
	/*
	 * Called between two polls of a job (txn_job.h) or of a LUN (in_use.h), but never while the
	 * configuration is locked. For a LUN, job is NULL, or with `patient` has the time left in
	 * "watch_ms". It sleeps for `us` microseconds, or returns false to stop waiting.
	 * May be NULL.
	 */
	bool (*pause)(void *arg, const json_t *job, unsigned us);
	bool (*interrupted)(void); /* whether the user has asked to stop; may be NULL */
	bool patient;		   /* wait for a job that has made no progress for a minute */
	bool watch_writers;	   /* see txn_await_unused() */
	void *arg;
	/* Names a host before the LUN's data is replaced (in_use.h). May be NULL. */
	void (*recent_writer)(void *arg, const char *lun, json_t *initiator);
};

/* What became of the file. A transaction can fail in each of these states. */
enum txn_state {
	TXN_UNCHANGED,	 /* it was not replaced */
	TXN_UNCONFIRMED, /* it has the change, but the daemon has not said that it applied it */
	TXN_APPLIED,
	TXN_UNDONE,	 /* it has its old text again */
	TXN_UNDO_FAILED, /* it may still have the change: see undo_error */
};

struct txn;

/* What an operation requires of txn_commit(), beyond a valid configuration. */
struct txn_goal {
	char *lun;	      /* the LUN that it is about, or NULL; owned */
	uint64_t size;	      /* bytes that the LUN is to have */
	bool must_serve;      /* refuse if the check predicts that the LUN cannot be opened */
	bool planned;	      /* the LUN's file is made later, so it is not reported as missing */
	bool must_finish;     /* fail with TXN_UNFINISHED while revoked writes can still land */
	void *arg;	      /* for the functions below; the caller keeps it until txn_end() */
	const char *intended; /* the name of an effect on hosts that needs no force, or NULL */
	/* These may be NULL, and set the error. Before the check, when the file is staged. */
	bool (*prepare)(struct txn *t);
	/* Follows prepare(), unless that fails, this is a dry run, or the outcome is unknown. */
	void (*finish)(struct txn *t);
	/* After the check, before the file is replaced: false leaves the file as it is. */
	bool (*before_apply)(struct txn *t);
	/* After the reload: false undoes the change. */
	bool (*keep)(struct txn *t, json_t *result);
	/* At the end, also if there was nothing to change. An error here undoes nothing. */
	void (*verify)(struct txn *t);
};

struct txn {
	/* For the caller to read. All of it is valid until txn_end(). */
	struct txn_error error;
	struct txn_error undo_error; /* of restoring the old text, or of reloading it */
	enum txn_state state;
	const struct atomic_file *changed; /* `file`, or `secret_file` if that changes instead */
	/*
	 * As "reload" returns it; NULL if the change was refused or undone. There can be both a
	 * result and an error: then the change stays, but has not had its effect yet.
	 */
	json_t *result;
	char *diff;	 /* with a result: as diff -u, without secrets; "" if the text stays */
	char note[1024]; /* for people: why there is nothing to change, or what stays; or "" */
	struct atomic_file file;
	const char *name; /* for people: file.path, or CONFIG_SHARED_NAME */
	bool shared;	  /* the text is the cluster's */

	/* For the library. */
	struct txn_options options;
	enum { TXN_CLOSED, TXN_EDITING, TXN_COMMITTED } phase;
	struct edit before, edit;
	struct atomic_file secret_file;
	struct txn_goal goal;
	uint64_t generation;	  /* with `shared`: of the text that is in force */
	json_t *files;		  /* likewise: changes for config_shared_next(), or NULL */
	uint64_t lost_generation; /* of the text, if it is only this gateway's copy; else 0 */
	bool lost_race;
	bool verbatim;	    /* the user wrote the whole text, so errors keep their line numbers */
	bool prepared;	    /* goal.prepare() has succeeded */
	json_t *findings;   /* members for the result, whose lists they extend; or NULL */
	json_t *unfinished; /* what the daemon reported before the change */
};

/*
 * Both return true, or false with t->error set. txn_end() is due after txn_begin() in any case, and
 * t must not move until then. txn_commit() may be called once, and only if nothing has failed.
 * path: absolute; the file that the daemon was started with.
 */
bool txn_begin(struct txn *t, const char *path, const struct txn_options *options);
bool txn_commit(struct txn *t);
/*
 * Whether t has failed only because another gateway's change came first. Then it ends t after a
 * random delay, and the caller begins again. *tries starts at 0, and limits that.
 */
bool txn_repeat(struct txn *t, unsigned *tries);
/* Begins, edits, commits and repeats; txn_end() is due. `edit` may fail without an error. */
bool txn_run(struct txn *t, const char *path, const struct txn_options *options,
	     bool (*edit)(struct txn *t, void *arg), void *arg);
/* Before any edit: changes a gateway's own file instead of the shared configuration. */
bool txn_use_own_file(struct txn *t);
/* With t->shared: txn_commit() also stores a file of the shared configuration. NULL removes it. */
void txn_put_file(struct txn *t, const char *name, const char *text);
/* In place of txn_begin(), for requests (txn_request.h) and errors. It locks nothing. */
void txn_init(struct txn *t, const struct txn_options *options);
/* Checks the edits so far, as txn_commit() would. Returns what a reload would do, or NULL. */
json_t *txn_check(struct txn *t);
/* The edits so far, as in `diff`. The caller frees it. */
char *txn_diff(struct txn *t);
/* Unlocks, removes temporary files and frees everything. Uncommitted edits are dropped. */
void txn_end(struct txn *t);

#endif
