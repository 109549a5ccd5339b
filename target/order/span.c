/* SPDX-License-Identifier: Apache-2.0 */
#include "target/order/span.h"

#include <stdlib.h>

#include "scsi/medium.h"
#include "scsi/wire.h"

enum { UNMAP_HEADER = 8, UNMAP_DESCRIPTOR = 16 };

bool spans_meet(const struct spans *a, const struct spans *b)
{
	const struct span *x = a->n ? a->part : &a->all, *xend = x + (a->n ? a->n : 1);
	const struct span *y = b->n ? b->part : &b->all, *yend = y + (b->n ? b->n : 1);

	if (!span_meets(&a->all, &b->all))
		return false;
	while (x < xend && y < yend) {
		if (span_meets(x, y))
			return true;
		if (x->off < y->off)
			x++;
		else
			y++;
	}
	return false;
}

static int by_offset(const void *a, const void *b)
{
	const struct span *x = a, *y = b;

	return x->off < y->off ? -1 : x->off > y->off;
}

/* Joins spans that touch; they are sorted by offset. Returns how many are left. */
static unsigned spans_join(struct span *v, unsigned n)
{
	unsigned last = 0;

	for (unsigned i = 1; i < n; i++) {
		uint64_t end = v[last].off + v[last].len, to = v[i].off + v[i].len;

		if (v[i].off > end)
			v[++last] = v[i];
		else if (to > end)
			v[last].len = to - v[last].off;
	}
	return last + 1;
}

/* How many descriptors are in the parameter list of an UNMAP. */
static uint32_t descriptors(const uint8_t *list, uint32_t len)
{
	uint32_t said = get_be16(&list[2]), there = len - UNMAP_HEADER;

	return (said < there ? said : there) / UNMAP_DESCRIPTOR;
}

bool span_of_unmap(struct span *s, const uint8_t *list, uint32_t len, const struct lu_value *v)
{
	uint32_t count = len < UNMAP_HEADER ? 0 : descriptors(list, len);
	uint64_t from = UINT64_MAX, to = 0;

	for (uint32_t i = 0; i < count; i++) {
		const uint8_t *d = list + UNMAP_HEADER + (size_t)i * UNMAP_DESCRIPTOR;
		uint64_t lba = get_be64(&d[0]), n = get_be32(&d[8]);

		if (!medium_inside(v, lba, n))
			return false;
		if (!n)
			continue;
		from = lba < from ? lba : from;
		to = lba + n > to ? lba + n : to;
	}
	if (!to)
		return false;
	s->off = from * v->block_size;
	s->len = (to - from) * v->block_size;
	return true;
}

bool spans_of_unmap(struct spans *s, const uint8_t *list, uint32_t len, uint32_t block_size)
{
	uint32_t count = descriptors(list, len), n = 0;
	struct span *v = malloc(count * sizeof(*v));

	if (!v)
		return false;
	for (uint32_t i = 0; i < count; i++) {
		const uint8_t *d = list + UNMAP_HEADER + (size_t)i * UNMAP_DESCRIPTOR;

		v[n].off = get_be64(&d[0]) * block_size;
		v[n].len = (uint64_t)get_be32(&d[8]) * block_size;
		n += v[n].len != 0;
	}
	qsort(v, n, sizeof(*v), by_offset);
	n = spans_join(v, n);
	s->part = v;
	s->n = n;
	s->all.off = v[0].off;
	s->all.len = v[n - 1].off + v[n - 1].len - v[0].off;
	return true;
}

void spans_free(struct spans *s)
{
	free(s->part);
	s->part = NULL;
	s->n = 0;
}
