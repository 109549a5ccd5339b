/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the window of a drive: how much work it needs at a time to stay busy. Latency alone cannot
 * tell, because a distant store is slow without any queue, and hard disks gain from a deep one.
 * So completions are measured in rounds, and some rounds probe a smaller or a larger window.
 *
 *  - All zeroes is a drive without a window. A request that takes over WINDOW_SLOW_NS starts a
 *    round without a limit. If that round is slow, too, the drive gets its first window.
 *  - Of two windows the larger one wins if each 20 ms of added latency gain 1 % of throughput.
 *  - While commands wait and the latency is below WINDOW_QUICK_NS, the window only grows.
 *  - A drive that has become fast loses its window.
 *
 * Work is measured as cost: the length in bytes, plus WINDOW_COMMAND for each request. Times are
 * ns. Pure; the caller serialises the calls.
 */
#ifndef TARGET_QOS_DRIVE_WINDOW_H
#define TARGET_QOS_DRIVE_WINDOW_H

#include <stdint.h>

enum {
	WINDOW_COMMAND = 128 << 10,
	WINDOW_QUICK_NS = 30000000,
	WINDOW_SLOW_NS = 100000000,
};
#define WINDOW_UNLIMITED (UINT64_C(1) << 40)

enum window_phase {
	WINDOW_STEADY,
	WINDOW_PROBE, /* the round has another window than `steady` */
	WINDOW_SPIKE, /* a request was far slower than expected; the round shows if that lasts */
};

struct window_round {
	/* The measurement begins when this cost has completed, and at this time at the earliest. */
	uint64_t settle, settled_ns;
	uint64_t goal;				     /* cost after which it may end */
	uint64_t cost, busy_ns, latency_ns, running; /* sums over the samples */
	uint64_t shortest_ns, longest_ns;
	unsigned samples, held_samples;
};

struct window_result {
	uint64_t size;
	double rate;	   /* cost per ns */
	double latency_ns; /* the mean */
	bool held;	   /* commands waited most of the time */
};

struct drive_window {
	uint64_t size; /* cost; 0: the drive has no window */
	enum window_phase phase;
	struct window_round round;
	struct window_result steady; /* the last round with the window that is kept */
	bool probe_up;
	unsigned probe_interval, rounds_to_probe;
	bool was_held;	     /* at the last completion */
	uint64_t longest_ns; /* about the longest latency of the last completions */
	uint64_t completed_ns, spike_ns, slow_ns; /* when these were last seen */
};

/* The drive at a completion. */
struct window_load {
	uint64_t running;  /* cost in the drive */
	uint64_t smallest; /* below this size, a window makes no difference */
	bool held;	   /* commands wait for the window */
};

/* A read or write has completed. */
void drive_window_note(struct drive_window *w, uint64_t cost, uint64_t latency_ns, uint64_t now,
		       struct window_load load);

#endif
