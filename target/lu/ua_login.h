/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Unit attentions for nexuses that have no session when something changes. Initiators keep their
 * disks over a reconnect: one that misses WCE being set would go on without flushing.
 * shown_again.h covers changes between two openings of a LU.
 */
#ifndef TARGET_LU_MISSED_CHANGES_H
#define TARGET_LU_MISSED_CHANGES_H

#include "scsi/change.h"
#include "target/lu/lun_map.h"
#include "target/state/known_nexus.h"

/* So many of a target's known nexuses are told of a change: the most recent ones. */
enum { MISSED_NEXUS_MAX = PR_REGISTRANTS_MAX };

/*
 * If the change from old to next must not be missed, adds its unit attention to fx->ua for the
 * known nexuses of the target, but for the one that caused it. Any thread.
 */
void missed_changes_order(const char *target, const struct lu_value *old,
			  const struct lu_value *next, struct lu_fx *fx);

/* What a session has to tell a nexus that returns, and may see other LUNs or rights by now. */
struct missed_luns {
	uint32_t ua; /* 1 << enum ua, for each LUN that the session uses */
	struct lun_digest before;
};

/* Both record the event with presence_tell(). used: the session has sent a command to a LUN. */
struct missed_luns missed_luns_login(const struct lun_map *map, const struct nexus *n,
				     uint16_t tsih);
void missed_luns_logout(const struct missed_luns *m, const struct lun_map *map,
			const struct nexus *n, uint16_t tsih, bool used);

#endif
