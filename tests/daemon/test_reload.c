/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random reloads, chosen by a seed, while hosts read and write. Each write is repeated until it is
 * answered GOOD, as a host does, and each read checks its blocks. At the end hosts and
 * administrators see the same as after a fresh start with the last file.
 *
 *	WIRE_RELOADS=N (default 200; fewer in sanitizer builds), WIRE_SEED=N
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"
#include "tests/figure.h"

enum {
	HOSTS = 4, /* two initiators with two sessions each */
	DISKS = 3, /* LUNs with data, which are always there */
	HUNG = 1,
	RESERVED = 2, /* the one with a reservation */
	OTHERS = 6,   /* LUNs that come and go */
	DEPTH = 2,    /* commands of a host for one disk at once */
	REGION = 128, /* blocks of one host on one disk */
	LONGEST = 32,
	AGAIN_MS = 5,
	CHANGES = 3, /* of one reload, at most */
	KEY = 0x1000,
	TYPE_WERO = 5,
	GROWN_KB = 8 << 10, /* in half of the reloads */
};

static uint64_t state;

static uint32_t roll(uint32_t n)
{
	state ^= state << 13, state ^= state >> 7, state ^= state << 17;
	return (uint32_t)(state >> 11) % n;
}

/* ---- configurations -------------------------------------------------------------------------- */

struct lun {
	bool there, online, cached, standard;
	unsigned number;
};

struct setup {
	struct lun disk[DISKS], other[OTHERS];
	bool second_target, second_portal, warn, alias;
	bool hangs; /* writes to disk1 hang while there is a file "hang" */
	unsigned secret, nhosts, commands, interval;
};

static void lun_write(FILE *f, const char *name, const char *store, const struct lun *l)
{
	if (l->there)
		fprintf(f,
			"      - {lun: %u, name: %s, %s, write_cache: %s, pr_retain: %s, "
			"online: %s}\n",
			l->number, name, store, l->cached ? "on" : "off",
			l->standard ? "standard" : "always", l->online ? "on" : "off");
}

static void luns_write(FILE *f, const struct setup *s)
{
	static const char *const filters[DISKS] = { "", ", filters: \"delay:min_us=1,max_us=300\"",
						    "" };
	char store[2 * WIRE_PATH + 100], name[32];

	for (unsigned i = 0; i < DISKS; i++) {
		snprintf(name, sizeof(name), "disk%u", i);
		if (i == HUNG && s->hangs)
			snprintf(store, sizeof(store),
				 "path: %s/disk%u.img, size: 1M, filters: "
				 "\"fault:op=write,while=%s/hang,hang\"",
				 wire_daemon.dir, i, wire_daemon.dir);
		else
			snprintf(store, sizeof(store), "path: %s/disk%u.img, size: 1M%s",
				 wire_daemon.dir, i, filters[i]);
		lun_write(f, name, store, &s->disk[i]);
	}
	for (unsigned i = 0; i < OTHERS; i++) {
		/* The directory of the last one does not exist: it is tried again and again. */
		snprintf(name, sizeof(name), "other%u", i);
		if (i == OTHERS - 1)
			snprintf(store, sizeof(store), "path: %s/none/%u.img, size: 1M",
				 wire_daemon.dir, i);
		else if (i % 2)
			snprintf(store, sizeof(store), "path: %s/other%u.img, size: 1M",
				 wire_daemon.dir, i);
		else
			snprintf(store, sizeof(store), "backend: memory, size: 1M");
		lun_write(f, name, store, &s->other[i]);
	}
}

static void setup_write(const struct setup *s, const char *wrong)
{
	const char *driver = getenv("WIRE_DRIVER");
	FILE *f = fopen(wire_daemon.config, "w");

	if (!f)
		abort();
	fprintf(f, "state_dir: %s/state\ncontrol: %s/control.sock\ndriver: %s\nreactors: 2\n",
		wire_daemon.dir, wire_daemon.dir, driver ? driver : "auto");
	fprintf(f,
		"log_level: %s\nlimits: {commands: %u, nop_interval: %u, "
		"nop_timeout: 3600, login_timeout: 3600}\n",
		s->warn ? "warn" : "info", s->commands, s->interval);
	fprintf(f, "portals:\n  - {name: a, listen: \"127.0.0.1:%u\", group: 1}\n",
		wire_daemon.port);
	if (s->second_portal)
		fprintf(f, "  - {name: b, listen: \"127.0.0.1:%u\", group: 2}\n",
			wire_daemon.port2);
	fprintf(f, "hosts:\n");
	for (unsigned i = 0; i <= s->nhosts; i++)
		fprintf(f,
			"  - {name: h%u, group: all, initiators: "
			"[\"iqn.2026-11.com.example:h%u\"], "
			"auth: {user: h%u, secret: \"a secret that is %u\"}}\n",
			i, i, i, s->secret);
	fprintf(f, "targets:\n");
	if (s->second_target)
		fprintf(f, "  - name: " WIRE_TARGET2 "\n    hosts: [all]\n    luns:\n"
			   "      - {lun: 0, name: second, backend: memory, size: 1M}\n");
	fprintf(f, "  - name: " WIRE_TARGET "\n    initiators: [\"*\"]\n%s    luns:\n",
		s->alias ? "    alias: an alias\n" : "");
	luns_write(f, s);
	fputs(wrong, f);
	fclose(f);
	chmod(wire_daemon.config, 0600);
}

static void change_disk(struct setup *s)
{
	struct lun *l = &s->disk[roll(DISKS)];

	switch (roll(4)) {
	case 0:
		l->cached = !l->cached;
		break;
	case 1:
		l->standard = !l->standard;
		break;
	default:
		l->online = !l->online;
	}
}

static void change_other(struct setup *s)
{
	struct lun *l = &s->other[roll(OTHERS)];

	switch (roll(4)) {
	case 0:
		l->cached = !l->cached;
		break;
	case 1:
		l->number += l->number < 20 ? 10 : -10u;
		break;
	case 2:
		l->online = !l->online;
		break;
	default:
		l->there = !l->there;
	}
}

static void change_targets(struct setup *s)
{
	s->second_target = !s->second_target;
}

static void change_portals(struct setup *s)
{
	s->second_portal = !s->second_portal;
}

static void change_hosts(struct setup *s)
{
	if (roll(2))
		s->secret = roll(10);
	else
		s->nhosts = roll(5);
}

static void change_settings(struct setup *s)
{
	s->warn = roll(2);
	s->alias = roll(2);
	s->commands = 32 + roll(100);
	s->interval = 5 + roll(10);
}

static void (*const changes[])(struct setup *s) = { change_disk,    change_disk,  change_other,
						    change_other,   change_other, change_targets,
						    change_portals, change_hosts, change_settings };

/* ---- hosts ----------------------------------------------------------------------------------- */

struct op {
	bool used, write;
	unsigned lun, at, n;
	uint32_t stamp;
	uint64_t again; /* wire_now() of the next try; 0: it is under way */
	bool offline;	/* its disk was when this try began, or became so */
	struct io io;
	uint8_t buf[LONGEST * BLOCK];
};

struct host {
	struct wire *w;
	unsigned i;
	uint32_t block[DISKS][REGION]; /* the stamp of each block */
	bool busy[DISKS][REGION];
	struct op op[DISKS][DEPTH];
	struct io look; /* of any LUN */
	bool looks;
};
static struct host hosts[HOSTS];
static uint32_t stamps;
static uint64_t ops, repeated, attentions;
/* A disk that is offline before or after the reload that is under way. */
static bool offline[DISKS];

static const char *name_of(unsigned i)
{
	return i / 2 ? "iqn.2026-11.com.example:second" : "iqn.2026-11.com.example:first";
}

static uint32_t lba_of(const struct host *h, unsigned at)
{
	return h->i * REGION + at;
}

static void set_busy(struct host *h, const struct op *o, bool busy)
{
	memset(&h->busy[o->lun][o->at], busy, o->n);
}

/* What a host may be told, and then repeats the command. */
static bool may_repeat(const struct op *o)
{
	const struct io *io = &o->io;
	const uint16_t asc = io_asc(io);

	if (io->status == ST_BUSY || io->status == ST_FULL)
		return true;
	if (io->status != ST_CHECK)
		return false;
	if (io_key(io) == KEY_ATTENTION) {
		attentions++;
		return asc >> 8 != 0x29; /* nobody has switched anything off */
	}
	return io_key(io) == 2 &&
	       (asc == 0x0401 || (asc == 0x0403 && (o->offline || offline[o->lun])));
}

static void op_send(struct host *h, struct op *o)
{
	if ((int32_t)(h->w->maxcmdsn - h->w->cmdsn) < 0) {
		o->again = wire_now();
		return;
	}
	o->again = 0;
	o->offline = offline[o->lun];
	if (o->write)
		io_write(&o->io, (uint16_t)o->lun, lba_of(h, o->at), (uint16_t)o->n, o->buf);
	else
		io_read(&o->io, (uint16_t)o->lun, lba_of(h, o->at), (uint16_t)o->n, o->buf);
	CU_ASSERT(io_start(h->w, &o->io));
}

static void op_begin(struct host *h, struct op *o, unsigned lun)
{
	o->lun = lun;
	o->n = 1 + roll(LONGEST);
	o->at = roll(REGION - o->n + 1);
	o->write = roll(2);
	if (memchr(&h->busy[lun][o->at], true, o->n))
		return;
	if (o->write) {
		o->stamp = ++stamps;
		fill_blocks(o->buf, lba_of(h, o->at), o->n, o->stamp);
	}
	set_busy(h, o, true);
	o->used = true;
	op_send(h, o);
}

static void op_check(struct host *h, const struct op *o)
{
	for (unsigned k = 0; k < o->n; k++) {
		uint32_t *stamp = &h->block[o->lun][o->at + k];

		if (o->write)
			*stamp = o->stamp;
		else if (*stamp &&
			 !same_blocks(o->buf + k * BLOCK, lba_of(h, o->at + k), 1, *stamp))
			CU_FAIL("a block has lost what was written");
	}
}

static void op_ended(struct host *h, struct op *o)
{
	ops++;
	if (o->io.status == ST_GOOD) {
		op_check(h, o);
		set_busy(h, o, false);
		o->used = false;
		return;
	}
	repeated++;
	if (!may_repeat(o)) {
		printf("    FAIL: host %u disk %u: status %02x, sense %x/%04x\n", h->i, o->lun,
		       o->io.status, io_key(&o->io), io_asc(&o->io));
		CU_FAIL("an I/O error");
	}
	o->again = wire_now() + AGAIN_MS;
}

/* Asks any LUN, also one that is not there. */
static void look(struct host *h)
{
	if (h->looks && !h->look.done)
		return;
	if (h->looks && h->look.status == ST_CHECK && io_key(&h->look) == KEY_ATTENTION)
		CU_ASSERT(io_asc(&h->look) >> 8 != 0x29 || h->look.lun >= DISKS);
	h->looks = !roll(8) && (int32_t)(h->w->maxcmdsn - h->w->cmdsn) >= 0;
	if (!h->looks)
		return;
	io_tur(&h->look, (uint16_t)roll(30));
	CU_ASSERT(io_start(h->w, &h->look));
}

static void host_play(struct host *h, bool more)
{
	for (unsigned i = 0; i < DISKS * DEPTH; i++) {
		struct op *o = &h->op[i / DEPTH][i % DEPTH];

		if (o->used && o->again && wire_now() >= o->again)
			op_send(h, o);
		else if (o->used && !o->again && o->io.done)
			op_ended(h, o);
		else if (!o->used && more)
			op_begin(h, o, i / DEPTH);
	}
	if (more || h->looks)
		look(h);
}

static void play(bool more)
{
	struct wire *w[HOSTS];
	struct pdu p = { 0 };
	int i, r;

	for (unsigned k = 0; k < HOSTS; k++) {
		host_play(&hosts[k], more);
		w[k] = hosts[k].w;
	}
	while ((i = wire_poll(w, HOSTS, 1)) >= 0) {
		r = wire_pump(w[i], &p, WIRE_MS * wire_slow());
		if (r != 2)
			printf("    host %d: %s %02x\n", i, r < 0 ? "the connection ended" : "PDU",
			       p.h.opcode);
		CU_ASSERT_EQUAL_FATAL(r, 2);
		w[i] = NULL;
	}
}

static bool playing(void)
{
	for (unsigned i = 0; i < HOSTS; i++) {
		for (unsigned k = 0; k < DISKS * DEPTH; k++)
			if (hosts[i].op[k / DEPTH][k % DEPTH].used)
				return true;
		if (hosts[i].looks)
			return true;
	}
	return false;
}

/* Repeats a command until the LUN is there and has told all its news. */
static void settled(struct wire *w, struct io *io)
{
	const struct io first = *io;

	for (;;) {
		*io = first;
		CU_ASSERT_FATAL(io_run(w, io));
		if (io->status != ST_BUSY &&
		    (io->status != ST_CHECK ||
		     (io_key(io) != KEY_ATTENTION && io_asc(io) != 0x0401)))
			return;
		wire_sleep(2);
	}
}

/* PERSISTENT RESERVE OUT with a basic parameter list. */
static void pr_out(struct wire *w, uint8_t action, uint64_t key, uint64_t action_key)
{
	uint8_t param[24] = { 0 };
	struct io io = { .lun = RESERVED,
			 .attr = ATTR_SIMPLE,
			 .wr = true,
			 .buf = param,
			 .edtl = sizeof(param),
			 .cdb = { 0x5f, action, TYPE_WERO, [8] = sizeof(param) } };

	put_be64(param, key);
	put_be64(param + 8, action_key);
	settled(w, &io);
	CU_ASSERT_EQUAL(io.status, ST_GOOD);
}

static void hosts_open(void)
{
	for (unsigned i = 0; i < HOSTS; i++)
		hosts[i].w = wire_open(
			&(struct login_opts){ .initiator = name_of(i), .isid = (uint8_t)(i + 1) },
			0);
}

static void hosts_begin(void)
{
	struct io io;

	memset(hosts, 0, sizeof(hosts));
	hosts_open();
	for (unsigned i = 0; i < HOSTS; i++) {
		hosts[i].i = i;
		for (unsigned lun = 0; lun < DISKS; lun++) {
			io_tur(&io, (uint16_t)lun);
			settled(hosts[i].w, &io);
		}
		pr_out(hosts[i].w, 0, 0, KEY + i); /* REGISTER */
	}
	pr_out(hosts[0].w, 1, KEY, 0); /* RESERVE */
}

/* ---- what is seen ---------------------------------------------------------------------------- */

/* Adds the answer to a command that reads. */
static void see(json_t *to, struct wire *w, unsigned lun, const char *what, const uint8_t cdb[16])
{
	static uint8_t data[4096];
	struct io io = { .lun = (uint16_t)lun, .attr = ATTR_SIMPLE, .rd = true, .buf = data };
	char text[2 * sizeof(data) + 16];
	int at;

	memcpy(io.cdb, cdb, sizeof(io.cdb));
	io.edtl = sizeof(data);
	settled(w, &io);
	at = snprintf(text, sizeof(text), "%02x %x/%04x ", io.status, io_key(&io), io_asc(&io));
	for (unsigned i = 0; i < io.got && io.status == ST_GOOD; i++)
		at += snprintf(text + at, sizeof(text) - (size_t)at, "%02x", data[i]);
	json_object_set_new(to, what, json_string(text));
}

static json_t *seen_by(struct wire *w)
{
	static const struct {
		const char *what;
		uint8_t cdb[16];
	} looks[] = {
		{ "REPORT LUNS", { 0xa0, [8] = 0x10 } },
		{ "TEST UNIT READY", { 0 } },
		{ "INQUIRY", { 0x12, [3] = 0x10 } },
		{ "INQUIRY 83h", { 0x12, 1, 0x83, 0x10 } },
		{ "READ CAPACITY", { 0x9e, 0x10, [12] = 0x10 } },
		{ "READ RESERVATION", { 0x5e, 1, [7] = 0x10 } },
		{ "READ FULL STATUS", { 0x5e, 3, [7] = 0x10 } },
		{ "MODE SENSE", { 0x1a, [2] = 0x08, [4] = 0xff } },
	};
	json_t *all = json_array();

	for (unsigned lun = 0; lun < 30; lun++) {
		json_t *o = json_object();

		for (unsigned i = 0; i < sizeof(looks) / sizeof(looks[0]); i++)
			see(o, w, lun, looks[i].what, looks[i].cdb);
		/* An offline LUN tells its size only to a device that is not new. */
		if (strstr(json_string_value(json_object_get(o, "TEST UNIT READY")), " 2/0403 "))
			json_object_del(o, "READ CAPACITY");
		json_array_append_new(all, o);
	}
	return all;
}

/* Removes what belongs to one run of the daemon, or changes while it runs. */
static void lasting(json_t *o)
{
	static const char *const passing[] = {
		"home",	       "sessions",    "tasks",	  "oldest_us", "recent",    "space",
		"changes",     "counters",    "pid",	  "uptime_s",  "half_open", "logins",
		"log_dropped", "connections", "reactors", "used",      "load",
	};
	json_t *v;
	const char *key;
	size_t i;

	for (i = 0; i < sizeof(passing) / sizeof(passing[0]); i++)
		json_object_del(o, passing[i]);
	json_array_foreach(json_object_get(o, "stores"), i, v)
		json_object_del(v, "free");
	json_array_foreach(json_object_get(o, "problems"), i, v)
		json_object_del(v, "since");
	/* This mode belongs to the sessions that have written. */
	json_array_foreach(json_object_get(o, "slow_modes"), i, v)
		if (!strcmp(json_string_value(json_object_get(v, "kind")), "write_through"))
			json_array_remove(json_object_get(o, "slow_modes"), i);
	json_object_foreach(o, key, v)
		lasting(v);
	json_array_foreach(o, i, v)
		lasting(v);
}

/* The copy of the configuration follows in the background, and each one has a new generation. */
static json_t *status_with_current_copy(void)
{
	for (unsigned ms = 0;; ms += 20) {
		json_t *status = ask("{\"cmd\":\"status\"}");
		json_t *copy = json_object_get(json_object_get(status, "result"), "config_copy");

		json_object_del(copy, "generation");
		if (json_is_true(json_object_get(copy, "current")))
			return status;
		json_decref(status);
		CU_ASSERT_FATAL(ms < 120000);
		usleep(20000);
	}
}

static json_t *seen(void)
{
	json_t *all = json_object();

	json_object_set_new(all, "first", seen_by(hosts[0].w));
	json_object_set_new(all, "second", seen_by(hosts[HOSTS - 1].w));
	json_object_set_new(all, "luns", ask("{\"cmd\":\"lun list\"}"));
	json_object_set_new(all, "status", status_with_current_copy());
	lasting(all);
	return all;
}

/* Prints where two values differ. */
static void differ(const char *where, const json_t *a, const json_t *b)
{
	char path[400];
	const char *key;
	json_t *v;
	size_t i;

	if (json_equal(a, b))
		return;
	if (json_is_object(a) && json_is_object(b)) {
		json_object_foreach((json_t *)(uintptr_t)a, key, v) {
			snprintf(path, sizeof(path), "%.300s.%.80s", where, key);
			differ(path, v, json_object_get(b, key));
		}
	} else if (json_is_array(a) && json_array_size(a) == json_array_size(b)) {
		json_array_foreach(a, i, v) {
			snprintf(path, sizeof(path), "%.300s[%zu]", where, i);
			differ(path, v, json_array_get(b, i));
		}
	} else {
		char *x = json_dumps(a, JSON_ENCODE_ANY), *y = json_dumps(b, JSON_ENCODE_ANY);

		printf("    %s: %.1500s; now: %.1500s\n", where, x, y ? y : "nothing");
		free(x);
		free(y);
	}
}

/* ---- reloads --------------------------------------------------------------------------------- */

static void note_offline(const struct setup *a, const struct setup *b)
{
	for (unsigned i = 0; i < DISKS; i++)
		offline[i] = !a->disk[i].online || !b->disk[i].online;
}

/* While the hosts go on. The caller frees the answer. */
static json_t *reload(bool dry_run, bool force)
{
	json_t *answer = NULL;
	char line[100];
	struct ask a;

	snprintf(line, sizeof(line), "{\"cmd\":\"reload\",\"dry_run\":%s,\"force\":%s}",
		 dry_run ? "true" : "false", force ? "true" : "false");
	ask_begin(&a, line);
	while (!ask_ended(&a, &answer))
		play(true);
	CU_ASSERT_PTR_NOT_NULL_FATAL(answer);
	return answer;
}

/* A file with an error changes nothing. */
static void reload_wrong(const struct setup *now)
{
	static const char *const wrong[] = {
		"      - {lun: 0, name: again, backend: memory, size: 1M}\n",
		"      - {lun: 25, name: disk0, backend: memory, size: 1M}\n",
		"      - {lun: 25, name: x, backend: memory}\n",
		"      - {lun: 25, name: x, backend: memory, size: 1M\n",
		"unknown: 1\n",
		"reactors: 3\n",
	};
	json_t *a;

	setup_write(now, wrong[roll(sizeof(wrong) / sizeof(wrong[0]))]);
	a = reload(false, roll(2));
	CU_ASSERT_STRING_EQUAL(ask_code(a), "invalid");
	json_decref(a);
}

/* LUNs of odd numbers and the last one are in files: luns_write(). */
static bool in_memory(unsigned other)
{
	return !(other % 2) && other != OTHERS - 1;
}

/*
 * Whether a LUN that may be in use would go away, or get another number, or lose its data, or a
 * target would go away.
 */
static bool takes_away(const struct setup *now, const struct setup *next)
{
	for (unsigned i = 0; i < OTHERS; i++) {
		const struct lun *a = &now->other[i], *b = &next->other[i];

		if (!a->there || !a->online)
			continue;
		if (!b->there || a->number != b->number ||
		    (in_memory(i) && (a->cached != b->cached || !b->online)))
			return true;
	}
	return now->second_target && !next->second_target;
}

/* Returns whether it was applied. */
static bool reload_next(const struct setup *now, const struct setup *next)
{
	const bool dry_run = !roll(10), force = roll(2);
	json_t *a;
	bool done;

	setup_write(next, "");
	note_offline(now, next);
	a = reload(dry_run, force);
	done = !strcmp(ask_code(a), "ok");
	if (!done && (strcmp(ask_code(a), "refused") != 0 || !takes_away(now, next))) {
		char *text = json_dumps(a, 0);

		printf("    %s\n", text);
		free(text);
		CU_FAIL("a reload failed");
	}
	if (done && !force)
		CU_ASSERT(!takes_away(now, next));
	json_decref(a);
	if (!done || dry_run)
		note_offline(now, now);
	return done && !dry_run;
}

/* In KiB. */
static long resident(void)
{
	char path[64];
	long pages = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/statm", wire_daemon.pid);
	f = fopen(path, "r");
	if (!f || fscanf(f, "%*d %ld", &pages) != 1)
		CU_FAIL("the daemon's memory cannot be read");
	if (f)
		fclose(f);
	return pages * (sysconf(_SC_PAGESIZE) / 1024);
}

static unsigned reloads(void)
{
	const char *s = getenv("WIRE_RELOADS");

	return s ? (unsigned)atoi(s) : 200 / wire_slow();
}

static void reload_well(const struct setup *now)
{
	json_t *a;

	setup_write(now, "");
	a = reload(false, true);
	CU_ASSERT_STRING_EQUAL(ask_code(a), "ok");
	json_decref(a);
}

/* All disks are online again, so that all commands end. */
static void last_reload(struct setup *now)
{
	json_t *a, *none = json_array();

	for (unsigned i = 0; i < DISKS; i++)
		now->disk[i].online = true;
	now->warn = false;
	/* What hosts are told of a disk that is absent depends on the time. */
	now->other[OTHERS - 1].online = false;
	reload_well(now);
	now->other[OTHERS - 1].there = false;
	reload_well(now);
	while (playing())
		play(false);
	a = reload(false, false);
	differ("a second time", json_object_get(json_object_get(a, "result"), "changes"), none);
	CU_ASSERT(json_equal(json_object_get(json_object_get(a, "result"), "changes"), none));
	json_decref(a);
	json_decref(none);
	while (playing())
		play(false);
}

static void disks_begin(struct setup *now)
{
	*now = (struct setup){ .commands = 64, .interval = 10 };
	for (unsigned i = 0; i < DISKS; i++)
		now->disk[i] = (struct lun){ .there = true, .online = true, .number = i };
	for (unsigned i = 0; i < OTHERS; i++)
		now->other[i] = (struct lun){ .online = true, .number = 10 + i };
	daemon_path("");
}

static void test_random(void)
{
	struct setup now;
	const char *seed = getenv("WIRE_SEED");
	const unsigned n = reloads(), failures = CU_get_number_of_failures();
	json_t *before, *after;
	unsigned applied = 0;
	long early = 0;

	state = 0x9e3779b97f4a7c15ull * (1 + (seed ? strtoul(seed, NULL, 0) : 0));
	/* Otherwise the freed memory that glibc keeps depends on which threads have overlapped. */
	setenv("MALLOC_ARENA_MAX", "1", 1);
	setenv("MALLOC_MMAP_THRESHOLD_", "65536", 1);
	disks_begin(&now);
	setup_write(&now, "");
	daemon_restart();
	hosts_begin();
	for (unsigned i = 0; i < n && CU_get_number_of_failures() < failures + 10; i++) {
		struct setup next = now;

		if (i == n / 2)
			early = resident();
		if (!roll(8)) {
			reload_wrong(&now);
			continue;
		}
		for (unsigned k = 1 + roll(CHANGES); k; k--)
			changes[roll(sizeof(changes) / sizeof(changes[0]))](&next);
		if (reload_next(&now, &next)) {
			now = next;
			applied++;
		}
	}
	last_reload(&now);
	if (wire_slow() == 1)
		CU_ASSERT(resident() < early + GROWN_KB);
	printf("    %u reloads, %u applied, %llu commands, %llu repeated, %llu unit attentions, "
	       "memory %ld KiB, in the middle %ld KiB\n",
	       n, applied, (unsigned long long)ops, (unsigned long long)repeated,
	       (unsigned long long)attentions, resident(), early);
	CU_ASSERT(applied > n / 3);
	before = seen();
	daemon_stop();
	daemon_restart();
	hosts_open();
	after = seen();
	CU_ASSERT(json_equal(before, after));
	differ("", before, after);
	json_decref(before);
	json_decref(after);
	daemon_stop();
}

/* ---- what a host is told --------------------------------------------------------------------- */

enum {
	LUNS_CHANGED = 0x063f0e,
	NO_LUN = 0x052500,
	OFFLINE = 0x020403,
	MODES_CHANGED = 0x062a01,
	SIZE_CHANGED = 0x062a09,
	MEMORY = 10, /* LUNs */
	OTHER_FILE = 11,
};

/* What TEST UNIT READY says after BUSY: 0 for GOOD, else sense key, ASC and ASCQ. */
static unsigned says(struct wire *w, unsigned lun)
{
	struct io io;

	do {
		io_tur(&io, (uint16_t)lun);
		CU_ASSERT_FATAL(io_run(w, &io));
	} while (io.status == ST_BUSY);
	return io.status == ST_GOOD ? 0 : (unsigned)io_key(&io) << 16 | io_asc(&io);
}

static void expect_reload(const struct setup *next, bool force, const char *code)
{
	json_t *a;

	setup_write(next, "");
	a = ask(force ? "{\"cmd\":\"reload\",\"force\":true}" : "{\"cmd\":\"reload\"}");
	CU_ASSERT_STRING_EQUAL(ask_code(a), code);
	json_decref(a);
}

static void test_told(void)
{
	struct setup now, slip;
	struct wire *w;
	unsigned said;

	disks_begin(&now);
	now.other[0].there = now.other[1].there = true;
	setup_write(&now, "");
	daemon_restart();
	w = wire_open(NULL, 0);
	while (says(w, 0) || says(w, MEMORY) || says(w, OTHER_FILE))
		;
	slip = now;
	slip.other[0].there = false;
	expect_reload(&slip, true, "refused"); /* the host uses it */
	CU_ASSERT_EQUAL(says(w, MEMORY), 0);
	slip = now;
	slip.other[0].number = MEMORY + 10;
	expect_reload(&slip, true, "refused"); /* the same */
	CU_ASSERT_EQUAL(says(w, MEMORY), 0);
	now.other[0].online = false;
	expect_reload(&now, false, "refused"); /* its data is in memory */
	CU_ASSERT_EQUAL(says(w, MEMORY), 0);
	expect_reload(&now, true, "ok");
	CU_ASSERT_EQUAL(says(w, MEMORY), OFFLINE);
	CU_ASSERT_EQUAL(says(w, 0), 0);
	now.other[0].there = false;
	expect_reload(&now, false, "ok");
	CU_ASSERT_EQUAL(says(w, MEMORY), NO_LUN);
	CU_ASSERT_EQUAL(says(w, 0), LUNS_CHANGED);
	CU_ASSERT_EQUAL(says(w, 0), 0);
	CU_ASSERT_EQUAL(says(w, OTHER_FILE), LUNS_CHANGED);
	now.other[0] = (struct lun){ .there = true, .online = true, .number = MEMORY };
	expect_reload(&now, false, "ok");
	CU_ASSERT_EQUAL(says(w, 0), LUNS_CHANGED);
	while ((said = says(w, MEMORY)))
		CU_ASSERT_NOT_EQUAL(said >> 8, 0x0629); /* nobody has switched anything off */
	daemon_stop();
}

/* ---- at the same time ------------------------------------------------------------------------ */

/* None keeps what the other one closes, or each would wait 5 s for the other. */
static void test_two(void)
{
	json_t *answer[2] = { NULL };
	struct setup now;
	struct ask a[2];
	uint64_t begun;

	disks_begin(&now);
	setup_write(&now, "");
	daemon_restart();
	now.disk[0].cached = !now.disk[0].cached;
	setup_write(&now, "");
	begun = wire_now();
	for (unsigned i = 0; i < 2; i++)
		ask_begin(&a[i], "{\"cmd\":\"reload\"}");
	for (unsigned i = 0; i < 2; i++) {
		while (!ask_ended(&a[i], &answer[i]))
			wire_sleep(1);
		CU_ASSERT_STRING_EQUAL(ask_code(answer[i]), "ok");
		json_decref(answer[i]);
	}
	figure("two reloads at once, time", (double)(wire_now() - begun), "ms", FIGURE_MAX, 4000);
	daemon_stop();
}

/* SIGHUP does the same; and the daemon ends while disks are closed and opened. */
static void test_stop(void)
{
	enum { OPENERS_MS = 1000 }; /* the daemon waits so long for them, and then fails */
	struct setup now;
	uint64_t t;
	json_t *a;

	disks_begin(&now);
	setup_write(&now, "");
	daemon_restart();
	now.disk[0].online = false;
	setup_write(&now, "");
	kill(wire_daemon.pid, SIGHUP);
	CU_ASSERT_EQUAL(daemon_log_await("event=lun_offline lun=disk0", 1), 1);
	a = ask("{\"cmd\":\"reload\",\"dry_run\":true}");
	CU_ASSERT_STRING_EQUAL(ask_code(a), "ok");
	json_decref(a);
	for (unsigned i = 0; i < DISKS; i++)
		now.disk[i].cached = !now.disk[i].cached;
	setup_write(&now, "");
	kill(wire_daemon.pid, SIGHUP);
	daemon_log_await("event=changed what=lun name=disk2", 1);
	t = wire_now();
	kill(wire_daemon.pid, SIGTERM);
	CU_ASSERT_FATAL(daemon_wait(WIRE_STOP_MS));
	t = wire_now() - t;
	CU_ASSERT(!wire_daemon.status || (wire_daemon.status == 1 << 8 && t >= OPENERS_MS));
	figure("shutdown during a reload, time", (double)t, "ms", FIGURE_MAX, OPENERS_MS);
	daemon_stop();
}

/* It has another cache mode. Its size was not known while it was opened: that may be told, too. */
static bool is_served(struct wire *w, unsigned lun)
{
	unsigned said = says(w, lun);

	if (said != MODES_CHANGED)
		return false;
	said = says(w, lun);
	return !said || (said == SIZE_CHANGED && !says(w, lun));
}

/* A disk that hangs delays no other one, also when it is closed itself. */
static void test_hung(void)
{
	static uint8_t block[BLOCK];
	struct setup now;
	struct wire *w;
	struct io io;

	disks_begin(&now);
	now.hangs = true;
	setup_write(&now, "");
	daemon_restart();
	/* A new nexus: that of the test before knew other LUNs. */
	w = wire_open(&(struct login_opts){ .isid = 99 }, 0);
	while (says(w, 0) || says(w, HUNG) || says(w, RESERVED))
		;
	daemon_touch("hang");
	io_write(&io, HUNG, 0, 1, block);
	CU_ASSERT_FATAL(io_start(w, &io) && wire_alive(w));
	now.disk[0].cached = !now.disk[0].cached;
	expect_reload(&now, false, "ok");
	CU_ASSERT(is_served(w, 0));
	CU_ASSERT(!io.done);
	now.disk[HUNG].online = false;
	expect_reload(&now, false, "ok");
	now.disk[RESERVED].cached = !now.disk[RESERVED].cached;
	expect_reload(&now, false, "ok");
	CU_ASSERT(is_served(w, RESERVED));
	CU_ASSERT_EQUAL(daemon_log_count("event=lun_closed lun=disk1"), 0);
	kill(wire_daemon.pid, SIGTERM);
	CU_ASSERT(daemon_wait(WIRE_STOP_MS));
	CU_ASSERT_EQUAL(wire_daemon.status, 1 << 8); /* nobody knows what is flushed there */
	daemon_remove("hang");
	daemon_stop();
}

UNIT_MAIN("daemon reload", UNIT(test_told), UNIT(test_hung), UNIT(test_two), UNIT(test_stop),
	  UNIT(test_random))
