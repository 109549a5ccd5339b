/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hosts' sessions as gateways see them (net/conn.c, cluster/host_reports.c, lun_hosts.c), and
 * the worlds that check the moves for hosts. Each host has both LUNs and one path to each gateway.
 * These paths carry no commands, like those of Linux with scsi_dh_alua.
 */
#include <string.h>

#include "target/serve/cluster/protocol/host_reach.h"
#include "target/serve/cluster/protocol/lun_demand.h"
#include "tests/gwsim/sim.h"

enum {
	NOP_INTERVAL_S = 15,
	CLOSED = 30 * SEC,   /* a session without a sign of life ends */
	STRANDED = 25 * SEC, /* a host that has no session at the owner */
	FOLLOWED = 9 * SEC,  /* from a cut until the next owner serves; Linux itself needs 10 s */
	PROMPT = 5 * SEC,
	MOVES_MAX = 2, /* for a host that was locked out from the start, and for one that is cut */
};

#define NEVER UINT64_MAX

/* Its session as the gateway sees it. Other gateways learn of each change `late` later. */
struct path {
	uint64_t opens, falls_silent, answers, closes;
	uint64_t late;
};

static struct {
	struct path paths[HOSTS][GATEWAYS];
	bool reserved;
	uint32_t admitted[HOSTS]; /* bit n: the reservation admits its session at servers[n] */
	bool reports_random;	  /* each gateway gets other ones in each round */
	struct host_watch watches[GATEWAYS_MAX][HOSTS];
	uint64_t locked_out_at[GATEWAYS_MAX];
} net;

void reports_reset(void)
{
	memset(&net, 0, sizeof(net));
}

/* ---- a gateway ------------------------------------------------------------------------------- */

static struct host_answers sessions_seen_by(const struct server *s, unsigned host)
{
	struct host_answers seen = { .lag_ms = host_lag_ms(host_ping_s(NOP_INTERVAL_S), 0) };

	if (net.reports_random) {
		seen.open = seen.answering = (uint32_t)rnd_below(1U << nservers);
		return seen;
	}
	for (unsigned n = 0; n < nservers && n < GATEWAYS; n++) {
		const struct path *p = &net.paths[host][n];
		const uint64_t at = n == s->n ? now : now - p->late;

		if (at < p->opens || at >= p->closes)
			continue;
		seen.open |= 1U << n;
		if (at >= p->falls_silent && at < p->answers && bug != BUG_SILENCE_IGNORED)
			seen.silent |= 1U << n;
		else
			seen.answering |= 1U << n;
	}
	if (bug == BUG_SILENCE_TRUSTED)
		seen.lag_ms = 0;
	return seen;
}

static uint32_t former_owners(const struct server *s)
{
	uint32_t owners = 0;

	for (unsigned n = 0; n < nservers && bug != BUG_FORMER_OWNER_FORGOTTEN; n++)
		if (group_was_owned_by(&s->rules, &s->shares[0].member, servers[n].name))
			owners |= 1U << n;
	return owners;
}

void hosts_count(struct server *s)
{
	struct group_demand group = { 0 };
	struct lun_demand demand = {
		.group = &group,
		.self = 1U << s->n,
		.former_owners = former_owners(s),
		.reserved = net.reserved && bug != BUG_RESERVATION_IGNORED,
		.locked_out_at = net.locked_out_at[s->n] ?: s->rules.clock + LOCKED_OUT_MS,
	};
	uint64_t stranded_at[HOSTS] = { 0 };

	for (unsigned i = 0; i < nservers; i++)
		group.all.at[i].id = servers[i].self.id;
	group.writers = group.visitors = group.all;
	for (unsigned h = 0; h < HOSTS && bug != BUG_HOSTS_IGNORED; h++) {
		const struct host_answers seen = sessions_seen_by(s, h);
		struct host_watch *watch = &net.watches[s->n][h];

		stranded_at[h] =
			host_watch_step(watch, &seen, demand.self, NOP_INTERVAL_S, s->rules.clock);
		group.has_absent_host |= watch->state == HOST_ABSENT;
	}
	for (unsigned h = 0; h < HOSTS && bug != BUG_HOSTS_IGNORED; h++) {
		const struct host_answers seen = sessions_seen_by(s, h);
		const uint32_t admitted = net.admitted[h] & seen.open;
		const struct lun_host host = { .name = h,
					       .reach = host_reach(&seen, demand.self),
					       .stranded_at = stranded_at[h],
					       .is_visitor =
						       net.watches[s->n][h].state == HOST_VISITOR,
					       .rights = { net.admitted[h], admitted, admitted } };

		if (seen.open)
			lun_demand_add(&demand, &host, s->self.id);
	}
	s->hosts = group_demand_counts(&group);
	s->permitted = move_rights_permit(&demand.rights);
	if (!demand.has_locked_out_host || s->shares[0].is != SEAT_MINE)
		net.locked_out_at[s->n] = 0;
	else if (bug != BUG_LOCKED_OUT_IGNORED)
		net.locked_out_at[s->n] = demand.locked_out_at;
}

/* ---- the network ----------------------------------------------------------------------------- */

/* A new session, after an earlier one that may still be silent. */
static void path_login(unsigned host, const struct server *s, uint64_t at)
{
	struct path *p = &net.paths[host][s->n];

	if (at < p->closes)
		p->answers = at;
	else
		*p = (struct path){ .opens = at, .late = rnd_between(200 * MS, SEC) };
	p->closes = NEVER;
}

static void path_cut(unsigned host, const struct server *s)
{
	struct path *p = &net.paths[host][s->n];

	p->falls_silent = now + rnd_between(900 * MS, 3 * SEC);
	p->answers = NEVER;
	p->closes = p->closes == NEVER ? now + CLOSED : p->closes;
}

static void path_logout(unsigned host, const struct server *s)
{
	net.paths[host][s->n].closes = now;
}

static bool path_works(unsigned host, const struct server *s)
{
	return net.paths[host][s->n].closes == NEVER;
}

static bool can_write(unsigned host, const struct server *s)
{
	return path_works(host, s) && (!net.reserved || net.admitted[host] >> s->n & 1);
}

static void login_everywhere(unsigned hosts)
{
	for (unsigned h = 0; h < hosts; h++) {
		net.admitted[h] = UINT32_MAX;
		for (unsigned n = 0; n < nservers; n++)
			path_login(h, &servers[n], now);
	}
	run_for(2 * SEC, 0, "because of logins");
}

/* ---- worlds ---------------------------------------------------------------------------------- */

/* Only one other gateway, or none, has all hosts of the owner. */
static void reached_world(void)
{
	struct server *from = server_of(0), *to = other_than(from);

	for (unsigned h = 0; h < HOSTS; h++)
		for (const struct server *s = servers; s < servers + nservers; s++)
			if (s == from || (h && (s == to || rnd_chance(500))))
				path_login(h, s, now);
	run_for(2 * SEC, 0, "because of sessions");
	from->self.away = rnd_chance(500);
	run_for(PROMPT, 0, "although a host reaches only their owner");
	path_login(0, to, now - SEC);
	if (!from->self.away)
		server_kill(from);
	run_for(PROMPT, LUNS, "when their owner went");
	if (server_of(0) != to || (grouped && server_of(1) != to))
		broken("a LUN is not at the gateway that all hosts reach");
}

/* Some or all hosts lose the owner, and have their keys on all paths. */
static void cut_world(void)
{
	const struct server *from = server_of(0);
	const unsigned cut = (unsigned)rnd_between(1, HOSTS);

	login_everywhere(HOSTS);
	for (unsigned h = 0; h < cut; h++)
		path_cut(h, from);
	run_for(FOLLOWED, LUNS, "after hosts had lost their owner");
	if (!server_of(0) || server_of(0) == from || server_of(1) != server_of(0))
		broken("the LUNs have not followed their hosts within 9 s");
	run_for(CLOSED + STRANDED + PROMPT, 0, "after they had followed their hosts");
}

/* Any paths and keys are missing, and then some hosts lose the owner. */
static void rights_world(void)
{
	const struct server *from = server_of(0), *to;

	login_everywhere(HOSTS);
	for (unsigned h = 0; h < HOSTS; h++)
		for (const struct server *s = servers; s < servers + nservers; s++) {
			net.admitted[h] &= ~((uint32_t)rnd_chance(s == from ? 100 : 400) << s->n);
			if (s != from && rnd_chance(100))
				path_logout(h, s);
		}
	run_for(2 * SEC, 0, "although all hosts reach their owner");
	for (unsigned h = 0; h < HOSTS; h++)
		for (const struct server *s = servers; s < servers + nservers; s++)
			if (rnd_chance(s == from ? 400 : 70))
				path_cut(h, s);
	run_for(CLOSED + STRANDED, MOVES_MAX * LUNS, "after hosts had lost paths");
	to = server_of(0);
	for (unsigned h = 0; h < HOSTS; h++)
		if (can_write(h, from) && !can_write(h, to))
			broken("host %u could write before a move, and cannot after it", h);
}

/* Hosts crash, or the whole network fails. They log in again at one gateway after the other. */
static void outage_world(void)
{
	const unsigned down = (unsigned)rnd_between(1, HOSTS);

	login_everywhere(HOSTS);
	for (unsigned h = 0; h < down; h++)
		for (unsigned n = 0; n < nservers; n++)
			path_cut(h, &servers[n]);
	run_for(rnd_between(PROMPT, 2 * CLOSED), 0, "because hosts had crashed");
	for (unsigned h = 0; h < down; h++)
		for (unsigned n = 0; n < nservers; n++)
			path_login(h, &servers[n], now + rnd_below(20 * SEC));
	run_for(2 * STRANDED, 0, "because hosts had returned");
}

/* Hosts shut down, and log out at one gateway after the other. */
static void shutdown_world(void)
{
	login_everywhere(HOSTS);
	for (unsigned h = 0; h < HOSTS; h++)
		for (unsigned n = 0; n < nservers; n++)
			net.paths[h][n].closes = now + rnd_below(20 * SEC);
	run_for(2 * STRANDED, 0, "because hosts had shut down");
}

/* The paths to the owner stall for 2 s. TCP resends a ping after 3 s, and timers take one more. */
static void stall_world(void)
{
	login_everywhere(HOSTS);
	for (unsigned h = 0; h < HOSTS; h++) {
		struct path *p = &net.paths[h][server_of(0)->n];

		p->falls_silent = now + SEC + rnd_below(SEC);
		p->answers = p->falls_silent + 3 * SEC;
	}
	run_for(2 * STRANDED, 0, "because of a stall");
}

/* The last host logs in only at another gateway, and may fall silent there. */
static void visitor_world(void)
{
	const struct server *visited = other_than(server_of(0));

	login_everywhere(HOSTS - 1);
	path_login(HOSTS - 1, visited, now);
	run_for(2 * STRANDED, 0, "because of a visitor");
	path_cut(HOSTS - 1, visited);
	run_for(2 * STRANDED, 0, "because a visitor had left");
}

/* No host is at the owner, and none has been. */
static void unreached_world(void)
{
	const struct server *visited = other_than(server_of(0));

	net.admitted[0] = UINT32_MAX;
	path_login(0, visited, now);
	run_for(STRANDED - SEC, 0, "before a host had had time to log in everywhere");
	run_for(2 * PROMPT, LUNS, "for their only host");
	if (server_of(0) != visited)
		broken("the LUNs have stayed where no host reaches them");
}

/* An idle host keeps losing whichever gateway is the owner. Then the owner loses all its links. */
static void flapping_world(void)
{
	const struct server *from;

	login_everywhere(HOSTS);
	for (uint64_t flaps = rnd_between(2, 6); flaps; flaps--) {
		from = server_of(0);
		path_cut(0, from);
		run_for(FOLLOWED + PROMPT, LUNS, "for one loss of a path");
		path_login(0, from, now);
		run_for(PROMPT, 0, "after a path had returned");
	}
	from = server_of(0);
	for (unsigned h = rnd_chance(500); h < HOSTS; h++)
		path_cut(h, from);
	run_for(FOLLOWED, LUNS, "after hosts had lost their owner");
	if (!server_of(0) || server_of(0) == from)
		broken("a back-off has kept working hosts from their LUNs");
}

/* The first host has its key, or its only path, at an owner that loses its links for a while. */
static void return_world(void)
{
	const struct server *from = server_of(0);
	const bool by_key = net.reserved && rnd_chance(600);

	login_everywhere(HOSTS);
	net.admitted[0] = by_key ? 1U << from->n : UINT32_MAX;
	for (const struct server *s = servers; !by_key && s < servers + nservers; s++)
		if (s != from)
			net.paths[0][s->n] = (struct path){ 0 };
	for (unsigned h = 0; h < HOSTS; h++)
		path_cut(h, from);
	run_for(CLOSED + STRANDED, LUNS, "after hosts had lost their owner");
	for (unsigned h = 0; h < HOSTS; h++)
		path_login(h, from, now);
	run_for(2 * STRANDED, LUNS, "after the links had returned");
	if (server_of(0) != from)
		broken("the LUNs have not returned to the first host");
}

/* Sets of gateways, by host. */
struct cabling {
	uint32_t cables[HOSTS], writes[HOSTS];
};

static void set_path(const struct cabling *c, unsigned host, const struct server *s, bool works)
{
	if (!(c->cables[host] >> s->n & 1) || works == path_works(host, s))
		return;
	if (works)
		path_login(host, s, now);
	else
		path_cut(host, s);
}

/* Each host is a member with all its keys, has a key only at the owner, or is a visitor. */
static struct cabling connect_random_hosts(const struct server *owner)
{
	const uint32_t all = (1U << nservers) - 1, own = 1U << owner->n;
	struct cabling c;

	for (unsigned h = 0; h < HOSTS; h++) {
		const bool visits = h && rnd_chance(300);

		c.cables[h] = rnd_chance(800) ? all : own | (uint32_t)rnd_below(all);
		net.admitted[h] = rnd_chance(400) ? own : UINT32_MAX;
		if (visits) {
			c.cables[h] = rnd_chance(500) ? 1U << other_than(owner)->n : all;
			net.admitted[h] = 0;
		}
		c.writes[h] = c.cables[h] & (net.reserved ? net.admitted[h] : all);
		for (unsigned n = 0; n < nservers; n++)
			set_path(&c, h, &servers[n], true);
	}
	return c;
}

/* A cable flaps, a host stalls, or a gateway loses its links. Faults may overlap. */
static void run_random_fault(const struct cabling *c)
{
	const unsigned host = rnd_chance(500) ? HOSTS : (unsigned)rnd_below(HOSTS);
	const struct server *at = rnd_chance(250) ? NULL : &servers[rnd_below(nservers)];

	at = at && rnd_chance(600) ? server_of(0) : at;
	for (unsigned works = 0; works < 1U + rnd_chance(800); works++) {
		for (unsigned h = 0; h < HOSTS; h++)
			for (const struct server *s = servers; s < servers + nservers; s++)
				if ((host == HOSTS || h == host) && (!at || s == at))
					set_path(c, h, s, works);
		run_until(now + rnd_between(2 * SEC, rnd_chance(500) ? 15 * SEC : 50 * SEC));
	}
}

static void recovery_world(void)
{
	const struct server *from = server_of(0), *to;
	const struct cabling c = connect_random_hosts(from);
	bool has_new_writer = false;

	run_for(STRANDED + PROMPT, 0, "without a fault");
	for (uint64_t faults = rnd_between(1, 4); faults; faults--)
		run_random_fault(&c);
	for (unsigned h = 0; h < HOSTS; h++)
		for (unsigned n = 0; n < nservers; n++)
			set_path(&c, h, &servers[n], true);
	run_until(now + 2 * STRANDED);
	to = server_of(0);
	if (!to)
		broken("the LUNs have no owner after the faults");
	/* No move takes a LUN from a host that can write, even if that is only a visitor. */
	for (unsigned h = 0; to && h < HOSTS; h++)
		has_new_writer |= can_write(h, to) && !(c.writes[h] >> from->n & 1);
	for (unsigned h = 0; to && h < HOSTS && !has_new_writer; h++)
		if (c.writes[h] >> from->n & 1 && !can_write(h, to))
			broken("host %u could write before the faults, and cannot after them", h);
}

void sessions_world(void)
{
	static void (*const of_group[])(void) = { cut_world,	  rights_world,	   rights_world,
						  outage_world,	  shutdown_world,  stall_world,
						  visitor_world,  unreached_world, flapping_world,
						  recovery_world, recovery_world,  recovery_world,
						  return_world };
	const bool faults = rnd_chance(300);

	group_world_begin(faults);
	grouped = rnd_chance(faults ? 500 : 850);
	net.reserved = rnd_chance(700);
	net.reports_random = faults;
	if (faults) {
		faults_run();
		return;
	}
	rados_quick();
	run_until(7 * SEC);
	if (grouped && rnd_chance(850)) {
		of_group[rnd_below(sizeof(of_group) / sizeof(of_group[0]))]();
		return;
	}
	net.reports_random = true;
	run_for(2 * PROMPT, 0, "because of sessions");
	reports_reset();
	reached_world();
}
