/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The handover record: the state that a running daemon passes to the program that replaces it. It
 * is a list of entries, each with a kind and named fields. A reader ignores what it does not know,
 * and a missing field is 0 or empty, so both may be added without a new version. The version
 * rises only when an older reader would misunderstand a record.
 *
 * Format, version 1; numbers are big endian:
 *
 *	record	"HFRECORD", 4 bytes of version, 4 bytes with the length of the rest, entries
 *	entry	its kind, a zero byte, 4 bytes with the length of the rest, fields
 *	field	its name, a zero byte, 4 bytes with the length of the rest, the value
 *	value	8 bytes for each number, or text and a zero byte, or bytes
 *
 * No I/O and no locks: one thread at a time writes a record, and any number may read one.
 */
#ifndef TARGET_BASE_RECORD_H
#define TARGET_BASE_RECORD_H

#include <stddef.h>
#include <stdint.h>

enum {
	RECORD_VERSION = 1,
	RECORD_MAX = 1 << 30,	   /* bytes */
	RECORD_RESERVE = 16 << 20, /* of those, for the small entries that come last */
};

/* A member of a struct. A table of them serves both directions, and ends with { 0 }. */
struct record_member {
	const char *name;
	enum { RECORD_AS_NUMBERS, RECORD_AS_TEXT, RECORD_AS_BYTES } as;
	size_t offset, size; /* bytes */
	size_t width;	     /* bytes of each number: 1, 2, 4 or 8 */
	uint64_t max;	     /* of each number */
};

/* The field has the member's name, which is therefore part of the format. */
#define RECORD_OF(type, m) (((type *)0)->m)
#define RECORD_AT(type, m, how) \
	.name = #m, .as = (how), .offset = offsetof(type, m), .size = sizeof(RECORD_OF(type, m))
/* An unsigned number or an enum up to `most`. */
#define RECORD_UP_TO(type, m, most)                                                   \
	{ RECORD_AT(type, m, RECORD_AS_NUMBERS), .width = sizeof(RECORD_OF(type, m)), \
	  .max = (most) }
/* An unsigned number or a bool. */
#define RECORD_NUMBER(type, m) \
	RECORD_UP_TO(type, m, _Generic(RECORD_OF(type, m), bool: 1, default: UINT64_MAX))
/* An array of unsigned numbers. Later versions may append elements. */
#define RECORD_ARRAY(type, m)                                                            \
	{ RECORD_AT(type, m, RECORD_AS_NUMBERS), .width = sizeof(RECORD_OF(type, m)[0]), \
	  .max = UINT64_MAX }
#define RECORD_TEXT(type, m)  { RECORD_AT(type, m, RECORD_AS_TEXT) }  /* char[] */
#define RECORD_BYTES(type, m) { RECORD_AT(type, m, RECORD_AS_BYTES) } /* uint8_t[] */

/* ---- writing --------------------------------------------------------------------------------- */

/* Starts as { 0 }. The caller frees data. */
struct record_out {
	uint8_t *data;
	size_t len, room;
	size_t entry; /* offset of the last entry's fields */
	bool failed;  /* out of memory, or an entry exceeds RECORD_MAX: later calls do nothing */
};

/* Begins an entry, to which the following fields belong. */
void record_begin(struct record_out *out, const char *kind);
void record_put_u64(struct record_out *out, const char *name, uint64_t value);
void record_put_text(struct record_out *out, const char *name, const char *text);
void record_put_bytes(struct record_out *out, const char *name, const void *bytes, size_t len);
void record_put_members(struct record_out *out, const struct record_member *table,
			const void *object);
/* How many bytes may be added before RECORD_RESERVE is needed. */
size_t record_room(const struct record_out *out);
/* Removes all entries of a kind, and returns their number. The next call must begin an entry. */
unsigned record_drop(struct record_out *out, const char *kind);
/* Completes data and len. False: it has failed, or is longer than RECORD_MAX. */
bool record_finish(struct record_out *out);

/* ---- reading --------------------------------------------------------------------------------- */

/* It and its entries point into the caller's bytes, as do the texts and bytes of fields. */
struct record_in {
	const uint8_t *at, *end;
	unsigned version;
};

struct record_entry {
	const uint8_t *at, *end;
	bool bad; /* a field that was asked for has the wrong form, or is out of range */
};

/* Checks the version and all lengths. Returns NULL, or what is wrong; then rec has no entries. */
const char *record_parse(struct record_in *rec, const void *data, size_t len);
/* Goes on to the next entry of a kind; e starts as { 0 }. False: there is none, or rec is NULL. */
bool record_next(const struct record_in *rec, const char *kind, struct record_entry *e);

/* A missing field gives 0, "" or NULL. So does a wrong one, which sets e->bad. */
uint64_t record_u64(struct record_entry *e, const char *name, uint64_t max);
const char *record_text(struct record_entry *e, const char *name);
const uint8_t *record_bytes(struct record_entry *e, const char *name, size_t *len);
/* Sets each member of the table, likewise. */
void record_get_members(struct record_entry *e, const struct record_member *table, void *object);

#endif
