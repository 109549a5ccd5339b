/* SPDX-License-Identifier: Apache-2.0 */
/* The hosts that were fenced or preempted, collected from all LUs. */
#include "target/web/page.h"

#include <stdlib.h>

#include "pr/state.h"
#include "target/base/json.h"
#include "target/loop/rcall.h"
#include "target/manage/daemon_state.h"
#include "target/observe/history.h"
#include "target/observe/preempted.h"

struct walk {
	const struct served *served;
	struct preempted **lists; /* one for each LU */
};

/* Without a reservation a host needs no registration, so nobody is shut out. */
static void take_lists(void *arg)
{
	struct walk *w = arg;

	for (unsigned i = 0; i < w->served->nlus; i++) {
		const struct lu *lu = w->served->lus[i];

		if (lu->home == reactor_self() && lu->value->v.pr->type != PR_NONE)
			w->lists[i] = history_preempted(lu);
	}
}

/* One entry for each host and kind of command; it describes the latest of these commands. */
static void host_add(json_t *entries, const struct lu *lu, const struct preempted_host *h)
{
	const json_int_t ms = (json_int_t)(h->how.time_ns / 1000000);
	char key[ISCSI_NAME_MAX + 3];
	json_t *o;

	snprintf(key, sizeof(key), "%d %s", h->how.abort, h->initiator);
	o = json_object_get(entries, key);
	if (!o) {
		o = json_pack("{s:o, s:b, s:[]}", "initiator", json_text(h->initiator), "abort",
			      h->how.abort, "luns");
		if (json_object_set_new_nocheck(entries, key, o))
			return;
	}
	json_array_append_new(json_object_get(o, "luns"), json_text(lu->id.name));
	if (ms < json_integer_value(json_object_get(o, "time_ms")))
		return;
	json_put_int(o, "time_ms", (uint64_t)ms);
	json_put_string(o, "by", h->how.by);
}

json_t *page_preempted(void)
{
	struct walk w = { .served = served() };
	json_t *entries = json_object(), *all = json_array(), *entry;
	const char *key;

	w.lists = (struct preempted **)calloc(w.served->nlus + 1, sizeof(*w.lists));
	if (w.lists)
		rcall_each(take_lists, &w);
	for (unsigned i = 0; w.lists && i < w.served->nlus; i++) {
		for (unsigned k = 0; w.lists[i] && k < w.lists[i]->n; k++)
			host_add(entries, w.served->lus[i], &w.lists[i]->hosts[k]);
		preempted_put(w.lists[i]);
	}
	free((void *)w.lists);
	json_object_foreach(entries, key, entry)
		json_array_append(all, entry);
	json_decref(entries);
	return all;
}
