/* SPDX-License-Identifier: Apache-2.0 */
#include "target/iscsi/name.h"

#include <string.h>
#include <strings.h>

#include "scsi/characters.h"

/* ASCII only, so that names do not depend on the locale. */
static char lower(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

static bool is_alnum(char c)
{
	return (c >= '0' && c <= '9') || (lower(c) >= 'a' && lower(c) <= 'z');
}

/*
 * iqn.: letters, digits, '-', '.', ':' and UTF-8 (RFC 7143 4.2.7.2). Commas and spaces would break
 * SCSI name strings.
 */
static bool iqn_valid(const char *s)
{
	const char *end = s + strlen(s);

	if (!*s)
		return false;
	while (s < end) {
		const int32_t c = utf8_next(&s, end);

		if (c < 0)
			return false;
		if (c < 0x80 && !is_alnum((char)c) && !strchr("-.:_", c))
			return false;
	}
	return true;
}

static bool hex_valid(const char *s, size_t len, size_t longer)
{
	size_t n = strlen(s);

	if (n != len && n != longer)
		return false;
	for (; *s; s++)
		if (hex_digit(*s) < 0)
			return false;
	return true;
}

bool name_normalize(const char *in, char out[ISCSI_NAME_MAX + 1])
{
	bool ok = false;

	if (!strncasecmp(in, "iqn.", 4))
		ok = iqn_valid(in + 4);
	else if (!strncasecmp(in, "eui.", 4))
		ok = hex_valid(in + 4, 16, 16); /* 4.2.7.4 */
	else if (!strncasecmp(in, "naa.", 4))
		ok = hex_valid(in + 4, 16, 32); /* 4.2.7.5 */
	return ok && name_normalize_target(in, out);
}

bool name_normalize_target(const char *in, char out[ISCSI_NAME_MAX + 1])
{
	size_t n = strlen(in);

	if (n > ISCSI_NAME_MAX || !iqn_valid(in))
		return false;
	for (size_t i = 0; i <= n; i++)
		out[i] = lower(in[i]);
	return true;
}

/*
 * Matches a character against the set at p (after '['). *end points behind its ']'. It is NULL if
 * there is none; then '[' is an ordinary character.
 */
static bool set_match(const char *p, char c, const char **end)
{
	bool negated = *p == '!' || *p == '^', in = false, first = true;

	c = lower(c);
	if (negated)
		p++;
	for (; *p && (*p != ']' || first); first = false) {
		char lo = lower(*p++), hi = lo;

		if (*p == '-' && p[1] && p[1] != ']') {
			hi = lower(p[1]);
			p += 2;
		}
		if (c >= lo && c <= hi)
			in = true;
	}
	*end = *p == ']' ? p + 1 : NULL;
	return in != negated;
}

/* Matches one character against one element of the pattern. *next points to the next element. */
static bool one_match(const char *p, char c, const char **next)
{
	const char *end;
	bool in;

	*next = p + 1;
	if (*p == '?')
		return true;
	if (*p == '[') {
		in = set_match(p + 1, c, &end);
		if (end) {
			*next = end;
			return in;
		}
	}
	if (*p == '\\' && p[1]) {
		p++;
		*next = p + 1;
	}
	return lower(*p) == lower(c);
}

bool name_match(const char *pattern, const char *name)
{
	const char *star = NULL, *again = NULL, *next;

	while (*name) {
		if (*pattern == '*') {
			/*
			 * Only the last '*' may have to match more characters, so no recursion is
			 * needed.
			 */
			star = ++pattern;
			again = name;
		} else if (*pattern && one_match(pattern, *name, &next)) {
			pattern = next;
			name++;
		} else if (star) {
			pattern = star;
			name = ++again;
		} else {
			return false;
		}
	}
	while (*pattern == '*')
		pattern++;
	return !*pattern;
}

/* ---- patterns that match no name ---- */

/*
 * The places of a pattern that a name can reach: with each character of the name they move on. One
 * byte for each character of the pattern, and one for its end.
 */
struct places {
	const char *pattern;
	size_t len;
	bool at[NAME_PATTERN_MAX + 1];
};

/* A star also matches nothing, so the place behind it is reached with it. */
static void places_skip_stars(struct places *s)
{
	for (size_t i = 0; i < s->len; i++)
		if (s->at[i] && s->pattern[i] == '*')
			s->at[i + 1] = true;
}

/* The name goes on with one of these characters. */
static void places_step(struct places *s, const char *chars)
{
	bool next[NAME_PATTERN_MAX + 1] = { false };
	const char *to;

	for (size_t i = 0; i < s->len; i++) {
		if (!s->at[i])
			continue;
		next[i] |= s->pattern[i] == '*';
		for (const char *c = chars; *c && s->pattern[i] != '*'; c++) {
			if (!one_match(s->pattern + i, *c, &to))
				continue;
			next[to - s->pattern] = true;
			break;
		}
	}
	memcpy(s->at, next, sizeof(next));
	places_skip_stars(s);
}

/* What may be in an iqn. name. Any byte of UTF-8 counts, as a pattern sees single bytes. */
static void iqn_chars(char chars[256])
{
	unsigned n = 0;

	for (unsigned c = 1; c < 256; c++)
		if (c >= 0x80 || is_alnum((char)c) || strchr("-.:_", (int)c))
			chars[n++] = (char)c;
	chars[n] = '\0';
}

bool name_possible(const char *pattern)
{
	static const struct {
		const char *prefix;
		unsigned least, most; /* characters behind it */
		bool hex;
	} kinds[] = {
		{ "iqn.", 1, ISCSI_NAME_MAX - 4, false },
		{ "eui.", 16, 16, true },
		{ "naa.", 16, 32, true },
	};
	struct places s = { .pattern = pattern, .len = strlen(pattern) }, before;
	char chars[256];

	if (s.len > NAME_PATTERN_MAX)
		return true;
	iqn_chars(chars);
	for (unsigned k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
		memset(s.at, 0, sizeof(s.at));
		s.at[0] = true;
		places_skip_stars(&s);
		for (const char *p = kinds[k].prefix; *p; p++)
			places_step(&s, (char[2]){ *p });
		for (unsigned n = 1; n <= kinds[k].most; n++) {
			before = s;
			places_step(&s, kinds[k].hex ? "0123456789abcdef" : chars);
			if (s.at[s.len] && n >= kinds[k].least &&
			    (!kinds[k].hex || n == 16 || n == 32))
				return true;
			/* Behind a star no further character can reach anything new. */
			if (!kinds[k].hex && !memcmp(before.at, s.at, sizeof(s.at)))
				break;
		}
	}
	return false;
}

/* ---- names that patterns match ---- */

/* The end of the element of a pattern that begins at p: a set, a wildcard or a character. */
static const char *element_end(const char *p)
{
	const char *end;

	one_match(p, 'a', &end);
	return end;
}

static bool element_matches(const char *p, char letter)
{
	const char *end;

	return *p == '*' || one_match(p, letter, &end);
}

static bool is_wildcard(const char *p)
{
	return *p == '*' || *p == '?' || (*p == '[' && element_end(p) > p + 1);
}

/* A character that the first elements of both patterns match, if possible a rare one; or 0. */
static char common_letter(const char *p, const char *q)
{
	const char *letter = "zqxjabcdefghiklmnoprstuvwy0123456789.:-";

	if (!is_wildcard(p) || !is_wildcard(q)) {
		letter = element_end(is_wildcard(p) ? q : p) - 1;
		if (!element_matches(p, *letter) || !element_matches(q, *letter))
			return '\0';
		return *letter;
	}
	while (*letter && !(element_matches(p, *letter) && element_matches(q, *letter)))
		letter++;
	return *letter;
}

void name_sample(const char *pattern, char name[ISCSI_NAME_MAX + 1])
{
	size_t n = 0;

	for (const char *p = pattern; *p && n < ISCSI_NAME_MAX; p = element_end(p))
		name[n++] = common_letter(p, "*");
	name[n] = '\0';
}

bool name_common(const char *a, const char *b, struct name_step *steps,
		 char name[ISCSI_NAME_MAX + 1])
{
	const size_t na = strlen(a), nb = strlen(b), row = nb + 1;
	size_t n = 0;
	bool found;

	steps[na * row + nb].len = 1;
	for (size_t at = na * row + nb; at--;) {
		const char *p = a + at / row, *q = b + at % row;
		struct name_step ways[3] = { { .next = *p == '*' ? at + row : at },
					     { .next = *q == '*' ? at + 1 : at },
					     { .next = at } };

		if (*p && *q)
			ways[2].next += (*p == '*' ? 0 : (size_t)(element_end(p) - p) * row) +
					(*q == '*' ? 0 : (size_t)(element_end(q) - q));
		for (unsigned i = 0; i < 3; i++) {
			struct name_step *way = &ways[i];

			if (way->next == at || !steps[way->next].len)
				continue;
			if (i == 2 && !(way->letter = common_letter(p, q)))
				continue;
			way->len = steps[way->next].len + (i == 2);
			if (!steps[at].len || way->len < steps[at].len)
				steps[at] = *way;
		}
	}
	found = steps[0].len && steps[0].len <= ISCSI_NAME_MAX + 1;
	for (const struct name_step *s = steps; found && s->len > 1; s = &steps[s->next])
		if (s->letter)
			name[n++] = s->letter;
	name[n] = '\0';
	return found;
}

int name_find_target(const struct login_env *env, const char *name)
{
	for (unsigned i = 0; i < env->ntargets; i++)
		if (!strcasecmp(env->targets[i].name, name))
			return (int)i;
	return -1;
}
