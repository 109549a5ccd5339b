/* SPDX-License-Identifier: Apache-2.0 */
/* ODX: what is copied, who may use a token, and when a token or a result is void. */
#include "tests/daemon/copy.h"

static const struct rod_range first_blocks = { 0, 8 };

static uint32_t use_briefly(struct wire *w, const struct rod *rod, struct disk *d)
{
	return rod_use(w, rod, 0, d, &first_blocks, 1);
}

static void test_within_and_between_luns(void)
{
	struct wire *w, *far;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	far = host_open("one", WIRE_TARGET2);
	/* Longer than MAXIMUM TRANSFER LENGTH, and aligned to nothing. */
	rod_make(w, &rod, &disk_a, RANGES({ 3, 7 * MIB + 1 }));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 5, 7 * MIB + 1 })), 0);
	CHECK_RESULT(rod_use(far, &rod, 0, &disk_far, RANGES({ 9 * MIB - 1, 7 * MIB + 1 })), 0);
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_a, RANGES({ 7 * MIB + 4, 7 * MIB + 1 })), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b) && disk_is_right(&disk_far));
	/* The source's holes replace data. */
	rod_make(far, &rod, &disk_far, RANGES({ 0, DISK_BLOCKS }));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_a, RANGES({ 0, DISK_BLOCKS })), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_far));
	CU_ASSERT_EQUAL(copy_counter("a", "refused"), 0);
	daemon_stop();
}

static void test_block_sizes(void)
{
	struct wire *w;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	/* A block of the destination would have parts of two ranges. */
	rod_make(w, &rod, &disk_a, RANGES({ 1001, 11 }, { 1, 5 }));
	CU_ASSERT_EQUAL(rod_use(w, &rod, 0, &disk_4k, RANGES({ 0, 2 })) >> 16, KEY_ILLEGAL);
	rod_make(w, &rod, &disk_a, RANGES({ 1001, 8 }, { 1, 5 * MIB }));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_4k, RANGES({ 7, 5 * MIB / 8 + 1 })), 0);
	rod_make(w, &rod, &disk_a, RANGES({ 1, 5 * MIB }));
	CHECK_RESULT(rod_use(w, &rod, 3, &disk_4k, RANGES({ 2000, 300 })), 0);
	CU_ASSERT(disk_is_right(&disk_4k));
	rod_make(w, &rod, &disk_4k, RANGES({ 2001, 290 }));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_4k, RANGES({ 3000, 290 })), 0);
	CHECK_RESULT(rod_use(w, &rod, 8, &disk_c, RANGES({ 1, 16 }, { 101, MIB })), 0);
	CU_ASSERT(disk_is_right(&disk_4k) && disk_is_right(&disk_c));
	daemon_stop();
}

static void test_ranges_and_offsets(void)
{
	struct rod_range from[RANGES_MAX], to[RANGES_MAX];
	uint32_t blocks = 0;
	struct rod_info info;
	struct wire *w;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	/* The same lengths in opposite orders, so that the ends of the ranges differ. */
	for (unsigned i = 0; i < RANGES_MAX; i++) {
		from[i] = (struct rod_range){ i * 37 % RANGES_MAX * 500 + 1, i * 7 % 450 };
		to[RANGES_MAX - 1 - i] = (struct rod_range){ i * 501ULL, from[i].blocks };
		blocks += from[i].blocks;
	}
	rod_make(w, &rod, &disk_a, from, RANGES_MAX);
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, to, RANGES_MAX), 0);
	CU_ASSERT(disk_is_right(&disk_b));
	CHECK_RESULT(rod_use(w, &rod, 1, &disk_c, RANGES({ 0, 1000 })), 0);
	CHECK_RESULT(rod_use(w, &rod, 7 + 14, &disk_c, RANGES({ 2000, 21 })), 0);
	CHECK_RESULT(rod_use(w, &rod, blocks - 1, &disk_c, RANGES({ DISK_BLOCKS - 1, 1 })), 0);
	/* GOOD would tell Windows that all was written. */
	CHECK_RESULT(rod_use(w, &rod, blocks - 100, &disk_c, RANGES({ 3000, 60 }, { 4000, 60 })),
		     RES_SHORT);
	CU_ASSERT_EQUAL(disk_c.copied, (1000 + 21 + 1 + 100) * BLOCK);
	CHECK_RESULT(copy_receive(w, disk_c.lun, copy_last_id, &info), 0);
	CU_ASSERT(info.action == ROD_WRITE && info.status == ROD_RESIDUAL && !info.has_token);
	CU_ASSERT_EQUAL(copy_counter("c", "refused"), 0);
	CU_ASSERT_EQUAL(rod_use(w, &rod, blocks + 1, &disk_c, RANGES({ 5000, 1 })) >> 16,
			KEY_ILLEGAL);
	CU_ASSERT_EQUAL(copy_counter("c", "refused"), 1);
	CU_ASSERT(disk_is_right(&disk_c));
	daemon_stop();
}

static void test_zero_token(void)
{
	const struct rod zeroes = { rod_zero };
	struct wire *w, *far;

	disks_start();
	w = host_open("one", NULL);
	far = host_open("one", WIRE_TARGET2);
	disk_write(far, &disk_far, 0, 2 * MIB);
	disk_write(w, &disk_4k, 0, MIB);
	CHECK_RESULT(rod_use(w, &zeroes, 0, &disk_a, RANGES({ 9 * MIB + 1, 6 * MIB }, { 3, 1 })),
		     0);
	CHECK_RESULT(rod_use(far, &zeroes, 0, &disk_far, RANGES({ 1, MIB })), 0);
	CHECK_RESULT(rod_use(w, &zeroes, 0, &disk_4k, RANGES({ 1, 100 })), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_far) && disk_is_right(&disk_4k));
	daemon_stop();
}

static void test_tokens_travel(void)
{
	struct wire *w, *path, *narrow, *reader;
	struct rod_info info;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	path = host_open("one", NULL);
	narrow = host_open("narrow", NULL);
	reader = host_open("reader", NULL);
	rod_make(w, &rod, &disk_a, RANGES({ 100, 50 }));
	/* All paths of the host find the result, and no other host does. */
	CHECK_RESULT(copy_receive(path, disk_a.lun, copy_last_id, &info), 0);
	CU_ASSERT(info.has_token && !memcmp(&info.token, &rod.token, sizeof(rod.token)));
	CHECK_RESULT(copy_receive(reader, disk_a.lun, copy_last_id, &info), RES_BAD_CDB);
	CHECK_RESULT(copy_receive(w, disk_b.lun, copy_last_id, &info), RES_BAD_CDB);
	CHECK_RESULT(rod_use(path, &rod, 0, &disk_b, RANGES({ 0, 50 })), 0);
	CHECK_RESULT(rod_use(host_open("two", NULL), &rod, 0, &disk_b, RANGES({ 50, 50 })), 0);
	/* The host need not see the source, and the path that made the token may be gone. */
	CU_ASSERT_EQUAL(wire_logout(w, 0, 0), 0);
	CHECK_RESULT(rod_use(narrow, &rod, 0,
			     &(struct disk){ .lun = 0, .cscd = disk_c.cscd, .data = disk_c.data },
			     RANGES({ 7, 50 })),
		     0);
	disk_c.copied = 50 * BLOCK;
	/* A read-only host makes tokens, but writes nothing. */
	rod_make(reader, &rod, &disk_a, RANGES({ 200, 50 }));
	CHECK_RESULT(use_briefly(reader, &rod, &disk_b), RES_SENSE(7, 0x2700));
	CHECK_RESULT(use_briefly(reader, &(struct rod){ rod_zero }, &disk_b), RES_SENSE(7, 0x2700));
	CHECK_RESULT(rod_use(path, &rod, 0, &disk_b, RANGES({ 100, 50 })), 0);
	CU_ASSERT(disk_is_right(&disk_b) && disk_is_right(&disk_c));
	daemon_stop();
}

enum change {
	WRITE,
	WRITE_AND_VERIFY,
	ORWRITE,
	WRITE_SAME,
	UNMAP,
	COMPARE_AND_WRITE,
	ZERO_TOKEN,
	TOKEN,
	XCOPY,
	CHANGES
};

/* Changes one block of d, which has data there. Copies take it from the block at `spare`. */
static void change_block(struct wire *w, struct disk *d, enum change change, uint32_t lba,
			 uint32_t spare)
{
	uint8_t *now = d->data + (size_t)lba * BLOCK, data[2 * BLOCK] = { 0 };
	struct rod rod = { rod_zero };
	struct io io;

	memset(data, 0xff, BLOCK);
	io_write(&io, d->lun, lba, 1, data);
	switch (change) {
	case WRITE_AND_VERIFY:
		io.cdb[0] = 0x2e;
		break;
	case WRITE_SAME:
		io.cdb[0] = 0x41;
		break;
	case ORWRITE:
		io_caw(&io, d->lun, lba, 1, data);
		io.cdb[0] = 0x8b;
		io.edtl = BLOCK;
		break;
	case COMPARE_AND_WRITE:
		memcpy(data, now, BLOCK);
		io_caw(&io, d->lun, lba, 1, data);
		break;
	case UNMAP:
		memset(data, 0, BLOCK);
		put_be32(data, 22 << 16 | 16);
		put_be64(data + 8, lba);
		put_be32(data + 16, 1);
		memcpy(io.cdb, (uint8_t[16]){ 0x42, [8] = 24 }, sizeof(io.cdb));
		io.edtl = 24;
		break;
	case TOKEN:
		rod_make(w, &rod, d, RANGES({ spare, 1 }));
		/* fall through */
	case ZERO_TOKEN:
		CHECK_RESULT(rod_use(w, &rod, 0, d, RANGES({ lba, 1 })), 0);
		return;
	case XCOPY:
		CHECK_RESULT(disk_xcopy(w, d->lun, d, spare, d, lba, 1), 0);
		return;
	default:
		break;
	}
	CU_ASSERT(io_good(w, &io));
	memcpy(now, change == UNMAP || change == COMPARE_AND_WRITE ? data + BLOCK : data, BLOCK);
}

/* disk_c writes at once, in the reactor; the others do not. */
static void test_writes_void_tokens(void)
{
	struct disk *const sources[] = { &disk_a, &disk_c, &disk_far };
	struct wire *w;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	for (unsigned i = 0; i < sizeof(sources) / sizeof(sources[0]); i++) {
		struct disk *d = sources[i];
		const char *target = d == &disk_far ? WIRE_TARGET2 : NULL;
		struct wire *maker = host_open("one", target), *other = host_open("two", target);

		disk_write(maker, d, 0, MIB);
		for (enum change change = 0; change < CHANGES; change++) {
			const uint32_t at = 100 + 100 * change;
			struct wire *writer = change % 2 == i % 2 ? maker : other;

			rod_make(maker, &rod, d, RANGES({ at + 20, 4 }, { at, 4 }));
			change_block(writer, d, change, at - 1, 0);
			change_block(writer, d, change, at + 4, 0);
			change_block(writer, d, change, at + 24, 0);
			CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ at, 8 })), 0);
			change_block(writer, d, change, change % 2 ? at : at + 23, 0);
			CU_ASSERT(is_bad_token(use_briefly(w, &rod, &disk_b)));
		}
		CU_ASSERT(disk_is_right(d) && disk_is_right(&disk_b));
	}
	daemon_stop();
}

static void test_preempt_voids_tokens(void)
{
	struct wire *one, *two;
	struct rod lost, kept;

	disks_start();
	one = host_open("one", NULL);
	two = host_open("two", NULL);
	CU_ASSERT(!prout(one, PR_REGISTER, 0, 0, 1, 0) && !prout(two, PR_REGISTER, 0, 0, 2, 0));
	CU_ASSERT(!prout(one, PR_RESERVE, TYPE_EARO, 1, 0, 0));
	rod_make(one, &lost, &disk_a, RANGES({ 10, 8 }));
	rod_make(two, &kept, &disk_a, RANGES({ 20, 8 }));
	CU_ASSERT(!prout(two, PR_PREEMPT, TYPE_EARO, 2, 1, 0));
	CHECK_RESULT(use_briefly(two, &kept, &disk_b), 0);
	CU_ASSERT(is_bad_token(use_briefly(two, &lost, &disk_b)));
	CU_ASSERT(tur_good(one, disk_a.lun));
	CHECK_RESULT(copy_populate(one, disk_a.lun, 0, &first_blocks, 1, &lost.token),
		     RES_CONFLICT);
	CHECK_RESULT(use_briefly(one, &kept, &disk_a), RES_CONFLICT);
	/* It stays void when its maker has access again. */
	CU_ASSERT(!prout(two, PR_CLEAR, 0, 2, 0, 0));
	CU_ASSERT(is_bad_token(use_briefly(one, &lost, &disk_b)));
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b));
	daemon_stop();
}

static void test_reloads_void_tokens(void)
{
	static const char *const edits[][2] = {
		{ "hosts: [one, two,", "hosts: [two," },
		{ "hosts: [one, two,", "hosts: [{name: one, luns: [{name: b, lun: 1}]}, two," },
		{ "name: a, backend", "name: a, online: off, backend" },
		{ "name: a, backend", "name: a, copy_offload: off, backend" },
		{ NULL, "its removal" },
	};

	for (unsigned i = 0; i < sizeof(edits) / sizeof(edits[0]); i++) {
		struct rod lost, kept;
		struct wire *one, *two;
		uint32_t result;

		disks_start();
		one = host_open("one", NULL);
		two = host_open("two", NULL);
		disk_write(two, &disk_c, 0, 8);
		rod_make(one, &lost, &disk_a, RANGES({ 10, 8 }));
		rod_make(two, &kept, &disk_c, &first_blocks, 1);
		/* Also if no session of its maker is left. */
		CU_ASSERT_EQUAL(wire_logout(one, 0, 0), 0);
		if (edits[i][0]) {
			daemon_edit(edits[i][0], edits[i][1]);
			daemon_reload();
		} else {
			disk_remove(&disk_a);
		}
		CU_ASSERT(tur_good(two, disk_b.lun));
		CHECK_RESULT(use_briefly(two, &kept, &disk_b), 0);
		result = use_briefly(two, &lost, &disk_b);
		if (!is_bad_token(result) && result != RES_UNREACHABLE) {
			printf("    after \"%s\": %06x\n", edits[i][1], result);
			CU_FAIL("the token is not void");
		}
		CU_ASSERT(disk_is_right(&disk_b));
	}
	daemon_stop();
}

static void test_forged_tokens(void)
{
	unsigned accepted = 0;
	struct rod rod, old;
	struct wire *w;

	disks_start();
	rod_make(host_open("one", NULL), &old, &disk_a, &first_blocks, 1);
	disks_start();
	w = host_open("one", NULL);
	rod_make(w, &rod, &disk_a, &first_blocks, 1);
	CU_ASSERT_EQUAL(use_briefly(w, &old, &disk_b) >> 16, KEY_ILLEGAL);
	for (unsigned i = 0; i < ROD_TOKEN_LEN; i++) {
		struct rod forged = rod;

		forged.token.b[i] ^= 1 << i % 8;
		accepted += use_briefly(w, &forged, &disk_b) >> 16 != KEY_ILLEGAL;
	}
	CU_ASSERT_EQUAL(accepted, 0);
	memset(&old.token, 0, sizeof(old.token));
	CU_ASSERT_EQUAL(use_briefly(w, &old, &disk_b) >> 16, KEY_ILLEGAL);
	CU_ASSERT(disk_is_right(&disk_b));
	CHECK_RESULT(use_briefly(w, &rod, &disk_b), 0);
	CU_ASSERT(disk_is_right(&disk_b));
	daemon_stop();
}

static void test_token_limit(void)
{
	enum { MANY = 5000 };
	struct rod first, other;
	struct rod_token token;
	struct wire *one, *two;
	uint32_t result = 0;

	disks_start();
	one = host_open("one", NULL);
	two = host_open("two", NULL);
	rod_make(two, &other, &disk_a, RANGES({ 20, 8 }));
	rod_make(one, &first, &disk_a, RANGES({ 10, 8 }));
	for (unsigned i = 0; i < MANY && !result; i++)
		result = copy_populate(one, disk_a.lun, 600, &first_blocks, 1, &token);
	/* The host gets no more, or loses its oldest. */
	CU_ASSERT(result ? result == RES_SENSE(KEY_ABORTED, 0x5503)
			 : is_bad_token(use_briefly(one, &first, &disk_b)));
	CHECK_RESULT(use_briefly(two, &other, &disk_b), 0);
	rod_make(two, &other, &disk_a, RANGES({ 30, 8 }));
	CHECK_RESULT(use_briefly(two, &other, &disk_c), 0);
	CU_ASSERT(disk_is_right(&disk_b) && disk_is_right(&disk_c));
	daemon_stop();
}

/* Whatever became of the last command with a list identifier, the one before is not reported. */
static void test_repeated_list_id(void)
{
	struct wire *w, *path;
	struct rod_info info;
	struct rod old, rod;
	struct copy c;

	disks_start();
	w = host_open("one", NULL);
	path = host_open("one", NULL);
	rod_make(w, &old, &disk_a, &first_blocks, 1);
	copy_last_id--;
	rod_make(path, &rod, &disk_a, RANGES({ 100, 9 }));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 9 })), 0);
	CHECK_RESULT(copy_receive(path, disk_b.lun, copy_last_id, &info), 0);
	CU_ASSERT(info.action == ROD_WRITE && info.status == ROD_COMPLETED && info.blocks == 9);

	copy_last_id--;
	old.token.b[ROD_TOKEN_LEN - 1] ^= 1;
	CU_ASSERT_EQUAL(use_briefly(w, &old, &disk_b) >> 16, KEY_ILLEGAL);
	copy_receive(path, disk_b.lun, copy_last_id, &info);
	CU_ASSERT_EQUAL(info.blocks, 0);

	rod_make(w, &old, &disk_a, &first_blocks, 1);
	copy_last_id--;
	copy_set_populate(&c, disk_a.lun, 0, RANGES({ DISK_BLOCKS, 1 }));
	CHECK_RESULT(copy_run(path, &c.io), RES_SENSE(KEY_ILLEGAL, 0x2100));
	copy_receive(w, disk_a.lun, copy_last_id, &info);
	CU_ASSERT(!info.has_token && !info.blocks);
	CU_ASSERT(disk_is_right(&disk_b));
	daemon_stop();
}

/* The blocks that Windows would take as written by the last command. */
static uint64_t last_count(struct wire *w, const struct disk *d)
{
	struct rod_info info;

	CU_ASSERT_FATAL(tur_good(w, d->lun));
	copy_receive(w, d->lun, copy_last_id, &info);
	return info.blocks;
}

/* Windows also asks after a command that never began, and counts from 0 again after a reboot. */
static void test_no_result_of_refused_write(void)
{
	const struct rod zeroes = { rod_zero };
	struct wire *w, *path, *two;

	disks_start();
	w = host_open("one", NULL);
	path = host_open("one", NULL);
	two = host_open("two", NULL);
	CU_ASSERT(!rod_use(w, &zeroes, 0, &disk_a, RANGES({ 0, 1 })));
	CU_ASSERT_EQUAL(last_count(path, &disk_a), 1);
	CU_ASSERT_EQUAL(wire_tmf(two, TMF_LU_RESET, disk_a.lun, ISCSI_TAG_NONE, 0), 0);
	copy_last_id--;
	CHECK_RESULT(use_briefly(path, &zeroes, &disk_a), UA_LUN_RESET);
	CU_ASSERT_EQUAL(last_count(w, &disk_a), 0);

	CU_ASSERT(!rod_use(w, &zeroes, 0, &disk_a, RANGES({ 1, 1 })));
	CU_ASSERT(!prout_clean(two, PR_REGISTER, 0, 0, 2, 0));
	CU_ASSERT(!prout(two, PR_RESERVE, TYPE_WE, 2, 0, 0));
	CU_ASSERT_EQUAL(last_count(path, &disk_a), 1);
	copy_last_id--;
	CHECK_RESULT(use_briefly(w, &zeroes, &disk_a), RES_CONFLICT);
	CU_ASSERT_EQUAL(last_count(path, &disk_a), 0);

	CU_ASSERT(!rod_use(w, &zeroes, 0, &disk_b, RANGES({ 0, 1 })));
	CU_ASSERT_EQUAL(last_count(path, &disk_b), 1);
	CU_ASSERT_EQUAL(wire_logout(w, 0, 0), 0);
	CU_ASSERT_FATAL(daemon_log_await("event=logout", 1) >= 1);
	daemon_sync();
	CU_ASSERT_EQUAL(last_count(path, &disk_b), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b));
	daemon_stop();
}

static void test_malformed_lists(void)
{
	struct rod_range many[RANGES_MAX + 1];
	struct wire *w;
	struct rod rod;
	struct copy c;

	disks_start();
	w = host_open("one", NULL);
	rod_make(w, &rod, &disk_a, RANGES({ 0, MIB }));
	for (unsigned i = 0; i <= RANGES_MAX; i++)
		many[i] = (struct rod_range){ 2ULL * i, 1 };
	copy_set_populate(&c, disk_a.lun, 0, many, RANGES_MAX + 1);
	CHECK_RESULT(copy_run(w, &c.io), RES_SENSE(KEY_ILLEGAL, 0x2608));
	copy_set_write(&c, disk_b.lun, &rod.token, 0, many, RANGES_MAX + 1);
	CHECK_RESULT(copy_run(w, &c.io), RES_SENSE(KEY_ILLEGAL, 0x2608));
	copy_set_populate(&c, disk_a.lun, 601, many, 1);
	CHECK_RESULT(copy_run(w, &c.io), RES_SENSE(KEY_ILLEGAL, 0x2600));
	/* The first range is right in each of these. */
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 8 }, { DISK_BLOCKS - 1, 2 })),
		     RES_SENSE(KEY_ILLEGAL, 0x2100));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 8 }, { UINT64_MAX, 2 })),
		     RES_SENSE(KEY_ILLEGAL, 0x2100));
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 8 }, { 7, 8 })),
		     RES_SENSE(KEY_ILLEGAL, 0x2600));
	/* An offset that is 0 in 64 bits of bytes. */
	CU_ASSERT_EQUAL(rod_use(w, &rod, 1ULL << 55, &disk_b, many, 2) >> 16, KEY_ILLEGAL);
	for (uint32_t len = 1; len < WRITE_TOKEN_RANGES_AT + 2 * ROD_RANGE_LEN; len += 7) {
		copy_set_write(&c, disk_b.lun, &rod.token, 0, many, 2);
		c.io.edtl = len;
		put_be32(c.io.cdb + 10, len);
		CU_ASSERT_EQUAL(copy_run(w, &c.io) >> 16, KEY_ILLEGAL);
	}
	/* Less data than the CDB announces. */
	copy_set_write(&c, disk_b.lun, &rod.token, 0, many, 2);
	c.io.edtl -= ROD_RANGE_LEN;
	CU_ASSERT(copy_run(w, &c.io) != 0);
	CU_ASSERT(disk_is_right(&disk_b));
	CHECK_RESULT(use_briefly(w, &rod, &disk_b), 0);
	daemon_stop();
}

static bool has_3pc_bit(struct wire *w, const struct disk *d)
{
	uint8_t data[36];
	struct io io;

	io_sense(&io, d->lun, data, sizeof(data));
	io.cdb[0] = 0x12;
	CU_ASSERT_FATAL(io_good(w, &io));
	return data[5] & 0x08;
}

static void test_switched_off(void)
{
	struct rod_info info;
	struct wire *w;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	disk_configure(&disk_b, "copy_offload: off");
	CU_ASSERT(tur_good(w, disk_a.lun) && tur_good(w, disk_b.lun));
	CU_ASSERT(has_3pc_bit(w, &disk_a) && !has_3pc_bit(w, &disk_b));
	rod_make(w, &rod, &disk_a, &first_blocks, 1);
	CHECK_RESULT(use_briefly(w, &rod, &disk_b), RES_BAD_OPCODE);
	CHECK_RESULT(copy_populate(w, disk_b.lun, 0, &first_blocks, 1, &rod.token), RES_BAD_OPCODE);
	CHECK_RESULT(copy_receive(w, disk_b.lun, 1, &info), RES_BAD_OPCODE);
	CHECK_RESULT(disk_xcopy(w, disk_b.lun, &disk_a, 0, &disk_c, 0, 8), RES_BAD_OPCODE);
	CU_ASSERT(disk_xcopy(w, disk_a.lun, &disk_a, 0, &disk_b, 0, 8) != 0);
	CU_ASSERT(disk_xcopy(w, disk_a.lun, &disk_b, 0, &disk_a, 0, 8) != 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b) && disk_is_right(&disk_c));
	daemon_edit("copy_offload: off", "copy_offload: on");
	daemon_reload();
	CU_ASSERT(tur_good(w, disk_b.lun));
	CHECK_RESULT(use_briefly(w, &rod, &disk_b), 0);
	CU_ASSERT(disk_is_right(&disk_b));
	daemon_stop();
}

UNIT_MAIN("daemon odx", UNIT(test_within_and_between_luns), UNIT(test_block_sizes),
	  UNIT(test_ranges_and_offsets), UNIT(test_zero_token), UNIT(test_tokens_travel),
	  UNIT(test_writes_void_tokens), UNIT(test_preempt_voids_tokens),
	  UNIT(test_reloads_void_tokens), UNIT(test_forged_tokens), UNIT(test_token_limit),
	  UNIT(test_repeated_list_id), UNIT(test_no_result_of_refused_write),
	  UNIT(test_malformed_lists), UNIT(test_switched_off))
