/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ceph's snapshots of an RBD image. There are two ways to reach them:
 *
 * A view reads. It has a client of its own, whose requests time out, and it sets no watch. So it
 * delays neither the closing of a LUN nor, if this process dies, a failover. It shows the image as
 * it was when the view was opened.
 *
 * Changes go through the handle that has the exclusive lock, so that Ceph refuses them once this
 * server is fenced. A second handle would only pass them on to that one, and take the lock for
 * itself whenever it is free.
 *
 * Unless a comment says otherwise, functions may block, and return 0 or -errno.
 */
#ifndef BACKENDS_RBD_SNAPSHOT_H
#define BACKENDS_RBD_SNAPSHOT_H

#include "backends/backend.h"
#include "backends/rbd/ceph.h"

struct image;

enum { RBD_SNAP_NAME_MAX = 127 };

struct rbd_snap {
	char name[RBD_SNAP_NAME_MAX + 1];
	uint64_t id;	 /* Ceph's: a later snapshot has a higher one */
	uint64_t unique; /* also differs from those of other images and clusters */
	uint64_t size;
	int64_t time;
	bool trashed; /* it has a clone, or its removal has not ended; only `id` is set */
};

/* ---- views (rbd_view.c): one thread at a time ------------------------------------------------ */

struct rbd_view {
	/* Oldest first. Without those of groups and mirroring, and longer names. */
	struct rbd_snap *snaps;
	unsigned n;
	char image_id[IMAGE_ID_MAX];
	/* Private. */
	const struct ceph *ceph;
	rados_t cluster; /* NULL: the pool is an image's */
	rados_ioctx_t pool;
	rbd_image_t image;
	const struct rbd_snap *selected, *base;
	uint64_t size;	  /* of the image */
	uint64_t overlap; /* so many bytes of the selected snapshot may come from a parent image */
};

/*
 * Opens the image with o->image_id, or by its name if that is "". An error has a sentence in why.
 * rbd_view_close() is due in any case.
 */
int rbd_view_open(struct rbd_view *v, const struct backend_options *o, char *why, size_t size);
/* The same with the client of an open image, which has no time-outs. Only for the list. */
int rbd_view_of(struct rbd_view *v, const struct image *m);
void rbd_view_close(struct rbd_view *v);
/* Whether any view is open. Then Ceph's destructors must not run. Does not block. */
bool rbd_views_busy(void);

/* NULL: there is none of that name outside the trash. Does not block. */
const struct rbd_snap *rbd_view_find(const struct rbd_view *v, const char *name);
/* Whether a rollback to this snapshot (NULL: any) has not ended by now: 1, 0 or -errno. */
int rbd_view_rollback_pending(const struct rbd_view *v, const struct rbd_snap *snap);
/* Reads a key of the image's metadata. -ENOENT: there is none. */
int rbd_view_metadata_get(const struct rbd_view *v, const char *key, char *text, size_t size);
/* The size of the image; during a rollback, the size that it will have again. */
int rbd_view_image_size(const struct rbd_view *v, uint64_t *size);
/* Chooses the snapshot for the functions below. base is an older one, or NULL. */
int rbd_view_select(struct rbd_view *v, const struct rbd_snap *snap, const struct rbd_snap *base);
/*
 * Calls fn for each range that differs from the base, or without one for each that is allocated.
 * zero: it certainly reads as zeroes.
 */
int rbd_view_diff(const struct rbd_view *v, uint64_t off, uint64_t len,
		  void (*fn)(void *arg, uint64_t off, uint64_t len, bool zero), void *arg);
int rbd_view_read(const struct rbd_view *v, uint64_t off, void *buf, size_t len);
/*
 * Reads and differences of a removed snapshot do not fail, but are wrong. Returns 0 if those so far
 * were right, and -ESTALE if the snapshot or its base is gone.
 */
int rbd_view_verify(const struct rbd_view *v);
/* -EBUSY, with a sentence in why: the snapshot has a clone. -ETXTBSY: it is protected. */
int rbd_view_check_unused(const struct rbd_view *v, char *why, size_t size);
/*
 * Makes a clone in the same pool, namespace and data pool, without our metadata. It gets its name
 * last; until then that is `temporary`. -EEXIST: the name is taken. -ENOSYS: the image lacks the
 * feature `layering`. With dry_run it only checks these two.
 */
int rbd_view_clone(const struct rbd_view *v, const char *name, const char *temporary, bool dry_run);

/* ---- changes (rbd_snapshot.c): any number of threads ----------------------------------------- */

/*
 * The image of an open backend, with or without filters; NULL if librbd is too old for snapshots.
 * Does not block. Closing the backend waits for image_return(), so borrow it for one call.
 */
struct image *image_borrow(struct backend *be);
/*
 * Opens and locks the image of a LUN that is not served. -EWOULDBLOCK: another client has the lock.
 * With `create` bytes, it creates the image. An error has a sentence in why.
 */
int image_take(const struct backend_options *o, uint64_t create, struct image **out, char *why,
	       size_t size);
/* Ends either. */
void image_return(struct image *m);

/* LEASE_VALID: no other gateway has had the image since it was opened. Does not block. */
enum lease image_lease(const struct image *m);
/* Whether we have its lock, and another client has it open, whose address is then copied. */
bool image_other_client(const struct image *m, char *address, size_t size);
/* False only if it has no snapshot. Usually this needs no request to Ceph. */
bool image_may_have_snaps(const struct image *m);
/*
 * librbd holds the image's writes meanwhile. *id is 0 if there is no snapshot; there may be one
 * after an error.
 */
int image_snap_create(const struct image *m, const char *name, uint64_t *id);
int image_snap_rename(const struct image *m, const char *from, const char *to);
/* Moves it to the trash first. -EBUSY for one that is there already: it has a clone. */
int image_snap_remove(const struct image *m, uint64_t id);
/* The metadata AFTER_KEY. -ENOENT: there is none. Setting it to NULL removes it. */
int image_after_get(const struct image *m, char *text, size_t size);
int image_after_set(const struct image *m, const char *text);
/* The same for any key. */
int image_metadata_set(const struct image *m, const char *key, const char *text);

/*
 * Rolls back an image from image_take(), which gets smaller only with `resize`. Until that has
 * succeeded, now or in a later call, nobody serves the image. progress() runs on librbd's threads,
 * and must not block; it returns 0, or -errno to stop.
 */
int image_rollback(const struct image *m, const struct rbd_snap *snap, bool resize,
		   librbd_progress_fn_t progress, void *arg);

/* ---- restores (rbd_restore.c): one thread ---------------------------------------------------- */

/* Writes a range; data NULL: zeroes. The error may be that of an earlier write. */
typedef int image_write_fn(void *writer, uint64_t off, const void *data, uint64_t len);
/*
 * As image_rollback(), with `size` bytes that fill() writes. The rest of the image becomes zeroes.
 * name: recorded in place of the snapshot's.
 */
int image_restore(const struct image *m, const char *name, uint64_t size,
		  int (*fill)(void *arg, image_write_fn *write, void *writer), void *arg);
/* For both: records the intent. Raises *size to the size that the image has to get. */
int image_rollback_begin(const struct image *m, const char *name, uint64_t *size,
			 librbd_progress_fn_t progress, void *arg);

#endif
