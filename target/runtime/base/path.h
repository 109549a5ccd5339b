/* SPDX-License-Identifier: Apache-2.0 */
/* Paths as text, without access to a file system. The caller frees the results. Any thread. */
#ifndef TARGET_BASE_PATH_H
#define TARGET_BASE_PATH_H

/* Returns dir/path, or path if it is absolute, without empty and "." components. */
char *path_join(const char *dir, const char *path);
/* Returns the directory part of a path. */
char *path_dir(const char *path);

#endif
