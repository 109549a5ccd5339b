/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The configuration of an administration world (cases_admin.c), and what it allows according to
 * holdfast.yaml(5). It shares no code with the daemon. Sets of disks and initiators are bit masks.
 */
#ifndef TESTS_SIM_ADMIN_MODEL_H
#define TESTS_SIM_ADMIN_MODEL_H

#include "tests/sim/sim.h"

enum {
	NONE = -1,
	DISKS = LUNS,
	NUMBERS = 4,	/* LUN numbers */
	INITIATORS = 4, /* initiator i is IQN "nI", and has the address 10.0.I.1 */
	ENTRIES = 4,	/* of `hosts` */
	GROUPS = 2,
	USERS = 2,
	SECRETS = 3,
	TARGET_SECTION = ENTRIES, /* the target's auth section; the others are those of entries */
};

struct credentials {
	unsigned user;	 /* 1 to USERS; 0: no CHAP */
	unsigned secret; /* below SECRETS */
};
#define USER_FORMAT   "user%u"
#define SECRET_FORMAT "secret-number-%u"

struct model {
	/* The LUNs have `uuid`, so any name can have any disk. Otherwise a disk keeps its name. */
	bool uuids;
	struct model_lun {
		int number; /* NONE: the disk is not configured */
		unsigned name;
		bool offline, readonly, write_cache;
	} luns[DISKS];
	struct model_entry {
		bool present;
		unsigned pattern; /* the initiators that it matches; 0: the name of initiator i */
		int group;
		struct credentials auth;
	} entries[ENTRIES];
	/* The target's `hosts`: for each entry, then for each group. */
	struct model_grant {
		bool present, readonly, mapped;
		int numbers[DISKS]; /* with `mapped`; NONE: it does not see the disk */
		unsigned readonly_disks;
	} grants[ENTRIES + GROUPS];
	/* 0: the key is absent. */
	unsigned initiators, target_networks, portal_networks;
	struct credentials auth;
};

struct rights {
	unsigned read, write; /* disks */
};

/* What a login of one initiator needs and gets. */
struct offer {
	bool admitted;
	struct credentials auth;
	unsigned section;
	struct rights rights;
	int disks[NUMBERS]; /* also if only its address is refused; NONE: no LUN there */
};

void model_init(struct model *m);
/* One random edit. The result is a valid configuration. */
void model_edit(struct model *m);
/* Returns its YAML text, which is valid until the next call. */
const char *model_text(const struct model *m);
struct offer model_offer(const struct model *m, unsigned initiator);
struct credentials credentials_random(void);

#endif
