/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on a cluster's shared configuration as a whole. They are used like those of ops.h. */
#ifndef TARGET_TXN_CLUSTER_H
#define TARGET_TXN_CLUSTER_H

#include "target/tools/txn/txn.h"

/*
 * For whoever puts the secrets into Ceph. Such capabilities cover all namespaces, and the gateways'
 * user may not list them. A key for encryption would have to be copied to each gateway.
 */
#define TXN_SECRETS_WARNING                                                                    \
	"any Ceph user whose osd capability names no pool, even 'profile rbd-read-only', can " \
	"read the CHAP secrets and private keys in the state pool: check 'ceph auth ls' "      \
	"(docs/gateways.md)"

/*
 * Makes the hosts, targets and backup jobs of this gateway's file the shared configuration, unless
 * there is one. Then it removes them from the file. Can be repeated, also on the other gateways.
 */
bool txn_cluster_convert(struct txn *t);
/* Returns the text for txn_cluster_import(), with its secrets; or NULL with t->error set. */
char *txn_cluster_export(struct txn *t);
/*
 * The same from this gateway's copy, if it cannot get the text from Ceph; otherwise NULL, without
 * an error. Needs only txn_init().
 */
char *txn_cluster_export_copy(struct txn *t);
/*
 * Replaces the shared configuration, or creates it. An export of an earlier generation needs force,
 * because it would undo the changes since.
 */
bool txn_cluster_import(struct txn *t, const char *text, size_t len);

#endif
