/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The API's files on gateways with a shared configuration (config/config_shared.h), which has them
 * in place of STATE_DIR. Names are those of files.h. All functions block; any thread.
 */
#ifndef TARGET_API_SHARED_FILES_H
#define TARGET_API_SHARED_FILES_H

#include "target/tools/api/api.h"
#include "target/tools/txn/txn_error.h"

/*
 * Returns a new object {NAME: TEXT} of the files whose names begin with prefix. Returns NULL if the
 * server has no shared configuration, or with *e set.
 */
json_t *api_shared_read(const struct api_daemon *d, const char *prefix, struct txn_error *e);

enum api_shared_outcome {
	API_SHARED_NONE, /* the server has no shared configuration */
	API_SHARED_DONE,
	API_SHARED_UNCHANGED, /* the file exists already, or does not */
	API_SHARED_FAILED,    /* *e is set; the change may have been stored */
};

/*
 * Creates the file `name`, or removes it if its text is null, together with the other files of
 * {NAME: TEXT}, which it takes over. Returns when all gateways have the change.
 */
enum api_shared_outcome api_shared_change(const struct api_daemon *d, const char *name,
					  json_t *files, struct txn_error *e);

#endif
