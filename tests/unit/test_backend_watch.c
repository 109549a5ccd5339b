/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores that change under the daemon: cut, deleted, moved, replaced, and disks that lose what they
 * were given. Noticed with I/O and without, and what the log tells an administrator to type works.
 */
#include <fcntl.h>
#include <glob.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "backends/trouble.h"
#include "tests/unit/backend_media.h"
#include "tests/unit/backend_suite.h"

enum { MIB = 1 << 20, SIZE = 8 * MIB };

static char *buf, *back;

static struct backend *store(const char *path, bool device)
{
	struct backend_options o = { .type = "file", .path = path, .block_size = 512, .name = "a" };
	struct backend *be;
	char err[256];

	o.size = device ? 0 : SIZE;
	if (backend_open(&o, &be, err, sizeof(err))) {
		printf("  %s\n", err);
		abort();
	}
	return be;
}

static const char *in_dir(const char *name)
{
	static char path[8][160];
	static unsigned turn;
	char *p = path[turn++ % 8];

	snprintf(p, 160, "%s/%s", media_top, name);
	return p;
}

/* Without TROUBLE_HUNG, which any I/O gets on a slow machine. */
static uint64_t troubles(const struct backend *be)
{
	return trouble_of(be) & ~(TROUBLE_BIT(TROUBLE_HUNG));
}

/* It is looked at every two seconds. */
static bool told(const struct backend *be, uint64_t want)
{
	return UNIT_AWAIT(troubles(be) == want);
}

/* ---- shared blocks --------------------------------------------------------------------------- */

static unsigned scanners(void)
{
	unsigned n = 0;
	glob_t g;

	CU_ASSERT_FATAL(glob("/proc/self/task/*/comm", 0, NULL, &g) == 0);
	for (size_t i = 0; i < g.gl_pathc; i++) {
		FILE *f = fopen(g.gl_pathv[i], "re");
		char name[32];

		if (!f)
			continue;
		n += fgets(name, sizeof(name), f) && !strcmp(name, "hf-shared\n");
		fclose(f);
	}
	globfree(&g);
	return n;
}

/* The first test: /proc may still list a thread that was joined. */
static void test_one_scanner_per_file_system(void)
{
	const struct medium *m = media_find("xfs");
	struct backend *a, *b;

	if (m->why[0])
		SUITE_SKIP(m->why);
	a = store(in_dir("xfs/a"), false);
	b = store(in_dir("xfs/b"), false);
	CU_ASSERT_EQUAL_FATAL(scanners(), 1);
	backend_close(a);
	backend_close(b);
	CU_ASSERT(UNIT_AWAIT(!scanners()));
}

/* ---- names ----------------------------------------------------------------------------------- */

static void test_names(void)
{
	struct backend *deleted = store(in_dir("deleted"), false);
	struct backend *moved = store(in_dir("moved"), false);
	struct backend *replaced = store(in_dir("replaced"), false);
	struct backend *well = store(in_dir("well"), false);
	char cmd[400];
	FILE *in;

	CU_ASSERT_EQUAL(suite_io(deleted, IO_WRITE, MIB, MIB, buf), 0);
	unlink(in_dir("deleted"));
	rename(in_dir("moved"), in_dir("elsewhere"));
	rename(in_dir("replaced"), in_dir("old"));
	close(open(in_dir("replaced"), O_CREAT | O_WRONLY, 0600));
	CU_ASSERT(told(deleted, TROUBLE_BIT(TROUBLE_DELETED)));
	CU_ASSERT(told(moved, TROUBLE_BIT(TROUBLE_MOVED)));
	CU_ASSERT(told(replaced, TROUBLE_BIT(TROUBLE_REPLACED)));
	CU_ASSERT_EQUAL(troubles(well), 0);
	/* It is served on, and the command in the log saves all of it. */
	CU_ASSERT_EQUAL(suite_io(deleted, IO_WRITE, 3 * MIB, MIB, buf), 0);
	snprintf(cmd, sizeof(cmd), "cp --sparse=always /proc/%d/fd/%d %s", getpid(),
		 ((struct file *)deleted->priv)->fd, in_dir("saved"));
	CU_ASSERT_EQUAL(system(cmd), 0);
	in = fopen(in_dir("saved"), "r");
	CU_ASSERT_FATAL(in != NULL);
	for (unsigned i = 0; i < SIZE / MIB; i++) {
		CU_ASSERT_EQUAL(fread(back, 1, MIB, in), MIB);
		CU_ASSERT(i == 1 || i == 3 ? !memcmp(back, buf, MIB) : suite_is_zero(back, MIB));
	}
	fclose(in);
	/* Put right. */
	rename(in_dir("elsewhere"), in_dir("moved"));
	rename(in_dir("old"), in_dir("replaced"));
	CU_ASSERT(told(moved, 0) && told(replaced, 0));
	backend_close(deleted);
	backend_close(moved);
	backend_close(replaced);
	backend_close(well);
}

/* ---- sizes ----------------------------------------------------------------------------------- */

static void test_cut(void)
{
	struct backend *read = store(in_dir("read"), false), *idle = store(in_dir("idle"), false);
	struct backend *flushed = store(in_dir("flushed"), false);

	CU_ASSERT_EQUAL(suite_io(read, IO_WRITE, 0, MIB, buf), 0);
	CU_ASSERT_EQUAL(suite_io(flushed, IO_WRITE, 0, MIB, buf), 0);
	CU_ASSERT_EQUAL(truncate(in_dir("read"), 2 * MIB), 0);
	CU_ASSERT_EQUAL(truncate(in_dir("flushed"), 0), 0);
	CU_ASSERT_EQUAL(truncate(in_dir("idle"), 0), 0);
	/* At once, for who asks; and then for whatever is asked. */
	CU_ASSERT_EQUAL(suite_io(flushed, IO_FLUSH, 0, 0, NULL), -ENXIO);
	CU_ASSERT_EQUAL(suite_io(read, IO_READ, 5 * MIB, 4096, back), -ENXIO);
	CU_ASSERT_EQUAL(troubles(read), TROUBLE_BIT(TROUBLE_SHRUNK));
	CU_ASSERT_EQUAL(suite_io(read, IO_WRITE, 0, MIB, buf), -ENXIO);
	CU_ASSERT_EQUAL(suite_io(read, IO_READ, 0, MIB, back), -ENXIO);
	CU_ASSERT(told(idle, TROUBLE_BIT(TROUBLE_SHRUNK)));
	/* The word of the administrator does not help before the size does. */
	backend_clear_error(read);
	CU_ASSERT_EQUAL(suite_io(read, IO_READ, 0, MIB, back), -ENXIO);
	CU_ASSERT_EQUAL(truncate(in_dir("read"), SIZE), 0);
	CU_ASSERT_EQUAL(suite_io(read, IO_READ, 0, MIB, back), -ENXIO);
	backend_clear_error(read);
	CU_ASSERT_EQUAL(troubles(read), 0);
	CU_ASSERT_EQUAL(suite_io(read, IO_READ, 0, MIB, back), 0);
	CU_ASSERT_EQUAL(memcmp(back, buf, MIB), 0);
	CU_ASSERT_EQUAL(suite_io(read, IO_FLUSH, 0, 0, NULL), 0);
	backend_close(read);
	backend_close(idle);
	backend_close(flushed);
}

static void device_resize(const struct medium *m, unsigned mib)
{
	char cmd[400];

	snprintf(cmd, sizeof(cmd), "PATH=$PATH:/sbin:/usr/sbin; truncate -s %uM %s/%s.img && %s %s",
		 mib, media_top, m->name, "losetup -c", m->path);
	CU_ASSERT_EQUAL(system(cmd), 0);
}

static void test_device_shrinks(void)
{
	const struct medium *m = media_find("loop512");
	struct backend *be;

	if (m->why[0])
		SUITE_SKIP(m->why);
	be = store(m->path, true);
	device_resize(m, 0);
	CU_ASSERT(told(be, TROUBLE_BIT(TROUBLE_SHRUNK)));
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, 0, 4096, back), -ENXIO);
	device_resize(m, 64);
	backend_clear_error(be);
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, 0, 4096, back), 0);
	/* The kernel says of a write past the end that the device is full. */
	device_resize(m, 32);
	CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, 48 * MIB, 4096, buf), -ENXIO);
	device_resize(m, 64);
	backend_close(be);
}

/* ---- what the disk does not have ------------------------------------------------------------- */

/* How much of n MiB reads as it was written. */
static unsigned kept(struct backend *be, unsigned n)
{
	unsigned same = 0;

	for (unsigned i = 0; i < n; i++) {
		CU_ASSERT_EQUAL(suite_io(be, IO_READ, (uint64_t)i * MIB, MIB, back), 0);
		same += !memcmp(back, buf, MIB);
	}
	return same;
}

/* A device over a full file system loses what it is given, and the cache goes on showing it. */
static void test_recover_shows_the_medium(void)
{
	const struct medium *m = media_find("loopfull");
	enum { N = 40 };
	struct backend *be;
	unsigned there;
	void *locked;

	if (m->why[0])
		SUITE_SKIP(m->why);
	be = store(m->path, true);
	locked = medium_lock(m->path, N * MIB);
	for (unsigned i = 0; i < N; i++)
		CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, (uint64_t)i * MIB, MIB, buf), 0);
	CU_ASSERT(suite_io(be, IO_FLUSH, 0, 0, NULL) < 0);
	CU_ASSERT_EQUAL(kept(be, N), N);
	munmap(locked, N * MIB);
	backend_clear_error(be);
	/* That waits only two seconds for the file's thread. A flush comes after its work. */
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	there = kept(be, N);
	CU_ASSERT(there <= 8);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	CU_ASSERT_EQUAL(kept(be, N), there);
	backend_close(be);
}

/* ---- no thread ------------------------------------------------------------------------------- */

/*
 * The system allows no more threads: the first flush is a worker's, and well. The last test. At the
 * end LeakSanitizer makes a process of its own, which stays allowed.
 */
static void test_no_thread(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clone3, 3, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clone, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, CLONE_THREAD, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAGAIN),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog filter = { sizeof(code) / sizeof(code[0]), code };
	static struct suite_io s[8];
	struct backend *be = store(in_dir("no-thread"), false);

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
	    syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &filter))
		SUITE_SKIP("no seccomp filters here");
	for (unsigned round = 0; round < 50; round++) {
		CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, round % 8 * MIB, MIB, buf), 0);
		for (unsigned i = 0; i < 8; i++)
			suite_start(&s[i], i, be, IO_FLUSH, 0, 0, 0, NULL);
		for (unsigned i = 0; i < 8; i++)
			CU_ASSERT(suite_wait(&s[i], 60000) && !s[i].io.result);
	}
	CU_ASSERT_FALSE(((struct file *)be->priv)->sync.started);
	backend_clear_error(be);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	backend_close(be);
}

/* A full XFS still reports some free blocks. */
static void test_full_until_there_is_room(void)
{
	static struct backend be;
	static struct file f = { .be = &be, .path = "lun.img", .grows = SIZE };
	const struct {
		uint64_t free, grow;
		bool full;
	} rows[] = {
		{ 0, 0, true },
		{ 65536, SIZE, true },
		{ 65536, 65536, false },
		{ SIZE / 2, SIZE, false },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct file_space space = { rows[i].free, SIZE, rows[i].grow };

		file_full(&f, -ENOSPC);
		file_space_judge(&f, &space);
		file_space_judge(&f, &space);
		CU_ASSERT_EQUAL(!!(troubles(&be) & TROUBLE_BIT(TROUBLE_FULL)), rows[i].full);
	}
}

int main(void)
{
	/* clang-format off */
	static const struct unit_test tests[] = {
		UNIT(test_one_scanner_per_file_system),
		UNIT(test_names),
		UNIT(test_cut),
		UNIT(test_device_shrinks),
		UNIT(test_recover_shows_the_medium),
		UNIT(test_full_until_there_is_room),
		UNIT(test_no_thread),
	};
	/* clang-format on */

	media_make();
	buf = suite_buf(MIB);
	back = suite_buf(MIB);
	suite_fill(buf, 0, MIB, 1);
	return suite_run("backend_watch", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
}
