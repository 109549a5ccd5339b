/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The LUNs of the configuration that some gateway has served, and their sizes. The table says the
 * same, but Ceph may be down, or may have lost the table together with the images. A gateway must
 * then not create an empty image, and can still tell hosts the size.
 *
 * Each gateway keeps the list in cluster-NAME.served in its state_dir. Format 1 is the line "1" and
 * a line "NAMES SIZE" for each LUN, both as in protocol/table.h.
 *
 * A gateway that is new, or was off, lacks entries. So the restore of a lost shared configuration
 * adds the file restored/NAMES, with the text "1", to the document for each LUN of the copy. A
 * later change removes it together with the LUN.
 *
 * Any thread. Only the first two functions block.
 */
#ifndef TARGET_CLUSTER_SERVED_LUNS_H
#define TARGET_CLUSTER_SERVED_LUNS_H

#include <jansson.h>
#include <stdint.h>

struct config;

/* Once, before the table is read. If the file is unreadable, the first LUNs count as served. */
void served_luns_load(const struct config *cfg);
/* Stores the list durably if it has changed. One thread at a time. */
void served_luns_keep(const struct config *cfg);
/* This configuration is in force: forgets the LUNs that it lacks. */
void served_luns_configure(const struct config *cfg);

/* The table has this size for the LUN. names: as for share_get(). */
void served_luns_note(const uint8_t names[16], uint64_t size);
/* The last size that was noted; 0: none. */
uint64_t served_luns_size(const uint8_t names[16]);
/* Whether hosts may have used the LUN. */
bool served_luns_has(const uint8_t names[16]);

/* Change the files of a new document: for the restore of `copy`, and for any change to `next`. */
void served_luns_mark_restored(json_t *files, const struct config *copy);
void served_luns_drop_removed(json_t *files, const struct config *next);

#endif
