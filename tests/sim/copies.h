/* SPDX-License-Identifier: Apache-2.0 */
/* Copy offload: the hosts' commands (copy_commands.c) and their rules (copy_oracle.c). */
#ifndef TESTS_SIM_COPIES_H
#define TESTS_SIM_COPIES_H

#include "tests/sim/sim.h"
#include "tests/tools/odx.h"

enum { COPY_RANGES = 8, XCOPY_LIST_LEN = 108 };

/* The blocks of a LUN that a command names, in the order of its list. */
struct copy_blocks {
	unsigned lun, n; /* n is 0 for the zero token */
	struct rod_range ranges[COPY_RANGES];
};

/* What a command of copy offload has beyond struct cmd. */
struct copy_cmd {
	struct copy_blocks from, to; /* POPULATE TOKEN has no `to` */
	uint64_t skip;		     /* blocks of `from` that come before the copy */
	/* WRITE USING TOKEN: the command that made its token. Its report: the command asked for. */
	const struct cmd *about;
	bool reported; /* a report about it was sent */

	/* The oracle's. */
	uint64_t answered_at_send[LUNS]; /* as in struct cmd */
	bool source_writable; /* for certain, when its token was made or its first unit began */
	uint32_t short_count; /* blocks; from the sense data */
	uint64_t spoiled;     /* the first position where a clone has put newer data, plus 1 */
};

/* ---- copy_commands.c ---- */

void copy_world_make(void);  /* changes a world that world_make() has drawn */
void copy_world_start(void); /* fills the disks */
/* Makes c, which has its path and LUN, a command of copy offload. */
void copy_command_make(struct cmd *c);
/* A host has learnt the token that `populate` made, and any host may use it from now on. */
void copy_token_learnt(const struct cmd *populate, const struct rod_token *token);
/* EXTENDED COPY between two LUNs of the running daemon. The list has XCOPY_LIST_LEN bytes. */
void xcopy_build(uint8_t cdb[16], uint8_t *list, unsigned from_lun, unsigned to_lun,
		 struct rod_range from, uint64_t to_lba);

/* ---- copy_oracle.c ---- */

bool cmd_copies(const struct cmd *c); /* WRITE USING TOKEN or EXTENDED COPY */
/* The LUNs whose disks c needs, and the one that it was sent to, as bits. */
unsigned cmd_luns(const struct cmd *c);
/* Whether the answer to c has told its host that this block is written. */
bool cmd_acknowledges(const struct cmd *c, uint64_t block);
void copy_sent(struct cmd *c);
void copy_check_submit(const struct unit *u);
void copy_check_effect(const struct unit *u, uint64_t block, const uint8_t *data);
void copy_check_answer(struct cmd *c);
/* The abort of c, which the daemon read at `since`, is answered. */
void copy_check_abort(const struct cmd *c, uint64_t since);
void copies_stats(void);

#endif
