/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports an edit of the file that admits somebody without a CHAP secret (impact_secrets.h). A
 * reload refuses it without --force. A start applies it, because keeping the earlier ACL could shut
 * out the hosts that the edit was made for.
 */
#ifndef TARGET_LIVE_OPENED_TARGETS_H
#define TARGET_LIVE_OPENED_TARGETS_H

#include "target/config/config.h"

/* Writes why a reload from `now` to `next` is refused for that, or "". Pure. */
void opened_targets_describe(const struct config *now, const struct config *next, char *why,
			     size_t size);
/*
 * At a start, before c is stored as the applied configuration: an incident for each target that c
 * has opened, unless its `initiators` has "*". May block.
 */
void opened_targets_report(const struct config *c);

#endif
