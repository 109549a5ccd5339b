/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/state_json.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/state/state_file.h"

/* Drops *object unless it returns 0. err: of reading it. */
static int check_version(json_t **object, const char *member, int version, int err)
{
	const json_int_t found = json_integer_value(json_object_get(*object, member));

	if (!err && found < 1)
		err = -EBADMSG;
	else if (!err && found > version)
		err = -EPROTONOSUPPORT;
	if (err) {
		json_decref(*object);
		*object = NULL;
	}
	return err;
}

int state_json_load(const char *file, const char *member, int version, json_t **out)
{
	FILE *in = fopen(file, "re");
	int err;

	*out = NULL;
	if (!in)
		return -errno;
	*out = json_loadf(in, 0, NULL);
	err = ferror(in) ? -EIO : 0;
	(void)fclose(in);
	return check_version(out, member, version, err);
}

int state_json_parse(const char *text, const char *member, int version, json_t **out)
{
	*out = json_loads(text, 0, NULL);
	return check_version(out, member, version, 0);
}

int state_json_store(const char *file, const json_t *object)
{
	char *text = json_dumps(object, 0);
	const int err = text ? state_replace_durably(file, text, strlen(text)) : -ENOMEM;

	free(text);
	return err;
}

const char *state_json_problem(int err)
{
	switch (err) {
	case -EBADMSG:
		return "is damaged";
	case -EPROTONOSUPPORT:
		return "was written by a later version of Holdfast";
	case -EACCES:
		return "may not be read by the daemon's user";
	default:
		return "cannot be read";
	}
}
