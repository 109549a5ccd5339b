/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host that writes stamps (tests/cluster/stamp.h) to a disk behind several gateways (paths.h).
 *
 *	host run PORTS TARGET/LUN LEDGER MODES LANES SECONDS
 *	host check PORTS TARGET/LUN LEDGER
 *
 * run ends after SECONDS or at SIGTERM. Exit status 1: the disk reported an error that a host
 * passes to its file system. After its start and after SIGUSR1 it prints "again after N ms" as soon
 * as each lane has written something that it sent since then. After SIGUSR2 it waits for the same,
 * and prints "paused for N ms", the longest time since SIGUSR1 in which one lane had no answer.
 *
 * check reads everything and compares it with the ledger. Exit status 1: something was lost.
 */
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/stamp.h"
#include "tests/gateways/paths.h"

struct lane_io {
	struct cmd c;
	struct stamp_lane *lane;
	uint8_t *data;
	bool busy, flush;
	uint64_t good_us; /* when the last command was sent that succeeded */
	uint64_t answered_us, pause_us;
};

static struct stamp_ledger ledger;
static struct lane_io io[STAMP_LANES_MAX];
static struct disk *disk;
static volatile sig_atomic_t stopped, marked, asked;
static uint64_t mark_us, ask_us; /* 0: nothing to say */
static bool refused;

static void on_signal(int sig)
{
	if (sig == SIGUSR1)
		marked = 1;
	else if (sig == SIGUSR2)
		asked = 1;
	else
		stopped = 1;
}

static void lane_next(struct lane_io *l);

static void lane_pause(struct lane_io *l, uint64_t now)
{
	if (now - l->answered_us > l->pause_us)
		l->pause_us = now - l->answered_us;
}

static void lane_done(struct cmd *c)
{
	struct lane_io *l = c->arg;

	l->busy = false;
	if (c->status) {
		fprintf(stderr, "%s: status %#x, sense %06x over path %u\n",
			l->flush ? "flush" : "write", (unsigned)c->status, c->sense, c->over);
		refused = true;
		return;
	}
	l->good_us = c->sent_us;
	lane_pause(l, now_us());
	l->answered_us = now_us();
	if (l->flush)
		stamp_flush_done(l->lane);
	else
		stamp_write_done(l->lane);
	lane_next(l);
}

static void lane_next(struct lane_io *l)
{
	uint64_t sector;

	if (stopped || refused)
		return;
	l->flush = stamp_flush_due(l->lane);
	if (l->flush) {
		cmd_flush(&l->c);
	} else {
		sector = stamp_write_start(l->lane, l->data);
		cmd_write(&l->c, sector, l->lane->count, l->data, l->lane->mode == STAMP_FUA);
	}
	l->c.done = lane_done;
	l->c.arg = l;
	l->busy = true;
	cmd_start(disk, &l->c);
}

static void say(const char *what, uint64_t us)
{
	printf("%s %llu ms\n", what, (unsigned long long)us / 1000);
}

static void signals_look(void)
{
	uint64_t now = now_us(), pause = 0, oldest = now;

	if (marked) {
		marked = 0;
		mark_us = now;
		for (unsigned i = 0; i < ledger.lanes; i++) {
			io[i].pause_us = 0;
			io[i].answered_us = now;
		}
	}
	if (asked) {
		asked = 0;
		ask_us = now;
	}
	for (unsigned i = 0; i < ledger.lanes; i++) {
		pause = io[i].pause_us > pause ? io[i].pause_us : pause;
		oldest = io[i].good_us < oldest ? io[i].good_us : oldest;
	}
	if (mark_us && oldest > mark_us) {
		say("again after", now - mark_us);
		mark_us = 0;
	}
	if (ask_us && oldest > ask_us) {
		say("paused for", pause);
		ask_us = 0;
	}
}

static bool any_busy(void)
{
	bool busy = false;

	for (unsigned i = 0; i < ledger.lanes; i++)
		busy |= io[i].busy;
	return busy;
}

static void lanes_run(int seconds)
{
	uint64_t end = stamp_now_ms() + 1000 * (uint64_t)seconds;

	mark_us = now_us();
	for (unsigned i = 0; i < ledger.lanes; i++) {
		io[i].lane = &ledger.lane[i];
		io[i].data = aligned_alloc(4096, STAMP_WRITE_MAX * STAMP_SECTOR);
		if (!io[i].data)
			err(1, "buffer");
		io[i].answered_us = now_us();
		lane_next(&io[i]);
	}
	while (!stopped && !refused && stamp_now_ms() < end) {
		disks_turn(100);
		signals_look();
	}
	stopped = 1;
	end = stamp_now_ms() + HANG_MS;
	while (any_busy() && !refused && stamp_now_ms() < end)
		disks_turn(100);
	if (any_busy() && !refused) {
		fprintf(stderr, "no answer within %d s\n", HANG_MS / 1000);
		refused = true;
	}
}

static int disk_read(void *ctx, uint64_t sector, uint32_t count, uint8_t *data)
{
	struct cmd c;

	cmd_read(&c, sector, count, data);
	if (!cmd_run(disk, &c) && c.len == count * STAMP_SECTOR)
		return 0;
	fprintf(stderr, "read: status %#x, sense %06x\n", (unsigned)c.status, c.sense);
	return 1;
}

int main(int argc, char **argv)
{
	bool run = argc == 8 && !strcmp(argv[1], "run");
	struct sigaction act = { .sa_handler = on_signal };
	uint64_t forgotten;

	if (!run && !(argc == 5 && !strcmp(argv[1], "check")))
		errx(2, "usage: host run PORTS TARGET/LUN LEDGER MODES LANES SECONDS | "
			"check PORTS TARGET/LUN LEDGER");
	setvbuf(stdout, NULL, _IOLBF, 0);
	sigaction(SIGTERM, &act, NULL);
	sigaction(SIGUSR1, &act, NULL);
	sigaction(SIGUSR2, &act, NULL);
	disk = disk_open("host", argv[2], argv[3]);
	stamp_open(&ledger, argv[4], run ? (unsigned)atoi(argv[6]) : 0, run ? argv[5] : "fua");
	if (run) {
		lanes_run(atoi(argv[7]));
		stamp_report(&ledger, stdout);
		printf("%u connections closed because they were silent\n", disk_silent(disk));
	} else {
		refused = stamp_check(&ledger, disk_read, NULL, &forgotten) != 0;
		if (forgotten) {
			/* There is no write cache, and no gateway may lose what it acknowledged. */
			printf("writes were lost\n");
			refused = true;
		}
	}
	stamp_save(&ledger, argv[4]);
	return refused;
}
