/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file that holds one value, whose updates are atomic and durable: versions are written in place
 * into two slots in turn (O_DSYNC, and O_DIRECT where supported), so a torn write leaves the
 * previous version. Space is preallocated, so a full file system does not stop an update. All I/O
 * goes through state_io.h, so the file may be an object in Ceph.
 *
 * Version v is in slot v % 2. Numbers are big endian, sizes in bytes:
 *
 *	slot: magic (8) | version (8) | length (4) | CRC32C (4) | 40 bytes | body | trailer | zeroes
 *
 * The checksum covers header and body, with its own field as zeroes. The 40 bytes include the boot
 * id of the writer's host; the rest of them, the body and the optional trailer are the user's.
 *
 * Without commit records the newest valid slot counts: damage looks like a torn write. With them,
 * two pages precede the slots. Record i is written when slot i is durable, and confirms its
 * version. It lies in the first 512 bytes of its page, which a disk writes whole or not at all:
 *
 *	magic "HFCMIT2\n" | version (8) | CRC32C (4) | zeroes |
 *	optionally @32: magic "HFTIE01\n" | label (468) | CRC32C (4)
 *
 * Then the newest valid slot counts unless its record shows that it was never acknowledged. If a
 * record confirms a version that no valid slot has, the file is refused: an older value never
 * silently replaces an acknowledged one.
 *
 * One thread at a time may use a file. Functions that return int may block, and return 0 or -errno.
 */
#ifndef TARGET_STATE_SLOT_FILE_H
#define TARGET_STATE_SLOT_FILE_H

#include "target/state/state_file.h"
#include "target/state/state_io.h"

enum { SLOT_PAGE = 4096, SLOT_USER = 24, SLOT_HEADER = 64, SLOT_LABEL = 468 };

struct slot_file;

struct slot_format {
	const char *kind;  /* of the file's name: state_name() */
	const char *magic; /* 8 bytes */
	size_t size;	   /* of a slot; a multiple of SLOT_PAGE */
	size_t reserved;   /* bytes of each slot allocated at creation; the rest on demand */
	size_t boot_at;	   /* offset of the boot id in a slot */
	size_t length_at;  /* offset from which the length counts: 0 or SLOT_HEADER */
	bool commits;	   /* it has commit records */
	/*
	 * Optional. Whether a slot with a correct checksum is valid. f->buf has its first `have`
	 * bytes; if those are only a part, false is followed by a call with all of it. The last
	 * call of a successful slot_file_load() is for the slot that counts.
	 */
	bool (*accept)(struct slot_file *f, uint64_t version, size_t have);
};

/* Users read the fields, and write only to buf and label. */
struct slot_file {
	struct slot_format format;
	struct sfile file;
	char *path;
	uint64_t version; /* the one that is stored; 0: none */
	uint8_t *buf;	  /* one slot: as loaded, or the next version */
	size_t body;	  /* bytes of its body */
	/* A value that does not change with versions; it is written with each commit record. */
	struct slot_label {
		bool present;
		uint8_t bytes[SLOT_LABEL];
	} label;

	char boot[STATE_BOOT_ID + 1]; /* of this host; empty if unknown or only reading */
	uint8_t *commit;	      /* one page */
	size_t staged;		      /* bytes of buf to write; 0: none */
	bool allocated;		      /* all of both slots */
	bool doubt;		      /* a commit record may confirm a version that failed */
};

/* For the file of this LU in dir. No I/O. False: out of memory. slot_file_fini() follows anyway. */
bool slot_file_init(struct slot_file *f, const struct slot_format *format, const char *dir,
		    const uint8_t uuid[16]);
void slot_file_fini(struct slot_file *f);

/* -ENOENT: slot_file_create() may follow, if it was to be opened for writing. */
int slot_file_open(struct slot_file *f, bool writing);
/*
 * Creates the file, or replaces it, and opens it. Nobody sees it incomplete. With commit records it
 * begins with the staged version; without them it is blank, and what is staged stays so.
 */
int slot_file_create(struct slot_file *f);

/*
 * Reads the version that counts into buf. -ENODATA: the file is blank, and has no commit records.
 * -EBADMSG: it is damaged; the label is read nevertheless if possible.
 */
int slot_file_load(struct slot_file *f);
/* Whether the loaded version was written since this host booted. False if that is unknown. */
bool slot_file_same_boot(const struct slot_file *f);

/* What the next program needs to go on writing a local file without reading it. */
struct slot_handover {
	int fd; /* -1: the file does not exist yet */
	uint64_t version;
	bool doubt;
};
/* No write is under way. The descriptor remains f's. No I/O. */
struct slot_handover slot_file_save(const struct slot_file *f);
/* In place of opening and loading; the user sets the label. Takes h->fd, and sets it to -1. */
void slot_file_inherit(struct slot_file *f, struct slot_handover *h);

/* The offset up to which a slot that needs `used` bytes can grow without needing more space. */
size_t slot_file_room(const struct slot_file *f, size_t used);
/*
 * Makes buf the next version. The user has filled it from SLOT_USER up to the offset `end`, with a
 * body of so many bytes. No I/O.
 */
void slot_file_stage(struct slot_file *f, size_t body, size_t end);
/* Makes the staged version durable. After an error, the next version uses the same slot again. */
int slot_file_write(struct slot_file *f);
/* Makes the label durable. A commit record that is unreadable gets it with its next version. */
int slot_file_write_label(struct slot_file *f);

#endif
