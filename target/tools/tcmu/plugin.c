/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/tcmu/plugin.h"

#include <dlfcn.h>
#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/tcmu/tcmu_plugin.h"
#include "target/tools/tcmu/disk.h"
#include "target/tools/tcmu/symbols.h"

static const struct tcmur_handler *handler;
static struct tcmu_device device;

/* ---- loading --------------------------------------------------------------------------------- */

int tcmur_register_handler(struct tcmur_handler *h)
{
	handler = h;
	return 0;
}

int plugin_load(const char *file, char *err)
{
	char path[512];
	int (*init)(void);
	void *lib;

	if (!tcmu_plugin_find(file, path, sizeof(path)))
		return disk_fail(err, -ENOENT, TCMU_PLUGIN_MISSING, file);
	lib = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	if (!lib)
		return disk_fail(
			err, -ELIBBAD,
			"%s cannot be used; expected a plugin of tcmu-runner 1.5 or 1.6: %s", path,
			dlerror());
	*(void **)&init = dlsym(lib, "handler_init");
	if (!init || init() || !handler || !handler->open || !handler->close)
		return disk_fail(err, -ELIBBAD,
				 "%s is no plugin of tcmu-runner 1.5 or 1.6: it registers nothing",
				 path);
	return 0;
}

/* ---- the disk -------------------------------------------------------------------------------- */

int plugin_open(const char *config, uint64_t size, uint32_t block_size, char *err)
{
	int r;

	device = (struct tcmu_device){
		.size = size,
		.blocks = size / block_size,
		.block_size = block_size,
		.max_transfer = TCMU_SLOT_SIZE / block_size,
	};
	snprintf(device.config, sizeof(device.config), "%s/%s", handler->subtype, config);
	symbols_said[0] = '\0';
	r = handler->open(&device, false);
	return r ? disk_fail(err, -EINVAL, "the plugin cannot open %s: %s", config,
			     symbols_said[0] ? symbols_said : "it does not say why")
		 : 0;
}

void plugin_close(void)
{
	handler->close(&device);
}

/*
 * Plugins report a full file system as any other error. But they log it, and errno is still set
 * then.
 */
static int status_errno(int status)
{
	switch (status) {
	case TCMU_OK:
		return 0;
	case TCMU_NO_RESOURCE:
	case TCMU_BUSY:
		return -EBUSY;
	default:
		return symbols_full ? -ENOSPC : -EIO;
	}
}

/* Calls a function of the plugin for this buffer. */
#define CALL(fn, ...)                                                                \
	({                                                                           \
		struct iovec iov = { .iov_base = buf, .iov_len = len };              \
		struct tcmulib_cmd lib = { .iov = &iov, .iov_count = 1 };            \
		struct tcmur_cmd cmd = { .lib = &lib,                                \
					 .iov = &iov,                                \
					 .iov_count = 1,                             \
					 .iov_base = buf,                            \
					 .requested = len };                         \
		symbols_full = false;                                                \
		status_errno(handler->fn(&device, &cmd __VA_OPT__(, ) __VA_ARGS__)); \
	})

int plugin_read(uint64_t off, uint64_t len, void *buf)
{
	return CALL(read, &iov, 1, len, (off_t)off);
}

int plugin_write(uint64_t off, uint64_t len, void *buf)
{
	return CALL(write, &iov, 1, len, (off_t)off);
}

int plugin_flush(void)
{
	void *buf = NULL;
	size_t len = 0;

	return CALL(flush);
}

/* ---- whole CDBs ------------------------------------------------------------------------------ */

static int sense_of_status(int status, const uint8_t *sense)
{
	static const struct {
		int status;
		uint32_t sense;
	} rows[] = {
		{ TCMU_NOT_HANDLED, 0x052000 },	   { TCMU_INVALID_COMMAND, 0x052000 },
		{ TCMU_INVALID_CDB, 0x052400 },	   { TCMU_INVALID_LIST, 0x052600 },
		{ TCMU_INVALID_LENGTH, 0x051a00 }, { TCMU_RANGE, 0x052100 },
		{ TCMU_NO_SAVED_PAGES, 0x053900 }, { TCMU_READ_ONLY, 0x072700 },
		{ TCMU_MISCOMPARE, 0x0e1d00 },
	};

	if (status == TCMU_SENSE) {
		disk_sense =
			(uint32_t)(sense[2] & 0x0f) << 16 | (uint32_t)sense[12] << 8 | sense[13];
		return -EBADRQC;
	}
	for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].status == status) {
			disk_sense = rows[i].sense;
			return -EBADRQC;
		}
	return status_errno(status);
}

int plugin_command(const uint8_t *cdb, void *buf, uint64_t len, uint32_t *got)
{
	uint8_t copy[16];
	struct iovec iov = { .iov_base = buf, .iov_len = len };
	struct tcmulib_cmd lib = { .cdb = copy, .iov = &iov, .iov_count = 1 };
	struct tcmur_cmd cmd = {
		.lib = &lib, .iov = &iov, .iov_count = 1, .iov_base = buf, .requested = len
	};
	int status;

	memcpy(copy, cdb, sizeof(copy));
	symbols_full = false;
	status = handler->handle_cmd(&device, &cmd);
	/* What was filled is no longer in the vector. */
	if (got)
		*got = (uint32_t)((char *)iov.iov_base - (char *)buf);
	return sense_of_status(status, lib.sense);
}

int plugin_blocks(uint8_t opcode, uint64_t off, uint64_t len, void *buf)
{
	const uint64_t lba = htobe64(off / device.block_size);
	const uint32_t blocks = htobe32((uint32_t)(len / device.block_size));
	uint8_t cdb[16] = { opcode };

	memcpy(cdb + 2, &lba, sizeof(lba));
	memcpy(cdb + 10, &blocks, sizeof(blocks));
	return plugin_command(cdb, buf, len, NULL);
}
