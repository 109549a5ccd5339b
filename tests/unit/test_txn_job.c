/* SPDX-License-Identifier: Apache-2.0 */
/* Which jobs of other commands a command waits for (txn_job.h), with a mock of the daemon. */
#include <string.h>

#include "target/config/config_backup.h"
#include "target/tools/txn/txn_job.h"
#include "tests/unit/unit.h"

/* It lists one job of the LUN "a", which is done at the second poll. */
struct mock_daemon {
	const char *kind;
	unsigned polls;
};

static json_t *answer(void *arg, json_t *rq)
{
	struct mock_daemon *d = arg;
	const char *cmd = json_string_value(json_object_get(rq, "cmd"));

	if (!strcmp(cmd, "job list"))
		return json_pack("{s:b, s:{s:[{s:i, s:s, s:[s]}]}}", "ok", true, "result", "jobs",
				 "job", 7, "kind", d->kind, "luns", "a");
	CU_ASSERT_STRING_EQUAL(cmd, "snapshot job");
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(rq, "job")), 7);
	d->polls++;
	return json_pack("{s:b, s:{s:s}}", "ok", true, "result", "stage",
			 d->polls < 2 ? "copying" : "done");
}

static unsigned polls_for(const char *kind, const char *lun)
{
	struct mock_daemon d = { .kind = kind };
	const struct txn_options options = { .request = answer, .arg = &d };
	struct txn_error e = {};

	CU_ASSERT(txn_jobs_await_lun(&options, lun, &e));
	txn_error_free(&e);
	return d.polls;
}

static void test_it_waits_for_the_jobs_of_its_lun(void)
{
	CU_ASSERT_EQUAL(polls_for("backup restore", "a"), 2);
	CU_ASSERT_EQUAL(polls_for("snapshot create", "a"), 2);
	CU_ASSERT_EQUAL(polls_for("backup restore", "b"), 0);
}

static void test_it_does_not_wait_for_jobs_that_run_beside_others(void)
{
	CU_ASSERT_EQUAL(polls_for("backup run", "a"), 0);
	CU_ASSERT_EQUAL(polls_for(CONFIG_MOVING_JOB, "a"), 0);
	CU_ASSERT_EQUAL(polls_for("snapshot send", "a"), 0);
	CU_ASSERT_EQUAL(polls_for("lun delete", "a"), 0);
}

UNIT_MAIN("txn job", UNIT(test_it_waits_for_the_jobs_of_its_lun),
	  UNIT(test_it_does_not_wait_for_jobs_that_run_beside_others))
