/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copy-on-write file systems: a file that was asked to be written in place can be written when
 * btrfs is full, one that was only allocated cannot, and that is told before.
 */
#include <fcntl.h>
#include <unistd.h>

#include "backends/file/file_cow.h"
#include "tests/unit/backend_suite.h"

enum { MIB = 1 << 20, SIZE = 4 * MIB };

static char top[] = "/tmp/holdfast-cow-XXXXXX", buf[MIB];

static int shell(const char *what)
{
	char cmd[600];

	snprintf(cmd, sizeof(cmd), "export PATH=$PATH:/sbin:/usr/sbin; cd %s && { %s; } >log 2>&1",
		 top, what);
	return system(cmd);
}

static int make(const char *name)
{
	char path[100];

	snprintf(path, sizeof(path), "%s/m/%s", top, name);
	return open(path, O_RDWR | O_CREAT, 0600);
}

/* All of it, in small pieces, each on the disk. */
static int write_all(int fd)
{
	for (off_t off = 0; off < SIZE; off += 65536)
		if (pwrite(fd, buf, 65536, off) != 65536 || fdatasync(fd))
			return -errno;
	return 0;
}

static void test_btrfs_full(void)
{
	int plain, kept, fill;

	if (shell("mkdir m && truncate -s 128M img && mkfs.btrfs -q img && mount -o loop img m"))
		SUITE_SKIP("no btrfs (root, mkfs.btrfs, and a kernel that has it)");
	plain = make("plain");
	kept = make("kept");
	CU_ASSERT_PTR_NULL(file_cow(kept));
	CU_ASSERT_EQUAL(posix_fallocate(plain, 0, SIZE), 0);
	CU_ASSERT_EQUAL(posix_fallocate(kept, 0, SIZE), 0);
	CU_ASSERT_EQUAL(write_all(plain), 0);
	CU_ASSERT_EQUAL(write_all(kept), 0);
	/* It has data now: too late, and said. */
	CU_ASSERT(file_cow(plain) && !strcmp(file_cow(plain), "btrfs"));
	CU_ASSERT_PTR_NULL(file_cow(kept));
	fill = make("fill");
	for (size_t len = MIB; len >= 4096; len /= 16)
		while (write(fill, buf, len) == (ssize_t)len && !fdatasync(fill))
			;
	CU_ASSERT_EQUAL(write_all(kept), 0);
	CU_ASSERT_EQUAL(write_all(plain), -ENOSPC);
	close(fill);
	close(plain);
	close(kept);
	CU_ASSERT_EQUAL(shell("umount m"), 0);
}

static void test_others(void)
{
	int fd = open(top, O_TMPFILE | O_RDWR, 0600);

	CU_ASSERT(fd >= 0);
	CU_ASSERT_PTR_NULL(file_cow(fd));
	close(fd);
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_btrfs_full),
		UNIT(test_others),
	};
	char cmd[100];
	int r;

	if (!mkdtemp(top))
		abort();
	r = suite_run("backend_cow", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
	snprintf(cmd, sizeof(cmd), "rm -rf --one-file-system %s", top);
	return system(cmd) || r;
}
