/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The blocks of a LU that have changed since some instant: a bit for each 64 KiB, so 2 MiB for each
 * TiB. Marking touches no other memory pages than its own. A map covers the size that it was made
 * for, and everything beyond that counts as changed, so a LU may grow at any time.
 *
 * Offsets, lengths and sizes are bytes. Bits are only ever set, with atomic operations: any threads
 * may mark, merge and search at the same time. No function blocks.
 */
#ifndef TARGET_CAPTURE_CHANGE_MAP_H
#define TARGET_CAPTURE_CHANGE_MAP_H

#include <stddef.h>
#include <stdint.h>

enum { CHANGE_BLOCK_SHIFT = 16, CHANGE_BLOCK = 1 << CHANGE_BLOCK_SHIFT };
#define CHANGE_MAP_SIZE_MAX (1ull << 52) /* 4 PiB */

struct change_map {
	uint64_t size;
	int fd;		 /* of the shared memory that has the words; -1: they are on the heap */
	uint64_t *words; /* private */
};

/* Nothing has changed. NULL: out of memory, or size is above CHANGE_MAP_SIZE_MAX. */
struct change_map *change_map_new(uint64_t size);
/*
 * The same for a map that an upgrade passes on by its descriptor. The parts that a search covers
 * take memory afterwards. If no descriptor can be had, it is an ordinary map.
 */
struct change_map *change_map_new_shared(uint64_t size);
/* The map that an earlier program had with this fd and size. Takes over fd, also with NULL. */
struct change_map *change_map_inherit(int fd, uint64_t size);
/* Replaces m, which nobody uses, by a map as from change_map_new_shared(). Also NULL. */
struct change_map *change_map_share(struct change_map *m);
void change_map_free(struct change_map *m); /* also NULL */

/* The range may reach beyond the map's size. */
void change_map_mark(struct change_map *m, uint64_t off, uint64_t len);
/* Adds what counts as changed in `from`. The sizes may differ. */
void change_map_merge(struct change_map *into, const struct change_map *from);
/*
 * Returns whether the byte at off has changed, and in *len how far that holds: 0 < *len <= end -
 * off. off is below end, which may be beyond the map's size.
 */
bool change_map_extent(const struct change_map *m, uint64_t off, uint64_t end, uint64_t *len);

/*
 * Returns the stored form, which has a version and a checksum, and its length in *len. The caller
 * frees it. Nobody may change m meanwhile. NULL: out of memory.
 */
uint8_t *change_map_encode(const struct change_map *m, size_t *len);
size_t change_map_encoded_len(const struct change_map *m); /* the same length */
/* No stored form of a map of this size is longer. */
size_t change_map_encoded_max(uint64_t size);
/* Returns 0; -EBADMSG: damaged or truncated; -EPROTONOSUPPORT: of a later version; or -ENOMEM. */
int change_map_decode(const uint8_t *data, size_t len, struct change_map **out);

#endif
