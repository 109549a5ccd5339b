/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to holdfastd over its control socket. */
#ifndef TARGET_API_CONTROL_CLIENT_H
#define TARGET_API_CONTROL_CLIENT_H

#include <jansson.h>

/* The `request` of struct api_daemon. socket_path: a string. Any thread. */
json_t *api_control_request(void *socket_path, json_t *rq);

#endif
