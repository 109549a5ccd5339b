/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A request on its way from the HTTP process to the privileged one. It has a fixed size and no
 * pointers, so the receiver needs no parser. Both ends are the same program, so it has no version.
 * No I/O; any thread.
 */
#ifndef TARGET_API_MESSAGE_H
#define TARGET_API_MESSAGE_H

#include "target/tools/api/api.h"
#include "target/tools/api/token.h"

enum { API_BODY_MAX = 16 << 10, API_PEER_MAX = 63 }; /* bytes */

enum api_value_kind {
	API_QUERY, /* a parameter of the URL; the others are members of the body */
	API_STRING,
	API_INTEGER,
	API_BOOLEAN,
	API_ARRAY, /* its items follow */
	API_ITEM,  /* a string */
};

struct api_value {
	int64_t number;
	uint8_t kind; /* enum api_value_kind */
	char name[API_TEXT_MAX + 1], text[API_TEXT_MAX + 1];
};

struct api_message {
	uint8_t method; /* enum api_method */
	uint8_t nsegments, nvalues;
	char peer[API_PEER_MAX + 1];	    /* the client's address, for the log only */
	char token[API_TOKEN_TEXT_MAX + 1]; /* "": none, or a malformed one */
	char segments[API_SEGMENTS_MAX][API_TEXT_MAX + 1];
	struct api_value values[API_VALUES_MAX];
};

/* A request as the client sent it. */
struct api_input {
	const char *method;
	const char *url;	   /* path and query, percent-encoded */
	const char *authorization; /* the header's value, or NULL */
	const char *body;
	size_t body_len;
};

extern const char *const api_method_names[API_METHODS];

/* In the HTTP process: fills *m, except for `peer`. Returns false with *rs set. */
bool api_message_encode(struct api_message *m, const struct api_input *in, struct api_response *rs);

/*
 * In the privileged process: *m may be any bytes. Returns whether it is well-formed, and only then
 * may its members be used. The request has no token yet, and points into *m. In any case
 * api_request_free() is due.
 */
bool api_message_decode(const struct api_message *m, struct api_request *rq);
void api_request_free(struct api_request *rq);

#endif
