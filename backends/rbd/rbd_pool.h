/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deletes images that Holdfast created, and reports the space of a pool. Each call has a client of
 * its own, whose requests time out. All block, and return 0 or -errno with a sentence in why.
 */
#ifndef BACKENDS_RBD_POOL_H
#define BACKENDS_RBD_POOL_H

#include "backends/backend.h"

/*
 * Checks that the image can be deleted, and gets its id. -ENODATA: Holdfast did not create it.
 * -EBUSY: a snapshot has a clone, or is protected. -EWOULDBLOCK: a client has it open, which is
 * checked only if this daemon does not.
 */
int image_check_deletable(const struct backend_options *o, bool is_open, char id[IMAGE_ID_MAX],
			  char *why, size_t size);
/* Deletes o->image with its snapshots, if it has this id. Also 0 if there is no such image. */
int image_delete(const struct backend_options *o, const char *id, char *why, size_t size);

/* *report gets the output of `ceph df --format json` for o's cluster. The caller frees it. */
int pool_report(const struct backend_options *o, char **report, char *why, size_t size);

#endif
