/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drives below the simulation's disks (target/serve/qos/drive.h). Worlds are too short for a
 * drive to find its window, so the simulation sets it: in worlds with tiny windows, and in cases
 * that ask for one. All other disks have no drive, like memory.
 */
#ifndef TESTS_SIM_DRIVES_H
#define TESTS_SIM_DRIVES_H

#include "target/serve/qos/drive.h"

/* For a case, before server_start(): all disks are on one drive, with room for so many commands. */
void drives_set_window(unsigned commands);
/* Likewise: its window has measured this speed. */
void drives_set_iops(unsigned iops);
uint64_t drives_id(unsigned lun); /* for backend.drive */
uint64_t drives_longest_ns(void); /* of the latencies that windows were told */

/* In place of the daemon's functions. */
struct drive *sim_drive_find(uint64_t id);
void sim_drive_window_note(struct drive_window *w, uint64_t cost, uint64_t latency_ns, uint64_t now,
			   struct window_load load);

#endif
