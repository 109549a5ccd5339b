/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "backends/label.h"

#define EMPTY	"see an empty disk and offer to initialise it, which destroys what it holds"
#define CONVERT "convert it: qemu-img convert -O raw IMAGE DISK"
#define UNPACK	"unpack it"

/* The bytes that are read at the start and at the end. */
enum { HEAD = LABEL_START_BYTES, TAIL = 512 };

/* Only its last 512 bytes are not the disk's; all others have their magic number at the start. */
static const char footer[] = "conectix";
static const struct image_kind fixed_vhd = {
	"a VHD of fixed size",
	"see a disk that is 512 bytes too long and miss the copy of its partition table at the end",
	"cut its last 512 bytes off while it is not served (truncate -s -512 IMAGE) and correct "
	"size, if it is set",
};

/* As ddrescue makes one of a failing drive. The label of a device is checked by store_open(). */
static const struct image_kind labelled_drive = {
	"an image of a drive with Holdfast's label",
	"see the label in place of their partitions, and all their data at the wrong addresses",
	"copy it out of the image, or the image to a drive (docs/whole-drives.md)",
};

#define MAGIC(off, text) off, sizeof(text) - 1, text
static const struct {
	unsigned off;
	size_t len;
	const char *magic;
	struct image_kind kind;
} kinds[] = {
	{ MAGIC(0, "conectix"), { "a VHD image", EMPTY, CONVERT } },
	{ MAGIC(0, "vhdxfile"), { "a VHDX image", EMPTY, CONVERT } },
	{ MAGIC(0, "QFI\xfb"), { "a qcow2 image", EMPTY, CONVERT } },
	{ MAGIC(0, "QED\0"), { "a QED image", EMPTY, CONVERT } },
	{ MAGIC(0, "KDMV"), { "a VMDK image", EMPTY, CONVERT } },
	{ MAGIC(0, "COWD"), { "a VMDK image", EMPTY, CONVERT } },
	{ MAGIC(0, "# Disk DescriptorFile"),
	  { "the description of a VMDK image", EMPTY, CONVERT } },
	{ MAGIC(64, "\x7f\x10\xda\xbe"), { "a VDI image", EMPTY, CONVERT } },
	{ MAGIC(0, "WithoutFreeSpace"), { "a Parallels image", EMPTY, CONVERT } },
	{ MAGIC(0, "WithouFreSpacExt"), { "a Parallels image", EMPTY, CONVERT } },
	{ MAGIC(0, "\x1f\x8b\x08"), { "a gzip archive", EMPTY, UNPACK } },
	{ MAGIC(0, "PK\x03\x04"), { "a zip archive", EMPTY, UNPACK } },
	{ MAGIC(0, "\xfd"
		   "7zXZ\0"),
	  { "an xz archive", EMPTY, UNPACK } },
	{ MAGIC(0, "\x28\xb5\x2f\xfd"), { "a zstd archive", EMPTY, UNPACK } },
	{ MAGIC(0, "7z\xbc\xaf\x27\x1c"), { "a 7z archive", EMPTY, UNPACK } },
	{ MAGIC(257, "ustar"), { "a tar or OVA archive", EMPTY, UNPACK } },
};

/* head and tail: the first and last bytes of the store. */
static const struct image_kind *kind_of(const uint8_t *head, const uint8_t *tail, bool is_file)
{
	if (is_file && label_is_present(head))
		return &labelled_drive;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (!memcmp(head + kinds[i].off, kinds[i].magic, kinds[i].len))
			return &kinds[i].kind;
	return memcmp(tail, footer, sizeof(footer) - 1) ? NULL : &fixed_vhd;
}

/* What was not in the page cache is not left there. */
static bool block_read(int fd, uint8_t *buf, ssize_t len, off_t at)
{
	struct iovec v = { buf, (size_t)len };
	off_t page = sysconf(_SC_PAGESIZE);
	bool got;

	if (preadv2(fd, &v, 1, at, RWF_NOWAIT) == len)
		return true;
	got = pread(fd, buf, (size_t)len, at) == len;
	posix_fadvise(fd, at / page * page, roundup(at % page + len, page), POSIX_FADV_DONTNEED);
	return got;
}

const struct image_kind *image_look(const char *path)
{
	/* O_NONBLOCK: somebody may have put a FIFO there. */
	const int flags = O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK;
	int fd = open(path, flags | O_NOATIME);
	const struct image_kind *kind = NULL;
	uint8_t head[HEAD] = { 0 }, tail[TAIL];
	struct stat st;
	off_t size;

	if (fd < 0 && errno == EPERM) /* not its owner */
		fd = open(path, flags);
	size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size >= TAIL && !fstat(fd, &st)) {
		posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
		if (block_read(fd, head, MIN(size, HEAD), 0) &&
		    block_read(fd, tail, TAIL, size - TAIL))
			kind = kind_of(head, tail, S_ISREG(st.st_mode));
	}
	if (fd >= 0)
		close(fd);
	return kind;
}
