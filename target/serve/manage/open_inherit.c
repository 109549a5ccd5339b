/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a LU with what the previous program has handed over (handover.h). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/runtime/base/completion.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/handover_entry.h"
#include "target/serve/manage/opening.h"

/* LUs that lus_wait_restored() waits for: [0] all, [1] witnesses. */
static struct awaited {
	bool any;
	unsigned left; /* atomic once LUs are being opened */
	struct completion over;
} awaited[2];

static void await(struct awaited *a)
{
	if (!a->any)
		completion_init(&a->over);
	a->any = true;
	a->left++;
}

static void await_end(struct awaited *a)
{
	if (!__atomic_sub_fetch(&a->left, 1, __ATOMIC_ACQ_REL))
		completion_signal(&a->over);
}

bool opening_inherit_wait(bool witnesses_only, unsigned ms)
{
	struct awaited *a = &awaited[witnesses_only];

	return !a->any || completion_wait(&a->over, ms);
}

/*
 * No reactor has the value yet. The holder of a RESERVE(6) may log out before the LU is open, so it
 * is in force from now on.
 */
static void value_inherit(struct lu *lu, const struct lu_handover *h)
{
	struct lu_value *v = &lu->value->v;

	if (h->reserved6 && lu->id.reserve6) {
		v->reserved6 = true;
		v->reserved6_by = h->reserved6_by;
	}
	v->caps = opening_caps_closed(lu->opening);
}

void opening_inherit(struct opening *o, struct lu_handover *h)
{
	const bool has_data = strcmp(o->l->backend, "null") != 0;

	o->handover = h;
	/* A temporary LUN reads its backup destination again, which must not pause all hosts. */
	h->awaited = !o->l->version &&
		     (h->was == LU_WAS_OPEN || h->was == LU_WAS_STANDBY || h->disk.fd >= 0);
	if (h->awaited)
		await(&awaited[false]);
	if (h->awaited && o->lu->id.witness)
		await(&awaited[true]);
	o->lu->continued = h->same_lu;
	if (h->same_lu) {
		value_inherit(o->lu, h);
		rate_assume(&o->lu->rate, &h->debt);
		o->lu->inherited_window = h->drive_window;
	}
	if (h->same_lu && h->was == LU_WAS_CLOSED && h->since < o->since)
		o->since = h->since;
	if (!lu_was_open(h))
		return;
	/* As in a reload, another size applies when the disk is served. */
	if (has_data && o->l->size && o->l->size != h->disk.caps.size &&
	    (o->l->size > h->disk.caps.size || o->l->handler || !(o->l->path || o->l->image))) {
		h->size = o->l->size;
		o->l->size = h->disk.caps.size;
	}
	/* An edit has turned the write cache off, so no host will flush what is left in it. */
	h->writers.looking |= !o->l->write_cache && h->writers.list.n;
	backend_inherit(o->be, &h->disk);
}

bool opening_may_inherit(const struct opening *o)
{
	const struct lu_handover *h = o->handover;

	return h && h->same_lu && !h->disk.reconfigured && h->state.file.fd >= 0;
}

int opening_inherit_state(struct opening *o, char *err, size_t errlen)
{
	struct lu_handover *h = o->handover;
	struct tie_lun tie = opening_tie(o);
	struct stat st;
	int r;

	/* The path of a plugin's file may hang, and hosts are waiting. */
	if (!o->l->handler)
		opening_tie_store(o, &tie, &st);
	r = tie_inherit(&tie, h->uuid, &h->state, &o->saved_state, &h->img);
	if (r) {
		snprintf(err, errlen, "its saved state cannot be taken over: %s", strerror(-r));
		return r;
	}
	h->state_inherited = true;
	o->img = h->img;
	if (!o->known_as)
		opening_set_identity(o, h->uuid);
	backend_use(o->be);
	return 0;
}

/* At home, after all that the try has submitted. */
static void published(struct lu_change *c)
{
	if (c->lu->id.witness)
		await_end(&awaited[true]);
	await_end(&awaited[false]);
	free(c);
}

/* The store may have an error that the previous program got too late to tell its LU. */
static bool has_failed(const struct opening *o)
{
	return (o->handover->same_lu && o->handover->failed) ||
	       (!backend_busy(o->be) && backend_sync_sample(o->be).failed);
}

void opening_inherit_tried(struct opening *o, int r)
{
	struct lu_handover *h = o->handover;
	/* Another gateway has had the LU meanwhile, or has it now. */
	const bool moved = o->share && (r == -EREMOTE || (!r && o->lu->epoch != h->epoch));

	if (moved && h->reserved6) {
		lu_tell_nexus_lost(o->lu, &h->reserved6_by);
		h->reserved6 = false;
	}
	if (!r && !moved && !o->img.failed && has_failed(o))
		lu_tell_failed(o->lu);
	/* Ceph may take a moment to release the lock of the previous program. */
	if (h->awaited && (r != -EWOULDBLOCK || !o->l->image)) {
		struct lu_change *c = caps_change_new();

		h->awaited = false;
		c->done = published;
		lu_change_await(o->lu, c);
	}
	/* The lock has been released, so another daemon may change the state. */
	if (r && h->state.file.fd >= 0) {
		close(h->state.file.fd);
		h->state.file.fd = -1;
	}
	h->state_inherited = false;
	if (r)
		return;
	if (h->size)
		opening_grow(o, h->size);
	pthread_mutex_lock(&o->lock);
	o->handover = NULL;
	pthread_mutex_unlock(&o->lock);
	backend_inherit_end(o->be);
	lu_handover_free(h);
}

void opening_inherit_pass_on(struct opening *o, struct lu_handover *h)
{
	pthread_mutex_lock(&o->lock);
	if (o->handover && lu_was_open(o->handover) && h->was == LU_WAS_CLOSED) {
		h->was = LU_WAS_UNFINISHED;
		h->options = o->handover->options;
		h->disk = o->handover->disk; /* the backend has taken its descriptors */
		backend_inherit_pass_on(o->be, &h->disk);
		h->failed |= o->handover->same_lu && o->handover->failed;
		h->writers.list.unconfirmed |=
			o->handover->same_lu && o->handover->writers.list.unconfirmed;
	}
	pthread_mutex_unlock(&o->lock);
}
