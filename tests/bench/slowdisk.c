/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of a disk array, for a loop device with direct I/O. It mounts itself over FILE with FUSE,
 * prints a line, and keeps its data in memory. Each disk has a queue, and needs a fixed latency
 * plus the transfer time for each request. Discards take no time.
 *
 *	slowdisk FILE BYTES CONTROL [full]
 *
 * CONTROL is a file with a struct control, which may change at any time. With "full", the disk
 * begins with data instead of zeroes. A page that repeats one word needs no memory of its own.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <math.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { PAGE = 4096, WORDS = PAGE / 8, REQUEST_MAX = 1 << 20, DISKS_MAX = 256, QUEUE_MAX = 2048 };
enum { STREAM_MAX = 16 << 20 }; /* bytes after which a disk that sorts turns to older requests */
#define SEC UINT64_C(1000000000)

static const volatile struct control {
	uint64_t disks, latency_ns;
	uint64_t bytes_per_s;	  /* of each disk; 0: no limit */
	uint64_t paused_until_ns; /* CLOCK_MONOTONIC */
	uint64_t
		stripe; /* bytes on one disk; 0: a request takes the disk with the shortest queue */
	/*
	 * Not 0: a disk sorts up to so many requests. With one request, its latency is doubled, and
	 * with that many it is latency_ns. A request that continues a stream has no latency.
	 */
	uint64_t ncq;
	uint64_t hit_percent; /* of the reads, which end at once */
	uint64_t cache;	      /* so many writes end before they are done; then reads go first */
	uint64_t flush_ns;    /* a flush takes its place in a queue; 0: it ends at once */
} *control;

static struct page {
	uint64_t word; /* without `data`: the content, XOR first_word */
	uint64_t *data;
} *pages;

struct request {
	struct request *next;
	uint64_t arrived_ns, unique, off;
	uint32_t opcode, len;
	bool cached; /* a write that has been answered */
};

static struct disk {
	struct request *queue, *current;
	unsigned requests; /* with `current` */
	uint64_t free_ns;  /* when `current`, or the last request, is done */
	uint64_t head, stream_bytes;
} disks[DISKS_MAX];

static uint64_t size, first_word, cached_writes;
static int fuse;

static uint64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * SEC + (uint64_t)t.tv_nsec;
}

static void reply(uint64_t unique, int error, const void *data, size_t len)
{
	struct fuse_out_header h = { (uint32_t)(sizeof(h) + len), error, unique };

	if (writev(fuse, (struct iovec[]){ { &h, sizeof(h) }, { (void *)data, len } }, 2) < 0)
		perror("slowdisk: reply");
}

/* ---- data ------------------------------------------------------------------------------------ */

static void load(const struct page *p, uint64_t *to)
{
	if (p->data)
		memcpy(to, p->data, PAGE);
	for (unsigned i = 0; !p->data && i < WORDS; i++)
		to[i] = p->word ^ first_word;
}

static void store_page(struct page *p, const char *from)
{
	if (memcmp(from, from + 8, PAGE - 8) != 0) {
		p->data = p->data ?: malloc(PAGE);
		if (!p->data)
			abort();
		memcpy(p->data, from, PAGE);
		return;
	}
	free(p->data);
	p->data = NULL;
	memcpy(&p->word, from, sizeof(p->word));
	p->word ^= first_word;
}

/* from NULL: zeroes. */
static void store(const char *from, uint64_t off, uint64_t len)
{
	static const char zeroes[PAGE];

	for (uint64_t at = 0, n; at < len; at += n) {
		const uint64_t skip = (off + at) % PAGE;
		struct page *p = &pages[(off + at) / PAGE];
		const char *data = from ? from + at : zeroes;
		uint64_t whole[WORDS];

		n = PAGE - skip < len - at ? PAGE - skip : len - at;
		if (n < PAGE) {
			load(p, whole);
			memcpy((char *)whole + skip, data, n);
			data = (char *)whole;
		}
		store_page(p, data);
	}
}

/* ---- time ------------------------------------------------------------------------------------ */

static uint64_t later_of(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static void complete(const struct request *r)
{
	static uint64_t buf[(REQUEST_MAX + 2 * PAGE) / 8];
	const struct fuse_write_out written = { r->len };

	if (r->opcode != FUSE_READ) {
		reply(r->unique, 0, &written, r->opcode == FUSE_WRITE ? sizeof(written) : 0);
		return;
	}
	for (uint64_t i = r->off / PAGE; i * PAGE < r->off + r->len; i++)
		load(&pages[i], buf + (i - r->off / PAGE) * WORDS);
	reply(r->unique, 0, (char *)buf + r->off % PAGE, r->len);
}

static void take_into_cache(struct request *r)
{
	complete(r);
	r->cached = true;
	cached_writes++;
}

/* The oldest write that waits for room in the cache gets it. */
static void refill_cache(void)
{
	struct request *oldest = NULL;

	for (struct disk *d = disks; d < disks + DISKS_MAX; d++) {
		struct request *r = d->queue;

		while (r && (r->opcode != FUSE_WRITE || r->cached))
			r = r->next;
		if (r && (!oldest || r->arrived_ns < oldest->arrived_ns))
			oldest = r;
	}
	if (oldest && cached_writes < control->cache)
		take_into_cache(oldest);
}

static struct disk *disk_for(uint64_t off)
{
	const uint64_t wanted = later_of(control->disks, 1), stripe = control->stripe;
	const uint64_t count = wanted < DISKS_MAX ? wanted : DISKS_MAX;
	struct disk *best = disks;

	if (stripe)
		return &disks[off / stripe % count];
	for (struct disk *d = disks; d < disks + count; d++)
		if (d->requests < best->requests)
			best = d;
	return best;
}

static bool ends_at_once(uint32_t opcode)
{
	static uint64_t reads;

	if (opcode == FUSE_FSYNC)
		return !control->flush_ns;
	/* 37 and 100 have no common factor, so the hits are spread evenly. */
	return opcode == FUSE_READ && reads++ * 37 % 100 < control->hit_percent;
}

static void enqueue(const struct fuse_in_header *h, uint64_t off, uint32_t len)
{
	const struct request request = { NULL, now_ns(), h->unique, off, h->opcode, len, false };
	const bool goes_first = control->cache && h->opcode == FUSE_READ;
	struct disk *d = disk_for(off);
	struct request *r, **place = &d->queue;

	if (ends_at_once(h->opcode)) {
		complete(&request);
		return;
	}
	r = malloc(sizeof(*r));
	if (!r)
		abort();
	*r = request;
	if (r->opcode == FUSE_WRITE && cached_writes < control->cache)
		take_into_cache(r);
	while (*place && !(goes_first && (*place)->opcode != FUSE_READ))
		place = &(*place)->next;
	r->next = *place;
	*place = r;
	d->requests++;
}

static uint64_t seek_ns(const struct disk *d)
{
	const double ncq = (double)control->ncq;

	if (ncq < 2)
		return control->latency_ns;
	return (uint64_t)((double)control->latency_ns * 2 /
			  (1 + log(fmin(d->requests, ncq)) / log(ncq)));
}

/* A disk's time goes on while this process is not scheduled. */
static void begin_next(struct disk *d)
{
	const uint64_t rate = control->bytes_per_s, stripe = control->stripe;
	struct request *r, **place = &d->queue;
	uint64_t ns = 0;

	while (*place && (*place)->off != d->head)
		place = &(*place)->next;
	if (!control->ncq || !*place || d->stream_bytes >= STREAM_MAX) {
		place = &d->queue;
		d->stream_bytes = 0;
		ns = seek_ns(d);
	}
	r = d->current = *place;
	*place = r->next;
	d->stream_bytes += r->len;
	d->head = r->off + r->len;
	if (stripe && d->head % stripe == 0)
		d->head += (control->disks - 1) * stripe;
	if (r->opcode == FUSE_FSYNC)
		ns = control->flush_ns;
	d->free_ns = later_of(d->free_ns, later_of(r->arrived_ns, control->paused_until_ns));
	d->free_ns += ns + (rate ? r->len * SEC / rate : 0);
}

static void end_current(struct disk *d)
{
	struct request *r = d->current;

	d->current = NULL;
	d->requests--;
	if (r->cached) {
		cached_writes--;
		refill_cache();
	} else {
		complete(r);
	}
	free(r);
}

/* Returns the time until the next request is due. */
static uint64_t complete_due(void)
{
	const uint64_t now = now_ns();
	uint64_t next = now + SEC, later;

	for (struct disk *d = disks; d < disks + DISKS_MAX; d++) {
		while (d->current || d->queue) {
			if (!d->current)
				begin_next(d);
			if (d->free_ns > now) {
				next = d->free_ns < next ? d->free_ns : next;
				break;
			}
			end_current(d);
		}
	}
	later = now_ns();
	return next > later ? next - later : 0;
}

/* ---- FUSE ------------------------------------------------------------------------------------ */

static void serve(const struct fuse_in_header *h)
{
	static const struct fuse_init_out init = {
		.major = 7,
		.minor = 31,
		.flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
		.max_background = QUEUE_MAX,
		.congestion_threshold = QUEUE_MAX,
		.max_write = REQUEST_MAX,
		.max_pages = REQUEST_MAX / PAGE,
	};
	static const struct fuse_statfs_out fs = { .st.bsize = PAGE };
	static const struct fuse_open_out opened;
	const struct fuse_attr_out attr = {
		.attr_valid = 86400,
		.attr = { 1, size, .mode = S_IFREG | 0600, .nlink = 1, .blksize = PAGE },
	};
	const struct fuse_fallocate_in *hole = (const void *)(h + 1);
	const struct fuse_write_in *w = (const void *)(h + 1);
	const struct fuse_read_in *r = (const void *)(h + 1);

	switch (h->opcode) {
	case FUSE_INIT:
		reply(h->unique, 0, &init, sizeof(init));
		break;
	case FUSE_GETATTR:
	case FUSE_SETATTR:
		reply(h->unique, 0, &attr, sizeof(attr));
		break;
	case FUSE_OPEN:
		reply(h->unique, 0, &opened, sizeof(opened));
		break;
	case FUSE_STATFS:
		reply(h->unique, 0, &fs, sizeof(fs));
		break;
	case FUSE_READ:
		enqueue(h, r->offset, r->size);
		break;
	case FUSE_WRITE:
		store((const char *)(w + 1), w->offset, w->size);
		enqueue(h, w->offset, w->size);
		break;
	case FUSE_FSYNC:
		enqueue(h, 0, 0);
		break;
	case FUSE_FALLOCATE:
		store(NULL, hole->offset, hole->length);
		reply(h->unique, 0, NULL, 0);
		break;
	case FUSE_INTERRUPT:
	case FUSE_FORGET:
		break;
	default: /* for FUSE_FLUSH, the kernel takes this as success */
		reply(h->unique, -ENOSYS, NULL, 0);
	}
}

static int start(char **argv)
{
	const int fd = open(argv[3], O_RDONLY | O_CLOEXEC);
	char options[100];

	size = strtoull(argv[2], NULL, 0);
	first_word = argv[4] ? UINT64_MAX : 0;
	control = mmap(NULL, sizeof(*control), PROT_READ, MAP_SHARED, fd, 0);
	pages = calloc((size + REQUEST_MAX) / PAGE + 1, sizeof(*pages));
	fuse = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (control == MAP_FAILED || !pages || fuse < 0)
		return -1;
	(void)snprintf(options, sizeof(options),
		       "fd=%d,rootmode=100000,user_id=0,group_id=0,allow_other", fuse);
	prctl(PR_SET_TIMERSLACK, 1);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	return mount("slowdisk", argv[1], "fuse", 0, options) || puts("mounted") < 0 ||
	       fflush(stdout);
}

int main(int argc, char **argv)
{
	static uint64_t in[(REQUEST_MAX + 2 * PAGE) / 8];

	if (argc != 4 && argc != 5) {
		(void)fputs("usage: slowdisk FILE BYTES CONTROL [full]\n", stderr);
		return 2;
	}
	if (start(argv)) {
		perror("slowdisk");
		return 1;
	}
	for (;;) {
		const uint64_t ns = complete_due();
		const struct timespec wait = { (time_t)(ns / SEC), (long)(ns % SEC) };

		if (read(fuse, in, sizeof(in)) > 0)
			serve((const void *)in);
		else if (errno == ENODEV) /* it was unmounted */
			return 0;
		else
			ppoll(&(struct pollfd){ fuse, POLLIN }, 1, &wait, NULL);
	}
}
