/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hash FNV-1a, for short keys. Its values are stored, and sent to other gateways, so they must
 * never change. Each function adds to a hash, which begins as the START of its width. Any thread.
 */
#ifndef TARGET_BASE_FNV_H
#define TARGET_BASE_FNV_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define FNV32_START UINT32_C(2166136261)
#define FNV64_START UINT64_C(14695981039346656037)

/* unit: a byte, or a wider number that counts as one. */
static inline uint32_t fnv32_step(uint32_t hash, unsigned unit)
{
	return (hash ^ unit) * UINT32_C(16777619);
}

static inline uint32_t fnv32_bytes(uint32_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = fnv32_step(hash, ((const uint8_t *)bytes)[i]);
	return hash;
}

/* Without the NUL. */
static inline uint32_t fnv32_text(uint32_t hash, const char *text)
{
	return fnv32_bytes(hash, text, strlen(text));
}

/* unit: a byte, or a wider number that counts as one. */
static inline uint64_t fnv64_step(uint64_t hash, unsigned unit)
{
	return (hash ^ unit) * UINT64_C(1099511628211);
}

static inline uint64_t fnv64_bytes(uint64_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = fnv64_step(hash, ((const uint8_t *)bytes)[i]);
	return hash;
}

/* Without the NUL. */
static inline uint64_t fnv64_text(uint64_t hash, const char *text)
{
	return fnv64_bytes(hash, text, strlen(text));
}

#endif
