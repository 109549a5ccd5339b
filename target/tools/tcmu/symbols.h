/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions that plugins call in tcmu-runner and its library. They find them in this program
 * (-rdynamic). There is neither the kernel's configuration nor a ring of commands here: the device
 * is this struct.
 */
#ifndef TARGET_TCMU_SYMBOLS_H
#define TARGET_TCMU_SYMBOLS_H

#include <stdbool.h>
#include <stdint.h>

#include "target/tools/tcmu/disk.h"

struct tcmu_device {
	char config[sizeof(((struct tcmu_open *)0)->config) + 16]; /* "SUBTYPE/..." */
	uint64_t size, blocks;					   /* bytes; blocks */
	uint32_t block_size, max_transfer;			   /* bytes; blocks */
	void *priv;						   /* the plugin's */
};

/* The first error that the plugin has logged since this was empty. */
extern char symbols_said[DISK_ERR_MAX];
/* Set when the plugin logs an error while errno says that there is no space. */
extern bool symbols_full;
/* While set, messages of the plugin stay out of the log. symbols_said is still filled. */
extern bool symbols_quiet;

#endif
