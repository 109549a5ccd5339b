/* SPDX-License-Identifier: Apache-2.0 */
#include "target/loop/notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "target/log/log.h"

enum { WAIT_S = 1 };

void notify(const char *state)
{
	const char *name = getenv("NOTIFY_SOCKET");
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	struct timeval wait = { .tv_sec = WAIT_S };
	size_t len = name ? strlen(name) : 0;
	int fd;

	if (!len)
		return;
	if (len >= sizeof(to.sun_path) || (name[0] != '/' && name[0] != '@')) {
		log_warn("event=notify msg=\"NOTIFY_SOCKET is not the name of a socket\"");
		return;
	}
	memcpy(to.sun_path, name, len);
	if (name[0] == '@')
		to.sun_path[0] = 0; /* an abstract socket */
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof(wait)) ||
	    sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&to,
		   (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) < 0)
		log_warn("event=notify state=%s msg=\"cannot notify the service manager: %s\"",
			 state, strerror(errno));
	if (fd >= 0)
		close(fd);
}
