/* SPDX-License-Identifier: Apache-2.0 */
/* Why a configuration transaction failed, as a value. Any thread; aborts without memory. */
#ifndef TARGET_TXN_ERROR_H
#define TARGET_TXN_ERROR_H

#include <jansson.h>

enum txn_error_kind {
	TXN_OK,
	TXN_BAD_ARGUMENT, /* wrong with any configuration */
	TXN_NOT_FOUND,	  /* no such target, LUN or host */
	TXN_EXISTS,	  /* the name or number is taken */
	TXN_NEEDS_FORCE,  /* by a guard that `force` overrides, here or in the daemon */
	TXN_REFUSED,	  /* by a guard that has no override, also in live/impact.h */
	TXN_INVALID,	  /* the new configuration has errors: they are the details */
	TXN_CONFLICT,	  /* somebody else has edited the file, or has not applied an edit */
	TXN_FILE,	  /* the file cannot be read, edited or replaced */
	TXN_BACKEND,	  /* a backing store cannot be opened, grown or closed */
	TXN_UNFINISHED,	  /* applied, but revoked writes can still land, or a flush failed */
	TXN_UNREACHABLE,  /* the request callback returned no answer */
	TXN_TIMEOUT,	  /* the daemon has no result yet, and may still do what was asked */
	TXN_UNSUPPORTED,  /* the daemon is too old for the request */
	TXN_FAILED,	  /* any other error of the daemon */
};

/*
 * All zeroes means no error. It owns its members. The texts are for people and never contain a
 * secret, but they quote the caller's arguments unchanged.
 */
struct txn_error {
	enum txn_error_kind kind;
	char *message;	  /* what went wrong */
	char *advice;	  /* what to do about it, or NULL */
	json_t *details;  /* array of lines, such as the check's errors; or NULL */
	json_t *activity; /* of a LUN that is in use (in_use.h), or NULL */
	char field[64];	  /* the key, option or argument at fault, as in holdfast(8); or "" */
	bool cancelled;	  /* an administrator has cancelled its job */
};

/*
 * The setters return false, so that a function can return their result. The first error is the
 * cause: they do nothing if e is already set.
 */
bool txn_fail(struct txn_error *e, enum txn_error_kind kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* The same with advice, which is plain text or NULL. */
bool txn_fail_advice(struct txn_error *e, enum txn_error_kind kind, const char *advice,
		     const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* The same with details, which it takes over. The message is the first of them. */
bool txn_fail_details(struct txn_error *e, enum txn_error_kind kind, const char *advice,
		      json_t *details);
/* Adds advice that needs a format to the error that was just set. */
bool txn_advise(struct txn_error *e, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Names the field at fault in the error that was just set, unless it has one. */
bool txn_blame(struct txn_error *e, const char *field);
/* txn_fail() with a field. */
bool txn_fail_field(struct txn_error *e, enum txn_error_kind kind, const char *field,
		    const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Makes *from the error unless e is set, and clears it. Returns whether e is still unset. */
bool txn_error_move(struct txn_error *e, struct txn_error *from);
void txn_error_free(struct txn_error *e);

/*
 * The fixed word for a kind, on which programs may rely: its name in lower case without TXN_, such
 * as "not_found". Static.
 */
const char *txn_error_code(enum txn_error_kind kind);
/*
 * Returns {"error": {"code": ..., "message": ..., "advice": ..., "details": [...]}} as a new
 * reference. advice is null if there is none. It may also have "activity". e must be set.
 */
json_t *txn_error_json(const struct txn_error *e);
/* The kind of an answer of the control socket that is not "ok". */
enum txn_error_kind txn_error_kind_of(const json_t *answer);

/* Splits a text into details. Returns a new array. */
json_t *txn_lines(const char *text);

#endif
