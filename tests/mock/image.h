/* SPDX-License-Identifier: Apache-2.0 */
/* An open image of the mock librbd, which stands for rbd_image_t. */
#ifndef TESTS_MOCK_IMAGE_H
#define TESTS_MOCK_IMAGE_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "tests/mock/store.h"

struct mock_image {
	struct mock_client *client;
	char name[MOCK_NAME];
	int fd;
	atomic_uint pending; /* requests, for which rbd_close() waits */
	bool readonly;
	bool fences;		       /* as its client said when it was opened */
	rbd_update_callback_t updated; /* NULL: no thread watches it */
	void *updated_arg;
	pthread_t watcher;
	atomic_bool unwatch;
	struct stat seen;	    /* by that thread */
	char snapshots[MOCK_VALUE]; /* that attribute when it was opened */
	uint64_t selected;	    /* the id of a snapshot */
};

#endif
