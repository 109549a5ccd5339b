/* SPDX-License-Identifier: Apache-2.0 */
/* What a configuration copy (copy.h) may contain where others can read it. Pure; any thread. */
#ifndef TARGET_RECOVERY_REDACT_H
#define TARGET_RECOVERY_REDACT_H

#include <jansson.h>

/*
 * Returns a new, sealed copy without the SSH keys, and without all other secrets unless
 * keep_secrets is set. NULL: memory is out, or the text is no YAML.
 */
json_t *recovery_copy_redact(const json_t *copy, bool keep_secrets);
/*
 * Returns a configuration's text without comments, secrets, commands and the values of keys with
 * `beside_secret`, as a new string; or NULL as above. Appends only the secrets to the array
 * `secrets`, because a user name often equals a host name. The names of unknown keys stay.
 */
json_t *recovery_redact_text(const char *text, size_t len, json_t *secrets);

#endif
