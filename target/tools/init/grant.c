/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/init/grant.h"

#include <errno.h>
#include <glob.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/config/config_check.h"
#include "target/state/state_file.h"
#include "target/tools/init/devices.h"
#include "target/tools/txn/txn_edit.h"
#include "target/user/access.h"

#define RULES  "/etc/udev/rules.d/99-holdfast-"
#define SUFFIX ".rules"
#define DEV    "/dev/"

static void replace_all(char *text, char from, char to)
{
	while ((text = strchr(text, from)))
		*text = to;
}

size_t grant_rule_path(const char *config, const char *name, char path[PATH_MAX])
{
	/* For `init`, the file does not exist yet. */
	char *dir = path_dir(config), *real = realpath(dir, NULL);
	char *file = path_join(real ?: dir, basename(config));
	const size_t at =
		(size_t)snprintf(path, PATH_MAX, RULES "%08x-", state_crc(file, strlen(file)));

	(void)snprintf(path + at, PATH_MAX - at, "%s" SUFFIX, name);
	replace_all(path + at, '/', '!');
	free(file);
	free(real);
	free(dir);
	return at;
}

/* Callers check the effect instead of the status. */
static void udevadm(const char *command, const char *argument)
{
	free(device_tool_output((const char *[]){ "udevadm", command, argument, NULL }));
}

bool grant_is_needed(const char *user, const char *path)
{
	const struct passwd *pw = user && !geteuid() && device_at(path) ? getpwnam(user) : NULL;

	return pw && user_is_denied(&(const struct config){ .file = "",
							    .user = (char *)user,
							    .uid = pw->pw_uid,
							    .gid = pw->pw_gid },
				    path);
}

bool grant_device(const char *config, const char *user, const char *link, struct txn_error *e)
{
	char path[PATH_MAX], text[1024];
	int err;

	if (user[strspn(user, DEVICE_PLAIN)])
		return txn_fail(e, TXN_REFUSED, "a udev rule cannot name the user %s", user);
	grant_rule_path(config, link + strlen(DEV), path);
	(void)snprintf(text, sizeof(text), GRANT_FILE, link + strlen(DEV), user);
	err = state_replace_durably(path, text, strlen(text));
	if (err || chmod(path, 0644))
		return txn_fail(e, TXN_FILE, "cannot create %s: %s", path, strerror(-err ?: errno));
	/* chown(2) would hide a rule that does not work, until the next boot. */
	udevadm("control", "--reload");
	udevadm("trigger", link);
	udevadm("settle", "--timeout=60");
	return !grant_is_needed(user, link) ||
	       txn_fail_advice(e, TXN_BACKEND,
			       "check that udev runs, and that no other rule sets the owner",
			       "udev has not given %s to the user %s", link, user);
}

static bool has_path(const struct config_lun *l, const char *link)
{
	return !strcmp(l->path, link);
}

/* A LUN may have another name of the device, and then both are missing while it is detached. */
static bool may_have_alias(const struct config_lun *l, const char *link)
{
	const dev_t dev = device_at(link);

	return !strncmp(l->path, DEV, strlen(DEV)) ? device_at(l->path) == dev
						   : dev && device_of_lun(l) == dev;
}

static bool any_lun(const struct config *c,
		    bool (*test)(const struct config_lun *l, const char *link), const char *link)
{
	for (unsigned i = 0; c && i < c->ntargets; i++)
		for (unsigned k = 0; k < c->targets[i].nluns; k++)
			if (c->targets[i].luns[k].path && test(&c->targets[i].luns[k], link))
				return true;
	return false;
}

/* The owner goes first: with it but without the rule, a new LUN would work until the next boot. */
static void take_back(const char *rule, const char *link, struct txn_error *e)
{
	if ((chown(link, 0, (gid_t)-1) && errno != ENOENT) || unlink(rule)) {
		txn_fail(e, TXN_FILE, "%s stays: %s", rule, strerror(errno));
		return;
	}
	udevadm("control", "--reload");
	/* Closing the device has caused an event, which may still apply the rule. */
	udevadm("settle", "--timeout=60");
	if (chown(link, 0, (gid_t)-1) && errno != ENOENT)
		txn_fail(e, TXN_FILE, "%s keeps its owner: %s", link, strerror(errno));
}

void grant_prune(const char *config, const struct config *c, struct txn_error *e)
{
	char pattern[PATH_MAX], link[PATH_MAX];
	const size_t at = grant_rule_path(config, "*", pattern);
	glob_t rules = { 0 };

	(void)glob(pattern, 0, NULL, &rules);
	for (size_t i = 0; i < rules.gl_pathc; i++) {
		const char *name = rules.gl_pathv[i] + at;

		(void)snprintf(link, sizeof(link), DEV "%.*s", (int)(strlen(name) - strlen(SUFFIX)),
			       name);
		replace_all(link, '!', '/');
		/* In the usual case no file is looked up, which could hang. */
		if (!any_lun(c, has_path, link) && !any_lun(c, may_have_alias, link))
			take_back(rules.gl_pathv[i], link, e);
	}
	globfree(&rules);
}

static bool has_rules(void)
{
	glob_t rules = { 0 };
	const bool has = !glob(RULES "*-*" SUFFIX, GLOB_NOSORT, NULL, &rules);

	globfree(&rules);
	return has;
}

void grant_prune_after(const struct txn *t, struct txn_error *e)
{
	const struct edit *now = t->state == TXN_APPLIED ? &t->edit : &t->before;
	struct config *c;

	if (t->phase != TXN_COMMITTED || t->shared || t->options.dry_run ||
	    t->state == TXN_UNCONFIRMED || t->state == TXN_UNDO_FAILED || !has_rules())
		return;
	c = txn_parse_quietly(t, now);
	if (c)
		grant_prune(t->file.path, c, e);
	config_free(c);
}
