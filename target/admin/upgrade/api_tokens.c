/* SPDX-License-Identifier: Apache-2.0 */
/* The format of the files is that of tools/api/token.h. */
#include "target/admin/upgrade/api_tokens.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_lookup.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/path.h"
#include "target/state/state_json.h"

/* A cancelled move leaves a token with other directories that have no disk. */
static const char *disk_in_other_directory(const struct config *c, const json_t *token)
{
	const struct config_target *t = config_target_named(c, json_get_text(token, "target"), 0);
	const char *found = NULL;

	for (unsigned i = 0; t && !found && i < t->nluns; i++) {
		const struct config_lun *l = &t->luns[i];
		char *dir = l->path && l->type != LUN_WITNESS ? path_dir(l->path) : NULL;

		if (dir && json_has_text(json_object_get(token, "other_directories"), dir))
			found = l->name;
		free(dir);
	}
	return found;
}

/* No version uses a token that cannot be read. */
static bool check_token(const struct config *c, const char *dir, const char *file, char *why,
			size_t size)
{
	const char *suffix = strrchr(file, '.') ?: "", *disk = NULL;
	char *path = path_join(dir, file);
	json_t *token = NULL;

	if (!strcmp(suffix, ".token") && !state_json_load(path, "version", 1, &token))
		disk = disk_in_other_directory(c, token);
	if (disk)
		(void)snprintf(
			why, size,
			"with the installed version, the client of token %.*s would lose LUN "
			"%s: move all disks of that token into one directory, or add --force",
			(int)(suffix - file), file, disk);
	json_decref(token);
	free(path);
	return !disk;
}

bool tokens_have_one_directory(const struct config *c, char *why, size_t size)
{
	char *path = path_join(c->state_dir, "api");
	DIR *dir = opendir(path);
	bool good = true;

	for (const struct dirent *entry; dir && good && (entry = readdir(dir));)
		good = check_token(c, path, entry->d_name, why, size);
	if (dir)
		closedir(dir);
	free(path);
	return good;
}
