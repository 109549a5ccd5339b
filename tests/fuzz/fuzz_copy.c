/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first byte chooses the copy command (bits 0 and 1) and the block size (bit 2); the rest is
 * its parameter list. An accepted list keeps the promises of scsi/copy.h. A refusal has no
 * INFORMATION.
 */
#include "tests/unit/copy_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct copy_world s;

static void check_odx(const struct odx_list *l, bool write)
{
	const struct lu_value *v = &s.w.v;
	uint64_t sum = 0;

	assert(l->nranges <= ODX_RANGES_MAX && l->token_off < ODX_MAX_BYTES);
	assert(l->lifetime_s && l->lifetime_s <= ODX_LIFETIME_MAX_S);
	assert(!l->token || (write && l->token + ODX_TOKEN_LEN <= s.w.c.out + s.w.c.need_out));
	for (const struct copy_range *r = l->ranges; r < l->ranges + l->nranges; r++) {
		assert(r->len && r->off < v->caps.size && r->len <= v->caps.size - r->off);
		assert((r->off | r->len) % v->block_size == 0);
		for (const struct copy_range *o = l->ranges; write && o < r; o++)
			assert(o->off + o->len <= r->off || r->off + r->len <= o->off);
		sum += r->len;
	}
	assert(sum == l->bytes && sum <= ODX_MAX_BYTES);
}

/* A designator comes whole from the list, and is padded with zeroes. */
static void check_end(const struct xcopy_end *e)
{
	static const uint8_t none[LU_NAA_LEN];
	unsigned len = lu_naa_len(e->naa);

	assert(!memcmp(e->naa + len, none, LU_NAA_LEN - len));
	assert(!memcmp(e->naa, none, len) || !memcmp(e->naa, s.w.c.out + 24, len) ||
	       !memcmp(e->naa, s.w.c.out + 56, len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t actions[] = { 0x00, 0x10, 0x11, 0x11 };
	const struct scsi_cmd *c = &s.w.c;
	uint8_t sa;

	if (!size)
		return 0;
	if (!s.w.disk)
		copy_world_init(&s);
	sa = actions[data[0] & 3];
	s.w.v.block_size = data[0] & 4 ? 4096 : 512;
	copy_world_send(&s, sa, data + 1, (uint32_t)size - 1);
	assert(s.parsed == (c->status == SAM_GOOD));
	if (!s.parsed) {
		assert(c->status == SAM_CHECK_CONDITION && !c->sense.info_valid);
		assert(c->sense.key == SK_ILLEGAL_REQUEST ||
		       (!sa && c->sense.key == SK_COPY_ABORTED));
		assert(!c->sense.sks_valid || get_be16(c->sense.sks + 1) < c->need_out);
	} else if (sa) {
		check_odx(&s.odx, sa == 0x11);
	} else if (s.xcopy.has_segment) {
		assert(s.xcopy.blocks && s.xcopy.blocks <= XCOPY_BLOCKS_MAX);
		check_end(&s.xcopy.src);
		check_end(&s.xcopy.dst);
	}
	return 0;
}
