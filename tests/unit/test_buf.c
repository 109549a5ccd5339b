/* SPDX-License-Identifier: Apache-2.0 */
/* Data buffers in huge pages. A process has one region, so each test builds on the one before. */
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "target/io/runtime.h"
#include "target/loop/buf.h"
#include "target/loop/huge_buf.h"
#include "tests/unit/unit.h"

enum { MIB = 1 << 20, BUDGET = 256 * MIB, PART = 2 * MIB };

static size_t advised; /* bytes for which huge pages were requested */

int real_madvise(void *at, size_t bytes, int advice) __asm__("__real_madvise");
int wrap_madvise(void *at, size_t bytes, int advice) __asm__("__wrap_madvise");

int wrap_madvise(void *at, size_t bytes, int advice)
{
	if (advice == MADV_HUGEPAGE)
		advised += bytes;
	return real_madvise(at, bytes, advice);
}

/* Whether a new buffer of this size leaves the budget alone. */
static bool comes_from_region(uint32_t size)
{
	const uint64_t left = buf_left();
	struct buf *b = buf_get(size);
	const bool same = buf_left() == left;

	CU_ASSERT_PTR_NOT_NULL(b);
	buf_put(b);
	return same;
}

static void test_none_without_direct_io(void)
{
	buf_budget(BUDGET);
	CU_ASSERT_FALSE(comes_from_region(64 << 10));
	buf_trim();
}

/* Returns the MiB of huge pages that a new process with this budget asks for, or -1. */
static int region_mib(uint64_t budget)
{
	const pid_t pid = fork();
	int status = 0;

	if (!pid) {
		buf_budget(budget);
		buf_prepare_direct();
		_exit((int)(advised / MIB));
	}
	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void test_region_size(void)
{
	CU_ASSERT_EQUAL(region_mib(UINT64_C(511) * MIB), 16);
	CU_ASSERT_EQUAL(region_mib(UINT64_C(512) * MIB), 32);
	CU_ASSERT_EQUAL(region_mib(UINT64_C(2048) * MIB), 64);
}

static void test_postponed(void)
{
	const pid_t pid = fork();
	int status = 0;

	if (!pid) {
		size_t early;

		buf_budget(BUDGET);
		huge_buf_postpone(true);
		huge_buf_postpone(false); /* nobody has asked */
		huge_buf_postpone(true);
		buf_prepare_direct();
		buf_prepare_direct();
		early = advised;
		huge_buf_postpone(false);
		_exit(early ? 1 : (int)(advised / MIB));
	}
	CU_ASSERT_EQUAL(waitpid(pid, &status, 0), pid);
	CU_ASSERT_EQUAL(WEXITSTATUS(status), BUDGET / 16 / MIB);
}

static void test_budget_is_raised(void)
{
	buf_budget(BUDGET - 1);
	buf_prepare_direct();
	CU_ASSERT_FALSE(comes_from_region(64 << 10));
	buf_trim();
	buf_budget(BUDGET);
	buf_prepare_direct();
	CU_ASSERT_EQUAL(advised, BUDGET / 16);
}

static void test_other_sizes(void)
{
	CU_ASSERT_FALSE(comes_from_region(HUGE_BUF_MIN / 2));
	CU_ASSERT_FALSE(comes_from_region(HUGE_BUF_MAX * 2));
	buf_trim();
}

/* A reactor must not be the first to touch it. */
static bool resident(const struct buf *b)
{
	const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
	uint8_t *last = b->data + b->size - 1;
	unsigned char state = 0;

	return !mincore(last - (uintptr_t)last % page, 1, &state) && state & 1;
}

static void test_buffers_are_distinct(void)
{
	struct buf *all = NULL;
	uint32_t stamp = 0;

	for (uint32_t size = HUGE_BUF_MIN; size <= HUGE_BUF_MAX; size *= 2) {
		for (unsigned i = 0; i < PART / size; i++) {
			struct buf *b = buf_get(size / 2 + 1);

			CU_ASSERT_FATAL(b && b->size == size);
			CU_ASSERT_EQUAL((uintptr_t)b->data % size, 0);
			CU_ASSERT(resident(b));
			b->next = all;
			all = b;
		}
	}
	CU_ASSERT_EQUAL(buf_left(), BUDGET);
	CU_ASSERT_EQUAL(buf_used(), BUDGET / 16);
	for (struct buf *b = all; b; b = b->next, stamp++)
		for (uint32_t at = 0; at < b->size; at += BUF_MIN)
			memcpy(b->data + at, &stamp, sizeof(stamp));
	stamp = 0;
	for (struct buf *b = all; b; b = b->next, stamp++)
		for (uint32_t at = 0; at < b->size; at += BUF_MIN)
			CU_ASSERT_EQUAL(memcmp(b->data + at, &stamp, sizeof(stamp)), 0);

	/* The region is used up, and a second call adds nothing. */
	buf_prepare_direct();
	for (uint32_t size = HUGE_BUF_MIN; size <= HUGE_BUF_MAX; size *= 2)
		CU_ASSERT_FALSE(comes_from_region(size));
	for (struct buf *b = all, *next; b; b = next) {
		next = b->next;
		buf_put(b);
	}
}

static void test_region_is_preferred(void)
{
	struct buf *ordinary = NULL, *taken[PART / HUGE_BUF_MAX];

	for (unsigned i = 0; i < PART / HUGE_BUF_MAX; i++)
		taken[i] = buf_get(HUGE_BUF_MAX);
	ordinary = buf_get(HUGE_BUF_MAX);
	buf_put(taken[0]);
	buf_put(ordinary);
	CU_ASSERT_PTR_EQUAL(buf_get(HUGE_BUF_MAX), taken[0]);
	for (unsigned i = 0; i < PART / HUGE_BUF_MAX; i++)
		buf_put(taken[i]);
}

static void test_trim(void)
{
	buf_trim();
	CU_ASSERT_EQUAL(buf_used(), 0);
}

static atomic_bool burst_ended;

/* Uses the whole region at once. */
static void burst(struct msg *m)
{
	struct buf *all = NULL;

	for (uint32_t size = HUGE_BUF_MIN; size <= HUGE_BUF_MAX; size *= 2) {
		for (unsigned i = 0; i < PART / size; i++) {
			struct buf *b = buf_get(size);

			b->next = all;
			all = b;
		}
	}
	for (struct buf *b = all, *next; b; b = next) {
		next = b->next;
		buf_put(b);
	}
	burst_ended = true;
}

static void test_idle_reactor_returns_them(void)
{
	struct msg m = { .fn = burst };

	CU_ASSERT_FATAL(!runtime_start(&(struct reactor_options){ .count = 2 }, 1));
	for (unsigned round = 0; round < 3; round++) {
		burst_ended = false;
		reactor_send(reactor_at(round % 2), &m);
		CU_ASSERT_FATAL(UNIT_AWAIT(burst_ended));
		CU_ASSERT_EQUAL_FATAL(buf_left(), BUDGET);
		CU_ASSERT_FATAL(UNIT_AWAIT(!buf_used()));
	}
	runtime_stop();
}

UNIT_MAIN("buf", UNIT(test_none_without_direct_io), UNIT(test_region_size), UNIT(test_postponed),
	  UNIT(test_budget_is_raised), UNIT(test_other_sizes), UNIT(test_buffers_are_distinct),
	  UNIT(test_region_is_preferred), UNIT(test_trim), UNIT(test_idle_reactor_returns_them))
