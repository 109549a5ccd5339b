/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/notifier.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/base/job.h"
#include "target/base/json.h"
#include "target/control/alerts.h"
#include "target/log/log.h"
#include "target/loop/visit.h"
#include "target/manage/daemon_state.h"
#include "target/snapshot/command.h"
#include "target/state/state_json.h"

enum {
	POLL_S = 5,
	PAUSE_S = 60, /* between two commands; and after the start, while LUNs and hosts arrive */
	COMMAND_MS = 30000,
	STOP_MS = 100, /* a stop or a handover waits so long for each job */
};

struct delivery {
	struct job job; /* first */
	char *command;
	const char *state;
	struct alert_message message;
	json_t *active; /* the problems in the message; the control thread's */
	int err;
	struct snapshot_error error;
};

struct file_job {
	struct job job; /* first */
	char path[PATH_MAX];
	json_t *document;
};

/* The control thread's. */
static struct {
	struct alerts alerts;
	struct delivery *delivery; /* or NULL */
	struct file_job *file;	   /* or NULL */
	bool unsaved;
	int64_t not_before; /* 0: there was no poll with a command yet */
} notifier;

static atomic_bool stopped;
static pthread_mutex_t failure_lock = PTHREAD_MUTEX_INITIALIZER;
static char failure[SNAPSHOT_TEXT_MAX]; /* only the control thread writes it */

static void failure_set(const char *text)
{
	pthread_mutex_lock(&failure_lock);
	(void)snprintf(failure, sizeof(failure), "%s", text);
	pthread_mutex_unlock(&failure_lock);
}

json_t *notifier_json(void)
{
	json_t *o = json_null();

	pthread_mutex_lock(&failure_lock);
	if (*failure)
		o = json_pack("{s:o, s:s}", "text", json_text(failure), "advice",
			      "it is repeated every minute; try it with 'holdfast notify test'");
	pthread_mutex_unlock(&failure_lock);
	return o;
}

/* ---- the file -------------------------------------------------------------------------------- */

static void file_load(struct job *j)
{
	struct file_job *f = (struct file_job *)j;

	/* Without it, problems are only reported once more. */
	(void)state_json_load(f->path, "version", 1, &f->document);
}

static void file_store(struct job *j)
{
	const struct file_job *f = (struct file_job *)j;
	const int err = state_json_store(f->path, f->document);

	if (err)
		log_warn("event=notify path=%s msg=\"cannot write it: %s\"", LOG_Q(f->path),
			 strerror(-err));
}

static void file_free(struct job *j)
{
	json_decref(((struct file_job *)j)->document);
	free(j);
}

static void file_start(void (*run)(struct job *j))
{
	struct file_job *f = calloc(1, sizeof(*f));

	if (!f)
		return;
	f->job = (struct job){ JOB_NOTIFY, run, file_free };
	(void)snprintf(f->path, sizeof(f->path), "%s/notified.json", daemon_state.state_dir);
	if (run == file_store)
		f->document = json_pack("{s:i, s:o?}", "version", 1, "problems",
					json_deep_copy(notifier.alerts.delivered));
	notifier.file = f;
	notifier.unsaved = job_start(&f->job) && run == file_store;
}

static void file_poll(int64_t now)
{
	struct file_job *f = notifier.file;

	if (f && job_wait(&f->job, 0)) {
		if (f->job.run == file_load && !notifier.alerts.delivered && f->document)
			alerts_delivered(&notifier.alerts,
					 json_deep_copy(json_object_get(f->document, "problems")),
					 now);
		job_put(&f->job);
		notifier.file = NULL;
	}
	if (!notifier.file && notifier.unsaved)
		file_start(file_store);
}

/* ---- the command ----------------------------------------------------------------------------- */

static void delivery_run(struct job *j)
{
	struct delivery *d = (struct delivery *)j;
	struct snapshot_command c = { .key = "notify",
				      .text = d->command,
				      .state = d->state,
				      .summary = d->message.summary,
				      .input = d->message.body,
				      .timeout_ms = COMMAND_MS,
				      .cancel = &stopped };

	d->err = c.text && c.input ? snapshot_command_run(&c, &d->error) : -ENOMEM;
}

static void delivery_free(struct job *j)
{
	struct delivery *d = (struct delivery *)j;

	json_decref(d->active);
	free(d->message.body);
	free(d->command);
	free(d);
}

/* alerts NULL: a test message. Returns NULL if memory is out. */
static struct delivery *delivery_start(const char *command, const struct alerts *alerts)
{
	struct delivery *d = calloc(1, sizeof(*d));
	char host[HOST_NAME_MAX + 1] = "";

	if (!d)
		return NULL;
	gethostname(host, sizeof(host) - 1);
	d->job = (struct job){ JOB_NOTIFY, delivery_run, delivery_free };
	d->command = strdup(command);
	if (alerts) {
		alerts_message(alerts, host, &d->message);
		d->active = alerts_active(alerts);
		d->state = health_name(d->message.level);
	} else {
		(void)snprintf(d->message.summary, sizeof(d->message.summary),
			       "Holdfast TEST on %s", host);
		d->message.body = strdup("This message was sent by 'holdfast notify test'.\n");
		d->state = "TEST";
	}
	/* The result unless the job replaces it. */
	d->err = snapshot_fail(&d->error, -EAGAIN, "failed", NULL,
			       "no thread or memory for the 'notify' command");
	(void)job_start(&d->job);
	return d;
}

static void delivery_poll(int64_t now, unsigned wait_ms)
{
	struct delivery *d = notifier.delivery;

	if (!d || !job_wait(&d->job, wait_ms))
		return;
	if (d->err) {
		log_warn("event=notify state=%s msg=%s", d->state, LOG_Q(d->error.text));
	} else {
		log_info("event=notify state=%s msg=%s", d->state, LOG_Q(d->message.summary));
		alerts_delivered(&notifier.alerts, d->active, now);
		d->active = NULL;
		notifier.unsaved = true;
	}
	failure_set(d->err ? d->error.text : "");
	notifier.not_before = now + PAUSE_S;
	notifier.delivery = NULL;
	job_put(&d->job);
}

int notifier_test(const char *command, void (*alive)(void), struct snapshot_error *e)
{
	struct delivery *d = delivery_start(command, NULL);
	int err;

	if (!d)
		return snapshot_fail(e, -ENOMEM, "internal", NULL, "out of memory");
	while (!job_wait(&d->job, 1000))
		alive();
	err = d->err;
	*e = d->error;
	job_put(&d->job);
	return err;
}

/* ---- polling --------------------------------------------------------------------------------- */

/* Tests shorten all times but the command's limit. */
static unsigned second_ms(void)
{
	return getenv("HOLDFAST_NOTIFY_FAST") ? 10 : 1000;
}

/* Takes over status. */
static void check_health(const char *command, json_t *status, int64_t now)
{
	json_t *problems;

	if (!notifier.not_before) {
		notifier.not_before = now + PAUSE_S;
		file_start(file_load);
	}
	/* A message that arrives would be wrong about the command's failure. */
	json_object_del(status, "notify");
	problems = status ? health_problems(status) : NULL;
	if (problems && (alerts_update(&notifier.alerts, problems, now) || *failure) &&
	    !notifier.delivery && now >= notifier.not_before)
		notifier.delivery = delivery_start(command, &notifier.alerts);
	json_decref(problems);
	json_decref(status);
}

unsigned notifier_poll(json_t *(*status)(uint64_t uptime_ms))
{
	static int64_t now; /* counts polls, so that a stalled daemon does not age a problem */
	const char *command;
	struct visit visit;

	now += POLL_S;
	delivery_poll(now, 0);
	file_poll(now);
	visit_begin(&visit);
	command = daemon_cfg() ? daemon_cfg()->notify : NULL;
	if (!command) {
		notifier.unsaved |= notifier.alerts.delivered != NULL;
		alerts_reset(&notifier.alerts);
		failure_set("");
	} else if (!atomic_load(&stopped)) {
		check_health(command, status(0), now);
	}
	visit_end(&visit);
	return POLL_S * second_ms();
}

void notifier_stop(void)
{
	if (atomic_exchange(&stopped, true))
		return;
	delivery_poll(0, STOP_MS);
	file_poll(0);
	if (notifier.file)
		job_wait(&notifier.file->job, STOP_MS);
}
