/* SPDX-License-Identifier: Apache-2.0 */
#include "target/upgrade/images.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backends/rbd/rbd_fence.h"
#include "backends/rbd/rbd_snapshot.h"
#include "target/cluster/cluster.h"
#include "target/config/config.h"
#include "target/loop/visit.h"
#include "target/lu/lu.h"
#include "target/manage/open.h"

enum { POLL_US = 500 };

/* Work for one image. It has a thread, which may outlast the wait for it. */
struct image_task {
	struct image_task *next;
	void (*run)(struct image_task *t);
	atomic_uint refs; /* 2 while its thread runs */
	struct lu *lu;
	bool closed;
	struct image *image;
	char name[LU_NAME_MAX + 1];
	char other[RBD_ADDRESS_MAX]; /* another client of the image; or "" */
};

/* A task for each LU with an image that is `chosen`. *missing counts those without memory. */
static struct image_task *tasks_new(bool (*chosen)(const struct lu *lu), unsigned *missing)
{
	const struct served *now = served();
	struct image_task *tasks = NULL;

	for (unsigned i = 0; i < now->nlus; i++) {
		struct image_task *t;

		if (!opening_lun(now->lus[i]->opening)->image || !chosen(now->lus[i]))
			continue;
		t = calloc(1, sizeof(*t));
		*missing += !t;
		if (!t)
			continue;
		t->next = tasks;
		t->refs = 1;
		t->lu = now->lus[i];
		(void)snprintf(t->name, sizeof(t->name), "%s", t->lu->id.name);
		tasks = t;
	}
	return tasks;
}

static void task_put(struct image_task *t)
{
	if (!--t->refs)
		free(t);
}

static void *task_main(void *arg)
{
	struct image_task *t = arg;

	t->run(t);
	task_put(t);
	return NULL;
}

static bool task_start(struct image_task *t, void (*run)(struct image_task *t))
{
	pthread_t thread;

	t->run = run;
	t->refs++;
	if (pthread_create(&thread, NULL, task_main, t)) {
		t->refs--;
		return false;
	}
	pthread_detach(thread);
	return true;
}

static bool task_wait(const struct image_task *t, uint64_t until_ms)
{
	while (t->refs > 1 && reactor_now_ms() < until_ms)
		usleep(POLL_US);
	return t->refs == 1;
}

static bool is_open(const struct lu *lu)
{
	return !backend_busy(lu->be) && opening_disk_id(lu->opening);
}

static void find_other_client(struct image_task *t)
{
	if (!image_other_client(t->image, t->other, sizeof(t->other)))
		t->other[0] = '\0';
	image_return(t->image);
}

bool images_check(unsigned ms, char *why, size_t size)
{
	const uint64_t until_ms = reactor_now_ms() + ms;
	struct image_task *tasks;
	unsigned missing = 0;
	struct visit visit;
	bool alone = true;

	visit_begin(&visit);
	tasks = tasks_new(is_open, &missing);
	for (struct image_task *t = tasks; t; t = t->next) {
		t->image = image_borrow(t->lu->be);
		if (t->image && !task_start(t, find_other_client))
			image_return(t->image);
	}
	visit_end(&visit);
	for (struct image_task *t = tasks, *next; t; t = next) {
		next = t->next;
		if (task_wait(t, until_ms) && t->other[0]) {
			alone = false;
			(void)snprintf(
				why, size,
				"another client of Ceph (%s) has the image of LUN %s open, and "
				"could take its lock during the upgrade: wait until it has "
				"closed the image, or restart the service instead",
				t->other, t->name);
		}
		task_put(t);
	}
	return alone;
}

static bool is_handed_over(const struct lu *lu)
{
	return lu->handed_over;
}

static void close_image(struct image_task *t)
{
	struct lu *lu = t->lu;

	backend_drop(lu->be);
	if (lu->share)
		share_leave(lu->share, __atomic_load_n(&lu->epoch, __ATOMIC_ACQUIRE));
	t->closed = true;
}

unsigned images_close(unsigned ms)
{
	const uint64_t until_ms = reactor_now_ms() + ms;
	unsigned open = 0;
	struct image_task *tasks = tasks_new(is_handed_over, &open);

	for (struct image_task *t = tasks; t; t = t->next)
		task_start(t, close_image);
	for (struct image_task *t = tasks, *next; t; t = next) {
		next = t->next;
		open += !task_wait(t, until_ms) || !t->closed;
		task_put(t);
	}
	return open;
}
