/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A session: an I_T nexus while it is logged in (RFC 7143 4.4.1), with its CmdSN window, its tasks
 * and a task set for each LU that it uses. It lives on one reactor, and so does its connection.
 */
#ifndef TARGET_SESSION_H
#define TARGET_SESSION_H

#include "scsi/wire.h"
#include "target/serve/lu/ua.h"
#include "target/serve/manage/daemon_state.h"
#include "target/iscsi/login.h"
#include "target/serve/net/registry.h"
#include "target/serve/net/device_scan.h"
#include "target/serve/net/scan_check.h"
#include "target/serve/net/task.h"
#include "target/serve/net/unacked.h"

struct conn;

enum {
	TASK_HASH = 64,
	SET_PAGE = 64, /* LUNs per page of the table of task sets */
	SET_PAGES = (LUN_MAX + SET_PAGE) / SET_PAGE,
	R2T_SLOTS = 256,	 /* outstanding R2Ts of one session */
	TEXT_OUT_CAP = 64 << 10, /* bytes: at least one target with all its portals */
	TMFS_MAX = 16,		 /* task management functions of one session at once */
	WINDOW_NARROW = 32,	 /* commands, before a handover */
};

struct r2t {
	struct task *task; /* NULL: free, or the task is gone and late data is discarded */
	uint32_t ttt;
	/* Offsets in the data of the command; next: the next byte expected. */
	uint32_t off, end, next;
	uint32_t datasn;
	uint32_t gen;
	uint64_t dead_ns; /* since when task is NULL */
	uint16_t free_next;
	bool used;
};

struct session {
	struct node *node;	   /* target, a reference; NULL in discovery sessions */
	const struct lun_map *map; /* the LUNs that it sees */
	bool remapped;		   /* they are others than at the login */
	/* A bit for each LUN that was only reopened since the host has heard of its disk. */
	uint8_t reopened[LUN_MAX / 8 + 1];
	/* A reference to `map`, if that has less than a new login would get (renew.h); or NULL. */
	struct lun_map *restricted;
	struct host_entry *host; /* state/host_luns.h; NULL in discovery sessions */
	struct nexus_ref *nexus;
	struct registry_entry *entry;
	struct conn *conn; /* its only one (MaxConnections=1) */
	struct iscsi_params params;
	bool discovery, closing;
	bool silent;	 /* see session_set_silent() */
	bool copies;	 /* it has sent a copy command */
	bool logged_out; /* the initiator has sent a Logout request */
	bool dismissed; /* it could not be handed over, so its Logout request is not its own wish */
	bool stale;	/* a new login with its CHAP credentials would be refused */
	uint32_t credentials; /* a checksum of these, since reloads update `proof`; or still 0 */
	struct path_entry *path;
	uint16_t tsih, cid;
	char alias[64];
	struct ua_login missed;
	/* By LUN: unit attentions from before a handover, until it uses that LUN; or NULL. */
	uint32_t *inherited_uas;
	uint64_t login_seq; /* event_seq_now() at login */
	uint64_t since_ns;  /* wall clock, ns */

	uint32_t expcmdsn, maxcmdsn;
	unsigned window;  /* the most commands at once */
	unsigned inuse;	  /* non-immediate commands that occupy the window */
	unsigned stalled; /* those of them on LUs that hang (stall.h) */
	bool narrow;	  /* the window opens only to WINDOW_NARROW (stall.h) */
	struct timer stall_timer;
	/* Requests that came before their predecessors: struct early, by CmdSN. */
	struct cds_list_head early;
	struct unacked unacked;

	unsigned ntasks;
	struct cds_list_head tasks;
	struct cds_list_head hash[TASK_HASH];
	struct task_set **sets[SET_PAGES];
	unsigned nsets;
	bool knows_witness; /* it has sent a command to one */

	struct r2t *r2ts; /* R2T_SLOTS, made with the first R2T */
	uint16_t r2t_free;
	struct cds_list_head want_r2t; /* tasks waiting for a free tag */
	uint64_t r2t_bytes;	       /* bytes that R2Ts of live tasks still ask for */
	/* It carries data and a witness's commands, which go ahead of the data. */
	bool mixed;
	uint64_t work, work_second; /* see mixed.c */
	/* Task management functions that are not answered yet: struct tmf. */
	struct cds_list_head tmfs;
	unsigned ntmfs;
	unsigned dead_tags; /* R2Ts of tasks that are gone, but whose data may still come */
	struct text text;
	char *text_out;

	uint64_t cmds, bytes_in, bytes_out;
	uint64_t timed, timed_ns; /* reads, writes and flushes, and the sum of their times */
	struct delays delays;	  /* of its commands, by limits of any kind */
	struct login_proof proof;
	struct session_devices devices; /* not of a discovery session */
	struct scan_check scan;
	struct device_scan device_scan;
};

/*
 * Makes a session after a successful login, on this reactor. NULL: out of memory. The caller has
 * ended an older session of the same nexus before (RFC 7143 6.3.5).
 */
struct session *session_new(struct conn *c, const struct login *l, const struct nexus *n,
			    struct node *node, const struct lun_map *map, struct registry_entry *e);
/*
 * The first part of that, which tells nobody of a login. tsih: as for registry_tsih(). The caller
 * sets the negotiated values and the window.
 */
struct session *session_alloc(struct conn *c, uint16_t tsih, const struct nexus *n,
			      struct node *node, const struct lun_map *map,
			      struct registry_entry *e);
/* Prepares s->text at its first use. False: out of memory. */
bool session_text_init(struct session *s);
/* On a gateway: tells the others whether it answers pings (cluster/hosts.h). */
void session_set_silent(struct session *s, bool silent);
/* Aborts its tasks, and frees it. The caller closes the connection. */
void session_free(struct session *s, const char *why);

/* The table of its tasks, by initiator task tag. Immediate ones take no slot of the window. */
static inline struct cds_list_head *session_bucket(struct session *s, uint32_t itt)
{
	return &s->hash[(itt ^ itt >> 16) % TASK_HASH];
}

static inline struct task *session_find_task(struct session *s, uint32_t itt)
{
	struct task *t;

	cds_list_for_each_entry(t, session_bucket(s, itt), hash)
		if (t->itt == itt)
			return t;
	return NULL;
}

static inline void session_add_task(struct session *s, struct task *t)
{
	cds_list_add_tail(&t->link, &s->tasks);
	cds_list_add_tail(&t->hash, session_bucket(s, t->itt));
	s->ntasks++;
	t->run.came_ns = reactor_now();
	s->inuse += !t->immediate;
	if (t->set && !t->set->ntasks++)
		t->set->progress_ns = t->run.came_ns;
}

static inline void session_del_task(struct session *s, struct task *t)
{
	cds_list_del(&t->link);
	cds_list_del(&t->hash);
	s->ntasks--;
	s->inuse -= !t->immediate;
	if (!t->set)
		return;
	t->set->ntasks--;
	t->set->stalled -= t->stalled;
	s->stalled -= t->stalled;
}

/*
 * Its oldest command, of one task set or (NULL) of all. NULL: there is none. *looked grows by the
 * number of tasks looked at.
 */
const struct task *session_oldest(const struct session *s, const struct task_set *ts,
				  unsigned *looked);
/*
 * It sees other LUNs now, or with other rights, and is told so. Commands to LUs that it does not
 * see any more are aborted, and answered. On its reactor.
 */
void session_remap(struct session *s, const struct lun_map *map);
/* Records which disks its host sees (state/host_luns.h). On its reactor. */
void session_record_luns(struct session *s);
/* The same in place of other disks, too. Returns whether there were any. */
bool session_renew_luns(struct session *s);
/*
 * The LUN in a PDU (SAM-5 4.7): flat space or peripheral device addressing. LIO, libiscsi and QEMU
 * use the second one for numbers above 255, too: its bus identifier, which has no meaning here, has
 * the high bits. LUN_MAX + 1: one that no target here has.
 */
static inline uint16_t session_lun(const uint8_t l[8])
{
	uint16_t lun = (uint16_t)((l[0] & 0x3f) << 8 | l[1]);

	if (get_be48(l + 2) || l[0] >> 6 > 1 || lun > LUN_MAX)
		return LUN_MAX + 1;
	return lun;
}

/* What to do with a PDU that has a CmdSN (RFC 7143 4.2.2.1). CMDSN_NOW: the number is taken. */
enum cmdsn_verdict { CMDSN_NOW, CMDSN_LATER, CMDSN_IGNORE };
enum cmdsn_verdict session_take_cmdsn(struct session *s, uint32_t cmdsn, bool immediate);
/* Whether such a PDU would be ignored. Takes no number. */
bool session_ignores_cmdsn(struct session *s, uint32_t cmdsn, bool immediate);

/* Serial number arithmetic (RFC 1982, 32 bits). */
static inline bool sn_lt(uint32_t a, uint32_t b)
{
	return (int32_t)(a - b) < 0;
}

/* How much of the window may wait for some LUs, so that the others stay within reach. */
static inline unsigned session_lun_window(const struct session *s)
{
	return s->window - s->window / 4;
}

/* MaxCmdSN follows ExpCmdSN and the commands under way. */
static inline void session_window_update(struct session *s)
{
	const unsigned most = session_lun_window(s);
	uint32_t used = s->stalled > most ? s->inuse - (s->stalled - most) : s->inuse;
	uint32_t window = s->narrow ? WINDOW_NARROW : s->window;
	uint32_t room = used < window ? window - used : 0;
	uint32_t max = s->expcmdsn + room - 1;

	/* It never shrinks (RFC 7143 4.2.2.1). */
	if (sn_lt(s->maxcmdsn, max))
		s->maxcmdsn = max;
}

/* A request that waits for earlier CmdSNs. */
struct early {
	struct cds_list_head link;
	uint32_t cmdsn;
	struct task *task; /* a SCSI command; a reference */
	struct buf *buf;   /* the data of another request */
	uint32_t len;
	uint8_t hdr[BHS_LEN]; /* opcode ffh: the command with this number was aborted */
};
/* Keeps a request for later. Takes over buf, and takes a reference to t. */
void session_early(struct session *s, uint32_t cmdsn, const void *hdr, struct task *t,
		   struct buf *buf, uint32_t len);
/* The next request, if its CmdSN is next, which is taken then; or NULL. The caller frees it. */
struct early *session_early_next(struct session *s);
/*
 * ABORT TASK for a command that has not come yet (RFC 7143 11.5.1): its number counts as received.
 * False: it is outside of the window.
 */
bool session_skip_cmdsn(struct session *s, uint32_t cmdsn);

#endif
