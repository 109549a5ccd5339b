/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/repository/pin.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "target/runtime/base/json.h"
#include "target/state/state_json.h"

enum { FORMAT = 1, PIN_PATH_MAX = PATH_MAX + VERSION_NAME_MAX + 8 };

static bool is_pin(const char *name)
{
	return version_name_is_valid(name) && !strncmp(name, PIN_PREFIX, strlen(PIN_PREFIX));
}

static const char *manifest_path(const struct versions *v, const char *pin, char path[PIN_PATH_MAX])
{
	(void)snprintf(path, PIN_PATH_MAX, "%s/%s.pin", v->path, pin);
	return path;
}

int pin_load(const struct versions *v, const char *pin, json_t **manifest)
{
	char path[PIN_PATH_MAX], image[VERSION_NAME_MAX + 8];
	int err;

	*manifest = NULL;
	if (!is_pin(pin) || v->dir < 0)
		return -ENODATA;
	(void)snprintf(image, sizeof(image), "%s.qcow2", pin);
	err = faccessat(v->dir, image, F_OK, 0)
		      ? -errno
		      : state_json_load(manifest_path(v, pin, path), "holdfast_backup", FORMAT,
					manifest);
	if (!err)
		json_put_string(*manifest, "name", pin);
	return err == -ENOENT ? -ENODATA : err;
}

/* Its name is no version's until it is whole. */
static int create_image(const struct versions *v, const char *pin, const json_t *version)
{
	char draft[VERSION_NAME_MAX];
	struct qcow2 q;
	int err;

	(void)snprintf(draft, sizeof(draft), "new-%.15s", pin);
	err = qcow2_open(&q, v->dir, draft, O_RDWR | O_CREAT | O_TRUNC);
	(void)snprintf(q.backing, sizeof(q.backing), "%s", json_get_text(version, "name"));
	err = err ?: qcow2_begin(&q, json_get_int(version, "size")) ?: qcow2_finish(&q);
	qcow2_close(&q);
	err = err ?: versions_rename(v, draft, ".qcow2", pin, ".qcow2");
	if (err)
		(void)versions_unlink(v, draft, ".qcow2");
	return err;
}

static int check_room(const struct versions *v)
{
	json_t *pins;
	const int err = directory_names(v->path, ".pin", &pins);
	const bool is_full = json_array_size(pins) >= PINS_MAX;

	json_decref(pins);
	return err ?: is_full ? -ETOOMANYREFS : 0;
}

int pin_add(const struct versions *v, const char *pin, const char *version, const char *digest)
{
	const json_t *found = json_find_named(v->list, version);
	char path[PIN_PATH_MAX];
	json_t *existing;
	int err = is_pin(pin) ? pin_load(v, pin, &existing) : -EPROTO;

	if (!err) {
		err = strcmp(json_get_text(existing, "digest"), digest) != 0 ? -EEXIST : 0;
		json_decref(existing);
	}
	if (err != -ENODATA)
		return err;
	if (!found || strcmp(json_get_text(found, "digest"), digest) != 0)
		return -ENODATA;
	err = check_room(v);
	if (err)
		return err;
	err = state_json_store(manifest_path(v, pin, path), found) ?: create_image(v, pin, found);
	if (err)
		(void)!pin_remove(v, pin);
	return err;
}

int pin_remove(const struct versions *v, const char *pin)
{
	if (!is_pin(pin))
		return -EPROTO;
	return v->dir < 0 ? 0
			  : versions_unlink(v, pin, ".qcow2") ?: versions_unlink(v, pin, ".pin");
}

int pin_find(const struct versions *v, const char *version, char pin[VERSION_NAME_MAX])
{
	json_t *names;
	int found = directory_names(v->path, ".qcow2", &names);

	for (size_t i = 0; !found && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		struct qcow2 q;
		int err;

		if (!is_pin(name))
			continue;
		err = qcow2_open_header(&q, v->dir, name);
		found = err && err != -EBADMSG ? err : !strcmp(q.backing, version);
		(void)snprintf(pin, VERSION_NAME_MAX, "%s", name);
		qcow2_close(&q);
	}
	json_decref(names);
	return found;
}
