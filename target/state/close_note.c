/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/close_note.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "target/runtime/base/write_all.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"

#define FILE_HEADER  "holdfast closed 1\n"
#define IMAGE_HEADER "holdfast image 1\n"
#define IMAGE_END    "end\n"

enum {
	TEXT_MAX = 256,
	NUMBER_DIGITS = 16,
	NS_PER_S = 1000000000,
};

/* ---- files ----------------------------------------------------------------------------------- */

static size_t file_text(const struct stat *st, char text[TEXT_MAX])
{
	return (size_t)snprintf(text, TEXT_MAX, FILE_HEADER "%lld %lld.%09ld\n",
				(long long)st->st_size, (long long)st->st_mtim.tv_sec,
				st->st_mtim.tv_nsec);
}

bool file_note_is(const char *text, size_t len)
{
	return len >= strlen(FILE_HEADER) && !memcmp(text, FILE_HEADER, strlen(FILE_HEADER));
}

/* Sets the size and the mtime. A valid text is exactly what file_text() writes. */
static bool file_parse(const char *text, struct stat *st)
{
	char again[TEXT_MAX], *at;

	if (!file_note_is(text, strlen(text)))
		return false;
	st->st_size = strtoll(text + strlen(FILE_HEADER), &at, 10);
	st->st_mtim.tv_sec = strtoll(at, &at, 10);
	st->st_mtim.tv_nsec = *at ? strtol(at + 1, NULL, 10) : 0;
	file_text(st, again);
	return !strcmp(text, again);
}

/* A flush may leave the mtime in memory, where a power failure would set it back. */
static int sync_mtime(const char *path)
{
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const int err = fd < 0 || fsync(fd) ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return err == -ENOENT ? 0 : err; /* it was moved while it was served */
}

/* The note is not synced, because its loss only leaves the decision to the disk's mark. */
int file_note_write(const struct noted_file *f, const struct stat *st)
{
	char path[PATH_MAX], text[TEXT_MAX];
	int fd, err = sync_mtime(f->path);

	if (err)
		return err;
	fd = open(state_path(f->state_dir, f->uuid, "successor", path),
		  O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno == EEXIST ? 0 : -errno;
	err = write_all(fd, text, file_text(st, text), 0);
	close(fd);
	return err;
}

bool file_times_match(struct timespec noted, struct timespec now)
{
	for (long unit = 1; noted.tv_sec == now.tv_sec && unit <= NS_PER_S; unit *= 10)
		if (noted.tv_nsec - noted.tv_nsec % unit == now.tv_nsec)
			return true;
	return false;
}

/* These file systems may set the mtime when the file is closed, which follows the note. */
static bool sets_mtime_late(const struct statfs *fs)
{
	enum : uint32_t { CIFS = 0xff534d42, SMB2 = 0xfe534d42, FUSE = 0x65735546 };
	const uint32_t type = (uint32_t)fs->f_type;

	return type == CIFS || type == SMB2 || type == FUSE;
}

int file_note_compare(const struct noted_file *f, enum store_match *match)
{
	char path[PATH_MAX], text[TEXT_MAX] = "";
	const ssize_t len = state_read(state_path(f->state_dir, f->uuid, "successor", path), text,
				       sizeof(text) - 1);
	struct stat noted, now;
	bool has_grown, was_shrunk;
	struct statfs fs;

	*match = STORE_UNNOTED;
	if (len < 0 || !file_parse(text, &noted))
		return len >= 0 || len == -ENOENT ? 0 : (int)len;
	if (stat(f->path, &now) || statfs(f->path, &fs))
		return errno == ENOENT ? 0 : -errno;
	if (!S_ISREG(now.st_mode))
		return 0;
	has_grown = now.st_size > noted.st_size;
	was_shrunk = now.st_size < noted.st_size && (uint64_t)now.st_size == f->size;
	if ((has_grown || was_shrunk) && now.st_mtime >= noted.st_mtime)
		*match = STORE_RESIZED;
	else if (now.st_size == noted.st_size && file_times_match(noted.st_mtim, now.st_mtim))
		*match = STORE_SAME;
	else if (now.st_size != noted.st_size || !sets_mtime_late(&fs))
		*match = STORE_CHANGED;
	return 0;
}

/* ---- images ---------------------------------------------------------------------------------- */

/* Takes a line with a number from *text. */
static bool take_number(const char **text, uint64_t *number)
{
	if (strspn(*text, "0123456789abcdef") != NUMBER_DIGITS || (*text)[NUMBER_DIGITS] != '\n')
		return false;
	*number = strtoull(*text, NULL, 16);
	*text += NUMBER_DIGITS + 1;
	return true;
}

static bool image_parse(const char *text, struct image_note *n)
{
	unsigned names = 0;

	if (strncmp(text, IMAGE_HEADER, strlen(IMAGE_HEADER)) != 0)
		return false;
	text += strlen(IMAGE_HEADER);
	if (!take_number(&text, &n->word))
		return false;
	while (names < IMAGE_NAMES_MAX && take_number(&text, &n->names[names]))
		names++;
	return !strncmp(text, IMAGE_END, strlen(IMAGE_END));
}

int image_note_load(const char *dir, const uint8_t uuid[16], struct image_note *n)
{
	char path[PATH_MAX], *text;
	const int err = state_load_text(state_path(dir, uuid, "image", path), TEXT_MAX, &text);

	*n = (struct image_note){ 0 };
	if (!err && !image_parse(text, n))
		*n = (struct image_note){ 0 };
	free(text);
	return err == -ENOENT || err == -EBADMSG ? 0 : err;
}

int image_note_store(const char *dir, const uint8_t uuid[16], const struct image_note *n)
{
	char path[PATH_MAX], text[TEXT_MAX];
	size_t len = (size_t)snprintf(text, sizeof(text), IMAGE_HEADER "%016" PRIx64 "\n", n->word);

	for (unsigned i = 0; i < IMAGE_NAMES_MAX && n->names[i]; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%016" PRIx64 "\n",
					n->names[i]);
	len += (size_t)snprintf(text + len, sizeof(text) - len, IMAGE_END);
	return state_store_text(state_path(dir, uuid, "image", path), text, len);
}

void image_note_name(struct image_note *n, uint64_t name)
{
	unsigned at = 0;

	while (at < IMAGE_NAMES_MAX - 1 && n->names[at] != name)
		at++;
	memmove(n->names + 1, n->names, at * sizeof(*n->names));
	n->names[0] = name;
}
