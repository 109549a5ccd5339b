/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of replace_steps.h: API tokens follow their disks. Before the first disk moves, a token also
 * gets the new directories. After the last one, it loses those that its disks have left.
 */
#include "target/config/config_lookup.h"
#include "target/tools/api/token.h"
#include "target/tools/recover/replace_steps.h"

static json_t *read_tokens(struct recover *r)
{
	return api_token_list(&(struct api_daemon){ .state_dir = r->old->state_dir }, &r->error);
}

/* A new array. The first is the one for new disks. */
static json_t *directories_of(const json_t *token)
{
	json_t *dirs = json_array();

	if (*json_get_text(token, "directory"))
		json_array_append(dirs, json_object_get(token, "directory"));
	json_array_extend(dirs, json_object_get(token, "other_directories"));
	return dirs;
}

static bool is_directly_in(const char *path, const char *dir)
{
	const size_t len = strlen(dir);

	return path && !strncmp(path, dir, len) && strrchr(path, '/') == path + len;
}

static bool is_in_any(const char *path, const json_t *dirs)
{
	for (size_t i = 0; i < json_array_size(dirs); i++)
		if (is_directly_in(path, json_string_value(json_array_get(dirs, i))))
			return true;
	return false;
}

static bool is_data_lun_of(const json_t *token, const json_t *lun)
{
	return member_is(lun, "target", json_get_text(token, "target")) &&
	       !member_is_true(lun, "witness") && recover_gets_data(lun);
}

/* The first data LUN of the token's target that is in dir. With `skipped`, not one of those. */
static const char *find_disk_in(const struct config *c, const json_t *token, const char *dir,
				const json_t *skipped)
{
	const struct config_target *t = config_target_named(c, json_get_text(token, "target"), 0);

	for (unsigned i = 0; t && i < t->nluns; i++)
		if (t->luns[i].type != LUN_WITNESS && is_directly_in(t->luns[i].path, dir) &&
		    !json_has_text(skipped, t->luns[i].name))
			return t->luns[i].name;
	return NULL;
}

/* ---- the plan -------------------------------------------------------------------------------- */

/* Appends the directories to which the token's disks go, and their names to `own`. */
static void find_destinations(struct recover *r, const json_t *token, json_t *dirs, json_t *own)
{
	json_t *present = directories_of(token), *lun;
	size_t i;

	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		char *dir;

		if (!is_data_lun_of(token, lun) ||
		    !is_in_any(json_get_text(lun, "old_path"), present))
			continue;
		json_array_append(own, json_object_get(lun, "name"));
		dir = path_dir(json_get_text(lun, "path"));
		if (json_object_get(lun, "device"))
			recover_doubt(
				r,
				"the client of token %s would lose %s, because a token reaches "
				"only files" USAGE ". --force moves it all the same",
				json_get_text(token, "name"), json_get_text(lun, "name"));
		else if (!json_has_text(dirs, dir))
			json_array_append_new(dirs, json_text(dir));
		free(dir);
	}
	json_decref(present);
}

static void plan_token(struct recover *r, const json_t *token)
{
	const char *name = json_get_text(token, "name");
	json_t *present = directories_of(token), *dirs = json_array(), *own = json_array();
	json_t *mapped = recover_map(r, json_get_text(token, "directory")), *dir;
	size_t count = json_array_size(present), i;

	find_destinations(r, token, dirs, own);
	json_array_foreach(dirs, i, dir) {
		const char *text = json_string_value(dir);
		const char *foreign = find_disk_in(r->cfg, token, text, own);

		if (json_has_text(present, text))
			continue;
		count++;
		recover_note(r, "token %s follows its disks to %s", name, text);
		if (foreign)
			recover_doubt(r,
				      "the client of token %s would also get %s, which is in %s. "
				      "Choose another directory" USAGE " (or add --force)",
				      name, foreign, text);
	}
	if (count > 1 + API_OTHER_DIRECTORIES_MAX)
		recover_obstacle(r, "the disks of token %s would be in more than %d directories",
				 name, 1 + API_OTHER_DIRECTORIES_MAX);
	if (json_array_size(dirs))
		json_object_set(json_object_get(r->plan, "tokens"), name, dirs);
	else if (mapped && !member_is(token, "directory", json_string_value(mapped)))
		recover_note(r, "token %s creates its disks in %s: replace it with a token for %s",
			     name, json_get_text(token, "directory"), json_string_value(mapped));
	json_decref(mapped);
	json_decref(own);
	json_decref(dirs);
	json_decref(present);
}

bool replace_plan_tokens(struct recover *r)
{
	json_t *tokens = read_tokens(r), *token;
	size_t i;

	json_object_set_new(r->plan, "tokens", json_object());
	json_array_foreach(tokens, i, token)
		if (*json_get_text(token, "directory"))
			plan_token(r, token);
	json_decref(tokens);
	return !r->error.kind;
}

/* ---- applying it ----------------------------------------------------------------------------- */

static void add_directories(json_t *dirs, const json_t *planned)
{
	for (size_t i = 0; i < json_array_size(planned); i++)
		if (!json_has_text(dirs, json_string_value(json_array_get(planned, i))))
			json_array_append(dirs, json_array_get(planned, i));
}

/* One stays in any case. */
static void drop_empty_directories(const struct config *c, const json_t *token, json_t *dirs)
{
	for (size_t i = 0; i < json_array_size(dirs) && json_array_size(dirs) > 1;)
		if (find_disk_in(c, token, json_string_value(json_array_get(dirs, i)), NULL))
			i++;
		else
			json_array_remove(dirs, i);
}

bool replace_update_tokens(struct recover *r, bool finished)
{
	const json_t *plan = json_object_get(r->plan, "tokens");
	json_t *tokens = json_object_size(plan) ? read_tokens(r) : NULL, *token;
	size_t i;

	json_array_foreach(tokens, i, token) {
		const json_t *planned = json_object_get(plan, json_get_text(token, "name"));
		json_t *dirs = directories_of(token);

		if (planned && json_array_size(dirs) && !r->error.kind) {
			if (finished)
				drop_empty_directories(r->cfg, token, dirs);
			else
				add_directories(dirs, planned);
			api_token_set_directories(r->old->state_dir, json_get_text(token, "name"),
						  dirs, &r->error);
		}
		json_decref(dirs);
	}
	json_decref(tokens);
	return !r->error.kind;
}
