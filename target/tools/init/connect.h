/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The script with which a host logs in to its targets, for `init` and `host script`. Any thread;
 * aborts without memory.
 */
#ifndef TARGET_INIT_CONNECT_H
#define TARGET_INIT_CONNECT_H

#include "target/tools/init/plan.h"

/*
 * logins: the result of "host logins" (holdfast-control(7)). With INIT_NO_PLATFORM, the host's IQN
 * selects the platform. Returns a new object with `extension` ("sh" or "ps1") and `text`, which
 * contains the host's secrets; or NULL with *e set, if the host could not log in.
 */
json_t *init_script(const json_t *logins, enum init_platform platform, struct txn_error *e);
/*
 * Turns `logins` into those of the temporary LUN `lun`; with NULL, into those of all temporary LUNs
 * if the host has no other target. Their script logs in once, on one path. Returns false with *e
 * set if the host has no such LUN.
 */
bool init_select_temporary(json_t *logins, const char *lun, struct txn_error *e);
/*
 * Leaves in `logins` only the portals with an address in one of the networks, and the targets that
 * have such a portal. given: networks with commas, or NULL for the host's key script_networks.
 * Returns false with *e set if a network is invalid or has no portal.
 */
bool init_limit_logins(json_t *logins, const char *given, struct txn_error *e);
/* Prints, as comments, how to run that script on its host from a file with this name. */
void init_print_usage(FILE *out, const json_t *script, const char *file);

#endif
