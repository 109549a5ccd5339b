/* SPDX-License-Identifier: Apache-2.0 */
#include "target/iscsi/access.h"

#include <stdio.h>
#include <string.h>

#include "target/iscsi/name.h"

static bool is_ipv4(const uint8_t address[16])
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };

	return !memcmp(address, mapped, sizeof(mapped));
}

static bool network_has(const struct login_network *n, const uint8_t address[16])
{
	unsigned bytes = n->bits / 8, rest = n->bits % 8;

	return is_ipv4(address) == (n->bits >= 96 && is_ipv4(n->address)) &&
	       !memcmp(n->address, address, bytes) &&
	       (!rest || !((n->address[bytes] ^ address[bytes]) >> (8 - rest)));
}

bool access_from(const struct login_network *networks, unsigned n, const uint8_t address[16])
{
	for (unsigned i = 0; i < n; i++)
		if (network_has(&networks[i], address))
			return true;
	return n == 0;
}

/* ---- hosts ---- */

static bool host_is(const struct login_host *h, const char *initiator, bool exactly)
{
	for (unsigned i = 0; i < h->ninitiators; i++)
		if (exactly ? !strcmp(h->initiators[i], initiator)
			    : name_match(h->initiators[i], initiator))
			return true;
	return false;
}

const struct login_host *access_host(const struct login_env *env, const char *initiator)
{
	for (int exactly = 1; exactly >= 0; exactly--)
		for (unsigned i = 0; i < env->nhosts; i++)
			if (host_is(&env->hosts[i], initiator, exactly))
				return &env->hosts[i];
	return NULL;
}

bool access_names_host(const char *name, const struct login_host *host)
{
	return !strcmp(name, host->name) || (host->group && !strcmp(name, host->group));
}

const struct login_grant *access_grant(const struct login_grant *grants, unsigned n,
				       const struct login_host *host)
{
	const struct login_grant *of_group = NULL;

	for (unsigned i = 0; host && i < n; i++) {
		if (!strcmp(grants[i].name, host->name))
			return &grants[i];
		if (host->group && !strcmp(grants[i].name, host->group))
			of_group = &grants[i];
	}
	return of_group;
}

/* ---- targets ---- */

static bool name_admitted(const struct login_target *t, const char *initiator)
{
	for (unsigned i = 0; i < t->ninitiators; i++)
		if (name_match(t->initiators[i], initiator))
			return true;
	return !t->ninitiators && !t->ngrants;
}

struct access access_to(const struct login_env *env, const struct login_target *t,
			const char *initiator, const struct login_host *host)
{
	struct access a = { .auth = &t->auth, .grant = access_grant(t->grants, t->ngrants, host) };

	if (a.grant && host->auth.user[0]) {
		a.auth = &host->auth;
		a.auth_host = host->name;
	}
	if (!a.grant && !name_admitted(t, initiator))
		a.refused = host ? "the target admits other hosts, and not this one"
				 : "the initiator is not among those the target admits";
	else if (!access_from(t->networks, t->nnetworks, env->peer))
		a.refused = "the address is not in the target's networks";
	return a;
}

/* ---- credentials ---- */

void access_prove(const struct access *a, struct login_proof *p)
{
	memcpy(p->user, a->auth->user, sizeof(p->user));
	memcpy(p->secret, a->auth->secret, sizeof(p->secret));
	snprintf(p->host, sizeof(p->host), "%s", a->auth_host ?: "");
}

bool access_uses_previous(const struct access *a, const struct login_proof *p)
{
	return a->auth->previous_secret[0] && !strcmp(p->user, a->auth->user) &&
	       !strcmp(p->secret, a->auth->previous_secret);
}

bool access_proven(const struct access *a, const struct login_proof *p)
{
	return !a->auth->user[0] || a->auth->optional || access_uses_previous(a, p) ||
	       (!strcmp(p->user, a->auth->user) && !strcmp(p->secret, a->auth->secret));
}

bool access_same_user(const struct access *a, const struct login_proof *p)
{
	return p->user[0] && !strcmp(p->user, a->auth->user) &&
	       !strcmp(p->host, a->auth_host ?: "");
}
