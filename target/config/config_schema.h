/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one table of all configuration keys. Each key has a type, a range, a default, the field that
 * it fills, and a sentence of documentation. The reader and its messages use this table, and tests
 * compare it with the manual page.
 *
 * Constant data: any thread.
 */
#ifndef TARGET_CONFIG_SCHEMA_H
#define TARGET_CONFIG_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum schema_type {
	SCHEMA_BOOL,	/* bool */
	SCHEMA_INT,	/* unsigned integer of `width` bytes, decimal */
	SCHEMA_SIZE,	/* the same in bytes, with K, M, G, T as powers of 1024 */
	SCHEMA_SECONDS, /* the same in seconds, with the unit s, m, h, d or w */
	SCHEMA_WORD,	/* one of `words`: unsigned integer of `width` bytes, or by set() */
	SCHEMA_STRING,	/* char *, allocated */
	SCHEMA_CHARS,	/* char[width] */
	SCHEMA_UUID,	/* uint8_t[16] */
	SCHEMA_NETWORK, /* struct login_network */
	SCHEMA_STRINGS, /* char **, allocated, with a count; an array of strings */
	SCHEMA_MAP,	/* a struct inside the struct, described by `sub` */
	SCHEMA_LIST,	/* an allocated array of structs, described by `sub`, with a count */
};

/* Offset of a value that is checked but not stored. config_check.c reads it from the document. */
#define SCHEMA_NOWHERE SIZE_MAX

struct schema_word {
	const char *word;
	unsigned value;
};

/*
 * Returns whether the text is valid. If not, it may write the reason to why (size bytes), such as
 * "has upper-case letters". It leaves why empty if there is nothing to say beyond "not what was
 * expected".
 */
typedef bool schema_check(const char *text, char *why, size_t size);

/* What a clone does with a key of its origin. Only with CLONE_DEFAULT may the command give it. */
enum schema_clone { CLONE_DEFAULT, CLONE_INHERIT, CLONE_FIXED };

/* When a new LUN gets a key from a backup. Never a path or a command: see txn/restore.h. */
enum schema_restore {
	RESTORE_NEVER, /* and the command says so */
	RESTORE_ALWAYS,
	RESTORE_SAME_NAME,
	RESTORE_FILE,
	RESTORE_IMAGE,
	RESTORE_REPLACED, /* the restore chooses the value */
};

/* How gateways compare a key of a target, LUN, host or backup job (config_digest.h). */
enum schema_compare {
	COMPARE_VALUE,
	COMPARE_IF_SET, /* 0.4.0 lacks the key, so it counts only if its field is not 0 or NULL */
	COMPARE_NEVER,	/* it may differ, or cluster/ compares it in another way */
	COMPARE_ACCESS, /* it decides who may log in to a target */
	COMPARE_GLOBAL, /* no other top-level key is compared */
};

struct schema_key {
	const char *name;
	enum schema_type type;
	bool required, secret; /* secret: never shown in messages */
	bool command;	       /* for a shell; it may contain credentials */
	bool beside_secret;    /* a secret is easily typed here by mistake */
	/*
	 * Of a change while the daemon runs: it needs a restart; of a key of a LUN: the disk need
	 * not be closed and opened again for it.
	 */
	bool restart, live;
	enum schema_clone clone;
	enum schema_restore restore;
	enum schema_compare compare;
	/* SCHEMA_WORD with the words on (1), off (0) and auto. JSON has it as two booleans. */
	bool is_switch;
	bool prose;	    /* a text for people: curly quotes and the like may be meant */
	bool empty_differs; /* SCHEMA_LIST: an empty list is not the default, which is NULL */
	size_t offset;	    /* of the field in the section's struct, or SCHEMA_NOWHERE */
	size_t width;	    /* of the field, bytes */
	size_t count;	    /* SCHEMA_STRINGS, SCHEMA_LIST: offset of the `unsigned` count */
	uint64_t min, max;  /* of a number; bytes of a string; items of a list */
	/* Default as written in the file. NULL: none, or described by deftext. */
	const char *def;
	const char *deftext; /* for people: a default that depends on other keys */
	/* For SCHEMA_WORD, and for strings that must be one of them. Ends with a NULL word. */
	const struct schema_word *words;
	void (*set)(void *section, unsigned value); /* SCHEMA_WORD: called with the value */
	schema_check *check;			    /* additional check of strings */
	/*
	 * Strings: the name of a switch in the same section, or NULL. If it is on, `min` is 1 and
	 * waived_check replaces `check`.
	 */
	const char *waiver;
	schema_check *waived_check;
	/* Strings, and items of lists that are not just mappings: "an address and port such as" */
	const char *expect;
	const struct schema *sub;
	const char *doc;
};

/* What the items of a list of sections may be. */
enum schema_items {
	SCHEMA_MAPPINGS,
	SCHEMA_VALUES, /* each is the value of the section's first key, which is the only one */
	SCHEMA_EITHER, /* such a value, or a mapping for further keys */
};

enum { SCHEMA_KEYS_MAX = 64 }; /* in one section */

struct schema {
	const char *title; /* of its section in holdfast.yaml(5) */
	size_t size;	   /* of the struct */
	size_t line; /* offset of an `unsigned` that gets the line number, or SCHEMA_NOWHERE */
	enum schema_items items;
	const struct schema_key *keys;
	unsigned nkeys;
};

extern const struct schema config_schema;      /* the whole file: struct config */
const struct schema *config_root_schema(void); /* the same, for tables of functions */
/* The sections of a backup job, a host, a LUN, notifications, a portal and a target. */
const struct schema *config_backup_schema(void);
const struct schema *config_host_schema(void);
const struct schema *config_lun_schema(void);
const struct schema *config_notifications_schema(void);
const struct schema *config_portal_schema(void);
const struct schema *config_target_schema(void);

/*
 * Returns section i in the order of the file; 0 is the whole file, and NULL marks the end. For
 * manual pages and tests.
 */
const struct schema *config_schema_section(unsigned i);

/*
 * Describes the valid values of a key for messages and manual pages, such as "on or off" or "a
 * whole number from 0 to 256". Returns buf.
 */
const char *schema_expect(const struct schema_key *k, char *buf, size_t size);

/* Writes a duration with the largest unit that divides it, such as "2h". Returns buf. */
const char *schema_seconds_text(uint64_t seconds, char *buf, size_t size);

/* Returns the key with the most similar spelling, or NULL if none is similar. */
const struct schema_key *schema_nearest(const struct schema *s, const char *name);
const struct schema_key *schema_find(const struct schema *s, const char *name);
/* The key at a path such as "snapshots.every", or NULL. */
const struct schema_key *schema_at_path(const struct schema *s, const char *path);

#endif
