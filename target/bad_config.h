/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends a start that has failed because of the configuration. The systemd unit names an exit status
 * in HOLDFAST_CONFIG_EXIT_STATUS, after which it does not restart the daemon. Without that variable
 * the status is 1, as for any other failure. Main thread, before any other exists.
 */
#ifndef TARGET_BAD_CONFIG_H
#define TARGET_BAD_CONFIG_H

/* Sends the error, one line, to the service manager, and returns the exit status. */
int bad_config_status(const char *error);
/*
 * The same after config_load() has failed with this file and these flags. If the cause may be
 * outside of the file's text, such as a file system that is still being mounted, it waits up to
 * 30 s for that to end, and then returns 1 for a restart.
 */
int bad_config_await(const char *error, const char *file, unsigned how);

#endif
