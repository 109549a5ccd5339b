/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `holdfast secret set`: the secret goes where the old one is, into the configuration or into a
 * file of its own.
 */
#include <stdlib.h>
#include <string.h>

#include "target/cli/cli_find.h"

/* Which of the two secrets of a section. */
static const struct names {
	const char *user, *secret, *file;
} names[] = { { "user", "secret", "secret_file" },
	      { "mutual_user", "mutual_secret", "mutual_secret_file" } };

/* What holds the section: a target, a host, or with the name "discovery" the whole file. */
struct place {
	const char *name, *key;
};

static const yaml_node_t *holder(struct cli_change *c, const struct place *p)
{
	const yaml_node_t *host = cli_find_host(c, p->name);

	if (!strcmp(p->key, "discovery_auth"))
		return c->edit.doc.root;
	return host ? host : cli_find_target(c, p->name);
}

static const yaml_node_t *section(struct cli_change *c, const struct place *p)
{
	return doc_get(&c->edit.doc, holder(c, p), p->key);
}

/* Sets a key of the section, which is made if there is none. */
static bool set(struct cli_change *c, const struct place *p, const char *key, const char *text)
{
	const yaml_node_t *auth = section(c, p);
	json_t *value = json_string(text), *map;
	bool good;

	if (doc_is_map(auth) && doc_count(auth)) {
		good = edit_set(&c->edit, auth, key, value);
	} else {
		map = json_pack("{s:O}", key, value);
		good = edit_set(&c->edit, holder(c, p), p->key, map);
		json_decref(map);
	}
	json_decref(value);
	return good || cli_change_odd(c);
}

static void path_of(const struct cli_change *c, const char *file, char path[2 * PATH_MAX])
{
	snprintf(path, 2 * PATH_MAX, "%s%s%s", *file == '/' ? "" : c->file.home,
		 *file == '/' ? "" : "/", file);
}

/* The other users of a secret file. */
struct sharers {
	const yaml_node_t *own; /* the value that names it in the section to be changed */
	char path[PATH_MAX];
	char names[256];
};

static void sharers_add(const struct cli_change *c, struct sharers *s, const yaml_node_t *auth,
			const char *name)
{
	char path[2 * PATH_MAX], real[PATH_MAX];

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const yaml_node_t *value = doc_get(&c->edit.doc, auth, names[i].file);
		const size_t len = strlen(s->names);

		if (!doc_text(value) || value == s->own)
			continue;
		path_of(c, doc_text(value), path);
		if (realpath(path, real) && !strcmp(real, s->path))
			snprintf(s->names + len, sizeof(s->names) - len, "%s%s", len ? ", " : "",
				 name);
	}
}

/* Returns whether there are any. */
static bool sharers_find(struct cli_change *c, const struct place *p, struct sharers *s)
{
	static const char *const lists[] = { "hosts", "targets" };
	const struct doc *d = &c->edit.doc;
	char path[2 * PATH_MAX];

	s->own = doc_get(d, section(c, p), names[c->args->mutual].file);
	s->names[0] = '\0';
	if (!doc_text(s->own))
		return false;
	path_of(c, doc_text(s->own), path);
	if (!realpath(path, s->path))
		return false;
	sharers_add(c, s, doc_get(d, d->root, "discovery_auth"), "discovery");
	for (unsigned i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		const yaml_node_t *list = doc_get(d, d->root, lists[i]);

		for (unsigned k = 0; k < doc_count(list); k++)
			sharers_add(c, s, doc_get(d, doc_item(d, list, k), "auth"),
				    doc_text(doc_get(d, doc_item(d, list, k), "name")));
	}
	return s->names[0];
}

/*
 * Writes the secret beside its file, and has the configuration name that one, so that the daemon
 * can try it.
 */
static bool set_file(struct cli_change *c, const struct place *p, const struct names *n,
		     const char *file, char *secret)
{
	size_t len = strlen(secret);
	char path[2 * PATH_MAX];
	bool good;

	path_of(c, file, path);
	c->secret_file = true;
	secret[len] = '\n'; /* in the place of its NUL */
	good = cli_file_open(&c->also, path, false) && cli_file_write(&c->also, secret, len + 1);
	secret[len] = '\0';
	if (!good) {
		c->status = 1;
		return false;
	}
	cli_change_note(c, "the secret is in %s", c->also.path);
	return set(c, p, n->file, cli_file_new(&c->also));
}

static bool set_secret(struct cli_change *c, const struct place *p, char *secret)
{
	const struct names *n = &names[c->args->mutual];
	const struct doc *d = &c->edit.doc;
	const char *user = doc_text(doc_get(d, section(c, p), n->user)), *new = c->args->user;
	const char *file = doc_text(doc_get(d, section(c, p), n->file));

	if (new && user && !strcmp(new, user))
		new = NULL;
	if (new && file)
		return cli_change_fail(c, 1,
				       "the secret has a file of its own: change %s in %s yourself",
				       n->user, c->file.path);
	if (file)
		return set_file(c, p, n, file, secret);
	return (!new || set(c, p, n->user, new)) && set(c, p, n->secret, secret);
}

bool cli_secret_set(struct cli_change *c)
{
	const char *user = names[c->args->mutual].user;
	struct place p = { c->args->v[0], "auth" };
	struct sharers others;

	/* With legacy_name, a target can have any name. */
	if (cli_has_target(c, p.name) && (!strcmp(p.name, "discovery") || cli_find_host(c, p.name)))
		return cli_change_fail(c, 1,
				       "%s also names a target: change the secret in %s yourself",
				       p.name, c->file.path);
	if (!strcmp(p.name, "discovery"))
		p.key = "discovery_auth";
	else if (!cli_find_host(c, p.name) && !cli_has_target(c, p.name))
		return cli_change_fail(c, 1, "%s has no target or host %s", c->file.path, p.name);
	/* Before anybody types a secret. */
	if (!c->args->user && !doc_text(doc_get(&c->edit.doc, section(c, &p), user)))
		return cli_change_fail(c, 2, "there is no %s yet: name one with --user", user);
	if (sharers_find(c, &p, &others) && !c->args->force && !c->args->dry_run)
		return cli_change_fail(c, 1,
				       "%s is also the secret of %s: give %s a secret_file of its "
				       "own, or add --force to change it for all",
				       others.path, others.names, p.name);
	if (!c->secret) {
		c->prompt = c->args->mutual ? "secret of the target (not shown)"
					    : "secret of the initiators (not shown)";
		return false;
	}
	if (!set_secret(c, &p, c->secret))
		return false;
	if (others.names[0])
		cli_change_note(c, "the secret is in %s, and is also that of %s", c->also.path,
				others.names);
	return true;
}
