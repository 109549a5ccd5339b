/* SPDX-License-Identifier: Apache-2.0 */
/* Walks up from degraded arrays, so a healthy server reads one file per array and none per LUN. */
#include "target/health/raid.h"

#include <glob.h>
#include <stdlib.h>

#include "target/base/json.h"
#include "target/base/sysfs.h"

enum { WORD_MAX = 32 }; /* bytes */

static const char *sysfs_root(void)
{
	return getenv("HOLDFAST_SYSFS") ?: "/sys";
}

/* Returns out, or "" if the attribute is missing. */
static const char *attribute(const char *dir, const char *name, char out[WORD_MAX])
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s", dir, name) >= PATH_MAX)
		return "";
	return file_line(path, "", out, WORD_MAX) ? out : "";
}

/* Appends the "MAJOR:MINOR" in each file that matches in the directory of a device. */
static void queue_devices(json_t *queue, const char *device, const char *pattern)
{
	char path[PATH_MAX], number[WORD_MAX];
	glob_t found;

	(void)snprintf(path, sizeof(path), "%s/dev/block/%s/%s", sysfs_root(), device, pattern);
	if (glob(path, GLOB_NOSORT, NULL, &found))
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (file_line(found.gl_pathv[i], "", number, sizeof(number)))
			json_array_append_new(queue, json_string(number));
	globfree(&found);
}

/* A new object, whose keys are the "MAJOR:MINOR" of the array and of all devices built on it. */
static json_t *devices_above(const char *dir)
{
	char number[WORD_MAX];
	json_t *queue = json_pack("[s]", attribute(dir, "dev", number)), *all = json_object();

	for (size_t i = 0; all && i < json_array_size(queue); i++) {
		const char *device = json_string_value(json_array_get(queue, i));

		if (!*device || json_object_get(all, device))
			continue;
		json_put_bool(all, device, true);
		queue_devices(queue, device, "*[0-9]/dev"); /* partitions */
		queue_devices(queue, device, "holders/*/dev");
	}
	json_decref(queue);
	return all;
}

/* Writes a phrase such as "LUN a and 2 more". Returns false if the array has no user. */
static bool name_users(const char *dir, const struct raid_user *users, unsigned n, char *out,
		       size_t size)
{
	json_t *above = devices_above(dir);
	char number[WORD_MAX], more[WORD_MAX] = "";
	const char *first = NULL;
	unsigned count = 0;

	for (const struct raid_user *u = users; u < users + n; u++) {
		(void)snprintf(number, sizeof(number), "%u:%u", major(u->dev), minor(u->dev));
		if (json_object_get(above, number) && !count++)
			first = u->lun;
	}
	json_decref(above);
	if (count > 1)
		(void)snprintf(more, sizeof(more), " and %u more", count - 1);
	(void)snprintf(out, size, "%s%s%s", first ? "LUN " : "", first ?: "state_dir", more);
	return count;
}

/* A check, a resync and a spare disk leave "degraded" at 0. RAID 0 lacks the attribute. */
static void check_array(json_t *list, const char *dir, const struct raid_user *users, unsigned n)
{
	char word[WORD_MAX], names[PATH_MAX];
	const long missing = strtol(attribute(dir, "md/degraded", word), NULL, 10);
	const char *name = basename(dir);
	bool rebuilds;

	if (missing <= 0 || !name_users(dir, users, n, names, sizeof(names)))
		return;
	rebuilds = !strcmp(attribute(dir, "md/sync_action", word), "recover");
	json_array_append_new(
		list, json_pack("{s:s, s:s, s:i, s:o, s:s}", "kind", "raid_degraded", "subject",
				name, "degree", (int)missing, "text",
				json_sprintf("the RAID %s below %s is degraded by %ld disk%s", name,
					     names, missing, missing == 1 ? "" : "s"),
				"advice",
				rebuilds ? "it is being rebuilt; see /proc/mdstat"
					 : "see /proc/mdstat, and replace the disk"));
}

json_t *raid_warnings(const struct raid_user *users, unsigned n)
{
	json_t *list = json_array();
	char pattern[PATH_MAX];
	glob_t found;

	(void)snprintf(pattern, sizeof(pattern), "%s/block/md*", sysfs_root());
	if (glob(pattern, 0, NULL, &found))
		return list;
	for (size_t i = 0; i < found.gl_pathc; i++)
		check_array(list, found.gl_pathv[i], users, n);
	globfree(&found);
	return list;
}
