/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations of a configuration transaction (txn.h). Call one between txn_begin() and
 * txn_commit(). It edits the text, or leaves it and says why in t->note, and returns true; or it
 * returns false with t->error set. holdfast(8) describes each under the command of the same name.
 *
 * Arguments are borrowed, and may be any text. `lun` is TARGET/NUMBER or the name of a LUN. A
 * target can be given by its short name (base/lun_name.h).
 */
#ifndef TARGET_TXN_OPS_H
#define TARGET_TXN_OPS_H

#include "target/tools/txn/txn.h"

/* A key of holdfast.yaml(5) that is no section. The items of a list are separated by commas. */
struct txn_key {
	const char *name, *value;
};

/* target: TARGET, or TARGET/NUMBER to choose the number. */
bool txn_lun_add(struct txn *t, const char *target, const char *name, const struct txn_key *keys,
		 unsigned nkeys);

/*
 * All operations with keys also take SECTION.KEY. In those that set keys, an empty value removes
 * the key or section, so that its default applies.
 */
bool txn_lun_set(struct txn *t, const char *lun, const struct txn_key *keys, unsigned nkeys);

/*
 * size: such as "2T", or "+1G". NULL: the daemon adopts the size of the backing store, and the file
 * stays.
 */
bool txn_lun_resize(struct txn *t, const char *lun, const char *size);
/* Sets the key `size` to the bytes that the closed backing store has already. */
bool txn_lun_record_size(struct txn *t, const char *lun, uint64_t bytes);
/* It does not check whether the LUN is in use (in_use.h), as txn_lun_offline() does. */
bool txn_lun_set_online(struct txn *t, const char *lun, bool online);
bool txn_lun_offline(struct txn *t, const char *lun);
/* Brings a LUN online that the same command has taken offline. Its clones do not prevent that. */
bool txn_lun_back_online(struct txn *t, const char *lun);
bool txn_lun_remove(struct txn *t, const char *lun);

bool txn_target_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_target_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_target_remove(struct txn *t, const char *name);

/* On a gateway, these change its own file. */
bool txn_portal_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_portal_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_portal_remove(struct txn *t, const char *name);

bool txn_config_set(struct txn *t, const struct txn_key *keys, unsigned nkeys);
/* test: the commit ends with a test message, whose failure undoes nothing. */
bool txn_notify_set(struct txn *t, const struct txn_key *keys, unsigned nkeys, bool test);

bool txn_backup_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_backup_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
bool txn_backup_remove(struct txn *t, const char *name);

/* secret: its CHAP secret, with its name as the user; or NULL. */
bool txn_host_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys,
		  const char *secret);
bool txn_host_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys);
/* Also removes it from the ACLs of all targets. */
bool txn_host_remove(struct txn *t, const char *name);

/* who: the name of an initiator, a pattern, or a host or group of the section `hosts`. */
bool txn_allow(struct txn *t, const char *target, const char *who);
bool txn_deny(struct txn *t, const char *target, const char *who);
/* After txn_allow(): sets the key `readonly` in the entry of a host or group. */
bool txn_allow_readonly(struct txn *t, const char *target, const char *who, bool readonly);

/* How a host sees a LUN. */
struct txn_mapping {
	const char *lun;
	const char *host;   /* a host or group of the section `hosts`; else TXN_NOT_FOUND */
	const char *number; /* decimal; NULL: as it is, at first the LUN's number in its target */
	enum { TXN_ACCESS_KEEP, TXN_READ_WRITE, TXN_READ_ONLY } access;
};
/*
 * Both can be repeated, and leave the host's other LUNs as they are. A host that the target does
 * not admit yet is admitted, and sees only this LUN. Unmapping needs force while the host is logged
 * in; the host can still log in after its last LUN is unmapped.
 */
bool txn_lun_map(struct txn *t, const struct txn_mapping *m);
bool txn_lun_unmap(struct txn *t, const char *lun, const char *host);

/* Which CHAP secret is meant. */
struct txn_secret {
	const char *owner; /* a target, a host, or "discovery" */
	const char *user;  /* NULL: the user stays */
	bool mutual;
	bool owner_is_user; /* if there is no user yet, and `user` is NULL */
	bool keep_previous; /* the old secret stays valid until txn_secret_retire() */
};

/*
 * Edits nothing, and fails as txn_secret_set() would with any secret. A caller that prompts for the
 * secret does this in a transaction of its own, so that the file is not locked meanwhile.
 */
bool txn_secret_check(struct txn *t, const struct txn_secret *which);
/*
 * secret: one line of UTF-8. It goes where the old one is: into the configuration, or into its
 * secret_file. In the second case this call already writes a temporary file.
 */
bool txn_secret_set(struct txn *t, const struct txn_secret *which, const char *secret);
/* Removes the previous_secret of a target, a host or "discovery". */
bool txn_secret_retire(struct txn *t, const char *owner);
/* The user of that secret after txn_secret_set(). Valid until the next edit. */
const char *txn_secret_user(struct txn *t, const struct txn_secret *which);

enum { TXN_SECRET_LEN = 16 }; /* the most that Windows accepts */
/*
 * Writes a secret with 96 random bits (RFC 7143 9.2.1): letters, digits, '_', '.' and '+'. It needs
 * no transaction, and aborts if the kernel has no random numbers.
 */
void txn_secret_generate(char secret[TXN_SECRET_LEN + 1]);

#endif
