/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cache/streams.h"

#include "scsi/limits.h"
#include "target/runtime/base/min.h"

enum {
	/* Plus two commands: so far the commands of a stream may be out of order. */
	NEAR = 64 << 10,
	READ_AHEAD_MIN = 128 << 10,
	GAP_SHARE = 4,
	RECENT = 16 << 20,   /* bytes of a stream in which its gaps count */
	LEVEL_MEMORY = 64,   /* streams */
	GRACE = 4 * STREAMS, /* a stream outlasts so many more commands than a single one */
};

static unsigned level_of(uint64_t commands)
{
	return 63 - (unsigned)__builtin_clzll(commands);
}

static void learn(struct streams *all, unsigned level, bool went_on)
{
	if (!level || level >= STREAM_LEVELS)
		return;
	all->levels[level].went_on += went_on;
	all->levels[level].ended += !went_on;
	if (all->levels[level].went_on + all->levels[level].ended < LEVEL_MEMORY)
		return;
	all->levels[level].went_on /= 2;
	all->levels[level].ended /= 2;
}

static struct stream *find_or_replace(struct streams *all, struct span range)
{
	const uint64_t near = NEAR + 2 * range.len;
	struct stream *oldest = all->v;

	for (struct stream *s = all->v; s < all->v + STREAMS; s++) {
		if (s->commands && range.off + near >= s->next && range.off <= s->next + near)
			return s;
		if (s->expires < oldest->expires)
			oldest = s;
	}
	if (oldest->commands)
		learn(all, level_of(oldest->commands), false);
	*oldest = (struct stream){ .next = range.off };
	return oldest;
}

struct stream *streams_note(struct streams *all, struct span range)
{
	struct stream *s = find_or_replace(all, range);
	const uint64_t end = range.off + range.len;

	if (s->passed > RECENT) {
		s->passed /= 2;
		s->asked /= 2;
	}
	s->asked += range.len;
	if (end > s->next) {
		s->run += end - s->next;
		s->passed += end - s->next;
		s->next = end;
		s->ahead = max_u64(s->ahead, end);
		if (s->commands++ && level_of(s->commands) > level_of(s->commands - 1))
			learn(all, level_of(s->commands - 1), true);
	}
	s->expires = ++all->clock + (s->commands > 1 ? GRACE : 0);
	return s;
}

/* About as much as the stream has read, which bounds the waste. */
static uint64_t window_of(const struct streams *all, const struct stream *s)
{
	const uint64_t most = min_u64(READ_AHEAD_MIN + s->run, READ_AHEAD_MAX);
	unsigned level = level_of(s->commands);

	/* The gaps of a reader that skips would be read in vain. */
	if (!level || s->asked < s->passed - s->passed / GAP_SHARE)
		return 0;
	while (level < STREAM_LEVELS && all->levels[level].went_on >= all->levels[level].ended)
		level++;
	if (level >= STREAM_LEVELS)
		return most;
	if (level == level_of(s->commands))
		return 0;
	return min_u64(most, ((UINT64_C(1) << level) - s->commands) * (s->run / s->commands));
}

uint64_t streams_wanted(const struct streams *all, const struct stream *s)
{
	const uint64_t window = window_of(all, s);
	const uint64_t lacking = window - min_u64(window, s->ahead - s->next);

	return lacking >= min_u64(window / 2, IO_UNIT_MAX) ? min_u64(lacking, IO_UNIT_MAX) : 0;
}
