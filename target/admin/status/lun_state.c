/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/lun_state.h"

#include <string.h>

#include "target/runtime/base/json.h"
#include "target/admin/health/problem_text.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/cluster/shared_config.h"
#include "target/config/config_backup.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/open.h"
#include "target/serve/snapshot/snapshot.h"

/*
 * States that follow from the LU's value, or from who serves it. Those in enum trouble are noted at
 * its backend.
 */
enum { IS_DAMAGED = TROUBLES, IS_NOT_READY, IS_FAILED, IS_SERVED };
_Static_assert(IS_SERVED < 64, "lun_state_of() has a bit for each");

/* What is told of some LUNs only. */
enum where {
	ANYWHERE,
	CEPH = 1,	 /* its data is an image in Ceph */
	GATEWAYS = 2,	 /* and several gateways serve it */
	CLONING = 4,	 /* it is a clone that waits for its data */
	OWN_FILE = 8,	 /* this gateway's own file defines it, not the shared configuration */
	POOL_FULL = 16,	 /* TROUBLE_FULL, which explains why Ceph does not answer */
	LOST = 32,	 /* a recovery has not brought its data back */
	MOVING = 64,	 /* its disk is being copied to new storage */
	TEMPORARY = 128, /* it serves a version of a backup */
	RESTORED = 256,	 /* its data was replaced while it was offline */
	STOPPED = 512,	 /* TROUBLE_FILE_SYSTEM, without whose end no repair can work */
};

/* One name for both, as programs know it. */
static const char lost_state[] = "lost_state", offline[] = "offline", deleted[] = "deleted",
		  absent[] = "absent", unfit[] = "unfit", replaced[] = "replaced",
		  moved[] = "moved", no_space[] = "no_space", io_errors[] = "io_errors";

/* The first state that applies is the one that is shown: the worse ones come first. */
static const struct row {
	unsigned when; /* enum trouble, or one of the above */
	struct lun_state state;
	enum where where;
} rows[] = {
	{ TROUBLE_WRONG_DISK,
	  { "wrong_disk",
	    "its path leads to another disk than the one that was served, so hosts cannot use it",
	    PROBLEM_LUN_WRONG_DISK, true, true, "critical" } },
	{ TROUBLE_STRANGE_STATE,
	  { "strange_state",
	    "its reservations in state_dir belong to another disk or are outdated, so hosts cannot "
	    "use it",
	    PROBLEM_LUN_STRANGE_STATE, true, true, "critical" } },
	/* One server alone had it, before several gateways had its reservations in Ceph. */
	{ TROUBLE_LOST_STATE,
	  { lost_state,
	    "it had reservations, but they are missing from Ceph, so hosts cannot use it",
	    PROBLEM_LUN_LOST_STATE_GATEWAYS, true, true, "critical" },
	  GATEWAYS },
	{ TROUBLE_LOST_STATE,
	  { lost_state,
	    "it had reservations, but they are missing from state_dir, so hosts cannot use it",
	    PROBLEM_LUN_LOST_STATE, true, true, "critical" } },
	{ TROUBLE_OFFLINE,
	  { offline, "its data has not been recovered, so hosts cannot use it",
	    PROBLEM_LUN_OFFLINE_LOST, true, true, "warning" },
	  LOST },
	{ TROUBLE_OFFLINE,
	  { offline, "its move to new storage is not complete, so hosts cannot use it",
	    PROBLEM_LUN_OFFLINE_MOVING, true, true, "warning" },
	  MOVING },
	{ TROUBLE_OFFLINE,
	  { offline, "it is an incomplete clone, so hosts cannot use it", PROBLEM_LUN_OFFLINE_CLONE,
	    true, true, "warning" },
	  CLONING },
	{ TROUBLE_OFFLINE,
	  { offline, "it stays offline after a restore or rollback, so hosts cannot use it yet",
	    PROBLEM_LUN_OFFLINE_RESTORED, true, true, "warning" },
	  RESTORED },
	{ TROUBLE_OFFLINE,
	  { offline,
	    "the administrator took it offline on this gateway, so hosts cannot use it here; other "
	    "gateways may still serve it",
	    PROBLEM_LUN_OFFLINE_HERE, true, true, "warning" },
	  GATEWAYS | OWN_FILE },
	{ TROUBLE_OFFLINE,
	  { offline, "the administrator took it offline, so hosts cannot use it",
	    PROBLEM_LUN_OFFLINE, true, true, "warning" } },
	{ IS_DAMAGED,
	  { "damaged", "its reservations cannot be read, so hosts cannot use it",
	    PROBLEM_LUN_DAMAGED, true, true, "critical" } },
	{ TROUBLE_ABSENT,
	  { absent, "its image, pool or ceph.conf does not exist, so hosts cannot use it",
	    PROBLEM_LUN_ABSENT_CEPH, true, true, "critical" },
	  CEPH },
	{ TROUBLE_ABSENT,
	  { absent, "its file or device does not exist, so hosts cannot use it", PROBLEM_LUN_ABSENT,
	    true, true, "critical" } },
	{ TROUBLE_UNFIT,
	  { unfit, "its backup version or overlay cannot be opened, so hosts cannot use it",
	    PROBLEM_LUN_UNFIT_TEMPORARY, true, true, "critical" },
	  TEMPORARY },
	{ TROUBLE_UNFIT,
	  { unfit, "its image cannot be served as configured, so hosts cannot use it",
	    PROBLEM_LUN_UNFIT, true, true, "critical" },
	  CEPH },
	{ TROUBLE_UNFIT,
	  { unfit, "its file or device cannot be served as configured, so hosts cannot use it",
	    PROBLEM_LUN_UNFIT, true, true, "critical" } },
	{ TROUBLE_ROLLBACK,
	  { "rollback_incomplete",
	    "its rollback or restore was interrupted, so hosts cannot use it",
	    PROBLEM_LUN_ROLLBACK_INCOMPLETE, true, true, "critical" } },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened while its pool in Ceph is full, so hosts cannot use it",
	    PROBLEM_LUN_NO_ANSWER_FULL, true, true, "critical" },
	  CEPH | POOL_FULL },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened while Ceph does not respond or the gateways have not agreed on "
	    "its owner, so hosts cannot use it",
	    PROBLEM_LUN_NO_ANSWER_GATEWAYS, true, true, "critical" },
	  GATEWAYS },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer", "it cannot be opened while Ceph does not respond, so hosts cannot use it",
	    PROBLEM_LUN_NO_ANSWER_CEPH, true, true, "critical" },
	  CEPH },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened while its backing store or state_dir does not respond, so hosts "
	    "cannot use it",
	    PROBLEM_LUN_NO_ANSWER, true, true, "critical" } },
	{ TROUBLE_ELSEWHERE,
	  { "elsewhere", "another gateway serves it, and hosts reach it there", PROBLEM_NONE, false,
	    true, NULL } },
	{ TROUBLE_OPENING,
	  { "opening",
	    "the gateways are choosing its owner, or it is being opened, so hosts cannot use it "
	    "yet",
	    PROBLEM_LUN_OPENING_GATEWAYS, true, true, "warning" },
	  GATEWAYS },
	{ TROUBLE_OPENING,
	  { "opening", "it is being opened, so hosts cannot use it yet", PROBLEM_LUN_OPENING, true,
	    true, "warning" } },
	{ TROUBLE_CHECKING,
	  { "opening",
	    "the tables of its backup version are being checked, so hosts cannot use it yet",
	    PROBLEM_LUN_OPENING_TEMPORARY, true, false, "warning" } },
	{ IS_NOT_READY,
	  { "waiting_for_lock",
	    "another process has locked its file or device, or another Ceph client has locked its "
	    "image, so hosts cannot use it",
	    PROBLEM_LUN_WAITING_FOR_LOCK, true, true, "critical" } },
	{ TROUBLE_FENCED,
	  { "fenced",
	    "another server has taken over its image, or Ceph denies access to it, so hosts cannot "
	    "use it through this server",
	    PROBLEM_LUN_FENCED, true, true, "critical" } },
	{ TROUBLE_SHRUNK,
	  { "shrunk",
	    "its file or device is smaller than the capacity reported to hosts, so I/O beyond its "
	    "end fails",
	    PROBLEM_LUN_SHRUNK, false, false, "critical" } },
	{ IS_FAILED,
	  { "failed", "cached data could not be written to its backing store, so writes fail",
	    PROBLEM_LUN_FAILED_FILE_SYSTEM, false, false, "critical" },
	  STOPPED },
	{ IS_FAILED,
	  { "failed", "cached data could not be written to its backing store, so writes fail",
	    PROBLEM_LUN_FAILED, false, false, "critical" } },
	{ TROUBLE_FILE_SYSTEM,
	  { "file_system_failed",
	    "its file system has shut down, turned read-only or lost its drive, so hosts get "
	    "errors",
	    PROBLEM_LUN_FILE_SYSTEM_FAILED, false, false, "critical" } },
	{ TROUBLE_EXCHANGED,
	  { "exchanged",
	    "its plugin process has exited and its file has been replaced, so hosts get errors",
	    PROBLEM_LUN_EXCHANGED, false, false, "critical" } },
	{ TROUBLE_CRASHED,
	  { "crashed", "its plugin process has exited, and hosts wait for it to restart",
	    PROBLEM_LUN_CRASHED, false, false, "critical" } },
	{ TROUBLE_FULL,
	  { "full", "its pool in Ceph is full or has reached its quota, and hosts' writes wait",
	    PROBLEM_LUN_FULL_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_DAMAGED_TABLES,
	  { io_errors, "the tables of its backup version are damaged, so reads fail",
	    PROBLEM_LUN_IO_ERRORS_TABLES, false, false, "critical" } },
	{ TROUBLE_HUNG,
	  { "hung", "its backup version cannot be read, and reads fail", PROBLEM_LUN_HUNG_TEMPORARY,
	    false, false, "critical" },
	  TEMPORARY },
	{ TROUBLE_HUNG,
	  { "hung", "Ceph has not responded for several seconds, and I/O is stalled",
	    PROBLEM_LUN_HUNG_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_HUNG,
	  { "hung", "its backing store has not responded for several seconds, and I/O is stalled",
	    PROBLEM_LUN_HUNG, false, false, "critical" } },
	{ TROUBLE_DELETED,
	  { deleted, "its image was removed from Ceph, and hosts get errors",
	    PROBLEM_LUN_DELETED_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_DELETED,
	  { deleted,
	    "its file was deleted while in use, and its data will be lost when the daemon stops",
	    PROBLEM_LUN_DELETED, false, false, "critical" } },
	{ TROUBLE_REPLACED,
	  { replaced,
	    "another image now has the configured name; hosts still write to the original, but "
	    "after a restart they will get the other image",
	    PROBLEM_LUN_REPLACED_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_REPLACED,
	  { replaced,
	    "its file was replaced while in use; after a restart, hosts will get the new file and "
	    "lose their writes to the original",
	    PROBLEM_LUN_REPLACED, false, false, "critical" } },
	{ TROUBLE_FULL,
	  { "full", "its file system is full, and hosts cannot write", PROBLEM_LUN_FULL, false,
	    false, "critical" } },
	{ TROUBLE_NO_SPACE,
	  { no_space, "its overlay is full, and writes fail", PROBLEM_LUN_NO_SPACE_TEMPORARY, false,
	    false, "critical" },
	  TEMPORARY },
	{ TROUBLE_NO_SPACE,
	  { no_space, "its pool in Ceph is full or has reached its quota, and hosts' writes fail",
	    PROBLEM_LUN_NO_SPACE_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_NO_SPACE,
	  { no_space, "its backing store is out of space, and hosts' writes fail",
	    PROBLEM_LUN_NO_SPACE, false, false, "critical" } },
	{ TROUBLE_IO_ERRORS,
	  { io_errors, "Ceph fails reads or writes, and hosts get errors",
	    PROBLEM_LUN_IO_ERRORS_CEPH, false, false, "critical" },
	  CEPH },
	{ TROUBLE_IO_ERRORS,
	  { io_errors, "its backing store fails reads or writes, and hosts get errors",
	    PROBLEM_LUN_IO_ERRORS, false, false, "critical" } },
	{ TROUBLE_SHARED,
	  { "shared",
	    "its backing store overlaps that of another LUN, so writes to one can corrupt the "
	    "other",
	    PROBLEM_LUN_SHARED, false, false, "critical" } },
	{ TROUBLE_UNCONFIRMED,
	  { "unconfirmed_flush",
	    "an earlier daemon ended during a flush, so writes may be lost if that flush failed",
	    PROBLEM_LUN_UNCONFIRMED_FLUSH, false, false, "critical" } },
	{ TROUBLE_MOVED,
	  { moved,
	    "its image was renamed or moved to the trash; the gateways keep serving that image, "
	    "even if another one gets the configured name",
	    PROBLEM_LUN_MOVED_GATEWAYS, false, false, "warning" },
	  GATEWAYS },
	{ TROUBLE_MOVED,
	  { moved,
	    "its image was renamed or moved to the trash, and will not be found after a restart",
	    PROBLEM_LUN_MOVED_CEPH, false, false, "warning" },
	  CEPH },
	{ TROUBLE_MOVED,
	  { moved, "its file was moved while in use, and will not be found after a restart",
	    PROBLEM_LUN_MOVED, false, false, "warning" } },
	{ TROUBLE_INACCESSIBLE,
	  { "inaccessible",
	    "its path is gone or closed to the daemon's user, so the next start will not serve it",
	    PROBLEM_LUN_INACCESSIBLE, false, false, "warning" } },
	{ TROUBLE_ODD_SIZE,
	  { "odd_size",
	    "the size of its file or device is no longer a multiple of the block size, so the next "
	    "start will not serve it",
	    PROBLEM_LUN_ODD_SIZE, false, false, "warning" } },
	{ TROUBLE_READONLY,
	  { "device_readonly", "its device is read-only, so hosts see a write-protected disk",
	    PROBLEM_LUN_DEVICE_READONLY, false, false, "warning" } },
	{ TROUBLE_SPACE,
	  { "nearly_full", "its file system is nearly full, and writes will fail when it fills up",
	    PROBLEM_LUN_NEARLY_FULL, false, false, "warning" } },
	{ TROUBLE_SLOW,
	  { "slow", "Ceph is slow: more than 1 percent of commands take longer than a second",
	    PROBLEM_LUN_SLOW_CEPH, false, false, "warning" },
	  CEPH },
	{ TROUBLE_SLOW,
	  { "slow", "its disk is slow: more than 1 percent of commands take longer than a second",
	    PROBLEM_LUN_SLOW, false, false, "warning" } },
	{ TROUBLE_IMAGE,
	  { "image",
	    "its file is not a raw disk but an image in another format or an archive, so hosts may "
	    "see an empty disk and offer to initialise it",
	    PROBLEM_LUN_IMAGE, false, false, "warning" } },
	{ TROUBLE_LOST_WRITES,
	  { "lost_writes",
	    "the server lost power with unflushed writes, so the next flush from each affected "
	    "host fails once",
	    PROBLEM_LUN_LOST_WRITES, false, false, "warning" } },
	{ IS_SERVED, { "ready", "hosts are served", PROBLEM_NONE, false, false, NULL } },
};
enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

static enum where why_offline(const struct lu *lu, const struct config_lun *l)
{
	if (!l || !l->cloning)
		return lu->snapshots && snapshot_set_is_replaced(lu->snapshots) ? RESTORED
										: ANYWHERE;
	if (config_is_lost(l->cloning))
		return LOST;
	return config_is_moving(l->cloning) ? MOVING : CLONING;
}

/* The bits of enum where that apply to a LU. */
static unsigned where_is(const struct lu *lu)
{
	const struct config_lun *l = lu->opening ? opening_lun(lu->opening) : NULL;
	const unsigned cloning = why_offline(lu, l);
	const unsigned ceph = CEPH | (trouble_is_set(lu->be, TROUBLE_FULL) ? POOL_FULL : ANYWHERE);
	const unsigned gateways = ceph | GATEWAYS | (shared_config_in_use() ? ANYWHERE : OWN_FILE);

	if (l && l->version)
		return TEMPORARY;
	if (lu->share)
		return cloning | gateways;
	if (!l || !l->image)
		return cloning | (trouble_is_set(lu->be, TROUBLE_FILE_SYSTEM) ? STOPPED : ANYWHERE);
	return cloning | (cluster_on() ? gateways : ceph);
}

static bool applies(const struct row *row, unsigned where)
{
	return (row->where & where) == row->where;
}

const struct lun_state *lun_state_of(const struct lu *lu, const struct lu_value *v)
{
	const unsigned where = where_is(lu);
	uint64_t is = trouble_of(lu->be) | 1ULL << IS_SERVED;
	unsigned i = 0;

	is |= (uint64_t)v->damaged << IS_DAMAGED | (uint64_t)v->not_ready << IS_NOT_READY |
	      (uint64_t)v->failed << IS_FAILED;
	while (!(is >> rows[i].when & 1) || !applies(&rows[i], where))
		i++;
	return &rows[i].state;
}

const struct lun_state *lun_state_worse(const struct lu *lu, const struct lun_state *s,
					enum trouble t)
{
	const unsigned where = where_is(lu);
	unsigned i = 0;

	while (&rows[i].state != s && (rows[i].when != t || !applies(&rows[i], where)))
		i++;
	return &rows[i].state;
}

const struct lun_state *lun_state_with_errors(const struct lu *lu, const struct lun_state *s,
					      const struct io_errors_evidence *e)
{
	const enum trouble t = io_errors_judge((struct lu *)lu, e, reactor_now_ms());

	return t == TROUBLES ? s : lun_state_worse(lu, s, t);
}

bool lun_state_elsewhere(const struct lun_state *s)
{
	return s->unknown && !s->problem;
}

bool lun_state_served(const struct lun_state *s)
{
	return !s->unserved && !lun_state_elsewhere(s);
}

bool lun_state_critical(const struct lun_state *s)
{
	return s->severity && !strcmp(s->severity, "critical");
}

const struct lun_state *lun_state_at(unsigned i)
{
	return i < ROWS ? &rows[i].state : NULL;
}

json_t *lun_state_describe(json_t *o, const struct lu *lu, const struct lun_state *s)
{
	json_put_string(o, "advice", NULL);
	if (s->problem)
		problem_describe(o, s->problem, lu->id.name, NULL);
	return o;
}

void lun_state_put(json_t *o, const struct lu *lu, const struct lun_state *s)
{
	json_object_set_new(o, "state", json_string(s->name));
	json_object_set_new(o, "served", json_boolean(lun_state_served(s)));
	json_object_set_new(o, "state_text", json_string(s->text));
	json_put_string(o, "severity", s->severity);
	lun_state_describe(o, lu, s);
}

json_t *lun_state_warning(const struct lu *lu, const struct lun_state *s)
{
	json_t *o = lun_state_describe(json_object(), lu, s);
	json_t *text =
		json_sprintf("%s%s%s", s->text, s->problem ? ". " : "", json_get_text(o, "advice"));

	json_decref(o);
	return text;
}
