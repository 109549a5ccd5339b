/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/snapshot/follow.h"

#include <stdlib.h>

#include "target/runtime/log/log.h"
#include "target/serve/snapshot/local.h"

bool snapshot_follow_begin(struct snapshot_set *s)
{
	bool idle;

	pthread_mutex_lock(&s->lock);
	idle = !s->jobs && !s->changing;
	s->changing |= idle;
	pthread_mutex_unlock(&s->lock);
	return idle;
}

void snapshot_follow_cancel(struct snapshot_set *s)
{
	pthread_mutex_lock(&s->lock);
	s->changing = false;
	pthread_mutex_unlock(&s->lock);
}

void snapshot_follow_prepare(struct snapshot_set *s, const struct config_lun *next,
			     const char *data_dir)
{
	struct error e;
	struct chain *c;
	int err;

	if (!s->provider)
		return;
	c = chain_of(s);
	err = catalog_lock(s, &e);
	if (!err) {
		err = catalog_copy_bookmarks(s, next, data_dir, &e);
		catalog_unlock(s);
	}
	if (err)
		log_warn("event=snapshot_chain_broken lun=%s msg=%s", s->l->name, LOG_Q(e.text));
	sleep_lock(&c->lock);
	free(c->copy_path);
	c->copy_path = strdup(next->path);
	pthread_mutex_unlock(&c->lock);
}

void snapshot_follow_commit(struct snapshot_set *s)
{
	if (s->provider)
		chain_of(s)->follows_copy = true;
}
