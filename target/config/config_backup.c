/* SPDX-License-Identifier: Apache-2.0 */
/* config_backup.h, and check_backups() of config_check.h. */
#include "target/config/config_backup.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/config/config_check.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* [USER@]HOST, with an IPv6 address in brackets. Returns what follows, or NULL. */
static const char *parse_login(const char *text, struct destination_address *out)
{
	const size_t word = strspn(text, WORD), user = word && text[word] == '@' ? word + 1 : 0;
	const bool brackets = text[user] == '[';
	const char *host = text + user + brackets;
	const size_t len = strspn(host, brackets ? WORD ":" : WORD);

	if (!len || *text == '-' || *host == '-' || (brackets && host[len] != ']'))
		return NULL;
	snprintf(out->login, sizeof(out->login), "%.*s%.*s", (int)user, text, (int)len, host);
	return host + len + brackets;
}

static const char *parse_port(const char *text, struct destination_address *out)
{
	const size_t len = strcspn(text, "/");
	uint64_t port;

	snprintf(out->port, sizeof(out->port), "%.*s", (int)len, text);
	return text_number(out->port, &port) && port && port <= UINT16_MAX ? text + len : NULL;
}

bool text_destination(const char *text, struct destination_address *out)
{
	const bool url = !strncmp(text, "ssh://", strlen("ssh://"));
	const char *rest;

	*out = (struct destination_address){ .directory = text };
	if (strlen(text) > DESTINATION_MAX || strstr(text, "/.."))
		return false;
	if (*text == '/')
		return true;
	rest = parse_login(url ? text + strlen("ssh://") : text, out);
	if (rest && *rest == ':')
		rest = url ? parse_port(rest + 1, out) : rest + 1;
	else if (!url)
		return false;
	out->directory = rest;
	/* Two slashes are the URL of another protocol. */
	return rest && rest[0] == '/' && rest[1] != '/' && !rest[strspn(rest, WORD "/")];
}

bool text_same_destination(const char *a, const char *b)
{
	char *x = path_join(".", a), *y = path_join(".", b);
	const bool same = !strcmp(x, y);

	free(x);
	free(y);
	return same;
}

int text_time_of_day(const char *text)
{
	struct tm tm = { 0 };
	const char *end = strptime(text, "%H:%M", &tm);

	return end && !*end && end[-2] != ':' ? tm.tm_hour * 3600 + tm.tm_min * 60 : -1;
}

bool text_is_destination(const char *text, char *why, size_t size)
{
	struct destination_address address;

	*why = '\0';
	return text_destination(text, &address);
}

bool text_is_time_of_day(const char *text, char *why, size_t size)
{
	*why = '\0';
	return text_time_of_day(text) >= 0;
}

const struct config_backup *config_backup_named(const struct config *c, const char *name)
{
	for (unsigned i = 0; i < c->nbackups; i++)
		if (!strcmp(c->backups[i].name ?: "", name))
			return &c->backups[i];
	return NULL;
}

static unsigned times_listed(const struct config_backup *b, const char *lun)
{
	unsigned n = 0;

	for (unsigned i = 0; i < b->nluns; i++)
		n += !strcmp(b->luns[i] ?: "", lun);
	return n;
}

bool config_backup_has(const struct config_backup *b, const char *lun)
{
	return times_listed(b, lun);
}

/* ---- the check ------------------------------------------------------------------------------- */

static void check_member(struct check *k, const yaml_node_t *map, const struct config_backup *b,
			 const char *name)
{
	const struct config_lun *l = NULL;

	for (unsigned i = 0; !l && i < k->c->ntargets; i++) {
		const int at = config_lun_index(&k->c->targets[i], name, 0);

		l = at < 0 ? NULL : &k->c->targets[i].luns[at];
	}
	if (!l)
		reader_error_key(k->r, map, "luns",
				 "there is no LUN %.100s (expected names of LUNs)", name);
	else if (l->type == LUN_WITNESS || !strcmp(l->handler ?: "", "file_zbc"))
		reader_error_key(
			k->r, map, "luns",
			"%s is a witness or a zoned disk (expected LUNs that can have snapshots)",
			name);
	else if (times_listed(b, name) > 1)
		reader_error_key(k->r, map, "luns", "%s is given twice (expected once)", name);
	for (const struct config_backup *other = k->c->backups; other < b; other++)
		if (other->to && b->to && text_same_destination(other->to, b->to) &&
		    config_backup_has(other, name))
			reader_error_key(k->r, map, "to",
					 "the job %s has the versions of %s there (expected "
					 "another directory)",
					 other->name ?: "above", name);
}

void check_backups(struct check *k)
{
	const struct doc *d = &k->r->doc;

	for (unsigned i = 0; i < k->c->nbackups; i++) {
		const yaml_node_t *map = doc_item(d, doc_get(d, d->root, "backups"), i);
		struct config_backup *b = &k->c->backups[i];
		const size_t mark = path_key(k->r, "backups");

		path_index(k->r, i);
		if (b->name && config_backup_named(k->c, b->name) != b)
			reader_error_key(k->r, map, "name",
					 "another job is called %s (expected a different name)",
					 b->name);
		if (!reader_has(k->r, map, "keep_hourly") && b->every < 24 * 3600)
			b->keep[KEEP_HOURLY] = 24;
		for (unsigned n = 0; n < b->nluns; n++)
			if (b->luns[n])
				check_member(k, map, b, b->luns[n]);
		path_pop(k->r, mark);
	}
}
