/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/qos/heartbeat.h"

#include <assert.h>

#include "target/runtime/base/min.h"

enum {
	SECTOR_SHIFT = 9,
	CANDIDATES_MAX = 32, /* bounds the search where a VM has written many sectors */
};

void heartbeat_note(struct heartbeat_history *history, struct block_access access)
{
	assert(heartbeat_is_sector(access));
	history->ring[history->count++ % HEARTBEAT_HISTORY] =
		(struct heartbeat_entry){ .sector = access.off >> SECTOR_SHIFT,
					  .written = access.writes };
}

static uint64_t entry_count(const struct heartbeat_history *history)
{
	return min_u64(history->count, HEARTBEAT_HISTORY);
}

static unsigned count_accesses(const struct heartbeat_history *history, uint64_t sector,
			       bool only_writes)
{
	unsigned count = 0;

	for (uint64_t i = 0; i < entry_count(history); i++)
		count += history->ring[i].sector == sector &&
			 (history->ring[i].written || !only_writes);
	return count;
}

/* The host splits the read, and only one part has its own sector. */
static enum heartbeat_match match_area(const struct heartbeat_history *history,
				       struct block_access read)
{
	const uint64_t end = read.off + read.len;
	const uint64_t from = (end - min_u64(end, HEARTBEAT_AREA)) >> SECTOR_SHIFT;
	const uint64_t to = (read.off + HEARTBEAT_AREA) >> SECTOR_SHIFT;
	unsigned candidates = 0;

	for (uint64_t i = 0; i < entry_count(history) && candidates < CANDIDATES_MAX; i++) {
		const struct heartbeat_entry entry = history->ring[i];

		if (!entry.written || entry.sector < from || entry.sector >= to)
			continue;
		if (count_accesses(history, entry.sector, true) > 1)
			return HEARTBEAT_LIKELY;
		candidates++;
	}
	return candidates ? HEARTBEAT_POSSIBLE : HEARTBEAT_NO;
}

enum heartbeat_match heartbeat_match(const struct heartbeat_history *history,
				     struct block_access access)
{
	if (heartbeat_is_sector(access))
		return count_accesses(history, access.off >> SECTOR_SHIFT, false) ? HEARTBEAT_LIKELY
										  : HEARTBEAT_NO;
	if (access.writes || !access.len || access.len > HEARTBEAT_AREA)
		return HEARTBEAT_NO;
	return match_area(history, access);
}
