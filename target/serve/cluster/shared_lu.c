/* SPDX-License-Identifier: Apache-2.0 */
/* The functions share_*() of cluster.h and message.h. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pr/state.h"
#include "target/serve/cluster/cluster_state.h"
#include "target/serve/cluster/message.h"
#include "target/serve/cluster/protocol/lun_fingerprint.h"
#include "target/config/config_diff.h"
#include "target/runtime/log/log.h"

/* What the table has said about the fingerprint so far does not count any more. With the lock. */
static void compare_anew(struct share *s)
{
	s->fingerprint_since = cluster_now();
	s->unlike = FINGERPRINT_ALIKE;
	s->compared = false;
}

/* l may be NULL. With the lock. */
static void config_keep(struct share *s, const struct config_lun *l)
{
	config_section_free(config_lun_schema(), s->config);
	s->config = l ? config_section_copy(config_lun_schema(), l) : NULL;
}

/* A new LUN gets an owner before its hosts are counted. Those of its target are a good guess. */
static void hosts_estimate(struct share *s)
{
	const size_t len = strcspn(s->lun, "/") + 1;
	const struct share *other = cluster_state.shares;

	while (other && (!other->refs || strncmp(other->lun, s->lun, len) != 0))
		other = other->next;
	if (other)
		s->hosts = other->hosts;
}

struct share *share_find(const uint8_t names[16], const char *lun)
{
	struct share *s;

	for (s = cluster_state.shares; s; s = s->next)
		if (!memcmp(s->names, names, 16))
			return s;
	s = calloc(1, sizeof(*s));
	if (!s)
		return NULL;
	memcpy(s->names, names, 16);
	snprintf(s->lun, sizeof(s->lun), "%s", lun);
	s->is = SEAT_FREE;
	hosts_estimate(s);
	s->next = cluster_state.shares;
	cluster_state.shares = s;
	if (cluster_state.on)
		heartbeat_hurry();
	return s;
}

struct share *share_get(const uint8_t names[16], const char *lun, const uint8_t *uuid)
{
	struct share *s;

	pthread_mutex_lock(&cluster_state.lock);
	s = share_find(names, lun);
	if (s) {
		if (!s->refs++) /* it was offline here, as for an intended change of its keys */
			compare_anew(s);
		snprintf(s->lun, sizeof(s->lun), "%s", lun); /* one with `uuid` may be renamed */
		s->has_uuid = uuid;
		if (uuid)
			memcpy(s->uuid, uuid, 16);
	}
	pthread_mutex_unlock(&cluster_state.lock);
	return s;
}

/*
 * It stays in the list, because the heartbeat thread walks through that without the lock: a LUN
 * that was removed from the configuration is few bytes. Its seat is given up.
 */
void share_put(struct share *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&cluster_state.lock);
	assert(s->refs);
	if (!--s->refs) {
		s->served_at = 0;
		config_keep(s, NULL);
	}
	pthread_mutex_unlock(&cluster_state.lock);
}

/* Whether this gateway neither serves the LUN nor stands by for it. With the lock. */
static bool keeps_out(struct share *s, const struct config_lun *l, char *why, size_t size)
{
	char fingerprint[TABLE_TEXT_MAX];

	fingerprint_text(l, fingerprint);
	if (strcmp(fingerprint, s->fingerprint) != 0) {
		snprintf(s->fingerprint, sizeof(s->fingerprint), "%s", fingerprint);
		compare_anew(s);
	}
	return seat_compare(s, why, size) >
	       (s->is == SEAT_OTHER ? FINGERPRINT_OTHER_DISK : FINGERPRINT_ALIKE);
}

int share_enter(struct share *s, const struct config_lun *l, struct share_view *v, char *why,
		size_t size)
{
	const struct peer *p;
	int r = -EINPROGRESS;

	memset(v, 0, sizeof(*v));
	pthread_mutex_lock(&cluster_state.lock);
	assert(s->refs);
	config_keep(s, l);
	v->seat = s->seat;
	p = s->seat.gateway[0] ? rules_peer(&cluster_state.rules, s->seat.gateway) : NULL;
	if (p) {
		v->active.n = p->g.ngroups;
		memcpy(v->active.groups, p->g.groups, sizeof(p->g.groups));
	}
	if (keeps_out(s, l, why, size)) {
		r = -EINPROGRESS;
	} else if (s->is == SEAT_MINE && !s->outdated && s->seat.epoch != s->let_go &&
		   lease_is_valid()) {
		s->entered = s->last_entered = s->seat.epoch;
		r = 0;
	} else if (s->is == SEAT_OTHER) {
		r = -EREMOTE;
	} else if (cluster_state.trouble[0]) {
		snprintf(why, size, "%s", cluster_state.trouble);
	} else {
		snprintf(why, size, "the gateways have not decided yet which of them serves it");
	}
	pthread_mutex_unlock(&cluster_state.lock);
	return r;
}

/* With the lock. */
static void leave(struct share *s)
{
	s->entered = 0;
	s->open = s->told_lost = false;
	if (s->is != SEAT_MINE || cluster_state.stop || s->outdated)
		heartbeat_hurry();
}

void share_leave(struct share *s, uint64_t epoch)
{
	pthread_mutex_lock(&cluster_state.lock);
	if (s->entered == epoch)
		leave(s);
	pthread_mutex_unlock(&cluster_state.lock);
}

/*
 * For a moment only: if the other gateway has died, the LUN stays, and its disk may answer again.
 * With the lock.
 */
static bool is_unreached(const struct share *s, uint64_t epoch)
{
	enum { VALID_MS = 60000 };

	return epoch && s->unreached == epoch && cluster_now() < s->unreached_at + VALID_MS;
}

bool share_let_go(struct share *s, uint64_t epoch, uint64_t ms)
{
	/* Closing takes long when Ceph has much to do, and a fence hits all LUNs of a gateway. */
	enum { PATIENCE_MS = 10000 };
	bool is;

	pthread_mutex_lock(&cluster_state.lock);
	is = s->entered == epoch && epoch &&
	     (s->seat.epoch != epoch || s->is == SEAT_OTHER ||
	      (s->is == SEAT_GIVE && (is_unreached(s, epoch) || ms >= PATIENCE_MS)));
	if (is) {
		s->let_go = epoch;
		__atomic_store_n(&s->valid, 0, __ATOMIC_RELEASE);
		leave(s);
	}
	pthread_mutex_unlock(&cluster_state.lock);
	return is;
}

bool share_is_fresh(const struct share *s, uint64_t epoch)
{
	/* In this order: a round looks at the seats before it renews the lease. */
	return lease_is_valid() && __atomic_load_n(&s->valid, __ATOMIC_ACQUIRE) == epoch;
}

enum lease share_lease(const struct share *s, uint64_t epoch)
{
	if (share_is_fresh(s, epoch))
		return LEASE_VALID;
	return __atomic_load_n(&s->valid, __ATOMIC_ACQUIRE) == epoch ? LEASE_EXPIRED : LEASE_LOST;
}

void share_image_id(const struct share *s, char id[IMAGE_ID_MAX])
{
	const struct row *row;

	pthread_mutex_lock(&cluster_state.lock);
	row = fingerprint_row(s);
	fingerprint_get(row ? row->text : "", "id", id, IMAGE_ID_MAX);
	pthread_mutex_unlock(&cluster_state.lock);
}

void share_image_opened(struct share *s, const char *id)
{
	pthread_mutex_lock(&cluster_state.lock);
	snprintf(s->image_id, sizeof(s->image_id), "%s", id);
	s->fingerprint_done = false;
	pthread_mutex_unlock(&cluster_state.lock);
}

bool share_in_handover(const struct share *s)
{
	enum { HANDOVER_MS = 60000 };
	bool is;

	pthread_mutex_lock(&cluster_state.lock);
	is = s->served_at && cluster_now() < s->served_at + HANDOVER_MS;
	pthread_mutex_unlock(&cluster_state.lock);
	return is;
}

bool share_is_alike(const struct share *s)
{
	bool is;

	pthread_mutex_lock(&cluster_state.lock);
	is = !s->unlike;
	pthread_mutex_unlock(&cluster_state.lock);
	return is;
}

bool share_lost(const struct share *s, uint64_t epoch)
{
	bool lost;

	pthread_mutex_lock(&cluster_state.lock);
	lost = s->is != SEAT_MINE || s->seat.epoch != epoch;
	pthread_mutex_unlock(&cluster_state.lock);
	return lost;
}

bool share_regrouped(const struct share *s, const struct lu_active *was)
{
	const struct peer *p;
	bool other;

	pthread_mutex_lock(&cluster_state.lock);
	p = s->is == SEAT_MINE ? rules_peer(&cluster_state.rules, cluster_state.self.name) : NULL;
	other = p && (p->g.ngroups != was->n ||
		      memcmp(p->g.groups, was->groups, was->n * sizeof(was->groups[0])) != 0);
	pthread_mutex_unlock(&cluster_state.lock);
	return other;
}

void share_rename(struct share *s, const uint8_t uuid[16])
{
	pthread_mutex_lock(&cluster_state.lock);
	memcpy(s->uuid, uuid, sizeof(s->uuid));
	s->has_uuid = true;
	heartbeat_hurry();
	pthread_mutex_unlock(&cluster_state.lock);
}

void share_opened(struct share *s, bool open)
{
	pthread_mutex_lock(&cluster_state.lock);
	s->open = open;
	s->failed = !open;
	__atomic_store_n(&cluster_state.hosts_outdated, true, __ATOMIC_RELEASE);
	pthread_mutex_unlock(&cluster_state.lock);
}

void share_outdated(struct share *s)
{
	pthread_mutex_lock(&cluster_state.lock);
	s->outdated = true;
	pthread_mutex_unlock(&cluster_state.lock);
}

void share_pass(struct share *s)
{
	const struct gateway *heir = NULL;

	pthread_mutex_lock(&cluster_state.lock);
	if (s->is == SEAT_MINE)
		heir = seat_pass(&s->passed, &cluster_state.rules, &s->seat);
	if (heir) {
		log_warn("event=seat_passed lun=%s gateway=%s to=%s msg=\"this gateway cannot open "
			 "it\"",
			 s->lun, cluster_state.self.name, heir->name);
		snprintf(s->offer, sizeof(s->offer), "%s", heir->name);
		s->offer_reason = group_avoids(&cluster_state.rules, &s->member)
					  ? OFFER_UNOPENED_AGAIN
					  : OFFER_UNOPENED;
		group_avoid(&cluster_state.rules, &s->member);
		heartbeat_hurry();
	}
	pthread_mutex_unlock(&cluster_state.lock);
}

bool share_unreached(struct share *s, uint64_t epoch)
{
	bool is;

	pthread_mutex_lock(&cluster_state.lock);
	is = is_unreached(s, epoch);
	pthread_mutex_unlock(&cluster_state.lock);
	return is;
}

void seat_offer(struct share *s, uint64_t gateway, enum offer why)
{
	static const char *const text[] = {
		[OFFER_ALL_HOSTS] = "a host cannot use it here, but at that gateway",
		[OFFER_LOCKED_OUT] = "a host cannot write to it here, but at that gateway",
		[OFFER_VISITOR] = "a host reaches that gateway, and has not reached this one",
		[OFFER_DISK] = "its disk answers that gateway, and not this one",
	};

	for (unsigned i = 0; i < cluster_state.rules.n && s->is == SEAT_MINE; i++) {
		const struct gateway *g = &cluster_state.rules.peers[i].g;

		if (g->id != gateway || g->away || !seat_is_able(&s->seat, g->name))
			continue;
		log_warn("event=seat_offered lun=%s gateway=%s to=%s msg=\"%s\"", s->lun,
			 cluster_state.self.name, g->name, text[why]);
		s->offer_reason = why;
		if (why == OFFER_DISK) {
			s->unreached = s->seat.epoch;
			s->unreached_at = cluster_now();
			group_avoid(&cluster_state.rules, &s->member);
		}
		memcpy(s->offer, g->name, sizeof(s->offer));
		heartbeat_hurry();
	}
}

bool share_reply_find(struct share *s, uint64_t from, uint64_t lowest, uint64_t number,
		      struct cached_reply *out)
{
	const struct cached_reply *a;

	pthread_mutex_lock(&cluster_state.lock);
	reply_cache_forget(&s->given, from, lowest);
	a = reply_cache_find(&s->given, from, number);
	if (a)
		*out = *a;
	pthread_mutex_unlock(&cluster_state.lock);
	return a;
}

void share_reply_keep(struct share *s, const struct cached_reply *a)
{
	pthread_mutex_lock(&cluster_state.lock);
	reply_cache_keep(&s->given, a);
	pthread_mutex_unlock(&cluster_state.lock);
}

void share_key(const struct share *s, char out[TABLE_KEY_MAX])
{
	seat_key(s->names, out);
}

void share_size(struct share *s, uint64_t size)
{
	pthread_mutex_lock(&cluster_state.lock);
	s->size = size;
	pthread_mutex_unlock(&cluster_state.lock);
}

/* Windows registers the same keys again every 3 s. Both may be NULL. */
static bool may_admit_others(const struct pr_state *was, const struct pr_state *is)
{
	if (!was || !is)
		return was != is;
	if (was->type != is->type || was->holder != is->holder || was->nregs != is->nregs)
		return true;
	for (unsigned i = 0; i < is->nregs; i++) {
		struct nexus a, b;

		pr_nexus(was, i, &a);
		pr_nexus(is, i, &b);
		if (!nexus_eq(&a, &b))
			return true;
	}
	return false;
}

void share_reserved(struct share *s, const struct lu_value *v)
{
	const bool reserved = v->pr->type != PR_NONE;
	struct pr_state *copy = reserved ? malloc(v->pr->size) : NULL, *old;

	if (copy)
		pr_copy(copy, v->pr);
	pthread_mutex_lock(&cluster_state.lock);
	old = s->reservation.persistent;
	s->reservation = (struct share_reservation){
		.version = s->reservation.version + 1,
		.persistent = copy,
		.bound_here = v->not_ready || v->reserved6 || (reserved && !copy),
	};
	s->permitted = 0;
	if (s->hosts.stranded_at || may_admit_others(old, copy))
		__atomic_store_n(&cluster_state.hosts_outdated, true, __ATOMIC_RELEASE);
	pthread_mutex_unlock(&cluster_state.lock);
	free(old);
}

bool share_owner(const struct share *s, struct seat *out)
{
	bool known;

	pthread_mutex_lock(&cluster_state.lock);
	known = s->is == SEAT_OTHER;
	*out = s->seat;
	pthread_mutex_unlock(&cluster_state.lock);
	return known;
}
