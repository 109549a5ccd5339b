/* SPDX-License-Identifier: Apache-2.0 */
/* The local provider's steps of creating a snapshot: by a capture, or by the `create` command. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backends/file/file_cow.h"
#include "backends/file/file_cowblocks.h"
#include "target/runtime/base/command.h"
#include "target/runtime/base/completion.h"
#include "target/runtime/base/size_text.h"
#include "target/serve/lu/lu.h"
#include "target/serve/snapshot/local.h"
#include "target/state/state_file.h"

enum { SLICE_MS = 50 };

/* A snapshot that is being created. */
struct draft {
	struct entry n;
	int fd; /* of its data, until a capture has it */
	struct capture *capture;
	struct temporary *temporary; /* has the capture of a temporary one */
	struct change_map *next;     /* the LU's live map from the instant on */
	struct change_map *map;	     /* its own */
	struct change_map *earlier;  /* from the request's base to `newest`; NULL: not known */
	struct record newest;	     /* of the snapshot before it */
	struct flush *flush;
	bool pending;	/* it has files */
	bool chained;	/* chain_settle() is due */
	bool made;	/* the `create` command may have made something */
	bool committed; /* it is in the catalog */
};

static int closed(const struct snapshot_member *m, struct error *e)
{
	return error_set(e, -ECANCELED, ERROR_FAILED, NULL, "LUN %s was closed", m->config->name);
}

/* ---- flushes, before the `create` command ---------------------------------------------------- */

/* It may outlast the wait for it. The set stays entered until it has ended. */
struct flush {
	atomic_uint refs;
	struct snapshot_set *set;
	struct msg start;
	struct io_req io;
	struct completion ended;
};

static void flush_put(struct flush *f)
{
	if (f && !--f->refs)
		free(f);
}

static void flushed(struct io_req *io)
{
	struct flush *f = caa_container_of(io, struct flush, io);

	snapshot_set_leave(f->set);
	completion_signal(&f->ended);
	flush_put(f);
}

static void flush_here(struct msg *m)
{
	struct flush *f = caa_container_of(m, struct flush, start);

	backend_submit(f->set->lu->be, &f->io);
}

static int flush_start(struct snapshot_member *m, struct error *e)
{
	struct draft *d = m->priv;
	struct flush *f = calloc(1, sizeof(*f));

	if (!f)
		return snapshot_no_memory(e);
	if (!snapshot_set_enter(m->set)) {
		free(f);
		return closed(m, e);
	}
	f->refs = 2;
	f->set = m->set;
	f->start.fn = flush_here;
	f->io.op = IO_FLUSH;
	f->io.done = flushed;
	completion_init(&f->ended);
	flush_put(d->flush);
	d->flush = f;
	reactor_send(m->set->lu->home, &f->start);
	return 0;
}

static int flush_wait(struct snapshot_member *m, uint64_t until_ms, struct error *e)
{
	struct flush *f = ((struct draft *)m->priv)->flush;

	while (!completion_wait(&f->ended, SLICE_MS)) {
		if (m->job->cancel)
			return closed(m, e);
		if (reactor_now_ms() >= until_ms)
			return error_set(e, -ETIMEDOUT, ERROR_FAILED, NULL,
					 "the flush of LUN %s did not end in time",
					 m->config->name);
	}
	return f->io.result ? error_set_io(e, f->io.result, "flush LUN", m->config->name) : 0;
}

/* ---- space ----------------------------------------------------------------------------------- */

int local_space(const char *dir, uint64_t *avail, uint64_t *total)
{
	struct statvfs fs;

	if (file_statvfs(dir, &fs))
		return -errno;
	*avail = (uint64_t)fs.f_bavail * fs.f_frsize;
	*total = (uint64_t)fs.f_blocks * fs.f_frsize;
	return 0;
}

/* How much a full copy takes. 0: that is not known, so only the capture's floor limits it. */
static uint64_t copy_size(const struct config_lun *l, uint64_t size, uint64_t room)
{
	uint64_t bytes = 0;
	struct store store;
	struct stat st;

	if (!l->path || l->handler || stat(l->path, &st))
		return 0;
	if (!S_ISREG(st.st_mode))
		return size;
	if ((uint64_t)st.st_blocks * 512 <= room)
		return (uint64_t)st.st_blocks * 512;
	/* Preallocated blocks that were never written are not copied. */
	if (store_open(&store, config_place(l), O_RDONLY, STORE_UNCHECKED))
		return size;
	for (uint64_t off = 0, len; off < size; off += len) {
		bool zero;

		len = local_extent(&store, off, size, &zero);
		bytes += zero ? 0 : len;
	}
	close(store.fd);
	return bytes;
}

/* Sets *floor to the free space below which a capture gives up. */
static int check_space(struct snapshot_member *m, uint64_t *floor, struct error *e)
{
	static const char hint[] = "delete snapshots, or change snapshots.reserve or snapshots.dir";
	struct snapshot_need *need = m->job->needs;
	char dir[CATALOG_DIR_MAX], a[16], b[16], c[16];
	uint64_t avail = 0, total = 0, reserve, bytes = 0;
	struct stat st;
	int err;

	*floor = 0;
	catalog_existing_dir(catalog_of(m->set), dir);
	err = stat(dir, &st) ? -errno : local_space(dir, &avail, &total);
	if (err && err != -ENOSYS && err != -ENOENT)
		return error_set_io(e, err, "read the free space of", dir);
	if (err || !total)
		return 0;
	reserve = snapshot_reserve(m->config, total);
	/* Between the two, the schedule can still make room by deleting. */
	*floor = reserve / 2;
	/* A backup must not stop just when space is short, and it takes little. */
	if (m->info.method == SNAPSHOT_TEMPORARY && m->job->rq.scheduled)
		reserve = *floor = reserve / 10;
	if (avail < reserve)
		return error_set(e, -ENOSPC, ERROR_REFUSED, hint,
				 "%s has %s free, which is below the reserve of %s", dir,
				 size_text(avail, a, sizeof(a)), size_text(reserve, b, sizeof(b)));
	if (m->info.method != SNAPSHOT_COPY)
		return 0;
	for (unsigned i = 0; i < m->index; i++)
		bytes += need[i].device == st.st_dev ? need[i].bytes : 0;
	need[m->index].device = st.st_dev;
	need[m->index].bytes = copy_size(m->config, m->info.size, avail - reserve - bytes);
	bytes += need[m->index].bytes;
	if (bytes <= avail - reserve)
		return 0;
	return error_set(e, -ENOSPC, ERROR_REFUSED,
			 "a temporary snapshot needs space only for data that is overwritten",
			 "a full copy takes %s, but %s has %s free and a reserve of %s",
			 size_text(bytes, c, sizeof(c)), dir, size_text(avail, a, sizeof(a)),
			 size_text(reserve, b, sizeof(b)));
}

/* ---- prepare --------------------------------------------------------------------------------- */

/* With the catalog's lock. */
static void find_earlier_changes(const struct catalog *c, uint64_t base, struct draft *d)
{
	for (unsigned i = 0; base && i < c->n && !d->earlier; i++) {
		if (c->entries[i].r.id != base)
			continue;
		d->newest = c->entries[c->n - 1].r;
		if (i == c->n - 1)
			d->earlier = change_map_new(d->newest.size);
		else
			catalog_changes(c, &c->entries[i], &c->entries[c->n - 1], &d->earlier);
	}
}

/* Makes the draft and its files. In a dry run the data file has no name, or does not exist. */
static int begin(struct snapshot_member *m, struct error *e)
{
	const bool dry_run = m->job->rq.dry_run;
	struct catalog *c = catalog_of(m->set);
	struct draft *d = calloc(1, sizeof(*d));
	char path[SNAPSHOT_PATH_MAX];
	int err;

	if (!d)
		return snapshot_no_memory(e);
	m->priv = d;
	d->fd = -1;
	d->n.r = (struct record){ .id = m->info.id,
				  .group = m->job->group,
				  .member = m->index,
				  .method = m->info.method };
	memcpy(d->n.name, m->info.name, sizeof(d->n.name));
	memcpy(d->n.r.uuid, m->set->uuid, sizeof(d->n.r.uuid));
	err = catalog_lock(m->set, e);
	if (err)
		return err;
	/* Older snapshots that are copied into this directory later must sort first. */
	d->n.r.seq = c->n ? c->entries[c->n - 1].r.seq + 1 : snapshot_new_id();
	find_earlier_changes(c, m->job->rq.bases[m->index], d);
	err = catalog_begin(m->set, &d->n, dry_run, e);
	catalog_unlock(m->set);
	d->pending = !err && !dry_run;
	if (err || m->info.method == SNAPSHOT_COMMAND)
		return err;
	if (dry_run) {
		catalog_existing_dir(c, path);
		d->fd = open(path, O_RDWR | O_TMPFILE | O_CLOEXEC, 0400);
		return 0;
	}
	catalog_path(c, d->n.name, ".part", path);
	d->fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
	if (d->fd < 0)
		return error_set_io(e, -errno, "create", path);
	/* It is of no use to anybody else, and must not outlast the daemon. */
	if (m->info.method == SNAPSHOT_TEMPORARY)
		unlink(path);
	return 0;
}

static int end_old_temporary(struct snapshot_member *m, struct error *e)
{
	struct temporary *t = chain_temporary(m->set);
	struct capture_status status;
	int err = 0;

	if (!t)
		return 0;
	capture_status(t->capture, &status);
	if (status.state != CAPTURE_BROKEN || t->refs > 2)
		err = error_set(e, -EBUSY, ERROR_REFUSED, "delete that one first",
				"LUN %s has a temporary snapshot already", m->config->name);
	else if (!m->job->rq.dry_run)
		chain_end_temporary(m->set, t->id);
	temporary_put(t);
	return err;
}

/* The set is entered. */
static int attach(struct snapshot_member *m, struct capture_options *o, struct error *e)
{
	struct draft *d = m->priv;

	d->next = change_map_new_shared(m->info.size);
	d->chained = d->next && !chain_prepare(m->set);
	if (!d->chained)
		return snapshot_no_memory(e);
	if (m->info.method == SNAPSHOT_COMMAND)
		return 0;
	o->fd = d->fd;
	d->fd = -1;
	d->capture = capture_new(chain_of(m->set)->tracker, o);
	if (d->capture && o->temporary)
		d->temporary = calloc(1, sizeof(*d->temporary));
	return !d->capture || (o->temporary && !d->temporary) ? snapshot_no_memory(e) : 0;
}

int local_prepare(struct snapshot_member *m, struct error *e)
{
	struct capture_options o = { .temporary = m->job->rq.temporary };
	const struct config_snapshots *conf = &m->config->snapshots;
	struct snapshot_set *s = m->set;
	const struct draft *d;
	int err = o.temporary ? end_old_temporary(m, e) : 0;

	if (err && m->job->rq.scheduled) {
		o.temporary = false;
		err = 0;
	}
	m->info.method = o.temporary	? SNAPSHOT_TEMPORARY
			 : conf->create ? SNAPSHOT_COMMAND
					: SNAPSHOT_COPY;
	err = err ? err : begin(m, e);
	if (err)
		return err;
	d = m->priv;
	if (!snapshot_set_enter(s))
		return closed(m, e);
	m->info.size = __atomic_load_n(&backend_caps(s->lu->be)->size, __ATOMIC_RELAXED);
	if (d->fd >= 0 && (o.temporary || m->job->rq.dry_run))
		o.reflink = capture_prepare_unshared(s->lu->be, d->fd);
	else if (d->fd >= 0)
		o.reflink = capture_prepare(s->lu->be, d->fd);
	/* The command would take another disk, to which the changed blocks do not apply. */
	if (m->info.method == SNAPSHOT_COMMAND && !chain_store_is_at_path(s))
		err = error_set(e, -ESTALE, ERROR_REFUSED, "'holdfast status' says what to do",
				"%s is no longer the disk that LUN %s serves", s->l->path,
				s->l->name);
	snapshot_set_leave(s);
	if (err)
		return err;
	s->lacks_reflinks = !o.reflink;
	if (o.reflink && !o.temporary)
		m->info.method = SNAPSHOT_REFLINK;
	if (m->info.method != SNAPSHOT_COMMAND)
		err = check_space(m, &o.min_free, e);
	if (err || m->job->rq.dry_run)
		return err;
	/* XFS allocates ahead of a write that extends a file, and later writes may leave a hole. */
	if (o.temporary || m->info.method == SNAPSHOT_COPY)
		(void)!ftruncate(d->fd, (off_t)m->info.size);
	if (!snapshot_set_enter(s))
		return closed(m, e);
	err = attach(m, &o, e);
	snapshot_set_leave(s);
	if (err || m->info.method != SNAPSHOT_COMMAND)
		return err;
	/* That leaves little for the flush in the pause. */
	err = flush_start(m, e);
	return err ? err : flush_wait(m, reactor_now_ms() + conf->timeout * 1000ULL, e);
}

/* ---- the instant ----------------------------------------------------------------------------- */

int local_instant(struct snapshot_member *m, struct error *e)
{
	struct draft *d = m->priv;

	d->map = chain_switch(m->set, d->next, &d->n.r);
	d->next = NULL;
	if (!d->capture)
		return flush_start(m, e);
	capture_start(d->capture);
	return 0;
}

static int run_create(struct snapshot_member *m, unsigned timeout_ms, struct error *e)
{
	struct draft *d = m->priv;
	struct shell_command command = { .key = "create",
					 .text = m->config->snapshots.create,
					 .lun = m->config->name,
					 .snapshot = m->info.name,
					 .path = m->config->path,
					 .timeout_ms = timeout_ms,
					 .cancel = &m->job->cancel };
	const int err = shell_command_run(&command, e);

	/* One that has failed by itself may have found another volume of this name. */
	d->made = !err || err == -ETIMEDOUT || err == -ECANCELED;
	d->n.r.data_offset = m->config->data_offset;
	if (err)
		e->code = ERROR_FAILED;
	else if (command.output[0] == '/')
		memcpy(d->n.r.text, command.output, sizeof(d->n.r.text));
	return err;
}

int local_instant_wait(struct snapshot_member *m, struct error *e)
{
	const uint64_t until_ms = m->job->pause_since + m->config->snapshots.max_pause * 1000ULL;
	uint64_t now_ms;
	int err;

	if (m->info.method != SNAPSHOT_COMMAND)
		return 0;
	err = flush_wait(m, until_ms, e);
	if (err)
		return err;
	now_ms = reactor_now_ms();
	if (now_ms >= until_ms)
		return error_set(e, -ETIMEDOUT, ERROR_FAILED, NULL,
				 "snapshots.max_pause had passed before the command for LUN %s",
				 m->config->name);
	m->info.size = __atomic_load_n(&backend_caps(m->set->lu->be)->size, __ATOMIC_RELAXED);
	return run_create(m, (unsigned)(until_ms - now_ms), e);
}

void local_resumed(struct snapshot_member *m)
{
	struct draft *d = m->priv;

	if (!d->temporary || !d->earlier || !d->map || d->n.r.chain != d->newest.chain ||
	    d->n.r.from > d->newest.seq)
		return;
	change_map_merge(d->earlier, d->map);
	capture_restrict(d->capture, d->earlier);
	d->earlier = NULL;
}

/* ---- copy and commit ------------------------------------------------------------------------- */

/* Takes over the capture's size and progress. Returns its error if it has broken. */
static int check_capture(struct snapshot_member *m, struct error *e)
{
	const struct draft *d = m->priv;
	struct capture_status status;

	capture_status(d->capture, &status);
	m->info.size = status.size;
	if (!d->temporary) {
		m->done = status.done;
		m->total = status.size;
	}
	if (status.state != CAPTURE_BROKEN)
		return 0;
	return error_set(e, status.error, ERROR_FAILED, NULL,
			 "the snapshot of LUN %s broke: %s (%s)", m->config->name, status.reason,
			 strerror(-status.error));
}

int local_work(struct snapshot_member *m, struct error *e)
{
	const struct draft *d = m->priv;
	bool ended;
	int err;

	if (!d->capture)
		return 0;
	ended = d->temporary || capture_wait(d->capture, SLICE_MS);
	err = check_capture(m, e);
	return err || ended ? err : -EINPROGRESS;
}

int local_sync(struct snapshot_member *m, struct error *e)
{
	struct draft *d = m->priv;
	char path[SNAPSHOT_PATH_MAX];
	struct stat st;
	int err;

	if (d->capture && !d->temporary && capture_sync(d->capture))
		return check_capture(m, e);
	/* Whole seconds, because tar and some file systems keep no more. */
	catalog_path(catalog_of(m->set), d->n.name, ".part", path);
	if (!stat(path, &st))
		snprintf(d->n.r.text, sizeof(d->n.r.text), "%lld", (long long)st.st_mtime);
	else if (errno != ENOENT)
		return error_set_io(e, -errno, "read", path);
	d->n.r.method = m->info.method;
	d->n.r.time = m->info.time;
	d->n.r.size = m->info.size;
	catalog_path(catalog_of(m->set), d->n.name, ".pending", path);
	err = record_write(path, &d->n.r, d->map);
	err = err ? err : state_sync_dir(path);
	return err ? error_set_io(e, err, "write", path) : 0;
}

int local_commit(struct snapshot_member *m, struct error *e)
{
	struct draft *d = m->priv;
	int err;

	if (d->temporary) {
		*d->temporary =
			(struct temporary){ .refs = 1, .id = m->info.id, .capture = d->capture };
		chain_set_temporary(m->set, d->temporary);
		d->temporary = NULL;
		d->capture = NULL;
	}
	err = catalog_lock(m->set, e);
	if (err)
		return err;
	err = catalog_commit(catalog_of(m->set), &d->n, e);
	d->committed = !err;
	catalog_unlock(m->set);
	return err;
}

static void discard(struct snapshot_member *m)
{
	const struct draft *d = m->priv;
	struct catalog *c = catalog_of(m->set);
	struct error e;

	chain_end_temporary(m->set, m->info.id);
	if (d->committed && !catalog_lock(m->set, &e)) {
		struct entry *n = catalog_find(c, d->n.name);

		if (n)
			n->name[0] = '\0';
		catalog_unlock(m->set);
	}
	if (d->made)
		snapshot_command_undo(m->config, d->n.name);
	if (d->pending)
		catalog_discard(c, d->n.name);
}

void local_finish(struct snapshot_member *m, bool keep)
{
	struct draft *d = m->priv;

	if (!d)
		return;
	if (d->chained)
		chain_settle(m->set, keep ? &d->n.r : NULL);
	capture_free(d->capture);
	if (d->fd >= 0)
		close(d->fd);
	if (!keep)
		discard(m);
	if (!m->job->rq.dry_run)
		local_tidy(m->set);
	flush_put(d->flush);
	change_map_free(d->next);
	change_map_free(d->map);
	change_map_free(d->earlier);
	free(d->temporary);
	free(d);
}

/* ---- an offline LUN -------------------------------------------------------------------------- */

static int fill_offline(struct snapshot_member *m, snapshot_fill_fn *fill, void *arg,
			struct error *e)
{
	const struct draft *d = m->priv;
	const char *dir = catalog_of(m->set)->dir;
	bool reflink = false;
	int err;

	if (d->fd < 0) /* SNAPSHOT_COMMAND */
		return run_create(m, m->config->snapshots.timeout * 1000, e);
	if (ftruncate(d->fd, (off_t)m->info.size))
		return error_set_io(e, -errno, "write to", dir);
	err = fill(arg, d->fd, &reflink, e);
	if (!err && fsync(d->fd))
		return error_set_io(e, -errno, "write to", dir);
	m->info.method = reflink ? SNAPSHOT_REFLINK : SNAPSHOT_COPY;
	return err;
}

/* As capture_prepare(), but without a backend. */
static bool can_reflink(const struct snapshot_member *m, int fd)
{
	const int from = m->config->path ? open(m->config->path, O_RDONLY | O_CLOEXEC) : -1;
	bool can;

	if (from < 0)
		return false;
	can = !file_reflink(from, 0, fd, 0,
			    m->info.size < CHANGE_BLOCK ? m->info.size : CHANGE_BLOCK);
	close(from);
	return can && !ftruncate(fd, 0);
}

static int take_offline(struct snapshot_member *m, snapshot_fill_fn *fill, void *arg,
			struct error *e)
{
	int err = begin(m, e);
	struct draft *d = m->priv;
	uint64_t floor;

	if (err)
		return err;
	if (d->fd >= 0 && can_reflink(m, d->fd))
		m->info.method = SNAPSHOT_REFLINK;
	if (m->info.method != SNAPSHOT_COMMAND)
		err = check_space(m, &floor, e);
	if (err || m->job->rq.dry_run)
		return err;
	/* No increment leads to it, and the rollback ends its chain. */
	d->n.r.chain = snapshot_random();
	d->n.r.from = d->n.r.seq;
	d->n.r.began = BREAK_ROLLBACK;
	err = fill_offline(m, fill, arg, e);
	err = err ? err : local_sync(m, e);
	return err ? err : local_commit(m, e);
}

int snapshot_take_offline(struct snapshot_job *j, const char *name, uint64_t size,
			  snapshot_fill_fn *fill, void *arg, struct error *e)
{
	struct snapshot_member m = { .job = j, .set = j->rq.sets[0] };
	int err = snapshot_name_check(name, e);

	err = err ? err : snapshot_check_new(m.set, name, e);
	if (err)
		return err;
	m.config = snapshot_set_config(m.set);
	m.info.id = snapshot_new_id();
	m.info.time = snapshot_now();
	m.info.size = size;
	m.info.method = m.config->snapshots.create ? SNAPSHOT_COMMAND : SNAPSHOT_COPY;
	snprintf(m.info.name, sizeof(m.info.name), "%s", name);
	err = take_offline(&m, fill, arg, e);
	local_finish(&m, !err && !j->rq.dry_run);
	if (!err && !j->rq.dry_run)
		snapshot_created(&m, 0);
	snapshot_config_free(m.config);
	return err;
}
