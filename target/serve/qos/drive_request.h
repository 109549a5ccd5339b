/* SPDX-License-Identifier: Apache-2.0 */
/* Work that a flow wants from a drive (drive.h). It is a member of each command. */
#ifndef TARGET_QOS_DRIVE_REQUEST_H
#define TARGET_QOS_DRIVE_REQUEST_H

#include <stdint.h>

struct drive_request {
	uint32_t cost;
	bool admitted;
	uint64_t admitted_ns;
};

#endif
