/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel's side of MSG_ZEROCOPY, for one socket: the first that asks. A call stays outstanding
 * until the case completes it, even after a reset, like a packet in the queue of a network card.
 */
#ifndef TESTS_SIM_ZEROCOPY_H
#define TESTS_SIM_ZEROCOPY_H

#include <stdint.h>
#include <sys/socket.h>

struct zerocopy_kernel {
	bool small_pages; /* set by the case: there are no huge pages */
	bool no_buffers;  /* the same: calls fail with ENOBUFS */
	uint64_t memlock; /* the same: the daemon is not root, and may lock so many bytes; or 0 */
	unsigned calls;	  /* so far */
	uint64_t reset_at;
};
extern struct zerocopy_kernel zerocopy_kernel;

/* Completes calls `from` to `to` - 1. Fails the case if the daemon has changed their memory. */
void zerocopy_complete(unsigned from, unsigned to, bool copied);

/* For os.c: the socket has taken the first n bytes of m; a completion can be read. */
void zerocopy_note_call(const struct msghdr *m, size_t n);
bool zerocopy_has_completion(int fd);
void vsock_poke(int fd); /* in os.c */

#endif
