/* SPDX-License-Identifier: Apache-2.0 */
/* Part of call.h: snapshots, rollbacks and clones. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/tools/api/call.h"
#include "target/config/config_schema.h"
#include "target/snapshot/snapshot.h"
#include "target/tools/txn/txn_request.h"

static json_t *snapshot_json(const json_t *s)
{
	return json_pack("{s:O, s:O, s:O, s:O}", "name", json_object_get(s, "name"), "time",
			 json_object_get(s, "time"), "size", json_object_get(s, "size"), "state",
			 json_object_get(s, "state"));
}

/*
 * Waits for the disk's jobs. *out gets the entry of c->snapshot in "snapshot list" as a new
 * reference, or NULL if there is none.
 */
static bool look_up_snapshot(struct call *c, struct call_disk *d, json_t **out)
{
	json_t *entry = call_own_disk(c, c->disk, d) ? call_await_jobs(c, c->disk) : NULL, *s;
	size_t i;

	*out = NULL;
	json_array_foreach(json_object_get(entry, "snapshots"), i, s)
		if (!*out && !strcmp(txn_string(s, "name"), c->snapshot))
			*out = json_incref(s);
	json_decref(entry);
	return !c->error.kind;
}

static bool is_complete(const json_t *snapshot)
{
	return !strcmp(txn_string(snapshot, "state"), "complete");
}

/* The same for a snapshot that must exist and have data. Returns NULL after an error. */
static json_t *complete_snapshot(struct call *c)
{
	struct call_disk d;
	json_t *s;

	if (look_up_snapshot(c, &d, &s) && is_complete(s))
		return s;
	json_decref(s);
	txn_fail(&c->error, TXN_NOT_FOUND, "disk %s has no complete snapshot %s", c->disk,
		 c->snapshot);
	return NULL;
}

/* Takes over rq. */
static bool run_job(struct call *c, json_t *rq)
{
	json_decref(call_job(c, rq));
	return !c->error.kind;
}

/* ---- list, create, delete -------------------------------------------------------------------- */

json_t *call_snapshot_list(struct call *c)
{
	json_t *entry, *list, *s;
	struct call_disk d;
	size_t i;

	if (!call_own_disk(c, c->disk, &d))
		return NULL;
	entry = call_snapshots_of(c, c->disk);
	if (!entry)
		return NULL;
	list = json_array();
	json_array_foreach(json_object_get(entry, "snapshots"), i, s)
		json_array_append_new(list, snapshot_json(s));
	json_decref(entry);
	return json_pack("{s:o}", "snapshots", list);
}

json_t *call_snapshot_create(struct call *c)
{
	struct call_disk d;
	json_t *s, *body = NULL;

	if (!strncmp(c->snapshot, SNAPSHOT_SCHEDULED_PREFIX, strlen(SNAPSHOT_SCHEDULED_PREFIX))) {
		txn_fail(&c->error, TXN_BAD_ARGUMENT, "names that begin with '%s' are reserved",
			 SNAPSHOT_SCHEDULED_PREFIX);
		return NULL;
	}
	if (!look_up_snapshot(c, &d, &s))
		return NULL;
	if (!s) {
		if (!call_check_quota(c, d.size) ||
		    !run_job(c, json_pack("{s:s, s:[s], s:s}", "cmd", "snapshot create", "luns",
					  c->disk, "snapshot", c->snapshot)))
			return NULL;
		c->rs->status = 201;
		s = complete_snapshot(c);
	}
	if (is_complete(s))
		body = snapshot_json(s);
	else
		txn_fail(&c->error, TXN_EXISTS, "disk %s has a bookmark %s", c->disk, c->snapshot);
	json_decref(s);
	return body;
}

json_t *call_snapshot_delete(struct call *c)
{
	struct call_disk d;
	bool existed;
	json_t *s;

	if (!look_up_snapshot(c, &d, &s))
		return NULL;
	existed = s;
	json_decref(s);
	if (existed && !run_job(c, json_pack("{s:s, s:s, s:s}", "cmd", "snapshot delete", "lun",
					     c->disk, "snapshot", c->snapshot)))
		return NULL;
	return json_pack("{s:b}", "deleted", existed);
}

/* ---- rollback -------------------------------------------------------------------------------- */

static bool edit_online(struct call *c, struct txn *t, void *online)
{
	struct call_disk d;

	return call_own_disk(c, c->disk, &d) && txn_lun_set_online(t, c->disk, *(bool *)online);
}

json_t *call_rollback(struct call *c)
{
	json_t *s = complete_snapshot(c);

	json_decref(s);
	if (c->error.kind)
		return NULL;
	if (!call_change(c, edit_online, &(bool){ false }) ||
	    !run_job(c,
		     json_pack("{s:s, s:s, s:s, s:b, s:b}", "cmd", "snapshot rollback", "lun",
			       c->disk, "snapshot", c->snapshot, "force", 1, "no_snapshot", 1))) {
		/* The daemon does not serve a disk that is restored only in part. */
		call_undo(c, edit_online, &(bool){ true });
		return NULL;
	}
	return call_change(c, edit_online, &(bool){ true }) ? call_get(c) : NULL;
}

/* ---- clone ----------------------------------------------------------------------------------- */

/*
 * The LUN is added first, offline and without a size; then the daemon copies the data; then the LUN
 * gets its size and comes online. So a crash leaves no data that no disk owns, and a missing copy
 * is never created as an empty disk. The name of the store ends in the snapshot's id, by which a
 * repeated call knows its clone.
 */
struct clone {
	uint64_t size; /* bytes of the snapshot */
	char suffix[18];
	char store[NAME_MAX + 1]; /* as in struct call_disk */
	bool complete;
};

static json_t *copy_request(const struct call *c, const struct clone *k, bool dry_run)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:b}", "cmd", "snapshot clone", "lun", c->disk,
			 "snapshot", c->snapshot, "clone", k->store, "dry_run", dry_run);
}

/*
 * The daemon resolves symbolic links in the path of a copy, and puts it elsewhere if the origin is
 * no regular file. But the clone is the token's only under the token's name for the directory.
 */
static bool place_clone(struct call *c, const char *planned, char store[PATH_MAX])
{
	const char *dir = c->token->directory, *name = strrchr(planned, '/');
	char real[PATH_MAX];

	if (!*dir || !name)
		return snprintf(store, PATH_MAX, "%s", planned) < PATH_MAX;
	return (snprintf(store, PATH_MAX, "%s%s", dir, name) < PATH_MAX &&
		(!strcmp(store, planned) ||
		 (realpath(dir, real) && strlen(real) == (size_t)(name - planned) &&
		  !strncmp(planned, real, strlen(real))))) ||
	       txn_fail(&c->error, TXN_REFUSED,
			"a clone of disk %s would be outside the directory of token %s", c->disk,
			c->token->name);
}

static bool add_offline(struct call *c, struct txn *t, struct clone *k)
{
	static const struct txn_key offline = { "online", "off" };
	char random[TXN_STORE_NAME_MAX], store[PATH_MAX];
	json_t *plan;
	bool added;

	txn_store_name(random);
	(void)snprintf(k->store, sizeof(k->store), "%s%s", random, k->suffix);
	plan = call_job(c, copy_request(c, k, true));
	added = plan && place_clone(c, txn_string(plan, "result"), store) &&
		txn_lun_clone(t, &(const struct txn_clone){ .origin = c->disk,
							    .name = c->new_name,
							    .store = store,
							    .planned = true,
							    .independent = true,
							    .keys = &offline,
							    .nkeys = 1 });
	json_decref(plan);
	return added;
}

static bool has_suffix(const char *text, const char *suffix)
{
	const size_t len = strlen(text), n = strlen(suffix);

	return len > n && !strcmp(text + len - n, suffix);
}

static bool edit_begin_clone(struct call *c, struct txn *t, void *clone)
{
	struct clone *k = clone;
	struct call_disk d;

	if (!call_own_disk(c, c->disk, &d) || !call_look_up(c, c->new_name, &d))
		return false;
	if (d.owner == CALL_NO_LUN)
		return call_check_quota(c, k->size) && add_offline(c, t, k);
	if (d.owner == CALL_FOREIGN || !has_suffix(d.store, k->suffix))
		return call_name_taken(c, c->new_name);
	memcpy(k->store, d.store, sizeof(k->store));
	k->complete = !call_is_incomplete(&d);
	return k->complete || call_check_quota(c, k->size);
}

/* The configuration was not locked during the copy. */
static bool check_same_clone(struct call *c, const struct clone *k)
{
	struct call_disk d;

	return call_own_disk(c, c->new_name, &d) &&
	       ((call_is_incomplete(&d) && !strcmp(d.store, k->store)) ||
		call_name_taken(c, c->new_name));
}

static bool edit_finish_clone(struct call *c, struct txn *t, void *clone)
{
	const struct clone *k = clone;
	char size[CALL_SIZE_TEXT_MAX];

	return check_same_clone(c, k) &&
	       txn_lun_finish_clone(t, c->new_name, schema_size_text(k->size, size, sizeof(size)));
}

static bool edit_drop_clone(struct call *c, struct txn *t, void *clone)
{
	return check_same_clone(c, clone) && txn_lun_delete(t, c->new_name, true);
}

static bool finish_clone(struct call *c, struct clone *k)
{
	/* A copy gets its name only when it is complete. */
	if (run_job(c, copy_request(c, k, false)) || call_tolerate(c, TXN_EXISTS))
		return call_change(c, edit_finish_clone, k);
	/* In these cases the job may still run. */
	if (c->error.kind != TXN_TIMEOUT && c->error.kind != TXN_UNREACHABLE)
		call_undo(c, edit_drop_clone, k);
	return false;
}

json_t *call_clone(struct call *c)
{
	json_t *s = complete_snapshot(c);
	struct clone k = { .size = call_number(s, "size") };

	if (!s)
		return NULL;
	(void)snprintf(k.suffix, sizeof(k.suffix), "-%s", txn_string(s, "id"));
	json_decref(s);
	if (!call_change(c, edit_begin_clone, &k) || (!k.complete && !finish_clone(c, &k)))
		return NULL;
	c->rs->status = k.complete ? 200 : 201;
	return call_disk_json(c, c->new_name);
}
