/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Inside api_call(): one call in progress, and what the calls share. All functions block. One call
 * belongs to one thread.
 *
 * The calls keep no state of their own. Each step leaves a configuration from which the same call
 * can tell what remains to be done.
 */
#ifndef TARGET_API_CALL_H
#define TARGET_API_CALL_H

#include "target/tools/api/turn.h"
#include "target/tools/txn/disks.h"

struct call {
	const struct api_daemon *daemon;
	const struct api_token *token;
	struct api_response *rs;
	struct txn_error error; /* becomes the response, unless api_fail() has set that */

	/* The checked arguments; NULL or 0 where the call has none. */
	const char *disk, *snapshot, *host, *initiator, *lun;
	const char *new_name; /* of a renamed disk or a clone */
	const char *naa;
	uint64_t number; /* `lun` as a number */
	uint64_t size;	 /* bytes */
	bool flag;	 /* the call's query parameter is true */
	bool force;	 /* that parameter is "force" */

	uint64_t since, until, step; /* seconds */

	struct turn_claim claim;
	uint64_t waited_us; /* for jobs */
};

/* ---- the calls (call_disk.c, call_snapshot.c, call_load.c) ----------------------------------- */

/* Each returns the body of its response as a new reference, or NULL after an error. */
typedef json_t *call_fn(struct call *c);
call_fn call_status, call_list, call_get, call_create, call_grow, call_rename, call_delete;
call_fn call_map, call_unmap, call_stale_list, call_stale_delete, call_load;
call_fn call_snapshot_list, call_snapshot_create, call_snapshot_delete, call_rollback, call_clone;

/* ---- the daemon (call_daemon.c). False and NULL mean that the call has failed. --------------- */

/* Takes over a request of the control protocol. Returns its result as a new reference. */
json_t *call_ask(struct call *c, json_t *rq);
/* Returns a LUN's entry in "snapshot list" as a new reference. */
json_t *call_snapshots_of(struct call *c, const char *lun);
/* Forgets the error if it is of this kind. Returns whether no error is left. */
bool call_tolerate(struct call *c, enum txn_error_kind kind);

/*
 * Runs `edit` as the operation of a transaction. The configuration is locked meanwhile, so the
 * scope and the quota that it checks still hold at the commit. It may fail through c or through t.
 */
typedef bool call_edit_fn(struct call *c, struct txn *t, void *arg);
bool call_change(struct call *c, call_edit_fn *edit, void *arg);

/* Takes over the request for a snapshot job, and waits for its end. */
bool call_job(struct call *c, json_t *rq);
/* For the functions of txn/. Their `arg` is c. */
struct txn_options call_options(struct call *c);

/* ---- the token's scope (call_scope.c). False and NULL mean that the call has failed. --------- */

/* Its strings belong to the token. */
struct txn_place call_place(const struct call *c);

enum call_owner { CALL_NO_LUN, CALL_OWN, CALL_FOREIGN };
struct call_disk {
	enum call_owner owner;
	/* The rest is set only with CALL_OWN. */
	uint64_t size; /* bytes; 0 if it is closed and the configuration has no size */
	unsigned snapshots;
	uint64_t largest_snapshot; /* bytes; 0 unless it is larger than the disk */
	bool ready;		   /* it is served */
	char naa[33];
	char key[TXN_STORE_NAME_MAX]; /* of its image (clone.h); "": it has none */
};
bool call_look_up(struct call *c, const char *name, struct call_disk *d);
/* The same, but a foreign LUN and a missing one give the same TXN_NOT_FOUND. */
bool call_own_disk(struct call *c, const char *name, struct call_disk *d);
/* Sets TXN_EXISTS. Returns false. */
bool call_name_taken(struct call *c, const char *name);

/* These return new references, in the forms of the OpenAPI file. */
json_t *call_disks_json(struct call *c); /* an array of DiskEntry */
json_t *call_disk_json(struct call *c, const char *name);
/* Takes over an object, and adds `target` and `portals`; also `hosts` unless disk is NULL. */
json_t *call_with_target(struct call *c, json_t *o, const char *disk);

/* Whether the token's target exists under its full name, and lists `host` unless that is NULL. */
bool call_check_target(struct call *c, const char *host);
/* Whether the server is a gateway without a shared configuration. */
bool call_is_gateway(struct call *c, bool *is);

struct call_space {
	uint64_t total, free; /* bytes of the file system or pool */
	uint64_t provisioned; /* bytes that count against the quota */
	unsigned disks;
};
bool call_space(struct call *c, struct call_space *s);
/* Whether the quota allows so many more bytes, which the call then claims. */
bool call_check_quota(struct call *c, uint64_t more);
/* The bytes of the quota that a disk and its snapshots take if it has this size. */
uint64_t call_disk_bytes(const struct call_disk *d, uint64_t size);

enum { CALL_SIZE_TEXT_MAX = 32 }; /* bytes for a size as text */

#endif
