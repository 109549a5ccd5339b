/* SPDX-License-Identifier: Apache-2.0 */
/* Questions to a checked configuration: who is admitted, and which disk a LUN is. Pure. */
#ifndef TARGET_CONFIG_LOOKUP_H
#define TARGET_CONFIG_LOOKUP_H

#include "target/config/config.h"
#include "target/iscsi/access.h"

/* The target of that name, or NULL. hint: the index at which the search starts. */
const struct config_target *config_target_named(const struct config *c, const char *name,
						unsigned hint);
/*
 * The index of the LUN of that name in t, or -1. hint: as above. t may be NULL, or unchecked: LUNs
 * without a name are skipped.
 */
int config_lun_index(const struct config_target *t, const char *name, unsigned hint);
/*
 * The same LUN in two configurations: `was` and `is` are one target now and in `next`, and may be
 * NULL. A LUN is found by its name. A renamed one has the same number and backing store, and the
 * key `uuid`. Both return an index, or -1.
 */
int config_lun_before(const struct config *next, const struct config_target *was,
		      const struct config_target *is, unsigned at); /* at: index in `is` */
int config_lun_after(const struct config *next, const struct config_target *was,
		     const struct config_target *is, unsigned at); /* at: index in `was` */
/* Whether a listening socket, and so its connections, can stay when portal a becomes b. */
bool config_same_listener(const struct config_portal *a, const struct config_portal *b);
enum { CONFIG_ADDRESS_MAX = 64 }; /* bytes, with the NUL */
/* Writes the "ADDRESS:PORT" that discovery names. Returns false if that is a wildcard address. */
bool config_portal_address(const struct config_portal *p, char out[CONFIG_ADDRESS_MAX]);
/* Whether several gateways serve one of its LUNs. */
bool config_target_is_shared(const struct config *c, const struct config_target *t);
/* Whether it has LUNs, and all of them are witnesses. */
bool config_only_witnesses(const struct config_target *t);

/* Without an ACL, every initiator may log in. */
bool config_has_acl(const struct config_target *t);
/* The same, but the hosts that config_imply_hosts() has added do not count. */
bool config_has_written_acl(const struct config_target *t);
/* Who may log in to a target without that, for messages. */
const char *config_unlisted_hosts(const struct config_target *t);
/* Whether a login without CHAP is refused. */
bool config_needs_chap(const struct login_auth *auth);
/* How many of the host's initiator names the target's `initiators` match. */
unsigned config_initiators_listed(const struct config_target *t, const struct login_host *h);
/* Whether an entry of a target's `hosts` shows a LUN of that target. Only then *how is written. */
bool config_grant_shows(const struct login_grant *g, const struct config_lun *l,
			struct login_lun *how);
/* The entry of `hosts` with that name, or NULL. */
const struct login_host *config_host_named(const struct config *c, const char *name);
/* The entry of `hosts` that an initiator belongs to, or NULL. */
const struct login_host *config_host_of(const struct config *c, const char *initiator);
/* Whether a host or a target lists exactly this name. */
bool config_names_initiator(const struct config *c, const char *initiator);
/* Whether it is so listed, or matches a pattern of a host. */
bool config_knows_initiator(const struct config *c, const char *initiator);
/*
 * What a login would get. t NULL: the target was removed. portal NULL: through any portal. peer (16
 * bytes, as IPv6) NULL: from any address. The result points into c.
 */
struct access config_admit(const struct config *c, const struct config_target *t,
			   const char *initiator, const struct config_portal *portal,
			   const uint8_t *peer);

/* Whether its backing store gets a mark (state/mark.h) when it is served. */
bool config_has_mark(const struct config_lun *l);
/* A hash of where the data of a LUN is: its backend, and its file, device or image. Never 0. */
uint64_t config_backing_id(const struct config_lun *l);
/* A hash of its block size and of the identifiers that override those derived from the UUID. */
uint64_t config_format_id(const struct config_lun *l);
/*
 * A hash of what makes a LUN one and the same disk for hosts. uuid: its actual UUID, all zeroes if
 * it has none yet; then the result is 0. An RBD image counts by its name instead, because only Ceph
 * knows its UUID. The value is stored (state/host_luns.h), so the function must not change.
 */
uint64_t config_disk_id(const struct config_lun *l, const uint8_t uuid[16]);
/* That of an RBD image, from its config_format_id() and its config_backing_id(). */
uint64_t config_image_id(uint64_t format, uint64_t backing);

#endif
