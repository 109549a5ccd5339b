/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds what hangs in the disks of LUs that several gateways serve, and reads pieces of these disks
 * for target/cluster/reach_vote.c, which decides what that means.
 */
#ifndef TARGET_LU_REACH_H
#define TARGET_LU_REACH_H

#include <stdbool.h>
#include <stdint.h>

struct piece;
struct lu;
struct served;

/* Looks for I/O that hangs. To be called every second, within a visit. Not on a reactor. */
void reach_look(const struct served *s);
/*
 * Opening or closing the LU hangs; since: when it began. whole: any part of its disk may be the
 * cause. To be called every second. Any thread; does not block.
 */
void reach_stuck(const struct lu *lu, uint64_t since, bool whole);
/*
 * Another gateway asks whether this one can read a piece: share_can() follows if so. Returns false
 * if that cannot be tried now. Within a visit; any thread; does not block.
 */
bool reach_answer(const struct lu *lu, const struct piece *piece);
/* Whether a piece is being read at this moment: then the process must not end by exit(). */
bool reach_busy(void);

#endif
