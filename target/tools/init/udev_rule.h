/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The udev rules that exist for as long as a LUN has a block device.
 *
 * Each is a file /etc/udev/rules.d/KIND-holdfast-SUM-LINK.rules. SUM is state_crc() of the
 * configuration file's path, in 8 hexadecimal digits. LINK is the device's link below /dev, with
 * '!' for '/'. These names are the only record, so the next command also cleans up after one that
 * was killed. Main thread; blocks.
 */
#ifndef TARGET_INIT_UDEV_RULE_H
#define TARGET_INIT_UDEV_RULE_H

#include <limits.h>

#include "target/config/config.h"
#include "target/tools/txn/txn_error.h"

#define UDEV_DEV	 "/dev/"
#define UDEV_RULE_HEADER "# Written by 'holdfast', which removes it with the LUN.\n"

enum udev_rule_kind { UDEV_RULE_PROTECT = 64, UDEV_RULE_OWNER = 99 };

struct udev_rule {
	const char *file;
	const char *link; /* with UDEV_DEV */
	bool has_lun;	  /* a LUN has the device, or may have it once it is attached */
};

/* The absolute path by which rules know a configuration file, for free(). */
char *udev_rule_config(const char *config);
/* Writes the rule's path for a name below /dev. Returns the offset of that name in it. */
size_t udev_rule_path(enum udev_rule_kind kind, const char *config, const char *name,
		      char path[PATH_MAX]);
/* Whether any configuration has a rule. */
bool udev_has_rules(void);
/* Calls back for each rule of the configuration file. c has its LUNs; NULL: there are none. */
void udev_each_rule(enum udev_rule_kind kind, const char *config, const struct config *c,
		    void (*fn)(const struct udev_rule *rule, void *arg), void *arg);
/* Creates the file durably, and calls udev_apply(). Returns false with *e set. */
bool udev_rule_put(const char *file, const char *text, const char *link, struct txn_error *e);

/*
 * Reloads the rules, runs them for a device and its partitions unless link is NULL, and waits for
 * udev. Callers check the effect.
 */
void udev_apply(const char *link);
/* Only waits, for at most a minute. */
void udev_settle(void);

#endif
