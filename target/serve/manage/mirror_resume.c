/* SPDX-License-Identifier: Apache-2.0 */
/* Part of mirror_parts.h: a mirror goes on after a clean stop or an upgrade. */
#include <stdio.h>
#include <string.h>

#include "target/runtime/log/log.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror_parts.h"
#include "target/serve/snapshot/provider.h"

/* No piece is being copied, so the copy has nothing behind `reached`. */
static bool describe(struct mirror *m, struct move_note *n)
{
	bool resumes;

	pthread_mutex_lock(&m->lock);
	resumes = m->state <= MIRROR_CURRENT && m->is_open && m->suspended && !m->running &&
		  !m->durable;
	if (resumes)
		*n = (struct move_note){ .size = m->size,
					 .copied = m->reached,
					 .zeroed = m->zeroed,
					 .offset = m->place.offset,
					 .copy_id = m->copy_id };
	pthread_mutex_unlock(&m->lock);
	(void)snprintf(n->path, sizeof(n->path), "%s", resumes ? m->place.path : "");
	return resumes;
}

void mirror_save(const struct lu *lu, char text[MOVE_NOTE_MAX])
{
	struct mirror *m = mirror_of(lu);
	struct move_note n;

	if (m && describe(m, &n))
		move_note_text(&n, text);
	mirror_put(m);
}

/* The mtimes have to be durable, too. */
static bool store_note(struct mirror *m, const struct stat *disk, struct move_note *n)
{
	struct stat copy;
	int err;

	mirror_sync(m);
	if (m->failed || fsync(m->to.fd) || fstat(m->to.fd, &copy))
		return false;
	n->copy_mtime = mirror_mtime_of(&copy);
	n->disk_mtime = mirror_mtime_of(disk);
	err = move_note_store(daemon_state.state_dir, m->mark.uuid, n);
	if (err)
		log_warn("event=lun_not_moved lun=%s msg=\"its progress cannot be stored: %s\"",
			 m->snapshots->l->name, strerror(-err));
	return !err;
}

bool mirror_note_stop(const struct lu *lu, const struct stat *disk)
{
	struct mirror *m = mirror_of(lu);
	struct move_note n;
	bool noted = false;

	if (!m)
		return false;
	mirror_suspend(m);
	while (!mirror_await_end(m, MIRROR_HUNG_MS) && !m->failed)
		mirror_check_hang(m);
	if (describe(m, &n))
		noted = store_note(m, disk, &n);
	mirror_put(m);
	return noted;
}

static bool has_changed(struct lu *lu, const char *path, const struct move_note *n)
{
	struct stat st;

	return n->size != backend_caps(lu->be)->size ||
	       (n->disk_mtime &&
		(backend_stat(lu->be, path, &st) || mirror_mtime_of(&st) != n->disk_mtime));
}

void mirror_resume(struct lu *lu, const char *path, const struct move_note *n)
{
	const struct store_place to = { .path = n->path, .offset = n->offset, .raw = true };
	struct mirror *m;
	struct error e;

	if (mirror_new(lu, to, &m, &e)) {
		log_warn("event=lun_not_moved lun=%s to=%s msg=%s", lu->id.name, LOG_Q(n->path),
			 LOG_Q(e.text));
		return;
	}
	m->resumed = true;
	m->copy_id = n->copy_id;
	m->copy_mtime = n->copy_mtime;
	m->zeroed = n->zeroed;
	pthread_mutex_lock(&m->lock);
	m->reached = m->probed = n->copied;
	pthread_mutex_unlock(&m->lock);
	if (has_changed(lu, path, n))
		mirror_fail(m, ERROR_FAILED, "the disk was changed while the daemon was stopped");
	pthread_mutex_lock(&m->lu_lock);
	mirror_insert_filter(m);
	pthread_mutex_unlock(&m->lu_lock);
	mirror_run(m);
	mirror_put(m);
}
