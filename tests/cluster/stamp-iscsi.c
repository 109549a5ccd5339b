/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stamps (stamp.h) through libiscsi. All lanes share one session.
 *
 *	stamp-iscsi run|stay|hold URL LEDGER MODES LANES SECONDS
 *	stamp-iscsi check URL LEDGER
 *
 * run ends after SECONDS, at SIGTERM, or when the session is lost, which is no error: the tests cut
 * the target's power. The ledger then has all writes that were acknowledged. Exit status 1: the
 * disk reported an error. Status 3: the login failed. After 100 writes it creates LEDGER.writing.
 *
 * stay is like run, for a target that is replaced meanwhile. It lets libiscsi reconnect, as QEMU
 * does, uses header digests, reads each write back, and waits for its last commands. A session
 * that stays lost is an error. hold is like stay, with a reservation (Write Exclusive).
 *
 * check also flushes. If acknowledged writes were lost, that must fail, and the flush after it must
 * not: otherwise a host that stayed up believes that its data is safe, or never gets on.
 */
#include "stamp.h"

#include <err.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum { KEY = 0x57a3, HANG_MS = 60000 };

static struct iscsi_context *iscsi;
static int lun;
static volatile sig_atomic_t stopped;
static bool stay, lost, refused;
static unsigned int running;
static uint8_t *lane_data[STAMP_LANES_MAX];

static void lane_next(struct stamp_lane *lane);

static void on_term(int sig)
{
	stopped = 1;
}

/* Returns whether the command succeeded. Otherwise sets lost or refused. */
static bool answer_good(struct iscsi_context *ctx, int status, const char *what)
{
	running--;
	if (status == SCSI_STATUS_GOOD)
		return true;
	if (status == SCSI_STATUS_CANCELLED || status == SCSI_STATUS_ERROR ||
	    status == SCSI_STATUS_TIMEOUT) {
		lost = true;
		return false;
	}
	if (!refused)
		fprintf(stderr, "%s: status %#x: %s\n", what, status, iscsi_get_error(ctx));
	refused = true;
	return false;
}

static void read_done(struct iscsi_context *ctx, int status, void *command_data, void *private_data)
{
	struct scsi_task *task = command_data;
	struct stamp_lane *lane = private_data;
	const size_t len = (size_t)lane->count * STAMP_SECTOR;

	if (answer_good(ctx, status, "read")) {
		if ((size_t)task->datain.size != len ||
		    memcmp(task->datain.data, lane_data[lane->index], len) != 0)
			errx(1, "lane %u: write %u is not read back", lane->index, lane->gen);
		lane_next(lane);
	}
	scsi_free_scsi_task(task);
}

static void lane_read_back(struct stamp_lane *lane)
{
	if (iscsi_read16_task(iscsi, lun, (uint64_t)lane->index * STAMP_LANE_SECTORS + lane->start,
			      lane->count * STAMP_SECTOR, STAMP_SECTOR, 0, 0, 0, 0, 0, read_done,
			      lane))
		running++;
	else
		lost = true;
}

static void write_done(struct iscsi_context *ctx, int status, void *command_data,
		       void *private_data)
{
	struct scsi_task *task = command_data;
	struct stamp_lane *lane = private_data;

	if (answer_good(ctx, status, "write")) {
		stamp_write_done(lane);
		if (stay)
			lane_read_back(lane);
		else
			lane_next(lane);
	}
	scsi_free_scsi_task(task);
}

static void flush_done(struct iscsi_context *ctx, int status, void *command_data,
		       void *private_data)
{
	struct scsi_task *task = command_data;
	struct stamp_lane *lane = private_data;

	if (answer_good(ctx, status, "flush")) {
		stamp_flush_done(lane);
		lane_next(lane);
	}
	scsi_free_scsi_task(task);
}

static void lane_next(struct stamp_lane *lane)
{
	struct scsi_task *task;
	uint64_t sector;

	if (stopped || lost || refused)
		return;
	if (stamp_flush_due(lane)) {
		task = iscsi_synchronizecache16_task(iscsi, lun, 0, 0, 0, 0, flush_done, lane);
	} else {
		sector = stamp_write_start(lane, lane_data[lane->index]);
		task = iscsi_write16_task(iscsi, lun, sector, lane_data[lane->index],
					  lane->count * STAMP_SECTOR, STAMP_SECTOR, 0, 0,
					  lane->mode == STAMP_FUA, 0, 0, write_done, lane);
	}
	if (task)
		running++;
	else
		lost = true;
}

static int iscsi_read(void *ctx, uint64_t sector, uint32_t count, uint8_t *data)
{
	struct scsi_task *task = iscsi_read16_sync(iscsi, lun, sector, count * STAMP_SECTOR,
						   STAMP_SECTOR, 0, 0, 0, 0, 0);
	int bad = !task || task->status != SCSI_STATUS_GOOD ||
		  task->datain.size != (int)count * STAMP_SECTOR;

	if (bad)
		fprintf(stderr, "read: %s\n", iscsi_get_error(iscsi));
	else
		memcpy(data, task->datain.data, (size_t)count * STAMP_SECTOR);
	if (task)
		scsi_free_scsi_task(task);
	return bad;
}

static bool flush_good(void)
{
	struct scsi_task *task = iscsi_synchronizecache16_sync(iscsi, lun, 0, 0, 0, 0);
	bool good = task && task->status == SCSI_STATUS_GOOD;

	if (task)
		scsi_free_scsi_task(task);
	return good;
}

/* Returns whether the disk said what became of writes that were not durable. */
static bool loss_told(uint64_t forgotten)
{
	bool told = !flush_good();

	if (told && !flush_good())
		printf("the second flush failed, too: %s\n", iscsi_get_error(iscsi));
	else if (!told && forgotten)
		printf("writes were lost, and the next flush succeeded\n");
	else
		return true;
	return false;
}

static void disk_open(const char *text)
{
	struct iscsi_url *url;

	iscsi = iscsi_create_context("iqn.2026-11.com.example:stamp");
	if (!iscsi)
		errx(1, "no context");
	url = iscsi_parse_full_url(iscsi, text);
	if (!url)
		errx(2, "%s", iscsi_get_error(iscsi));
	lun = url->lun;
	iscsi_set_noautoreconnect(iscsi, !stay);
	iscsi_set_session_type(iscsi, ISCSI_SESSION_NORMAL);
	iscsi_set_header_digest(iscsi, stay ? ISCSI_HEADER_DIGEST_CRC32C
					    : ISCSI_HEADER_DIGEST_NONE_CRC32C);
	if (url->user[0])
		iscsi_set_initiator_username_pwd(iscsi, url->user, url->passwd);
	if (iscsi_set_targetname(iscsi, url->target) ||
	    iscsi_full_connect_sync(iscsi, url->portal, lun))
		errx(3, "%s: %s", text, iscsi_get_error(iscsi));
	iscsi_destroy_url(url);
}

static void pr_out(int action, uint64_t key, uint64_t new_key)
{
	struct scsi_persistent_reserve_out_basic list = { .reservation_key = key,
							  .service_action_reservation_key =
								  new_key };
	struct scsi_task *task = iscsi_persistent_reserve_out_sync(
		iscsi, lun, action, SCSI_PERSISTENT_RESERVE_SCOPE_LU,
		SCSI_PERSISTENT_RESERVE_TYPE_WRITE_EXCLUSIVE, &list);

	if (!task || task->status != SCSI_STATUS_GOOD)
		errx(1, "PERSISTENT RESERVE OUT %d: %s", action, iscsi_get_error(iscsi));
	scsi_free_scsi_task(task);
}

/* Creates the file LEDGER.writing and returns true, if enough writes have been acknowledged. */
static bool tell_writing(const struct stamp_ledger *l, const char *ledger)
{
	uint64_t writes = 0;
	char path[4096];
	FILE *f;

	for (unsigned int i = 0; i < l->lanes; i++)
		writes += l->lane[i].writes;
	if (writes < 100)
		return false;
	snprintf(path, sizeof(path), "%s.writing", ledger);
	f = fopen(path, "w");
	if (!f)
		err(1, "%s", path);
	fclose(f);
	return true;
}

static void lanes_run(struct stamp_ledger *l, const char *ledger, uint64_t stop_ms)
{
	uint64_t running_ms = stamp_now_ms();
	bool told = false;
	unsigned int i;

	for (i = 0; i < l->lanes; i++) {
		lane_data[i] = aligned_alloc(4096, STAMP_WRITE_MAX * STAMP_SECTOR);
		if (!lane_data[i])
			err(1, "buffer");
		lane_next(&l->lane[i]);
	}
	while (running && !lost && (stay || !stopped)) {
		struct pollfd p = { .fd = iscsi_get_fd(iscsi),
				    .events = (short)iscsi_which_events(iscsi) };

		/* Between two tries to reconnect, the socket would report its error. */
		if (poll(&p, p.events ? 1 : 0, p.events ? 100 : 10) >= 0 &&
		    iscsi_service(iscsi, p.revents) < 0)
			lost = true;
		told = told || tell_writing(l, ledger);
		if (stamp_now_ms() >= stop_ms)
			stopped = 1;
		/* libiscsi would try to reconnect for ever. */
		if (!stopped)
			running_ms = stamp_now_ms();
		else if (stamp_now_ms() > running_ms + HANG_MS)
			errx(1, "no answer within %d s", HANG_MS / 1000);
	}
}

int main(int argc, char **argv)
{
	static struct stamp_ledger l;
	uint64_t forgotten, bad;
	bool hold = argc == 7 && !strcmp(argv[1], "hold"), run;

	stay = hold || (argc == 7 && !strcmp(argv[1], "stay"));
	run = stay || (argc == 7 && !strcmp(argv[1], "run"));
	if (!run && !(argc == 4 && !strcmp(argv[1], "check")))
		errx(2, "usage: stamp-iscsi run|stay|hold URL LEDGER MODES LANES SECONDS | "
			"check URL LEDGER");
	signal(SIGTERM, on_term);
	signal(SIGPIPE, SIG_IGN);
	disk_open(argv[2]);
	stamp_open(&l, argv[3], run ? (unsigned int)atoi(argv[5]) : 0, run ? argv[4] : "fua");
	if (!run) {
		bad = stamp_check(&l, iscsi_read, NULL, &forgotten);
		stamp_save(&l, argv[3]);
		if (!loss_told(forgotten))
			return 1;
		iscsi_logout_sync(iscsi);
		return bad != 0;
	}
	if (hold) {
		pr_out(SCSI_PERSISTENT_RESERVE_REGISTER, 0, KEY);
		pr_out(SCSI_PERSISTENT_RESERVE_RESERVE, KEY, 0);
	}
	lanes_run(&l, argv[3], stamp_now_ms() + 1000 * (uint64_t)atoi(argv[6]));
	stamp_save(&l, argv[3]);
	stamp_report(&l, stdout);
	return refused || (stay && lost);
}
