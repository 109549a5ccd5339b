/* SPDX-License-Identifier: Apache-2.0 */
/* Part of steps.h: the version of a lost witness (backup/witness.h). */
#include "target/tools/recover/steps.h"

/* A server that was rebuilt from the same configuration can have the UUID, and an empty disk. */
static bool is_usable(const struct recover *r, const json_t *version, const json_t *lun)
{
	return member_is(version, "witness_of", json_get_text(r->copy, "server")) &&
	       member_is(version, "uuid", json_get_text(lun, "uuid")) &&
	       !*json_get_text(version, "damaged");
}

/* The versions of one directory are in order, whatever the clock was. Each job has its own. */
static bool replaces(const json_t *version, const char *place, const json_t *lun)
{
	return json_get_int(version, "time") > json_get_int(lun, "time") ||
	       (member_is(lun, "source", place) &&
		member_is(lun, "backup", json_get_text(version, "directory")));
}

static const json_t *take_newest(struct recover *r, json_t *lun)
{
	const json_t *chosen = NULL;
	json_t *versions, *v;
	const char *place;
	size_t i;

	json_object_foreach(r->places, place, versions)
		json_array_foreach(versions, i, v)
			if (is_usable(r, v, lun) && replaces(v, place, lun)) {
				recover_take_version(lun, place, v);
				chosen = v;
			}
	return chosen;
}

void recover_choose_witness(struct recover *r, json_t *lun)
{
	const char *name = json_get_text(lun, "name");
	const json_t *chosen;

	if (recover_lun_argument(r, name, "empty"))
		return;
	chosen = take_newest(r, lun);
	for (unsigned i = 0; !chosen && i < r->cfg->nbackups; i++)
		if (!recover_has_read(r, r->cfg->backups[i].to))
			recover_offer(recover_doubt(r,
						    "%s may have backups in %s: mount that, give "
						    "it as another source" USAGE
						    ", or add %s=empty",
						    name, r->cfg->backups[i].to, name),
				      name, "empty");
	if (!chosen)
		return;
	recover_set_fate(lun, FATE_RESTORED);
	json_put_bool(lun, "keeps_wwid", true);
	recover_note(r,
		     "the witness %s gets older contents%s. With Windows, first start a node that "
		     "ran last; with sbd, clear old messages" USAGE " (docs/recovery.md)",
		     name,
		     member_is_true(chosen, "consistent")
			     ? ""
			     : ", which changed while they were read: check any file system on it");
}
