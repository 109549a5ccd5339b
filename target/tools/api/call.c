/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the call that a request names, checks its arguments, and turns errors into responses. */
#include "target/tools/api/call.h"

#include <string.h>

#include "scsi/limits.h"
#include "target/config/config_text.h"
#include "target/iscsi/name.h"

enum { SIZE_UNIT = 4096 };
#define DISK_SIZE_MAX (1LL << 53) /* as in the configuration */

enum { TAKES_SIZE = 1, TAKES_NAME_AND_NAA = 2, TAKES_NAA = 4, TAKES_PERIOD = 8 };

/* The paths and operations of conf/api/openapi.yaml. */
static const struct route {
	enum api_method method;
	const char *path;
	call_fn *run;
	unsigned takes;
	const char *flag; /* the name of a query parameter that is true or false */
} routes[] = {
	{ API_GET, "v1/status", call_status },
	{ API_GET, "v1/load", call_load, TAKES_PERIOD },
	{ API_GET, "v1/disks", call_list },
	{ API_GET, "v1/disks/{disk}", call_get },
	{ API_PUT, "v1/disks/{disk}", call_create, TAKES_SIZE },
	{ API_DELETE, "v1/disks/{disk}", call_delete, TAKES_NAA, "force" },
	{ API_POST, "v1/disks/{disk}/grow", call_grow, TAKES_SIZE },
	{ API_POST, "v1/disks/{disk}/rename", call_rename, TAKES_NAME_AND_NAA },
	{ API_PUT, "v1/disks/{disk}/hosts/{host}", call_map },
	{ API_DELETE, "v1/disks/{disk}/hosts/{host}", call_unmap, .flag = "force" },
	{ API_GET, "v1/disks/{disk}/snapshots", call_snapshot_list },
	{ API_PUT, "v1/disks/{disk}/snapshots/{snapshot}", call_snapshot_create },
	{ API_DELETE, "v1/disks/{disk}/snapshots/{snapshot}", call_snapshot_delete },
	{ API_POST, "v1/disks/{disk}/snapshots/{snapshot}/rollback", call_rollback,
	  .flag = "resize" },
	{ API_PUT, "v1/disks/{disk}/snapshots/{snapshot}/clones/{clone}", call_clone,
	  .flag = "linked" },
	{ API_GET, "v1/initiators/{initiator}/stale-luns", call_stale_list },
	{ API_DELETE, "v1/initiators/{initiator}/stale-luns/{lun}", call_stale_delete },
};

/* ---- the path -------------------------------------------------------------------------------- */

static bool is_word(const char *text, size_t len, const char *word)
{
	return strlen(word) == len && !memcmp(text, word, len);
}

/* The member of c for a segment of a route's path, or NULL if that is a fixed word. */
static const char **parameter(struct call *c, const char *segment, size_t len)
{
	if (is_word(segment, len, "{disk}"))
		return &c->disk;
	if (is_word(segment, len, "{snapshot}"))
		return &c->snapshot;
	if (is_word(segment, len, "{host}"))
		return &c->host;
	if (is_word(segment, len, "{initiator}"))
		return &c->initiator;
	if (is_word(segment, len, "{lun}"))
		return &c->lun;
	return is_word(segment, len, "{clone}") ? &c->new_name : NULL;
}

/* Also sets the parameters in c, unchecked. */
static bool matches(struct call *c, const char *path, const struct api_request *rq)
{
	unsigned n = 0;

	for (; *path && n < rq->nsegments; n++) {
		const size_t len = strcspn(path, "/");
		const char **value = parameter(c, path, len);

		if (value)
			*value = rq->segments[n];
		else if (!is_word(path, len, rq->segments[n]))
			return false;
		path += len + (path[len] == '/');
	}
	return !*path && n == rq->nsegments;
}

static const struct route *find_route(struct call *c, const struct api_request *rq)
{
	bool known = false;

	for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
		struct call bound = *c;

		if (!matches(&bound, routes[i].path, rq))
			continue;
		if (routes[i].method == rq->method) {
			*c = bound;
			return &routes[i];
		}
		known = true;
	}
	if (known)
		api_fail(c->rs, 405, "method_not_allowed", NULL, "this path has no such method");
	else
		txn_fail(&c->error, TXN_NOT_FOUND, "the API has no such path");
	return NULL;
}

/* ---- the arguments. Messages do not quote them, because they may be any text. ---------------- */

static bool check_name(struct call *c, const char *name, const char *of)
{
	return !name || text_is_lun_name(name) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT,
			"the name of the %s is not valid (expected 1 to %d letters, digits, '.', "
			"'_' and '-', first a letter or digit)",
			of, LU_NAME_MAX);
}

static bool take_size(struct call *c, const json_t *body)
{
	const json_int_t size = json_integer_value(json_object_get(body, "size"));

	c->size = (uint64_t)size;
	return (json_object_size(body) == 1 && size > 0 && size <= DISK_SIZE_MAX &&
		size % SIZE_UNIT == 0) ||
	       txn_fail(
		       &c->error, TXN_BAD_ARGUMENT,
		       "expected the body {\"size\": BYTES}, with a multiple of %d from %d to %lld",
		       SIZE_UNIT, SIZE_UNIT, DISK_SIZE_MAX);
}

static bool is_naa(const char *text)
{
	const size_t len = strlen(text);

	return (len == 16 || len == 32) && strspn(text, "0123456789abcdef") == len;
}

static bool take_name_and_naa(struct call *c, const json_t *body)
{
	c->new_name = json_string_value(json_object_get(body, "name"));
	c->naa = json_string_value(json_object_get(body, "naa"));
	return (json_object_size(body) == 2 && c->new_name && c->naa && is_naa(c->naa)) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT,
			"expected the body {\"name\": NEW, \"naa\": NAA}, with the disk's naa");
}

static bool take_body(struct call *c, const struct route *r, const json_t *body)
{
	if (r->takes & TAKES_SIZE)
		return take_size(c, body);
	if (r->takes & TAKES_NAME_AND_NAA)
		return take_name_and_naa(c, body);
	return !json_object_size(body) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT, "this call takes no body");
}

/* Returns 1 if the parameter is there and valid, else 0. */
static size_t take_seconds(const json_t *query, const char *name, uint64_t *seconds)
{
	const char *text = json_string_value(json_object_get(query, name));

	return text && text_number(text, seconds) && *seconds && *seconds <= INT64_MAX;
}

static bool take_period(struct call *c, const json_t *query)
{
	const size_t valid = take_seconds(query, "since", &c->since) +
			     take_seconds(query, "until", &c->until) +
			     take_seconds(query, "step", &c->step);

	return (valid == json_object_size(query) && (!c->until || c->since < c->until)) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT,
			"expected since and a later until in seconds since 1970, or step in "
			"seconds");
}

static bool take_query(struct call *c, const struct route *r, const json_t *query)
{
	const char *flag = r->flag ? json_string_value(json_object_get(query, r->flag)) : NULL;
	const bool takes_naa = r->takes & TAKES_NAA;

	if (!json_object_size(query))
		return true;
	if (r->takes & TAKES_PERIOD)
		return take_period(c, query);
	if (!r->flag)
		return txn_fail(&c->error, TXN_BAD_ARGUMENT, "this call takes no query");
	c->naa = takes_naa ? json_string_value(json_object_get(query, "naa")) : NULL;
	c->flag = flag && !strcmp(flag, "true");
	c->force = c->flag && !strcmp(r->flag, "force");
	return (json_object_size(query) == (size_t)!!flag + !!c->naa &&
		(!flag || c->flag || !strcmp(flag, "false")) && (!c->naa || is_naa(c->naa))) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT, "expected the query %s=true or %s=false%s",
			r->flag, r->flag, takes_naa ? ", or naa=NAA with the disk's naa" : "");
}

static bool check_initiator(struct call *c)
{
	char name[ISCSI_NAME_MAX + 1];

	return !c->initiator || name_normalize(c->initiator, name) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT,
			"the name of the initiator is not valid (expected an iSCSI name)");
}

static bool take_lun(struct call *c)
{
	return !c->lun || (text_number(c->lun, &c->number) && c->number <= LUN_MAX) ||
	       txn_fail(&c->error, TXN_BAD_ARGUMENT, "expected a LUN number from 0 to %d", LUN_MAX);
}

static bool take_arguments(struct call *c, const struct route *r, const struct api_request *rq)
{
	return take_body(c, r, rq->body) && take_query(c, r, rq->query) &&
	       check_name(c, c->disk, "disk") && check_name(c, c->snapshot, "snapshot") &&
	       check_name(c, c->host, "host") && check_name(c, c->new_name, "new disk") &&
	       check_initiator(c) && take_lun(c);
}

/* ---- running --------------------------------------------------------------------------------- */

/* If each gateway has its own configuration file, this server can change only one. */
static bool check_not_gateway(struct call *c)
{
	bool gateway;

	return call_is_gateway(c, &gateway) &&
	       (!gateway ||
		api_fail(c->rs, 409, "gateways",
			 "give the gateways one configuration with 'holdfast cluster convert'",
			 "this server is a gateway, and a change would not reach the others"));
}

static bool claim_disk(struct call *c, const struct route *r)
{
	c->claim.target = c->token->target;
	c->claim.disk = r->run == call_clone ? c->new_name : c->disk;
	return turn_await_disks(c->disk, c->new_name) ||
	       api_fail(c->rs, 503, "busy", "try again later",
			"an earlier change of this disk has not finished");
}

static unsigned status_of(enum txn_error_kind kind)
{
	switch (kind) {
	case TXN_BAD_ARGUMENT:
		return 400;
	case TXN_NOT_FOUND:
		return 404;
	case TXN_EXISTS:
	case TXN_NEEDS_FORCE:
	case TXN_REFUSED:
	case TXN_INVALID:
	case TXN_CONFLICT:
		return 409;
	case TXN_UNFINISHED:
	case TXN_UNREACHABLE:
	case TXN_TIMEOUT:
		return 503;
	default:
		return 500;
	}
}

void api_call(const struct api_daemon *d, const struct api_request *rq, struct api_response *rs)
{
	struct call c = { .daemon = d, .token = rq->token, .rs = rs };
	const struct route *r = find_route(&c, rq);
	json_t *body = NULL;

	if (r && take_arguments(&c, r, rq) &&
	    (r->method == API_GET || (check_not_gateway(&c) && claim_disk(&c, r))))
		body = r->run(&c);
	if (body) {
		*rs = (struct api_response){ rs->status ?: 200, body };
	} else if (!rs->body) {
		txn_fail(&c.error, TXN_FAILED, "the daemon's answer is incomplete");
		*rs = (struct api_response){ status_of(c.error.kind), txn_error_json(&c.error) };
	}
	txn_error_free(&c.error);
}
