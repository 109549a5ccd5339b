/* SPDX-License-Identifier: Apache-2.0 */
/*
 * handler_file_zbc: a host-managed zoned disk in a file. The plugin takes whole CDBs. Whenever it
 * does not like the file it formats it, and also if the configuration has options. So an existing
 * disk is opened without options, and the function with which formatting begins fails.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "target/tools/tcmu/disk.h"
#include "target/tools/tcmu/plugin.h"

enum { READ_16 = 0x88, WRITE_16 = 0x8a, SYNCHRONIZE_CACHE_16 = 0x91, HOST_MANAGED = 0x14 };

/* At the beginning of the file, in the processor's byte order. */
static struct {
	uint32_t magic, model;
	uint64_t blocks;
	uint32_t block_size, zone_blocks;
	uint32_t zones, conventional, open;
} disk;
#define MAGIC 0x555a4243u /* "UZBC" */

static int fd; /* holds the lock */
static bool new;

int zoned_ftruncate(int file, off_t size);

/* The Makefile gives this function the name of the C library's. */
int zoned_ftruncate(int file, off_t size)
{
	if (new)
		return (int)syscall(SYS_ftruncate, file, size);
	errno = EEXIST;
	return -1;
}

/* ---- open ------------------------------------------------------------------------------------ */

static int disk_find(const struct tcmu_open *o, const char *path, struct tcmu_opened *out,
		     char *err)
{
	const bool creates = o->size && !o->existing;
	struct stat st;

	fd = open(path, O_RDWR | O_CLOEXEC | (creates && !o->check ? O_CREAT : 0), 0600);
	if (fd < 0 || fstat(fd, &st))
		return disk_fail(err, -errno, "cannot open %s: %s%s", path, strerror(errno),
				 errno != ENOENT ? ""
				 : o->existing	 ? " (this LUN was served before)"
						 : " (give a size to create it)");
	new = !st.st_size &&creates;
	return disk_lock(fd, LOCK_EX, path, o, out, err);
}

static int disk_check(const struct tcmu_open *o, const char *path, char *err)
{
	if (pread(fd, &disk, sizeof(disk), 0) != sizeof(disk) || disk.magic != MAGIC ||
	    !disk.zone_blocks)
		return disk_fail(
			err, -EINVAL,
			"%s is no disk of handler_file_zbc (expected one, or no file and a "
			"size)",
			path);
	if (disk.model != HOST_MANAGED)
		return disk_fail(err, -EINVAL, "%s is host-aware (expected model-HM)", path);
	if (disk.block_size != o->block_size)
		return disk_fail(err, -EINVAL,
				 "%s has blocks of %u bytes (expected block_size: %u)", path,
				 disk.block_size, disk.block_size);
	if (o->size && o->size != disk.blocks * disk.block_size)
		return disk_fail(err, -EINVAL, "%s has %llu bytes, and not its size of %llu", path,
				 (unsigned long long)(disk.blocks * disk.block_size),
				 (unsigned long long)o->size);
	return 0;
}

/* A new disk survives a loss of power from the moment when it is served. */
static int disk_keep(const char *path, char *err)
{
	char *copy = strdup(path);
	int dir = copy ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	int r = dir < 0 || fsync(fd) || fsync(dir) ? -errno : 0;

	if (dir >= 0)
		close(dir);
	free(copy);
	return r ? disk_fail(err, r, "cannot create %s: %s", path, strerror(-r)) : 0;
}

static int zoned_open(const struct tcmu_open *o, struct tcmu_opened *out, char *err)
{
	const char *at = o->config[0] == '/' ? NULL : strchr(o->config, '@');
	const char *path = at ? at + 1 : o->config;
	char config[sizeof(o->config) + 16];
	int r = plugin_load("file_zbc", err);

	r = r ? r : disk_find(o, path, out, err);
	r = r ? r : disk_same(fd, path, o, out, err);
	if (r)
		return r;
	/* The plugin writes to a disk when it opens it. */
	if (o->check)
		return new ? 0 : disk_check(o, path, err);
	if (new) {
		snprintf(config, sizeof(config), "lba-%u%s%.*s@%s", o->block_size, at ? "/" : "",
			 at ? (int)(at - o->config) : 0, o->config, path);
		r = plugin_open(config, o->size, o->block_size, err);
		new = false;
		if (r && ftruncate(fd, 0)) /* or the next try takes it for a disk */
			disk_log("%s: %s", path, strerror(errno));
		r = r ? r : disk_keep(path, err);
		r = r ? r : disk_check(o, path, err);
	} else {
		r = disk_check(o, path, err);
		r = r ? r : plugin_open(path, disk.blocks * disk.block_size, o->block_size, err);
	}
	out->size = disk.blocks * disk.block_size;
	out->commands = true;
	out->open_zones = disk.open;
	return r;
}

/* ---- I/O ------------------------------------------------------------------------------------- */

/*
 * Behind the write pointer of a zone the plugin reads zeroes up to the end, also where the next
 * zone has data. So each read is in one zone.
 */
static int zoned_read(uint64_t off, uint64_t len, void *buf)
{
	const uint64_t zone = (uint64_t)disk.zone_blocks * disk.block_size;
	char *to = buf;
	int r = 0;

	for (uint64_t n; !r && len; off += n, to += n, len -= n) {
		n = zone - off % zone < len ? zone - off % zone : len;
		r = plugin_blocks(READ_16, off, n, to);
	}
	return r;
}

static int zoned_write(uint64_t off, uint64_t len, void *buf)
{
	return plugin_blocks(WRITE_16, off, len, buf);
}

static int zoned_flush(void)
{
	const uint8_t cdb[16] = { SYNCHRONIZE_CACHE_16 };

	return plugin_command(cdb, NULL, 0, NULL) ? -EIO : 0;
}

static void zoned_close(void)
{
	plugin_close();
	close(fd);
}

const struct disk_kind zoned_kind = {
	.handler = "file_zbc",
	.open = zoned_open,
	.read = zoned_read,
	.write = zoned_write,
	.flush = zoned_flush,
	.command = plugin_command,
	.close = zoned_close,
};
