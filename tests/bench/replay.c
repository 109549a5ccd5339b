/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replays the commands of one virtual machine on LUN 1 of a target at 127.0.0.1, and verifies each
 * read. traces.py runs it.
 *
 *	replay PORT TARGET INITIATOR DEPTH BYTES < COMMANDS
 *
 * Each line is "KIND OFFSET LENGTH" in bytes, where KIND is R (read), W (write), F (write with FUA)
 * or S (flush). Commands begin in order, up to DEPTH at a time. One waits while it overlaps an
 * earlier one and either writes; a flush waits for all. BYTES is the size of the LUN.
 *
 * Each word of a sector has the number of its page of 4 KiB, shifted left by 16 bits, plus the
 * number of its last write. That is 0 at first. The program prints its time in seconds.
 */
#include <inttypes.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { LUN = 1, SECTOR = 512, PAGE = 4096, WORD = 8, DEPTH_MAX = 128, WAIT_MS = 120000 };

struct command {
	char kind; /* 0: the slot is free */
	uint64_t off, len;
	uint64_t *data; /* of a write */
};

static struct iscsi_context *iscsi;
static struct command running[DEPTH_MAX];
static uint16_t *last_write; /* by sector */

[[noreturn]] static void die(const char *what, uint64_t off)
{
	(void)fprintf(stderr, "replay: %s at byte %" PRIu64 " (%s)\n", what, off,
		      iscsi ? iscsi_get_error(iscsi) : "no session");
	exit(1);
}

static uint64_t word_at(uint64_t off)
{
	return off / PAGE << 16 | last_write[off / SECTOR];
}

static void verify(const struct command *c, const struct scsi_data *in)
{
	const uint64_t *words = (const void *)in->data;

	if ((uint64_t)in->size != c->len)
		die("a short read", c->off);
	for (uint64_t at = 0; at < c->len; at += WORD)
		if (words[at / WORD] != word_at(c->off + at))
			die("wrong data", c->off + at);
}

static void ended(struct iscsi_context *, int status, void *task, void *command)
{
	struct command *c = command;

	if (status != SCSI_STATUS_GOOD)
		die("a command has failed", c->off);
	if (c->kind == 'R')
		verify(c, &((struct scsi_task *)task)->datain);
	scsi_free_scsi_task(task);
	free(c->data);
	*c = (struct command){ 0 };
}

static struct scsi_task *start_write(struct command *c)
{
	static uint16_t writes;

	c->data = malloc(c->len);
	if (!c->data)
		return NULL;
	writes++;
	for (uint64_t at = 0; at < c->len; at += WORD) {
		last_write[(c->off + at) / SECTOR] = writes;
		c->data[at / WORD] = word_at(c->off + at);
	}
	return iscsi_write16_task(iscsi, LUN, c->off / SECTOR, (void *)c->data, (uint32_t)c->len,
				  SECTOR, 0, 0, c->kind == 'F', 0, 0, ended, c);
}

static struct scsi_task *start(struct command *c)
{
	if (c->kind == 'S')
		return iscsi_synchronizecache10_task(iscsi, LUN, 0, 0, 0, 0, ended, c);
	if (c->kind == 'R')
		return iscsi_read16_task(iscsi, LUN, c->off / SECTOR, (uint32_t)c->len, SECTOR, 0,
					 0, 0, 0, 0, ended, c);
	return start_write(c);
}

static bool must_follow(const struct command *c, const struct command *earlier)
{
	if (c->kind == 'S')
		return true;
	return (c->kind != 'R' || earlier->kind != 'R') && c->off < earlier->off + earlier->len &&
	       earlier->off < c->off + c->len;
}

/* NULL: c has to wait. */
static struct command *slot_for(const struct command *c, unsigned depth)
{
	struct command *slot = NULL;

	for (struct command *other = running; other < running + depth; other++) {
		if (!other->kind)
			slot = other;
		else if (must_follow(c, other))
			return NULL;
	}
	return slot;
}

static struct command *await_slot(const struct command *c, unsigned depth)
{
	struct command *slot;

	while (!(slot = slot_for(c, depth))) {
		struct pollfd p = { iscsi_get_fd(iscsi), (short)iscsi_which_events(iscsi), 0 };

		if (poll(&p, 1, WAIT_MS) != 1 || iscsi_service(iscsi, p.revents))
			die("the target does not answer", c->off);
	}
	return slot;
}

static bool read_command(struct command *c, uint64_t size)
{
	char line[80], *at;

	if (!fgets(line, sizeof(line), stdin))
		return false;
	*c = (struct command){ line[0], strtoull(line + 1, &at, 10) };
	c->len = strtoull(at, NULL, 10);
	if (c->off > size || c->len > size - c->off || (c->off | c->len) % SECTOR)
		die("expected whole sectors within the LUN", c->off);
	return true;
}

static void log_in(const char *port, const char *target, const char *initiator)
{
	char portal[32];

	(void)snprintf(portal, sizeof(portal), "127.0.0.1:%s", port);
	iscsi = iscsi_create_context(initiator);
	if (!iscsi || iscsi_set_targetname(iscsi, target) ||
	    iscsi_set_session_type(iscsi, ISCSI_SESSION_NORMAL) ||
	    iscsi_set_header_digest(iscsi, ISCSI_HEADER_DIGEST_NONE) ||
	    iscsi_full_connect_sync(iscsi, portal, LUN))
		die("the login has failed", 0);
	iscsi_set_noautoreconnect(iscsi, 1);
}

static double seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
	const unsigned depth = argc == 6 ? (unsigned)strtoul(argv[4], NULL, 10) : 0;
	struct command next, *slot;
	uint64_t size;
	double began;

	if (!depth || depth > DEPTH_MAX) {
		(void)fputs("usage: replay PORT TARGET INITIATOR DEPTH BYTES < COMMANDS\n", stderr);
		return 2;
	}
	size = strtoull(argv[5], NULL, 10);
	last_write = calloc(size / SECTOR + 1, sizeof(*last_write));
	if (!last_write)
		die("out of memory", 0);
	log_in(argv[1], argv[2], argv[3]);
	began = seconds();
	while (read_command(&next, size)) {
		slot = await_slot(&next, depth);
		*slot = next;
		if (!start(slot))
			die("a command cannot be sent", next.off);
	}
	await_slot(&(struct command){ 'S' }, depth);
	printf("%.3f\n", seconds() - began);
	return iscsi_logout_sync(iscsi) || iscsi_destroy_context(iscsi);
}
