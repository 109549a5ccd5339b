/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/move_note.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/state/state_file.h"
#include "target/state/successor.h"

#define HEADER "holdfast moving 1\n"

void move_note_text(const struct move_note *n, char text[MOVE_NOTE_MAX])
{
	(void)snprintf(text, MOVE_NOTE_MAX,
		       HEADER "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
			      " %" PRIu64 "\n%s\n",
		       n->size, n->copied, n->zeroed, n->offset, n->copy_id, n->copy_mtime,
		       n->disk_mtime, n->path);
}

/* A valid text is exactly what move_note_text() writes. */
bool move_note_parse(const char *text, struct move_note *n)
{
	uint64_t *const numbers[] = { &n->size,	   &n->copied,	   &n->zeroed,	  &n->offset,
				      &n->copy_id, &n->copy_mtime, &n->disk_mtime };
	char again[MOVE_NOTE_MAX], *end;
	const char *at = text + strlen(HEADER);

	*n = (struct move_note){};
	if (strncmp(text, HEADER, strlen(HEADER)) != 0)
		return false;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++, at = end)
		*numbers[i] = strtoull(at, &end, 10);
	if (strlen(at) > 2)
		(void)snprintf(n->path, sizeof(n->path), "%.*s", (int)strlen(at) - 2, at + 1);
	move_note_text(n, again);
	if (!strcmp(text, again) && *n->path == '/' && n->copied <= n->size)
		return true;
	*n->path = '\0';
	return false;
}

int move_note_store(const char *state_dir, const uint8_t uuid[16], const struct move_note *n)
{
	char path[PATH_MAX], text[MOVE_NOTE_MAX];

	move_note_text(n, text);
	return state_replace_durably(state_path(state_dir, uuid, "successor", path), text,
				     strlen(text));
}

int move_note_take(const char *state_dir, const uint8_t uuid[16], struct move_note *n)
{
	char path[PATH_MAX], text[MOVE_NOTE_MAX];
	const ssize_t len =
		state_read(state_path(state_dir, uuid, "successor", path), text, sizeof(text) - 1);

	*n->path = '\0';
	if (len < 0)
		return len == -ENOENT ? 0 : (int)len;
	text[len] = '\0';
	return move_note_parse(text, n) ? successor_forget(state_dir, uuid) : 0;
}
