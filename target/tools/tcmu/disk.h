/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What holdfast-tcmu does with a disk, whichever plugin provides it. One thread, one disk.
 */
#ifndef TARGET_TCMU_DISK_H
#define TARGET_TCMU_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "backends/backing.h"
#include "backends/tcmu/tcmu_wire.h"

enum { DISK_ERR_MAX = sizeof(((struct tcmu_reply *)0)->text) };

/* All functions return 0 or -errno. */
struct disk_kind {
	const char *handler; /* as in the configuration */
	/*
	 * Opens the disk and sets out. After an error, err has a sentence for the administrator
	 * (DISK_ERR_MAX bytes). -EWOULDBLOCK: another process uses it. With o->check it must
	 * not change the disk, and no other function is called afterwards.
	 */
	int (*open)(const struct tcmu_open *o, struct tcmu_opened *out, char *err);
	/* off, len: bytes within the disk; buf is aligned to 4096. They may change buf. */
	int (*read)(uint64_t off, uint64_t len, void *buf);
	int (*write)(uint64_t off, uint64_t len, void *buf);
	int (*flush)(void);
	/*
	 * NULL, or carries out a CDB of 16 bytes. buf gets at most len bytes of data, *got says how
	 * many.
	 */
	int (*command)(const uint8_t *cdb, void *buf, uint64_t len, uint32_t *got);
	void (*close)(void);
};

extern const struct disk_kind qcow_kind, optical_kind, zoned_kind;

/* Sense data for -EBADRQC: see union io_answer. */
extern uint32_t disk_sense;
/* The backing files that open() has found. */
extern struct backing_chain disk_chain;

/* Writes a sentence to err and returns result. */
int disk_fail(char *err, int result, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/*
 * Notes in out which file the disk is. fd is open at path. Returns -ESTALE if hosts had another one
 * before.
 */
int disk_same(int fd, const char *path, const struct tcmu_open *o, struct tcmu_opened *out,
	      char *err);
/*
 * Takes the flock() `how` and QEMU's locks of fd, which is open at path. Returns -EWOULDBLOCK if
 * another process has it. With o->check it only sets out->locked then, and keeps no lock.
 */
int disk_lock(int fd, int how, const char *path, const struct tcmu_open *o, struct tcmu_opened *out,
	      char *err);
/* Answers the daemon. Any thread. */
void disk_reply(const struct tcmu_reply *r);
/* Sends a line for the daemon's log. Any thread. */
void disk_log(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
