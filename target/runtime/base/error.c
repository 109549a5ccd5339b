/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int error_set(struct error *e, int err, const char *code, const char *hint, const char *fmt, ...)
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
	return error_set(e, err, "failed", NULL, "cannot %s %s: %s", verb, path, strerror(-err));
}
