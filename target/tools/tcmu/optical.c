/* SPDX-License-Identifier: Apache-2.0 */
/*
 * handler_file_optical: a DVD in a file, such as the image that installs an operating system. The
 * plugin takes whole CDBs of MMC. The disk is always read-only, since an installer has no use for
 * DVD-RAM, and several hosts may have the same one.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "target/tools/tcmu/disk.h"
#include "target/tools/tcmu/plugin.h"

enum { BLOCK = 2048, READ_12 = 0xa8 };

static int fd; /* holds the lock */

ssize_t optical_preadv(int file, const struct iovec *iov, int count, off_t off);

/*
 * The Makefile gives this function the name of the C library's. At the end of a file that was cut
 * the plugin would try again for ever.
 */
ssize_t optical_preadv(int file, const struct iovec *iov, int count, off_t off)
{
	ssize_t n = syscall(SYS_preadv, file, iov, count, off, 0);

	if (n)
		return n;
	errno = EIO;
	return -1;
}

static int optical_open(const struct tcmu_open *o, struct tcmu_opened *out, char *err)
{
	char config[sizeof(o->config) + 4];
	struct stat st;
	int r;

	fd = open(o->config, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st))
		return disk_fail(err, -errno, "cannot open %s: %s", o->config, strerror(errno));
	r = disk_same(fd, o->config, o, out, err);
	if (r)
		return r;
	if (!S_ISREG(st.st_mode) || !st.st_size || st.st_size % BLOCK)
		return disk_fail(err, -EINVAL,
				 "%s is no image of a DVD (expected a file of whole blocks of %d "
				 "bytes)",
				 o->config, BLOCK);
	snprintf(config, sizeof(config), "ro/%s", o->config);
	r = disk_lock(fd, LOCK_SH, o->config, o, out, err);
	r = r ? r : plugin_load("file_optical", err);
	r = r ? r : plugin_open(config, (uint64_t)st.st_size, BLOCK, err);
	out->size = (uint64_t)st.st_size;
	out->commands = true;
	return r;
}

/* The plugin has no READ(16), and ignores errors of its file. */
static int optical_read(uint64_t off, uint64_t len, void *buf)
{
	uint8_t cdb[16] = { READ_12 };
	uint32_t lba = htobe32((uint32_t)(off / BLOCK)), blocks = htobe32((uint32_t)(len / BLOCK));
	uint32_t got;
	int r;

	memcpy(cdb + 2, &lba, sizeof(lba));
	memcpy(cdb + 6, &blocks, sizeof(blocks));
	r = plugin_command(cdb, buf, len, &got);
	return r ? r : got == len ? 0 : -EIO;
}

static int optical_write(uint64_t off, uint64_t len, void *buf)
{
	return -EROFS;
}

static int optical_flush(void)
{
	return 0;
}

static void optical_close(void)
{
	plugin_close();
	close(fd);
}

const struct disk_kind optical_kind = {
	.handler = "file_optical",
	.open = optical_open,
	.read = optical_read,
	.write = optical_write,
	.flush = optical_flush,
	.command = plugin_command,
	.close = optical_close,
};
