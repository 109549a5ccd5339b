/* SPDX-License-Identifier: Apache-2.0 */
/* Creating a LUN's file and the daemon's directories: order of syncs, crashes, errors and races. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backends/file/file_create.h"
#include "target/state/state_file.h"
#include "tests/unit/unit.h"

enum { SIZE = 1 << 20 };

static char top[] = "/var/tmp/hf-create-XXXXXX";
static const char path[] = "disk.img", temporary[] = ".disk.img.creating";

/* One letter for each fsync(): f for a file, d for the top directory; capital if path exists. */
static char syncs[8];
static int (*at_sync)(void); /* returns 0 or an errno for fsync() */
static void (*at_lock)(void);
static bool no_noreplace; /* as on NFS */

int real_fsync(int fd) __asm__("__real_fsync");
int wrap_fsync(int fd) __asm__("__wrap_fsync");
int real_flock(int fd, int how) __asm__("__real_flock");
int wrap_flock(int fd, int how) __asm__("__wrap_flock");
int real_rename(int a, const char *from, int b, const char *to,
		unsigned flags) __asm__("__real_renameat2");
int wrap_rename(int a, const char *from, int b, const char *to,
		unsigned flags) __asm__("__wrap_renameat2");

static bool exists(const char *name)
{
	return !access(name, F_OK);
}

int wrap_fsync(int fd)
{
	const size_t n = strlen(syncs);
	struct stat st, dir;

	if (fstat(fd, &st) || stat(top, &dir) || n + 1 >= sizeof(syncs))
		abort();
	syncs[n] = (exists(path) ? "FD" : "fd")[st.st_ino == dir.st_ino];
	errno = at_sync ? at_sync() : 0;
	return errno ? -1 : real_fsync(fd);
}

int wrap_flock(int fd, int how)
{
	if (at_lock)
		at_lock();
	return real_flock(fd, how);
}

int wrap_rename(int a, const char *from, int b, const char *to, unsigned flags)
{
	errno = EINVAL;
	return no_noreplace ? -1 : real_rename(a, from, b, to, flags);
}

static void reset(void)
{
	(void)remove(path);
	(void)remove(temporary);
	memset(syncs, 0, sizeof(syncs));
	at_sync = NULL;
	at_lock = NULL;
}

static off_t size_of(const char *name)
{
	struct stat st;

	return stat(name, &st) ? -1 : st.st_size;
}

/* Returns 0 or -errno. */
static int create(uint64_t size)
{
	const int fd = file_create(path, O_RDWR, size, false);

	return fd < 0 ? fd : close(fd);
}

static void test_syncs(void)
{
	reset();
	CU_ASSERT(create(SIZE) == 0 && size_of(path) == SIZE && !exists(temporary));
	CU_ASSERT(!strcmp(syncs, "fD"));
	reset();
	CU_ASSERT(state_make_dir(path) == 0 && state_make_dir(path) == 0);
	CU_ASSERT(!strcmp(syncs, "D"));
	CU_ASSERT(state_make_dir("no/such") == -ENOENT);
}

static int die(void)
{
	return raise(SIGKILL);
}

static void test_killed(void)
{
	int status = 0;
	pid_t pid;

	reset();
	pid = fork();
	if (!pid) {
		at_sync = die;
		_exit(create((uint64_t)2 * SIZE));
	}
	CU_ASSERT(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status));
	CU_ASSERT(!exists(path) && exists(temporary));
	CU_ASSERT(create(SIZE) == 0 && size_of(path) == SIZE && !exists(temporary));
}

static int fail_file(void)
{
	return EIO;
}

static int fail_directory(void)
{
	return exists(path) ? EIO : 0;
}

static void test_failed_sync(void)
{
	for (unsigned i = 0; i < 2; i++) {
		reset();
		at_sync = i ? fail_directory : fail_file;
		CU_ASSERT(create(SIZE) == -EIO && !exists(path) && !exists(temporary));
	}
}

static int administrator_creates(void)
{
	return close(open(path, O_WRONLY | O_CREAT, 0600));
}

static void test_replaces_nothing(void)
{
	for (unsigned i = 0; i < 2; i++) {
		no_noreplace = !i;
		reset();
		at_sync = administrator_creates;
		CU_ASSERT(create(SIZE) == -EEXIST && size_of(path) == 0 && !exists(temporary));
		reset();
		CU_ASSERT(create(SIZE) == 0 && size_of(path) == SIZE);
	}
}

static int other_daemon_begins(void)
{
	at_sync = NULL;
	CU_ASSERT(create((uint64_t)2 * SIZE) == -EEXIST);
	return 0;
}

static void other_daemon_finishes(void)
{
	at_lock = NULL;
	CU_ASSERT(create(SIZE) == 0);
}

static void third_daemon_begins(void)
{
	other_daemon_finishes();
	CU_ASSERT(!close(open(temporary, O_WRONLY | O_CREAT, 0600)));
}

static void test_two_daemons(void)
{
	reset();
	at_sync = other_daemon_begins;
	CU_ASSERT(create(SIZE) == 0 && size_of(path) == SIZE);
	reset();
	at_lock = other_daemon_finishes;
	CU_ASSERT(create((uint64_t)2 * SIZE) == -EEXIST && size_of(path) == SIZE);
	reset();
	at_lock = third_daemon_begins;
	CU_ASSERT(create((uint64_t)2 * SIZE) == -EEXIST && size_of(path) == SIZE);
}

static void leave_temporary(void)
{
	const int fd = open(temporary, O_WRONLY | O_CREAT, 0600);

	CU_ASSERT(write(fd, "x", 1) == 1 && !close(fd));
}

static void test_old_data_is_dropped(void)
{
	char first = 1;
	int fd;

	reset();
	leave_temporary();
	fd = file_create(path, O_RDWR, SIZE, false);
	CU_ASSERT(pread(fd, &first, 1, 0) == 1 && first == 0 && !close(fd));
}

static void test_links_are_not_emptied(void)
{
	static const char other[] = "other.img";

	for (unsigned i = 0; i < 2; i++) {
		reset();
		leave_temporary();
		CU_ASSERT(!rename(temporary, other) && !(i ? symlink : link)(other, temporary));
		CU_ASSERT(create(SIZE) < 0 && !exists(path) && size_of(other) == 1);
		CU_ASSERT(!remove(other));
	}
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_syncs),
		UNIT(test_killed),
		UNIT(test_failed_sync),
		UNIT(test_replaces_nothing),
		UNIT(test_two_daemons),
		UNIT(test_old_data_is_dropped),
		UNIT(test_links_are_not_emptied),
	};
	int rc;

	if (!mkdtemp(top) || chdir(top))
		return 1;
	rc = unit_run("file_create", tests, sizeof(tests) / sizeof(tests[0]));
	reset();
	return rmdir(top) ? 1 : rc;
}
