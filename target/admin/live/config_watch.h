/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the next start would serve what is served now. A thread compares the configuration file
 * and its secret files with the configuration in force every two seconds; it has a thread of its
 * own because their file system may hang. Without --failover it also stores the applied text
 * (config/applied.h), so that a state_dir that hangs cannot block a reload. Each round also calls
 * reopen_retry().
 *
 * If another daemon program has been installed, the thread checks whether that could start.
 * Unless asked, it first leaves a package upgrade 30 s to finish. In that time only
 * config_watch_refresh_program() reports a program that cannot be loaded.
 */
#ifndef TARGET_LIVE_CONFIG_WATCH_H
#define TARGET_LIVE_CONFIG_WATCH_H

#include <jansson.h>
#include <stdint.h>

struct config;
struct problem_list;

struct installed_program {
	/* Changes with the program's file. 0: it is the running program. */
	uint64_t (*stamp)(void);
	/*
	 * Writes one line if the program could not start with this configuration's file. False: it
	 * could not even be loaded, as in the middle of an installation.
	 */
	bool (*check_start)(const struct config *running, char *why, size_t size);
};

/* Before config_watch_start(): the thread is to call opened_targets_report() for c. */
void config_watch_check_start(const struct config *c);
/* Main thread, once each. After the end the thread no longer uses what the daemon serves. */
void config_watch_start(struct installed_program program);
void config_watch_end(void);
/* Checks the file and a new program now, and waits up to a second, unless the thread hangs. */
void config_watch_refresh(void);
/* The same, without allowing for an unfinished installation. False: its check has not ended. */
bool config_watch_refresh_program(void);
/* As config_watch_refresh(), and also waits until the applied text is stored. */
void config_watch_store(void);
/*
 * The member "config_file" of the status as holdfast-control(7) describes it, as a new reference;
 * JSON null if all is well. Any thread but a reactor's, within a visit. Does not block.
 */
json_t *config_watch_json(struct problem_list *problems);

#endif
