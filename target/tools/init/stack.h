/* SPDX-License-Identifier: Apache-2.0 */
/* How partitions, volumes and arrays rest on other devices, from sysfs. Any thread; blocks. */
#ifndef TARGET_INIT_STACK_H
#define TARGET_INIT_STACK_H

#include <sys/types.h>

/* Whether the first line of one of the device's files matches. Both arguments are patterns. */
bool stack_has_attribute(dev_t dev, const char *files, const char *value);

/* Both call back for the devices directly below or above dev, until a call returns true. */
typedef bool stack_fn(dev_t dev, void *arg);
bool stack_any_below(dev_t dev, stack_fn *fn, void *arg);
bool stack_any_above(dev_t dev, stack_fn *fn, void *arg);

/* Whether dev is `lower`, or at any height above it. */
bool stack_rests_on(dev_t dev, dev_t lower);
/* Parses "MAJOR:MINOR". Returns 0 for other text. */
dev_t stack_parse_number(const char *text);

#endif
