/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/api/channel.h"

#include <errno.h>
#include <sys/socket.h>

bool channel_send(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = send(fd, (const char *)data + done, len - done, MSG_NOSIGNAL);

		if (n > 0)
			done += (size_t)n;
		else if (!n || errno != EINTR)
			return false;
	}
	return true;
}

bool channel_receive(int fd, void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = recv(fd, (char *)data + done, len - done, 0);

		if (n > 0)
			done += (size_t)n;
		else if (!n || errno != EINTR)
			return false;
	}
	return true;
}
