/* SPDX-License-Identifier: Apache-2.0 */
/* The provider `rbd`: its table, and the jobs that delete, clone, roll back and restore. */
#include "target/serve/snapshot/rbd_provider.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/log/log.h"
#include "target/serve/lu/lu.h"

/* ---- the set --------------------------------------------------------------------------------- */

/*
 * Before the LUN is served: the schedule must know whether the last owner has taken this period's.
 */
static void survey(struct snapshot_set *s, const struct image *image)
{
	struct snapshot_info *all = NULL;
	struct error e;
	struct rbd_view v;
	int n = rbd_view_of(&v, image);

	if (!n && !s->l->readonly)
		rbd_create_recover(s, &v);
	n = n ? n : rbd_set_infos(&v, &all, &e);
	if (n >= 0)
		snapshot_set_count(s, all, (unsigned)n);
	else
		log_warn("event=snapshot_list lun=%s msg=\"cannot list its snapshots: %s\"",
			 s->l->name, strerror(-n));
	free(all);
	rbd_view_close(&v);
}

/* The backend itself refuses an image whose rollback has not ended. */
static int set_open(struct snapshot_set *s, struct error *e)
{
	struct rbd_set *priv = calloc(1, sizeof(*priv));
	struct image *image;

	if (!priv)
		return snapshot_no_memory(e);
	s->priv = priv;
	if (!s->l->online)
		return 0;
	memcpy(priv->image_id, backend_image_id(s->lu->be), sizeof(priv->image_id));
	image = image_borrow(s->lu->be);
	if (!image)
		return 0;
	if (image_may_have_snaps(image))
		survey(s, image);
	image_return(image);
	return 0;
}

static void set_free(struct snapshot_set *s)
{
	free(s->priv);
}

static int set_list(struct snapshot_set *s, struct snapshot_info **out, struct error *e)
{
	struct rbd_view v;
	int n = rbd_set_view(s, &v, e);

	n = n ? n : rbd_set_infos(&v, out, e);
	rbd_view_close(&v);
	return n;
}

bool snapshot_uses_ceph(void)
{
	return rbd_views_busy();
}

/* ---- jobs ------------------------------------------------------------------------------------ */

/* v has the job's snapshot selected. */
typedef int job_fn(struct snapshot_job *j, const struct rbd_view *v, const struct rbd_snap *snap,
		   struct error *e);

static int with_snapshot(struct snapshot_job *j, bool writes, job_fn *fn, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	const struct rbd_snap *snap;
	struct rbd_view v;
	int err = rbd_set_check_owner(s, writes, e);

	if (err)
		return err;
	err = rbd_set_view(s, &v, e);
	snap = err ? NULL : rbd_set_find(&v, j->rq.name);
	if (snap) {
		err = rbd_view_select(&v, snap, NULL);
		err = err ? rbd_set_error(s, "open", snap->name, err, e) : fn(j, &v, snap, e);
	} else if (!err) {
		err = snapshot_not_found(s, j->rq.name, e);
	}
	rbd_view_close(&v);
	return err;
}

/* Ceph would hide a snapshot that has clones, and keep its space. */
static int remove_selected(struct snapshot_job *j, const struct rbd_view *v,
			   const struct rbd_snap *snap, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	char why[ERROR_TEXT_MAX] = "";
	struct image *image;
	int err = rbd_view_rollback_pending(v, snap);

	if (err > 0)
		return error_set(e, -EBUSY, ERROR_REFUSED, "run the rollback again first",
				 "the rollback to snapshot %s@%s has not ended", s->l->name,
				 snap->name);
	err = err ? err : rbd_view_check_unused(v, why, sizeof(why));
	if (err == -ETXTBSY)
		return error_set(e, -EBUSY, ERROR_REFUSED,
				 "remove or flatten any clones, and run 'rbd snap unprotect'",
				 "snapshot %s@%s is protected", s->l->name, snap->name);
	if (*why)
		return error_set(e, err, ERROR_REFUSED,
				 "remove its clones ('holdfast lun remove' and 'rbd rm'), or "
				 "make them independent with 'rbd flatten'",
				 "snapshot %s@%s is in use: %s", s->l->name, snap->name, why);
	if (err)
		return rbd_set_error(s, "find the clones of", snap->name, err, e);
	if (j->rq.dry_run)
		return 0;
	err = rbd_set_image(s, 0, &image, e);
	if (err)
		return err;
	err = image_snap_remove(image, snap->id);
	image_return(image);
	return err ? rbd_set_error(s, "delete", snap->name, err, e) : 0;
}

static int job_remove(struct snapshot_job *j, struct error *e)
{
	return with_snapshot(j, true, remove_selected, e);
}

static int clone_selected(struct snapshot_job *j, const struct rbd_view *v,
			  const struct rbd_snap *snap, struct error *e)
{
	const struct snapshot_set *s = j->rq.sets[0];
	const char *name = j->rq.clone;
	char temporary[LU_NAME_MAX + 32];
	int err;

	(void)snprintf(temporary, sizeof(temporary), RBD_UNFINISHED "%" PRIx64 "-%s",
		       snapshot_random(), name);
	err = rbd_view_clone(v, name, temporary, j->rq.dry_run);
	if (err == -EEXIST)
		return error_set(e, err, ERROR_EXISTS, "choose another name",
				 "the image %s/%s exists already", s->l->pool, name);
	if (err == -ENOSYS)
		return error_set(e, err, ERROR_REFUSED, "copy the snapshot with 'rbd cp'",
				 "the image %s/%s lacks the feature 'layering'", s->l->pool,
				 s->l->image);
	if (err)
		return rbd_set_error(s, "clone", snap->name, err, e);
	snapshot_job_result(j, name);
	if (!j->rq.dry_run)
		log_info("event=snapshot_cloned lun=%s snapshot=%s image=%s/%s", s->l->name,
			 snap->name, s->l->pool, name);
	return 0;
}

static int job_clone(struct snapshot_job *j, struct error *e)
{
	return with_snapshot(j, false, clone_selected, e);
}

/* We have the lock and nobody writes, so this snapshot needs no pause and no temporary name. */
static int keep_present(struct snapshot_job *j, const struct image *image, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	char name[SNAPSHOT_NAME_MAX + 1];
	uint64_t id;
	int err = snapshot_present_name(s, name, e);

	err = err ? err : snapshot_check_new(s, name, e);
	if (err)
		return err;
	err = image ? image_snap_create(image, name, &id) : 0;
	if (err)
		return rbd_set_error(s, "create", name, err, e);
	snapshot_job_result(j, name);
	return 0;
}

struct rollback {
	struct snapshot_job *job;
	uint64_t size;
};

/* librbd counts objects. */
static int rollback_progress(uint64_t done, uint64_t total, void *arg)
{
	const struct rollback *r = arg;

	if (total)
		snapshot_job_advance(r->job, done < total ? r->size / total * done : r->size,
				     r->size);
	return r->job->cancel ? -ECANCELED : 0;
}

static int roll_back(struct snapshot_job *j, const struct rbd_view *v, const struct image *image,
		     const struct rbd_snap *snap, struct error *e)
{
	const struct snapshot_set *s = j->rq.sets[0];
	struct rollback progress = { j, snap->size };
	const int err = image_rollback(image, snap, j->rq.resize, rollback_progress, &progress);

	if (err) {
		rbd_set_error(s, "roll back to", snap->name, err, e);
		if (rbd_view_rollback_pending(v, NULL))
			e->hint = snapshot_unfinished_hint(j);
		return err;
	}
	log_info("event=snapshot_rolled_back lun=%s snapshot=%s", s->l->name, snap->name);
	return 0;
}

/*
 * The image must not outgrow its configured size through the rollback. It may have done so before,
 * as when another gateway has enlarged it.
 */
static int check_size(const struct snapshot_set *s, const struct rbd_view *v,
		      const struct rbd_snap *snap, struct error *e)
{
	uint64_t size;
	int err;

	if (!s->l->size || snap->size <= s->l->size)
		return 0;
	err = rbd_view_image_size(v, &size);
	if (err)
		return rbd_set_error(s, "roll back to", snap->name, err, e);
	if (snap->size <= size)
		return 0;
	return error_set(e, -EINVAL, ERROR_REFUSED,
			 "remove the LUN's key 'size', or clone the snapshot",
			 "LUN %s has %" PRIu64 " bytes, but the snapshot has %" PRIu64, s->l->name,
			 size, snap->size);
}

static int rollback_selected(struct snapshot_job *j, const struct rbd_view *v,
			     const struct rbd_snap *snap, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	struct image *image = NULL;
	int err = j->rq.resize ? 0 : check_size(s, v, snap, e);

	err = err || j->rq.dry_run ? err : rbd_set_image(s, 0, &image, e);
	if (err)
		return err;
	/* After an interrupted rollback the present is a mixture, which is not worth keeping. */
	err = rbd_view_rollback_pending(v, NULL);
	if (err < 0)
		rbd_set_error(s, "roll back to", snap->name, err, e);
	else
		err = err || j->rq.no_snapshot ? 0 : keep_present(j, image, e);
	if (!image)
		return err;
	err = err ?: snapshot_note_replaced(s, e) ?: roll_back(j, v, image, snap, e);
	image_return(image);
	return err;
}

static int job_rollback(struct snapshot_job *j, struct error *e)
{
	return with_snapshot(j, true, rollback_selected, e);
}

/* ---- the restore of a backup ----------------------------------------------------------------- */

struct rbd_restore {
	struct snapshot_job *job;
	struct snapshot_reader *reader;
	image_write_fn *write;
	void *writer;
};

static int restore_range(void *arg, uint64_t off, const void *data, uint64_t len)
{
	const struct rbd_restore *r = arg;

	snapshot_job_advance(r->job, off, r->reader->info.size);
	return r->job->cancel ? -ECANCELED : r->write(r->writer, off, data, len);
}

static int restore_all(void *arg, image_write_fn *write, void *writer)
{
	struct rbd_restore *r = arg;

	r->write = write;
	r->writer = writer;
	return snapshot_walk(r->reader, 0, r->reader->info.size, restore_range, r);
}

/* Sets whether the image is missing, and whether it has data that is worth a snapshot. */
static int check_restore(struct snapshot_job *j, bool *missing, bool *intact, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	struct rbd_view v;
	const int err = rbd_set_view(s, &v, e);

	*missing = err == -ENOENT;
	*intact = !err && rbd_view_rollback_pending(&v, NULL) <= 0;
	rbd_view_close(&v);
	if (*intact && !j->rq.overwrite)
		return snapshot_store_exists(s->l->image, e);
	if (*missing && rbd_set_store(s).image_id[0])
		return error_set(e, err, ERROR_REFUSED,
				 "if it is lost, run 'holdfast cluster redefine' for this LUN, "
				 "and repeat the restore",
				 "the image that the gateways served as LUN %s does not exist",
				 s->l->name);
	return *missing ? 0 : err;
}

static int job_restore(struct snapshot_job *j, struct snapshot_reader *r, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	const uint64_t size = s->l->size > r->info.size ? s->l->size : r->info.size;
	bool missing = false, intact = false;
	struct image *image = NULL;
	int err = rbd_set_check_owner(s, false, e) ?: check_restore(j, &missing, &intact, e);

	if (!err && (intact || j->rq.dry_run))
		err = r->ops->verify(r, NULL, e);
	if (!err && !j->rq.dry_run)
		err = rbd_set_image(s, missing ? size : 0, &image, e);
	if (!err && intact && !j->rq.no_snapshot)
		err = keep_present(j, image, e);
	if (!err && image)
		err = snapshot_note_replaced(s, e);
	if (!err && image) {
		err = image_restore(image, j->rq.name, r->info.size, restore_all,
				    &(struct rbd_restore){ j, r });
		if (err)
			error_set(e, err, ERROR_FAILED, snapshot_unfinished_hint(j),
				  "cannot restore the image %s: %s", s->l->image, strerror(-err));
	}
	if (image)
		image_return(image);
	return err;
}

const struct snapshot_provider snapshot_rbd_provider = {
	.remote = true,
	.open = set_open,
	.free = set_free,
	.list = set_list,
	.read = rbd_reader_open,
	.after_read = rbd_after_read,
	.after_write = rbd_after_write,
	.prepare = rbd_create_prepare,
	.instant = rbd_create_instant,
	.instant_wait = rbd_create_instant_wait,
	.work = rbd_create_confirm,
	.commit = rbd_create_commit,
	.finish = rbd_create_finish,
	.create = snapshot_create,
	.remove = job_remove,
	.rollback = job_rollback,
	.clone = job_clone,
	.restore = job_restore,
};
