/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cache/drive_speed.h"

#define MS UINT64_C(1000000)

enum {
	NS_PER_BYTE = 10,
	SAMPLE_READS = 32,
	SAMPLE_MS = 100,  /* one pause of a fast drive makes all of its queue slow */
	SLOW_SHARE = 4,	  /* one in so many reads; the others may be of holes */
	SLOW_IOPS = 5000, /* these two: of one reactor */
	SLOW_MB_PER_S = 500,
	FAST_FACTOR = 4, /* so many times as much, from all reactors, end the cache */
	WATCH_MS = 10000,
	QUICK_MS = 300000, /* so long without a slow read, and */
	QUICK_READS = 4096,
};

bool read_is_slow(uint64_t len, uint64_t latency_ns)
{
	return latency_ns > SEEK_NS + len * NS_PER_BYTE;
}

static bool is_busier(struct drive_work from, struct drive_work to, unsigned factor)
{
	const uint64_t ms = (to.at_ns - from.at_ns) / MS;

	return (to.requests - from.requests) * 1000 > ms * SLOW_IOPS * factor ||
	       (to.bytes - from.bytes) / 1000 > ms * SLOW_MB_PER_S * factor;
}

bool slow_reads_note(struct slow_reads *s, struct drive_work now)
{
	const uint64_t slow = ++s->count;

	if (slow == 1)
		s->since = now;
	if (slow < SAMPLE_READS || now.at_ns < s->since.at_ns + SAMPLE_MS * MS)
		return false;
	s->count = 0;
	return slow * SLOW_SHARE >= now.reads - s->since.reads && !is_busier(s->since, now, 1);
}

bool drive_watch_note(struct drive_watch *w, struct ended_request r)
{
	struct drive_work began = w->since;

	w->now.reads += r.is_read;
	w->now.requests++;
	w->now.bytes += r.len;
	w->now.at_ns = r.at_ns;
	if (r.is_read && read_is_slow(r.len, r.latency_ns)) {
		w->slow_ns = r.at_ns;
		w->reads_at_slow = w->now.reads;
	}
	if (r.at_ns < began.at_ns + WATCH_MS * MS)
		return false;
	w->since = w->now;
	return is_busier(began, w->now, FAST_FACTOR) ||
	       (r.at_ns > w->slow_ns + QUICK_MS * MS &&
		w->now.reads - w->reads_at_slow >= QUICK_READS);
}
