/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/query_saturation.h"

#include <stdlib.h>
#include <string.h>

#include "target/admin/health/short_names.h"
#include "target/runtime/base/json.h"
#include "target/runtime/loop/rcall.h"
#include "target/serve/lu/lu_cmd.h"
#include "target/serve/manage/daemon_state.h"

enum { NAMES_MAX = 8, HOSTS_MAX = 256 };

struct waiting_host {
	char initiator[ISCSI_NAME_MAX + 1];
	unsigned commands;
};

/* The waiting commands of one drive. */
struct census {
	const struct query_lu *lus, *end;
	uint64_t drive;
	unsigned commands, nhosts;
	struct waiting_host hosts[HOSTS_MAX];
};

static bool is_on(const struct query_lu *q, uint64_t drive)
{
	return q->drive_saturated && backend_drive(q->lu->be) == drive;
}

static void census_add(struct census *c, const char *initiator, unsigned commands)
{
	unsigned i = 0;

	c->commands += commands;
	while (i < c->nhosts && strcmp(c->hosts[i].initiator, initiator) != 0)
		i++;
	if (i == HOSTS_MAX)
		return;
	if (i == c->nhosts)
		memcpy(c->hosts[c->nhosts++].initiator, initiator, sizeof(c->hosts[i].initiator));
	c->hosts[i].commands += commands;
}

static void census_take_here(void *arg)
{
	struct census *c = arg;

	for (const struct query_lu *q = c->lus; q < c->end; q++) {
		struct lu_view *p = &q->lu->views[reactor_index(reactor_self())];
		struct lun_gate *g;

		if (!q->drive_waiters || !is_on(q, c->drive))
			continue;
		cds_list_for_each_entry(g, &p->gates, link)
			if (g->drive_waiters)
				census_add(c, g->nexus->nexus.initiator, g->drive_waiters);
	}
}

static int by_most_commands(const void *left, const void *right)
{
	const struct waiting_host *a = left, *b = right;

	if (a->commands != b->commands)
		return a->commands > b->commands ? -1 : 1;
	return strcmp(a->initiator, b->initiator);
}

static json_t *hosts_json(struct census *c)
{
	json_t *hosts = json_array();

	qsort(c->hosts, c->nhosts, sizeof(*c->hosts), by_most_commands);
	for (const struct waiting_host *h = c->hosts; h < c->hosts + c->nhosts; h++) {
		json_t *o = json_object();

		json_put_string(o, "initiator", h->initiator);
		json_put_string(o, "name", short_name_of(daemon_cfg(), h->initiator));
		json_put_int(o, "waiting", h->commands);
		json_array_append_new(hosts, o);
	}
	return hosts;
}

/* first: the drive's first LU. */
static json_t *drive_json(const struct query_lu *first, const struct query_lu *end, uint64_t drive)
{
	struct census *c = calloc(1, sizeof(*c));
	json_t *o, *names;
	unsigned count = 0;

	if (!c)
		return NULL;
	c->lus = first;
	c->end = end;
	c->drive = drive;
	rcall_each(census_take_here, c);
	o = json_object();
	names = json_array();
	for (const struct query_lu *q = first; q < end; q++)
		if (is_on(q, drive) && count++ < NAMES_MAX)
			json_array_append_new(names, json_text(q->lu->id.name));
	json_object_set_new(o, "luns", names);
	json_put_int(o, "count", count);
	json_put_int(o, "waiting", c->commands);
	json_object_set_new(o, "hosts", hosts_json(c));
	free(c);
	return o;
}

static bool has_earlier_lu(const struct query_lu *lus, const struct query_lu *q, uint64_t drive)
{
	while (q > lus)
		if (is_on(--q, drive))
			return true;
	return false;
}

json_t *query_saturation_json(const struct query_lu *lus, unsigned n)
{
	json_t *drives = json_array();

	for (const struct query_lu *q = lus; q < lus + n; q++) {
		const uint64_t drive = backend_drive(q->lu->be);

		if (q->drive_saturated && !has_earlier_lu(lus, q, drive))
			json_array_append_new(drives, drive_json(q, lus + n, drive));
	}
	return drives;
}
