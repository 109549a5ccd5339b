/* SPDX-License-Identifier: Apache-2.0 */
/* The window of a drive and the hosts' shares of it, with modelled drives on a virtual clock. */
#include <math.h>
#include <string.h>

#include "target/runtime/base/min.h"
#include "target/serve/qos/drive_turn.h"
#include "tests/unit/unit.h"

#define US  UINT64_C(1000)
#define MS  (1000 * US)
#define SEC (1000 * MS)

enum { KIB = 1024, MIB = 1024 * KIB, HOSTS_MAX = 65, DEPTH_MAX = 128, DISKS_MAX = 128, DRIVE = 1 };
enum { RETRY_MS = 50 };					     /* as in drive_queue.c */
enum { CACHE = DISKS_MAX, NONE = CACHE + 1, CACHE_US = 50 }; /* the cache is one more disk */

/* ---- the model ------------------------------------------------------------------------------ */

struct model {
	unsigned disks;
	uint64_t latency_ns, mb_per_s; /* of each disk; 0 MB/s: no transfer time */
	bool ncq;	      /* the latency is doubled with one request, and as stated with 32 */
	bool striped;	      /* a request takes a random disk, instead of the shortest queue */
	unsigned hit_percent; /* of the requests, which a cache answers */
	uint64_t flush_ns;    /* each write then waits for a flush. One runs at a time */
};

static const struct model one_disk = { .disks = 1, .latency_ns = 5 * MS, .mb_per_s = 180 };
static const struct model twelve_disks = { .disks = 12, .latency_ns = 6 * MS, .mb_per_s = 16 };
static const struct model distant = { .disks = 128, .latency_ns = 150 * MS };
static const struct model cached = { .disks = 1, .latency_ns = 5 * MS, .hit_percent = 80 };
static const struct model stripes = { .disks = 24, .latency_ns = 6 * MS, .striped = true };
static const struct model ssd = { .disks = 8, .latency_ns = 100 * US };

struct command {
	struct host *host;
	struct command *next;
	struct drive_request request;
	bool in_flow;
	uint64_t began_ns, submitted_ns;
};

struct fifo {
	struct command *first, *last;
	unsigned length;
};

struct host {
	uint32_t len;
	struct drive_flow flow;
	struct fifo waiting;
	struct command commands[DEPTH_MAX];
	uint64_t done, quick, total_ns, longest_ns;
	unsigned first_disk, disks; /* the part that has its data; 0 disks: all */
	unsigned seed;		    /* for the disks of that part */
	unsigned burst, ticks;	    /* it sends so many commands every so many ticks; 0: at once */
	struct fifo idle;
};

static struct world {
	struct model model;
	struct drive *drive;
	bool bypass; /* all commands go straight to the drive */
	uint64_t now, retry_ns, paused_until_ns, flush_end_ns, bytes, most_in_drive, in_drive;
	unsigned nhosts, seed;
	struct host hosts[HOSTS_MAX];
	struct fifo disks[NONE], flushing, to_flush;
	uint64_t end_ns[NONE], own_latency_ns[NONE]; /* 0: that of the model */
} w;

static void fifo_put(struct fifo *f, struct command *c)
{
	c->next = NULL;
	*(f->length++ ? &f->last->next : &f->first) = c;
	f->last = c;
}

static struct command *fifo_take(struct fifo *f)
{
	struct command *c = f->first;

	f->first = c->next;
	f->length--;
	return c;
}

static void disk_begin(unsigned disk)
{
	const struct fifo *queue = &w.disks[disk];
	double ns = (double)(w.own_latency_ns[disk] ?: w.model.latency_ns);

	if (w.model.ncq)
		ns *= 2 / (1 + log(fmin(queue->length, 32)) / log(32));
	if (w.model.mb_per_s)
		ns += 1000.0 * queue->first->host->len / (double)w.model.mb_per_s;
	if (disk == CACHE)
		ns = CACHE_US * US;
	w.end_ns[disk] = max_u64(w.now, w.paused_until_ns) + (uint64_t)ns;
}

static void submit(struct command *c)
{
	unsigned disk = (unsigned)rand_r(&w.seed) % w.model.disks;

	for (unsigned i = 0; !w.model.striped && i < w.model.disks; i++)
		if (w.disks[i].length < w.disks[disk].length)
			disk = i;
	if ((unsigned)rand_r(&w.seed) % 100 < w.model.hit_percent)
		disk = CACHE;
	if (c->host->disks)
		disk = c->host->first_disk + (unsigned)rand_r(&c->host->seed) % c->host->disks;
	c->submitted_ns = w.now;
	w.most_in_drive = max_u64(w.most_in_drive, ++w.in_drive);
	fifo_put(&w.disks[disk], c);
	if (w.disks[disk].length == 1)
		disk_begin(disk);
}

static void host_serve(struct host *h)
{
	while (h->waiting.length &&
	       drive_admit(w.drive, &h->flow, &h->waiting.first->request, w.now))
		submit(fifo_take(&h->waiting));
}

static void command_begin(struct command *c)
{
	struct host *h = c->host;

	c->began_ns = w.now;
	c->in_flow = drive_has_window(w.drive) || h->waiting.length;
	if (!c->in_flow) {
		submit(c);
		return;
	}
	drive_enter(w.drive, &h->flow, &c->request, h->len);
	fifo_put(&h->waiting, c);
	host_serve(h);
}

static void command_leave(struct command *c)
{
	if (c->in_flow)
		drive_leave(w.drive, &c->host->flow, &c->request, w.now);
	c->in_flow = false;
	host_serve(c->host);
}

static void command_end(struct command *c)
{
	struct host *h = c->host;

	h->done++;
	h->quick += w.now - c->began_ns < WINDOW_QUICK_NS;
	h->total_ns += w.now - c->began_ns;
	h->longest_ns = max_u64(h->longest_ns, w.now - c->began_ns);
	w.bytes += h->len;
	command_leave(c);
	if (h->burst)
		fifo_put(&h->idle, c);
	else
		command_begin(c);
}

static void host_tick(struct host *h)
{
	const uint64_t tick = w.retry_ns / (RETRY_MS * MS) + (uint64_t)(h - w.hosts);

	host_serve(h);
	for (unsigned i = 0; i < h->burst && tick % h->ticks == 0 && h->idle.length; i++)
		command_begin(fifo_take(&h->idle));
}

static void flush_begin(void)
{
	if (w.flushing.length || !w.to_flush.length)
		return;
	w.flushing = w.to_flush;
	w.to_flush = (struct fifo){ 0 };
	w.flush_end_ns = w.now + w.model.flush_ns;
}

static void disk_end(unsigned disk)
{
	struct command *c = fifo_take(&w.disks[disk]);
	const uint64_t latency_ns = w.now - c->submitted_ns;

	w.in_drive--;
	if (w.disks[disk].length)
		disk_begin(disk);
	if (!w.bypass && (latency_ns > WINDOW_SLOW_NS || drive_has_window(w.drive)))
		drive_measure(w.drive, c->host->len, latency_ns, w.now);
	if (!w.model.flush_ns) {
		command_end(c);
		return;
	}
	command_leave(c);
	fifo_put(&w.to_flush, c);
	flush_begin();
}

static void step(void)
{
	unsigned disk = NONE;
	uint64_t next = w.retry_ns;

	for (unsigned i = 0; i < NONE; i = i + 1 == w.model.disks ? CACHE : i + 1) {
		if (w.disks[i].length && w.end_ns[i] < next) {
			next = w.end_ns[i];
			disk = i;
		}
	}
	if (w.flushing.length && w.flush_end_ns <= next) {
		w.now = w.flush_end_ns;
		while (w.flushing.length)
			command_end(fifo_take(&w.flushing));
		flush_begin();
		return;
	}
	w.now = next;
	if (disk != NONE) {
		disk_end(disk);
		return;
	}
	w.retry_ns += RETRY_MS * MS;
	for (unsigned i = 0; i < w.nhosts; i++)
		host_tick(&w.hosts[i]);
}

/* Resets the counters, and lets time pass. Returns the bytes per second. */
static double run(uint64_t ns)
{
	const uint64_t end = w.now + ns;

	w.bytes = 0;
	w.most_in_drive = w.in_drive;
	for (struct host *h = w.hosts; h < w.hosts + w.nhosts; h++)
		h->done = h->quick = h->total_ns = h->longest_ns = 0;
	while (w.now < end)
		step();
	return (double)w.bytes * SEC / (double)ns;
}

/* Returns the last of them. */
static struct host *add_hosts(unsigned count, unsigned depth, uint32_t len)
{
	for (unsigned i = 0; i < count; i++) {
		struct host *h = &w.hosts[w.nhosts++];

		h->len = len;
		for (struct command *c = h->commands; c < h->commands + depth; c++) {
			c->host = h;
			command_begin(c);
		}
	}
	return &w.hosts[w.nhosts - 1];
}

static void world_end(void)
{
	for (struct host *h = w.hosts; h < w.hosts + w.nhosts; h++)
		for (struct command *c = h->commands; c < h->commands + DEPTH_MAX; c++)
			if (c->in_flow)
				drive_leave(w.drive, &h->flow, &c->request, w.now);
	CU_ASSERT(!w.drive->wanted && !w.drive->running);
	drive_put(w.drive);
	CU_ASSERT(!drive_find(DRIVE));
}

static void world_begin(struct model model)
{
	memset(&w, 0, sizeof(w));
	w.model = model;
	w.now = w.retry_ns = 10000 * SEC;
	w.drive = drive_get(DRIVE, 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(w.drive);
}

static struct drive_state state(void)
{
	return drive_state_of(DRIVE, w.now);
}

static void expect_within(const char *what, double value, double least, double most)
{
	printf("    %s: %.3f, expected %g to %g\n", what, value, least, most);
	CU_ASSERT(value >= least && value <= most);
}

/* ---- throughput and latency ----------------------------------------------------------------- */

static void test_throughput_is_kept(void)
{
	const struct {
		const char *name;
		struct model model;
		unsigned hosts;
		uint32_t len;
	} rows[] = {
		{ "one disk", one_disk, 64, 4 * KIB },
		{ "twelve disks", twelve_disks, 16, MIB },
		{ "NCQ", { .disks = 1, .latency_ns = 5 * MS, .ncq = true }, 8, 4 * KIB },
		{ "stripes", { 12, 6 * MS, 16, .ncq = true, .striped = true }, 16, 8 * KIB },
		{ "flushes", { 12, 6 * MS, 16, .flush_ns = 30 * MS }, 16, 4 * KIB },
		{ "slow flushes", { 12, 6 * MS, 16, .flush_ns = 200 * MS }, 16, 4 * KIB },
		{ "cache hits", cached, 8, 4 * KIB },
		{ "a distant store", distant, 4, 4 * KIB },
		{ "a saturated distant store", distant, 16, 4 * KIB },
	};

	for (unsigned i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		double rate[2];

		for (unsigned bypass = 0; bypass < 2; bypass++) {
			world_begin(rows[i].model);
			w.bypass = bypass;
			add_hosts(rows[i].hosts, 32, rows[i].len);
			run(15 * SEC);
			rate[bypass] = run(60 * SEC);
			world_end();
		}
		expect_within(rows[i].name, rate[0] / rate[1], 0.95, 1.05);
	}
}

static double quiet_host_seconds(struct model model, unsigned hosts, uint32_t len)
{
	const struct host *quiet;

	world_begin(model);
	add_hosts(hosts, 32, len);
	run(30 * SEC);
	quiet = add_hosts(1, 1, 4 * KIB);
	run(120 * SEC);
	CU_ASSERT(state().saturated);
	world_end();
	return 120.0 / (double)quiet->done;
}

static void test_quiet_host_is_on_time(void)
{
	expect_within("one disk", quiet_host_seconds(one_disk, 64, 4 * KIB), 0, 0.6);
	expect_within("twelve disks", quiet_host_seconds(twelve_disks, 16, MIB), 0, 0.1);
	/* Without a window, these take 2 s and 0.5 s. */
	expect_within("cache hits", quiet_host_seconds(cached, 64, 4 * KIB), 0, 0.3);
	expect_within("stripes", quiet_host_seconds(stripes, 64, 4 * KIB), 0, 0.2);
}

/* A fence waits for the host's request in the drive, which takes 0.32 s without a probe. */
static void test_useless_probes_are_rare(void)
{
	unsigned deep_seconds = 0;

	world_begin(one_disk);
	add_hosts(64, 32, 4 * KIB);
	run(20 * SEC);
	for (unsigned i = 0; i < 300; i++) {
		run(SEC);
		deep_seconds += w.most_in_drive > 70;
	}
	expect_within("seconds of 300 with a longer queue", deep_seconds, 1, 15);
	world_end();
}

/* ---- shares --------------------------------------------------------------------------------- */

static void test_equal_hosts_get_equal_shares(void)
{
	uint64_t least = UINT64_MAX, most = 0;

	world_begin(twelve_disks);
	add_hosts(16, 32, 64 * KIB);
	run(15 * SEC);
	run(30 * SEC);
	for (unsigned i = 0; i < w.nhosts; i++) {
		least = min_u64(least, w.hosts[i].done);
		most = max_u64(most, w.hosts[i].done);
	}
	expect_within("least to most", (double)least / (double)most, 0.9, 1);
	world_end();
}

/* In one common queue, the shallow host would get 8 / 136. */
static void test_deep_queue_takes_a_limited_share(void)
{
	const struct host *deep, *shallow;

	world_begin(one_disk);
	deep = add_hosts(1, 128, 4 * KIB);
	shallow = add_hosts(1, 8, 4 * KIB);
	run(15 * SEC);
	run(30 * SEC);
	expect_within("share", (double)shallow->done / (double)(shallow->done + deep->done), 0.2,
		      0.5);
	world_end();
}

static void test_hung_request_does_not_block_its_flow(void)
{
	struct drive *d = drive_get(DRIVE, WINDOW_COMMAND);
	const uint64_t began = SEC, overdue = began + DRIVE_OVERDUE_MS * MS + 1;
	struct drive_request hung, second, third;
	struct drive_flow flow = { 0 };

	drive_enter(d, &flow, &hung, MIB);
	drive_enter(d, &flow, &second, MIB);
	drive_enter(d, &flow, &third, MIB);
	CU_ASSERT(drive_admit(d, &flow, &hung, began));
	CU_ASSERT(!drive_admit(d, &flow, &second, overdue - 1));
	CU_ASSERT(drive_admit(d, &flow, &second, overdue));
	/* When it ends after all, it makes no room for a second time. */
	drive_leave(d, &flow, &hung, overdue);
	CU_ASSERT(!drive_admit(d, &flow, &third, overdue));
	drive_leave(d, &flow, &second, overdue);
	drive_leave(d, &flow, &third, overdue);
	drive_put(d);
}

static void test_hung_lun_leaves_the_drive_to_others(void)
{
	enum { FLOWS = 64, DEPTH = 32 };
	static struct drive_request hung[FLOWS][DEPTH];
	static struct drive_flow flows[FLOWS];
	double before;

	world_begin(twelve_disks);
	add_hosts(4, 32, 256 * KIB);
	run(15 * SEC);
	before = run(15 * SEC);
	for (unsigned i = 0; i < FLOWS; i++) {
		for (unsigned k = 0; k < DEPTH; k++)
			drive_enter(w.drive, &flows[i], &hung[i][k], 4 * KIB);
		CU_ASSERT(drive_admit(w.drive, &flows[i], &hung[i][0], w.now));
	}
	expect_within("throughput at first", run(5 * SEC) / before, 0.5, 1.05);
	expect_within("throughput then", run(15 * SEC) / before, 0.95, 1.05);
	for (unsigned i = 0; i < FLOWS; i++)
		for (unsigned k = 0; k < DEPTH; k++)
			drive_leave(w.drive, &flows[i], &hung[i][k], w.now);
	world_end();
}

/* Each host waits 1.3 s for its one request. These must not be taken for hung. */
static void test_slow_requests_do_not_inflate_the_window(void)
{
	world_begin((struct model){ .disks = 1, .latency_ns = 20 * MS });
	add_hosts(64, 8, 4 * KIB);
	run(60 * SEC);
	run(120 * SEC);
	expect_within("requests in the drive", (double)w.most_in_drive, 64, 2 * 64 + 16);
	world_end();
}

static void test_job_takes_its_share(void)
{
	struct io_piece pieces[IO_PIECES_MAX];
	struct drive_turn turn;

	for (unsigned i = 0; i < IO_PIECES_MAX; i++)
		pieces[i] = (struct io_piece){ .len = MIB };
	CU_ASSERT_EQUAL(drive_turn_begin(&turn, DRIVE, pieces, IO_PIECES_MAX), IO_PIECES_MAX);
	drive_turn_end(&turn);
	CU_ASSERT(!drive_find(DRIVE));
	world_begin(one_disk);
	add_hosts(16, 32, 4 * KIB);
	run(15 * SEC);
	CU_ASSERT_EQUAL(drive_turn_begin(&turn, DRIVE, pieces, IO_PIECES_MAX), 1);
	CU_ASSERT_EQUAL(w.drive->flows, 17);
	drive_turn_end(&turn);
	world_end();
}

/* ---- changes of the drive ------------------------------------------------------------------- */

static void pause_drive(uint64_t ns)
{
	w.paused_until_ns = w.now + ns;
	for (unsigned i = 0; i < w.model.disks; i++)
		w.end_ns[i] += ns;
	run(ns);
}

static void test_fast_drive_gets_no_window(void)
{
	world_begin(ssd);
	add_hosts(8, 32, 4 * KIB);
	run(SEC / 2);
	CU_ASSERT(!drive_has_window(w.drive));
	pause_drive(3 * SEC);
	run(SEC / 2);
	CU_ASSERT(!drive_has_window(w.drive) && !state().saturated);
	world_end();
}

static void test_drive_that_becomes_fast_loses_its_window(void)
{
	world_begin((struct model){ .disks = ssd.disks, .latency_ns = 20 * MS });
	add_hosts(8, 32, 4 * KIB);
	run(15 * SEC);
	CU_ASSERT(state().window && state().saturated);
	w.model = ssd;
	run(3 * SEC);
	CU_ASSERT(!drive_has_window(w.drive) && !state().saturated);
	world_end();
}

static void test_one_pause_does_not_cut_the_window(void)
{
	uint64_t size;
	double before;

	world_begin((struct model){ 12, 6 * MS, 16, .flush_ns = 30 * MS });
	add_hosts(16, 32, 4 * KIB);
	run(15 * SEC);
	before = run(15 * SEC);
	size = w.drive->window.size;
	pause_drive(3 * SEC);
	run(20 * MS);
	CU_ASSERT(w.drive->window.phase == WINDOW_SPIKE && w.drive->window.size == size);
	while (w.drive->window.phase == WINDOW_SPIKE)
		step();
	CU_ASSERT(w.drive->window.size >= size * 2 / 3); /* it may have been a probe */
	expect_within("throughput after it", run(2 * SEC) / before, 0.9, 1.1);
	world_end();
}

static void test_pause_does_not_inflate_the_first_window(void)
{
	world_begin(one_disk);
	add_hosts(64, 32, 4 * KIB);
	pause_drive(3 * SEC);
	run(SEC);
	expect_within("commands", (double)state().window / WINDOW_COMMAND, 1, 100);
	world_end();
}

static void test_window_follows_a_drive_that_becomes_slow(void)
{
	const struct host *quiet;

	world_begin(
		(struct model){ .disks = 12, .latency_ns = 6 * MS, .ncq = true, .striped = true });
	add_hosts(16, 32, 4 * KIB);
	quiet = add_hosts(1, 1, 4 * KIB);
	run(15 * SEC);
	w.model.latency_ns *= 20;
	run(90 * SEC);
	run(60 * SEC);
	/* One common queue would take 5 s. */
	expect_within("a quiet host's seconds", 60.0 / (double)quiet->done, 0, 2);
	world_end();
}

/* ---- stores that are not one queue ---------------------------------------------------------- */

static unsigned pick(unsigned *seed, unsigned least, unsigned most)
{
	return least + (unsigned)rand_r(seed) % (most - least + 1);
}

static void add_random_host(unsigned *seed, unsigned first_disk, unsigned disks)
{
	struct host *h = &w.hosts[w.nhosts++];
	const bool paced = pick(seed, 0, 1);
	const unsigned depth = paced ? DEPTH_MAX : 1U << pick(seed, 0, 5);

	*h = (struct host){
		.len = 4 * KIB, .first_disk = first_disk, .disks = disks, .seed = *seed
	};
	h->burst = paced ? 1U << pick(seed, 0, 4) : 0;
	h->ticks = 1U << pick(seed, 0, 4);
	for (struct command *c = h->commands; c < h->commands + depth; c++) {
		c->host = h;
		if (paced)
			fifo_put(&h->idle, c);
		else
			command_begin(c);
	}
}

/* Up to three parts. The first is slow, or has an ailing disk. Some hosts use all parts. */
static void begin_mixture(unsigned seed)
{
	static const unsigned latency_ms[] = { 2, 5, 10, 25 };
	const unsigned parts = pick(&seed, 1, 3), per_part = 4U << pick(&seed, 0, 2);
	const unsigned slow_disks = pick(&seed, 0, 1) ? 1 : per_part;

	world_begin((struct model){ .disks = parts * per_part, .striped = true });
	for (unsigned part = 0; part < parts; part++) {
		const uint64_t ns = latency_ms[pick(&seed, 0, 3)] * MS;

		for (unsigned i = 0; i < per_part; i++)
			w.own_latency_ns[part * per_part + i] = ns;
	}
	for (unsigned i = 0, ms = pick(&seed, 40, 400); i < slow_disks; i++)
		w.own_latency_ns[i] = ms * MS;
	for (unsigned hosts = pick(&seed, 2, 12); hosts; hosts--) {
		const unsigned part = pick(&seed, 0, parts);

		if (part == parts)
			add_random_host(&seed, 0, w.model.disks);
		else
			add_random_host(&seed, part * per_part, per_part);
	}
}

struct outcome {
	uint64_t done, quick, total_ns;
};

/* Some of the disks pause now and then. Returns the number of hosts. */
static unsigned run_mixture(unsigned seed, bool bypass, struct outcome of[HOSTS_MAX])
{
	begin_mixture(seed);
	w.bypass = bypass;
	memset(of, 0, HOSTS_MAX * sizeof(*of));
	for (unsigned period = 0; period < 6; period++) {
		const unsigned pausing = pick(&seed, 0, 2) ? 0 : pick(&seed, 1, w.model.disks);
		const uint64_t pause_ns = pick(&seed, 100, 1500) * MS;

		for (unsigned i = 0; i < pausing; i++)
			w.end_ns[i] += pause_ns;
		run(5 * SEC);
		for (unsigned i = 0; i < w.nhosts; i++) {
			of[i].done += w.hosts[i].done;
			of[i].quick += w.hosts[i].quick;
			of[i].total_ns += w.hosts[i].total_ns;
		}
	}
	world_end();
	return w.nhosts;
}

/* A host that is fast loses no throughput; and if it sends at a fixed rate, no quick answers. */
static void test_fast_flows_lose_nothing(void)
{
	unsigned fast_flows = 0, losers = 0;

	for (unsigned seed = 1; seed <= 120; seed++) {
		struct outcome with[HOSTS_MAX], without[HOSTS_MAX];
		const unsigned hosts = run_mixture(seed, false, with);

		run_mixture(seed, true, without);
		for (unsigned i = 0; i < hosts; i++) {
			const struct outcome *a = &with[i], *b = &without[i];
			const bool paced = w.hosts[i].burst;
			const double kept = paced ? (double)a->quick / (double)b->quick
						  : (double)a->done / (double)b->done;

			if (b->done < 100) /* a tenth of those is within chance */
				continue;
			if (paced ? b->quick * 10 <= b->done * 8
				  : b->total_ns >= b->done * WINDOW_QUICK_NS)
				continue;
			fast_flows++;
			if (kept < 0.9 && ++losers)
				printf("    seed %u, host %u keeps %.2f\n", seed, i, kept);
		}
	}
	expect_within("fast flows", fast_flows, 120, 1200);
	expect_within("those that lose over a tenth", losers, 0, 0);
}

/* Gives a flow quick answers beside slow ones. Returns how much of a burst passes after a pause. */
static unsigned burst_after_quick_answers(uint64_t pause_ns)
{
	enum { BURST = 1000 };
	static struct drive_request burst[BURST];
	struct drive *d = drive_get(DRIVE, WINDOW_COMMAND);
	const uint64_t now = SEC + pause_ns;
	struct drive_flow flow = { 0 };
	unsigned passed = 0;

	drive_measure(d, 4 * KIB, 100 * MS, SEC);
	for (unsigned i = 0; i < BURST; i++) {
		drive_enter(d, &flow, burst, 4 * KIB);
		CU_ASSERT(drive_admit(d, &flow, burst, SEC));
		drive_leave(d, &flow, burst, SEC);
	}
	drive_measure(d, 4 * KIB, 100 * MS, now);
	for (unsigned i = 0; i < BURST; i++) {
		drive_enter(d, &flow, &burst[i], 4 * KIB);
		passed += drive_admit(d, &flow, &burst[i], now);
	}
	for (unsigned i = 0; i < BURST; i++)
		drive_leave(d, &flow, &burst[i], now);
	drive_put(d);
	return passed;
}

static void test_allowance_is_limited_and_expires(void)
{
	expect_within("at once", burst_after_quick_answers(0), 30, 40);
	expect_within("after idle time", burst_after_quick_answers(60 * SEC), 1, 4);
}

/* ---- saturation ----------------------------------------------------------------------------- */

static void test_distant_store_is_not_saturated(void)
{
	unsigned alarms = 0;

	for (uint64_t latency_ns = distant.latency_ns; latency_ns < 3 * SEC; latency_ns *= 2) {
		world_begin((struct model){ .disks = distant.disks, .latency_ns = latency_ns });
		add_hosts(4, 32, 4 * KIB);
		for (unsigned i = 0; i < 600; i++) {
			run(latency_ns);
			alarms += state().saturated;
		}
		world_end();
		expect_within("alarms", alarms, 0, 0);
	}
}

static void test_bursts_and_hangs_are_no_saturation(void)
{
	world_begin(one_disk);
	add_hosts(8, 32, 4 * KIB);
	run(DRIVE_SATURATED_MS * MS);
	CU_ASSERT(!state().saturated);
	run(10 * SEC);
	CU_ASSERT(state().saturated);
	expect_within("backlog in ms", (double)state().backlog_ms, 1200, 1400);
	pause_drive((DRIVE_SATURATED_GAP_MS + 100) * MS);
	CU_ASSERT(!state().saturated);
	world_end();
}

UNIT_MAIN("drive_window", UNIT(test_throughput_is_kept), UNIT(test_quiet_host_is_on_time),
	  UNIT(test_useless_probes_are_rare), UNIT(test_equal_hosts_get_equal_shares),
	  UNIT(test_deep_queue_takes_a_limited_share),
	  UNIT(test_hung_request_does_not_block_its_flow),
	  UNIT(test_hung_lun_leaves_the_drive_to_others),
	  UNIT(test_slow_requests_do_not_inflate_the_window), UNIT(test_job_takes_its_share),
	  UNIT(test_fast_drive_gets_no_window), UNIT(test_drive_that_becomes_fast_loses_its_window),
	  UNIT(test_one_pause_does_not_cut_the_window),
	  UNIT(test_pause_does_not_inflate_the_first_window),
	  UNIT(test_window_follows_a_drive_that_becomes_slow), UNIT(test_fast_flows_lose_nothing),
	  UNIT(test_allowance_is_limited_and_expires), UNIT(test_distant_store_is_not_saturated),
	  UNIT(test_bursts_and_hangs_are_no_saturation))
