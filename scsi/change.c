/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes of a LU's value, with one function for each kind and for each command that makes a
 * change.
 */
#include "scsi/change.h"

#include <assert.h>
#include <string.h>

#include "pr/pr.h"
#include "scsi/mode.h"
#include "scsi/table.h"

typedef void change_fn(const struct lu_value *old, const struct lu_request *rq,
		       struct lu_value *next, struct lu_fx *fx);

/*
 * Records a LU-wide event. Every nexus gets its unit attention, except `origin` if that is not
 * NULL.
 */
static void event_set(struct lu_value *next, struct lu_fx *fx, enum ua ua, uint64_t seq,
		      const struct nexus *origin)
{
	assert(seq);
	fx->event = true;
	next->events[ua] = (struct lu_event){ .seq = seq, .has_origin = origin != NULL };
	if (origin)
		next->events[ua].origin = *origin;
}

static void change_mode_select(const struct lu_value *old, const struct lu_request *rq,
			       struct lu_value *next, struct lu_fx *fx)
{
	mode_select(old, rq, next, fx);
	next->wce_changed |= old->modes.wce != next->modes.wce;
	/*
	 * The initiator that sent the command gets no unit attention (SPC-4 6.11). Values that were
	 * only saved do not change anything for others yet.
	 */
	if (memcmp(&old->modes, &next->modes, sizeof(old->modes)))
		event_set(next, fx, UA_MODE_CHANGED, rq->seq, &rq->nexus);
}

static void change_pr_out(const struct lu_value *old, const struct lu_request *rq,
			  struct lu_value *next, struct lu_fx *fx)
{
	next->pr = pr_out(old->pr, old->target, rq, fx);
}

/* clang-format off */
static const struct {
	uint8_t opcode;
	change_fn *fn;
} change_cmds[] = {
	{ 0x15, change_mode_select },	/* MODE SELECT(6) */
	{ 0x16, pr_reserve6 },		/* RESERVE(6) */
	{ 0x17, pr_release6 },		/* RELEASE(6) */
	{ 0x55, change_mode_select },	/* MODE SELECT(10) */
	{ 0x56, pr_reserve6 },		/* RESERVE(10) */
	{ 0x57, pr_release6 },		/* RELEASE(10) */
	{ 0x5f, change_pr_out },	/* PERSISTENT RESERVE OUT */
};
/* clang-format on */

static change_fn *change_cmd_find(uint8_t opcode)
{
	for (unsigned i = 0; i < sizeof(change_cmds) / sizeof(change_cmds[0]); i++)
		if (change_cmds[i].opcode == opcode)
			return change_cmds[i].fn;
	return NULL;
}

/*
 * The command waited in the LU's queue, and an earlier change may have taken its nexus's access
 * away. So the reservation is checked again, against the value to which the command applies.
 */
static void change_cmd(const struct lu_value *old, const struct lu_request *rq,
		       struct lu_value *next, struct lu_fx *fx)
{
	change_fn *fn = change_cmd_find(rq->cdb[0]);
	bool bad_sa = false;
	const struct scsi_op *op = scsi_op_find(rq->cdb, old, &bad_sa);

	assert(rq->has_nexus && fn);
	if (!op) {
		/* The LU's capabilities changed since the command was accepted. */
		fx->status = SAM_CHECK_CONDITION;
		fx->sense = sense_of(bad_sa ? SENSE_INVALID_FIELD_CDB : SENSE_INVALID_OPCODE);
		return;
	}
	if (!(lu_access(old, &rq->nexus) & 1u << op->pr)) {
		fx->status = SAM_RESERVATION_CONFLICT;
		return;
	}
	/* The sender may have become read-only while it sent the parameter list. */
	if (rq->readonly && op->flags & OP_OTHERS) {
		fx->status = SAM_CHECK_CONDITION;
		fx->sense = sense_of(SENSE_WRITE_PROTECTED);
		return;
	}
	fn(old, rq, next, fx);
}

/*
 * SAM-5 6.3.3: a reset aborts all commands, releases RESERVE(6/10), restores the saved mode values
 * and keeps persistent reservations (SPC-4 5.13.1). Every initiator gets the unit attention, also
 * the one that asked for the reset: SAM has no exception for it.
 */
static void reset_with(struct lu_value *next, struct lu_fx *fx, enum ua ua, uint64_t seq)
{
	const bool other_modes = memcmp(&next->modes, &next->saved, sizeof(next->modes)) != 0;

	next->reserved6 = false;
	memset(&next->reserved6_by, 0, sizeof(next->reserved6_by));
	next->wce_changed |= next->modes.wce != next->saved.wce;
	next->modes = next->saved;
	event_set(next, fx, ua, seq, NULL);
	fx->abort_all = true;
	fx->changed = true;
	/* Otherwise a restart would bring back what the reset has ended, and tell nobody. */
	fx->persist = other_modes;
	fx->refusable = !other_modes;
}

static void change_reset(const struct lu_value *old, const struct lu_request *rq,
			 struct lu_value *next, struct lu_fx *fx)
{
	reset_with(next, fx, UA_LU_RESET, rq->seq);
	fx->flush = old->modes.wce && !next->modes.wce;
}

static void change_target_reset(const struct lu_value *old, const struct lu_request *rq,
				struct lu_value *next, struct lu_fx *fx)
{
	reset_with(next, fx, UA_BUS_RESET, rq->seq);
	fx->flush = old->modes.wce && !next->modes.wce;
}

static void change_nexus_lost(const struct lu_value *old, const struct lu_request *rq,
			      struct lu_value *next, struct lu_fx *fx)
{
	assert(rq->has_nexus);
	if (!old->reserved6 || !nexus_eq(&old->reserved6_by, &rq->nexus))
		return;
	next->reserved6 = false;
	memset(&next->reserved6_by, 0, sizeof(next->reserved6_by));
	fx->changed = true;
	fx->refusable = false;
}

static void change_failed(const struct lu_value *old, const struct lu_request *rq,
			  struct lu_value *next, struct lu_fx *fx)
{
	next->failed = true;
	next->failed_stored = true;
	fx->changed = fx->persist = !old->failed || !old->failed_stored;
	fx->refusable = false; /* the flush has failed, even if that cannot be saved */
}

static void change_repaired(const struct lu_value *old, const struct lu_request *rq,
			    struct lu_value *next, struct lu_fx *fx)
{
	next->failed = next->failed_stored = false;
	fx->changed = fx->persist = old->failed;
}

static bool caps_eq(const struct io_caps *a, const struct io_caps *b)
{
	return a->size == b->size && a->discard_granularity == b->discard_granularity &&
	       a->atomic_max == b->atomic_max && a->align == b->align && a->extents == b->extents &&
	       a->readonly == b->readonly && a->rotational == b->rotational &&
	       a->durable == b->durable && a->discard_is_hint == b->discard_is_hint &&
	       a->io_min == b->io_min && a->io_opt == b->io_opt &&
	       a->discard_alignment == b->discard_alignment;
}

static bool active_eq(const struct lu_active *a, const struct lu_active *b)
{
	return a->n == b->n && !memcmp(a->groups, b->groups, a->n * sizeof(a->groups[0]));
}

/*
 * SBC-3 4.10: CAPACITY DATA HAS CHANGED. It also covers thin provisioning, which only READ
 * CAPACITY(16) reports. Hosts have not heard of a size yet that this gateway did not know.
 */
static bool capacity_changed(const struct lu_value *old, const struct lu_value *next)
{
	if (!old->caps.size &&
	    (!next->caps.size || old->away == LU_ELSEWHERE || next->away == LU_ELSEWHERE))
		return false;
	return old->caps.size != next->caps.size || lu_thin(old) != lu_thin(next) ||
	       lu_unmap_zeroes(old) != lu_unmap_zeroes(next);
}

static void change_caps(const struct lu_value *old, const struct lu_request *rq,
			struct lu_value *next, struct lu_fx *fx)
{
	const bool missed = !lu_identified(old->id) && (!old->soon || old->nameless);

	fx->refusable = false;
	next->caps = rq->caps;
	next->not_ready = rq->not_ready;
	next->soon = rq->soon;
	next->damaged = rq->damaged;
	next->away = rq->away;
	next->last_size = rq->last_size;
	next->active = rq->active;
	if (rq->pr) {
		next->pr = rq->pr;
		next->failed = next->failed_stored = rq->failed;
		next->stored = rq->stored;
		next->wce_changed |= rq->wce_changed;
		next->modes = next->saved = rq->has_saved ? rq->saved : old->defaults;
		if (rq->has_modes)
			next->modes = rq->modes;
	}
	if (rq->id)
		next->id = rq->id;
	mode_limit(next);
	/* The VPD pages 80h and 83h exist from now on. Until then they were missing, or BUSY. */
	if (missed && lu_identified(next->id))
		event_set(next, fx, UA_INQUIRY_CHANGED, rq->seq, NULL);
	next->nameless = missed && !lu_identified(next->id);
	if (capacity_changed(old, next))
		event_set(next, fx, UA_CAPACITY_CHANGED, rq->seq, NULL);
	if (!active_eq(&old->active, &next->active))
		event_set(next, fx, UA_ACCESS_CHANGED, rq->seq, NULL);
	fx->changed = !caps_eq(&old->caps, &next->caps) || old->not_ready != next->not_ready ||
		      old->soon != next->soon || old->damaged != next->damaged ||
		      old->away != next->away || old->last_size != next->last_size ||
		      !active_eq(&old->active, &next->active) || old->id != next->id || rq->pr;
}

/* Hosts are warned before writes fail (SBC-3 4.7.3.7.2). */
static void change_space(const struct lu_value *old, const struct lu_request *rq,
			 struct lu_value *next, struct lu_fx *fx)
{
	event_set(next, fx, UA_THIN_SOFT_THRESHOLD, rq->seq, NULL);
	fx->changed = true;
}

static void change_pr_admin(const struct lu_value *old, const struct lu_request *rq,
			    struct lu_value *next, struct lu_fx *fx)
{
	if (old->not_ready)
		fx->status = SAM_BUSY; /* another daemon may still change the saved state */
	/* never both kinds of reservation at once (SPC-2 5.5.1) */
	else if (rq->kind == LU_CHANGE_PR_IMPORT && old->reserved6)
		fx->status = SAM_RESERVATION_CONFLICT;
	else if (rq->kind == LU_CHANGE_PR_CLEAR)
		next->pr = pr_admin_clear(old->pr, fx);
	else if (rq->kind == LU_CHANGE_PR_IMPORT)
		next->pr = pr_admin_import(old->pr, rq->pr, fx);
	else
		next->pr = pr_admin_prune(old->pr, rq->pr, rq->pr_holders, fx);
}

bool lu_readonly_holders(const struct lu_value *v, const struct readonly_hosts *hosts)
{
	if (v->not_ready) /* the saved state may be another daemon's */
		return false;
	return v->reserved6 ? host_is_readonly(hosts, v->reserved6_by.initiator)
			    : pr_no_writer(v->pr, hosts);
}

static void change_owed(const struct lu_value *old, const struct lu_request *rq,
			struct lu_value *next, struct lu_fx *fx)
{
	fx->changed = fx->persist = !old->not_ready || rq->soon;
}

/*
 * Other target ports change INQUIRY data (MULTIP) and what REPORT TARGET PORT GROUPS says. Which
 * LUNs there are differs from host to host, so each session tells its own.
 */
static void change_target(const struct lu_value *old, const struct lu_request *rq,
			  struct lu_value *next, struct lu_fx *fx)
{
	const struct scsi_target *was = old->target, *is = rq->target;

	next->target = is;
	fx->changed = true;
	fx->refusable = false;
	if (was->ntpgts != is->ntpgts ||
	    memcmp(was->tpgts, is->tpgts, is->ntpgts * sizeof(*is->tpgts)))
		event_set(next, fx, UA_INQUIRY_CHANGED, rq->seq, NULL);
}

/* The 3PC bit of the standard INQUIRY data and the list of VPD pages change. */
static void change_copy_offload(const struct lu_value *old, const struct lu_request *rq,
				struct lu_value *next, struct lu_fx *fx)
{
	next->copy_offload = rq->copy_offload;
	fx->changed = old->copy_offload != next->copy_offload;
	fx->refusable = false;
	if (fx->changed)
		event_set(next, fx, UA_INQUIRY_CHANGED, rq->seq, NULL);
}

static void change_wce_unread(const struct lu_value *old, const struct lu_request *rq,
			      struct lu_value *next, struct lu_fx *fx)
{
	next->wce_changed = true;
	fx->changed = !old->wce_changed;
	fx->persist = fx->changed && !old->not_ready;
	fx->refusable = false;
}

/* clang-format off */
static change_fn *const change_kinds[] = {
	[LU_CHANGE_CMD]			= change_cmd,
	[LU_CHANGE_RESET]		= change_reset,
	[LU_CHANGE_TARGET_RESET]	= change_target_reset,
	[LU_CHANGE_NEXUS_LOST]		= change_nexus_lost,
	[LU_CHANGE_FAILED]		= change_failed,
	[LU_CHANGE_REPAIRED]		= change_repaired,
	[LU_CHANGE_CAPS]		= change_caps,
	[LU_CHANGE_SPACE]		= change_space,
	[LU_CHANGE_PR_CLEAR]		= change_pr_admin,
	[LU_CHANGE_PR_IMPORT]		= change_pr_admin,
	[LU_CHANGE_PR_PRUNE]		= change_pr_admin,
	[LU_CHANGE_OWED]		= change_owed,
	[LU_CHANGE_TARGET]		= change_target,
	[LU_CHANGE_COPY_OFFLOAD]	= change_copy_offload,
	[LU_CHANGE_WCE_UNREAD]		= change_wce_unread,
};
/* clang-format on */

void lu_change(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
	       struct lu_fx *fx)
{
	assert(old != next);
	assert((unsigned)rq->kind < sizeof(change_kinds) / sizeof(change_kinds[0]));
	*next = *old;
	fx->status = SAM_GOOD;
	fx->sense = sense_of(SENSE_NONE);
	fx->changed = fx->persist = fx->abort_all = fx->flush = fx->event = false;
	fx->refusable = true;
	fx->nabort = fx->nua = 0;
	change_kinds[rq->kind](old, rq, next, fx);
}
