/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes characters, whatever the locale. It is here because the pure parts need it, too. */
#ifndef SCSI_CHARACTERS_H
#define SCSI_CHARACTERS_H

#include <stddef.h>
#include <stdint.h>

/* Returns the value of a hexadecimal digit in either case, or -1. */
static inline int hex_digit(int c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

/*
 * Returns the character at *at, which is before end, and moves on. Returns -1 and stays if the
 * bytes there are not UTF-8 (RFC 3629).
 */
static inline int32_t utf8_next(const char **at, const char *end)
{
	const uint8_t *p = (const uint8_t *)*at;
	size_t left = (size_t)(end - *at);
	unsigned n = p[0] < 0x80 ? 1 : p[0] < 0xc2 ? 0 : p[0] < 0xe0 ? 2 : p[0] < 0xf0 ? 3 : 4;
	uint32_t c = n == 1 ? p[0] : n ? p[0] & (0x7fU >> n) : 0;

	if (!n || p[0] > 0xf4 || n > left)
		return -1;
	for (unsigned i = 1; i < n; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return -1;
		c = c << 6 | (p[i] & 0x3f);
	}
	if ((n == 3 && (c < 0x800 || (c >= 0xd800 && c < 0xe000))) ||
	    (n == 4 && (c < 0x10000 || c > 0x10ffff)))
		return -1;
	*at += n;
	return (int32_t)c;
}

#endif
