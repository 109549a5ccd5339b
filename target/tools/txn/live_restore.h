/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a disk that is served while it is restored. Functions block; false sets *e. */
#ifndef TARGET_TXN_LIVE_RESTORE_H
#define TARGET_TXN_LIVE_RESTORE_H

#include "target/tools/txn/txn.h"

struct txn_live_restore {
	const char *lun;
	bool was_incomplete; /* so a LUN that is neither served nor offline is an error */
	bool accept_loss;    /* damaged blocks become zeroes */
	bool accept_any;     /* with it: also those of a backup that cannot be read */
	void (*warn)(void *options_arg, const char *text);
};

/* Has the daemon's job try again now. */
bool txn_live_restore_resume(const struct txn_options *o, const char *lun, struct txn_error *e);
/* Until the LUN has all its data. The error for damaged blocks has their ranges. */
bool txn_live_restore_await(const struct txn_options *o, struct txn_live_restore *r,
			    struct txn_error *e);

#endif
