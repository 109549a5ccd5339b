/* SPDX-License-Identifier: Apache-2.0 */
/* Backup jobs as JSON; see holdfast-control(7). Any thread but a reactor's, within a visit. */
#ifndef TARGET_STATUS_QUERY_BACKUP_H
#define TARGET_STATUS_QUERY_BACKUP_H

#include <jansson.h>

struct problem_list;

/* {"jobs": [...], "warnings": [...]}, as a new reference. */
json_t *query_backups_json(struct problem_list *problems);

#endif
