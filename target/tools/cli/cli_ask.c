/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_ask.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "target/tools/cli/cli_error.h"
#include "target/tools/cli/cli_table.h"

enum {
	SEND_S = 10,		/* seconds to connect and to send the request */
	ANSWER_MS = 60000,	/* the daemon itself gives up much earlier, with an error */
	ANSWER_MAX = 256 << 20, /* bytes; a list of 10,000 sessions has 10 MB */
};

static int connect_failed(const char *path, int err)
{
	cli_fail(TXN_UNREACHABLE, "%s: %s", path, strerror(err));
	switch (err) {
	case ENOENT:
		cli_advise("is holdfastd running? If its configuration has another 'control', "
			   "use --socket PATH");
		break;
	case ECONNREFUSED:
		cli_advise("holdfastd is not running (only its socket is still there)");
		break;
	case EACCES:
	case EPERM:
		cli_advise("only the user that runs holdfastd may use its socket, usually "
			   "root (try sudo)");
		break;
	case EAGAIN:
		cli_advise("holdfastd accepts no connection: it hangs, or too many other "
			   "clients are waiting");
		break;
	}
	return -1;
}

/* Connects to the control socket. Returns the descriptor, or -1 after a message. */
static int dial(const char *path)
{
	const struct timeval timeout = { .tv_sec = SEND_S };
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	int fd;

	if (!*path) { /* it would be an address in the abstract namespace */
		cli_fail(TXN_UNREACHABLE,
			 "--socket is empty (expected the path of the control socket)");
		return -1;
	}
	if (strlen(path) >= sizeof(sa.sun_path)) {
		cli_fail(TXN_UNREACHABLE, "%s: too long for a socket (expected at most %zu bytes)",
			 path, sizeof(sa.sun_path) - 1);
		return -1;
	}
	memcpy(sa.sun_path, path, strlen(path));
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	/* A stopped daemon (SIGSTOP, a debugger) neither accepts nor reads, so limit the time. */
	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	if (fd < 0 || connect(fd, (struct sockaddr *)&sa, sizeof(sa))) {
		int err = errno;

		if (fd >= 0)
			close(fd);
		return connect_failed(path, err);
	}
	return fd;
}

static bool send_all(int fd, const char *p, size_t n)
{
	while (n) {
		ssize_t w = send(fd, p, n, MSG_NOSIGNAL);

		if (w < 0 && errno == EINTR)
			continue;
		if (w <= 0)
			return false;
		p += w;
		n -= (size_t)w;
	}
	return true;
}

static long long now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (long long)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/*
 * Receives a line. Returns it for the caller to free, or NULL after a message. exact: other data
 * follows it, and stays in the socket.
 */
static char *receive_line(int fd, bool exact, size_t *len)
{
	long long end = now_ms() + ANSWER_MS;
	char *buf = NULL;
	size_t have = 0, cap = 0;

	for (;;) {
		struct pollfd p = { .fd = fd, .events = POLLIN };
		long long left = end - now_ms();
		ssize_t n;

		if (have == cap) {
			cap = cap ? cap * 2 : 65536;
			buf = cap > ANSWER_MAX ? NULL : realloc(buf, cap);
			if (!buf) {
				cli_fail(TXN_FAILED, "the answer is too long");
				return NULL;
			}
		}
		if (left <= 0 || poll(&p, 1, (int)left) == 0) {
			cli_fail(TXN_TIMEOUT, "holdfastd has not answered within %d s",
				 ANSWER_MS / 1000);
			break;
		}
		n = recv(fd, buf + have, exact ? 1 : cap - have, MSG_DONTWAIT);
		if (n < 0 && (errno == EINTR || errno == EAGAIN))
			continue;
		if (n <= 0) {
			cli_fail(TXN_UNREACHABLE,
				 "holdfastd closed the connection without an answer, "
				 "because it is stopping");
			break;
		}
		have += (size_t)n;
		if (buf[have - 1] == '\n') {
			*len = have - 1;
			return buf;
		}
	}
	free(buf);
	return NULL;
}

int cli_request(const char *socket_path, json_t *rq)
{
	char *line = json_dumps(rq, JSON_COMPACT);
	int fd;

	if (!line)
		abort();
	fd = dial(socket_path);
	if (fd >= 0 && !(send_all(fd, line, strlen(line)) && send_all(fd, "\n", 1))) {
		cli_fail(TXN_UNREACHABLE, "cannot send the request to holdfastd: %s",
			 strerror(errno));
		close(fd);
		fd = -1;
	}
	free(line);
	return fd;
}

static json_t *receive_answer(const char *socket_path, int fd, bool exact)
{
	size_t len = 0;
	char *buf = receive_line(fd, exact, &len);
	json_error_t err;
	json_t *answer;

	if (!buf)
		return NULL;
	answer = json_loadb(buf, len, 0, &err);
	free(buf);
	if (!answer)
		cli_fail(TXN_FAILED,
			 "the answer is not valid JSON (%s). Does %s belong to "
			 "holdfastd?",
			 err.text, socket_path);
	return answer;
}

json_t *cli_next_answer(const char *socket_path, int fd)
{
	return receive_answer(socket_path, fd, true);
}

json_t *cli_ask(const char *socket_path, json_t *rq)
{
	const int fd = cli_request(socket_path, rq);
	json_t *answer;

	if (fd < 0)
		return NULL;
	answer = receive_answer(socket_path, fd, false);
	close(fd);
	return answer;
}

void cli_print_lines(const char *text)
{
	while (*text) {
		size_t n = strcspn(text, "\n");
		json_t *line = json_stringn(text, n);
		char clean[2048];

		fprintf(stderr, "holdfast: %s\n", cli_text(line, CLI_TEXT, clean, sizeof(clean)));
		json_decref(line);
		text += n + (text[n] == '\n');
	}
}

void cli_print_old_daemon(void)
{
	cli_advise("that daemon is older than this program: 'systemctl restart holdfast' "
		   "starts the new one, and hosts reconnect by themselves");
}

json_t *cli_result(json_t *answer)
{
	const char *code = json_string_value(cli_at(answer, "code")) ?: "";
	const char *text = json_string_value(cli_at(answer, "error")) ?: "the answer has no result";
	const char *hint = json_string_value(cli_at(answer, "hint"));
	const bool malformed = !strcmp(code, "bad_request") || !strcmp(code, "bad_document");
	json_t *result = cli_at(answer, "result");
	struct txn_error e = { .kind = TXN_OK };

	if (json_is_true(cli_at(answer, "ok")) && result)
		return result;
	txn_fail_details(&e, malformed ? TXN_BAD_ARGUMENT : txn_error_kind_of(answer), hint,
			 txn_lines(text));
	cli_error_keep(&e);
	cli_print_lines(text);
	cli_print_lines(hint ?: "");
	if (!strcmp(code, "unknown_command"))
		cli_print_old_daemon();
	txn_error_free(&e);
	return NULL;
}
