/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Entries are the conclusions that the journal keeps. Applied one after the other they produce the
 * picture (picture.h), so an entry has all the data of its change.
 */
#ifndef WITNESS_ENTRY_H
#define WITNESS_ENTRY_H

#include <stddef.h>

#include "witness/event.h"

/*
 * `who` is a host or a nexus, `other` is a host. The other fields depend on the kind:
 *
 *	STARTED		the daemon; at.run is its new run; when: the time of its start, if this
 *			LUN had to wait; other: its name, if it is a gateway; flag: the paths
 *			so far were those of another gateway; type 1: it has taken over the
 *			sessions of the last run
 *	STOPPED		the daemon, in order; all sessions end with it; other: as for STARTED
 *	LOGGED_IN	who; count: earlier logins and logouts without an entry; when: the time
 *			of the login, if the entry was written later; flag: it was logged in
 *			already when this daemon took the LUN
 *	LOGGED_OUT	who; flag: by a logout, otherwise the connection broke; count and when
 *			as for LOGGED_IN
 *	REGISTERED	who; value: the key; how
 *	UNREGISTERED	who; how: by itself, by a CLEAR of other, by the administrator
 *	REMOVED		who lost its registration to other; how
 *	OWNED		who holds the reservation from now on (flag: all registrants do; who is
 *			"" and no flag: nobody does); type; how; other sent the command; count:
 *			registrations of others that it removed
 *	DEFENDED	who defended count times since the last such entry, the last time at
 *			when; flag: in a regular rhythm
 *	CHALLENGED	who tried count times since the last such entry to take the disk from
 *			other, the last time at when; how
 *	BEAT		the heartbeat of who; flag: it runs, otherwise it stopped, and when is
 *			the last beat; how: software; value: its place on the disk in bytes
 *	MESSAGE		who wrote to the place where other reads its messages; how: software
 *	SOFTWARE	how: software; type: confidence
 *	WARNING		how: which one; flag: it begins, otherwise it is over
 */
enum witness_kind {
	WITNESS_STARTED,
	WITNESS_LOGGED_IN,
	WITNESS_LOGGED_OUT,
	WITNESS_REGISTERED,
	WITNESS_UNREGISTERED,
	WITNESS_REMOVED,
	WITNESS_OWNED,
	WITNESS_DEFENDED,
	WITNESS_CHALLENGED,
	WITNESS_BEAT,
	WITNESS_MESSAGE,
	WITNESS_SOFTWARE,
	WITNESS_WARNING,
	WITNESS_STOPPED,
	WITNESS_KINDS,
};

/*
 * How a registration or the ownership changed: by a PERSISTENT RESERVE OUT service action or
 * otherwise.
 */
enum witness_how {
	WITNESS_REGISTER,
	WITNESS_RESERVE,
	WITNESS_RELEASE,
	WITNESS_CLEAR,
	WITNESS_PREEMPT,
	WITNESS_PREEMPT_ABORT,
	WITNESS_REGISTER_IGNORE,
	WITNESS_MOVE,
	WITNESS_ADMIN, /* a command `holdfast pr ...` */
	WITNESS_FOUND, /* the daemon found it like this when it started */
	WITNESS_HOWS,
};

enum witness_software {
	WITNESS_WINDOWS,
	WITNESS_FENCE_SCSI,
	WITNESS_FENCE_MPATH,
	WITNESS_SBD,
	WITNESS_SANLOCK,
	WITNESS_O2CB,
	WITNESS_SOFTWARES,
};

enum witness_confidence { WITNESS_UNKNOWN, WITNESS_LIKELY, WITNESS_SURE, WITNESS_CONFIDENCES };

/* Conditions that an administrator should know about (health.h). */
enum witness_warning {
	WITNESS_ONE_REGISTRANT,
	WITNESS_NO_DEFENCE,
	WITNESS_OWNER_GONE,
	WITNESS_PATH_LOST,
	WITNESS_BEAT_LOST,
	WITNESS_SLOW,
	WITNESS_FULL,
	WITNESS_JOURNAL_LOST,
	WITNESS_WARNINGS,
};

struct witness_entry {
	struct witness_time at;
	uint8_t kind, how, type;
	bool flag;
	uint32_t count;
	uint64_t value;
	struct witness_time when;
	struct nexus who; /* "": nobody */
	char other[ISCSI_NAME_MAX + 1];
};

/* Return the name that the journal and JSON use, or NULL for an unknown value. */
const char *witness_kind_name(unsigned kind);
const char *witness_software_name(unsigned software);
const char *witness_confidence_name(unsigned confidence);
const char *witness_warning_name(unsigned warning);
/* Returns "Pacemaker with fence_scsi" and so on, never NULL. */
const char *witness_software_title(unsigned software);
/* Returns "PREEMPT AND ABORT", "a command of the administrator" and so on. */
const char *witness_how_name(unsigned how);

/* Writes "2026-11-22 03:00:17 UTC". size must be at least WITNESS_TEXT_TIME. Returns buf. */
enum { WITNESS_TEXT_TIME = 32, WITNESS_TEXT_MAX = 1024 };
const char *witness_time_text(const struct witness_time *t, char *buf, size_t size);
/*
 * Writes "850 ms", "12 s", "3 min", "2 h 5 min" or "4 days"; "some time" if ms is negative. Returns
 * buf.
 */
const char *witness_span_text(int64_t ms, char *buf, size_t size);

/*
 * Returns when it happened. That is earlier than e->at if the entry was written later: to save
 * entries, or because the LUN had to wait.
 */
const struct witness_time *witness_entry_time(const struct witness_entry *e);

/* Describes an entry in a sentence without its time and without a full stop. Returns buf. */
const char *witness_entry_text(const struct witness_entry *e, char *buf, size_t size);
/* The same for readers who do not know SCSI: without ISIDs, keys, types and service actions. */
const char *witness_entry_summary(const struct witness_entry *e, char *buf, size_t size);

#endif
