/* SPDX-License-Identifier: Apache-2.0 */
/* A library for LD_PRELOAD that makes holdfastd leak memory, for the test of the fixtures. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

__attribute__((constructor)) static void leak(void)
{
	static void *volatile lost;

	if (strcmp(program_invocation_short_name, "holdfastd") != 0)
		return;
	/* Several, because a stale pointer on the stack may hide the last. */
	for (int i = 0; i < 10; i++)
		lost = malloc(1234);
	free(lost);
}
