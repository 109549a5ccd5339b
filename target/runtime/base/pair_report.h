/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file in which the monitor of a pair reports to the daemon; tools/pair/monitor.py describes
 * it. HOLDFAST_PAIR_WARNINGS in the environment names another file, for tests.
 */
#ifndef TARGET_BASE_PAIR_REPORT_H
#define TARGET_BASE_PAIR_REPORT_H

#include <jansson.h>

/*
 * Returns false if no monitor runs. Sets *report to a new reference, or to NULL if there is none,
 * it has expired or it is damaged. Any thread; the file is in memory.
 */
bool pair_report_read(json_t **report);

#endif
