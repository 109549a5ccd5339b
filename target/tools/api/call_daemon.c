/* SPDX-License-Identifier: Apache-2.0 */
/* Part of call.h: requests, transactions and snapshot jobs of the daemon. */
#include <string.h>
#include <unistd.h>

#include "target/tools/api/call.h"
#include "target/base/min.h"
#include "target/tools/txn/txn_request.h"

enum {
	POLL_FIRST_US = 1000,
	POLL_US = 50000,
	STALL_US = 60 * 1000000, /* without progress; all other changes wait for this one */
};

static struct txn_options options_of(const struct call *c)
{
	return (struct txn_options){ .force = c->force,
				     .request = c->daemon->request,
				     .arg = c->daemon->arg };
}

json_t *call_ask(struct call *c, json_t *rq)
{
	/* txn_request() needs only the callback, so nothing is locked. */
	struct txn t = { .options = options_of(c) };

	return txn_request(&t, rq, &c->error);
}

json_t *call_snapshots_of(struct call *c, const char *lun)
{
	struct txn t = { .options = options_of(c) };

	return txn_request_lun(&t, "snapshot list", lun, &c->error);
}

bool call_tolerate(struct call *c, enum txn_error_kind kind)
{
	if (c->error.kind == kind)
		txn_error_free(&c->error);
	return !c->error.kind;
}

uint64_t call_number(const json_t *object, const char *member)
{
	return (uint64_t)json_integer_value(json_object_get(object, member));
}

bool call_change(struct call *c, call_edit_fn *edit, void *arg)
{
	const struct txn_options options = options_of(c);
	struct txn t;
	const bool done =
		txn_begin(&t, c->daemon->config, &options) && edit(c, &t, arg) && txn_commit(&t);

	if (!c->error.kind) {
		c->error = t.error;
		t.error = (struct txn_error){ TXN_OK };
	}
	txn_end(&t);
	return done;
}

void call_undo(const struct call *c, call_edit_fn *edit, void *arg)
{
	struct call again = *c;

	again.error = (struct txn_error){ TXN_OK };
	call_change(&again, edit, arg);
	txn_error_free(&again.error);
}

/* ---- jobs ------------------------------------------------------------------------------------ */

/* Sleeps, longer each time. *waited_us: the sum so far. */
static bool pause_poll(struct call *c, uint64_t *waited_us)
{
	const uint64_t us = min_u64(POLL_FIRST_US + *waited_us / 4, POLL_US);

	if (*waited_us >= STALL_US)
		return txn_fail_advice(&c->error, TXN_TIMEOUT, "repeat the call later",
				       "a snapshot job has not ended, and continues in the daemon");
	usleep((useconds_t)us);
	*waited_us += us;
	return true;
}

json_t *call_job(struct call *c, json_t *rq)
{
	json_t *job = call_ask(c, rq);
	const json_int_t id = json_integer_value(json_object_get(job, "job"));
	uint64_t waited_us = 0;

	while (job && strcmp(txn_string(job, "stage"), "done") != 0) {
		const uint64_t done = call_number(job, "done");

		json_decref(job);
		if (!pause_poll(c, &waited_us))
			return NULL;
		job = call_ask(c, json_pack("{s:s, s:I}", "cmd", "snapshot job", "job", id));
		if (call_number(job, "done") != done)
			waited_us = min_u64(waited_us, POLL_US);
		/* To the caller, `not_found` would mean that the disk or snapshot is gone. */
		if (c->error.kind == TXN_NOT_FOUND)
			c->error.kind = TXN_UNREACHABLE;
	}
	return job;
}

json_t *call_await_jobs(struct call *c, const char *lun)
{
	uint64_t waited_us = 0;

	do {
		json_t *entry = call_snapshots_of(c, lun);

		if (!json_is_true(json_object_get(json_object_get(entry, "summary"), "running")))
			return entry;
		json_decref(entry);
	} while (pause_poll(c, &waited_us));
	return NULL;
}
