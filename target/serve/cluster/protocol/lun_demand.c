/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/protocol/lun_demand.h"

static bool is_locked_out(const struct lun_demand *d, const struct lun_host *host)
{
	return d->reserved && host->reach & d->self && !(host->rights.some & d->self) &&
	       host->rights.all & host->reach;
}

static void count(struct host_counts *c, const struct lun_host *host, uint64_t self_id)
{
	host_counts_add(c, self_id, host->reach);
	if (!host->stranded_at)
		return;
	host_counts_strand(c, host->reach, host->stranded_at, host->name);
	c->visitors += host->is_visitor;
}

void lun_demand_add(struct lun_demand *d, const struct lun_host *host, uint64_t self_id)
{
	struct group_demand *g = d->group;
	const bool writes = !d->reserved || host->rights.any;
	struct lun_host h = *host;

	d->has_host_here |= (h.reach & d->self) != 0;
	if (is_locked_out(d, host)) {
		d->has_locked_out_host = true;
		h.reach &= ~d->self;
		g->all.locked_out |= h.rights.all & h.reach;
		h.stranded_at = d->locked_out_at;
	} else if (h.is_visitor) {
		if (h.reach & d->former_owners && !g->has_absent_host) {
			g->all.urgent |= (d->reserved ? h.rights.all : UINT32_MAX) & h.reach &
					 d->former_owners;
		} else {
			count(&g->visitors, &h, self_id);
			h.stranded_at = 0;
		}
	}
	if (d->reserved)
		move_rights_add(&d->rights, &h.rights, h.reach, d->self);
	count(&g->all, &h, self_id);
	if (writes)
		count(&g->writers, &h, self_id);
}

struct host_counts group_demand_counts(const struct group_demand *g)
{
	struct host_counts c = g->all;

	if (g->visitors.stranded && !c.here && !c.stranded && !g->has_absent_host)
		return g->visitors;
	c.urgent |= c.locked_out;
	/* An urgent move may leave the readers behind, so they count as if they came along. */
	for (unsigned i = 0; i < GATEWAYS_MAX; i++)
		if (c.urgent >> i & 1)
			c.at[i].common = g->writers.at[i].common + (c.here - g->writers.here);
	return c;
}
