/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RESERVE and RELEASE with 6 and 10 bytes: SPC-2 5.5.1, 7.21 and 7.29, with the exceptions of SPC-4
 * 5.13.3 (CRH=1). They reserve the whole logical unit; extents and third parties are optional and
 * obsolete, and are refused. The reservation belongs to the nexus. It is never saved, and ends with
 * a LU reset, a target reset or the loss of the nexus (lu_change()).
 */
#include "pr/state.h"

enum { RESERVE_REFUSED = 0x13 }; /* byte 1: 3RDPTY, LONGID (10 only), EXTENT */

enum outcome { CONFLICT, NOTHING, GO_ON };

static void answer(struct lu_fx *fx, uint8_t status)
{
	fx->status = status;
	fx->sense = sense_of(SENSE_NONE);
	fx->changed = false;
	fx->persist = false;
}

/* Decides by the persistent reservations. */
static enum outcome judge(const struct pr_state *pr, const struct lu_request *rq)
{
	int i = pr_find(pr, &rq->nexus);

	/*
	 * SPC-4 5.13.3: GOOD without any effect, for holders and, under the RR types, for
	 * registrants.
	 */
	if (i >= 0 && (pr_is_holder(pr, (unsigned)i) || pr_type_registrants(pr->type)))
		return NOTHING;
	/*
	 * SPC-2 5.5.1: conflicts while any initiator is registered. Read-only hosts do not count:
	 * they would lock out hosts that reserve before they write.
	 */
	return pr->type != PR_NONE || pr_any_writer(pr, &rq->readonly_hosts) ? CONFLICT : GO_ON;
}

/* Returns true if the command goes on by the rules of SPC-2. Otherwise fx has the result. */
static bool begin(const struct lu_value *old, const struct lu_request *rq, struct lu_fx *fx)
{
	uint8_t bad = rq->cdb[1] & RESERVE_REFUSED;

	answer(fx, SAM_GOOD);
	if (bad) {
		fx->status = SAM_CHECK_CONDITION;
		/* the highest of the wrong bits */
		fx->sense = sense_field(SENSE_INVALID_FIELD_CDB, true, 1,
					31 - __builtin_clz((unsigned)bad));
		return false;
	}
	switch (judge(old->pr, rq)) {
	case CONFLICT:
		fx->status = SAM_RESERVATION_CONFLICT;
		return false;
	case NOTHING:
		return false;
	default:
		return true;
	}
}

void pr_reserve6(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
		 struct lu_fx *fx)
{
	if (!begin(old, rq, fx))
		return;
	if (old->reserved6) {
		if (!nexus_eq(&old->reserved6_by, &rq->nexus))
			fx->status = SAM_RESERVATION_CONFLICT;
		return;
	}
	next->reserved6 = true;
	next->reserved6_by = rq->nexus;
	fx->changed = true;
}

void pr_release6(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
		 struct lu_fx *fx)
{
	/* SPC-2 7.21.1: releasing a reservation that one does not hold is no error. */
	if (!begin(old, rq, fx) || !old->reserved6 || !nexus_eq(&old->reserved6_by, &rq->nexus))
		return;
	next->reserved6 = false;
	memset(&next->reserved6_by, 0, sizeof(next->reserved6_by));
	fx->changed = true;
}
