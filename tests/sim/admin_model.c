/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/admin_model.h"

#include <assert.h>

#include "tests/sim/client.h"

enum { GRANTS = ENTRIES + GROUPS, NAMES = DISKS + 1, EVERYBODY = (1 << INITIATORS) - 1 };

/* ---- what it allows ---- */

static int entry_of(const struct model *m, unsigned initiator)
{
	assert(initiator < INITIATORS);
	if (m->entries[initiator].present && !m->entries[initiator].pattern)
		return (int)initiator;
	for (int i = 0; i < ENTRIES; i++)
		if (m->entries[i].present && m->entries[i].pattern >> initiator & 1)
			return i;
	return NONE;
}

static const struct model_grant *grant_of(const struct model *m, int entry)
{
	int group;

	if (entry == NONE)
		return NULL;
	if (m->grants[entry].present)
		return &m->grants[entry];
	group = m->entries[entry].group;
	return group != NONE && m->grants[ENTRIES + group].present ? &m->grants[ENTRIES + group]
								   : NULL;
}

static bool has_grants(const struct model *m)
{
	for (unsigned i = 0; i < GRANTS; i++)
		if (m->grants[i].present)
			return true;
	return false;
}

static bool in_networks(unsigned networks, unsigned initiator)
{
	return !networks || networks >> initiator & 1;
}

struct offer model_offer(const struct model *m, unsigned initiator)
{
	const int entry = entry_of(m, initiator);
	const struct model_grant *g = grant_of(m, entry);
	const bool named = g || (m->initiators ? m->initiators >> initiator & 1 : !has_grants(m));
	struct offer o = { .admitted = named && in_networks(m->target_networks, initiator) &&
				       in_networks(m->portal_networks, initiator),
			   .auth = m->auth,
			   .section = TARGET_SECTION };

	if (g && m->entries[entry].auth.user) {
		o.auth = m->entries[entry].auth;
		o.section = (unsigned)entry;
	}
	for (unsigned n = 0; n < NUMBERS; n++)
		o.disks[n] = NONE;
	for (int d = 0; named && d < DISKS; d++) {
		const int number = g && g->mapped ? g->numbers[d] : m->luns[d].number;
		const bool readonly =
			g && (g->readonly || (g->mapped && g->readonly_disks >> d & 1));

		if (number == NONE)
			continue;
		o.disks[number] = d;
		o.rights.read |= (unsigned)o.admitted << d;
		if (!readonly && !m->luns[d].readonly)
			o.rights.write |= (unsigned)o.admitted << d;
	}
	return o;
}

/* ---- edits ---- */

struct credentials credentials_random(void)
{
	const unsigned user = rnd_chance(300) ? 0 : 1 + (unsigned)rnd_below(USERS);

	return (struct credentials){ user, (unsigned)rnd_below(SECRETS) };
}

static unsigned some_initiators(void)
{
	return 1 + (unsigned)rnd_below(EVERYBODY);
}

/* If another disk has the number, the two exchange theirs. */
static void lun_renumber(struct model *m, struct model_lun *l)
{
	const int number = (int)rnd_below(NUMBERS);

	for (unsigned d = 0; d < DISKS; d++)
		if (m->luns[d].number == number)
			m->luns[d].number = l->number;
	l->number = number;
}

static void lun_rename(struct model *m, struct model_lun *l, unsigned name)
{
	if (!m->uuids)
		return;
	for (unsigned d = 0; d < DISKS; d++)
		if (m->luns[d].name == name)
			m->luns[d].name = l->name;
	l->name = name;
}

/* Another disk takes the number of a LUN, and its name if that is possible. */
static void lun_replace(struct model *m, struct model_lun *l)
{
	struct model_lun *other = &m->luns[rnd_below(DISKS)];
	const int number = other->number;

	other->number = l->number;
	l->number = number;
	lun_rename(m, other, l->name);
}

static void edit_lun(struct model *m)
{
	struct model_lun *l = &m->luns[rnd_below(DISKS)];
	const unsigned what = (unsigned)rnd_below(10);

	if (l->number == NONE) {
		l->offline = l->readonly = false;
		lun_renumber(m, l);
	} else if (what < 3 && (l->offline || rnd_chance(300))) {
		l->number = NONE;
	} else if (what < 4 || (l->offline && rnd_chance(500))) {
		l->offline = !l->offline;
	} else if (what == 4) {
		lun_renumber(m, l);
	} else if (what == 5) {
		lun_rename(m, l, (unsigned)rnd_below(NAMES));
	} else if (what == 6) {
		l->write_cache = !l->write_cache;
	} else if (what == 7) {
		lun_replace(m, l);
	} else {
		l->readonly = !l->readonly;
	}
}

static void edit_map(const struct model *m, struct model_grant *g)
{
	const unsigned disk = (unsigned)rnd_below(DISKS);
	const int number = rnd_chance(400) ? NONE : (int)rnd_below(NUMBERS);

	for (unsigned d = 0; d < DISKS && !g->mapped; d++)
		g->numbers[d] = m->luns[d].number;
	g->mapped = true;
	for (unsigned d = 0; d < DISKS && number != NONE; d++)
		if (g->numbers[d] == number)
			g->numbers[d] = g->numbers[disk];
	g->numbers[disk] = number;
}

static void edit_grant(struct model *m)
{
	struct model_grant *g = &m->grants[rnd_below(GRANTS)];
	const unsigned what = (unsigned)rnd_below(8);

	if (!g->present)
		*g = (struct model_grant){ .present = true };
	else if (what == 0)
		g->present = false;
	if (what == 1 || what == 2)
		g->readonly = !g->readonly;
	else if (what == 3)
		g->readonly_disks ^= 1U << rnd_below(DISKS);
	else if (what == 4)
		g->mapped = false;
	else if (what > 4)
		edit_map(m, g);
}

static bool has_pattern(const struct model *m, unsigned pattern)
{
	for (unsigned i = 0; i < ENTRIES; i++)
		if (m->entries[i].pattern == pattern)
			return true;
	return false;
}

static void edit_entry(struct model *m)
{
	struct model_entry *e = &m->entries[rnd_below(ENTRIES)];
	const unsigned pattern = some_initiators();
	const unsigned what = (unsigned)rnd_below(4);

	if (what == 0 || !e->present)
		e->present = !e->present;
	if (what == 1)
		e->pattern = rnd_chance(500) && !has_pattern(m, pattern) ? pattern : 0;
	else if (what > 1)
		e->group = (int)rnd_below(GROUPS + 1) - 1;
}

static void edit_auth(struct model *m)
{
	struct credentials *c = rnd_chance(400) ? &m->auth : &m->entries[rnd_below(ENTRIES)].auth;

	if (c->user && rnd_chance(500))
		c->secret = (unsigned)rnd_below(SECRETS);
	else
		*c = credentials_random();
}

static void edit_admission(struct model *m)
{
	unsigned *networks = rnd_chance(500) ? &m->target_networks : &m->portal_networks;

	if (rnd_chance(500))
		m->initiators = rnd_chance(200) ? 0 : some_initiators() | some_initiators();
	else
		*networks = *networks ? 0 : EVERYBODY & ~(1U << rnd_below(INITIATORS));
}

static bool has_members(const struct model *m, int group)
{
	for (unsigned i = 0; i < ENTRIES; i++)
		if (m->entries[i].present && m->entries[i].group == group)
			return true;
	return false;
}

/* Removes references to LUNs, hosts and groups that are gone. */
static void tidy(struct model *m)
{
	for (int i = 0; i < GRANTS; i++) {
		struct model_grant *g = &m->grants[i];
		bool any = !g->mapped;

		for (unsigned d = 0; d < DISKS; d++) {
			if (m->luns[d].number == NONE)
				g->numbers[d] = NONE;
			any |= g->numbers[d] != NONE;
		}
		g->present &=
			any && (i < ENTRIES ? m->entries[i].present : has_members(m, i - ENTRIES));
	}
}

void model_edit(struct model *m)
{
	static void (*const edits[])(struct model *m) = {
		edit_lun,   edit_lun,	edit_lun,  edit_grant, edit_grant,
		edit_grant, edit_entry, edit_auth, edit_auth,  edit_admission,
	};

	edits[rnd_below(sizeof(edits) / sizeof(edits[0]))](m);
	tidy(m);
}

void model_init(struct model *m)
{
	*m = (struct model){ .uuids = rnd_chance(500), .initiators = EVERYBODY };
	for (int d = 0; d < DISKS; d++)
		m->luns[d] = (struct model_lun){ .number = d, .name = (unsigned)d };
	for (int i = 0; i < ENTRIES; i++)
		m->entries[i] = (struct model_entry){ .present = true, .group = i % 3 - 1 };
	for (uint64_t n = rnd_below(20); n; n--)
		model_edit(m);
}

/* ---- its text ---- */

#define PUT(...) ((void)fprintf(f, __VA_ARGS__))

static const char *on_off(bool on)
{
	return on ? "on" : "off";
}

static void put_pattern(FILE *f, unsigned initiators)
{
	PUT(", initiators: [\"" IQN "n[");
	for (unsigned i = 0; i < INITIATORS; i++)
		if (initiators >> i & 1)
			PUT("%u", i);
	PUT("]\"]");
}

static void put_networks(FILE *f, unsigned networks)
{
	if (!networks)
		return;
	PUT(", networks: [");
	for (unsigned i = 0; i < INITIATORS; i++)
		if (networks >> i & 1)
			PUT("10.0.%u.0/24, ", i);
	PUT("]");
}

static void put_auth(FILE *f, struct credentials c)
{
	if (c.user)
		PUT(", auth: {user: " USER_FORMAT ", secret: " SECRET_FORMAT "}", c.user, c.secret);
}

static void put_entries(FILE *f, const struct model *m)
{
	const char *key = "hosts:\n";

	for (unsigned i = 0; i < ENTRIES; i++) {
		const struct model_entry *e = &m->entries[i];

		if (!e->present)
			continue;
		PUT("%s- {name: h%u", key, i);
		key = "";
		if (e->pattern)
			put_pattern(f, e->pattern);
		else
			PUT(", initiators: [\"" IQN "n%u\"]", i);
		if (e->group != NONE)
			PUT(", group: g%d", e->group);
		put_auth(f, e->auth);
		PUT("}\n");
	}
}

static void put_grant(FILE *f, const struct model *m, unsigned i)
{
	const struct model_grant *g = &m->grants[i];

	PUT("\n    {name: %c%u, readonly: %s", i < ENTRIES ? 'h' : 'g',
	    i < ENTRIES ? i : i - ENTRIES, on_off(g->readonly));
	if (g->mapped) {
		PUT(", luns: [");
		for (unsigned d = 0; d < DISKS; d++)
			if (g->numbers[d] != NONE)
				PUT("{name: lun%u, lun: %d%s}, ", m->luns[d].name, g->numbers[d],
				    g->readonly_disks >> d & 1 ? ", readonly: on" : "");
		PUT("]");
	}
	PUT("},");
}

/* Images, because a LUN in memory can be closed only by force. */
static void put_lun(FILE *f, const struct model *m, unsigned d)
{
	const struct model_lun *l = &m->luns[d];

	PUT("\n    {lun: %d, name: lun%u, backend: rbd, pool: p, image: d%u, serial: d%u, "
	    "online: %s, readonly: %s, write_cache: %s",
	    l->number, l->name, d, d, on_off(!l->offline), on_off(l->readonly),
	    on_off(l->write_cache));
	if (m->uuids)
		PUT(", uuid: 00000000-0000-4000-8000-%012u", d);
	PUT("},");
}

const char *model_text(const struct model *m)
{
	static char text[4096];
	FILE *f = fmemopen(text, sizeof(text), "w");

	assert(f);
	PUT("state_dir: /sim\nreactors: %u\nportals:\n- {name: a, listen: \"127.0.0.1:3260\"",
	    world.reactors);
	put_networks(f, m->portal_networks);
	PUT("}\n");
	put_entries(f, m);
	PUT("targets:\n- {name: \"" IQN "sim\"");
	if (m->initiators)
		put_pattern(f, m->initiators);
	put_networks(f, m->target_networks);
	put_auth(f, m->auth);
	if (has_grants(m)) {
		PUT(",\n  hosts: [");
		for (unsigned i = 0; i < GRANTS; i++)
			if (m->grants[i].present)
				put_grant(f, m, i);
		PUT("]");
	}
	PUT(",\n  luns: [");
	for (unsigned d = 0; d < DISKS; d++)
		if (m->luns[d].number != NONE)
			put_lun(f, m, d);
	PUT("]}\n");
	if (fclose(f))
		fail("the configuration is too long");
	return text;
}
