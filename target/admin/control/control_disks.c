/* SPDX-License-Identifier: Apache-2.0 */
/* Commands for programs that create and delete disks: the brief list, free space, deletion. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "backends/rbd/rbd_pool.h"
#include "pr/state.h"
#include "target/admin/status/outdated_hosts.h"
#include "target/runtime/base/min.h"
#include "target/serve/cluster/admin.h"
#include "target/config/config_lookup.h"
#include "target/admin/control/control_job.h"
#include "target/admin/live/deletion.h"
#include "target/serve/manage/open.h"
#include "target/state/state_io.h"
#include "target/admin/status/pool_space.h"

/* ---- the brief list -------------------------------------------------------------------------- */

/* Bytes. A LUN that is closed, or has not grown yet, counts with its configured size. */
static uint64_t size_of(const struct lu *lu, const struct config_lun *l)
{
	if (l->size || backend_busy(lu->be))
		return l->size;
	return __atomic_load_n(&backend_caps(lu->be)->size, __ATOMIC_ACQUIRE);
}

static void put_if_set(json_t *o, const char *member, const char *text)
{
	if (text)
		json_put_string(o, member, text);
}

static void put_limits_if_set(json_t *o, const struct lu *lu)
{
	struct rate_limits l;

	rate_get(&lu->rate, &l);
	if (l.iops || l.bandwidth)
		json_object_set_new(o, "limits",
				    json_pack("{s:I, s:I}", "iops", (json_int_t)l.iops, "bandwidth",
					      (json_int_t)l.bandwidth));
}

static json_t *brief_json(const struct query_lu *q, const struct config_lun *l)
{
	const struct lu_ident *id = lu_known(q->lu);
	const uint64_t size = q->state->unserved && l->size ? l->size : q->caps.size;
	json_t *o = query_lu_json(q->lu);
	json_t *outdated = outdated_hosts_of(q->lu);
	struct snapshot_summary snapshots;

	if (json_array_size(outdated))
		json_object_set(o, "outdated_hosts", outdated);
	json_decref(outdated);
	snapshot_set_summary(q->lu->snapshots, &snapshots);
	json_put_int(o, "size", size);
	json_put_int(o, "block_size", q->block_size);
	json_put_string(o, "state", q->state->name);
	json_put_bool(o, "served", lun_state_served(q->state));
	json_put_bool(o, "readonly", l->readonly);
	if (lu_identified(id))
		json_put_hex(o, "naa", id->naa, lu_naa_len(id->naa));
	if (snapshots.count)
		json_put_int(o, "snapshots", snapshots.count);
	if (snapshots.largest > size)
		json_put_int(o, "largest_snapshot", snapshots.largest);
	put_limits_if_set(o, q->lu);
	put_if_set(o, "type", l->type == LUN_WITNESS ? "witness" : NULL);
	put_if_set(o, "origin", l->origin);
	put_if_set(o, "path", l->path);
	put_if_set(o, "pool", l->pool);
	put_if_set(o, "namespace", l->rbd_namespace);
	put_if_set(o, "image", l->image);
	put_if_set(o, "ceph_conf", l->ceph_conf);
	return o;
}

static json_t *check_target(const struct control_request *rq)
{
	const char *target = control_text(rq, "target");

	if (!target || config_target_named(daemon_cfg(), target, 0))
		return NULL;
	return control_error("not_found", NULL, "no target \"%.300s\"", target);
}

json_t *control_lun_brief(struct control_request *rq)
{
	const char *target = control_text(rq, "target");
	const struct config *c = daemon_cfg();
	const struct config_target *t = NULL;
	json_t *luns, *error = check_target(rq);
	unsigned n = 0, next = 0;
	struct query_lu *all = error ? NULL : query_lus(rq->lu, &n);

	if (!all)
		return error ?: control_error("internal", NULL, "out of memory");
	luns = json_array();
	/* By name, because a reload may come in between. The LU's own section lacks live keys. */
	for (const struct query_lu *q = all; q < all + n; q++) {
		int at;

		t = config_target_named(c, q->lu->node->name, t ? (unsigned)(t - c->targets) : 0);
		at = config_lun_index(t, q->lu->id.name, next);
		next = (unsigned)(at + 1);
		if (t && at >= 0 && (!target || !strcmp(target, t->name)))
			json_array_append_new(luns, brief_json(q, &t->luns[at]));
	}
	free(all);
	return control_answer(json_pack("{s:o}", "luns", luns));
}

/* ---- space ----------------------------------------------------------------------------------- */

static json_t *space_json(uint64_t total, uint64_t used, uint64_t avail)
{
	return json_pack("{s:I, s:I, s:I}", "total", (json_int_t)total, "used", (json_int_t)used,
			 "free", (json_int_t)avail);
}

static json_t *directory_space(const char *dir, json_t **error)
{
	struct statvfs fs;

	if (!statvfs(dir, &fs))
		return space_json((uint64_t)fs.f_blocks * fs.f_frsize,
				  (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize,
				  (uint64_t)fs.f_bavail * fs.f_frsize);
	*error = control_error("failed", NULL, "%.300s: %s", dir, strerror(errno));
	return NULL;
}

static json_t *pool_space(const struct backend_options *place, json_t **error)
{
	uint64_t used, avail;
	char why[512];
	const int err = pool_space_read(place, &used, &avail, why, sizeof(why));

	if (!err)
		return space_json(used + avail, used, avail);
	*error = control_error("failed", err == -ENXIO ? "check the name" : NULL, "%s", why);
	return NULL;
}

/* place->path is a directory. */
static bool is_in(const struct config_lun *l, const struct backend_options *place)
{
	size_t len;

	if (!place->path)
		return l->image && !strcmp(l->pool, place->pool) &&
		       !strcmp(l->rbd_namespace ?: "", place->rbd_namespace ?: "") &&
		       !strcmp(l->ceph_conf, place->ceph_conf);
	for (len = strlen(place->path); len && place->path[len - 1] == '/'; len--)
		;
	return l->path && !strncmp(l->path, place->path, len) &&
	       strrchr(l->path, '/') == l->path + len;
}

static void put_provisioned(json_t *o, const char *target, const struct backend_options *place)
{
	const struct served *now = served();
	const struct config *c = now->cfg;
	uint64_t bytes = 0, snapshot_bytes = 0, count = 0;
	unsigned at = 0;

	for (const struct config_target *t = c->targets; t && t < c->targets + c->ntargets; t++)
		for (unsigned i = 0; i < t->nluns; i++, at++) {
			const uint64_t size = size_of(now->lus[at], &t->luns[i]);
			struct snapshot_summary snapshots;

			if ((target && strcmp(target, t->name) != 0) ||
			    t->luns[i].type == LUN_WITNESS || !is_in(&t->luns[i], place))
				continue;
			count++;
			bytes += size;
			snapshot_set_summary(now->lus[at]->snapshots, &snapshots);
			snapshot_bytes += max_u64(size, snapshots.largest) * snapshots.count;
		}
	json_put_int(o, "luns", count);
	json_put_int(o, "provisioned", bytes);
	json_put_int(o, "snapshots_provisioned", snapshot_bytes);
}

json_t *control_lun_space(struct control_request *rq)
{
	const struct backend_options place = {
		.path = control_text(rq, "directory"),
		.pool = control_text(rq, "pool"),
		.rbd_namespace = control_text(rq, "namespace"),
		.ceph_conf = control_text(rq, "ceph_conf") ?: CONFIG_CEPH_CONF,
		.user = control_text(rq, "user") ?: CONFIG_CEPH_USER
	};
	json_t *space, *error;

	if (!place.path == !place.pool || (place.path && *place.path != '/'))
		return control_error("bad_request", NULL,
				     "lun space needs either \"pool\", or \"directory\" with an "
				     "absolute path");
	error = check_target(rq);
	if (error)
		return error;
	visit_end(rq->visit); /* no LU must wait for a file system that hangs */
	space = place.path ? directory_space(place.path, &error) : pool_space(&place, &error);
	visit_begin(rq->visit);
	if (!space)
		return error;
	put_provisioned(space, control_text(rq, "target"), &place);
	return control_answer(space);
}

/* ---- deletion -------------------------------------------------------------------------------- */

/* A LUN that is offline has not read its reservations. Returns 0 or -errno. */
static int find_reserved(const struct query_lu *q, bool *reserved)
{
	const struct config_lun *l = opening_lun(q->lu->opening);
	struct pr_state *saved = NULL;
	struct cluster_lun known;
	int err = 0;

	if (!l->online && config_is_shared(daemon_cfg(), l))
		err = cluster_lun(l->uuid, &known)
			      ? 0
			      : saved_look_pr(STATE_CEPH "0", known.uuid, &saved);
	else if (!l->online && lu_identified(lu_known(q->lu)))
		err = saved_look_pr(daemon_state.state_dir, lu_known(q->lu)->uuid, &saved);
	*reserved = q->pr_type || q->reserved6 || (saved && saved->type);
	free(saved);
	return err;
}

/* The reload checks reservations and I/O again. */
static json_t *check_idle(const struct lu *lu, bool may_be_reserved, bool *reserved)
{
	unsigned n;
	struct query_lu *q = query_lus(lu, &n);
	json_t *error = NULL;
	int err;

	if (!q)
		return control_error("internal", NULL, "out of memory");
	err = find_reserved(q, reserved);
	if (err)
		error = control_error(
			"failed", NULL,
			"LUN %s is not deleted: its saved reservations cannot be read: %s",
			lu->id.name, strerror(-err));
	else if (*reserved && !may_be_reserved)
		error = control_error("refused",
				      "release it on the host (or see 'holdfast pr show' and "
				      "'holdfast pr clear')",
				      "LUN %s is not deleted: a host has a reservation on it",
				      lu->id.name);
	else if (q->busy)
		error = control_error("refused", "stop what uses it, and try again",
				      "LUN %s is not deleted: it has I/O in progress", lu->id.name);
	else if (q->state->unknown && opening_lun(lu->opening)->online)
		error = control_lun_unready(lu);
	free(q);
	return error;
}

json_t *control_lun_delete(struct control_request *rq)
{
	const char *file = control_text(rq, "file");
	struct error e;
	const bool shared = daemon_cfg()->text.shared;
	json_t *error, *result;
	char *record = NULL;
	bool reserved = false;

	if (!file && !shared)
		return control_error("bad_request", NULL, "lun delete needs \"file\"");
	error = check_idle(rq->lu, rq->force && rq->dry_run, &reserved);
	if (error)
		return error;
	if (shared ? deletion_record(rq->lu, &record, control_job_alive, &e)
		   : deletion_prepare(rq->lu, file, rq->dry_run, control_job_alive, &e))
		return control_snapshot_error(&e);
	if (!rq->dry_run)
		control_log(rq);
	result = query_lu_json(rq->lu);
	json_put_bool(result, "reserved", reserved);
	put_if_set(result, "record", record);
	free(record);
	return control_answer(result);
}

json_t *control_lun_purge(struct control_request *rq)
{
	struct error e;
	int r;

	visit_end(rq->visit);
	r = deletion_purge(control_text(rq, "name"), control_job_alive, &e);
	visit_begin(rq->visit);
	return r < 0 ? control_snapshot_error(&e) : control_answer(json_pack("{s:b}", "purged", r));
}
