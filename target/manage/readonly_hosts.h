/* SPDX-License-Identifier: Apache-2.0 */
/* Which initiators the configuration in force restricts to reading a LU. */
#ifndef TARGET_LU_READONLY_HOSTS_H
#define TARGET_LU_READONLY_HOSTS_H

#include "scsi/change.h"

struct lu;

/*
 * The result may be asked on any reactor, as long as the LU lives. An initiator that may not use
 * the LU at all is not in it.
 */
struct readonly_hosts readonly_hosts_of(const struct lu *lu);

#endif
