/* SPDX-License-Identifier: Apache-2.0 */
#include "target/config/config_notify.h"

#include <stdio.h>
#include <string.h>

enum { MAIL_ADDRESS_MAX = 254 }; /* RFC 5321 4.5.3.1.3 */

static bool has_only_graphic(const char *text, const char *except, char *why, size_t size)
{
	for (; *text; text++) {
		if (*text > ' ' && *text <= '~' && !strchr(except, *text))
			continue;
		(void)snprintf(why, size, "has a character that is not allowed there");
		return false;
	}
	return true;
}

/* Returns what follows "SCHEME://" or "SCHEMEs://", or "". */
static const char *after_scheme(const char *url, const char *scheme)
{
	if (strncmp(url, scheme, strlen(scheme)) != 0)
		return "";
	url += strlen(scheme);
	url += *url == 's';
	return strncmp(url, "://", 3) != 0 ? "" : url + 3;
}

bool text_is_mail_address(const char *text, char *why, size_t size)
{
	const char *at = strchr(text, '@');

	return at && at != text && at[1] && !strchr(at + 1, '@') &&
	       strlen(text) <= MAIL_ADDRESS_MAX && has_only_graphic(text, "<>(),;:\\\"", why, size);
}

/* It is shown, so it must not have a password. */
bool text_is_smtp_url(const char *text, char *why, size_t size)
{
	return strcspn(after_scheme(text, "smtp"), ":/") && has_only_graphic(text, "@", why, size);
}

bool text_is_smtp_user(const char *text, char *why, size_t size)
{
	return has_only_graphic(text, ":", why, size);
}

bool text_is_http_url(const char *text, char *why, size_t size)
{
	return strcspn(after_scheme(text, "http"), ":/") && has_only_graphic(text, "", why, size);
}
