/* SPDX-License-Identifier: Apache-2.0 */
/* Part of replace_steps.h: the plan as a structure, and its progress in the stored plan. */
#include <assert.h>

#include "backends/label.h"
#include "target/config/config_backup.h"
#include "target/config/config_text.h"
#include "target/state/state_json.h"
#include "target/tools/recover/replace_steps.h"

json_t *replace_ranges_json(const struct rescue_ranges *list)
{
	json_t *array = json_array();

	for (unsigned i = 0; i < list->n; i++)
		json_array_append_new(array,
				      json_pack("{s:I, s:I}", "offset", (json_int_t)list->v[i].off,
						"length", (json_int_t)list->v[i].len));
	return array;
}

bool replace_ranges_parse(const json_t *array, uint64_t size, struct rescue_ranges *list)
{
	uint64_t end = 0;

	for (size_t i = 0; i < json_array_size(array); i++) {
		const uint64_t off = json_get_int(json_array_get(array, i), "offset");
		const uint64_t len = json_get_int(json_array_get(array, i), "length");

		if (off < end || off > size || off % RESCUE_BLOCK || !len || len > size - off ||
		    rescue_ranges_add(list, off, len))
			return false;
		end = off + len;
	}
	return true;
}

static void cloning_of(const json_t *plan, const json_t *lun, char out[REPLACE_CLONING_SIZE])
{
	const char *cloning = json_get_text(plan, "cloning");

	if (recover_fate(lun) == FATE_MOVED && config_is_lost(cloning))
		(void)snprintf(out, REPLACE_CLONING_SIZE, CONFIG_MOVING "%.8s",
			       cloning + strlen(CONFIG_LOST));
	else
		(void)snprintf(out, REPLACE_CLONING_SIZE, "%s", cloning);
}

const struct config_lun *replace_waiting_lun(const struct config *c, const json_t *plan,
					     const json_t *lun)
{
	const struct config_lun *l = c ? config_lun_named(c, json_get_text(lun, "name")) : NULL;
	char cloning[REPLACE_CLONING_SIZE];

	if (l && !l->cloning && member_is_true(lun, "stays_online"))
		return l->online && member_is(lun, "old_path", l->path ?: "") ? l : NULL;
	cloning_of(plan, lun, cloning);
	return l && l->cloning && !strcmp(l->cloning, cloning) ? l : NULL;
}

static const char *text_or_null(const json_t *object, const char *member)
{
	return json_string_value(json_object_get(object, member));
}

static bool decode_move(const json_t *lun, struct replace_disk *d)
{
	d->size = json_get_int(lun, "size");
	d->inode = json_get_int(lun, "inode");
	d->snapshots = json_object_get(lun, "snapshots");
	d->has_backup = json_object_get(lun, "version");
	d->live = member_is_true(lun, "stays_online");
	d->online = member_is_true(lun, "online");
	d->was_online = member_is_true(lun, "was_online");
	d->flush_failed = member_is_true(lun, "flush_failed");
	d->copied = json_get_int(lun, "copied");
	d->modified = json_get_int(lun, "modified");
	d->checksum = json_get_int(lun, "checksum");
	d->filled = member_is_true(lun, "filled");
	text_uuid(json_get_text(lun, "uuid"), d->uuid);
	return d->size && (d->readable || json_array_size(d->snapshots)) &&
	       (d->copied == d->size ||
		(d->copied < d->size && d->copied % RESCUE_BLOCK == 0 && !d->filled)) &&
	       replace_ranges_parse(json_object_get(lun, "unreadable"), d->copied, &d->unreadable);
}

static bool decode_disk(const json_t *plan, json_t *lun, struct replace_disk *d)
{
	*d = (struct replace_disk){ .item = lun,
				    .name = json_get_text(lun, "name"),
				    .old_path = json_get_text(lun, "old_path"),
				    .path = json_get_text(lun, "path"),
				    .mount = text_or_null(lun, "mount"),
				    .snapshots_dir = text_or_null(lun, "snapshots_dir"),
				    .data_offset = json_get_int(lun, "data_offset"),
				    .witness = member_is_true(lun, "witness"),
				    .moves = recover_fate(lun) == FATE_MOVED,
				    .readable = member_is_true(lun, "readable") };
	cloning_of(plan, lun, d->cloning);
	/* The result of an earlier attempt. */
	json_object_del(lun, "error");
	json_object_del(lun, "needs_consent");
	if (d->data_offset &&
	    (d->mount || d->data_offset < LABEL_MARGIN || d->data_offset % LABEL_ALIGN))
		return false;
	/* Only a device that the plan has identified is overwritten. */
	if (*d->path != '/' || !d->mount == !json_object_get(lun, "device"))
		return false;
	return d->moves ? decode_move(lun, d) : *json_get_text(lun, "version");
}

bool replace_decode(struct replacement *p)
{
	const json_t *plan = p->r->plan, *luns = json_object_get(plan, "luns");
	bool valid = config_is_lost(json_get_text(plan, "cloning"));
	json_t *lun;
	size_t i;

	assert(!p->disks);
	p->data_dir = text_or_null(plan, "data_dir");
	p->disks = must_alloc(json_array_size(luns) + 1, sizeof(*p->disks));
	json_array_foreach(luns, i, lun)
		if (valid && recover_gets_data(lun))
			valid = decode_disk(plan, lun, &p->disks[p->n++]);
	return valid ||
	       txn_fail_advice(&p->r->error, TXN_FILE, "remove it, and make a new plan",
			       "the plan in %s is damaged", PATH_IN(p->r->work, RECOVER_PLAN));
}

int replace_store(struct replacement *p, const struct replace_disk *d)
{
	if (d) {
		assert(d->moves && d->copied <= d->size && (!d->filled || d->copied == d->size));
		json_put_int(d->item, "copied", d->copied);
		json_put_int(d->item, "modified", d->modified);
		json_put_int(d->item, "checksum", d->checksum);
		json_put_bool(d->item, "filled", d->filled);
		json_put_int(d->item, "unreadable_bytes", rescue_ranges_bytes(&d->unreadable));
	}
	if (d && !d->filled)
		json_object_set_new(d->item, "unreadable", replace_ranges_json(&d->unreadable));
	return state_json_store(PATH_IN(p->r->work, RECOVER_PLAN), p->r->plan);
}

void replace_free(struct replacement *p)
{
	for (unsigned i = 0; i < p->n; i++) {
		rescue_close(&p->disks[i].source);
		free(p->disks[i].unreadable.v);
	}
	free(p->disks);
}
