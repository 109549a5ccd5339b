/* SPDX-License-Identifier: Apache-2.0 */
/* medium.c: what the oracle expects in the blocks. Only for the oracle. */
#ifndef TESTS_SIM_MEDIUM_H
#define TESTS_SIM_MEDIUM_H

#include "tests/sim/sim.h"

void medium_start(void);
void medium_stop(void);
/* The block has new content from now on, written by u (or NULL). */
void medium_effect(unsigned lun, uint64_t block, const uint8_t *data, const struct unit *u);
/*
 * A command that u must not overwrite (rules 16 and 30), was answered GOOD, and whose data in this
 * block is not what u now puts there; or NULL.
 */
const struct cmd *medium_newer(const struct unit *u, uint64_t block, const uint8_t *data);
const uint8_t *medium_now(unsigned lun, uint64_t block);
/* Whether the block ever had this content between two times, both included. */
bool medium_had(unsigned lun, uint64_t block, const uint8_t *data, uint64_t from, uint64_t to);
/* The same, or it got this content later from a unit that was in the backend at `to`. */
bool medium_had_begun(unsigned lun, uint64_t block, const uint8_t *data, uint64_t from,
		      uint64_t to);
/* c, a READ with FUA, was answered, so the data that it returned is durable. */
void medium_read_durable(const struct cmd *c);
/*
 * c was answered GOOD, so its data is durable. For a flush: all data that was answered before the
 * flush was sent.
 */
void medium_durable(struct cmd *c);
void medium_flushed(struct cmd *c);
/* Found after a loss of power, or of a cache. */
void medium_found(unsigned lun, uint64_t block, const uint8_t *data, bool stable);

#endif
