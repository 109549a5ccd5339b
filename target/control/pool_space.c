/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/pool_space.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/backend.h"
#include "backends/rbd/rbd_pool.h"
#include "target/base/deadline.h"
#include "target/base/job.h"
#include "target/config/config.h"

enum {
	FIRST_MS = 25000, /* the LUNs are opened first */
	EVERY_MS = 300000,
	TEXT_MAX = 512,
};

/* Never freed, because a job may hang with it. The texts are constant. */
struct known_pool {
	struct known_pool *next;
	char name[TEXT_MAX], ceph_conf[TEXT_MAX], user[TEXT_MAX];
	uint64_t used, avail;
	uint64_t due_ms; /* UINT64_MAX while its job runs */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct known_pool *pools;

int pool_space_read(const struct backend_options *place, uint64_t *used, uint64_t *avail, char *why,
		    size_t size)
{
	json_int_t stored, max_avail;
	json_t *report, *pool;
	const char *name;
	char *text;
	size_t i;
	int err = pool_report(place, &text, why, size);

	*used = *avail = 0;
	if (err)
		return err;
	report = json_loads(text, 0, NULL);
	/* Without a manager, Ceph reports no pools at all. */
	err = report && !json_array_size(json_object_get(report, "pools")) ? 0 : -ENXIO;
	json_array_foreach(json_object_get(report, "pools"), i, pool)
		if (!json_unpack(pool, "{s:s, s:{s:I, s:I}}", "name", &name, "stats", "stored",
				 &stored, "max_avail", &max_avail) &&
		    !strcmp(name, place->pool)) {
			*used = (uint64_t)stored;
			*avail = (uint64_t)max_avail;
			err = 0;
		}
	if (err)
		(void)snprintf(why, size, "Ceph reports no pool %.300s", place->pool);
	json_decref(report);
	free(text);
	return err;
}

static void refresh(void *arg)
{
	struct known_pool *p = arg;
	const struct backend_options place = { .pool = p->name,
					       .ceph_conf = p->ceph_conf,
					       .user = p->user };
	uint64_t used, avail;
	char why[TEXT_MAX];

	/* The states of its LUNs report a Ceph that fails. */
	(void)pool_space_read(&place, &used, &avail, why, sizeof(why));
	pthread_mutex_lock(&lock);
	p->used = used;
	p->avail = avail;
	p->due_ms = monotonic_ms() + EVERY_MS;
	pthread_mutex_unlock(&lock);
}

static struct known_pool *find_or_add(const struct config_lun *l)
{
	struct known_pool wanted = { pools, .due_ms = monotonic_ms() + FIRST_MS }, *p;

	(void)snprintf(wanted.name, TEXT_MAX, "%s", l->pool);
	(void)snprintf(wanted.ceph_conf, TEXT_MAX, "%s", l->ceph_conf);
	(void)snprintf(wanted.user, TEXT_MAX, "%s", l->user ?: CONFIG_CEPH_USER);
	for (p = pools; p; p = p->next)
		if (!strcmp(p->name, wanted.name) && !strcmp(p->ceph_conf, wanted.ceph_conf) &&
		    !strcmp(p->user, wanted.user))
			return p;
	p = malloc(sizeof(*p));
	if (p) {
		*p = wanted;
		pools = p;
	}
	return p;
}

void pool_space_recent(const struct config_lun *l, uint64_t *used, uint64_t *avail)
{
	struct known_pool *p;

	pthread_mutex_lock(&lock);
	p = find_or_add(l);
	*used = p ? p->used : 0;
	*avail = p ? p->avail : 0;
	if (p && monotonic_ms() >= p->due_ms && !job_spawn(JOB_PROBE, refresh, p))
		p->due_ms = UINT64_MAX;
	pthread_mutex_unlock(&lock);
}
