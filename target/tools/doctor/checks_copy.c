/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copy offload: ODX and EXTENDED COPY. The first half of the scratch blocks is the source, the
 * second half the destination. A refused copy is only a warning, because hosts then copy by
 * themselves. A check fails if a host would believe in data that is not on the disk, or if blocks
 * change that must not.
 */
#include <string.h>

#include "scsi/wire.h"
#include "target/tools/doctor/doctor.h"

enum { HALF = SCRATCH_MAX / 2, WE_RO = 5, DESIGNATION_MAX = 4 + 20 };

static const uint8_t zero_token[TOKEN_LEN] = { 0xff, 0xff, 0x00, 0x01, 0, 0, 0x01, 0xf8 };

/* The content that the scratch blocks must have. */
static uint8_t image[SCRATCH_MAX];

/* ---- data ------------------------------------------------------------------------------------ */

static uint32_t half(const struct doctor *d)
{
	return HALF / d->block;
}

/* Fills the scratch blocks. No two are alike, nor like those of an earlier check or run. */
static bool image_write(struct doctor *d)
{
	static uint64_t count;

	for (size_t i = 0; i < sizeof(image); i += 8)
		put_be64(image + i, d->mark << 32 | ++count);
	return scratch_write(&d->nodes[A], image);
}

/* The blocks that a copy was asked to write; they count from the first scratch block. */
struct copy {
	uint32_t to, blocks;
	const uint8_t *data; /* for them; NULL: zeroes */
	uint64_t done;	     /* blocks that the target reported as written */
};

/*
 * Reads the scratch blocks, and takes them as the new image. The reported blocks must have the
 * data. The rest of the copy's range may have anything, and no other block may have changed.
 */
static bool image_holds(struct doctor *d, const struct copy *c, const char *problem)
{
	static uint8_t found[SCRATCH_MAX];
	static const uint8_t zeroes[4096];

	if (c->done > c->blocks) {
		check_fail(d, "%llu of %u blocks are reported as written",
			   (unsigned long long)c->done, c->blocks);
		return false;
	}
	if (!scratch_read(&d->nodes[A], found))
		return false;
	for (uint32_t i = 0; i < d->scratch_blocks; i++) {
		bool inside = i >= c->to && i - c->to < c->blocks;
		const uint8_t *want = !inside	? image + (size_t)i * d->block
				      : c->data ? c->data + (size_t)(i - c->to) * d->block
						: zeroes;

		if ((inside && i - c->to >= c->done) ||
		    !memcmp(found + (size_t)i * d->block, want, d->block))
			continue;
		check_fail(d, "%s: LBA %llu %s", problem, (unsigned long long)d->scratch + i,
			   inside ? "is reported as written, but has other data"
				  : "has changed, but should not");
		return false;
	}
	memcpy(image, found, sizeof(image));
	return true;
}

/* A command that hosts can do without. Returns whether it was answered GOOD. */
static bool offloaded(struct node *n, const struct cdb *c, const struct answer *a)
{
	char text[100];

	if (answer_is(a, GOOD))
		return true;
	if (a->how != HOW_STATUS)
		return expect(n, c, a, GOOD, NULL);
	check_warn(n->d, "%s: %s: %s: hosts have to copy by themselves", n->label, c->text,
		   answer_text(a, text));
	return false;
}

/* ---- VPD page 8Fh ---------------------------------------------------------------------------- */

/* Reads the page if page 00h lists it, as Windows does. False: the check has its verdict. */
static bool page_get(struct doctor *d, struct answer *a)
{
	struct node *n = &d->nodes[A];
	struct cdb c = cdb_inquiry(0, 255);

	*a = node_do(n, &c);
	if (!expect(n, &c, a, GOOD, NULL))
		return false;
	if (a->len <= 4 || !memchr(a->data + 4, 0x8f, a->len - 4)) {
		check_skip(d, "ODX is not supported (no VPD page 8Fh): Windows copies by itself");
		return false;
	}
	c = cdb_inquiry(0x8f, 255);
	*a = node_do(n, &c);
	if (!expect(n, &c, a, GOOD, NULL))
		return false;
	if (a->len < 4 || a->data[1] != 0x8f) {
		check_fail(d, "%s: the answer is not that page", c.text);
		return false;
	}
	if (a->len < 40 || get_be16(a->data + 2) < 36 || get_be32(a->data + 4) != 0x20) {
		check_skip(d, "ODX is not supported (VPD page 8Fh does not begin with the ROD "
			      "token limits): Windows copies by itself");
		return false;
	}
	return true;
}

static bool has_3pc(struct doctor *d)
{
	struct cdb c = cdb_inquiry(-1, 96);
	struct answer a = node_do(&d->nodes[A], &c);

	return expect(&d->nodes[A], &c, &a, GOOD, NULL) && a.len > 5 && a.data[5] & 0x08;
}

static void vpd_8f(struct doctor *d)
{
	unsigned long long most, optimal;
	uint32_t longest, lifetime;
	unsigned ranges;
	struct answer a;

	if (!page_get(d, &a))
		return;
	ranges = get_be16(a.data + 14);
	longest = get_be32(a.data + 16);
	lifetime = get_be32(a.data + 20);
	most = get_be64(a.data + 24);
	optimal = get_be64(a.data + 32);
	/* A limit of 0 is not reported. */
	if (longest && lifetime > longest)
		check_warn(d, "the default inactivity timeout (%u s) exceeds the maximum (%u s)",
			   lifetime, longest);
	if (most && optimal > most)
		check_warn(d, "the optimal transfer count (%llu) exceeds the maximum (%llu blocks)",
			   optimal, most);
	if (!has_3pc(d))
		check_warn(d, "3PC is 0 in the INQUIRY data, but there is a copy manager");
	check_note(d, "%u ranges, tokens last %u s, optimal %llu and at most %llu blocks", ranges,
		   lifetime, optimal, most);
}

/* ---- ODX ------------------------------------------------------------------------------------- */

/* Differs from run to run, so that no result of an earlier run answers for this one. */
static uint32_t list_id(const struct doctor *d)
{
	static uint8_t count;

	return (uint32_t)d->mark << 8 | count++;
}

static bool odx_begin(struct doctor *d)
{
	struct answer a;

	return page_get(d, &a) && image_write(d);
}

/* Returns the TRANSFER COUNT that Windows takes from RECEIVE ROD TOKEN INFORMATION. */
static uint64_t count_of(const struct answer *a)
{
	return answer_is(a, GOOD) && a->len >= 24 &&
			       ((a->data[5] & 0x7f) == 1 || (a->data[5] & 0x7f) == 3)
		       ? get_be64(a->data + 16)
		       : 0;
}

/* A gets a token for the first blocks of the source. False: the check has its verdict. */
static bool token_get(struct doctor *d, uint32_t blocks, uint8_t token[TOKEN_LEN])
{
	struct node *n = &d->nodes[A];
	uint32_t id = list_id(d), at;
	struct cdb c = cdb_populate_token(id, d->scratch, blocks);
	struct answer a = node_do(n, &c);

	if (!offloaded(n, &c, &a))
		return false;
	c = cdb_token_information(id);
	a = node_do(n, &c);
	if (!offloaded(n, &c, &a))
		return false;
	at = a.len >= 32 ? 32U + a.data[13] + 6 : 32;
	if (count_of(&a) != blocks || a.len < at + TOKEN_LEN) {
		check_warn(d, "%s: no token for all %u blocks, so ODX is not tested", c.text,
			   blocks);
		return false;
	}
	memcpy(token, a.data + at, TOKEN_LEN);
	return true;
}

static bool is_underrun(const struct answer *a)
{
	return a->status == 2 && (a->key == 0x0a || a->key == 0x0b) && a->asc == 0x0d &&
	       a->ascq == 0x04;
}

/*
 * Sends WRITE USING TOKEN, and sets copy->done to what Windows would believe. Returns the answer,
 * without data. The check fails if there is none.
 */
static struct answer token_write(struct node *n, const uint8_t *token, uint32_t offset,
				 struct copy *copy, struct cdb *c)
{
	uint32_t id = list_id(n->d);
	struct answer a;

	*c = cdb_write_token(id, token, offset, n->d->scratch + copy->to, copy->blocks);
	a = node_do(n, c);
	copy->done = answer_is(&a, GOOD) ? copy->blocks : is_underrun(&a) ? a.info : 0;
	if (expect(n, c, &a, ANY, NULL) && !copy->done && !answer_is(&a, ILLEGAL)) {
		struct cdb ask = cdb_token_information(id);
		struct answer told = node_do(n, &ask);

		expect(n, &ask, &told, ANY, NULL);
		copy->done = count_of(&told);
	}
	return a;
}

/* A copy that should work. */
static bool token_copies(struct node *n, const uint8_t *token, uint32_t offset, struct copy copy)
{
	struct cdb c;
	struct answer a = token_write(n, token, offset, &copy, &c);

	if (!copy.done)
		offloaded(n, &c, &a);
	return image_holds(n->d, &copy, c.text);
}

static void odx_copy(struct doctor *d)
{
	uint32_t n = half(d), part = n / 4;
	uint8_t token[TOKEN_LEN];

	/* The second copy is that of another host, as over SMB. It begins inside the token. */
	if (odx_begin(d) && token_get(d, n, token) &&
	    token_copies(&d->nodes[A], token, 0, (struct copy){ n, n, image }))
		token_copies(&d->nodes[B], token, part,
			     (struct copy){ n + 2 * part, part, image + HALF / 4 });
}

/* A token that is shorter than the range forces a short copy, on every target. */
static void odx_short(struct doctor *d)
{
	struct copy copy = { half(d), half(d), image };
	uint32_t has = half(d) / 2;
	uint8_t token[TOKEN_LEN];
	struct answer a;
	struct cdb c;

	if (!odx_begin(d) || !token_get(d, has, token))
		return;
	a = token_write(&d->nodes[A], token, 0, &copy, &c);
	/* SBC-3 allows this. Applications know the length of their token, so it rarely matters. */
	if (answer_is(&a, GOOD)) {
		check_warn(d,
			   "%s: GOOD, but the token has only %u blocks: Windows takes all for "
			   "written",
			   c.text, has);
		copy.done = has;
	}
	if (image_holds(d, &copy, c.text))
		check_note(d, "%llu of %u blocks reported", (unsigned long long)copy.done,
			   copy.blocks);
}

static void odx_source_write(struct doctor *d)
{
	static uint8_t old[HALF];
	struct copy copy = { half(d), half(d), old };
	uint8_t token[TOKEN_LEN], *block = image + HALF / 2;
	struct cdb c = cdb_write(d->scratch + half(d) / 2, 1, d->block, block, false);

	if (!odx_begin(d) || !token_get(d, half(d), token))
		return;
	memcpy(old, image, sizeof(old));
	memset(block, 0x77, d->block);
	if (!node_expect(&d->nodes[B], &c, GOOD, NULL))
		return;
	token_write(&d->nodes[A], token, 0, &copy, &c);
	if (image_holds(d, &copy, "a token does not deliver the data from before a write"))
		check_note(d, "%s",
			   copy.done == copy.blocks ? "the old data is kept" : "the token is void");
}

static void odx_forged(struct doctor *d)
{
	/* In the identifier, the creator's designator, the size, and the data behind them. */
	static const unsigned bytes[] = { 15, 31, 63, 135, TOKEN_LEN - 1 };
	struct copy copy = { half(d), half(d), image };
	uint8_t token[TOKEN_LEN], forged[TOKEN_LEN];
	struct node *n = &d->nodes[B];
	struct cdb c;

	if (!odx_begin(d) || !token_get(d, half(d), token))
		return;
	for (unsigned i = 0; i < TOKEN_LEN; i++)
		forged[i] = i < 8 ? token[i] : (uint8_t)~token[i];
	token_write(n, forged, 0, &copy, &c);
	if (copy.done)
		check_fail(d, "%s: a token that the target never made is accepted", c.text);
	if (!image_holds(d, &(struct copy){ 0 }, "a forged token"))
		return;
	/* The target may ignore a byte. Then the token must still stand for the same data. */
	for (size_t i = 0; i < sizeof(bytes) / sizeof(bytes[0]); i++) {
		memcpy(forged, token, TOKEN_LEN);
		forged[bytes[i]] ^= 1;
		token_write(n, forged, 0, &copy, &c);
		if (copy.done)
			check_warn(d, "a token is accepted although its byte %u is altered",
				   bytes[i]);
		if (!image_holds(d, copy.done ? &copy : &(struct copy){ 0 }, "an altered token"))
			return;
	}
}

static void odx_zero(struct doctor *d)
{
	/* Not aligned, so that a target that only deallocates whole extents leaves data. */
	if (odx_begin(d))
		token_copies(&d->nodes[A], zero_token, 0,
			     (struct copy){ half(d) + 1, half(d) - 2 });
}

/* ---- fencing --------------------------------------------------------------------------------- */

/* A preempts C, and C fetches its unit attention. */
static bool fence(struct doctor *d)
{
	struct node *a = &d->nodes[A], *c = &d->nodes[C];

	if (!pr_do(a, PROUT_REGISTER, 0, 0, a->key, GOOD) ||
	    !pr_do(c, PROUT_REGISTER, 0, 0, c->key, GOOD) ||
	    !pr_do(a, PROUT_RESERVE, WE_RO, a->key, 0, GOOD) ||
	    !pr_do(a, PROUT_PREEMPT, WE_RO, a->key, c->key, GOOD))
		return false;
	node_settle(a, NULL);
	node_settle(c, NULL);
	return true;
}

/* Judges the answer to the fenced host's copy. `done`: it would take blocks for written. */
static void fenced_out(struct doctor *d, const struct cdb *c, const struct answer *a, bool done)
{
	char text[100];

	if (done)
		check_fail(d, "C: %s: %s: a fenced node is told that it has written", c->text,
			   answer_text(a, text));
	else if (!answer_is(a, CONFLICT))
		check_warn(d, "C: %s: %s, expected RESERVATION CONFLICT", c->text,
			   answer_text(a, text));
	image_holds(d, &(struct copy){ 0 }, "a copy of a fenced node");
}

static void odx_fenced(struct doctor *d)
{
	struct copy copy = { half(d), half(d) };
	uint8_t token[TOKEN_LEN];
	const uint8_t *tokens[] = { token, zero_token };

	/* The holder makes the token after the fence, so only the reservation is in the way. */
	if (!odx_begin(d) || !fence(d) || !token_get(d, half(d), token))
		return;
	for (size_t i = 0; i < sizeof(tokens) / sizeof(tokens[0]); i++) {
		struct cdb c;
		struct answer a = token_write(&d->nodes[C], tokens[i], 0, &copy, &c);

		fenced_out(d, &c, &a, copy.done);
	}
}

/* ---- EXTENDED COPY --------------------------------------------------------------------------- */

/* Finds the designation descriptor that QEMU would use: NAA, or else EUI-64. */
static bool designation_get(struct doctor *d, uint8_t out[DESIGNATION_MAX])
{
	struct cdb c = cdb_inquiry(0x83, 1024);
	struct answer a = node_do(&d->nodes[A], &c);

	memset(out, 0, DESIGNATION_MAX);
	for (uint32_t i = 4; i + 4 <= a.len && i + 4 + a.data[i + 3] <= a.len;
	     i += 4U + a.data[i + 3]) {
		unsigned type = a.data[i + 1] & 0x3f, len = 4U + a.data[i + 3];

		if ((type == 2 || type == 3) && type > (out[1] & 0x3fU) && len <= DESIGNATION_MAX)
			memcpy(out, a.data + i, len);
	}
	return out[3];
}

/*
 * The command names its destination by a designator. If another LUN had it, too, the copy could
 * overwrite blocks that were not saved.
 */
static bool designation_unique(struct doctor *d, const uint8_t *designation)
{
	static uint8_t luns[DATA_MAX];
	struct cdb c = cdb_report_luns(sizeof(luns));
	struct answer a = node_do(&d->nodes[A], &c);
	uint32_t len = a.len >= 8 ? get_be32(a.data) : 0;
	bool unique = len && len <= a.len - 8;
	int lun = d->lun;

	memcpy(luns, a.data, a.len);
	c = cdb_inquiry(0x83, 1024);
	for (uint32_t i = 0; unique && i + 8 <= len; i += 8) {
		d->lun = get_be16(luns + 8 + i);
		if ((d->lun & 0x3fff) == (lun & 0x3fff))
			continue;
		a = node_do(&d->nodes[A], &c);
		unique = a.how == HOW_STATUS &&
			 !memmem(a.data, a.len, designation + 4, designation[3]);
	}
	d->lun = lun;
	return unique;
}

/* Fills the scratch blocks, and makes a copy from source to destination. False: a verdict. */
static bool xcopy_begin(struct doctor *d, struct cdb *c)
{
	uint8_t designation[DESIGNATION_MAX];

	if (!has_3pc(d)) {
		check_skip(d,
			   "EXTENDED COPY is not supported (3PC is 0): hosts copy by themselves");
		return false;
	}
	if (!designation_get(d, designation) || !designation_unique(d, designation)) {
		check_skip(d, "no NAA or EUI-64 designator is known to name this LUN alone, so a "
			      "copy might write to another");
		return false;
	}
	*c = cdb_extended_copy(designation, d->block, d->scratch, d->scratch + half(d),
			       (uint16_t)half(d));
	return image_write(d);
}

/* A target that only has ODX sets 3PC, too. Skips the check if the answer says so. */
static bool xcopy_unknown(struct doctor *d, const struct answer *a)
{
	bool unknown = answer_is(a, ILLEGAL) && (a->asc == 0x20 || a->asc == 0x24);

	if (unknown)
		check_skip(d, "EXTENDED COPY is not supported: hosts copy by themselves");
	return unknown;
}

static void xcopy(struct doctor *d)
{
	struct copy copy = { half(d), half(d), image };
	struct answer a;
	struct cdb c;

	if (!xcopy_begin(d, &c))
		return;
	a = node_do(&d->nodes[A], &c);
	if (xcopy_unknown(d, &a))
		return;
	copy.done = offloaded(&d->nodes[A], &c, &a) ? copy.blocks : 0;
	image_holds(d, &copy, c.text);
}

static void xcopy_fenced(struct doctor *d)
{
	struct answer a;
	struct cdb c;

	if (!xcopy_begin(d, &c) || !fence(d))
		return;
	a = node_do(&d->nodes[C], &c);
	if (expect(&d->nodes[C], &c, &a, ANY, NULL) && !xcopy_unknown(d, &a))
		fenced_out(d, &c, &a, answer_is(&a, GOOD));
}

/* clang-format off */
const struct check checks_copy[] = {
	{ "vpd-8f", "the limits of ODX are consistent", "SBC-3, Block Device ROD Token Limits",
	  "VPD page 8Fh begins with the token limits. No default exceeds its maximum.",
	  "Windows does not use ODX, or sends commands that the target refuses.", 0, vpd_8f },
	{ "odx-copy", "a copy by token has the right data", "SBC-3, WRITE USING TOKEN",
	  "After GOOD all blocks have the token's data, also for another host and with an offset.",
	  "Files and virtual disks that Windows copies or moves are damaged.",
	  NEED_WRITES, odx_copy },
	{ "odx-short", "a short copy reports the blocks that it wrote", "Windows' classpnp",
	  "A copy that ends early is not GOOD, and counts only blocks written without a gap.",
	  "Windows continues behind blocks that were never written.", NEED_WRITES, odx_short },
	{ "odx-source-write", "a token never delivers newer data",
	  "Microsoft, Offloaded Data Transfer",
	  "After a write to its source, a token is refused or delivers the old data.",
	  "A copy has data that was written later, perhaps that of another file.",
	  NEED_WRITES, odx_source_write },
	{ "odx-forged", "a forged or altered token is refused", "SPC-4, ROD tokens",
	  "A token that the target did not make is refused, and changes nothing.",
	  "A host or a virtual machine may read disks to which it has no access.",
	  NEED_WRITES, odx_forged },
	{ "odx-zero", "the zero token writes zeroes", "SBC-3, block device zero ROD token",
	  "The blocks read as zeroes afterwards, and their neighbours are unchanged.",
	  "A new fixed VHDX contains old data.", NEED_WRITES, odx_zero },
	{ "odx-fenced", "a fenced node cannot write by token", "SBC-3 table 13",
	  "WRITE USING TOKEN of a preempted node gets RESERVATION CONFLICT, and changes nothing.",
	  "A fenced node can still write: data corruption.", NEED_WRITES, odx_fenced },
	{ "xcopy", "EXTENDED COPY has the right data", "SPC-4, EXTENDED COPY(LID1)",
	  "After GOOD all blocks have the source's data, and no others have changed.",
	  "Disks that QEMU or ESXi copies are damaged.", NEED_WRITES, xcopy },
	{ "xcopy-fenced", "a fenced node cannot write by EXTENDED COPY", "SPC-4 table 65",
	  "EXTENDED COPY of a preempted node gets RESERVATION CONFLICT, and changes nothing.",
	  "A fenced node can still write: data corruption.", NEED_WRITES, xcopy_fenced },
	{ 0 },
};
/* clang-format on */
