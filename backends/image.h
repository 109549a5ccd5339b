/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files that hold a disk but are not one: images of hypervisors and archives. Hosts that are served
 * their bytes see an empty disk, and offer to initialise it.
 */
#ifndef BACKENDS_IMAGE_H
#define BACKENDS_IMAGE_H

struct image_kind {
	const char *name; /* "a VHDX image" */
	const char *seen; /* what hosts make of it: "see an empty disk ..." */
	const char *way;  /* to a disk that they can use */
};

/*
 * What the file or device at path is by its magic number. NULL: a raw disk, as far as can be told.
 * Reads its start and its end, and leaves nothing in the page cache. May block. Any thread.
 */
const struct image_kind *image_look(const char *path);

#endif
