/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD. It sends each client of the socket $HEAP_SIZE the bytes that the
 * process has allocated. Unlike resident memory, they do not depend on fragmentation.
 */
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int listener;

static void *answer_clients(void *arg)
{
	int client;

	while ((client = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0) {
		const struct mallinfo2 heap = mallinfo2();

		dprintf(client, "%zu", heap.uordblks + heap.hblkhd);
		close(client);
	}
	abort();
}

__attribute__((constructor)) static void attach(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	sigset_t all, before;
	pthread_t thread;

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", getenv("HEAP_SIZE") ?: "");
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	if (listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof(address)) ||
	    listen(listener, 1) || pthread_create(&thread, NULL, answer_clients, NULL))
		abort();
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}
