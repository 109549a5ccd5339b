/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The management API, between the server and its calls. The server (holdfast-api(8)) has two
 * processes: an unprivileged one parses TLS, HTTP and JSON (http.h), and the privileged one checks
 * the token and runs the call (dispatch.h). conf/api/openapi.yaml describes the calls.
 */
#ifndef TARGET_API_H
#define TARGET_API_H

#include <jansson.h>
#include <limits.h>
#include <stdint.h>

enum {
	API_SEGMENTS_MAX = 8, /* of a path */
	API_TEXT_MAX = 255,   /* bytes of a segment, or of a name or string in a request */
	API_VALUES_MAX = 64,  /* values in the query and the body together */
	API_TOKEN_NAME_MAX = 63,
	API_OTHER_DIRECTORIES_MAX = 3,
};

enum api_method { API_GET, API_POST, API_PUT, API_PATCH, API_DELETE, API_METHODS };
enum api_role { API_ROLE_READ, API_ROLE_PROVISION };

/* What a token grants. Exactly one of `directory` and `pool` is not "". */
struct api_token {
	char name[API_TOKEN_NAME_MAX + 1];
	char target[API_TEXT_MAX + 1]; /* its full name; it may have been removed since */
	char directory[PATH_MAX];      /* absolute, without symbolic links or a final slash */
	/* To which some of its disks were moved. Those that are not in use are "". */
	char other_directories[API_OTHER_DIRECTORIES_MAX][PATH_MAX];
	char pool[API_TEXT_MAX + 1];
	char ceph_conf[PATH_MAX], user[API_TEXT_MAX + 1]; /* for the pool; "": a LUN's default */
	uint64_t quota; /* bytes, for the sum of the sizes of its disks; 0: no limit */
	enum api_role role;
	bool shared; /* it comes from the shared configuration of gateways */
};

/*
 * All texts are UTF-8 without NUL, and at most API_TEXT_MAX bytes long. Apart from that they are
 * arbitrary: a segment may be empty, be "..", or contain slashes and control characters.
 */
struct api_request {
	enum api_method method;
	const char *segments[API_SEGMENTS_MAX]; /* decoded: "/v1/a%2Fb" gives "v1" and "a/b" */
	unsigned nsegments;
	json_t *query; /* an object of strings; never NULL */
	/* An object of strings, integers, booleans and arrays of strings; empty without a body. */
	json_t *body;
	const struct api_token *token; /* valid; its role is "provision" unless this is a GET */
};

struct api_response {
	unsigned status; /* HTTP */
	json_t *body;	 /* owned; NULL: none */
};

/* The daemon that the server manages. */
struct api_daemon {
	const char *config;    /* absolute path of the configuration file */
	const char *state_dir; /* as configured when the server started */
	const char *control;   /* the path of its socket */
	bool gateway;	       /* its file has the section `cluster` */
};

/*
 * Sets the response to {"error": {"code", "message", "advice"}}; advice may be NULL. Returns false.
 * Any thread.
 */
bool api_fail(struct api_response *rs, unsigned status, const char *code, const char *advice,
	      const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/*
 * Runs a call and fills *rs, which is zeroed. The arguments are borrowed. It may block. GET
 * requests run on several threads at once, also during a change. All others need the turn (turn.h),
 * and the server logs each with its token, path, body and status.
 */
void api_call(const struct api_daemon *d, const struct api_request *rq, struct api_response *rs);

#endif
