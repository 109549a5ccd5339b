/* SPDX-License-Identifier: Apache-2.0 */
/* A round of the keeper thread: reads the table, and keeps this gateway alive in it. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/cluster/announce.h"
#include "target/cluster/table_client.h"
#include "target/cluster/cluster_state.h"

/* ---- reading the table ----------------------------------------------------------------------- */

struct reading {
	struct row *rows;
	unsigned n, room;
	int err; /* a line is missing, which would look as if the table did not have it */
};

static void row_read(void *arg, const char *key, const char *text)
{
	struct reading *r = arg;

	if (r->n == r->room) {
		unsigned room = r->room ? 2 * r->room : 64;
		struct row *more = realloc(r->rows, room * sizeof(*more));

		if (!more) {
			r->err = -ENOMEM;
			return;
		}
		r->rows = more;
		r->room = room;
	}
	snprintf(r->rows[r->n].key, sizeof(r->rows->key), "%s", key);
	snprintf(r->rows[r->n++].text, sizeof(r->rows->text), "%s", text);
}

static bool is_shut(const struct row *row)
{
	struct seat s;

	return seat_parse(row->text, &s) && !seat_is_open(&s);
}

/* begun: when they were read. The rows of before are still there. With the lock. */
static void rows_date(struct reading *r, uint64_t begun)
{
	for (unsigned i = 0; i < r->n; i++) {
		struct row *row = &r->rows[i];
		const struct row *was = keeper_row(row->key);

		row->since = row->shut = begun;
		if (!was)
			continue;
		if (!strcmp(was->text, row->text))
			row->since = was->since;
		if (row->since == was->since || (is_shut(was) && is_shut(row)))
			row->shut = was->shut;
	}
}

static unsigned gateways_of(const struct reading *r, struct gateway out[GATEWAYS_MAX])
{
	unsigned n = 0;

	for (unsigned i = 0; i < r->n && n < GATEWAYS_MAX; i++)
		if (!strncmp(r->rows[i].key, TABLE_GATEWAY, strlen(TABLE_GATEWAY)))
			n += gateway_parse(r->rows[i].key + strlen(TABLE_GATEWAY), r->rows[i].text,
					   &out[n]);
	return n;
}

/* With the lock. Returns whether they are others than before. */
static bool groups_look(void)
{
	uint16_t now[GATEWAYS_MAX * LU_ACTIVE_MAX];
	unsigned n = 0;

	for (unsigned i = 0; i < keeper.rules.n; i++)
		for (unsigned k = 0; k < keeper.rules.peers[i].g.ngroups; k++)
			groups_add(now, &n, keeper.rules.peers[i].g.groups[k]);
	if (n == keeper.ngroups && !memcmp(now, keeper.groups, n * sizeof(*now)))
		return false;
	memcpy(keeper.groups, now, n * sizeof(*now));
	keeper.ngroups = n;
	return true;
}

/* With the lock. Returns whether anybody has to be told. */
static bool share_look(struct share *s)
{
	const enum verdict was = s->is;
	const uint64_t epoch = s->seat.epoch;
	const enum traits_differ unlike = s->unlike;
	char key[TABLE_KEY_MAX];
	const struct row *row;
	bool lost;

	seat_key(s->names, key);
	row = keeper_row(key);
	if (!row || !seat_parse(row->text, &s->seat))
		s->seat = (struct seat){ .epoch = 0 };
	snprintf(s->text, sizeof(s->text), "%s", row ? row->text : "");
	seat_judge(s);
	seat_compare(s, NULL, 0);
	if (row && !s->seat.epoch)
		s->is = SEAT_FREE; /* of a later version, which decides */
	seat_passed(&s->passed, s->is, &s->seat);
	/* Not `now`: a gateway that died long ago counts as alive for a moment after our start. */
	if (s->refs && s->is == SEAT_OTHER && !s->seat.to[0])
		s->served_at = rules_peer(&keeper.rules, s->seat.gateway)->last[0].after;
	lost = s->entered && s->is != SEAT_MINE;
	if (lost == s->told_lost && was == s->is && epoch == s->seat.epoch && unlike == s->unlike)
		return false;
	s->told_lost = lost;
	return true;
}

/* What a round has found out. */
struct news {
	bool seats, groups;
};

static void tell(const struct news *n)
{
	if (n->groups && keeper.hooks->groups)
		keeper.hooks->groups();
	if (n->seats && keeper.hooks->seats)
		keeper.hooks->seats();
}

/* With the lock. */
static struct news all_look(struct reading *r, uint64_t begun, uint64_t ended)
{
	struct gateway now[GATEWAYS_MAX];
	struct news n = { false };

	if (r->n)
		qsort(r->rows, r->n, sizeof(*r->rows), keeper_row_cmp);
	rows_date(r, begun);
	free(keeper.rows);
	keeper.rows = r->rows;
	keeper.nrows = r->n;
	rules_read(&keeper.rules, now, gateways_of(r, now), begun, ended);
	signs_read(keeper.signs, &keeper.rules);
	n.groups = groups_look();
	for (struct share *s = keeper.shares; s; s = s->next)
		n.seats |= share_look(s);
	return n;
}

/* ---- taking part ----------------------------------------------------------------------------- */

/*
 * Our line in the table. One of an earlier start is replaced when nobody keeps it alive any more.
 * Another daemon with our name would make one LUN appear twice. Returns 0 or -errno.
 */
static int beat(void)
{
	char key[TABLE_KEY_MAX], text[TABLE_TEXT_MAX];
	int r;

	snprintf(key, sizeof(key), TABLE_GATEWAY "%s", keeper.self.name);
	pthread_mutex_lock(&keeper.lock); /* a reload may be writing our groups */
	keeper.self.beat++;
	gateway_text(&keeper.self, text);
	pthread_mutex_unlock(&keeper.lock);
	r = client_swap(key, keeper.self_text, text, NULL);
	if (r)
		return r;
	memcpy(keeper.self_text, text, sizeof(text));
	__atomic_store_n(&keeper.beat, keeper.self.beat, __ATOMIC_RELEASE);
	return 0;
}

/* With the lock. Whether we may take part now; if not, `trouble` says why. */
static bool may_join(void)
{
	const struct peer *p = rules_peer(&keeper.rules, keeper.self.name);
	char what[256];
	const struct row *row;

	for (unsigned i = 0; i < keeper.self.ngroups; i++)
		if (rules_group_taken(&keeper.rules, keeper.self.groups[i], what, sizeof(what))) {
			keeper_trouble(what);
			return false;
		}
	if (!p && keeper.rules.n == GATEWAYS_MAX) {
		keeper_trouble("the cluster has as many gateways as there may be");
		return false;
	}
	if (p && p->g.id != keeper.self.id && rules_live(&keeper.rules, keeper.self.name, 0)) {
		snprintf(what, sizeof(what),
			 "a gateway %s runs on host %s, and each needs a name of its own",
			 keeper.self.name, p->g.host);
		/* Without a beat while we look it may be our predecessor, which is dead. */
		if (p->last[0].after)
			keeper_trouble(what);
		return false;
	}
	snprintf(what, sizeof(what), TABLE_GATEWAY "%s", keeper.self.name);
	row = keeper_row(what);
	snprintf(keeper.self_text, sizeof(keeper.self_text), "%s", row ? row->text : "");
	return true;
}

/* One round. Returns 0 or -errno. */
static int round_run(void)
{
	struct reading r = { NULL };
	const uint64_t begun = keeper_now();
	const bool joined = keeper.self_text[0];
	const struct peer *before;
	struct news n;
	uint64_t ended, id;
	int err = joined ? beat() : 0;

	if (err == -ECANCELED) {
		/* Somebody else has our name, or an administrator has removed our line. */
		keeper.self_text[0] = '\0';
		err = 0;
	}
	err = err ? err : client_read(row_read, &r);
	if (!err || err == -ENOENT)
		err = r.err;
	if (err) {
		free(r.rows);
		return err;
	}
	ended = keeper_now();
	pthread_mutex_lock(&keeper.lock);
	n = all_look(&r, begun, ended);
	if (keeper.self_text[0]) {
		/* After the look: from now on nobody uses a seat that was lost. */
		__atomic_store_n(&keeper.fresh, begun, __ATOMIC_RELEASE);
		keeper_trouble("");
	} else if (may_join()) {
		before = rules_peer(&keeper.rules, keeper.self.name);
		id = before ? before->g.id : 0;
		pthread_mutex_unlock(&keeper.lock);
		err = beat();
		if (!err && id && id != keeper.self.id)
			client_box_remove(keeper.self.name, id);
		pthread_mutex_lock(&keeper.lock);
		if (err)
			keeper.self_text[0] = '\0';
		keeper.hurry = !err;
		err = err == -ECANCELED ? 0 : err;
	}
	pthread_mutex_unlock(&keeper.lock);
	tell(&n);
	return err;
}

int keeper_round(void)
{
	int err = client_watch();

	/*
	 * The object for messages was removed before it was watched. The next round tries again.
	 * Hosts and disks do not need it, so the heartbeat must go on.
	 */
	if (err == -ENOENT)
		err = 0;
	err = err ? err : round_run();
	err = err ? err : seats_run();
	err = err ? err : announce_run();
	return err ? err : doubts_run();
}
