/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/drives.h"

#include "tests/sim/sim.h"

enum { SEEDS_OF_A_KIND = 2000000, COMMAND = WINDOW_COMMAND + 4096, TINY_COMMANDS = 6 };

static unsigned case_commands, case_iops;
static uint64_t longest_ns;

void drives_set_window(unsigned commands)
{
	case_commands = commands;
}

void drives_set_iops(unsigned iops)
{
	case_iops = iops;
}

uint64_t drives_id(unsigned lun)
{
	if (world.directed)
		return case_commands ? 1 : 0;
	/* Not drawn, so that the other seeds keep their meaning. */
	if (sim_seed / SEEDS_OF_A_KIND % 2 == 0)
		return 0;
	return world.isolation || sim_seed % 3 == 0 ? 1 + lun : 1;
}

uint64_t drives_longest_ns(void)
{
	return longest_ns;
}

struct drive *sim_drive_find(uint64_t id)
{
	return drive_get(id, (uint64_t)(world.directed ? case_commands : 1) * COMMAND);
}

/* In a world, the window also comes and goes. */
void sim_drive_window_note(struct drive_window *w, uint64_t cost, uint64_t latency_ns, uint64_t now,
			   struct window_load load)
{
	if (case_iops)
		w->steady.rate = (double)case_iops * COMMAND / SEC;
	if (latency_ns > longest_ns)
		longest_ns = latency_ns;
	if (!world.directed && rnd_chance(w->size ? 20 : 200))
		w->size = rnd_below(TINY_COMMANDS + 1) * COMMAND;
}
