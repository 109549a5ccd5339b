/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule for outdated devices. A host caches data for its device of a disk. When the disk's data
 * has been replaced, or the LUN number leads to another disk, that device is outdated, and its
 * writes would corrupt the disk. They are refused until the host has created a new device
 * (net/device_scan.h), or the administrator vouches for the host.
 *
 * Data is replaced by Holdfast, which notes that beforehand (state/outdated_file.h), or by another
 * program while the LU is closed (state/close_note.h). The next opening of the LU then lists each
 * host that has not logged out (state/host_luns.h), with two exceptions: a device that was created
 * while the LU was closed, and the nodes of a Windows cluster, whose reservation has shown that the
 * disk was not online.
 *
 * A new device counts only for its own path. All other paths that the host has had on this server
 * stay outdated, with or without a session (state/known_nexus.h), and each gateway has a list of
 * its own. A path that the host has never had is not outdated any more, because libiscsi reconnects
 * with a new ISID. While a path uses its old device, the new one may not write either: it may have
 * joined the old multipath device.
 *
 * For a changed number, host_luns.h keeps the old disk until the host has created new devices.
 *
 * A session asks here at its first command and its first write to a LU, and for each command while
 * its device is outdated. Other commands take no lock. outdated_lu.h has the side of the LUs.
 */
#ifndef TARGET_MANAGE_OUTDATED_H
#define TARGET_MANAGE_OUTDATED_H

#include <urcu/list.h>

#include "scsi/nexus.h"

struct host_entry;
struct lu;
struct lu_value;
struct lun_map;

enum device_verdict {
	DEVICE_CURRENT,
	DEVICE_OLD_DATA,   /* the disk's data was replaced */
	DEVICE_OTHER_DISK, /* the device was created for another disk */
};

/* What is known about the devices of one session. */
struct session_devices {
	const struct nexus *nexus;
	const char *target;
	struct host_entry *host;
	const struct lun_map *map; /* NULL until session_devices_see() */
	bool after_logout;	   /* so it began without devices */
	struct cds_list_head link;
	uint8_t flags[LUN_MAX + 1]; /* by LUN number */
};

/* A session's device for one LU. The session sets the first three members. */
struct host_device {
	struct session_devices *session;
	const struct lu *lu;
	uint16_t lun;
	enum device_verdict in_use; /* unless DEVICE_CURRENT: it is outdated, and still used */
	bool created;		    /* for this LU, as far as this program has seen */
	bool refused;		    /* a write was refused */
	struct cds_list_head link;  /* while in_use */
};

/*
 * Whether this initiator caches no blocks, so that nothing of it can be outdated: iPXE, and
 * `holdfast doctor`. Both borrow the name of a host, and say nothing about its devices. Pure.
 */
bool initiator_has_no_devices(const uint8_t isid[6]);

/* These seven: on the session's reactor. v is the LU's value there. */
void session_devices_begin(struct session_devices *s); /* its first three members are set */
/* The session sees these LUNs from now on. The former map is not used after the call. */
void session_devices_see(struct session_devices *s, const struct lun_map *map, bool after_logout);
void session_devices_end(struct session_devices *s); /* after host_device_end() of all */
/*
 * after_logout: the host has logged out of all its paths since it had the last device. Returns
 * whether another path still uses its old device.
 */
bool host_device_created(struct host_device *d, const struct lu_value *v, bool after_logout);
/* The LU must be ready. */
enum device_verdict host_device_check(struct host_device *d, const struct lu_value *v, bool writes);
void host_device_end(struct host_device *d); /* the session no longer has this LU */

/* Such a host may write in spite of an outdated device, because its cluster remounts the disk. */
struct pr_state;
bool is_windows_cluster_node(const char *initiator, const struct pr_state *pr);

/* An outdated device of a session. */
struct outdated_use {
	const struct session_devices *session;
	const struct lu *lu;
	uint16_t lun;
	enum device_verdict verdict;
	enum {
		DEVICE_IDLE,
		DEVICE_USED,
		DEVICE_REFUSED
	} state; /* idle: it may have been deleted */
};
/*
 * Calls fn for each of those through which a host could try to write to a LU that is served, here
 * or by another gateway; for some of them twice. fn runs under a lock, and must not call these
 * functions. Any thread but a reactor, within a visit.
 */
void outdated_each(void (*fn)(void *arg, const struct outdated_use *u), void *arg);
/* The same for the hosts that have not created any new device for lu, or that use an old one. */
void outdated_each_host(const struct lu *lu, void (*fn)(void *arg, const char *initiator),
			void *arg);

#endif
