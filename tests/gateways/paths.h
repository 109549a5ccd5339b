/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A disk as a host with dm-multipath sees it: one session to each gateway, and each command over
 * the path that works. What that host repeats is repeated here, and what it passes to its file
 * system reaches done(). All disks of a program share one thread, and one loop: disks_turn().
 */
#ifndef TESTS_GATEWAYS_PATHS_H
#define TESTS_GATEWAYS_PATHS_H

#include <stdbool.h>
#include <stdint.h>

enum {
	PATHS_MAX = 8,
	/* SCSI status, or this: the path of a command with `only` was lost before the answer. */
	STATUS_LOST = 0x100,
	ANY_PATH = -1,
};

struct path;
struct scsi_task;
struct disk;

struct cmd {
	uint8_t cdb[16];
	uint8_t cdb_size;
	bool in;       /* data comes from the disk */
	uint8_t *data; /* stays with the caller until done() */
	uint32_t len;  /* of it; in an answer: what arrived */
	int only;      /* the number of a path, or ANY_PATH */
	int wait_ms;   /* before it is sent first */
	void (*done)(struct cmd *c);
	void *arg;
	/* The result. */
	int status;
	uint32_t sense;	  /* key, ASC, ASCQ: 0x020401 */
	uint64_t sent_us; /* when it was sent last */
	unsigned over;	  /* the path of the answer */
	/* Of paths.c. */
	struct cmd *next;
	struct disk *disk;
	struct path *path; /* it is on its way there */
	struct scsi_task *task;
	uint64_t not_before, sent_path_ms;
};

/*
 * ports: of the gateways on 127.0.0.1, with commas. lun: "TARGET/NUMBER". The sessions of one
 * initiator have the ISIDs 1, 2, and so on, also when they come back, so that they keep their
 * registrations.
 */
struct disk *disk_open(const char *initiator, const char *ports, const char *lun);
void disk_close(struct disk *d); /* commands on their way get no answer any more */
unsigned disk_paths(const struct disk *d);
bool disk_path_up(const struct disk *d, unsigned path);
/* Commands without `only` do not take this path. */
void disk_path_shut(struct disk *d, unsigned path, bool shut);
bool disk_path_is_shut(const struct disk *d, unsigned path);
/* Connections that were closed because nothing came from them, though the gateway may live. */
unsigned disk_silent(const struct disk *d);

void cmd_start(struct disk *d, struct cmd *c);
/* Runs the loop until it is answered. Returns its status. */
int cmd_run(struct disk *d, struct cmd *c);
/* One turn of the loop, which waits at most ms. Prints "stalled" if the last one was long ago. */
void disks_turn(int ms);
void disks_sleep(int ms); /* turns for so long */

void cmd_read(struct cmd *c, uint64_t lba, uint32_t blocks, uint8_t *data);
void cmd_write(struct cmd *c, uint64_t lba, uint32_t blocks, uint8_t *data, bool fua);
void cmd_flush(struct cmd *c);

enum { HANG_MS = 120000 }; /* the guard against hangs */

uint64_t now_us(void);

#endif
