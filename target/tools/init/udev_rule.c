/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/init/udev_rule.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "target/runtime/base/path.h"
#include "target/state/state_file.h"
#include "target/tools/init/devices.h"

#define RULES  "/etc/udev/rules.d/"
#define SUFFIX ".rules"

static void replace_all(char *text, char from, char to)
{
	while ((text = strchr(text, from)))
		*text = to;
}

char *udev_rule_config(const char *config)
{
	/* For `init`, the file does not exist yet. */
	char *dir = path_dir(config), *real = realpath(dir, NULL);
	char *file = path_join(real ?: dir, basename(config));

	free(real);
	free(dir);
	return file;
}

size_t udev_rule_path(enum udev_rule_kind kind, const char *config, const char *name,
		      char path[PATH_MAX])
{
	char *file = udev_rule_config(config);
	const size_t at = (size_t)snprintf(path, PATH_MAX, RULES "%d-holdfast-%08x-", (int)kind,
					   state_crc(file, strlen(file)));

	(void)snprintf(path + at, PATH_MAX - at, "%s" SUFFIX, name);
	replace_all(path + at, '/', '!');
	free(file);
	return at;
}

bool udev_has_rules(void)
{
	glob_t rules = { 0 };
	const bool has = !glob(RULES "*-holdfast-*-*" SUFFIX, GLOB_NOSORT, NULL, &rules);

	globfree(&rules);
	return has;
}

static bool has_path(const struct config_lun *l, const char *link)
{
	return !strcmp(l->path, link);
}

/* A LUN may have another name of the device, and then both are missing while it is detached. */
static bool may_have_alias(const struct config_lun *l, const char *link)
{
	const dev_t dev = device_at(link);

	return !strncmp(l->path, UDEV_DEV, strlen(UDEV_DEV)) ? device_at(l->path) == dev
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

void udev_each_rule(enum udev_rule_kind kind, const char *config, const struct config *c,
		    void (*fn)(const struct udev_rule *rule, void *arg), void *arg)
{
	char pattern[PATH_MAX], link[PATH_MAX];
	const size_t at = udev_rule_path(kind, config, "*", pattern);
	glob_t rules = { 0 };

	(void)glob(pattern, 0, NULL, &rules);
	for (size_t i = 0; i < rules.gl_pathc; i++) {
		const char *name = rules.gl_pathv[i] + at;
		struct udev_rule rule = { .file = rules.gl_pathv[i], .link = link };

		(void)snprintf(link, sizeof(link), UDEV_DEV "%.*s",
			       (int)(strlen(name) - strlen(SUFFIX)), name);
		replace_all(link, '!', '/');
		/* In the usual case no file is looked up, which could hang. */
		rule.has_lun = any_lun(c, has_path, link) || any_lun(c, may_have_alias, link);
		fn(&rule, arg);
	}
	globfree(&rules);
}

static void udevadm(const char *command, const char *argument)
{
	free(device_tool_output((const char *[]){ "udevadm", command, argument, NULL }));
}

void udev_settle(void)
{
	udevadm("settle", "--timeout=60");
}

void udev_apply(const char *link)
{
	udevadm("control", "--reload");
	if (link)
		udevadm("trigger", link);
	udev_settle();
}

bool udev_rule_put(const char *file, const char *text, const char *link, struct txn_error *e)
{
	const int err = state_replace_durably(file, text, strlen(text));

	if (err || chmod(file, 0644))
		return txn_fail(e, TXN_FILE, "cannot create %s: %s", file, strerror(-err ?: errno));
	udev_apply(link);
	return true;
}
