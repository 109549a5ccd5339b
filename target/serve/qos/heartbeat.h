/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recognises the heartbeats and lease renewals of one session on one LU, by their addresses.
 *
 * Cluster software writes or reads the same single block again and again. sanlock and OCFS2 also
 * read the blocks of all hosts, which lie around it. sanlock's read has 1 to 8 MiB, so its length
 * does not tell it from the I/O of a VM.
 *
 * Other commands can match, too. So a match may change the order of commands, but not their cost.
 * The code is pure. All zeroes is an empty history.
 */
#ifndef TARGET_QOS_HEARTBEAT_H
#define TARGET_QOS_HEARTBEAT_H

#include <stdbool.h>
#include <stdint.h>

enum {
	/*
	 * sanlock renews every 20 s. A session that starts more commands in that time gets through
	 * a queue of 128 in 5 s.
	 */
	HEARTBEAT_HISTORY = 512,
	HEARTBEAT_AREA_BLOCKS = 2048, /* sanlock has one block for each of 2,000 hosts */
};

struct block_access {
	uint64_t lba, blocks;
	bool writes;
};

struct heartbeat_history {
	uint64_t count;			  /* of all commands that were noted */
	uint64_t lbas[HEARTBEAT_HISTORY]; /* of the last ones, as a ring */
};

/* Remembers the command if it has a single block. */
void heartbeat_note(struct heartbeat_history *history, struct block_access access);
/* Whether the command repeats a remembered one, or is a longer read in the area of one. */
bool heartbeat_matches(const struct heartbeat_history *history, struct block_access access);

#endif
