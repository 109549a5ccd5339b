/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several gateways serve the same LUNs, each LUN through one of them at a time (docs/gateways.md).
 * A thread keeps this gateway alive in the eyes of the others, and decides with them who has which
 * LUN. Whoever opens a LUN asks for its seat, and closes the LUN when it has lost that.
 */
#ifndef TARGET_CLUSTER_CLUSTER_H
#define TARGET_CLUSTER_CLUSTER_H

#include "backends/backend.h"
#include "scsi/lu.h"
#include "target/cluster/protocol/reply_cache.h"
#include "target/cluster/protocol/failover_rules.h"

struct config;
struct config_lun;
struct share;

/* What the thread tells. Any function may be called at any time, must not wait, and may be NULL. */
struct cluster_hooks {
	void (*seats)(void);  /* seats have changed: LUNs can be opened, or must be closed */
	void (*groups)(void); /* the gateways have other port groups */
	/*
	 * Neither Ceph's monitors nor its disks answer. Others take over, and hosts shall go to
	 * them. false: they answer again.
	 */
	void (*cut_off)(bool cut);
	/* Called every second. It may wait for reactors. */
	void (*look)(void);
	/*
	 * Another gateway asks whether this one can read a piece of the LUN's disk: share_can().
	 * Returns false if that cannot be tried now.
	 */
	bool (*read)(struct share *s, const struct piece *piece);
};

/*
 * Begins, if the configuration has a section `cluster`. hooks: must stay. Returns 0 or -errno. Main
 * thread, before a LUN is opened. Trouble with Ceph is no error: the thread tries again.
 */
int cluster_start(const struct config *cfg, const struct cluster_hooks *hooks);
/* The portals may have other groups. Any thread. */
void cluster_renew(const struct config *cfg);
/*
 * The daemon ends soon: the others get all seats that this gateway has, if there are others.
 * Returns how many no other gateway has yet. Any thread.
 */
unsigned cluster_leave(void);
/* Gives up all seats, and waits some seconds for that. When all LUNs are closed. Main thread. */
void cluster_stop(void);
bool cluster_on(void);	   /* any thread */
uint64_t cluster_id(void); /* of this gateway, as in struct gateway; any thread */
/* Whether the gateway with this id is alive. Any thread. */
bool cluster_lives(uint64_t id);
/* The last beat that the table has; 0: others may take this gateway for dead. Any thread. */
uint64_t cluster_beat(void);
/*
 * Whether a message that another gateway sent with this beat is so young that its host still waits.
 * Any thread.
 */
bool cluster_recent(uint64_t id, uint64_t beat);

bool cluster_is_cut_off(void);
/* The port groups of all gateways, ascending. Returns how many, at most n. Any thread. */
unsigned cluster_groups(uint16_t *out, unsigned n);
/* Whether another gateway has this port group, and then its name. Any thread. */
bool cluster_with_group(uint16_t group, char name[GATEWAY_NAME_MAX + 1]);

/* ---- the seat of a LUN ----------------------------------------------------------------------- */

struct share;

/*
 * names: as the state directory knows the LUN (state/identity.h). lun: "TARGET/NAME". uuid: as
 * configured, or NULL. NULL: out of memory. Any thread, as all that follow.
 */
struct share *share_get(const uint8_t names[16], const char *lun, const uint8_t *uuid);
void share_put(struct share *s); /* also NULL */

/* What a gateway that wants to serve a LUN has to know. */
struct share_view {
	struct seat seat;
	struct lu_active active; /* the port groups of the gateway that has it */
};
/*
 * Takes the seat, if this gateway has it: it stays until share_leave(). Returns 0;
 * -EREMOTE: another gateway serves the LUN; -EINPROGRESS: that is not decided yet, or not known,
 * with a sentence in why. If l is not the disk that the gateways serve (lun_fingerprint.h), this
 * one only stands by; and not even that if hosts would take it for another disk.
 */
int share_enter(struct share *s, const struct config_lun *l, struct share_view *v, char *why,
		size_t size);
/*
 * The LUN is closed, or could not be opened: another gateway may have it. epoch: of the seat that
 * was entered.
 */
void share_leave(struct share *s, uint64_t epoch);
/*
 * The same while something of this gateway still hangs in Ceph, ms until now: the next owner fences
 * it, as if this gateway had died. Returns false, and does nothing, unless another gateway shall
 * have the LUN, and has reached its disk when this one did not, or that lasts too long.
 */
bool share_let_go(struct share *s, uint64_t epoch, uint64_t ms);
/*
 * Whether what this gateway knows of a LUN that it opened with this epoch is what all gateways
 * know. If not, it says nothing about reservations. Any thread, also reactors.
 */
bool share_is_fresh(const struct share *s, uint64_t epoch);
/* The same, and whether it can become so again. */
enum lease share_lease(const struct share *s, uint64_t epoch);
/* The id of the image that the gateways serve as this LUN; "" if they have recorded none. */
void share_image_id(const struct share *s, char id[IMAGE_ID_MAX]);
/* This gateway has opened the image with this id. It is recorded if the table has none. */
void share_image_opened(struct share *s, const char *id);
/* Whether another gateway has served the LUN within the last minute, while it was online here. */
bool share_in_handover(const struct share *s);
/* Whether this gateway has configured the disk that the others serve: lun_fingerprint.h. */
bool share_is_alike(const struct share *s);
/* Whether a LUN that was opened with this epoch has to be closed. */
bool share_lost(const struct share *s, uint64_t epoch);
/* Whether this gateway has other port groups now than these, with which the LUN was opened. */
bool share_regrouped(const struct share *s, const struct lu_active *was);
/* Hosts know the disk by this UUID. The seat gets it before the LUN is served the first time. */
void share_rename(struct share *s, const uint8_t uuid[16]);
/* Whether hosts are served now. Otherwise it could not be opened, or not any more. */
void share_opened(struct share *s, bool open);
/* Its saved state is of a later epoch: this gateway takes the seat anew, with one after that. */
void share_outdated(struct share *s);
/*
 * This gateway cannot serve it, and the next one shall try. One that tried in vain is left out for
 * a minute.
 */
void share_pass(struct share *s);
/* Whether its disk did not answer this gateway in the seat with this epoch, but another one. */
bool share_unreached(struct share *s, uint64_t epoch);
enum offer {
	OFFER_HOSTS, /* hosts reach only that gateway */
	OFFER_DISK,  /* that gateway reaches the disk, and this one does not */
};
/* The gateway with this id shall have it. */
void share_offer(struct share *s, uint64_t gateway, enum offer why);

/* ---- disks that do not answer: reach_vote.c -------------------------------------------------- */

enum read_result {
	READ_NONE, /* not tried, or not to the end */
	READ_BEGUN,
	READ_GOOD,
	READ_FAILED,
};
/*
 * Something that this gateway does with its disk hangs, in this range; key: another number for each
 * such thing. To be called every second while it lasts. Returns true if another gateway can read a
 * piece of the range, in *piece, and this one is to try it now: share_read() follows. If that
 * fails, and the same thing still hangs afterwards, the other gateway gets the LUN.
 */
bool share_hangs(struct share *s, uint64_t key, uint64_t off, uint64_t len, struct piece *piece);
void share_read(struct share *s, const struct piece *piece, enum read_result result);
/* This gateway can read what another one has asked: struct cluster_hooks.read. */
void share_can(struct share *s, const struct piece *piece);
/*
 * Answers to changes that other gateways passed on: see reply_cache.h. share_given() takes also
 * from which number on that gateway awaits answers, and returns false if the message is new. Any
 * thread.
 */
bool share_given(struct share *s, uint64_t from, uint64_t lowest, uint64_t number,
		 struct cached_reply *out);
void share_give(struct share *s, const struct cached_reply *a);
/* Its key in the table: another name of the same disk has another one. */
void share_key(const struct share *s, char out[TABLE_KEY_MAX]);
/* The disk has this size now. */
void share_size(struct share *s, uint64_t size);
/* To which gateway messages about the LUN go, and the epoch of its seat. False: to none now. */
bool share_owner(const struct share *s, struct seat *out);

/* ---- for administrators ---------------------------------------------------------------------- */

struct cluster_status {
	struct rules rules;
	bool fresh, cut_off;
	uint64_t now;
	/* When the gateway in the same place of rules.peers was heard last; 0: it lives. */
	uint64_t silent[GATEWAYS_MAX];
	uint64_t taken;	   /* so often this gateway has taken a LUN since it started */
	char trouble[256]; /* why this gateway takes no part; "": it does */
	/*
	 * LUNs that it has configured otherwise (lun_fingerprint.h), and a sentence about one of
	 * them.
	 */
	unsigned nunlike;
	char unlike[SEAT_LUN_MAX + 256];
};
void cluster_status(struct cluster_status *out);
uint64_t cluster_table_clock(void); /* struct rules.clock */
/* For so long, in ms, the line of a LUN has been the same, or the LUN has not been open. */
struct seat_age {
	uint64_t line, shut;
};
/* Calls fn for each LUN of the table, also of those that this gateway has not configured. */
void cluster_seats(void (*fn)(void *arg, const struct seat *s, const struct seat_age *age),
		   void *arg);
/*
 * The gateway shall have the LUN; all LUNs of this gateway shall go; a gateway or LUN that is gone
 * for good is forgotten. Return 0 or -errno with a sentence in why. May block.
 */
int cluster_move(const char *lun, const char *gateway, char *why, size_t size);
int cluster_away(bool away, char *why, size_t size);
int cluster_forget(const char *name, char *why, size_t size);
/*
 * Removes the traits of a LUN that is offline on all gateways: the one that serves it next writes
 * its own. Its identity and reservations stay. The same results.
 */
int cluster_redefine(const char *lun, char *why, size_t size);

#endif
