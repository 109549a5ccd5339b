/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the configuration of another iSCSI target into one for Holdfast, with the names, LUN
 * numbers and identities that hosts know. It asks no daemon.
 *
 * What Holdfast cannot do as the other target did, and what a person must decide, is a remark. A
 * target that hosts would not find as they know it, or that would be more open than it was, is
 * written as comments. Remarks never have secrets.
 *
 * Main thread.
 */
#ifndef TARGET_IMPORT_IMPORT_H
#define TARGET_IMPORT_IMPORT_H

#include <stdio.h>

enum import_result {
	IMPORT_COMPLETE,
	IMPORT_INCOMPLETE, /* a target or LUN is left out, or discovery has another secret */
	IMPORT_FAILED,	   /* the file cannot be used: the reasons are in errors, nothing in out */
};

/* Read a file and print the configuration to out and the remarks to errors. */
enum import_result import_tgt(const char *file, FILE *out, FILE *errors); /* tgt's targets.conf */
enum import_result import_lio(const char *file, FILE *out,
			      FILE *errors); /* LIO's saveconfig.json */

#endif
