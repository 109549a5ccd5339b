/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A request of the API, from its text to the call. The input is "METHOD URL\nAUTHORIZATION\nBODY".
 * What the HTTP process accepts must reach the call unchanged, and every refusal has a code.
 *
 * If the input begins with '!', the HTTP process is compromised: the first line is followed by
 * records (offset in 2 bytes, length in 1, value in 1) that overwrite parts of its message.
 */
#include <stdlib.h>
#include <string.h>

#include "target/tools/api/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool ok)
{
	if (!ok)
		abort();
}

/* Frees it, too. Without a daemon no request can succeed. */
static void check_refusal(struct api_response *rs)
{
	const json_t *error = json_object_get(rs->body, "error");

	require(rs->status >= 400 && rs->status < 600 &&
		json_is_string(json_object_get(error, "code")) &&
		json_is_string(json_object_get(error, "message")));
	json_decref(rs->body);
}

static const struct api_daemon server = { .config = "/dev/null/holdfast.yaml",
					  .state_dir = "/dev/null",
					  .control = "/dev/null/control.sock" };

static void call(struct api_request *rq)
{
	static const struct api_token token = { .name = "fuzz",
						.target = "iqn.2026-11.com.example:a",
						.directory = "/dev/null/disks",
						.role = API_ROLE_PROVISION };
	struct api_response rs = { 0 };

	for (unsigned i = 0; i < rq->nsegments; i++)
		require(strlen(rq->segments[i]) <= API_TEXT_MAX);
	rq->token = &token;
	api_call(&server, rq, &rs);
	check_refusal(&rs);
}

static void overwrite(struct api_message *m, const uint8_t *at, const uint8_t *end)
{
	for (; end - at >= 4; at += 4) {
		const size_t offset = (size_t)(at[0] << 8 | at[1]) % sizeof(*m);
		const size_t len = at[2] + 1U, room = sizeof(*m) - offset;

		memset((char *)m + offset, at[3], len < room ? len : room);
	}
}

static void check_same_body(const struct api_request *rq, const struct api_input *in)
{
	json_t *sent = in->body_len ? json_loadb(in->body, in->body_len, 0, NULL) : json_object();

	require(json_equal(sent, rq->body));
	json_decref(sent);
}

static void receive(const struct api_message *m, const struct api_input *unchanged)
{
	struct api_request rq;
	struct api_token token;
	const bool valid = api_message_decode(m, &rq);

	if (unchanged) {
		require(valid);
		check_same_body(&rq, unchanged);
	}
	if (valid) {
		require(!api_token_verify(&server, m->token, &token,
					  &(struct txn_error){ TXN_OK }));
		call(&rq);
	}
	api_request_free(&rq);
}

/* Cuts off the text up to the delimiter, or else up to its NUL. */
static const char *field(char **at, const char *end, const char *delimiter)
{
	char *start = *at;

	*at += strcspn(start, delimiter);
	**at = '\0';
	*at += *at < end;
	return start;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const bool compromised = size && *data == '!';
	char *text = calloc(size + 1, 1), *at, *end;
	struct api_message *m = malloc(sizeof(*m));
	struct api_response rs = { 0 };
	struct api_input in = { 0 };

	require(text && m);
	memcpy(text, data, size);
	at = text + compromised;
	end = text + size;
	in.method = field(&at, end, " ");
	in.url = field(&at, end, "\n");
	if (!compromised) {
		in.authorization = field(&at, end, "\n");
		in.body = at;
		in.body_len = (size_t)(end - at);
	}
	if (!api_message_encode(m, &in, &rs)) {
		check_refusal(&rs);
	} else if (compromised) {
		overwrite(m, (uint8_t *)at, (uint8_t *)end);
		receive(m, NULL);
	} else {
		receive(m, &in);
	}
	free(m);
	free(text);
	return 0;
}
