/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of live_restore_parts.h. The job's thread copies the missing blocks in order. An online LUN
 * also has fetchers for the blocks that hosts wait for, each with a thread and a connection.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "target/backup/live_restore_parts.h"
#include "target/backup/repository/view.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/event.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/min.h"
#include "target/runtime/log/log.h"

enum {
	POLL_MS = 100,
	RETRY_MS = 1000,
	RETRY_DAMAGED_MS = 60000, /* a backup run can repair the blocks */
	PROBE_MS = 2000,	  /* of a connection that is idle */
	COPY_GAP =
		64, /* fewer blocks in a row that are here are fetched again, to save a request */
};
static_assert((int)INCOMPLETE_BLOCK == (int)BLOCK_BYTES, "a bit stands for a block of the version");

struct fetcher {
	struct live_restore *restore;
	unsigned number; /* for incomplete_next_needed() */
	bool for_hosts;
	struct link_failure *failure; /* NULL: it is not watched */
	pthread_t thread;
	atomic_bool ends;
	struct restore_link link;
	uint64_t version_blocks; /* the disk may have more, which are zeroes */
	bool checked;		 /* the destination has checked the tables of the version */
	uint64_t used_ms;
	bool met_damage;
	struct block_range batch; /* in buf */
	uint8_t buf[INCOMPLETE_RUN_MAX * BLOCK_BYTES];
};

/* ---- one connection -------------------------------------------------------------------------- */

static struct fetcher *fetcher_new(struct live_restore *r, struct link_failure *failure)
{
	struct fetcher *f = must_alloc(1, sizeof(*f));

	f->restore = r;
	f->failure = failure;
	restore_link_init(&f->link, &r->source, r->set->state_dir, &r->set->restore_cancel);
	return f;
}

static void fetcher_free(struct fetcher *f)
{
	restore_link_close(&f->link);
	free(f);
}

/* Returns err. */
static int note_result(struct fetcher *f, int err)
{
	const char *error = f->link.fetch.error;
	bool begins;

	f->used_ms = monotonic_ms();
	if (!f->failure || err == -ECANCELED)
		return err;
	pthread_mutex_lock(&live_restores_lock);
	begins = err && !f->failure->since_ms;
	f->failure->since_ms = err ? f->failure->since_ms ?: f->used_ms : 0;
	if (err)
		(void)snprintf(f->failure->text, sizeof(f->failure->text), "%.500s", error);
	pthread_mutex_unlock(&live_restores_lock);
	if (begins)
		log_warn("event=backup_unreadable lun=%s msg=%s", f->restore->set->l->name,
			 LOG_Q(error));
	return err;
}

static int probe(struct fetcher *f)
{
	struct fetch *fetch = &f->link.fetch;
	json_t *state = NULL;
	uint64_t size;
	int err = 0;

	if (!fetch_is_connected(fetch)) {
		err = restore_link_open(&f->link, &f->restore->source, &size);
		f->version_blocks = units_for(size, BLOCK_BYTES);
	}
	err = err ?: fetch_view_state(fetch, &state);
	/* The next connection finds out whether the version can still be read. */
	if (!err && json_is_true(json_object_get(state, "gone")))
		err = fetch_fail(fetch, -ENOENT, "its files were moved or deleted");
	f->checked = !err && json_get_int(state, "tables") != VIEW_CHECKING;
	json_decref(state);
	return note_result(f, err);
}

/* Until the tables are checked, each block would count as damaged. */
static int await_version(struct fetcher *f)
{
	int err = f->checked && fetch_is_connected(&f->link.fetch) ? 0 : probe(f);

	while (!err && !f->checked) {
		(void)incomplete_state(f->restore->disk, POLL_MS);
		err = f->ends ? -ECANCELED : probe(f);
	}
	return err;
}

static void put_batch(struct fetcher *f)
{
	struct incomplete *disk = f->restore->disk;

	if (f->batch.first == f->batch.end)
		return;
	if (!f->for_hosts)
		incomplete_yield(disk);
	incomplete_put(disk, f->batch, f->buf);
	f->batch.first = f->batch.end;
}

static void note_damage(struct fetcher *f, struct block_range blocks)
{
	struct live_restore *r = f->restore;
	bool begins;

	f->met_damage = true;
	pthread_mutex_lock(&live_restores_lock);
	begins = !r->damaged;
	r->damaged = true;
	pthread_mutex_unlock(&live_restores_lock);
	if (begins)
		log_error("event=backup_damaged lun=%s version=%s offset=%llu", r->set->l->name,
			  r->source.version, (unsigned long long)blocks.first * BLOCK_BYTES);
}

/* Returns the disk's state, and shows it in the status. */
static struct incomplete_state publish(struct live_restore *r, unsigned wait_ms)
{
	const struct incomplete_state state = incomplete_state(r->disk, wait_ms);
	const uint64_t size = incomplete_header(r->disk)->size;
	struct error e;

	if (state.error)
		error_set_io(&e, state.error == -EAGAIN ? -ENOSPC : state.error, "write",
			     r->set->l->path);
	live_restore_note_file(r, state.error ? e.text : NULL);
	pthread_mutex_lock(&live_restores_lock);
	r->status.total = size;
	r->status.done = size - min_u64(state.missing * BLOCK_BYTES, size);
	pthread_mutex_unlock(&live_restores_lock);
	return state;
}

static int take_frame(void *fetcher, const struct frame *frame)
{
	struct fetcher *f = fetcher;
	struct live_restore *r = f->restore;
	const struct block_range blocks = { frame->offset, frame->offset + frame->count };

	if (frame->type == FRAME_DATA) {
		memcpy(f->buf + (f->batch.end++ - f->batch.first) * BLOCK_BYTES, frame->payload,
		       BLOCK_BYTES);
		if (f->batch.end - f->batch.first < INCOMPLETE_RUN_MAX)
			return 0;
	}
	put_batch(f);
	f->batch = (struct block_range){ blocks.end, blocks.end };
	if (frame->type == FRAME_ZERO)
		incomplete_put(r->disk, blocks, NULL);
	else if (frame->type == FRAME_LOST && incomplete_lost(r->disk, blocks))
		note_damage(f, blocks);
	/* A full drive must not make the whole backup cross the network in vain. */
	if (frame->type == FRAME_DATA && !f->for_hosts && publish(r, 0).error)
		live_restore_sleep(r, RETRY_MS);
	return live_restore_is_cancelled(r) ? -ECANCELED : 0;
}

static int fetch_blocks_of(struct fetcher *f, struct block_range blocks)
{
	int err = await_version(f);
	const uint64_t end = max_u64(blocks.first, min_u64(blocks.end, f->version_blocks));

	if (err)
		return err;
	f->batch = (struct block_range){ blocks.first, blocks.first };
	if (blocks.first < end)
		err = fetch_range(&f->link.fetch, blocks.first, end - blocks.first, take_frame, f);
	put_batch(f);
	if (end < blocks.end)
		incomplete_put(f->restore->disk, (struct block_range){ end, blocks.end }, NULL);
	return note_result(f, err);
}

/* ---- the blocks that hosts wait for ---------------------------------------------------------- */

static void pause_fetcher(struct fetcher *f, unsigned ms)
{
	for (unsigned waited = 0; waited < ms && !f->ends; waited += POLL_MS)
		(void)incomplete_state(f->restore->disk, POLL_MS);
}

static void *run_fetcher(void *fetcher)
{
	struct fetcher *f = fetcher;
	struct incomplete *disk = f->restore->disk;

	pthread_setname_np(pthread_self(), "hf-fetch");
	while (!f->ends) {
		const struct block_range blocks = incomplete_next_needed(disk, f->number, POLL_MS);
		const bool is_needed = blocks.first < blocks.end;
		int err = 0;

		if (is_needed)
			err = fetch_blocks_of(f, blocks);
		else if (f->failure && monotonic_ms() >= f->used_ms + PROBE_MS)
			err = probe(f);
		if (publish(f->restore, 0).error && is_needed)
			err = -EIO; /* the same blocks would be fetched without a pause */
		if (!err)
			continue;
		incomplete_give_back(disk, f->number);
		pause_fetcher(f, RETRY_MS);
	}
	return NULL;
}

/* Returns how many have started. */
static unsigned start_fetchers(struct live_restore *r, struct fetcher *all[INCOMPLETE_FETCHERS])
{
	for (unsigned n = 0; n < INCOMPLETE_FETCHERS; n++) {
		all[n] = fetcher_new(r, n ? NULL : &r->failures[WATCHED_FETCHER]);
		all[n]->number = n;
		all[n]->for_hosts = true;
		if (pthread_create(&all[n]->thread, NULL, run_fetcher, all[n])) {
			fetcher_free(all[n]);
			return n;
		}
	}
	return INCOMPLETE_FETCHERS;
}

/* ---- all other blocks ------------------------------------------------------------------------ */

static void set_stalled(struct live_restore *r, bool stalled)
{
	struct block_range ranges[LIVE_RESTORE_RANGES_MAX], next = {};
	unsigned n = 0;

	while (stalled && n < LIVE_RESTORE_RANGES_MAX) {
		next = incomplete_next_missing(r->disk, next.end, UINT64_MAX, 1);
		if (next.first == next.end)
			break;
		ranges[n++] = next;
	}
	pthread_mutex_lock(&live_restores_lock);
	r->status.stalled = stalled;
	r->status.nranges = n;
	memcpy(r->status.ranges, ranges, n * sizeof(*ranges));
	pthread_mutex_unlock(&live_restores_lock);
}

/* Fetches each missing block once. */
static int copy_missing(struct fetcher *f)
{
	struct live_restore *r = f->restore;
	struct block_range blocks = {};
	bool has_begun = false;
	int err = 0;

	f->met_damage = false;
	while (!err) {
		blocks = incomplete_next_missing(r->disk, blocks.end, TABLE_BLOCKS, COPY_GAP);
		if (blocks.first == blocks.end)
			break;
		while (!live_restore_is_cancelled(r) && !live_restore_has_turn(r))
			if (publish(r, POLL_MS).complete)
				return 0;
		err = live_restore_is_cancelled(r) ? -ECANCELED : await_version(f);
		if (!err && !has_begun)
			set_stalled(r, false);
		has_begun = true;
		err = err ?: fetch_blocks_of(f, blocks);
		publish(r, 0);
	}
	incomplete_await_writes(r->disk);
	return err;
}

/* Returns whether the administrator has asked for that. */
static bool zero_if_accepted(struct live_restore *r)
{
	struct block_range blocks = {};
	uint64_t bytes;
	bool accepted;

	pthread_mutex_lock(&live_restores_lock);
	accepted = r->loss_accepted;
	r->loss_accepted = false;
	bytes = r->status.total - r->status.done;
	pthread_mutex_unlock(&live_restores_lock);
	if (!accepted)
		return false;
	event_report(EVENT("job", CONFIG_RESTORING_JOB, r->set->l->name, .level = "warning"),
		     "%llu bytes of %s that its backup could not supply have become zeroes",
		     (unsigned long long)bytes, r->set->l->name);
	do {
		blocks = incomplete_next_missing(r->disk, blocks.end, TABLE_BLOCKS, 1);
		incomplete_put(r->disk, blocks, NULL);
	} while (blocks.first < blocks.end);
	return true;
}

/* Hosts may overwrite the last missing blocks meanwhile. */
static void await_retry(struct live_restore *r, unsigned ms)
{
	bool nudged = false;

	for (unsigned waited = 0; waited < ms && !nudged && !live_restore_is_cancelled(r);
	     waited += POLL_MS) {
		if (publish(r, POLL_MS).complete)
			return;
		pthread_mutex_lock(&live_restores_lock);
		nudged = r->nudged;
		r->nudged = false;
		pthread_mutex_unlock(&live_restores_lock);
	}
}

static bool copy_all(struct live_restore *r)
{
	struct fetcher *f = fetcher_new(r, &r->failures[WATCHED_COPY]);

	while (!live_restore_is_cancelled(r) && !publish(r, 0).complete) {
		const int err = copy_missing(f);
		const struct incomplete_state state = publish(r, 0);
		const bool only_damage_left = !err && f->met_damage && !state.error;

		set_stalled(r, state.missing && (err || only_damage_left));
		pthread_mutex_lock(&live_restores_lock);
		r->damaged &= state.missing && (err || f->met_damage);
		pthread_mutex_unlock(&live_restores_lock);
		if (!state.missing)
			note_result(f, 0);
		await_retry(r, only_damage_left	    ? RETRY_DAMAGED_MS
			       : err || state.error ? RETRY_MS
						    : POLL_MS);
		if (only_damage_left) /* a connection keeps its verdict on the tables */
			restore_link_close(&f->link);
		if (zero_if_accepted(r))
			set_stalled(r, false);
	}
	fetcher_free(f);
	return publish(r, 0).complete;
}

bool live_restore_supply(struct live_restore *r)
{
	struct fetcher *fetchers[INCOMPLETE_FETCHERS];
	unsigned n;
	bool complete = false;

	incomplete_set_supplied(r->disk, true);
	n = r->set->l->online ? start_fetchers(r, fetchers) : 0;
	if (n || !r->set->l->online)
		complete = copy_all(r);
	else
		live_restore_note_file(r, "no thread can be started to fetch its blocks");
	for (unsigned i = 0; i < n; i++)
		fetchers[i]->ends = true;
	for (unsigned i = 0; i < n; i++) {
		pthread_join(fetchers[i]->thread, NULL);
		fetcher_free(fetchers[i]);
	}
	incomplete_set_supplied(r->disk, false);
	incomplete_await_writes(r->disk);
	return complete;
}
