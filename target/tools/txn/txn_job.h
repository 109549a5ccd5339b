/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts the daemon's snapshot jobs, and waits for them. The functions block, and return false with
 * *e set. After TXN_UNREACHABLE and TXN_TIMEOUT the job may still run.
 */
#ifndef TARGET_TXN_JOB_H
#define TARGET_TXN_JOB_H

#include "target/tools/txn/txn.h"

enum txn_job_until {
	TXN_UNTIL_INSTANT,
	TXN_UNTIL_CAUGHT_UP, /* it has done all its bytes, but may go on */
	TXN_UNTIL_DONE,
};

/*
 * Takes over rq; NULL means that an argument was not UTF-8. *job gets the members of all answers as
 * a new reference, also after a failure.
 */
bool txn_job_run(const struct txn_options *o, json_t *rq, enum txn_job_until until, json_t **job,
		 struct txn_error *e);
/* Continues to wait, and updates `job`. */
bool txn_job_wait(const struct txn_options *o, json_t *job, enum txn_job_until until,
		  struct txn_error *e);
/* The output of a backup's job that is done, borrowed; or NULL. */
json_t *txn_job_output(const json_t *job, struct txn_error *e);

/*
 * For the jobs of a command that was interrupted. Both wait until those have ended, however they
 * end. store: the name of a clone's image, or of its file without ".img".
 */
bool txn_jobs_await_lun(const struct txn_options *o, const char *lun, struct txn_error *e);
bool txn_jobs_await_clone(const struct txn_options *o, const char *store, bool cancel,
			  struct txn_error *e);

#endif
