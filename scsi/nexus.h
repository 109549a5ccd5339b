/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An I_T nexus by value: the key for persistent reservations, unit attentions and RESERVE(6). It
 * outlives the connection, the session and the daemon, and can be copied into messages. It does not
 * contain the target's name, because each LU belongs to exactly one target.
 */
#ifndef SCSI_NEXUS_H
#define SCSI_NEXUS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "scsi/limits.h"

struct nexus {
	uint16_t tpgt;	 /* target portal group tag = relative target port identifier */
	uint8_t isid[6]; /* RFC 7143 11.12.5 */
	char initiator[ISCSI_NAME_MAX + 1]; /* NUL terminated, NUL padded, lower case */
};

/* Returns whether both have the same SCSI initiator port: name and ISID (RFC 7143 4.4.2). */
static inline bool nexus_same_iport(const struct nexus *a, const struct nexus *b)
{
	return !memcmp(a->isid, b->isid, sizeof(a->isid)) && !strcmp(a->initiator, b->initiator);
}

/*
 * Whether it has the ISID that libiscsi chooses: a random one with the qualifier 0. QEMU, which
 * uses that library, has no timeout for a command. But it fails one after the eighth BUSY or TASK
 * SET FULL, which may come within seconds (block/iscsi.c). Pure.
 */
static inline bool nexus_is_libiscsi(const struct nexus *n)
{
	return n->isid[0] == 0x80 && !n->isid[4] && !n->isid[5];
}

static inline bool nexus_eq(const struct nexus *a, const struct nexus *b)
{
	return a->tpgt == b->tpgt && nexus_same_iport(a, b);
}

static inline bool nexus_in(const struct nexus *list, uint32_t n, const struct nexus *who)
{
	for (uint32_t i = 0; i < n; i++)
		if (nexus_eq(&list[i], who))
			return true;
	return false;
}

/* A hash of an initiator name (FNV-1a). */
static inline uint32_t initiator_hash(const char *name)
{
	uint32_t h = 2166136261u;

	for (const char *p = name; *p; p++)
		h = (h ^ (uint8_t)*p) * 16777619u;
	return h ^ h >> 16;
}

#endif
