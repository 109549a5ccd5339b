/* SPDX-License-Identifier: Apache-2.0 */
/* Commands for disks that change the configuration. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/base/lun_name.h"
#include "target/cli/cli_ask.h"
#include "target/cli/cli_find.h"
#include "target/cli/cli_table.h"
#include "target/config/config_text.h"

/* ---- the state of a LUN ---------------------------------------------------------------------- */

/* What the daemon says of the LUN, as in `lun list`; NULL: nothing. Returns a new reference. */
static json_t *lun_named(struct cli_change *c, const char *name)
{
	json_t *result = cli_change_ask(c, json_pack("{s:s, s:s}", "cmd", "lun list", "lun", name));
	json_t *l = json_incref(json_array_get(cli_at(result, "luns"), 0));

	json_decref(result);
	return l;
}

static json_t *lun_now(struct cli_change *c)
{
	return lun_named(c, c->args->v[0]);
}

static bool has_state(json_t *l, const char *state)
{
	return !strcmp(json_string_value(cli_at(l, "state")) ?: "", state);
}

/* Whether a LUN cannot be served until somebody acts; then a message says why. */
static bool is_dead(struct cli_change *c, const char *name)
{
	static const char *const dead[] = { "absent", "unfit", "strange_state", "lost_state",
					    "damaged" };
	enum { TRIES = 100, TRY_US = 50000 };
	json_t *l = lun_named(c, name);
	char why[1024];
	bool is = false;

	/* Gateways decide who opens it a moment after the reload. */
	for (unsigned i = 0; i < TRIES && has_state(l, "opening"); i++) {
		usleep(TRY_US);
		json_decref(l);
		l = lun_named(c, name);
	}
	for (size_t i = 0; i < sizeof(dead) / sizeof(dead[0]); i++)
		is |= has_state(l, dead[i]);
	if (is)
		cli_change_fail(c, 1, "LUN %s cannot be served: %s", name,
				cli_text(cli_at(l, "why"), CLI_TEXT, why, sizeof(why)));
	json_decref(l);
	return is;
}

/* ---- add ------------------------------------------------------------------------------------- */

enum { WINDOWS_LUN_MAX = 254 };

/* The highest number of the target, plus one. */
static unsigned after_highest(const struct cli_change *c, const yaml_node_t *target)
{
	const yaml_node_t *luns = doc_get(&c->edit.doc, target, "luns");
	unsigned next = 0;

	for (unsigned i = 0; i < doc_count(luns); i++) {
		const yaml_node_t *map = doc_item(&c->edit.doc, luns, i);
		const char *text = doc_text(doc_get(&c->edit.doc, map, "lun"));
		uint64_t n;

		if (text && text_number(text, &n) && n >= next)
			next = (unsigned)n + 1;
	}
	return next;
}

/* Asks the daemon, which knows the numbers of removed LUNs. False after a message. */
static bool next_lun(struct cli_change *c, const yaml_node_t *target, unsigned *lun)
{
	json_t *rq = json_pack("{s:s, s:s}", "cmd", "lun number", "target",
			       doc_text(doc_get(&c->edit.doc, target, "name")));
	json_t *answer = cli_ask(c->args->socket, rq), *result = NULL;
	/* The daemon of version 0.2.0 may still be running after an upgrade. */
	const bool old =
		!strcmp(json_string_value(cli_at(answer, "code")) ?: "", "unknown_command");

	if (answer && !old)
		result = cli_result(answer);
	*lun = old ? after_highest(c, target) : (unsigned)json_integer_value(cli_at(result, "lun"));
	if (*lun > WINDOWS_LUN_MAX)
		cli_change_note(c, "its number is %u; Windows sees LUNs only up to %d", *lun,
				WINDOWS_LUN_MAX);
	c->status = !old && !result;
	json_decref(answer);
	json_decref(rq);
	return !c->status;
}

static bool is_added(struct cli_change *c, json_t *result)
{
	return !cli_change_unserved(c, result) || !is_dead(c, c->must_serve) ||
	       cli_change_fail(c, 1, "add --force if the disk comes later");
}

bool cli_lun_add(struct cli_change *c)
{
	char *name = c->args->v[0];
	const yaml_node_t *target;
	unsigned lun = UINT_MAX;
	size_t len;
	json_t *item;
	bool good;

	if (lun_name_split(name, &len, &lun)) {
		if (cli_has_lun(c, name))
			return cli_change_fail(c, 1, "there is a LUN %s already", name);
		name[len] = '\0';
	}
	target = cli_find_target(c, name);
	if (!target)
		return false;
	if (cli_has_lun(c, c->args->v[1]))
		return cli_change_fail(c, 1,
				       "there is a LUN %s already: see 'holdfast lun list %s'",
				       c->args->v[1], c->args->v[1]);
	if (lun == UINT_MAX && !next_lun(c, target, &lun))
		return false;
	if (!c->args->force) {
		c->must_serve = c->args->v[1];
		c->done = is_added;
	}
	item = json_pack("{s:i, s:s}", "lun", lun, "name", c->args->v[1]);
	if (!item)
		return cli_change_fail(c, 2, "the name of the LUN is not valid UTF-8");
	item = cli_keys(c, config_lun_schema(), item, c->args->v + 2, c->args->n - 2);
	if (!item)
		return false;
	good = edit_append(&c->edit, target, "luns", item) || cli_change_odd(c);
	json_decref(item);
	return good;
}

/* ---- resize ---------------------------------------------------------------------------------- */

/* The file or device was enlarged. */
static bool take_size(struct cli_change *c)
{
	json_t *rq = json_pack("{s:s, s:s}", "cmd", "lun resize", "lun", c->args->v[0]);
	json_t *result = rq ? cli_change_ask(c, rq) : NULL;
	json_t *l = json_array_get(cli_at(result, "luns"), 0);
	char size[32];

	if (!rq)
		return cli_change_fail(c, 2, "the name of the LUN is not valid UTF-8");
	if (!result)
		return false;
	cli_change_note(
		c, "LUN %s has %s", json_string_value(cli_at(l, "name")) ?: c->args->v[0],
		cli_size((uint64_t)json_integer_value(cli_at(l, "size")), size, sizeof(size)));
	json_decref(result);
	return true;
}

/* Some disks cannot grow. A disk that is not open has no size. */
static bool has_size(struct cli_change *c, json_t *result)
{
	json_t *l = json_array_size(cli_at(result, "warnings")) ? lun_now(c) : NULL;
	uint64_t is = (uint64_t)json_integer_value(cli_at(l, "size")), wanted = 0;

	text_size(c->args->v[1], &wanted);
	json_decref(l);
	return !is || is == wanted;
}

/*
 * The size of a disk that another gateway serves, and a sentence that says which. 0: this server
 * has it, or the daemon does not answer.
 */
static uint64_t size_elsewhere(struct cli_change *c, char *who, size_t room)
{
	json_t *l = lun_now(c);
	const char *state = json_string_value(cli_at(l, "state")),
		   *why = json_string_value(cli_at(l, "why"));
	uint64_t size = 0;

	if (state && !strcmp(state, "elsewhere"))
		size = (uint64_t)json_integer_value(cli_at(l, "size"));
	snprintf(who, room, "%s", why ? why : "another gateway serves it");
	json_decref(l);
	return size;
}

bool cli_lun_resize(struct cli_change *c)
{
	enum { TRIES = 10, TRY_US = 200000 };
	const char *text = c->args->v[1], *is;
	char meant[32], who[128], has[32];
	struct cli_lun l;
	uint64_t size, now, there;
	json_t *value;
	bool good;

	if (c->args->n == 1)
		return take_size(c);
	if (!text_size(text, &size))
		return cli_change_fail(c, 2, "found size \"%s\" (expected %s)", text,
				       text_size_meant(text, meant, sizeof(meant))
					       ? meant
					       : "a number with K, M, G or T, such as 500G");
	if (!cli_find_lun(c, c->args->v[0], &l))
		return false;
	there = size_elsewhere(c, who, sizeof(who));
	for (unsigned i = 0; i < TRIES && there && there < size; i++) {
		usleep(TRY_US); /* it may have grown there just now */
		there = size_elsewhere(c, who, sizeof(who));
	}
	if (there && size > there)
		return cli_change_fail(c, 1, "LUN %s has %s, and %s: use this command there first",
				       l.name, cli_size(there, has, sizeof(has)), who);
	/* The daemon allows it for a disk that is offline and was shortened. */
	is = doc_text(doc_get(&c->edit.doc, l.map, "size"));
	if (is && text_size(is, &now) && size < now && size != there && !c->args->force &&
	    !c->args->dry_run)
		return cli_change_fail(
			c, 1,
			"LUN %s has %s, and hosts lose what is behind %s. If you mean it, take "
			"it offline, shorten its file or device yourself, repeat this command "
			"with --force, and bring it online",
			l.name, is, text);
	c->done = has_size;
	value = json_string(text);
	good = edit_set(&c->edit, l.map, "size", value) || cli_change_odd(c);
	json_decref(value);
	return good;
}

/* ---- offline, online ------------------------------------------------------------------------- */

/* The LU of an earlier `lun offline` may still be waiting for its disk. */
static bool is_closed(struct cli_change *c)
{
	json_t *l = lun_now(c);
	const bool open = has_state(l, "opening") || has_state(l, "no_answer");

	json_decref(l);
	return !open || cli_change_fail(c, 1,
					"LUN %s is not closed yet: its disk has not ended all I/O, "
					"which can still change it",
					c->args->v[0]);
}

static bool is_served(struct cli_change *c)
{
	return c->args->force || !is_dead(c, c->args->v[0]) ||
	       cli_change_fail(c, 1, "it is online in the configuration, and is tried again");
}

static bool set_online(struct cli_change *c, bool on)
{
	const char *text;
	struct cli_lun l;
	bool is = true, good;
	json_t *value;

	if (!cli_find_lun(c, c->args->v[0], &l))
		return false;
	c->must_finish = !on;
	c->verify = on ? is_served : is_closed;
	text = doc_text(doc_get(&c->edit.doc, l.map, "online"));
	if (text)
		text_bool(text, &is);
	if (is == on) {
		cli_change_note(c, "LUN %s is %s already", l.name, on ? "online" : "offline");
		return true;
	}
	/* The default needs no key, but somebody may have written why it is there. */
	if (on && !edit_has_comment(&c->edit, l.map, "online"))
		return edit_unset(&c->edit, l.map, "online") || cli_change_odd(c);
	value = json_boolean(on);
	good = edit_set(&c->edit, l.map, "online", value) || cli_change_odd(c);
	json_decref(value);
	return good;
}

bool cli_lun_offline(struct cli_change *c)
{
	return set_online(c, false);
}

bool cli_lun_online(struct cli_change *c)
{
	return set_online(c, true);
}

/* ---- remove ---------------------------------------------------------------------------------- */

/* The host of the target that sees only some LUNs, this one among them; or NULL. */
static const char *host_that_names(const struct cli_change *c, const struct cli_lun *l)
{
	const struct doc *d = &c->edit.doc;
	const yaml_node_t *hosts = doc_get(d, l->target, "hosts");

	for (unsigned i = 0; i < doc_count(hosts); i++) {
		const yaml_node_t *host = doc_item(d, hosts, i), *luns = doc_get(d, host, "luns");

		for (unsigned k = 0; k < doc_count(luns); k++) {
			const yaml_node_t *item = doc_item(d, luns, k);
			const char *name = doc_text(item) ?: doc_text(doc_get(d, item, "name"));

			if (name && !strcmp(name, l->name))
				return doc_text(doc_get(d, host, "name"));
		}
	}
	return NULL;
}

bool cli_lun_remove(struct cli_change *c)
{
	const char *data, *host;
	struct cli_lun l;

	if (!cli_find_lun(c, c->args->v[0], &l))
		return false;
	host = host_that_names(c, &l);
	if (host)
		return cli_change_fail(c, 1,
				       "the target's hosts give LUN %s to %s: take it out there in "
				       "%s, run 'holdfast reload', then try again",
				       l.name, host, c->file.path);
	c->must_finish = true;
	data = cli_data_of(c, l.map);
	if (data)
		cli_change_note(c, "%s is left as it is", data);
	else
		cli_change_note(c, "the data of LUN %s is gone: it was in no file", l.name);
	return edit_drop(&c->edit, l.target, "luns", l.at) || cli_change_odd(c);
}
