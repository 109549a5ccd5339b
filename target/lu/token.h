/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The daemon's ROD tokens (ODX). A token stands for ranges of a LU as they were when it was
 * created. No data is kept: the token is revoked before a change of those ranges begins, and again
 * when one ends. It is also revoked when its creator loses access to the LU, and when the LU stops
 * being ready here (offline, rollback, another gateway, removal). A reader therefore checks
 * token_state() after each read.
 *
 * Tokens are in memory only. All functions: any reactor.
 */
#ifndef TARGET_LU_TOKEN_H
#define TARGET_LU_TOKEN_H

#include "scsi/copy.h"

struct lu;

/* What never changes in a token. */
struct token_source {
	struct lu *lu; /* valid until the end of a turn in which token_state() was COPY_DONE */
	struct nexus creator;
	struct copy_range ranges[ODX_RANGES_MAX];
	unsigned nranges;
	uint64_t bytes;
};

struct token;

/*
 * Creates a token for the ranges of `list`, and writes it to `out`. v is the LU's value on this
 * reactor. Returns COPY_DONE or COPY_NO_RESOURCES.
 */
enum copy_end token_create(struct lu *lu, const struct lu_value *v, const struct nexus *creator,
			   const struct odx_list *list, uint8_t out[ODX_TOKEN_LEN]);
/*
 * Finds a valid token, and restarts its inactivity timeout. With COPY_DONE, *t is a reference, and
 * the token does not expire while it has one. Otherwise: COPY_TOKEN_*, or COPY_UNREACHABLE for a
 * token of another daemon.
 */
enum copy_end token_get(const uint8_t bytes[ODX_TOKEN_LEN], struct token **t);
/* delete: nobody can get it again. Also NULL. */
void token_put(struct token *t, bool delete);
const struct token_source *token_source(const struct token *t);
/* COPY_DONE while it is valid, then COPY_TOKEN_REVOKED. Takes no lock. */
enum copy_end token_state(const struct token *t);

#endif
