/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The binary interface between tcmu-runner and its plugins, and one plugin with one disk.
 *
 * tcmu-runner installs no header for it, so the structs stand here. Their layout is that of
 * tcmu-runner.h and libtcmu_common.h in versions 1.5.0 to 1.6.2, as far as it is used: later
 * versions have added members behind `unmap`. Before 1.5.0 plugins got other arguments. They also
 * called functions that no longer exist, so they cannot be loaded here.
 */
#ifndef TARGET_TCMU_PLUGIN_H
#define TARGET_TCMU_PLUGIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>
#include <time.h>

/* What functions of plugins return. */
enum tcmu_status {
	TCMU_ASYNC = -2,
	TCMU_NOT_HANDLED = -1,
	TCMU_OK = 0,
	TCMU_NO_RESOURCE = 1,
	TCMU_SENSE = 2, /* the plugin has set the sense data */
	TCMU_BUSY = 3,
	TCMU_WRITE_ERROR = 4,
	TCMU_READ_ERROR = 5,
	TCMU_MISCOMPARE = 6,
	TCMU_INVALID_COMMAND = 7,
	TCMU_INVALID_CDB = 8,
	TCMU_INVALID_LIST = 9,
	TCMU_INVALID_LENGTH = 10,
	TCMU_RANGE = 14,
	TCMU_NO_SAVED_PAGES = 17,
	TCMU_READ_ONLY = 18,
};

enum { TCMU_SENSE_SIZE = 96 };

struct tcmu_device; /* plugins know nothing of it */

struct tcmulib_cmd {
	uint16_t id;
	uint8_t *cdb;
	struct iovec *iov;
	size_t iov_count;
	uint8_t sense[TCMU_SENSE_SIZE];
	void *priv;
};

struct tcmur_cmd {
	struct tcmulib_cmd *lib;
	struct iovec *iov;
	size_t iov_count;
	void *iov_base, *state;
	size_t requested;
	void *list[2];
	struct timespec started;
	bool timed_out;
	void (*done)(struct tcmu_device *dev, struct tcmur_cmd *cmd, int status);
};

struct tcmur_handler {
	const char *name, *subtype, *config_text;
	void *opaque;
	bool (*check_config)(const char *config, char **why);
	int (*reconfig)(struct tcmu_device *dev, void *info);
	int (*open)(struct tcmu_device *dev, bool again);
	void (*close)(struct tcmu_device *dev);
	int threads; /* 0: functions may return before the command has ended */
	int (*handle_cmd)(struct tcmu_device *dev, struct tcmur_cmd *cmd);
	int (*read)(struct tcmu_device *dev, struct tcmur_cmd *cmd, struct iovec *iov, size_t count,
		    size_t len, off_t off);
	int (*write)(struct tcmu_device *dev, struct tcmur_cmd *cmd, struct iovec *iov,
		     size_t count, size_t len, off_t off);
	int (*flush)(struct tcmu_device *dev, struct tcmur_cmd *cmd);
	int (*unmap)(struct tcmu_device *dev, struct tcmur_cmd *cmd, uint64_t off, uint64_t len);
	/* More follows, which is not used. */
};

int tcmur_register_handler(struct tcmur_handler *h); /* plugins call this when they are loaded */

/*
 * Loads handler_FILE.so of the package tcmu-runner. HOLDFAST_TCMU_PLUGINS names another directory,
 * for tests. Returns 0 or -errno with a sentence in err (DISK_ERR_MAX bytes).
 */
int plugin_load(const char *file, char *err);
/*
 * Opens the disk that config describes, in the form that the plugin expects. size: bytes. Returns
 * 0, or -errno with a sentence that ends with what the plugin has said.
 */
int plugin_open(const char *config, uint64_t size, uint32_t block_size, char *err);
void plugin_close(void);

/* They return 0 or -errno. */
int plugin_read(uint64_t off, uint64_t len, void *buf);
int plugin_write(uint64_t off, uint64_t len, void *buf);
int plugin_flush(void);

/*
 * The same for plugins that only take whole CDBs. buf has len bytes, for data in either direction.
 * *got (or NULL) gets how many the plugin has used. -EBADRQC: disk_sense says why.
 */
int plugin_command(const uint8_t *cdb, void *buf, uint64_t len, uint32_t *got);
/* READ(16) or WRITE(16): `opcode`. off and len are whole blocks. */
int plugin_blocks(uint8_t opcode, uint64_t off, uint64_t len, void *buf);

#endif
