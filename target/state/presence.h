/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records when each nexus was last logged in. The daemon keeps logins and logouts in a journal
 * (journal.h), the files sessions.0 and sessions.1 in state_dir. `pr prune` needs them: it must not
 * take a host that is down for maintenance for one that is gone for good.
 *
 * If the exact time is not known, the latest possible time is reported. A session of a killed
 * daemon may have lasted until the next start. A nexus that is no longer in the journal may have
 * been logged in until the first start in it. If records were lost, any nexus may have been logged
 * in until then.
 */
#ifndef TARGET_PRESENCE_H
#define TARGET_PRESENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "target/state/known_nexus.h"

struct presence;

/*
 * Start it before the first session and stop it after the last one. Main thread, while reactors
 * run. If it fails (another daemon uses the journal, or memory is out), it logs a warning, and no
 * times are known.
 */
void presence_start(const char *dir);
void presence_stop(void);
/* Before the start: has it call fn if this daemon gets the lock, for another journal in dir. */
void presence_on_locked(void (*fn)(const char *dir));
/* In place of the stop: gives the journal's lock to the next program (loop/inherit.h). */
void presence_give(void);

/*
 * Records a login (in) or logout on a target, also in known_nexus.h, with the LUNs that the nexus
 * knows of. Returns those that were recorded before. Any reactor; does no I/O.
 */
struct lun_digest presence_tell(const char *target, const struct nexus *n, uint16_t tsih, bool in,
				struct lun_digest seen);

/* After a handover, before presence_start(): this start has ended no session. */
void presence_continue(void);
/* As presence_tell() for a login, but the previous program has recorded it. */
void presence_resume(const char *target, const struct nexus *n, uint16_t tsih,
		     struct lun_digest seen);

/* Returns whether events are not in the journal yet. Any thread but a reactor. */
bool presence_busy(void);

/*
 * Reads the journal. Returns NULL if nothing is known. The control thread, or any other that may
 * block.
 */
struct presence *presence_load(void);
void presence_free(struct presence *p);
/*
 * Writes the latest time at which a nexus that has no session now may have been logged in to the
 * target: what the clock showed (UTC, ns), and for how long that is over at least (ns), also if the
 * clock was set since. Returns false if nothing is known. p may be NULL.
 */
bool presence_seen(const struct presence *p, const char *target, const struct nexus *n,
		   uint64_t *ns, uint64_t *age);

#endif
