/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/live_restore.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "target/runtime/base/health.h"
#include "target/runtime/base/json.h"
#include "target/tools/txn/txn_request.h"

enum { POLL_US = 100000, RANGES_SHOWN = 20, TEXT_MAX = 1024 };

/* Takes over rq. */
static bool send_request(const struct txn_options *o, json_t *rq, struct txn_error *e)
{
	struct txn t;

	txn_init(&t, o);
	json_decref(txn_request(&t, rq, e));
	txn_end(&t);
	return !e->kind;
}

bool txn_live_restore_resume(const struct txn_options *o, const char *lun, struct txn_error *e)
{
	return send_request(o, json_pack("{s:s, s:s}", "cmd", "backup resume", "lun", lun), e);
}

/* Returns a new array of texts. */
static json_t *describe_missing(const char *lun, const json_t *restore)
{
	const json_t *ranges = json_object_get(restore, "missing");
	const uint64_t bytes = json_get_int(restore, "total") - json_get_int(restore, "done");
	json_t *lines = json_pack(
		"[o]", json_sprintf("%" PRIu64 " bytes of %s %s", bytes, lun,
				    txn_string_is(restore, "state", "damaged")
					    ? "are damaged in its backup"
					    : "are missing, and its backup cannot be read"));

	for (size_t i = 0; i < json_array_size(ranges) && i < RANGES_SHOWN; i++)
		json_array_append_new(
			lines, json_sprintf("  %" PRIu64 " bytes at byte %" PRIu64,
					    json_get_int(json_array_get(ranges, i), "length"),
					    json_get_int(json_array_get(ranges, i), "offset")));
	if (json_array_size(ranges) > RANGES_SHOWN)
		json_array_append_new(lines, json_string("  and more"));
	return lines;
}

static bool accept_loss(const struct txn_options *o, const struct txn_live_restore *r,
			const json_t *restore, struct txn_error *e)
{
	json_t *lines, *line;
	size_t i;

	if (!send_request(o,
			  json_pack("{s:s, s:s, s:b, s:b}", "cmd", "backup resume", "lun", r->lun,
				    "accept_data_loss", true, "force", r->accept_any),
			  e)) {
		if (e->kind == TXN_CONFLICT) /* it has begun another attempt */
			txn_error_free(e);
		return !e->kind;
	}
	lines = describe_missing(r->lun, restore);
	json_array_append_new(lines, json_string("these ranges now have zeroes"));
	json_array_foreach(lines, i, line)
		r->warn(o->arg, json_string_value(line));
	json_decref(lines);
	return true;
}

static bool handle_stall(const struct txn_options *o, const struct txn_live_restore *r,
			 const json_t *restore, struct txn_error *e)
{
	if (r->accept_loss)
		return accept_loss(o, r, restore, e);
	if (!txn_string_is(restore, "state", "damaged"))
		return true;
	txn_fail_details(e, TXN_FAILED, NULL, describe_missing(r->lun, restore));
	txn_advise(e,
		   "hosts get errors for these ranges. Fill them with zeroes ('holdfast backup "
		   "resume --accept-data-loss %s'), or see 'Damaged blocks' in docs/serve-early.md",
		   r->lun);
	return false;
}

/* told: the last error. The daemon keeps trying, so an error ends no wait. */
static bool follow(const struct txn_options *o, const struct txn_live_restore *r,
		   const json_t *restore, char told[TEXT_MAX], struct txn_error *e)
{
	char text[TEXT_MAX];

	(void)snprintf(text, sizeof(text), "the restore of %s waits: %s", r->lun,
		       json_get_text(restore, "error"));
	if (*json_get_text(restore, "error") && strcmp(text, told) != 0) {
		r->warn(o->arg, text);
		memcpy(told, text, TEXT_MAX);
	}
	return !json_is_true(json_object_get(restore, "stalled")) || handle_stall(o, r, restore, e);
}

/* A LUN that is being opened again does not know of its restore yet. */
static bool is_undecided(const struct txn_live_restore *r, const json_t *status,
			 struct txn_error *e)
{
	if (!r->was_incomplete || json_is_true(json_object_get(status, "served")) ||
	    txn_string_is(status, "state", "offline"))
		return false;
	return health_lun_pending(status) ||
	       txn_fail_advice(e, TXN_BACKEND, "see 'holdfast problem list'",
			       "the restore of %s has stopped: its state is %s", r->lun,
			       json_get_text(status, "state"));
}

static bool pause_polling(const struct txn_options *o, json_t *restore, struct txn_error *e)
{
	json_put_string(restore, "stage", "working");
	return o->pause(o->arg, json_is_object(restore) ? restore : NULL, POLL_US) ||
	       txn_fail(e, TXN_TIMEOUT, "interrupted");
}

bool txn_live_restore_await(const struct txn_options *o, struct txn_live_restore *r,
			    struct txn_error *e)
{
	char told[TEXT_MAX] = "";

	for (bool waits = true; waits;) {
		json_t *status, *restore;
		struct txn t;

		txn_init(&t, o);
		status = txn_request_lun(&t, "lun list", r->lun, e);
		txn_end(&t);
		restore = json_object_get(status, "restore");
		r->was_incomplete |= json_is_object(restore);
		waits = status && (json_is_object(restore) ? follow(o, r, restore, told, e)
							   : is_undecided(r, status, e));
		waits = waits && pause_polling(o, restore, e);
		json_decref(status);
	}
	if (r->was_incomplete && (e->kind == TXN_TIMEOUT || e->kind == TXN_UNREACHABLE))
		txn_advise(e,
			   "the daemon continues the restore. To wait for it, run 'holdfast backup "
			   "resume %s'",
			   r->lun);
	return !e->kind;
}
