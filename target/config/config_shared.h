/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The shared configuration of a cluster of gateways: their common sections, stored once in
 * Ceph (cluster/shared_config.h). They replace the same sections of each gateway's own file.
 *
 * Format 1 of the document is a JSON object, which is never changed in memory:
 *
 *	holdfast_config	1
 *	generation	grows by one with each change, from 1
 *	id		16 random hexadecimal digits, which tell two histories apart
 *	text		YAML, with only the sections of config_shared_sections
 *	files		{NAME: TEXT}: what a single server keeps under that name in state_dir
 *	by		optional: who made this generation, for the history
 *
 * Threads that share a document copy its values instead of taking references.
 *
 * Pure. A document that is passed in may be NULL, which is generation 0.
 */
#ifndef TARGET_CONFIG_SHARED_H
#define TARGET_CONFIG_SHARED_H

#include <jansson.h>

#include "target/config/config.h"

#define CONFIG_SHARED_NAME "the shared configuration" /* in place of a file's name */
#define CONFIG_DELETING	   "deleting/"		      /* + a LUN's name: live/deletion.h */

enum {
	CONFIG_SHARED_SECTIONS = 5,
	CONFIG_SHARED_MAX = 3 << 20, /* bytes of the document as JSON */
};
extern const char *const config_shared_sections[CONFIG_SHARED_SECTIONS];

/* Whether a key of the root, or a path such as "targets[0].name", is in one of them. */
bool config_shared_has_key(const char *path);

bool config_shared_is_valid(const json_t *document);
uint64_t config_shared_generation(const json_t *document);
/* Both are borrowed. The second is NULL if there is no such file. */
json_t *config_shared_files(const json_t *document);
const char *config_shared_file(const json_t *document, const char *prefix, const char *name);
/*
 * Returns the next generation as a new reference, or NULL without memory. text NULL: it stays.
 * files, which may be NULL, has new texts, and null for each file to be removed. Both are borrowed.
 */
json_t *config_shared_next(const json_t *document, json_t *text, json_t *files);

#endif
