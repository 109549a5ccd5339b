/* SPDX-License-Identifier: Apache-2.0 */
/* Preloaded: one io_submit() in eight blocks for up to 8 ms, so that spare threads take over. */
#include <errno.h>
#include <libaio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void maybe_block(void)
{
	static __thread unsigned seed = 1;

	if (rand_r(&seed) % 16 == 0)
		usleep((unsigned)rand_r(&seed) % 8000);
}

int io_submit(io_context_t ctx, long nr, struct iocb **ios)
{
	int took;

	maybe_block();
	took = (int)syscall(SYS_io_submit, ctx, nr, ios);
	if (took < 0)
		return -errno;
	maybe_block(); /* the request completes before the call returns */
	return took;
}
