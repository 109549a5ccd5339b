/* SPDX-License-Identifier: Apache-2.0 */
/* Records the verdict and the transcript of the check that is running. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "target/tools/doctor/doctor.h"

/* Sets verdict and text, unless the verdict is as bad already. A pass keeps its first text. */
static void set_verdict(struct doctor *d, enum verdict v, const char *fmt, va_list ap)
{
	struct result *r = d->now;

	if (!r || (v == PASS ? r->verdict != PASS || r->text[0] : v <= r->verdict))
		return;
	r->verdict = v;
	vsnprintf(r->text, sizeof(r->text), fmt, ap);
}

#define VERDICT(name, verdict)                                    \
	void check_##name(struct doctor *d, const char *fmt, ...) \
	{                                                         \
		va_list ap;                                       \
                                                                  \
		va_start(ap, fmt);                                \
		set_verdict(d, verdict, fmt, ap);                 \
		va_end(ap);                                       \
	}
VERDICT(fail, FAIL)
VERDICT(warn, WARN)
VERDICT(skip, SKIPPED)
VERDICT(note, PASS)

void check_line(struct doctor *d, const char *node, const char *sent, const char *answer, double ms)
{
	struct result *r = d->now;
	struct line *l;

	if (!r)
		return;
	l = realloc(r->lines, (r->nlines + 1) * sizeof(*l));
	if (!l)
		abort();
	r->lines = l;
	l += r->nlines++;
	snprintf(l->node, sizeof(l->node), "%s", node);
	snprintf(l->sent, sizeof(l->sent), "%s", sent);
	snprintf(l->answer, sizeof(l->answer), "%s", answer);
	l->ms = ms;
}
