/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict on the daemon's status, for `status --check` and for `notify`. Any thread. */
#ifndef TARGET_BASE_HEALTH_H
#define TARGET_BASE_HEALTH_H

#include <jansson.h>

/* Also the exit status of `status --check`. */
enum health { HEALTH_OK, HEALTH_WARNING, HEALTH_CRITICAL };

const char *health_name(enum health level);
/*
 * Returns a new array, or NULL if memory is out. status NULL: the daemon does not answer. Each
 * problem has "level", "text" (one line, without control characters and '|') and "key", which stays
 * the same while only the figures or details in the text change.
 */
json_t *health_problems(json_t *status);
enum health health_level(const json_t *problem); /* NULL: HEALTH_OK */
const char *health_text(const json_t *problem);

#endif
