/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/qos/drive.h"

#include <assert.h>
#include <stdlib.h>

#include "scsi/limits.h"
#include "target/runtime/base/min.h"

#define MS UINT64_C(1000000)

/* The step is near the golden section, so that any run of throws is spread evenly. */
enum { DICE_SIDES = 1024, DICE_STEP = 633 };
enum {
	PEAK_MS = 500,	   /* so long a latency counts as the longest one */
	QUICK_OF_PEAK = 4, /* a request that takes at most this part of it is quick, too */
	SLOW_PENALTY = 3,
	/* A queue in the drive is too deep for fences if it is longer than both of these. */
	DEEP_MS = 1000,
	DEEP_REQUESTS = 512,
	DEEP_PENALTY = 8,
	ALLOWANCE_SPARE = 32, /* requests beyond twice the flow's queue */
};

static pthread_mutex_t list_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(drives);

/* ---- the list ------------------------------------------------------------------------------- */

static struct drive *drive_find_locked(uint64_t id)
{
	/* cds_list_for_each_entry() would make a misaligned drive of the list's head. */
	for (struct cds_list_head *at = drives.next; at != &drives; at = at->next) {
		struct drive *d = cds_list_entry(at, struct drive, link);

		if (d->id == id) {
			d->refs++;
			return d;
		}
	}
	return NULL;
}

static struct drive *drive_add_locked(uint64_t id, uint64_t window)
{
	struct drive *d = aligned_alloc(_Alignof(struct drive), sizeof(*d));

	if (!d)
		return NULL;
	*d = (struct drive){ .id = id, .has_window = window, .refs = 1 };
	d->window.size = d->window.steady.size = window;
	pthread_mutex_init(&d->lock, NULL);
	cds_list_add(&d->link, &drives);
	return d;
}

struct drive *drive_find(uint64_t id)
{
	struct drive *d;

	pthread_mutex_lock(&list_lock);
	d = drive_find_locked(id);
	pthread_mutex_unlock(&list_lock);
	return d;
}

struct drive *drive_get(uint64_t id, uint64_t window)
{
	struct drive *d;

	assert(id);
	pthread_mutex_lock(&list_lock);
	d = drive_find_locked(id) ?: drive_add_locked(id, window);
	pthread_mutex_unlock(&list_lock);
	return d;
}

void drive_put(struct drive *d)
{
	if (!d)
		return;
	pthread_mutex_lock(&list_lock);
	if (!--d->refs) {
		assert(!d->flows);
		cds_list_del(&d->link);
		pthread_mutex_destroy(&d->lock);
		free(d);
	}
	pthread_mutex_unlock(&list_lock);
}

/* ---- shares --------------------------------------------------------------------------------- */

/* A longer command has only one unit in the drive at a time. */
static uint32_t cost_of(uint64_t len)
{
	return WINDOW_COMMAND + (uint32_t)min_u64(len, IO_UNIT_MAX);
}

static double share_of(const struct drive *d, const struct drive_flow *f)
{
	const uint64_t window = max_u64(d->window.size, (uint64_t)d->flows * WINDOW_COMMAND);

	return (double)window / 2 * (1.0 / d->flows + (double)f->wanted / (double)d->wanted);
}

static bool is_slow_lately(const struct drive *d, uint64_t now)
{
	return d->slow_ns && now <= d->slow_ns + DRIVE_SATURATED_GAP_MS * MS;
}

/* What a flow has earned beside one slow period says nothing about the next, as after idle time. */
static uint64_t allowance_of(const struct drive *d, const struct drive_flow *f)
{
	return f->allowance_ns >= d->slow_since_ns ? f->allowance : 0;
}

static bool has_waited_long(const struct drive *d, const struct drive_flow *f)
{
	return f->deep_ns && f->deep_ns >= d->slow_since_ns;
}

/* A slow request's penalty comes late. Unless it is reserved, hits meanwhile admit ever more. */
static uint64_t reserved_for(const struct drive *d, const struct drive_flow *f, uint64_t cost)
{
	return has_waited_long(d, f) ? DEEP_PENALTY * cost : cost;
}

static void update_allowance(const struct drive *d, struct drive_flow *f,
			     const struct drive_request *r, uint64_t now)
{
	const uint64_t quick_ns = max_u64(WINDOW_QUICK_NS, d->peak_ns / QUICK_OF_PEAK);
	const uint64_t most =
		reserved_for(d, f, 2 * f->wanted + (uint64_t)ALLOWANCE_SPARE * r->cost);
	const uint64_t penalty = has_waited_long(d, f) ? DEEP_PENALTY : SLOW_PENALTY;

	f->allowance = is_slow_lately(d, now) ? allowance_of(d, f) : 0;
	f->allowance_ns = now;
	if (now > r->admitted_ns + DEEP_MS * MS && d->running > (uint64_t)DEEP_REQUESTS * r->cost)
		f->deep_ns = now;
	if (now > r->admitted_ns + quick_ns)
		f->allowance -= min_u64(f->allowance, penalty * r->cost);
	else if (is_slow_lately(d, now) && f->allowance < most)
		f->allowance += r->cost;
}

static bool has_room(const struct drive *d, const struct drive_flow *f, uint32_t cost)
{
	const bool others_wait = d->wanted - d->running > f->wanted - f->running;
	const uint64_t counted = f->running - f->overdue;
	/* A share of 1.5 requests is 1 and 2 in turn, so that the shares add up to the window. */
	const double fraction = (double)(f->dice % DICE_SIDES) / DICE_SIDES;

	if (!counted || !d->window.size || reserved_for(d, f, counted) <= allowance_of(d, f))
		return true;
	if (!others_wait && d->running + cost <= d->window.size)
		return true;
	return (double)counted + cost * fraction <= share_of(d, f);
}

void drive_enter(struct drive *d, struct drive_flow *f, struct drive_request *r, uint64_t len)
{
	*r = (struct drive_request){ .cost = cost_of(len) };
	pthread_mutex_lock(&d->lock);
	if (!f->wanted) {
		d->flows++;
		f->dice = d->arrivals++ * DICE_STEP;
	}
	d->wanted += r->cost;
	f->wanted += r->cost;
	pthread_mutex_unlock(&d->lock);
}

bool drive_admit(struct drive *d, struct drive_flow *f, struct drive_request *r, uint64_t now)
{
	assert(!r->admitted && f->wanted - f->running >= r->cost);
	pthread_mutex_lock(&d->lock);
	/* A fixed time would take all requests in a deep queue for hung, and so deepen it. */
	if (now > f->progress_ns + DRIVE_OVERDUE_MS * MS + 2 * d->window.longest_ns) {
		f->overdue = f->running;
		f->overdue_ns = now;
	}
	r->admitted = has_room(d, f, r->cost);
	if (r->admitted) {
		d->running += r->cost;
		f->running += r->cost;
		r->admitted_ns = f->progress_ns = now;
	}
	pthread_mutex_unlock(&d->lock);
	return r->admitted;
}

void drive_leave(struct drive *d, struct drive_flow *f, const struct drive_request *r, uint64_t now)
{
	pthread_mutex_lock(&d->lock);
	assert(f->wanted >= r->cost);
	d->wanted -= r->cost;
	f->wanted -= r->cost;
	d->flows -= !f->wanted;
	if (r->admitted) {
		d->running -= r->cost;
		f->running -= r->cost;
		if (r->admitted_ns < f->overdue_ns)
			f->overdue -= r->cost;
		update_allowance(d, f, r, now);
		f->progress_ns = now;
		f->dice += DICE_STEP;
	}
	assert(f->overdue <= f->running && f->running <= f->wanted);
	pthread_mutex_unlock(&d->lock);
}

/* ---- measurements --------------------------------------------------------------------------- */

static bool was_held_lately(const struct drive *d, uint64_t now)
{
	return d->held_ns && now <= d->held_ns + DRIVE_SATURATED_GAP_MS * MS;
}

static void note_latency(struct drive *d, uint64_t latency_ns, uint64_t now)
{
	if (latency_ns >= d->peak_ns || now > d->peak_at_ns + PEAK_MS * MS) {
		d->peak_ns = latency_ns;
		d->peak_at_ns = now;
	}
	if (latency_ns <= WINDOW_QUICK_NS)
		return;
	if (!is_slow_lately(d, now))
		d->slow_since_ns = now;
	d->slow_ns = now;
}

void drive_measure(struct drive *d, uint64_t len, uint64_t latency_ns, uint64_t now)
{
	struct window_load load;

	pthread_mutex_lock(&d->lock);
	load = (struct window_load){ .running = d->running,
				     .smallest = max_u64(d->flows, 2) * WINDOW_COMMAND,
				     .held = d->wanted > d->running };
	d->completed += cost_of(len);
	note_latency(d, latency_ns, now);
	drive_window_note(&d->window, cost_of(len), latency_ns, now, load);
	if (drive_has_window(d) != (d->window.size != 0))
		__atomic_store_n(&d->has_window, d->window.size != 0, __ATOMIC_RELAXED);
	/* A probe of a smaller window holds requests on a drive that could do them all. */
	if (load.held && d->window.steady.held) {
		if (!was_held_lately(d, now))
			d->held_since_ns = now;
		d->held_ns = now;
	}
	pthread_mutex_unlock(&d->lock);
}

struct drive_state drive_state(struct drive *d, uint64_t now)
{
	struct drive_state state;

	pthread_mutex_lock(&d->lock);
	state.window = d->window.phase == WINDOW_STEADY ? d->window.size : d->window.steady.size;
	state.backlog_ms = UINT64_MAX;
	if (d->window.steady.rate > 0)
		state.backlog_ms = (uint64_t)((double)d->wanted / d->window.steady.rate / MS);
	state.completed = d->completed;
	state.has_waiters = d->wanted > d->running;
	state.saturated =
		was_held_lately(d, now) && d->held_ns >= d->held_since_ns + DRIVE_SATURATED_MS * MS;
	pthread_mutex_unlock(&d->lock);
	return state;
}

struct drive_state drive_state_of(uint64_t id, uint64_t now)
{
	struct drive *d = drive_find(id);
	const struct drive_state state = d ? drive_state(d, now) : (struct drive_state){ 0 };

	drive_put(d);
	return state;
}
