/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/api/rate_limit.h"

bool api_rate_take(struct api_rate_limit *l, const char *address, uint64_t now_ns)
{
	const uint64_t second = 1000000000;
	uint64_t *spent, next;
	uint32_t hash = 0;

	while (*address)
		hash = hash * 31 + (uint8_t)*address++;
	spent = &l->spent_ns[hash % API_RATE_SLOTS];
	next = (*spent > now_ns ? *spent : now_ns) + second / l->per_second;
	if (next > now_ns + API_RATE_BURST_S * second)
		return false;
	*spent = next;
	return true;
}
