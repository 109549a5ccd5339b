/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the data of a LU was replaced while it was closed (state/close_note.h), and its records
 * of outdated devices (outdated_lu.h).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backends/incomplete_file.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/random.h"
#include "target/runtime/log/log.h"
#include "target/serve/cluster/hosts.h"
#include "target/serve/manage/handover_entry.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/manage/opening.h"
#include "target/serve/manage/outdated_lu.h"
#include "target/state/state_io.h"
#include "target/state/successor.h"

/* Others may change a read-only file, and a plugin writes to its file when it closes it. */
static bool has_file_note(const struct opening *o)
{
	return o->l->path && !o->l->readonly && !o->l->handler && o->known_as;
}

static bool has_image_note(const struct opening *o)
{
	return o->l->image && !o->l->readonly && o->known_as;
}

static struct noted_file noted_file(const struct opening *o)
{
	return (struct noted_file){ opening_state(o), o->uuid, o->l->path, o->l->size };
}

static struct outdated_lu describe(const struct opening *o)
{
	return (struct outdated_lu){
		.name = o->l->name,
		.target = o->node->name,
		.disk = config_disk_id(o->l, o->uuid),
		.format = config_format_id(o->l),
		.place = { opening_state(o), o->uuid, o->l->image ? config_backing_id(o->l) : 0,
			   o->share ? cluster_name() : NULL },
	};
}

/* ---- closing --------------------------------------------------------------------------------- */

void opening_stat_closed(struct opening *o)
{
	if (o->l->path && !o->l->handler && backend_stat(o->be, o->l->path, &o->closed))
		o->closed.st_mode = 0;
}

static int note_file(const struct opening *o)
{
	const struct noted_file file = noted_file(o);

	/* The restore of an incomplete file goes on while it is closed. */
	if (!S_ISREG(o->closed.st_mode) || incomplete_file_fits((uint64_t)o->closed.st_size))
		return 0;
	return file_note_write(&file, &o->closed);
}

static int note_image(const struct opening *o)
{
	const struct mark_home home = opening_tie(o).home;
	struct image_note note;
	struct disk_mark mark;
	bool copied;
	const int err = mark_home_get(&home, &mark, &copied)
				?: image_note_load(opening_state(o), o->uuid, &note);

	if (err)
		return err == -ENODATA ? 0 : err;
	note.word = mark.born = random_u64() ?: 1;
	return mark_home_put(&home, &mark) ?: image_note_store(opening_state(o), o->uuid, &note);
}

void opening_note_closed(struct opening *o)
{
	int err = 0;

	if (mirror_note_stop(o->lu, &o->closed))
		return;
	if (has_file_note(o))
		err = note_file(o);
	else if (has_image_note(o) && backend_has_mark(o->be))
		err = note_image(o);
	if (err)
		log_warn("event=lun_unnoted lun=%s msg=\"its close cannot be recorded: %s. A copy "
			 "of its disk will count as replaced data\"",
			 o->l->name, strerror(-err));
}

/* ---- opening --------------------------------------------------------------------------------- */

static int note_failed(const struct opening *o, int r, char *err, size_t errlen)
{
	if (r)
		(void)snprintf(err, errlen, "the note of its last close in %s cannot be used: %s",
			       opening_state(o), strerror(-r));
	return r;
}

int opening_compare_file(const struct opening *o, struct tie_lun *tie, char *err, size_t errlen)
{
	const struct noted_file file = noted_file(o);
	const struct outdated_place place = describe(o).place;
	struct stat st;
	int r;

	/* The backend reports a file that it cannot reach. */
	if (!has_file_note(o) || stat(o->l->path, &st))
		return 0;
	r = admitted_list_expire(&place, file.path) ?: file_note_compare(&file, &tie->match);
	return note_failed(o, r, err, errlen);
}

void opening_renew_note(const struct opening *o, const struct tie_lun *tie)
{
	const struct noted_file file = noted_file(o);
	enum store_match match;
	struct stat st;

	if (!has_file_note(o) || tie->match != STORE_SAME || file_note_compare(&file, &match) ||
	    match != STORE_CHANGED)
		return;
	if (!successor_forget(file.state_dir, file.uuid) && !stat(file.path, &st))
		(void)!file_note_write(&file, &st);
}

int opening_compare_image(const struct opening *o, struct tie_lun *tie, struct image_note *note,
			  char *err, size_t errlen)
{
	struct disk_mark mark;
	bool copied;
	int r;

	*note = (struct image_note){ 0 };
	if (!has_image_note(o))
		return 0;
	r = image_note_load(opening_state(o), o->uuid, note);
	if (r || !note->word || !tie->home.get)
		return note_failed(o, r, err, errlen);
	r = mark_home_get(&tie->home, &mark, &copied);
	/* A clone or copy of an older snapshot has the present metadata, too. */
	if (!r && mark.born == note->word && (!copied || backend_is_migrating(o->be)))
		tie->match = STORE_SAME;
	return note_failed(o, mark_is_unread(r) ? r : 0, err, errlen);
}

static int end_image_note(const struct opening *o, struct image_note *note)
{
	const struct outdated_place place = describe(o).place;
	const uint64_t was = note->names[0];
	const int err = was && was != place.image ? outdated_files_rename(&place, was) : 0;

	if (err || (!note->word && was == place.image))
		return err;
	note->word = 0;
	image_note_name(note, place.image);
	return image_note_store(place.dir, place.uuid, note);
}

int opening_end_note(const struct opening *o, struct image_note *note, char *err, size_t errlen)
{
	int r = 0;

	if (o->l->path && !o->l->readonly && o->known_as)
		r = successor_forget(opening_state(o), o->uuid);
	else if (has_image_note(o))
		r = end_image_note(o, note);
	return note_failed(o, r, err, errlen);
}

/* ---- outdated devices ------------------------------------------------------------------------ */

int opening_open_outdated(struct opening *o, char *err, size_t errlen)
{
	const struct outdated_lu l = describe(o);
	/* Hosts are waiting for the upgrade, and state_dir may hang. */
	const bool empty =
		o->handover && o->handover->state_inherited && !o->handover->has_outdated;
	const int r = empty ? outdated_inherit(l.disk) : outdated_open(&l);

	if (r) {
		(void)snprintf(err, errlen,
			       "its list of outdated devices in %s cannot be updated: %s",
			       l.place.dir, strerror(-r));
		backend_unuse(o->be);
	}
	return r;
}

void opening_stand_by(const struct opening *o)
{
	const struct outdated_lu l = describe(o);
	const struct seat *s = &o->seat.seat;

	if (o->known_as)
		outdated_stand_by(&l, s->to[0] ? 0 : s->epoch);
}

/* Whether an offline file has outdated devices, or may get some when it is opened. */
static int may_be_outdated(const struct noted_file *file, const struct outdated_place *p, bool *may)
{
	struct outdated_list list = { 0 };
	enum store_match match;
	int err = replaced_lookup(p);

	*may = true;
	if (err != -ENOENT)
		return err;
	err = file_note_compare(file, &match) ?: outdated_list_load(p, &list);
	*may = err || list.n || match != STORE_SAME;
	free(list.v);
	return err == -EBADMSG ? 0 : err;
}

int lun_admit_offline(const struct lu *lu, const struct outdated_list *hosts, bool *recorded)
{
	const struct opening *o = lu->opening;
	const struct lu_ident *id = lu_known(lu);
	const struct outdated_place place = {
		.dir = o->shared ? STATE_CEPH "0" : daemon_state.state_dir,
		.uuid = id->uuid,
		.image = o->l->image ? config_backing_id(o->l) : 0,
	};
	const struct noted_file file = { place.dir, id->uuid, o->l->path, o->l->size };
	int err = 0;

	*recorded = o->l->image && !o->l->readonly;
	if (o->l->path && !o->l->readonly && lu_identified(id))
		err = may_be_outdated(&file, &place, recorded);
	return err ?: *recorded ? outdated_admit_later(&place, hosts, o->l->path) : 0;
}
