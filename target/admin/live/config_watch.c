/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/config_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "target/runtime/base/deadline.h"
#include "target/runtime/base/job.h"
#include "target/admin/health/problem_list.h"
#include "target/runtime/base/path.h"
#include "target/serve/cluster/served_luns.h"
#include "target/serve/cluster/shared_config.h"
#include "target/config/applied.h"
#include "target/config/config_diff.h"
#include "target/admin/live/opened_targets.h"
#include "target/admin/live/reopen.h"
#include "target/runtime/log/log.h"
#include "target/runtime/loop/visit.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/open.h"
#include "target/state/state_file.h"

enum { POLL_MS = 2000, ERROR_MS = 30000, INSTALL_MS = 30000, REFRESH_MS = 1000, WHY_MAX = 1024 };

struct verdict {
	struct config *running; /* a share of the one that was compared; NULL: none yet */
	uint64_t signature;	/* of its files at that time */
	enum config_difference difference;
	struct config_failure failure; /* its text is "" for a valid file */
	char refusal[WHY_MAX];	       /* of a reload that would open a target, or "" */
	uint64_t at;		       /* reactor_now_ms() */
};

static struct {
	pthread_mutex_t lock;
	pthread_cond_t wake, done;
	bool running;
	unsigned asked, answered; /* requests of config_watch_refresh() */
	unsigned stored;	  /* the last of them whose round has also stored the text */
	struct config *started;	  /* a share, until the thread has compared it; or NULL */
	uint64_t busy_since;	  /* reactor_now_ms(); 0: the thread sleeps */
	struct verdict last;	  /* only the thread writes it */
} watch = { .lock = PTHREAD_MUTEX_INITIALIZER,
	    .wake = PTHREAD_COND_INITIALIZER,
	    .done = PTHREAD_COND_INITIALIZER };

/* ---- the comparison -------------------------------------------------------------------------- */

/* Changes when a file is written or replaced, and with its mode or owner. */
static uint64_t signature_of(const struct config *c)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i <= c->nsecret_files; i++) {
		struct stat st = { 0 };

		(void)stat(i ? c->secret_files[i - 1] : c->file, &st);
		sum = sum * 31 + config_stamp(&st) + (uint64_t)st.st_ctim.tv_nsec +
		      (uint64_t)st.st_size;
	}
	return sum;
}

/* A transaction (txn/txn.h) replaces the file a moment before it has it applied. */
static bool is_being_changed(const char *file)
{
	char real[PATH_MAX];
	const int fd =
		realpath(file, real) ? open(dirname(real), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	bool locked;

	if (fd < 0)
		return false;
	locked = flock(fd, LOCK_SH | LOCK_NB) && errno == EWOULDBLOCK;
	flock(fd, LOCK_UN); /* a child may have a copy */
	close(fd);
	return locked;
}

/* Completes v. Returns false if there is no result this time. */
static bool compare(struct verdict *v)
{
	const struct config *running = v->running;
	struct config *next = config_examine(running, &v->failure);

	v->difference = next ? config_compare(running, next) : CONFIG_CHANGED;
	if (next)
		opened_targets_describe(running, next, v->refusal, sizeof(v->refusal));
	config_free(next);
	return v->difference != CONFIG_CHANGED ||
	       (!is_being_changed(running->file) && signature_of(running) == v->signature);
}

/* Takes over running. asked: somebody waits for the result. */
static void poll_file(struct config *running, bool asked)
{
	struct verdict v = { .running = running,
			     .signature = signature_of(running),
			     .at = reactor_now_ms() };
	/* An error may be in a file that only the edited text names. */
	const bool known =
		running == watch.last.running && v.signature == watch.last.signature &&
		(!*watch.last.failure.text || (!asked && v.at < watch.last.at + ERROR_MS));

	if (!known && compare(&v)) {
		pthread_mutex_lock(&watch.lock);
		running = watch.last.running;
		watch.last = v;
		pthread_mutex_unlock(&watch.lock);
	}
	config_free(running);
}

/* ---- the installed program ------------------------------------------------------------------- */

static struct {
	struct installed_program program;
	atomic_bool wanted, checking;
	uint64_t stamp;
	uint64_t due_ms;	/* of the next check, in reactor_now_ms() */
	struct config *checked; /* a share; NULL: this program has not been checked */
	uint64_t signature;	/* of its files at that check */
	char error[WHY_MAX];	/* with watch.lock */
} installed;

/* asked: somebody waits for a result. wanted: also for the errors of an unfinished installation. */
static void poll_program(const struct config *running, bool asked, bool wanted)
{
	const uint64_t stamp = installed.program.stamp(), now = reactor_now_ms();
	char error[WHY_MAX] = "";

	if (stamp != installed.stamp) {
		installed.stamp = stamp;
		installed.due_ms = *installed.error ? now : now + INSTALL_MS;
		config_free(installed.checked);
		installed.checked = NULL;
	}
	if (stamp) {
		const uint64_t signature = signature_of(running);
		const bool same = installed.checked == running && installed.signature == signature;
		const bool installing = now < installed.due_ms && !installed.checked && !wanted;

		if (installing ? !asked : now < installed.due_ms && same)
			return;
		installed.signature = signature;
		installed.checking = true;
		if (!installed.program.check_start(running, error, sizeof(error)) && installing) {
			installed.checking = false;
			return;
		}
		config_free(installed.checked);
		installed.checked = config_share(running);
		/* A missing library may come later. */
		installed.due_ms = *error ? reactor_now_ms() + ERROR_MS : UINT64_MAX;
	}
	pthread_mutex_lock(&watch.lock);
	memcpy(installed.error, error, sizeof(error));
	pthread_mutex_unlock(&watch.lock);
	installed.checking = false;
}

/* ---- the thread ------------------------------------------------------------------------------ */

static void store_text(void)
{
	static struct config *stored; /* a share */
	const struct config *c = watch.last.running;

	if (watch.started) {
		opened_targets_report(watch.started);
		config_free(watch.started);
		watch.started = NULL;
	}
	if (c)
		served_luns_keep(c);
	if (!c || c->failover || c == stored || shared_config_keep(c) || applied_store(c))
		return;
	config_free(stored);
	stored = config_share(c);
}

static atomic_int copy_error; /* errno of reading the applied text; it would stop a failover */

static void check_copy(const struct config *c)
{
	char *path = path_join(c->state_dir, APPLIED_NAME), byte;
	const ssize_t n = state_read(path, &byte, 1);

	/* A start reads its files as root. */
	copy_error =
		n >= 0 || n == -ENOENT || n == -ENOTDIR || (n == -EACCES && c->user) ? 0 : (int)-n;
	free(path);
}

static void watch_main(void *arg)
{
	pthread_mutex_lock(&watch.lock);
	while (watch.running) {
		const unsigned asked = watch.asked;
		struct config *running;
		struct timespec until;
		struct visit visit;

		reopen_retry();
		visit_begin(&visit);
		running = config_share(daemon_cfg());
		visit_end(&visit);
		watch.busy_since = reactor_now_ms();
		pthread_mutex_unlock(&watch.lock);
		if (running->failover)
			check_copy(running);
		poll_program(running, asked != watch.answered,
			     atomic_exchange(&installed.wanted, false));
		poll_file(running, asked != watch.answered);
		pthread_mutex_lock(&watch.lock);
		watch.answered = asked;
		pthread_cond_broadcast(&watch.done);
		pthread_mutex_unlock(&watch.lock);
		store_text();
		until = deadline_in(CLOCK_MONOTONIC, POLL_MS);
		pthread_mutex_lock(&watch.lock);
		watch.busy_since = 0;
		watch.stored = asked;
		pthread_cond_broadcast(&watch.done);
		while (watch.asked == watch.answered &&
		       !pthread_cond_clockwait(&watch.wake, &watch.lock, CLOCK_MONOTONIC, &until))
			;
	}
	pthread_mutex_unlock(&watch.lock);
}

void config_watch_check_start(const struct config *c)
{
	watch.started = config_share(c);
}

void config_watch_start(struct installed_program program)
{
	int err;

	installed.program = program;
	pthread_mutex_lock(&watch.lock);
	err = -job_spawn(JOB_CONFIG, watch_main, NULL);
	watch.running = !err;
	pthread_mutex_unlock(&watch.lock);
	if (err)
		log_warn("event=not_watched path=configuration errno=%d", err);
}

void config_watch_end(void)
{
	pthread_mutex_lock(&watch.lock);
	watch.running = false;
	pthread_mutex_unlock(&watch.lock);
}

/* reached: watch.answered or watch.stored. */
static void await_round(const unsigned *reached)
{
	const struct timespec until = deadline_in(CLOCK_MONOTONIC, REFRESH_MS);

	pthread_mutex_lock(&watch.lock);
	if (watch.running &&
	    (!watch.busy_since || reactor_now_ms() < watch.busy_since + REFRESH_MS)) {
		const unsigned ticket = ++watch.asked;

		pthread_cond_signal(&watch.wake);
		while ((int)(*reached - ticket) < 0 &&
		       !pthread_cond_clockwait(&watch.done, &watch.lock, CLOCK_MONOTONIC, &until))
			;
	}
	pthread_mutex_unlock(&watch.lock);
}

void config_watch_refresh(void)
{
	await_round(&watch.answered);
}

void config_watch_store(void)
{
	await_round(&watch.stored);
}

bool config_watch_refresh_program(void)
{
	installed.wanted = true;
	config_watch_refresh();
	return !installed.checking;
}

/* ---- the status ------------------------------------------------------------------------------ */

static void raise_for_file(struct problem_list *problems, enum problem_kind kind, const char *text,
			   const char *why)
{
	const struct config *cfg = daemon_cfg();

	problem_raise(problems, &(struct problem){ kind, .path = cfg->file }, "%s%s%s%s",
		      cfg->fallback ? "the last applied configuration is served; the file " : "",
		      text, *why ? ": " : "", why);
}

static void check_difference(struct problem_list *problems, const struct verdict *v)
{
	if (v->running != daemon_cfg() || v->difference == CONFIG_SAME)
		return;
	/* A start reads its files as root. */
	if (v->running->user && v->failure.denied)
		raise_for_file(problems, PROBLEM_CONFIG_INVALID_UNREADABLE,
			       "cannot be checked or reloaded", v->failure.text);
	else if (*v->failure.text)
		raise_for_file(problems, PROBLEM_CONFIG_INVALID,
			       v->running->failover ? "has errors"
						    : "has errors, so the next start would fail",
			       v->failure.text);
	else if (v->difference == CONFIG_CHANGED)
		raise_for_file(problems, PROBLEM_CONFIG_CHANGED,
			       "has changes that the daemon has not applied", v->refusal);
	else
		raise_for_file(problems, PROBLEM_CONFIG_NEEDS_RESTART,
			       "has changes that a reload cannot apply", "");
}

static void check_growth(struct problem_list *problems, const struct served *s)
{
	struct lu *const *lu = s->lus;
	char why[WHY_MAX / 2], text[WHY_MAX];

	for (unsigned t = 0; t < s->cfg->ntargets; t++)
		for (unsigned i = 0; i < s->cfg->targets[t].nluns; i++, lu++) {
			if (!lun_not_grown(*lu, &s->cfg->targets[t].luns[i], why, sizeof(why)))
				continue;
			(void)snprintf(text, sizeof(text), "LUN %s: %s", (*lu)->id.name, why);
			raise_for_file(problems, PROBLEM_CONFIG_NOT_GROWN,
				       "has a size that a disk has not got, so the next start "
				       "would not serve it",
				       text);
			return;
		}
}

static void check_stored(struct problem_list *problems)
{
	if (daemon_cfg()->failover && applied_error())
		raise_for_file(problems, PROBLEM_CONFIG_NOT_STORED,
			       "has no copy in state_dir, so a failover would apply any edit",
			       strerror(-applied_error()));
	else if (copy_error)
		raise_for_file(problems, PROBLEM_CONFIG_NOT_STORED,
			       "has an unreadable copy in state_dir, so a failover would fail",
			       strerror(copy_error));
}

json_t *config_watch_json(struct problem_list *problems)
{
	const unsigned first = problems->count;

	pthread_mutex_lock(&watch.lock);
	/* Where the file's own errors prevent a start, another version would not help. */
	if (*installed.error && (daemon_cfg()->failover || !*watch.last.failure.text))
		raise_for_file(problems, PROBLEM_CONFIG_UNSUPPORTED,
			       "cannot be served by the installed daemon", installed.error);
	else
		check_difference(problems, &watch.last);
	pthread_mutex_unlock(&watch.lock);
	if (problems->count == first)
		check_growth(problems, served());
	if (problems->count == first)
		check_stored(problems);
	return problem_warning_json(problems, first);
}
