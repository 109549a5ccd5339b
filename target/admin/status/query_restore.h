/* SPDX-License-Identifier: Apache-2.0 */
/* Disks that are served while they are restored. Any thread but a reactor's, within a visit. */
#ifndef TARGET_STATUS_QUERY_RESTORE_H
#define TARGET_STATUS_QUERY_RESTORE_H

#include <jansson.h>

struct lu;
struct problem_list;

/* The member "restore" of a LUN in holdfast-control(7), as a new reference. */
json_t *query_restore_json(const struct lu *lu);
void query_restores_check(struct problem_list *problems);

#endif
