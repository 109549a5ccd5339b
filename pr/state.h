/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The layout of the reservations value, and functions to read and change it. Private to pr/, except
 * for the code that shows the value (`pr show`, `pr export`, `pr prune`).
 *
 * The value is one flat block: header, records, name table. The name of an initiator is stored only
 * once, even if it has several registrations. The value is canonical: the records are in the order
 * of registration, the names are ascending and all used, and spare bytes are 0. So equal values
 * have equal bytes.
 *
 * All functions are pure; any thread. Functions that change a value work in place, on a block that
 * nobody else uses yet (fx->pr_buf of pr_out()).
 */
#ifndef PR_STATE_H
#define PR_STATE_H

#include "pr/pr.h"

enum { PR_NO_HOLDER = 0xffff };

struct pr_reg {
	uint64_t key;  /* never 0 */
	uint32_t name; /* offset of the initiator's name in the name table, bytes */
	uint16_t tpgt;
	uint8_t isid[6];
	uint32_t spare; /* 0 */
};

struct pr_state {
	uint32_t size;	     /* bytes of the whole value */
	uint32_t generation; /* PRGENERATION (SPC-4 6.15.2) */
	uint32_t names_len;  /* bytes of the name table */
	uint16_t nregs;
	uint16_t holder;      /* index of the record; PR_NO_HOLDER: nobody, or all registrants */
	uint8_t type;	      /* enum pr_type; PR_NONE: no reservation */
	bool aptpl;	      /* the last valid APTPL bit received */
	uint8_t spare[6];     /* 0 */
	struct pr_reg regs[]; /* nregs records, then names_len bytes of NUL-terminated names */
};

static inline const char *pr_names(const struct pr_state *s)
{
	return (const char *)(s->regs + s->nregs);
}

static inline const char *pr_name(const struct pr_state *s, const struct pr_reg *r)
{
	return pr_names(s) + r->name;
}

/* Groups of reservation types (SPC-4 5.13.10, table 71). */
bool pr_type_valid(uint8_t type);
static inline bool pr_type_all_registrants(uint8_t type)
{
	return type == PR_WRITE_EXCLUSIVE_AR || type == PR_EXCLUSIVE_ACCESS_AR;
}
static inline bool pr_type_registrants_only(uint8_t type)
{
	return type == PR_WRITE_EXCLUSIVE_RO || type == PR_EXCLUSIVE_ACCESS_RO;
}
/* "RR" in SPC-4 table 65: registrants only or all registrants. */
static inline bool pr_type_registrants(uint8_t type)
{
	return pr_type_registrants_only(type) || pr_type_all_registrants(type);
}

/* Returns the index of this nexus's record, or -1. */
int pr_find(const struct pr_state *s, const struct nexus *who);

/* Returns whether any registered host is not read-only. */
bool pr_any_writer(const struct pr_state *s, const struct readonly_hosts *hosts);

/* Returns the number of registrations with this initiator name. */
unsigned pr_host_count(const struct pr_state *s, const char *initiator);

/*
 * Finds the initiators with at least PR_HOST_REGISTRANTS_WARN registrations, in the order of their
 * names, and returns how many there are. The names point into s.
 */
enum { PR_CROWDED_MAX = PR_REGISTRANTS_MAX / PR_HOST_REGISTRANTS_WARN };
struct pr_host {
	const char *initiator;
	unsigned count;
};
unsigned pr_crowded_hosts(const struct pr_state *s, struct pr_host out[PR_CROWDED_MAX]);

/* Returns whether both have the same type and the same holder. */
bool pr_same_reservation(const struct pr_state *a, const struct pr_state *b);

/*
 * Calls fn for each difference between the registrations of a and b, whatever their order. First
 * come those that are gone (index in a) or have a new key (index in b), in the order of a; then the
 * new ones (index in b).
 */
enum pr_diff { PR_DIFF_GONE, PR_DIFF_KEY, PR_DIFF_CAME };
typedef void pr_diff_fn(void *arg, enum pr_diff what, const struct pr_state *s, unsigned i);
void pr_diff(const struct pr_state *a, const struct pr_state *b, pr_diff_fn *fn, void *arg);

/* Copies the nexus of record i to *out. */
void pr_nexus(const struct pr_state *s, unsigned i, struct nexus *out);

/*
 * Returns whether record i holds the reservation (SPC-4 5.13.10). Under an all registrants type
 * every record does.
 */
bool pr_is_holder(const struct pr_state *s, unsigned i);

/* Copies a value. `to` must have at least pr_state_size(from) bytes. */
void pr_copy(struct pr_state *to, const struct pr_state *from);

/*
 * Appends a registration. Returns false if there are PR_REGISTRANTS_MAX already. `who` must not be
 * registered, and key must not be 0.
 */
bool pr_add(struct pr_state *s, const struct nexus *who, uint64_t key);

/*
 * Removes record i. If it was the holder, or the last one under an all registrants type, the
 * reservation is released (SPC-4 5.13.10). Returns whether that happened.
 */
bool pr_remove(struct pr_state *s, unsigned i);

/*
 * pr_release() releases the reservation. pr_reserve() makes record i its holder; i is ignored for
 * all registrants types.
 */
void pr_release(struct pr_state *s);
void pr_reserve(struct pr_state *s, unsigned i, uint8_t type);

/* Removes all registrations and the reservation. Keeps generation and APTPL. */
void pr_clear(struct pr_state *s);

/*
 * Applies a loss of power in place (SPC-4 5.13.5, 6.15.2): everything is kept if APTPL was set,
 * otherwise nothing. PRGENERATION becomes 0 in both cases.
 */
void pr_power_on(struct pr_state *s);

#endif
