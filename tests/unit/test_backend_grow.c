/* SPDX-License-Identifier: Apache-2.0 */
/* Files that grow while they are served: the new part is zeroes, takes writes, and is flushed. */
#include <fcntl.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "tests/unit/backend_media.h"
#include "tests/unit/backend_suite.h"

enum { MIB = 1 << 20, SIZE = 8 * MIB };

static char *buf, *back;

static const char *path_of(const char *name)
{
	static char path[160];

	snprintf(path, sizeof(path), "%s/%s", media_top, name);
	return path;
}

static struct backend *store(const char *name, struct backend_options o)
{
	struct backend *be;
	char err[256];

	o.path = path_of(name);
	o.block_size = 512;
	o.name = name;
	if (backend_open(&o, &be, err, sizeof(err))) {
		printf("  %s\n", err);
		abort();
	}
	return be;
}

static uint64_t bytes_of(const char *name)
{
	struct stat st;

	return stat(path_of(name), &st) ? 0 : (uint64_t)st.st_size;
}

/* The rest of a store from off on is zeroes, and takes what is written to its end. */
static void use_end(struct backend *be, uint64_t off)
{
	const uint64_t size = backend_caps(be)->size;

	CU_ASSERT_EQUAL(suite_io(be, IO_READ, off, MIB, back), 0);
	CU_ASSERT(suite_is_zero(back, MIB));
	CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, size - MIB, MIB, buf), 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, size - MIB, MIB, back), 0);
	CU_ASSERT(!memcmp(back, buf, MIB));
}

static void test_grow(void)
{
	static const struct {
		const char *name;
		struct backend_options o;
	} kinds[] = {
		{ "sparse", { .type = "file", .size = SIZE } },
		{ "whole", { .type = "file", .size = SIZE, .preallocate = true } },
		{ "filtered", { .type = "file", .size = SIZE, .filters = "log|check" } },
	};

	for (unsigned i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		struct backend *be = store(kinds[i].name, kinds[i].o);

		CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, SIZE - MIB, MIB, buf), 0);
		CU_ASSERT_EQUAL(backend_grow(be, 3ull * SIZE), 0);
		CU_ASSERT_EQUAL(backend_caps(be)->size, 3ull * SIZE);
		CU_ASSERT_EQUAL(bytes_of(kinds[i].name), 3ull * SIZE);
		use_end(be, SIZE);
		CU_ASSERT_EQUAL(suite_io(be, IO_READ, SIZE - MIB, MIB, back), 0);
		CU_ASSERT(!memcmp(back, buf, MIB));
		/* Far beyond what its table of dirty parts was made for. */
		if (!kinds[i].o.preallocate) {
			CU_ASSERT_EQUAL(backend_grow(be, 1ull << 39), 0);
			use_end(be, 3ull * SIZE);
		}
		backend_close(be);
	}
}

/* Somebody has made the file larger, and the configuration leaves its size open. */
static void test_found(void)
{
	struct backend *be;

	backend_close(store("found", (struct backend_options){ .type = "file", .size = SIZE }));
	be = store("found", (struct backend_options){ .type = "file" });
	CU_ASSERT_EQUAL(truncate(path_of("found"), 2 * SIZE), 0);
	CU_ASSERT_EQUAL(backend_caps(be)->size, SIZE);
	CU_ASSERT_EQUAL(backend_grow(be, 0), 0);
	CU_ASSERT_EQUAL(backend_caps(be)->size, 2 * SIZE);
	use_end(be, SIZE);
	backend_close(be);
}

static void test_refused(void)
{
	struct backend *be =
		store("refused", (struct backend_options){ .type = "file", .size = SIZE });
	struct backend *memory;
	const struct backend_options o = { .type = "memory", .size = SIZE, .block_size = 512 };
	char err[256];

	CU_ASSERT_EQUAL(backend_grow(be, SIZE / 2), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(be->errbuf, "does not get smaller"));
	CU_ASSERT_EQUAL(backend_grow(be, SIZE + 100), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(be->errbuf, "no whole number of 512-byte blocks"));
	CU_ASSERT_EQUAL(truncate(path_of("refused"), 4 * SIZE), 0);
	CU_ASSERT_EQUAL(backend_grow(be, 2 * SIZE), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(be->errbuf, "leave out size"));
	CU_ASSERT_EQUAL(backend_caps(be)->size, SIZE);
	backend_close(be);
	CU_ASSERT_EQUAL_FATAL(backend_open(&o, &memory, err, sizeof(err)), 0);
	CU_ASSERT_EQUAL(backend_grow(memory, 2 * SIZE), -EOPNOTSUPP);
	backend_close(memory);
}

int main(void)
{
	static const struct unit_test tests[] = { UNIT(test_grow), UNIT(test_found),
						  UNIT(test_refused) };

	media_make();
	buf = suite_buf(MIB);
	back = suite_buf(MIB);
	suite_fill(buf, 0, MIB, 1);
	return suite_run("backend_grow", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
}
