/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/net/scan_check.h"

#include <stdlib.h>
#include <string.h>

#include "target/runtime/log/log.h"
#include "target/serve/manage/admission.h"
#include "target/serve/net/conn.h"
#include "target/serve/net/session.h"

static const char not_admitted[] = "the host is not admitted after a recovery";

/* The other sessions of a blocked host may have passed, but lead to the same stale caches. */
struct eviction {
	struct msg msg;
	struct nexus nexus;
};

static void evict_conn(struct conn *c, void *initiator)
{
	if (c->session && !strcmp(c->session->nexus->nexus.initiator, initiator))
		conn_close(c, not_admitted);
}

static void evict_here(struct msg *m)
{
	struct eviction *e = caa_container_of(m, struct eviction, msg);

	conn_each(evict_conn, e->nexus.initiator);
	free(e);
}

static void block_host(const struct session *s)
{
	const struct nexus *n = &s->nexus->nexus;

	log_about(LOG_LEVEL_WARN, (s->conn->peer, n->initiator, s->node->name),
		  "event=host_blocked ini=%s target=%s opcode=%02x msg=\"it uses a recovered disk "
		  "without a scan, so it was not restarted\"",
		  n->initiator, s->node->name, s->scan.opcode);
	admission_block(n->initiator);
	for (unsigned i = 0; i < reactor_count(); i++) {
		struct eviction *e = calloc(1, sizeof(*e));

		if (!e)
			continue;
		e->msg.fn = evict_here;
		e->nexus = *n;
		reactor_send(reactor_at(i), &e->msg);
	}
}

static enum admission_verdict update_check(struct session *s)
{
	const struct nexus *n = &s->nexus->nexus;
	enum admission_verdict verdict = admission_verdict(n->initiator, s->node->name);

	if (verdict == ADMIT_UNSCANNED && initiator_has_no_devices(n->isid))
		verdict = ADMIT_FREE;
	s->scan.must_scan |= verdict == ADMIT_UNSCANNED;
	s->scan.over = verdict == ADMIT_FREE || (verdict == ADMIT_SCANNED && !s->scan.must_scan);
	return verdict;
}

void scan_check_begin(struct session *s)
{
	if (s->node)
		update_check(s);
}

static void note_command(struct scan_check *check, const struct task *t)
{
	const uint8_t *cdb = t->cmd.scsi.cdb;

	if (check->decided || scan_may_follow(cdb) || (cdb[0] == SCAN_INQUIRY && !t->set))
		return;
	check->decided = true;
	check->scanned = scan_is_standard_inquiry(cdb);
	check->opcode = cdb[0];
}

bool scan_check_passes(struct session *s, const struct task *t)
{
	const enum admission_verdict verdict = update_check(s);

	note_command(&s->scan, t);
	if (verdict != ADMIT_REFUSED) {
		/* While the verdict is unknown, no LU is ready. */
		if (s->scan.over || !s->scan.decided || verdict == ADMIT_UNKNOWN)
			return true;
		if (s->scan.scanned) {
			admission_scanned(s->nexus->nexus.initiator, s->node->name);
			s->scan.over = true;
			return true;
		}
		block_host(s);
	}
	conn_close(s->conn, not_admitted);
	return false;
}
