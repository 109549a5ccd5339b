/* SPDX-License-Identifier: Apache-2.0 */
/* Part of steps.h: the keys with which a configuration reaches beyond the daemon. */
#include "target/tools/recover/steps.h"
#include "target/tools/txn/txn_edit.h"

/* By their names, in any section. The `path` of a LUN is mapped with its disk. */
static const struct setting {
	const char *key, *kind; /* no kind: the plan does not list it */
	bool mapped;
	bool secret; /* a URL of which only the host is shown */
} settings[] = {
	{ "config", "path", true },
	{ "backing_dir", "path", true },
	{ "dir", "path", true },
	{ "ceph_conf", "path", true },
	{ "filters", "path" },
	{ "notify", "command" },
	{ "before", "command" },
	{ "after", "command" },
	{ "create", "command" },
	{ "delete", "command" },
	{ "address", "listen", true },
	{ "listen", "listen", true },
	{ "networks", "listen", true },
	{ "script_networks", .mapped = true },
	{ "to", "outgoing", true },
	{ "smtp", "outgoing" },
	{ "mail_to", "outgoing" },
	{ "webhook", "outgoing", .secret = true },
	{ "heartbeat", "outgoing", .secret = true },
	{ NULL },
};

/* A new array with the value of a key, or with its items. */
static json_t *values_of(struct recover *r, unsigned node, const char *key)
{
	const yaml_node_t *value = doc_get(&r->edit.doc, recover_node(r, node), key);
	json_t *all = json_array();

	if (value && doc_is_scalar(value))
		json_array_append_new(all, json_text(doc_text(value) ?: ""));
	for (unsigned i = 0; value && doc_is_list(value) && i < doc_count(value); i++)
		json_array_append_new(all,
				      json_text(doc_text(doc_item(&r->edit.doc, value, i)) ?: ""));
	return all;
}

static void map_key(struct recover *r, unsigned node, const char *key)
{
	json_t *old = values_of(r, node, key), *mapped = json_array(), *value;
	const yaml_node_t *map = recover_node(r, node);
	const bool scalar = recover_text(r, map, key);
	size_t i;

	json_array_foreach(old, i, value)
		json_array_append_new(mapped, recover_map(r, json_string_value(value)));
	/* The editor replaces only scalars, so a list is removed first. */
	if (!json_equal(old, mapped) && (scalar || recover_set(r, map, key, NULL)))
		recover_set(r, recover_node(r, node), key,
			    json_incref(scalar ? json_last(mapped) : mapped));
	json_decref(old);
	json_decref(mapped);
}

/* For a key whose value may be a default, or relative to the old working directory. */
static void map_root_key(struct recover *r, const char *key, const char *old, const char *absolute)
{
	char *normal = path_join("/", *old == '/' ? old : absolute);
	json_t *mapped = recover_map(r, normal);

	if (strcmp(json_string_value(mapped), old) != 0)
		recover_set(r, r->edit.doc.root, key, json_incref(mapped));
	json_decref(mapped);
	free(normal);
}

bool recover_map_settings(struct recover *r)
{
	const char *state_dir = json_get_text(r->copy, "state_dir");

	map_root_key(r, "state_dir", r->old->state_dir, state_dir);
	map_root_key(r, "data_dir", r->old->data_dir, json_get_text(r->copy, "data_dir"));
	map_root_key(r, "control", r->old->control, "/run/holdfast/control.sock");
	if (r->user)
		recover_set(r, r->edit.doc.root, "user",
			    strcmp(r->user, "root") != 0 ? json_text(r->user) : NULL);
	for (unsigned i = 0; recover_node(r, i); i++)
		for (const struct setting *s = settings; s->key; s++)
			if (s->mapped && doc_get(&r->edit.doc, recover_node(r, i), s->key))
				map_key(r, i, s->key);
	return !r->error.kind && recover_parse(r, &r->cfg);
}

static void list_setting(struct recover *r, const char *kind, const char *key, const char *value)
{
	recover_add(
		r, "settings",
		json_pack("{s:s, s:s, s:o}", "kind", kind, "key", key, "value", json_text(value)));
}

static void list_key(struct recover *r, unsigned node, const struct setting *s)
{
	json_t *values = values_of(r, node, s->key), *value;
	size_t i;

	json_array_foreach(values, i, value) {
		char *text = must_strdup(json_string_value(value)), *shown = text;

		if (s->secret) {
			shown += strcspn(shown, "/");
			shown += strspn(shown, "/");
			shown[strcspn(shown, "/?#")] = '\0';
			shown = strchr(shown, '@') ? strrchr(shown, '@') + 1 : shown;
		}
		list_setting(r, s->kind, s->key, shown);
		free(text);
	}
	json_decref(values);
}

static void list_portal(struct recover *r, unsigned i)
{
	const struct config_portal *was = &r->old->portals[i], *p = &r->cfg->portals[i];
	const struct doc *d = &r->edit.doc;

	list_setting(r, "listen", "listen", p->listen);
	if (strcmp(was->listen, p->listen) != 0)
		recover_note(r,
			     "the address %s becomes %s, so each host needs its new script" USAGE
			     " from 'holdfast host script'",
			     was->listen, p->listen);
	if (txn_admits_neighbours(was) && !txn_admits_neighbours(p)) {
		const yaml_node_t *all =
			doc_get(d, doc_item(d, doc_get(d, d->root, "portals"), i), "networks");
		const char *first = doc_text(doc_is_list(all) ? doc_item(d, all, 0) : all);

		recover_offer(
			recover_doubt(
				r,
				"%s would admit hosts from %s, but none from its own network" USAGE
				": map that with OLD=NEW (or add --force)",
				p->host, first),
			first, "");
	}
}

void recover_list_settings(struct recover *r)
{
	const struct config *c = r->cfg;

	json_put_string(r->plan, "control", c->control);
	json_put_string(r->plan, "state_dir", c->state_dir);
	json_put_bool(r->plan, "api", c->api.portal.listen);
	list_setting(r, "path", "state_dir", c->state_dir);
	list_setting(r, "path", "data_dir", c->data_dir);
	list_setting(r, "path", "control", c->control);
	if (r->rehearsal) /* it has no others but its port, which is random */
		return;
	list_setting(r, "user", "user", c->user ?: "root");
	if (c->api.portal.listen)
		list_setting(r, "user", "api.user", c->api.user);
	for (unsigned i = 0; i < c->nportals; i++)
		list_portal(r, i);
	for (const struct setting *s = settings; s->key; s++)
		for (unsigned i = 0; s->kind && recover_node(r, i); i++)
			list_key(r, i, s);
	for (unsigned i = 0; i < c->nhosts; i++)
		recover_add(r, "hosts", json_text(c->hosts[i].name));
	for (unsigned i = 0; i < c->ntargets; i++)
		if (config_is_open(c, &c->targets[i]))
			recover_note(r, "target %s is open to every initiator", c->targets[i].name);
}
