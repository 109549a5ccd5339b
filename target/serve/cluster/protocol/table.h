/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table that all gateways of a cluster share: one object in Ceph with a line of text for each
 * gateway and for each LUN. Every change replaces one line, on condition that nobody has changed it
 * before. Pure.
 *
 * Format 1, separated by single spaces; "-" stands for nothing:
 *
 *	gw.NAME		1 ID BEAT here|away GROUP,GROUP... HOST
 *	net.NAME	1 ID TEXT, and chk.NAME likewise: see announce.h, takeover_result.h
 *	grp.NAME	likewise: see lun_groups.h; and sum.NAME, loc.NAME: see differences.h
 *	gen.NAME	1 ID GENERATION, likewise: that of the shared configuration in force there
 *	ses.NAME	likewise: see host_reports.h; and cpy.NAME: see config_copy.h
 *	key.NAME	see message_token.h
 *	off.NAME	the last gw.NAME of a gateway that was stopped; its net.NAME stays too
 *	cfg		see config_rules.h
 *	fence.HASH	1 ADDRESS GATEWAY SINCE: see struct fence; HASH is that of ADDRESS
 *	lun.NAMES	1 EPOCH GATEWAY ID TO UUID SIZE TARGET/NAME GATEWAY,GATEWAY...
 *	disk.NAMES	see lun_fingerprint.h
 *	ask.NAMES	1 ID NUMBER OFFSET LENGTH GATEWAY
 *
 * The last word of a LUN says which gateways have it in their configuration. With the last line,
 * which is there only for a while, the gateway with this ID asks whether another one can read a
 * piece of the LUN's disk (reach_vote.c). Who can writes its name. Lines that a version does not
 * know, it passes over.
 *
 * NAMES is the hash of the names of target and LUN by which a single server knows a LUN, too
 * (state/identity.h). Numbers are decimal, but for ID and UUID.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_TABLE_H
#define TARGET_CLUSTER_PROTOCOL_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "scsi/limits.h"

enum {
	GATEWAY_NAME_MAX = 32,
	GATEWAYS_MAX = 16,
	GATEWAY_HOST_MAX = 64,
	SEAT_LUN_MAX = ISCSI_NAME_MAX + 1 + LU_NAME_MAX,
	TABLE_TEXT_MAX = 1100,
	TABLE_KEY_MAX = 40,
	ANNOUNCE_MAX = 1024, /* bytes of the TEXT of an announcement, with its NUL */
};
#define TABLE_GATEWAY "gw."
#define TABLE_STOPPED "off."
#define TABLE_TOKEN   "key."
#define TABLE_PORTALS "net."
#define TABLE_FENCE   "fence."
#define TABLE_LUN     "lun."
#define TABLE_DISK    "disk."
#define TABLE_ASK     "ask."

struct gateway {
	char name[GATEWAY_NAME_MAX + 1];
	uint64_t id;			/* random, another one for each start */
	uint64_t beat;			/* grows while it is alive */
	bool away;			/* for maintenance: it shall have no LUN */
	uint16_t groups[LU_ACTIVE_MAX]; /* of its portals */
	unsigned ngroups;
	char host[GATEWAY_HOST_MAX + 1]; /* for people */
};

/* Which gateway serves a LUN. */
struct seat {
	/* Grows with each gateway that gets it: what an earlier one still does has no effect. */
	uint64_t epoch;
	char gateway[GATEWAY_NAME_MAX + 1]; /* "": none */
	uint64_t id;			    /* of that gateway */
	/*
	 * Who shall have it next; "": nobody in particular. The gateway itself: it does not serve
	 * the LUN, because it is opening it, or cannot.
	 */
	char to[GATEWAY_NAME_MAX + 1];
	uint8_t uuid[16];
	uint64_t size;		    /* of the disk, bytes; 0: it was never open */
	char lun[SEAT_LUN_MAX + 1]; /* TARGET/NAME */
	char able[GATEWAYS_MAX][GATEWAY_NAME_MAX + 1]; /* these have it in their configuration */
	unsigned nable;
};

/* A piece of a disk, and whether another gateway can read it. */
struct piece {
	uint64_t id; /* of the gateway that asks */
	uint64_t number;
	uint64_t off, len;		/* bytes */
	char can[GATEWAY_NAME_MAX + 1]; /* who can; "": nobody has said so */
};

/* A client of Ceph that has to stay on the blocklist: fences.h. */
struct fence {
	char address[96];
	char gateway[GATEWAY_NAME_MAX + 1]; /* whose client it is; "": unknown */
	uint64_t since;			    /* seconds since 1970 */
};

/* Write a line, which always fits. */
void gateway_text(const struct gateway *g, char out[TABLE_TEXT_MAX]);
void seat_text(const struct seat *s, char out[TABLE_TEXT_MAX]);
/* Return false if it is no such line of this format. name: without its prefix. */
bool gateway_parse(const char *name, const char *text, struct gateway *g);
bool seat_parse(const char *text, struct seat *s);
void piece_text(const struct piece *p, char out[TABLE_TEXT_MAX]);
bool piece_parse(const char *text, struct piece *p);
void fence_text(const struct fence *f, char out[TABLE_TEXT_MAX]);
bool fence_parse(const char *text, struct fence *f);
void fence_key(const struct fence *f, char out[TABLE_KEY_MAX]);

/* Adds a port group to an ascending list, unless it is there. */
void groups_add(uint16_t *list, unsigned *n, uint16_t group);
/* Whether its gateway serves the LUN, if it lives. */
bool seat_is_open(const struct seat *s);
bool seat_is_able(const struct seat *s, const char *gateway);
void seat_set_able(struct seat *s, const char *gateway, bool able);

void seat_key(const uint8_t names[16], char out[TABLE_KEY_MAX]);
void fingerprint_key(const uint8_t names[16], char out[TABLE_KEY_MAX]);
void piece_key(const uint8_t names[16], char out[TABLE_KEY_MAX]);

#endif
