/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drives that are saturated (serve/qos/drive.h), and the hosts whose commands wait for them.
 * Any copy saturates its drive, so this is no problem and raises no alert. Threads: as for query.h.
 */
#ifndef TARGET_STATUS_QUERY_SATURATION_H
#define TARGET_STATUS_QUERY_SATURATION_H

#include "target/admin/status/query.h"

/* A new array "saturated_drives" (holdfast-control(7)) for these LUs. NULL: out of memory. */
json_t *query_saturation_json(const struct query_lu *lus, unsigned n);

#endif
