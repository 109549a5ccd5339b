/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Inside the library: what the operations share to find and edit parts of the file. Nodes and their
 * texts belong to t->edit.doc, and are valid until the next edit.
 */
#ifndef TARGET_TXN_EDIT_H
#define TARGET_TXN_EDIT_H

#include "target/config/config.h"
#include "target/config/config_schema.h"
#include "target/tools/txn/ops.h"

/* ---- lookups --------------------------------------------------------------------------------- */

/* The text under a key of a mapping, or NULL. */
const char *txn_text(const struct txn *t, const yaml_node_t *map, const char *key);

/*
 * The same for the server's own file, also with a shared configuration: a new reference, or NULL.
 * section NULL: a key of the root.
 */
json_t *txn_own_key(const struct txn *t, const char *section, const char *key);

/* The value of an argument, or NULL. */
const char *txn_key_value(const struct txn_key *keys, unsigned nkeys, const char *name);
/* Whether the daemon runs on one of two servers in turn. May set t->error. */
bool txn_is_failover(struct txn *t);
/* Returns 0 or errno. The socket never listens. */
int txn_try_bind(const struct config_portal *p, unsigned port);
/* Whether the portal admits its own address, and so the hosts of that network. */
bool txn_admits_neighbours(const struct config_portal *p);
/* txn_confirm() if this server lacks the address, or if the port is in use. port 0: any. */
void txn_check_listen(struct txn *t, const struct config_portal *p, unsigned port);

/* By its full name only. */
bool txn_has_target(const struct txn *t, const char *name);
/* Fails if len bytes of name are the short name of several targets. */
bool txn_check_unambiguous(struct txn *t, const char *name, size_t len);
/* By its full or short name. Returns NULL with t->error set. */
const yaml_node_t *txn_find_target(struct txn *t, const char *name);
/* The position of a target in the file's list. */
unsigned txn_target_index(const struct txn *t, const yaml_node_t *target);
/* The target at that position, which stays the same over edits. */
const yaml_node_t *txn_target_at(const struct txn *t, unsigned at);
/* An item of the section `hosts`, or NULL. */
const yaml_node_t *txn_host(const struct txn *t, const char *name);

struct txn_lun {
	const yaml_node_t *target, *map;
	unsigned at; /* its position in the target's list */
	const char *name;
};
/* text: TARGET/NUMBER or a name. */
bool txn_has_lun(const struct txn *t, const char *text);
/* Returns false with t->error set. */
bool txn_find_lun(struct txn *t, const char *text, struct txn_lun *l);
/* Writes the name of the LUN that has this UUID now, or "". Returns false with t->error set. */
bool txn_lun_with_uuid(struct txn *t, const char *uuid, char name[LU_NAME_MAX + 1]);
/* The file, device or image of a LUN. NULL: its data does not outlive it. */
const char *txn_backing_store(const struct txn *t, const yaml_node_t *lun);
/* Whether the result of a reload lists t->goal.lun as not served. */
bool txn_is_unserved(const struct txn *t, json_t *result);
/* Whether the backing store of t->goal.lun may just be missing, so that --force makes sense. */
bool txn_may_come_later(struct txn *t);
/* Returns true, with t->error set, if t->goal.lun cannot be served until somebody acts. */
bool txn_is_unservable(struct txn *t, const char *advice);
/* For a change that stays. Also fails if the reason may end by itself, such as a lock. */
bool txn_verify_served(struct txn *t, const char *advice);
/* The name of the LUN's image, or of its file without directory and extension; or "". */
void txn_store_base(const struct txn *t, const struct txn_lun *l, char base[NAME_MAX + 1]);
/*
 * Ends the job that makes the copy for an unfinished clone (clone.h), which would be left behind.
 */
bool txn_cancel_clone(struct txn *t, const struct txn_lun *l);
/* The position of the item that is or has this name, in the list under `key`; or -1. */
int txn_position(const struct txn *t, const yaml_node_t *map, const char *key, const char *name);
bool txn_is_edited(const struct txn *t);
/* The text as it is now, for config_free(). Returns NULL with t->error set. */
struct config *txn_parse(struct txn *t);
/* The same for t->before or t->edit, without an error. */
struct config *txn_parse_quietly(const struct txn *t, const struct edit *text);

/* ---- edits; on failure they set t->error ----------------------------------------------------- */

/* Passes on the result of a function of edit/edit.h. */
bool txn_edited(struct txn *t, bool ok);
/* edit_set() and edit_append(), which take over the value. */
bool txn_set(struct txn *t, const yaml_node_t *map, const char *key, json_t *value);
bool txn_append(struct txn *t, const yaml_node_t *map, const char *key, json_t *item);

/*
 * Makes the item of a list from the members of `given`, which it takes over, and from keys. Their
 * order is that of the schema. Returns a new object, or NULL.
 */
json_t *txn_item(struct txn *t, const struct schema *s, json_t *given, const struct txn_key *keys,
		 unsigned nkeys);
/*
 * Changes keys of a LUN, target or host, as ops.h describes. fixed: keys that it refuses, each with
 * advice as its value; the last one has no name.
 */
bool txn_set_keys(struct txn *t, const yaml_node_t *map, const struct txn_key *fixed,
		  const struct txn_key *keys, unsigned nkeys);
/* For a LUN or target that is removed, and a LUN that is renamed (op_backup.c). */
bool txn_check_no_backup(struct txn *t, const char *lun);
bool txn_check_no_target_backup(struct txn *t, const char *target);
bool txn_prune_exclusions(struct txn *t); /* after the removal */
bool txn_rename_in_backups(struct txn *t, const char *from, const char *to);
/* Whether an initiator can have this name or match this pattern. hint ends the error message. */
bool txn_check_initiator(struct txn *t, const char *name, const char *hint);

/*
 * Fails if the file system of path hangs, where a lookup would keep the configuration locked. Also
 * returns false, at once, after any earlier error.
 */
bool txn_check_answers(struct txn *t, const char *key, const char *path);
/* Fails unless the change is forced or a dry run; then the effect is a warning in t->note. */
bool txn_confirm(struct txn *t, const char *key, const char *effect, const char *advice);

/* Sets t->note. */
void txn_note(struct txn *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds a line to it. */
void txn_note_add(struct txn *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* A host's secret closes the open targets (config_imply_hosts()). Both have the same targets. */
bool txn_check_first_secret(struct txn *t, const struct config *before, const struct config *after);
/* Adds a line if no target's `hosts` has the host, whose secret is then unused. */
void txn_note_unnamed(struct txn *t, const struct config *cfg, const struct login_host *h);
/* Also true for a wildcard portal and on a gateway, where the file does not have all addresses. */
bool txn_may_have_portal_in(const struct config *cfg, const struct login_network *network);
/* Adds a line if Windows cannot use the LUN number. */
void txn_note_number(struct txn *t, unsigned lun);
/* The same for a CHAP secret. */
void txn_note_secret(struct txn *t, const char *secret);
/*
 * Adds a warning if a new entry of the ACL needs no CHAP, whereas another host of the target does.
 * cfg: before the edit. who: an initiator, a pattern, a host or a group.
 */
void txn_note_no_chap(struct txn *t, const struct config *cfg, const struct config_target *target,
		      const char *who);

#endif
