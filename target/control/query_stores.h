/* SPDX-License-Identifier: Apache-2.0 */
/* The space of the file systems and Ceph pools that hold LUNs. */
#ifndef TARGET_CONTROL_QUERY_STORES_H
#define TARGET_CONTROL_QUERY_STORES_H

#include "target/control/query.h"

/* The member "stores" of the status, a new array. Any thread but a reactor; does not block. */
json_t *query_stores_json(const struct query_lu *v, unsigned n);

#endif
