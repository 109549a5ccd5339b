/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many hosts that keep their queues full until the process is killed. Each has a thread and a
 * session on 127.0.0.1. Like Linux, a host repeats a command after BUSY, TASK SET FULL, TASK
 * ABORTED or a unit attention, and logs in again when its connection closes.
 *
 *	crowd PORT TARGET COUNTERS HOST...
 *
 * HOST is IQN,LUN,DEPTH,BYTES,PERCENT_WRITES,FLAGS,FIRST_MIB,MIB,KEY. With a KEY other than 0, the
 * host registers it first. The file COUNTERS has a struct counters for each HOST.
 */
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "tests/bench/session.h"

enum { DEPTH_MAX = 256, BLOCK = 512, MIB = 1 << 20, SEGMENT_MAX = 256 << 10, PAUSE_US = 3000 };
enum { FLAG_SEQUENTIAL = 1, FLAG_FUA = 2 };
enum { GOOD = 0, CHECK_CONDITION = 2, BUSY = 8, CONFLICT = 0x18, FULL = 0x28, ABORTED = 0x40 };
enum { UNIT_ATTENTION = 6 };

struct counters {
	uint64_t logins, commands, bytes, repeats, conflicts, errors;
	uint64_t longest_us; /* of a command with its repeats; the reader may clear it */
	uint64_t pause_us;   /* the longest time without the end of a command; likewise */
};

struct slot {
	enum { SLOT_FREE, SLOT_TO_SEND, SLOT_SENT } state;
	bool write;
	uint64_t lba, began_ns;
};

struct host {
	struct offer offer;
	uint64_t lun, depth, bytes, percent_writes, flags, first_mib, mib, key;
	volatile struct counters *counters;
	struct link link;
	struct slot slots[DEPTH_MAX];
	unsigned sent, seed;
	bool held; /* after a refusal: sends nothing until another command ends */
	uint64_t position, last_end_ns;
	uint8_t in[SEGMENT_MAX];
};

static uint8_t payload[SEND_MAX];

static uint32_t smaller(uint64_t a, uint64_t b)
{
	return (uint32_t)(a < b ? a : b);
}

static int send_data(struct host *h, uint32_t tag, uint32_t transfer_tag, uint32_t off,
		     uint32_t len)
{
	for (uint32_t sn = 0; len; sn++) {
		const uint32_t n = smaller(len, smaller(h->link.peer_mrdsl, SEND_MAX));
		uint8_t bhs[BHS_LEN] = { OP_DATA_OUT, n == len ? F_FINAL : 0 };

		bhs[O_LUN + 1] = (uint8_t)h->lun;
		be32_put(bhs + O_ITT, tag);
		be32_put(bhs + O_TTT, transfer_tag);
		be32_put(bhs + O_EXPSTATSN, h->link.statsn);
		be32_put(bhs + O_DATASN, sn);
		be32_put(bhs + O_OFFSET, off);
		if (pdu_send(&h->link, bhs, payload, n))
			return -1;
		off += n;
		len -= n;
	}
	return 0;
}

static int send_command(struct host *h, uint32_t tag)
{
	struct slot *s = &h->slots[tag];
	struct link *l = &h->link;
	const uint32_t segment = smaller(l->first_burst, smaller(l->peer_mrdsl, SEND_MAX));
	uint8_t bhs[BHS_LEN] = { OP_SCSI_CMD, F_FINAL | F_SIMPLE | (s->write ? F_WRITE : F_READ) };

	bhs[O_LUN + 1] = (uint8_t)h->lun;
	be32_put(bhs + O_ITT, tag);
	be32_put(bhs + O_EXPLEN, (uint32_t)h->bytes);
	be32_put(bhs + O_CMDSN, l->cmdsn++);
	be32_put(bhs + O_EXPSTATSN, l->statsn);
	bhs[O_CDB] = s->write ? 0x8a : 0x88;
	bhs[O_CDB + 1] = s->write && h->flags & FLAG_FUA ? 0x08 : 0;
	be64_put(bhs + O_CDB + 2, s->lba);
	be32_put(bhs + O_CDB + 10, (uint32_t)(h->bytes / BLOCK));
	s->state = SLOT_SENT;
	h->sent++;
	return pdu_send(l, bhs, payload, s->write && l->immediate ? smaller(h->bytes, segment) : 0);
}

static struct slot next_command(struct host *h)
{
	const uint64_t places = h->mib * MIB / h->bytes;
	const uint64_t place =
		h->flags & FLAG_SEQUENTIAL ? h->position++ : (uint64_t)rand_r(&h->seed);

	return (struct slot){
		.state = SLOT_TO_SEND,
		.write = (uint64_t)rand_r(&h->seed) % 100 < h->percent_writes,
		.lba = (h->first_mib * MIB + place % places * h->bytes) / BLOCK,
		.began_ns = now_ns(),
	};
}

static int fill_queue(struct host *h)
{
	if (h->held && !h->sent) {
		usleep(PAUSE_US); /* Linux's delay for a queue that was refused while empty */
		h->held = false;
	}
	for (uint32_t tag = 0; tag < h->depth && !h->held; tag++) {
		if ((int32_t)(h->link.maxcmdsn - h->link.cmdsn) < 0)
			break;
		if (h->slots[tag].state == SLOT_FREE)
			h->slots[tag] = next_command(h);
		if (h->slots[tag].state == SLOT_TO_SEND && send_command(h, tag))
			return -1;
	}
	return 0;
}

static void raise_to(volatile uint64_t *most, uint64_t value)
{
	if (value > *most)
		*most = value;
}

static void command_ended(struct host *h, struct slot *s, uint8_t status)
{
	volatile struct counters *c = h->counters;
	const bool attention = status == CHECK_CONDITION && (h->in[4] & 15) == UNIT_ATTENTION;
	const uint64_t now = now_ns();

	h->sent--;
	h->held = status != GOOD && !attention;
	s->state = SLOT_FREE;
	if (attention || status == BUSY || status == FULL || status == ABORTED) {
		s->state = SLOT_TO_SEND;
		c->repeats++;
	} else if (status == CONFLICT) {
		c->conflicts++;
	} else if (status != GOOD) {
		c->errors++;
	} else {
		c->commands++;
		c->bytes += h->bytes;
		raise_to(&c->longest_us, (now - s->began_ns) / 1000);
		raise_to(&c->pause_us, (now - (h->last_end_ns ?: now)) / 1000);
		h->last_end_ns = now;
	}
}

static int answer_ping(struct host *h, uint8_t *bhs)
{
	if (be32_at(bhs + O_TTT) == TAG_NONE)
		return 0;
	bhs[0] = OP_NOP_OUT | OP_IMMEDIATE;
	be32_put(bhs + O_CMDSN, h->link.cmdsn);
	be32_put(bhs + O_EXPSTATSN, h->link.statsn);
	be32_put(bhs + O_MAXCMDSN, 0);
	return pdu_send(&h->link, bhs, NULL, 0);
}

static int receive(struct host *h)
{
	uint8_t bhs[BHS_LEN];
	uint32_t len = sizeof(h->in), tag;

	if (pdu_recv(&h->link, bhs, h->in, &len))
		return -1;
	if ((int32_t)(be32_at(bhs + O_MAXCMDSN) - h->link.maxcmdsn) > 0)
		h->link.maxcmdsn = be32_at(bhs + O_MAXCMDSN);
	if (bhs[0] == OP_NOP_IN)
		return answer_ping(h, bhs);
	tag = be32_at(bhs + O_ITT);
	if (tag >= h->depth || h->slots[tag].state != SLOT_SENT)
		return -1; /* such as a request to log out */
	if (bhs[0] == OP_R2T)
		return send_data(h, tag, be32_at(bhs + O_TTT), be32_at(bhs + O_OFFSET),
				 be32_at(bhs + O_DESIRED));
	if (bhs[0] == OP_SCSI_RSP || bhs[O_FLAGS] & F_STATUS) {
		h->link.statsn = be32_at(bhs + O_STATSN) + 1;
		command_ended(h, &h->slots[tag], bhs[O_STATUS]);
	}
	return 0;
}

static int log_in(struct host *h)
{
	static const uint8_t register_and_ignore[10] = { 0x5f, 6, [8] = 24 };
	const uint8_t lun[8] = { 0, (uint8_t)h->lun };
	uint8_t keys[24] = { 0 };
	struct command registration = { .lun = lun,
					.cdb = register_and_ignore,
					.cdb_len = sizeof(register_and_ignore),
					.out = keys,
					.out_len = sizeof(keys) };

	be64_put(keys + 8, h->key);
	if (link_connect(&h->link, "127.0.0.1", h->offer.port) ||
	    link_login(&h->link, &h->offer, 0) || link_ready(&h->link, lun))
		return -1;
	if (h->key && !h->counters->logins && link_command(&h->link, &registration))
		return -1;
	for (unsigned tag = 0; tag < h->depth; tag++)
		if (h->slots[tag].state == SLOT_SENT)
			h->slots[tag].state = SLOT_TO_SEND;
	h->sent = 0;
	h->counters->logins++;
	return 0;
}

static void *run_host(void *argument)
{
	struct host *h = argument;

	for (;;) {
		int result = log_in(h);

		while (!result)
			result = fill_queue(h) || receive(h);
		close(h->link.fd);
		sleep(1); /* as open-iscsi does between logins */
	}
	return NULL;
}

static bool parse_host(struct host *h, char *text)
{
	uint64_t *const numbers[] = { &h->lun,	 &h->depth,	&h->bytes, &h->percent_writes,
				      &h->flags, &h->first_mib, &h->mib,   &h->key };

	h->offer.initiator = strsep(&text, ",");
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++) {
		if (!text)
			return false;
		*numbers[i] = strtoull(strsep(&text, ","), NULL, 0);
	}
	return h->depth && h->depth <= DEPTH_MAX && h->bytes && h->bytes <= h->mib * MIB;
}

static _Noreturn void fail(const char *text)
{
	(void)fprintf(stderr, "crowd: %s\n", text);
	exit(2);
}

int main(int argc, char **argv)
{
	static struct host *hosts;
	struct counters *counters;
	size_t count;
	int fd;

	if (argc < 5)
		fail("usage: crowd PORT TARGET COUNTERS HOST...");
	count = (size_t)argc - 4;
	fd = open(argv[3], O_RDWR | O_CLOEXEC);
	if (fd < 0 || ftruncate(fd, (off_t)(count * sizeof(*counters))))
		fail("COUNTERS must be a writable file");
	counters = mmap(NULL, count * sizeof(*counters), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	hosts = calloc(count, sizeof(*hosts));
	if (counters == MAP_FAILED || !hosts)
		fail("out of memory");
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	memset(payload, 'x', sizeof(payload));
	for (size_t i = 0; i < count; i++) {
		struct host *h = &hosts[i];
		pthread_t thread;

		h->offer = (struct offer){ .target = argv[2],
					   .port = (unsigned)strtoul(argv[1], NULL, 10),
					   .initial_r2t = true,
					   .immediate = true,
					   .mrdsl = SEGMENT_MAX,
					   .max_burst = MIB,
					   .first_burst = SEND_MAX,
					   .max_r2t = 1 };
		h->counters = &counters[i];
		h->seed = (unsigned)i + 1;
		if (!parse_host(h, argv[4 + i]))
			fail("expected IQN,LUN,DEPTH,BYTES,PERCENT_WRITES,FLAGS,FIRST_MIB,MIB,KEY");
		if (pthread_create(&thread, NULL, run_host, h))
			fail("cannot start a thread");
	}
	for (;;)
		pause();
}
