/* SPDX-License-Identifier: Apache-2.0 */
/* Part of temporary.h: removes temporary LUNs and their overlays. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "target/config/config_look.h"
#include "target/config/config_backup.h"
#include "target/config/config_text.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/path.h"
#include "target/state/overlay.h"
#include "target/tools/txn/temporary.h"
#include "target/tools/txn/txn_edit.h"

/* A LUN that was renamed keeps its overlay, and two paths can lead to one file. */
static const char *other_user(struct txn *t, const struct config *cfg, const char *path)
{
	struct stat a, b;

	if (stat(path, &a))
		return NULL;
	for (unsigned i = 0; i < cfg->ntargets; i++) {
		const struct config_lun *l = cfg->targets[i].luns;

		if (config_is_temporary(&cfg->targets[i]) && strcmp(l->name, t->goal.lun) != 0 &&
		    look_answers(l->overlay, LOOK_MS) && !stat(l->overlay, &b) &&
		    a.st_dev == b.st_dev && a.st_ino == b.st_ino)
			return l->name;
	}
	return NULL;
}

/* That of the goal's LUN in this text, or where it would be by default. */
static bool delete_overlay(struct txn *t, const struct edit *text)
{
	struct config *cfg = txn_parse_quietly(t, text);
	const struct config_lun *l = cfg ? config_lun_named(cfg, t->goal.lun) : NULL;
	char name[NAME_MAX + 1], *path = NULL;
	int err = 0;

	(void)snprintf(name, sizeof(name), "%s" OVERLAY_SUFFIX, t->goal.lun);
	if (cfg)
		path = l ? must_strdup(l->overlay) : path_join(cfg->data_dir, name);
	if (path && txn_check_answers(t, "overlay", path)) {
		const char *user = other_user(t, cfg, path);

		if (!user)
			err = overlay_delete(path);
		else if (l)
			txn_fail(&t->error, TXN_REFUSED, "%s is the overlay of LUN %s", path, user);
	}
	if (err)
		txn_fail(&t->error, TXN_FAILED, "cannot delete the overlay %s: %s", path,
			 err == -EMEDIUMTYPE ? "the file has other data" : strerror(-err));
	free(path);
	config_free(cfg);
	return !t->error.kind;
}

bool txn_delete_stale_overlay(struct txn *t)
{
	return delete_overlay(t, &t->edit);
}

/* The LUN is gone in any case. */
static void delete_used_overlay(struct txn *t)
{
	if (delete_overlay(t, &t->before))
		return;
	txn_note_add(t, "WARNING: %s", t->error.message);
	txn_error_free(&t->error);
}

bool txn_backup_close(struct txn *t, const char *lun)
{
	const struct doc *d = &t->edit.doc;
	struct txn_lun l;

	/* An interrupted command may have left the overlay. */
	if (!txn_has_lun(t, lun) && text_is_lun_name(lun) && !t->options.dry_run) {
		t->goal.lun = must_strdup(lun);
		if (!delete_overlay(t, &t->before))
			return false;
	}
	if (!txn_find_lun(t, lun, &l))
		return false;
	if (!txn_text(t, l.map, "overlay"))
		return txn_fail_advice(&t->error, TXN_REFUSED,
				       "'holdfast backup list' shows the temporary LUNs",
				       "LUN %s is not a temporary LUN", l.name);
	if (!txn_check_no_target_backup(t, txn_text(t, l.target, "name")))
		return false;
	t->goal = (struct txn_goal){ .lun = must_strdup(l.name), .verify = delete_used_overlay };
	txn_note(t, "the writes to LUN %s %s discarded; the backup is unchanged", l.name,
		 t->options.dry_run ? "would be" : "are");
	return txn_edited(t,
			  edit_drop(&t->edit, d->root, "targets", txn_target_index(t, l.target))) &&
	       txn_prune_exclusions(t);
}
