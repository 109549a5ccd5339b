/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_progress.h"

#include <stdbool.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "target/base/size_text.h"

enum { TERMINAL_MS = 250, LOG_MS = 60000 };

static uint64_t now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

void cli_progress_show(struct cli_progress *p, uint64_t done, uint64_t total)
{
	const bool terminal = isatty(STDERR_FILENO), first = !p->next_ms;
	const uint64_t now = now_ms();
	char line[128], a[32], b[32];

	if (now < p->next_ms)
		return;
	p->next_ms = now + (terminal ? TERMINAL_MS : LOG_MS);
	if (first) /* a short command shows nothing */
		return;
	size_text(done, a, sizeof(a));
	if (total)
		(void)snprintf(line, sizeof(line), "%s: %s of %s (%u %%)", p->what, a,
			       size_text(total, b, sizeof(b)),
			       (unsigned)(100.0 * (double)done / (double)total));
	else
		(void)snprintf(line, sizeof(line), "%s%s%s", p->what, done ? ": " : "",
			       done ? a : "");
	if (terminal)
		p->width = fprintf(stderr, "\r%-*s", p->width, line) - 1;
	else
		(void)fprintf(stderr, "%s\n", line);
}

void cli_progress_clear(struct cli_progress *p)
{
	if (p->width > 0)
		(void)fprintf(stderr, "\r%*s\r", p->width, "");
	p->width = 0;
}
