/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backend `backup`, that of a temporary LUN: a version of a backup below an overlay
 * (state/overlay.h), which has the writes. These are durable when they end.
 *
 * A child process reads the version (view.h), and holds the lock that keeps versions from being
 * merged. So a destination that hangs blocks no thread of the daemon for longer than TIMEOUT_MS. A
 * child that has ended is replaced. One thread for each LUN does all I/O, in the order of arrival.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/impl.h"
#include "backends/trouble.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/min.h"
#include "target/runtime/log/log.h"
#include "target/backup/repository/fetch.h"
#include "target/backup/repository/view.h"
#include "target/runtime/base/alloc.h"
#include "target/state/overlay.h"

enum {
	TIMEOUT_MS = 20000, /* longer than a disk needs to spin up, shorter than hosts wait */
	RETRY_MS = 5000,    /* after a failure, reads fail at once for so long */
	ASK_MS = 2000,	    /* between questions about the state of the child */
	ASK_CHECKING_MS = 100,
	TICK_S = 1,
};
static_assert((int)OVERLAY_BLOCK == (int)BLOCK_BYTES, "a slot has one block of the version");

struct temporary {
	struct backend *be;
	const struct backend_options *o; /* the backend's plan owns them */
	/* For the thread, once that runs. */
	struct fetch fetch;
	struct overlay *overlay;
	char digest[OVERLAY_ID_MAX];
	enum view_state tables; /* as the child has last reported */
	uint64_t retry_ms, ask_ms;
	uint8_t blocks[VIEW_BLOCKS_MAX * BLOCK_BYTES];

	atomic_bool cancel; /* for a handover or the close: the child is to end, for good */
	atomic_bool at_rest;
	pthread_t thread;
	pthread_mutex_t lock; /* of the rest */
	pthread_cond_t wake;
	struct io_req *head, **tail;
	bool closing;
};

/* ---- the version ----------------------------------------------------------------------------- */

static int ask_state(struct temporary *t)
{
	json_t *state;
	const int err = fetch_view_state(&t->fetch, &state);

	if (err)
		return err;
	t->tables = (enum view_state)json_get_int(state, "tables");
	t->ask_ms = reactor_now_ms() + (t->tables == VIEW_CHECKING ? ASK_CHECKING_MS : ASK_MS);
	if (trouble_set(t->be, TROUBLE_DAMAGED_TABLES, t->tables == VIEW_DAMAGED) &&
	    t->tables == VIEW_DAMAGED)
		log_error("event=backup_unreadable lun=%s msg=%s", t->o->name,
			  LOG_Q("the tables of this version are damaged"));
	trouble_set(t->be, TROUBLE_CHECKING, t->tables == VIEW_CHECKING);
	trouble_set(t->be, TROUBLE_INACCESSIBLE, json_is_true(json_object_get(state, "gone")));
	json_decref(state);
	return 0;
}

/* The first call sets the digest and the size. Later ones must find the same data. */
static int open_version(struct temporary *t, uint64_t *size)
{
	json_t *manifest;
	int err = fetch_open(&t->fetch, t->o->version, &manifest);

	if (!err && !*t->digest) {
		(void)snprintf(t->digest, sizeof(t->digest), "%s",
			       json_get_text(manifest, "digest"));
		*size = json_get_int(manifest, "size");
	}
	if (!err && (strcmp(t->digest, json_get_text(manifest, "digest")) != 0 ||
		     *size != json_get_int(manifest, "size")))
		err = fetch_fail(&t->fetch, -EMEDIUMTYPE, "the version has other data now");
	json_decref(manifest);
	return err ?: ask_state(t);
}

/* The error for hosts is no medium error, because it says nothing about these blocks. */
static int note_failure(struct temporary *t, int err)
{
	if (err == -ECANCELED)
		return -EBUSY;
	if (trouble_set(t->be, TROUBLE_HUNG, true))
		log_error("event=backup_unreadable lun=%s msg=%s", t->o->name,
			  LOG_Q(t->fetch.error));
	trouble_set(t->be, TROUBLE_CHECKING, false);
	t->retry_ms = reactor_now_ms() + RETRY_MS;
	return -EREMOTEIO;
}

/* -EBUSY, which hosts retry: the tables are not checked yet. */
static int keep_open(struct temporary *t)
{
	uint64_t size = t->be->caps.size;
	int err = 0;

	if (!fetch_is_connected(&t->fetch)) {
		if (reactor_now_ms() < t->retry_ms)
			return -EREMOTEIO;
		err = open_version(t, &size);
	} else if (reactor_now_ms() >= t->ask_ms) {
		err = ask_state(t);
	}
	if (err)
		return note_failure(t, err);
	return t->tables == VIEW_CHECKING ? -EBUSY : 0;
}

/* Fills t->blocks. */
static int read_version(struct temporary *t, uint64_t first, unsigned count)
{
	int err = keep_open(t);

	if (err)
		return err;
	err = fetch_blocks(&t->fetch, first, count, t->blocks);
	if (err == -EBADMSG)
		return -EILSEQ;
	return err ? note_failure(t, err) : 0;
}

/* ---- I/O ------------------------------------------------------------------------------------- */

static int read_range(struct temporary *t, const struct io_req *io)
{
	const uint64_t end = io->off + io->len;
	int err = 0;

	for (uint64_t off = io->off, len; !err && off < end; off += len) {
		const uint64_t number = off / BLOCK_BYTES, at = off % BLOCK_BYTES;
		const bool changed = overlay_has(t->overlay, number);
		uint8_t *to = (uint8_t *)io->buf + (off - io->off);
		unsigned count = 1;

		while (!changed && count < VIEW_BLOCKS_MAX &&
		       (number + count) * BLOCK_BYTES < end &&
		       !overlay_has(t->overlay, number + count))
			count++;
		len = min_u64(end - off, (uint64_t)count * BLOCK_BYTES - at);
		err = changed ? overlay_read(t->overlay, number, at, to, len)
			      : read_version(t, number, count);
		if (!err && !changed)
			memcpy(to, t->blocks + at, len);
	}
	return err;
}

static int write_block(struct temporary *t, uint64_t off, const void *data, size_t len)
{
	const uint64_t number = off / BLOCK_BYTES, at = off % BLOCK_BYTES;
	int err;

	if (overlay_has(t->overlay, number))
		return overlay_write(t->overlay, number, at, data, len);
	err = len < BLOCK_BYTES ? read_version(t, number, 1) : 0;
	if (err)
		return err;
	memcpy(t->blocks + at, data, len);
	return overlay_add(t->overlay, number, t->blocks);
}

static int write_range(struct temporary *t, struct io_req *io)
{
	static uint8_t zeroes[BLOCK_BYTES];
	int err = 0, sync_err;

	for (uint64_t done = 0, len; !err && done < io->len; done += len) {
		const uint64_t off = io->off + done;
		const void *data = io->op == IO_ZERO ? zeroes : (uint8_t *)io->buf + done;

		len = min_u64(io->len - done, BLOCK_BYTES - off % BLOCK_BYTES);
		err = t->cancel ? -EBUSY : write_block(t, off, data, len);
	}
	sync_err = overlay_sync(t->overlay);
	if (io->flags & IO_F_DURABLE)
		io->answer.durable = true;
	return err ?: sync_err;
}

/* Without a child the version could expire, so that is replaced without waiting for a read. */
static void tend_child(struct temporary *t)
{
	if (t->cancel) {
		fetch_close(&t->fetch);
		t->at_rest = true;
	} else if (!backend_busy(t->be)) {
		keep_open(t);
	}
}

static void *serve_queue(void *arg)
{
	struct temporary *t = arg;

	pthread_mutex_lock(&t->lock);
	while (!t->closing) {
		struct io_req *io = t->head;
		struct timespec until;

		if (io) {
			t->head = io->next;
			t->tail = t->head ? t->tail : &t->head;
		}
		pthread_mutex_unlock(&t->lock);
		if (io)
			backend_complete_from(io, io->op == IO_READ ? read_range(t, io)
								    : write_range(t, io));
		else
			tend_child(t);
		pthread_mutex_lock(&t->lock);
		clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += TICK_S;
		if (!t->head && !t->closing)
			pthread_cond_clockwait(&t->wake, &t->lock, CLOCK_MONOTONIC, &until);
	}
	pthread_mutex_unlock(&t->lock);
	return NULL;
}

static void temporary_submit(struct backend *be, struct io_req *io)
{
	struct temporary *t = be->priv;

	if (io->op == IO_EXTENT) {
		io->answer.extent.len = io->len;
		io->answer.extent.mapped = true;
	}
	if (io->op == IO_SPACE) {
		io->answer.space.used = be->caps.size;
		io->answer.space.avail = 0;
	}
	if (io->op != IO_READ && io->op != IO_WRITE && io->op != IO_ZERO) {
		backend_complete_later(io, 0);
		return;
	}
	io->next = NULL;
	pthread_mutex_lock(&t->lock);
	*t->tail = io;
	t->tail = &io->next;
	pthread_cond_signal(&t->wake);
	pthread_mutex_unlock(&t->lock);
}

/* ---- open and close -------------------------------------------------------------------------- */

static void temporary_free(struct temporary *t)
{
	fetch_abandon(&t->fetch);
	trouble_set(t->be, TROUBLE_INACCESSIBLE, false);
	trouble_set(t->be, TROUBLE_HUNG, false);
	trouble_set(t->be, TROUBLE_CHECKING, false);
	overlay_close(t->overlay);
	pthread_cond_destroy(&t->wake);
	pthread_mutex_destroy(&t->lock);
	free(t);
}

static int open_parts(struct temporary *t)
{
	const struct backend_options *o = t->o;
	struct backend *be = t->be;
	uint64_t size = 0;
	int err = open_version(t, &size);

	if (err) {
		/* Otherwise each attempt would leave one more process in a hung file system. */
		fetch_await_killed(&t->fetch);
		return backend_fail(be, err == -ETIMEDOUT ? err : -EIO, "%s", t->fetch.error);
	}
	if (!size || size % o->block_size || (o->size && o->size != size))
		return backend_fail(be, -EINVAL,
				    "%s has %llu bytes (expected that size, in whole blocks)",
				    o->version, (unsigned long long)size);
	err = overlay_open(&t->overlay, o->overlay, t->digest);
	if (err)
		return backend_fail(be, -EIO, "overlay %s: %s", o->overlay,
				    err == -EMEDIUMTYPE ? "the file has other data"
							: strerror(-err));
	be->caps = (struct io_caps){
		.size = size, .align = 1, .readonly = o->readonly, .durable = true
	};
	be->about = (struct backend_about){ "backup", .text = "engine=backup" };
	return 0;
}

static int temporary_open(struct backend *be, const struct backend_options *o)
{
	struct temporary *t = must_alloc(1, sizeof(*t));
	int err;

	t->be = be;
	t->o = o;
	t->fetch = (struct fetch){ o->destination, .idle_ms = TIMEOUT_MS, .cancel = &t->cancel };
	t->tail = &t->head;
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->wake, NULL);
	err = open_parts(t);
	/* Not its EAGAIN, which would mean that another process has the lock. */
	if (!err && pthread_create(&t->thread, NULL, serve_queue, t))
		err = backend_fail(be, -ENOMEM, "no thread can be started for it");
	if (err)
		temporary_free(t);
	else
		be->priv = t;
	return err;
}

/* closing: the thread is to end, too. */
static void cancel_child(struct temporary *t, bool closing)
{
	pthread_mutex_lock(&t->lock);
	t->cancel = true;
	t->closing = closing;
	pthread_cond_signal(&t->wake);
	pthread_mutex_unlock(&t->lock);
}

static void temporary_close(struct backend *be)
{
	struct temporary *t = be->priv;

	cancel_child(t, true);
	pthread_join(t->thread, NULL);
	temporary_free(t);
	be->priv = NULL;
}

/* A handover then need not wait for a destination that hangs. */
static void temporary_cancel(struct backend *be)
{
	if (be->priv)
		cancel_child(be->priv, false);
}

static bool temporary_rest(struct backend *be)
{
	struct temporary *t = be->priv;

	temporary_cancel(be);
	return !t || t->at_rest;
}

const struct backend_ops backup_ops = {
	.type = "backup",
	.open = temporary_open,
	.close = temporary_close,
	.submit = temporary_submit,
	.rest = temporary_rest,
	.cancel_flushes = temporary_cancel,
};
