/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands that change the configuration file and have the daemon apply it, as a person would who
 * edits the file and runs `holdfast reload`. The daemon checks the new file before it gets its
 * name. One thread.
 */
#ifndef TARGET_CLI_CHANGE_H
#define TARGET_CLI_CHANGE_H

#include <jansson.h>
#include <stdbool.h>

#include "target/cli/cli_file.h"
#include "target/edit/edit.h"

/* What is on the command line. */
struct cli_args {
	const char *socket;
	bool json, dry_run, force, mutual;
	const char *user;
	char **v; /* what follows the name of the command */
	int n;
};

struct cli_change {
	const struct cli_args *args;
	struct cli_file file;
	struct edit edit; /* its text, which the command changes */
	/* The secret has a file of its own, which changes instead. The text names the new one. */
	bool secret_file;
	struct cli_file also;
	bool ends_sessions;	/* that is what the command is for, so it needs no --force */
	bool must_finish;	/* it fails while a disk still has writes that it is to stop */
	const char *must_serve; /* the LUN that it adds: refused if it cannot be opened */
	/*
	 * A command that needs a secret sets `prompt` and returns false. It is called again with
	 * the secret, so that the file is not locked while somebody types.
	 */
	const char *prompt;
	char *secret;
	json_t *unfinished; /* what the daemon reported before the change */
	char note[512];	    /* for people: why there is nothing to change, or what stays */
	/* After the daemon has applied the change: whether it may stay. NULL: yes. */
	bool (*done)(struct cli_change *c, json_t *result);
	/* After the change, or without one: whether it has its effect. False after a message. */
	bool (*verify)(struct cli_change *c);
	int status;    /* the exit status after a failure */
	char code[32]; /* of the daemon's last refusal; "" if it did not answer */
};

/*
 * A command: it changes c->edit, or leaves it and notes why. Returns false after
 * cli_change_fail().
 */
typedef bool cli_change_fn(struct cli_change *c);

/* Runs it. Returns the exit status of the program. */
int cli_change(const struct cli_args *args, cli_change_fn *fn);

/* Keeps a sentence that is shown with the result. */
void cli_change_note(struct cli_change *c, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Prints "holdfast: ..." on stderr and returns false. */
bool cli_change_fail(struct cli_change *c, int status, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Prints why c->edit refused a change. Returns false. */
bool cli_change_odd(struct cli_change *c);
/* Whether the result of a reload says that c->must_serve is not served. */
bool cli_change_unserved(const struct cli_change *c, json_t *result);
/* Asks the daemon; takes over rq. Returns the result for the caller, or NULL after a message. */
json_t *cli_change_ask(struct cli_change *c, json_t *rq);

/* The commands: disks (cli_lun.c), and who may use them (cli_target.c, cli_initiator.c,
 * cli_secret.c). */
cli_change_fn cli_lun_add, cli_lun_resize, cli_lun_offline, cli_lun_online, cli_lun_remove;
cli_change_fn cli_target_add, cli_target_remove, cli_initiator_allow, cli_initiator_deny;
cli_change_fn cli_secret_set;

#endif
