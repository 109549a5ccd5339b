/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maps the table of switch.h. This file is linked into every program by itself, so the simulation
 * neither renames its calls nor resets its variable.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/mutate/switch.h"

struct mutant *mutant_table;

/* A process that cannot map the table runs without mutants, so it never causes a false catch. */
__attribute__((constructor)) static void table_map(void)
{
	const char *path = getenv("HF_MUTANTS");
	const int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
	void *table = MAP_FAILED;
	struct stat st;

	if (fd < 0)
		return;
	if (!fstat(fd, &st))
		table = mmap(NULL, (size_t)st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (table != MAP_FAILED)
		mutant_table = table;
	close(fd);
}
