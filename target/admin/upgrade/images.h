/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RBD images in an upgrade. A client of Ceph does not survive an exec, so the old program closes
 * the images in the pause, and the new one opens them as in any start. That releases lock and
 * watch: no client has to be fenced, and no time-out of Ceph is waited for. Main thread.
 */
#ifndef TARGET_UPGRADE_IMAGES_H
#define TARGET_UPGRADE_IMAGES_H

#include <stddef.h>

/*
 * Returns false, with a sentence in why, if another client has an image open: it could take the
 * lock in the pause. Waits up to ms for Ceph; an image that does not answer passes.
 */
bool images_check(unsigned ms, char *why, size_t size);
/*
 * After lus_save(): closes the images that it has found at rest, all at the same time. Returns how
 * many of these are still open after ms. The new program fences the client of an open image.
 */
unsigned images_close(unsigned ms);

#endif
