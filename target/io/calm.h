/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a reactor may submit a request to a file on this disk itself. That is the
 * cheapest way, above all when requests come one by one. But a thread that submits to a file system
 * waits for a free place in the disk's queue, and if the disk hangs, it waits for ever. So a
 * reactor submits only while the disk is calm:
 *	- it has few of our requests, so we do not fill its queue;
 *	- it has completed a request within CALM_ENDED_MS, so it does not hang;
 *	- no reactor had to wait lately when it submitted, so other programs do not fill the queue.
 * After a reactor had to wait, threads submit the next requests. Each time this happens again,
 * their number grows.
 *
 * There is one struct for each disk, shared by all reactors. All fields are atomic, but only given
 * is exact.
 */
#ifndef TARGET_CALM_H
#define TARGET_CALM_H

#include <stdbool.h>
#include <stdint.h>

enum {
	CALM_GIVEN = 32, /* requests; a disk's queue has at least 64 places */
	CALM_ENDED_MS = 100,
	CALM_REST_LEAST = 64,
	CALM_REST_MOST = 1 << 16, /* requests */
};

struct calm {
	unsigned given;	    /* our requests that the kernel has */
	unsigned rest;	    /* threads submit so many more requests */
	unsigned next_rest; /* the value for rest when a reactor has to wait again */
	unsigned good;	    /* submissions since a reactor had to wait */
	uint64_t ended;	    /* when the last request ended, ns */
	uint64_t disk;	    /* device number */
	struct calm *next;
};

/*
 * Returns the struct for this device number, and makes it if needed. NULL: no memory. Any thread.
 */
struct calm *calm_of(uint64_t disk);
void calm_free(void); /* frees all; call it when no reactor is left */

bool calm_is(const struct calm *c, uint64_t now); /* now: ns */
/* Call when the kernel gets a request, and when it has ended. */
void calm_given(struct calm *c);
void calm_ended(struct calm *c, uint64_t now);
/* Call when a reactor has submitted requests. waited: the system call blocked. */
void calm_submitted(struct calm *c, bool waited);

#endif
