/* SPDX-License-Identifier: Apache-2.0 */
/* Part of call.h: requests, transactions and snapshot jobs of the daemon. */
#include <stdio.h>
#include <unistd.h>

#include "target/tools/api/call.h"
#include "target/tools/txn/txn_client.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

enum { YIELD_AFTER_US = 1000000 };

/* The reason why there is no answer is advice for the server's administrator, not the caller. */
static json_t *request(void *call, json_t *rq)
{
	const struct call *c = call;
	struct txn_error e = { TXN_OK };
	char author[sizeof("token ") + sizeof(c->token->name)];
	json_t *answer;

	(void)snprintf(author, sizeof(author), "token %s", c->token->name);
	answer = txn_client_ask_as(c->daemon->control, rq, author, &e);
	txn_error_free(&e);
	/* After a restart. To the caller, `not_found` would mean that the disk is gone. */
	if (txn_string_is(rq, "cmd", "snapshot job") &&
	    txn_string_is(answer, "code", "not_found")) {
		json_decref(answer);
		return NULL;
	}
	return answer;
}

static bool pause_poll(void *call, const json_t *job, unsigned us)
{
	struct call *c = call;

	c->waited_us += us;
	if (c->waited_us > YIELD_AFTER_US)
		turn_yield(&c->claim, us);
	else
		usleep(us);
	return true;
}

struct txn_options call_options(struct call *c)
{
	return (struct txn_options){
		.force = c->force, .request = request, .pause = pause_poll, .arg = c
	};
}

json_t *call_ask(struct call *c, json_t *rq)
{
	/* txn_request() needs only the callback, so nothing is locked. */
	struct txn t = { .options = call_options(c) };

	return txn_request(&t, rq, &c->error);
}

json_t *call_snapshots_of(struct call *c, const char *lun)
{
	struct txn t = { .options = call_options(c) };

	return txn_request_lun(&t, "snapshot list", lun, &c->error);
}

bool call_tolerate(struct call *c, enum txn_error_kind kind)
{
	if (c->error.kind == kind)
		txn_error_free(&c->error);
	return !c->error.kind;
}

bool call_change(struct call *c, call_edit_fn *edit, void *arg)
{
	const struct txn_options options = call_options(c);
	unsigned tries = 0;
	struct txn t;
	bool done;

	do
		done = txn_begin(&t, c->daemon->config, &options) && edit(c, &t, arg) &&
		       txn_commit(&t);
	while (txn_repeat(&t, &tries));
	txn_error_move(&c->error, &t.error);
	txn_end(&t);
	return done;
}

bool call_job(struct call *c, json_t *rq)
{
	const struct txn_options options = call_options(c);
	json_t *job;

	txn_job_run(&options, rq, TXN_UNTIL_DONE, &job, &c->error);
	json_decref(job);
	return !c->error.kind;
}
