/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the file of a clone. It gets its name only when it is complete, and never replaces one. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends/file/file_cow.h"
#include "backends/file/file_delete.h"
#include "backends/incomplete_file.h"
#include "target/runtime/base/path.h"
#include "target/runtime/log/log.h"
#include "target/serve/snapshot/restore.h"
#include "target/state/state_file.h"

static int exists(struct error *e, const char *path)
{
	return error_set(e, -EEXIST, ERROR_EXISTS, "choose another name, or remove the file",
			 "%s exists already", path);
}

/* Beside the origin's file, where it can share blocks; or in data_dir. */
static int choose_path(const struct snapshot_job *j, char path[SNAPSHOT_PATH_MAX], struct error *e)
{
	const struct snapshot_set *s = j->rq.sets[0];
	const char *name = j->rq.clone, *home = s->data_dir;
	char origin[PATH_MAX], dir[PATH_MAX];
	struct stat st = { 0 };

	if (s->l->path && stat(s->l->path, &st) && errno != ENOENT)
		return error_set_io(e, -errno, "find", s->l->path);
	if (S_ISREG(st.st_mode)) {
		snprintf(origin, sizeof(origin), "%s", s->l->path);
		home = dirname(origin);
	}
	if (!realpath(home, dir))
		return error_set_io(e, -errno, "find", home);
	if (snprintf(path, SNAPSHOT_PATH_MAX, "%s/%s.img", dir, name) >= SNAPSHOT_PATH_MAX)
		return error_set_io(e, -ENAMETOOLONG, "create a file in", dir);
	return lstat(path, &st) ? 0 : exists(e, path);
}

/* source: gets a path for linkat(2). Without a name, a crash leaves nothing behind. */
static int open_temporary(const char *dir, const char *path, char source[PATH_MAX], bool *named)
{
	const int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	*named = fd < 0 && errno == EOPNOTSUPP;
	if (*named) {
		snprintf(source, PATH_MAX, "%s.part-XXXXXX", path);
		return mkostemp(source, O_CLOEXEC);
	}
	if (fd >= 0)
		snprintf(source, PATH_MAX, "/proc/self/fd/%d", fd);
	return fd;
}

static int defer_data(const struct snapshot_reader *r, const struct restore *t, struct error *e)
{
	const int err = incomplete_file_create(t->to.fd, t->to.size, r->deferred)
				?: fdatasync(t->to.fd) ? -errno
						       : 0;

	return err ? error_set_io(e, err, "write", t->name) : 0;
}

static int fill(struct snapshot_reader *r, struct restore *t, const char *source, struct error *e)
{
	int err;

	file_cow(t->to.fd); /* as for the file of any LUN */
	file_hint_extent_size(t->to.fd);
	file_set_created(t->to.fd);
	if (ftruncate(t->to.fd, (off_t)t->to.size))
		return error_set_io(e, -errno, "create", t->name);
	err = snapshot_restore_may_go_on(t, e);
	if (err || t->job->rq.dry_run)
		return err;
	err = r->deferred ? defer_data(r, t, e) : snapshot_restore(r, t, e);
	if (err)
		return err;
	if (linkat(AT_FDCWD, source, AT_FDCWD, t->name, AT_SYMLINK_FOLLOW))
		return errno == EEXIST ? exists(e, t->name)
				       : error_set_io(e, -errno, "create", t->name);
	err = fsync(t->to.fd) ? -errno : state_sync_dir(t->name);
	if (err) {
		unlink(t->name);
		return error_set_io(e, err, "write", t->name);
	}
	if (!t->job->rq.task)
		log_info("event=snapshot_cloned lun=%s snapshot=%s path=%s method=%s",
			 t->job->rq.sets[0]->l->name, r->info.name, LOG_Q(t->name),
			 t->reflink ? "reflink" : "copy");
	return 0;
}

int snapshot_restore_new(struct snapshot_job *j, struct snapshot_reader *r, const char *path,
			 uint64_t size, struct error *e)
{
	struct restore t = { .job = j, .name = path, .fresh = true };
	char source[PATH_MAX], *dir = path_dir(path);
	bool named;
	int err;

	t.to.size = t.total = size > r->info.size ? size : r->info.size;
	t.to.fd = open_temporary(dir, path, source, &named);
	if (t.to.fd < 0) {
		err = error_set_io(e, -errno, "create a file in", dir);
	} else {
		err = fill(r, &t, source, e);
		if (named)
			unlink(source);
		close(t.to.fd);
	}
	free(dir);
	return err;
}

int snapshot_local_clone(struct snapshot_job *j, struct error *e)
{
	char path[SNAPSHOT_PATH_MAX];
	struct snapshot_reader *r;
	int err = choose_path(j, path, e);

	err = err ?: snapshot_open(j->rq.sets[0], j->rq.name, NULL, &r, e);
	if (err)
		return err;
	err = snapshot_restore_new(j, r, path, 0, e);
	r->ops->close(r);
	if (!err)
		snapshot_job_result(j, path);
	return err;
}
