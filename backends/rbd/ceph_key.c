/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/rbd/ceph_key.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "target/runtime/base/fnv.h"

enum { LINE_MAX_BYTES = 1024 };

/* A key is the base64 of a 12-byte header, which begins with its le16 type, and of its secret. */
#define AES256K_PREFIX "Ag"
enum { AES256K_LEN = 60 };

struct keys {
	uint64_t hash;	  /* of the user's key; 0: there is none */
	bool has_aes256k; /* for any user */
};

/* Notes the first word, which may be quoted or followed by a comment. */
static void key_note(struct keys *keys, const char *text, bool own)
{
	size_t len;

	text += strspn(text, " \t\"'");
	len = strcspn(text, " \t\r\n\"'#;");
	if (own)
		keys->hash = len ? fnv64_bytes(FNV64_START, text, len) : 0;
	keys->has_aes256k |=
		len == AES256K_LEN && !strncmp(text, AES256K_PREFIX, strlen(AES256K_PREFIX));
}

static void keyfile_read(struct keys *keys, FILE *f)
{
	char line[LINE_MAX_BYTES];

	if (fgets(line, sizeof(line), f))
		key_note(keys, line, true);
}

/* Only the user's own key is hashed: a change of other entries must not reopen any image. */
static void keyring_read(struct keys *keys, FILE *f, const char *user)
{
	char line[LINE_MAX_BYTES], section[256] = "";

	while (fgets(line, sizeof(line), f)) {
		int value = 0;

		if (sscanf(line, " [ %255[^] \t]", section) == 1)
			continue;
		if (sscanf(line, " key =%n", &value) != EOF && value)
			key_note(keys, line + value,
				 !strncmp(section, "client.", strlen("client.")) &&
					 !strcmp(section + strlen("client."), user));
	}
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
static struct keys keys_read(const struct ceph *c, rados_t cluster, const char *user)
{
	struct keys keys = { 0 };
	char value[PATH_MAX];
	bool is_keyfile;
	FILE *f;

	if (!c->rados_conf_get(cluster, "key", value, sizeof(value)) && value[0]) {
		key_note(&keys, value, true);
		return keys;
	}
	is_keyfile = !c->rados_conf_get(cluster, "keyfile", value, sizeof(value)) && value[0];
	if (!is_keyfile && c->rados_conf_get(cluster, "keyring", value, sizeof(value)))
		return keys;
	f = is_keyfile ? fopen(value, "re") : first_of(value);
	if (!f)
		return keys;
	if (is_keyfile)
		keyfile_read(&keys, f);
	else
		keyring_read(&keys, f, user);
	fclose(f);
	return keys;
}

uint64_t ceph_key(const struct ceph *c, rados_t cluster, const char *user)
{
	return keys_read(c, cluster, user).hash;
}

bool ceph_key_has_aes256k(const struct ceph *c, rados_t cluster, const char *user)
{
	return keys_read(c, cluster, user).has_aes256k;
}

bool ceph_key_changed(const struct ceph *c, rados_t cluster, const char *user, uint64_t used)
{
	const uint64_t key = ceph_key(c, cluster, user);

	return key && key != used;
}
