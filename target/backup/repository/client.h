/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The child process that connects to a repository: `holdfast backup serve`, or ssh. The keys are
 * described in backup/destination.h. Any thread that may block.
 */
#ifndef TARGET_REPOSITORY_CLIENT_H
#define TARGET_REPOSITORY_CLIENT_H

#include <limits.h>
#include <sys/types.h>

#include "target/backup/repository/link.h"
#include "target/config/config_backup.h"

/* A key that a gateway had before it got the shared one. Destinations may still know only it. */
#define SSH_OWN_SUFFIX ".own"

enum {
	CLIENT_TAG_SIZE = 18,
	CLIENT_KEYS_MAX = 5, /* sshd allows six attempts by default */
	CLIENT_ERRORS_MAX = 280,
};

struct client_command {
	const char *argv[32]; /* points into the other members, and into `to` */
	struct destination_address address;
	/* Private. */
	char program[PATH_MAX + 32], config[PATH_MAX], hosts[PATH_MAX];
	char keys[CLIENT_KEYS_MAX][PATH_MAX];
	unsigned argc, nkeys;
};

/*
 * to: valid for text_destination(). key_dir has the keys, known_hosts and perhaps config. With
 * NULL, ssh uses the caller's own settings, and may prompt on the terminal.
 */
void client_command(struct client_command *c, const char *to, const char *key_dir);
/*
 * Starts the child. Returns the socket for a struct link, or -errno. *errors is a file with the
 * child's messages; the caller closes both. detached: as command_spawn(), so that it cannot prompt.
 */
int client_start(const struct client_command *c, bool detached, pid_t *pid, int *errors);
/* The first request (serve.h). */
json_t *client_hello(const char *directory, bool write);
/* "-TAG", which ends the name of the key for a directory. */
void client_key_tag(const char *directory, char tag[CLIENT_TAG_SIZE]);
/* The end of the child's messages in the file fd, as one printable line. */
void client_errors(int fd, char errors[CLIENT_ERRORS_MAX]);

#endif
