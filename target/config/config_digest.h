/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A digest of all that gateways with separate files must have alike. It has a fixed size, and yet
 * a gateway can usually tell from another one's digest which object differs, and in which key. The
 * keys come from the schema. No I/O; any thread.
 *
 * Each target, host, LUN and backup job is an object, and belongs to one cell, by its class and its
 * name. A cell has four sums modulo a prime, over the keys of its objects: of V, V * O and V * K,
 * and of O once for each object. V is a hash of the key's value, O one of the object's name, and K
 * one of the key's name. If one object differs, the difference of the second sums is O times that
 * of the first; likewise for one key. The order of a list does not count.
 *
 * A secret enters V through PBKDF2, salted with the names of the cluster and the object. So a guess
 * costs more than one against a recorded CHAP login, and with 24 bits it cannot be confirmed.
 *
 * Format 1 of the text: "1 9dcf1b SUMS", with 6 hex digits for each sum of each cell. 0.4.0 expects
 * the second word, which is a hash of its keys' names. Later keys have COMPARE_IF_SET.
 */
#ifndef TARGET_CONFIG_DIGEST_H
#define TARGET_CONFIG_DIGEST_H

#include "target/config/config.h"

enum { DIGEST_CELLS = 41, DIGEST_SUMS = 4, DIGEST_TEXT_MAX = 1000 };

struct digest_cell {
	uint32_t sums[DIGEST_SUMS];
};

struct config_digest {
	struct digest_cell cells[DIGEST_CELLS];
	char text[DIGEST_TEXT_MAX];
	/* Private. */
	struct config *cfg; /* a share */
	struct digest_object *objects;
	unsigned nobjects;
};

/* Aborts without memory. */
struct config_digest *config_digest_new(const struct config *cfg);
void config_digest_free(struct config_digest *d); /* d may be NULL */
/* Reads the text of another gateway. False: it has another format. */
bool config_digest_parse(const struct config_digest *d, const char *text,
			 struct digest_cell cells[DIGEST_CELLS]);

enum digest_difference {
	DIGEST_NONE, /* another cell tells it */
	DIGEST_SETTINGS,
	DIGEST_ACCESS, /* one of the gateways admits a host that the other one does not */
};
/*
 * Describes how cell i of another gateway differs from that of d, such as "LUN a differs in size"
 * or "it lacks host b".
 */
enum digest_difference config_digest_explain(const struct config_digest *d, unsigned i,
					     const struct digest_cell *theirs, char *why,
					     size_t size);

#endif
