/* SPDX-License-Identifier: Apache-2.0 */
/* What hosts found behind a LUN number is read back as it was, or not at all. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/state/shown.h"
#include "target/state/state_file.h"
#include "tests/unit/unit.h"

static char dir[] = "/var/tmp/hf-shown-XXXXXX";
static const char target[] = "iqn.2026-11.com.example:t";
static const struct shown disk = { .uuid = { 0xab, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14,
					     15 },
				   .size = 1ull << 40,
				   .block_size = 4096,
				   .flags = SHOWN_KNOWN | SHOWN_THIN };

static void path_find(char path[128])
{
	FILE *p;
	char find[96];

	snprintf(find, sizeof(find), "ls %s/shown-*", dir);
	p = popen(find, "r");
	CU_ASSERT_FATAL(p && fgets(path, 128, p));
	path[strcspn(path, "\n")] = 0;
	pclose(p);
}

static void test_round_trip(void)
{
	struct shown s;

	CU_ASSERT(shown_get(dir, target, 7, &s) == -ENOENT);
	CU_ASSERT(shown_put(dir, target, 7, &disk) == 0);
	CU_ASSERT_FATAL(!shown_get(dir, target, 7, &s));
	CU_ASSERT(!memcmp(s.uuid, disk.uuid, sizeof(s.uuid)));
	CU_ASSERT(s.size == disk.size && s.block_size == disk.block_size && s.flags == disk.flags);
	CU_ASSERT(shown_get(dir, target, 8, &s) == -ENOENT);
	CU_ASSERT(shown_get(dir, "iqn.2026-11.com.example:other", 7, &s) == -ENOENT);
}

/*
 * Files as the daemon has written them, which every later version must read: do not change them.
 * 0.2.0 wrote no flags.
 */
static void test_format_1(void)
{
#define DISK "1 iqn.2026-11.com.example:t ab0102030405060708090a0b0c0d0e0f 1099511627776 4096"
	static const struct {
		const char *text;
		uint32_t flags;
	} files[] = {
		{ DISK "\n", 0 },
		{ DISK " 1\n", SHOWN_KNOWN },
		{ DISK " 3\n", SHOWN_KNOWN | SHOWN_WRITE_CACHE },
		{ DISK " 5\n", SHOWN_KNOWN | SHOWN_NO_CACHE },
		{ DISK " d\n", SHOWN_KNOWN | SHOWN_NO_CACHE | SHOWN_READONLY },
		{ DISK " 13\n", SHOWN_KNOWN | SHOWN_WRITE_CACHE | SHOWN_THIN },
		{ DISK " 21\n", SHOWN_KNOWN | SHOWN_COPY_OFFLOAD },
		{ DISK " 51\n", SHOWN_KNOWN | SHOWN_THIN | SHOWN_NO_LBPRZ },
	};
	char path[128];

	snprintf(path, sizeof(path), "%s/shown-e8dac285-7", dir);
	for (unsigned i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct shown s = { .flags = UINT32_MAX };
		char text[256] = "";

		CU_ASSERT_FATAL(state_replace(path, files[i].text, strlen(files[i].text)) == 0);
		CU_ASSERT_FATAL(!shown_get(dir, target, 7, &s));
		CU_ASSERT(!memcmp(s.uuid, disk.uuid, sizeof(s.uuid)));
		CU_ASSERT(s.size == disk.size && s.block_size == disk.block_size);
		CU_ASSERT_EQUAL(s.flags, files[i].flags);
		if (!s.flags)
			continue;
		CU_ASSERT(!unlink(path) && !shown_put(dir, target, 7, &s));
		CU_ASSERT(state_read(path, text, sizeof(text) - 1) > 0);
		CU_ASSERT_STRING_EQUAL(text, files[i].text);
	}
}

/* Hosts must not be told of another disk because the file is damaged. */
static void test_damaged(void)
{
	static const char *const lines[] = {
		"",
		"1 iqn.2026-11.com.example:t ab0102030405060708090a0b0c0d0e0 1099511627776 4096\n",
		"1 iqn.2026-11.com.example:t zz0102030405060708090a0b0c0d0e0f 1099511627776 4096\n",
		"1 iqn.2026-11.com.example:t ab0102030405060708090a0b0c0d0e0f\n",
		"2 iqn.2026-11.com.example:t ab0102030405060708090a0b0c0d0e0f 1099511627776 4096\n",
	};
	char path[128];
	struct shown s;

	CU_ASSERT_FATAL(shown_put(dir, target, 7, &disk) == 0);
	path_find(path);
	for (unsigned i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		FILE *f = fopen(path, "w");

		CU_ASSERT_PTR_NOT_NULL_FATAL(f);
		fputs(lines[i], f);
		fclose(f);
		CU_ASSERT(shown_get(dir, target, 7, &s) == -ENOENT);
	}
	unlink(path);
}

int main(void)
{
	static const struct unit_test tests[] = { UNIT(test_round_trip), UNIT(test_format_1),
						  UNIT(test_damaged) };
	int rc;

	if (!mkdtemp(dir))
		return 1;
	rc = unit_run("shown", tests, sizeof(tests) / sizeof(tests[0]));
	rmdir(dir);
	return rc;
}
