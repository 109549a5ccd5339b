/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of holdfast-doctor, which `holdfast doctor` also parses and extends. */
#ifndef TARGET_DOCTOR_OPTIONS_H
#define TARGET_DOCTOR_OPTIONS_H

#include <getopt.h>
#include <stddef.h>

enum { KEY_MARK = 0x484644 }; /* the first three bytes of each key that it registers: "HFD" */

#define DOCTOR_LETTERS "2:wFjvo:lt:ri:R:Vh"

static const struct option doctor_options[] = {
	{ "second-portal", required_argument, NULL, '2' },
	{ "allow-writes", no_argument, NULL, 'w' },
	{ "foreign-ok", no_argument, NULL, 'F' },
	{ "blank-only", no_argument, NULL, 'B' },
	{ "drop-keys", required_argument, NULL, 'D' },
	{ "json", optional_argument, NULL, 'j' },
	{ "verbose", no_argument, NULL, 'v' },
	{ "only", required_argument, NULL, 'o' },
	{ "list", no_argument, NULL, 'l' },
	{ "time-limit", required_argument, NULL, 't' },
	{ "real-time", no_argument, NULL, 'r' },
	{ "initiator", required_argument, NULL, 'i' },
	{ "restart", required_argument, NULL, 'R' },
	{ "version", no_argument, NULL, 'V' },
	{ "help", no_argument, NULL, 'h' },
	{ 0 },
};

#endif
