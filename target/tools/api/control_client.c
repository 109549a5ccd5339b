/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/api/control_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "target/tools/api/channel.h"

/* Returns a connected socket, or -1. */
static int dial(const char *path)
{
	static const struct timeval send_limit = { .tv_sec = 10 }, answer_limit = { .tv_sec = 50 };
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", path);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &send_limit, sizeof(send_limit));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &answer_limit, sizeof(answer_limit));
	if (!connect(fd, (struct sockaddr *)&sa, sizeof(sa)))
		return fd;
	close(fd);
	return -1;
}

static size_t receive(void *buf, size_t size, void *fd)
{
	return (size_t)recv(*(int *)fd, buf, size, 0);
}

json_t *api_control_request(void *socket_path, json_t *rq)
{
	int fd = dial(socket_path);
	json_t *answer = NULL;
	char *line;

	if (fd < 0)
		return NULL;
	line = json_dumps(rq, JSON_COMPACT);
	if (line && channel_send(fd, line, strlen(line)) && channel_send(fd, "\n", 1))
		answer = json_load_callback(receive, &fd, JSON_DISABLE_EOF_CHECK, NULL);
	free(line);
	close(fd);
	return answer;
}
