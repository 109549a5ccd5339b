/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Closes a LU while the daemon goes on. First no new command may begin: closing_begin(). When the
 * running ones have ended, or after a while, served() gets along without it, and sessions leave it.
 * Then closing_run() flushes its disk and closes all its files, and closing_end() frees it.
 */
#ifndef TARGET_LU_CLOSE_H
#define TARGET_LU_CLOSE_H

#include <stdbool.h>

struct config_lun;
struct lu;
struct opening;

/*
 * From now on hosts get BUSY; with `away` NOT READY, because nothing will come in its place. Any
 * thread but a reactor's.
 */
void closing_begin(struct lu *lu, bool away);
/* Whether all commands that had begun before have ended. Any thread but a reactor's. */
bool closing_quiet(struct lu *lu);

/*
 * Closes its files, when served() and sessions do not have it any more. Waits for its disk, as long
 * as that takes. removed: no LU takes its place. Returns false if its last flush failed. On a
 * thread that may block.
 */
bool closing_run(struct opening *o, bool removed);
/* After that: frees it, as soon as no command is left. Also on a thread that may block. */
void closing_end(struct opening *o);
/*
 * Whether a LU before the end of closing_run() may have the disk, or the files in state_dir, of one
 * that is to be opened. Any thread.
 */
bool closing_holds(const struct config_lun *old, const struct config_lun *next);

#endif
