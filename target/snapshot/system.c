/* SPDX-License-Identifier: Apache-2.0 */
/* The clock and random numbers for all of this folder. */
#include <openssl/rand.h>
#include <stdlib.h>
#include <time.h>

#include "target/snapshot/provider.h"

int64_t snapshot_now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec;
}

uint64_t snapshot_random(void)
{
	uint64_t n = 0;

	while (!n)
		if (RAND_bytes((unsigned char *)&n, sizeof(n)) != 1)
			abort(); /* equal ids would let an increment be applied to the wrong base */
	return n;
}
