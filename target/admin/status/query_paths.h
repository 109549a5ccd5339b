/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hosts' paths as JSON, as holdfast-control(7) describes it. The results are new references, or
 * NULL if memory is out. Any thread but a reactor, within a visit.
 */
#ifndef TARGET_STATUS_QUERY_PATHS_H
#define TARGET_STATUS_QUERY_PATHS_H

#include <jansson.h>

struct problem_list;

/* The members "hosts" and "one_path" of the status. */
json_t *query_hosts_json(struct problem_list *problems);
json_t *query_one_path_json(void);
/* Each expected path. only: as in struct host_survey. */
json_t *query_paths_json(const char *only);
/* Adds the state of each host to its object in by_name; of several initiators, the worst. */
void query_put_host_states(json_t *by_name);
/* Logs the hosts that are new in "one_path". */
void query_log_paths(void);

#endif
