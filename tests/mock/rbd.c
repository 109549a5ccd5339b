/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mock librbd. An image is the file image.NAME. The owner of its lock counts as a watcher until
 * the lock is broken, and all of an image counts as allocated.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/mock/image.h"

static _Thread_local bool in_update;

/* ---- images ---------------------------------------------------------------------------------- */

int mock_rbd_create(rados_ioctx_t pool, const char *name, uint64_t size, int *order)
{
	char file[MOCK_NAME], path[MOCK_PATH];
	const int lock = store_lock(pool);
	int fd;

	snprintf(file, sizeof(file), "image.%s", name);
	fd = open(store_path(path, pool, file, NULL), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd >= 0 && (ftruncate(fd, (off_t)size) || close(fd)))
		abort();
	close(lock);
	return fd < 0 ? -EEXIST : 0;
}

int mock_rbd_open(rados_ioctx_t pool, const char *name, rbd_image_t *image, const char *snapshot)
{
	struct mock_image *m;
	char path[MOCK_PATH];
	int lock;

	if (store_injects("rbd_open", name))
		return -ETIMEDOUT;
	m = mock_new(sizeof(*m));
	while (store_fault(pool, "open"))
		usleep(2000);
	lock = store_lock(pool);
	store_log(pool, "open", name);
	m->client = pool;
	m->fences = m->client->fences;
	snprintf(m->name, sizeof(m->name), "image.%s", name);
	m->fd = open(store_path(path, pool, m->name, NULL), O_RDWR | O_CLOEXEC);
	store_get(pool, m->name, "snapshots", m->snapshots);
	close(lock);
	if (m->fd < 0) {
		free(m);
		return -ENOENT;
	}
	*image = m;
	return 0;
}

int mock_rbd_open_read_only(rados_ioctx_t pool, const char *name, rbd_image_t *image,
			    const char *snapshot)
{
	char fault[MOCK_NAME];
	int r;

	snprintf(fault, sizeof(fault), "late.%s", name);
	r = store_fault(pool, fault) ? -ETIMEDOUT : mock_rbd_open(pool, name, image, snapshot);
	if (!r)
		((struct mock_image *)*image)->readonly = true;
	return r;
}

/* The id is the file's inode. */
int mock_rbd_open_by_id(rados_ioctx_t pool, const char *id, rbd_image_t *image,
			const char *snapshot)
{
	char pattern[MOCK_PATH];
	int r = -ENOENT;
	struct stat st;
	glob_t g;

	if (glob(store_path(pattern, pool, "image.*", NULL), 0, NULL, &g))
		return r;
	for (size_t i = 0; i < g.gl_pathc && r; i++)
		if (!stat(g.gl_pathv[i], &st) && st.st_ino == strtoull(id, NULL, 16))
			r = mock_rbd_open(pool, g.gl_pathv[i] + strlen(pattern) - 1, image, NULL);
	globfree(&g);
	return r;
}

int mock_rbd_open_by_id_read_only(rados_ioctx_t pool, const char *id, rbd_image_t *image,
				  const char *snapshot)
{
	const int r = mock_rbd_open_by_id(pool, id, image, snapshot);

	if (!r)
		((struct mock_image *)*image)->readonly = true;
	return r;
}

int64_t mock_rbd_get_data_pool_id(rbd_image_t image)
{
	const struct mock_image *m = image;
	char value[MOCK_VALUE];

	return store_get(m->client, m->name, "data_pool", value) < 0 ? 1 : 2;
}

/* The client in the attribute `command` acts like `rbd flatten`: it takes a released lock. */
static void command_locks(const struct mock_image *m)
{
	const int lock = store_lock(m->client);
	char command[MOCK_VALUE];

	if (store_get(m->client, m->name, "command", command) > 0)
		store_set(m->client, m->name, "lock", command);
	close(lock);
}

/* It also watches the image, and releases the lock when it is asked. */
static bool is_command(const struct mock_image *m, const char *address)
{
	char command[MOCK_VALUE];

	return store_get(m->client, m->name, "command", command) > 0 && !strcmp(command, address);
}

/* Ends the command if its attribute `fate` has this value. With the lock. */
static bool command_ends(const struct mock_image *m, const char *fate)
{
	char value[MOCK_VALUE];

	if (store_get(m->client, m->name, "fate", value) < 0 || strcmp(value, fate) != 0)
		return false;
	store_set(m->client, m->name, "fate", NULL);
	store_set(m->client, m->name, "command", NULL);
	store_set(m->client, m->name, "lock", NULL);
	return true;
}

/* With the lock. */
static void command_asked(const struct mock_image *m, const char *address)
{
	char list[MOCK_VALUE], longer[2 * MOCK_VALUE];

	if (command_ends(m, "closes") || !command_ends(m, "dies") || !m->fences)
		return;
	store_get(m->client, "blocklist", NULL, list);
	snprintf(longer, sizeof(longer), "%s%s\n", list, address);
	store_set(m->client, "blocklist", NULL, longer);
}

int mock_rbd_close(rbd_image_t image)
{
	struct mock_image *m = image;

	while (m->pending || (!m->readonly && !m->client->full_try && store_is_full(m->client)))
		usleep(1000);
	/* A read-only handle must leave the lock to the client's other one. */
	if (!m->readonly && !mock_rbd_lock_break(m, RBD_LOCK_MODE_EXCLUSIVE, m->client->address))
		command_locks(m);
	close(m->fd);
	free(m);
	return 0;
}

static struct stat stat_of(const struct mock_image *m)
{
	struct stat st;

	if (fstat(m->fd, &st))
		abort();
	return st;
}

int mock_rbd_get_id(rbd_image_t image, char *id, size_t size)
{
	snprintf(id, size, "%" PRIx64, (uint64_t)stat_of(image).st_ino);
	return 0;
}

int mock_rbd_get_size(rbd_image_t image, uint64_t *size)
{
	if (in_update) /* librbd would deadlock */
		abort();
	*size = (uint64_t)stat_of(image).st_size;
	return stat_of(image).st_nlink ? 0 : -ENOENT;
}

int mock_rbd_get_features(rbd_image_t image, uint64_t *features)
{
	const struct mock_image *m = image;
	char lacks[MOCK_VALUE], migrating[MOCK_VALUE];

	store_get(m->client, m->name, "lacks", lacks);
	store_get(m->client, m->name, "migrating", migrating);
	*features = (strstr(lacks, "exclusive-lock") ? 0 : RBD_FEATURE_EXCLUSIVE_LOCK) |
		    (*migrating ? RBD_FEATURE_MIGRATING : 0) |
		    (strstr(lacks, "layering") ? 0 : RBD_FEATURE_LAYERING);
	return 0;
}

int mock_rbd_get_flags(rbd_image_t image, uint64_t *flags)
{
	*flags = 0;
	return 0;
}

static uint64_t number_get(const struct mock_image *m, const char *key, uint64_t otherwise)
{
	char value[MOCK_VALUE];

	return store_get(m->client, m->name, key, value) < 0 ? otherwise
							     : strtoull(value, NULL, 10);
}

int mock_rbd_get_overlap(rbd_image_t image, uint64_t *overlap)
{
	*overlap = number_get(image, "overlap", 0);
	return 0;
}

int mock_rbd_get_stripe_unit(rbd_image_t image, uint64_t *unit)
{
	*unit = number_get(image, "stripe_unit", 4 << 20);
	return 0;
}

int mock_rbd_resize(rbd_image_t image, uint64_t size)
{
	return ftruncate(((struct mock_image *)image)->fd, (off_t)size) ? -errno : 0;
}

int mock_rbd_config_image_list(rbd_image_t image, rbd_config_option_t *list, int *n)
{
	const struct mock_image *m = image;
	char value[MOCK_VALUE];

	*n = store_get(m->client, m->name, "rbd_cache", value) >= 0;
	if (*n)
		list[0] = (rbd_config_option_t){ strdup("rbd_cache"), strdup(value),
						 RBD_CONFIG_SOURCE_IMAGE };
	return 0;
}

void mock_rbd_config_image_list_cleanup(rbd_config_option_t *list, int n)
{
	if (!n)
		return;
	free(list[0].name);
	free(list[0].value);
}

/* Announces another size and a removal. Like librbd it does not announce a rename. */
static void *watcher_main(void *arg)
{
	struct mock_image *m = arg;

	in_update = true;
	while (!m->unwatch) {
		const struct stat now = stat_of(m);

		if (now.st_size != m->seen.st_size || now.st_nlink != m->seen.st_nlink)
			m->updated(m->updated_arg);
		m->seen = now;
		usleep(20000);
	}
	return NULL;
}

int mock_rbd_update_watch(rbd_image_t image, uint64_t *handle, rbd_update_callback_t updated,
			  void *arg)
{
	struct mock_image *m = image;

	if (m->readonly) /* it has no watch */
		return 0;
	m->updated = updated;
	m->updated_arg = arg;
	m->seen = stat_of(m);
	return -pthread_create(&m->watcher, NULL, watcher_main, m);
}

int mock_rbd_update_unwatch(rbd_image_t image, uint64_t handle)
{
	struct mock_image *m = image;

	m->unwatch = true;
	if (m->updated)
		pthread_join(m->watcher, NULL);
	return 0;
}

int mock_rbd_metadata_get(rbd_image_t image, const char *key, char *text, size_t *size)
{
	const struct mock_image *m = image;
	char value[MOCK_VALUE];
	const int n = store_get(m->client, m->name, key, value);

	if (n < 0 || (size_t)n >= *size)
		return n < 0 ? n : -ERANGE;
	*size = (size_t)n + 1;
	memcpy(text, value, *size);
	return 0;
}

int mock_rbd_metadata_set(rbd_image_t image, const char *key, const char *text)
{
	const struct mock_image *m = image;
	const int lock = store_lock(m->client);
	const bool denied = store_fault(m->client, "metadata_denied");
	const int err = store_blocks(m->client) ? -ESHUTDOWN : denied ? -EPERM : 0;

	if (!err)
		store_set(m->client, m->name, key, text);
	close(lock);
	return err;
}

int mock_rbd_diff_iterate2(rbd_image_t image, const char *snapshot, uint64_t off, uint64_t len,
			   uint8_t parent, uint8_t whole,
			   int (*found)(uint64_t, size_t, int, void *), void *arg)
{
	return found(off, len, 1, arg);
}

/* ---- the exclusive lock ---------------------------------------------------------------------- */

int mock_rbd_is_exclusive_lock_owner(rbd_image_t image, int *is)
{
	const struct mock_image *m = image;
	char owner[MOCK_VALUE];

	store_get(m->client, m->name, "lock", owner);
	*is = !strcmp(owner, m->client->address);
	return 0;
}

int mock_rbd_lock_acquire(rbd_image_t image, rbd_lock_mode_t mode)
{
	const struct mock_image *m = image;
	char owner[MOCK_VALUE];
	int lock, err = 0;

	if (store_injects("rbd_lock_acquire", m->name))
		return -ETIMEDOUT;
	lock = store_lock(m->client);
	if (store_get(m->client, m->name, "lock", owner) >= 0 && is_command(m, owner))
		command_asked(m, owner);
	if (store_blocks(m->client) || store_fault(m->client, "blocked"))
		err = -ESHUTDOWN;
	else if (store_get(m->client, m->name, "mirror", owner) >= 0 ||
		 (store_get(m->client, m->name, "lock", owner) >= 0 && !is_command(m, owner)))
		err = -EROFS;
	else
		store_set(m->client, m->name, "lock", m->client->address);
	close(lock);
	return err;
}

int mock_rbd_lock_break(rbd_image_t image, rbd_lock_mode_t mode, const char *address)
{
	const struct mock_image *m = image;
	const int lock = store_lock(m->client);
	char owner[MOCK_VALUE];
	int err = store_get(m->client, m->name, "lock", owner);

	if (err >= 0)
		err = strcmp(owner, address) != 0 ? -EBUSY : 0;
	if (!err)
		store_set(m->client, m->name, "lock", NULL);
	close(lock);
	return err;
}

int mock_rbd_lock_release(rbd_image_t image)
{
	return mock_rbd_lock_break(image, RBD_LOCK_MODE_EXCLUSIVE,
				   ((struct mock_image *)image)->client->address);
}

int mock_rbd_lock_get_owners(rbd_image_t image, rbd_lock_mode_t *mode, char **owners, size_t *n)
{
	const struct mock_image *m = image;
	char owner[MOCK_VALUE];

	store_log(m->client, "get_owners", m->name);
	if (store_get(m->client, m->name, "lock", owner) < 0)
		return -ENOENT;
	*mode = RBD_LOCK_MODE_EXCLUSIVE;
	owners[0] = strdup(owner);
	*n = 1;
	return 0;
}

void mock_rbd_lock_get_owners_cleanup(char **owners, size_t n)
{
	free(owners[0]);
}

int mock_rbd_watchers_list(rbd_image_t image, rbd_image_watcher_t *watchers, size_t *n)
{
	const struct mock_image *m = image;
	const int lock = store_lock(m->client);
	char owner[MOCK_VALUE];

	if (store_get(m->client, m->name, "lock", owner) >= 0 && is_command(m, owner))
		command_ends(m, "closes early");
	close(lock);
	*n = store_get(m->client, m->name, "lock", owner) >= 0;
	if (*n)
		watchers[0] = (rbd_image_watcher_t){ .addr = strdup(owner) };
	if (!is_command(m, owner) && store_get(m->client, m->name, "command", owner) > 0)
		watchers[(*n)++] = (rbd_image_watcher_t){ .addr = strdup(owner) };
	return 0;
}

void mock_rbd_watchers_list_cleanup(rbd_image_watcher_t *watchers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free(watchers[i].addr);
}

/* ---- I/O ------------------------------------------------------------------------------------- */

struct request {
	rbd_callback_t done;
	void *arg;
	struct mock_image *image;
	char *in;	 /* of a read */
	const char *out; /* of a write; without both, zeroes are written */
	uint64_t off;
	size_t len; /* 0: a flush */
	ssize_t result;
};

static ssize_t request_run(const struct request *r)
{
	const struct mock_image *m = r->image;
	char *zeroes = r->in || r->out ? NULL : mock_new(r->len + 1);
	const int lock = store_lock(m->client);
	const bool denied =
		r->len && (store_denies(m->client) || store_fault(m->client, "parent_denied"));
	const bool fenced = store_blocks(m->client) && !store_fault(m->client, "object_map");
	const int refused = fenced ? -ESHUTDOWN : denied ? -EPERM : 0;
	ssize_t n;

	if (refused)
		n = 0;
	else if (r->in)
		n = pread(m->fd, r->in, r->len, (off_t)r->off);
	else
		n = pwrite(m->fd, r->out ? r->out : zeroes, r->len, (off_t)r->off);
	close(lock);
	free(zeroes);
	return refused ? refused : n == -1 ? -EIO : n;
}

static void *request_main(void *arg)
{
	struct request *r = arg;
	struct mock_image *m = r->image;
	const bool moves_data = r->len;

	while (moves_data && store_fault(m->client, "hang"))
		usleep(10000);
	r->result = request_run(r);
	r->done(r, r->arg); /* frees r */
	if (moves_data)
		store_log(m->client, "end", m->name);
	m->pending--; /* only now: no callback of librbd outlives its client */
	return NULL;
}

static int request_start(struct request *r, rbd_image_t image, uint64_t off, size_t len)
{
	r->image = image;
	r->off = off;
	r->len = len;
	r->image->pending++;
	if (len)
		store_log(r->image->client, "start", r->image->name);
	mock_thread(request_main, r);
	return 0;
}

/* The daemon uses it only with a time-out. */
ssize_t mock_rbd_read(rbd_image_t image, uint64_t off, size_t len, char *data)
{
	const struct request r = { .image = image, .in = data, .off = off, .len = len };

	store_log(r.image->client, "read", r.image->name);
	return store_fault(r.image->client, "hang") ? -ETIMEDOUT : request_run(&r);
}

int mock_rbd_aio_create_completion(void *arg, rbd_callback_t done, rbd_completion_t *c)
{
	struct request *r = mock_new(sizeof(*r));

	r->done = done;
	r->arg = arg;
	*c = r;
	return 0;
}

ssize_t mock_rbd_aio_get_return_value(rbd_completion_t c)
{
	return ((struct request *)c)->result;
}

void mock_rbd_aio_release(rbd_completion_t c)
{
	free(c);
}

int mock_rbd_aio_read(rbd_image_t image, uint64_t off, size_t len, char *data, rbd_completion_t c)
{
	((struct request *)c)->in = data;
	return request_start(c, image, off, len);
}

int mock_rbd_aio_write(rbd_image_t image, uint64_t off, size_t len, const char *data,
		       rbd_completion_t c)
{
	((struct request *)c)->out = data;
	return request_start(c, image, off, len);
}

int mock_rbd_aio_flush(rbd_image_t image, rbd_completion_t c)
{
	return request_start(c, image, 0, 0);
}

int mock_rbd_aio_write_zeroes(rbd_image_t image, uint64_t off, size_t len, rbd_completion_t c,
			      int zero_flags, int flags)
{
	return request_start(c, image, off, len);
}
