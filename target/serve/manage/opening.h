/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of opening one LU, shared by the files that implement open.h, and private to them.
 * Unless a comment says otherwise, it belongs to the thread that makes the current attempt.
 */
#ifndef TARGET_MANAGE_OPENING_H
#define TARGET_MANAGE_OPENING_H

#include "backends/trouble.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/manage/open.h"

struct lu_handover;
struct shown_again;

enum {
	OPEN_FAILURES = 3, /* of one gateway; then another one shall try */
	WHY_MAX = 900,	   /* bytes of a reason, which also says what to do */
};

struct move_note;

struct opening {
	struct config_lun *l; /* its own copy */
	char *data_dir;
	struct node *node; /* a reference */
	struct lu *lu;
	struct backend *be;
	struct saved *saved_state;
	struct saved_image img;	  /* the saved state, when the store is open */
	enum tie_verdict verdict; /* the reason for -ESTALE */
	struct stat closed;	  /* opening_stat_closed() */
	struct move_note *move;	  /* of a move that is to resume; or NULL */
	bool offline_done;	  /* it is offline, and at most its identity is still missing */
	bool known_as;		  /* the next is known, and hosts are told */
	uint8_t uuid[16];
	uint64_t disk_id;	 /* atomic: opening_disk_id() */
	uint64_t deleted_by;	 /* atomic: opening_set_deleted_by(); or 0 */
	bool renamed;		 /* opening_renamed() */
	struct lu_ident unknown; /* what hosts are told before */
	bool copy_offload;	 /* atomic: what the last reload asked for; l has what applies */
	bool journals;		 /* they are open, too */
	/* Several gateways serve it, each for a time. NULL: only this server does. */
	struct share *share;
	bool released;		     /* the share was put back; it can still be looked at */
	bool shared;		     /* it would have a share, if it were not offline here */
	struct share_view seat;	     /* as it was when it was tried last */
	_Atomic uint64_t free_since; /* reactor_now_ms() when the other gateway lost it; or 0 */
	bool entered;		     /* until share_leave() */
	bool gone;		     /* atomic: see opening_is_gone() */
	bool returned;		     /* atomic: lun_claim_returned() */
	uint64_t asked;		     /* ms since its try began, when others were asked last */
	unsigned failures;	     /* tries with the seat */
	char gateways[192];	     /* as in struct backend_options */
	char state[32];		     /* the directory of a shared LUN's state: state_io.h */
	/* Atomic: the administrator says that the disk and its state belong together. */
	bool adopt;
	bool added;		   /* opening_added() */
	bool was_served;	   /* opening_was_served() */
	bool soon;		   /* hosts were told that it may be there soon, or */
	_Atomic enum lu_away away; /* opening_is_awaited() reads it without the lock */
	uint64_t told_size;	   /* last_size, or of a shared LUN as the table has or had it */
	/* opening_read_last_size() */
	_Atomic uint64_t last_size;
	_Atomic uint32_t last_flags; /* enum shown_flag */
	/* With LU_ELSEWHERE: of its seat. */
	uint64_t told_epoch;
	struct lu_active told_active;
	const struct lu_ident *told;
	bool known;	       /* atomic: the LU is served, but its journals are not open yet */
	bool open;	       /* it is served; no more trouble is reported */
	uint64_t since;	       /* reactor_now_ms() when it was made */
	pthread_mutex_t lock;  /* of soon, away, told, open and what follows */
	char why[WHY_MAX];     /* "": the LU is open */
	char ungrown[WHY_MAX]; /* "": it has the size that was asked for last */
	struct lu_handover *handover; /* from lus_restore(), until the LU is open; or NULL */
	char place[];
};

/* ---- lun_identity.c -------------------------------------------------------------------------- */

void lun_ident_name(struct lu_ident *id, const struct config_lun *l, const uint8_t uuid[16]);
void lun_ident_make(struct lu_ident *id, const struct config_lun *l);
/*
 * Finds out by which UUID hosts know the LU (tie.h), and tells them once. 0, also when nobody knows
 * it yet; or -errno and a sentence.
 */
int opening_find_identity(struct opening *o, const struct tie_lun *tie, char *err, size_t errlen);
/* Tells hosts by which UUID the LU is known. Once. */
void opening_set_identity(struct opening *o, const uint8_t uuid[16]);
struct tie_lun opening_tie(const struct opening *o);
/* Makes tie refer to the disk that is open, if that can be found. st: room for it. May block. */
void opening_tie_store(const struct opening *o, struct tie_lun *tie, struct stat *st);
void opening_set_disk_id(struct opening *o);
/* Retires an earlier LUN of its name that a restart has removed. 0, or -errno and a sentence. */
int opening_retire_predecessor(struct opening *o, char *err, size_t errlen);

/* ---- open_status.c --------------------------------------------------------------------------- */

/* Called once. img: the saved state; NULL: it cannot be read. */
void opening_start_journals(struct opening *o, const struct saved_image *img);
void opening_log(const struct opening *o);
struct lu_change *caps_change_new(void);
/* Until it is known which gateway serves the LU, all ports are in standby state. */
struct lu_active opening_no_ports(const struct opening *o);
/*
 * Sets one of the troubles that keep a LU from being opened, and clears the others. TROUBLES: none.
 */
void opening_set_trouble(struct opening *o, enum trouble is);
/* False: it was open before. */
bool opening_set_open(struct opening *o);
/* We have the store and its state: serves the LU. Any thread. False: it was served already. */
bool opening_serve(struct opening *o);
/* Compares what hosts see with what they saw last. told: as for shown_again_look(). */
struct shown_again *opening_compare_shown(struct opening *o, uint32_t told);
/*
 * Reads the size and the provisioning that hosts are told while the LU is not open. Needs its
 * identity. May block.
 */
void opening_read_last_size(struct opening *o);
bool opening_is_new(const struct opening *o);
/*
 * Another gateway had it until now: what hosts ask waits a little (proxy.h). To open it may
 * take a while when Ceph has much to do.
 */
bool opening_is_awaited(const struct opening *o);
/* What hosts are told of the store until it is open. With o->lock, once tries have begun. */
struct io_caps opening_caps_closed(const struct opening *o);

/* ---- open_shared.c --------------------------------------------------------------------------- */

/* No gateway has served the LU yet, but perhaps a single server has. */
bool opening_is_first(const struct opening *o);
/*
 * A disk that a single server has served keeps its identity, and its reservations, if this gateway
 * has them in its state directory. If another server has them, tie_open() refuses the disk.
 */
int opening_import_state(struct opening *o, const struct tie_lun *tie, char *err, size_t errlen);
void opening_leave_seat(struct opening *o);
/* Whether this gateway may open it now: 0, or -errno. */
int opening_take_seat(struct opening *o);

/* ---- open_inherit.c -------------------------------------------------------------------------- */

/* Takes over h, which describes the LU's disk in the previous program. Before the first try. */
void opening_inherit(struct opening *o, struct lu_handover *h);
/* Whether the saved state and the identity may be inherited, if the disk is. */
bool opening_may_inherit(const struct opening *o);
/* In place of tie_open(), when the disk is inherited. 0, or -errno and a sentence. */
int opening_inherit_state(struct opening *o, char *err, size_t errlen);
/* A try of a LU with o->handover has ended with r. */
void opening_inherit_tried(struct opening *o, int r);
/* Adds to h what a LU that is not open still has from the last handover. Any thread. */
void opening_inherit_pass_on(struct opening *o, struct lu_handover *h);
/* As lus_wait_restored(). */
bool opening_inherit_wait(bool witnesses_only, unsigned ms);

/* ---- open_replaced.c; functions return 0, or -errno and a sentence --------------------------- */

/* Sets tie->match. Before the store is opened, because that may change a file's mtime. */
[[nodiscard]] int opening_compare_file(const struct opening *o, struct tie_lun *tie, char *err,
				       size_t errlen);
/* The same for an image that is open. Fills *note. */
[[nodiscard]] int opening_compare_image(const struct opening *o, struct tie_lun *tie,
					struct image_note *note, char *err, size_t errlen);
/* After tie_open(), with the store's lock. */
[[nodiscard]] int opening_end_note(const struct opening *o, struct image_note *note, char *err,
				   size_t errlen);
[[nodiscard]] int opening_open_outdated(struct opening *o, char *err, size_t errlen);
/* After a failed attempt, whose change of the mtime must not look like another program's. */
void opening_renew_note(const struct opening *o, const struct tie_lun *tie);
/* Another gateway has the LU, as o->seat says. */
void opening_stand_by(const struct opening *o);

/* ---- open.c ---------------------------------------------------------------------------------- */

/*
 * Opens the store, and then reads its saved state. That order matters: until we have the lock, its
 * former owner may change the state. With `early` the state is read even without the lock. 0, or
 * -errno and a sentence.
 */
int opening_open_stores(struct opening *o, bool early, char *err, size_t errlen);
/* After that, or for an offline LU. 0, or -errno and a sentence: the store must not be used. */
int opening_open_snapshots(struct opening *o, char *err, size_t errlen);

#endif
