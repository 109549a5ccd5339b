/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts and checks the scalars of the configuration. Each function accepts a text only as a
 * whole. Pure; any thread.
 */
#ifndef TARGET_CONFIG_TEXT_H
#define TARGET_CONFIG_TEXT_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "target/iscsi/login.h"

/* true/false, on/off, yes/no as YAML 1.1 spells them: true, True or TRUE. */
bool text_bool(const char *text, bool *value);

/*
 * Decimal digits without a sign or a leading zero, because some YAML readers take 010 for 8 and
 * others for 10. Returns false if the number does not fit into 64 bits.
 */
bool text_number(const char *text, uint64_t *value);

/* As text_number(), in bytes; K, M, G, T or KiB, MiB, GiB, TiB may follow (powers of 1024). */
bool text_size(const char *text, uint64_t *value);
/* Writes a size with the largest unit that divides it, such as "64M". Returns buf. */
const char *schema_size_text(uint64_t bytes, char *buf, size_t size);

enum { TEXT_SIZE_MAX = 32, TEXT_WHY_MAX = 128 }; /* bytes */
/*
 * Converts a size from the command line, such as "10g", "1.5T" or "2 PiB", to one that text_size()
 * of every version takes. Returns text itself, buf, or NULL. With NULL, why is "" unless the text
 * is no whole number of bytes: then it says what to write. As on Windows, "1TB" is 1024 "GB".
 */
const char *text_size_typed(const char *text, char buf[TEXT_SIZE_MAX], char why[TEXT_WHY_MAX]);

/*
 * The same for the value of a key. For `bandwidth`, it refuses a unit that may mean bits, such as
 * "Mb" or "Mbit/s", and accepts "/s" behind the others.
 */
const char *text_size_typed_for(const char *key, const char *text, char buf[TEXT_SIZE_MAX],
				char why[TEXT_WHY_MAX]);

/* The name of a character that only looks like one of the keyboard, as "an en dash"; or NULL. */
const char *text_lookalike(const char *text);
/* The same, or a blank at either end: what a secret has that was most likely not meant. */
const char *text_secret_oddity(const char *secret);

/* The units of durations, shortest first, each a multiple of the last. The end has no letter. */
struct time_unit {
	char letter;
	uint32_t seconds;
};
extern const struct time_unit time_units[];
/* As text_number(), in seconds; one of time_units must follow. */
bool text_seconds(const char *text, uint64_t *value);

/*
 * Converts a date, or a date and time, to seconds since 1970; 0 if it is not valid. It is in UTC,
 * unless an offset follows. This includes the forms that the programs print.
 */
uint64_t text_time(const char *text);

/* The 36 characters of RFC 4122 section 3, either case. */
bool text_uuid(const char *text, uint8_t uuid[16]);

/*
 * Converts pairs of hexadecimal digits, in either case, to bytes. Returns false for any other text.
 */
bool text_hex(const char *text, uint8_t *bytes);

enum { TEXT_HOST_MAX = 64 };
/*
 * Parses "192.0.2.1:3260" or "[2001:db8::1]:3260". host gets the address in the form of
 * inet_ntop(3), without brackets.
 */
bool text_listen(const char *text, char host[TEXT_HOST_MAX], uint16_t *port);

/*
 * Parses "192.0.2.0/24", "2001:db8::/32" or a single address. IPv4 becomes ::ffff:192.0.2.0 with 96
 * bits more. If the form is right but the address is not the first of its network, it returns false
 * and writes to why what to write instead.
 */
bool text_network(const char *text, struct login_network *out, char *why, size_t size);
/* Writes the address of a network. Returns the length of its prefix in the terms of its family. */
int text_of_network(const struct login_network *n, char text[INET6_ADDRSTRLEN]);
/* As text_is_name(), and at most LU_NAME_MAX bytes. */
bool text_is_lun_name(const char *text);

/*
 * Checks of the type schema_check. They return true, or false with the reason in why ("" if there
 * is nothing to add to "not what was expected").
 */
bool text_is_name(const char *text, char *why, size_t size);
bool text_is_absolute(const char *text, char *why, size_t size); /* a path */
bool text_is_listen(const char *text, char *why, size_t size);
/* An address and port that a host can connect to. The address may be a DNS name. */
bool text_is_address(const char *text, char *why, size_t size);
/* RFC 7143 4.2.7; it must be in the normalised lower case of 4.2.7.2 (RFC 3722). */
bool text_is_iscsi_name(const char *text, char *why, size_t size);
/* A target name of any form, as tgt serves it: a-z and 0-9, and after the first also ".:-_". */
bool text_is_legacy_name(const char *text, char *why, size_t size);
/* Printable ASCII without spaces at the start or end. */
bool text_is_ascii(const char *text, char *why, size_t size);
/* An NAA identifier in a format for logical units (SPC-4 7.8.6.6: 2h, 3h, 5h, 6h). */
bool text_is_naa(const char *text, char *why, size_t size);
/* The name of a pool, namespace or image in Ceph, by itself: POOL/IMAGE is two names. */
bool text_is_ceph_name(const char *text, char *why, size_t size);
/* The same for a user, without its type: "holdfast", not "client.holdfast". */
bool text_is_ceph_user(const char *text, char *why, size_t size);
/*
 * A shell pattern for initiator names. They are compared in lower case, so it must not have
 * upper-case letters.
 */
bool text_is_pattern(const char *text, char *why, size_t size);

#endif
