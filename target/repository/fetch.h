/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a backup destination, or any directory with configuration copies, without a daemon. Nothing
 * is created or changed there.
 *
 * Functions block, and return 0, or -errno with a sentence in f->error. A request after an error
 * connects again. Results are new references, or NULL after an error. SIGPIPE must be ignored.
 */
#ifndef TARGET_REPOSITORY_FETCH_H
#define TARGET_REPOSITORY_FETCH_H

#include <sys/types.h>

#include "target/repository/link.h"

/* The caller sets the first two members, and the rest to zero. fetch_close() is due. */
struct fetch {
	const char *to;	     /* DESTINATION_FORMS */
	const char *key_dir; /* as for client_command(); ssh may add to its known_hosts */
	char error[1024];
	/* Private. */
	struct link link;
	pid_t pid;
	int errors;
	bool has_configs;
};

/* As recovery_copy_list(). -EPROTONOSUPPORT: the destination has Holdfast 0.5.0 or older. */
int fetch_copies(struct fetch *f, json_t **entries);
/* file: from such an entry. The copy has passed recovery_copy_check(). */
int fetch_copy(struct fetch *f, const char *file, json_t **copy);
/* An array of names. */
int fetch_luns(struct fetch *f, json_t **names);
/* The manifests, oldest first (versions.h). uuid finds a LUN that was renamed, and may be "". */
int fetch_versions(struct fetch *f, const char *lun, const char *uuid, json_t **versions);
void fetch_close(struct fetch *f);

#endif
