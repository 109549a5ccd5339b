/* SPDX-License-Identifier: Apache-2.0 */
/* Part of query.h: the hosts that were fenced or preempted, collected from all LUs. */
#include "target/admin/status/query.h"

#include "target/runtime/base/json.h"
#include "target/serve/observe/preempted.h"

/* One entry for each host and kind of command; it describes the latest of these commands. */
static void host_add(void *entries, const struct lu *lu, const struct preempted_host *h)
{
	const json_int_t ms = (json_int_t)(h->how.time_ns / 1000000);
	char key[ISCSI_NAME_MAX + 3];
	json_t *o;

	(void)snprintf(key, sizeof(key), "%d %s", h->how.abort, h->initiator);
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

json_t *query_preempted_json(void)
{
	json_t *entries = json_object(), *all = json_array(), *entry;
	const char *key;

	/* Without a reservation a host needs no registration, so nobody is shut out. */
	query_preempted(true, host_add, entries);
	json_object_foreach(entries, key, entry)
		json_array_append(all, entry);
	json_decref(entries);
	return all;
}
