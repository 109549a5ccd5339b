/* SPDX-License-Identifier: Apache-2.0 */
/* Each property of a block device reaches the hosts, or is reported. */
#include <stdio.h>
#include <string.h>

#include "backends/blockdev.h"
#include "tests/unit/unit.h"

enum { K = 1024, TEXT_MAX = 512 };

static void keep(void *arg, const char *text)
{
	CU_ASSERT_STRING_EQUAL(arg, "");
	(void)snprintf(arg, TEXT_MAX, "%s", text);
}

static void test_properties(void)
{
	static const struct {
		struct blockdev dev;
		struct io_caps caps;
		const char *remark;
	} table[] = {
		{ { .physical = 4096, .io_min = 4096, .rotational = true },
		  { .rotational = true } },
		{ { .io_min = 512 * K, .io_opt = 1536 * K },
		  { .io_min = 512 * K, .io_opt = 1536 * K } },
		{ { .io_min = 512, .io_opt = 33553920 } }, /* a USB bridge */
		{ { .io_min = 512 * K, .io_opt = 6144 * K },
		  { .io_min = 512 * K },
		  "only the chunk" },
		{ { .io_min = 192 * K, .io_opt = 192 * K }, .remark = "told nothing" },
		{ { .io_min = 64 * K, .io_opt = 128 * K, .alignment_offset = 512 },
		  .remark = "alignment_offset is 512" },
		{ { .physical = 16 * K, .io_min = 16 * K },
		  { .io_min = 16 * K },
		  "physical blocks of 16384" },
		{ { .discards = true, .discard_granularity = 64 * K, .discard_alignment = 4096 },
		  { .discard_granularity = 64 * K, .discard_alignment = 4096 } },
		{ { .discards = true }, .remark = "cannot return space" },
		{ { .readonly = true, .discard_granularity = 4096 },
		  { .readonly = true },
		  "is read-only" },
		{ { .sequential = true }, .remark = "zoned" },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		const struct io_caps *want = &table[i].caps;
		struct io_caps caps = { 0 };
		char remark[TEXT_MAX] = "";

		blockdev_caps(&table[i].dev, 512, &caps);
		CU_ASSERT_EQUAL(caps.io_min, want->io_min);
		CU_ASSERT_EQUAL(caps.io_opt, want->io_opt);
		CU_ASSERT_EQUAL(caps.discard_granularity, want->discard_granularity);
		CU_ASSERT_EQUAL(caps.discard_alignment, want->discard_alignment);
		CU_ASSERT_EQUAL(caps.readonly, want->readonly);
		CU_ASSERT_EQUAL(caps.rotational, want->rotational);
		blockdev_remarks(&table[i].dev, 4096, false, keep, remark);
		CU_ASSERT(table[i].remark ? strstr(remark, table[i].remark) != NULL : !*remark);
	}
}

UNIT_MAIN("blockdev", UNIT(test_properties))
