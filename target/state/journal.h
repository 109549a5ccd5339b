/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Journals: append-only records in the state directory. They survive restarts and a loss of power,
 * and their size is bounded. Each LU has one for its reservations (history.h), and a witness LU has
 * a second one.
 *
 * A record is a line of text, so that people can read it without this program:
 *
 *	CCCCCCCC {"seq":17,"time":1795315321000000000,"kind":"..."}
 *
 * CCCCCCCC is the CRC32C of the object in hex. seq grows by one with each record, also over
 * restarts. time is UTC in nanoseconds since 1970; it can go backwards when the clock is set, but
 * seq cannot. There are two files, NAME.0 and NAME.1. When the newer one has JOURNAL_KEEP records,
 * a new file replaces the older one. So at least the last JOURNAL_KEEP records are always there.
 *
 * No command ever waits for a journal. Records that cannot be written are lost. As soon as writing
 * works again, the journal gets a record whose member "lost" is the number of lost records.
 *
 * Journals are for people. Their records have no format version: members are only ever added. The
 * journals of a LU that several gateways serve are objects in Ceph (state_io.h). Only the gateway
 * that owns the LU writes them, so the witness knows only the sessions of that gateway.
 *
 * All functions accept a NULL journal: it drops records and is empty when read.
 */
#ifndef TARGET_JOURNAL_H
#define TARGET_JOURNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	JOURNAL_KEEP = 10000,	 /* records, at least */
	JOURNAL_LINE_MAX = 8192, /* bytes of a line, with its newline */
	/* Limit for journal_append(), which adds the checksum, sequence and time. */
	JOURNAL_BODY_MAX = JOURNAL_LINE_MAX - 128,
};

struct journal;

/*
 * Opens the journal `name` in dir and reads where it ends. An incomplete last line is cut off with
 * a warning. The first record creates the file. Problems with the files are logged, and the journal
 * opens all the same. Returns NULL only when memory is out. Main thread.
 */
struct journal *journal_open(const char *dir, const char *name);

/*
 * Returns the last record that existed when the journal was opened, or NULL. Valid until the
 * journal is closed. Any thread.
 */
const char *journal_last(const struct journal *j);

/*
 * Writes the pending records and closes the journal. It waits at most two seconds; if a worker is
 * still writing then, the journal stays open, with a warning. Call it while the reactors run but no
 * longer append. Main thread.
 */
void journal_close(struct journal *j);

/*
 * Writes and syncs the pending records of all open journals, before the process ends. Waits at most
 * ms milliseconds for all of them together. Returns how many are not finished, and logs a warning
 * for each. The journals must still be closed. Main thread, while the reactors run.
 */
unsigned journals_settle(unsigned ms);
/* The same without the sync, which would lengthen the pause of a handover. */
unsigned journals_wait(unsigned ms);

/*
 * Adds a record. `body` is a JSON object, "{...}", of at most JOURNAL_BODY_MAX bytes without
 * newlines; its members must not be called "seq", "time" or "lost". It is copied. A worker writes
 * it at once and syncs it within a second, or at once if the last sync was more than a second ago.
 * Never blocks. Always call it on the same reactor. A record is lost, and counted, if there is no
 * room for it because the file system hangs or memory is out.
 */
void journal_append(struct journal *j, const char *body);

/* Returns the number of records lost since the daemon started. Any thread. */
uint64_t journal_lost(const struct journal *j);
/*
 * Returns whether some records are not written yet. When it returns false, the last ones may not be
 * synced yet. Any thread.
 */
bool journal_busy(const struct journal *j);

struct journal_record {
	uint64_t seq, time_ns;
	const char *json; /* the whole object, NUL terminated */
	size_t len;	  /* its length in bytes */
};

/*
 * Calls fn for each record from sequence `from` on, oldest first, until fn returns false. Damaged
 * lines are skipped and counted in *bad (may be NULL). Records that are being written at the moment
 * may be missing. Returns 0 or -errno. Any thread that may block.
 */
int journal_read(const struct journal *j, uint64_t from,
		 bool (*fn)(void *arg, const struct journal_record *r), void *arg, unsigned *bad);

/*
 * The same for a journal that is not open, because another daemon may still write it: changes
 * nothing.
 */
int journal_peek(const char *dir, const char *name, uint64_t from,
		 bool (*fn)(void *arg, const struct journal_record *r), void *arg, unsigned *bad);

#endif
