/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The home of a LU: changes of its value are evaluated, saved, published to the views, and answered
 * when all views have acknowledged.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "pr/state.h"
#include "scsi/failure.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/lu/node.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/host_table.h"
#include "target/serve/lu/lu.h"
#include "target/serve/lu/read_cache.h"
#include "target/serve/lu/token.h"
#include "target/serve/lu/ua.h"
#include "target/runtime/base/mutate.h"
#include "target/serve/lu/view.h"
#include "target/serve/qos/drive.h"
#include "target/state/saved.h"

enum {
	/* Changes in one new value; each copies the value, so this limits a turn of the reactor. */
	CHANGES_TOGETHER = 64,
	RESETS_UNREADY = 64, /* resets that wait for the store's lock */
	FLUSH_AGAIN_MS = 100,
};

struct lu *lu_new(const struct lu_ident *id, struct node *node, struct lun_map *map,
		  struct backend *be, struct saved *store, const struct lu_value *first,
		  struct reactor *home)
{
	static unsigned numbers;
	struct lu *lu = calloc(1, sizeof(*lu));
	struct lu_value v = *first;
	bool ordered;

	if (!lu)
		return NULL;
	lu->id = *id;
	lu->number = __atomic_add_fetch(&numbers, 1, __ATOMIC_RELAXED);
	lu->node = node_get(node);
	lu->map = lun_map_get(map);
	lu->be = be;
	lu->saved_state = store;
	lu->home = home;
	lu->ready_ms = reactor_now_ms();
	CDS_INIT_LIST_HEAD(&lu->changes);
	CDS_INIT_LIST_HEAD(&lu->unready);
	CDS_INIT_LIST_HEAD(&lu->over);
	CDS_INIT_LIST_HEAD(&lu->away);
	lu->uas = ua_table_new();
	ordered = order_domain_init(&lu->order, lu->number, home);
	rate_init(&lu->rate);
	v.id = lu->known = first->id == id ? &lu->id : first->id;
	v.target = &map->scsi;
	v.epoch = 1;
	lu->value = lu_ref_new(&v);
	lu->views = aligned_alloc(64, reactor_count() * sizeof(*lu->views));
	for (unsigned i = 0; lu->views && i < reactor_count(); i++)
		lu_view_init(&lu->views[i], lu, reactor_at(i));
	lu->fx.cap = PR_REGISTRANTS_MAX + 1;
	/* These are large and not cleared: most LUs never touch more than a page of them. */
	lu->fx.abort = malloc(lu->fx.cap * sizeof(*lu->fx.abort));
	lu->fx.ua = malloc(lu->fx.cap * sizeof(*lu->fx.ua));
	lu->fx.pr_cap = (uint32_t)pr_state_max();
	lu->fx.pr_buf = malloc(lu->fx.pr_cap);
	if (!ordered || !lu->value || !lu->views || !lu->uas || !lu->fx.abort || !lu->fx.ua ||
	    !lu->fx.pr_buf) {
		lu_free(lu);
		return NULL;
	}
	return lu;
}

void lu_free(struct lu *lu)
{
	if (!lu)
		return;
	tokens_free(lu);
	read_cache_free(lu);
	host_tables_forget(lu->number);
	for (unsigned i = 0; lu->views && i < reactor_count(); i++) {
		lu_ref_put(lu->views[i].value);
		drive_put(lu->views[i].drive);
	}
	lu_ref_put(lu->value);
	free(lu->views);
	free(lu->recent);
	free(lu->inherited);
	free(lu->preempted_before);
	ua_table_free(lu->uas);
	order_domain_fini(&lu->order);
	lun_map_put(lu->map);
	node_put(lu->node);
	rate_fini(&lu->rate);
	free(lu->fx.abort);
	free(lu->fx.ua);
	free(lu->fx.pr_buf);
	free(lu);
}

/* ---- subscriptions -------------------------------------------------------------------------- */

static void prepare_view(struct lu *lu, struct lu_view *p);

void lu_subscribe(struct msg *m)
{
	struct lu_view *p = caa_container_of(m, struct lu_view, subscribe);
	struct lu *lu = p->lu;

	/*
	 * If a publish is under way, it went to the views known before. So this view gets the value
	 * of that publish. No I/O of this view can be in the backend under an older one.
	 */
	lu->subscribed[reactor_index(p->reactor)] = true;
	p->first = lu_ref_get(lu->acks && !MUTATION(MUT_OLD_FIRST) ? lu->next : lu->value);
	order_subscribe(&p->order); /* before the value, without which no command begins */
	p->subscribe.fn = lu_view_subscribed;
	reactor_send(p->reactor, &p->subscribe);
	if (lu->unprepared && !MUTATION(MUT_LATE_VIEW_UNPREPARED))
		prepare_view(lu, p);
}

/* ---- changes -------------------------------------------------------------------------------- */

static void change_next(struct lu *lu);

/*
 * A hash of the initiator name: one for all its paths. Initiators with the same hash wait for each
 * other.
 */
static unsigned asked_slot(const struct nexus *who)
{
	return initiator_hash(who->initiator) % LU_ASKED;
}

/* Whether an initiator asks for a change with it. */
static bool asks(const struct lu_change *c)
{
	return c->rq.kind == LU_CHANGE_CMD || (c->rq.kind == LU_CHANGE_RELAY && c->rq.param_len);
}

static void asked_over(struct lu_change *c)
{
	if (asks(c))
		__atomic_sub_fetch(&c->lu->asked[asked_slot(&c->rq.nexus)], 1, __ATOMIC_RELEASE);
}

bool lu_change_asked(const struct lu *lu, const struct nexus *who)
{
	return __atomic_load_n(&lu->asked[asked_slot(who)], __ATOMIC_ACQUIRE);
}

/* Home may begin a change while its sender cancels it. This decides who is first. */
static bool change_fate(struct lu_change *c, uint8_t fate)
{
	uint8_t was = CHANGE_WAITS;

	return __atomic_compare_exchange_n(&c->fate, &was, fate, false, __ATOMIC_SEQ_CST,
					   __ATOMIC_SEQ_CST);
}

bool lu_change_cancel(struct lu_change *c)
{
	if (change_fate(c, CHANGE_NEVER)) {
		asked_over(c);
		return true;
	}
	if (__atomic_load_n(&c->fate, __ATOMIC_SEQ_CST) == CHANGE_NEVER)
		return true;
	__atomic_store_n(&c->relay.left, true, __ATOMIC_RELEASE);
	return false;
}

/* Moves the changes that were evaluated together from the queue to another list, in order. */
static void batch_move(struct lu *lu, struct cds_list_head *to)
{
	while (lu->batch) {
		struct lu_change *c = cds_list_first_entry(&lu->changes, struct lu_change, link);

		lu->batch--;
		cds_list_del(&c->link);
		cds_list_add_tail(&c->link, to);
	}
}

static void change_answered(struct msg *m)
{
	struct lu_change *c = caa_container_of(m, struct lu_change, msg);

	c->done(c);
}

/* Counts a change that was carried out. */
static void change_count(const struct lu *lu, const struct lu_change *c)
{
	static const struct row {
		enum lu_change_kind kind;
		uint8_t opcode; /* of LU_CHANGE_CMD */
		enum lu_rare which;
	} rows[] = {
		{ LU_CHANGE_CMD, 0x5f, LU_RARE_PR_OUT },
		{ LU_CHANGE_CMD, 0x16, LU_RARE_RESERVE },
		{ LU_CHANGE_CMD, 0x56, LU_RARE_RESERVE },
		{ LU_CHANGE_CMD, 0x17, LU_RARE_RELEASE },
		{ LU_CHANGE_CMD, 0x57, LU_RARE_RELEASE },
		{ LU_CHANGE_RESET, 0, LU_RARE_RESET },
		{ LU_CHANGE_TARGET_RESET, 0, LU_RARE_TARGET_RESET },
	};
	uint64_t *rare = lu->views[reactor_index(lu->home)].rare;

	for (const struct row *r = rows; r < rows + sizeof(rows) / sizeof(rows[0]); r++)
		if (r->kind == c->rq.kind && r->opcode == c->rq.cdb[0] && c->status == SAM_GOOD)
			rare[r->which + (r->which == LU_RARE_PR_OUT ? c->rq.cdb[1] & 7 : 0)]++;
}

/*
 * The changes that were evaluated together are decided: answers them in order, and goes on with the
 * queue.
 */
static void changes_answer(struct lu *lu)
{
	lu->observer->decided(lu);
	batch_move(lu, &lu->over);
	while (!cds_list_empty(&lu->over)) {
		struct lu_change *c = cds_list_first_entry(&lu->over, struct lu_change, link);

		cds_list_del(&c->link);
		/* Another gateway may have the LU by now, and know better. */
		if (c->rq.kind != LU_CHANGE_RELAY && !lu->kept && !lu->value->v.not_ready &&
		    lu_outdated(lu))
			c->status = SAM_BUSY;
		/* Some were refused before they were begun. */
		if (change_fate(c, CHANGE_BEGUN) || lu_change_begun(c))
			asked_over(c);
		change_count(lu, c);
		c->msg.fn = change_answered;
		reactor_send(c->from ? c->from : lu->home, &c->msg);
	}
	lu->kept = false;
	lu->changing = false;
	change_next(lu);
}

/* None of the changes that were evaluated together comes into force. */
static void changes_refuse(struct lu *lu, uint8_t status, struct sense sense)
{
	struct lu_change *c;
	unsigned n = 0;

	lu->observer->refused(lu);
	lu_ref_put(lu->next);
	lu->next = NULL;
	cds_list_for_each_entry(c, &lu->changes, link) {
		if (n++ == lu->batch)
			break;
		c->status = status;
		c->sense = sense;
	}
	changes_answer(lu);
}

static void change_free(struct lu_change *c)
{
	free(c);
}

static struct lu_change *change_new(enum lu_change_kind kind, const struct nexus *n)
{
	struct lu_change *c = calloc(1, sizeof(*c));

	/*
	 * Without memory this would be forgotten: that data was lost, or a reservation that nobody
	 * could release.
	 */
	if (!c)
		abort();
	c->rq.kind = kind;
	if (n) {
		c->rq.has_nexus = true;
		c->rq.nexus = *n;
	}
	c->done = change_free;
	return c;
}

void lu_tell_failed(struct lu *lu)
{
	lu_change_submit(lu, change_new(LU_CHANGE_FAILED, NULL));
}

void lu_tell_space(void *lu)
{
	lu_change_submit(lu, change_new(LU_CHANGE_SPACE, NULL));
}

void lu_tell_nexus_lost(struct lu *lu, const struct nexus *n)
{
	lu_change_submit(lu, change_new(LU_CHANGE_NEXUS_LOST, n));
}

void lu_change_caps(struct lu_change *c)
{
	const struct lu_value *v = &c->lu->value->v;

	c->rq.kind = LU_CHANGE_CAPS;
	c->rq.caps = v->caps;
	c->rq.not_ready = v->not_ready;
	c->rq.soon = v->soon;
	c->rq.damaged = v->damaged;
	c->rq.away = v->away;
	c->rq.last_size = v->last_size;
	c->rq.active = v->active;
}

struct remap {
	struct lu_change c;
	struct lun_map *map;
};

/* At home. All views have the new value: nobody refers to the former map any more. */
static void remapped(struct lu_change *c)
{
	struct remap *r = caa_container_of(c, struct remap, c);

	lun_map_put(c->lu->map);
	c->lu->map = r->map;
	free(r);
}

void lu_tell_map(struct lu *lu, struct lun_map *map)
{
	struct remap *r = calloc(1, sizeof(*r));

	if (!r)
		abort(); /* its value would refer to a map that is gone */
	r->map = lun_map_get(map);
	r->c.rq.kind = LU_CHANGE_TARGET;
	r->c.rq.target = &map->scsi;
	r->c.done = remapped;
	lu_change_submit(lu, &r->c);
}

bool lu_keep_owed(struct lu *lu)
{
	struct lu_change *c;

	if (!ua_unsaved(lu))
		return false;
	c = change_new(LU_CHANGE_OWED, NULL);
	/* A LU that is being closed is not ready, but its saved state is still ours. */
	c->rq.soon = __atomic_load_n(&lu->closing, __ATOMIC_ACQUIRE);
	lu_change_submit(lu, c);
	return true;
}

static void cache_off_flush(struct timer *t);

static void cache_off_flushed(struct io_req *io)
{
	struct lu *lu = caa_container_of(io, struct lu, flush);
	struct failure_answer answer;
	struct lu_change *failed;

	if (!io->result) {
		changes_answer(lu);
		return;
	}
	if (!failure_sticks(io->result)) { /* the flush never began, and no data is lost */
		lu->flush_again.fn = cache_off_flush;
		timer_arm(&lu->flush_again, FLUSH_AGAIN_MS);
		return;
	}
	/* The LU counts as failed, also in its saved state, before the change is answered. */
	answer = failure_answer(IO_FLUSH, io->result);
	lu->last->status = answer.status;
	lu->last->sense = answer.sense;
	batch_move(lu, &lu->over);
	failed = change_new(LU_CHANGE_FAILED, NULL);
	failed->lu = lu;
	cds_list_add(&failed->link, &lu->changes);
	lu->changing = false;
	change_next(lu);
}

/* The write cache is off now, so each later write is flushed. This flushes the earlier ones. */
static void cache_off_flush(struct timer *t)
{
	struct lu *lu = caa_container_of(t, struct lu, flush_again);

	lu->flush.op = IO_FLUSH;
	lu->flush.done = cache_off_flushed;
	backend_submit(lu->be, &lu->flush);
}

/* Warns the administrator before initiators are refused. */
static void registrants_watch(const struct lu *lu)
{
	unsigned before = lu->value->v.pr->nregs, now = lu->next->v.pr->nregs;
	struct pr_host hosts[PR_CROWDED_MAX];
	const unsigned n = pr_crowded_hosts(lu->next->v.pr, hosts);

	for (unsigned i = 0; i < n; i++)
		if (pr_host_count(lu->value->v.pr, hosts[i].initiator) < PR_HOST_REGISTRANTS_WARN)
			log_warn(
				"event=pr_host_registrants lun=%s ini=%s registrants=%u max=%u "
				"msg=\"this host is close to its limit of registrations: 'holdfast "
				"pr prune' removes stale ones\"",
				lu->id.name, LOG_Q(hosts[i].initiator), hosts[i].count,
				PR_HOST_REGISTRANTS_MAX);
	if (before < PR_REGISTRANTS_WARN && now >= PR_REGISTRANTS_WARN)
		log_warn("event=pr_registrants lun=%s registrants=%u max=%u msg=\"nearly as many "
			 "registrations as there may be\"",
			 lu->id.name, now, PR_REGISTRANTS_MAX);
}

/*
 * A reload, a start or the administrator may leave a reservation to read-only hosts. It is not
 * released, because that would let fenced hosts write again.
 */
static void readonly_holders_watch(const struct lu *lu)
{
	if (lu->last->rq.kind != LU_CHANGE_CMD &&
	    lu_readonly_holders(&lu->next->v, &lu->readonly_hosts))
		log_warn(
			"event=pr_readonly lun=%s msg=\"only read-only hosts hold its reservation, "
			"so nobody can write until a host preempts them or 'holdfast pr clear' "
			"ends it\"",
			lu->id.name);
}

static void publish_done(struct lu *lu)
{
	const struct lu_value *v = &lu->next->v;

	registrants_watch(lu);
	readonly_holders_watch(lu);
	lu->observer->published(lu);
	if (lu->value->v.not_ready)
		lu->ready_ms = reactor_now_ms();
	lu->losses += v->failed != lu->value->v.failed;
	lu_ref_put(lu->value);
	lu->value = lu->next;
	lu->next = NULL;
	__atomic_store_n(&lu->publishes_reservations, false, __ATOMIC_RELEASE);
	if (lu->share)
		share_reserved(lu->share, v);
	if (!cds_list_empty(&lu->away))
		lu->proxy->resume(lu);
	if (!lu->fx.flush) {
		changes_answer(lu);
		return;
	}
	cache_off_flush(&lu->flush_again);
}

void lu_publish_acked(struct msg *m)
{
	struct lu_view *p = caa_container_of(m, struct lu_view, note.msg);
	struct lu *lu = p->lu;

	if (MUTATION(MUT_EARLY_ANSWER) && p->reactor != lu->home)
		return;
	assert(lu->acks > 0);
	if (--lu->acks == 0)
		publish_done(lu);
}

static bool reservations_differ(const struct lu_value *old, const struct lu_value *next)
{
	const size_t size = pr_state_size(old->pr);

	return size != pr_state_size(next->pr) || memcmp(old->pr, next->pr, size) != 0;
}

bool lu_publishes_reservations(const struct lu *lu)
{
	return __atomic_load_n(&lu->publishes_reservations, __ATOMIC_ACQUIRE);
}

static void note_send(struct lu_view *p, void (*fn)(struct msg *m))
{
	p->note.msg.fn = fn;
	reactor_send(p->reactor, &p->note.msg);
}

static void note_fill(struct lu *lu, struct lu_view *p)
{
	p->note.value = lu_ref_get(lu->next);
	p->note.fx = &lu->fx;
	p->note.rq = &lu->last->rq;
}

static void publish(struct lu *lu)
{
	if (reservations_differ(&lu->value->v, &lu->next->v))
		__atomic_store_n(&lu->publishes_reservations, true, __ATOMIC_RELEASE);
	ua_change_establish(lu);
	for (unsigned i = 0; i < reactor_count(); i++) {
		struct lu_view *p = &lu->views[i];

		if (!lu->subscribed[i])
			continue;
		if (!MUTATION(MUT_EARLY_ANSWER) || p->reactor == lu->home)
			lu->acks++;
		if (!p->note.value) /* a prepared view still reads it */
			note_fill(lu, p);
		note_send(p, lu_view_publish);
	}
	if (!lu->acks)
		publish_done(lu);
}

void lu_prepare_acked(struct msg *m)
{
	struct lu *lu = caa_container_of(m, struct lu_view, note.msg)->lu;

	assert(lu->unprepared > 0);
	if (--lu->unprepared == 0)
		publish(lu);
}

/* The limit counts from the arrival, so that the waits of several fences do not add up. */
static void prepare_view(struct lu *lu, struct lu_view *p)
{
	const struct lu_change *first = cds_list_first_entry(&lu->changes, struct lu_change, link);

	lu->unprepared++;
	note_fill(lu, p);
	p->note.deadline_ms = first->arrived_ms + DRAIN_LIMIT_MS;
	note_send(p, lu_view_prepare);
}

/* Whether the next value may take the right to write from a nexus, or preempts and aborts one. */
static bool may_fence(const struct lu *lu)
{
	const struct lu_value *old = &lu->value->v, *next = &lu->next->v;

	if (lu->fx.nabort || next->reserved6)
		return true;
	return next->pr->type != PR_NONE && reservations_differ(old, next);
}

/* The next value is saved, if it has to be, and cannot be refused any more. */
static void bring_into_force(struct lu *lu)
{
	if (may_fence(lu) && !MUTATION(MUT_FENCE_SHOWS_EARLY))
		for (unsigned i = 0; i < reactor_count(); i++)
			if (lu->subscribed[i])
				prepare_view(lu, &lu->views[i]);
	if (!lu->unprepared)
		publish(lu);
}

static void persisted(void *arg, int err)
{
	struct lu *lu = arg;

	lu->kept = !err;
	if (err)
		ua_change_save_failed(lu);
	if (err == -ESHUTDOWN && lu->share) { /* another gateway has the LU, and decides */
		if (lu->fx.refusable) {
			changes_refuse(lu, SAM_BUSY, sense_of(SENSE_NONE));
			return;
		}
	} else if (err) {
		log_error("event=store_failed lun=%s err=%d "
			  "msg=\"a change could not be made durable%s\"",
			  lu->id.name, -err, lu->fx.refusable ? " and was refused" : "");
		/*
		 * The change is not on stable storage, so it is refused, and the old value stays.
		 */
		if (lu->fx.refusable) {
			changes_refuse(lu, SAM_CHECK_CONDITION, sense_of(SENSE_INTERNAL_FAILURE));
			return;
		}
		lu->next->v.stored--;
		lu->next->v.failed_stored = false;
	}
	bring_into_force(lu);
}

/*
 * Evaluates a change on top of those before it, and adds its effects to theirs. False: out of
 * memory.
 */
static bool change_eval(struct lu *lu, struct lu_change *c)
{
	const struct lu_value *old = lu->next ? &lu->next->v : &lu->value->v;
	struct lu_value next = *old;
	bool persist = lu->fx.persist;
	struct lu_ref *made;

	c->rq.seq = event_seq_next();
	c->rq.readonly_hosts = lu->readonly_hosts;
	lu->last = c;
	lu_change(old, &c->rq, &next, &lu->fx);
	c->status = lu->fx.status;
	c->sense = lu->fx.sense;
	if (!MUTATION(MUT_BURST_LAST))
		lu->fx.persist |= persist;
	if (!lu->fx.changed && !lu_fx_reach(&lu->fx)) {
		lu->observer->evaluated(lu, c, lu->next ? lu->next : lu->value,
					lu->next ? lu->next : lu->value);
		return true;
	}
	next.epoch = old->epoch + 1;
	made = ua_change_prepare(lu, old, &next) ? lu_ref_new(&next) : NULL;
	if (!made) {
		/* This has happened and cannot be refused. After a restart the daemon finds it. */
		if (!lu->fx.refusable)
			abort();
		return false;
	}
	lu->observer->changed(lu, c, old, &next);
	lu->observer->evaluated(lu, c, lu->next ? lu->next : lu->value, made);
	lu_ref_put(lu->next);
	lu->next = made;
	return true;
}

/*
 * Evaluates the next changes. A cluster that starts registers hundreds of paths at once. So
 * consecutive commands are saved and published as one value, up to the first that does more than
 * change the value. A change without any effect is answered at once, if no earlier change is
 * undecided.
 */
static void changes_begin(struct lu *lu)
{
	struct lu_change *c;

	lu->fx.persist = false;
	cds_list_for_each_entry(c, &lu->changes, link) {
		if (lu->next && (c->rq.kind != LU_CHANGE_CMD || lu->batch == CHANGES_TOGETHER))
			break;
		lu->batch++;
		if (!change_fate(c, CHANGE_BEGUN) && !lu_change_begun(c)) {
			c->status = SAM_TASK_ABORTED;
			c->sense = sense_of(SENSE_NONE);
		} else if (!change_eval(lu, c)) {
			changes_refuse(lu, SAM_BUSY, sense_of(SENSE_NONE));
			return;
		}
		if (!lu->next || lu_fx_reach(&lu->fx) || c->rq.kind != LU_CHANGE_CMD)
			break;
	}
	if (!lu->next) {
		changes_answer(lu);
		return;
	}
	if (lu->fx.persist && lu->saved_state && !MUTATION(MUT_NO_PERSIST)) {
		struct lu_value *v = &lu->next->v;
		/*
		 * Only values that differ from the configured ones are saved: the configuration may
		 * change.
		 */
		struct saved_image img = {
			.saved = v->saved, .failed = v->failed, .pr = v->pr, .version = v->stored++
		};

		img.has_modes = memcmp(&v->saved, &v->defaults, sizeof(v->saved)) != 0;
		img.has_now = memcmp(&v->modes, &v->saved, sizeof(v->modes)) != 0;
		img.now = v->modes;
		img.wce_changed = v->wce_changed;
		ua_change_save(lu, &img, persisted);
		return;
	}
	bring_into_force(lu);
}

/*
 * Whether resets have to wait for the store's lock. While another daemon that is ending has it, its
 * writes may still reach the medium. After a reset was answered they must not.
 */
static bool waits_for_lock(const struct lu *lu)
{
	const struct lu_value *v = &lu->value->v;

	return v->not_ready && !v->damaged && !v->away && !MUTATION(MUT_RESET_UNREADY);
}

static void unready_next(struct lu *lu)
{
	struct lu_change *c, *tmp;

	if (!waits_for_lock(lu)) {
		cds_list_splice(&lu->unready, &lu->changes);
		CDS_INIT_LIST_HEAD(&lu->unready);
		lu->nunready = 0;
		return;
	}
	cds_list_for_each_entry_safe(c, tmp, &lu->changes, link)
		if (c->rq.kind == LU_CHANGE_RESET || c->rq.kind == LU_CHANGE_TARGET_RESET) {
			cds_list_del(&c->link);
			if (lu->nunready == RESETS_UNREADY) {
				c->status = SAM_BUSY;
				cds_list_add_tail(&c->link, &lu->over);
				continue;
			}
			lu->nunready++;
			cds_list_add_tail(&c->link, &lu->unready);
		}
}

void lu_change_decided(struct lu *lu, struct lu_change *c)
{
	cds_list_add_tail(&c->link, &lu->over);
	change_next(lu);
}

void lu_change_again(struct lu *lu, struct lu_change *c)
{
	cds_list_add_tail(&c->link, &lu->changes);
	change_next(lu);
}

/* Takes what another gateway has to decide off the queue. */
static void elsewhere_next(struct lu *lu)
{
	struct lu_change *c, *tmp;

	cds_list_for_each_entry_safe(c, tmp, &lu->changes, link) {
		if (!lu->proxy->forwards(lu, c))
			continue;
		cds_list_del(&c->link);
		if (change_fate(c, CHANGE_BEGUN) || lu_change_begun(c)) {
			lu->proxy->forward(lu, c);
			continue;
		}
		c->status = SAM_TASK_ABORTED;
		cds_list_add_tail(&c->link, &lu->over);
	}
}

/*
 * This is a loop and not a recursion through changes_answer(), because thousands of changes without
 * effect may wait.
 */
static void change_next(struct lu *lu)
{
	if (lu->evaluating)
		return;
	lu->evaluating = true;
	while (!lu->changing) {
		unready_next(lu);
		if (lu->share)
			elsewhere_next(lu);
		if (cds_list_empty(&lu->changes) && cds_list_empty(&lu->over))
			break;
		if (cds_list_empty(&lu->changes)) {
			changes_answer(lu);
			continue;
		}
		lu->changing = true;
		changes_begin(lu);
	}
	lu->evaluating = false;
}

static void change_arrived(struct msg *m)
{
	struct lu_change *c = caa_container_of(m, struct lu_change, msg);

	c->arrived_ms = reactor_now_ms();
	cds_list_add_tail(&c->link, &c->lu->changes);
	change_next(c->lu);
}

static void change_send(struct lu *lu, struct lu_change *c, void (*arrived)(struct msg *m))
{
	c->lu = lu;
	c->from = reactor_self();
	c->msg.fn = arrived;
	reactor_send(lu->home, &c->msg);
}

void lu_change_submit(struct lu *lu, struct lu_change *c)
{
	c->fate = CHANGE_WAITS;
	c->relay.left = false;
	if (asks(c))
		__atomic_add_fetch(&lu->asked[asked_slot(&c->rq.nexus)], 1, __ATOMIC_ACQUIRE);
	change_send(lu, c, change_arrived);
}

/* A change that never comes into force. It is answered in its turn. */
void lu_change_await(struct lu *lu, struct lu_change *c)
{
	c->fate = CHANGE_NEVER;
	change_send(lu, c, change_arrived);
}

/* Its answer reaches the view before the next publish, because messages keep their order. */
static void publish_waiter_arrived(struct msg *m)
{
	struct lu_change *c = caa_container_of(m, struct lu_change, msg);

	if (lu_publishes_reservations(c->lu)) {
		cds_list_add_tail(&c->link, &c->lu->over);
		return;
	}
	c->msg.fn = change_answered;
	reactor_send(c->from, &c->msg);
}

void lu_publish_await(struct lu *lu, struct lu_change *c)
{
	c->fate = CHANGE_NEVER;
	change_send(lu, c, publish_waiter_arrived);
}
