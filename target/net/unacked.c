/* SPDX-License-Identifier: Apache-2.0 */
#include "target/net/unacked.h"

#include <stdlib.h>

#include "target/base/mutate.h"
#include "target/lu/unflushed.h"

/*
 * Answers of one session. An initiator has no more commands under way than its window allows, and
 * acknowledges with each. One that never does is told as if it did after so many.
 */
enum { UNHEARD_MAX = 1024 };

struct unheard {
	struct unheard *next;  /* younger */
	struct lun_gate *gate; /* the session's */
	uint32_t told;	       /* as in struct scsi_cmd */
	uint32_t itt, statsn;
	bool sent; /* statsn is valid */
};

static void heard(const struct session *s, struct lun_gate *g, uint32_t told)
{
	uint32_t again = g->g.ua; /* the same happened once more */

	for (const struct unheard *u = s->unheard; u; u = u->next)
		if (u->gate == g)
			again |= u->told;
	pending_uas_heard(&g->view->lu->pending_uas, &g->nexus->nexus, told & ~again);
	if (told & SCSI_TOLD_LOSS)
		unflushed_heard(g->view->lu, &g->nexus->nexus, true);
}

static void give_back(struct lun_gate *g, uint32_t told)
{
	g->g.ua |= told & ~SCSI_TOLD_LOSS;
	if (told & SCSI_TOLD_LOSS)
		unflushed_heard(g->view->lu, &g->nexus->nexus, false);
}

/* REQUEST SENSE and REPORT LUNS tell by their data, every other command by its sense data. */
static bool carries(const struct scsi_cmd *c, uint32_t len)
{
	if (c->status == SAM_CHECK_CONDITION)
		return len && (c->told & SCSI_TOLD_LOSS || c->sense.key == SK_UNIT_ATTENTION);
	return len && c->status == SAM_GOOD;
}

/* Takes it off the list, and gives what it was. */
static struct unheard drop(struct session *s, struct unheard **at)
{
	struct unheard was = **at;

	free(*at);
	*at = was.next;
	s->nunheard--;
	return was;
}

bool unheard_add(struct task *t, uint32_t len)
{
	struct session *s = t->session;
	struct unheard *u, **at;

	if (!carries(&t->cmd.scsi, len)) {
		give_back(t->cmd.gate, t->cmd.scsi.told);
		return false;
	}
	u = MUTATION(MUT_TOLD_WHEN_SENT) ? NULL : malloc(sizeof(*u));
	if (!u) { /* As good as can be: it is on its way. */
		heard(s, t->cmd.gate, t->cmd.scsi.told);
		return false;
	}
	if (s->nunheard == UNHEARD_MAX) {
		struct unheard old = drop(s, &s->unheard);

		heard(s, old.gate, old.told);
	}
	*u = (struct unheard){ .gate = t->cmd.gate, .told = t->cmd.scsi.told, .itt = t->itt };
	for (at = &s->unheard; *at; at = &(*at)->next)
		;
	*at = u;
	s->nunheard++;
	return true;
}

void unheard_sent(struct session *s, uint32_t itt, uint32_t statsn)
{
	for (struct unheard *u = s->unheard; u; u = u->next)
		if (!u->sent && u->itt == itt) {
			u->statsn = statsn;
			u->sent = true;
			return;
		}
}

void unheard_acked(struct session *s, uint32_t expstatsn, uint32_t next)
{
	struct unheard **at = &s->unheard;

	/* It cannot have what was not sent. */
	if (sn_lt(next, expstatsn))
		return;
	while (*at) {
		if ((*at)->sent && sn_lt((*at)->statsn, expstatsn)) {
			struct unheard was = drop(s, at);

			heard(s, was.gate, was.told);
		} else {
			at = &(*at)->next;
		}
	}
}

void unheard_leave(struct session *s, const struct lun_gate *g)
{
	struct unheard **at = &s->unheard;

	while (*at) {
		if ((*at)->gate == g) {
			struct unheard was = drop(s, at);

			give_back(was.gate, was.told);
		} else {
			at = &(*at)->next;
		}
	}
}

void unheard_end(struct session *s)
{
	while (s->unheard) {
		struct unheard was = drop(s, &s->unheard);

		give_back(was.gate, was.told);
	}
}
