/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list of nexuses that wrote to a disk since its last complete flush, kept over a loss of
 * power. When the server loses power but its hosts do not, the hosts believe that answered writes
 * are safe even if they were never flushed. So each of them gets one error at its next flush.
 * lu/unflushed.h decides when to add a nexus to this list and when to report the error.
 *
 * The file lu-UUID.writers has the list with the boot id of the server (writers.c has the format).
 * Names with another boot id mean that the server lost power. Until a nexus's name is stored, its
 * writes are flushed before they are answered; after that a write costs one more load. The names
 * are removed after a flush and a quiet moment. Where others write all the time, the name of an
 * idle nexus goes after 5 to 10 s.
 *
 * The list also says whether the result of a sync is unknown: then its nexuses may have lost writes
 * although the server kept its power.
 *
 * The list is a plain value of its owner. Only the functions for the file do I/O.
 */
#ifndef TARGET_STATE_WRITERS_H
#define TARGET_STATE_WRITERS_H

#include <stddef.h>
#include <stdint.h>

#include "scsi/nexus.h"
#include "target/state/slot_file.h"

enum { WRITERS_MAX = 1024 };

enum writer_flag {
	WRITER_NOW = 1,	 /* wrote since the host booted */
	WRITER_LOST = 2, /* wrote before a loss of power, may have lost data, and was not told */
	WRITER_HOST_TOLD = 4, /* as WRITER_LOST, but another nexus of the same initiator was told */
};

struct writers {
	unsigned n, room;
	bool unconfirmed; /* a sync hangs, or a daemon has ended without its result */
	struct writer {
		struct nexus nexus;
		uint8_t flags;
		bool active; /* wrote since writers_look(); not stored */
		/*
		 * It is being told: the answer has left and is not acknowledged. Not stored, as who
		 * reads the file tells it again.
		 */
		bool telling;
		bool inherited; /* the previous program has stored it as WRITER_NOW; not stored */
	} *v;
};

/* Notes that n writes. Returns false if memory is out or the list is full. */
bool writers_add(struct writers *w, const struct nexus *n);
bool writers_has(const struct writers *w, const struct nexus *n, uint8_t flag);
/* Whether any entry has WRITER_NOW. */
bool writers_any(const struct writers *w);
/* Everything written so far is on the medium. */
void writers_flushed(struct writers *w);
/*
 * For a LU that always has writers. writers_look() starts a period; writers_active() notes who
 * writes in it. A flush after it covers all that the others wrote: writers_idle() counts them, and
 * writers_idle_flushed() takes them off.
 */
void writers_look(struct writers *w);
void writers_active(struct writers *w, const struct nexus *n);
unsigned writers_idle(const struct writers *w);
void writers_idle_flushed(struct writers *w);
/* The power failed: writes since the last flush may be lost. */
void writers_power_lost(struct writers *w);
/*
 * Returns whether n must be told that writes may be lost, and notes that it is being told. A host
 * uses several paths and may flush over another one than it wrote over. So each nexus of an
 * initiator is told until one has acknowledged it, and in any case each nexus that wrote.
 */
bool writers_tell(struct writers *w, const struct nexus *n);
/* Afterwards: n has acknowledged it; or (!heard) it never will, and must be told again. */
void writers_told(struct writers *w, const struct nexus *n, bool heard);
/* Forgets all lost writes, so that no nexus is told. */
void writers_forgive(struct writers *w);
/* Returns how many entries have WRITER_LOST. */
unsigned writers_lost(const struct writers *w);
void writers_free(struct writers *w);
/* Sets or clears `inherited` of all entries with WRITER_NOW. */
void writers_set_inherited(struct writers *w, bool inherited);
bool writers_is_inherited(const struct writers *w, const struct nexus *n);

/* The entries as in the file. Returns their length in bytes; it writes at most cap. */
size_t writers_put(const struct writers *w, uint8_t *out, size_t cap);
/* Adds such entries to w. False: they are damaged, or memory is out. */
bool writers_get(const uint8_t *in, size_t size, struct writers *w);

/* ---- the file -------------------------------------------------------------------------------- */

struct writers_file;

/*
 * Reads the list of a LU, which is empty if there is no file yet. *lost is set if the host was
 * rebooted since (or is another host) and writers may have lost data. Returns 0 or -errno;
 * -EBADMSG: the file is damaged. After an error *w is empty, and *out can be used unless it is NULL
 * (-ENOMEM). dir is a local directory. May block.
 */
int writers_open(const char *dir, const uint8_t uuid[16], struct writers_file **out,
		 struct writers *w, bool *lost);
/* In place of writers_open(): as slot_file_inherit(). NULL: out of memory. */
struct writers_file *writers_inherit(const char *dir, const uint8_t uuid[16],
				     struct slot_handover *file);
/* Not while writers_write() runs. */
struct slot_handover writers_save(const struct writers_file *f);
void writers_close(struct writers_file *f);
/*
 * Copies the list for the next writers_write(). Returns false if it is too long. Not while
 * writers_write() runs.
 */
bool writers_take(struct writers_file *f, const struct writers *w);
/*
 * Makes the copied list durable. Returns 0 or -errno; after an error the previous list still
 * counts. May block.
 */
int writers_write(struct writers_file *f);

#endif
