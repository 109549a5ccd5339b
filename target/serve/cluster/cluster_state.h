/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private state of cluster: the table as the heartbeat thread has read it last, and this
 * gateway's record of each shared LUN. "With the lock" means that the caller holds
 * cluster_state.lock. Reactors take it too, so it is never held while Ceph works.
 */
#ifndef TARGET_CLUSTER_CLUSTER_STATE_H
#define TARGET_CLUSTER_CLUSTER_STATE_H

#include <pthread.h>
#include <stdint.h>

#include "target/serve/cluster/cluster.h"
#include "target/serve/cluster/message.h"
#include "target/serve/cluster/protocol/config_rules.h"
#include "target/serve/cluster/protocol/failover_rules.h"
#include "target/serve/cluster/protocol/group_rules.h"
#include "target/serve/cluster/protocol/liveness.h"
#include "target/serve/cluster/protocol/lun_fingerprint.h"
#include "target/serve/cluster/protocol/ownership_step.h"
#include "target/serve/cluster/reach_vote.h"
#include "target/serve/cluster/table_client.h"

struct pr_state;

/* A LUN's reservations, from share_reserved(). */
struct share_reservation {
	uint64_t version;	     /* grows with each change; 0: not reported yet */
	struct pr_state *persistent; /* a copy, if there is a persistent reservation; or NULL */
	/* By RESERVE(6), or unknown: a move could lock out any host that is here. */
	bool bound_here;
};

struct share {
	struct share *next;
	unsigned refs;
	struct config_lun *config;   /* a copy from the last share_enter(), for probes; or NULL */
	uint64_t entered;	     /* an opening uses the seat with this epoch; 0: none */
	uint64_t last_entered;	     /* the same, but it stays when the opening ends */
	uint64_t let_go;	     /* see share_let_go(): the epoch that nobody enters again */
	uint64_t unreached;	     /* the epoch that had OFFER_DISK, and */
	uint64_t unreached_at;	     /* when */
	bool open, failed, outdated; /* see struct seat_here */
	uint8_t names[16];
	bool has_uuid;
	uint8_t uuid[16];
	char lun[SEAT_LUN_MAX + 1];
	char text[TABLE_TEXT_MAX]; /* its line in the table; "": none */
	/* Of our configuration (lun_fingerprint.h); "": before the first share_enter(). */
	char fingerprint[TABLE_TEXT_MAX];
	char image_id[IMAGE_ID_MAX];	/* of the image that is open here, or was last */
	uint64_t fingerprint_since;	/* cluster_now() when it changed, or the LUN went online */
	enum fingerprint_differ unlike; /* from that in the table: seat_compare() */
	bool compared;			/* with a table that was read after fingerprint_since */
	char numbers[16];	  /* of our configuration (the word `lun`); "": not known yet */
	const char *copy_offload; /* "on" or "off"; set together with numbers */
	bool fingerprint_done;	  /* fingerprint_put() has nothing to add to the line */
	struct seat seat;
	enum verdict is;
	uint64_t valid; /* atomic: epoch of our seat; 0: we do not have it */
	uint64_t free_since;
	uint64_t served_at; /* when another gateway was last known to serve it; or 0 */
	char offer[GATEWAY_NAME_MAX + 1]; /* who shall have it; "": nobody else */
	enum offer offer_reason;	  /* until that move has happened or failed */
	struct passed passed;
	struct share *group; /* the first member of its group (lun_groups.h); NULL: it has none */
	struct group_member member;
	char preferred[GATEWAY_NAME_MAX + 1]; /* in the first member: group_preferred(), or "" */
	struct host_counts hosts;	      /* lun_hosts.h */
	uint32_t permitted; /* lun_hosts.h; bit i: its reservations allow a move to hosts.at[i] */
	uint64_t locked_out_at; /* as in struct lun_demand; 0: no host is locked out */
	struct share_reservation reservation;
	struct vote vote;
	struct { /* the last question of another gateway about it */
		uint64_t id, number;
		bool can; /* this gateway can read it, and has not said so yet */
	} heard;
	uint64_t size;		  /* as this gateway knows it; 0: not at all */
	bool told_lost;		  /* hooks->seats was called for that */
	struct reply_cache given; /* answers to changes that others passed on */
};

extern struct cluster_state {
	pthread_mutex_t lock; /* of everything but what is atomic */
	pthread_cond_t wake, ended;
	pthread_t heartbeat, watcher, fences, reports;
	bool on, stop, hurry;
	bool leaving; /* cluster_leave() was called */
	bool forced;  /* maintenance began with --force, and LUNs are left */
	bool over;    /* the heartbeat thread has ended */
	const struct config *cfg;
	/* Atomic: cluster_suspend(), and whether the heartbeat thread has complied. */
	bool seats_suspended, messages_suspended, suspended;
	struct config *served; /* a share of that of the last lun_groups_set(); or NULL */
	bool hosts_outdated;   /* atomic: lun_hosts_update() has not seen it */
	const struct cluster_hooks *hooks;
	struct gateway self;
	char self_text[TABLE_TEXT_MAX]; /* our line; "": we are not in the table */
	struct rules rules;
	struct gateway stopped[GATEWAYS_MAX]; /* other members, which the rules do not know */
	unsigned nstopped;
	uint64_t beat;	/* atomic: the last one that is in the table for sure */
	uint64_t fresh; /* atomic: begin of the last whole round; 0: none */
	bool cut;	/* atomic */
	uint16_t groups[GATEWAYS_MAX * LU_ACTIVE_MAX];
	unsigned ngroups;
	struct share *shares;
	struct row *rows; /* all of the table, as it was read last */
	unsigned nrows;
	char trouble[256]; /* see cluster_trouble() */
	struct liveness signs[GATEWAYS_MAX];
	uint64_t taken; /* see struct cluster_status */
	uint64_t proof; /* when it was seen last that others reach more of Ceph; 0: never */
	struct config_rules config; /* `current` is also read atomically */
	char config_error[256];	    /* with config.failed */
	bool needs_table;	    /* atomic: its own file does not say who may log in */
} cluster_state;

/* Milliseconds; a machine that was suspended notices that. */
uint64_t cluster_now(void);
/* Whether nobody can have taken our seats since the last round. */
bool lease_is_valid(void);
/* Sleeps. Returns false as soon as the gateway stops. Without the lock. */
bool cluster_pause(unsigned ms);
/* The next round begins now. With the lock. */
void heartbeat_hurry(void);
void heartbeat_wake(void); /* the same, without the lock */
/* Says once what keeps this gateway from taking part; "": nothing. With the lock. */
void cluster_trouble(const char *what);
/* Copies the other gateways of the table, and returns how many. Without the lock. */
unsigned other_gateways(struct gateway out[GATEWAYS_MAX], bool only_live);
/* A line of the table; NULL: there is none. With the lock. */
const struct row *table_row(const char *key);
int table_row_cmp(const void *a, const void *b); /* their order, for qsort() */
/* lun: "TARGET/NAME". NULL: this gateway has no record of it. With the lock. */
const struct share *share_named(const char *lun);

/*
 * heartbeat.c. Reads the table, keeps this gateway alive in it, and takes and gives seats. Returns
 * 0 or -errno. The heartbeat thread only.
 */
int heartbeat_round(void);

/* ownership.c. What the table means for this gateway. With the lock. */
void seat_judge(struct share *s);
/*
 * Sets s->unlike, and returns it with a sentence in why; size may be 0. It stays when the table
 * loses its fingerprint: whoever removed it could not see that this gateway has the LUN, and its
 * mistake must not become the rule. It does not stay if the table was older than our fingerprint:
 * then the LUN may have been redefined before it went online here. With the lock.
 */
enum fingerprint_differ seat_compare(struct share *s, char *why, size_t size);
/* The LUN's fingerprint in the table; NULL: it has none. With the lock. */
const struct row *fingerprint_row(const struct share *s);
/* Whether this gateway has the LUN in its configuration, as the others do. With the lock. */
bool seat_wanted(const struct share *s);
/* Changes the table. Returns 0 or -errno. The heartbeat thread only. */
int seats_run(void);

/* shared_lu.c. Finds or adds the record, without a reference. NULL: no memory. With the lock. */
struct share *share_find(const uint8_t names[16], const char *lun);
/* Hands the LUN to the gateway with this id, if that one can take it. With the lock. */
void seat_offer(struct share *s, uint64_t gateway, enum offer why);
/* How many seats this gateway has. With the lock. */
unsigned seats_count(void);

#endif
