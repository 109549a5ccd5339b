/* SPDX-License-Identifier: Apache-2.0 */
/* Samples the load for the charts, whether or not a page is open. */
#include "target/web/page.h"

#include <stdlib.h>
#include <time.h>

#include "target/control/query.h"
#include "target/loop/visit.h"
#include "target/web/load_history.h"

static struct load_history history;

static void sample(void)
{
	struct load_sample s = { 0 };
	struct query_lu *v = query_lus(NULL, &s.luns);

	if (!v)
		return;
	s.at_ms = reactor_now_ms();
	for (const struct query_lu *q = v; q < v + s.luns; q++) {
		s.bytes[LOAD_READ] += q->totals.bytes[IO_READ];
		s.bytes[LOAD_WRITE] += q->totals.bytes[IO_WRITE];
		latency_plus(&s.latency[LOAD_READ], &q->totals.latency[OP_DIR_IN]);
		latency_plus(&s.latency[LOAD_WRITE], &q->totals.latency[OP_DIR_OUT]);
	}
	free(v);
	load_history_add(&history, &s);
}

int page_load_tick(void)
{
	static uint64_t due_ms;
	const uint64_t now = reactor_now_ms();

	if (now >= due_ms) {
		struct visit visit;

		visit_begin(&visit);
		sample();
		visit_end(&visit);
		due_ms = now + LOAD_STEP_MS;
	}
	return (int)(due_ms - now);
}

char *page_load(size_t *len)
{
	json_t *o = load_history_json(&history, reactor_now_ms());

	json_put_int(o, "time_ms", (uint64_t)time(NULL) * 1000);
	return page_text(o, len);
}
