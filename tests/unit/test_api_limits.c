/* SPDX-License-Identifier: Apache-2.0 */
/* The API's bounds: rates on a virtual clock, and messages between its two processes. */
#include <string.h>

#include "target/tools/api/message.h"
#include "target/tools/api/rate_limit.h"
#include "tests/unit/unit.h"

#define SECOND 1000000000ULL

static struct api_message message;

static unsigned allowed(struct api_rate_limit *l, const char *address, uint64_t now_ns)
{
	unsigned n = 0;

	while (n < 100000 && api_rate_take(l, address, now_ns))
		n++;
	return n;
}

static void test_rate(void)
{
	static struct api_rate_limit l = { .per_second = 200 };

	CU_ASSERT_EQUAL(allowed(&l, "192.0.2.1", SECOND), 1000);
	CU_ASSERT_EQUAL(allowed(&l, "192.0.2.2", SECOND), 1000);
	CU_ASSERT_EQUAL(allowed(&l, "192.0.2.1", 2 * SECOND), 200);
	CU_ASSERT_EQUAL(allowed(&l, "192.0.2.1", 2 * SECOND + SECOND / 200), 1);
	CU_ASSERT_EQUAL(allowed(&l, "192.0.2.1", 3600 * SECOND), 1000);
}

/* Returns the status of the refusal, or 0. */
static unsigned encode(const char *method, const char *url, const char *body)
{
	const struct api_input in = { method, url, "bearer  abc", body, strlen(body) };
	struct api_response rs = { 0 };
	const bool ok = api_message_encode(&message, &in, &rs);

	CU_ASSERT_EQUAL(ok, !rs.status);
	json_decref(rs.body);
	return rs.status;
}

static bool decodes(void)
{
	struct api_request rq;
	const bool ok = api_message_decode(&message, &rq);

	api_request_free(&rq);
	return ok;
}

static bool equals(const json_t *value, const char *text)
{
	json_t *expected = json_loads(text, 0, NULL);
	const bool same = json_equal(value, expected);

	json_decref(expected);
	return same;
}

static void test_round_trip(void)
{
	static const char body[] = "{\"s\": \"x\", \"l\": [\"a\", \"b\"], \"n\": -7, \"b\": true}";
	struct api_request rq;

	CU_ASSERT_EQUAL(encode("PUT", "/v1/a%2Fb%3f/../?force=true&x=%26&y", body), 0);
	CU_ASSERT_FATAL(api_message_decode(&message, &rq) && rq.nsegments == 4);
	CU_ASSERT_EQUAL(rq.method, API_PUT);
	CU_ASSERT_STRING_EQUAL(message.token, "abc");
	CU_ASSERT_STRING_EQUAL(rq.segments[1], "a/b?");
	CU_ASSERT_STRING_EQUAL(rq.segments[2], "..");
	CU_ASSERT_STRING_EQUAL(rq.segments[3], "");
	CU_ASSERT(equals(rq.query, "{\"force\": \"true\", \"x\": \"&\", \"y\": \"\"}"));
	CU_ASSERT(equals(rq.body, body));
	api_request_free(&rq);
}

static void test_malformed_requests(void)
{
	static const char *const urls[] = { "",	    "v1",	 "/%",	"/%4",	 "/%zz",     "/%00",
					    "/%ff", "/?a=1&a=2", "/?%", "/\xc3", "/////////" };
	static const char *const bodies[] = { "{",
					      "[]",
					      "{\"a\": null}",
					      "{\"a\": 1.5}",
					      "{\"a\": {}}",
					      "{\"a\": [1]}",
					      "{} {}",
					      "{\"a\": 1, \"a\": 1}",
					      "{\"a\": \"\\u0000\"}" };

	CU_ASSERT_EQUAL(encode("TRACE", "/", ""), 405);
	for (unsigned i = 0; i < sizeof(urls) / sizeof(urls[0]); i++)
		CU_ASSERT_EQUAL(encode("GET", urls[i], ""), 400);
	for (unsigned i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++)
		CU_ASSERT_EQUAL(encode("PUT", "/", bodies[i]), 400);
}

static void test_sizes(void)
{
	for (int over = 0; over <= 1; over++) {
		char text[1024];
		int n;

		snprintf(text, sizeof(text), "/%0*d", API_TEXT_MAX + over, 0);
		CU_ASSERT_EQUAL(encode("GET", text, ""), over ? 400 : 0);
		snprintf(text, sizeof(text), "{\"a\": \"%0*d\"}", API_TEXT_MAX + over, 0);
		CU_ASSERT_EQUAL(encode("PUT", "/", text), over ? 400 : 0);
		n = snprintf(text, sizeof(text), "/?");
		for (int i = 0; i < API_VALUES_MAX + over; i++)
			n += snprintf(text + n, sizeof(text) - (size_t)n, "p%d&", i);
		CU_ASSERT_EQUAL(encode("GET", text, ""), over ? 413 : 0);
	}
}

/* The privileged process refuses a good message after this change. */
#define DAMAGED(change)                                                           \
	do {                                                                      \
		CU_ASSERT(!encode("PUT", "/a", "{\"a\": [\"b\"]}") && decodes()); \
		(change);                                                         \
		CU_ASSERT(!decodes());                                            \
	} while (0)
#define FILL(array) memset(array, 'x', sizeof(array))

static void test_compromised_sender(void)
{
	DAMAGED(message.method = API_METHODS);
	DAMAGED(message.nsegments = API_SEGMENTS_MAX + 1);
	DAMAGED(message.nvalues = API_VALUES_MAX + 1);
	DAMAGED(FILL(message.peer));
	DAMAGED(FILL(message.token));
	DAMAGED(FILL(message.segments[0]));
	DAMAGED(FILL(message.values[0].name));
	DAMAGED(FILL(message.values[1].text));
	DAMAGED(message.segments[0][0] = '\xff');
	DAMAGED(message.values[0].name[0] = '\xff');
	DAMAGED(message.values[1].text[0] = '\xff');
	DAMAGED(message.values[0].kind = API_STRING);
	DAMAGED(message.values[1].kind = API_ITEM + 1);
}

UNIT_MAIN("api_limits", UNIT(test_rate), UNIT(test_round_trip), UNIT(test_malformed_requests),
	  UNIT(test_sizes), UNIT(test_compromised_sender))
