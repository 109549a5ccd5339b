/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands that change the configuration. Each runs one transaction (txn/txn.h) against the control
 * socket and prints its outcome. One thread.
 */
#ifndef TARGET_CLI_CHANGE_H
#define TARGET_CLI_CHANGE_H

#include <jansson.h>
#include <limits.h>

#define CLI_CONTROL "/run/holdfast/control.sock"

struct txn;
struct txn_clone;
struct txn_key;

enum { CLI_ARGS_MAX = 64 };

/* What is on the command line. */
struct cli_args {
	const char *socket;
	bool json, dry_run, force;
	json_t *options; /* {NAME: the value as typed, or ""} */
	char **v;	 /* what follows the name of the command */
	int n;		 /* within the limits of the command's row */
};

/* The value of the option --name as typed, "" if it takes none, or NULL if it is not given. */
static inline const char *cli_given(const struct cli_args *a, const char *name)
{
	return json_string_value(json_object_get(a->options, name));
}

static inline bool cli_flag(const struct cli_args *a, const char *name)
{
	return cli_given(a, name) != NULL;
}

/* Whether a command that takes something away has --force or --dry-run. If not, it says so. */
bool cli_is_confirmed(const struct cli_args *a, const char *command, bool has_dry_run);

/*
 * Returns the exit status. Once a file may be written, SIGINT, SIGTERM and SIGHUP stay blocked
 * until the program ends, so that the transaction is completed.
 */
typedef int cli_change_fn(const struct cli_args *args);

cli_change_fn cli_lun_add, cli_lun_resize, cli_lun_offline, cli_lun_online, cli_lun_remove;
cli_change_fn cli_lun_delete, cli_lun_rename;
cli_change_fn cli_target_add, cli_target_remove, cli_initiator_allow, cli_initiator_deny;
cli_change_fn cli_lun_set, cli_lun_map, cli_lun_unmap, cli_target_set;
cli_change_fn cli_host_add, cli_host_set, cli_host_remove, cli_secret_set, cli_secret_retire;
cli_change_fn cli_portal_add, cli_portal_set, cli_portal_remove, cli_config_set, cli_notify_set;
cli_change_fn cli_cluster_convert, cli_cluster_export, cli_cluster_import; /* cli_cluster.c */
cli_change_fn cli_host_script; /* cli_script.c; it changes nothing */
cli_change_fn cli_can_stop;    /* cli_can_stop.c; nor does this */
cli_change_fn cli_recover;     /* cli_recover.c; it starts the daemon itself */

cli_change_fn cli_storage_protect, cli_storage_relabel;	  /* cli_storage.c */
cli_change_fn cli_storage_old_copies, cli_storage_delete; /* cli_old_copies.c */
cli_change_fn cli_storage_replace;			  /* cli_recover.c */
cli_change_fn cli_storage_list;				  /* cli_storage.c; it changes nothing */
cli_change_fn cli_support;				  /* cli_support.c; nor does this */

/* cli_pair_change.c. They return only if their script cannot be executed. */
cli_change_fn cli_pair_status, cli_pair_switch, cli_pair_maintenance, cli_pair_take_over;
cli_change_fn cli_pair_repair, cli_pair_grow, cli_pair_update;

/* Finds the file that the daemon was started with. Returns false after a message. */
bool cli_config_path(const char *socket_path, char path[PATH_MAX]);
struct txn_options cli_txn_options(const struct cli_args *a);
/* Returns 0 if the transaction has begun, else the exit status. */
int cli_txn_begin(struct txn *t, const struct cli_args *a);
/* Prints the outcome and ends the transaction. Returns the exit status. */
int cli_txn_report(struct txn *t, const struct cli_args *a);
/* Commits if the operation has edited. Returns whether to begin again: see txn_repeat(). */
bool cli_txn_commit(struct txn *t, bool edited, unsigned *tries);

/*
 * Runs a transaction, and leaves it to be reported. `edit` is a call of an operation with t, which
 * is evaluated for each attempt. The value is that of cli_txn_begin().
 */
#define CLI_TXN_RUN(t, a, edit)                                       \
	({                                                            \
		unsigned tries_ = 0;                                  \
		int status_;                                          \
		do                                                    \
			status_ = cli_txn_begin(t, a);                \
		while (!status_ && cli_txn_commit(t, edit, &tries_)); \
		status_;                                              \
	})
/* The same with the report. The value is the exit status. */
#define CLI_TXN(t, a, edit) (CLI_TXN_RUN(t, a, edit) ?: cli_txn_report(t, a))

/*
 * Splits the KEY=VALUE arguments from a->v[first] on, in place. A key that has `.secret` in the
 * schema must be empty or KEY=-, which gets a line of standard input. Returns 0 or the exit status.
 */
int cli_parse_keys(const struct cli_args *a, int first, struct txn_key *keys);
/* Returns the exit status. */
int cli_clone(const struct cli_args *a, struct txn_clone *c);

#endif
