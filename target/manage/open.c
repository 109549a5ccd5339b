/* SPDX-License-Identifier: Apache-2.0 */
#include "target/manage/open.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends/trouble.h"
#include "scsi/mode.h"
#include "target/cluster/cluster.h"
#include "target/config/config_diff.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/base/hex.h"
#include "target/log/log.h"
#include "target/loop/rcall.h"
#include "target/lu/unflushed.h"
#include "target/observe/witness.h"
#include "target/base/mutate.h"
#include "target/lu/ua.h"
#include "target/proxy/proxy.h"
#include "target/manage/grow.h"
#include "target/observe/history.h"
#include "target/observe/observer.h"
#include "target/observe/recent.h"
#include "target/manage/shown_again.h"
#include "target/state/identity.h"
#include "target/state/shown.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"
#include "target/state/tie.h"

/*
 * For so long after the start, a store that is absent counts as not there yet: a file system may be
 * mounted later, or a path to a device may come up.
 */
enum {
	ABSENT_MS = 60000,
	FAILURES = 3, /* of one gateway; then another one shall try */
	/*
	 * For so long hosts get BUSY if the cause may end by itself. They repeat the command soon.
	 */
	SOON_MS = 10000,
	AWAITED_MS = 5000,
	WHY_MAX = 900, /* it also says what to do */
};

struct opening {
	struct config_lun *l; /* its own copy */
	char *data_dir;
	struct node *node; /* a reference */
	struct lu *lu;
	struct backend *be;
	struct saved *saved_state;
	struct saved_image img;	  /* the saved state, when the store is open */
	enum tie_verdict verdict; /* the reason for -ESTALE */
	bool known_as;		  /* the next is known, and hosts are told */
	uint8_t uuid[16];
	uint64_t disk_id;	 /* atomic: opening_disk_id() */
	struct lu_ident unknown; /* what hosts are told before */
	bool journals;		 /* they are open, too */
	/* Several gateways serve it, each for a time. NULL: only this server does. */
	struct share *share;
	bool released;		/* the share was put back; it can still be looked at */
	bool shared;		/* it would have a share, if it were not offline here */
	struct share_view seat; /* as it was when it was tried last */
	uint64_t free_since;	/* reactor_now_ms() when no other gateway had it any more; or 0 */
	bool entered;		/* until share_leave() */
	bool gone;		/* atomic: see opening_is_gone() */
	uint64_t asked;		/* ms since its try began, when others were asked last */
	unsigned failures;	/* tries with the seat */
	char gateways[192];	/* as in struct backend_options */
	char state[32];		/* the directory of a shared LUN's state: state_io.h */
	/* Atomic: the administrator says that the disk and its state belong together. */
	bool adopt;
	bool added; /* opening_added() */
	bool soon;  /* hosts were told that it may be there soon, or */
	enum lu_away away;
	/* With LU_ELSEWHERE: of its seat. */
	uint64_t told_epoch, told_size;
	struct lu_active told_active;
	const struct lu_ident *told;
	bool known;	       /* atomic: the LU is served, but its journals are not open yet */
	bool open;	       /* it is served; no more trouble is reported */
	uint64_t since;	       /* reactor_now_ms() when it was made */
	pthread_mutex_t lock;  /* of soon, away, told, open and what follows */
	char why[WHY_MAX];     /* "": the LU is open */
	char ungrown[WHY_MAX]; /* "": it has the size that was asked for last */
	char place[];
};

/* Where its saved state and its journals are. */
const char *opening_state(const struct opening *o)
{
	return o->share ? o->state : daemon_state.state_dir;
}

/* ---- who it is ------------------------------------------------------------------------------- */

/*
 * NAA 6h (SPC-4 7.8.6.6): 4 bits NAA, 24 bits company, 36 + 64 bits of ours. We have no registered
 * OUI, so these bits come from the UUID, too.
 */
static void naa_derive(struct lu_ident *id)
{
	memcpy(id->naa, id->uuid, sizeof(id->naa));
	id->naa[0] = (uint8_t)(0x60 | (id->naa[0] & 0x0f));
}

static void ident_name(struct lu_ident *id, const struct config_lun *l, const uint8_t uuid[16])
{
	memcpy(id->uuid, uuid, sizeof(id->uuid));
	if (!l->naa[0] || !text_hex(l->naa, id->naa))
		naa_derive(id);
	memcpy(id->serial, l->serial, sizeof(id->serial));
	if (!id->serial[0])
		hex_put(id->serial, id->uuid, sizeof(id->uuid));
}

/* The type of disks whose plugin has commands of its own. */
static uint8_t lun_device_type(const struct config_lun *l)
{
	if (!l->handler)
		return LU_TYPE_DISK;
	return !strcmp(l->handler, "file_optical") ? LU_TYPE_OPTICAL
	       : !strcmp(l->handler, "file_zbc")   ? LU_TYPE_ZONED
						   : LU_TYPE_DISK;
}

static void ident_make(struct lu_ident *id, const struct config_lun *l)
{
	id->type = lun_device_type(l);
	id->lun = l->lun;
	id->witness = l->type == LUN_WITNESS;
	id->reserve6 = l->reserve6;
	snprintf(id->name, sizeof(id->name), "%s", l->name);
	memcpy(id->t10_id, l->t10_id, sizeof(id->t10_id));
	memcpy(id->vendor, l->vendor, sizeof(id->vendor));
	memcpy(id->product, l->product, sizeof(id->product));
}

/*
 * Finds out by which UUID hosts know the LU (tie.h), and tells them once. 0, also when nobody knows
 * it yet; or -errno and a sentence.
 */
static int ident_find(struct opening *o, const struct tie_lun *tie, char *err, size_t errlen)
{
	uint8_t uuid[16];
	int known = tie_identity(tie, uuid);

	if (known < 0)
		snprintf(err, errlen, "its uuid in %s cannot be read: %s", tie->state_dir,
			 strerror(-known));
	if (known <= 0)
		return known;
	if (o->known_as && memcmp(uuid, o->uuid, sizeof(uuid))) {
		snprintf(err, errlen, "hosts know it by another uuid: restart the daemon");
		return -EEXIST;
	}
	if (o->known_as)
		return 0;
	memcpy(o->uuid, uuid, sizeof(uuid));
	o->known_as = true;
	if (o->lu) {
		ident_name(&o->lu->id, o->l, uuid);
		__atomic_store_n(&o->lu->known, &o->lu->id, __ATOMIC_RELEASE);
	}
	return 0;
}

static uint8_t log2u(uint32_t n)
{
	uint8_t e = 0;

	while (n > 1) {
		n >>= 1;
		e++;
	}
	return e;
}

/*
 * The home of a witness is the reactor for witnesses. Its sessions live there, too, unless they
 * also carry data: that would delay the others.
 */
static struct reactor *lun_home(const struct config_lun *l)
{
	static unsigned dealt;

	if (l->type == LUN_WITNESS && reactor_witness())
		return reactor_witness();
	return reactor_at(dealt++ %
			  (MUTATION(MUT_LANE_SHARED) ? reactor_count() : reactor_dealt()));
}

/* ---- one try --------------------------------------------------------------------------------- */

/*
 * Whether hosts have used the LU before, or that cannot be found out. Then a disk that is absent is
 * not replaced by an empty one. name: the file in state_dir that tells it.
 */
static bool served_before(const struct opening *o, char name[STATE_NAME_MAX])
{
	char path[4096];

	if ((!o->l->path && !o->l->image) || !o->known_as)
		return false;
	state_name(name, o->uuid, "state");
	snprintf(path, sizeof(path), "%s/%s", opening_state(o), name);
	return state_exists(path) || errno != ENOENT;
}

/* The daemon makes the last directory of the path. If that fails, opening the file reports why. */
static void data_dir_make(const struct opening *o)
{
	const char *dir = o->data_dir;

	if (o->l->path && !strncmp(o->l->path, dir, strlen(dir)))
		mkdir(dir, 0700);
}

struct tie_lun lun_tie(const char *target, const struct config_lun *l)
{
	return (struct tie_lun){
		.state_dir = daemon_state.state_dir,
		.path = l->path,
		.backing = config_backing_id(l),
		.target = target,
		.name = l->name,
		.uuid = l->uuid,
		.derived = !l->uuid_given,
		.standard = l->pr_retain == CONFIG_PR_RETAIN_STANDARD,
		.readonly = l->readonly,
	};
}

static struct tie_lun tie_of(const struct opening *o)
{
	struct tie_lun tie = lun_tie(o->node->name, o->l);

	if (backend_has_mark(o->be))
		tie.home = (struct mark_home){ backend_mark_get, backend_mark_put, o->be };
	tie.state_dir = opening_state(o);
	if (o->share) {
		tie.uuid = o->seat.seat.uuid;
		tie.derived = false;
	}
	tie.adopt = __atomic_load_n(&o->adopt, __ATOMIC_ACQUIRE);
	return tie;
}

static void disk_id_set(struct opening *o)
{
	__atomic_store_n(&o->disk_id, config_disk_id(o->l, o->lu->id.uuid), __ATOMIC_RELAXED);
}

uint64_t opening_disk_id(const struct opening *o)
{
	return __atomic_load_n(&o->disk_id, __ATOMIC_RELAXED);
}

void opening_added(struct opening *o)
{
	o->added = config_has_mark(o->l) && !o->l->uuid_given && !o->shared;
}

static int names_retire(const struct opening *o)
{
	char lun[STORE_LUN_MAX + 1];

	snprintf(lun, sizeof(lun), "%s/%s", o->node->name, o->l->name);
	return identity_retire(daemon_state.state_dir, o->l->uuid, lun,
			       config_has_mark(o->l) ? 0 : config_backing_id(o->l));
}

/* Retires an earlier LUN of its name that a restart has removed. 0, or -errno and a sentence. */
static int predecessor_retire(struct opening *o, char *err, size_t errlen)
{
	uint8_t uuid[16];
	int r = 0;

	if (o->added && !identity_get(daemon_state.state_dir, o->l->uuid, uuid))
		r = names_retire(o);
	if (r)
		snprintf(err, errlen, "%s cannot be written: %s", daemon_state.state_dir,
			 strerror(-r));
	o->added = r;
	return r;
}

void opening_retire(struct opening *o)
{
	const struct config_lun *l = o->l;
	int err = names_retire(o);

	if (!err && opening_disk_id(o))
		err = shown_touch(daemon_state.state_dir, o->node->name, l->lun);
	if (err)
		log_warn(
			"event=lun_retire lun=%s msg=\"its removal cannot be recorded in %s: %s. A "
			"new LUN of this name may get its identity and its reservations\"",
			l->name, daemon_state.state_dir, strerror(-err));
}

/* No gateway has served the LU yet, but perhaps a single server has. */
static bool is_first(const struct opening *o)
{
	return o->share && !o->seat.seat.size;
}

/*
 * A disk that a single server has served keeps its identity, and its reservations, if this gateway
 * has them in its state directory. If another server has them, tie_open() refuses the disk.
 */
static int bring_over(struct opening *o, const struct tie_lun *tie, char *err, size_t errlen)
{
	char name[STATE_NAME_MAX], from[4096], to[128];
	struct disk_mark m;
	bool copied;
	int r;

	if (mark_home_get(&tie->home, &m, &copied) || copied || o->l->uuid_given)
		return 0;
	if (memcmp(m.uuid, tie->uuid, sizeof(m.uuid)) != 0) {
		share_rename(o->share, m.uuid);
		snprintf(err, errlen, "it gets the identity by which hosts know it");
		return -EWOULDBLOCK;
	}
	state_name(name, m.uuid, "state");
	snprintf(from, sizeof(from), "%s/%s", daemon_state.state_dir, name);
	snprintf(to, sizeof(to), "%s/%s", opening_state(o), name);
	r = state_exists(to) ? -EEXIST : state_copy(from, to);
	if (!r)
		log_info("event=state_moved lun=%s from=%s msg=\"its reservations are in Ceph from "
			 "now on\"",
			 o->l->name, LOG_Q(from));
	if (!r || r == -EEXIST || r == -ENOENT)
		return 0;
	snprintf(err, errlen, "cannot copy %.700s to Ceph: %s", from, strerror(-r));
	return r;
}

/*
 * Opens the store, and then reads its saved state. That order matters: until we have the lock, its
 * former owner may change the state. With `early` the state is read even without the lock. 0, or
 * -errno and a sentence.
 */
static int stores_open(struct opening *o, bool early, char *err, size_t errlen)
{
	struct tie_lun tie = tie_of(o);
	char state[STATE_NAME_MAX];
	bool before;
	int r, e;

	data_dir_make(o);
	o->verdict = TIE_GOOD;
	r = is_first(o) ? 0 : ident_find(o, &tie, err, errlen);
	if (r)
		return r;
	before = served_before(o, state);
	backend_existing(o->be, before);
	/* If a missing file can be opened, the backend has created it. */
	tie.created = !o->known_as && tie.path && access(tie.path, F_OK) && errno == ENOENT;
	r = backend_try(o->be);
	if (r == -ENOENT && before && o->share) /* its state is in Ceph */
		snprintf(err, errlen, "%s. For a new one use 'rbd create'", o->be->errbuf);
	else if (r == -ENOENT && before)
		snprintf(err, errlen, "%s. For a new one remove %s in state_dir", o->be->errbuf,
			 state);
	else if (r)
		snprintf(err, errlen, "%s", o->be->errbuf);
	if (r && !(early && r == -EWOULDBLOCK))
		return r;
	saved_close(o->saved_state);
	o->saved_state = NULL;
	if (is_first(o)) {
		r = bring_over(o, &tie, err, errlen);
		if (r)
			return r;
	}
	e = tie_open(&tie, &o->saved_state, &o->img, &o->verdict, err, errlen);
	e = e ? e : ident_find(o, &tie, err, errlen);
	if (!r && (!e || early))
		backend_use(o->be);
	return e ? e : r;
}

/* Called once. img: the saved state; NULL: it cannot be read. */
static void journals_open(struct opening *o, const struct saved_image *img)
{
	struct witness_gateway gateway = { .ports = o->seat.active };

	if (o->journals)
		return;
	o->journals = true;
	history_start(o->lu, opening_state(o), img);
	snprintf(gateway.name, sizeof(gateway.name), "%s", o->seat.seat.gateway);
	witness_start(o->lu, img, o->share ? &gateway : NULL);
}

static void log_open(const struct opening *o)
{
	const struct lu *lu = o->lu;

	log_info("event=lun target=%s lun=%u name=%s type=%s size=%llu block=%u home=%u %s%s",
		 o->node->name, o->l->lun, o->l->name, lu->id.witness ? "witness" : "data",
		 (unsigned long long)backend_caps(o->be)->size, o->l->block_size,
		 reactor_index(lu->home), o->be->about, o->img.failed ? " state=failed" : "");
}

static void caps_told(struct lu_change *c)
{
	free(c);
}

static struct lu_change *caps_change(void)
{
	struct lu_change *c = calloc(1, sizeof(*c));

	if (!c)
		abort(); /* otherwise hosts would never learn of it */
	c->rq.kind = LU_CHANGE_CAPS;
	c->done = caps_told;
	return c;
}

/* Until it is known which gateway serves the LU, all ports are in standby state. */
static struct lu_active active_none(const struct opening *o)
{
	return (struct lu_active){ .n = o->shared ? 1 : 0 };
}

/*
 * Sets one of the troubles that keep a LU from being opened, and clears the others. TROUBLES: none.
 */
static void trouble_is(struct opening *o, enum trouble is)
{
	static const enum trouble kept[] = {
		TROUBLE_ABSENT,	 TROUBLE_UNFIT,	    TROUBLE_STRANGE_STATE, TROUBLE_LOST_STATE,
		TROUBLE_OPENING, TROUBLE_NO_ANSWER, TROUBLE_OFFLINE,	   TROUBLE_ELSEWHERE,
	};

	for (unsigned i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
		trouble_set(o->be, kept[i], kept[i] == is);
}

/* False: it was open before. */
static bool set_open(struct opening *o)
{
	bool first;

	pthread_mutex_lock(&o->lock);
	first = !o->open;
	o->open = true;
	o->why[0] = 0;
	pthread_mutex_unlock(&o->lock);
	if (first)
		trouble_is(o, TROUBLES);
	disk_id_set(o);
	return first;
}

/* We have the store and its state: serves the LU. Any thread. False: it was served already. */
static bool serve(struct opening *o)
{
	struct lu_change *c;

	if (!set_open(o))
		return false;
	if (o->share)
		share_opened(o->share, true);
	log_open(o);
	c = caps_change();
	c->rq.caps = *backend_caps(o->be);
	c->rq.id = lu_known(o->lu);
	c->rq.pr = o->img.pr;
	c->rq.has_saved = o->img.has_modes;
	c->rq.saved = o->img.saved;
	c->rq.has_modes = o->img.has_now;
	c->rq.modes = o->img.now;
	c->rq.failed = o->img.failed;
	c->rq.stored = o->img.version;
	c->rq.active = o->seat.active;
	lu_change_submit(o->lu, c);
	return true;
}

/* Hosts are told who it is, but its disk stays closed. */
static int stay_offline(struct opening *o)
{
	const struct tie_lun tie = tie_of(o);
	char err[WHY_MAX] = "";
	int r = ident_find(o, &tie, err, sizeof(err));

	if (r)
		return opening_fail(o, r, err);
	if (o->known_as)
		disk_id_set(o);
	opening_fail(o, -ESHUTDOWN, "the configuration says online: off");
	return 0;
}

/* Compares what hosts see with what they saw last. */
static struct shown_again *look(struct opening *o, bool grown)
{
	return shown_again_look(o->lu, daemon_state.state_dir, o->l, grown);
}

static bool is_new(const struct opening *o)
{
	return reactor_now_ms() - o->since < SOON_MS;
}

/* ---- several gateways ------------------------------------------------------------------------ */

/* Another gateway serves it: hosts are told where, and what is behind this number. */
static int go_elsewhere(struct opening *o)
{
	const struct tie_lun tie = tie_of(o);
	const struct seat *s = &o->seat.seat;
	struct lu_change *c;
	char why[WHY_MAX] = "";
	int r = ident_find(o, &tie, why, sizeof(why));

	if (r)
		return opening_fail(o, r, why);
	if (share_is_alike(o->share)) /* a mistake in its section must stay correctable */
		disk_id_set(o);
	pthread_mutex_lock(&o->lock);
	snprintf(o->why, sizeof(o->why), "gateway %s serves it", s->gateway);
	if (o->away != LU_ELSEWHERE || o->told_epoch != s->epoch || o->told_size != s->size ||
	    memcmp(&o->told_active, &o->seat.active, sizeof(o->told_active)) != 0) {
		o->away = LU_ELSEWHERE;
		o->soon = false;
		o->told = lu_known(o->lu);
		o->told_epoch = s->epoch;
		o->told_size = s->size;
		o->told_active = o->seat.active;
		c = caps_change();
		c->rq.id = o->told;
		c->rq.caps = backend_image_caps(s->size, o->l->readonly);
		c->rq.not_ready = true;
		c->rq.away = LU_ELSEWHERE;
		c->rq.active = o->seat.active;
		lu_change_submit(o->lu, c);
	}
	pthread_mutex_unlock(&o->lock);
	trouble_is(o, TROUBLE_ELSEWHERE);
	return -EREMOTE;
}

/*
 * Another gateway had it until now: what hosts ask waits a little (proxy.h). To open it may
 * take a while when Ceph has much to do.
 */
static bool is_awaited(const struct opening *o)
{
	return o->share && o->away == LU_ELSEWHERE && o->free_since &&
	       reactor_now_ms() - o->free_since < AWAITED_MS;
}

/* The gateways decide who serves it. It takes a moment, so the log need not say it. */
static int undecided(struct opening *o, const char *why)
{
	if (is_awaited(o))
		return -EWOULDBLOCK;
	if (!is_new(o))
		return opening_fail(o, -EINPROGRESS, why);
	pthread_mutex_lock(&o->lock);
	snprintf(o->why, sizeof(o->why), "%s", why);
	pthread_mutex_unlock(&o->lock);
	trouble_is(o, TROUBLE_OPENING);
	return -EWOULDBLOCK;
}

static void seat_leave(struct opening *o)
{
	if (o->entered)
		share_leave(o->share, o->seat.seat.epoch);
	o->entered = false;
}

/* Whether this gateway may open it now: 0, or -errno. */
static int seat_take(struct opening *o)
{
	char why[WHY_MAX] = "";
	int r = share_enter(o->share, o->l, &o->seat, why, sizeof(why));

	if (r != -EREMOTE && !o->free_since)
		o->free_since = reactor_now_ms();
	snprintf(o->state, sizeof(o->state), STATE_CEPH "%llu",
		 r ? 0ull : (unsigned long long)o->seat.seat.epoch);
	if (!r) {
		char id[IMAGE_ID_MAX];

		share_image_id(o->share, id);
		backend_bind(o->be, id);
		o->entered = true;
		__atomic_store_n(&o->lu->epoch, o->seat.seat.epoch, __ATOMIC_RELEASE);
		return 0;
	}
	if (r == -EREMOTE)
		o->free_since = 0;
	if (r == -EREMOTE && !is_first(o))
		return go_elsewhere(o);
	if (r == -EREMOTE)
		snprintf(why, sizeof(why), "gateway %s opens it for the first time",
			 o->seat.seat.gateway);
	return undecided(o, why);
}

bool opening_lost(const struct opening *o)
{
	return opening_is_gone(o) || (o->share && o->open &&
				      (share_lost(o->share, o->seat.seat.epoch) ||
				       share_regrouped(o->share, &o->seat.active)));
}

bool opening_is_gone(const struct opening *o)
{
	return __atomic_load_n(&o->gone, __ATOMIC_ACQUIRE);
}

/* ---- a try ----------------------------------------------------------------------------------- */

int opening_try(struct opening *o)
{
	struct shown_again *shown;
	char err[WHY_MAX] = "";
	int r = predecessor_retire(o, err, sizeof(err));

	if (r)
		return opening_fail(o, r, err);
	if (!o->l->online)
		return stay_offline(o);
	if (opening_is_gone(o)) /* another one takes its place */
		return -EWOULDBLOCK;
	r = o->share ? seat_take(o) : 0;
	if (r)
		return r;
	r = stores_open(o, false, err, sizeof(err));
	if (opening_is_gone(o)) {
		/* The seat may be another one's by now, also of this gateway: it is left alone. */
		backend_unuse(o->be);
		rcall_flush();
		backend_drop(o->be);
		o->entered = false;
		return -EWOULDBLOCK;
	}
	if (r == -ESHUTDOWN && o->share) {
		share_outdated(o->share);
		r = -EWOULDBLOCK;
		snprintf(err, sizeof(err),
			 "another gateway, or a LUN of another name, had its disk later than this "
			 "seat says: the seat is taken anew");
	}
	if (r) {
		/*
		 * A wrong disk is closed: the right one may take its place. One whose lock another
		 * daemon has stays open.
		 */
		if (r != -EWOULDBLOCK || o->share)
			backend_drop(o->be);
		seat_leave(o);
		if (o->share)
			share_opened(o->share, false);
		/* The server that had it alone may be another gateway. */
		if (o->share && r != -EWOULDBLOCK &&
		    ((is_first(o) && o->verdict == TIE_LOST) || ++o->failures >= FAILURES))
			share_pass(o->share);
		return opening_fail(o, r, err);
	}
	if (o->share) {
		share_size(o->share, backend_caps(o->be)->size);
		share_image_opened(o->share, backend_image_id(o->be));
	}
	o->lu->saved_state = o->saved_state;
	ua_load(o->lu, &o->img);
	if (o->l->path)
		unflushed_open(o->lu, daemon_state.state_dir);
	shown = look(o, false);
	__atomic_store_n(&o->known, true, __ATOMIC_RELEASE);
	journals_open(o, &o->img);
	serve(o);
	shown_again_keep(shown);
	/* It may have been given away meanwhile. */
	if (opening_lost(o) && daemon_state.reopen)
		daemon_state.reopen();
	return 0;
}

/* ---- what keeps it from being served --------------------------------------------------------- */

/* What hosts are told of the store until it is open. */
static struct io_caps caps_unknown(const struct config_lun *l)
{
	return (struct io_caps){ .align = 1, .readonly = l->readonly };
}

static enum trouble trouble_of_error(enum tie_verdict verdict, int err)
{
	switch (err) {
	case -EWOULDBLOCK: /* not_ready says this */
	case -EBADMSG:	   /* damaged says this */
		return TROUBLES;
	case -EINPROGRESS:
	case -ETIMEDOUT:
		return TROUBLE_NO_ANSWER;
	case -ESHUTDOWN:
		return TROUBLE_OFFLINE;
	case -ENOENT:
	case -ENOTDIR:
	case -ENODEV:
	case -ENXIO:
	case -ENOMEDIUM:
		return TROUBLE_ABSENT;
	case -ESTALE:
		return verdict == TIE_GOOD   ? TROUBLE_UNFIT
		       : verdict == TIE_LOST ? TROUBLE_LOST_STATE
					     : TROUBLE_STRANGE_STATE;
	default:
		return TROUBLE_UNFIT;
	}
}

enum lu_away opening_away(enum tie_verdict verdict, int err, uint64_t ms)
{
	if (err == -EWOULDBLOCK || err == -EINPROGRESS)
		return LU_HERE; /* another daemon may still write */
	if ((err == -ETIMEDOUT || trouble_of_error(verdict, err) == TROUBLE_ABSENT) &&
	    ms < ABSENT_MS)
		return LU_AWAY;
	return LU_AWAY_MANUAL;
}

static void hosts_told(struct opening *o, bool soon, enum lu_away away, bool damaged)
{
	struct lu_change *c;

	pthread_mutex_lock(&o->lock);
	if (!o->open && (o->soon != soon || o->away != away || o->told != lu_known(o->lu))) {
		o->soon = soon;
		o->away = away;
		o->told = lu_known(o->lu);
		c = caps_change();
		c->rq.id = o->told;
		c->rq.caps = caps_unknown(o->l);
		c->rq.not_ready = true;
		c->rq.soon = soon;
		c->rq.damaged = damaged;
		c->rq.away = away;
		c->rq.active = active_none(o);
		lu_change_submit(o->lu, c);
	}
	pthread_mutex_unlock(&o->lock);
}

/* Tells the administrator why, once for each reason. */
static void why_set(struct opening *o, int err, const char *what)
{
	char quoted[WHY_MAX];
	bool new;

	pthread_mutex_lock(&o->lock);
	new = !o->open &&strncmp(o->why, what, sizeof(o->why) - 1);
	if (new)
		snprintf(o->why, sizeof(o->why), "%s", what);
	pthread_mutex_unlock(&o->lock);
	if (!new)
		return;
	log_quote(quoted, sizeof(quoted), what);
	if (err == -ESHUTDOWN)
		log_info("event=lun_offline lun=%s msg=%s", o->l->name, quoted);
	else if (err == -EWOULDBLOCK)
		log_warn("event=lun_waiting lun=%s msg=%s", o->l->name, quoted);
	else
		log_error("event=lun_failed target=%s lun=%u name=%s line=%u msg=%s", o->node->name,
			  o->l->lun, o->l->name, o->l->line, quoted);
}

int opening_fail(struct opening *o, int err, const char *what)
{
	why_set(o, err, what);
	trouble_is(o, trouble_of_error(o->verdict, err));
	if (err == -EBADMSG && lu_identified(lu_known(o->lu)))
		journals_open(o, NULL);
	if (!is_awaited(o) || (err != -EWOULDBLOCK && o->failures >= FAILURES))
		hosts_told(o, err == -EWOULDBLOCK && is_new(o),
			   opening_away(o->verdict, err, reactor_now_ms() - o->since),
			   err == -EBADMSG);
	if (!o->journals)
		witness_peek(o->lu);
	return err;
}

bool opening_stuck(struct opening *o, uint64_t ms)
{
	enum { ASK_MS = 3000, AGAIN_MS = 1000 };
	const uint64_t epoch = __atomic_load_n(&o->lu->epoch, __ATOMIC_ACQUIRE);

	if (!o->share || opening_is_gone(o))
		return false;
	if (share_let_go(o->share, epoch, ms)) {
		__atomic_store_n(&o->gone, true, __ATOMIC_RELEASE);
		log_warn("event=lun_let_go lun=%s msg=\"Ceph does not end what this gateway does "
			 "with it, and another one gets it: what is still under way will be "
			 "refused\"",
			 o->l->name);
		if (daemon_state.reopen)
			daemon_state.reopen();
		return false;
	}
	if (ms < ASK_MS || (ms >= o->asked && ms < o->asked + AGAIN_MS))
		return false;
	o->asked = ms;
	return true;
}

void opening_hangs(struct opening *o)
{
	char what[WHY_MAX];

	/* No command waits for journals. */
	if (__atomic_load_n(&o->known, __ATOMIC_ACQUIRE)) {
		if (serve(o))
			log_warn("event=journal lun=%s msg=\"its journals in %s do not answer: it "
				 "is "
				 "served, and what happens is not recorded until they do\"",
				 o->l->name, o->share ? "Ceph" : daemon_state.state_dir);
		return;
	}
	if (is_awaited(o))
		return;
	snprintf(what, sizeof(what), "%s, or the file system of %s, does not answer",
		 o->l->path    ? o->l->path
		 : o->l->image ? "the Ceph cluster with its image"
			       : "its store",
		 daemon_state.state_dir);
	why_set(o, -EINPROGRESS, what);
	/* At this moment the try may end, and the LU be served. */
	pthread_mutex_lock(&o->lock);
	if (!o->open)
		trouble_is(o, TROUBLE_NO_ANSWER);
	pthread_mutex_unlock(&o->lock);
	/* It is not known who has the lock, and who may write. */
	if (!is_awaited(o))
		hosts_told(o, is_new(o), LU_HERE, false);
}

void opening_adopt(struct opening *o, bool adopt)
{
	__atomic_store_n(&o->adopt, adopt, __ATOMIC_RELEASE);
}

void opening_look(struct opening *o)
{
	if (!backend_busy(o->be))
		shown_again_keep(look(o, false));
}

void opening_grow(struct opening *o, uint64_t size)
{
	char err[WHY_MAX] = "";
	int r = 0;

	if (size == OPENING_OWN_SIZE)
		size = __atomic_load_n(&o->l->size, __ATOMIC_RELAXED);
	/* Another gateway makes it larger. */
	if (!o->share || !backend_busy(o->be))
		r = lu_grow(o->lu, size, err, sizeof(err));
	if (!r) {
		__atomic_store_n(&o->l->size, size, __ATOMIC_RELAXED);
		if (o->share && !backend_busy(o->be))
			share_size(o->share, backend_caps(o->be)->size);
		shown_again_keep(look(o, true));
	} else {
		log_error("event=lun_not_grown lun=%s msg=%s", o->l->name, LOG_Q(err));
	}
	pthread_mutex_lock(&o->lock);
	snprintf(o->ungrown, sizeof(o->ungrown), "%s", err);
	pthread_mutex_unlock(&o->lock);
}

bool lun_grow_why(const struct lu *lu, char *text, size_t size)
{
	struct opening *o = lu->opening;

	pthread_mutex_lock(&o->lock);
	snprintf(text, size, "%s", o->ungrown);
	pthread_mutex_unlock(&o->lock);
	return text[0];
}

bool lun_open_why(const struct lu *lu, char *text, size_t size)
{
	struct opening *o = lu->opening;

	pthread_mutex_lock(&o->lock);
	snprintf(text, size, "%s", o->why);
	pthread_mutex_unlock(&o->lock);
	return text[0];
}

/* ---- made, and gone -------------------------------------------------------------------------- */

/*
 * The length of the path of its directory. A device is a place of its own, and so is a pool of
 * Ceph: one that is stalled or full must not delay the others.
 */
static size_t place_len(const struct config_lun *l)
{
	const char *slash = l->path ? strrchr(l->path, '/') : NULL;

	if (l->image)
		return strlen(l->ceph_conf) + 1 + strlen(l->pool);
	if (!slash)
		return 0;
	return strncmp(l->path, "/dev/", 5) ? (size_t)(slash - l->path) : strlen(l->path);
}

static bool share_find(struct opening *o)
{
	char lun[SEAT_LUN_MAX + 1];

	snprintf(lun, sizeof(lun), "%s/%s", o->node->name, o->l->name);
	snprintf(o->state, sizeof(o->state), STATE_CEPH "0");
	o->share = share_get(o->l->uuid, lun, o->l->uuid_given ? o->l->uuid : NULL);
	return o->share;
}

static struct opening *opening_new(const struct config *cfg, struct node *node,
				   const struct config_lun *l)
{
	size_t len = place_len(l);
	struct opening *o = calloc(1, sizeof(*o) + len + 1);

	if (!o)
		return NULL;
	if (l->image)
		snprintf(o->place, len + 1, "%s:%s", l->ceph_conf, l->pool);
	else if (len)
		memcpy(o->place, l->path, len);
	o->data_dir = strdup(cfg->data_dir);
	o->node = node_get(node);
	o->l = config_section_copy(config_lun_schema(), l);
	o->img.pr = pr_none;
	o->since = reactor_now_ms();
	o->soon = true;
	o->known_as = l->uuid_given;
	memcpy(o->uuid, l->uuid, sizeof(o->uuid));
	pthread_mutex_init(&o->lock, NULL);
	snprintf(o->why, sizeof(o->why), "it was not tried yet");
	/* One that is offline here may be served by others. */
	o->shared = config_is_shared(cfg, l);
	if (o->data_dir && (!o->shared || !l->online || share_find(o)))
		return o;
	opening_end(o);
	return NULL;
}

static void part_here(void *arg)
{
	struct lu *lu = arg;

	if (lu->home == reactor_self())
		lu->saved_state = NULL;
}

/* Sessions may keep the LU for long after this, and other gateways must not wait for that. */
static void share_release(struct opening *o)
{
	seat_leave(o);
	if (!o->released)
		share_put(o->share);
	o->released = true;
}

void opening_release(struct opening *o)
{
	history_stop(o->lu);
	witness_stop(o->lu);
	unflushed_close(o->lu);
	rcall_each(part_here, o->lu);
	backend_unuse(o->be);
	rcall_flush();
	backend_drop(o->be);
	saved_close(o->saved_state);
	o->saved_state = NULL;
	share_release(o);
}

void opening_end(struct opening *o)
{
	if (!o)
		return;
	if (o->lu) {
		history_stop(o->lu);
		witness_stop(o->lu);
		unflushed_close(o->lu);
		proxy_free(o->lu);
	}
	lu_free(o->lu);
	backend_close(o->be);
	saved_close(o->saved_state);
	share_release(o);
	pthread_mutex_destroy(&o->lock);
	node_put(o->node);
	config_section_free(config_lun_schema(), o->l);
	free(o->data_dir);
	free(o);
}

const char *opening_place(const struct opening *o)
{
	return o->place;
}

const struct lu *opening_lu(const struct opening *o)
{
	return o->lu;
}

const struct config_lun *opening_lun(const struct opening *o)
{
	return o->l;
}

/* r: the result of the first try, if there was one. */
static struct lu *lu_make(struct opening *o, const struct config *cfg, struct lun_map *map, int r)
{
	const struct config_lun *l = o->l;
	struct lu_modes modes = { .wce = l->write_cache, .tas = true };
	struct lu_value v;
	struct lu_ident id;
	struct lu *lu;

	memset(&id, 0, sizeof(id));
	ident_make(&id, l);
	id.write_through = cfg->failover;
	if (o->known_as)
		ident_name(&id, l, o->uuid);
	o->unknown = id;
	memset(&v, 0, sizeof(v));
	v.caps = daemon_state.later ? caps_unknown(l) : *backend_caps(o->be);
	v.caps.readonly |= l->readonly;
	v.block_size = l->block_size;
	v.phys_exp = log2u(l->physical_block_size / l->block_size);
	v.not_ready = daemon_state.later || r;
	v.soon = v.not_ready && r != -EBADMSG;
	v.damaged = r == -EBADMSG;
	v.active = active_none(o);
	v.failed = v.failed_stored = o->img.failed;
	v.stored = o->img.version;
	v.defaults = modes;
	v.saved = o->img.has_modes ? o->img.saved : modes;
	v.id = o->known_as ? &id : &o->unknown;
	v.modes = o->img.has_now ? o->img.now : v.saved;
	mode_limit(&v);
	v.pr = o->img.pr;
	lu = lu_new(&id, o->node, map, o->be, o->saved_state, &v, lun_home(l));
	if (!lu)
		return NULL;
	lu->observer = &journal_observer;
	lu->proxy = &proxy_client_ops;
	lu->recent = recent_new();
	if (lu->recent)
		return lu;
	lu_free(lu);
	return NULL;
}

/* Who was slow to get here might fence the next owner. */
static bool may_seize(void *arg)
{
	const struct opening *o = arg;

	return !is_first(o) && share_is_fresh(o->share, o->seat.seat.epoch);
}

static enum lease lease_now(void *arg)
{
	const struct opening *o = arg;

	return share_lease(o->share, __atomic_load_n(&o->lu->epoch, __ATOMIC_ACQUIRE));
}

static bool in_handover(void *arg)
{
	const struct opening *o = arg;

	return may_seize(arg) && share_in_handover(o->share);
}

struct lu *lun_open(const struct config *cfg, struct node *node, struct lun_map *map,
		    const struct config_lun *l)
{
	struct backend_options options = config_store(l);
	struct opening *o = opening_new(cfg, node, l);
	char err[WHY_MAX] = "out of memory", key[TABLE_KEY_MAX];
	int r;

	if (o && o->share) {
		share_key(o->share, key);
		snprintf(o->gateways, sizeof(o->gateways), "%s/%s/%s", key, cfg->cluster.pool,
			 cfg->cluster.name);
		options.gateways = o->gateways;
		options.gateway = cfg->cluster.gateway;
		options.in_handover = in_handover;
		options.seize = may_seize;
		options.lease = lease_now;
		options.seize_arg = o;
	}
	r = o ? backend_new(&options, &o->be, err, sizeof(err)) : -ENOMEM;

	if (!r && !daemon_state.later)
		r = stores_open(o, true, err, sizeof(err));
	if (!r || r == -EWOULDBLOCK || r == -EBADMSG)
		o->lu = lu_make(o, cfg, map, r);
	if (!o || !o->lu) {
		log_error("event=lun_failed target=%s lun=%u name=%s line=%u msg=%s", node->name,
			  l->lun, l->name, l->line, LOG_Q(err));
		opening_end(o);
		return NULL;
	}
	for (struct backend *be = o->be; be; be = be->next) {
		be->warn_arg = o->lu;
		__atomic_store_n(&be->warn, lu_tell_space, __ATOMIC_RELEASE);
	}
	ua_load(o->lu, &o->img);
	o->lu->opening = o;
	o->lu->readonly_hosts = served_readonly_hosts(o->lu);
	o->lu->share = o->share;
	o->told = lu_known(o->lu);
	witness_new(o->lu, opening_state(o), l->path);
	if (daemon_state.later) {
		trouble_is(o, TROUBLE_OPENING);
		return o->lu;
	}
	if (r) {
		opening_fail(o, r, err);
	} else {
		set_open(o);
		log_open(o);
		journals_open(o, &o->img);
	}
	return o->lu;
}
