/* SPDX-License-Identifier: Apache-2.0 */
/* A step_world whose copy manager parses the list and then gives the outcome that a test chose. */
#ifndef TESTS_COPY_WORLD_H
#define TESTS_COPY_WORLD_H

#include "scsi/copy.h"
#include "scsi/wire.h"
#include "tests/unit/step_world.h"

struct copy_world {
	struct step_world w; /* first: the hook casts */
	struct copy_outcome outcome;
	const struct copy_result *result; /* for the reports */
	bool parsed;
	struct odx_list odx;
	struct xcopy_list xcopy;
};

static inline void copy_world_manage(struct step_world *w)
{
	struct copy_world *s = (struct copy_world *)w;
	enum copy_command command = copy_command_of(&w->c);

	if (command == COPY_RECEIVE_TOKEN_INFO || command == COPY_RECEIVE_STATUS) {
		copy_report(&w->c, &w->v, s->result);
		return;
	}
	s->parsed = command == COPY_EXTENDED_COPY ? xcopy_parse(&w->c, &s->xcopy)
						  : odx_parse(&w->c, &w->v, &s->odx);
	if (s->parsed)
		copy_answer(&w->c, &w->v, &s->outcome);
}

/* The LU has 1 TiB; the copy commands do no I/O here. */
static inline void copy_world_init(struct copy_world *s)
{
	memset(s, 0, sizeof(*s));
	world_init(&s->w);
	s->w.v.copy_offload = true;
	s->w.v.caps.size = 1ULL << 40;
	s->w.copy = copy_world_manage;
}

/* The answer in the last trace, without the steps before it and without `want`. */
static inline const char *copy_world_answer(struct copy_world *s)
{
	char *want = strstr(s->w.trace, " want="), *step = strrchr(s->w.trace, ';');

	if (want)
		*want = 0;
	return step ? step + 2 : s->w.trace;
}

/* Sends opcode 83h with a parameter list, and gives the answer. */
static inline const char *copy_world_send(struct copy_world *s, uint8_t sa, const uint8_t *list,
					  uint32_t len)
{
	const uint8_t cdb[16] = { 0x83, sa, [10] = B4(len) };

	s->parsed = false;
	world_run(&s->w, cdb, sizeof(cdb), OUT, len, list);
	return copy_world_answer(s);
}

/* Sends opcode 84h, and gives the answer. */
static inline const char *copy_world_receive(struct copy_world *s, uint8_t sa, uint32_t alloc)
{
	const uint8_t cdb[16] = { 0x84, sa, [10] = B4(alloc) };

	world_run(&s->w, cdb, sizeof(cdb), IN, alloc, NULL);
	return copy_world_answer(s);
}

#define ANSWER(got, want) CU_ASSERT(world_trace_is((got), (want), __LINE__))

#endif
