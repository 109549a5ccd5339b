/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Proves that copies of several LUNs show one instant.
 *
 *	sequence write [-c COUNT] [-d MICROSECONDS] [-m SECTORS] LOG URL...
 *	sequence position LOG
 *	sequence check LOG FROM TO FILE...
 *
 * write: four hosts send one numbered sequence of WRITE, WRITE SAME, UNMAP and COMPARE AND WRITE to
 * the LUNs, which are on one target, have blocks of 512 bytes, and contain only zeroes at first.
 * Several commands are in flight, but none overlap. Each written sector is stamped with the number
 * of its command. LOG gets an event before a command is sent, and another after its response. The
 * writer ends after COUNT commands or at SIGTERM, and a later one continues the same LOG. -d is the
 * delay between commands, and -m their largest size. Any error of a command ends it with status 1.
 *
 * position prints the number of events in LOG.
 *
 * check succeeds if there is one position between FROM and TO at which all FILEs, in the order of
 * the URLs, equal the LUNs: they have every command that had completed, and none that was sent
 * later. A command in flight may be in any of its sectors. Status 1: there is no such position.
 * Status 2: another error. It may run beside the writer.
 */
#include <err.h>
#include <fcntl.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	SECTOR = 512,
	LUNS_MAX = 8,
	LUN_SECTORS_MAX = 1 << 24,
	HOSTS = 4,
	SLOTS = 3 * HOSTS,  /* commands in flight */
	SECTORS_MAX = 5000, /* of a command; the target splits it into three requests */
};

#define ANY_SECTOR UINT32_MAX /* in the stamp of WRITE SAME */
#define NO_STAMP   UINT32_MAX /* a sector that no command has written like this */

enum kind { WRITE, WRITE_SAME, WRITE_ZEROES, UNMAP, COMPARE_AND_WRITE };

/* LOG has this header, followed by events. */
static struct {
	uint32_t luns, sectors[LUNS_MAX];
} geometry;

struct event {
	uint32_t number; /* of the command, from 1 */
	uint32_t lun, start, count;
	uint16_t kind, completed;
};

struct slot {
	struct event ev;
	bool busy;
	struct unmap_list range;
	uint8_t data[SECTORS_MAX * SECTOR];
};

struct stamp {
	uint32_t number; /* 0: the sector has only zeroes */
	uint32_t lun, sector;
};

static void *array_new(size_t n, size_t size)
{
	/* NOLINTNEXTLINE(clang-analyzer-optin.taint.TaintedAlloc): it misses the bound */
	void *p = n <= LUN_SECTORS_MAX ? calloc(n, size) : NULL;

	if (!p)
		errx(2, "no memory for a LUN of %zu sectors", n);
	return p;
}

static uint64_t random_next(uint64_t *state)
{
	*state = *state * 6364136223846793005ULL + 1442695040888963407ULL;
	return *state ^ *state >> 32;
}

static struct stamp stamp_of(const struct event *ev, uint32_t sector)
{
	if (ev->kind == WRITE_ZEROES || ev->kind == UNMAP)
		return (struct stamp){ 0 };
	return (struct stamp){ ev->number, ev->lun, ev->kind == WRITE_SAME ? ANY_SECTOR : sector };
}

static void sector_fill(uint8_t *out, struct stamp s)
{
	uint64_t state = (uint64_t)s.number << 32 | s.sector;

	for (unsigned i = 0; i < SECTOR; i += sizeof(uint64_t)) {
		uint64_t word = s.number ? random_next(&state) : 0;

		memcpy(out + i, &word, sizeof(word));
	}
	memcpy(out, &s, sizeof(s));
}

/* Reads the header, and leaves the file at the first event. */
static FILE *log_open(const char *path)
{
	FILE *f = fopen(path, "r");

	if (!f)
		err(2, "%s", path);
	if (fread(&geometry, sizeof(geometry), 1, f) != 1 || geometry.luns > LUNS_MAX)
		errx(2, "%s is not a log of this program", path);
	return f;
}

/* ---- write ----------------------------------------------------------------------------------- */

static struct {
	struct iscsi_context *host[HOSTS];
	int lun[LUNS_MAX];
	bool unmap_zeroes[LUNS_MAX];
	struct stamp *content[LUNS_MAX];
	struct slot slot[SLOTS];
	unsigned busy;
	uint32_t number, max_sectors;
	uint64_t random;
	int log;
} writer;
static volatile sig_atomic_t stopped;

static void on_term(int sig)
{
	stopped = 1;
}

static void log_append(const void *data, size_t len)
{
	if (write(writer.log, data, len) != (ssize_t)len)
		err(2, "cannot write the log");
}

static void content_update(const struct event *ev)
{
	for (uint32_t s = ev->start; s < ev->start + ev->count; s++)
		writer.content[ev->lun][s] = stamp_of(ev, s);
}

static void command_done(struct iscsi_context *iscsi, int status, void *task, void *arg)
{
	struct slot *slot = arg;
	struct event *ev = &slot->ev;

	if (status != SCSI_STATUS_GOOD)
		errx(1, "command %u (kind %u, LUN %u, %u sectors at %u): status %#x: %s",
		     ev->number, ev->kind, ev->lun, ev->count, ev->start, status,
		     iscsi_get_error(iscsi));
	ev->completed = 1;
	log_append(ev, sizeof(*ev));
	content_update(ev);
	scsi_free_scsi_task(task);
	slot->busy = false;
	writer.busy--;
}

static uint32_t random_below(uint32_t n)
{
	return (uint32_t)((random_next(&writer.random) >> 32) * n >> 32);
}

/* Returns false if the choice overlaps a command in flight. */
static bool command_choose(struct event *ev)
{
	static const uint16_t kinds[] = { WRITE,      WRITE,	    WRITE, WRITE,
					  WRITE_SAME, WRITE_ZEROES, UNMAP, COMPARE_AND_WRITE };
	uint32_t limit = random_below(32) ? 16U << random_below(4) : SECTORS_MAX;
	uint32_t size;

	*ev = (struct event){ .kind = kinds[random_below(8)], .lun = random_below(geometry.luns) };
	size = geometry.sectors[ev->lun];
	if (ev->kind == UNMAP && !writer.unmap_zeroes[ev->lun])
		ev->kind = WRITE_ZEROES;
	if (ev->kind == COMPARE_AND_WRITE)
		limit = 1;
	ev->count = 1 + random_below(limit < writer.max_sectors ? limit : writer.max_sectors);
	/* The last sectors are a special case for the target, so they get more than their share. */
	ev->start = random_below(64) ? random_below(size - ev->count + 1) : size - ev->count;
	for (unsigned i = 0; i < SLOTS; i++) {
		const struct event *other = &writer.slot[i].ev;

		if (writer.slot[i].busy && other->lun == ev->lun &&
		    other->start < ev->start + ev->count && ev->start < other->start + other->count)
			return false;
	}
	return true;
}

static struct scsi_task *command_send(struct iscsi_context *iscsi, struct slot *slot)
{
	const struct event *ev = &slot->ev;
	int lun = writer.lun[ev->lun];

	switch (ev->kind) {
	case WRITE:
		for (uint32_t i = 0; i < ev->count; i++)
			sector_fill(slot->data + (size_t)i * SECTOR, stamp_of(ev, ev->start + i));
		return iscsi_write16_task(iscsi, lun, ev->start, slot->data, ev->count * SECTOR,
					  SECTOR, 0, 0, 0, 0, 0, command_done, slot);
	case UNMAP:
		slot->range = (struct unmap_list){ .lba = ev->start, .num = ev->count };
		return iscsi_unmap_task(iscsi, lun, 0, 0, &slot->range, 1, command_done, slot);
	case COMPARE_AND_WRITE:
		sector_fill(slot->data, writer.content[ev->lun][ev->start]);
		sector_fill(slot->data + SECTOR, stamp_of(ev, ev->start));
		return iscsi_compareandwrite_task(iscsi, lun, ev->start, slot->data, 2 * SECTOR,
						  SECTOR, 0, 0, 0, 0, 0, command_done, slot);
	default:
		sector_fill(slot->data, stamp_of(ev, ev->start));
		return iscsi_writesame16_task(iscsi, lun, ev->start, slot->data, SECTOR, ev->count,
					      0, ev->kind == WRITE_ZEROES && ev->number % 2, 0, 0,
					      command_done, slot);
	}
}

static void command_start(void)
{
	unsigned i = random_below(SLOTS);
	struct slot *slot;

	while (writer.slot[i].busy)
		i = (i + 1) % SLOTS;
	slot = &writer.slot[i];
	while (!command_choose(&slot->ev))
		;
	slot->ev.number = ++writer.number;
	slot->busy = true;
	writer.busy++;
	log_append(&slot->ev, sizeof(slot->ev));
	if (!command_send(writer.host[i % HOSTS], slot))
		errx(2, "%s", iscsi_get_error(writer.host[i % HOSTS]));
}

static void hosts_serve(int timeout_ms)
{
	struct pollfd p[HOSTS];

	for (unsigned h = 0; h < HOSTS; h++)
		p[h] = (struct pollfd){ .fd = iscsi_get_fd(writer.host[h]),
					.events = (short)iscsi_which_events(writer.host[h]) };
	if (poll(p, HOSTS, timeout_ms) <= 0)
		return;
	for (unsigned h = 0; h < HOSTS; h++)
		if (p[h].revents && iscsi_service(writer.host[h], p[h].revents) < 0)
			errx(1, "host %u: %s", h, iscsi_get_error(writer.host[h]));
}

/* Clears the unit attentions of a LUN for this host, and notes its properties. */
static void lun_probe(struct iscsi_context *iscsi, unsigned index)
{
	for (unsigned attentions = 0; attentions < 8; attentions++) {
		struct scsi_task *task = iscsi_readcapacity16_sync(iscsi, writer.lun[index]);
		const struct scsi_readcapacity16 *rc;

		if (task && task->status == SCSI_STATUS_CHECK_CONDITION &&
		    task->sense.key == SCSI_SENSE_UNIT_ATTENTION) {
			scsi_free_scsi_task(task);
			continue;
		}
		rc = task && task->status == SCSI_STATUS_GOOD ? scsi_datain_unmarshall(task) : NULL;
		if (!rc)
			break;
		/* The least size leaves room for a command beside all others. */
		if (rc->block_length != SECTOR || rc->returned_lba < 2 * SECTORS_MAX ||
		    rc->returned_lba >= LUN_SECTORS_MAX)
			errx(2, "a LUN must have 5 MiB to 8 GiB, in blocks of 512 bytes");
		geometry.sectors[index] = (uint32_t)rc->returned_lba + 1;
		writer.unmap_zeroes[index] = rc->lbpme && rc->lbprz;
		scsi_free_scsi_task(task);
		return;
	}
	errx(1, "LUN %d: %s", writer.lun[index], iscsi_get_error(iscsi));
}

static struct iscsi_context *host_login(unsigned host, char **urls)
{
	struct iscsi_context *iscsi;
	char name[64];

	snprintf(name, sizeof(name), "iqn.2026-11.com.example:sequence%u", host);
	iscsi = iscsi_create_context(name);
	if (!iscsi)
		errx(2, "out of memory");
	iscsi_set_noautoreconnect(iscsi, 1);
	iscsi_set_session_type(iscsi, ISCSI_SESSION_NORMAL);
	for (unsigned i = 0; i < geometry.luns; i++) {
		struct iscsi_url *url = iscsi_parse_full_url(iscsi, urls[i]);

		if (!url || (i == 0 && (iscsi_set_targetname(iscsi, url->target) ||
					iscsi_full_connect_sync(iscsi, url->portal, url->lun))))
			errx(2, "%s: %s", urls[i], iscsi_get_error(iscsi));
		writer.lun[i] = url->lun;
		iscsi_destroy_url(url);
		lun_probe(iscsi, i);
	}
	return iscsi;
}

/* Starts the log, or restores the content of the LUNs from it. */
static void log_resume(const char *path)
{
	typeof(geometry) found = geometry;
	unsigned in_flight = 0;
	struct event ev;
	FILE *f;

	writer.log = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
	if (writer.log < 0)
		err(2, "%s", path);
	if (lseek(writer.log, 0, SEEK_END) == 0)
		log_append(&geometry, sizeof(geometry));
	f = log_open(path);
	if (memcmp(&found, &geometry, sizeof(found)) != 0)
		errx(2, "%s is the log of other LUNs", path);
	for (unsigned i = 0; i < geometry.luns; i++)
		writer.content[i] = array_new(geometry.sectors[i], sizeof(struct stamp));
	while (fread(&ev, sizeof(ev), 1, f) == 1) {
		if (ev.completed) {
			content_update(&ev);
			in_flight--;
		} else {
			writer.number = ev.number;
			in_flight++;
		}
	}
	if (in_flight)
		errx(2, "%s ends with commands in flight", path);
	fclose(f);
}

static uint32_t number_parse(const char *text)
{
	char *end;
	unsigned long long n = strtoull(text, &end, 10);

	if (end == text || *end || n > UINT32_MAX)
		errx(2, "\"%s\" is not a number", text);
	return (uint32_t)n;
}

static int write_main(int argc, char **argv)
{
	uint32_t left = UINT32_MAX, delay_us = 0;
	int opt;

	writer.max_sectors = SECTORS_MAX;
	while ((opt = getopt(argc, argv, "c:d:m:")) != -1) {
		if (opt == 'c')
			left = number_parse(optarg);
		else if (opt == 'd')
			delay_us = number_parse(optarg);
		else if (opt == 'm')
			writer.max_sectors = number_parse(optarg);
		else
			return 2;
	}
	geometry.luns = (uint32_t)(argc - optind - 1);
	if (geometry.luns < 1 || geometry.luns > LUNS_MAX || !writer.max_sectors)
		errx(2, "write needs a log and 1 to %d URLs; -m is at least 1", LUNS_MAX);
	signal(SIGTERM, on_term);
	for (unsigned h = 0; h < HOSTS; h++)
		writer.host[h] = host_login(h, argv + optind + 1);
	log_resume(argv[optind]);
	writer.random = writer.number;
	while (writer.busy || (left && !stopped)) {
		bool start = left && !stopped && writer.busy < SLOTS;

		if (start) {
			command_start();
			left--;
		}
		hosts_serve(start ? 0 : 1000);
		if (start && delay_us)
			usleep(delay_us);
	}
	for (unsigned h = 0; h < HOSTS; h++) {
		iscsi_logout_sync(writer.host[h]);
		iscsi_destroy_context(writer.host[h]);
	}
	return 0;
}

/* ---- check ----------------------------------------------------------------------------------- */

static struct {
	uint32_t *found[LUNS_MAX]; /* for each sector: the number in its stamp */
	bool *wrong[LUNS_MAX];	   /* it cannot have that at the current position */
	uint64_t nwrong;
} checker;

static uint32_t sector_parse(const uint8_t *data, uint32_t lun, uint32_t sector)
{
	uint8_t expected[SECTOR];
	struct stamp s;

	memcpy(&s, data, sizeof(s));
	if (!s.number)
		s = (struct stamp){ 0 };
	else if (s.lun != lun || (s.sector != sector && s.sector != ANY_SECTOR))
		return NO_STAMP;
	sector_fill(expected, s);
	return memcmp(data, expected, SECTOR) != 0 ? NO_STAMP : s.number;
}

static void wrong_set(uint32_t lun, uint32_t sector, bool wrong)
{
	checker.nwrong -= checker.wrong[lun][sector];
	checker.nwrong += wrong;
	checker.wrong[lun][sector] = wrong;
}

static void file_load(uint32_t lun, const char *path)
{
	uint32_t size = geometry.sectors[lun];
	FILE *f = fopen(path, "r");
	uint8_t data[SECTOR];

	if (!f)
		err(2, "%s", path);
	checker.found[lun] = array_new(size, sizeof(uint32_t));
	checker.wrong[lun] = array_new(size, sizeof(bool));
	for (uint32_t s = 0; s < size; s++) {
		if (fread(data, SECTOR, 1, f) != 1)
			errx(1, "%s has %u sectors instead of %u", path, s, size);
		checker.found[lun][s] = sector_parse(data, lun, s);
		if (checker.found[lun][s] == NO_STAMP)
			errx(1, "%s: no command wrote the data of sector %u", path, s);
		wrong_set(lun, s, checker.found[lun][s] != 0);
	}
	if (fgetc(f) != EOF)
		errx(1, "%s has more than %u sectors", path, size);
	fclose(f);
}

static void event_replay(const struct event *ev)
{
	for (uint32_t s = ev->start; s < ev->start + ev->count; s++) {
		bool has_it = checker.found[ev->lun][s] == stamp_of(ev, s).number;

		if (has_it || ev->completed)
			wrong_set(ev->lun, s, !has_it);
	}
}

/* Describes the first wrong sector at the current position. */
static void wrong_describe(char *text, size_t size, char **files)
{
	for (uint32_t lun = 0; lun < geometry.luns; lun++) {
		const bool *first = memchr(checker.wrong[lun], true, geometry.sectors[lun]);

		if (first) {
			size_t s = (size_t)(first - checker.wrong[lun]);

			snprintf(text, size, "sector %zu of %s, from command %u", s, files[lun],
				 checker.found[lun][s]);
			return;
		}
	}
}

static int check_main(int argc, char **argv)
{
	FILE *log = log_open(argv[0]);
	uint32_t from = number_parse(argv[1]), to = number_parse(argv[2]), best_at = 0;
	uint64_t best = UINT64_MAX;
	char example[4200] = "";
	struct event ev;

	if ((uint32_t)argc - 3 != geometry.luns || from > to)
		errx(2, "check needs %u files, and FROM must not be above TO", geometry.luns);
	for (uint32_t lun = 0; lun < geometry.luns; lun++)
		file_load(lun, argv[3 + lun]);
	for (uint32_t at = 0;; at++) {
		if (at >= from && checker.nwrong < best) {
			best = checker.nwrong;
			best_at = at;
			wrong_describe(example, sizeof(example), argv + 3);
		}
		if (!best || at == to)
			break;
		if (fread(&ev, sizeof(ev), 1, log) != 1)
			errx(2, "%s has only %u events", argv[0], at);
		event_replay(&ev);
	}
	fclose(log);
	if (best)
		errx(1, "no instant from %u to %u; at %u, %llu sectors are wrong, such as %s", from,
		     to, best_at, (unsigned long long)best, example);
	printf("%u\n", best_at);
	return 0;
}

static int position_main(const char *path)
{
	struct stat st;
	size_t size = stat(path, &st) ? 0 : (size_t)st.st_size;

	printf("%zu\n", size ? (size - sizeof(geometry)) / sizeof(struct event) : 0);
	return 0;
}

int main(int argc, char **argv)
{
	if (argc > 1 && !strcmp(argv[1], "write"))
		return write_main(argc - 1, argv + 1);
	if (argc == 3 && !strcmp(argv[1], "position"))
		return position_main(argv[2]);
	if (argc > 5 && !strcmp(argv[1], "check"))
		return check_main(argc - 2, argv + 2);
	errx(2, "usage: sequence write [-c COUNT] [-d MICROSECONDS] [-m SECTORS] LOG URL...\n"
		"\t| position LOG | check LOG FROM TO FILE...");
}
