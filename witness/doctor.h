/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps runs of `holdfast doctor` out of the picture. Its sessions are recognised by their ISID,
 * because the initiator name can be chosen. Any initiator can use such an ISID, so it is trusted
 * only as far as nobody else is affected:
 *
 * - The journal gets all entries, and the picture shows sessions, keys and the reservation for as
 *   long as they exist.
 * - A reservation is a trial if no other host is registered or has a heartbeat. A trial leaves no
 *   history, counts or conclusions. It becomes a real reservation when another host registers or
 *   challenges it.
 * - A node that takes anything from another host, challenges it or writes it a message is an
 *   ordinary node from then on.
 *
 * Pure functions of the picture, so that a replay of the journal comes to the same result.
 */
#ifndef WITNESS_DOCTOR_H
#define WITNESS_DOCTOR_H

#include "witness/picture.h"

bool witness_doctor_isid(const uint8_t isid[6]);
/* Returns whether to list a node: false for unused places and for doctors that have left. */
bool witness_node_listed(const struct witness_picture *p, unsigned node);
/* Returns false while a doctor's reservation or keys could be taken for signs of this software. */
bool witness_software_judged(const struct witness_picture *p, unsigned software);

/*
 * Returns whether e, which is not applied yet, is an OWNED, CHALLENGED or REMOVED entry that
 * concerns only doctors.
 */
bool witness_doctor_only(const struct witness_picture *p, const struct witness_entry *e);
/* Makes the node of this name, if there is one, an ordinary node. */
void witness_doctor_expose(struct witness_picture *p, const char *name);
/* Makes a trial, if there is one, a real reservation. */
void witness_trial_confirm(struct witness_picture *p);
/* Removes a change of ownership from the history. */
void witness_change_drop(struct witness_picture *p, unsigned i);

/*
 * Removes doctors with the default names from a picture that a version before 4 of the format has
 * stored. Their share of the counts is unknown and stays.
 */
void witness_doctor_upgrade(struct witness_picture *p);

#endif
