/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The blocks that a host has changed on a temporary LUN. The first write creates the file, which
 * grows by one slot for each changed block. Format 1:
 *
 *	0	"holdfast overlay 1\n", and the ID of the data below it, padded with NULs
 *	4096	a be64 for each slot: the number of its block plus 1, or 0 if it is unused
 *	4 MiB	the slots
 *
 * A slot is durable before its number is written, so a crash never exposes an unwritten slot.
 *
 * Functions block, and return 0 or -errno. One thread at a time.
 */
#ifndef TARGET_STATE_OVERLAY_H
#define TARGET_STATE_OVERLAY_H

#include <stddef.h>
#include <stdint.h>

enum {
	OVERLAY_BLOCK = 64 << 10, /* bytes */
	OVERLAY_SLOTS = 1 << 18,  /* 16 GiB */
	OVERLAY_ID_MAX = 64,	  /* bytes, with the NUL */
};

struct overlay;

/* -EMEDIUMTYPE: the file is no overlay, or that of other data. overlay_close() is due. */
int overlay_open(struct overlay **out, const char *path, const char *id);
void overlay_close(struct overlay *o); /* which may be NULL */
bool overlay_has(const struct overlay *o, uint64_t number);
/* These two are for a block that it has. at: bytes from the start of that block. */
int overlay_read(const struct overlay *o, uint64_t number, size_t at, void *buf, size_t len);
int overlay_write(struct overlay *o, uint64_t number, size_t at, const void *buf, size_t len);
/* Adds a whole block. -ENOSPC: all slots are used, or the rest of the file system is reserved. */
int overlay_add(struct overlay *o, uint64_t number, const void *block);
/* Makes all changes durable. After an error all later changes fail, too. */
int overlay_sync(struct overlay *o);

/* Deletes the file, which may be missing. -EMEDIUMTYPE: it stays, because it is no overlay. */
int overlay_delete(const char *path);

#endif
