/* SPDX-License-Identifier: Apache-2.0 */
/* Ranges of bytes of a LU, and sets of them. Any thread. */
#ifndef TARGET_ORDER_SPAN_H
#define TARGET_ORDER_SPAN_H

#include <stdint.h>

struct span {
	uint64_t off, len; /* bytes; len is not 0 */
};

/* n is 0: the set is `all`. Otherwise it is n parts of `all`, in order, and no two touch. */
struct spans {
	struct span all;
	struct span *part;
	unsigned n;
};

static inline bool span_meets(const struct span *a, const struct span *b)
{
	return a->off < b->off + b->len && b->off < a->off + a->len;
}

/* Whether they have a byte in common. */
bool spans_meet(const struct spans *a, const struct spans *b);

/* Makes the set of n > 0 ranges, in any order. It takes over the array, which is from malloc(). */
void spans_from(struct spans *s, struct span *parts, unsigned n);
bool spans_copy(struct spans *to, const struct spans *from); /* false: out of memory */
void spans_free(struct spans *s);			     /* frees the parts, if any */

#endif
