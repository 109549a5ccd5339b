/* SPDX-License-Identifier: Apache-2.0 */
/* Automatic LUN numbers. A number that hosts have seen comes back as late as possible. */
#ifndef TARGET_LIVE_LUN_NUMBER_H
#define TARGET_LIVE_LUN_NUMBER_H

#include "scsi/limits.h"
#include "target/config/config.h"

/*
 * Returns the highest number that the target or one of its hosts ever had, plus one. After LUN_MAX
 * it is the lowest number that was never used, and then the one that has been free longest. Stale
 * numbers come last. -1: all are in use. A thread that may block.
 *
 * stale: zeroed; gets the free numbers at which a host may still have a device.
 */
int lun_number_next(const struct config_target *t, const char *state_dir, bool stale[LUN_MAX + 1]);

#endif
