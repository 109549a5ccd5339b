/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An ODX client that sends what Windows sends (odx.h). Unlike Windows, it never copies by itself.
 *
 *	odx [-i INITIATOR] copy SOURCE_URL URL [SOURCE_OFFSET OFFSET LENGTH]
 *	odx [-i INITIATOR] zero URL [OFFSET LENGTH]
 *	odx [-i INITIATOR] populate TOKEN_FILE URL OFFSET LENGTH
 *	odx [-i INITIATOR] write TOKEN_FILE URL OFFSET LENGTH
 *
 * Offsets and lengths are bytes, or end in K, M, G or T. Without them, copy takes the whole source,
 * and zero the whole LUN. populate stores one token in a file, and write uses it.
 *
 * It prints a JSON object: the blocks and bytes that the target has written, the ODX commands, the
 * short answers among them, the TCP payload in both directions, and the seconds. Logins are not
 * counted. Status 1: a command failed; the message has its sense code as KEY/ASC/ASCQ, or its
 * status. Status 2: another error.
 */
#include <err.h>
#include <inttypes.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "tests/tools/odx.h"

enum {
	TIMEOUT_S = 120, /* guard against hangs */
	ATTENTIONS_MAX = 8,
	POPULATE_REPEATS = 1,
	WRITE_REPEATS = 2,
};

struct disk {
	struct iscsi_context *iscsi;
	int lun;
	uint32_t block_size;
	uint64_t size, command_bytes, login_bytes;
};

static const char *initiator = "iqn.2026-11.com.example:odx";
static struct disk source, destination;
static uint32_t last_list_id;
static struct {
	uint64_t bytes, commands, shorts;
	struct timespec start;
} total;

static uint64_t tcp_bytes(const struct disk *d)
{
	struct tcp_info info = { 0 };
	socklen_t len = sizeof(info);

	if (d->iscsi && getsockopt(iscsi_get_fd(d->iscsi), IPPROTO_TCP, TCP_INFO, &info, &len))
		err(2, "TCP_INFO");
	return info.tcpi_bytes_acked + info.tcpi_bytes_received;
}

static void report(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	printf("{\"blocks\": %" PRIu64 ", \"bytes\": %" PRIu64 ", \"commands\": %" PRIu64
	       ", \"short\": %" PRIu64 ", \"network_bytes\": %" PRIu64 ", \"seconds\": %.6f}\n",
	       total.bytes ? total.bytes / destination.block_size : 0, total.bytes, total.commands,
	       total.shorts,
	       tcp_bytes(&source) - source.login_bytes + tcp_bytes(&destination) -
		       destination.login_bytes,
	       (double)(now.tv_sec - total.start.tv_sec) +
		       (double)(now.tv_nsec - total.start.tv_nsec) / 1e9);
}

static bool has_sense(const struct scsi_task *task, enum scsi_sense_key key)
{
	return task->status == SCSI_STATUS_CHECK_CONDITION && task->sense.key == key;
}

static void require_good(const struct scsi_task *task, const char *command)
{
	if (task->status == SCSI_STATUS_GOOD)
		return;
	if (task->status == SCSI_STATUS_CHECK_CONDITION)
		errx(1, "%s: sense %X/%02X/%02X", command, task->sense.key, task->sense.ascq >> 8,
		     task->sense.ascq & 0xff);
	errx(1, "%s: status %02X", command, task->status);
}

/* `list` is the data to send; NULL: len bytes are to be received. The caller frees the task. */
static struct scsi_task *run(struct disk *d, uint8_t cdb[16], uint8_t *list, uint32_t len,
			     unsigned repeats)
{
	struct iscsi_data data = { .size = len, .data = list };

	for (;;) {
		struct scsi_task *task =
			scsi_create_task(cdb[0] < 0x20 ? 6 : 16, cdb,
					 list ? SCSI_XFER_WRITE : SCSI_XFER_READ, (int)len);

		if (!task ||
		    !iscsi_scsi_command_sync(d->iscsi, d->lun, task, list ? &data : NULL) ||
		    task->status > 0xff)
			errx(2, "command %02X: %s", cdb[0], iscsi_get_error(d->iscsi));
		total.commands++;
		if (!repeats-- || (task->status != SCSI_STATUS_BUSY &&
				   !has_sense(task, SCSI_SENSE_UNIT_ATTENTION)))
			return task;
		scsi_free_scsi_task(task);
	}
}

static struct scsi_task *vpd_page(struct disk *d, uint8_t page)
{
	uint8_t cdb[16] = { 0x12, 1, page, 0, 255 };
	struct scsi_task *task = run(d, cdb, NULL, 255, 0);

	require_good(task, "INQUIRY");
	return task;
}

static void disk_probe(struct disk *d)
{
	uint8_t cdb[16] = { 0x9e, 0x10, [13] = 32 };
	struct scsi_task *task = run(d, cdb, NULL, 32, ATTENTIONS_MAX);

	require_good(task, "READ CAPACITY");
	if (task->datain.size < 12 || !(d->block_size = get_be32(task->datain.data + 8)))
		errx(1, "READ CAPACITY: no block size");
	d->size = (get_be64(task->datain.data) + 1) * d->block_size;
	scsi_free_scsi_task(task);

	task = vpd_page(d, 0);
	if (task->datain.size < 4 || !memchr(task->datain.data + 4, 0x8f, task->datain.size - 4))
		errx(1, "LUN %d has no ODX: VPD page 8Fh is not listed", d->lun);
	scsi_free_scsi_task(task);

	task = vpd_page(d, 0x8f);
	d->command_bytes = (uint64_t)d->block_size *
			   rod_command_blocks(task->datain.data, task->datain.size, d->block_size);
	if (!d->command_bytes)
		errx(1, "LUN %d has no ODX: VPD page 8Fh has no token limits", d->lun);
	scsi_free_scsi_task(task);
}

/* Also restarts the measurement. */
static void disk_open(struct disk *d, const char *text)
{
	struct iscsi_url *url;

	d->iscsi = iscsi_create_context(initiator);
	if (!d->iscsi)
		errx(2, "out of memory");
	iscsi_set_noautoreconnect(d->iscsi, 1);
	iscsi_set_timeout(d->iscsi, TIMEOUT_S);
	iscsi_set_session_type(d->iscsi, ISCSI_SESSION_NORMAL);
	/* A second session with the same ISID would replace the first. */
	iscsi_set_isid_random(d->iscsi, (uint32_t)getpid(), d == &source);
	url = iscsi_parse_full_url(d->iscsi, text);
	if (!url || iscsi_set_targetname(d->iscsi, url->target) ||
	    iscsi_connect_sync(d->iscsi, url->portal) || iscsi_login_sync(d->iscsi))
		errx(2, "%s: %s", text, iscsi_get_error(d->iscsi));
	d->lun = url->lun;
	iscsi_destroy_url(url);
	disk_probe(d);
	d->login_bytes = tcp_bytes(d);
	total.commands = 0;
	clock_gettime(CLOCK_MONOTONIC, &total.start);
}

static void disk_close(struct disk *d)
{
	if (!d->iscsi)
		return;
	iscsi_logout_sync(d->iscsi);
	iscsi_destroy_context(d->iscsi);
}

static uint64_t blocks_of(const struct disk *d, uint64_t bytes)
{
	if (bytes % d->block_size)
		errx(2, "%" PRIu64 " bytes are not whole blocks of LUN %d", bytes, d->lun);
	return bytes / d->block_size;
}

/* As much of the range as one command takes. */
static struct rod_range first_range(const struct disk *d, uint64_t off, uint64_t len)
{
	return (struct rod_range){
		blocks_of(d, off),
		(uint32_t)blocks_of(d, len < d->command_bytes ? len : d->command_bytes),
	};
}

/* Asks for the result of the last command, which must have done 1 to `most` blocks. */
static void receive(struct disk *d, uint8_t action, uint32_t most, struct rod_info *info)
{
	struct scsi_task *task;
	const char *fault;
	uint8_t cdb[16];

	rod_receive(cdb, last_list_id);
	task = run(d, cdb, NULL, ROD_INFO_LEN, POPULATE_REPEATS);
	require_good(task, "RECEIVE ROD TOKEN INFORMATION");
	fault = rod_info_parse(task->datain.data, task->datain.size, info);
	if (fault)
		errx(1, "RECEIVE ROD TOKEN INFORMATION: %s", fault);
	if (info->action != action || !info->blocks || info->blocks > most ||
	    info->has_token != (action == ROD_POPULATE))
		errx(1,
		     "RECEIVE ROD TOKEN INFORMATION: service action %02X, status %02X, %" PRIu64
		     " of %u blocks, %s token",
		     info->action, info->status, info->blocks, most, info->has_token ? "a" : "no");
	scsi_free_scsi_task(task);
}

/* Returns how many bytes from the start of the range the token stands for. */
static uint64_t populate(uint64_t off, uint64_t len, struct rod_token *token)
{
	const struct rod_range range = first_range(&source, off, len);
	uint8_t cdb[16], list[POPULATE_RANGES_AT + ROD_RANGE_LEN];
	const uint32_t list_len = rod_populate(cdb, list, ++last_list_id, 0, &range, 1);
	struct scsi_task *task = run(&source, cdb, list, list_len, POPULATE_REPEATS);
	struct rod_info info;

	require_good(task, "POPULATE TOKEN");
	scsi_free_scsi_task(task);
	receive(&source, ROD_POPULATE, range.blocks, &info);
	*token = info.token;
	return info.blocks * source.block_size;
}

/* Returns the blocks that one WRITE USING TOKEN has written; never 0. */
static uint64_t write_once(const struct rod_token *token, uint64_t skip, struct rod_range range)
{
	uint8_t cdb[16], list[WRITE_TOKEN_RANGES_AT + ROD_RANGE_LEN];
	const uint32_t list_len = rod_write(cdb, list, ++last_list_id, token, skip, &range, 1);
	struct scsi_task *task = run(&destination, cdb, list, list_len, WRITE_REPEATS);
	uint32_t blocks = range.blocks;
	struct rod_info info;

	/* libiscsi leaves the sense data in datain, after its length. */
	if (task->status == SCSI_STATUS_CHECK_CONDITION && task->datain.size > 2 &&
	    rod_short(task->datain.data + 2, task->datain.size - 2, &blocks))
		total.shorts++;
	else
		require_good(task, "WRITE USING TOKEN");
	scsi_free_scsi_task(task);
	if (blocks > range.blocks)
		errx(1, "WRITE USING TOKEN: %u of %u blocks", blocks, range.blocks);
	if (blocks)
		return blocks;
	receive(&destination, ROD_WRITE, range.blocks, &info);
	return info.blocks;
}

static void write_all(const struct rod_token *token, uint64_t off, uint64_t len)
{
	for (uint64_t done = 0; done < len;) {
		const uint64_t skip = token == &rod_zero ? 0 : blocks_of(&destination, done);
		const uint64_t bytes =
			write_once(token, skip, first_range(&destination, off + done, len - done)) *
			destination.block_size;

		done += bytes;
		total.bytes += bytes;
	}
}

static void copy(uint64_t from, uint64_t to, uint64_t len)
{
	for (uint64_t done = 0; done < len;) {
		struct rod_token token;
		const uint64_t bytes = populate(from + done, len - done, &token);

		write_all(&token, to + done, bytes);
		done += bytes;
	}
}

static void populate_file(const char *path, uint64_t off, uint64_t len)
{
	struct rod_token token;
	FILE *f;

	if (populate(off, len, &token) != len)
		errx(1, "the token stands for a part of the range");
	f = fopen(path, "w");
	if (!f || fwrite(&token, sizeof(token), 1, f) != 1 || fclose(f))
		err(2, "%s", path);
}

static void write_file(const char *path, uint64_t off, uint64_t len)
{
	FILE *f = fopen(path, "r");
	struct rod_token token;

	if (!f || fread(&token, sizeof(token), 1, f) != 1)
		errx(2, "%s: cannot read a token", path);
	fclose(f);
	write_all(&token, off, len);
}

static uint64_t size_of(const char *text)
{
	static const char units[] = "KMGT";
	char *end;
	const uint64_t n = strtoull(text, &end, 10);
	const char *unit = *end ? strchr(units, *end) : NULL;

	if (end == text || (*end && (!unit || end[1])))
		errx(2, "%s is not a size", text);
	return unit ? n << 10 * (unit - units + 1) : n;
}

int main(int argc, char **argv)
{
	const char *verb;

	if (argc > 2 && !strcmp(argv[1], "-i")) {
		initiator = argv[2];
		argc -= 2;
		argv += 2;
	}
	/* Windows has one counter for the host; several of these programs may be one host. */
	last_list_id = (uint32_t)getpid() << 16;
	verb = argc > 1 ? argv[1] : "";
	if (!strcmp(verb, "copy") && (argc == 4 || argc == 7)) {
		disk_open(&source, argv[2]);
		disk_open(&destination, argv[3]);
		if (argc == 4)
			copy(0, 0, source.size);
		else
			copy(size_of(argv[4]), size_of(argv[5]), size_of(argv[6]));
	} else if (!strcmp(verb, "zero") && (argc == 3 || argc == 5)) {
		disk_open(&destination, argv[2]);
		write_all(&rod_zero, argc == 3 ? 0 : size_of(argv[3]),
			  argc == 3 ? destination.size : size_of(argv[4]));
	} else if (!strcmp(verb, "populate") && argc == 6) {
		disk_open(&source, argv[3]);
		populate_file(argv[2], size_of(argv[4]), size_of(argv[5]));
	} else if (!strcmp(verb, "write") && argc == 6) {
		disk_open(&destination, argv[3]);
		write_file(argv[2], size_of(argv[4]), size_of(argv[5]));
	} else {
		errx(2, "usage: see the top of tests/tools/odx.c");
	}
	report();
	disk_close(&source);
	disk_close(&destination);
	return 0;
}
