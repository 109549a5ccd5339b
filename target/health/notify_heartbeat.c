/* SPDX-License-Identifier: Apache-2.0 */
#include "target/health/notify_heartbeat.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "target/base/job.h"
#include "target/base/json.h"
#include "target/config/config.h"
#include "target/health/notify_send.h"
#include "target/log/log.h"
#include "target/snapshot/snapshot.h"

enum {
	INTERVAL_S = 60,
	FAILURES_MIN = 3, /* of 1,440 requests a day over the internet, single ones fail */
};

struct beat {
	struct job job;	    /* first */
	struct config *cfg; /* a share */
	int err;
	struct snapshot_error error;
};

/* The control thread's. */
static struct {
	char url[sizeof(((struct config_notifications *)NULL)->heartbeat)];
	struct beat *running; /* or NULL */
	int64_t due;
	unsigned failures;		 /* in a row, of this URL */
	char failure[SNAPSHOT_TEXT_MAX]; /* other threads read it, with failure_lock */
} heartbeat;

static atomic_bool stopped;
static pthread_mutex_t failure_lock = PTHREAD_MUTEX_INITIALIZER;

static void beat_run(struct job *j)
{
	struct beat *b = (struct beat *)j;

	b->err = notify_send_heartbeat(b->cfg, &stopped, &b->error);
}

static void beat_free(struct job *j)
{
	config_free(((struct beat *)j)->cfg);
	free(j);
}

/* Returns NULL if memory is out. */
static struct beat *beat_start(const struct config *cfg)
{
	struct beat *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->job = (struct job){ JOB_NOTIFY, beat_run, beat_free };
	b->cfg = config_share(cfg);
	if (job_start(&b->job))
		b->err = snapshot_fail(&b->error, -EAGAIN, "failed", NULL,
				       "no thread for the request to the heartbeat URL");
	return b;
}

/* failure NULL: a success. */
static void record_result(const char *failure)
{
	heartbeat.failures = failure ? heartbeat.failures + 1 : 0;
	if (heartbeat.failures == FAILURES_MIN)
		log_warn("event=notify channel=heartbeat msg=%s", LOG_Q(failure));
	pthread_mutex_lock(&failure_lock);
	(void)snprintf(heartbeat.failure, sizeof(heartbeat.failure), "%s",
		       failure && heartbeat.failures >= FAILURES_MIN ? failure : "");
	pthread_mutex_unlock(&failure_lock);
}

void notify_heartbeat_poll(const struct config *cfg, int64_t now)
{
	const char *url = cfg ? cfg->notifications.heartbeat : "";
	struct beat *b = heartbeat.running;

	if (atomic_load(&stopped) || (b && !job_wait(&b->job, 0)))
		return;
	if (b) {
		record_result(b->err ? b->error.text : NULL);
		job_put(&b->job);
		heartbeat.running = NULL;
	}
	if (strcmp(url, heartbeat.url) != 0) {
		(void)snprintf(heartbeat.url, sizeof(heartbeat.url), "%s", url);
		record_result(NULL);
		heartbeat.due = now;
	}
	if (*url && now >= heartbeat.due) {
		heartbeat.due = now + INTERVAL_S;
		heartbeat.running = beat_start(cfg);
	}
}

void notify_heartbeat_stop(unsigned wait_ms)
{
	atomic_store(&stopped, true);
	if (!heartbeat.running)
		return;
	job_wait(&heartbeat.running->job, wait_ms);
	job_put(&heartbeat.running->job);
	heartbeat.running = NULL;
}

json_t *notify_heartbeat_json(void)
{
	json_t *o = json_null();

	pthread_mutex_lock(&failure_lock);
	if (*heartbeat.failure)
		o = json_pack("{s:o, s:s}", "text", json_text(heartbeat.failure), "advice",
			      "it is repeated every minute; try it with 'holdfast notify test'");
	pthread_mutex_unlock(&failure_lock);
	return o;
}

void notify_heartbeat_test(const struct config *cfg, void (*alive)(void), json_t *sent,
			   struct snapshot_error *e)
{
	struct beat *b;

	if (!*cfg->notifications.heartbeat)
		return;
	b = beat_start(cfg);
	if (!b) {
		snapshot_fail(e, -ENOMEM, "internal", NULL, "out of memory");
		return;
	}
	while (!job_wait(&b->job, 1000))
		alive();
	if (b->err)
		*e = b->error;
	json_array_append_new(sent, json_string("heartbeat"));
	job_put(&b->job);
}
