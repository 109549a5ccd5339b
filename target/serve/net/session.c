/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions: the CmdSN window, the tables of tasks and task sets. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/deadline.h"
#include "target/serve/cluster/hosts.h"
#include "target/serve/copy/copy.h"
#include "target/serve/net/conn.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/open.h"
#include "target/state/host_luns.h"
#include "target/serve/net/session_path.h"
#include "target/serve/net/session.h"
#include "target/serve/net/stall.h"
#include "target/serve/observe/witness.h"

static void nexus_gone(void *entry)
{
	registry_put(entry);
}

/* login: the disks may have changed while no reload could check it, as over a restart. */
static void record_luns(struct session *s, bool login)
{
	if (login) {
		s->device_scan.after_logout =
			host_luns_prune(s->host, s->map->scsi.luns, s->map->scsi.nluns);
		session_devices_see(&s->devices, s->map, s->device_scan.after_logout);
	}
	for (unsigned i = 0; i < s->map->scsi.nluns; i++) {
		const struct lu *lu = s->map->lus[i];
		const uint64_t disk = opening_disk_id(lu->opening);

		if (disk && host_luns_set(s->host, s->map->scsi.luns[i], disk) && login)
			log_warn("event=lun_other_disk ini=%s target=%s lun=%u name=%s msg=\"this "
				 "host used another disk under this number and did not log out: "
				 "its writes are refused until it creates a new device\"",
				 s->nexus->nexus.initiator, s->node->name, s->map->scsi.luns[i],
				 lu->id.name);
	}
}

void session_record_luns(struct session *s)
{
	record_luns(s, false);
}

bool session_renew_luns(struct session *s)
{
	bool any = false;

	for (unsigned i = 0; i < s->map->scsi.nluns; i++) {
		const uint64_t disk = opening_disk_id(s->map->lus[i]->opening);
		const uint16_t lun = s->map->scsi.luns[i];

		if (disk && host_luns_set(s->host, lun, disk)) {
			host_luns_renew(s->host, lun, disk);
			any = true;
		}
	}
	return any;
}

struct session *session_alloc(struct conn *c, uint16_t tsih, const struct nexus *n,
			      struct node *node, const struct lun_map *map,
			      struct registry_entry *e)
{
	struct session *s = calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	if (node)
		s->host = initiator_has_no_devices(n->isid)
				  ? host_luns_login_unlisted()
				  : host_luns_login(node->name, n->initiator);
	/* The registry keeps its entry until no I/O of the nexus is in a backend. */
	s->nexus = !node || s->host ? nexus_ref_new(n, nexus_gone, e) : NULL;
	if (!s->nexus) {
		if (s->host)
			host_luns_logout(s->host, false);
		free(s);
		return NULL;
	}
	if (node) {
		s->devices.nexus = &s->nexus->nexus;
		s->devices.target = node->name;
		s->devices.host = s->host;
		session_devices_begin(&s->devices);
		session_devices_see(&s->devices, map, false);
	}
	memcpy(s->nexus->peer, c->from, sizeof(c->from));
	s->entry = e;
	s->node = node ? node_get(node) : NULL;
	s->map = map;
	s->conn = c;
	s->tsih = registry_tsih(tsih);
	s->login_seq = event_seq_now();
	CDS_INIT_LIST_HEAD(&s->early);
	CDS_INIT_LIST_HEAD(&s->tasks);
	CDS_INIT_LIST_HEAD(&s->want_r2t);
	CDS_INIT_LIST_HEAD(&s->tmfs);
	for (unsigned i = 0; i < TASK_HASH; i++)
		CDS_INIT_LIST_HEAD(&s->hash[i]);
	if (e)
		registry_set(e, s);
	__atomic_add_fetch(&logins.nsessions, 1, __ATOMIC_RELAXED);
	return s;
}

struct session *session_new(struct conn *c, const struct login *l, const struct nexus *n,
			    struct node *node, const struct lun_map *map, struct registry_entry *e)
{
	struct session *s = session_alloc(c, l->tsih, n, node, map, e);

	if (!s)
		return NULL;
	s->params = l->params;
	s->proof = l->proof;
	s->discovery = l->discovery;
	s->cid = l->cid;
	memcpy(s->alias, l->alias, sizeof(s->alias) - 1);
	s->since_ns = clock_get_ns(CLOCK_REALTIME);
	stall_grow_window(s);
	s->expcmdsn = l->cmdsn;
	s->maxcmdsn = s->expcmdsn + s->window - 1;
	if (node) {
		cluster_session(node->name, n, true);
		record_luns(s, true);
		s->missed = ua_login(map, n, s->tsih);
		session_path_begin(s);
	}
	return s;
}

bool session_text_init(struct session *s)
{
	if (s->text_out)
		return true;
	s->text_out = malloc(TEXT_OUT_CAP);
	if (s->text_out)
		text_init(&s->text, s->text_out, TEXT_OUT_CAP);
	return s->text_out;
}

void session_set_silent(struct session *s, bool silent)
{
	if (s->silent != silent)
		cluster_session_silent(s->node->name, &s->nexus->nexus, silent);
	s->silent = silent;
}

void session_free(struct session *s, const char *why)
{
	const bool stopping = __atomic_load_n(&daemon_state.stopping, __ATOMIC_RELAXED);
	const char *target = s->node ? s->node->name : "-";
	struct task *t, *tmp;
	struct early *e, *etmp;

	s->closing = true;
	timer_cancel(&s->stall_timer);
	cds_list_for_each_entry_safe(e, etmp, &s->early, link) {
		cds_list_del(&e->link);
		buf_put(e->buf);
		if (e->task)
			task_put(e->task);
		free(e);
	}
	cds_list_for_each_entry_safe(t, tmp, &s->tasks, link)
		task_orphan(t);
	assert(cds_list_empty(&s->tasks));
	if (s->copies)
		copy_session_ended(s->nexus);
	for (unsigned i = 0; i < SET_PAGES; i++) {
		if (!s->sets[i])
			continue;
		for (unsigned k = 0; k < SET_PAGE; k++)
			if (s->sets[i][k])
				task_set_orphan(s->sets[i][k]);
		free(s->sets[i]);
	}
	if (s->entry && registry_session(s->entry) == s) {
		registry_set(s->entry, NULL);
		witness_logout(s->map, &s->nexus->nexus, s->logged_out, stopping);
	}
	if (s->node) {
		session_set_silent(s, false);
		cluster_session(target, &s->nexus->nexus, false);
		session_devices_end(&s->devices);
		record_luns(s, false);
		/* A host that logs out because the daemon asks for it keeps its devices. */
		host_luns_logout(s->host, s->logged_out && !stopping);
		ua_logout(&s->missed, s->map, &s->nexus->nexus, s->tsih, s->nsets > 0);
		session_path_end(s, stopping);
	}
	registry_tsih_put(s->tsih);
	__atomic_sub_fetch(&logins.nsessions, 1, __ATOMIC_RELAXED);
	log_about(LOG_LEVEL_INFO, (NULL, s->nexus->nexus.initiator, target, why),
		  "event=logout ini=%s target=%s tsih=%u why=\"%s\"", s->nexus->nexus.initiator,
		  target, s->tsih, why ? why : "");
	nexus_ref_put(s->nexus);
	node_put(s->node);
	lun_map_put(s->restricted);
	explicit_bzero(&s->proof, sizeof(s->proof));
	free(s->inherited_uas);
	free(s->r2ts);
	free(s->text_out);
	free(s);
}

/* ---- tasks ---------------------------------------------------------------------------------- */

const struct task *session_oldest(const struct session *s, const struct task_set *ts,
				  unsigned *looked)
{
	const struct task *t;

	cds_list_for_each_entry(t, &s->tasks, link) {
		++*looked;
		if (!ts || t->set == ts)
			return t;
	}
	return NULL;
}

/* ---- task sets ------------------------------------------------------------------------------ */

/* The LU is not behind that LUN any more. */
static void set_leave(struct session *s, struct task_set *ts)
{
	struct task *receiving = s->conn->rx.task;

	if (receiving && receiving->set == ts)
		receiving->refuse = SAM_BUSY;
	task_set_turn_away(ts);
	s->nsets--;
	task_set_orphan(ts);
}

/* The same LU as before, but perhaps with other rights. */
static void set_stay(struct task_set *ts, bool readonly, bool others)
{
	if (ts->gate.readonly != readonly)
		ua_establish(&ts->gate, 1u << UA_MODE_CHANGED); /* the WP bit */
	if (others)
		ua_establish_other_luns(&ts->gate);
	ts->gate.readonly = readonly;
}

static void task_remap(struct task *t, const struct lun_map *map)
{
	t->cmd.scsi.target = &map->scsi;
	if (t->set)
		t->cmd.scsi.readonly = t->set->gate.readonly;
}

/* Whether the host knows the disk that `next` serves. next may be NULL. */
static bool knows_disk(const struct task_set *ts, const struct lu *next)
{
	const struct lu_ident *was = lu_known(ts->gate.view->lu);

	if (!next || !lu_identified(was) || ts->gate.g.ua & 1u << UA_LUNS_CHANGED)
		return false;
	return !memcmp(was->uuid, lu_known(next)->uuid, sizeof(was->uuid));
}

void session_remap(struct session *s, const struct lun_map *map)
{
	bool others = !lun_map_alike(s->map, map);
	struct task *t;

	s->remapped |= others;
	if (others)
		memset(s->reopened, 0, sizeof(s->reopened));
	for (unsigned lun = 0; lun <= LUN_MAX; lun++) {
		struct task_set **page = s->sets[lun / SET_PAGE], *ts;

		if (!page) {
			lun |= SET_PAGE - 1;
			continue;
		}
		ts = page[lun % SET_PAGE];
		if (!ts)
			continue;
		if (ts->gate.view->lu == lun_map_find(map, lun)) {
			set_stay(ts, lun_map_readonly(map, lun), others);
			continue;
		}
		if (!others && knows_disk(ts, lun_map_find(map, lun)))
			s->reopened[lun / 8] |= (uint8_t)(1u << lun % 8);
		set_leave(s, ts);
		page[lun % SET_PAGE] = NULL;
	}
	witness_remap(s->map, map, &s->nexus->nexus);
	s->map = map;
	session_devices_see(&s->devices, map, s->devices.after_logout);
	cds_list_for_each_entry(t, &s->tasks, link)
		task_remap(t, map);
	if (s->conn->rx.task)
		task_remap(s->conn->rx.task, map);
}

/* ---- CmdSN ---------------------------------------------------------------------------------- */

static struct early *early_find(struct session *s, uint32_t cmdsn)
{
	struct early *e;

	cds_list_for_each_entry(e, &s->early, link)
		if (e->cmdsn == cmdsn)
			return e;
	return NULL;
}

bool session_ignores_cmdsn(struct session *s, uint32_t cmdsn, bool immediate)
{
	if (immediate)
		return false;
	return sn_lt(cmdsn, s->expcmdsn) || sn_lt(s->maxcmdsn, cmdsn) || early_find(s, cmdsn);
}

enum cmdsn_verdict session_take_cmdsn(struct session *s, uint32_t cmdsn, bool immediate)
{
	if (immediate)
		return CMDSN_NOW;
	if (session_ignores_cmdsn(s, cmdsn, false))
		return CMDSN_IGNORE;
	if (cmdsn == s->expcmdsn) {
		s->expcmdsn++;
		return CMDSN_NOW;
	}
	return CMDSN_LATER;
}

void session_early(struct session *s, uint32_t cmdsn, const void *hdr, struct task *t,
		   struct buf *buf, uint32_t len)
{
	struct early *e = calloc(1, sizeof(*e)), *pos;
	struct cds_list_head *at = &s->early;

	if (!e)
		abort(); /* there are at most as many as the command window has slots */
	e->cmdsn = cmdsn;
	if (hdr)
		memcpy(e->hdr, hdr, sizeof(e->hdr));
	else
		e->hdr[0] = 0xff;
	e->task = t;
	if (t)
		task_get(t);
	e->buf = buf;
	e->len = len;
	cds_list_for_each_entry(pos, &s->early, link)
		if (sn_lt(cmdsn, pos->cmdsn)) {
			at = &pos->link;
			break;
		}
	/* Inserts it before `at`: the list is in the order of CmdSNs. */
	cds_list_add_tail(&e->link, at);
}

struct early *session_early_next(struct session *s)
{
	struct early *e;

	if (cds_list_empty(&s->early))
		return NULL;
	e = cds_list_first_entry(&s->early, struct early, link);
	if (e->cmdsn != s->expcmdsn)
		return NULL;
	s->expcmdsn++;
	cds_list_del(&e->link);
	return e;
}

bool session_skip_cmdsn(struct session *s, uint32_t cmdsn)
{
	if (sn_lt(cmdsn, s->expcmdsn) || sn_lt(s->maxcmdsn, cmdsn) || early_find(s, cmdsn))
		return false;
	session_early(s, cmdsn, NULL, NULL, NULL, 0);
	return true;
}
