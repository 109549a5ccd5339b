/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *const code_names[] = {
	[ERROR_FAILED] = "failed",	     [ERROR_REFUSED] = "refused",
	[ERROR_NOT_FOUND] = "not_found",     [ERROR_BAD_REQUEST] = "bad_request",
	[ERROR_EXISTS] = "exists",	     [ERROR_CONFLICT] = "conflict",
	[ERROR_NEEDS_FORCE] = "needs_force", [ERROR_BACKEND] = "backend",
	[ERROR_TIMEOUT] = "timeout",	     [ERROR_INTERNAL] = "internal",
	[ERROR_CANCELLED] = "failed",
};

const char *error_code_name(enum error_code code)
{
	return code_names[code];
}

enum error_code error_code_named(const char *name)
{
	for (unsigned code = 0; code < sizeof(code_names) / sizeof(*code_names); code++)
		if (!strcmp(name, code_names[code]))
			return (enum error_code)code;
	return ERROR_FAILED;
}

int error_set(struct error *e, int err, enum error_code code, const char *hint, const char *fmt,
	      ...)
{
	va_list ap;

	e->code = code;
	e->hint = hint;
	va_start(ap, fmt);
	(void)vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	return err;
}

int error_set_io(struct error *e, int err, const char *verb, const char *path)
{
	return error_set(e, err, ERROR_FAILED, NULL, "cannot %s %s: %s", verb, path,
			 strerror(-err));
}
