/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bearer tokens. The text of a token is "holdfast.NAME.SECRET", with 256 random bits in hexadecimal
 * as the secret. Only its SHA-256 is stored; a secret of that strength needs no salt and no slow
 * hash. Each check reads the token's file, so a revocation needs no message to the server. Gateways
 * keep the files in their shared configuration (shared_files.h).
 *
 * Stored format, version 1: the file STATE_DIR/api/NAME.token is a JSON object with the members
 *
 *	version		1; a reader refuses any other, so a new restriction needs a new version
 *	sha256		of the token's text, 64 hexadecimal digits
 *	target		the full name
 *	directory, pool	one is a string, the other null
 *	other_directories  optional: more that have its disks. Version 0.8.0 ignores them
 *	ceph_conf, user	for the pool, or null
 *	quota		bytes, or null
 *	role		"read" or "provision"
 *	created		UTC, RFC 3339
 *
 * All functions block; any thread, any process. Those with `e` return false or NULL with *e set.
 */
#ifndef TARGET_API_TOKEN_H
#define TARGET_API_TOKEN_H

#include "target/tools/api/api.h"
#include "target/tools/txn/txn_error.h"

enum { API_TOKEN_TEXT_MAX = 9 + API_TOKEN_NAME_MAX + 1 + 64 };

bool api_token_check_name(const char *name, struct txn_error *e);
/* Returns whether the word is a role. */
bool api_token_parse_role(const char *word, enum api_role *role);

/* Stores a new token, and writes its text. Returns its description, as api_token_list() does. */
json_t *api_token_create(const struct api_daemon *d, const struct api_token *t,
			 char text[API_TOKEN_TEXT_MAX + 1], struct txn_error *e);
bool api_token_revoke(const struct api_daemon *d, const char *name, struct txn_error *e);
/* For a single server. dirs: "directory", and then the others. A revoked token stays so. */
bool api_token_set_directories(const char *state_dir, const char *name, const json_t *dirs,
			       struct txn_error *e);
/*
 * Returns a new array, sorted by name. An item has "name", "usable", and the stored members except
 * "version" and "sha256". A token whose file is damaged or too new has only the first two.
 */
json_t *api_token_list(const struct api_daemon *d, struct txn_error *e);

/*
 * text may be anything. Returns whether it is a valid token, and then fills *t. Sets *e only if
 * that cannot be known.
 */
bool api_token_verify(const struct api_daemon *d, const char *text, struct api_token *t,
		      struct txn_error *e);

/* Its directories, with "directory" as number 0. NULL: there are no more. */
const char *api_token_directory(const struct api_token *k, unsigned index);
/*
 * lun: an entry of the daemon's brief "lun list". Returns the name of its file or image, borrowed
 * from it; or NULL if it is not one of the token's disks.
 */
const char *api_token_store(const struct api_token *k, const json_t *lun);

#endif
