/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a handover opens and reads the descriptor for errors of unfinished write-back
 * (backends/file/file_handover.c). test_backend_file.c tests it with a device that really fails.
 */
#include <fcntl.h>
#include <stdarg.h>

#include "backends/file/file.h"
#include "tests/unit/backend_suite.h"

enum { MIB = 1 << 20, PAUSE_US = 200000 };

static char dir[200], path[sizeof(dir) + 8], err[256];
static const struct backend_options options = {
	.type = "file", .path = path, .size = MIB, .block_size = 512, .name = "lun-a"
};

/* ---- a file system that fails and hangs ------------------------------------------------------ */

static atomic_int failing_fd = -1;
static atomic_bool reopen_hangs;
static atomic_uint reopens_hung;
static struct file_sync *fails_before_reopen;
/* What this thread has asked to sleep. Unlike a clock, that does not count stalls. */
static _Thread_local uint64_t slept_us;
static _Thread_local bool patient;

int mock_sync_file_range(int fd, off_t off, off_t len, unsigned flags) __asm__("sync_file_range");
int mock_open(const char *name, int flags, ...) __asm__("open");
int mock_usleep(useconds_t us) __asm__("usleep");

int mock_sync_file_range(int fd, off_t off, off_t len, unsigned flags)
{
	errno = EIO;
	return fd == failing_fd ? -1 : 0;
}

int mock_open(const char *name, int flags, ...)
{
	static const char prefix[] = "/proc/self/fd/";
	mode_t mode = 0;
	va_list args;

	va_start(args, flags);
	if (flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(args, mode_t);
	va_end(args);
	if (strncmp(name, prefix, sizeof(prefix) - 1) != 0)
		return openat(AT_FDCWD, name, flags, mode);
	if (fails_before_reopen) {
		pthread_mutex_lock(&fails_before_reopen->lock);
		fails_before_reopen->error = -EIO;
		pthread_mutex_unlock(&fails_before_reopen->lock);
	}
	if (reopen_hangs) {
		reopens_hung++;
		sleep(UNIT_HANG_S);
	}
	return openat(AT_FDCWD, name, flags, mode);
}

/* Makes the limit for open(2) a guard against hangs, except in the test of that limit. */
int mock_usleep(useconds_t us)
{
	const uint64_t real_us = patient ? (uint64_t)us * UNIT_HANG_MS * 1000 / PAUSE_US : us;
	const struct timespec time = { (time_t)(real_us / 1000000),
				       (long)(real_us % 1000000 * 1000) };

	slept_us += us;
	return nanosleep(&time, NULL);
}

/* ---- the tests ------------------------------------------------------------------------------- */

/* Returns an open file, as the old program has it just before backend_save(). */
static struct backend *old_new(void)
{
	struct backend *be;

	CU_ASSERT_EQUAL_FATAL(backend_open(&options, &be, err, sizeof(err)), 0);
	backend_unuse(be);
	return be;
}

static void save_unfinished(struct backend *be, struct backend_handover *h)
{
	patient = true;
	backend_save(be, false, h);
	patient = false;
	CU_ASSERT_FATAL(h->observer >= 0);
}

/* Its own descriptor gets the errors, and each further one would lengthen the hosts' pause. */
static void test_idle_file_gives_none(void)
{
	struct backend *be = old_new();
	struct backend_handover h;

	CU_ASSERT_FATAL(UNIT_AWAIT(backend_rest(be)));
	backend_save(be, true, &h);
	CU_ASSERT(h.fd >= 0);
	CU_ASSERT_EQUAL(h.observer, -1);
	backend_close(be);
}

/* Returns the result of the new program's first flush, after the old write-back has failed. */
static int flush_after_late_error(bool replace_file)
{
	struct backend *be = old_new();
	struct backend_handover h;
	int r;

	save_unfinished(be, &h);
	backend_close(be);
	failing_fd = h.observer;
	if (replace_file)
		CU_ASSERT_FATAL(!unlink(path));
	CU_ASSERT_EQUAL_FATAL(backend_new(&options, &be, err, sizeof(err)), 0);
	backend_inherit(be, &h);
	CU_ASSERT_EQUAL_FATAL(backend_retry(be), 0);
	r = suite_io(be, IO_FLUSH, 0, 0, NULL);
	failing_fd = -1;
	backend_close(be);
	return r;
}

static void test_same_file_gets_error(void)
{
	CU_ASSERT_EQUAL(flush_after_late_error(false), -EIO);
}

/* Both files are in one file system, so only their inodes differ. */
static void test_other_file_gets_no_error(void)
{
	CU_ASSERT_EQUAL(flush_after_late_error(true), 0);
}

/* The kernel does not report such an error to the observer. */
static void test_error_just_before_open_is_saved(void)
{
	struct backend *be = old_new();
	struct backend_handover h;

	fails_before_reopen = &((struct file *)be->priv)->sync;
	save_unfinished(be, &h);
	fails_before_reopen = NULL;
	CU_ASSERT_EQUAL(h.error, EIO);
	close(h.observer);
	backend_close(be);
}

/* This must be the last test, because the process opens no observer afterwards. */
static void test_hung_open_pauses_hosts_once(void)
{
	struct backend *be = old_new();
	struct backend_handover h;

	reopen_hangs = true;
	slept_us = 0;
	for (unsigned lun = 0; lun < 2; lun++) {
		backend_save(be, false, &h);
		CU_ASSERT_EQUAL(h.observer, -1);
		CU_ASSERT_EQUAL(slept_us, PAUSE_US);
	}
	CU_ASSERT(UNIT_AWAIT(reopens_hung == 1));
	backend_close(be);
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_idle_file_gives_none),	UNIT(test_same_file_gets_error),
		UNIT(test_other_file_gets_no_error),	UNIT(test_error_just_before_open_is_saved),
		UNIT(test_hung_open_pauses_hosts_once),
	};
	int r;

	(void)snprintf(dir, sizeof(dir), "%s/holdfast-XXXXXX", getenv("TMPDIR") ?: "/tmp");
	if (!mkdtemp(dir))
		abort();
	(void)snprintf(path, sizeof(path), "%s/lun.img", dir);
	r = suite_run("backend_observer", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
	unlink(path);
	rmdir(dir);
	return r;
}
