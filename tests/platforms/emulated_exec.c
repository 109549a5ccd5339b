/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a daemon under qemu-user execute itself for an upgrade, without a handler in binfmt_misc.
 * Link it with --wrap=fexecve,--wrap=posix_spawnp.
 */
#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define QEMU "/usr/bin/qemu-aarch64"
#define FDS  "/proc/self/fd/"

enum { WORDS_MAX = 32 };

typeof(posix_spawnp) real_spawn __asm__("__real_posix_spawnp");
typeof(posix_spawnp) emulated_spawn __asm__("__wrap_posix_spawnp");
typeof(fexecve) emulated_exec __asm__("__wrap_fexecve");

static char **qemu_command(char *words[WORDS_MAX], const char *program, char *const argv[])
{
	unsigned n = 0;

	words[n++] = QEMU;
	words[n++] = "-0";
	words[n++] = argv[0];
	words[n++] = (char *)program;
	while (*argv++) {
		if (n == WORDS_MAX)
			abort();
		words[n++] = *argv;
	}
	return words;
}

int emulated_spawn(pid_t *pid, const char *program, const posix_spawn_file_actions_t *files,
		   const posix_spawnattr_t *attr, char *const argv[], char *const env[])
{
	char *words[WORDS_MAX];

	/* QEMU makes vfork() a fork(), so the C library cannot report that the exec has failed. */
	if (strchr(program, '/') && access(program, F_OK))
		return errno;
	if (strncmp(program, FDS, strlen(FDS)) != 0)
		return real_spawn(pid, program, files, attr, argv, env);
	return real_spawn(pid, QEMU, files, attr, qemu_command(words, program, argv), env);
}

int emulated_exec(int fd, char *const argv[], char *const env[])
{
	char *words[WORDS_MAX], link[32], program[PATH_MAX];

	/* The exec closes the descriptor. */
	snprintf(link, sizeof(link), FDS "%d", fd);
	return realpath(link, program) ? execve(QEMU, qemu_command(words, program, argv), env) : -1;
}
