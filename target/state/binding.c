/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/binding.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "target/log/log.h"
#include "target/state/device_id.h"
#include "target/state/state_file.h"

enum { TEXT_MAX = DEVICE_ID_MAX + DEVICE_VALUE_MAX + 64, CRC_LINE = sizeof("crc 12345678\n") - 1 };

struct bound {
	char path[DEVICE_VALUE_MAX];
	struct device_id id;
};

static void record_path(const struct binding *b, char file[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	state_name(name, b->uuid, "device");
	(void)snprintf(file, PATH_MAX, "%s/%s", b->state_dir, name);
}

static size_t record_text(const struct bound *r, char text[TEXT_MAX])
{
	const size_t len = (size_t)snprintf(text, TEXT_MAX, "holdfast device 1\npath %s\n%s",
					    r->path, r->id.text);

	(void)snprintf(text + len, TEXT_MAX - len, "crc %08x\n", state_crc(text, len));
	return len + CRC_LINE;
}

/* Returns 0; -ENOENT: there is none; -EBADMSG: it is damaged; or another -errno. */
static int record_read(const char *file, struct bound *r)
{
	char text[TEXT_MAX], again[TEXT_MAX];
	const ssize_t len = state_read(file, text, sizeof(text) - 1);
	int head = 0;

	if (len < 0)
		return len == -ENOTDIR ? -ENOENT : (int)len;
	text[len] = '\0';
	if (sscanf(text, "holdfast device 1\npath %255[^\n]\n%n", r->path, &head) != 1 ||
	    len <= head + CRC_LINE)
		return -EBADMSG;
	(void)snprintf(r->id.text, sizeof(r->id.text), "%.*s", (int)len - head - CRC_LINE,
		       text + head);
	return record_text(r, again) == (size_t)len && !strcmp(again, text) ? 0 : -EBADMSG;
}

static int identify(const struct binding *b, struct bound *now)
{
	device_value(now->path, b->path);
	now->id.text[0] = '\0';
	return S_ISBLK(b->store->st_mode) ? device_id_read(b->store->st_rdev, &now->id) : 0;
}

/* Its most reliable identifier, and its offset. */
static void describe(const struct device_id *id, char out[DEVICE_VALUE_MAX])
{
	const char *start = strstr(id->text, "\nstart ");
	const int len = (int)strcspn(id->text, "\n");

	if (!len)
		(void)snprintf(out, DEVICE_VALUE_MAX, "a file");
	else if (!start || start[strlen("\nstart ")] == '0')
		(void)snprintf(out, DEVICE_VALUE_MAX, "%.*s", len, id->text);
	else
		(void)snprintf(out, DEVICE_VALUE_MAX, "%.*s, %.*s", len, id->text,
			       (int)strcspn(start + 1, "\n"), start + 1);
}

int binding_check(const struct binding *b, char *err, size_t errlen)
{
	char file[PATH_MAX], is[DEVICE_VALUE_MAX], expected[DEVICE_VALUE_MAX];
	struct bound was, now;
	int r;

	record_path(b, file);
	r = record_read(file, &was);
	if (r == -ENOENT)
		return 0;
	if (r == -EBADMSG) {
		(void)snprintf(err, errlen,
			       "the record of its device is damaged. If %s is the right disk: "
			       "holdfast lun adopt %s (file %s)",
			       b->path, b->name, file);
		return -EMEDIUMTYPE;
	}
	if (r) {
		(void)snprintf(err, errlen, "cannot read %s: %s", file, strerror(-r));
		return r;
	}
	r = identify(b, &now);
	if (r) {
		(void)snprintf(err, errlen, "cannot identify %s: %s", b->path, strerror(-r));
		return r;
	}
	if (strcmp(was.path, now.path) != 0 || device_id_same(&was.id, &now.id))
		return 0;
	describe(&now.id, is);
	describe(&was.id, expected);
	(void)snprintf(err, errlen,
		       "%s leads to another disk than the one with which the LUN was served: "
		       "attach that one, or set the LUN's path to its stable name. Only if this "
		       "disk has the LUN's data: holdfast lun adopt %s (found %s; expected %s)",
		       b->path, b->name, is, expected);
	return -EMEDIUMTYPE;
}

bool binding_would_move(const struct binding *b, char *text, size_t size)
{
	char file[PATH_MAX], is[DEVICE_VALUE_MAX], before[DEVICE_VALUE_MAX];
	struct bound was, now;

	record_path(b, file);
	if (record_read(file, &was) || identify(b, &now) || device_id_same(&was.id, &now.id))
		return false;
	describe(&now.id, is);
	describe(&was.id, before);
	(void)snprintf(text, size,
		       "%s is another disk than %s was: hosts would get it under the same identity "
		       "(expected a copy of the LUN's data; found %s; before %s)",
		       b->path, was.path, is, before);
	return true;
}

static int record_replace(const char *file, const struct bound *now)
{
	char text[TEXT_MAX];
	int err;

	if (now->id.text[0])
		err = state_replace(file, text, record_text(now, text));
	else
		err = unlink(file) ? -errno : 0;
	return err ?: state_sync_dir(file);
}

static void log_moved(const struct binding *b, const struct bound *was, const struct bound *now)
{
	char is[DEVICE_VALUE_MAX], before[DEVICE_VALUE_MAX];

	describe(&now->id, is);
	describe(&was->id, before);
	log_warn("event=lun_rebound lun=%s path=%s disk=%s before=%s msg=\"hosts get another disk "
		 "under the same identity, which must have the LUN's data\"",
		 b->name, LOG_Q(b->path), LOG_Q(is), LOG_Q(before));
}

static int keep(const struct binding *b)
{
	struct bound was, now;
	char file[PATH_MAX];
	int unread, err = identify(b, &now);

	if (err)
		return err;
	record_path(b, file);
	unread = record_read(file, &was);
	if (unread == -ENOENT && !now.id.text[0])
		return 0;
	if (unread)
		return record_replace(file, &now);
	if (!device_id_same(&was.id, &now.id)) {
		log_moved(b, &was, &now);
		return record_replace(file, &now);
	}
	device_id_merge(&now.id, &was.id);
	if (!strcmp(was.path, now.path) && !strcmp(was.id.text, now.id.text))
		return 0;
	return record_replace(file, &now);
}

void binding_keep(const struct binding *b)
{
	const int err = keep(b);
	char advice[512];

	if (err)
		log_warn("event=lun_unbound lun=%s path=%s msg=\"its device cannot be recorded in "
			 "state_dir: %s. Another disk under this path may not be noticed\"",
			 b->name, LOG_Q(b->path), strerror(-err));
	if (S_ISBLK(b->store->st_mode) &&
	    device_name_is_unstable(b->path, b->store->st_rdev, advice, sizeof(advice)))
		log_warn("event=lun_unstable_name lun=%s msg=%s", b->name, LOG_Q(advice));
}
