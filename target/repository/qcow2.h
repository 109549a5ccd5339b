/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file of one version: a qcow2 image (QEMU's docs/interop/qcow2) of version 3, with 64 KiB
 * clusters and 1-bit refcounts. Its backing file is the previous version.
 *
 * The two clusters after each L2 table have the hashes of its blocks (block.h). Their refcount is
 * 0, so QEMU ignores them, and one rename replaces data and hashes together. No other kind of qcow2
 * image is accepted.
 *
 * A crash can leave blocks that were being written with wrong data or hashes. All others stay
 * valid. Functions block, and return 0 or -errno; -EBADMSG: the file is damaged. One thread.
 */
#ifndef TARGET_REPOSITORY_QCOW2_H
#define TARGET_REPOSITORY_QCOW2_H

#include "target/repository/block.h"

/* Entries other than these two are the offset of the block's data in the file. */
enum { QCOW2_BACKING = 0, QCOW2_ZERO = 1 };

struct qcow2_table {
	uint64_t entries[TABLE_BLOCKS];
	block_hash hashes[TABLE_BLOCKS];
};

struct qcow2 {
	int fd;
	uint64_t size;			/* bytes of the disk */
	char name[VERSION_NAME_MAX];	/* these two are without ".qcow2" */
	char backing[VERSION_NAME_MAX]; /* "": none */
	/* Private. */
	uint64_t *l1; /* big-endian */
	uint64_t l1_offset, refcount_offset;
	uint32_t refcount_clusters;
	uint8_t *used; /* while it is written: a bit for each cluster of the file */
	uint64_t used_bytes, next_free;
};

/* flags: as for open(2); with O_TRUNC it is a new image. qcow2_close() is due in any case. */
int qcow2_open(struct qcow2 *q, int dir, const char *name, int flags);
void qcow2_close(struct qcow2 *q);
bool qcow2_has_table(const struct qcow2 *q, uint64_t index);
int qcow2_read_table(const struct qcow2 *q, uint64_t index, struct qcow2_table *t);
/* Reads BLOCK_BYTES at an entry's offset. */
int qcow2_read_block(const struct qcow2 *q, uint64_t offset, void *buf);

/* Prepares for the functions below, and stores q->backing and a size that is not smaller. */
int qcow2_begin(struct qcow2 *q, uint64_t size);
/* data NULL: zeroes. It counts once the table has been written. */
int qcow2_put_block(struct qcow2 *q, struct qcow2_table *t, unsigned at, const void *data,
		    block_hash hash);
int qcow2_write_table(struct qcow2 *q, uint64_t index, struct qcow2_table *t);
/* Makes the tables that were written durable, with their data. */
int qcow2_sync(struct qcow2 *q);
/* Syncs, returns unused space and writes the refcounts. Only qcow2_close() may follow. */
int qcow2_finish(struct qcow2 *q);

#endif
