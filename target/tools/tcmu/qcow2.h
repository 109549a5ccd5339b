/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Looks at a qcow2 image before handler_qcow gets it. The plugin takes every image whose header
 * looks right, but it serves wrong data for some. And a crash in the middle of an allocation leaves
 * reference counts that let it use a cluster twice. QEMU's docs/interop/qcow2.txt describes the
 * format.
 */
#ifndef TARGET_TCMU_QCOW2_H
#define TARGET_TCMU_QCOW2_H

#include <stdbool.h>
#include <stdint.h>

#include "backends/backing.h"
#include "backends/tcmu/tcmu_wire.h"

/* Maps of clusters have a bit for each. */
static inline bool bit(const uint8_t *map, uint64_t i)
{
	return map[i / 8] >> (i % 8) & 1;
}

static inline void bit_set(uint8_t *map, uint64_t i)
{
	map[i / 8] |= (uint8_t)(1 << (i % 8));
}

enum { QCOW2_HEADER = 104 }; /* bytes that the plugin reads */

/* The image or one of its backing files, as it was checked. */
struct qcow2_file {
	int fd; /* holds the lock */
	uint64_t device, inode;
	bool qcow2;		      /* otherwise raw */
	uint8_t header[QCOW2_HEADER]; /* as in the file; zeroes for a raw one */
};

struct qcow2 {
	struct qcow2_file files[1 + BACKING_MAX]; /* the image, then its backing chain */
	unsigned nfiles;
	uint64_t size;				     /* of the disk, bytes */
	unsigned cluster_bits;			     /* log2 of the size of a cluster in bytes */
	uint64_t l1_at, l1_len, table_at, table_len; /* the L1 and refcount tables, bytes */
	/*
	 * A bit for each cluster of the disk that the plugin may write in parts: it has data of its
	 * own, or nothing but zeroes would be lost.
	 */
	uint8_t *plain;
};

/*
 * Locks and checks the image and its backing files, and repairs reference counts; with o->check it
 * only checks. Fills disk_chain. Returns 0;
 * -EWOULDBLOCK if another process uses it; or another -errno. err gets a sentence (DISK_ERR_MAX
 * bytes). out: see disk_same().
 */
int qcow2_open(struct qcow2 *q, const struct tcmu_open *o, struct tcmu_opened *out, char *err);
void qcow2_close(struct qcow2 *q);
/* Makes header say that the name of the backing file has len bytes at this offset. */
void qcow2_set_backing_name(uint8_t header[QCOW2_HEADER], uint64_t at, uint32_t len);

#endif
