/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/init/devices.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "target/base/memstream.h"
#include "target/base/spawn.h"
#include "target/base/sysfs.h"
#include "target/config/config_look.h"
#include "target/state/binding.h"
#include "target/state/device_id.h"
#include "target/state/mark.h"

enum { SIZE_MIN = 1 << 20 };

char *device_tool_output(const char *const *argv)
{
	struct memstream m;
	char chunk[4096];
	int fds[2], status = -1, err;
	ssize_t n;
	FILE *out;
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC))
		return NULL;
	err = spawn_program(&pid, argv[0], (char *const *)argv, environ,
			    (const int[]){ SPAWN_NULL, fds[1], SPAWN_INHERIT }, 3,
			    SPAWN_UNBLOCK_SIGNALS);
	close(fds[1]);
	out = memstream_open(&m);
	while ((n = read(fds[0], chunk, sizeof(chunk))) > 0)
		(void)fwrite(chunk, 1, (size_t)n, out);
	close(fds[0]);
	memstream_close(&m);
	if (!err && waitpid(pid, &status, 0) == pid && !status && !n)
		return m.text;
	free(m.text);
	return NULL;
}

dev_t device_at(const char *path)
{
	struct stat st;

	return !stat(path, &st) && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

dev_t device_of_lun(const struct config_lun *l)
{
	return l->path && fnmatch("*.img", l->path, 0) ? device_at(l->path) : 0;
}

/* ---- sysfs ----------------------------------------------------------------------------------- */

/* Whether the first line of one of the device's files matches. Both arguments are patterns. */
static bool has_attribute(dev_t dev, const char *files, const char *value)
{
	char pattern[SYSFS_PATH_MAX], line[256];
	glob_t found = { 0 };
	bool has = false;

	if (!glob(sysfs_path(pattern, dev, files), GLOB_NOSORT, NULL, &found))
		for (size_t i = 0; !has && i < found.gl_pathc; i++)
			has = file_line(found.gl_pathv[i], "", line, sizeof(line)) &&
			      !fnmatch(value, line, 0);
	globfree(&found);
	return has;
}

/* Whether test(lower, other) holds for a device directly below dev. */
static bool any_below(dev_t dev, bool (*test)(dev_t lower, dev_t other), dev_t other)
{
	const char *files = has_attribute(dev, "partition", "*") ? "../dev" : "slaves/*/dev";
	char pattern[SYSFS_PATH_MAX], line[32], *colon;
	glob_t found = { 0 };
	bool holds = false;

	(void)glob(sysfs_path(pattern, dev, files), GLOB_NOSORT, NULL, &found);
	for (size_t i = 0; !holds && i < found.gl_pathc; i++) {
		if (file_line(found.gl_pathv[i], "", line, sizeof(line))) {
			const unsigned long high = strtoul(line, &colon, 10);

			holds = test(makedev(high, strtoul(colon + 1, NULL, 10)), other);
		}
	}
	globfree(&found);
	return holds;
}

static bool rests_on(dev_t dev, dev_t lower)
{
	return dev == lower || any_below(dev, rests_on, lower);
}

bool device_shares_disk(dev_t a, dev_t b)
{
	return a && b && (rests_on(b, a) || any_below(a, device_shares_disk, b));
}

/* ---- obstacles: these return false if they have found one ------------------------------------ */

__attribute__((format(printf, 2, 3))) static bool obstacle(struct device_verdict *v,
							   const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(v->obstacle, sizeof(v->obstacle), fmt, ap);
	va_end(ap);
	return false;
}

/* An offline LUN has no claim, and its hosts may have written no signature. */
static bool check_luns(dev_t dev, const struct config *c, struct device_verdict *v)
{
	for (unsigned i = 0; c && i < c->ntargets; i++) {
		for (unsigned k = 0; k < c->targets[i].nluns; k++) {
			const struct config_lun *l = &c->targets[i].luns[k];
			const dev_t served = device_of_lun(l);

			if (served && rests_on(dev, served))
				return obstacle(v, "it belongs to LUN %s", l->name);
			if (served && rests_on(served, dev))
				return obstacle(v, "LUN %s is stored on it", l->name);
		}
	}
	return true;
}

/* Others have no signature although they are in use, such as the one with GRUB's code. */
static bool is_for_data(const char *partition_type)
{
	static const char *const types[] = {
		"0x83", "0fc63daf-8483-4772-8e79-3d69d8477de4", /* Linux */
		"0x7", "ebd0a0a2-b9e5-4433-87c0-68b6b72699c7",	/* basic data */
	};

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (!strcmp(partition_type, types[i]))
			return true;
	return false;
}

static bool check_role(dev_t dev, struct device_verdict *v)
{
	char type[64];

	if (has_attribute(dev, "dm/uuid", "LVM-*-*") ||
	    has_attribute(dev, "slaves/*/dm/uuid", "LVM-*-tdata"))
		return obstacle(v, "it is a pool or an internal volume of LVM");
	if (device_udev_line(dev, "E:ID_PART_ENTRY_TYPE=", type, sizeof(type)) &&
	    !is_for_data(type))
		return obstacle(v, "its partition type reserves it for another purpose");
	return true;
}

static bool check_unused(const char *path, bool returns, struct device_verdict *v)
{
	char holder[BLOCKDEV_HOLDER_MAX];
	struct look f;

	if (!look_at(&(const struct config_lun){ .path = (char *)path }, &f))
		return obstacle(v, "it does not answer");
	if (f.denied)
		return obstacle(v, "it cannot be examined: %s", strerror(f.denied));
	if (f.claimed || f.qemu)
		return obstacle(v, "it is in use: %s",
				blockdev_holder(f.st.st_rdev, holder, sizeof(holder)));
	if (blockdev_sharer(f.st.st_rdev, holder, sizeof(holder)))
		return obstacle(v, "it is in use: %s", holder);
	if (f.dev.readonly)
		return obstacle(v, "it is read-only");
	if (f.image && !returns)
		return obstacle(v, "it contains data (a disk image or an archive)");
	return f.size >= SIZE_MIN ||
	       obstacle(v, f.size ? "it is smaller than 1M" : "it cannot be opened");
}

/* wipefs reports no signature, and no error, for a device that it cannot read. */
static bool is_readable(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *start = malloc(SIZE_MIN);
	const bool is = fd >= 0 && start && read(fd, start, SIZE_MIN) == SIZE_MIN;

	free(start);
	if (fd >= 0)
		close(fd);
	return is;
}

/* udev's database may be out of date, and has nothing for a device with several signatures. */
static bool check_empty(const char *path, struct device_verdict *v)
{
	const char *const argv[] = {
		"/sbin/wipefs", "--no-act", "--noheadings", "--output=TYPE", "--", path, NULL
	};
	char *types = is_readable(path) ? device_tool_output(argv) : NULL;

	if (!types)
		return obstacle(v, "it cannot be checked for data");
	if (*types)
		obstacle(v, "it contains data (%.*s)", (int)strcspn(types, " \n"), types);
	free(types);
	return !*v->obstacle;
}

/* The mark alone may have been found by the path, which proves nothing. */
static bool was_served_as(const char *path, const struct config *c, const char *name)
{
	char marks[PATH_MAX];
	struct disk_mark m;
	uint8_t uuid[16];
	struct stat st;
	const struct binding b = { .state_dir = marks, .path = path, .store = &st };
	bool copied;

	mark_dir(marks, sizeof(marks), c->state_dir);
	return !stat(path, &st) && !binding_find(&b, uuid) &&
	       !mark_get(path, c->state_dir, &m, &copied) && !strcmp(basename(m.lun), name);
}

bool device_examine(const char *path, const struct config *c, const char *name,
		    struct device_verdict *v)
{
	const dev_t dev = device_at(path);
	const bool returns = dev && c && name && was_served_as(path, c, name);

	*v = (struct device_verdict){ 0 };
	if (!dev)
		return obstacle(v, "it is not a block device");
	/* Disks with the same serial number compete for one link. */
	if (!device_stable_link(dev, v->path, DEVICE_LINK_MAX) || device_at(v->path) != dev ||
	    v->path[strspn(v->path, DEVICE_PLAIN)])
		*v->path = '\0';
	if (!check_luns(dev, c, v))
		return false;
	if (!returns && has_attribute(dev, "*/partition", "*"))
		return obstacle(v, "it has partitions");
	/* The last two open it, which could disturb whoever sets up a loop or DRBD device. */
	return check_role(dev, v) &&
	       (*v->path || obstacle(v, "it has no name that survives a reboot")) &&
	       check_unused(path, returns, v) && (returns || check_empty(path, v));
}
