/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A drive that drops off the bus and returns is a new device for the kernel, and its file system a
 * new mount. A LU's descriptor still refers to the old one, so the LU has to be opened again.
 */
#ifndef TARGET_MANAGE_RETURNED_H
#define TARGET_MANAGE_RETURNED_H

#include <stddef.h>

struct lu;

/*
 * For an open LU whose backing store fails. Returns whether its path now leads to a new instance of
 * the same device or file. Then the LU counts as lost, and the next reopen_begin() replaces it.
 * Otherwise `why` gets a sentence, or "" if the path has nothing new. On a thread that may block.
 */
bool lun_claim_returned(const struct lu *lu, char *why, size_t size);

#endif
