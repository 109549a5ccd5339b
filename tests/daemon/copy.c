/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/daemon/copy.h"

#define HOST(name) "{name: " name ", initiators: [\"" WIRE_INITIATOR "-" name "\"]}"

enum { PART_BYTES = 1 << 20 }; /* of one READ or WRITE */

uint32_t copy_last_id;

bool result_is(uint32_t got, uint32_t want, int line)
{
	if (got != want)
		printf("    line %d: result %06x, expected %06x\n", line, got, want);
	return got == want;
}

bool is_bad_token(uint32_t result)
{
	return result >> 8 == RES_SENSE(KEY_ILLEGAL, 0x2300) >> 8;
}

/* ---- commands -------------------------------------------------------------------------------- */

static void copy_init(struct copy *c, uint16_t lun)
{
	memset(c, 0, sizeof(*c));
	c->io = (struct io){ .lun = lun, .attr = ATTR_SIMPLE, .wr = true, .buf = c->list };
}

void copy_set_populate(struct copy *c, uint16_t lun, uint32_t lifetime_s,
		       const struct rod_range *ranges, unsigned n)
{
	copy_init(c, lun);
	c->io.edtl = rod_populate(c->io.cdb, c->list, ++copy_last_id, lifetime_s, ranges, n);
}

void copy_set_write(struct copy *c, uint16_t lun, const struct rod_token *token, uint64_t skip,
		    const struct rod_range *ranges, unsigned n)
{
	copy_init(c, lun);
	c->io.edtl = rod_write(c->io.cdb, c->list, ++copy_last_id, token, skip, ranges, n);
}

/* An identification descriptor CSCD descriptor (SPC-4) with a binary NAA designator of a disk. */
static void cscd_put(uint8_t *p, const struct cscd *cscd)
{
	p[0] = 0xe4;
	p[4] = 1;
	p[5] = 3;
	p[7] = cscd->naa_len;
	memcpy(p + 8, cscd->naa, cscd->naa_len);
	put_be32(p + 28, cscd->block_size);
}

void copy_set_xcopy(struct copy *c, uint16_t lun, const struct cscd *src, uint64_t src_lba,
		    const struct cscd *dst, uint64_t dst_lba, uint16_t blocks)
{
	uint8_t *segment = c->list + XCOPY_SEGMENT_AT;

	copy_init(c, lun);
	c->io.cdb[0] = 0x83;
	c->io.edtl = XCOPY_LEN;
	put_be32(c->io.cdb + 10, XCOPY_LEN);
	c->list[0] = 1;
	c->list[1] = 2 << 3;
	put_be16(c->list + 2, XCOPY_SEGMENT_AT - XCOPY_CSCD_AT);
	put_be32(c->list + 8, XCOPY_LEN - XCOPY_SEGMENT_AT);
	cscd_put(c->list + XCOPY_CSCD_AT, src);
	cscd_put(c->list + XCOPY_CSCD_AT + 32, dst);
	segment[0] = 0x02;
	put_be16(segment + 2, 24);
	put_be16(segment + 6, 1);
	put_be16(segment + 10, blocks);
	put_be64(segment + 12, src_lba);
	put_be64(segment + 20, dst_lba);
}

uint32_t copy_wait(struct io *io)
{
	CU_ASSERT_FATAL(io_wait(io, WIRE_MS));
	return io_result(io);
}

uint32_t copy_run(struct wire *w, struct io *io)
{
	CU_ASSERT_FATAL(io_start(w, io));
	return copy_wait(io);
}

uint32_t copy_receive(struct wire *w, uint16_t lun, uint32_t list_id, struct rod_info *info)
{
	uint8_t data[ROD_INFO_LEN];
	struct io io = {
		.lun = lun, .attr = ATTR_SIMPLE, .rd = true, .edtl = sizeof(data), .buf = data
	};
	const char *fault;

	memset(info, 0, sizeof(*info));
	rod_receive(io.cdb, list_id);
	if (copy_run(w, &io))
		return io_result(&io);
	fault = rod_info_parse(data, io.got, info);
	if (fault)
		printf("    RECEIVE ROD TOKEN INFORMATION: %s\n", fault);
	CU_ASSERT(!fault);
	return 0;
}

static uint64_t blocks_in(const struct rod_range *ranges, unsigned n)
{
	uint64_t blocks = 0;

	while (n--)
		blocks += ranges[n].blocks;
	return blocks;
}

uint32_t copy_populate(struct wire *w, uint16_t lun, uint32_t lifetime_s,
		       const struct rod_range *ranges, unsigned n, struct rod_token *token)
{
	struct rod_info info;
	struct copy c;

	copy_set_populate(&c, lun, lifetime_s, ranges, n);
	if (copy_run(w, &c.io))
		return io_result(&c.io);
	CHECK_RESULT(copy_receive(w, lun, copy_last_id, &info), 0);
	CU_ASSERT(info.action == ROD_POPULATE && info.status == ROD_COMPLETED && info.has_token);
	CU_ASSERT_EQUAL(info.blocks, blocks_in(ranges, n));
	*token = info.token;
	return 0;
}

void cscd_get(struct wire *w, uint16_t lun, uint32_t block_size, struct cscd *cscd)
{
	uint8_t page[1024];
	struct io io = { .lun = lun,
			 .cdb = { 0x12, 1, 0x83, sizeof(page) >> 8 },
			 .attr = ATTR_SIMPLE,
			 .rd = true,
			 .edtl = sizeof(page),
			 .buf = page };

	CU_ASSERT_FATAL(!copy_run(w, &io));
	*cscd = (struct cscd){ .block_size = block_size };
	for (uint32_t at = 4; at + 4 < io.got && !cscd->naa_len; at += 4 + page[at + 3])
		if ((page[at + 1] & 0x3f) == 3 && page[at + 3] <= NAA_LEN) {
			cscd->naa_len = page[at + 3];
			memcpy(cscd->naa, page + at + 4, cscd->naa_len);
		}
	CU_ASSERT_FATAL(cscd->naa_len);
}

uint64_t copy_counter(const char *lun_name, const char *member)
{
	char request[100];
	json_int_t count = 0;
	json_t *answer;

	snprintf(request, sizeof(request), "{\"cmd\": \"lun list\", \"lun\": \"%s\"}", lun_name);
	answer = ask(request);
	CU_ASSERT(!json_unpack(answer, "{s:{s:[{s:{s:I}}]}}", "result", "luns", "copy", member,
			       &count));
	json_decref(answer);
	return (uint64_t)count;
}

/* ---- LUNs ------------------------------------------------------------------------------------ */

struct disk disk_a = { "a", 0 }, disk_b = { "b", 1 }, disk_c = { "c", 2 }, disk_4k = { "4k", 3 },
	    disk_far = { "far", 0 };

static struct disk *const disks[] = { &disk_a, &disk_b, &disk_c, &disk_4k, &disk_far };
static struct wire *checker, *far_checker;
static uint8_t content[DISK_BYTES];

static struct wire *checker_of(const struct disk *d)
{
	return d == &disk_far ? far_checker : checker;
}

struct wire *host_open(const char *host, const char *target)
{
	static uint8_t isid;
	const unsigned luns = target ? 1 : strcmp(host, "narrow") ? 4 : 2;
	char name[100];

	snprintf(name, sizeof(name), WIRE_INITIATOR "-%s", host);
	return wire_open(
		&(struct login_opts){ .initiator = name, .target = target, .isid = ++isid }, luns);
}

static void faulty_lun_print(FILE *f, const struct disk *d)
{
	const unsigned off = FAULT_LBA * BLOCK;
	const char *dir = wire_daemon.dir;

	fprintf(f, "      - {lun: %u, name: %s, backend: memory, size: 16M, filters: \"", d->lun,
		d->name);
	fprintf(f, "fault:op=read+write+zero,off=%u,len=1G,hang,while=%s/hang-%s|", off, dir,
		d->name);
	fprintf(f, "fault:op=read+write,off=%u,len=1,while=%s/fail-%s|", off, dir, d->name);
	fprintf(f, "fault:op=write,off=%u,len=1,err=ENOSPC,while=%s/full-%s\"}\n", off, dir,
		d->name);
}

void disks_start(void)
{
	static const char hosts[] = "hosts: [" HOST("one") ", " HOST("two") ", " HOST(
		"reader") ", " HOST("narrow") ", " HOST("checker") "]\n";
	char luns[4096];
	FILE *f = fmemopen(luns, sizeof(luns), "w");

	CU_ASSERT_FATAL(f != NULL);
	disk_fault(&disk_a, "hang", false);
	disk_fault(&disk_b, "hang", false);
	daemon_remove("far.img");
	faulty_lun_print(f, &disk_a);
	faulty_lun_print(f, &disk_b);
	fprintf(f,
		"      - {lun: 2, name: c, backend: memory, size: 16M}\n"
		"      - {lun: 3, name: 4k, backend: memory, size: 16M, block_size: 4096}\n"
		"    hosts: [one, two, checker, {name: reader, readonly: on},\n"
		"            {name: narrow, luns: [{name: c, lun: 0}, {name: 4k, lun: 1}]}]\n"
		"  - name: " WIRE_TARGET2 "\n"
		"    hosts: [checker, one, two]\n"
		"    luns: [{lun: 0, name: far, path: \"%s\", size: 16M}]\n",
		daemon_path("far.img"));
	fclose(f);
	daemon_start(hosts, luns, NULL);
	checker = host_open("checker", NULL);
	far_checker = host_open("checker", WIRE_TARGET2);
	for (unsigned i = 0; i < sizeof(disks) / sizeof(disks[0]); i++) {
		struct disk *d = disks[i];

		free(d->data);
		d->data = calloc(1, DISK_BYTES);
		if (!d->data)
			abort();
		d->copied = 0;
		cscd_get(checker_of(d), d->lun, d == &disk_4k ? 4096 : BLOCK, &d->cscd);
	}
	disk_write(checker, &disk_a, 0, DISK_BLOCKS);
}

/* Reads or writes bytes of d at the same offset of `all`. */
static void transfer(struct wire *w, const struct disk *d, bool write, uint8_t *all, uint32_t off,
		     uint32_t len)
{
	const uint32_t size = d->cscd.block_size;

	CU_ASSERT_FATAL(tur_good(w, d->lun));
	for (uint32_t end = off + len; off < end; off += len) {
		struct io io;

		len = end - off < PART_BYTES ? end - off : PART_BYTES;
		(write ? io_write : io_read)(&io, d->lun, off / size, (uint16_t)(len / size),
					     all + off);
		io.edtl = len;
		CU_ASSERT_FATAL(io_good(w, &io));
	}
}

void disk_write(struct wire *w, struct disk *d, uint32_t lba, uint32_t blocks)
{
	static uint32_t stamp;

	fill_blocks(d->data + (size_t)lba * BLOCK, lba, blocks, ++stamp << 8);
	transfer(w, d, true, d->data, lba * BLOCK, blocks * BLOCK);
}

bool disk_is_right(struct disk *d)
{
	const uint64_t copied = copy_counter(d->name, "bytes");

	transfer(checker_of(d), d, false, content, 0, DISK_BYTES);
	for (uint32_t off = 0; off < DISK_BYTES; off += BLOCK)
		if (memcmp(content + off, d->data + off, BLOCK) != 0) {
			printf("    LUN %s, byte %u: block %u stamp %x, expected %u %x\n", d->name,
			       off, get_be32(content + off), get_be32(content + off + 4),
			       get_be32(d->data + off), get_be32(d->data + off + 4));
			return false;
		}
	if (copied != d->copied)
		printf("    LUN %s: %llu bytes copied, expected %llu\n", d->name,
		       (unsigned long long)copied, (unsigned long long)d->copied);
	return copied == d->copied;
}

uint32_t disk_accept_part(struct disk *d, const struct disk *src)
{
	const uint64_t before = d->copied;
	uint32_t blocks = 0, wrong = 0;

	transfer(checker_of(d), d, false, content, 0, DISK_BYTES);
	for (uint32_t off = 0; off < DISK_BYTES; off += BLOCK) {
		if (!memcmp(content + off, d->data + off, BLOCK))
			continue;
		wrong += memcmp(content + off, src->data + off, BLOCK) != 0;
		memcpy(d->data + off, src->data + off, BLOCK);
		blocks++;
	}
	CU_ASSERT_EQUAL(wrong, 0);
	d->copied = copy_counter(d->name, "bytes");
	CU_ASSERT(d->copied - before <= (uint64_t)blocks * BLOCK);
	return blocks;
}

bool disk_has_fault(const struct disk *d)
{
	char text[40];

	snprintf(text, sizeof(text), "event=fault lun=%s ", d->name);
	return daemon_log_count(text);
}

void disk_fault(const struct disk *d, const char *fault, bool on)
{
	char name[40];

	snprintf(name, sizeof(name), "%s-%s", fault, d->name);
	(on ? daemon_touch : daemon_remove)(name);
}

void disk_configure(const struct disk *d, const char *key)
{
	char from[40], to[100];

	snprintf(from, sizeof(from), "{lun: %u, name: %s,", d->lun, d->name);
	snprintf(to, sizeof(to), "%s %s,", from, key);
	daemon_edit(from, to);
	daemon_reload();
}

void disk_remove(const struct disk *d)
{
	char line[40];

	disk_configure(d, "online: off");
	snprintf(line, sizeof(line), "- {lun: %u, name: %s,", d->lun, d->name);
	daemon_edit(line, "#");
	daemon_reload();
}

void disk_expect(struct disk *d, uint64_t off, const struct disk *src, uint64_t src_off,
		 uint64_t len)
{
	CU_ASSERT_FATAL(off + len <= DISK_BYTES && src_off + len <= DISK_BYTES);
	if (src)
		memmove(d->data + off, src->data + src_off, len);
	else
		memset(d->data + off, 0, len);
	d->copied += len;
}

void rod_make(struct wire *w, struct rod *rod, const struct disk *d, const struct rod_range *ranges,
	      unsigned n)
{
	enum { LIFETIME_S = 600 };

	CU_ASSERT_FATAL(result_is(copy_populate(w, d->lun, LIFETIME_S, ranges, n, &rod->token), 0,
				  __LINE__));
	rod->disk = d;
	rod->n = n;
	memcpy(rod->ranges, ranges, n * sizeof(*ranges));
}

/* The offset in the source of byte `at` of the token's data; DISK_BYTES after its end. */
static uint64_t rod_offset(const struct rod *rod, uint64_t at)
{
	if (!rod->disk)
		return 0;
	for (unsigned i = 0; i < rod->n; i++) {
		const uint64_t size = rod->disk->cscd.block_size;

		if (at < rod->ranges[i].blocks * size)
			return rod->ranges[i].lba * size + at;
		at -= rod->ranges[i].blocks * size;
	}
	return DISK_BYTES;
}

uint32_t rod_use(struct wire *w, const struct rod *rod, uint64_t skip, struct disk *d,
		 const struct rod_range *ranges, unsigned n)
{
	const uint64_t size = d->cscd.block_size;
	struct rod_range rest[RANGES_MAX], *next = rest;

	memcpy(rest, ranges, n * sizeof(*ranges));
	for (;;) {
		const uint64_t start = wire_now();
		uint32_t blocks = (uint32_t)blocks_in(next, n), result;
		struct copy c;

		copy_set_write(&c, d->lun, &rod->token, rod->disk ? skip : 0, next, n);
		result = copy_run(w, &c.io);
		if (result && !rod_short(c.io.sense, c.io.sense_len, &blocks))
			return result;
		CU_ASSERT_FATAL(blocks <= blocks_in(next, n));
		for (; blocks; blocks--, skip++, next->lba++, next->blocks--) {
			for (; !next->blocks; n--)
				next++;
			for (uint64_t i = 0; i < size; i += BLOCK)
				disk_expect(d, next->lba * size + i, rod->disk,
					    rod_offset(rod, skip * size + i), BLOCK);
		}
		if (!result || wire_now() - start < SHORT_AFTER_MS ||
		    rod_offset(rod, skip * size) == DISK_BYTES)
			return result;
	}
}

uint32_t disk_xcopy(struct wire *w, uint16_t lun, const struct disk *src, uint64_t src_lba,
		    struct disk *dst, uint64_t dst_lba, uint16_t blocks)
{
	const uint64_t size = src->cscd.block_size;
	struct copy c;

	copy_set_xcopy(&c, lun, &src->cscd, src_lba, &dst->cscd, dst_lba, blocks);
	if (!copy_run(w, &c.io))
		disk_expect(dst, dst_lba * dst->cscd.block_size, src, src_lba * size,
			    blocks * size);
	return io_result(&c.io);
}
