/* SPDX-License-Identifier: Apache-2.0 */
/* Lists, reads and clones the snapshots of an image, without its lock. See rbd_snapshot.h. */
#include <isa-l.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/rbd/rbd.h"
#include "backends/rbd/rbd_snapshot.h"

#define LIMIT "10" /* seconds, for each request */

enum { CEPH_NAME_MAX = 4096 };

static const struct ceph_setting settings[] = {
	{ "client_mount_timeout", "5", NULL },	 { "rados_mon_op_timeout", LIMIT, NULL },
	{ "rados_osd_op_timeout", LIMIT, NULL }, { "rbd_cache", "false", NULL },
	{ "librados_thread_count", "1", NULL },	 { "rbd_persistent_cache_mode", "disabled", NULL },
};

static atomic_uint views;

/* ---- the list -------------------------------------------------------------------------------- */

/* librbd reads the times without a lock, which is safe only on a handle that is never refreshed. */
static int snap_add(struct rbd_view *v, const rbd_snap_info_t *info)
{
	struct rbd_snap *snap = &v->snaps[v->n];
	rbd_snap_namespace_type_t type;
	struct timespec time;
	char text[IMAGE_ID_MAX + 64];
	int r = v->ceph->rbd_snap_get_namespace_type(v->image, info->id, &type);

	if (!r && type == RBD_SNAP_NAMESPACE_TYPE_TRASH)
		v->snaps[v->n++] = (struct rbd_snap){ .id = info->id, .trashed = true };
	if (r || type != RBD_SNAP_NAMESPACE_TYPE_USER || strlen(info->name) > RBD_SNAP_NAME_MAX)
		return r;
	r = v->ceph->rbd_snap_get_timestamp(v->image, info->id, &time);
	if (r)
		return r;
	*snap = (struct rbd_snap){ .id = info->id, .size = info->size, .time = time.tv_sec };
	memcpy(snap->name, info->name, strlen(info->name));
	(void)snprintf(text, sizeof(text), "%s %llu %lld %ld", v->image_id,
		       (unsigned long long)info->id, (long long)time.tv_sec, (long)time.tv_nsec);
	snap->unique = crc64_ecma_refl(0, (const unsigned char *)text, strlen(text));
	v->n++;
	return 0;
}

static int snaps_read(struct rbd_view *v)
{
	rbd_snap_info_t end, *all;
	int room = 1, n = v->ceph->rbd_snap_list(v->image, &end, &room), r = 0;

	if (n != -ERANGE)
		return n;
	all = calloc((size_t)room, sizeof(*all));
	v->snaps = calloc((size_t)room, sizeof(*v->snaps));
	n = all && v->snaps ? v->ceph->rbd_snap_list(v->image, all, &room) : -ENOMEM;
	for (int i = 0; i < n && !r; i++)
		r = snap_add(v, &all[i]);
	if (n >= 0)
		v->ceph->rbd_snap_list_end(all);
	free(all);
	return n < 0 ? n : r;
}

static int view_load(struct rbd_view *v, const char *id, const char *name)
{
	const struct ceph *c = v->ceph;
	rbd_image_t image = NULL;
	const int r = id[0] ? c->rbd_open_by_id_read_only(v->pool, id, &image, NULL)
			    : c->rbd_open_read_only(v->pool, name, &image, NULL);

	if (r < 0)
		return r;
	v->image = image;
	/* Images of format 1 have no id. */
	if (c->rbd_get_id(image, v->image_id, sizeof(v->image_id)) < 0)
		v->image_id[0] = '\0';
	return c->rbd_get_size(image, &v->size) ?: snaps_read(v);
}

int rbd_view_open(struct rbd_view *v, const struct backend_options *o, char *why, size_t size)
{
	const struct ceph_place at = { .conf = o->ceph_conf,
				       .user = o->user,
				       .pool = o->pool,
				       .space = o->rbd_namespace,
				       .settings = settings,
				       .nsettings = sizeof(settings) / sizeof(settings[0]) };
	int r;

	atomic_fetch_add(&views, 1);
	*v = (struct rbd_view){ .ceph = ceph_load(why, size) };
	if (!v->ceph)
		return -ENOPKG;
	if (!v->ceph->has_snapshots) {
		(void)snprintf(why, size,
			       "librbd lacks functions for snapshots (expected Ceph 16 or newer)");
		return -ENOPKG;
	}
	r = ceph_connect(v->ceph, &at, &v->cluster, &v->pool, why, size);
	if (r)
		return r;
	r = view_load(v, o->image_id, o->image);
	if (r)
		(void)snprintf(why, size, "cannot open the image %s/%s: %s", o->pool, o->image,
			       strerror(-r));
	return r;
}

int rbd_view_of(struct rbd_view *v, const struct image *m)
{
	atomic_fetch_add(&views, 1);
	*v = (struct rbd_view){ .ceph = m->ceph, .pool = m->pool };
	return view_load(v, m->be->image_id, m->image_name);
}

void rbd_view_close(struct rbd_view *v)
{
	if (v->image)
		v->ceph->rbd_close(v->image);
	if (v->cluster && v->pool)
		v->ceph->rados_ioctx_destroy(v->pool);
	if (v->cluster)
		v->ceph->rados_shutdown(v->cluster);
	free(v->snaps);
	atomic_fetch_sub(&views, 1);
}

bool rbd_views_busy(void)
{
	return atomic_load(&views);
}

const struct rbd_snap *rbd_view_find(const struct rbd_view *v, const char *name)
{
	for (unsigned i = 0; i < v->n; i++)
		if (!v->snaps[i].trashed && !strcmp(v->snaps[i].name, name))
			return &v->snaps[i];
	return NULL;
}

int rbd_view_rollback_pending(const struct rbd_view *v, const struct rbd_snap *snap)
{
	struct rollback_intent intent;
	const int r = image_rollback_intent(v->ceph, v->image, &intent);

	return r > 0 && snap ? !strcmp(intent.snapshot, snap->name) : r;
}

int rbd_view_metadata_get(const struct rbd_view *v, const char *key, char *text, size_t size)
{
	return v->ceph->rbd_metadata_get(v->image, key, text, &size);
}

int rbd_view_image_size(const struct rbd_view *v, uint64_t *size)
{
	struct rollback_intent intent;
	const int r = image_rollback_intent(v->ceph, v->image, &intent);

	*size = r > 0 ? intent.size : v->size;
	return r < 0 ? r : 0;
}

/* ---- reading --------------------------------------------------------------------------------- */

int rbd_view_select(struct rbd_view *v, const struct rbd_snap *snap, const struct rbd_snap *base)
{
	const int r = v->ceph->rbd_snap_set_by_id(v->image, snap->id);

	v->selected = snap;
	v->base = base;
	return r ? r : v->ceph->rbd_get_overlap(v->image, &v->overlap);
}

struct diff {
	uint64_t overlap;
	void (*fn)(void *arg, uint64_t off, uint64_t len, bool zero);
	void *arg;
};

/* Where a rollback has removed an object of a clone, the parent's data shows again. */
static int diff_found(uint64_t off, size_t len, int exists, void *arg)
{
	const struct diff *d = arg;

	d->fn(d->arg, off, len, !exists && off >= d->overlap);
	return 0;
}

/* Asks the OSDs, as `rbd export-diff` does. The object map knows only whole objects. */
int rbd_view_diff(const struct rbd_view *v, uint64_t off, uint64_t len,
		  void (*fn)(void *arg, uint64_t off, uint64_t len, bool zero), void *arg)
{
	struct diff d = { v->overlap, fn, arg };

	return v->ceph->rbd_diff_iterate2(v->image, v->base ? v->base->name : NULL, off, len, 1, 0,
					  diff_found, &d);
}

int rbd_view_read(const struct rbd_view *v, uint64_t off, void *buf, size_t len)
{
	const ssize_t n = v->ceph->rbd_read(v->image, off, len, buf);

	return n < 0 ? (int)n : (size_t)n == len ? 0 : -EIO;
}

/* Removing a snapshot begins with moving it to the trash. */
static bool still_exists(const struct ceph *c, rbd_image_t fresh, const struct rbd_snap *snap)
{
	rbd_snap_namespace_type_t type;

	return !snap || (!c->rbd_snap_get_namespace_type(fresh, snap->id, &type) &&
			 type == RBD_SNAP_NAMESPACE_TYPE_USER);
}

/* Opens the image under its name. -ESTALE: that is another image's, or nobody's. */
static int reopen_by_name(const struct rbd_view *v, char name[CEPH_NAME_MAX], rbd_image_t *out)
{
	const struct ceph *c = v->ceph;
	char id[IMAGE_ID_MAX] = "";
	size_t size = CEPH_NAME_MAX;
	int r = c->rbd_get_name(v->image, name, &size);

	r = r ? r : c->rbd_open_read_only(v->pool, name, out, NULL);
	if (r)
		return r == -ENOENT ? -ESTALE : r;
	if (!v->image_id[0] || (!c->rbd_get_id(*out, id, sizeof(id)) && !strcmp(id, v->image_id)))
		return 0;
	c->rbd_close(*out);
	return -ESTALE;
}

int rbd_view_verify(const struct rbd_view *v)
{
	const struct ceph *c = v->ceph;
	char name[CEPH_NAME_MAX];
	rbd_image_t fresh = NULL;
	int r = v->image_id[0] ? c->rbd_open_by_id_read_only(v->pool, v->image_id, &fresh, NULL)
			       : reopen_by_name(v, name, &fresh);

	if (r)
		return r == -ENOENT ? -ESTALE : r;
	r = still_exists(c, fresh, v->selected) && still_exists(c, fresh, v->base) ? 0 : -ESTALE;
	c->rbd_close(fresh);
	return r;
}

/* ---- clones ---------------------------------------------------------------------------------- */

static int children_check(const struct rbd_view *v, char *why, size_t size)
{
	rbd_linked_image_spec_t *all = NULL;
	size_t n = 8, room;
	int r;

	do {
		room = n;
		free(all);
		all = calloc(room, sizeof(*all));
		r = all ? v->ceph->rbd_list_children3(v->image, all, &n) : -ENOMEM;
	} while (r == -ERANGE && n > room);
	if (!r && n) {
		(void)snprintf(why, size, "the image %s/%s%s is a clone of it%s", all->pool_name,
			       all->image_name, all->trash ? " in the trash" : "",
			       n > 1 ? ", and there are more" : "");
		v->ceph->rbd_linked_image_spec_list_cleanup(all, n);
		r = -EBUSY;
	}
	free(all);
	return r;
}

int rbd_view_check_unused(const struct rbd_view *v, char *why, size_t size)
{
	uint64_t features = 0;
	int is_protected = 0, r = v->ceph->rbd_get_op_features(v->image, &features);

	/* Listing clones asks every pool of the cluster. Those of format 1 need protection. */
	if (!r && features & RBD_OPERATION_FEATURE_CLONE_PARENT)
		r = children_check(v, why, size);
	r = r ? r : v->ceph->rbd_snap_is_protected(v->image, v->selected->name, &is_protected);
	return !r && is_protected ? -ETXTBSY : r;
}

static int clone_check(const struct rbd_view *v, const char *name)
{
	rbd_image_t other = NULL;
	uint64_t features = 0;
	int r = v->ceph->rbd_get_features(v->image, &features);

	if (r || !(features & RBD_FEATURE_LAYERING))
		return r ? r : -ENOSYS;
	r = v->ceph->rbd_open_read_only(v->pool, name, &other, NULL);
	if (r)
		return r == -ENOENT ? 0 : r;
	v->ceph->rbd_close(other);
	return -EEXIST;
}

/* A clone does not inherit it. */
static int data_pool_name(const struct rbd_view *v, char name[CEPH_NAME_MAX])
{
	const struct ceph *c = v->ceph;
	rados_ioctx_t pool = NULL;
	int r = c->rados_ioctx_create2(v->cluster, c->rbd_get_data_pool_id(v->image), &pool);

	if (r < 0)
		return r;
	r = c->rados_ioctx_get_pool_name(pool, name, CEPH_NAME_MAX);
	c->rados_ioctx_destroy(pool);
	return r < 0 ? r : 0;
}

static int clone_create(const struct rbd_view *v, const char *name)
{
	const struct ceph *c = v->ceph;
	char parent[CEPH_NAME_MAX], data_pool[CEPH_NAME_MAX];
	rbd_image_options_t options;
	rbd_image_t named = NULL;
	int r = data_pool_name(v, data_pool);

	/* librbd takes the parent's name, which an image in the trash has lost. */
	r = r ? r : reopen_by_name(v, parent, &named);
	if (r)
		return r;
	c->rbd_close(named);
	c->rbd_image_options_create(&options);
	/* Format 2 needs no protected snapshot. */
	r = c->rbd_image_options_set_uint64(options, RBD_IMAGE_OPTION_CLONE_FORMAT, 2);
	r = r ? r : c->rbd_image_options_set_string(options, RBD_IMAGE_OPTION_DATA_POOL, data_pool);
	r = r ? r : c->rbd_clone3(v->pool, parent, v->selected->name, v->pool, name, options);
	c->rbd_image_options_destroy(options);
	return r;
}

static int metadata_clear(const struct rbd_view *v, const char *name)
{
	static const char *const keys[] = { IMAGE_KEYS };
	rbd_image_t clone = NULL;
	int r = v->ceph->rbd_open(v->pool, name, &clone, NULL), closed;

	if (r)
		return r;
	for (size_t i = 0; !r && i < sizeof(keys) / sizeof(keys[0]); i++) {
		r = v->ceph->rbd_metadata_remove(clone, keys[i]);
		r = r == -ENOENT ? 0 : r;
	}
	closed = v->ceph->rbd_close(clone);
	return r ? r : closed;
}

int rbd_view_clone(const struct rbd_view *v, const char *name, const char *temporary, bool dry_run)
{
	int r = clone_check(v, name);

	if (r || dry_run)
		return r;
	r = clone_create(v, temporary);
	if (r)
		return r;
	r = metadata_clear(v, temporary);
	if (!r)
		image_set_created(v->ceph, v->pool, temporary);
	r = r ? r : v->ceph->rbd_rename(v->pool, temporary, name);
	if (r)
		v->ceph->rbd_remove(v->pool, temporary);
	return r;
}
