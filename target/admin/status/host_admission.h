/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The problems of hosts that are kept out after a recovery (manage/admission.h).
 * Any thread but a reactor, within a visit.
 */
#ifndef TARGET_STATUS_HOST_ADMISSION_H
#define TARGET_STATUS_HOST_ADMISSION_H

struct problem_list;

/* Raises one for each such host that an ACL would still let in. */
void host_admission_check(struct problem_list *problems);

#endif
