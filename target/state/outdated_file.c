/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/outdated_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "scsi/wire.h"
#include "backends/incomplete_file.h"
#include "target/runtime/base/hex.h"
#include "target/state/close_note.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"

#define HEADER "holdfast outdated 1"
#define END    "end"

enum {
	ISID_DIGITS = 12,
	TPGT_DIGITS = 4,
	DEVICE_TEXT = ISCSI_NAME_MAX + ISID_DIGITS + TPGT_DIGITS + 3, /* bytes of a line */
	FILE_MAX = 64 << 20,
};

static const char *path_of(const struct outdated_place *p, const char *kind, char path[PATH_MAX])
{
	uint8_t image_key[16] = { 0 };

	put_be64(image_key, p->image);
	return state_path(p->dir, p->image ? image_key : p->uuid, kind, path);
}

static const char *list_path(const struct outdated_place *p, char path[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	if (!p->gateway)
		return path_of(p, "outdated", path);
	state_name(name, p->uuid, "outdated");
	(void)snprintf(path, PATH_MAX, "%s/%s.%s", p->dir, name, p->gateway);
	return path;
}

int replaced_note(const struct outdated_place *p)
{
	static const char text[] = "holdfast replaced 1\n";
	char path[PATH_MAX];
	const int err = state_store_text(path_of(p, "replaced", path), text, strlen(text));

	/* The object exists, from a later epoch than that of an offline LU. */
	return err == -ESHUTDOWN && !state_lookup(path) ? 0 : err;
}

int replaced_announce(const struct outdated_place *p)
{
	return admitted_list_store(p, &(struct outdated_list){ 0 }) ?: replaced_note(p);
}

int replaced_lookup(const struct outdated_place *p)
{
	char path[PATH_MAX];

	return state_lookup(path_of(p, "replaced", path));
}

int replaced_forget(const struct outdated_place *p)
{
	char path[PATH_MAX];

	return state_remove_durably(path_of(p, "replaced", path));
}

bool outdated_list_add(struct outdated_list *l, const struct outdated_device *d)
{
	struct outdated_device *v = realloc(l->v, (l->n + 1) * sizeof(*v));

	if (!v)
		return false;
	l->v = v;
	v[l->n++] = *d;
	return true;
}

bool outdated_list_has_all_paths(const struct outdated_list *l, const char *initiator)
{
	for (unsigned i = 0; i < l->n; i++)
		if (l->v[i].all_paths && !strcmp(l->v[i].nexus.initiator, initiator))
			return true;
	return false;
}

bool outdated_list_has(const struct outdated_list *l, const struct nexus *path)
{
	for (unsigned i = 0; i < l->n; i++)
		if (nexus_eq(&l->v[i].nexus, path))
			return true;
	return outdated_list_has_all_paths(l, path->initiator);
}

bool outdated_list_drop_path(struct outdated_list *l, const struct nexus *path)
{
	const unsigned before = l->n;

	for (unsigned i = l->n; i--;)
		if (!l->v[i].all_paths && nexus_eq(&l->v[i].nexus, path))
			l->v[i] = l->v[--l->n];
	return l->n != before;
}

bool outdated_list_drop_host(struct outdated_list *l, const char *initiator)
{
	const unsigned before = l->n;

	for (unsigned i = l->n; i--;)
		if (!strcmp(l->v[i].nexus.initiator, initiator))
			l->v[i] = l->v[--l->n];
	return l->n != before;
}

static bool parse_number(const char *text, size_t digits, uint64_t *number)
{
	if (!text || strlen(text) != digits || strspn(text, "0123456789abcdef") != digits)
		return false;
	*number = strtoull(text, NULL, 16);
	return true;
}

static bool parse_device(char *line, struct outdated_device *d)
{
	const char *initiator = strsep(&line, " "), *isid = strsep(&line, " ");
	uint8_t bytes[8];
	uint64_t number;

	*d = (struct outdated_device){ .all_paths = !isid };
	if (!*initiator || strlen(initiator) > ISCSI_NAME_MAX)
		return false;
	memcpy(d->nexus.initiator, initiator, strlen(initiator));
	if (d->all_paths)
		return true;
	if (!parse_number(isid, ISID_DIGITS, &number))
		return false;
	put_be64(bytes, number);
	memcpy(d->nexus.isid, bytes + 2, sizeof(d->nexus.isid));
	if (!parse_number(line, TPGT_DIGITS, &number))
		return false;
	d->nexus.tpgt = (uint16_t)number;
	return true;
}

static int parse_list(char *text, struct outdated_list *l)
{
	if (strcmp(strsep(&text, "\n"), HEADER) != 0)
		return -EBADMSG;
	for (char *line; (line = strsep(&text, "\n"));) {
		struct outdated_device d;

		if (!strcmp(line, END))
			return 0;
		if (!parse_device(line, &d))
			break;
		if (!outdated_list_add(l, &d))
			return -ENOMEM;
	}
	return -EBADMSG;
}

static int load_list(const char *path, struct outdated_list *l)
{
	char *text;
	int err;

	*l = (struct outdated_list){ 0 };
	err = state_load_text(path, FILE_MAX, &text) ?: parse_list(text, l);
	free(text);
	if (err) {
		free(l->v);
		*l = (struct outdated_list){ 0 };
	}
	return err == -ENOENT ? 0 : err;
}

int outdated_list_load(const struct outdated_place *p, struct outdated_list *l)
{
	char path[PATH_MAX];

	return load_list(list_path(p, path), l);
}

int admitted_list_load(const struct outdated_place *p, struct outdated_list *l)
{
	char path[PATH_MAX];

	return load_list(path_of(p, "admitted", path), l);
}

/* Returns the length. */
static size_t format_list(const struct outdated_list *l, char *text, size_t size)
{
	size_t len = (size_t)snprintf(text, size, HEADER "\n");

	for (const struct outdated_device *d = l->v; d < l->v + l->n; d++) {
		char isid[ISID_DIGITS + 1];

		hex_put(isid, d->nexus.isid, sizeof(d->nexus.isid));
		len += (size_t)snprintf(text + len, size - len, "%s", d->nexus.initiator);
		if (!d->all_paths)
			len += (size_t)snprintf(text + len, size - len, " %s %04x", isid,
						d->nexus.tpgt);
		text[len++] = '\n';
	}
	return len + (size_t)snprintf(text + len, size - len, END "\n");
}

static int store_list(const char *path, const struct outdated_list *l)
{
	const size_t size = sizeof(HEADER "\n" END "\n") + (size_t)l->n * DEVICE_TEXT;
	char *text;
	int err;

	if (!l->n)
		return state_remove_durably(path);
	text = malloc(size);
	err = text ? state_store_text(path, text, format_list(l, text, size)) : -ENOMEM;
	free(text);
	return err;
}

int outdated_list_store(const struct outdated_place *p, const struct outdated_list *l)
{
	char path[PATH_MAX];

	return store_list(list_path(p, path), l);
}

int admitted_list_bind(const struct outdated_place *p, const char *file)
{
	char path[PATH_MAX];
	struct stat st;

	if (stat(file, &st) || !S_ISREG(st.st_mode))
		return 0;
	path_of(p, "admitted", path);
	return utimensat(AT_FDCWD, path, (struct timespec[]){ st.st_mtim, st.st_mtim }, 0) ? -errno
											   : 0;
}

int admitted_list_expire(const struct outdated_place *p, const char *file)
{
	char path[PATH_MAX];
	struct stat st, list;

	if (stat(file, &st) || !S_ISREG(st.st_mode) || incomplete_file_fits((uint64_t)st.st_size) ||
	    stat(path_of(p, "admitted", path), &list) || file_times_match(st.st_mtim, list.st_mtim))
		return 0;
	return admitted_list_store(p, &(struct outdated_list){ 0 });
}

int admitted_list_store(const struct outdated_place *p, const struct outdated_list *l)
{
	char path[PATH_MAX];

	return store_list(path_of(p, "admitted", path), l);
}

static int move_file(const struct outdated_place *from, const struct outdated_place *to,
		     const char *kind)
{
	char old[PATH_MAX], new[PATH_MAX], *text;
	int err = state_load_text(path_of(from, kind, old), FILE_MAX, &text);

	if (err)
		return err == -ENOENT ? 0 : err;
	err = state_store_text(path_of(to, kind, new), text, strlen(text));
	free(text);
	return err ?: state_remove_durably(old);
}

int outdated_files_rename(const struct outdated_place *p, uint64_t was)
{
	const struct outdated_place from = { .dir = p->dir, .image = was };

	return admitted_list_store(&from, &(struct outdated_list){ 0 })
		       ?: move_file(&from, p, "replaced") ?: move_file(&from, p, "outdated");
}
