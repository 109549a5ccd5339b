/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cluster/standby.h"

#include <pthread.h>
#include <time.h>

#include "backends/rbd_client.h"
#include "target/cluster/connection.h"
#include "target/cluster/keeper.h"

enum { POLL_S = 1, STOP_S = 1 };

static struct {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	pthread_t thread;
	bool started, stop;
} standby = { .lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER };

static struct timespec after(unsigned seconds)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	t.tv_sec += seconds;
	return t;
}

/* Returns false if the thread is to end. */
static bool poll_wait(void)
{
	const struct timespec until = after(POLL_S);
	bool more;

	pthread_mutex_lock(&standby.lock);
	if (!standby.stop)
		pthread_cond_clockwait(&standby.wake, &standby.lock, CLOCK_MONOTONIC, &until);
	more = !standby.stop;
	pthread_mutex_unlock(&standby.lock);
	return more;
}

static void *standby_main(void *arg)
{
	pthread_setname_np(pthread_self(), "hf-standby");
	while (poll_wait()) {
		connection_renew(keeper.cfg);
		rbd_client_renew();
	}
	return NULL;
}

int standby_start(void)
{
	const int err = pthread_create(&standby.thread, NULL, standby_main, NULL);

	standby.started = !err;
	return -err;
}

bool standby_stop(void)
{
	struct timespec until;

	pthread_mutex_lock(&standby.lock);
	standby.stop = true;
	pthread_cond_signal(&standby.wake);
	pthread_mutex_unlock(&standby.lock);
	/* ThreadSanitizer does not know pthread_clockjoin_np(). */
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += STOP_S;
	return !standby.started || !pthread_timedjoin_np(standby.thread, NULL, &until);
}
