/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the readers of both formats fill in: Holdfast's configuration as JSON objects, with the keys
 * and the order of holdfast.yaml(5), and the remarks. A place is where something stands in the
 * source: "targets.conf:12", or the path of a member of a JSON document.
 *
 * One thread. Functions that take a new json_t own it afterwards.
 */
#ifndef TARGET_IMPORT_MODEL_H
#define TARGET_IMPORT_MODEL_H

#include <jansson.h>
#include <stdbool.h>

struct import_target {
	json_t *keys;  /* an item of `targets:` */
	json_t *notes; /* its remarks, each with its place in front */
	char *place;
	bool off; /* written as comments */
};

struct import {
	const char *file;  /* as the user named it */
	bool failed;	   /* the source cannot be used */
	bool incomplete;   /* hosts would miss something that the source serves */
	json_t *remarks;   /* all of them in order; if it failed, the reasons */
	json_t *seen;	   /* a set of the remarks, each with the list that it is in */
	json_t *notes;	   /* remarks about no single target */
	json_t *portals;   /* `portals:` */
	json_t *discovery; /* `discovery_auth:`, or NULL */
	json_t *hosts;	   /* `hosts:` */
	struct import_target *targets;
	unsigned ntargets;
};

void import_begin(struct import *im, const char *file);
void import_free(struct import *im);

/* Formats a text. The caller frees it. */
char *import_text(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Returns a hexadecimal digit in lower case, or 0 if c is none. */
char import_digit(char c);

/* Reports why the source cannot be used. Reading may go on, to find more; 100 are shown. */
void import_fail(struct import *im, const char *place, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Adds a target with this name. The pointer is valid until the next one is added. */
struct import_target *import_target(struct import *im, const char *place, const char *name);

/* Adds a remark about a target, or about everything if t is NULL. */
void import_note(struct import *im, struct import_target *t, const char *place, const char *fmt,
		 ...) __attribute__((format(printf, 4, 5)));
/* The same about a LUN or target that is left out: the import is incomplete. */
void import_omit(struct import *im, struct import_target *t, const char *place, const char *fmt,
		 ...) __attribute__((format(printf, 4, 5)));
/* The same, and the target is written as comments. */
void import_off(struct import *im, struct import_target *t, const char *place, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/*
 * Returns the name of the portal that listens there, and makes it if there is none. Returns NULL if
 * another portal is in the way: the same address in another group, or all addresses with that port.
 */
const char *import_portal(struct import *im, const char *listen, unsigned group);

/* Returns an initiator's name as a pattern for `initiators:` that matches only this name. */
json_t *import_initiator(const char *name);

/*
 * Returns the name of the host with this initiator, and makes it if there is none. auth is its
 * `auth:`, or NULL. Returns NULL if the host has another one already.
 */
const char *import_host(struct import *im, const char *initiator, json_t *auth);
/* The hosts that the targets with take[] name, or with others those that no such target does. */
json_t *import_hosts(const struct import *im, const bool *take, bool others);

/* Returns the mapping of `auth:`. NULL and "" leave a member out. */
json_t *import_auth(const char *user, const char *secret, const char *mutual_user,
		    const char *mutual_secret);

/*
 * Gives each LUN a name that no other has. Before, its "name" may be any text. Hosts of a target
 * name its LUNs by their numbers until then.
 */
void import_names(struct import *im);

#endif
