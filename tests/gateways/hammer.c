/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fencing over gateways. A victim with a path to each gateway writes numbered blocks, several at a
 * time. Another node takes its registration away with PREEMPT AND ABORT, over any gateway. After
 * the answer nothing of the victim may reach the disk.
 *
 *	hammer PORTS TARGET/LUN ROUNDS HOLD [SEED]
 *
 * In each HOLD-th round (0: in none) the node waits until another gateway serves the disk, and then
 * looks again: a gateway that died or lost its connection to the storage may still have had writes.
 *
 * A round has writes in flight if the victim had sent some that were not answered when the node's
 * command was sent.
 *
 * For scripts it prints "running" after the first round, a line when it waits for a takeover, and
 * "registering" and "registered" at the begin of each round. Registering needs a moment without
 * a fault.
 */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/gateways/paths.h"

enum {
	BLOCK = 512,
	SLOT = 8,   /* blocks of a write */
	SLOTS = 64, /* the region that the victim writes */
	REGION = SLOTS * SLOT * BLOCK,
	DEPTH = 12,
	KEY_VICTIM = 0xaaaa,
	KEY_NODE = 0xbbbb,
	TYPE_WERO = 5,	  /* write exclusive, registrants only */
	HOLD_MS = 60000,  /* how long a round waits for a takeover, which need not come */
	RETURN_MS = 3000, /* how long a round waits for lost paths at its begin */
	REFUSED_MS = 5,	  /* between a refused write and the next one */
	CONFLICT = 0x18,
};

enum pr_out { REGISTER_AND_IGNORE = 6, RESERVE = 1, CLEAR = 3, PREEMPT_AND_ABORT = 5 };

struct writer {
	struct cmd c;
	uint8_t data[SLOT * BLOCK];
	bool busy;
};

static struct disk *victim, *node;
static struct writer writer[DEPTH];
static uint64_t rnd;
static unsigned round_no, number, bad;
static bool writing;
static volatile sig_atomic_t stopped;
static uint64_t asked_us;	  /* the node's command was sent; 0: not yet */
static uint64_t fenced_us;	  /* it was answered; 0: not yet */
static unsigned conflicts, wrote; /* of this round */
static struct {
	unsigned in_flight, lost, held, writes, refused;
} sum;
static uint32_t *times; /* of the node's commands, in us */

static unsigned pick(unsigned n)
{
	uint64_t z = rnd += 0x9e3779b97f4a7c15u;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
	z = (z ^ z >> 27) * 0x94d049bb133111ebu;
	return (unsigned)((z ^ z >> 31) % n);
}

static void wrong(const char *what, unsigned at)
{
	printf("    FAILED: round %u: %s (%u)\n", round_no, what, at);
	bad++;
}

/* ---- the victim ------------------------------------------------------------------------------ */

static void victim_write(struct writer *w, int wait_ms);

static void victim_done(struct cmd *c)
{
	struct writer *w = c->arg;

	w->busy = false;
	sum.writes += !c->status;
	wrote += !c->status;
	if (!c->status && fenced_us && c->sent_us > fenced_us)
		wrong("a write that was sent after the answer succeeded, over path", c->over);
	if (c->status == CONFLICT) {
		conflicts++;
		sum.refused++;
		if (!asked_us)
			wrong("the victim was refused before its key was taken, over path",
			      c->over);
	} else if (c->status) {
		printf("    status %#x, sense %06x\n", (unsigned)c->status, c->sense);
		wrong("a write of the victim ended in an error, over path", c->over);
	}
	if (writing)
		victim_write(w, c->status ? REFUSED_MS : 0);
}

static void victim_write(struct writer *w, int wait_ms)
{
	unsigned slot = pick(SLOTS);

	number++;
	for (unsigned i = 0; i < sizeof(w->data); i += sizeof(number))
		memcpy(w->data + i, &number, sizeof(number));
	cmd_write(&w->c, slot * SLOT, SLOT, w->data, false);
	w->c.done = victim_done;
	w->c.arg = w;
	w->c.wait_ms = wait_ms;
	w->busy = true;
	cmd_start(victim, &w->c);
}

static unsigned victim_busy(void)
{
	unsigned n = 0;

	for (unsigned i = 0; i < DEPTH; i++)
		n += writer[i].busy;
	return n;
}

/* ---- reservations ---------------------------------------------------------------------------- */

static int pr_out(struct disk *d, int path, enum pr_out action, uint64_t key, uint64_t other)
{
	uint8_t data[24] = { 0 };
	struct cmd c = { .cdb = { 0x5f, action, TYPE_WERO },
			 .cdb_size = 10,
			 .data = data,
			 .len = sizeof(data),
			 .only = path };

	c.cdb[8] = sizeof(data);
	for (unsigned i = 0; i < 8; i++) {
		data[i] = (uint8_t)(key >> (56 - 8 * i));
		data[8 + i] = (uint8_t)(other >> (56 - 8 * i));
	}
	if (cmd_run(d, &c) && c.status != STATUS_LOST)
		printf("    PERSISTENT RESERVE OUT %u: status %#x, sense %06x\n", action,
		       (unsigned)c.status, c.sense);
	return c.status;
}

/* READ KEYS. Returns its status; counts the keys of the node, and all others. */
static int pr_keys(int path, unsigned *own, unsigned *others)
{
	uint8_t data[1024];
	struct cmd c = { .cdb = { 0x5e },
			 .cdb_size = 10,
			 .in = true,
			 .data = data,
			 .len = sizeof(data),
			 .only = path };

	c.cdb[7] = sizeof(data) >> 8;
	*own = *others = 0;
	if (cmd_run(node, &c))
		return c.status;
	for (unsigned i = 8; i + 8 <= c.len && i < 8u + data[6] * 256u + data[7]; i += 8) {
		uint64_t key = 0;

		for (unsigned k = 0; k < 8; k++)
			key = key << 8 | data[i + k];
		if (key == KEY_NODE)
			++*own;
		else
			++*others;
	}
	return 0;
}

/*
 * Registers over all paths that are up, as multipathd does, and uses no other one in this round.
 * Returns the number of registrations; 0 also if it is unknown, because an answer got lost.
 */
static unsigned enroll(struct disk *d, uint64_t key)
{
	unsigned n = 0;

	for (unsigned i = 0; i < disk_paths(d); i++) {
		const bool up = disk_path_up(d, i);
		int status = pr_out(d, (int)i, REGISTER_AND_IGNORE, 0, key);

		if (up && status == STATUS_LOST)
			return 0;
		if (status && status != STATUS_LOST)
			wrong("REGISTER AND IGNORE EXISTING KEY failed over path", i);
		disk_path_shut(d, i, status != 0);
		n += !status;
	}
	return n;
}

/* ---- rounds ---------------------------------------------------------------------------------- */

static void paths_return(void)
{
	uint64_t end = now_us() + RETURN_MS * 1000;
	unsigned i;

	do {
		for (i = 0; i < disk_paths(node); i++)
			if (!disk_path_up(node, i) || !disk_path_up(victim, i))
				break;
		if (i < disk_paths(node))
			disks_turn(20);
	} while (i < disk_paths(node) && now_us() < end);
}

/* False: a gateway went away meanwhile, and the round begins anew. */
static bool arm(unsigned *nodes)
{
	bool first = pick(2);

	paths_return();
	*nodes = enroll(node, KEY_NODE);
	if (!*nodes || pr_out(node, ANY_PATH, CLEAR, KEY_NODE, 0))
		return false;
	*nodes = enroll(node, KEY_NODE);
	if (!*nodes || !enroll(victim, KEY_VICTIM))
		return false;
	/* The victim's reservation is taken over; the node's own one stays. */
	return !pr_out(first ? victim : node, ANY_PATH, RESERVE, first ? KEY_VICTIM : KEY_NODE, 0);
}

static unsigned region_read(uint8_t *data)
{
	struct cmd c;

	cmd_read(&c, 0, SLOTS * SLOT, data);
	if (cmd_run(node, &c) || c.len != REGION)
		wrong("the node cannot read, status", (unsigned)c.status);
	return c.over;
}

static unsigned region_same(const uint8_t *was, const char *when)
{
	static uint8_t is[REGION];
	unsigned over = region_read(is);

	for (unsigned i = 0; i < REGION; i += SLOT * BLOCK)
		if (memcmp(was + i, is + i, SLOT * BLOCK)) {
			printf("    %s: slot %u\n", when, i / SLOT / BLOCK);
			wrong("something of the victim was written after the answer, read over "
			      "path",
			      over);
			break;
		}
	return over;
}

/* A path over which the node is registered, if there is one. */
static int path_pick(void)
{
	unsigned path = pick(disk_paths(node));

	for (unsigned i = 0;
	     i < disk_paths(node) && (!disk_path_up(node, path) || disk_path_is_shut(node, path));
	     i++)
		path = (path + 1) % disk_paths(node);
	return (int)path;
}

static unsigned victim_in_flight(void)
{
	unsigned n = 0;

	for (unsigned i = 0; i < DEPTH; i++)
		n += writer[i].c.path != NULL;
	return n;
}

static void node_enroll_again(void)
{
	const uint64_t end = now_us() + HANG_MS * 1000ull;

	while (!enroll(node, KEY_NODE)) {
		if (now_us() > end)
			errx(1, "FAILED: round %u: no way to register again", round_no);
		disks_sleep(20);
	}
}

/*
 * Takes the victim's key. Sets *nodes to 0 if the node had to register again, because a gateway
 * went away with the command.
 */
static void shut_out(unsigned *nodes)
{
	unsigned own, others = 1;
	uint64_t start = now_us();
	int status;

	/* After a stall, all writes may have been answered in the last turn. */
	while (!victim_in_flight() && now_us() < start + HANG_MS * 1000ull)
		disks_turn(1);
	sum.in_flight += victim_in_flight() != 0;
	start = asked_us = now_us();
	while ((status = pr_out(node, path_pick(), PREEMPT_AND_ABORT, KEY_NODE, KEY_VICTIM)) ==
	       STATUS_LOST) {
		sum.lost++;
		*nodes = 0;
		node_enroll_again();
		if (!pr_keys(ANY_PATH, &own, &others) && !others) {
			/* It was carried out. Later changes are answered only after its end. */
			node_enroll_again();
			break;
		}
	}
	/* The lost command may have been carried out between the look at the keys and this one. */
	if (status == CONFLICT && !*nodes)
		pr_keys(ANY_PATH, &own, &others);
	if (status && others)
		wrong("PREEMPT AND ABORT, status", (unsigned)status);
	fenced_us = now_us();
	times[round_no] = (uint32_t)(fenced_us - start);
}

/* All gateways have to say what was answered. nodes: registrations of the node; 0: some. */
static void keys_agree(unsigned nodes)
{
	unsigned own, others;

	for (unsigned i = 0; i < disk_paths(node); i++) {
		int status = disk_path_up(node, i) ? pr_keys((int)i, &own, &others) : STATUS_LOST;

		if (status == STATUS_LOST)
			continue;
		if (status)
			wrong("READ KEYS, status", (unsigned)status);
		else if (others)
			wrong("READ KEYS still has the victim's key, over path", i);
		else if (!own || (nodes && own != nodes))
			wrong("READ KEYS has not each registration of the node, but", own);
		else
			nodes = own;
	}
}

static void hold(const uint8_t *was, unsigned over)
{
	uint64_t end = now_us() + HOLD_MS * 1000ull;

	printf("waiting for a takeover from path %u\n", over);
	while (now_us() < end && !bad && !stopped) {
		if (region_same(was, "after a takeover") != over) {
			sum.held++;
			return;
		}
		disks_sleep(20);
	}
}

static void round_run(bool held)
{
	static uint8_t was[REGION];
	unsigned nodes, over;
	uint64_t end;

	asked_us = fenced_us = 0;
	conflicts = wrote = 0;
	end = now_us() + HANG_MS * 1000ull;
	printf("registering\n");
	while (!arm(&nodes)) {
		if (now_us() > end)
			errx(1, "FAILED: round %u: no way to register", round_no);
		disks_sleep(50);
	}
	printf("registered\n");
	writing = true;
	for (unsigned i = 0; i < DEPTH; i++)
		victim_write(&writer[i], 0);
	end = now_us() + HANG_MS * 1000ull;
	while (!wrote && now_us() < end) /* it may have to find the path that works */
		disks_turn(20);
	disks_sleep((int)pick(40));
	shut_out(&nodes);
	/* The node reads, which needs no registration, and the victim has none any more. */
	for (unsigned i = 0; i < disk_paths(node); i++) {
		disk_path_shut(node, i, false);
		disk_path_shut(victim, i, false);
	}
	over = region_read(was);
	keys_agree(nodes);
	disks_sleep((int)pick(60));
	if (held)
		hold(was, over);
	end = now_us() + HANG_MS * 1000ull;
	while (!conflicts && now_us() < end)
		disks_turn(20);
	writing = false;
	while (victim_busy() && now_us() < end)
		disks_turn(20);
	if (!conflicts)
		wrong("the victim saw no RESERVATION CONFLICT", 0);
	if (victim_busy())
		errx(1, "FAILED: round %u: %u writes of the victim have no answer", round_no,
		     victim_busy());
	region_same(was, "after the victim's last answer");
	if (!round_no)
		printf("running\n");
}

static int cmp_u32(const void *x, const void *y)
{
	uint32_t p = *(const uint32_t *)x, q = *(const uint32_t *)y;

	return p < q ? -1 : p > q;
}

static void on_term(int sig)
{
	stopped = 1;
}

int main(int argc, char **argv)
{
	unsigned rounds = argc > 4 ? (unsigned)atoi(argv[3]) : 0, every;

	if (!rounds)
		errx(2, "usage: hammer PORTS TARGET/LUN ROUNDS HOLD [SEED]");
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGTERM, on_term);
	every = (unsigned)atoi(argv[4]);
	rnd = argc > 5 ? strtoull(argv[5], NULL, 0) : now_us();
	printf("seed %llu\n", (unsigned long long)rnd);
	times = calloc(rounds, sizeof(*times));
	if (!times)
		err(1, "times");
	victim = disk_open("victim", argv[1], argv[2]);
	node = disk_open("node", argv[1], argv[2]);
	for (; round_no < rounds && !bad && !stopped; round_no++)
		round_run(every && round_no % every == every - 1);
	if (!round_no)
		errx(1, "no round");
	qsort(times, round_no, sizeof(*times), cmp_u32);
	printf("%u rounds, writes in flight in %u of them; %u writes, %u refused; %u commands lost "
	       "with their gateway, %u rounds with a takeover; PREEMPT AND ABORT took p50 %.1f ms, "
	       "at most %.1f ms\n",
	       round_no, sum.in_flight, sum.writes, sum.refused, sum.lost, sum.held,
	       times[round_no / 2] / 1e3, times[round_no - 1] / 1e3);
	return bad != 0;
}
