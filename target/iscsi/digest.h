/* SPDX-License-Identifier: Apache-2.0 */
/* CRC32C digests (RFC 7143 13.1). ISA-L does not invert, so we do it here. */
#ifndef TARGET_DIGEST_H
#define TARGET_DIGEST_H

#include <isa-l.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

static inline uint32_t crc_start(void)
{
	return 0xffffffffu;
}

static inline uint32_t crc_add(uint32_t crc, const void *p, uint32_t n)
{
	return crc32_iscsi((unsigned char *)(uintptr_t)p, (int)n, crc);
}

/* A digest is little endian on the wire, as the examples of RFC 7143 show. */
static inline void crc_put(uint8_t out[4], uint32_t crc)
{
	crc = ~crc;
	out[0] = (uint8_t)crc;
	out[1] = (uint8_t)(crc >> 8);
	out[2] = (uint8_t)(crc >> 16);
	out[3] = (uint8_t)(crc >> 24);
}

static inline bool crc_is(const uint8_t in[4], uint32_t crc)
{
	uint8_t want[4];

	crc_put(want, crc);
	return !memcmp(in, want, sizeof(want));
}

#endif
