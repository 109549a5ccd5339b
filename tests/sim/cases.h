/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Directed cases: a function starts the daemon with a configuration, drives scripted initiators
 * (client.h), holds or fails disks (sim.h), and checks the answers and their times on the simulated
 * clock. Time passes only in calls that wait, such as request_wait() and sim_run_on(). Each case
 * runs in a process of its own, and ends at its first failed check.
 */
#ifndef TESTS_SIM_CASES_H
#define TESTS_SIM_CASES_H

#include "tests/sim/client.h"

/* The most that the simulated network, reactors and disks add to the time of a command, ns. */
#define JITTER (2 * MS)

enum { CASE_BLOCKS = 8192 }; /* of each disk, by default */

struct sim_case {
	const char *name;
	void (*run)(void);
	struct sim_case *next;
};
void case_add(struct sim_case *c);

/* Defines a case: CASE(name) { ... } in any file of this directory. */
#define CASE(id)                                                  \
	static void case_##id(void);                              \
	__attribute__((constructor)) static void add_##id(void)   \
	{                                                         \
		static struct sim_case c = { #id, case_##id, 0 }; \
		case_add(&c);                                     \
	}                                                         \
	static void case_##id(void)

/*
 * Runs the cases in the NULL-terminated list (all if it is empty), each with so many seeds. Returns
 * the exit status.
 */
int cases_run(char *const *names, uint64_t first_seed, uint64_t seeds);

/* One target, IQN "sim", with LUNs 0 to 2 on the simulation's disks. All members are optional. */
struct setup {
	const char *top;       /* lines for the top level of the file */
	const char *lun[LUNS]; /* more keys of a LUN: "iops: 10, burst: 1" */
	unsigned blocks;       /* of each disk; 0: CASE_BLOCKS, or as before */
	bool snapshots;	       /* for server_start(): see snapshots.h */
	unsigned removed;      /* LUNs that the file does not have, as bits */
	bool force;	       /* for server_reload() */
};
void server_start(struct setup s);
/* Reloads, and fails the case if that is refused. */
void server_reload(struct setup s);
/* All unflushed data is lost, all holds and faults end, and the daemon starts again. */
void server_power_cut(void);

/* An initiator that keeps `depth` commands in flight until the case ends. */
struct load {
	struct client *client;
	unsigned lun, depth;
	uint16_t blocks; /* of each command */
	bool write;
	uint64_t pause; /* ns between an answer and the next command */

	bool stop;	    /* set by the case: no further commands */
	unsigned good, bad; /* answers since loads_run() began, by status */
	uint64_t slowest;   /* the longest latency among them, ns */
};
/* l must be static. Each load gets blocks of its own in the upper half of the disk. */
void load_start(struct load *l);
/* Resets the counters of n loads, and lets time pass. */
void loads_run(struct load *l, unsigned n, uint64_t ns);

#define EXPECT(cond)                                                           \
	do {                                                                   \
		if (!(cond))                                                   \
			fail("%s:%d: expected %s", __FILE__, __LINE__, #cond); \
	} while (0)
/* `what` begins the message of a failure. All bounds are inclusive. */
void expect_count(const char *what, uint64_t n, uint64_t least, uint64_t most);
void expect_time(const char *what, uint64_t ns, uint64_t least, uint64_t most);
/* Waits for r. It must have this status, and take `ns` plus or minus JITTER. */
void expect_answer(const char *what, struct request *r, uint8_t status, uint64_t ns);
/* Waits for r. Its status must be GOOD. */
void expect_good(struct request *r);

#endif
