/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/successor.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "target/runtime/base/hex.h"
#include "target/state/close_note.h"
#include "target/state/saved.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"

enum { TEXT_MAX = 64 };

static void successor_path(const char *state_dir, const uint8_t uuid[16], char out[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	state_name(name, uuid, "successor");
	(void)snprintf(out, PATH_MAX, "%s/%s", state_dir, name);
}

static size_t successor_text(const struct disk_mark *m, char out[TEXT_MAX])
{
	char tie[2 * sizeof(m->tie) + 1];

	hex_put(tie, m->tie, sizeof(m->tie));
	return (size_t)snprintf(out, TEXT_MAX, "holdfast successor 1\n%s\n", tie);
}

static int read_tie(const char *state_dir, const uint8_t uuid[16], struct saved_tie *tie)
{
	uint64_t version;
	char why[256];

	return saved_look(state_dir, uuid, tie, &version, why, sizeof(why));
}

int successor_mark(const char *path, const char *state_dir, bool readonly, struct disk_mark *m)
{
	struct saved_tie present = { .known = false };
	const int err = readonly ? read_tie(state_dir, m->uuid, &present) : 0;

	if (err)
		return err;
	if (present.known)
		memcpy(m->tie, present.tie, sizeof(m->tie));
	else if (getrandom(m->tie, sizeof(m->tie), 0) < 0)
		return -errno;
	mark_keeper(m->keeper, state_dir);
	return mark_put(path, state_dir, m) ?: mark_sync(path, state_dir);
}

int successor_name(const char *state_dir, const struct disk_mark *m)
{
	char path[PATH_MAX], text[TEXT_MAX];

	successor_path(state_dir, m->uuid, path);
	return state_replace_durably(path, text, successor_text(m, text));
}

int successor_forget(const char *state_dir, const uint8_t uuid[16])
{
	char path[PATH_MAX];
	int err;

	successor_path(state_dir, uuid, path);
	err = state_lookup(path);
	if (err)
		return err == -ENOENT ? 0 : err;
	return unlink(path) ? -errno : state_sync_dir(path);
}

int successor_forget_move(const char *state_dir, const uint8_t uuid[16])
{
	char path[PATH_MAX], text[TEXT_MAX];
	ssize_t len;

	successor_path(state_dir, uuid, path);
	len = state_read(path, text, sizeof(text));
	if (len < 0)
		return len == -ENOENT ? 0 : (int)len;
	return file_note_is(text, (size_t)len) ? 0 : successor_forget(state_dir, uuid);
}

int successor_is(const char *state_dir, const struct disk_mark *m)
{
	char path[PATH_MAX], found[TEXT_MAX], wanted[TEXT_MAX];
	ssize_t len;

	successor_path(state_dir, m->uuid, path);
	len = state_read(path, found, sizeof(found));
	if (len < 0)
		return len == -ENOENT ? 0 : (int)len;
	return (size_t)len == successor_text(m, wanted) && !memcmp(found, wanted, (size_t)len);
}

int successor_settle(const char *state_dir, const uint8_t uuid[16], const struct disk_mark *m)
{
	const bool own = m && !memcmp(m->uuid, uuid, sizeof(m->uuid));
	const int named = own ? successor_is(state_dir, m) : 0;
	struct saved_tie tie;
	int err;

	if (named <= 0)
		return named ?: successor_forget_move(state_dir, uuid);
	err = read_tie(state_dir, uuid, &tie);
	if (err)
		return err;
	memcpy(tie.tie, m->tie, sizeof(tie.tie));
	return saved_tie_replace(state_dir, uuid, &tie) ?: successor_forget(state_dir, uuid);
}
