/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sockets between the two processes. A channel carries one request at a time: a struct
 * api_message one way, then a struct channel_reply and its body the other way. Each has a thread in
 * the privileged process. GET requests have channels of their own, so they never wait for a change.
 */
#ifndef TARGET_API_CHANNEL_H
#define TARGET_API_CHANNEL_H

#include <stddef.h>
#include <stdint.h>

enum { CHANNELS_READ = 8, CHANNELS_CHANGE = 64, CHANNELS = CHANNELS_READ + CHANNELS_CHANGE };

struct channel_reply {
	uint32_t status; /* HTTP */
	uint32_t len;	 /* bytes of JSON that follow */
};

/* Both block until all bytes are transferred, and return false if they cannot be. Any thread. */
bool channel_send(int fd, const void *data, size_t len);
bool channel_receive(int fd, void *data, size_t len);

#endif
