/* SPDX-License-Identifier: Apache-2.0 */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/io/workers.h"
#include "target/net/reply.h"
#include "target/net/conn.h"
#include "target/control/control_job.h"
#include "target/state/journal.h"
#include "target/log/log.h"
#include "target/net/net.h"
#include "target/state/presence.h"
#include "target/loop/rcall.h"
#include "target/proxy/proxy.h"
#include "target/manage/last_flush.h"
#include "target/stop.h"

/* Until when, in ms from the beginning: a stage that is quick leaves its time to the next. */
enum {
	LOGOUT_MS = 1500, /* initiators log out by themselves */
	DRAIN_MS = 3000,  /* what is in the backends ends */
	FLUSH_MS = 4500,  /* so do the flushes of the caches */
	TOLD_MS = 5000,	  /* and the stores know of those that failed */
	WORKS_MS = 7000,  /* and what workers have in hand has ended, as have journals */
	GUARD_MS = 12000, /* from stop_guard(): less than TimeoutStopSec= */
	POLL_US = 5000,
};

static uint64_t begin_ms;

/* ---- the guard ------------------------------------------------------------------------------- */

static void *guard_main(void *arg)
{
	usleep(GUARD_MS * 1000);
	log_last_words("event=stopped state=stopped msg=\"something hangs, and is not waited for "
		       "any longer\"");
	_exit(1);
}

void stop_guard(void)
{
	pthread_t t;

	if (!pthread_create(&t, NULL, guard_main, NULL))
		pthread_detach(t);
	else
		alarm(GUARD_MS / 1000); /* no thread to be had: the signal ends the process */
}

/* ---- service --------------------------------------------------------------------------------- */

/*
 * Polls on every reactor until *count is 0 or the time is up. What it says was looked at after
 * that: a daemon that stood still meanwhile must not take for unfinished what has ended.
 */
static unsigned wait_zero(void (*fn)(void *), unsigned *count, unsigned until_ms)
{
	for (;;) {
		bool last = reactor_now_ms() >= begin_ms + until_ms;

		*count = 0;
		rcall_each(fn, count);
		if (!*count || last)
			return *count;
		usleep(POLL_US);
	}
}

static void ask_logout(struct conn *c, void *arg)
{
	if (c->state == CONN_FULL)
		reply_async(c, ASYNC_LOGOUT, 0, 0, 1); /* within 1 s (RFC 7143 11.9.1) */
	else
		conn_close(c, "shutting down");
}

static void ask_all(void *arg)
{
	conn_each(ask_logout, arg);
}

static void count_conn(struct conn *c, void *arg)
{
	(*(unsigned *)arg)++;
}

static void count_conns(void *arg)
{
	conn_each(count_conn, arg);
}

static void close_conn(struct conn *c, void *arg)
{
	conn_close(c, "shutting down");
}

static void close_all(void *arg)
{
	conn_each(close_conn, arg);
}

/* A command that was forwarded to another gateway may wait for seconds, and holds its task. */
static void end_forwarded(void *arg)
{
	for (unsigned i = 0; i < served()->nlus; i++)
		if (served()->lus[i]->home == reactor_self())
			proxy_client_end(served()->lus[i]);
}

static void count_busy(void *arg)
{
	for (unsigned i = 0; i < served()->nlus; i++) {
		struct lu *lu = served()->lus[i];

		*(unsigned *)arg += lu->views[reactor_index(reactor_self())].pending;
		if (lu->home == reactor_self())
			*(unsigned *)arg += lu->changing || !cds_list_empty(&lu->order.locks);
	}
}

/* The same for each LU by itself. */
static void count_ios(void *arg)
{
	unsigned *ios = arg;

	for (unsigned i = 0; i < served()->nlus; i++)
		ios[i] += served()->lus[i]->views[reactor_index(reactor_self())].pending;
}

static void count_changing(void *arg)
{
	for (unsigned i = 0; i < served()->nlus; i++)
		if (served()->lus[i]->home == reactor_self())
			*(unsigned *)arg += served()->lus[i]->changing;
}

static struct last_flush *flushes;

static void flush_here(void *arg)
{
	for (unsigned i = 0; i < served()->nlus; i++)
		*(unsigned *)arg += last_flush_step(&flushes[i]);
}

/* A disk that hangs leaves nothing unflushed on the others. */
static void flushes_begin(unsigned busy)
{
	unsigned *ios = calloc(served()->nlus + 1, sizeof(*ios));

	if (ios)
		rcall_each(count_ios, ios);
	for (unsigned i = 0; i < served()->nlus; i++) {
		flushes[i].lu = served()->lus[i];
		flushes[i].whole = ios ? !ios[i] : !busy;
	}
	free(ios);
}

/* What this reactor keeps for reuse. */
static void trim(void *arg)
{
	conn_trim();
	task_trim();
	buf_trim();
}

unsigned stop_service(void)
{
	unsigned n, busy, bad = 0;
	bool told = false;

	begin_ms = reactor_now_ms();
	__atomic_store_n(&daemon_state.stopping, true, __ATOMIC_RELAXED);
	net_stop();
	while (!net_closed())
		usleep(POLL_US);
	rcall_each(ask_all, NULL);
	if (wait_zero(count_conns, &n, LOGOUT_MS)) {
		log_info("event=stop conns=%u msg=\"closing connections that did not log out\"", n);
		rcall_each(close_all, NULL);
	}
	rcall_each(end_forwarded, NULL);
	/* What closing sent from reactor to reactor has arrived, and so has what that sent. */
	rcall_flush();
	rcall_flush();
	if (wait_zero(count_busy, &busy, DRAIN_MS))
		log_error("event=stop ios=%u msg=\"I/O that did not end is left to the kernel\"",
			  busy);
	flushes = calloc(served()->nlus + 1, sizeof(*flushes));
	if (flushes) {
		flushes_begin(busy);
		wait_zero(flush_here, &n, FLUSH_MS);
	}
	for (unsigned i = 0; flushes && i < served()->nlus; i++)
		bad += last_flush_over(&flushes[i], &told);
	rcall_flush();
	if (told && wait_zero(count_changing, &n, TOLD_MS))
		log_error("event=stop msg=\"a failed flush, or what hosts are still "
			  "to be told, could not be kept\"");
	rcall_each(trim, NULL);
	return bad + busy;
}

/* Threads and jobs that use what is about to be freed. */
static unsigned threads_busy(void)
{
	return works_pending() + control_jobs_running();
}

unsigned stop_works(void)
{
	uint64_t now = reactor_now_ms(), end = begin_ms + WORKS_MS;
	unsigned n;

	/* What sessions told at their end arrives. */
	rcall_flush();
	journals_settle(now < end ? (unsigned)(end - now) : 0);
	while ((n = threads_busy()) && reactor_now_ms() < end)
		usleep(POLL_US);
	if (n)
		log_error("event=stop works=%u msg=\"a file system stands still: what workers "
			  "have in hand is left to the kernel\"",
			  n);
	return n;
}

/* ---- at once --------------------------------------------------------------------------------- */

/* Disks without I/O whose last flush has ended. */
static void let_go(void)
{
	unsigned *ios = calloc(served()->nlus + 1, sizeof(*ios));

	if (!ios || !flushes)
		return;
	rcall_each(count_ios, ios);
	for (unsigned i = 0; i < served()->nlus; i++)
		if (!ios[i] && flushes[i].started && flushes[i].ended)
			backend_close(served()->lus[i]->be);
}

void stop_now(unsigned unfinished)
{
	let_go();
	if (!presence_busy())
		presence_stop();
	log_thread_stop(); /* with the lines that say why */
	log_last_words("event=stopped state=stopped unfinished=%u", unfinished);
	_exit(unfinished ? 1 : 0);
}
