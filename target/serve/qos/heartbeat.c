/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/qos/heartbeat.h"

#include "target/runtime/base/min.h"

void heartbeat_note(struct heartbeat_history *history, struct block_access access)
{
	if (access.blocks == 1)
		history->lbas[history->count++ % HEARTBEAT_HISTORY] = access.lba;
}

static bool has_block_in(const struct heartbeat_history *history, uint64_t first, uint64_t end)
{
	const uint64_t count = min_u64(history->count, HEARTBEAT_HISTORY);

	for (uint64_t i = 0; i < count; i++)
		if (history->lbas[i] - first < end - first)
			return true;
	return false;
}

bool heartbeat_matches(const struct heartbeat_history *history, struct block_access access)
{
	const uint64_t end = access.lba + access.blocks;

	if (access.blocks == 1)
		return has_block_in(history, access.lba, end);
	if (access.writes || !access.blocks || access.blocks > HEARTBEAT_AREA_BLOCKS)
		return false;
	/* The host may split the read, and then only one part has its own block. */
	return has_block_in(history, end - min_u64(end, HEARTBEAT_AREA_BLOCKS),
			    access.lba + HEARTBEAT_AREA_BLOCKS);
}
