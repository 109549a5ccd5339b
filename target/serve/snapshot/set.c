/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a snapshot set, and what all providers have in common: summary, list and pins. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/runtime/base/min.h"
#include "target/config/config_diff.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/lu.h"
#include "target/serve/qos/drive_turn.h"
#include "target/serve/snapshot/provider.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"

enum { UNSCHEDULED_WARNING_S = 24 * 3600 }; /* of lost history that no schedule replaces */

/* Taken before the lock of a set. */
static pthread_mutex_t sets_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(sets); /* the closed ones first */

int snapshot_no_memory(struct error *e)
{
	return error_set(e, -ENOMEM, ERROR_INTERNAL, NULL, "out of memory");
}

int snapshot_not_found(const struct snapshot_set *s, const char *name, struct error *e)
{
	return error_set(e, -ENOENT, ERROR_NOT_FOUND, "'holdfast snapshot list' shows them",
			 "LUN %s has no snapshot %s", s->l->name, name);
}

int snapshot_store_exists(const char *store, struct error *e)
{
	return error_set(e, -EEXIST, ERROR_NEEDS_FORCE,
			 "overwrite it (--force), or restore to a new LUN",
			 "%s exists, and the restore would replace its data", store);
}

int snapshot_store_error(struct error *e, int err, const char *path)
{
	return error_set(e, err, ERROR_FAILED, NULL, "cannot open %s: %s", path,
			 store_error_text(err));
}

int snapshot_name_check(const char *name, struct error *e)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
	const size_t len = strnlen(name, SNAPSHOT_NAME_MAX + 1);

	if (len && len <= SNAPSHOT_NAME_MAX && strspn(name, allowed) == len &&
	    !strchr("._-", name[0]))
		return 0;
	return error_set(e, -EINVAL, ERROR_BAD_REQUEST, NULL,
			 "a snapshot's name has 1 to %d letters, digits, '.', '_' or '-', and "
			 "begins with a letter or digit",
			 SNAPSHOT_NAME_MAX);
}

/* ---- life ------------------------------------------------------------------------------------ */

static struct config_lun *config_copy(const struct config_lun *l)
{
	return config_section_copy(config_lun_schema(), l);
}

void snapshot_config_free(struct config_lun *l)
{
	config_section_free(config_lun_schema(), l);
}

struct snapshot_set *snapshot_set_alloc(const struct snapshot_provider *provider, struct lu *lu,
					const struct config_lun *l, const char *data_dir,
					const char *state_dir)
{
	struct snapshot_set *s = calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	s->l = config_copy(l);
	s->latest = config_copy(l);
	s->data_dir = strdup(data_dir);
	s->state_dir = strdup(state_dir);
	s->id = snapshot_random();
	s->provider = provider;
	s->lu = lu;
	s->scheduled_at = snapshot_now();
	s->refs = 1;
	pthread_mutex_init(&s->lock, NULL);
	pthread_mutex_init(&s->lineage_lock, NULL);
	completion_init(&s->begun);
	sem_init(&s->after.idle, 0, 1);
	CDS_INIT_LIST_HEAD(&s->pins);
	pthread_mutex_lock(&sets_lock);
	cds_list_add_tail(&s->link, &sets);
	pthread_mutex_unlock(&sets_lock);
	if (s->data_dir && s->state_dir)
		return s;
	snapshot_set_put(s);
	return NULL;
}

struct snapshot_set *snapshot_set_get(struct snapshot_set *s)
{
	pthread_mutex_lock(&sets_lock);
	s->refs++;
	pthread_mutex_unlock(&sets_lock);
	return s;
}

void snapshot_set_put(struct snapshot_set *s)
{
	bool last;

	if (!s)
		return;
	pthread_mutex_lock(&sets_lock);
	last = !--s->refs;
	if (last)
		cds_list_del(&s->link);
	pthread_mutex_unlock(&sets_lock);
	if (!last)
		return;
	if (s->provider && s->provider->free)
		s->provider->free(s);
	pthread_mutex_destroy(&s->lock);
	pthread_mutex_destroy(&s->lineage_lock);
	snapshot_config_free(s->l);
	snapshot_config_free(s->latest);
	free(s->data_dir);
	free(s->state_dir);
	free(s);
}

static pthread_mutex_t config_lock = PTHREAD_MUTEX_INITIALIZER; /* before all others */

void snapshot_config_lock(void)
{
	pthread_mutex_lock(&config_lock);
}

void snapshot_config_unlock(void)
{
	pthread_mutex_unlock(&config_lock);
}

void snapshot_set_configure(struct snapshot_set *s, const struct config_lun *l)
{
	struct config_lun *next = config_copy(l), *old;

	pthread_mutex_lock(&s->lock);
	old = s->latest;
	s->latest = next;
	s->after.retry_at = 0;
	if (old->snapshots.every != next->snapshots.every)
		s->scheduled_at = snapshot_now();
	pthread_mutex_unlock(&s->lock);
	snapshot_config_free(old);
}

struct config_lun *snapshot_set_config(struct snapshot_set *s)
{
	struct config_lun *l;

	pthread_mutex_lock(&s->lock);
	l = config_copy(s->latest);
	pthread_mutex_unlock(&s->lock);
	return l;
}

static enum snapshot_set_state state_of(struct snapshot_set *s)
{
	enum snapshot_set_state state;

	pthread_mutex_lock(&s->lock);
	state = s->state;
	pthread_mutex_unlock(&s->lock);
	return state;
}

/* False: it is not stored, because any gateway may serve the LUN next. */
static bool reclaimed_path(const struct snapshot_set *s, char out[PATH_MAX])
{
	state_path(s->state_dir, s->uuid, "reclaimed", out);
	return !s->provider->remote;
}

/* The disk of an offline LUN may hang, so only its record is looked up. */
static int find_restore(struct snapshot_set *s, struct error *e)
{
	char path[PATH_MAX];
	int err;

	if (s->l->online && s->lu && backend_is_incomplete(s->lu->be)) {
		s->restore = SNAPSHOT_RESTORE_INCOMPLETE;
		return 0;
	}
	err = state_lookup(state_path(s->state_dir, s->uuid, SNAPSHOT_RESTORING, path));
	if (!err)
		s->restore = s->l->online ? SNAPSHOT_RESTORE_PINNED : SNAPSHOT_RESTORE_INCOMPLETE;
	return err && err != -ENOENT && !s->l->online ? error_set_io(e, err, "find", path) : 0;
}

bool snapshot_set_is_incomplete(const struct snapshot_set *s)
{
	return s && s->restore == SNAPSHOT_RESTORE_INCOMPLETE;
}

int snapshot_incomplete(const struct snapshot_set *s, struct error *e)
{
	return error_set(e, -EINPROGRESS, ERROR_REFUSED,
			 "wait until it has all its data ('holdfast job list' shows the progress)",
			 "LUN %s is still being restored", s->l->name);
}

int snapshot_set_open(struct snapshot_set *s, const uint8_t uuid[16], struct error *e)
{
	char path[PATH_MAX];
	struct stat st;
	int err;

	if (!s->provider || state_of(s) != SNAPSHOT_SET_NEW)
		return 0;
	pthread_mutex_lock(&sets_lock);
	memcpy(s->uuid, uuid, sizeof(s->uuid));
	pthread_mutex_unlock(&sets_lock);
	err = s->l->path ? find_restore(s, e) : 0;
	err = err ?: s->provider->open ? s->provider->open(s, e) : 0;
	if (!err)
		after_intent_load(s);
	if (reclaimed_path(s, path) && !stat(path, &st))
		s->schedule.reclaimed_stored = st.st_mtime;
	pthread_mutex_lock(&s->lock);
	s->reclaimed_at = s->schedule.reclaimed_stored;
	/* Only a stop that has given up on this attempt closes the set meanwhile. */
	if (!err && s->state == SNAPSHOT_SET_NEW) {
		s->state = SNAPSHOT_SET_OPEN;
		completion_signal(&s->begun);
	}
	pthread_mutex_unlock(&s->lock);
	return err;
}

bool snapshot_set_mark_closed(struct snapshot_set *s)
{
	bool was_open;

	pthread_mutex_lock(&sets_lock);
	cds_list_move(&s->link, &sets);
	pthread_mutex_lock(&s->lock);
	was_open = s->state == SNAPSHOT_SET_OPEN;
	if (s->state == SNAPSHOT_SET_NEW)
		completion_signal(&s->begun);
	s->state = SNAPSHOT_SET_CLOSED;
	s->restore_cancel = true;
	pthread_mutex_unlock(&s->lock);
	pthread_mutex_unlock(&sets_lock);
	return was_open;
}

bool snapshot_set_enter(struct snapshot_set *s)
{
	bool open;

	pthread_mutex_lock(&s->lock);
	open = s->state == SNAPSHOT_SET_OPEN && !__atomic_load_n(&s->lu->closing, __ATOMIC_ACQUIRE);
	s->entered += open;
	pthread_mutex_unlock(&s->lock);
	return open;
}

void snapshot_set_leave(struct snapshot_set *s)
{
	pthread_mutex_lock(&s->lock);
	s->entered--;
	pthread_mutex_unlock(&s->lock);
}

bool snapshot_set_is_closed(struct snapshot_set *s)
{
	bool closed;

	pthread_mutex_lock(&s->lock);
	closed = s->state == SNAPSHOT_SET_OPEN ? __atomic_load_n(&s->lu->closing, __ATOMIC_ACQUIRE)
					       : s->state == SNAPSHOT_SET_CLOSED;
	pthread_mutex_unlock(&s->lock);
	return closed;
}

/* ---- all sets -------------------------------------------------------------------------------- */

int snapshot_sets(struct snapshot_set ***out)
{
	struct snapshot_set *s, **all;
	size_t room = 1;
	int n = 0;

	pthread_mutex_lock(&sets_lock);
	cds_list_for_each_entry(s, &sets, link)
		room++;
	all = calloc(room, sizeof(struct snapshot_set *));
	cds_list_for_each_entry(s, &sets, link) {
		if (all && s->provider && state_of(s) != SNAPSHOT_SET_CLOSED) {
			s->refs++;
			all[n++] = s;
		}
	}
	pthread_mutex_unlock(&sets_lock);
	*out = all;
	return all ? n : -ENOMEM;
}

static bool closed_set_is_busy(const uint8_t uuid[16], const struct snapshot_set *except)
{
	struct snapshot_set *other;
	bool found = false;

	pthread_mutex_lock(&sets_lock);
	cds_list_for_each_entry(other, &sets, link) {
		if (state_of(other) != SNAPSHOT_SET_CLOSED)
			break;
		if (other == except || memcmp(other->uuid, uuid, sizeof(other->uuid)) != 0)
			continue;
		pthread_mutex_lock(&other->lock);
		found |= other->jobs || other->loading;
		pthread_mutex_unlock(&other->lock);
	}
	pthread_mutex_unlock(&sets_lock);
	return found;
}

bool snapshot_set_has_predecessor(const struct snapshot_set *s)
{
	return closed_set_is_busy(s->uuid, s);
}

bool snapshot_closed_lu_is_busy(const uint8_t uuid[16])
{
	return closed_set_is_busy(uuid, NULL);
}

bool snapshot_path_is_served(const char *path, char name[LU_NAME_MAX + 1])
{
	struct snapshot_set *s;

	name[0] = '\0';
	pthread_mutex_lock(&sets_lock);
	cds_list_for_each_entry(s, &sets, link)
		if (s->l->path && !strcmp(s->l->path, path) && state_of(s) != SNAPSHOT_SET_CLOSED)
			snprintf(name, LU_NAME_MAX + 1, "%s", s->l->name);
	pthread_mutex_unlock(&sets_lock);
	return name[0];
}

/* ---- summary and list ------------------------------------------------------------------------ */

void snapshot_set_failed(struct snapshot_set *s, const char *text)
{
	pthread_mutex_lock(&s->lock);
	s->summary.failures++;
	s->summary.failed_at = snapshot_now();
	snprintf(s->summary.failure, sizeof(s->summary.failure), "%s", text);
	pthread_mutex_unlock(&s->lock);
}

/* With s->lock. */
static bool history_is_lost(const struct snapshot_set *s)
{
	const struct config_snapshots *conf = &s->latest->snapshots;

	if (!s->reclaimed_at)
		return false;
	return conf->every ? s->summary.scheduled < conf->keep
			   : snapshot_now() < s->reclaimed_at + UNSCHEDULED_WARNING_S;
}

void snapshot_set_store_reclaimed(struct snapshot_set *s)
{
	char path[PATH_MAX];
	bool stored;
	int64_t at;

	pthread_mutex_lock(&s->lock);
	at = s->reclaimed_at = history_is_lost(s) ? s->reclaimed_at : 0;
	pthread_mutex_unlock(&s->lock);
	if (at == s->schedule.reclaimed_stored || !reclaimed_path(s, path))
		return;
	if (at) {
		const int fd =
			open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

		stored = fd >= 0 && !close(fd);
	} else {
		stored = !unlink(path) || errno == ENOENT;
	}
	if (stored && !state_sync_dir(path))
		s->schedule.reclaimed_stored = at;
}

void snapshot_set_summary(struct snapshot_set *s, struct snapshot_summary *out)
{
	pthread_mutex_lock(&s->lock);
	*out = s->summary;
	out->running = s->jobs;
	out->rolling_back = s->changing && !s->l->online;
	out->below_reserve = out->free < snapshot_reserve(s->latest, out->total);
	out->every = s->latest->snapshots.every;
	out->keep = s->latest->snapshots.keep;
	out->history_lost = history_is_lost(s);
	out->overdue = out->every && s->state == SNAPSHOT_SET_OPEN && s->l->online &&
		       snapshot_now() - s->scheduled_at > 2 * (int64_t)out->every;
	pthread_mutex_unlock(&s->lock);
}

/* number: of the list. One that was overtaken by a later one may lack what a job has just done. */
static void count(struct snapshot_set *s, uint64_t number, const struct snapshot_info *all,
		  unsigned n)
{
	struct snapshot_summary *sum = &s->summary;
	uint64_t avail, total;

	if (!s->provider->space || !s->provider->space(s, &avail, &total))
		avail = total = 0;
	pthread_mutex_lock(&s->lock);
	if (number < s->list_counted) {
		pthread_mutex_unlock(&s->lock);
		return;
	}
	s->list_counted = number;
	sum->count = 0;
	sum->newest = 0;
	sum->used = 0;
	sum->largest = 0;
	sum->free = avail;
	sum->total = total;
	sum->scheduled = 0;
	s->last_scheduled = 0;
	for (const struct snapshot_info *i = all; i < all + n; i++) {
		if (i->state != SNAPSHOT_COMPLETE)
			continue;
		sum->count++;
		sum->newest = i->time;
		sum->used += i->used;
		sum->largest = max_u64(i->size, sum->largest);
		if (!snapshot_is_scheduled(i->name))
			continue;
		s->scheduled_at = s->last_scheduled = i->time;
		sum->scheduled++;
	}
	pthread_mutex_unlock(&s->lock);
}

void snapshot_set_count(struct snapshot_set *s, const struct snapshot_info *all, unsigned n)
{
	count(s, 0, all, n);
}

/* With s->lock. */
static int check_open(const struct snapshot_set *s, struct error *e)
{
	if (!s->provider)
		return error_set(e, -EOPNOTSUPP, ERROR_REFUSED, NULL,
				 "%s is %s, which cannot have snapshots", s->l->name,
				 s->l->type == LUN_WITNESS ? "a witness"
				 : s->l->version	   ? "a temporary LUN"
							   : "a zoned disk");
	if (s->state == SNAPSHOT_SET_NEW && !s->provider->remote)
		return error_set(e, -EAGAIN, ERROR_REFUSED,
				 "'holdfast status' says why. Snapshots of a LUN that cannot be "
				 "opened are available while it is offline",
				 "LUN %s is not open on this server", s->l->name);
	if (s->state == SNAPSHOT_SET_CLOSED)
		return error_set(e, -ESHUTDOWN, ERROR_REFUSED, NULL, "LUN %s was closed",
				 s->l->name);
	return 0;
}

int snapshot_find(const struct snapshot_info *all, unsigned n, const char *name)
{
	for (unsigned i = 0; i < n; i++)
		if (!strcmp(all[i].name, name))
			return (int)i;
	return -ENOENT;
}

int snapshot_list(struct snapshot_set *s, struct snapshot_info **out, struct error *e)
{
	struct snapshot_info *all = NULL, *more;
	uint64_t number;
	int n;

	*out = NULL;
	if (!s->provider)
		return 0;
	pthread_mutex_lock(&s->lock);
	n = check_open(s, e);
	number = ++s->lists;
	pthread_mutex_unlock(&s->lock);
	n = n ? n : s->provider->list(s, &all, e);
	if (n < 0)
		return n;
	/* Nothing would keep the summary of a standby gateway up to date. */
	if (state_of(s) == SNAPSHOT_SET_OPEN)
		count(s, number, all, (unsigned)n);
	more = realloc(all, ((size_t)n + 1) * sizeof(*all));
	if (!more) {
		free(all);
		return snapshot_no_memory(e);
	}
	pthread_mutex_lock(&s->lock);
	if (s->creating && snapshot_find(more, (unsigned)n, s->creating->name) < 0)
		more[n++] = *s->creating;
	pthread_mutex_unlock(&s->lock);
	*out = more;
	return n;
}

void snapshot_set_refresh(struct snapshot_set *s)
{
	struct snapshot_info *all;
	struct error e;

	snapshot_list(s, &all, &e);
	free(all);
}

/* ---- pins and readers ------------------------------------------------------------------------ */

int snapshot_pin_add(struct snapshot_set *s, struct snapshot_pin *pin, const char *name,
		     bool exclusive, struct error *e)
{
	const struct snapshot_pin *other;
	int err = check_open(s, e);

	err = err ? err : snapshot_name_check(name, e);
	if (err)
		return err;
	cds_list_for_each_entry(other, &s->pins, link)
		if (!strcmp(other->name, name) && (exclusive || other->exclusive))
			return error_set(e, -EBUSY, ERROR_REFUSED, "wait until that has ended",
					 "snapshot %s@%s is being %s", s->l->name, name,
					 other->exclusive ? "created or deleted"
							  : "sent, cloned or rolled back to");
	snprintf(pin->name, sizeof(pin->name), "%s", name);
	pin->exclusive = exclusive;
	cds_list_add(&pin->link, &s->pins);
	return 0;
}

/* The provider's reader, with a pin and a reference to its set. */
struct pinned_reader {
	struct snapshot_reader outer, *inner;
	struct snapshot_set *set;
	struct snapshot_pin pin;
	uint64_t drive; /* backend_drive() of its LU; 0: that is not open */
};

static struct pinned_reader *pinned(struct snapshot_reader *r)
{
	return caa_container_of(r, struct pinned_reader, outer);
}

static int pinned_extent(struct snapshot_reader *r, uint64_t off, uint64_t *len,
			 enum extent_kind *kind)
{
	r = pinned(r)->inner;
	return r->ops->extent(r, off, len, kind);
}

/* Snapshots lie on their LUN's drive, as a rule. So their readers take turns with its hosts. */
static int pinned_read_pieces(struct snapshot_reader *r, const struct io_piece *pieces, unsigned n)
{
	struct pinned_reader *p = pinned(r);
	int err = 0;

	for (unsigned done = 0, count; !err && done < n; done += count) {
		struct drive_turn turn;

		count = drive_turn_begin(&turn, p->drive, pieces + done, n - done);
		err = snapshot_read_pieces(p->inner, pieces + done, count);
		drive_turn_end(&turn);
	}
	return err;
}

static int pinned_read(struct snapshot_reader *r, uint64_t off, void *buf, size_t len)
{
	return pinned_read_pieces(r, &(struct io_piece){ .off = off, .buf = buf, .len = len }, 1);
}

static void pinned_consumed(struct snapshot_reader *r, uint64_t end)
{
	r = pinned(r)->inner;
	if (r->ops->consumed)
		r->ops->consumed(r, end);
}

static void pinned_close(struct snapshot_reader *r)
{
	struct pinned_reader *p = pinned(r);

	if (p->inner)
		p->inner->ops->close(p->inner);
	pthread_mutex_lock(&p->set->lock);
	cds_list_del(&p->pin.link);
	pthread_mutex_unlock(&p->set->lock);
	snapshot_set_put(p->set);
	free(p);
}

int snapshot_open(struct snapshot_set *s, const char *name, const char *since,
		  struct snapshot_reader **out, struct error *e)
{
	static const struct snapshot_reader_ops ops = { pinned_extent, pinned_read, pinned_close,
							.consumed = pinned_consumed,
							.read_pieces = pinned_read_pieces };
	struct snapshot_reader *inner;
	struct pinned_reader *p;
	int err = since ? snapshot_name_check(since, e) : 0;

	if (err)
		return err;
	p = calloc(1, sizeof(*p));
	if (!p)
		return snapshot_no_memory(e);
	CDS_INIT_LIST_HEAD(&p->pin.link);
	pthread_mutex_lock(&s->lock);
	err = snapshot_pin_add(s, &p->pin, name, false, e);
	pthread_mutex_unlock(&s->lock);
	if (err) {
		free(p);
		return err;
	}
	p->set = snapshot_set_get(s);
	err = s->provider->read(s, name, since, &inner, e);
	if (err) {
		pinned_close(&p->outer);
		return err;
	}
	if (snapshot_set_enter(s)) {
		p->drive = backend_drive(s->lu->be);
		snapshot_set_leave(s);
	}
	p->inner = inner;
	p->outer = *inner;
	p->outer.ops = &ops;
	if (!memcmp(inner->uuid, (uint8_t[16]){ 0 }, sizeof(inner->uuid)))
		memcpy(p->outer.uuid, s->uuid, sizeof(s->uuid));
	*out = &p->outer;
	return 0;
}
