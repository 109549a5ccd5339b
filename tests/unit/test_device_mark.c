/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mark of a block device is found again when the device has another number and path, and never
 * for another device. The devices are made up: the path MAJOR:MINOR stands for one, and `sysfs`
 * has its attributes.
 */
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "target/state/mark.h"
#include "tests/unit/unit.h"

static char dir[128], state[160];
/* Pairs of a pattern below /sys/dev/block/ and the file's text. The first match counts. */
static const char *const *sysfs;

int __wrap_stat(const char *path, struct stat *st);
int __real_stat(const char *path, struct stat *st);
FILE *__wrap_fopen(const char *path, const char *mode);
FILE *__real_fopen(const char *path, const char *mode);

int __wrap_stat(const char *path, struct stat *st)
{
	char *colon;
	const unsigned long number = strtoul(path, &colon, 10);

	if (*colon != ':')
		return __real_stat(path, st);
	*st = (struct stat){ .st_mode = S_IFBLK,
			     .st_rdev = makedev(number, strtoul(colon + 1, NULL, 10)) };
	return 0;
}

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static const char top[] = "/sys/dev/block/";

	if (strncmp(path, top, strlen(top)))
		return __real_fopen(path, mode);
	for (const char *const *file = sysfs; *file; file += 2)
		if (!fnmatch(file[0], path + strlen(top), 0))
			return fmemopen((char *)file[1], strlen(file[1]), "r");
	errno = ENOENT;
	return NULL;
}

/* Whether device 8:2 has the mark that was put on 8:1. */
static bool same_disk(const char *const *files)
{
	static uint64_t version;
	struct disk_mark put = { .version = ++version, .lun = "t/a", .keeper = "host:/state" }, got;
	bool copied;

	sysfs = files;
	CU_ASSERT_EQUAL(mark_put("8:1", state, &put), 0);
	CU_ASSERT(!mark_get("8:1", state, &got, &copied) && got.version == version && !copied);
	return !mark_get("8:2", state, &got, &copied) && got.version == version;
}
#define SAME_DISK(...) same_disk((const char *const[]){ __VA_ARGS__, NULL })

static void test_unique_identifiers(void)
{
	CU_ASSERT(SAME_DISK("*/dm/uuid", "LVM-abc\n"));
	CU_ASSERT(SAME_DISK("*/md/uuid", "abc\n"));
	CU_ASSERT(SAME_DISK("8:?/wwid", "eui.01\n"));
	CU_ASSERT(SAME_DISK("*/device/wwid", "naa.01\n"));
	CU_ASSERT(!SAME_DISK("8:1/device/wwid", "naa.01\n", "8:2/device/wwid", "naa.02\n"));
}

/* Then the path is all that is known. */
static void test_other_identifiers(void)
{
	CU_ASSERT(!SAME_DISK("*/device/wwid", "t10.ATA QEMU HARDDISK\n"));
	CU_ASSERT(!SAME_DISK("*/dm/uuid", "\n"));
}

static void test_loop_devices(void)
{
	CU_ASSERT(SAME_DISK("*/backing_file", "/a\n", "*/offset", "0\n"));
	CU_ASSERT(!SAME_DISK("*/backing_file", "/a\n", "8:1/*/offset", "0\n", "*/offset", "512\n"));
	CU_ASSERT(!SAME_DISK("8:1/*/backing_file", "/a\n", "*/backing_file", "/b\n", "*/offset",
			     "0\n"));
	CU_ASSERT(!SAME_DISK("*/backing_file", "/a\n"));
	CU_ASSERT(!SAME_DISK("*/offset", "0\n"));
}

static void test_partitions(void)
{
#define DISKS "8:[12]/device/wwid", "\n", "*/device/wwid", "naa.01\n"
	CU_ASSERT(SAME_DISK(DISKS, "*/partition", "1\n", "*/dev", "8:0\n"));
	CU_ASSERT(
		!SAME_DISK(DISKS, "8:1/partition", "1\n", "*/partition", "2\n", "*/dev", "8:0\n"));
	CU_ASSERT(!SAME_DISK("*/partition", "1\n", "*/dev", "8:0\n"));
	CU_ASSERT(!SAME_DISK(DISKS, "*/dev", "8:0\n"));
	CU_ASSERT(!SAME_DISK(DISKS, "*/partition", "1\n"));
	CU_ASSERT(!SAME_DISK(DISKS, "*/partition", "1\n", "*/dev", "9\n"));
}

static void test_long_text_is_no_mark(void)
{
	static char text[16 * MARK_TEXT_MAX];
	struct disk_mark m = { .lun = "t/a", .keeper = "host:/state" };
	const size_t len = mark_text(&m, text);

	memset(text + len, '\n', sizeof(text) - len);
	CU_ASSERT(mark_parse(text, len, &m));
	CU_ASSERT(!mark_parse(text, len + 1, &m) && !mark_parse(text, sizeof(text), &m));
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_unique_identifiers),	 UNIT(test_other_identifiers),
		UNIT(test_loop_devices),	 UNIT(test_partitions),
		UNIT(test_long_text_is_no_mark),
	};
	char command[sizeof(dir) + 16];
	int failed;

	snprintf(dir, sizeof(dir), "%s/hf-mark.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	if (!mkdtemp(dir))
		return 1;
	snprintf(state, sizeof(state), "%s/state", dir);
	failed = unit_run("device mark", tests, sizeof(tests) / sizeof(tests[0]));
	snprintf(command, sizeof(command), "rm -r '%s'", dir);
	return system(command) || failed;
}
