/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Planted bugs, to show that the tests find them. MUTATION(n) is 0 in every build but one compiled
 * with -DMUTATE=n; there is nothing to configure at run time. The tests compile all of them in at
 * once with -DMUTATE=mutation_on, and set that variable. tests/sim/mutants.sh fails for a bug that
 * no test claims. It and tests/tests.mk read the names from here: one to a line, without values.
 */
#ifndef TARGET_MUTATE_H
#define TARGET_MUTATE_H

enum {
	MUT_NONE,
	/* ---- Found by the random worlds of tests/sim. ---- */
	/* A port acknowledges a publish without waiting for writes in the backend. */
	MUT_NO_DRAIN,
	/* A change is published and answered without being stored. */
	MUT_NO_PERSIST,
	/* The gate is checked when a command arrives, and not again before its I/O. */
	MUT_GATE_ONCE,
	/* Drains do not count writes of sessions that are gone. */
	MUT_NO_ORPHANS,
	/* A hold is told to the asker's port only. */
	MUT_HOLD_LOCAL,
	/* A command that was parked does not pass the gate again. */
	MUT_PARKED_PASS,
	/* A change is answered after the home port's acknowledgement, before the others'. */
	MUT_EARLY_ANSWER,
	/* ABORT TASK (SET), CLEAR TASK SET are answered with writes in the backend. */
	MUT_ABORT_NO_DRAIN,
	/* Nobody is kept from the blocks of aborted or fenced writes that hang. */
	MUT_NO_BARRIER,
	/* A fence is published before its drain. */
	MUT_FENCE_SHOWS_EARLY,
	/* The fenced host's writes still begin while the fence drains. */
	MUT_FENCE_NO_HOLD,
	/* A view that subscribes while a fence drains is not prepared for it. */
	MUT_LATE_VIEW_UNPREPARED,
	/* PERSISTENT RESERVE IN reports a value that other views do not have yet. */
	MUT_PR_IN_EARLY,
	/* A change of what another one has in the backend does not wait for it. */
	MUT_OVERTAKEN,
	/* A port that comes while a change is published gets the value before it. */
	MUT_OLD_FIRST,
	/* PREEMPT AND ABORT and resets leave alone what is not in the backend yet. */
	MUT_NO_ABORT,
	/* A hold is granted while older I/O in its range is under way. */
	MUT_HOLD_AT_ONCE,
	/* Unit attentions of a change do not reach the gates there are. */
	MUT_UA_LOST,
	/* What the issuer of a reset sends before home comes to it vanishes. */
	MUT_RESET_SILENT,
	/* The store takes the newest slot, acknowledged or refused. */
	MUT_NEWEST_SLOT,
	/* Changes made together are stored only if the last of them must be. */
	MUT_BURST_LAST,
	/* A reset of a LU that waits for its store's lock is answered before it has it. */
	MUT_RESET_UNREADY,
	/* A commit record that could not be written, and may be there, is not taken back. */
	MUT_COMMIT_LEFT,
	/* On a session with data, what is a witness's stands behind what is queued. */
	MUT_NOT_AHEAD,
	/* All data is asked for at once on such a session. */
	MUT_ASK_ALL,
	/* A witness's own data waits there like any other. */
	MUT_OWN_WAITS,
	/* Turns of connections beside such a session are as long as anywhere. */
	MUT_LONG_TURN,
	/* Data LUNs are at home on the witness's reactor, too. */
	MUT_LANE_SHARED,
	/* Nobody is told that writes were lost with the power. */
	MUT_LOSS_SILENT,
	/* Nor is a nexus whose writes the store makes durable one by one. */
	MUT_LOSS_DURABLE,
	/* A write that the store was asked to make durable is believed to be so. */
	MUT_DURABLE_ASSUMED,
	/* The first writes of a nexus are answered before it is durable that it writes. */
	MUT_NOTE_LATE,
	/* That a nexus wrote is forgotten without a flush. */
	MUT_NOTE_EARLY_BACK,
	/* An abort is answered while a change that home has begun for it is not decided. */
	MUT_ABORT_CHANGE,
	/* An initiator is told of reservations while a change it asked for is not decided. */
	MUT_LOOK_EARLY,
	/* An aborted read or flush keeps its tag, its slot and its place until the backend ends. */
	MUT_ABORT_KEPT,
	/* A write that waited in the daemon is made, though its host has written newer data. */
	MUT_WAITED_TOO_LONG,
	/* News that an initiator gets once counts as told when the answer is made. */
	MUT_TOLD_WHEN_SENT,
	/* What hosts are still to be told about a LU is not saved when it is closed. */
	MUT_CLOSE_OWED,
	/* UNMAP does not pass the write hook. */
	MUT_UNMAP_SKIPS_HOOK,
	/* A write that has waited for a snapshot does not pass the gate again. */
	MUT_WAITER_SKIPS_GATE,
	/* A range counts as preserved when its step begins. */
	MUT_PRESERVED_EARLY,
	/* A write marks only its first block in the change map. */
	MUT_MARKS_FIRST_BLOCK,
	/* The changes that a failed snapshot has taken are forgotten. */
	MUT_FAILED_MAP_DROPPED,
	/* ---- Found by tests/gwsim. ---- */
	/* A change that another gateway passes on twice is made twice. */
	MUT_PASSED_TWICE,
	/* The same, if the second copy comes when the answer to the first is forgotten. */
	MUT_PASSED_LATE,
	/* The second copy of a forwarded change is executed after the first was refused. */
	MUT_REFUSAL_FORGOTTEN,
	/* A gateway that could not serve a LUN stays the preferred one of its group. */
	MUT_GROUP_NOT_AVOIDED,
	/* The attempts to reunite a group do not get rarer. */
	MUT_GROUP_FIXED_BACKOFF,
	/* ---- Found by tests of the real daemon: tests/jobs.txt names them. ---- */
	/* Only the home reactor waits for writes in the backend before a change is answered. */
	MUT_DRAIN_AT_HOME,
	/* A reload changes `block_size` of a disk that hosts use. */
	MUT_RELOAD_BLOCK_SIZE,
	/* `reload --force` replaces a reserved disk that has no session. */
	MUT_FORCE_RESERVED,
	/* TARGET COLD RESET from a read-only host ends the sessions of all hosts. */
	MUT_READONLY_COLD_RESET,
	/* A session stays logged in when its portal's `networks` no longer include its address. */
	MUT_NETWORKS_UNCHECKED,
	/* A reload gives a host another disk behind a LUN number that it has used. */
	MUT_NUMBER_REUSED,
	/* The same, only if the number was free in between. */
	MUT_NUMBER_FORGOTTEN,
	/* A session gains rights through a reload, without the credentials that they need. */
	MUT_UNPROVEN_GAINS,
	/* A reload is answered while the backend has writes of a host that may not write. */
	MUT_REVOKED_UNAWAITED,
	/* ---- Found by the directed cases of tests/sim. ---- */
	/* GET LBA STATUS reports a hole that a write with a barrier is about to fill. */
	MUT_HOLE_BEHIND_BARRIER,
	/* An aborted command stays counted among those that wait for a rate limit. */
	MUT_ABORTED_COUNTED,
	/* The later units of UNMAP and WRITE SAME do not count against a rate limit. */
	MUT_UNITS_FREE,
	/* A host's use of a rate limit is forgotten with its last session. */
	MUT_LOGIN_FREE,
	/* A host may use its share of a rate limit however far the limit is overdrawn. */
	MUT_OVERDRAFT,
	/* A reload cancels the debt of every rate limit. */
	MUT_RELOAD_FREE,
	/* A nexus with a write in flight is removed from the list of writers as idle. */
	MUT_WRITER_IN_FLIGHT,
	/* Writers are removed from that list although the flush failed. */
	MUT_WRITER_FLUSH_FAILED,
	/* The same for idle writers of a LU that others keep writing to. */
	MUT_IDLE_FLUSH_FAILED,
	/* A failed write of that list counts as stored. */
	MUT_WRITERS_UNSTORED,
	/* The disk mark is not raised again after a change that was stored during its write. */
	MUT_MARK_BEHIND,
	/* A quiesce of several LUs calls back when the first of them has drained. */
	MUT_QUIESCE_FIRST_LU,
	/* A quiesce before a close does not wait for the flush that ends a write. */
	MUT_QUIESCE_SKIPS_FLUSH,
	/* A capture that has broken is committed. */
	MUT_BROKEN_COMMITTED,
	/* A snapshot is committed before its data is synced. */
	MUT_COMMIT_UNSYNCED,
	/* The LUNs of a snapshot are committed one by one. */
	MUT_NO_GROUP_COMMIT,
	/* Writes wait for a stalled capture until the limit for a slow one. */
	MUT_STALL_UNNOTICED,
	/* A write that waits for a snapshot can be overtaken on a backend with caps.prompt. */
	MUT_WAITER_UNORDERED,
	/* A range of a hole counts as preserved while another step is about to read it. */
	MUT_HOLE_WHILE_CLAIMED,
	/* A temporary snapshot's reader trusts a hole in ranges that are preserved. */
	MUT_NEW_HOLE_READ,
	/* A copy writes data of a token that was revoked meanwhile. */
	MUT_COPY_STALE_TOKEN,
	/* A copy goes on after its host has lost access to the source. */
	MUT_COPY_SOURCE_GATE,
	/* A copy goes on after a reset of a LU other than the one that it was sent to. */
	MUT_COPY_IGNORES_ABORT,
	/* A copy overwrites what another session has written since it began. */
	MUT_COPY_OVERWRITES,
	/* WRITE USING TOKEN answers GOOD although it has written only a part. */
	MUT_COPY_SHORT_GOOD,
	/* A write to the ranges of a token does not revoke it. */
	MUT_COPY_TOKEN_KEPT,
	/* A write of a copy that has waited does not pass the gate of its destination again. */
	MUT_COPY_DESTINATION_GATE,
	/* A write that waits for its drive's window does not notice newer data for its blocks. */
	MUT_QUEUED_UNANNOUNCED,
	/* A command that waits for its drive's window stays there when its host is fenced. */
	MUT_QUEUED_OUTLIVES_FENCE,
	MUT_COUNT
};

#ifdef MUTATE
extern int mutation_on;
#define MUTATION(n) ((MUTATE) == (n))
#else
#define MUTATION(n) 0
#endif

#endif
