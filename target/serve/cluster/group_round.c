/* SPDX-License-Identifier: Apache-2.0 */
/* Part of lun_groups.h: what the heartbeat thread does for groups in each round. */
#include <stdio.h>
#include <string.h>

#include "target/runtime/base/crc32c_text.h"
#include "target/serve/cluster/admin.h"
#include "target/serve/cluster/announce.h"
#include "target/serve/cluster/lun_groups.h"
#include "target/runtime/log/log.h"

enum { HASH_SIZE = sizeof(" 01234567") };

struct announced {
	char avoided[GATEWAYS_MAX][ANNOUNCE_MAX]; /* in the order of rules.peers */
	struct takeovers checks;
};

static void hash_of(const struct share *s, char out[HASH_SIZE])
{
	snprintf(out, HASH_SIZE, " %08x", crc32c_text(s->lun));
}

/* least: the mildest result of the takeover check that counts. */
static uint32_t unfit_for(const struct share *s, const struct announced *a,
			  enum takeover_verdict least)
{
	const struct rules *r = &cluster_state.rules;
	char hash[HASH_SIZE];
	uint32_t unfit = 0;

	hash_of(s, hash);
	for (unsigned i = 0; i < r->n; i++) {
		const struct takeover *t = takeovers_find(&a->checks, r->peers[i].g.name);

		if (strstr(a->avoided[i], hash) || strchr(a->avoided[i], '*') ||
		    (t && takeover_verdict(t, s->lun) >= least))
			unfit |= 1U << i;
	}
	return unfit;
}

/* With the lock. */
static void group_run(struct share *first, const struct announced *a)
{
	const struct rules *r = &cluster_state.rules;
	const char *preferred;

	if (group_is_settled(r, &first->member)) {
		memcpy(first->preferred, first->seat.gateway, sizeof(first->preferred));
		return;
	}
	for (struct group_member *m = &first->member; m; m = m->next)
		m->unfit = unfit_for(share_of(m), a, TAKEOVER_UNFIT);
	preferred = group_preferred(r, &first->member);
	snprintf(first->preferred, sizeof(first->preferred), "%s", preferred ? preferred : "");
	for (struct group_member *m = &first->member; m; m = m->next) {
		struct share *s = share_of(m);

		if (s->seat.epoch || !s->text[0]) /* not the line of a later version */
			seat_judge(s);
		if (s->offer[0] && s->is == SEAT_MINE)
			continue;
		if (!group_hands_over(r, &first->member, m, preferred))
			continue;
		log_info("event=seat_regrouped lun=%s gateway=%s to=%s", s->lun, r->me,
			 first->preferred);
		memcpy(s->offer, first->preferred, sizeof(s->offer));
		s->offer_reason = OFFER_GROUP;
	}
}

/* Whether the LUN's reservations allow a move to g. With the lock. */
static bool is_permitted(const struct share *s, const struct gateway *g)
{
	for (unsigned i = 0; i < GATEWAYS_MAX; i++)
		if (s->hosts.at[i].id == g->id)
			return s->permitted >> i & 1;
	return false;
}

static enum offer reason_of_hosts(struct share *first)
{
	for (struct group_member *m = &first->member; m; m = m->next)
		if (share_of(m)->locked_out_at)
			return OFFER_LOCKED_OUT;
	return first->hosts.stranded == first->hosts.visitors ? OFFER_VISITOR : OFFER_ALL_HOSTS;
}

/* first may have no group. With the lock. */
static void move_for_hosts(struct share *first, const struct announced *a)
{
	const struct rules *r = &cluster_state.rules;
	const struct gateway *to;

	for (struct group_member *m = &first->member; m; m = m->next) {
		const struct share *s = share_of(m);

		if (s->offer[0])
			return;
		m->unfit = unfit_for(s, a, TAKEOVER_DOUBTFUL);
		for (unsigned i = 0; i < r->n; i++)
			m->unfit |= (uint32_t)!is_permitted(s, &r->peers[i].g) << i;
	}
	to = group_move_for_hosts(r, &first->member);
	for (struct group_member *m = &first->member; to && m; m = m->next)
		seat_offer(share_of(m), to->id, reason_of_hosts(first));
}

/* With the lock. */
static void lun_run(struct share *s, const struct announced *a)
{
	if (!s->member.seat || (s->group && s->group != s))
		return;
	group_observe(&cluster_state.rules, &s->member);
	if (s->group)
		group_run(s, a);
	if (s->refs && s->is == SEAT_MINE && s->hosts.stranded_at)
		move_for_hosts(s, a);
}

/* With the lock. */
static void avoided_text(char out[ANNOUNCE_MAX])
{
	size_t len = (size_t)snprintf(out, ANNOUNCE_MAX, "1");

	for (const struct share *s = cluster_state.shares; s; s = s->next) {
		if (!group_avoids(&cluster_state.rules, &s->member))
			continue;
		if (len + HASH_SIZE > ANNOUNCE_MAX) {
			snprintf(out, ANNOUNCE_MAX, "1 *");
			return;
		}
		hash_of(s, out + len);
		len += HASH_SIZE - 1;
	}
}

void group_round(void)
{
	const struct rules *r = &cluster_state.rules; /* only this thread changes them */
	static struct announced a;
	char text[ANNOUNCE_MAX];

	for (unsigned i = 0; i < r->n; i++)
		cluster_announced(ANNOUNCE_GROUPS, &r->peers[i].g, a.avoided[i]);
	takeovers_get(&a.checks);
	pthread_mutex_lock(&cluster_state.lock);
	for (struct share *s = cluster_state.shares; s; s = s->next)
		lun_run(s, &a);
	avoided_text(text);
	pthread_mutex_unlock(&cluster_state.lock);
	cluster_announce(ANNOUNCE_GROUPS, text);
}
