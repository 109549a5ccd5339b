/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the daemon and holdfast-tcmu say to each other. holdfast-tcmu runs one plugin of tcmu-runner
 * for one LUN. It has a socket (SOCK_SEQPACKET, so each message is whole) and shared memory with a
 * place for the data of each request. Both sides come from the same build when the disk is opened.
 * After a handover the daemon may be a later one, and keeps the process if TCMU_PROTOCOL is equal.
 *
 *	daemon				holdfast-tcmu
 *	tcmu_open		->
 *				<-	tcmu_reply: text
 *				<-	tcmu_reply: slot TCMU_OPENED, with tcmu_opened;
 *					the shared memory begins with a struct backing_chain
 *	tcmu_request		->	at most TCMU_SLOTS at a time
 *				<-	tcmu_reply, in any order
 *	end of the socket	->	closes the disk and ends
 */
#ifndef BACKENDS_TCMU_WIRE_H
#define BACKENDS_TCMU_WIRE_H

#include <stdbool.h>
#include <stdint.h>

#define TCMU_MEMORY_NAME "holdfast-tcmu" /* for memfd_create(2) */

enum {
	/* Rises with any change of requests, replies, slots or struct backing_chain. */
	TCMU_PROTOCOL = 1,
	TCMU_FD_SOCKET = 3, /* descriptors of holdfast-tcmu when it starts */
	TCMU_FD_MEMORY = 4,
	TCMU_SLOTS = 32,
	TCMU_SLOT_SIZE =
		1 << 20, /* bytes of shared memory for each slot: the longest unit of I/O */
	/* tcmu_reply.slot, beside the slots */
	TCMU_OPENED = 1 << 16,
	TCMU_TEXT,     /* a line for the log */
	TCMU_PROGRESS, /* with tcmu_open.check: it has read another part of the image */
};

struct tcmu_open {
	char version[32]; /* HOLDFAST_VERSION */
	char handler[64];
	char config[4096];
	uint64_t size; /* bytes; 0: as found */
	uint32_t block_size;
	bool readonly;
	bool existing; /* the disk must exist */
	/* The file that the disk was before; inode 0: any. Another one is refused with -ESTALE. */
	uint64_t device, inode;
	/* Backing files may be below this directory as well as below the image's; "": none. */
	char backing_dir[4096];
	/*
	 * For --check: the disk is only checked, and the process ends. It writes nothing, and locks
	 * of other processes are reported instead of being an error.
	 */
	bool check;
};

struct tcmu_opened {
	uint64_t size;		/* bytes */
	uint64_t device, inode; /* of its file */
	bool commands;		/* see struct io_caps */
	bool locked;		/* with tcmu_open.check: another process uses it */
	uint32_t open_zones;
};

struct tcmu_request {
	uint32_t slot;
	uint32_t op; /* enum io_op: IO_READ, IO_WRITE, IO_FLUSH, IO_ZERO, IO_QUERY or IO_CONTROL */
	uint64_t off, len; /* bytes; len at most TCMU_SLOT_SIZE */
	uint8_t cdb[16];   /* IO_QUERY, IO_CONTROL */
};

struct tcmu_reply {
	uint32_t slot;
	int32_t result; /* 0 or -errno */
	uint32_t got;	/* IO_QUERY: bytes of data */
	uint32_t sense; /* -EBADRQC: see union io_answer */
	struct tcmu_opened opened;
	char text[400]; /* TCMU_OPENED with an error: why. TCMU_TEXT: the line */
};

#endif
