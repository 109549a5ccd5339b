/* SPDX-License-Identifier: Apache-2.0 */
/* Reports outdated devices (manage/outdated.h). Any thread but a reactor, within a visit. */
#ifndef TARGET_STATUS_OUTDATED_HOSTS_H
#define TARGET_STATUS_OUTDATED_HOSTS_H

#include <jansson.h>

struct lu;
struct problem_list;

/* Raises a problem for each host that is logged in, and has an outdated device. */
void outdated_hosts_check(struct problem_list *problems);
/* A new array of the initiators that must create a new device before they write to an open LU. */
json_t *outdated_hosts_of(const struct lu *lu);

#endif
