/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells a host that creates a new device from one that goes on with its old one, for the rule for
 * outdated devices (manage/outdated.h) and for the admission after a recovery (scan_check.h).
 *
 * To create a device, an initiator needs the standard INQUIRY data of its LU. Before that it sends
 * at most TEST UNIT READY, REQUEST SENSE, REPORT LUNS, and INQUIRY to numbers without a LU. After a
 * reconnection it resumes its I/O, registers its key, or reads the VPD pages again. So the first
 * other command of a session decides whether a scan begins. For the admission that is enough.
 *
 * Tools and bus scans send that INQUIRY, too. So a device counts as created only when its driver
 * has also read the Block Limits page: before any write or reservation command, and without a pause
 * of over 10 s. Linux's sd, Windows' class driver and QEMU all do that.
 *
 * Linux asks for 36 bytes of standard data, then for all, and then for the list of VPD pages
 * (scsi_probe_lun(), scsi_add_lun()). Sessions of open-iscsi must always begin a probe so, because
 * tools run there at any time; others only later in a session. A rescan of an existing device does
 * not begin with 36 bytes, and lshw does not read the list. sg_inq differs from the kernel only in
 * the length that it allocates for VPD pages. udev's scsi_id is known by its length, too.
 *
 * A host that had logged out has no devices, so its first command to a LUN is enough.
 *
 * On the session's reactor.
 */
#ifndef TARGET_NET_DEVICE_SCAN_H
#define TARGET_NET_DEVICE_SCAN_H

#include <stdint.h>

#include "scsi/limits.h"

struct lu_value;
struct session;

enum { SCAN_INQUIRY = 0x12 };

struct device_scan {
	bool after_logout;  /* the result of host_luns_prune() at the session's login */
	uint64_t probed_ms; /* reactor_now_ms() when a probe last went on; 0: none is under way */
	uint8_t stages[LUN_MAX + 1];
};

enum scan_result {
	SCAN_USING,	   /* the command comes from a device that the host has */
	SCAN_PROBING,	   /* it may belong to a scan */
	SCAN_CREATED,	   /* the host has a new device */
	SCAN_AFTER_LOGOUT, /* the same, and it has had no device on any path since its logout */
};

bool scan_may_follow(const uint8_t *cdb); /* the command decides nothing */
bool scan_is_standard_inquiry(const uint8_t *cdb);

/* For the commands to a LU, in their order. Reads, and writes after a write, may be left out. */
enum scan_result device_scan_note(struct session *s, uint16_t lun, const struct lu_value *v,
				  const uint8_t *cdb, bool writes);
void device_scan_resume(struct session *s, uint16_t lun); /* after a handover */

#endif
