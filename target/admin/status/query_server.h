/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checks of state_dir, the configuration copies, open targets and the limit of sessions. The
 * results are new references to members of the status (holdfast-control(7)). Any thread but a
 * reactor, within a visit; none blocks.
 */
#ifndef TARGET_STATUS_QUERY_SERVER_H
#define TARGET_STATUS_QUERY_SERVER_H

#include <jansson.h>
#include <stdint.h>

struct config;
struct problem_list;

json_t *query_state_dir_json(struct problem_list *problems);
json_t *query_config_copy_json(struct problem_list *problems);
/* Targets that everybody may write to, and nobody has said that this is meant. */
json_t *query_open_targets_json(struct problem_list *problems, const struct config *cfg);
/* max: limits.sessions. */
void query_check_sessions(struct problem_list *problems, uint64_t sessions, uint64_t max);

#endif
