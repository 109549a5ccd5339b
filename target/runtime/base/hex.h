/* SPDX-License-Identifier: Apache-2.0 */
/* Bytes as hexadecimal digits. */
#ifndef TARGET_HEX_H
#define TARGET_HEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Writes 2 * n digits, in lower case, and a NUL. Any thread. */
static inline void hex_put(char *out, const uint8_t *bytes, size_t n)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < n; i++) {
		*out++ = digits[bytes[i] >> 4];
		*out++ = digits[bytes[i] & 15];
	}
	*out = '\0';
}

/* Reads 2 * n digits, in lower case. Returns false if there is anything else. Any thread. */
static inline bool hex_get(const char *text, uint8_t *out, size_t n)
{
	for (size_t i = 0; i < 2 * n; i++) {
		char c = text[i];
		int v = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;

		if (v < 0)
			return false;
		out[i / 2] = (uint8_t)(i % 2 ? out[i / 2] | v : v << 4);
	}
	return true;
}

/* Writes the 36 characters of a UUID, and a NUL. */
static inline void hex_put_uuid(char out[37], const uint8_t uuid[16])
{
	static const uint8_t lengths[] = { 4, 2, 2, 2, 6 };

	for (size_t i = 0; i < sizeof(lengths); i++) {
		hex_put(out, uuid, lengths[i]);
		uuid += lengths[i];
		out += 2 * (size_t)lengths[i];
		*out++ = i + 1 < sizeof(lengths) ? '-' : '\0';
	}
}

#endif
