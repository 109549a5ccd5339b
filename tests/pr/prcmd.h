/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Persistent reservations for the test initiator (tests/daemon/wire.h): PR OUT and PR IN with their
 * answers, and a daemon with two target ports on two addresses. Single-threaded.
 */
#ifndef TESTS_PR_PRCMD_H
#define TESTS_PR_PRCMD_H

#include "tests/daemon/wire.h"

enum pr_sa {
	PR_REGISTER,
	PR_RESERVE,
	PR_RELEASE,
	PR_CLEAR,
	PR_PREEMPT,
	PR_PREEMPT_AND_ABORT,
	PR_REGISTER_AND_IGNORE,
	PR_REGISTER_AND_MOVE,

	PR_F_APTPL = 1,
	PR_F_ALL_TG_PT = 4,
	PR_F_SPEC_I_PT = 8,
	PR_F_UNREG = 2, /* of REGISTER AND MOVE */

	PR_READ_KEYS = 0,
	PR_READ_RESERVATION,
	PR_REPORT_CAPABILITIES,
	PR_READ_FULL_STATUS,

	TYPE_WE = 1,
	TYPE_EA = 3,
	TYPE_WERO = 5,
	TYPE_EARO = 6,
	TYPE_WEAR = 7,
	TYPE_EAAR = 8,
};

/*
 * The result of a command as one number: 0 for GOOD, else the status, or sense key, ASC and ASCQ.
 */
#define RES_SENSE(key, asc)  ((uint32_t)(key) << 16 | (asc))
#define RES_CONFLICT	     ((uint32_t)ST_CONFLICT)
#define RES_ABORTED	     ((uint32_t)ST_ABORTED)
#define RES_NONE	     0xffffffffu /* no answer */
#define UA_POWERED	     RES_SENSE(6, 0x2901)
#define UA_WARM_RESET	     RES_SENSE(6, 0x2902)
#define UA_LUN_RESET	     RES_SENSE(6, 0x2903)
#define UA_MODES	     RES_SENSE(6, 0x2a01)
#define UA_RES_PREEMPTED     RES_SENSE(6, 0x2a03)
#define UA_RES_RELEASED	     RES_SENSE(6, 0x2a04)
#define UA_REG_PREEMPTED     RES_SENSE(6, 0x2a05)
#define ERR_NO_REG_RESOURCES RES_SENSE(5, 0x5504)
#define ERR_BAD_RELEASE	     RES_SENSE(5, 0x2604)

uint32_t io_result(const struct io *io);

/*
 * Prepares a PR OUT with a basic parameter list, or that of REGISTER AND MOVE without a
 * TransportID.
 */
struct prout {
	struct io io;
	uint8_t param[24];
};
void prout_set(struct prout *p, uint16_t lun, uint8_t sa, uint8_t type, uint64_t key,
	       uint64_t sa_key, uint8_t flags);
/* Sends a PR OUT to LUN 0 and waits for its result. */
uint32_t prout(struct wire *w, uint8_t sa, uint8_t type, uint64_t key, uint64_t sa_key,
	       uint8_t flags);
/* The same, after TEST UNIT READY has cleared all unit attentions. */
uint32_t prout_clean(struct wire *w, uint8_t sa, uint8_t type, uint64_t key, uint64_t sa_key,
		     uint8_t flags);
/* With any parameter list. */
uint32_t prout_raw(struct wire *w, uint16_t lun, uint8_t sa, uint8_t type, void *param,
		   uint32_t len);
/* Writes the TransportID of an initiator port (SPC-4 7.6.4.6, format 01b). Returns its length. */
uint32_t transportid_make(uint8_t *out, const char *name, const uint8_t isid[6]);

/* Sends PR IN to LUN 0. Returns the number of bytes received, or -1 if the status is not GOOD. */
int prin(struct wire *w, uint8_t sa, void *buf, uint16_t alloc);

struct prreg {
	uint64_t key;
	bool holder;
	uint8_t type; /* 0 if not the holder */
	uint16_t port;
	uint8_t isid[6];
	char name[224];
};
/* READ FULL STATUS, parsed. */
struct prfull {
	uint32_t generation;
	unsigned n;
	struct prreg *r; /* malloc'ed; sorted by name, ISID, port */
};
/* False if the answer is malformed; prints why. */
bool prfull_get(struct wire *w, struct prfull *f);
void prfull_free(struct prfull *f);
bool prfull_same(const struct prfull *a, const struct prfull *b);
void prfull_print(const char *what, const struct prfull *f);
const struct prreg *prfull_find(const struct prfull *f, const char *name, uint8_t isid,
				uint16_t port);

/*
 * Sends TEST UNIT READY until GOOD, with at most n unit attentions. False: there was another
 * answer.
 */
bool tur_good(struct wire *w, uint16_t lun);
/* One TEST UNIT READY. */
uint32_t tur(struct wire *w, uint16_t lun);
/* Writes zeroes to block 0 of LUN 0 and returns the result. No answer is a fatal failure. */
uint32_t write_one(struct wire *w);

/*
 * A daemon with two portals of two groups, 127.0.0.1 (1) and 127.0.0.2 (2), and two reactors; top
 * and luns as for daemon_start().
 */
void pr_daemon(const char *top, const char *luns);
/*
 * Opens a session of initiator "...:NAME" with that ISID through portal group 1 or 2, and makes LUN
 * 0 ready.
 */
struct wire *pr_open(const char *name, uint8_t isid, unsigned group);
/*
 * Kills the daemon with SIGKILL. Asserts that it was running and that no sanitizer reported
 * anything.
 */
void pr_daemon_kill(void);
/* Starts the same daemon again after that. */
void pr_daemon_restart(void);
/*
 * With PR_FAR in the environment, the daemon runs in a machine that another program manages, and
 * killing the daemon means killing that machine (a power cut). This program writes orders to file
 * descriptor 3: "new" (the first start, without state) or "again". It reads each answer from 0: the
 * machine's process group and its two addresses.
 */
bool pr_far(void);

/*
 * In place of pr_daemon(): pr_open() logs in to this target of a daemon that another program runs,
 * with the same two portals, and uses digests. Keeps the pointer to `target`, and blocks SIGTERM.
 */
void pr_attach(const char *port, const char *target);
/* Prints "round N" for that program. False after SIGTERM, or if an assertion has failed. */
bool pr_next_round(void);

/* A random number (xorshift). The seed is PR_SEED or comes from the clock, and is printed once. */
uint32_t pr_random(uint32_t below);

/* A clock in microseconds. */
uint64_t pr_us(void);

/*
 * Turns the write cache of LUN 0 off, and does not wait for `select`. Later changes of that LUN
 * wait for as long as its flushes hang. Takes the unit attention of n other sessions.
 */
void pr_block_changes(struct wire *w, struct io *select, struct wire *const *others, unsigned n);

#endif
