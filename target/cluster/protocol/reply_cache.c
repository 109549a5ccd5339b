/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cluster/protocol/reply_cache.h"

#include <stdlib.h>
#include <string.h>

#include "target/base/mutate.h"

void once_keep(struct once *o, const struct once_answer *a)
{
	if (o->n == ONCE_MAX)
		memmove(o->v, o->v + 1, --o->n * sizeof(*o->v));
	if (o->n == o->room) {
		unsigned room = o->room ? 2 * o->room : 16;
		struct once_answer *more = realloc(o->v, room * sizeof(*more));

		if (!more)
			return; /* as good as can be: the answer is on its way */
		o->v = more;
		o->room = room;
	}
	o->v[o->n++] = *a;
}

const struct once_answer *once_find(const struct once *o, uint64_t from, uint64_t number)
{
	static const struct once_answer late = { .status = SAM_BUSY };

	for (unsigned i = 0; i < o->n && !MUTATION(MUT_PASSED_TWICE); i++)
		if (o->v[i].from == from && o->v[i].number == number)
			return &o->v[i];
	for (unsigned i = 0; i < o->naskers && !MUTATION(MUT_PASSED_LATE); i++)
		if (o->askers[i].from == from)
			return number < o->askers[i].lowest ? &late : NULL;
	return NULL;
}

static void asker_note(struct once *o, uint64_t from, uint64_t lowest)
{
	struct once_asker is = { from, lowest };
	unsigned at = 0;

	while (at < o->naskers && o->askers[at].from != from)
		at++;
	if (at < o->naskers && o->askers[at].lowest > lowest)
		is = o->askers[at]; /* a message that was overtaken */
	if (at == o->naskers && at < ONCE_ASKERS)
		o->naskers++;
	else if (at == ONCE_ASKERS)
		at--;
	memmove(o->askers + 1, o->askers, at * sizeof(is));
	o->askers[0] = is;
}

void once_forget(struct once *o, uint64_t from, uint64_t lowest)
{
	unsigned kept = 0;

	asker_note(o, from, lowest);
	for (unsigned i = 0; i < o->n; i++)
		if (o->v[i].from != from || o->v[i].number >= lowest)
			o->v[kept++] = o->v[i];
	o->n = kept;
}

void once_free(struct once *o)
{
	free(o->v);
	*o = (struct once){ 0 };
}
