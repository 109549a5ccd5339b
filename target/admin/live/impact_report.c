/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/impact_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/alloc.h"
#include "target/runtime/base/json.h"

enum { NAMES_SHOWN = 4, TEXT_MAX = 2048 };

/* A sentence about hosts is "[LUN N (NAME) of ]TARGET TEXT INITIATORS[: WHY]". */
static const struct {
	const char *name, *text, *why;
	const char *text_with_why; /* replaces `text` for an effect that has its own reason */
} kinds[IMPACT_KINDS] = {
	[IMPACT_MOVE_ENDS] = { "move_ends" },
	[IMPACT_OTHER_DISK] = { "other_disk", "is not the disk that had this number for" },
	[IMPACT_SAME_SIGNATURE] = { "same_signature" },
	[IMPACT_LOSES_RESERVATION] = { "loses_reservation", "loses the reservation of",
				       .text_with_why = "keeps the reservation of" },
	[IMPACT_LOSES_REGISTRATION] = { "loses_registration", "loses the registration of",
					.text_with_why = "keeps the registration of" },
	[IMPACT_LOSES_DISK] = { "loses_disk", "is taken away from" },
	[IMPACT_OFFLINE] = { "offline", "goes offline for" },
	[IMPACT_READ_ONLY] = { "read_only", "becomes read-only for" },
	[IMPACT_MOVED] = { "moved", "keeps its identity for",
			   "its new backing store must have its data" },
	[IMPACT_WRITABLE] = { "writable", "becomes writable for" },
	[IMPACT_GETS_DISK] = { "gets_disk", "is added for" },
	[IMPACT_SHUT_OUT] = { "shut_out", "refuses logins of" },
	[IMPACT_RECONNECTS] = { "reconnects", "forces a reconnect of" },
	[IMPACT_OPENED] = { "opened", "would be open without a CHAP secret to" },
	[IMPACT_NO_CHAP] = { "no_chap", "no longer requires CHAP from" },
	[IMPACT_OTHER_CREDENTIALS] = { "other_credentials",
				       "requires other CHAP credentials at the next login of" },
	[IMPACT_PREVIOUS_SECRET] = { "previous_secret",
				     "no longer accepts the previous CHAP secret of",
				     "its sessions still use it, and could not reconnect (first "
				     "give the host its new secret ('holdfast host script'), and "
				     "restart it)" },
	[IMPACT_WITHHELD] = { "withheld", "withholds new LUNs and write access from",
			      "the sessions have not proved the present CHAP credentials "
			      "('holdfast "
			      "session close' makes a host log in again)" },
};

/* Why another disk behind a number matters, by the verdict. */
static const char *const stale_devices[] = {
	[IMPACT_NAMED] = "logged out, so no device should be left",
	[IMPACT_FORCE] = ("disconnected without a logout, so an old device may write to the new "
			  "disk. For a removed LUN, see 'holdfast initiator forget'"),
	[IMPACT_REFUSED] = ("logged in, so an old device would write to the new disk. Use another "
			    "number, or log out first. For a removed LUN, see 'holdfast initiator "
			    "forget'"),
};

/* Effects that differ only in their initiator. */
struct group {
	struct impact effect;
	json_t *initiators; /* an object that serves as an ordered set */
	unsigned count;
};

struct groups {
	struct group *v;
	size_t n, room;
	json_t *index; /* from a group's key to its place in v */
	enum impact_verdict worst;
};

static void group_add(void *arg, const struct impact *e)
{
	struct groups *g = arg;
	char key[TEXT_MAX];
	json_t *found;
	size_t at;

	(void)snprintf(key, sizeof(key), "%d %d %u %u %s %s %s %s", e->kind, e->verdict, e->lun,
		       e->paths_left, e->target, e->name ?: "", e->what ?: "", e->why ?: "");
	found = json_object_get(g->index, key);
	at = found ? (size_t)json_integer_value(found) : g->n;
	if (!found && g->n == g->room) {
		struct group *old = g->v;

		g->room *= 2;
		g->v = memcpy(must_alloc(g->room, sizeof(*old)), old, g->n * sizeof(*old));
		free(old);
	}
	if (!found) {
		g->v[g->n++] = (struct group){ .effect = *e, .initiators = json_object() };
		json_object_set_new_nocheck(g->index, key, json_integer((json_int_t)at));
	}
	g->v[at].count++;
	if (e->initiator)
		json_object_set_new_nocheck(g->v[at].initiators, e->initiator, json_true());
	if (e->verdict > g->worst)
		g->worst = e->verdict;
}

/* ---- sentences ------------------------------------------------------------------------------- */

static void names_put(FILE *f, const struct group *g)
{
	const size_t n = json_object_size(g->initiators);
	const char *name;
	size_t shown = 0;
	json_t *value;

	json_object_foreach(g->initiators, name, value)
		if (shown < NAMES_SHOWN)
			(void)fprintf(f, "%s%s", shown++ ? ", " : "", name);
	if (n > shown)
		(void)fprintf(f, " and %zu more", n - shown);
}

static void lun_sentence(FILE *f, const struct impact *e)
{
	const unsigned long long size = e->size;

	(void)fprintf(f, "LUN %s ", e->name);
	if (e->kind == IMPACT_TAKEN_AWAY && e->why)
		(void)fprintf(
			f,
			"would be %s, but %s: take it offline first, while the file still has "
			"it as it was ('holdfast lun offline %s')",
			e->what, e->why, e->name);
	else if (e->kind == IMPACT_TAKEN_AWAY)
		(void)fprintf(f, "would be %s", e->what);
	else if (e->kind == IMPACT_DATA_LOST)
		(void)fputs(e->why, f);
	else if (e->kind == IMPACT_SMALLER)
		(void)fprintf(
			f,
			"would get smaller, which the daemon never does: it has size: %llu. To "
			"shorten it, take it offline, shorten its file or device yourself, and "
			"bring it online",
			size);
	else if (e->kind == IMPACT_UNSERVED)
		(void)fprintf(f, "%s: %s", e->what, e->why);
	else if (e->kind == IMPACT_IMAGE)
		(void)fprintf(
			f,
			"would serve %s as a raw disk, and hosts could destroy what it holds. "
			"To serve the disk in it, %s. If its bytes are meant to be the disk, "
			"add format=raw",
			e->what, e->why);
	else if (e->kind == IMPACT_MOVE_ENDS)
		(void)fputs("is being moved, and this change discards its copy", f);
	else if (e->kind == IMPACT_CANNOT_GROW)
		(void)fprintf(f, "has size: %llu, and cannot grow %s", size, e->why);
	else
		(void)fputs(
			"is offline, so its new size cannot be checked: it is served again only "
			"if its file or image has exactly that size",
			f);
}

static void host_sentence(FILE *f, const struct group *g)
{
	const struct impact *e = &g->effect;
	const char *why = e->kind == IMPACT_OTHER_DISK ? stale_devices[e->verdict]
						       : e->why ?: kinds[e->kind].why;
	const char *text = e->why ? kinds[e->kind].text_with_why : NULL;

	if (e->name)
		(void)fprintf(f, "LUN %u (%s) of ", e->lun, e->name);
	(void)fprintf(f, "%s %s ", e->target, text ?: kinds[e->kind].text);
	names_put(f, g);
	if (why)
		(void)fprintf(f, ": %s", why);
}

static void signature_sentence(FILE *f, const struct group *g)
{
	const struct impact *e = &g->effect;

	(void)fprintf(f, "LUN %u (%s) of %s and LUN %s are both visible to ", e->lun, e->name,
		      e->target, e->what);
	names_put(f, g);
	(void)fputs(": they are copies of one disk, and clusters identify a disk by the signature "
		    "in its data, so a host may use the wrong one",
		    f);
	if (e->why)
		(void)fprintf(f, ". %s", e->why);
}

static void shut_out_sentence(FILE *f, const struct group *g)
{
	(void)fprintf(f,
		      "%u session%s would end, and the host%s could not log in again: ", g->count,
		      g->count == 1 ? "" : "s", json_object_size(g->initiators) == 1 ? "" : "s");
	names_put(f, g);
	(void)fprintf(f, ", because %s", g->effect.why);
}

static void lost_path_sentence(FILE *f, const struct group *g)
{
	const struct impact *e = &g->effect;

	(void)fprintf(f, "a path to %s would end for ", e->target);
	names_put(f, g);
	(void)fprintf(f, ", because %s; %s keeps %u path%s", e->why,
		      json_object_size(g->initiators) == 1 ? "the host" : "each host",
		      e->paths_left, e->paths_left == 1 ? "" : "s");
}

/* reason: why the change is not made. */
static json_t *sentence(const struct group *g, bool reason)
{
	char text[TEXT_MAX] = "";
	FILE *f = fmemopen(text, sizeof(text) - 1, "w");

	if (!f)
		return json_string("out of memory");
	if (!g->effect.initiator)
		lun_sentence(f, &g->effect);
	else if (g->effect.paths_left)
		lost_path_sentence(f, g);
	else if (reason && g->effect.kind == IMPACT_SHUT_OUT)
		shut_out_sentence(f, g);
	else if (g->effect.kind == IMPACT_SAME_SIGNATURE)
		signature_sentence(f, g);
	else
		host_sentence(f, g);
	(void)fclose(f);
	return json_text(text);
}

/* ---- the report ------------------------------------------------------------------------------ */

static json_t *effect_json(const struct group *g)
{
	const struct impact *e = &g->effect;
	json_t *o = json_object(), *initiators = json_array(), *value;
	const char *name;

	json_object_foreach(g->initiators, name, value)
		json_array_append_new(initiators, json_text(name));
	json_put_string(o, "effect", kinds[e->kind].name);
	json_put_string(o, "target", e->target);
	json_object_set_new(o, "lun", e->name ? json_integer(e->lun) : json_null());
	json_put_string(o, "name", e->name);
	json_object_set_new(o, "initiators", initiators);
	json_put_bool(o, "force", e->verdict != IMPACT_NAMED);
	json_object_set_new(o, "text", sentence(g, false));
	return o;
}

struct impact_report impact_report(const struct impact_input *in)
{
	struct groups g = { .v = must_alloc(1, sizeof(*g.v)), .room = 1, .index = json_object() };
	struct impact_report r = { .effects = json_array(),
				   .reasons = json_array(),
				   .losses = json_array() };

	impact_each(in, group_add, &g);
	r.verdict = g.worst;
	/* The kinds are in the order of their importance. */
	for (enum impact_kind kind = 0; kind < IMPACT_KINDS; kind++)
		for (const struct group *one = g.v; one < g.v + g.n; one++) {
			if (one->effect.kind != kind)
				continue;
			if (one->effect.initiator || kind == IMPACT_MOVE_ENDS)
				json_array_append_new(r.effects, effect_json(one));
			if (kind == IMPACT_DATA_LOST)
				json_array_append_new(r.losses, sentence(one, false));
			if (g.worst != IMPACT_NAMED && one->effect.verdict == g.worst) {
				r.backend = kind == IMPACT_UNSERVED &&
					    (r.backend || !json_array_size(r.reasons));
				json_array_append_new(r.reasons, sentence(one, true));
			}
			json_decref(one->initiators);
		}
	json_decref(g.index);
	free(g.v);
	return r;
}

void impact_report_free(struct impact_report *r)
{
	json_decref(r->effects);
	json_decref(r->reasons);
	json_decref(r->losses);
	*r = (struct impact_report){ .verdict = IMPACT_NAMED };
}
