/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/state_json.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/state/state_file.h"

int state_json_load(const char *file, const char *member, int version, json_t **out)
{
	FILE *in = fopen(file, "re");
	json_int_t found;
	int err = 0;

	*out = NULL;
	if (!in)
		return -errno;
	*out = json_loadf(in, 0, NULL);
	found = json_integer_value(json_object_get(*out, member));
	if (ferror(in))
		err = -EIO;
	else if (found < 1)
		err = -EBADMSG;
	else if (found > version)
		err = -EPROTONOSUPPORT;
	(void)fclose(in);
	if (err) {
		json_decref(*out);
		*out = NULL;
	}
	return err;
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
