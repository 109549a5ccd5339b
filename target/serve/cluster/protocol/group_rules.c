/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/protocol/group_rules.h"

#include <string.h>

#include "target/runtime/base/mutate.h"

enum {
	BACKOFF_COUNT_MAX = 4,
	BACKOFF_RESET_MS = 600000, /* after its end, the next back-off is a first one again */
};

static bool backs_off(const struct rules *r, const struct backoff *b)
{
	return r->clock < b->until;
}

static void back_off(const struct rules *r, struct backoff *b)
{
	if (r->clock > b->until + BACKOFF_RESET_MS || MUTATION(MUT_GROUP_FIXED_BACKOFF))
		*b = (struct backoff){ 0 };
	b->until = r->clock + ((uint64_t)GROUP_BACKOFF_MS << 2 * b->count);
	b->count += b->count < BACKOFF_COUNT_MAX;
}

void group_avoid(const struct rules *r, struct group_member *m)
{
	if (!backs_off(r, &m->avoid) && !MUTATION(MUT_GROUP_NOT_AVOIDED))
		back_off(r, &m->avoid);
}

bool group_avoids(const struct rules *r, const struct group_member *m)
{
	return backs_off(r, &m->avoid);
}

static bool has_owner(const struct rules *r, const struct seat *s)
{
	return s->gateway[0] && rules_live(r, s->gateway, s->id);
}

static void note_owner(const struct rules *r, struct group_member *m)
{
	struct former_owner *entry = m->owners;

	for (struct former_owner *o = m->owners; o < m->owners + GATEWAYS_MAX; o++) {
		if (!strcmp(o->name, m->seat->gateway)) {
			entry = o;
			break;
		}
		if (o->until < entry->until)
			entry = o;
	}
	memcpy(entry->name, m->seat->gateway, sizeof(entry->name));
	entry->until = r->clock + FORMER_OWNER_MS;
}

bool group_was_owned_by(const struct rules *r, const struct group_member *m, const char *gateway)
{
	for (const struct former_owner *o = m->owners; o < m->owners + GATEWAYS_MAX; o++)
		if (!strcmp(o->name, gateway))
			return r->clock < o->until;
	return false;
}

void group_observe(const struct rules *r, struct group_member *first)
{
	const uint64_t since = first->split_since ? first->split_since : r->clock;
	const char *owner = NULL;
	bool split = false;

	for (struct group_member *m = first; m; m = m->next) {
		const bool owned = has_owner(r, m->seat);

		if (owned)
			note_owner(r, m);
		if (!owned || m->seat->to[0])
			m->steady_since = 0;
		else if (!m->steady_since || m->epoch != m->seat->epoch)
			m->steady_since = r->clock;
		m->epoch = m->seat->epoch;
		split |= owned && owner && strcmp(owner, m->seat->gateway) != 0;
		owner = owned ? m->seat->gateway : owner;
	}
	first->split_since = split ? since : 0;
}

bool group_is_settled(const struct rules *r, const struct group_member *first)
{
	const struct peer *owner = rules_peer(r, first->seat->gateway);

	for (const struct group_member *m = first; m; m = m->next)
		if (!m->steady_since)
			return false;
	return !first->split_since && owner && !owner->g.away;
}

/* How many members rules.peers[i] has; -1: it cannot have all. */
static int members_at(const struct rules *r, unsigned i, const struct group_member *first)
{
	const struct gateway *g = &r->peers[i].g;
	int n = 0;

	if (g->away || !rules_live(r, g->name, g->id))
		return -1;
	for (const struct group_member *m = first; m; m = m->next) {
		const bool owns = !strcmp(m->seat->gateway, g->name) && m->seat->id == g->id;

		/* The line of a new LUN does not name all gateways that have it yet. */
		if (m->seat->epoch && !seat_is_able(m->seat, g->name))
			return -1;
		if (m->unfit >> i & 1 && !(owns && m->steady_since))
			return -1;
		n += owns;
	}
	return n;
}

const char *group_preferred(const struct rules *r, const struct group_member *first)
{
	const struct gateway *best = NULL;
	const struct ranking by = { .names = first->names, .hosts = first->hosts };
	int most = -1;

	for (unsigned i = 0; i < r->n; i++) {
		const struct gateway *g = &r->peers[i].g;
		const int n = members_at(r, i, first);
		const bool by_hosts =
			best && first->split_since &&
			hosts_reaching(by.hosts, g->id) != hosts_reaching(by.hosts, best->id);

		if (n < 0)
			continue;
		if (!best || (by_hosts || n == most ? rules_before(g, best, &by) : n > most)) {
			best = g;
			most = n;
		}
	}
	return best ? best->name : NULL;
}

static bool is_steady(const struct rules *r, const struct group_member *first)
{
	for (const struct group_member *m = first; m; m = m->next)
		if (!m->steady_since || r->clock < m->steady_since + GROUP_STEADY_MS)
			return false;
	return true;
}

bool group_hands_over(const struct rules *r, const struct group_member *first,
		      struct group_member *m, const char *preferred)
{
	if (!preferred || !first->split_since || !strcmp(preferred, r->me) ||
	    strcmp(m->seat->gateway, r->me) != 0 || m->seat->id != r->id ||
	    backs_off(r, &m->handover) || rules_cuts_off(r, m->hosts, preferred) ||
	    !is_steady(r, first))
		return false;
	back_off(r, &m->handover);
	return true;
}

/* Only hosts that keep losing their paths wait, and only to spare the others a pause. */
static bool defers_move(const struct rules *r, const struct group_member *first, uint64_t to)
{
	const struct host_counts *c = first->hosts;

	return backs_off(r, &first->handover) && c->here && !hosts_are_locked_out(c, to) &&
	       !(c->stranded_names & ~first->handover.hosts);
}

const struct gateway *group_move_for_hosts(const struct rules *r, struct group_member *first)
{
	const struct ranking by = { .names = first->names };
	const struct gateway *best = NULL;
	unsigned most = 0;

	if (first->seat->id != r->id || !group_is_settled(r, first) || !is_steady(r, first) ||
	    !hosts_need_move(first->hosts, r->clock))
		return NULL;
	for (unsigned i = 0; i < r->n; i++) {
		const struct gateway *g = &r->peers[i].g;
		const unsigned helped = hosts_helped(first->hosts, g->id);

		if (helped && !members_at(r, i, first) && !defers_move(r, first, g->id) &&
		    (helped == most ? rules_before(g, best, &by) : helped > most)) {
			best = g;
			most = helped;
		}
	}
	if (!best)
		return NULL;
	back_off(r, &first->handover);
	first->handover.hosts |= first->hosts->stranded_names;
	return best;
}
