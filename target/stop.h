/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The end of the daemon. Each stage has a deadline, counted from the start of stop_service():
 *
 *	1.5 s	sessions log out, or are dropped in a restart; the remaining connections are closed
 *		(0.1 s with --failover)
 *	3 s	a quiesce drains all LUs
 *	4.5 s	the last flushes end (8 s, or until they hang, if hosts have unflushed writes)
 *	5 s	failed flushes and pending unit attentions are in the saved state
 *	7 s	journals and workers have ended (stop_works())
 *
 * A stage in which LUs keep finishing gets its time again, and the later deadlines move with it.
 *
 * If something hangs, stop_now() closes the other disks first, so that the next daemon can lock
 * them.
 */
#ifndef TARGET_STOP_H
#define TARGET_STOP_H

/*
 * The end has begun: the process ends 12 s from here, or 7 s after the last stop_progress() if that
 * is later, whatever hangs. All that follows is made to be quicker; this is for what nobody thought
 * of, and for file systems in which even close(2) waits. Main thread, as are all others here.
 */
void stop_guard(void);
void stop_guard_within(unsigned ms); /* the same with another time, for a handover */
/* A part of the stop has ended. Postpones the guard, and the service manager's time-out. */
void stop_progress(void);

/*
 * Ends service in order: no new logins, sessions are asked to log out and served until
 * they do, or are closed; what is in the backends ends, caches are flushed. Main thread. 0, or the
 * number of LUs whose flush failed or did not end, and of units of I/O that did not.
 */
unsigned stop_service(void);

/*
 * After it: what the journals have is written and synced, and what else workers and the control
 * socket's jobs have in hand ends. 0, or how many of
 * their jobs did not end: then nothing may be closed or freed, only the process ended.
 */
unsigned stop_works(void);

/* Frees what the reactors keep for reuse. Last of all, because jobs and LUs return buffers. */
void stop_free_pools(void);

/*
 * Ends the process at once, with exit status 1 if something is unfinished: what the kernel still
 * works on must not find its buffers freed, nor can it be waited for. After stop_service(): disks
 * that are at rest are let go, because a process may linger for as long as one of its threads
 * hangs, and the next daemon wants their locks.
 */
_Noreturn void stop_now(unsigned unfinished);

#endif
