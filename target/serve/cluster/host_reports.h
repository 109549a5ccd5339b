/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How gateways exchange the sessions and notes of hosts.h. A gateway's report is the data of its
 * box (protocol/object_names.h), so it is as reachable as the table and is removed with the
 * gateway. Version 1 is JSON of at most 1 MiB, without the members that do not fit:
 *
 *	{"version": 1, "sessions": {TARGET: {INITIATOR: [GROUP, ...]}}, "notes": {...},
 *	 "failing": [LUN, ...], "alerts": {...},
 *	 "nexuses": {TARGET: {INITIATOR: ["ISID,GROUP", ...]}},
 *	 "silent": {TARGET: {INITIATOR: [GROUP, ...]}}, "ping_s": SECONDS}
 *
 * An ISID has 12 hexadecimal digits in lower case.
 *
 * The announcement ses.NAME (announce.h) is "-" at first, and then a new random word after each
 * write. The heartbeat carries only that; a separate thread writes and reads the reports.
 */
#ifndef TARGET_CLUSTER_HOST_REPORTS_H
#define TARGET_CLUSTER_HOST_REPORTS_H

/*
 * Exchanges reports until the gateway stops, and calls `polled` after each check for changes.
 * interrupted: the exchange has stood still, so the others' reports may be outdated.
 */
void host_reports_run(void (*polled)(bool changed, bool interrupted));

#endif
