/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The takeover check: could this gateway open each shared LUN now, and fence its owner? It uses new
 * clients of Ceph, as a restarted daemon would, one for each ceph.conf and user. It takes no lock,
 * sets no watch and changes nothing in Ceph, but otherwise runs the code of a real opening
 * (image_check()).
 *
 * The result only informs administrators and their commands (admin.h). A failover ignores it,
 * because it may be a minute old.
 */
#ifndef TARGET_CLUSTER_TAKEOVER_CHECK_H
#define TARGET_CLUSTER_TAKEOVER_CHECK_H

struct config;

/*
 * Checks the LUNs of cfg, and publishes the result (takeover_result.h). proceed() is called before
 * each LUN; false ends the check without a result. Returns whether all LUNs were checked and have
 * passed. Blocks. The standby thread only.
 */
bool takeover_check(const struct config *cfg, bool (*proceed)(void));

#endif
