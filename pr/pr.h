/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Persistent reservations (SPC-4 5.13) as a value. pr_out() takes the old value and a request and
 * returns the new value, the status and the effects. The value is one block of variable length
 * without pointers, so it can be saved, sent and compared as bytes.
 */
#ifndef PR_PR_H
#define PR_PR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "scsi/change.h"
#include "scsi/cursor.h"
#include "scsi/gate.h"
#include "scsi/nexus.h"
#include "scsi/sense.h"

/* SPC-4 table 64. */
enum pr_type {
	PR_NONE = 0,
	PR_WRITE_EXCLUSIVE = 1,
	PR_EXCLUSIVE_ACCESS = 3,
	PR_WRITE_EXCLUSIVE_RO = 5,
	PR_EXCLUSIVE_ACCESS_RO = 6,
	PR_WRITE_EXCLUSIVE_AR = 7,
	PR_EXCLUSIVE_ACCESS_AR = 8,
};

extern const struct pr_state *const pr_none; /* nothing registered, generation 0 */

size_t pr_state_size(const struct pr_state *s); /* size of this value, bytes */
size_t pr_state_max(void);			/* size of the largest value, bytes */

/*
 * Returns the command classes (1 << enum pr_class) that `who` may use under persistent
 * reservations. lu_access() adds RESERVE(6). Pure.
 */
uint32_t pr_access(const struct pr_state *s, const struct nexus *who);

/* Return whether any I_T nexus is registered, and whether this one is. */
bool pr_any(const struct pr_state *s);
bool pr_registered(const struct pr_state *s, const struct nexus *who);

/*
 * Returns whether there is a reservation that gives write access to read-only hosts only, so that
 * nobody can write.
 */
bool pr_no_writer(const struct pr_state *s, const struct readonly_hosts *hosts);

/*
 * Executes PERSISTENT RESERVE OUT. rq has the CDB and the parameter list. target has the portal
 * group tags for ALL_TG_PT and SPEC_I_PT. fx is used as in lu_change(): status, sense, changed,
 * persist, abort[] and ua[]. If fx->changed is set, the new value is in fx->pr_buf. Returns the new
 * value, or old if nothing changed.
 */
const struct pr_state *pr_out(const struct pr_state *old, const struct scsi_target *target,
			      const struct lu_request *rq, struct lu_fx *fx);

/*
 * The administrator removes all registrations and the reservation, like CLEAR (SPC-4 5.13.11.2.7).
 * Every registered nexus gets a unit attention. fx must be initialised as in lu_change(). Returns
 * the new value, or old if nothing changed.
 */
const struct pr_state *pr_admin_clear(const struct pr_state *old, struct lu_fx *fx);

/*
 * The administrator replaces old with `value`, which must be canonical (state.h). This is one
 * change, and its PRGENERATION is higher than both. A nexus that loses its registration or its
 * reservation gets a unit attention as after PREEMPT. fx as for pr_admin_clear(). Returns the new
 * value, or old if both are the same.
 */
const struct pr_state *pr_admin_import(const struct pr_state *old, const struct pr_state *value,
				       struct lu_fx *fx);

/*
 * The administrator removes the registrations that are in `gone` with the same key. A host that has
 * registered a new key since then keeps it. Holders of the reservation are kept unless `holders` is
 * set; without a holder the reservation is released. fx as for pr_admin_clear(). Returns the new
 * value, or old if nothing changed.
 */
const struct pr_state *pr_admin_prune(const struct pr_state *old, const struct pr_state *gone,
				      bool holders, struct lu_fx *fx);

/*
 * Executes PERSISTENT RESERVE IN: writes the answer for service action sa to out, which truncates
 * it to the allocation length. Returns false for an unknown service action.
 */
bool pr_in(const struct pr_state *s, const struct scsi_target *target, uint8_t sa,
	   struct wcur *out);

/* Returns the length of the whole answer for s and sa, in bytes. */
size_t pr_in_max(const struct pr_state *s, uint8_t sa);

/*
 * RESERVE(6/10) and RELEASE(6/10) of SPC-2, with the CRH rules of SPC-4 (CRH=1 in REPORT
 * CAPABILITIES). They set fx like lu_change().
 */
void pr_reserve6(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
		 struct lu_fx *fx);
void pr_release6(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
		 struct lu_fx *fx);

/*
 * The persistent image has a version, a checksum and a fixed byte order. pr_image_put() returns its
 * length, or 0 if cap is too small. pr_image_get() parses an image into buf and returns false if
 * anything in it is wrong.
 */
size_t pr_image_max(void);
size_t pr_image_put(const struct pr_state *s, uint8_t *out, size_t cap);
bool pr_image_get(const uint8_t *in, size_t len, struct pr_state *buf, size_t cap);

#endif
