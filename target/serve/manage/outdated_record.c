/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/outdated_record.h"

#include <errno.h>
#include <stdlib.h>
#include <urcu/compiler.h>

#include "target/runtime/log/log.h"
#include "target/state/known_nexus.h"

enum { BUCKETS = 1024 };

pthread_mutex_t outdated_lock = PTHREAD_MUTEX_INITIALIZER;
static struct outdated_record *records[BUCKETS];

struct outdated_record *outdated_record_find(uint64_t disk)
{
	struct outdated_record *r = records[disk % BUCKETS];

	while (r && r->disk != disk)
		r = r->next;
	return r;
}

struct outdated_record *outdated_record_get(uint64_t disk)
{
	struct outdated_record *r = outdated_record_find(disk);

	if (r)
		return r;
	r = calloc(1, sizeof(*r));
	if (!r)
		return NULL;
	pthread_mutex_init(&r->file_lock, NULL);
	r->disk = disk;
	r->next = records[disk % BUCKETS];
	records[disk % BUCKETS] = r;
	return r;
}

/* link: the pointer to it in its bucket. */
static void record_free(struct outdated_record **link)
{
	struct outdated_record *r = *link;

	*link = r->next;
	pthread_mutex_destroy(&r->file_lock);
	free(r->list.v);
	free(r->deferred.v);
	free(r->dir);
	free(r);
}

void outdated_record_prune(struct outdated_record *r)
{
	const bool is_used = r->loaded || r->standby || r->holds || r->writing;
	struct outdated_record **link = &records[r->disk % BUCKETS];

	if (is_used || r->dirty || r->list.n || r->deferred.n)
		return;
	while (*link != r)
		link = &(*link)->next;
	record_free(link);
}

void outdated_records_end(void)
{
	for (unsigned i = 0; i < BUCKETS; i++)
		while (records[i])
			record_free(&records[i]);
}

bool outdated_record_was(const struct outdated_record *r, uint64_t disk)
{
	for (unsigned i = 0; r && i < IMAGE_NAMES_MAX; i++)
		if (r->former[i] == disk)
			return true;
	return false;
}

void outdated_record_defer(struct outdated_record *r, const struct nexus *path, bool after_logout)
{
	for (struct outdated_device *d = r->deferred.v; d && d < r->deferred.v + r->deferred.n; d++)
		if (nexus_eq(&d->nexus, path)) {
			d->all_paths |= after_logout;
			return;
		}
	if (r->deferred.n < KNOWN_NEXUS_MAX)
		(void)outdated_list_add(&r->deferred,
					&(struct outdated_device){ *path, after_logout });
}

/* ---- the file -------------------------------------------------------------------------------- */

/* With file_lock. */
static int store_changes(struct outdated_record *r)
{
	struct outdated_list copy = { 0 };
	bool dirty;
	int err = 0;

	pthread_mutex_lock(&outdated_lock);
	dirty = r->dirty && r->dir;
	r->dirty = false;
	for (unsigned i = 0; dirty && !err && i < r->list.n; i++)
		err = outdated_list_add(&copy, &r->list.v[i]) ? 0 : -ENOMEM;
	pthread_mutex_unlock(&outdated_lock);
	if (dirty && !err)
		err = outdated_list_store(&r->place, &copy);
	free(copy.v);
	pthread_mutex_lock(&outdated_lock);
	r->dirty |= err != 0;
	pthread_mutex_unlock(&outdated_lock);
	return err;
}

int outdated_record_store(struct outdated_record *r)
{
	int err;

	pthread_mutex_lock(&r->file_lock);
	err = store_changes(r);
	pthread_mutex_unlock(&r->file_lock);
	return err;
}

/* With file_lock. Takes over dir, which is a copy of p->dir. */
static int load_from(struct outdated_record *r, const struct outdated_place *p, char *dir)
{
	struct outdated_list list = { 0 };
	int err = store_changes(r);

	if (err == -ESHUTDOWN) /* an owner of a later epoch has written the list */
		err = 0;
	free(r->dir);
	r->dir = dir;
	memcpy(r->uuid, p->uuid, sizeof(r->uuid));
	r->place = (struct outdated_place){ r->dir, r->uuid, p->image, p->gateway };
	err = err ?: outdated_list_load(p, &list);
	pthread_mutex_lock(&outdated_lock);
	if (!err || err == -EBADMSG) {
		free(r->list.v);
		r->list = list;
		r->dirty = err;
	}
	pthread_mutex_unlock(&outdated_lock);
	return err;
}

int outdated_record_load(struct outdated_record *r, const struct outdated_place *p, uint64_t epoch)
{
	char *dir = strdup(p->dir);
	bool stale;
	int err;

	if (!dir)
		return -ENOMEM;
	pthread_mutex_lock(&r->file_lock);
	pthread_mutex_lock(&outdated_lock);
	stale = r->epoch != epoch;
	r->loaded &= stale; /* a device that is created during the read must not be lost */
	pthread_mutex_unlock(&outdated_lock);
	err = stale ? -ESTALE : load_from(r, p, dir);
	pthread_mutex_unlock(&r->file_lock);
	if (stale)
		free(dir);
	return err;
}

static void write_run(struct work *w)
{
	struct outdated_record *r = caa_container_of(w, struct outdated_record, work);

	r->write_err = outdated_record_store(r);
	if (r->write_err)
		log_about(LOG_LEVEL_WARN, (.why = strerror(-r->write_err)),
			  "event=outdated_unstored msg=\"%s: after a restart, the writes of a host "
			  "that has created a new device may be refused again\"",
			  strerror(-r->write_err));
}

static void write_done(struct work *w)
{
	struct outdated_record *r = caa_container_of(w, struct outdated_record, work);

	pthread_mutex_lock(&outdated_lock);
	r->writing = false;
	/* After an error, the next session that uses the disk tries again. */
	outdated_record_commit(r->write_err ? NULL : r);
}

void outdated_record_commit(struct outdated_record *r)
{
	const bool begin = r && r->dirty && !r->writing;

	if (begin)
		r->writing = true;
	pthread_mutex_unlock(&outdated_lock);
	if (!begin)
		return;
	r->work = (struct work){
		.class = WORK_RECORD, .about = r, .run = write_run, .done = write_done
	};
	work_submit(&r->work);
}
