/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of replace_steps.h: moves one disk. Each step can be repeated.
 *
 * 1. Copy it to the new device, or to PATH.part-UUID, with a checkpoint in the stored plan now and
 *    then. A repeat first tries the unreadable ranges again, because the drive may be back.
 * 2. If the administrator accepts that, fill those ranges: from snapshots, newest first, then from
 *    the backup, which only the daemon can read, and else with zeroes.
 * 3. Give the file its name, and have the daemon tie the saved state to the copy.
 * 4. Change the LUN's path.
 */
#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <time.h>
#include <xxhash.h>

#include "backends/file/file_cow.h"
#include "backends/file/file_delete.h"
#include "backends/label.h"
#include "target/runtime/base/min.h"
#include "target/runtime/base/size_text.h"
#include "target/config/config_backup.h"
#include "target/config/config_look.h"
#include "target/state/mark.h"
#include "target/state/state_file.h"
#include "target/state/tie.h"
#include "target/tools/init/protect.h"
#include "target/tools/recover/replace_steps.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

enum {
	CHECKPOINT_BYTES =
		256 << 20, /* also the most that the copy adds to the page cache, twice */
	CHECKPOINT_S = 10,
	CHECKSUM_BYTES = 1 << 20, /* mkfs, pvcreate and partitioning all write there */
	GIVE_UP_MS = 300000,	  /* longer than the kernel retries a request to a SCSI disk */
};

/* The new storage of a disk, while it is written. */
struct move {
	struct replacement *p;
	struct replace_disk *d;
	char path[PATH_MAX];
	struct store to;
	int claim;	   /* keeps a device from being mounted; or -1 */
	uint64_t saved;	   /* d->copied at the last checkpoint */
	uint64_t unsaved;  /* bytes since then, of which a hole in a file is one chunk at most */
	time_t saved_at;   /* CLOCK_MONOTONIC */
	bool store_failed; /* the error of the copy is one of the stored plan */
};

static const char *advice_for(const struct replace_disk *d)
{
	return d->live ? "the disk stays on its old storage"
		       : "repeat this command to continue. 'holdfast lun online' cancels the move, "
			 "and serves the old storage again";
}

/* ---- the source ------------------------------------------------------------------------------ */

static int await_source(void *replacement, unsigned waited_ms)
{
	const struct replacement *p = replacement;

	if (waited_ms == LOOK_REFUSE_MS)
		p->dialog->warn(p->r->daemon->arg,
				"the old drive has not answered for 10 s. Waiting for up to 5 "
				"minutes; an interruption keeps the progress");
	if (p->r->daemon->interrupted())
		return -ECANCELED;
	return waited_ms < GIVE_UP_MS ? 0 : -ETIMEDOUT;
}

void replace_open_source(struct replacement *p, struct replace_disk *d, bool served)
{
	const struct config *c = p->r->old;
	struct origin o = { ORIGIN_WORKS };

	assert(d->moves && !d->source.data);
	d->source = (struct rescue_source){ await_source, p };
	if (d->readable)
		(void)snprintf(o.path, sizeof(o.path), "%s", d->old_path);
	else
		replace_snapshot_origin(json_array_get(d->snapshots, 0), &o);
	if (!look_answers(o.path, LOOK_REFUSE_MS))
		o.state = ORIGIN_HUNG;
	else if (d->readable)
		replace_find_origin(c, config_lun_named(c, d->name), d->uuid, served, &o);
	if (o.state == ORIGIN_WORKS)
		d->unopened = rescue_open(&d->source, origin_place(&o), c->user);
	else
		d->unopened = o.state == ORIGIN_HUNG ? -ETIMEDOUT : -ENOENT;
	if (!d->unopened && d->inode != (S_ISREG(d->source.st.st_mode) ? d->source.st.st_ino : 0))
		d->unopened = -ESTALE;
}

/* A write that is still under way would be missing from the copy. */
static bool await_closed(const struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	return recover_read_state(p->r->daemon, d->item, e) &&
	       (member_is(d->item, "state", "offline") ||
		txn_fail_advice(e, TXN_BACKEND, advice_for(d),
				"its old storage has not ended all I/O, and is not closed yet"));
}

/* ---- the new storage ------------------------------------------------------------------------- */

void replace_copy_path(const struct replace_disk *d, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, d->mount ? "%s" CONFIG_MOVING_SUFFIX "%.8s" : "%s", d->path,
		       json_get_text(d->item, "uuid"));
}

static void start_over(struct replace_disk *d)
{
	d->copied = d->checksum = 0;
	d->filled = false;
	free(d->unreadable.v);
	d->unreadable = (struct rescue_ranges){ NULL };
}

/* The daemon's user may have put something else there, such as a link to a file of the system. */
static int reopen_file(struct move *m)
{
	struct stat st;

	m->to.fd = open(m->path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (m->to.fd < 0 || fstat(m->to.fd, &st))
		return -errno;
	if (S_ISREG(st.st_mode) && st.st_nlink == 1 &&
	    st.st_uid == (m->p->r->cfg->uid ?: geteuid()) && (uint64_t)st.st_size == m->d->size)
		return 0;
	close(m->to.fd);
	m->to.fd = -1;
	return -ENOENT;
}

static int create_file(struct move *m)
{
	const struct config *c = m->p->r->cfg;

	assert(!m->d->copied);
	if (unlink(m->path) && errno != ENOENT)
		return -errno;
	m->to.fd = open(m->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (m->to.fd < 0)
		return -errno;
	file_cow(m->to.fd); /* as for the file of any LUN */
	file_hint_extent_size(m->to.fd);
	file_set_created(m->to.fd);
	if ((c->uid && fchown(m->to.fd, c->uid, c->gid)) ||
	    ftruncate(m->to.fd, (off_t)m->d->size) || fsync(m->to.fd))
		return -errno;
	return state_sync_dir(m->path);
}

static int open_file(struct move *m)
{
	char *dir = path_dir(m->path);
	const uid_t self = file_owner_if_denied(dir);
	int err = m->d->copied ? reopen_file(m) : -ENOENT;

	if (err == -ENOENT) {
		const bool had_progress = m->d->copied;

		start_over(m->d);
		/* Otherwise a crash would leave the old progress with the new, empty file. */
		err = had_progress ? replace_store(m->p, m->d) : 0;
		err = err ?: create_file(m);
	}
	file_owner_leave(self);
	free(dir);
	m->to.size = m->d->size;
	return err;
}

/* When the device is closed, udev would activate the hosts' volumes on it. */
static void protect_device(const struct recover *r, const struct replace_disk *d,
			   struct txn_error *e)
{
	struct config_lun l = *config_lun_named(r->cfg, d->name);

	l.path = (char *)d->path;
	l.data_offset = d->data_offset;
	protect_before_restore(r->config, r->cfg, &l, e);
}

static int open_device(struct move *m)
{
	const struct replace_disk *d = m->d;
	struct disk_mark mark;
	struct stat st;
	bool copied;
	const struct store_place place = { .path = m->path, .offset = d->data_offset, .raw = true };
	int err = mark_get(m->path, m->p->r->cfg->state_dir, &mark, &copied);

	if (mark_is_unread(err))
		return err;
	/* No LUN has it while it is copied, so it may have become another LUN's meanwhile. */
	if (!err && memcmp(mark.uuid, d->uuid, sizeof(d->uuid)) != 0 &&
	    !tie_is_freed_device(m->p->r->cfg->state_dir, &mark))
		return -EBUSY;
	m->claim = open(m->path, O_RDONLY | O_EXCL | O_CLOEXEC);
	if (m->claim < 0)
		return -errno;
	err = store_open(&m->to, place, O_RDWR, d->copied ? STORE_STRICT : STORE_UNCHECKED);
	if (err)
		return err;
	if (fstat(m->to.fd, &st))
		return -errno;
	if (!S_ISBLK(st.st_mode) || (!d->unopened && st.st_rdev == d->source.st.st_rdev))
		return -EBUSY;
	if (m->to.size < d->size)
		return -ENOSPC;
	return d->data_offset && !d->copied ? label_write(m->to.fd, d->data_offset) : 0;
}

/* Sets *sum to 63 bits of the XXH3 of the copy's first bytes, which no later step changes. */
static int checksum_start(const struct move *m, uint64_t *sum)
{
	static uint8_t data[CHECKSUM_BYTES];
	const struct replace_disk *d = m->d;
	const size_t len =
		min_u64(d->unreadable.n ? d->unreadable.v[0].off : d->copied, sizeof(data));
	const ssize_t got = store_read(&m->to, data, len, 0);

	if (got != (ssize_t)len)
		return got < 0 ? -errno : -EIO;
	*sum = XXH3_64bits(data, len) >> 1;
	return 0;
}

/* move_close() is due. */
static bool move_open(struct move *m, struct txn_error *e)
{
	const struct replace_disk *d = m->d;
	uint64_t sum = 0;
	int err;

	assert(d->moves && !d->filled);
	assert(replace_waiting_lun(m->p->r->cfg, m->p->r->plan, d->item));
	m->to.fd = m->claim = -1;
	replace_copy_path(d, m->path);
	recover_find_user(m->p->r);
	if (!d->mount && recover_check_store(m->p->r, d->item, d->path, e))
		protect_device(m->p->r, m->d, e);
	if (e->kind)
		return false;
	err = d->mount ? open_file(m) : open_device(m);
	m->saved = d->copied;
	if (!err && d->checksum)
		err = checksum_start(m, &sum);
	if (err == -ENODATA || (!err && sum != d->checksum))
		return txn_fail_advice(
			e, TXN_CONFLICT,
			"cancel the move ('holdfast lun online'), and start it again",
			"%s was overwritten while the move was interrupted", m->path);
	return !err || txn_fail_advice(e, TXN_FILE, advice_for(d), "cannot open %s: %s", m->path,
				       store_error_text(err));
}

static bool move_close(struct move *m, struct txn_error *e)
{
	if (m->claim >= 0) {
		close(m->claim);
		protect_device(m->p->r, m->d,
			       e); /* another command may have removed the rule meanwhile */
	}
	if (m->to.fd >= 0)
		close(m->to.fd);
	return !e->kind;
}

/* ---- copying --------------------------------------------------------------------------------- */

static time_t seconds_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec;
}

static int checkpoint(struct move *m)
{
	struct replace_disk *d = m->d;
	int err;

	if (fdatasync(m->to.fd))
		return -errno;
	posix_fadvise(m->to.fd, 0, 0, POSIX_FADV_DONTNEED);
	err = d->mount ? 0 : checksum_start(m, &d->checksum);
	if (err)
		return err;
	err = replace_store(m->p, m->d);
	m->store_failed = err;
	/* A full page cache would drop data that the drive has refused, before it is copied. */
	if (!err && !d->unopened && !d->source.broken)
		err = rescue_forget(&d->source, m->saved, d->copied - m->saved);
	m->saved = d->copied;
	m->unsaved = 0;
	m->saved_at = seconds_now();
	return err;
}

static int check_interrupted(void *move, uint64_t end)
{
	const struct move *m = move;

	m->p->dialog->progress(m->p->r->daemon->arg, min_u64(end, m->d->size), m->d->size);
	return m->p->r->daemon->interrupted() ? -ECANCELED : 0;
}

static int advance_copy(void *move, uint64_t end)
{
	struct move *m = move;
	int err = 0;

	assert(end > m->d->copied && end <= m->d->size);
	m->unsaved += min_u64(end - m->d->copied, m->d->mount ? RESCUE_CHUNK : UINT64_MAX);
	m->d->copied = end;
	if (m->unsaved >= CHECKPOINT_BYTES || seconds_now() - m->saved_at >= CHECKPOINT_S)
		err = checkpoint(m);
	return err ?: check_interrupted(m, end);
}

static struct rescue_copy writer_of(struct move *m, struct rescue_source *source,
				    struct rescue_ranges *unreadable)
{
	return (struct rescue_copy){ .source = source,
				     .to = &m->to,
				     .unreadable = unreadable,
				     .advance = check_interrupted,
				     .arg = m };
}

/* `left` gets the parts that this source lacks too. */
static int copy_ranges(struct move *m, struct rescue_source *source,
		       const struct rescue_ranges *wanted, struct rescue_ranges *left)
{
	const struct rescue_copy c = writer_of(m, source, left);
	int err = 0;

	for (unsigned i = 0; !err && i < wanted->n; i++)
		err = rescue_copy(&c, wanted->v[i].off, wanted->v[i].off + wanted->v[i].len);
	return err;
}

static int retry_unreadable(struct move *m)
{
	struct replace_disk *d = m->d;
	struct rescue_ranges left = { NULL };
	const int err = copy_ranges(m, &d->source, &d->unreadable, &left);

	free(err ? left.v : d->unreadable.v);
	if (!err)
		d->unreadable = left;
	return err;
}

static int copy_rest(struct move *m)
{
	struct replace_disk *d = m->d;
	struct rescue_copy c = writer_of(m, &d->source, &d->unreadable);
	int err;

	c.blank = d->mount;
	c.advance = advance_copy;
	m->saved_at = seconds_now();
	if (!d->unopened)
		return retry_unreadable(m) ?: rescue_copy(&c, d->copied, d->size);
	if (d->copied == d->size)
		return 0;
	err = rescue_ranges_add(&d->unreadable, d->copied, d->size - d->copied);
	return err ?: advance_copy(m, d->size);
}

/* Hosts get the whole device, and must not see its former data behind the disk. */
static int zero_tail(struct move *m)
{
	const struct rescue_copy c = writer_of(m, NULL, NULL);

	return rescue_zero(&c, m->d->size, m->to.size);
}

static bool report_copy(const struct move *m, int err, struct txn_error *e)
{
	const struct replace_disk *d = m->d;

	if (!err)
		return true;
	if (err == -ECANCELED)
		return txn_fail_advice(e, TXN_TIMEOUT, advice_for(d), "interrupted");
	if (err == -E2BIG) {
		txn_fail(e, TXN_REFUSED, "it has more than %d unreadable ranges",
			 RESCUE_RANGES_MAX);
		return txn_advise(e,
				  "if its drive was disconnected, reconnect that and repeat this "
				  "command. Otherwise add %s=backup, or use ddrescue",
				  d->name);
	}
	if (err == d->source.broken)
		return txn_fail_advice(e, TXN_BACKEND, advice_for(d), "cannot read %s: %s",
				       d->old_path,
				       err == -ETIMEDOUT ? "it does not respond" : strerror(-err));
	return txn_fail_advice(e, TXN_FILE, advice_for(d), "cannot write %s: %s",
			       m->store_failed ? PATH_IN(m->p->r->work, RECOVER_PLAN) : m->path,
			       strerror(-err));
}

/*
 * A file that was repaired since the last attempt must be copied again. An earlier time shows that
 * a reboot has dropped cached changes, which only the copy still has.
 */
static int notice_changes(struct replacement *p, struct replace_disk *d)
{
	const struct stat *st = &d->source.st;
	uint64_t modified;

	if (!d->unopened && !rescue_refresh(&d->source) && S_ISREG(st->st_mode)) {
		modified =
			(uint64_t)st->st_mtim.tv_sec * 1000000000 + (uint64_t)st->st_mtim.tv_nsec;
		if (modified > d->modified) {
			start_over(d);
			d->modified = modified;
			return replace_store(p, d);
		}
	}
	return 0;
}

/* A forgotten mount must not make the rest of a disk count as unreadable. */
static bool require_source(const struct replacement *p, const struct replace_disk *d,
			   struct txn_error *e)
{
	if (!d->unopened || d->copied == d->size || (p->r->force && d->copied))
		return true;
	txn_fail(e, TXN_BACKEND, "the disk that was being copied is no longer at %s: %s",
		 d->readable ? d->old_path : json_get_text(json_array_get(d->snapshots, 0), "path"),
		 strerror(-d->unopened));
	return txn_advise(e,
			  "mount or reconnect it, and repeat this command. If it has died, add %s"
			  "%s=backup for a new plan that restores it",
			  d->copied ? "--force to keep the part that is copied, or " : "", d->name);
}

bool replace_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct move m = { p, d };
	int err;

	if (!await_closed(p, d, e) || d->filled)
		return !e->kind;
	if (!d->source.wait)
		replace_open_source(p, d, false);
	err = notice_changes(p, d);
	m.store_failed = err;
	if (!report_copy(&m, err, e) || !require_source(p, d, e))
		return false;
	if (move_open(&m, e) && require_source(p, d, e)) {
		err = copy_rest(&m) ?: zero_tail(&m);
		/* After a failed flush, a second one would succeed without the data. */
		if (!err || err == -ECANCELED || err == -E2BIG || err == d->source.broken)
			err = checkpoint(&m) ?: err;
		report_copy(&m, err, e);
	}
	return move_close(&m, e);
}

/* ---- filling --------------------------------------------------------------------------------- */

/* Adds the parts of `all` that are not in `left` to the sorted report. */
static void report_filled(json_t *report, const struct rescue_ranges *all,
			  const struct rescue_ranges *left, const char *source, const char *name)
{
	unsigned k = 0;
	size_t at = 0;

	for (unsigned i = 0; i < all->n; i++)
		for (uint64_t off = all->v[i].off, end = off + all->v[i].len; off < end;) {
			const bool gap = k < left->n && left->v[k].off < end;
			const uint64_t until = gap ? left->v[k].off : end;

			assert(until >= off);
			while (at < json_array_size(report) &&
			       json_get_int(json_array_get(report, at), "offset") < off)
				at++;
			if (until > off)
				json_array_insert_new(report, at,
						      json_pack("{s:I, s:I, s:s, s:s?}", "offset",
								(json_int_t)off, "length",
								(json_int_t)(until - off), "source",
								source, "name", name));
			off = gap ? until + left->v[k++].len : end;
		}
}

static void take_ranges(struct rescue_ranges *list, const struct rescue_ranges *from)
{
	free(list->v);
	*list = *from;
}

/* Reduces *wanted to what no snapshot has. One that cannot be opened any more is passed over. */
static int fill_from_snapshots(struct move *m, struct rescue_ranges *wanted, json_t *report)
{
	const struct replace_disk *d = m->d;
	int err = 0;

	for (size_t i = !d->readable; !err && wanted->n && i < json_array_size(d->snapshots); i++) {
		const json_t *snapshot = json_array_get(d->snapshots, i);
		struct rescue_source s = { await_source, m->p };
		struct rescue_ranges left = { NULL };
		struct origin o;

		replace_snapshot_origin(snapshot, &o);
		if (!rescue_open(&s, origin_place(&o), m->p->r->cfg->user)) {
			err = copy_ranges(m, &s, wanted, &left);
			if (!err)
				report_filled(report, wanted, &left, "snapshot",
					      json_get_text(snapshot, "name"));
			take_ranges(wanted, &left);
		}
		err = err ?: s.broken;
		rescue_close(&s);
	}
	return err;
}

static int fill_with_zeroes(struct move *m, const struct rescue_ranges *wanted)
{
	const struct rescue_copy c = writer_of(m, NULL, NULL);
	int err = 0;

	for (unsigned i = 0; !err && i < wanted->n; i++)
		err = rescue_zero(&c, wanted->v[i].off, wanted->v[i].off + wanted->v[i].len);
	return err ?: (fdatasync(m->to.fd) ? -errno : 0);
}

/* Returns a new request about the copy at this path. */
static json_t *request_for(const struct replace_disk *d, const char *cmd, const char *path)
{
	return json_pack("{s:s, s:s, s:s, s:s}", "cmd", cmd, "lun", d->name, "cloning", d->cloning,
			 "path", path);
}

static bool give_device(struct replacement *p, const struct replace_disk *d, struct txn_error *e)
{
	int err;

	if (d->mount)
		return true;
	recover_find_user(p->r);
	recover_change_owners(p->r);
	if (!txn_error_move(e, &p->r->error))
		return false;
	err = recover_give_device(p->r, d->path);
	return !err ||
	       txn_fail(e, TXN_FILE, "cannot change the owner of %s: %s", d->path, strerror(-err));
}

/* Reduces *wanted to what is damaged in the backup. */
static bool fill_from_backup(const struct move *m, struct rescue_ranges *wanted, json_t *report,
			     struct txn_error *e)
{
	const struct replace_disk *d = m->d;
	const struct txn_options *o = m->p->r->daemon;
	const char *version = json_get_text(d->item, "version");
	json_t *rq = request_for(d, "backup fill", m->path), *job = NULL, *output = NULL;
	struct rescue_ranges lost = { NULL };

	json_put_string(rq, "source", json_get_text(d->item, "source"));
	json_put_string(rq, "name", json_get_text(d->item, "backup"));
	json_put_string(rq, "version", version);
	if (d->data_offset)
		json_put_int(rq, "data_offset", d->data_offset);
	json_object_set_new(rq, "ranges", replace_ranges_json(wanted));
	if (give_device(m->p, d, e) && txn_jobs_await_lun(o, d->name, e) &&
	    txn_job_run(o, json_incref(rq), TXN_UNTIL_DONE, &job, e))
		output = txn_job_output(job, e);
	if (output && !replace_ranges_parse(json_object_get(output, "lost"), d->size, &lost))
		txn_fail(e, TXN_FAILED, "version %s has too many damaged ranges", version);
	if (!e->kind) {
		report_filled(report, wanted, &lost, "backup", version);
		json_put_bool(d->item, "uncertain", member_is_true(output, "uncertain"));
	}
	take_ranges(wanted, &lost);
	json_decref(job);
	json_decref(rq);
	return !e->kind;
}

static bool fill_ranges(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	const struct rescue_ranges none = { NULL };
	struct rescue_ranges wanted = { NULL };
	struct move m = { p, d };
	json_t *report = json_array();

	for (unsigned i = 0; i < d->unreadable.n; i++)
		rescue_ranges_add(&wanted, d->unreadable.v[i].off, d->unreadable.v[i].len);
	if (move_open(&m, e) && d->copied != d->size)
		txn_fail_advice(e, TXN_CONFLICT, advice_for(d), "%s was removed", m.path);
	if (!e->kind)
		report_copy(&m,
			    fill_from_snapshots(&m, &wanted, report)
				    ?: fill_with_zeroes(&m, &wanted),
			    e);
	if (move_close(&m, e) && wanted.n && d->has_backup)
		fill_from_backup(&m, &wanted, report, e);
	if (!e->kind) {
		report_filled(report, &wanted, &none, "zeroes", NULL);
		json_object_set(d->item, "unreadable", report);
	}
	json_decref(report);
	free(wanted.v);
	return !e->kind;
}

static bool ask_for_consent(const struct replacement *p, const struct replace_disk *d,
			    struct txn_error *e)
{
	if (p->dialog->loss_accepted || p->dialog->accepts_loss(p->r->daemon->arg, d->item))
		return true;
	json_put_bool(d->item, "needs_consent", true);
	txn_fail(e, TXN_NEEDS_FORCE,
		 "%" PRIu64 " bytes in %u range%s cannot be read, and the rest is copied",
		 rescue_ranges_bytes(&d->unreadable), d->unreadable.n,
		 d->unreadable.n == 1 ? "" : "s");
	return txn_advise(
		e,
		"repeat this command to read %s again, and accept the loss (--accept-data-loss) to "
		"fill %s with %s",
		d->unreadable.n == 1 ? "it" : "them", d->unreadable.n == 1 ? "it" : "them",
		d->has_backup || json_array_size(d->snapshots) > !d->readable ? "older data"
									      : "zeroes");
}

/* ---- the switch ------------------------------------------------------------------------------ */

/* Returns 0 or -errno. It never replaces a file. */
static int rename_copy(const char *from, const char *to)
{
	struct stat a, b;

	if (lstat(from, &a))
		return errno == ENOENT && !lstat(to, &b) ? 0 : -errno;
	if (!renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE))
		return 0;
	/* NFS lacks that flag. */
	if (errno == EINVAL && !link(from, to))
		return unlink(from) ? -errno : 0;
	if (errno != EEXIST)
		return -errno;
	if (lstat(to, &b) || a.st_dev != b.st_dev || a.st_ino != b.st_ino)
		return -EEXIST;
	return unlink(from) ? -errno : 0;
}

static bool name_copy(const struct replace_disk *d, struct txn_error *e)
{
	char path[PATH_MAX], *dir = path_dir(d->path);
	const uid_t self = file_owner_if_denied(dir);
	int err;

	replace_copy_path(d, path);
	err = rename_copy(path, d->path) ?: state_sync_dir(d->path);
	file_owner_leave(self);
	free(dir);
	return !err || txn_fail_advice(e, TXN_FILE, advice_for(d), "cannot rename %s to %s: %s",
				       path, d->path, strerror(-err));
}

bool replace_prepare_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct move m = { p, d };

	start_over(d);
	if (d->mount && !recover_check_store(p->r, d->item, d->path, e))
		return false;
	move_open(&m, e);
	return move_close(&m, e) && give_device(p, d, e);
}

bool replace_finish_copy(struct replacement *p, const struct replace_disk *d, struct txn_error *e)
{
	if (d->mount)
		return name_copy(d, e);
	protect_device(p->r, d, e); /* another command may have removed the rule meanwhile */
	return !e->kind;
}

bool replace_finish_move(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct recover *r = p->r;
	const bool lossless = d->readable && !d->unreadable.n && !d->flush_failed;
	struct txn t;
	json_t *rq;
	int err;

	assert(d->moves && d->copied == d->size);
	if (!d->filled && d->unreadable.n && !(ask_for_consent(p, d, e) && fill_ranges(p, d, e)))
		return false;
	rescue_close(&d->source);
	d->filled = true;
	err = replace_store(p, d);
	if (err)
		return txn_fail(e, TXN_FILE, "cannot write %s: %s", PATH_IN(r->work, RECOVER_PLAN),
				strerror(-err));
	if (!recover_check_store(r, d->item, d->path, e) || (d->mount && !name_copy(d, e)) ||
	    !give_device(p, d, e))
		return false;
	/* A failed or unconfirmed flush stays with the LUN, unless the plan has told of a loss. */
	rq = request_for(d, "lun moved", d->path);
	json_put_bool(rq, "forget_failures", !d->readable || d->flush_failed);
	if (!lossless)
		json_put_bool(rq, "lost_data", true);
	txn_init(&t, r->daemon);
	json_decref(txn_request(&t, rq, e));
	txn_end(&t);
	return !e->kind &&
	       replace_switch(p, d,
			      d->online && (r->hosts_restarted || (lossless && d->was_online)), e);
}
