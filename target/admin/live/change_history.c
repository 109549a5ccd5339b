/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/change_history.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_backup.h"
#include "target/config/config_diff.h"
#include "target/config/config_json.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/runtime/base/event.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/utf8.h"

enum { AUTHOR_MAX = 128, PREFIX_MAX = 64 }; /* bytes */

/* The values of one event. What does not fit is cut. */
struct details {
	char text[EVENT_TEXT_MAX];
};

/* One section in both configurations. `now` is NULL if it is added, and `next` if it is removed. */
struct sections {
	const struct schema *schema;
	const void *now, *next;
	char prefix[PREFIX_MAX]; /* of its keys, such as "auth." */
	struct details *details;
};

struct reload_change {
	const struct config *now, *next;
	char author[AUTHOR_MAX]; /* or "" */
};

/* ---- values ---------------------------------------------------------------------------------- */

__attribute__((format(printf, 2, 3))) static void append(struct details *d, const char *format, ...)
{
	const size_t used = strlen(d->text);
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(d->text + used, sizeof(d->text) - used, format, arguments);
	va_end(arguments);
}

static void append_json(struct details *d, const json_t *value)
{
	char *text = json_dumps(value, JSON_ENCODE_ANY);

	append(d, "%s", text ?: "?");
	free(text);
}

static void append_key(const struct sections *s, const char *name)
{
	append(s->details, "%s%s%s", *s->details->text ? "; " : "", s->prefix, name);
}

/* The default of `uuid` is not the identity that hosts see. */
static bool is_hidden(const struct schema_key *k)
{
	return k->secret || k->command || k->beside_secret || k->type == SCHEMA_UUID;
}

static bool is_list(const struct schema_key *k)
{
	return k->type == SCHEMA_STRINGS || k->type == SCHEMA_LIST;
}

/* Returns a new reference; null if the key has no value. */
static json_t *value_of(const struct schema *s, const struct schema_key *k, const void *section)
{
	assert(!is_hidden(k));
	if (k->set)
		return json_text(config_stored_word(s, k, section));
	return config_value_json(k, section);
}

/* As in the file. Users' texts are quoted, so that no IQN in them is shortened. */
static void append_value(struct details *d, const struct schema_key *k, const json_t *value)
{
	const uint64_t number = (uint64_t)json_integer_value(value);
	char text[TEXT_SIZE_MAX];

	if (!value || json_is_null(value))
		append(d, "none");
	else if (k->type == SCHEMA_BOOL)
		append(d, "%s", json_is_true(value) ? "on" : "off");
	else if (k->type == SCHEMA_SIZE)
		append(d, "%s", schema_size_text(number, text, sizeof(text)));
	else if (k->type == SCHEMA_SECONDS)
		append(d, "%s", schema_seconds_text(number, text, sizeof(text)));
	else if (k->words)
		append(d, "%s", json_string_value(value));
	else
		append_json(d, value);
}

/* Returns a new array with the items of `list` that `other` lacks. */
static json_t *items_missing_in(const json_t *other, const json_t *list)
{
	json_t *missing = json_array(), *item;
	size_t i;

	json_array_foreach(list, i, item) {
		size_t at = 0;

		while (at < json_array_size(other) && !json_equal(json_array_get(other, at), item))
			at++;
		if (at == json_array_size(other))
			json_array_append(missing, item);
	}
	return missing;
}

/* Only the difference, because two lists of 64 hosts would not fit. */
static void append_list_change(struct details *d, const json_t *now, const json_t *next)
{
	json_t *removed = items_missing_in(next, now), *added = items_missing_in(now, next);

	if (json_array_size(removed)) {
		append(d, " removed ");
		append_json(d, removed);
	}
	if (json_array_size(added)) {
		append(d, " added ");
		append_json(d, added);
	}
	if (!json_array_size(removed) && !json_array_size(added))
		append(d, " reordered");
	json_decref(removed);
	json_decref(added);
}

/* ---- sections -------------------------------------------------------------------------------- */

static struct sections subsection(const struct sections *s, const struct schema_key *k)
{
	struct sections inner = { .schema = k->sub,
				  .now = (const char *)s->now + k->offset,
				  .next = s->next ? (const char *)s->next + k->offset : NULL,
				  .details = s->details };

	assert(k->type == SCHEMA_MAP && !*s->prefix);
	(void)snprintf(inner.prefix, sizeof(inner.prefix), "%s.", k->name);
	return inner;
}

static bool has_own_events(const struct schema_key *k)
{
	return k->sub == config_lun_schema();
}

static void append_key_change(const struct sections *s, const struct schema_key *k)
{
	json_t *now, *next;

	if (is_hidden(k)) {
		append(s->details, " (values not shown)");
		return;
	}
	now = value_of(s->schema, k, s->now);
	next = value_of(s->schema, k, s->next);
	if (is_list(k)) {
		append_list_change(s->details, now, next);
	} else {
		append(s->details, " from ");
		append_value(s->details, k, now);
		append(s->details, " to ");
		append_value(s->details, k, next);
	}
	json_decref(now);
	json_decref(next);
}

static void describe_changed_key(void *sections, const struct schema_key *k)
{
	const struct sections *s = sections;

	if (k->type == SCHEMA_MAP) {
		struct sections inner = subsection(s, k);

		config_section_diff(k->sub, inner.now, inner.next, describe_changed_key, &inner);
	} else if (!has_own_events(k)) {
		append_key(s, k->name);
		append_key_change(s, k);
	}
}

static bool is_default(const struct schema_key *k, const json_t *value)
{
	struct details shown = { "" };
	uint64_t bytes;

	if (json_is_null(value))
		return true;
	if (is_list(k))
		return !json_array_size(value);
	if (k->type == SCHEMA_SIZE && text_size(k->def ?: "0", &bytes))
		return bytes == (uint64_t)json_integer_value(value);
	append_value(&shown, k, value);
	return !strcmp(json_string_value(value) ?: shown.text, k->def ?: "");
}

/* The keys that an administrator needs to add the section again. */
static void describe_removed(const struct sections *s)
{
	for (unsigned i = 0; i < s->schema->nkeys; i++) {
		const struct schema_key *k = &s->schema->keys[i];
		json_t *value;

		if (k->type == SCHEMA_MAP) {
			const struct sections inner = subsection(s, k);

			describe_removed(&inner);
			continue;
		}
		if (is_hidden(k) || has_own_events(k))
			continue;
		if (k->offset == SCHEMA_NOWHERE || !strcmp(k->name, "name"))
			continue;
		value = value_of(s->schema, k, s->now);
		if (!is_default(k, value)) {
			append_key(s, k->name);
			append(s->details, " was ");
			append_value(s->details, k, value);
		}
		json_decref(value);
	}
}

static void describe_section(struct details *d, const struct schema *schema, const void *now,
			     const void *next)
{
	struct sections s = { .schema = schema, .now = now, .next = next, .details = d };

	if (now && next)
		config_section_diff(schema, now, next, describe_changed_key, &s);
	else if (now)
		describe_removed(&s);
}

/* ---- the changes of a plan ------------------------------------------------------------------- */

/* name: a key of the root, or SECTION.KEY. */
static void describe_setting(struct details *d, const struct reload_change *c, const char *name)
{
	struct sections s = {
		.schema = &config_schema, .now = c->now, .next = c->next, .details = d
	};
	const struct schema_key *k = schema_at_path(&config_schema, name);
	const char *dot = strchr(name, '.');
	char section[PREFIX_MAX];

	assert(k);
	if (dot) {
		(void)snprintf(section, sizeof(section), "%.*s", (int)(dot - name), name);
		s = subsection(&s, schema_find(&config_schema, section));
	}
	append_key_change(&s, k);
}

static void describe_lun(struct details *d, const struct reload_change *c, const json_t *change)
{
	const char *target = json_get_text(change, "target"), *name = json_get_text(change, "name");
	const char *action = json_get_text(change, "action");
	const struct config_target *now = config_target_named(c->now, target, 0);
	const struct config_target *next = config_target_named(c->next, target, 0);
	int before, after;

	if (!strcmp(action, "add"))
		return;
	if (!strcmp(action, "remove")) {
		before = config_lun_index(now, name, 0);
		assert(before >= 0);
		describe_section(d, config_lun_schema(), &now->luns[before], NULL);
		return;
	}
	after = config_lun_index(next, name, 0);
	assert(after >= 0);
	before = config_lun_before(c->next, now, next, (unsigned)after);
	assert(before >= 0);
	describe_section(d, config_lun_schema(), &now->luns[before], &next->luns[after]);
}

static json_t *portal_names(const struct config *cfg, const struct config_target *t)
{
	json_t *names = json_array();

	for (unsigned i = 0; i < t->nportals; i++)
		json_array_append_new(names, json_text(cfg->portals[t->portals[i]].name));
	return names;
}

static void describe_target(struct details *d, const struct reload_change *c, const char *name)
{
	const struct config_target *now = config_target_named(c->now, name, 0);
	const struct config_target *next = config_target_named(c->next, name, 0);
	json_t *before, *after;

	describe_section(d, config_target_schema(), now, next);
	if (!now || !next || config_same_portals(c->now, now, c->next, next))
		return;
	before = portal_names(c->now, now);
	after = portal_names(c->next, next);
	append_key(&(struct sections){ .details = d }, "portals");
	append_list_change(d, before, after);
	json_decref(before);
	json_decref(after);
}

static void report(const struct reload_change *c, const char *what, const char *name,
		   const char *action, const struct details *d)
{
	const char *values = d->text + strspn(d->text, " ");

	event_report(EVENT("config", what, name), "%s %s: %s%s%s%s%s", what, name, action,
		     *c->author ? " by " : "", c->author, *values ? ": " : "", values);
}

/* The plan has one change for all hosts, and one for all backup jobs. */
static void report_item(const struct reload_change *c, const char *what, const char *name,
			const struct schema *schema, const void *now, const void *next)
{
	struct details d = { "" };

	describe_section(&d, schema, now, next);
	if (!now)
		report(c, what, name, "add", &d);
	else if (!next)
		report(c, what, name, "remove", &d);
	else if (*d.text)
		report(c, what, name, "change", &d);
}

static void report_hosts(const struct reload_change *c)
{
	for (unsigned i = 0; i < c->now->nhosts; i++) {
		const struct login_host *h = &c->now->hosts[i];

		report_item(c, "host", h->name, config_host_schema(), h,
			    config_host_named(c->next, h->name));
	}
	for (unsigned i = 0; i < c->next->nhosts; i++) {
		const struct login_host *h = &c->next->hosts[i];

		if (!config_host_named(c->now, h->name))
			report_item(c, "host", h->name, config_host_schema(), NULL, h);
	}
}

static void report_backups(const struct reload_change *c)
{
	for (unsigned i = 0; i < c->now->nbackups; i++) {
		const struct config_backup *b = &c->now->backups[i];

		report_item(c, "backup", b->name, config_backup_schema(), b,
			    config_backup_named(c->next, b->name));
	}
	for (unsigned i = 0; i < c->next->nbackups; i++) {
		const struct config_backup *b = &c->next->backups[i];

		if (!config_backup_named(c->now, b->name))
			report_item(c, "backup", b->name, config_backup_schema(), NULL, b);
	}
}

static void report_change(const struct reload_change *c, const json_t *change)
{
	const char *what = json_get_text(change, "what"), *name = json_get_text(change, "name");
	const bool is_setting = !strcmp(what, "setting");
	struct details d = { "" };

	if (is_setting && !strcmp(name, "hosts")) {
		report_hosts(c);
		return;
	}
	if (is_setting && !strcmp(name, "backups")) {
		report_backups(c);
		return;
	}
	if (is_setting)
		describe_setting(&d, c, name);
	else if (!strcmp(what, "lun"))
		describe_lun(&d, c, change);
	else if (!strcmp(what, "target"))
		describe_target(&d, c, name);
	else if (!strcmp(what, "portal"))
		describe_section(&d, config_portal_schema(), config_portal_named(c->now, name),
				 config_portal_named(c->next, name));
	report(c, what, name, json_get_text(change, "action"), &d);
}

void change_history_record(const json_t *changes, const struct config *now,
			   const struct config *next, const char *author)
{
	struct reload_change c = { .now = now, .next = next };
	const json_t *change;
	size_t i;

	/* At each start, a gateway gets the whole shared configuration. */
	if (next->text.shared && !now->text.shared && !now->ntargets)
		return;
	utf8_printable(author ?: "", c.author, sizeof(c.author));
	json_array_foreach(changes, i, change)
		report_change(&c, change);
}
