/* SPDX-License-Identifier: Apache-2.0 */
/* What hosts found behind a LUN number is read back as it was, or not at all. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/state/shown.h"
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

	CU_ASSERT(!shown_get(dir, target, 7, &s));
	CU_ASSERT(shown_put(dir, target, 7, &disk) == 0);
	CU_ASSERT_FATAL(shown_get(dir, target, 7, &s));
	CU_ASSERT(!memcmp(s.uuid, disk.uuid, sizeof(s.uuid)));
	CU_ASSERT(s.size == disk.size && s.block_size == disk.block_size && s.flags == disk.flags);
	CU_ASSERT(!shown_get(dir, target, 8, &s));
	CU_ASSERT(!shown_get(dir, "iqn.2026-11.com.example:other", 7, &s));
}

/* As 0.2.0 wrote it. */
static void test_without_flags(void)
{
	struct shown s = disk;
	char path[128];
	FILE *f;

	CU_ASSERT_FATAL(shown_put(dir, target, 7, &disk) == 0);
	path_find(path);
	f = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(f);
	fprintf(f, "1 %s ab0102030405060708090a0b0c0d0e0f 1099511627776 4096\n", target);
	fclose(f);
	CU_ASSERT(shown_get(dir, target, 7, &s) && s.size == disk.size && !s.flags);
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
		CU_ASSERT(!shown_get(dir, target, 7, &s));
	}
	unlink(path);
}

int main(void)
{
	static const struct unit_test tests[] = { UNIT(test_round_trip), UNIT(test_without_flags),
						  UNIT(test_damaged) };
	int rc;

	if (!mkdtemp(dir))
		return 1;
	rc = unit_run("shown", tests, sizeof(tests) / sizeof(tests[0]));
	rmdir(dir);
	return rc;
}
