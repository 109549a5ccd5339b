/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_doctor.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "target/tools/cli/terminal/cli_error.h"

enum { EXIT_USAGE = 2 };

int cli_doctor(int argc, char **argv)
{
	static char name[] = "holdfast-doctor";
	char path[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", path, sizeof(path) - sizeof(name) - 1);
	char *slash;

	argv[0] = name;
	path[n > 0 ? n : 0] = 0;
	slash = strrchr(path, '/');
	if (slash) {
		memcpy(slash + 1, name, sizeof(name));
		execv(path, argv);
	}
	execvp(name, argv);
	cli_fail(TXN_FILE,
		 "cannot run %s: %s (it must be installed in the directory of this "
		 "program or in PATH)",
		 name, strerror(errno));
	return EXIT_USAGE;
}
