/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, renames and removes snapshots of an image whose lock we have, and rolls it back. */
#include "backends/rbd/rbd_snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "backends/rbd/rbd.h"

struct image *image_borrow(struct backend *be)
{
	struct image *m;

	while (be->next)
		be = be->next;
	m = be->priv;
	if (!m->ceph->has_snapshots)
		return NULL;
	atomic_fetch_add(&m->borrowed, 1);
	return m;
}

int image_take(const struct backend_options *o, uint64_t create, struct image **out, char *why,
	       size_t size)
{
	struct backend *be = calloc(1, sizeof(*be));
	struct backend_options options = *o;
	int r;

	/* An interrupted rollback may have left it smaller than configured. */
	options.size = create;
	options.existing = !create;
	options.readonly = false;
	r = be ? image_open_locked(be, &options) : -ENOMEM;
	*out = r ? NULL : be->priv;
	if (r) {
		(void)snprintf(why, size, "%s", be && be->errbuf[0] ? be->errbuf : "out of memory");
		free(be);
	}
	return r;
}

void image_return(struct image *m)
{
	struct backend *be = m->be;

	if (m->taken) {
		image_close(be);
		free(be);
	} else {
		atomic_fetch_sub(&m->borrowed, 1);
	}
}

enum lease image_lease(const struct image *m)
{
	if (atomic_load(&m->fenced))
		return LEASE_LOST;
	return m->lease ? m->lease(m->seize_arg) : LEASE_VALID;
}

bool image_may_have_snaps(const struct image *m)
{
	rbd_snap_info_t end;
	int room = 1; /* only for the entry that ends the list */

	return m->ceph->rbd_snap_list(m->image, &end, &room) != 0;
}

/* librbd does not accept NULL. */
static int no_progress(uint64_t done, uint64_t total, void *arg)
{
	return 0;
}

int image_snap_create(const struct image *m, const char *name, uint64_t *id)
{
	/* No other client writes, so none has to be asked to quiesce. */
	const int r = m->ceph->rbd_snap_create2(m->image, name, RBD_SNAP_CREATE_SKIP_QUIESCE,
						no_progress, NULL);
	const int found = r == -EEXIST ? r : m->ceph->rbd_snap_get_id(m->image, name, id);

	if (found)
		*id = 0;
	return r ? r : found;
}

int image_snap_rename(const struct image *m, const char *from, const char *to)
{
	return m->ceph->rbd_snap_rename(m->image, from, to);
}

int image_after_get(const struct image *m, char *text, size_t size)
{
	return m->ceph->rbd_metadata_get(m->image, AFTER_KEY, text, &size);
}

int image_metadata_set(const struct image *m, const char *key, const char *text)
{
	return text ? m->ceph->rbd_metadata_set(m->image, key, text)
		    : m->ceph->rbd_metadata_remove(m->image, key);
}

int image_after_set(const struct image *m, const char *text)
{
	return image_metadata_set(m, AFTER_KEY, text);
}

int image_snap_remove(const struct image *m, uint64_t id)
{
	return m->ceph->rbd_snap_remove_by_id(m->image, id);
}

/*
 * librbd rolls the object map back first, and then skips objects that neither map has. After an
 * interruption it would thus keep objects that are newer than the snapshot.
 */
static int object_map_repair(const struct image *m, librbd_progress_fn_t progress, void *arg)
{
	uint64_t features = 0;
	const int r = m->ceph->rbd_get_features(m->image, &features);

	if (r || !(features & RBD_FEATURE_OBJECT_MAP))
		return r;
	return m->ceph->rbd_rebuild_object_map(m->image, progress, arg);
}

int image_rollback_begin(const struct image *m, const char *name, uint64_t *size,
			 librbd_progress_fn_t progress, void *arg)
{
	const struct ceph *c = m->ceph;
	struct rollback_intent intent;
	const int pending = image_rollback_intent(c, m->image, &intent);
	char text[RBD_SNAP_NAME_MAX + 32];
	int r;

	if (pending < 0)
		return pending;
	r = pending ? object_map_repair(m, progress, arg) : c->rbd_get_size(m->image, &intent.size);
	if (r)
		return r;
	if (*size < intent.size)
		*size = intent.size;
	(void)snprintf(text, sizeof(text), "1 %" PRIu64 " %s", *size, name);
	return c->rbd_metadata_set(m->image, ROLLBACK_KEY, text);
}

int image_rollback(const struct image *m, const struct rbd_snap *snap, bool resize,
		   librbd_progress_fn_t progress, void *arg)
{
	const struct ceph *c = m->ceph;
	uint64_t size = snap->size;
	int r = image_rollback_begin(m, snap->name, &size, progress, arg);

	r = r ? r : c->rbd_snap_rollback_with_progress(m->image, snap->name, progress, arg);
	/* That has given it the snapshot's size. */
	r = r || resize || size == snap->size ? r : c->rbd_resize(m->image, size);
	return r ? r : c->rbd_metadata_remove(m->image, ROLLBACK_KEY);
}
