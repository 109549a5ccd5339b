/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pin keeps the data of a version for a disk that is served while it is restored from it. Format
 * 1 has two files in the LUN's directory (versions.h):
 *
 *	PIN.qcow2	an empty image whose backing file is the version
 *	PIN.pin		a copy of the version's manifest
 *
 * PIN has the form of a version's name, and begins with PIN_PREFIX. A pinned version does not
 * expire. A program that knows no pins takes the image for a later version, and so keeps or merges
 * all that it needs. The data can then still be read under the pin's name.
 *
 * v is open with VERSIONS_READ or VERSIONS_HOLD, which exclude a merge. Functions block, and return
 * 0 or -errno. One thread.
 */
#ifndef TARGET_REPOSITORY_PIN_H
#define TARGET_REPOSITORY_PIN_H

#include "target/backup/repository/versions.h"

#define PIN_PREFIX "00000000-"

enum { PINS_MAX = 16 }; /* of one LUN */

/* Durable; also 0 if the pin exists. -ENODATA: there is no version with this name and digest. */
[[nodiscard]] int pin_add(const struct versions *v, const char *pin, const char *version,
			  const char *digest);
[[nodiscard]] int pin_remove(const struct versions *v, const char *pin); /* it may be missing */
/* *manifest gets a new reference, with the pin's name as "name". -ENODATA: there is no such pin. */
[[nodiscard]] int pin_load(const struct versions *v, const char *pin, json_t **manifest);
/* Returns 1 and writes the name of a pin of this version; or 0, or -errno. Any access. */
[[nodiscard]] int pin_find(const struct versions *v, const char *version,
			   char pin[VERSION_NAME_MAX]);

#endif
