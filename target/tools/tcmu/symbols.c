/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/tcmu/symbols.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "target/tools/tcmu/plugin.h"

/* Only plugins call these functions, and they have their declarations from tcmu-runner. */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

char symbols_said[DISK_ERR_MAX];
bool symbols_full, symbols_quiet;

/* ---- the device ------------------------------------------------------------------------------ */

void *tcmur_dev_get_private(struct tcmu_device *d)
{
	return d->priv;
}

void tcmur_dev_set_private(struct tcmu_device *d, void *priv)
{
	d->priv = priv;
}

char *tcmu_dev_get_cfgstring(struct tcmu_device *d)
{
	return d->config;
}

uint64_t tcmu_cfgfs_dev_get_info_u64(struct tcmu_device *d, const char *name, int *err)
{
	*err = strcmp(name, "Size") ? -EINVAL : 0;
	return *err ? 0 : d->size;
}

uint32_t tcmu_dev_get_block_size(struct tcmu_device *d)
{
	return d->block_size;
}

/* Holdfast reports a write cache anyway, and flushes when hosts ask for it. */
void tcmu_dev_set_write_cache_enabled(struct tcmu_device *d, bool on) {}

/* ---- the log --------------------------------------------------------------------------------- */

static void said(const char *fmt, va_list ap, bool error)
{
	char text[DISK_ERR_MAX];
	int err = errno;
	size_t n;

	vsnprintf(text, sizeof(text), fmt, ap); /* %m is errno */
	symbols_full |= error && (err == ENOSPC || err == EDQUOT);
	n = strlen(text);
	while (n && text[n - 1] == '\n')
		text[--n] = '\0';
	if (error && !symbols_said[0])
		memcpy(symbols_said, text, sizeof(text));
	if (!symbols_quiet)
		disk_log("%s", text);
	errno = err;
}

#define MESSAGE(level, error)                                                              \
	void tcmu_##level##_message(struct tcmu_device *d, const char *function, int line, \
				    const char *fmt, ...)                                  \
	{                                                                                  \
		va_list ap;                                                                \
                                                                                           \
		va_start(ap, fmt);                                                         \
		said(fmt, ap, error);                                                      \
		va_end(ap);                                                                \
	}
MESSAGE(err, true)
MESSAGE(warn, false)

/* Several for each command. */
void tcmu_dbg_message(struct tcmu_device *d, const char *function, int line, const char *fmt, ...)
{
}

/* ---- vectors --------------------------------------------------------------------------------- */

size_t tcmu_iovec_length(const struct iovec *v, size_t n)
{
	size_t sum = 0;

	while (n--)
		sum += v++->iov_len;
	return sum;
}

/* Removes the first `bytes` from the vector. Returns how many of its parts are empty now. */
size_t tcmu_iovec_seek(struct iovec *v, size_t bytes)
{
	size_t empty = 0;

	while (bytes) {
		size_t n = bytes < v->iov_len ? bytes : v->iov_len;

		v->iov_base = (char *)v->iov_base + n;
		v->iov_len -= n;
		bytes -= n;
		if (!v->iov_len) {
			v++;
			empty++;
		}
	}
	return empty;
}

/* Copies to the vector and removes what is filled. Returns how much that is. */
size_t tcmu_memcpy_into_iovec(struct iovec *v, size_t count, const void *from, size_t len)
{
	size_t all = 0;

	for (; count && all < len; v++, count--) {
		size_t n = len - all < v->iov_len ? len - all : v->iov_len;

		memcpy(v->iov_base, (const char *)from + all, n);
		v->iov_base = (char *)v->iov_base + n;
		v->iov_len -= n;
		all += n;
	}
	return all;
}

/* Copies from the vector, which stays as it is. */
size_t tcmu_memcpy_from_iovec(void *to, size_t len, const struct iovec *v, size_t count)
{
	size_t all = 0;

	for (; count && all < len; v++, count--) {
		size_t n = len - all < v->iov_len ? len - all : v->iov_len;

		memcpy((char *)to + all, v->iov_base, n);
		all += n;
	}
	return all;
}

/* Returns the offset of the first byte that differs, or -1. */
off_t tcmu_iovec_compare(const void *with, const struct iovec *v, size_t len)
{
	const char *p = with;

	for (size_t at = 0, i = 0; at < len; at++, i++) {
		while (i == v->iov_len) {
			v++;
			i = 0;
		}
		if (p[at] != ((const char *)v->iov_base)[i])
			return (off_t)at;
	}
	return -1;
}

/* ---- commands -------------------------------------------------------------------------------- */

/* The length of a CDB follows from the first three bits of the operation code (SPC-4 4.2.5.1). */
static unsigned cdb_len(const uint8_t *cdb)
{
	static const uint8_t lens[8] = { 6, 10, 10, 0, 16, 12, 0, 0 };

	return lens[cdb[0] >> 5];
}

static uint64_t big_endian(const uint8_t *p, unsigned n)
{
	uint64_t v = 0;

	while (n--)
		v = v << 8 | *p++;
	return v;
}

uint64_t tcmu_cdb_get_lba(const uint8_t *cdb)
{
	switch (cdb_len(cdb)) {
	case 6:
		return big_endian(cdb + 1, 3) & 0x1fffff;
	case 16:
		return big_endian(cdb + 2, 8);
	default:
		return big_endian(cdb + 2, 4);
	}
}

uint32_t tcmu_cdb_get_xfer_length(const uint8_t *cdb)
{
	switch (cdb_len(cdb)) {
	case 6:
		return cdb[4];
	case 12:
		return (uint32_t)big_endian(cdb + 6, 4);
	case 16:
		return (uint32_t)big_endian(cdb + 10, 4);
	default:
		return (uint32_t)big_endian(cdb + 7, 2);
	}
}

/* Fixed format sense data (SPC-4 4.5.3). code: ASC and ASCQ. */
int tcmu_sense_set_data(uint8_t *sense, uint8_t key, uint16_t code)
{
	memset(sense, 0, 18);
	sense[0] = 0x70;
	sense[2] = key;
	sense[7] = 10;
	sense[12] = (uint8_t)(code >> 8);
	sense[13] = (uint8_t)code;
	return TCMU_SENSE;
}

/* The daemon sends no further details. */
void tcmu_sense_set_info(uint8_t *sense, uint32_t info) {}
void tcmu_sense_set_key_specific_info(uint8_t *sense, uint16_t info) {}

/* ---- what only INQUIRY and MODE SENSE of plugins ask for, which the daemon answers ----------- */

void tcmu_dev_set_block_size(struct tcmu_device *d, uint32_t size) {}
void tcmu_dev_set_num_lbas(struct tcmu_device *d, uint64_t n) {}
void tcmu_set_thread_name(const char *prefix, struct tcmu_device *d) {}

int tcmu_cfgfs_dev_get_attr_int(struct tcmu_device *d, const char *name)
{
	return -EINVAL;
}

char *tcmu_cfgfs_dev_get_wwn(struct tcmu_device *d)
{
	return NULL;
}

uint32_t tcmu_dev_get_max_xfer_len(struct tcmu_device *d)
{
	return d->max_transfer;
}

#define NONE(type, name)                                \
	type tcmu_dev_get_##name(struct tcmu_device *d) \
	{                                               \
		return 0;                               \
	}
NONE(uint32_t, max_unmap_len)
NONE(uint32_t, opt_unmap_gran)
NONE(uint32_t, unmap_gran_align)
NONE(bool, unmap_enabled)
NONE(bool, solid_state_media)
NONE(bool, write_cache_enabled)
