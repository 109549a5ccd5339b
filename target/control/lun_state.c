/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/lun_state.h"

#include "target/cluster/cluster.h"
#include "target/config/config.h"
#include "target/lu/lu.h"
#include "target/manage/open.h"

/*
 * States that follow from the LU's value, or from who serves it. Those in enum trouble are noted at
 * its backend.
 */
enum { IS_DAMAGED = TROUBLES, IS_NOT_READY, IS_FAILED, IS_SERVED };

/* What is told of some LUNs only. */
enum where {
	ANYWHERE,
	CEPH = 1,     /* its data is an image in Ceph */
	GATEWAYS = 2, /* and several gateways serve it */
};

/* One name for both, as programs know it. */
static const char lost_state[] = "lost_state", offline[] = "offline", deleted[] = "deleted",
		  absent[] = "absent", unfit[] = "unfit", replaced[] = "replaced",
		  moved[] = "moved";

/* The first state that applies is the one that is shown: the worse ones come first. */
static const struct row {
	unsigned when; /* enum trouble, or one of the above */
	struct lun_state state;
	enum where where;
} rows[] = {
	{ TROUBLE_STRANGE_STATE,
	  { "strange_state",
	    "its reservations in state_dir belong to another disk or are older than this disk, and "
	    "no host is served",
	    "the log names the file and what you can do", true, true, "critical" } },
	/* One server alone had it, before several gateways had its reservations in Ceph. */
	{ TROUBLE_LOST_STATE,
	  { lost_state,
	    "hosts had reservations on this disk, but Ceph has none for it, and no host is served",
	    "only if they are gone for good, and no host must stay fenced, use 'holdfast lun "
	    "adopt'",
	    true, true, "critical" },
	  GATEWAYS },
	{ TROUBLE_LOST_STATE,
	  { lost_state,
	    "hosts had reservations on this disk, but state_dir has none for it, and no host is "
	    "served",
	    "check that the right state_dir is mounted; the log says what else you can do", true,
	    true, "critical" } },
	{ TROUBLE_OFFLINE,
	  { offline,
	    "the administrator took it offline on this gateway, and no host is served here; others "
	    "may serve it",
	    "to close it for all hosts, use 'holdfast lun offline' on each gateway; 'holdfast lun "
	    "online' serves it again",
	    true, true, "warning" },
	  GATEWAYS },
	{ TROUBLE_OFFLINE,
	  { offline, "the administrator took it offline, and no host is served",
	    "'holdfast lun online' serves it again", true, true, "warning" } },
	{ IS_DAMAGED,
	  { "damaged", "its reservations cannot be read, and no host is served",
	    "the log names the file; bring back a copy of it or move it away and use 'holdfast lun "
	    "adopt'",
	    true, true, "critical" } },
	{ TROUBLE_ABSENT,
	  { absent, "its image, pool or ceph.conf does not exist, and no host is served",
	    "compare its configuration with 'ceph osd pool ls', 'rbd ls' and 'rbd trash ls'; the "
	    "LUN is served as soon as the image is there",
	    true, true, "critical" },
	  CEPH },
	{ TROUBLE_ABSENT,
	  { absent, "its file or device does not exist, and no host is served",
	    "mount its file system or attach the disk ('holdfast lun list --json' shows the path); "
	    "the LUN is served as soon as it is there",
	    true, true, "critical" } },
	{ TROUBLE_UNFIT,
	  { unfit, "its image cannot be served as configured, and no host is served",
	    "the log says what is wrong", true, true, "critical" },
	  CEPH },
	{ TROUBLE_UNFIT,
	  { unfit, "its file or device cannot be served as configured, and no host is served",
	    "the log says what is wrong", true, true, "critical" } },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened as long as Ceph does not answer, or the gateways have not agreed "
	    "who serves it, and no host is served",
	    "look at 'holdfast cluster status' and 'ceph -s'", true, true, "critical" },
	  GATEWAYS },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened as long as Ceph does not answer, and no host is served",
	    "look at 'ceph -s'; the LUN is served as soon as Ceph answers", true, true,
	    "critical" },
	  CEPH },
	{ TROUBLE_NO_ANSWER,
	  { "no_answer",
	    "it cannot be opened as long as its disk does not answer, and no host is "
	    "served",
	    "look for disk errors in the kernel's log; the LUN is served as soon as the disk "
	    "answers",
	    true, true, "critical" } },
	{ TROUBLE_ELSEWHERE,
	  { "elsewhere", "another gateway serves it, and hosts reach it there", NULL, false, true,
	    NULL } },
	{ TROUBLE_OPENING,
	  { "opening",
	    "the gateways decide who serves it, or it is being opened, and no host is served yet",
	    "if that stays so, look at 'holdfast cluster status'", true, true, "warning" },
	  GATEWAYS },
	{ TROUBLE_OPENING,
	  { "opening", "it is being opened, and no host is served yet", "wait a moment", true, true,
	    "warning" } },
	{ IS_NOT_READY,
	  { "waiting_for_lock",
	    "another process has locked its file or device, or another client of Ceph its image, "
	    "and no host is served",
	    "end the other one; then the LUN is served", true, true, "critical" } },
	{ TROUBLE_FENCED,
	  { "fenced",
	    "another server has taken over its image, or Ceph denies access to it, and no host is "
	    "served through this one",
	    "the log says more; 'holdfast reload' opens it again", true, true, "critical" } },
	{ TROUBLE_SHRUNK,
	  { "shrunk",
	    "its file or device is smaller than hosts were told, and data behind its end cannot be "
	    "read",
	    "attach the disk or make it as large as before, check the data, then use 'holdfast lun "
	    "recover'",
	    false, false, "critical" } },
	{ IS_FAILED,
	  { "failed", "cached data could not be written to its disk, and writes fail",
	    "repair the disk (see the kernel's log), then use 'holdfast lun recover'", false, false,
	    "critical" } },
	{ TROUBLE_EXCHANGED,
	  { "exchanged",
	    "the program that runs its plugin has ended, and another file has taken the name of "
	    "its file, so hosts get errors",
	    "move the right file back, and the LUN is served again; if the new one is right, use "
	    "'holdfast lun offline' and 'holdfast lun online'",
	    false, false, "critical" } },
	{ TROUBLE_CRASHED,
	  { "crashed",
	    "the program that runs its plugin has ended, and hosts wait until it runs again",
	    "the log says why; the daemon starts it again every second", false, false,
	    "critical" } },
	{ TROUBLE_HUNG,
	  { "hung", "Ceph has not answered for seconds, and hosts wait for it",
	    "look at 'ceph -s'; the LUN works again when Ceph answers", false, false, "critical" },
	  CEPH },
	{ TROUBLE_HUNG,
	  { "hung", "its disk has not answered for seconds, and hosts wait for it",
	    "look for disk errors in the kernel's log; the LUN works again when the disk answers",
	    false, false, "critical" } },
	{ TROUBLE_DELETED,
	  { deleted, "its image was removed from Ceph, and hosts get errors",
	    "remove the LUN, or take it offline and restore the image", false, false, "critical" },
	  CEPH },
	{ TROUBLE_DELETED,
	  { deleted,
	    "its file was deleted while it is served, and its data is lost when the daemon ends",
	    "do not stop the daemon: copy the data first, from a host, or from /proc/PID/fd", false,
	    false, "critical" } },
	{ TROUBLE_REPLACED,
	  { replaced,
	    "another image has taken the name of its image; the next start serves that one, "
	    "without "
	    "what hosts write now",
	    "use 'rbd rename' to give the name back; if the new image is right, use 'holdfast lun "
	    "offline' and 'holdfast lun online'",
	    false, false, "critical" },
	  CEPH },
	{ TROUBLE_REPLACED,
	  { replaced,
	    "another file has taken the name of its file; the next start serves that one, and what "
	    "hosts write now is lost",
	    "do not stop the daemon: copy the data first, from a host, or from /proc/PID/fd", false,
	    false, "critical" } },
	{ TROUBLE_FULL,
	  { "full", "its file system is full, and hosts cannot write",
	    "free space in the file system or enlarge it; the LUN then works again", false, false,
	    "critical" } },
	{ TROUBLE_SHARED,
	  { "shared",
	    "another LUN has a part of the same data, and what hosts write to one can destroy what "
	    "they wrote to the other",
	    "the log names the other LUN; remove one of the two from the configuration", false,
	    false, "critical" } },
	{ TROUBLE_MOVED,
	  { moved,
	    "its image was renamed or moved to the trash; the gateways go on serving that image, "
	    "not one that has its former name",
	    "use 'rbd rename' or 'rbd trash restore' to give the name back; to change the name or "
	    "the image, take the LUN offline on all gateways and use 'holdfast cluster redefine'",
	    false, false, "warning" },
	  GATEWAYS },
	{ TROUBLE_MOVED,
	  { moved,
	    "its image was renamed or moved to the trash, and the next start will not find it",
	    "use 'rbd rename' or 'rbd trash restore' to give the name back, or change its image in "
	    "the configuration",
	    false, false, "warning" },
	  CEPH },
	{ TROUBLE_MOVED,
	  { moved, "its file was moved while it is served, and the next start will not find it",
	    "move it back, or change its path in the configuration", false, false, "warning" } },
	{ TROUBLE_SPACE,
	  { "nearly_full", "its file system is nearly full, and when it is full hosts cannot write",
	    "free space in the file system or enlarge it", false, false, "warning" } },
	{ TROUBLE_SLOW,
	  { "slow", "Ceph is slow: more than one of 100 commands takes longer than a second",
	    "'holdfast top' shows who uses it; look at 'ceph -s'", false, false, "warning" },
	  CEPH },
	{ TROUBLE_SLOW,
	  { "slow", "its disk is slow: more than one of 100 commands takes longer than a second",
	    "'holdfast top' shows who uses it; look for disk errors in the kernel's log", false,
	    false, "warning" } },
	{ TROUBLE_IMAGE,
	  { "image",
	    "its file is an image or an archive of another format, and hosts may see an empty disk "
	    "that they offer to initialise",
	    "the log names the format and the way to a disk; if the file is meant to be the disk "
	    "as it is, set 'format: raw' for the LUN",
	    false, false, "warning" } },
	{ TROUBLE_LOST_WRITES,
	  { "lost_writes",
	    "the server lost power before hosts had flushed all data, and the next flush of each "
	    "of these hosts fails once",
	    "check the file systems of hosts that did not restart; the others need nothing", false,
	    false, "warning" } },
	{ IS_SERVED, { "ready", "hosts are served", NULL, false, false, NULL } },
};
enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

/* The bits of enum where that apply to a LU. */
static unsigned where_is(const struct lu *lu)
{
	if (lu->share)
		return CEPH | GATEWAYS;
	if (!lu->opening || !opening_lun(lu->opening)->image)
		return ANYWHERE;
	return cluster_on() ? CEPH | GATEWAYS : CEPH;
}

static bool applies(const struct row *row, unsigned where)
{
	return (row->where & where) == row->where;
}

const struct lun_state *lun_state_of(const struct lu *lu, const struct lu_value *v)
{
	const unsigned where = where_is(lu);
	uint32_t is = trouble_of(lu->be) | 1u << IS_SERVED;
	unsigned i = 0;

	is |= (uint32_t)v->damaged << IS_DAMAGED | (uint32_t)v->not_ready << IS_NOT_READY |
	      (uint32_t)v->failed << IS_FAILED;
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

bool lun_state_elsewhere(const struct lun_state *s)
{
	return s->unknown && !s->advice;
}

const struct lun_state *lun_state_at(unsigned i)
{
	return i < ROWS ? &rows[i].state : NULL;
}

void lun_state_put(json_t *o, const struct lun_state *s)
{
	json_object_set_new(o, "state", json_string(s->name));
	json_object_set_new(o, "state_text", json_string(s->text));
	json_object_set_new(o, "advice", s->advice ? json_string(s->advice) : json_null());
}

json_t *lun_state_warning(const struct lun_state *s)
{
	return s->advice ? json_sprintf("%s: %s", s->text, s->advice) : json_string(s->text);
}
