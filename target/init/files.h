/* SPDX-License-Identifier: Apache-2.0 */
/* Checks and creates the files of `holdfast init`. It never replaces one. Main thread; blocks. */
#ifndef TARGET_INIT_FILES_H
#define TARGET_INIT_FILES_H

#include "target/init/plan.h"

/* These return true, or false with *e set. */

/* Whether the server is new: it has neither this configuration file nor a daemon on this socket. */
bool init_check_unused(const char *config, const char *control, struct txn_error *e);

/*
 * Returns a new list of files, each with "path" and "text": the configuration, then the script of
 * each host, in the same directory. config must be UTF-8.
 */
json_t *init_files(const struct init_plan *p, const char *config);

/*
 * Whether none of the files exists, and `holdfastd --check` accepts the first. *warnings gets a new
 * list of lines, or NULL.
 */
bool init_check(const json_t *files, json_t **warnings, struct txn_error *e);

/* Creates all files with mode 0600, or none. It creates the last component of their directory. */
bool init_create(const json_t *files, struct txn_error *e);

#endif
