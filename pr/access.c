/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The access matrix (SPC-4 5.13.1, tables 65 and 66; SBC-3 table 13). It says which classes of
 * commands a nexus may use, depending on the type of the reservation and on whether the nexus is
 * registered or holds it. The command table has the class of each command.
 */
#include "pr/state.h"

#define C(class) (1u << (class))

enum pr_role { ROLE_NONE, ROLE_REGISTERED, ROLE_HOLDER, ROLE_COUNT };

enum {
	/* Allowed in every column of table 65. pr_out() itself decides by table 66. */
	ALWAYS = C(PRC_FREE) | C(PRC_INFO) | C(PRC_PR_IN) | C(PRC_PR_OUT),
	READS = ALWAYS | C(PRC_READ),
	READS_WRITES = READS | C(PRC_WRITE),
	/*
	 * For these nexuses RESERVE and RELEASE return GOOD and do nothing, by the CRH rules (SPC-4
	 * 5.13.3).
	 */
	EVERYTHING = READS_WRITES | C(PRC_RESERVE),
};

/* clang-format off */
static const uint32_t matrix[PR_EXCLUSIVE_ACCESS_AR + 1][ROLE_COUNT] = {
	/*			     unregistered	registered	holder */
	[PR_WRITE_EXCLUSIVE]	= { READS,		READS,		EVERYTHING },
	[PR_EXCLUSIVE_ACCESS]	= { ALWAYS,		ALWAYS,		EVERYTHING },
	[PR_WRITE_EXCLUSIVE_RO]	= { READS,		EVERYTHING,	EVERYTHING },
	[PR_EXCLUSIVE_ACCESS_RO] = { ALWAYS,		EVERYTHING,	EVERYTHING },
	[PR_WRITE_EXCLUSIVE_AR]	= { READS,		EVERYTHING,	EVERYTHING },
	[PR_EXCLUSIVE_ACCESS_AR] = { ALWAYS,		EVERYTHING,	EVERYTHING },
};
/* clang-format on */

uint32_t pr_access(const struct pr_state *s, const struct nexus *who)
{
	enum pr_role role = ROLE_NONE;
	int i;

	/*
	 * Without a reservation, registrations only restrict RESERVE and RELEASE (SPC-2 5.5.1).
	 * reserve6.c checks that, because it depends on who is registered.
	 */
	if (s->type == PR_NONE)
		return EVERYTHING;
	i = pr_find(s, who);
	if (i >= 0)
		role = pr_is_holder(s, (unsigned)i) ? ROLE_HOLDER : ROLE_REGISTERED;
	return matrix[s->type][role];
}
