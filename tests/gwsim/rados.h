/* SPDX-License-Identifier: Apache-2.0 */
/* What only rbd.c needs of rados.c. */
#ifndef TESTS_GWSIM_RADOS_H
#define TESTS_GWSIM_RADOS_H

#include "tests/gwsim/sim.h"

/* The places of objects. */
enum {
	MONITORS = 0,
	TABLE = 1,
	HEADER = 2,
	OBJECT_MAP = HEADER + LUNS,
	STATE = OBJECT_MAP + LUNS,
	IMAGE = STATE + LUNS,
	PLACES = IMAGE + LUNS * OBJECTS
};

/* Has a place call run(), and waits for its result; -ESHUTDOWN: the client is fenced there. */
int request(struct client *c, unsigned place, int (*run)(struct client *, void *), void *arg);
/* Whether the osdmap of a place is from after a fence of this client, and does not have it. */
bool fence_is_missing(const struct client *c, unsigned place);
bool rados_tarries(void);
void rbd_init(void);

#endif
