/* SPDX-License-Identifier: Apache-2.0 */
#include "paths.h"

#include <err.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
	DISKS_MAX = 8,
	BLOCK = 512,
	AGAIN_MS = 20,	    /* after BUSY, and when no path works */
	STANDBY_MS = 100,   /* for so long a path in standby is the last choice */
	RECONNECT_MS = 200, /* between two logins */
	LOGIN_MS = 3000,
	NOP_MS = 500,	   /* how often a path is asked whether it lives */
	SILENT_MS = 2000,  /* without an answer to that it is closed */
	ANSWER_MS = 20000, /* the same for a command */
	STALL_MS = 500,	   /* between two turns of the loop: this program stood still */
};

enum path_state { PATH_DOWN, PATH_LOGIN, PATH_UP };

struct path {
	struct disk *disk;
	unsigned index;
	char portal[32];
	struct iscsi_context *iscsi;
	enum path_state state;
	uint64_t since;	  /* of the state, in path_ms */
	uint64_t nop;	  /* when the last NOP-Out was sent */
	bool nop_waits;	  /* it has no answer yet */
	uint64_t standby; /* when it said so; 0: it did not */
	bool lost;	  /* close it in the next turn: not within a callback */
	bool shut;
};

struct disk {
	char initiator[128], target[224];
	int lun;
	struct path path[PATHS_MAX];
	unsigned npaths, current, silent;
	struct cmd *cmds; /* without an answer, the oldest first */
};

static struct disk *disks[DISKS_MAX];

uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static uint64_t now_ms(void)
{
	return now_us() / 1000;
}

/*
 * The time by which a path counts as silent, in ms. A stall must not close a path, so it leaves out
 * those of this program, and with lease_clock.c those of gateways that the test has not made fail.
 */
static uint64_t path_ms;

static void path_ms_advance(void)
{
	static uint64_t last, last_real;
	const uint64_t real = now_ms();
	struct timespec t;
	uint64_t now;

	clock_gettime(CLOCK_BOOTTIME, &t);
	now = (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
	if (last && real > last_real + STALL_MS)
		printf("stalled for %llu ms\n", (unsigned long long)(real - last_real));
	path_ms += now - last < STALL_MS ? now - last : STALL_MS;
	last = now;
	last_real = real;
}

/* ---- commands -------------------------------------------------------------------------------- */

static void cmd_end(struct cmd *c, int status)
{
	struct cmd **at = &c->disk->cmds;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->status = status;
	c->done(c);
}

static void cmd_again(struct cmd *c, int ms)
{
	c->path = NULL;
	c->not_before = ms ? now_ms() + (uint64_t)ms : 0;
}

/* Its connection was lost. */
static void cmd_lost(struct cmd *c)
{
	c->path->lost = true;
	if (c->only == ANY_PATH)
		cmd_again(c, 0);
	else
		cmd_end(c, STATUS_LOST);
}

static void cmd_answered(struct iscsi_context *iscsi, int status, void *data, void *arg)
{
	struct cmd *c = arg;
	struct scsi_task *task = c->task;
	struct path *p = c->path;
	uint32_t n = task->datain.size > 0 ? (uint32_t)task->datain.size : 0;

	c->sense = 0;
	c->over = p->index;
	c->task = NULL;
	c->status = status;
	if (status == SCSI_STATUS_CHECK_CONDITION)
		c->sense = (uint32_t)task->sense.key << 16 | (uint32_t)task->sense.ascq;
	if (status == SCSI_STATUS_GOOD && c->in) {
		c->len = n < c->len ? n : c->len;
		memcpy(c->data, task->datain.data, c->len);
	}
	scsi_free_scsi_task(task);
	if (status == SCSI_STATUS_CANCELLED || status == SCSI_STATUS_ERROR ||
	    status == SCSI_STATUS_TIMEOUT) {
		cmd_lost(c);
	} else if (status == SCSI_STATUS_BUSY || status == SCSI_STATUS_TASK_SET_FULL) {
		cmd_again(c, AGAIN_MS);
	} else if (status == SCSI_STATUS_TASK_ABORTED ||
		   c->sense >> 16 == SCSI_SENSE_UNIT_ATTENTION) {
		cmd_again(c, 0);
	} else if (c->sense == 0x020401) { /* becoming ready */
		cmd_again(c, AGAIN_MS);
	} else if (c->sense == 0x02040b && c->only == ANY_PATH) {
		p->standby = now_ms();
		cmd_again(c, 0);
	} else {
		p->standby = 0;
		cmd_end(c, status);
	}
}

/* The path that worked last, or else the next one that may work; NULL: there is none now. */
static struct path *path_choose(struct disk *d)
{
	for (unsigned i = 0; i < d->npaths; i++) {
		unsigned at = (d->current + i) % d->npaths;
		struct path *p = &d->path[at];

		if (p->state != PATH_UP || p->lost || p->shut ||
		    (p->standby && now_ms() < p->standby + STANDBY_MS))
			continue;
		d->current = at;
		return p;
	}
	return NULL;
}

static void cmd_send(struct cmd *c)
{
	struct disk *d = c->disk;
	struct path *p = c->only == ANY_PATH ? path_choose(d) : &d->path[c->only];
	struct iscsi_data out = { .size = c->len, .data = c->data };
	struct scsi_task *task;

	if (c->only != ANY_PATH && (p->state != PATH_UP || p->lost)) {
		cmd_end(c, STATUS_LOST);
		return;
	}
	if (!p) {
		cmd_again(c, AGAIN_MS);
		return;
	}
	c->task = task = scsi_create_task(c->cdb_size, c->cdb,
					  !c->len ? SCSI_XFER_NONE
					  : c->in ? SCSI_XFER_READ
						  : SCSI_XFER_WRITE,
					  (int)c->len);
	if (!task)
		errx(1, "no memory");
	c->path = p;
	c->sent_us = now_us();
	c->sent_path_ms = path_ms;
	if (iscsi_scsi_command_async(p->iscsi, d->lun, task, cmd_answered,
				     c->len && !c->in ? &out : NULL, c)) {
		scsi_free_scsi_task(task);
		p->lost = true;
		cmd_again(c, AGAIN_MS);
	}
}

void cmd_start(struct disk *d, struct cmd *c)
{
	struct cmd **at = &d->cmds;

	while (*at)
		at = &(*at)->next;
	*at = c;
	c->next = NULL;
	c->disk = d;
	cmd_again(c, c->wait_ms);
}

static void cmd_woken(struct cmd *c)
{
	*(bool *)c->arg = true;
}

int cmd_run(struct disk *d, struct cmd *c)
{
	uint64_t end = now_ms() + HANG_MS;
	bool done = false;

	c->done = cmd_woken;
	c->arg = &done;
	cmd_start(d, c);
	while (!done && now_ms() < end)
		disks_turn(100);
	if (!done)
		errx(1,
		     "FAILED: a command (%02x %02x) over %s has no result after %d s; last: status "
		     "%#x, sense %06x",
		     c->cdb[0], c->cdb[1],
		     c->only == ANY_PATH ? "any path" : d->path[c->only].portal, HANG_MS / 1000,
		     (unsigned)c->status, c->sense);
	return c->status;
}

static void cmd_rw(struct cmd *c, uint8_t op, uint64_t lba, uint32_t blocks, uint8_t *data)
{
	*c = (struct cmd){ .cdb = { op }, .cdb_size = 16, .data = data, .only = ANY_PATH };
	for (unsigned i = 0; i < 8; i++)
		c->cdb[2 + i] = (uint8_t)(lba >> (56 - 8 * i));
	for (unsigned i = 0; i < 4; i++)
		c->cdb[10 + i] = (uint8_t)(blocks >> (24 - 8 * i));
	c->len = data ? blocks * BLOCK : 0;
}

void cmd_read(struct cmd *c, uint64_t lba, uint32_t blocks, uint8_t *data)
{
	cmd_rw(c, 0x88, lba, blocks, data);
	c->in = true;
}

void cmd_write(struct cmd *c, uint64_t lba, uint32_t blocks, uint8_t *data, bool fua)
{
	cmd_rw(c, 0x8a, lba, blocks, data);
	c->cdb[1] = fua ? 8 : 0;
}

void cmd_flush(struct cmd *c)
{
	cmd_rw(c, 0x91, 0, 0, NULL);
}

/* ---- paths ----------------------------------------------------------------------------------- */

static void path_state(struct path *p, enum path_state state)
{
	p->state = state;
	p->since = path_ms;
	p->nop = p->since;
	p->nop_waits = false;
	p->standby = 0;
}

static void path_close(struct path *p)
{
	struct iscsi_context *iscsi = p->iscsi;
	struct cmd *c, *next;

	p->lost = true;
	p->iscsi = NULL;
	if (iscsi)
		iscsi_destroy_context(iscsi); /* cancels commands on their way */
	/* But not those that it forgot: after a logout that the target asked for. */
	for (c = p->disk->cmds; c; c = next) {
		next = c->next;
		if (c->path != p)
			continue;
		scsi_free_scsi_task(c->task);
		c->task = NULL;
		cmd_lost(c);
	}
	p->lost = false;
	path_state(p, PATH_DOWN);
}

static void path_logged_in(struct iscsi_context *iscsi, int status, void *data, void *arg)
{
	struct path *p = arg;

	if (status == SCSI_STATUS_GOOD)
		path_state(p, PATH_UP);
	else
		p->lost = true;
}

static void path_login(struct path *p)
{
	struct disk *d = p->disk;

	p->iscsi = iscsi_create_context(d->initiator);
	if (!p->iscsi)
		errx(1, "no memory");
	path_state(p, PATH_LOGIN);
	iscsi_set_noautoreconnect(p->iscsi, 1);
	iscsi_set_isid_random(p->iscsi, 1, p->index + 1);
	iscsi_set_session_type(p->iscsi, ISCSI_SESSION_NORMAL);
	iscsi_set_header_digest(p->iscsi, ISCSI_HEADER_DIGEST_NONE_CRC32C);
	if (iscsi_set_targetname(p->iscsi, d->target) ||
	    iscsi_full_connect_async(p->iscsi, p->portal, -1, path_logged_in, p))
		p->lost = true;
}

static void path_lives(struct iscsi_context *iscsi, int status, void *data, void *arg)
{
	struct path *p = arg;

	p->nop_waits = false;
	if (status != SCSI_STATUS_GOOD)
		p->lost = true;
}

static bool path_silent(const struct path *p, uint64_t now)
{
	if (p->nop_waits && now > p->nop + SILENT_MS)
		return true;
	for (const struct cmd *c = p->disk->cmds; c; c = c->next)
		if (c->path == p && now > c->sent_path_ms + ANSWER_MS) {
			printf("a command (%02x) had no answer for %d s\n", c->cdb[0],
			       ANSWER_MS / 1000);
			return true;
		}
	return false;
}

static void path_tend(struct path *p)
{
	const uint64_t now = path_ms;

	/* A target that ends asks for a logout, and the library does as it is told. */
	if (p->state == PATH_UP && !iscsi_is_logged_in(p->iscsi))
		p->lost = true;
	if (p->state == PATH_UP && !p->lost) {
		if (path_silent(p, now)) {
			p->disk->silent++;
			p->lost = true;
		} else if (!p->nop_waits && now > p->nop + NOP_MS) {
			p->nop = now;
			p->nop_waits = !iscsi_nop_out_async(p->iscsi, path_lives, NULL, 0, p);
			p->lost = !p->nop_waits;
		}
	}
	if (p->lost || (p->state == PATH_LOGIN && now > p->since + LOGIN_MS))
		path_close(p);
	if (p->state == PATH_DOWN && now >= p->since + RECONNECT_MS)
		path_login(p);
}

/* ---- the loop -------------------------------------------------------------------------------- */

/* Sends what can be sent. Returns for how many ms there is nothing to do. */
static int disk_tend(struct disk *d, int ms)
{
	uint64_t now = now_ms();
	struct cmd *c, *next;

	for (unsigned i = 0; i < d->npaths; i++)
		path_tend(&d->path[i]);
	for (c = d->cmds; c; c = next) {
		next = c->next;
		if (c->path)
			continue;
		if (c->not_before <= now)
			cmd_send(c);
		else if ((int)(c->not_before - now) < ms)
			ms = (int)(c->not_before - now);
	}
	return ms;
}

void disks_turn(int ms)
{
	struct pollfd fd[DISKS_MAX * PATHS_MAX];
	struct path *of[DISKS_MAX * PATHS_MAX];
	nfds_t n = 0;

	path_ms_advance();
	if (ms > AGAIN_MS)
		ms = AGAIN_MS; /* for the timers of the paths */
	for (unsigned i = 0; i < DISKS_MAX; i++) {
		struct disk *d = disks[i];

		if (!d)
			continue;
		ms = disk_tend(d, ms);
		for (unsigned k = 0; k < d->npaths; k++) {
			struct path *p = &d->path[k];

			if (!p->iscsi || p->lost)
				continue;
			of[n] = p;
			fd[n++] = (struct pollfd){ .fd = iscsi_get_fd(p->iscsi),
						   .events = (short)iscsi_which_events(p->iscsi) };
		}
	}
	if (poll(fd, n, ms) < 0)
		return;
	for (nfds_t i = 0; i < n; i++)
		if (fd[i].revents && iscsi_service(of[i]->iscsi, fd[i].revents) < 0)
			of[i]->lost = true;
}

void disks_sleep(int ms)
{
	uint64_t end = now_ms() + (uint64_t)ms;

	while (now_ms() < end)
		disks_turn((int)(end - now_ms()));
}

struct disk *disk_open(const char *initiator, const char *ports, const char *lun)
{
	struct disk *d = calloc(1, sizeof(*d));
	const char *slash = strrchr(lun, '/');
	char *end;
	unsigned i = 0;

	if (!d)
		err(1, "disk");
	if (!slash)
		errx(2, "%s: expected TARGET/LUN", lun);
	snprintf(d->initiator, sizeof(d->initiator), "iqn.2026-11.com.example:%s", initiator);
	snprintf(d->target, sizeof(d->target), "%.*s", (int)(slash - lun), lun);
	d->lun = atoi(slash + 1);
	for (; *ports && d->npaths < PATHS_MAX; ports = *end == ',' ? end + 1 : end) {
		struct path *p = &d->path[d->npaths];
		unsigned long port = strtoul(ports, &end, 10);

		if (end == ports || port > 65535)
			errx(2, "%s: not a port", ports);
		*p = (struct path){ .disk = d, .index = d->npaths++ };
		snprintf(p->portal, sizeof(p->portal), "127.0.0.1:%lu", port);
	}
	while (i < DISKS_MAX && disks[i])
		i++;
	if (i == DISKS_MAX)
		errx(1, "too many disks");
	disks[i] = d;
	return d;
}

void disk_close(struct disk *d)
{
	for (unsigned i = 0; i < d->npaths; i++)
		path_close(&d->path[i]);
	for (unsigned i = 0; i < DISKS_MAX; i++)
		if (disks[i] == d)
			disks[i] = NULL;
	free(d);
}

unsigned disk_paths(const struct disk *d)
{
	return d->npaths;
}

bool disk_path_up(const struct disk *d, unsigned path)
{
	return d->path[path].state == PATH_UP && !d->path[path].lost;
}

void disk_path_shut(struct disk *d, unsigned path, bool shut)
{
	d->path[path].shut = shut;
}

bool disk_path_is_shut(const struct disk *d, unsigned path)
{
	return d->path[path].shut;
}

unsigned disk_silent(const struct disk *d)
{
	return d->silent;
}
