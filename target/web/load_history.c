/* SPDX-License-Identifier: Apache-2.0 */
#include "target/web/load_history.h"

#include <stdbool.h>

static bool continues(const struct load_sample *last, const struct load_sample *s)
{
	for (unsigned w = 0; w < LOAD_WAYS; w++)
		if (s->bytes[w] < last->bytes[w] || s->latency[w].sum_ns < last->latency[w].sum_ns)
			return false;
	return last->at_ms && s->at_ms > last->at_ms && s->luns >= last->luns;
}

void load_history_add(struct load_history *h, const struct load_sample *s)
{
	if (continues(&h->last, s)) {
		struct load_point *p = &h->points[h->count++ % LOAD_POINTS];

		p->at_ms = s->at_ms;
		p->span_ms = s->at_ms - h->last.at_ms;
		for (unsigned w = 0; w < LOAD_WAYS; w++) {
			struct latency grown = s->latency[w];

			latency_minus(&grown, &h->last.latency[w]);
			p->way[w].commands = latency_count(&grown);
			p->way[w].bytes = s->bytes[w] - h->last.bytes[w];
			p->way[w].sum_us = grown.sum_ns / 1000;
			p->way[w].p99_us = latency_percentile(&grown, 99) / 1000;
		}
	}
	h->last = *s;
}

static json_t *way_json(const struct load_point *p, enum load_way w)
{
	return json_pack("[IIII]", (json_int_t)p->way[w].commands, (json_int_t)p->way[w].bytes,
			 (json_int_t)p->way[w].sum_us, (json_int_t)p->way[w].p99_us);
}

json_t *load_history_json(const struct load_history *h, uint64_t now_ms)
{
	json_t *points = json_array();

	for (uint64_t i = h->count > LOAD_POINTS ? h->count - LOAD_POINTS : 0; i < h->count; i++) {
		const struct load_point *p = &h->points[i % LOAD_POINTS];

		json_array_append_new(points,
				      json_pack("[IIoo]", (json_int_t)(now_ms - p->at_ms),
						(json_int_t)p->span_ms, way_json(p, LOAD_READ),
						way_json(p, LOAD_WRITE)));
	}
	return json_pack("{s:i, s:o}", "step_ms", LOAD_STEP_MS, "points", points);
}
