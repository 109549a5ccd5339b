/* SPDX-License-Identifier: Apache-2.0 */
#include "witness/doctor.h"

/* The random format of RFC 7143 11.12.5 with the qualifier "HD", as in target/tools/doctor/io.c. */
bool witness_doctor_isid(const uint8_t isid[6])
{
	return isid[0] == 0x80 && isid[4] == 'H' && isid[5] == 'D';
}

bool witness_node_listed(const struct witness_picture *p, unsigned node)
{
	const struct witness_node *n = &p->node[node];

	return n->name[0] && (!n->doctor || p->owner.node == node || witness_node_sessions(n) ||
			      witness_node_keys(n));
}

/* Returns whether the node has a registration of a doctor, or of a path that is not a doctor's. */
static bool has_key(const struct witness_node *n, bool doctor)
{
	for (unsigned i = 0; i < WITNESS_PATHS; i++)
		if (n->path[i].key && witness_doctor_isid(n->path[i].isid) == doctor)
			return true;
	return false;
}

static bool any_key(const struct witness_picture *p, bool doctor)
{
	for (unsigned i = 0; i < WITNESS_NODES; i++)
		if (has_key(&p->node[i], doctor))
			return true;
	return false;
}

bool witness_software_judged(const struct witness_picture *p, unsigned software)
{
	if (software == WITNESS_WINDOWS)
		return !witness_doctor_isid(p->owner.isid);
	return software > WITNESS_FENCE_MPATH || !any_key(p, true);
}

static bool cluster_uses_disk(const struct witness_picture *p)
{
	for (unsigned i = 0; i < WITNESS_NODES; i++)
		if (p->node[i].beat == WITNESS_BEATS_ON)
			return true;
	return any_key(p, false);
}

/*
 * An entry has only the name of the sender. But the sender must be registered, and the picture
 * still has the registrations from before the command.
 */
static bool is_trial(const struct witness_picture *p, const struct witness_entry *e)
{
	if ((p->owner.node != WITNESS_NOBODY && !p->owner.trial) || cluster_uses_disk(p))
		return false;
	if (e->who.initiator[0])
		return witness_doctor_isid(e->who.isid);
	return p->owner.trial || any_key(p, true);
}

bool witness_doctor_only(const struct witness_picture *p, const struct witness_entry *e)
{
	int by;

	switch (e->kind) {
	case WITNESS_OWNED:
		return is_trial(p, e);
	case WITNESS_CHALLENGED:
		return p->owner.trial && witness_doctor_isid(e->who.isid);
	case WITNESS_REMOVED:
		by = witness_node_find(p, e->other);
		return witness_doctor_isid(e->who.isid) && by >= 0 && has_key(&p->node[by], true) &&
		       !has_key(&p->node[by], false);
	default:
		return false;
	}
}

void witness_doctor_expose(struct witness_picture *p, const char *name)
{
	int i = witness_node_find(p, name);

	if (i >= 0)
		p->node[i].doctor = false;
}

void witness_trial_confirm(struct witness_picture *p)
{
	if (!p->owner.trial)
		return;
	p->owner.trial = false;
	p->changes++;
	witness_doctor_expose(p, p->change[0].to);
	witness_doctor_expose(p, p->change[0].by);
}

void witness_change_drop(struct witness_picture *p, unsigned i)
{
	memmove(&p->change[i], &p->change[i + 1], (WITNESS_CHANGES - 1 - i) * sizeof(p->change[0]));
	memset(&p->change[WITNESS_CHANGES - 1], 0, sizeof(p->change[0]));
}

/* ---- pictures of older versions -------------------------------------------------------------- */

static bool doctor_name(const char *name)
{
	static const char prefix[] = "iqn.2026-11.io.holdfast:doctor-";

	return !strncmp(name, prefix, sizeof(prefix) - 1);
}

static bool doctor_change(const struct witness_change *c)
{
	return doctor_name(c->by) && (!c->from[0] || doctor_name(c->from)) &&
	       (!c->to[0] || doctor_name(c->to));
}

static void upgrade_node(struct witness_node *n)
{
	n->doctor = true;
	for (unsigned i = 0; i < WITNESS_PATHS; i++) {
		n->path[i].lost = false;
		if (!n->path[i].session && !n->path[i].key)
			memset(&n->path[i], 0, sizeof(n->path[i]));
	}
}

void witness_doctor_upgrade(struct witness_picture *p)
{
	struct witness_verdict *mpath = &p->software[WITNESS_FENCE_MPATH];
	bool owned = p->owner.node != WITNESS_NOBODY, found = false;

	for (unsigned i = 0; i < WITNESS_NODES; i++)
		if (doctor_name(p->node[i].name)) {
			upgrade_node(&p->node[i]);
			found = true;
		}
	if (!found)
		return;
	p->owner.trial = owned && doctor_change(&p->change[0]) && !cluster_uses_disk(p);
	/* The change that made the present owner stays. */
	for (unsigned i = WITNESS_CHANGES; i-- > (owned ? 1 : 0);)
		if (doctor_change(&p->change[i]))
			witness_change_drop(p, i);
	if (doctor_name(p->removal.by) && doctor_name(p->removal.who))
		memset(&p->removal, 0, sizeof(p->removal));
	/* Only the last removal is known. */
	p->aborted = p->removal.how == WITNESS_PREEMPT_ABORT;
	if (!p->aborted && mpath->confidence == WITNESS_SURE)
		mpath->confidence = WITNESS_LIKELY;
	witness_doctor_expose(p, p->removal.by);
	for (unsigned i = p->owner.trial; i < WITNESS_CHANGES; i++)
		witness_doctor_expose(p, p->change[i].by);
}
