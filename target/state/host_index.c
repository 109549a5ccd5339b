/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/host_index.h"

#include <assert.h>
#include <stdlib.h>

#include "scsi/nexus.h"

/* The pointer to its row, or the NULL at the end of its chain. */
static struct host_row **slot_of(struct host_index *t, const char *target, const char *initiator)
{
	struct host_row **at = &t->buckets[initiator_hash(initiator) % HOST_INDEX_BUCKETS];
	const uint32_t hash = initiator_hash(target);

	while (*at && ((*at)->target_hash != hash || strcmp((*at)->initiator, initiator) != 0 ||
		       strcmp((*at)->target, target) != 0))
		at = &(*at)->same_hash;
	return at;
}

void *host_index_find(struct host_index *t, const char *target, const char *initiator)
{
	return *slot_of(t, target, initiator);
}

void *host_index_get(struct host_index *t, const char *target, const char *initiator)
{
	const size_t target_size = strlen(target) + 1, initiator_size = strlen(initiator) + 1;
	struct host_row **at = slot_of(t, target, initiator), *r = *at;

	if (r)
		return r;
	r = *at = calloc(1, t->row_size + target_size + initiator_size);
	if (!r)
		return NULL;
	r->target_hash = initiator_hash(target);
	r->target = memcpy((char *)r + t->row_size, target, target_size);
	r->initiator = memcpy((char *)r + t->row_size + target_size, initiator, initiator_size);
	cds_list_add_tail(&r->link, &t->idle);
	t->nidle++;
	return r;
}

unsigned host_index_count(struct host_index *t, struct host_row *r, int sessions)
{
	t->nidle -= !r->sessions;
	r->sessions += (unsigned)sessions;
	t->nidle += !r->sessions;
	cds_list_del(&r->link);
	cds_list_add_tail(&r->link, r->sessions ? &t->active : &t->idle);
	return r->sessions;
}

void host_index_remove(struct host_index *t, struct host_row *r)
{
	assert(!r->sessions);
	*slot_of(t, r->target, r->initiator) = r->same_hash;
	cds_list_del(&r->link);
	t->nidle--;
	if (t->release)
		t->release(r);
	free(r);
}

void host_index_trim(struct host_index *t, unsigned keep)
{
	struct host_row *r, *next;

	cds_list_for_each_entry_safe(r, next, &t->idle, link) {
		if (t->nidle <= keep)
			return;
		host_index_remove(t, r);
	}
}

static void write_run(struct work *w)
{
	struct host_index *t = caa_container_of(w, struct host_index, work);

	pthread_mutex_lock(&t->lock);
	t->dirty = false;
	pthread_mutex_unlock(&t->lock);
	t->store();
}

static void write_done(struct work *w)
{
	struct host_index *t = caa_container_of(w, struct host_index, work);

	pthread_mutex_lock(&t->lock);
	t->writing = false;
	host_index_commit(t);
}

void host_index_commit(struct host_index *t)
{
	const bool begin = t->dirty && t->loaded && !t->writing;

	t->version += t->dirty;
	t->writing |= begin;
	pthread_mutex_unlock(&t->lock);
	if (!begin)
		return;
	t->work = (struct work){
		.class = WORK_RECORD, .about = t, .run = write_run, .done = write_done
	};
	work_submit(&t->work);
}
