/* SPDX-License-Identifier: Apache-2.0 */
/* Part of config_check.h: the key `user`, and who may read secrets. */
#include <pwd.h>

#include "target/config/config_check.h"

void check_user(struct check *k)
{
	const yaml_node_t *root = k->r->doc.root;
	struct passwd entry, *user = NULL;
	char strings[16384];

	if (!k->files || !reader_good(k->r, root, "user"))
		return;
	(void)getpwnam_r(k->c->user, &entry, strings, sizeof(strings), &user);
	if (!user) {
		reader_error_key(k->r, root, "user",
				 "'%s' does not exist (expected a user of this server; 'useradd "
				 "--system' creates one)",
				 k->c->user);
	} else if (!user->pw_uid || !user->pw_gid) {
		reader_error_key(k->r, root, "user",
				 "'%s' has the user or group ID of root (expected another user, or "
				 "no such key)",
				 k->c->user);
	} else {
		k->c->uid = user->pw_uid;
		k->c->gid = user->pw_gid;
	}
}

bool check_private(const struct check *k, mode_t mode, gid_t gid)
{
	const mode_t allowed = k->c->gid && gid == k->c->gid ? S_IRGRP : 0;

	return !(mode & (S_IRWXG | S_IRWXO) & ~allowed);
}

const char *check_private_modes(const struct check *k)
{
	return k->c->user ? "0600, or 0640 with the group of the daemon's user" : "0600";
}
