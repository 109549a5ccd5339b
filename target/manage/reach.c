/* SPDX-License-Identifier: Apache-2.0 */
#include "target/manage/reach.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "target/cluster/table_client.h"
#include "target/cluster/cluster.h"
#include "target/config/config_diff.h"
#include "target/config/config_read.h"
#include "target/loop/rcall.h"
#include "target/manage/daemon_state.h"
#include "target/lu/lu_cmd.h"
#include "target/manage/open.h"
#include "target/state/state_file.h"

enum {
	HANGS_MS = 3000, /* less is only slow */
	/* Pieces that are read at once: each client of Ceph has some twenty threads meanwhile. */
	AT_ONCE = 8,
	FIRST = 64 << 10, /* bytes; of a disk that cannot be opened */
};

/* ---- reading a piece ------------------------------------------------------------------------- */

struct reading {
	struct config_lun *l; /* its own copy */
	struct share *share;
	struct piece piece;
	uint8_t uuid[16];
	bool here; /* this gateway asks itself */
};

static unsigned readings; /* atomic: under way */

static void reading_end(struct reading *r)
{
	config_section_free(config_lun_schema(), r->l);
	free(r);
	__atomic_sub_fetch(&readings, 1, __ATOMIC_RELEASE);
}

/* The disk, and the saved state of its LU: both must answer. Returns 0 or -errno. */
static int piece_read(const struct reading *r)
{
	struct backend_options o = config_store(r->l);
	char state[STATE_NAME_MAX];
	int err;

	share_image_id(r->share, o.image_id);
	err = backend_reaches(&o, r->piece.off, r->piece.len);
	if (err)
		return err;
	state_name(state, r->uuid, "state");
	return client_reaches(state);
}

static void *read_main(void *arg)
{
	struct reading *r = arg;
	const int err = piece_read(r);

	if (r->here) /* of all errors only this one says that there was no answer */
		share_read(r->share, &r->piece,
			   !err		       ? READ_GOOD
			   : err == -ETIMEDOUT ? READ_FAILED
					       : READ_NONE);
	else if (!err)
		share_can(r->share, &r->piece);
	reading_end(r);
	return NULL;
}

static bool read_begin(const struct lu *lu, const struct piece *piece, bool here)
{
	struct reading *r = NULL;
	pthread_attr_t a;
	pthread_t t;
	bool begun;

	if (__atomic_add_fetch(&readings, 1, __ATOMIC_RELAXED) <= AT_ONCE)
		r = calloc(1, sizeof(*r));
	if (!r) {
		__atomic_sub_fetch(&readings, 1, __ATOMIC_RELAXED);
		return false;
	}
	r->l = config_section_copy(config_lun_schema(), opening_lun(lu->opening));
	r->share = lu->share;
	r->piece = *piece;
	r->here = here;
	memcpy(r->uuid, lu_known(lu)->uuid, sizeof(r->uuid));
	pthread_attr_init(&a);
	pthread_attr_setdetachstate(&a, PTHREAD_CREATE_DETACHED);
	begun = !pthread_create(&t, &a, read_main, r);
	pthread_attr_destroy(&a);
	if (!begun)
		reading_end(r);
	return begun;
}

bool reach_busy(void)
{
	return __atomic_load_n(&readings, __ATOMIC_ACQUIRE);
}

bool reach_answer(const struct lu *lu, const struct piece *piece)
{
	return read_begin(lu, piece, false);
}

/* ---- what hangs ------------------------------------------------------------------------------ */

struct hanging {
	uint64_t key; /* see share_hangs(); 0: nothing */
	uint64_t off, len;
	bool change; /* of reservations or the like: it may wait for I/O on another reactor */
};

static void hangs(const struct lu *lu, const struct hanging *h)
{
	struct piece piece;

	if (share_hangs(lu->share, h->key, h->off, h->len, &piece) && !read_begin(lu, &piece, true))
		share_read(lu->share, &piece, READ_NONE);
}

void reach_stuck(const struct lu *lu, uint64_t since, bool whole)
{
	const struct hanging h = { .key = since << 1 | 1,
				   .len = whole ? backend_caps(lu->be)->size : FIRST };

	hangs(lu, &h);
}

/* The oldest command with a unit in the backend; NULL: there is none. */
static const struct lu_cmd *oldest(const struct lu_view *p)
{
	const struct lu_cmd *c;

	lu_view_for_each_active(c, p)
		if (lu_cmd_pending(c))
			return c;
	return NULL;
}

/* Whether what a view had under way at the last looks is the same now. 0: nothing. */
static bool is_same(struct lu_view *p, uint64_t what)
{
	const uint64_t now = reactor_now_ms();

	if (!what || p->oldest.what != what) {
		p->oldest.what = what;
		p->oldest.since = now;
	}
	return what && now >= p->oldest.since + HANGS_MS;
}

static void view_look(struct lu_view *p, struct hanging *h)
{
	const struct lu_cmd *c = oldest(p);
	const struct lu *lu = p->lu;
	/* Home may wait for the saved state. */
	const bool changes = !p->pending && lu->home == p->reactor && lu->changing;
	/* Questions about what is allocated are no commands of that list. */
	const uint64_t what = c		   ? c->seq << 1
			      : p->pending ? p->seq << 1
			      : changes	   ? (uintptr_t)lu->next | 1
					   : 0;

	if (!is_same(p, what))
		return;
	h->change = changes;
	h->key = what << 8 | (reactor_index(p->reactor) & 0x7f) << 1;
	h->off = c ? c->io.off : 0;
	h->len = c && c->io.len ? c->io.len : p->pending ? p->be->caps.size : FIRST;
}

struct looking {
	const struct served *s;
	struct hanging *h; /* one for each LU of s */
};

static void look_here(void *arg)
{
	struct looking *l = arg;

	for (unsigned i = 0; i < l->s->nlus; i++) {
		struct lu *lu = l->s->lus[i];
		struct hanging h = { .key = 0 };

		if (lu->share)
			view_look(&lu->views[reactor_index(reactor_self())], &h);
		if (h.key && (!l->h[i].key || (l->h[i].change && !h.change)))
			l->h[i] = h;
	}
}

void reach_look(const struct served *s)
{
	struct looking l = { .s = s, .h = calloc(s->nlus + 1, sizeof(*l.h)) };

	if (!l.h)
		return;
	rcall_each(look_here, &l);
	for (unsigned i = 0; i < s->nlus; i++)
		if (l.h[i].key)
			hangs(s->lus[i], &l.h[i]);
	free(l.h);
}
