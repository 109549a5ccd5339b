/* SPDX-License-Identifier: Apache-2.0 */
/* Tells hosts and the administrator that a LU is served, or why it is not. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/trouble.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/cluster/served_luns.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/handover.h"
#include "target/serve/manage/handover_entry.h"
#include "target/serve/manage/opening.h"
#include "target/serve/manage/shown_again.h"
#include "target/serve/observe/history.h"
#include "target/serve/observe/witness.h"
#include "target/state/shown.h"

enum {
	/*
	 * For so long after the start, a store that is absent counts as not there yet: a file
	 * system may be mounted later, or a path to a device may come up.
	 */
	ABSENT_MS = 60000,
	/* For so long hosts get BUSY, and retry, if the cause may end by itself. */
	SOON_MS = 10000,
	AWAITED_MS = 5000,
	USUAL_GRANULARITY = 4096, /* bytes; the actual one is not recorded */
};

void opening_start_journals(struct opening *o, const struct saved_image *img)
{
	struct witness_gateway gateway = { .ports = o->seat.active };

	if (o->journals)
		return;
	o->journals = true;
	history_start(o->lu, opening_state(o), img);
	snprintf(gateway.name, sizeof(gateway.name), "%s", o->seat.seat.gateway);
	witness_start(o->lu, img, o->share ? &gateway : NULL);
}

void opening_log(const struct opening *o)
{
	const struct lu *lu = o->lu;

	log_info("event=lun target=%s lun=%u name=%s type=%s size=%llu block=%u home=%u %s%s",
		 o->node->name, o->l->lun, o->l->name, lu->id.witness ? "witness" : "data",
		 (unsigned long long)backend_caps(o->be)->size, o->l->block_size,
		 reactor_index(lu->home), o->be->about.text, o->img.failed ? " state=failed" : "");
}

static void caps_told(struct lu_change *c)
{
	free(c);
}

struct lu_change *caps_change_new(void)
{
	struct lu_change *c = calloc(1, sizeof(*c));

	if (!c)
		abort(); /* otherwise hosts would never learn of it */
	c->rq.kind = LU_CHANGE_CAPS;
	c->done = caps_told;
	return c;
}

struct lu_active opening_no_ports(const struct opening *o)
{
	return (struct lu_active){ .n = o->shared ? 1 : 0 };
}

void opening_set_trouble(struct opening *o, enum trouble is)
{
	static const enum trouble kept[] = {
		TROUBLE_ABSENT,	  TROUBLE_UNFIT,      TROUBLE_STRANGE_STATE, TROUBLE_LOST_STATE,
		TROUBLE_OPENING,  TROUBLE_NO_ANSWER,  TROUBLE_OFFLINE,	     TROUBLE_ELSEWHERE,
		TROUBLE_ROLLBACK, TROUBLE_WRONG_DISK,
	};

	for (unsigned i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
		trouble_set(o->be, kept[i], kept[i] == is);
}

bool opening_set_open(struct opening *o)
{
	bool first;

	pthread_mutex_lock(&o->lock);
	first = !o->open;
	o->open = true;
	o->why[0] = 0;
	pthread_mutex_unlock(&o->lock);
	if (first)
		opening_set_trouble(o, TROUBLES);
	opening_set_disk_id(o);
	return first;
}

bool opening_serve(struct opening *o)
{
	struct lu_change *c;

	if (!opening_set_open(o))
		return false;
	if (o->share)
		share_opened(o->share, true);
	opening_log(o);
	c = caps_change_new();
	c->rq.caps = *backend_caps(o->be);
	c->rq.id = lu_known(o->lu);
	c->rq.pr = o->img.pr;
	c->rq.has_saved = o->img.has_modes;
	c->rq.saved = o->img.saved;
	c->rq.has_modes = o->img.has_now;
	c->rq.modes = o->img.now;
	c->rq.wce_changed = o->img.wce_changed;
	c->rq.failed = o->img.failed;
	c->rq.stored = o->img.version;
	c->rq.active = o->seat.active;
	lu_change_submit(o->lu, c);
	return true;
}

struct shown_again *opening_compare_shown(struct opening *o, uint32_t told)
{
	return shown_again_look(o->lu, daemon_state.state_dir, o->l, told);
}

void opening_read_last_size(struct opening *o)
{
	struct shown last;

	if (o->shared || !o->known_as || o->last_size)
		return;
	if (shown_get(daemon_state.state_dir, o->node->name, (uint16_t)o->l->lun, &last))
		return;
	/* Another disk may have had this number. */
	if (memcmp(last.uuid, o->uuid, sizeof(last.uuid)) != 0)
		return;
	o->last_flags = last.flags;
	o->last_size = last.size;
}

void opening_was_served(struct opening *o)
{
	o->was_served = true;
}

bool opening_is_new(const struct opening *o)
{
	return reactor_now_ms() - o->since < SOON_MS;
}

bool opening_is_awaited(const struct opening *o)
{
	const uint64_t since = o->free_since;

	return o->share && o->away == LU_ELSEWHERE && since &&
	       reactor_now_ms() - since < AWAITED_MS;
}

/*
 * The size of a gateway's LUN that is not open; 0: unknown. The image may be larger than the
 * configuration says, so that is the last resort, once hosts are no longer asked to retry.
 */
static uint64_t shared_size(const struct opening *o)
{
	return served_luns_size(o->l->uuid) ?: o->soon ? 0 : o->l->size;
}

/* With the former capacity, hosts get no unit attention if the LU is opened late. */
struct io_caps opening_caps_closed(const struct opening *o)
{
	const struct lu_handover *h = o->handover;
	struct io_caps caps = { .align = 1, .readonly = o->l->readonly };
	const uint64_t size = o->shared ? shared_size(o) : 0;

	/* Linux asks only when it creates or rescans a device. */
	if (o->last_flags & SHOWN_THIN) {
		caps.discard_granularity = USUAL_GRANULARITY;
		caps.discard_is_hint = o->last_flags & SHOWN_NO_LBPRZ;
	}
	if (!h || !h->same_lu || !lu_was_open(h) || h->disk.reconfigured)
		return size ? backend_image_caps(size, o->l->readonly) : caps;
	caps.size = h->disk.caps.size;
	caps.discard_granularity = h->disk.caps.discard_granularity;
	caps.discard_is_hint = h->disk.caps.discard_is_hint;
	return caps;
}

/* Whether sessions still wait for it, as it was served until the handover. */
static bool is_resuming(struct opening *o)
{
	bool was_served;

	pthread_mutex_lock(&o->lock);
	was_served = o->handover && o->handover->was == LU_WAS_OPEN;
	pthread_mutex_unlock(&o->lock);
	return was_served && reactor_now_ms() - o->since < LUS_RESTORE_MS;
}

static enum trouble trouble_of_error(enum tie_verdict verdict, int err)
{
	switch (err) {
	case -EWOULDBLOCK: /* not_ready says this */
	case -EBADMSG:	   /* damaged says this */
		return TROUBLES;
	case -EINPROGRESS:
	case -ETIMEDOUT:
		return TROUBLE_NO_ANSWER;
	case -ESHUTDOWN:
		return TROUBLE_OFFLINE;
	case -ERESTART: /* snapshot_set_open() */
		return TROUBLE_ROLLBACK;
	case -ENOENT:
	case -ENOTDIR:
	case -ENODEV:
	case -ENXIO:
	case -ENOMEDIUM:
		return TROUBLE_ABSENT;
	case -ESTALE:
		if (verdict == TIE_OTHER_DEVICE)
			return TROUBLE_WRONG_DISK;
		return verdict == TIE_GOOD   ? TROUBLE_UNFIT
		       : verdict == TIE_LOST ? TROUBLE_LOST_STATE
					     : TROUBLE_STRANGE_STATE;
	default:
		return TROUBLE_UNFIT;
	}
}

enum lu_away opening_away(enum tie_verdict verdict, int err, uint64_t ms)
{
	if (err == -EWOULDBLOCK || err == -EINPROGRESS)
		return LU_HERE; /* another daemon may still write */
	if ((err == -ETIMEDOUT || trouble_of_error(verdict, err) == TROUBLE_ABSENT) &&
	    ms < ABSENT_MS)
		return LU_AWAY;
	return LU_AWAY_MANUAL;
}

static void hosts_told(struct opening *o, bool soon, enum lu_away away, bool damaged)
{
	const uint64_t size = o->shared ? served_luns_size(o->l->uuid) : o->last_size;
	struct lu_change *c;

	pthread_mutex_lock(&o->lock);
	if (!o->open && (o->soon != soon || o->away != away || o->told != lu_known(o->lu) ||
			 o->told_size != size)) {
		o->told_size = size;
		o->soon = soon;
		o->away = away;
		o->told = lu_known(o->lu);
		c = caps_change_new();
		c->rq.id = o->told;
		c->rq.caps = opening_caps_closed(o);
		c->rq.not_ready = true;
		c->rq.soon = soon;
		c->rq.damaged = damaged;
		c->rq.away = away;
		c->rq.last_size = o->last_size;
		c->rq.active = opening_no_ports(o);
		lu_change_submit(o->lu, c);
	}
	pthread_mutex_unlock(&o->lock);
}

/* Tells the administrator why, once for each reason. */
static void why_set(struct opening *o, int err, const char *what)
{
	char quoted[WHY_MAX];
	bool new;

	pthread_mutex_lock(&o->lock);
	new = !o->open &&strncmp(o->why, what, sizeof(o->why) - 1);
	if (new)
		snprintf(o->why, sizeof(o->why), "%s", what);
	pthread_mutex_unlock(&o->lock);
	if (!new)
		return;
	log_quote(quoted, sizeof(quoted), what);
	if (err == -ESHUTDOWN)
		log_info("event=lun_offline lun=%s msg=%s", o->l->name, quoted);
	else if (err == -EWOULDBLOCK)
		log_warn("event=lun_waiting lun=%s msg=%s", o->l->name, quoted);
	else
		log_error("event=lun_failed target=%s lun=%u name=%s line=%u msg=%s", o->node->name,
			  o->l->lun, o->l->name, o->l->line, quoted);
}

int opening_fail(struct opening *o, int err, const char *what)
{
	const bool soon = (err == -EWOULDBLOCK || o->was_served) && opening_is_new(o);

	why_set(o, err, what);
	opening_set_trouble(o, trouble_of_error(o->verdict, err));
	if (err == -EBADMSG && lu_identified(lu_known(o->lu)))
		opening_start_journals(o, NULL);
	if (!opening_is_awaited(o) || (err != -EWOULDBLOCK && o->failures >= OPEN_FAILURES))
		hosts_told(o, soon,
			   soon ? LU_HERE
				: opening_away(o->verdict, err, reactor_now_ms() - o->since),
			   err == -EBADMSG);
	if (!o->journals)
		witness_peek(o->lu);
	return err;
}

void opening_hangs(struct opening *o)
{
	char what[WHY_MAX];

	/* No command waits for journals. */
	if (__atomic_load_n(&o->known, __ATOMIC_ACQUIRE)) {
		if (opening_serve(o))
			log_warn("event=journal lun=%s msg=\"its journals in %s do not answer: it "
				 "is "
				 "served, and what happens is not recorded until they do\"",
				 o->l->name, o->share ? "Ceph" : daemon_state.state_dir);
		return;
	}
	if (opening_is_awaited(o) || is_resuming(o))
		return;
	snprintf(what, sizeof(what), "%s, or the file system of %s, does not answer",
		 o->l->path    ? o->l->path
		 : o->l->image ? "the Ceph cluster with its image"
			       : "its store",
		 daemon_state.state_dir);
	why_set(o, -EINPROGRESS, what);
	/* At this moment the try may end, and the LU be served. */
	pthread_mutex_lock(&o->lock);
	if (!o->open)
		opening_set_trouble(o, TROUBLE_NO_ANSWER);
	pthread_mutex_unlock(&o->lock);
	/* It is not known who has the lock, and who may write. */
	if (!opening_is_awaited(o))
		hosts_told(o, opening_is_new(o), LU_HERE, false);
}

bool lun_open_why(const struct lu *lu, char *text, size_t size)
{
	struct opening *o = lu->opening;

	pthread_mutex_lock(&o->lock);
	snprintf(text, size, "%s", o->why);
	pthread_mutex_unlock(&o->lock);
	return text[0];
}
