/* SPDX-License-Identifier: Apache-2.0 */
/* The document of `holdfast pr import`, as people's programs save it. */
#ifndef TARGET_CLI_DOCUMENT_H
#define TARGET_CLI_DOCUMENT_H

#include <jansson.h>

/*
 * Loads it from a file, or from standard input if that is NULL or "-". Returns a new reference, or
 * NULL after a message on stderr.
 */
json_t *cli_document(const char *file);

#endif
