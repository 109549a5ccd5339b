/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/daemon/control.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/daemon/wire.h"

enum { PART = 64 << 10 };

void ask_begin(struct ask *a, const char *request)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const size_t len = strlen(request);

	memset(a, 0, sizeof(*a));
	snprintf(to.sun_path, sizeof(to.sun_path), "%.90s/control.sock", wire_daemon.dir);
	a->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_FATAL(a->fd >= 0);
	CU_ASSERT_FATAL(!connect(a->fd, (struct sockaddr *)&to, sizeof(to)));
	CU_ASSERT_FATAL(send(a->fd, request, len, MSG_NOSIGNAL) == (ssize_t)len);
	CU_ASSERT_FATAL(send(a->fd, "\n", 1, MSG_NOSIGNAL) == 1);
}

bool ask_ended(struct ask *a, json_t **answer)
{
	json_error_t err;
	ssize_t n;

	a->text = realloc(a->text, a->len + PART);
	if (!a->text)
		abort();
	n = recv(a->fd, a->text + a->len, PART, MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	a->len += n > 0 ? (size_t)n : 0;
	if (n > 0 && a->text[a->len - 1] != '\n')
		return false;
	*answer = json_loadb(a->text, a->len, 0, &err);
	close(a->fd);
	free(a->text);
	return true;
}

json_t *ask(const char *request)
{
	const uint64_t until = wire_now() + (uint64_t)WIRE_MS * wire_slow();
	json_t *answer = NULL;
	struct ask a;

	ask_begin(&a, request);
	while (!ask_ended(&a, &answer)) {
		struct pollfd p = { .fd = a.fd, .events = POLLIN };

		CU_ASSERT_FATAL(wire_now() < until);
		poll(&p, 1, 100);
	}
	CU_ASSERT_PTR_NOT_NULL_FATAL(answer);
	return answer;
}

const char *ask_code(const json_t *answer)
{
	const char *code = json_string_value(json_object_get(answer, "code"));

	return code ? code : json_is_true(json_object_get(answer, "ok")) ? "ok" : "none";
}

/* Listing the sessions sends a message to each reactor, behind those that wait there. */
void daemon_sync(void)
{
	for (unsigned i = 0; i < 3; i++)
		json_decref(ask("{\"cmd\":\"session list\"}"));
}

void daemon_edit(const char *from, const char *to)
{
	static char text[1 << 16];
	FILE *f = fopen(wire_daemon.config, "r");
	size_t n = f ? fread(text, 1, sizeof(text) - 1, f) : 0;
	const char *at;

	text[n] = 0;
	at = strstr(text, from);
	CU_ASSERT_FATAL(f && at);
	fclose(f);
	f = fopen(wire_daemon.config, "w");
	CU_ASSERT_FATAL(f != NULL);
	fprintf(f, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
	fclose(f);
}

void daemon_reload(void)
{
	json_t *a = ask("{\"cmd\": \"reload\", \"force\": true}");

	CU_ASSERT_STRING_EQUAL_FATAL(ask_code(a), "ok");
	json_decref(a);
}

const json_t *daemon_upgrade(void)
{
	static json_t *a;
	const json_t *result;

	json_decref(a);
	a = ask("{\"cmd\": \"upgrade\", \"force\": true}");
	result = json_object_get(a, "result");
	if (!result)
		json_dumpf(a, stdout, 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(result);
	wire_daemon.pid = (int)json_integer_value(json_object_get(result, "pid"));
	return result;
}
