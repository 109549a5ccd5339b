/* SPDX-License-Identifier: Apache-2.0 */
/* Part of incomplete_parts.h. One thread makes the commits, so changes that wait share one. */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backends/incomplete_parts.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/write_all.h"

enum {
	/* Of blocks for which no host waits. A sync stalls the copy; a crash only repeats it. */
	COMMIT_MS = 30000,
	RETRY_MS = 1000,
};

struct page {
	uint64_t number;
	uint8_t bits[BITMAP_PAGE];
};

struct commit {
	struct page *pages;
	uint64_t n;
	struct cds_list_head changes; /* that wait for it */
};

/* ---- a commit -------------------------------------------------------------------------------- */

static uint64_t count_bits(const uint8_t *page)
{
	uint64_t count = 0;

	for (size_t at = 0; at < BITMAP_PAGE; at += sizeof(uint64_t)) {
		uint64_t word;

		memcpy(&word, page + at, sizeof(word));
		count += (unsigned)__builtin_popcountll(word);
	}
	return count;
}

/* With the lock. */
static int stage_pages(struct incomplete *disk, struct commit *c)
{
	uint64_t dirty = 0;

	for (uint64_t number = 0; number < disk->pages; number++)
		dirty += disk->dirty[number];
	c->pages = calloc(dirty + 1, sizeof(*c->pages));
	if (!c->pages)
		return -ENOMEM;
	for (uint64_t number = 0; number < disk->pages; number++) {
		if (!disk->dirty[number])
			continue;
		disk->dirty[number] = false;
		c->pages[c->n].number = number;
		memcpy(c->pages[c->n++].bits, disk->present + number * BITMAP_PAGE, BITMAP_PAGE);
	}
	return 0;
}

static int write_pages(const struct incomplete *disk, const struct commit *c)
{
	const uint64_t offset = incomplete_bitmap_offset(disk->header.size);
	int err = fdatasync(disk->fd) ? -errno : 0;

	for (const struct page *p = c->pages; !err && p < c->pages + c->n; p++)
		err = write_all(disk->fd, p->bits, BITMAP_PAGE, offset + p->number * BITMAP_PAGE);
	return err ?: fdatasync(disk->fd) ? -errno : 0;
}

/*
 * With the lock. A failed sync may have lost any block that was not durable, and the kernel reports
 * that only once. So those are fetched again, and the changes to them fail.
 */
static void reset_to_durable(struct incomplete *disk)
{
	for (uint64_t number = 0; number < disk->pages; number++) {
		uint8_t *present = disk->present + number * BITMAP_PAGE;
		const uint8_t *durable = disk->durable + number * BITMAP_PAGE;

		if (!disk->dirty[number])
			continue;
		disk->missing += count_bits(present) - count_bits(durable);
		memcpy(present, durable, BITMAP_PAGE);
	}
	disk->resets++;
	incomplete_advance(disk);
}

/* With the lock, which it releases meanwhile. */
static int commit_pages(struct incomplete *disk, struct commit *c)
{
	int err = stage_pages(disk, c);

	if (err || !c->n)
		return err;
	pthread_mutex_unlock(&disk->lock);
	err = write_pages(disk, c);
	pthread_mutex_lock(&disk->lock);
	for (const struct page *p = c->pages; p < c->pages + c->n; p++) {
		if (err)
			disk->dirty[p->number] = true;
		else
			memcpy(disk->durable + p->number * BITMAP_PAGE, p->bits, BITMAP_PAGE);
	}
	if (err)
		reset_to_durable(disk);
	return err;
}

/* Likewise. All bits are durable, so a crash that brings the trailer back does no harm. */
static int cut_trailer(struct incomplete *disk)
{
	int err;

	pthread_mutex_unlock(&disk->lock);
	err = ftruncate(disk->fd, (off_t)disk->header.size) ? -errno : 0;
	if (!err) {
		(void)fdatasync(disk->fd);
		disk->completed(disk->be);
	}
	pthread_mutex_lock(&disk->lock);
	if (err)
		return err;
	free(disk->present);
	free(disk->durable);
	disk->present = disk->durable = NULL;
	return 0;
}

/* Likewise. */
static void commit(struct incomplete *disk)
{
	const bool has_all = !disk->missing;
	const uint64_t resets = disk->resets;
	struct incomplete_request *rq, *next;
	struct commit c = {};
	int err;

	CDS_INIT_LIST_HEAD(&c.changes);
	cds_list_splice(&disk->uncommitted, &c.changes);
	CDS_INIT_LIST_HEAD(&disk->uncommitted);
	disk->committing = true;
	err = disk->present ? commit_pages(disk, &c) : 0;
	free(c.pages);
	cds_list_for_each_entry_safe(rq, next, &c.changes, link) {
		backend_complete_from(rq->up, rq->resets == resets ? err : -EIO);
		free(rq);
	}
	if (!err && has_all && disk->present)
		err = cut_trailer(disk);
	disk->commit_error = err;
	disk->committing = false;
	pthread_cond_broadcast(&disk->changed);
}

static void *run_commits(void *arg)
{
	struct incomplete *disk = arg;

	pthread_setname_np(pthread_self(), "hf-incomplete");
	pthread_mutex_lock(&disk->lock);
	while (!disk->closing && (disk->present || !cds_list_empty(&disk->uncommitted))) {
		const bool can_complete = !disk->missing && !disk->commit_error && !disk->resting;

		if (cds_list_empty(&disk->uncommitted) && !can_complete)
			incomplete_wait(disk, &disk->commit_due,
					disk->commit_error ? RETRY_MS : COMMIT_MS);
		if (!disk->resting || !cds_list_empty(&disk->uncommitted))
			commit(disk);
	}
	pthread_mutex_unlock(&disk->lock);
	return NULL;
}

/* ---- open and close -------------------------------------------------------------------------- */

static int load_bitmap(struct incomplete *disk)
{
	const size_t bytes = disk->pages * BITMAP_PAGE;
	const uint64_t offset = incomplete_bitmap_offset(disk->header.size);
	ssize_t n;

	disk->present = malloc(bytes);
	disk->durable = malloc(bytes);
	disk->dirty = calloc(disk->pages, sizeof(*disk->dirty));
	if (!disk->present || !disk->durable || !disk->dirty)
		return -ENOMEM;
	/* A daemon that was killed may have written bits without syncing them. */
	if (fdatasync(disk->fd))
		return -errno;
	for (size_t at = 0; at < bytes; at += (size_t)n) {
		n = pread(disk->fd, disk->present + at, bytes - at, (off_t)(offset + at));
		if (n <= 0)
			return n ? -errno : -EIO;
	}
	for (uint64_t block = disk->blocks; block < bytes * 8; block++)
		if (bitmap_has(disk->present, block))
			return -EUCLEAN;
	memcpy(disk->durable, disk->present, bytes);
	disk->missing = disk->blocks;
	for (size_t at = 0; at < bytes; at += BITMAP_PAGE)
		disk->missing -= count_bits(disk->present + at);
	return 0;
}

static int load_trailer(struct incomplete *disk, int fd)
{
	char path[32];
	struct stat st;
	int err;

	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	disk->fd = open(path, O_RDWR | O_CLOEXEC);
	if (disk->fd < 0 || fstat(disk->fd, &st))
		return -errno;
	err = incomplete_file_read(disk->fd, (uint64_t)st.st_size, &disk->header);
	if (err || disk->header.size != disk->be->caps.size)
		return err ?: -ESTALE;
	disk->blocks = (disk->header.size + INCOMPLETE_BLOCK - 1) / INCOMPLETE_BLOCK;
	disk->pages = (disk->blocks + BITMAP_PAGE_BLOCKS - 1) / BITMAP_PAGE_BLOCKS;
	return load_bitmap(disk);
}

static void incomplete_free(struct incomplete *disk)
{
	if (disk->fd >= 0)
		close(disk->fd);
	pthread_mutex_destroy(&disk->lock);
	pthread_cond_destroy(&disk->changed);
	pthread_cond_destroy(&disk->needed);
	pthread_cond_destroy(&disk->commit_due);
	free(disk->present);
	free(disk->durable);
	free(disk->dirty);
	free(disk);
}

int incomplete_open(struct backend *be, int fd, void (*completed)(struct backend *be))
{
	struct incomplete *disk = calloc(1, sizeof(*disk));
	int err;

	if (!disk)
		return -ENOMEM;
	disk->be = be;
	disk->completed = completed;
	pthread_mutex_init(&disk->lock, NULL);
	pthread_cond_init(&disk->changed, NULL);
	pthread_cond_init(&disk->needed, NULL);
	pthread_cond_init(&disk->commit_due, NULL);
	CDS_INIT_LIST_HEAD(&disk->waiting);
	CDS_INIT_LIST_HEAD(&disk->running);
	CDS_INIT_LIST_HEAD(&disk->uncommitted);
	err = load_trailer(disk, fd);
	/* Not its EAGAIN, which would mean that another process has the lock. */
	if (!err && pthread_create(&disk->committer, NULL, run_commits, disk))
		err = -ENOMEM;
	if (err)
		incomplete_free(disk);
	else
		be->incomplete = disk;
	return err;
}

void incomplete_close(struct backend *be)
{
	struct incomplete *disk = be->incomplete;

	if (!disk)
		return;
	pthread_mutex_lock(&disk->lock);
	assert(cds_list_empty(&disk->waiting) && cds_list_empty(&disk->running));
	disk->closing = true;
	pthread_cond_signal(&disk->commit_due);
	pthread_mutex_unlock(&disk->lock);
	pthread_join(disk->committer, NULL);
	incomplete_free(disk);
	be->incomplete = NULL;
}

bool incomplete_rest(struct backend *be)
{
	struct incomplete *disk = be->incomplete;
	bool at_rest;

	if (!disk)
		return true;
	pthread_mutex_lock(&disk->lock);
	disk->resting = true;
	at_rest = !disk->committing && !disk->fills;
	pthread_mutex_unlock(&disk->lock);
	return at_rest;
}

/* ---- queries --------------------------------------------------------------------------------- */

struct incomplete *incomplete_of(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return be->incomplete;
}

const struct incomplete_header *incomplete_header(const struct incomplete *disk)
{
	return &disk->header;
}

struct incomplete_state incomplete_state(struct incomplete *disk, unsigned wait_ms)
{
	const uint64_t until_ms = monotonic_ms() + wait_ms;
	struct incomplete_state state;

	pthread_mutex_lock(&disk->lock);
	for (uint64_t now_ms; disk->present && (now_ms = monotonic_ms()) < until_ms;)
		incomplete_wait(disk, &disk->changed, (unsigned)(until_ms - now_ms));
	state = (struct incomplete_state){ .blocks = disk->blocks,
					   .missing = disk->missing,
					   .complete = !disk->present,
					   .error = disk->commit_error ?: disk->write_error };
	pthread_mutex_unlock(&disk->lock);
	return state;
}
