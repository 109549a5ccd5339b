/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether all gateways give a disk the same LUN numbers. The owner keeps its own in the word `lun`
 * of the LUN's traits (lun_fingerprint.h), and standby gateways compare. A difference draws only a
 * warning, because no data is at risk, and numbers are changed on one gateway after the other.
 *
 * The value is NUMBER, or NUMBER+HASH if the target's `hosts` give some hosts other numbers. HASH,
 * 8 hex digits, is the sum of the CRC-32Cs of "HOST NUMBER" for each of them.
 */
#ifndef TARGET_CLUSTER_LUN_NUMBERS_H
#define TARGET_CLUSTER_LUN_NUMBERS_H

#include <stddef.h>

struct config_lun;
struct config_target;
struct share;

/* This gateway now has the LUN as l of target t. s may be NULL. Any thread. */
void lun_numbers_set(struct share *s, const struct config_target *t, const struct config_lun *l);
/*
 * Returns how many LUNs have other numbers here than on their owner, and if any, writes a sentence
 * about one of them. Any thread.
 */
unsigned lun_numbers_differ(char *why, size_t size);

#endif
