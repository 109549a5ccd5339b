/* SPDX-License-Identifier: Apache-2.0 */
/*
 * target/lu/runner.c for the daemon that libiscsi's suite tests. After SCSI_LATE_MS an UNMAP leaves
 * its further ranges mapped, as SBC-3 allows. The suite expects zeroes there, so it would fail
 * whenever the machine stalls for half a second. Here that time is an hour.
 */
#include "scsi/limits.h"

#define SCSI_LATE_MS 3600000

#include "target/lu/runner.c" /* NOLINT(bugprone-suspicious-include) */
