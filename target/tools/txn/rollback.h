/* SPDX-License-Identifier: Apache-2.0 */
/* Rolls a LUN back to a snapshot, as a sequence that a repeat completes. */
#ifndef TARGET_TXN_ROLLBACK_H
#define TARGET_TXN_ROLLBACK_H

#include "target/tools/txn/txn.h"

struct txn_rollback {
	const char *lun, *snapshot;
	bool no_snapshot;
	uint64_t size;	  /* not 0: the LUN gets these bytes, which are the snapshot's */
	bool keep_online; /* after a failure, bring it online even if it was offline before */
	/* May be NULL. Begins each transaction, with options->arg. False fails without an error. */
	bool (*admit)(void *arg);
};

/*
 * With the path of the configuration, it takes the LUN offline first, and brings it online at the
 * end. With NULL the LUN must be offline, and stays so. Otherwise as txn_job_run(), but *job may
 * become NULL. The dry run for an online LUN has no member "job", as the daemon would refuse it.
 */
bool txn_rollback(const char *path, const struct txn_options *options, const struct txn_rollback *r,
		  json_t **job, struct txn_error *e);

#endif
