/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/known_nexus.h"

#include <pthread.h>
#include <stdlib.h>
#include <urcu/hlist.h>
#include <urcu/list.h>

#include "target/base/record.h"
#include "target/state/state_file.h"

enum { BUCKETS = 1024 };

struct known {
	struct cds_list_head by_age;
	uint32_t target_crc;
	struct cds_hlist_node in_bucket;
	struct lun_digest seen;
	struct nexus nexus;
	char target[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct cds_hlist_head buckets[BUCKETS];
static CDS_LIST_HEAD(all); /* oldest first */
static unsigned count;

static uint32_t text_crc(const char *s)
{
	return state_crc(s, strlen(s));
}

static bool is_of(const struct known *k, const char *target, uint32_t crc)
{
	return k->target_crc == crc && !strcmp(k->target, target);
}

static void forget(struct known *k)
{
	cds_list_del(&k->by_age);
	cds_hlist_del(&k->in_bucket);
	count--;
	free(k);
}

/* Locked. Finds or makes the entry; NULL: out of memory. */
static struct known *entry_of(const char *target, const struct nexus *n)
{
	const uint32_t crc = text_crc(target);
	const uint32_t hash =
		crc + text_crc(n->initiator) + state_crc(n->isid, sizeof(n->isid)) + n->tpgt;
	struct cds_hlist_head *bucket = &buckets[hash % BUCKETS];
	const size_t size = strlen(target) + 1;
	struct known *k;

	/* cds_hlist_for_each_entry() subtracts from the final NULL, which is undefined. */
	for (struct cds_hlist_node *at = bucket->next; at; at = at->next) {
		k = cds_hlist_entry(at, struct known, in_bucket);
		if (is_of(k, target, crc) && nexus_eq(&k->nexus, n))
			return k;
	}
	k = calloc(1, sizeof(*k) + size);
	if (!k)
		return NULL;
	k->target_crc = crc;
	k->nexus = *n;
	memcpy(k->target, target, size);
	cds_hlist_add_head(&k->in_bucket, bucket);
	cds_list_add_tail(&k->by_age, &all);
	count++;
	return k;
}

struct lun_digest known_nexus_put(const char *target, const struct nexus *n, struct lun_digest seen)
{
	struct lun_digest before = { 0 };
	struct known *k;

	pthread_mutex_lock(&lock);
	k = entry_of(target, n);
	if (k) {
		before = k->seen;
		if (seen.luns)
			k->seen = seen;
		cds_list_del(&k->by_age);
		cds_list_add_tail(&k->by_age, &all);
	}
	if (count > KNOWN_NEXUS_MAX)
		forget(cds_list_first_entry(&all, struct known, by_age));
	pthread_mutex_unlock(&lock);
	return before;
}

void known_nexus_each(const char *target, unsigned max,
		      void (*fn)(void *arg, const struct nexus *n), void *arg)
{
	const uint32_t crc = text_crc(target);
	struct known *k;
	unsigned left = 0;

	pthread_mutex_lock(&lock);
	cds_list_for_each_entry(k, &all, by_age)
		left += is_of(k, target, crc);
	cds_list_for_each_entry(k, &all, by_age)
		if (is_of(k, target, crc) && left-- <= max)
			fn(arg, &k->nexus);
	pthread_mutex_unlock(&lock);
}

static const struct record_member members[] = {
	RECORD_TEXT(struct known, nexus.initiator), RECORD_BYTES(struct known, nexus.isid),
	RECORD_NUMBER(struct known, nexus.tpgt),    RECORD_NUMBER(struct known, seen.luns),
	RECORD_NUMBER(struct known, seen.readonly), { 0 },
};

void known_nexus_save(struct record_out *out)
{
	const struct known *k;

	pthread_mutex_lock(&lock);
	cds_list_for_each_entry(k, &all, by_age) {
		record_begin(out, "known nexus");
		record_put_text(out, "target", k->target);
		record_put_members(out, members, k);
	}
	pthread_mutex_unlock(&lock);
}

void known_nexus_restore(const struct record_in *rec)
{
	struct record_entry e = { 0 };

	while (record_next(rec, "known nexus", &e)) {
		const char *target = record_text(&e, "target");
		struct known k = { 0 };

		record_get_members(&e, members, &k);
		if (!e.bad)
			known_nexus_put(target, &k.nexus, k.seen);
	}
}

void known_nexus_clear(void)
{
	struct known *k, *next;

	pthread_mutex_lock(&lock);
	cds_list_for_each_entry_safe(k, next, &all, by_age)
		forget(k);
	pthread_mutex_unlock(&lock);
}
