/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rule 1 of README.md: once any host can see a fence, no host sees a block change through a write
 * of the fenced host. A host can see a value as soon as one view has it.
 */
#include "tests/sim/oracle.h"

/* The daemon counts whole milliseconds from the beginning of a turn. */
#define ROUNDING (2 * MS)

/* The lowest or highest epoch among the views of a LU. 0: no view has a value. */
static uint64_t views_epoch(unsigned lun, bool highest)
{
	const struct lu *lu = reload_lu(lun);
	uint64_t found = 0;

	if (reload_part(lu) != RELOAD_THERE)
		return 0;
	for (const struct lu_view *p = lu->views; p < lu->views + reactor_count(); p++) {
		if (p->state != VIEW_LIVE)
			continue;
		if (!found || (p->value->v.epoch > found) == highest)
			found = p->value->v.epoch;
	}
	return found;
}

/* The newest value that a host can see, or -1. */
static int64_t value_shown(unsigned lun)
{
	const struct olu *o = &orc.lus[lun];
	const uint64_t epoch = views_epoch(lun, true);

	for (int64_t i = o->n - 1; i >= o->answered && o->v[i].boot == lu_life(lun); i--)
		if (o->v[i].epoch == epoch && !o->v[i].never)
			return i;
	return -1;
}

bool value_on_all_views(unsigned lun, int64_t value)
{
	const struct value *v = &orc.lus[lun].v[value];
	const uint64_t epoch = views_epoch(lun, false);

	return v->boot != lu_life(lun) || !epoch || epoch >= v->epoch;
}

static bool past_limit(uint64_t since)
{
	return since + DRAIN_LIMIT_MS * MS <= sim_now + ROUNDING;
}

bool change_overdue(unsigned lun)
{
	for (int64_t i = orc.nchanges - 1; i >= 0; i--) {
		const struct change *ch = &orc.changes[i];

		if (ch->lun != lun)
			continue;
		if (ch->boot != lu_life(lun) || ch->value < orc.lus[lun].answered)
			break;
		if (ch->cmd && !ch->answered && past_limit(ch->cmd->consumed))
			return true;
	}
	return false;
}

bool unit_overdue(const struct unit *u)
{
	return u->left || u->cmd->left || past_limit(u->cmd->begun_at) || change_overdue(u->lun);
}

void unit_leave(struct unit *u)
{
	if (u->left)
		return;
	orc.seen.left++;
	event_in(rnd_delay(MS) + US, true, path_look, (void *)(uintptr_t)u->lun,
		 u->off / DISK_BLOCK);
	u->left = sim_now - 1; /* a command that is being sent counts as later */
	u->cmd->left = true;
}

static bool is_fenced(const struct unit *u)
{
	int64_t shown;

	if (!io_changes_medium((enum io_op)u->op) || !u->path || u->orphan)
		return false;
	shown = value_shown(u->lun);
	return shown >= 0 && !(orc.lus[u->lun].v[shown].writers >> path_no(u->path) & 1);
}

void fences_note(void)
{
	for (struct unit *u = orc.units; u; u = u->next) {
		if (u->left || !is_fenced(u))
			continue;
		if (!unit_overdue(u))
			fail("(a) hosts can see the fence of %s on lun %u, which has not waited "
			     "for unit %llu",
			     path_name(u->path), u->lun, (unsigned long long)u->id);
		orc.seen.fenced++;
		unit_leave(u);
	}
}

void fences_check_submit(const struct unit *u)
{
	fences_note();
	if (is_fenced(u))
		fail("(a) unit %llu of %s itt %x begins on lun %u, and hosts can see its fence",
		     (unsigned long long)u->id, path_name(u->path), u->cmd->itt, u->lun);
}
