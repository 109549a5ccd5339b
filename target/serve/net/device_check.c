/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/net/device_check.h"

#include "scsi/table.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/open.h"
#include "target/serve/net/conn.h"

static const struct lu_value *value_of(const struct task_set *ts)
{
	return &ts->gate.view->value->v;
}

static void log_refusal(const struct task_set *ts, enum device_verdict verdict)
{
	const struct session *s = ts->session;
	const char *initiator = s->nexus->nexus.initiator, *lun = ts->device.lu->id.name;

	log_about(LOG_LEVEL_WARN, (s->conn->peer, initiator, lun),
		  "event=outdated_write ini=%s lun=%s msg=\"refused: the host's device %s\"",
		  initiator, lun,
		  verdict == DEVICE_OTHER_DISK ? "was created for another disk"
					       : "is older than the data of the disk");
}

/* A LU that is not ready takes no writes, and may not know its outdated devices yet. */
static enum device_verdict check_use(struct task_set *ts, bool writes)
{
	const enum device_checked level = writes ? CHECKED_WRITE : CHECKED_USE;
	enum device_verdict verdict;

	if (ts->checked >= level || value_of(ts)->not_ready)
		return DEVICE_CURRENT;
	verdict = host_device_check(&ts->device, value_of(ts), writes);
	if (!verdict)
		ts->checked = level;
	else if (writes)
		log_refusal(ts, verdict);
	return verdict;
}

static void check_command(struct task *t)
{
	struct scsi_cmd *c = &t->cmd.scsi;
	struct task_set *ts = t->set;
	const struct lu_value *v = value_of(ts);
	bool bad_action;
	const struct scsi_op *op = scsi_op_find(c->cdb, v, &bad_action);
	const unsigned flags = op ? op->flags : 0;
	const bool writes = flags & OP_WRITE && !c->readonly;
	const enum scan_result scan = device_scan_note(ts->session, c->lun, v, c->cdb, writes);
	enum device_verdict verdict;

	if (scan == SCAN_CREATED || scan == SCAN_AFTER_LOGOUT) {
		/*
		 * A host that has crashed and booted resets its former connections when they are
		 * pinged. Until then, their devices keep its new ones from writing.
		 */
		if (host_device_created(&ts->device, v, scan == SCAN_AFTER_LOGOUT) &&
		    daemon_state.ping)
			daemon_state.ping(ts->session->host);
		ts->checked = CHECKED_NOTHING;
	}
	/* With a size, the host would create a multipath device, on which vgs hangs. */
	c->sizeless = v->not_ready && !opening_lun(ts->device.lu->opening)->online &&
		      (scan == SCAN_PROBING || ts->device.created);
	if (scan == SCAN_PROBING) {
		if (ts->checked == CHECKED_WRITE) /* a write would end the scan */
			ts->checked = CHECKED_USE;
		return;
	}
	verdict = check_use(ts, writes);
	/* A host must be able to fence others on its own disk, but not on a foreign one. */
	if ((verdict && writes) || (verdict == DEVICE_OTHER_DISK && flags & OP_OTHERS))
		c->readonly = true;
}

static bool has_no_devices(const struct session *s)
{
	return initiator_has_no_devices(s->nexus->nexus.isid);
}

void device_check(struct task *t)
{
	if (has_no_devices(t->session))
		t->set->checked = CHECKED_WRITE;
	else
		check_command(t);
}

bool device_check_copy(struct lun_gate *g)
{
	struct task_set *ts = task_set_of(g);

	if (ts->checked == CHECKED_WRITE)
		return false;
	return !ts->session || (!has_no_devices(ts->session) && check_use(ts, true));
}
