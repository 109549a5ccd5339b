/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/qos/drive_window.h"

#include <assert.h>

#include "target/runtime/base/min.h"

#define MS UINT64_C(1000000)

enum {
	ROUND_SAMPLES_MIN = 32,
	ROUND_SAMPLES_ENOUGH = 16384,
	ROUND_WINDOWS = 4, /* requests may complete in waves, which makes fewer imprecise */
	ROUND_MIN_MS = 150,
	ROUND_ENOUGH_MS = 1500,
	FIRST_WINDOW_MS = 200, /* of work in the drive */
	SPIKE_MS = 1000,
	SPIKE_INTERVAL_MS = 2000,
	SPIKE_CUT_MAX = 16, /* a known window is divided by at most this */
	DOUBLING_MS = 2000, /* so much more latency has to double the throughput */
	GAIN_ENOUGH_PERCENT = 40,
	PROBE_INTERVAL_MAX = 8,	    /* rounds */
	PROBE_INTERVAL_COSTLY = 64, /* after a probe that has had only a cost */
	PROBE_STEP_MAX = 8,
	FAST_IOPS = 50000,
	FAST_LATENCY_MS = 2,
	REMEMBER_MS = 3600 * 1000, /* a drive that is quick while idle may be saturated again */
};

static double clamp(double value, double least, double most)
{
	if (value < least)
		return least;
	return value < most ? value : most;
}

/* size 0 removes the window. */
static void round_begin(struct drive_window *w, enum window_phase phase, double size,
			struct window_load load)
{
	const uint64_t next =
		size > 0 ? (uint64_t)clamp(size, (double)load.smallest, WINDOW_UNLIMITED) : 0;
	const uint64_t passage_ns = min_u64(w->round.longest_ns, ROUND_ENOUGH_MS * MS);

	w->round = (struct window_round){ .goal = ROUND_WINDOWS * min_u64(next, load.running) };
	/* Until the queue has its new length, cache hits come in a burst, or not at all. */
	if (next != w->size) {
		w->round.settle = load.running;
		w->round.settled_ns = w->completed_ns + passage_ns;
	}
	w->phase = phase;
	w->size = next;
}

static bool round_is_complete(const struct window_round *r)
{
	const bool enough_work = r->cost >= r->goal || r->busy_ns >= ROUND_ENOUGH_MS * MS;
	const bool enough_time =
		r->busy_ns >= ROUND_MIN_MS * MS || r->samples >= ROUND_SAMPLES_ENOUGH;

	return enough_work && enough_time && r->samples >= ROUND_SAMPLES_MIN;
}

/* ---- spikes --------------------------------------------------------------------------------- */

static double spike_latency_ns(const struct drive_window *w, bool has_window)
{
	return has_window ? SPIKE_MS * MS + 4 * w->steady.latency_ns : WINDOW_SLOW_NS;
}

static bool is_new_spike(const struct drive_window *w, uint64_t latency_ns, uint64_t began_ns)
{
	if (w->phase == WINDOW_SPIKE || (double)latency_ns <= spike_latency_ns(w, w->size))
		return false;
	return !w->size || began_ns > w->spike_ns + SPIKE_INTERVAL_MS * MS;
}

/* The window stays for a round: a drive that has only paused needs as much as before. */
static void spike_begin(struct drive_window *w, uint64_t now)
{
	w->spike_ns = now;
	w->steady.size = w->size;
	w->size = w->size ?: WINDOW_UNLIMITED;
	w->phase = WINDOW_SPIKE;
	w->round = (struct window_round){ 0 };
}

/*
 * A distant store needs its own latency's worth of work, however long that is. But a pause also
 * lengthens all latencies, so only work that was seen to complete counts.
 */
static double parallel_work(const struct window_round *r, const struct window_result *result)
{
	return clamp(result->rate * (double)r->shortest_ns, 0, (double)r->cost) * 4 / 3;
}

static void spike_end(struct drive_window *w, const struct window_result *result, uint64_t now,
		      struct window_load load)
{
	const uint64_t known = w->steady.size;
	const double estimate =
		clamp(result->rate * FIRST_WINDOW_MS * MS,
		      known ? 0 : parallel_work(&w->round, result), WINDOW_UNLIMITED);
	const bool lasts = result->latency_ns > spike_latency_ns(w, known) / (known ? 2 : 1);

	if (!lasts || (known && (double)known <= estimate)) {
		round_begin(w, WINDOW_STEADY, (double)known, load);
		return;
	}
	w->probe_up = false;
	w->probe_interval = w->rounds_to_probe = 0;
	w->slow_ns = now;
	/* The store may have become slow without a queue, so a known window is cut only so far. */
	round_begin(w, WINDOW_STEADY,
		    clamp(estimate, (double)min_u64(known, load.running) / SPIKE_CUT_MAX,
			  WINDOW_UNLIMITED),
		    load);
}

/* ---- probes --------------------------------------------------------------------------------- */

static bool is_worth_its_latency(const struct window_result *larger,
				 const struct window_result *smaller)
{
	const double price = (larger->latency_ns - smaller->latency_ns) / (DOUBLING_MS * MS);

	return larger->rate / smaller->rate - 1 > clamp(price, 0, GAIN_ENOUGH_PERCENT / 100.0);
}

static double probe_step(const struct drive_window *w)
{
	const double excess = w->steady.latency_ns / (2 * FIRST_WINDOW_MS * MS);

	if (excess < 1)
		return 1.5;
	return w->probe_up ? 2 : clamp(excess, 2, PROBE_STEP_MAX);
}

/* A probe starts from what the drive really had, so that it makes a difference. */
static void probe_begin(struct drive_window *w, struct window_load load)
{
	const uint64_t used = w->round.running / w->round.samples;
	const bool near_quick = w->steady.latency_ns < 1.5 * WINDOW_QUICK_NS;
	double size;

	w->probe_up = w->steady.held && (w->probe_up || near_quick || w->size <= load.smallest);
	if (w->probe_up)
		size = (double)max_u64(used, w->size) * probe_step(w);
	else
		size = (double)min_u64(used ?: w->size, w->size) / probe_step(w);
	round_begin(w, WINDOW_PROBE, size, load);
}

static bool probe_wins(const struct drive_window *w, const struct window_result *result)
{
	if (w->probe_up)
		return is_worth_its_latency(result, &w->steady);
	return !is_worth_its_latency(&w->steady, result);
}

/* The drive has so much work that more only makes everybody wait longer. */
static bool has_only_cost_latency(const struct drive_window *w, const struct window_result *result,
				  struct window_load load)
{
	const bool is_smallest = w->steady.size <= load.smallest;

	return is_smallest && w->steady.latency_ns > FIRST_WINDOW_MS * MS &&
	       result->rate < 1.03 * w->steady.rate;
}

static bool has_only_cost_throughput(const struct drive_window *w,
				     const struct window_result *result)
{
	return !w->steady.held && result->rate < 0.8 * w->steady.rate;
}

static void probe_revert(struct drive_window *w, const struct window_result *result,
			 struct window_load load)
{
	const bool costly = w->probe_up ? has_only_cost_latency(w, result, load)
					: has_only_cost_throughput(w, result);

	w->probe_up = !w->probe_up;
	w->rounds_to_probe = costly ? PROBE_INTERVAL_COSTLY : w->probe_interval;
	w->probe_interval = (unsigned)min_u64(2 * w->probe_interval + 1, PROBE_INTERVAL_MAX);
	round_begin(w, WINDOW_STEADY, (double)w->steady.size, load);
}

/* ---- the window that is kept ---------------------------------------------------------------- */

static void steady_adopt(struct drive_window *w, const struct window_result *result, uint64_t now)
{
	const bool load_has_grown = result->held && !w->steady.held;
	const bool far_slower =
		result->latency_ns > SPIKE_MS * MS && result->latency_ns > 2 * w->steady.latency_ns;

	if (load_has_grown || far_slower)
		w->rounds_to_probe = 0;
	if (far_slower)
		w->probe_up = false;
	if (result->latency_ns > WINDOW_QUICK_NS)
		w->slow_ns = now;
	w->steady = *result;
}

static bool is_fast(const struct drive_window *w, uint64_t now)
{
	const uint64_t iops = w->round.samples * (1000 * MS) / w->round.busy_ns;

	if (iops > FAST_IOPS)
		return w->steady.latency_ns < WINDOW_QUICK_NS;
	return w->steady.latency_ns < FAST_LATENCY_MS * MS && now > w->slow_ns + REMEMBER_MS * MS;
}

static void steady_continue(struct drive_window *w, uint64_t now, struct window_load load)
{
	const struct window_result *steady = &w->steady;
	const double size = (double)w->size;

	if (is_fast(w, now)) {
		round_begin(w, WINDOW_STEADY, 0, load);
	} else if (steady->held && steady->latency_ns < WINDOW_QUICK_NS) {
		const double growth = 2 * steady->latency_ns < WINDOW_QUICK_NS ? 2 : 1.25;

		round_begin(w, WINDOW_STEADY, size * growth, load);
	} else if (w->rounds_to_probe) {
		w->rounds_to_probe--;
		round_begin(w, WINDOW_STEADY, size, load);
	} else if (!steady->held && steady->latency_ns < WINDOW_SLOW_NS) {
		round_begin(w, WINDOW_STEADY, size, load);
	} else {
		probe_begin(w, load);
	}
}

static void round_end(struct drive_window *w, uint64_t now, struct window_load load)
{
	const struct window_round *r = &w->round;
	const struct window_result result = { .size = w->size,
					      .rate = (double)r->cost / (double)r->busy_ns,
					      .latency_ns = (double)r->latency_ns / r->samples,
					      .held = r->held_samples > r->samples / 2 };

	assert(w->size && result.rate > 0);
	if (w->phase == WINDOW_SPIKE) {
		spike_end(w, &result, now, load);
	} else if (w->phase == WINDOW_PROBE && !probe_wins(w, &result)) {
		probe_revert(w, &result, load);
	} else {
		if (w->phase == WINDOW_PROBE)
			w->probe_interval /= 2;
		steady_adopt(w, &result, now);
		steady_continue(w, now, load);
	}
}

void drive_window_note(struct drive_window *w, uint64_t cost, uint64_t latency_ns, uint64_t now,
		       struct window_load load)
{
	struct window_round *r = &w->round;
	/* The clocks of reactors differ a little. */
	const uint64_t gap_ns = now - min_u64(now, w->completed_ns);
	const uint64_t began_ns = now - min_u64(now, latency_ns);
	/* Unless commands waited, the drive may have been idle before this one. */
	const uint64_t busy_ns = w->was_held ? gap_ns : min_u64(gap_ns, latency_ns);

	assert(cost >= WINDOW_COMMAND && load.smallest);
	w->completed_ns += gap_ns;
	w->was_held = load.held;
	w->longest_ns = max_u64(latency_ns, w->longest_ns - w->longest_ns / 8);
	if (is_new_spike(w, latency_ns, began_ns)) {
		spike_begin(w, now);
		return;
	}
	/* Requests from before a spike say nothing about the window after it. */
	if (!w->size || (w->phase != WINDOW_SPIKE && began_ns < w->spike_ns))
		return;
	if (r->settle || now < r->settled_ns) {
		r->settle -= min_u64(r->settle, cost);
		return;
	}
	r->cost += cost;
	r->busy_ns += busy_ns + 1;
	r->latency_ns += latency_ns;
	r->shortest_ns = r->samples ? min_u64(r->shortest_ns, latency_ns) : latency_ns;
	r->longest_ns = max_u64(r->longest_ns, latency_ns);
	r->running += load.running;
	r->samples++;
	r->held_samples += load.held;
	if (round_is_complete(r))
		round_end(w, now, load);
}
