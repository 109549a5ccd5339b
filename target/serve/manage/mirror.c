/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "scsi/limits.h"
#include "target/runtime/base/hex.h"
#include "target/runtime/base/min.h"
#include "target/config/config_backup.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror_parts.h"
#include "target/serve/manage/open.h"
#include "target/serve/snapshot/follow.h"
#include "target/serve/snapshot/provider.h"
#include "target/state/successor.h"

/* The mirrors that have a LU. The list has a reference to each. */
static pthread_mutex_t mirrors_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(mirrors);

/* ---- life ------------------------------------------------------------------------------------ */

static struct mirror *find_mirror(const struct lu *lu)
{
	struct mirror *m;

	cds_list_for_each_entry(m, &mirrors, link)
		if (m->lu_number == lu->number)
			return m;
	return NULL;
}

struct mirror *mirror_of(const struct lu *lu)
{
	struct mirror *m;

	pthread_mutex_lock(&mirrors_lock);
	m = find_mirror(lu);
	if (m)
		mirror_get(m);
	pthread_mutex_unlock(&mirrors_lock);
	return m;
}

static bool is_partial_copy(const char *path, const uint8_t uuid[16])
{
	char suffix[sizeof(CONFIG_MOVING_SUFFIX) + 8] = CONFIG_MOVING_SUFFIX;

	hex_put(suffix + strlen(suffix), uuid, 4);
	return !strcmp(strrchr(path, '.') ?: "", suffix);
}

/* NULL: out of memory. */
static struct mirror *mirror_alloc(struct lu *lu, struct store_place to)
{
	const struct config_lun *l = opening_lun(lu->opening);
	struct mirror *m = calloc(1, sizeof(*m));
	pthread_condattr_t monotonic;

	if (!m)
		return NULL;
	m->refs = 1;
	m->lu = lu;
	m->lu_number = lu->number;
	m->size = __atomic_load_n(&backend_caps(lu->be)->size, __ATOMIC_ACQUIRE);
	m->preallocate = l->preallocate;
	m->readonly = l->readonly;
	m->snapshots = snapshot_set_get(lu->snapshots);
	m->to.fd = -1;
	memcpy(m->mark.uuid, lu_known(lu)->uuid, sizeof(m->mark.uuid));
	(void)snprintf(m->mark.lun, sizeof(m->mark.lun), "%s/%s", lu->node->name, l->name);
	pthread_mutex_init(&m->lu_lock, NULL);
	pthread_mutex_init(&m->lock, NULL);
	pthread_mutex_init(&m->sync_lock, NULL);
	pthread_mutex_init(&m->offer_lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&m->changed, &monotonic);
	pthread_condattr_destroy(&monotonic);
	m->to_file = is_partial_copy(to.path, m->mark.uuid);
	m->place = to;
	m->place.path = strdup(to.path);
	if (m->place.path)
		return m;
	mirror_put(m);
	return NULL;
}

int mirror_new(struct lu *lu, struct store_place to, struct mirror **out, struct error *e)
{
	const bool is_local = !strcmp(opening_lun(lu->opening)->backend, "file");
	const char *obstacle = NULL;

	pthread_mutex_lock(&mirrors_lock);
	if (!is_local)
		obstacle = "is neither a file nor a device";
	else if (backend_busy(lu->be) || __atomic_load_n(&lu->closing, __ATOMIC_ACQUIRE))
		obstacle = "is not served";
	else if (backend_is_incomplete(lu->be))
		obstacle = "is still being restored";
	else if (find_mirror(lu))
		obstacle = "is being moved already";
	*out = obstacle ? NULL : mirror_alloc(lu, to);
	if (*out) {
		mirror_get(*out);
		cds_list_add(&(*out)->link, &mirrors);
	}
	pthread_mutex_unlock(&mirrors_lock);
	if (obstacle)
		return error_set(e, -EBUSY, ERROR_REFUSED, NULL, "LUN %s %s", lu->id.name,
				 obstacle);
	return *out ? 0 : error_set(e, -ENOMEM, ERROR_INTERNAL, NULL, "out of memory");
}

/* The caller has a reference. */
static void leave_lu(struct mirror *m)
{
	pthread_mutex_lock(&m->lu_lock);
	if (m->lu) {
		mirror_await_reads(m);
		mirror_remove_filter(m);
		m->lu = NULL;
		pthread_mutex_lock(&mirrors_lock);
		cds_list_del(&m->link);
		pthread_mutex_unlock(&mirrors_lock);
		m->refs--;
	}
	pthread_mutex_unlock(&m->lu_lock);
}

int mirror_stop(struct mirror *m)
{
	int err;

	mirror_fail(m, ERROR_FAILED, "the move was stopped");
	if (!m->failed)
		return 0;
	err = mirror_withdraw(m);
	if (err)
		return err;
	if (atomic_exchange(&m->holds_snapshots, false))
		snapshot_follow_cancel(m->snapshots);
	leave_lu(m);
	return 0;
}

/* ---- queries --------------------------------------------------------------------------------- */

void mirrors_each(void (*fn)(struct mirror *m, struct snapshot_set *lun, void *arg), void *arg)
{
	struct mirror *m;

	pthread_mutex_lock(&mirrors_lock);
	cds_list_for_each_entry(m, &mirrors, link)
		fn(m, m->snapshots, arg);
	pthread_mutex_unlock(&mirrors_lock);
}

const char *mirror_path(const struct mirror *m)
{
	return m->place.path;
}

void mirror_set_job(struct mirror *m, uint64_t job)
{
	m->job = job;
}

uint64_t mirror_job(const struct mirror *m)
{
	return m->job;
}

enum mirror_state mirror_state(struct mirror *m, struct error *e)
{
	enum mirror_state state;

	pthread_mutex_lock(&m->lock);
	state = m->state;
	if (state == MIRROR_FAILED)
		*e = m->error;
	pthread_mutex_unlock(&m->lock);
	return state;
}

void mirror_progress(struct mirror *m, uint64_t *done, uint64_t *total)
{
	uint64_t copied;

	pthread_mutex_lock(&m->lock);
	copied = min_u64(m->reached, m->size - 1);
	for (const struct mirror_piece *p = m->pieces; p < m->pieces + MIRROR_PIECES; p++)
		if (p->state != PIECE_FREE)
			copied = min_u64(copied, p->off);
	*total = m->size;
	*done = m->state == MIRROR_COPYING || m->failed ? copied : m->size;
	pthread_mutex_unlock(&m->lock);
}

/* ---- the offer ------------------------------------------------------------------------------- */

/* Does the slow parts of the switch in advance, while hosts are still served. */
static void prepare_offer(struct mirror *m, const struct config_lun *next, const char *data_dir)
{
	const int err = successor_mark(next->path, daemon_state.state_dir, m->readonly, &m->mark);

	if (err) {
		mirror_fail(m, ERROR_FAILED, "cannot mark %s: %s", next->path, strerror(-err));
		return;
	}
	snapshot_follow_prepare(m->snapshots, next, data_dir);
	mirror_ask_disk(m, &(struct io_req){ .op = IO_FLUSH });
	mirror_sync(m);
}

static void name_successor(struct mirror *m)
{
	int err = 0;

	/* A change that does not see this has reached the copy before the flush. */
	m->durable = true;
	mirror_sync(m);
	pthread_mutex_lock(&m->offer_lock);
	if (!m->failed && !m->readonly)
		err = successor_name(daemon_state.state_dir, &m->mark);
	pthread_mutex_unlock(&m->offer_lock);
	if (err)
		mirror_fail(m, ERROR_FAILED, "cannot write to %s: %s", daemon_state.state_dir,
			    strerror(-err));
	pthread_mutex_lock(&m->lock);
	if (m->state == MIRROR_CURRENT)
		m->state = MIRROR_OFFERED;
	pthread_mutex_unlock(&m->lock);
}

int mirror_offer(struct mirror *m, const struct config_lun *next, const char *data_dir,
		 struct error *e)
{
	enum mirror_state state;

	mirror_check_size(m);
	state = mirror_state(m, e);
	if (state == MIRROR_FAILED)
		return -EIO;
	if (state == MIRROR_COPYING || state == MIRROR_HANDED_OVER ||
	    !mirror_is_open_copy(m, next->path))
		return error_set(e, -EINVAL, ERROR_REFUSED, NULL,
				 "%s is not a complete copy of LUN %s", next->path, next->name);
	if (state == MIRROR_OFFERED)
		return 0;
	if (!snapshot_follow_begin(m->snapshots))
		return error_set(e, -EBUSY, ERROR_CONFLICT, "wait until that has ended",
				 "another job of LUN %s is in progress", next->name);
	m->holds_snapshots = true;
	prepare_offer(m, next, data_dir);
	name_successor(m);
	if (mirror_state(m, e) != MIRROR_FAILED)
		return 0;
	(void)mirror_stop(m); /* the owner may have stopped it before the snapshots were held */
	return -EIO;
}

static enum mirror_state state_of_lu(const struct lu *lu)
{
	enum mirror_state state;
	struct error unused;
	struct mirror *m;

	pthread_mutex_lock(&mirrors_lock);
	m = find_mirror(lu);
	state = m ? mirror_state(m, &unused) : MIRROR_FAILED;
	pthread_mutex_unlock(&mirrors_lock);
	return state;
}

bool mirror_is_offered(const struct lu *lu)
{
	return state_of_lu(lu) == MIRROR_OFFERED;
}

bool mirror_is_copying(const struct lu *lu)
{
	return state_of_lu(lu) <= MIRROR_CURRENT;
}

bool mirror_find_offered(char lun[MIRROR_LUN_MAX])
{
	struct error unused;
	struct mirror *m;

	*lun = '\0';
	pthread_mutex_lock(&mirrors_lock);
	cds_list_for_each_entry(m, &mirrors, link)
		if (mirror_state(m, &unused) == MIRROR_OFFERED)
			(void)snprintf(lun, MIRROR_LUN_MAX, "%s", m->snapshots->l->name);
	pthread_mutex_unlock(&mirrors_lock);
	return *lun;
}

/* ---- the end of the LU ----------------------------------------------------------------------- */

static bool hand_over(struct mirror *m)
{
	bool offered;

	pthread_mutex_lock(&m->lock);
	offered = m->state == MIRROR_OFFERED;
	if (offered)
		m->state = MIRROR_HANDED_OVER;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
	return offered;
}

void mirror_lu_closed(struct lu *lu)
{
	struct mirror *m = mirror_of(lu);

	if (!m)
		return;
	mirror_check_size(m);
	if (hand_over(m)) {
		/* The next LU needs its lock. */
		pthread_mutex_lock(&m->sync_lock);
		close(m->to.fd);
		m->to.fd = -1;
		pthread_mutex_unlock(&m->sync_lock);
		snapshot_follow_commit(m->snapshots);
	} else {
		mirror_fail(m, ERROR_FAILED, "the LUN was closed or reopened meanwhile");
		(void)mirror_withdraw(m); /* mirror_stop() repeats it */
	}
	leave_lu(m);
	mirror_put(m);
}
