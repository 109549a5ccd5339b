/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/rbd/ceph_key.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

enum { LINE_MAX_BYTES = 1024 };

/* FNV-1a of the first word, which may be quoted or followed by a comment. */
static uint64_t key_hash(const char *text)
{
	uint64_t hash = UINT64_C(14695981039346656037);
	size_t len;

	text += strspn(text, " \t\"'");
	len = strcspn(text, " \t\r\n\"'#;");
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ (uint8_t)text[i]) * UINT64_C(1099511628211);
	return len ? hash : 0;
}

static uint64_t keyfile_hash(FILE *f)
{
	char line[LINE_MAX_BYTES];

	return fgets(line, sizeof(line), f) ? key_hash(line) : 0;
}

/* Only the user's own key counts: a change of other entries must not reopen any image. */
static uint64_t keyring_hash(FILE *f, const char *user)
{
	char line[LINE_MAX_BYTES], section[256] = "";
	uint64_t hash = 0;

	while (fgets(line, sizeof(line), f)) {
		int value = 0;

		if (sscanf(line, " [ %255[^] \t]", section) == 1)
			continue;
		if (sscanf(line, " key =%n", &value) != EOF && value &&
		    !strncmp(section, "client.", strlen("client.")) &&
		    !strcmp(section + strlen("client."), user))
			hash = key_hash(line + value);
	}
	return hash;
}

/* The first file of a list that can be opened, or NULL. Changes the list. */
static FILE *first_of(char *list)
{
	static const char separators[] = ";,= \t";
	FILE *f = NULL;

	for (char *save, *path = strtok_r(list, separators, &save); path && !f;
	     path = strtok_r(NULL, separators, &save))
		f = fopen(path, "re");
	return f;
}

/* The options are in librados's order of precedence (KeyRing::from_ceph_context). */
uint64_t ceph_key(const struct ceph *c, rados_t cluster, const char *user)
{
	char value[PATH_MAX];
	uint64_t hash;
	bool is_keyfile;
	FILE *f;

	if (!c->rados_conf_get(cluster, "key", value, sizeof(value)) && value[0])
		return key_hash(value);
	is_keyfile = !c->rados_conf_get(cluster, "keyfile", value, sizeof(value)) && value[0];
	if (!is_keyfile && c->rados_conf_get(cluster, "keyring", value, sizeof(value)))
		return 0;
	f = is_keyfile ? fopen(value, "re") : first_of(value);
	if (!f)
		return 0;
	hash = is_keyfile ? keyfile_hash(f) : keyring_hash(f, user);
	fclose(f);
	return hash;
}

bool ceph_key_changed(const struct ceph *c, rados_t cluster, const char *user, uint64_t used)
{
	const uint64_t key = ceph_key(c, cluster, user);

	return key && key != used;
}
