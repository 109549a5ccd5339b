/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The server's TLS certificate and key: the configured ones, or else a self-signed pair that is
 * created on first use, as certificate.pem and key.pem among the API's files (files.h). Gateways
 * all use the pair in their shared configuration, of which each keeps a copy.
 */
#ifndef TARGET_API_CERTIFICATE_H
#define TARGET_API_CERTIFICATE_H

#include "target/config/config.h"
#include "target/tools/api/api.h"
#include "target/tools/txn/txn_error.h"

enum { CERTIFICATE_PEM_MAX = 32 << 10 }; /* bytes of each file */

struct certificate {
	char chain[CERTIFICATE_PEM_MAX + 1], key[CERTIFICATE_PEM_MAX + 1]; /* PEM */
	char fingerprint[3 * 32]; /* SHA-256 of the first certificate: "AB:CD:..." */
};

/* cfg has the section `api`. Returns false with *e set. Blocks; any thread, any process. */
bool certificate_load(struct certificate *c, const struct api_daemon *d, const struct config *cfg,
		      struct txn_error *e);

#endif
