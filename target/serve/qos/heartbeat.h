/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recognises the heartbeats and lease renewals of one session on one LU, by their addresses.
 *
 * Cluster software writes or reads the same sector again and again. sanlock and OCFS2 also read the
 * sectors of all hosts, which lie around it. With sectors of 4 KiB, which it also chooses for that
 * physical block size, sanlock reads 8 MiB. So lengths do not tell a renewal from the I/O of a VM.
 *
 * Other commands can match, too. So a match may change the order of commands, but not their cost.
 * The code is pure. Offsets and lengths are bytes. All zeroes is an empty history.
 */
#ifndef TARGET_QOS_HEARTBEAT_H
#define TARGET_QOS_HEARTBEAT_H

#include <stdint.h>

enum {
	/*
	 * sanlock renews every 20 s. A session that starts more commands in that time gets through
	 * a queue of 128 in 5 s.
	 */
	HEARTBEAT_HISTORY = 512,
	HEARTBEAT_SECTOR_MAX = 4096,
	HEARTBEAT_AREA = 8 << 20,
};

struct block_access {
	uint64_t off, len; /* len is 0 for a command without a single range */
	bool writes;
};

struct heartbeat_history {
	uint64_t count; /* of all commands that were noted */
	struct heartbeat_entry {
		uint64_t sector : 63; /* its offset / 512 */
		uint64_t written : 1;
	} ring[HEARTBEAT_HISTORY];
};

enum heartbeat_match {
	HEARTBEAT_NO,
	HEARTBEAT_POSSIBLE, /* a longer read in the area of a sector that was written once */
	HEARTBEAT_LIKELY,   /* the same after several writes, or a repeated access to a sector */
};

static inline bool heartbeat_is_sector(struct block_access access)
{
	return access.len && access.len <= HEARTBEAT_SECTOR_MAX;
}

/* Needs heartbeat_is_sector(). */
void heartbeat_note(struct heartbeat_history *history, struct block_access access);
/* Searches all of the history, so it is for slow queues. */
enum heartbeat_match heartbeat_match(const struct heartbeat_history *history,
				     struct block_access access);

#endif
