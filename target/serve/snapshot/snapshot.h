/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshots of LUNs: the interface for the rest of the daemon.
 *
 * Each LU has a snapshot set, which lists its snapshots. A set has references, and outlives its LU:
 * operations on the set of a closed LU fail. Operations that take time run as jobs, each on a
 * thread of its own. Creating a snapshot has these steps:
 *
 *	prepare		checks, files, the `before` command
 *	instant		a quiesce holds the writes of all LUNs; each is captured; writes continue
 *	copy		the `after` command; the sweep preserves what no write has needed yet
 *	commit		all LUNs of the snapshot become complete, or none
 *
 * Sizes are bytes, and times are seconds since 1970. Functions return 0 or -errno and fill in a
 * struct error. They may be called on any thread but a reactor's, and do not wait for a
 * disk unless their comment says "May block".
 */
#ifndef TARGET_SNAPSHOT_SNAPSHOT_H
#define TARGET_SNAPSHOT_SNAPSHOT_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "scsi/limits.h"
#include "target/runtime/base/error.h"

struct config_lun;
struct lu;
struct snapshot_job;
struct snapshot_reader;
struct snapshot_set;

enum {
	SNAPSHOT_NAME_MAX =
		64, /* letters, digits, '.', '_' and '-'; begins with a letter or digit */
	SNAPSHOT_LUNS_MAX = 64, /* in one snapshot */
	SNAPSHOTS_MAX = 256,	/* of one LUN */
	SNAPSHOT_JOBS_MAX = 64, /* running at a time */
	SNAPSHOT_PATH_MAX = 1024,
};

/* The schedule names its snapshots with this and YYYYMMDD-HHMMSS, and removes no others. */
#define SNAPSHOT_SCHEDULED_PREFIX "auto-"
/* Of the snapshots of backup jobs, and of the name under which a restore is recorded. */
#define SNAPSHOT_BACKUP_PREFIX	  SNAPSHOT_SCHEDULED_PREFIX "backup-"

/* As error_set_io(), for a failed store_open(). */
int snapshot_store_error(struct error *e, int err, const char *path);

enum snapshot_method {
	SNAPSHOT_REFLINK,   /* a raw file that shares blocks with the LUN's file */
	SNAPSHOT_COPY,	    /* a raw file with a copy of all data */
	SNAPSHOT_TEMPORARY, /* only overwritten data is copied; ends when the LU is closed */
	SNAPSHOT_RBD,	    /* a snapshot in Ceph */
	SNAPSHOT_COMMAND,   /* made by the administrator's `create` command */
};

enum snapshot_state {
	SNAPSHOT_CREATING,
	SNAPSHOT_COMPLETE,
	SNAPSHOT_BOOKMARK, /* a temporary one that has ended: no data, but a base for increments */
};

struct snapshot_info {
	char name[SNAPSHOT_NAME_MAX + 1];
	uint64_t id; /* differs between any two snapshots, also of the same name */
	enum snapshot_method method;
	enum snapshot_state state;
	int64_t time;  /* of the instant */
	uint64_t size; /* of the LUN at the instant */
	uint64_t used; /* space that it takes, shared blocks included; 0: not known */
	char path[SNAPSHOT_PATH_MAX]; /* a file or device with its data; "" if there is none */
	uint64_t data_offset;	      /* of the data in path (backends/store.h) */
	/* Why no increment reaches back beyond it: a static sentence. NULL if one can. */
	const char *chain_break;
};

/* For the status, the metrics and the page. */
struct snapshot_summary {
	unsigned count;		  /* complete snapshots */
	bool running;		  /* a job uses the set */
	bool rolling_back;	  /* that job is a rollback, which closing the LU would cancel */
	int64_t newest;		  /* time of the newest complete one; 0: none */
	uint64_t used;		  /* of all */
	uint64_t largest;	  /* size of the largest complete one */
	uint64_t free, total;	  /* of the file system that has them; 0: not known */
	bool below_reserve;	  /* new ones are refused */
	uint32_t every;		  /* seconds between scheduled ones; 0: no schedule */
	bool overdue;		  /* the schedule has had no success for two periods */
	unsigned scheduled, keep; /* complete scheduled ones, and how many there should be */
	bool history_lost;	  /* there are fewer, because some were deleted for space */
	uint64_t failures;	  /* since the LU was opened */
	int64_t failed_at; /* of the last failure; 0: none, or a snapshot has succeeded since */
	char failure[ERROR_TEXT_MAX];
	char after_error[ERROR_TEXT_MAX]; /* why the `after` command is pending; or "" */
};

/* ---- the life of a set (manage/) ------------------------------------------------------ */

/* Copies what it needs of l. NULL: out of memory. */
struct snapshot_set *snapshot_set_new(struct lu *lu, const struct config_lun *l,
				      const char *data_dir, const char *state_dir);
/* A reload has changed the section `snapshots`. */
void snapshot_set_configure(struct snapshot_set *s, const struct config_lun *l);
/* Held around those calls, so that the schedule never sees only a part of a group. */
void snapshot_config_lock(void);
void snapshot_config_unlock(void);
/* Before each attempt to open the store, which may change its time of modification. May block. */
void snapshot_set_opening(struct snapshot_set *s);
/*
 * The LU's UUID is known, and its store is locked or stays offline; no write was served yet. Lists
 * the snapshots, removes unfinished ones, and resumes change tracking. Returns an error only if the
 * LU must not be served: -ERESTART if its rollback has not ended. May block.
 */
int snapshot_set_open(struct snapshot_set *s, const uint8_t uuid[16], struct error *e);
/*
 * The LU has no I/O any more, and its store is still open. Ends the jobs and readers that use it.
 * flushed: all its writes are durable, so the changed blocks are stored. May block.
 */
void snapshot_set_close(struct snapshot_set *s, bool flushed);
/*
 * The same for the daemon's stop. It does not wait: a job of class JOB_SNAPSHOT does it. A
 * set with nothing to store is left to snapshot_set_close().
 */
void snapshot_set_close_start(struct snapshot_set *s, bool flushed);
struct snapshot_set *snapshot_set_get(struct snapshot_set *s);
void snapshot_set_put(struct snapshot_set *s); /* also NULL */

/* ---- queries --------------------------------------------------------------------------------- */

/* The kind of a LU's record in state_dir while its restore depends on a backup. */
#define SNAPSHOT_RESTORING "restoring"
/* Whether the disk is still being restored, and lacks blocks. s may be NULL. Any thread. */
bool snapshot_set_is_incomplete(const struct snapshot_set *s);
/* Whether the data of an offline LUN was replaced since it was served. Any thread. */
bool snapshot_set_is_replaced(const struct snapshot_set *s);
/* Finds that out for an earlier replacement, after snapshot_set_open(). May block. */
void snapshot_set_find_replaced(struct snapshot_set *s);
void snapshot_set_summary(struct snapshot_set *s, struct snapshot_summary *out);
/* *out gets the snapshots, oldest first; the caller frees it. Returns their number. May block. */
int snapshot_list(struct snapshot_set *s, struct snapshot_info **out, struct error *e);
/*
 * Opens a complete snapshot for reading (reader.h). since: an older snapshot or bookmark, or NULL.
 * The snapshot cannot be deleted while it is open. May block.
 */
int snapshot_open(struct snapshot_set *s, const char *name, const char *since,
		  struct snapshot_reader **out, struct error *e);

/* Closing a LU does not wait for its jobs. Whether one may still change files. Does not block. */
bool snapshot_closed_lu_is_busy(const uint8_t uuid[16]);

/* ---- deleting a LUN (purge.c); both may block ------------------------------------------------ */

/*
 * Refuses while a snapshot is in use. Waits up to 10 s for those that are being deleted, and calls
 * alive meanwhile. dir gets their directory; "" if there can be none.
 */
int snapshot_purge_check(struct snapshot_set *s, char dir[SNAPSHOT_PATH_MAX], void (*alive)(void),
			 struct error *e);
/* Removes the snapshots of the closed LU with this UUID durably, and dir if it is empty then. */
int snapshot_purge(const char *dir, const uint8_t uuid[16]);

/* ---- jobs ------------------------------------------------------------------------------------ */

enum snapshot_op {
	SNAPSHOT_CREATE,
	SNAPSHOT_DELETE,
	SNAPSHOT_ROLLBACK,
	SNAPSHOT_CLONE,
	SNAPSHOT_TASK
};

/* Work of another module (backup/) that runs as a job. A member of that module's structure. */
struct snapshot_task {
	const char *kind; /* static, for the list of jobs */
	int (*run)(struct snapshot_job *j, struct error *e);
	void (*free)(struct snapshot_task *t); /* must not block */
};

struct snapshot_request {
	enum snapshot_op op;
	struct snapshot_set *sets[SNAPSHOT_LUNS_MAX]; /* one, except to create and for a task */
	unsigned nsets;
	char name[SNAPSHOT_NAME_MAX + 1];
	bool dry_run;	   /* makes all checks, and changes nothing */
	bool scheduled;	   /* create: the name may have SNAPSHOT_SCHEDULED_PREFIX */
	bool temporary;	   /* create: SNAPSHOT_TEMPORARY; with `scheduled` only where possible */
	bool bookmark;	   /* delete: a raw file becomes a bookmark */
	bool overwrite;	   /* restore: the store may exist */
	bool new_device;   /* restore: it need not be the device that was served */
	bool new_identity; /* restore: the store may have been served with another UUID */
	bool use_reserve;  /* restore: a new file may take the space of snapshots.reserve */
	bool serve_early;  /* restore: a new file gets its data later (backup/live_restore.h) */
	bool no_snapshot;  /* rollback: the present data is not kept as a snapshot */
	bool resize;	   /* rollback: a file or image gets the size of the snapshot */
	/* create: for each set 0, or an id. A temporary one preserves only changes since that. */
	uint64_t bases[SNAPSHOT_LUNS_MAX];
	/* clone: the name of the new LUN, after which its file or image is named. */
	char clone[LU_NAME_MAX + 1];
	/*
	 * With SNAPSHOT_TASK, and with SNAPSHOT_ROLLBACK for a restore. The job takes it over, even
	 * if it cannot start.
	 */
	struct snapshot_task *task;
};

enum snapshot_stage {
	SNAPSHOT_PREPARING,
	SNAPSHOT_WORKING, /* create: the instant has passed */
	SNAPSHOT_DONE,
	SNAPSHOT_FAILED,
};

struct snapshot_progress {
	enum snapshot_stage stage;
	uint64_t done, total; /* bytes; total is 0 if it is not known */
	int64_t instant;
	uint64_t pause_us; /* for how long writes were held */
	/*
	 * clone: the path of the new file, or the name of the new image. rollback: the snapshot of
	 * the data before it.
	 */
	char result[SNAPSHOT_PATH_MAX];
	char warning[ERROR_TEXT_MAX]; /* such as a failed `after` command; or "" */
	struct error error;	      /* with SNAPSHOT_FAILED */
};

/* Starts a job, which takes its own references to the sets. *id is never 0. */
int snapshot_job_start(const struct snapshot_request *rq, uint64_t *id, struct error *e);
/* False: there is no such job. The last SNAPSHOT_JOBS_MAX that have ended are remembered. */
bool snapshot_job_progress(uint64_t id, struct snapshot_progress *out);
/* A copy of the result of a task that has ended; or NULL. An upgrade does not keep it. */
json_t *snapshot_job_output(uint64_t id);
/* A new array of the first 256 warnings of a job that runs or has ended; NULL: it has none. */
json_t *snapshot_job_warnings(uint64_t id);

/* Starts the thread that runs schedules and keeps the reserve, or logs why not. Main thread. */
void snapshot_schedule_start(void);
/* Before that: the thread is to call fn, which must not block, once a second. */
void snapshot_schedule_also(void (*fn)(void));
void snapshot_schedule_stop(void); /* also if it was not started */
/* Starts no more jobs, and cancels those that run. Does not wait for them. Main thread. */
void snapshot_stop(void);
/* Whether a thread lists or reads snapshots in Ceph. Then Ceph's destructors must not run. */
bool snapshot_uses_ceph(void);

#endif
