/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The handover: the daemon replaces itself by the installed program, and keeps its connections.
 * Nothing is flushed, closed or logged out for it, so a crash at any step is like kill -9.
 *
 *	check	on a thread of its own, the new program proves that it starts (check.h)
 *	settle	service goes on, but reloads are refused. Jobs and running commands end; a session
 *		whose command does not is logged out. Up to here the upgrade can be given up
 *	hold	the pause begins: sessions come to rest
 *	save	each module writes its entries into the record, and gives its descriptors
 *		(loop/inherit.h)
 *	exec	program.h. The new program starts as usual, from the record (resume.h)
 *
 * SIGTERM before the hold ends the upgrade. Later signals stay pending for the new program.
 */
#ifndef TARGET_UPGRADE_UPGRADE_H
#define TARGET_UPGRADE_UPGRADE_H

#include <signal.h>

/* Wakes the main thread for upgrade_settle(). All threads must block it. */
#define UPGRADE_SIGNAL SIGUSR2

/* More than all waits of upgrade_hand_over() together. After it the process must be ended. */
enum { UPGRADE_GUARD_MS = 25000 };

/*
 * Begins an upgrade, and takes over the connection of the control socket's client, which gets the
 * answer. Returns NULL, or why not; then the caller keeps the connection. dry_run: only the check.
 * force: also with changes of the configuration for which a reload needs it. Does not block.
 */
const char *upgrade_begin(int fd, bool dry_run, bool force);
/*
 * Goes on with an upgrade that has passed its check. False: there is none, or it was given up.
 * Otherwise upgrade_hand_over() must follow. Main thread, about once a second at least
 * from the time that the daemon is ready.
 */
bool upgrade_settle(void);
_Noreturn void upgrade_hand_over(void);
/*
 * The daemon stops: ends an upgrade that is under way. Returns 1 if its thread hangs, else 0. Main
 * thread, after control_stop() and apply_stop().
 */
unsigned upgrade_stop(void);

#endif
