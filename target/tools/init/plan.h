/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The answers to `holdfast init`, and the first configuration of a server that follows from them.
 * One thread; aborts without memory.
 */
#ifndef TARGET_INIT_PLAN_H
#define TARGET_INIT_PLAN_H

#include <jansson.h>
#include <stdio.h>

#include "target/tools/init/drive.h"
#include "target/tools/txn/txn_error.h"

#define INIT_DATA_DIR "/srv/holdfast"
#define INIT_PORTAL   "storage" /* + a number */
#define INIT_USER     "holdfast"
/* Of all hosts, so that a host that is added later needs no entry in the targets. */
#define INIT_GROUP    "cluster"

enum init_platform { INIT_NO_PLATFORM, INIT_KVM, INIT_HYPER_V };

/* The target of the witness, and that of the data LUNs. */
enum { INIT_TARGETS = 2 };
extern const char *const init_targets[INIT_TARGETS];

struct init_plan {
	enum init_platform platform;
	unsigned port;
	char prefix[200];  /* of the targets' names, up to the colon */
	json_t *paths;	   /* the configuration's keys data_dir, state_dir, control and user */
	bool user_given;   /* otherwise the user is left out where it could not serve */
	bool failover;	   /* for two servers */
	json_t *networks;  /* each has "address", the server's, and "network" */
	json_t *hosts;	   /* the section `hosts`, with the secrets */
	json_t *data_luns; /* the list `luns` of the data target */
	json_t *devices;   /* the paths of those that the user is to get (grant.h) */
	json_t *choices;   /* {LUN: enum drive_choice} for devices with data */
	struct drive_plan *drives; /* init_check(): one for each of data_luns */
	json_t *remarks;	   /* warnings about storage and networks */
	json_t *api;		   /* the section `api`, or NULL */
	/* For a gateway, whose targets and hosts are in Ceph (gateway.h). It has no witness. */
	json_t *cluster;       /* the section `cluster`; empty on other servers */
	char pool[256];	       /* of the images */
	unsigned group_offset; /* added to the portal group tags 1, 2 ... */
	json_t *other_portals; /* {GATEWAY: [TargetAddress, ...]} of the others; or NULL */
	json_t *shared;	       /* the text of the shared configuration, if the cluster exists */
};

/* Sets the defaults. */
void init_plan_begin(struct init_plan *p);
void init_plan_free(struct init_plan *p);

/*
 * Takes one answer, as holdfast(8) describes it under the option of that name. Returns false, with
 * *e set and the plan unchanged, if it is invalid. Hosts come after the platform and networks.
 */
typedef bool init_answer_fn(struct init_plan *p, const char *text, struct txn_error *e);
init_answer_fn init_platform, init_network, init_host, init_disk, init_prefix, init_port;
init_answer_fn init_data_dir, init_state_dir, init_control, init_user, init_api;
init_answer_fn init_erase, init_keep_data; /* after the disks */
/* These come first, init_cluster() before the others. */
init_answer_fn init_cluster, init_gateway, init_pool, init_state_pool, init_ceph_user,
	init_ceph_conf;

bool init_is_gateway(const struct init_plan *p);

/* The image of a new LUN, or its file if cluster is NULL. A new string; NULL if it is not UTF-8. */
json_t *init_store_name(const char *cluster, const char *lun);
/* Whether path is a device with logical blocks of 4096 bytes. Blocks for a limited time. */
bool init_is_4kn(const char *path);

/* Prints the addresses of this server that hosts could reach, as " ADDRESS/BITS" each. */
void init_print_addresses(FILE *out);

/* Prints the configuration file of a complete plan. */
void init_print_config(FILE *out, const struct init_plan *p);

/* Prints its hosts and targets. For a gateway, they are the first shared configuration. */
void init_print_shared(FILE *out, const struct init_plan *p);

/* Returns what one of these two prints, as a new string. */
json_t *init_printed(void (*print)(FILE *out, const struct init_plan *p),
		     const struct init_plan *p);

/* Writes ADDRESS:PORT of the portal in one of p->networks. Returns buf. */
enum { INIT_PORTAL_MAX = 64 };
const char *init_portal(const struct init_plan *p, const json_t *network,
			char buf[INIT_PORTAL_MAX]);

/* Splits NETWORK,NETWORK... Returns a new array of texts, or NULL with *e set. */
json_t *init_network_list(const char *list, struct txn_error *e);
/* portal: begins with ADDRESS:PORT. A DNS name is in no network. */
bool init_portal_is_in(const char *portal, const char *network);

/* The text of an object's member, which must exist. */
const char *init_text(const json_t *object, const char *member);

#endif
