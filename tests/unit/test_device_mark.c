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
#include <unistd.h>

#include "target/state/mark.h"
#include "target/state/state_file.h"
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

	if (!fnmatch("/run/udev/*", path, 0))
		return NULL;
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

#define SYSFS(...) (sysfs = (const char *const[]){ __VA_ARGS__, NULL })

static void mark_as(const char *path, uint8_t lu)
{
	struct disk_mark m = { .uuid = { lu }, .lun = "t/a", .keeper = "host:/state" };

	CU_ASSERT_EQUAL(mark_put(path, state, &m), 0);
}

/* The first byte of the UUID in the mark, or -errno. */
static int lu_of(const char *path)
{
	struct disk_mark m;
	bool copied;

	return mark_get(path, state, &m, &copied) ?: m.uuid[0];
}

static void test_swapped_names(void)
{
	SYSFS("9:1/serial", "a", "9:2/serial", "b");
	mark_as("9:1", 1);
	mark_as("9:2", 2);
	SYSFS("9:1/serial", "b", "9:2/serial", "a");
	CU_ASSERT(lu_of("9:1") == 2 && lu_of("9:2") == 1);
	mark_as("9:1", 2);
	CU_ASSERT(lu_of("9:1") == 2 && lu_of("9:2") == 1);
	/* Other LUNs adopt one. */
	for (uint8_t lu = 20; lu < 30; lu++) {
		SYSFS("9:2/serial", "a");
		mark_as("9:2", lu);
		SYSFS("9:3/serial", "a");
		CU_ASSERT_EQUAL(lu_of("9:3"), lu);
	}
	/* If state_dir is lost, too, only this keeps an unknown disk from being served as new. */
	SYSFS("9:1/serial", "unknown");
	CU_ASSERT_EQUAL(lu_of("9:1"), 2);
}

static void test_changed_identifiers(void)
{
	SYSFS("10:1/wwid", "eui.10\n", "10:1/device/serial", "n\n", "10:2/device/wwid", "naa.61\n");
	mark_as("10:1", 4);
	mark_as("10:2", 5);
	SYSFS("10:1/wwid", "nvme.1\n", "10:1/device/serial", "n\n", "10:2/dm/uuid", "mpath-361\n");
	CU_ASSERT(lu_of("10:1") == 4 && lu_of("10:2") == 5);
}

static void test_unreadable_record(void)
{
	char loop[sizeof(state) + 80];

	SYSFS("21:1/serial", "known");
	mark_as("21:1", 40);
	(void)snprintf(loop, sizeof(loop), "%s.disks/lu-%032d.device", state, 1);
	CU_ASSERT_FATAL(!symlink(loop, loop));
	SYSFS("21:2/serial", "known", "21:3/serial", "new");
	CU_ASSERT(lu_of("21:2") == 40 && lu_of("21:3") == -ELOOP);
	CU_ASSERT(!unlink(loop) && lu_of("21:3") == -ENODATA);
}

static void test_duplicate_identifiers(void)
{
	CU_ASSERT(!SAME_DISK("*/md/uuid", "0000-0000\n"));
	SYSFS("*/serial", "cut-after-20-letters");
	mark_as("11:1", 6);
	CU_ASSERT_EQUAL(lu_of("11:2"), -ENODATA);
	mark_as("11:2", 7);
	CU_ASSERT(lu_of("11:1") == 6 && lu_of("11:2") == 7);
}

static void store(const char *name, const char *text)
{
	char file[sizeof(state) + 80];

	(void)snprintf(file, sizeof(file), "%s.disks/%s", state, name);
	CU_ASSERT_EQUAL(state_replace(file, text, strlen(text)), 0);
}

static void test_stored_files(void)
{
#define UUID "08000000000000000000000000000000"
	static const char mark[] = "holdfast 1\nuuid " UUID "\ntie " UUID "\nversion 2\nfile 0 0\n"
				   "lun t/a\nstate host:/state\ncrc 7a627bb3\n";

	SYSFS("12:1/serial", "s1", "12:2/serial", "s2");
	mark_as("12:1", 9);
	/* A peer with version 0.4.0 gives the disk to another LUN. */
	store("path12:1-dac32cd8", mark);
	CU_ASSERT_EQUAL(lu_of("12:1"), 8);
	store("lu-" UUID ".mark", mark);
	store("lu-" UUID ".device",
	      "holdfast device 1\npath 12:3\nserial s2\nsize 8\nstart 0\ncrc ff8dbc12\n");
	CU_ASSERT_EQUAL(lu_of("12:2"), 8);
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
		UNIT(test_long_text_is_no_mark), UNIT(test_swapped_names),
		UNIT(test_changed_identifiers),	 UNIT(test_duplicate_identifiers),
		UNIT(test_unreadable_record),	 UNIT(test_stored_files),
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
