/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cluster/takeover_result.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/cluster/cluster_state.h"

enum { HASH_DIGITS = 8 };

static void hash_of(const char *lun, char out[HASH_DIGITS + 1])
{
	uint32_t hash = UINT32_C(2166136261);

	for (const char *p = lun; *p; p++)
		hash = (hash ^ (uint8_t)*p) * UINT32_C(16777619);
	snprintf(out, HASH_DIGITS + 1, "%08" PRIx32, hash);
}

void takeover_fail(struct takeover *t, const char *lun, enum takeover_verdict verdict,
		   const char *why)
{
	const char *slash = strrchr(lun, '/');
	const size_t len = strlen(t->entries);
	const bool listed = t->failing < TAKEOVER_LISTED;
	char hash[HASH_DIGITS + 1];

	/* The reason of an unfit LUN is the more useful one: it does not end by itself. */
	if (!t->failing || (listed && verdict == TAKEOVER_UNFIT && !strchr(t->entries, '!')))
		snprintf(t->reason, sizeof(t->reason), "%.*s: %s", LU_NAME_MAX,
			 slash ? slash + 1 : lun, why);
	t->failing++;
	if (!listed)
		return;
	hash_of(lun, hash);
	snprintf(t->entries + len, sizeof(t->entries) - len, "%s%s%c", len ? "," : "", hash,
		 verdict == TAKEOVER_UNFIT ? '!' : '?');
}

enum takeover_verdict takeover_verdict(const struct takeover *t, const char *lun)
{
	char hash[HASH_DIGITS + 1];
	const char *entry;

	hash_of(lun, hash);
	entry = strstr(t->entries, hash);
	if (!entry)
		return TAKEOVER_PASSED;
	return entry[HASH_DIGITS] == '!' ? TAKEOVER_UNFIT : TAKEOVER_DOUBTFUL;
}

void takeover_text(const struct takeover *t, char out[ANNOUNCE_MAX])
{
	snprintf(out, ANNOUNCE_MAX, "%u %u %s %s", t->checked, t->failing,
		 t->entries[0] ? t->entries : "-", t->reason);
}

/* Reads a number and the space after it. */
static bool number_get(const char **text, unsigned *out)
{
	enum { DIGITS_MAX = 9 };
	const size_t len = strspn(*text, "0123456789");

	if (!len || len > DIGITS_MAX || (*text)[len] != ' ')
		return false;
	*out = (unsigned)strtoul(*text, NULL, 10);
	*text += len + 1;
	return true;
}

bool takeover_parse(const char *text, struct takeover *t)
{
	size_t len;

	memset(t, 0, sizeof(*t));
	if (!number_get(&text, &t->checked) || !number_get(&text, &t->failing))
		return false;
	len = strcspn(text, " ");
	if (!text[len] || len >= sizeof(t->entries))
		return false;
	if (text[0] != '-')
		memcpy(t->entries, text, len);
	snprintf(t->reason, sizeof(t->reason), "%s", text + len + 1);
	return true;
}

static void add(struct takeovers *all, const char *gateway, const char *text)
{
	struct takeover *t = &all->of[all->n];

	if (!takeover_parse(text, t))
		return;
	snprintf(t->gateway, sizeof(t->gateway), "%.*s", GATEWAY_NAME_MAX, gateway);
	all->n++;
}

void takeovers_get(struct takeovers *out)
{
	struct gateway others[GATEWAYS_MAX];
	const unsigned n = other_gateways(others, true);
	char text[ANNOUNCE_MAX];

	out->n = 0;
	/* Not from the table, which this gateway may be unable to write. */
	cluster_announcing(ANNOUNCE_TAKEOVER, text);
	add(out, cluster_state.self.name, text);
	for (unsigned i = 0; i < n; i++)
		if (cluster_announced(ANNOUNCE_TAKEOVER, &others[i], text))
			add(out, others[i].name, text);
}

const struct takeover *takeovers_find(const struct takeovers *all, const char *gateway)
{
	for (unsigned i = 0; i < all->n; i++)
		if (!strcmp(all->of[i].gateway, gateway))
			return &all->of[i];
	return NULL;
}

/* Returns whether that gateway is unfit for the LUN, with a sentence in why. */
static bool is_unfit(const struct takeovers *all, const struct share *s, const char *gateway,
		     char *why, size_t size)
{
	const struct takeover *t = gateway ? takeovers_find(all, gateway) : NULL;

	if (!t || takeover_verdict(t, s->lun) != TAKEOVER_UNFIT)
		return false;
	snprintf(why, size, "gateway %s could not open LUN %s in its takeover check (%s%s)",
		 gateway, s->lun, t->failing == 1 ? "" : "one of several failures: ", t->reason);
	return true;
}

bool takeover_refuses(const char *lun, const char *gateway, char *why, size_t size)
{
	struct takeovers all;
	bool refuses = false;

	takeovers_get(&all);
	pthread_mutex_lock(&cluster_state.lock);
	for (const struct share *s = cluster_state.shares; s && !refuses; s = s->next) {
		if (!lun && s->is == SEAT_MINE && s->refs)
			refuses = is_unfit(&all, s,
					   rules_heir(&cluster_state.rules, &s->seat, s->names),
					   why, size);
		else if (lun && !strcmp(s->lun, lun) && strcmp(s->seat.gateway, gateway) != 0)
			refuses = is_unfit(&all, s, gateway, why, size);
	}
	pthread_mutex_unlock(&cluster_state.lock);
	return refuses;
}
