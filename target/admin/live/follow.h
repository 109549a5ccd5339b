/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a gateway at the cluster's shared configuration (cluster/shared_config.h): a job fetches
 * the newest document, and applies it as a reload. Unless a comment says otherwise: any thread that
 * may block, without a visit.
 */
#ifndef TARGET_LIVE_FOLLOW_H
#define TARGET_LIVE_FOLLOW_H

#include <jansson.h>
#include <stdint.h>

/* Main thread, when sessions have been resumed. Before that follow_begin() does nothing. */
void follow_start(void);
/* Starts the job unless it runs. Any thread; does not block. */
void follow_begin(void);

/*
 * Waits until this generation or a later one is in force. With `result`, also until its reload has
 * ended; that gets a new reference to the reload's result, or NULL. go_on is called every 100 ms,
 * and returns false to end the wait. Returns 0; -EBADMSG if this gateway cannot apply the
 * document; or -ETIMEDOUT.
 */
int follow_await(uint64_t generation, json_t **result, bool (*go_on)(void *arg), void *arg);

/*
 * Replaces a file of the document if it has the text `was`; "": it has none. text NULL removes it.
 * Returns 0, also if it has another text, or -errno.
 */
int follow_replace_file(const char *name, const char *was, const char *text);
static inline int follow_remove_file(const char *name, const char *was)
{
	return follow_replace_file(name, was, NULL);
}

#endif
