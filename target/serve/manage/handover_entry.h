/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The entry "lu" of the handover record. Its fields are the members that handover_entry.c lists,
 * "pr" (pr/image.c) and "writers" (the entries of state/writers.c). The descriptors are not part of
 * it. Any thread; only lu_handover_free() does I/O.
 */
#ifndef TARGET_MANAGE_HANDOVER_ENTRY_H
#define TARGET_MANAGE_HANDOVER_ENTRY_H

#include "backends/handover.h"
#include "target/runtime/base/record.h"
#include "target/serve/lu/unflushed.h"
#include "target/state/move_note.h"
#include "target/state/tie.h"

/* The numbers are part of the format. */
enum lu_was {
	LU_WAS_CLOSED = 0,
	LU_WAS_OPEN = 1,
	LU_WAS_UNFINISHED = 2, /* open, with work that has not ended */
	LU_WAS_STANDBY = 3,
};

struct lu_handover {
	uint32_t number; /* in the names of its descriptors */
	enum lu_was was;
	char target[ISCSI_NAME_MAX + 1], name[LU_NAME_MAX + 1];
	uint8_t configured_uuid[16], uuid[16];
	uint64_t backing; /* config_backing_id() */
	uint32_t options; /* a checksum of the keys on which the disk's capabilities depend */
	uint64_t epoch;	  /* of its seat, if gateways share it */
	uint64_t since;	  /* as in struct opening */
	struct backend_handover disk;

	bool failed, reserved6;
	struct nexus reserved6_by;
	struct rate_debt debt;
	uint64_t drive_window; /* qos/drive.h; 0: none */

	/* The saved state of a LU at rest, if state.file.fd is given. */
	struct tie_handover state;
	struct saved_image img; /* without unit attentions */
	struct unflushed_handover writers;
	bool has_outdated;	  /* outdated_any() */
	char move[MOVE_NOTE_MAX]; /* mirror_save(); or "" */

	/* Not in the record. */
	bool same_lu;	      /* otherwise only the disk is the same */
	bool awaited;	      /* by lus_wait_restored() */
	bool state_inherited; /* opening_inherit_state() has succeeded */
	uint64_t size;	      /* configured bytes, if the disk has to grow to them; or 0 */
};

static inline bool lu_was_open(const struct lu_handover *h)
{
	return h->was == LU_WAS_OPEN || h->was == LU_WAS_UNFINISHED;
}

enum { LU_HANDOVER_FDS = 5 };
/* Its descriptor number i, and a word for it. */
int *lu_handover_fd(struct lu_handover *h, unsigned i, const char **word);

/* Appends the entry. */
void lu_handover_put(struct record_out *out, const struct lu_handover *h);
/* Decodes and checks an entry; all descriptors are -1. NULL: it is not valid, or memory is out. */
struct lu_handover *lu_handover_get(struct record_entry *e);
/* Frees a result of lu_handover_get(), and closes its descriptors. NULL is allowed. */
void lu_handover_free(struct lu_handover *h);

#endif
