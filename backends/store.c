/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/store.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "backends/blockdev.h"
#include "backends/incomplete_file.h"
#include "backends/label.h"

/* A file with a label is served, and image_look() reports it. A bad sector is no label. */
static int check_bare(const struct store *s, struct store_place place)
{
	struct label label;
	const int err = s->device && !place.raw ? label_read(s->fd, &label) : -ENODATA;

	return !err || err == -EPROTO ? -EMEDIUMTYPE : 0;
}

static int check_labelled(const struct store *s, uint64_t whole_size, enum store_check check)
{
	struct label label;
	const int err = label_read(s->fd, &label);

	if (err)
		return check == STORE_SALVAGE && err != -EPROTO ? 0 : err;
	if (label.data_offset != s->offset)
		return -EMEDIUMTYPE;
	return check == STORE_STRICT && whole_size < label.device_size ? -ERANGE : 0;
}

static int measure_file(struct store *s, enum store_check check)
{
	struct incomplete_header header;
	const int err = incomplete_file_read(s->fd, s->size, &header);

	if (err)
		return err == -ENODATA ? 0 : err;
	s->incomplete = true;
	s->size = header.size;
	return check == STORE_UNCHECKED ? 0 : -EINPROGRESS;
}

int store_attach(struct store *s, int fd, struct store_place place, enum store_check check)
{
	uint64_t whole_size;
	struct stat st;

	*s = (struct store){ .fd = fd, .offset = place.offset };
	if (fstat(fd, &st))
		return -errno;
	s->device = S_ISBLK(st.st_mode);
	whole_size = (uint64_t)st.st_size;
	if (s->device && blockdev_size(fd, &whole_size))
		return -errno;
	s->size = place.offset ? label_capacity(whole_size, place.offset) : whole_size;
	if (S_ISREG(st.st_mode) && !place.offset)
		return measure_file(s, check);
	if (check == STORE_UNCHECKED)
		return 0;
	return place.offset ? check_labelled(s, whole_size, check) : check_bare(s, place);
}

int store_open(struct store *s, struct store_place place, int flags, enum store_check check)
{
	const int fd = open(place.path, flags | O_CLOEXEC | O_NOCTTY);
	const int err = fd < 0 ? -errno : store_attach(s, fd, place, check);

	if (err && fd >= 0)
		close(fd);
	if (err)
		*s = (struct store){ .fd = -1 };
	return err;
}

off_t store_size(struct store_place place)
{
	struct store s;
	const int err = store_open(&s, place, O_RDONLY | O_NONBLOCK, STORE_UNCHECKED);

	if (err)
		return err;
	close(s.fd);
	return (off_t)s.size;
}

const char *store_error_text(int err)
{
	switch (err) {
	case -ENODATA:
		return "it lacks Holdfast's label (if that was wiped, use 'holdfast storage "
		       "relabel'; a device that never had one needs no data_offset)";
	case -EMEDIUMTYPE:
		return "it has Holdfast's label, and the key data_offset does not match that "
		       "(expected the value that the LUN was given, usually 16M)";
	case -EPROTO:
		return "it has the trailer or the label of a later version of Holdfast";
	case -EINPROGRESS:
		return "it is still being restored, and lacks data";
	case -ERANGE:
		return "it is smaller than its label says (expected its former size)";
	default:
		return strerror(-err);
	}
}

int store_fallocate(const struct store *s, int mode, uint64_t off, uint64_t len)
{
	return fallocate(s->fd, mode, (off_t)(s->offset + off), (off_t)len) ? -errno : 0;
}

void store_advise(const struct store *s, uint64_t off, uint64_t len, int advice)
{
	(void)posix_fadvise(s->fd, (off_t)(s->offset + off), (off_t)len, advice);
}

void store_write_behind(const struct store *s, uint64_t off, uint64_t len)
{
	(void)sync_file_range(s->fd, (off_t)(s->offset + off), (off_t)len, SYNC_FILE_RANGE_WRITE);
}
