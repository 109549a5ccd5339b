/* SPDX-License-Identifier: Apache-2.0 */
/* CHAP: digests, binary values, and the exchange. */
#include "target/iscsi/chap.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "scsi/characters.h"

static const struct {
	uint8_t alg, len;
	const char *name;
} algs[] = {
	{ CHAP_MD5, 16, "MD5" },
	{ CHAP_SHA1, 20, "SHA1" },
	{ CHAP_SHA256, 32, "SHA256" },
	{ CHAP_SHA3_256, 32, "SHA3-256" },
};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static EVP_MD *alg_fetch(unsigned alg)
{
	for (unsigned i = 0; i < COUNT(algs); i++)
		if (algs[i].alg == alg)
			return EVP_MD_fetch(NULL, algs[i].name, NULL);
	return NULL;
}

unsigned chap_digest_len(unsigned alg)
{
	EVP_MD *md = alg_fetch(alg);

	if (!md)
		return 0;
	EVP_MD_free(md);
	for (unsigned i = 0; i < COUNT(algs); i++)
		if (algs[i].alg == alg)
			return algs[i].len;
	return 0;
}

bool chap_digest(unsigned alg, uint8_t id, const char *secret, const uint8_t *challenge,
		 size_t challenge_len, uint8_t out[CHAP_DIGEST_MAX])
{
	EVP_MD *md = alg_fetch(alg);
	EVP_MD_CTX *ctx = md ? EVP_MD_CTX_new() : NULL;
	bool ok;

	/* In parts, because a concatenation would leave the secret in another buffer. */
	ok = ctx && EVP_DigestInit_ex2(ctx, md, NULL) && EVP_DigestUpdate(ctx, &id, 1) &&
	     EVP_DigestUpdate(ctx, secret, strlen(secret)) &&
	     EVP_DigestUpdate(ctx, challenge, challenge_len) && EVP_DigestFinal_ex(ctx, out, NULL);
	EVP_MD_CTX_free(ctx);
	EVP_MD_free(md);
	return ok;
}

static int hex_decode(const char *s, uint8_t *buf, size_t cap)
{
	size_t digits = strlen(s), n = (digits + 1) / 2, at = 0;
	int hi = 0, lo;

	if (!digits || n > cap)
		return -1;
	/* With an odd number of digits, the first digit is a byte of its own, as in a number. */
	if (digits % 2) {
		lo = hex_digit(*s++);
		if (lo < 0)
			return -1;
		buf[at++] = (uint8_t)lo;
	}
	for (; *s; s += 2) {
		hi = hex_digit(s[0]);
		lo = hex_digit(s[1]);
		if (hi < 0 || lo < 0)
			return -1;
		buf[at++] = (uint8_t)(hi << 4 | lo);
	}
	return (int)n;
}

/* RFC 4648 section 4: groups of four, '=' only at the end, and unused bits are zero. */
static int base64_decode(const char *s, uint8_t *buf, size_t cap)
{
	size_t len = strlen(s), pad = 0, n;

	if (!len || len % 4)
		return -1;
	while (pad < 2 && s[len - 1 - pad] == '=')
		pad++;
	n = len / 4 * 3 - pad;
	if (n > cap)
		return -1;
	/* libcrypto accepts more, so each group must also be the encoding of its bytes. */
	for (size_t at = 0; at < n; at += 3, s += 4) {
		const size_t count = n - at < 3 ? n - at : 3;
		uint8_t bytes[3] = { 0 }, group[5];

		if (EVP_DecodeBlock(bytes, (const uint8_t *)s, 4) < 0)
			return -1;
		EVP_EncodeBlock(group, bytes, (int)count);
		if (memcmp(group, s, 4) != 0)
			return -1;
		memcpy(buf + at, bytes, count);
	}
	return (int)n;
}

int binary_decode(const char *value, uint8_t *buf, size_t cap)
{
	if (value[0] != '0')
		return -1;
	if (value[1] == 'x' || value[1] == 'X')
		return hex_decode(value + 2, buf, cap);
	if (value[1] == 'b' || value[1] == 'B')
		return base64_decode(value + 2, buf, cap);
	return -1;
}

void binary_encode(const uint8_t *bytes, size_t len, char *buf)
{
	static const char digits[] = "0123456789abcdef";

	*buf++ = '0';
	*buf++ = 'x';
	for (size_t i = 0; i < len; i++) {
		*buf++ = digits[bytes[i] >> 4];
		*buf++ = digits[bytes[i] & 15];
	}
	*buf = 0;
}

static enum chap_result refuse(const char **why, const char *sentence)
{
	*why = sentence;
	return CHAP_REFUSED;
}

/* Returns the first algorithm of the initiator's CHAP_A list that we support, or 0. */
static unsigned alg_choose(const char *list)
{
	char word[8];
	uint32_t alg;
	size_t len;

	for (;; list += len + 1) {
		len = strcspn(list, ",");
		if (len < sizeof(word)) {
			memcpy(word, list, len);
			word[len] = 0;
			if (key_number(word, 255, &alg) && chap_digest_len(alg))
				return alg;
		}
		if (!list[len])
			return 0;
	}
}

static enum chap_result challenge_send(struct chap *chap, void (*random)(void *buf, size_t len),
				       const struct chap_keys *in, struct text_out *out,
				       const char **why)
{
	char hex[2 * CHAP_DIGEST_MAX + 3];

	if (!in->a || in->n || in->r || in->i || in->c)
		return refuse(why, "expected CHAP_A and no other CHAP key");
	chap->alg = (uint8_t)alg_choose(in->a);
	if (!chap->alg)
		return refuse(why, "none of the CHAP algorithms offered is supported here");
	/* The challenge is as long as the digest, so that neither is easier to guess. */
	chap->challenge_len = (uint8_t)chap_digest_len(chap->alg);
	random(chap->challenge, chap->challenge_len);
	random(&chap->id, 1);
	binary_encode(chap->challenge, chap->challenge_len, hex);
	text_put_number(out, KEY_CHAP_A, chap->alg);
	text_put_number(out, KEY_CHAP_I, chap->id);
	text_put_key(out, KEY_CHAP_C, hex);
	chap->state = CHAP_CHALLENGED;
	return CHAP_GOING_ON;
}

/*
 * Checks the initiator's name and response. The digest is computed even if the name is wrong, so
 * that the time does not tell which of them was.
 */
static bool response_right(const struct chap *chap, const struct login_auth *auth,
			   const char *secret, const struct chap_keys *in)
{
	uint8_t got[CHAP_DIGEST_MAX] = { 0 }, want[CHAP_DIGEST_MAX] = { 0 };
	unsigned len = chap->challenge_len; /* also the length of the digest */
	bool name = !strcmp(in->n, auth->user), right;

	if (binary_decode(in->r, got, sizeof(got)) != (int)len)
		return false;
	right = chap_digest(chap->alg, chap->id, secret, chap->challenge, chap->challenge_len,
			    want) &&
		!CRYPTO_memcmp(got, want, len);
	OPENSSL_cleanse(want, sizeof(want));
	return right & name;
}

static enum chap_result mutual_answer(const struct chap *chap, const struct login_auth *auth,
				      const struct chap_keys *in, struct text_out *out,
				      const char **why)
{
	uint8_t challenge[CHAP_BINARY_MAX], digest[CHAP_DIGEST_MAX];
	char hex[2 * CHAP_DIGEST_MAX + 3];
	uint32_t id;
	int len;

	if (!in->i || !in->c)
		return refuse(why, "only one of CHAP_I and CHAP_C was sent");
	if (!auth->mutual_user[0] || !auth->mutual_secret[0])
		return refuse(
			why, "the initiator wants mutual CHAP, but no mutual_secret is configured");
	/*
	 * 9.2.1: with the same secret in both directions, an initiator could have us compute the
	 * response to our own challenge.
	 */
	if (!strcmp(auth->secret, auth->mutual_secret) ||
	    !strcmp(auth->previous_secret, auth->mutual_secret))
		return refuse(why,
			      "mutual CHAP needs a mutual_secret that differs from the secret");
	if (!key_number(in->i, 255, &id))
		return refuse(why, "CHAP_I is not a number of one byte");
	len = binary_decode(in->c, challenge, sizeof(challenge));
	if (len <= 0)
		return refuse(why, "CHAP_C is not a binary value of 1 to 1024 bytes");
	/* 9.2.1: the initiator must not send our own challenge back. */
	if (len == chap->challenge_len && !CRYPTO_memcmp(challenge, chap->challenge, (size_t)len))
		return refuse(why, "the initiator sent our own CHAP challenge back");
	if (!chap_digest(chap->alg, (uint8_t)id, auth->mutual_secret, challenge, (size_t)len,
			 digest))
		return refuse(why, "the CHAP digest could not be computed");
	binary_encode(digest, chap->challenge_len, hex);
	text_put_key(out, KEY_CHAP_N, auth->mutual_user);
	text_put_key(out, KEY_CHAP_R, hex);
	return CHAP_PROVEN;
}

enum chap_result chap_step(struct chap *chap, const struct login_auth *auth,
			   void (*random)(void *buf, size_t len), const struct chap_keys *in,
			   struct text_out *out, const char **why)
{
	assert(chap->state == CHAP_AGREED || chap->state == CHAP_CHALLENGED);
	if (chap->state == CHAP_AGREED)
		return challenge_send(chap, random, in, out, why);
	if (!in->n || !in->r || in->a)
		return refuse(why, "CHAP_N and CHAP_R were expected");
	/* With an empty secret, anybody who knows the name could log in. */
	chap->previous =
		auth->previous_secret[0] && response_right(chap, auth, auth->previous_secret, in);
	if (!auth->user[0] || !auth->secret[0] ||
	    !(response_right(chap, auth, auth->secret, in) || chap->previous))
		/* This text is for the log only; the initiator does not get it. */
		return refuse(why, strcmp(in->n, auth->user)
					   ? "CHAP_N is not the user that is configured"
					   : "CHAP_R is wrong: another secret is configured");
	chap->state = CHAP_FINISHED;
	if (!in->i && !in->c)
		return CHAP_PROVEN;
	/* We prove our own identity only to an initiator that has proven its own. */
	return mutual_answer(chap, auth, in, out, why);
}
