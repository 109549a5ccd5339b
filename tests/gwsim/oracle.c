/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold in every world: README.md, "The rules". */
#include <stdio.h>
#include <string.h>

#include "pr/state.h"
#include "scsi/wire.h"
#include "tests/gwsim/sim.h"

enum { VERSIONS_MAX = 16384, CHANGES_MAX = 65536, CHANGE_AT = 16 /* spare bytes */ };

static struct {
	struct version versions[VERSIONS_MAX]; /* all that were stored; [0] is the empty one */
	uint64_t newest;
	uint64_t known;		/* somebody has seen it */
	uint64_t promised;	/* who asked for it knows that it was made */
	uint64_t looked[HOSTS]; /* when a host asked the last time that it got an answer */
} luns[LUNS];

static struct cmd *changes[CHANGES_MAX]; /* that hosts have sent */
static uint32_t nchanges;

bool strict;
struct stats stats;

void oracle_init(void)
{
	nchanges = 0;
	data_init();
	for (unsigned i = 0; i < LUNS; i++) {
		memset(luns[i].looked, 0, sizeof(luns[i].looked));
		luns[i].versions[0] = (struct version){ .pr = pr_none };
		luns[i].newest = luns[i].known = luns[i].promised = 0;
	}
}

/* ---- what the product's code says ------------------------------------------------------------ */

struct nexus nexus_of(struct nexus_of who)
{
	struct nexus n = { .tpgt = (uint16_t)(who.gateway + 1),
			   .isid = { 0x80, 0, 0, 0, 0, (uint8_t)who.host } };

	snprintf(n.initiator, sizeof(n.initiator), "iqn.2026-11.com.example:host%u", who.host);
	return n;
}

struct lu_value value_of(const struct pr_state *pr)
{
	static const uint16_t ports[GATEWAYS] = { 1, 2, 3, 4 };
	static const struct scsi_target target = { .name = "iqn.2026-11.com.example:t",
						   .tpgts = ports,
						   .ntpgts = GATEWAYS };
	static const struct lu_ident id = { .name = "csv", .serial = "1" };

	return (struct lu_value){ .epoch = 1,
				  .caps = { .size = 1 << 20, .align = 1 },
				  .block_size = 512,
				  .id = &id,
				  .target = &target,
				  .pr = pr };
}

bool may_write(const struct lu_value *v, struct nexus_of who)
{
	const struct nexus n = nexus_of(who);
	struct gate g = { 0 };

	gate_derive(&g, v, &n);
	return !gate_no_writes(&g);
}

struct outcome change_eval(const struct lu_value *v, struct nexus_of who, const struct cmd *c)
{
	static struct nexus abort[PR_REGISTRANTS_MAX + 1];
	static struct ua_order ua[PR_REGISTRANTS_MAX + 1];
	static uint64_t buf[1 << 16];
	struct lu_request rq = { .kind = LU_CHANGE_CMD,
				 .seq = 1,
				 .has_nexus = true,
				 .nexus = nexus_of(who),
				 .cdb = { 0x5f, c->sa, c->type },
				 .cdb_len = 16,
				 .param = c->param,
				 .param_len = sizeof(c->param) };
	struct lu_fx fx = { .cap = PR_REGISTRANTS_MAX + 1,
			    .abort = abort,
			    .ua = ua,
			    .pr_buf = (struct pr_state *)buf,
			    .pr_cap = sizeof(buf) };
	struct outcome o = { 0 };
	struct lu_value next;

	put_be32(rq.cdb + 5, sizeof(c->param));
	if (pr_state_max() > sizeof(buf))
		broken("reservations have grown: give them more room here");
	lu_change(v, &rq, &next, &fx);
	o.status = fx.status;
	if (fx.changed) {
		struct pr_state *pr = keep(pr_state_size(next.pr));

		memcpy(pr, next.pr, pr_state_size(next.pr));
		o.pr = pr;
	}
	for (unsigned i = 0; i < fx.nabort; i++)
		if (abort[i].tpgt == c->session->s->n + 1 && o.nabort < HOSTS)
			o.abort[o.nabort++] = abort[i].isid[5];
	return o;
}

/* ---- reservations ---------------------------------------------------------------------------- */

uint64_t oracle_known(unsigned lun)
{
	return luns[lun].known;
}

uint64_t oracle_newest(unsigned lun)
{
	return luns[lun].newest;
}

const struct version *oracle_version(unsigned lun, uint64_t version)
{
	return &luns[lun].versions[version];
}

void oracle_sent(struct cmd *c)
{
	data_sent(c);
	if (c->kind != CMD_OUT)
		return;
	if (nchanges == CHANGES_MAX)
		broken("more changes than there is room for");
	put_be32(c->param + CHANGE_AT, nchanges);
	changes[nchanges++] = c;
}

struct cmd *oracle_cmd(const struct cmd *c)
{
	return changes[get_be32(c->param + CHANGE_AT)];
}

void oracle_begun(const struct cmd *by)
{
	if (by->made)
		broken("lun %u: a change of host %u made version %u, and is carried out again",
		       by->lun, by->session->host, (unsigned)by->made);
}

void oracle_ended(const struct cmd *c)
{
	if (c->kind == CMD_IN && c->end == END_ANSWERED && c->status == SAM_GOOD)
		luns[c->lun].looked[c->session->host] = c->sent;
}

void oracle_stored(unsigned lun, uint64_t base, const struct version *v)
{
	const unsigned host = v->by->session->host;
	const uint64_t looked = luns[lun].looked[host];

	if (base != luns[lun].newest)
		broken("lun %u: a change of version %u replaces version %u", lun, (unsigned)base,
		       (unsigned)luns[lun].newest);
	if (luns[lun].newest + 1 == VERSIONS_MAX)
		broken("more versions than there is room for");
	if (!clocks_lie && v->by->end == END_LOST && looked > v->by->ended &&
	    (looked > v->by->here || v->by->here > v->by->sent + LATE))
		broken("lun %u: host %u gave up a change at %.3f s and did not find it when it "
		       "looked, but now it is made",
		       lun, host, (double)v->by->ended / SEC);
	luns[lun].versions[++luns[lun].newest] = *v;
	v->by->made = luns[lun].newest;
	say("lun %u: host %u made version %u, %u registered, type %u", lun, host,
	    (unsigned)luns[lun].newest, v->pr->nregs, v->pr->type);
}

/* A host learns that this version was in force. */
static void known(const struct cmd *c)
{
	uint64_t i = c->version;

	if (i > luns[c->lun].newest)
		broken("lun %u: version %u was answered, but is not stored", c->lun, (unsigned)i);
	if (i > luns[c->lun].known)
		luns[c->lun].known = i;
	while (i > luns[c->lun].promised &&
	       luns[c->lun].versions[i].by->session->host != c->session->host)
		i--;
	if (i <= luns[c->lun].promised)
		return;
	for (uint64_t k = luns[c->lun].promised + 1; k <= i; k++)
		luns[c->lun].versions[k].promised = c->epoch;
	luns[c->lun].promised = i;
}

/* Whether a version that was in force since the command was sent explains its answer. */
static bool explained(const struct cmd *c, struct nexus_of who)
{
	for (uint64_t i = c->floor; i <= luns[c->lun].newest; i++) {
		const struct lu_value v = value_of(luns[c->lun].versions[i].pr);

		if (c->kind == CMD_OUT) {
			const struct outcome o = change_eval(&v, who, c);

			if (o.status == c->status && !o.pr)
				return true;
		} else if (!may_write(&v, who)) {
			return true;
		}
	}
	return false;
}

void oracle_answer(const struct cmd *c)
{
	static const char *const kinds[] = { "write", "read", "discard", "change", "look" };
	const struct nexus_of who = { c->session->host, c->session->s->n };

	if (c->status == SAM_BUSY)
		return;
	say("lun %u: %s answers host %u: %s, status %02x, version %u", c->lun, c->session->s->name,
	    who.host, kinds[c->kind], c->status, (unsigned)c->version);
	if (!clocks_lie && c->kind == CMD_IN && c->version < c->floor)
		broken("lun %u: %s shows version %u of the reservations, after version %u was "
		       "answered",
		       c->lun, c->session->s->name, (unsigned)c->version, (unsigned)c->floor);
	if (c->version)
		known(c);
	else if (c->kind == CMD_OUT || c->status == SAM_RESERVATION_CONFLICT) {
		if (!clocks_lie && !explained(c, who))
			broken("lun %u: %s tells host %u something of reservations that was not "
			       "true "
			       "any more",
			       c->lun, c->session->s->name, who.host);
	}
	if (c->status == SAM_GOOD && c->kind != CMD_OUT && c->kind != CMD_IN)
		data_answer(c);
}

uint64_t oracle_revoked(unsigned lun, struct nexus_of who)
{
	uint64_t i = luns[lun].newest, since = 0;

	for (;; i--) {
		const struct lu_value v = value_of(luns[lun].versions[i].pr);

		if (may_write(&v, who))
			break;
		if (i <= luns[lun].promised)
			since = i;
		if (!i)
			break;
	}
	/* Allowed by a version that was answered last, or by a later one. */
	return i >= luns[lun].promised ? 0 : since;
}
