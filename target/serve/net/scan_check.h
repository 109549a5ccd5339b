/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells a host that starts afresh after a recovery from one that only reconnects, and still has its
 * old devices (manage/admission.h).
 *
 * The first command of a session that cannot precede a scan decides (device_scan.h). Once a host
 * has scanned a target, its later logins there are not checked.
 *
 * On the session's reactor.
 */
#ifndef TARGET_NET_SCAN_CHECK_H
#define TARGET_NET_SCAN_CHECK_H

#include <stdint.h>

struct session;
struct task;

struct scan_check {
	bool over;	/* until then, its commands need scan_check_passes() */
	bool must_scan; /* it began before its host had scanned the target */
	bool decided;
	bool scanned;
	uint8_t opcode; /* of the command that has decided */
};

void scan_check_begin(struct session *s); /* at its login */
/* False: the command must not run, and the connection is closing. */
bool scan_check_passes(struct session *s, const struct task *t);

#endif
