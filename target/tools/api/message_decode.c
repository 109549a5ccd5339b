/* SPDX-License-Identifier: Apache-2.0 */
/* The part of message.h that runs with privileges. It assumes that the sender is compromised. */
#include <string.h>

#include "target/tools/api/message.h"

#define TERMINATED(array) (memchr(array, 0, sizeof(array)) != NULL)

const char *const api_method_names[API_METHODS] = { "GET", "POST", "PUT", "PATCH", "DELETE" };

/* *array: the one that takes items, or NULL. Jansson refuses texts that are not UTF-8. */
static bool put_value(struct api_request *rq, const struct api_value *v, json_t **array)
{
	json_t *open = *array;

	*array = NULL;
	if (!TERMINATED(v->name) || !TERMINATED(v->text))
		return false;
	switch (v->kind) {
	case API_QUERY:
		return !json_object_set_new(rq->query, v->name, json_string(v->text));
	case API_STRING:
		return !json_object_set_new(rq->body, v->name, json_string(v->text));
	case API_INTEGER:
		return !json_object_set_new(rq->body, v->name, json_integer(v->number));
	case API_BOOLEAN:
		return !json_object_set_new(rq->body, v->name, json_boolean(v->number));
	case API_ARRAY:
		*array = json_array();
		return !json_object_set_new(rq->body, v->name, *array);
	case API_ITEM:
		*array = open;
		return open && !json_array_append_new(open, json_string(v->text));
	default:
		return false;
	}
}

bool api_message_decode(const struct api_message *m, struct api_request *rq)
{
	json_t *array = NULL;

	*rq = (struct api_request){ .query = json_object(), .body = json_object() };
	if (m->method >= API_METHODS || m->nsegments > API_SEGMENTS_MAX ||
	    m->nvalues > API_VALUES_MAX || !TERMINATED(m->peer) || !TERMINATED(m->token))
		return false;
	rq->method = m->method;
	for (unsigned i = 0; i < m->nsegments; i++) {
		json_t *utf8 = TERMINATED(m->segments[i]) ? json_string(m->segments[i]) : NULL;

		if (!utf8)
			return false;
		json_decref(utf8);
		rq->segments[rq->nsegments++] = m->segments[i];
	}
	for (unsigned i = 0; i < m->nvalues; i++)
		if (!put_value(rq, &m->values[i], &array))
			return false;
	return true;
}

void api_request_free(struct api_request *rq)
{
	json_decref(rq->query);
	json_decref(rq->body);
}
