/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copy commands for the test initiator (wire.h), and a daemon with LUNs whose content and count of
 * copied bytes the test knows. Results are those of io_result(). Single-threaded.
 */
#ifndef TESTS_DAEMON_COPY_H
#define TESTS_DAEMON_COPY_H

#include "tests/daemon/control.h"
#include "tests/pr/prcmd.h"
#include "tests/tools/odx.h"

enum {
	MIB = 2048, /* blocks of 512 bytes */
	NAA_LEN = 16,
	RANGES_MAX = 64,
	SHORT_AFTER_MS = 3000, /* the daemon starts no further unit of WRITE USING TOKEN */
	KEY_COPY_ABORTED = 0xa,
	/* Places in the parameter list of copy_set_xcopy(). */
	XCOPY_CSCD_AT = 16,
	XCOPY_SEGMENT_AT = XCOPY_CSCD_AT + 2 * 32,
	XCOPY_LEN = XCOPY_SEGMENT_AT + 28,
};

#define RES_SHORT	RES_SENSE(KEY_COPY_ABORTED, 0x0d04)
#define RES_BAD_OPCODE	RES_SENSE(KEY_ILLEGAL, 0x2000)
#define RES_BAD_CDB	RES_SENSE(KEY_ILLEGAL, 0x2400)
#define RES_UNREACHABLE RES_SENSE(KEY_ILLEGAL, 0x0804)

/* Two arguments: a list of {lba, blocks}, and its length. */
#define RANGES(...)                                \
	(const struct rod_range[]){ __VA_ARGS__ }, \
		sizeof((const struct rod_range[]){ __VA_ARGS__ }) / sizeof(struct rod_range)

/* Asserts a result, and prints another one. */
#define CHECK_RESULT(got, want) CU_ASSERT(result_is(got, want, __LINE__))
bool result_is(uint32_t got, uint32_t want, int line);
/* INVALID TOKEN OPERATION: Windows drops the token and copies by itself. */
bool is_bad_token(uint32_t result);

/* ---- commands -------------------------------------------------------------------------------- */

struct copy {
	struct io io;
	uint8_t list[WRITE_TOKEN_RANGES_AT + (RANGES_MAX + 1) * ROD_RANGE_LEN];
};

/* What EXTENDED COPY says about a LUN. */
struct cscd {
	uint8_t naa[NAA_LEN];
	uint8_t naa_len;
	uint32_t block_size;
};

/* The list identifier that the last ODX command got. The next one gets this plus 1. */
extern uint32_t copy_last_id;

void copy_set_populate(struct copy *c, uint16_t lun, uint32_t lifetime_s,
		       const struct rod_range *ranges, unsigned n);
void copy_set_write(struct copy *c, uint16_t lun, const struct rod_token *token, uint64_t skip,
		    const struct rod_range *ranges, unsigned n);
/* As qemu-img sends it: list identifier 1, usage 10b. `blocks` are those of the source. */
void copy_set_xcopy(struct copy *c, uint16_t lun, const struct cscd *src, uint64_t src_lba,
		    const struct cscd *dst, uint64_t dst_lba, uint16_t blocks);
/* No answer is a fatal failure, in both. */
uint32_t copy_run(struct wire *w, struct io *io);
uint32_t copy_wait(struct io *io);
/* RECEIVE ROD TOKEN INFORMATION. Asserts that Windows would accept a GOOD answer. */
uint32_t copy_receive(struct wire *w, uint16_t lun, uint32_t list_id, struct rod_info *info);
/* POPULATE TOKEN and, if that is GOOD, the command that fetches the token. */
uint32_t copy_populate(struct wire *w, uint16_t lun, uint32_t lifetime_s,
		       const struct rod_range *ranges, unsigned n, struct rod_token *token);
void cscd_get(struct wire *w, uint16_t lun, uint32_t block_size, struct cscd *cscd);
/* A member of "copy" in `lun list`. */
uint64_t copy_counter(const char *lun_name, const char *member);

/* ---- LUNs ------------------------------------------------------------------------------------ */

enum { DISK_BLOCKS = 16 * MIB, DISK_BYTES = DISK_BLOCKS * BLOCK, FAULT_LBA = 2 * MIB };

struct disk {
	const char *name;
	uint16_t lun;
	struct cscd cscd;
	uint8_t *data;	 /* what it must contain */
	uint64_t copied; /* bytes that copies must have written to it */
};

/*
 * LUNs 0 to 3 of WIRE_TARGET, in memory; disk_4k has blocks of 4096 bytes. disk_far is a file, and
 * LUN 0 of WIRE_TARGET2.
 *
 * On disk_a and disk_b, I/O from FAULT_LBA on hangs while the file "hang-NAME" exists. I/O to the
 * block at FAULT_LBA fails while "fail-NAME" exists, and a write finds no space while "full-NAME"
 * does.
 */
extern struct disk disk_a, disk_b, disk_c, disk_4k, disk_far;

/* Starts the daemon, and fills disk_a. The others have zeroes. */
void disks_start(void);
/*
 * Logs in. The hosts "one" and "two" have all LUNs, and "reader" may read those of WIRE_TARGET.
 * "narrow" has only disk_c, as LUN 0, and disk_4k, as LUN 1. Each call makes another path.
 */
struct wire *host_open(const char *host, const char *target);
/* Writes blocks of 512 bytes with content that no other write has. */
void disk_write(struct wire *w, struct disk *d, uint32_t lba, uint32_t blocks);
/* Reads all of it over a session of its own; compares the content and the counter. */
bool disk_is_right(struct disk *d);
/*
 * After a copy from src to the same LBAs of d has failed: checks that each block is old or copied,
 * and that the counter has no more than those. Expects both from now on. Returns the copied blocks.
 */
uint32_t disk_accept_part(struct disk *d, const struct disk *src);
/* Whether the daemon has logged that a request hangs or fails in d. */
bool disk_has_fault(const struct disk *d);
/* Creates or removes the file "FAULT-NAME". */
void disk_fault(const struct disk *d, const char *fault, bool on);
/* Adds "KEY: VALUE" to its configuration, and reloads. */
void disk_configure(const struct disk *d, const char *key);
/* Takes it offline, and then out of the configuration. */
void disk_remove(const struct disk *d);

/* A token, and what it stands for. */
struct rod {
	struct rod_token token;
	const struct disk *disk; /* NULL: zeroes */
	struct rod_range ranges[RANGES_MAX];
	unsigned n;
};

/* Asserts success. */
void rod_make(struct wire *w, struct rod *rod, const struct disk *d, const struct rod_range *ranges,
	      unsigned n);
/*
 * WRITE USING TOKEN; d is expected to have what the answer reports. After a short answer that took
 * SHORT_AFTER_MS it sends the rest, as Windows does.
 */
uint32_t rod_use(struct wire *w, const struct rod *rod, uint64_t skip, struct disk *d,
		 const struct rod_range *ranges, unsigned n);
/* EXTENDED COPY, sent to `lun`. If it is GOOD, dst is expected to have the data. */
uint32_t disk_xcopy(struct wire *w, uint16_t lun, const struct disk *src, uint64_t src_lba,
		    struct disk *dst, uint64_t dst_lba, uint16_t blocks);
/* Expects that a copy has written these bytes of src, or zeroes for NULL, to d. */
void disk_expect(struct disk *d, uint64_t off, const struct disk *src, uint64_t src_off,
		 uint64_t len);

#endif
