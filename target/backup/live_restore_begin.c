/* SPDX-License-Identifier: Apache-2.0 */
/* Part of live_restore_parts.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/backup/live_restore_parts.h"
#include "target/backup/repository/pin.h"
#include "target/backup/request.h"
#include "target/runtime/base/hex.h"
#include "target/runtime/base/json.h"
#include "target/state/mark.h"

struct beginning {
	struct request_task *task;
	struct snapshot_reader *reader;
	struct restore_source *source;
	bool has_record;
	char trailer[INCOMPLETE_SOURCE_MAX];
};

static int remove_incomplete(struct snapshot_job *j, struct error *e)
{
	struct snapshot_set *s = j->rq.sets[0];
	const char *path = s->l->path;
	struct store store;
	int err = live_restore_halt(s, &j->cancel, e);

	if (err)
		return err;
	err = store_open(&store, config_place(s->l), O_RDONLY | O_NONBLOCK, STORE_UNCHECKED);
	if (err)
		return err == -ENOENT ? 0 : error_set_io(e, err, "open", path);
	/* It may have got its last block just now. */
	if (store.incomplete && (flock(store.fd, LOCK_EX | LOCK_NB) || unlink(path)))
		err = error_set_io(e, -errno, "remove", path);
	close(store.fd);
	return err;
}

/* Returns 1, 0 or -errno. */
static int is_incomplete_file(const struct snapshot_set *s, struct error *e)
{
	const int found = live_restore_examine(s, e);

	return found == -ENOENT ? 0 : found;
}

/* Whether the same command has made the file, and was interrupted before the LUN was served. */
static bool is_own_attempt(const struct snapshot_set *s)
{
	struct incomplete_header header;
	struct restore_source source;
	struct stat st;
	const int fd = s->l->cloning ? open(s->l->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	if (fd < 0)
		return false;
	const bool is_read =
		!fstat(fd, &st) && !incomplete_file_read(fd, (uint64_t)st.st_size, &header);

	close(fd);
	return is_read && !restore_source_parse(header.source, &source) &&
	       !strcmp(source.cloning, s->l->cloning) &&
	       mark_was_never_served(s->l->path, s->state_dir);
}

/* A file that lacks data can neither be compared with the version nor be kept as a snapshot. */
static int check_abandoning(const struct snapshot_job *j, struct error *e)
{
	const struct snapshot_set *s = j->rq.sets[0];

	if (is_own_attempt(s) || (j->rq.overwrite && j->rq.no_snapshot))
		return 0;
	return error_set(e, -EINPROGRESS, ERROR_REFUSED,
			 "wait until it has all its data, or discard it (--force --no-snapshot)",
			 "LUN %s is still being restored, so no snapshot can keep what hosts have "
			 "written to it",
			 s->l->name);
}

static int pin_version(struct beginning *b, struct error *e)
{
	const struct request_task *t = b->task;
	struct snapshot_job *j = t->destination.job;
	struct snapshot_set *s = j->rq.sets[0];
	struct restore_source *source = b->source;
	int err;

	if (t->salvage || t->rehearsal || !s->l->path || s->l->readonly ||
	    s->l->type == LUN_WITNESS || t->cfg->failover || t->cfg->cluster.name)
		return error_set(e, -EINVAL, ERROR_REFUSED, "do not serve it early (--serve-early)",
				 "only the writable data file of a single server can be served "
				 "early, and not in a salvage or a rehearsal");
	hex_put(source->disk, s->uuid, sizeof(s->uuid));
	(void)snprintf(source->to, sizeof(source->to), "%s", t->to);
	(void)snprintf(source->directory, sizeof(source->directory), "%s", t->directory);
	(void)snprintf(source->version, sizeof(source->version), "%s", t->version);
	(void)snprintf(source->cloning, sizeof(source->cloning), "%s", s->l->cloning ?: "");
	(void)snprintf(source->pin, sizeof(source->pin), PIN_PREFIX "%06u",
		       (unsigned)(snapshot_random() % 1000000));
	err = restore_source_text(source, b->trailer);
	if (err)
		return error_set_io(e, err, "record the backup of LUN", s->l->name);
	b->reader->deferred = b->trailer;
	err = j->rq.dry_run ? 0 : restore_source_pin(source, s->state_dir, &j->cancel, e);
	if (err)
		e->hint = "do not serve it early (--serve-early), which needs Holdfast 0.10.0 or "
			  "later at the destination, and the daemon's right to write there";
	return err;
}

/* The new pin comes first, so that a refusal leaves the incomplete file as it is. */
static int replace_source(struct beginning *b, bool abandons, struct error *e)
{
	struct snapshot_job *j = b->task->destination.job;
	struct snapshot_set *s = j->rq.sets[0];
	int err = abandons ? remove_incomplete(j, e) : live_restore_halt(s, &j->cancel, e);

	if (err)
		return err;
	err = restore_source_forget(s->state_dir, s->uuid);
	if (!err && b->reader->deferred)
		err = restore_source_store(s->state_dir, s->uuid, b->source);
	b->has_record = !err;
	s->restore = SNAPSHOT_RESTORE_NONE;
	return err ? error_set_io(e, err, "write to", s->state_dir) : 0;
}

int live_restore_begin(struct request_task *t, struct snapshot_reader *reader,
		       struct restore_source *source, struct error *e)
{
	struct beginning *b = &(struct beginning){ .task = t, .reader = reader, .source = source };
	struct snapshot_job *j = t->destination.job;
	struct snapshot_set *s = j->rq.sets[0];
	const bool has_source = s->restore != SNAPSHOT_RESTORE_NONE;
	const bool is_live = has_source || j->rq.serve_early;
	/* Any file may be incomplete. An ordinary restore names its other errors itself. */
	const int found = s->l->path ? is_incomplete_file(s, is_live ? e : &(struct error){}) : 0;
	const int abandons = is_live ? found : found > 0;
	int err = abandons > 0 ? check_abandoning(j, e) : abandons;

	if (!err && j->rq.serve_early)
		err = pin_version(b, e);
	if (err || (j->rq.dry_run && abandons))
		return err;
	if (j->rq.dry_run || !(is_live || abandons))
		return s->provider->restore(j, b->reader, e);
	err = replace_source(b, abandons, e) ?: s->provider->restore(j, b->reader, e);
	if (!b->reader->deferred)
		return err;
	if (!err && !is_incomplete_file(s, &(struct error){})) /* it was restored in place */
		json_put_bool(j->output, "complete", true);
	/* After an error the file may exist all the same. */
	if (!err || (b->has_record && is_incomplete_file(s, &(struct error){})))
		s->restore = SNAPSHOT_RESTORE_INCOMPLETE;
	else
		restore_source_drop(b->source, s->state_dir, s->uuid);
	return err;
}

static int run_relocation(struct request_task *t, struct error *e)
{
	struct snapshot_job *j = t->destination.job;

	return live_restore_relocate(j->rq.sets[0], t->to, &j->cancel, e);
}

int backup_start_relocation(const struct backup_request *rq, struct snapshot_set *s, uint64_t *job,
			    struct error *e)
{
	return request_start("backup resume", run_relocation, rq,
			     &(struct snapshot_request){ SNAPSHOT_TASK, { s }, 1 }, job, e);
}
