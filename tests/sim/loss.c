/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The server loses its power, and the initiators keep running. Writes that were answered GOOD but
 * not flushed may be lost, while the hosts' caches treat them as written. So the next flush of each
 * nexus that lost something must fail, once. Without such a loss no flush fails: neither after a
 * death of only the daemon, nor for a host that had written nothing.
 */
#include "scsi/sense.h"
#include "tests/sim/initiator.h"
#include "tests/sim/oracle.h"

static struct {
	bool wrote; /* written since the daemon started, so it may get the error */
	bool may;   /* its host may get the error, once */
	bool must;  /* an answered write of it is gone */
	bool told;  /* in this life of the daemon */
} state[LUNS][PATHS_MAX];
static struct {
	uint64_t lost, told;
} seen;

void loss_start(void)
{
	memset(state, 0, sizeof(state));
}

/* A write is sent. Whether it got far enough to be lost does not matter. */
void loss_written(const struct cmd *c)
{
	state[c->data_lun][path_no(c->path)].wrote = true;
}

/* c was answered GOOD, and its data in some block is lost. */
void loss_found(const struct cmd *c)
{
	if (!state[c->data_lun][path_no(c->path)].must)
		TRACE("%s itt %x lun %u is lost", path_name(c->path), c->itt, c->data_lun);
	state[c->data_lun][path_no(c->path)].must = true;
	seen.lost++;
}

/* The session ended before the daemon knew that this answer was heard: it may tell once more. */
void loss_unheard(const struct cmd *c)
{
	unsigned p = path_no(c->path);

	if (!c->told_loss)
		return;
	state[c->lun][p].may = true;
	state[c->lun][p].must |= c->must_loss && !c->heard;
}

/*
 * The LU was closed and opened again. If a session had not acknowledged the error when it left the
 * LU, it gets it again.
 */
void loss_reopened(unsigned lun)
{
	for (unsigned p = 0; p < npaths; p++)
		state[lun][p].may |= state[lun][p].told;
}

void loss_death(bool power)
{
	for (unsigned l = 0; l < LUNS; l++) {
		for (unsigned p = 0; p < npaths; p++) {
			/*
			 * The daemon may have died before it noted that it had sent the error.
			 * Twice is better than never.
			 */
			state[l][p].may |= state[l][p].told;
			state[l][p].told = false;
			for (unsigned q = 0; q < npaths && power; q++)
				if (state[l][q].wrote && paths[p]->node == paths[q]->node)
					state[l][p].may = true;
		}
		for (unsigned p = 0; p < npaths && power; p++)
			state[l][p].wrote = false;
	}
}

/* An answer to a flush or a write. flushed: the command asked for a flush. */
void loss_answer(struct cmd *c, bool flushed)
{
	unsigned p = path_no(c->path), key = c->sense >> 16;

	if (c->boot != sim_boot)
		return;
	if (c->status == 0 && flushed && state[c->lun][p].must)
		fail("%s itt %x lun %u: flushed, it is told, and a write of it was lost with the "
		     "server's power",
		     path_name(c->path), c->itt, c->lun);
	/* Errors with other reasons than the medium. */
	if (c->status != SAM_CHECK || key == SK_UNIT_ATTENTION || key == SK_NOT_READY ||
	    key == SK_MISCOMPARE || key == SK_ILLEGAL_REQUEST)
		return;
	/* A disk that sometimes fails may give the same error. */
	if (!state[c->lun][p].may && !world.faults && !world.flush_fails)
		fail("%s itt %x lun %u: a flush fails (%06x), and nothing was lost, or it was told",
		     path_name(c->path), c->itt, c->lun, c->sense);
	seen.told++;
	c->told_loss = true;
	c->must_loss = state[c->lun][p].must;
	state[c->lun][p].told = true;
	state[c->lun][p].may = state[c->lun][p].must = false;
}

void loss_stats(void)
{
	printf("writes lost with the server's power: %llu; flushes that told of it: %llu\n",
	       (unsigned long long)seen.lost, (unsigned long long)seen.told);
}
