/* SPDX-License-Identifier: Apache-2.0 */
/* Ranges of bytes of a LU, and sets of them. */
#ifndef TARGET_SPAN_H
#define TARGET_SPAN_H

#include <stdbool.h>
#include <stdint.h>

struct lu_value;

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

/*
 * The ranges in the parameter list of an UNMAP (SBC-3 5.28.2). The list is valid and names at least
 * one block. False: out of memory. spans_free() frees the parts.
 */
bool spans_of_unmap(struct spans *s, const uint8_t *list, uint32_t len, uint32_t block_size);
void spans_free(struct spans *s);
/*
 * From the first to the last block that the parameter list of an UNMAP names. False: it names none,
 * or some that the LU does not have.
 */
bool span_of_unmap(struct span *s, const uint8_t *list, uint32_t len, const struct lu_value *v);

#endif
