/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/protocol/move_rights.h"

#include <assert.h>

void move_rights_add(struct move_rights *m, const struct host_rights *host, uint32_t reach,
		     uint32_t self)
{
	/* Multipath spreads writes over all sessions, so one conflict fails the host. */
	const uint32_t writable = host->all & reach;

	assert(!(host->all & ~host->some));
	if (!(reach & self)) {
		m->has_writers |= host->any;
		m->writable |= writable;
	}
	/* Also a silent host: until its sessions here are closed, it may simply go on. */
	if (host->some & self)
		m->locks_out |= ~writable;
}

uint32_t move_rights_permit(const struct move_rights *m)
{
	return ~m->locks_out & (m->has_writers ? m->writable : UINT32_MAX);
}
