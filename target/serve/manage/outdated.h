/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule for outdated devices. A host caches data for its device of a disk. When the disk's data
 * has been replaced, or the LUN number leads to another disk, that device is outdated, and its
 * writes would corrupt the disk. They are refused until the host has created a new device
 * (net/device_scan.h), or the administrator vouches for the host.
 *
 * Replaced data is noted before it changes (state/outdated_file.h). The next opening of the LU then
 * lists each host that has not logged out (state/host_luns.h), with two exceptions: a host that has
 * not written since this program saw it create its device, and the nodes of a Windows cluster,
 * whose reservation has shown that the disk was not online.
 *
 * A new device counts only for its own path. The host's other sessions stay outdated, and while one
 * of them uses its old device, the new path may not write either: it may have joined the old
 * multipath device.
 *
 * For a changed number, host_luns.h keeps the old disk until the host has created new devices.
 *
 * A session asks here at its first command and its first write to a LU, and for each command while
 * its device is outdated. Other commands take no lock.
 */
#ifndef TARGET_MANAGE_OUTDATED_H
#define TARGET_MANAGE_OUTDATED_H

#include <urcu/list.h>

#include "scsi/nexus.h"

struct host_entry;
struct lu;
struct lu_value;
struct outdated_place;

enum device_verdict {
	DEVICE_CURRENT,
	DEVICE_OLD_DATA,   /* the disk's data was replaced */
	DEVICE_OTHER_DISK, /* the device was created for another disk */
};

/* What is known about the devices of one session. */
struct session_devices {
	struct cds_list_head link;
	const struct nexus *nexus;
	const char *target;
	struct host_entry *host;
	uint8_t flags[LUN_MAX + 1]; /* by LUN number */
};

/* A session's device for one LU. The session sets the first three members. */
struct host_device {
	struct session_devices *session;
	const struct lu *lu;
	uint16_t lun;
	enum device_verdict in_use; /* unless DEVICE_CURRENT: it is outdated, and still used */
	bool refused;		    /* a write was refused */
	struct cds_list_head link;  /* while in_use */
};

/* These six: on the session's reactor. v is the LU's value there. */
void session_devices_begin(struct session_devices *s); /* its members before `flags` are set */
void session_devices_end(struct session_devices *s);   /* after host_device_end() of all */
void host_device_created(struct host_device *d, const struct lu_value *v);
/* The LU must be ready. */
enum device_verdict host_device_check(struct host_device *d, const struct lu_value *v, bool writes);
void host_device_end(struct host_device *d); /* the session no longer has this LU */
/* Another gateway serves the LU, so the host may write unseen. */
void host_device_elsewhere(struct host_device *d);

/*
 * Reads the list of a LU that is about to be served, and completes it if the data was replaced.
 * disk: its config_disk_id(). Returns 0 or -errno. May block.
 */
[[nodiscard]] int outdated_open(const struct lu *lu, const char *target, uint64_t disk,
				const struct outdated_place *p);
/* Whether the disk's list has entries. Any thread. */
bool outdated_any(uint64_t disk);

/*
 * Calls fn for each outdated device that is in use, and for each host that has not created any new
 * device for the LU. fn runs under a lock, and must not call these functions. Any thread.
 */
void outdated_each_in_use(void (*fn)(void *arg, const struct host_device *d), void *arg);
void outdated_each_host(const struct lu *lu, void (*fn)(void *arg, const char *initiator),
			void *arg);

/*
 * The administrator vouches for the devices of an open LU on the hosts for which match() is true.
 * Calls admitted() for each host that had an outdated one, perhaps repeatedly. Both run under the
 * lock. Changed numbers need host_luns_renew() before. Returns 0 or -errno. May block.
 */
struct outdated_admission {
	bool (*match)(void *arg, const char *initiator);
	void (*admitted)(void *arg, const char *initiator);
	void *arg;
};
[[nodiscard]] int outdated_admit(const struct lu *lu, const struct outdated_admission *a);

void outdated_end(void); /* no session and no work is left */

#endif
