/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The traits of a LUN: the keys of its configuration that say which disk it is, and that all
 * gateways must have alike. One with another block_size would write to other places after a
 * takeover; with another serial number hosts would take one disk for two. Pure.
 *
 * The gateway that serves a LUN first writes them into the table (table.h), where they stay until
 * the LUN is redefined or forgotten. Format 1:
 *
 *	1 KEY=VALUE KEY=VALUE...
 *
 * VALUE is empty if the key is not set. One that is long or has unusual characters stands there as
 * '#' and its CRC-32C. A key that only one of two lines has is not compared.
 *
 * The owner appends what it has found out to the table's line: `id`, that of the RBD image.
 * It also keeps `lun` up to date: see lun_numbers.h.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_LUN_FINGERPRINT_H
#define TARGET_CLUSTER_PROTOCOL_LUN_FINGERPRINT_H

#include "target/cluster/protocol/table.h"

struct config_lun;

/* The worse ones come later. */
enum fingerprint_differ {
	FINGERPRINT_ALIKE,
	FINGERPRINT_OTHER_DISK, /* reads and writes would go to other places */
	/*
	 * Hosts would take it for another disk, and a reservation command for that one must not be
	 * passed on to this one.
	 */
	FINGERPRINT_OTHER_NAME,
};

/* Writes the line, which always fits. */
void fingerprint_text(const struct config_lun *l, char out[TABLE_TEXT_MAX]);
/*
 * The worst way in which our line differs from that of the table. why names the key; size may be 0.
 * An empty line differs from none.
 */
enum fingerprint_differ fingerprint_differ(const char *ours, const char *table, char *why,
					   size_t size);
/* Copies the value of a key, cut to size bytes. Returns false and "" if the key is missing. */
bool fingerprint_get(const char *line, const char *key, char *value, size_t size);
/* Replaces the value of a key, or appends the key. It is left out if the line has no room. */
void fingerprint_set(char line[TABLE_TEXT_MAX], const char *key, const char *value);

#endif
