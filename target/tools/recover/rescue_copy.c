/* SPDX-License-Identifier: Apache-2.0 */
/* Part of rescue.h: finds the readable ranges, and writes them. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "backends/file/file_thin.h"
#include "target/runtime/base/min.h"
#include "target/tools/recover/rescue.h"

enum {
	THIN_BLOCK = 64 << 10, /* the least amount of zeroes that becomes a hole */
	ZERO_MAX = 16 << 20,   /* in one call, so that an interruption is noticed */
	SKIP_DIVISOR = 8,
	RANGES_STEP = 64,
};

static const uint8_t zeroes[THIN_BLOCK];

/* ---- ranges ---------------------------------------------------------------------------------- */

/* The length of the last range, if it ends at off. */
static uint64_t run_before(const struct rescue_ranges *list, uint64_t off)
{
	const struct rescue_range *last = list->n ? &list->v[list->n - 1] : NULL;

	assert(!last || last->off + last->len <= off);
	return last && last->off + last->len == off ? last->len : 0;
}

int rescue_ranges_add(struct rescue_ranges *list, uint64_t off, uint64_t len)
{
	assert(len);
	if (run_before(list, off)) {
		list->v[list->n - 1].len += len;
		return 0;
	}
	if (list->n == RESCUE_RANGES_MAX)
		return -E2BIG;
	if (list->n % RANGES_STEP == 0) {
		struct rescue_range *more =
			reallocarray(list->v, list->n + RANGES_STEP, sizeof(*more));

		if (!more)
			abort();
		list->v = more;
	}
	list->v[list->n++] = (struct rescue_range){ off, len };
	return 0;
}

uint64_t rescue_ranges_bytes(const struct rescue_ranges *list)
{
	uint64_t bytes = 0;

	for (unsigned i = 0; i < list->n; i++)
		bytes += list->v[i].len;
	return bytes;
}

/* ---- writing --------------------------------------------------------------------------------- */

static int put_zeroes(const struct rescue_copy *c, uint64_t off, uint64_t len)
{
	return c->blank ? 0 : file_zero_store(c->to, off, len, false);
}

int rescue_zero(const struct rescue_copy *c, uint64_t off, uint64_t end)
{
	int err = 0;

	assert(!(c->blank && c->to->device));
	for (uint64_t n; !err && off < end; off += n) {
		n = c->blank ? end - off : min_u64(end - off, ZERO_MAX - off % ZERO_MAX);
		err = put_zeroes(c, off, n) ?: c->advance(c->arg, off + n);
	}
	return err;
}

/* Writes what was just read at off. */
static int put_data(const struct rescue_copy *c, uint64_t off, uint64_t len)
{
	const uint8_t *data = c->source->data;
	int err = 0;

	for (uint64_t start = 0, at; !err && start < len; start = at) {
		bool zero = false;

		for (at = start; at < len;) {
			const uint64_t n = min_u64(THIN_BLOCK - (off + at) % THIN_BLOCK, len - at);
			const bool is_zero = !memcmp(data + at, zeroes, n);

			if (at > start && is_zero != zero)
				break;
			zero = is_zero;
			at += n;
		}
		err = zero ? put_zeroes(c, off + start, at - start)
			   : store_write(c->to, data + start, at - start, off + start);
	}
	/* Otherwise the destination would idle until the next flush. That reports any error. */
	if (!err && len == RESCUE_CHUNK)
		store_write_behind(c->to, off, len);
	return err;
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Returns 1, 0 if the drive has failed the read, or -errno. */
static int try_read(struct rescue_source *s, uint64_t off, uint64_t len, bool direct)
{
	const int err = rescue_read(s, off, len, direct);

	return s->broken || err == -ENOMEM ? err : !err;
}

/* The page cache reads several blocks at once, and then fails all of them. */
static int try_block(struct rescue_source *s, uint64_t off, uint64_t end)
{
	const uint64_t len = min_u64(RESCUE_BLOCK, end - off);

	return try_read(s, off, len, false) ?: try_read(s, off, len, true);
}

/* The block at off has failed. Sets *len to the bytes from there that count as unreadable. */
static int measure_damage(const struct rescue_copy *c, uint64_t off, uint64_t end, uint64_t *len)
{
	const uint64_t run = run_before(c->unreadable, off);
	uint64_t blocks = min_u64(run / SKIP_DIVISOR, end - off) / RESCUE_BLOCK;

	for (blocks = run < RESCUE_SKIP_FROM ? 0 : blocks; blocks > 1; blocks /= 2) {
		const int read = try_block(c->source, off + (blocks - 1) * RESCUE_BLOCK, end);

		if (read < 0)
			return read;
		if (!read)
			break;
	}
	*len = min_u64(max_u64(blocks, 1) * RESCUE_BLOCK, end - off);
	return 0;
}

/* Copies or skips at least one block. Sets *len to the bytes. */
static int copy_block(const struct rescue_copy *c, uint64_t off, uint64_t end, uint64_t *len)
{
	const int read = try_block(c->source, off, end);

	*len = min_u64(RESCUE_BLOCK, end - off);
	if (read)
		return read < 0 ? read : put_data(c, off, *len);
	return measure_damage(c, off, end, len) ?: rescue_ranges_add(c->unreadable, off, *len);
}

static int copy_extent(const struct rescue_copy *c, uint64_t off, uint64_t end)
{
	uint64_t failed_until = 0; /* the end of the last chunk that has failed */
	int err = 0;

	for (uint64_t n; !err && off < end; off += n) {
		int read = 0;

		n = min_u64(RESCUE_CHUNK, end - off);
		if (off >= failed_until && !run_before(c->unreadable, off)) {
			read = try_read(c->source, off, n, false);
			failed_until = read ? 0 : off + n;
		}
		if (read < 0)
			return read;
		err = read ? put_data(c, off, n) : copy_block(c, off, end, &n);
		err = err ?: c->advance(c->arg, off + n);
	}
	return err;
}

int rescue_copy(const struct rescue_copy *c, uint64_t off, uint64_t end)
{
	const uint64_t size = c->source->size;
	const uint64_t present = size < end ? size - size % RESCUE_BLOCK : end;
	int err = 0;

	assert(off <= end && (off == end || off % RESCUE_BLOCK == 0));
	for (uint64_t len; !err && off < present; off += len) {
		bool hole;

		err = rescue_extent(c->source, off, &len, &hole);
		if (err)
			return err;
		len = min_u64(len, present - off);
		assert(len);
		err = hole ? rescue_zero(c, off, off + len) : copy_extent(c, off, off + len);
	}
	if (err || off >= end)
		return err;
	return rescue_ranges_add(c->unreadable, off, end - off) ?: c->advance(c->arg, end);
}
