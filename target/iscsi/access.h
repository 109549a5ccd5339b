/* SPDX-License-Identifier: Apache-2.0 */
/* Which initiator may use which target, and from which address. Pure. */
#ifndef TARGET_ISCSI_ACCESS_H
#define TARGET_ISCSI_ACCESS_H

#include <stdbool.h>

#include "target/iscsi/login.h"

/*
 * Returns whether the address, in the form of IPv6, is in one of the networks, or there are none.
 * An IPv4 address (::ffff:0:0/96) is in IPv4 networks only: ::/0 does not contain it.
 */
bool access_from(const struct login_network *networks, unsigned n, const uint8_t address[16]);

/*
 * Returns which host the initiator is, or NULL: the one that has exactly its name, or else the
 * first one with a pattern that matches.
 */
const struct login_host *access_host(const struct login_env *env, const char *initiator);

/* Whether this is the name of the host or of its group. */
bool access_names_host(const char *name, const struct login_host *host);

/*
 * Returns the grant that applies to a host: its own, or else that of its group. Returns NULL if
 * there is neither, or host is NULL.
 */
const struct login_grant *access_grant(const struct login_grant *grants, unsigned n,
				       const struct login_host *host);

/* What an initiator may do on a target. */
struct access {
	const char *refused; /* why it may not log in, a static sentence for the log; or NULL */
	const struct login_auth *auth;	 /* how it authenticates; empty user: not at all */
	const char *auth_host;		 /* the host that has this auth; NULL: it is the target's */
	const struct login_grant *grant; /* NULL: the target's `initiators` let it in */
};

/* host: what access_host() returned for the initiator. */
struct access access_to(const struct login_env *env, const struct login_target *t,
			const char *initiator, const struct login_host *host);

/* Records that the credentials which `a` asks for were proved. */
void access_prove(const struct access *a, struct login_proof *p);
/* Whether they are the user and the previous_secret of `a`. */
bool access_uses_previous(const struct access *a, const struct login_proof *p);
/* Whether a login with these credentials would pass now. */
bool access_proven(const struct access *a, const struct login_proof *p);
/* Whether they are those of the same auth section and user, but perhaps with a former secret. */
bool access_same_user(const struct access *a, const struct login_proof *p);

#endif
