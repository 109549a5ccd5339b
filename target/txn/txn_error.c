/* SPDX-License-Identifier: Apache-2.0 */
#include "target/txn/txn_error.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "target/base/json.h"
#include "target/config/config_read.h"

__attribute__((format(printf, 4, 0))) static void error_set(struct txn_error *e,
							    enum txn_error_kind kind,
							    const char *advice, const char *fmt,
							    va_list ap)
{
	assert(kind != TXN_OK);
	if (e->kind)
		return;
	e->kind = kind;
	e->advice = advice ? must_strdup(advice) : NULL;
	if (vasprintf(&e->message, fmt, ap) < 0)
		abort();
}

bool txn_fail(struct txn_error *e, enum txn_error_kind kind, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	error_set(e, kind, NULL, fmt, ap);
	va_end(ap);
	return false;
}

bool txn_fail_advice(struct txn_error *e, enum txn_error_kind kind, const char *advice,
		     const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	error_set(e, kind, advice, fmt, ap);
	va_end(ap);
	return false;
}

bool txn_fail_details(struct txn_error *e, enum txn_error_kind kind, const char *advice,
		      json_t *details)
{
	if (!e->kind)
		e->details = json_incref(details);
	txn_fail_advice(e, kind, advice, "%s",
			json_string_value(json_array_get(details, 0)) ?: "no reason is known");
	json_decref(details);
	return false;
}

bool txn_advise(struct txn_error *e, const char *fmt, ...)
{
	va_list ap;

	assert(e->kind && !e->advice);
	va_start(ap, fmt);
	if (vasprintf(&e->advice, fmt, ap) < 0)
		abort();
	va_end(ap);
	return false;
}

void txn_error_free(struct txn_error *e)
{
	free(e->message);
	free(e->advice);
	json_decref(e->details);
	*e = (struct txn_error){ .kind = TXN_OK };
}

json_t *txn_lines(const char *text)
{
	char *copy = must_strdup(text), *save;
	json_t *lines = json_array();

	for (char *line = strtok_r(copy, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		json_array_append_new(lines, json_text(line));
	free(copy);
	return lines;
}
