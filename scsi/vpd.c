/* SPDX-License-Identifier: Apache-2.0 */
/* Vital product data (SPC-4 7.8, SBC-3 6.6). A table has one function for each page. */
#include "scsi/inquiry.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "scsi/copy.h"
#include "scsi/mode.h"

typedef void vpd_fn(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w);

struct vpd_page {
	uint8_t code;
	vpd_fn *body; /* writes the page without its 4-byte header */
};

/* Designators of VPD 83h (SPC-4 7.8.6.1). */
enum {
	CODE_SET_BINARY = 1,
	CODE_SET_ASCII = 2,
	CODE_SET_UTF8 = 3,
	ASSOC_LU = 0,
	ASSOC_PORT = 1,
	ASSOC_DEVICE = 2,
	DESIG_T10 = 1,
	DESIG_NAA = 3,
	DESIG_REL_PORT = 4,
	DESIG_PORT_GROUP = 5,
	DESIG_NAME = 8,
	PROTOCOL_ISCSI = 5,
};

static void vpd_00(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w);

static void vpd_80_serial(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	wcur_put(w, v->id->serial, strlen(v->id->serial));
}

static void designator_head(struct wcur *w, unsigned code_set, unsigned assoc, unsigned type,
			    size_t len)
{
	bool port = assoc != ASSOC_LU;

	assert(len <= UINT8_MAX);
	wcur_u8(w, (uint8_t)((port ? PROTOCOL_ISCSI << 4 : 0) | code_set));
	/* PIV is set if there is a protocol identifier. */
	wcur_u8(w, (uint8_t)((port ? 0x80 : 0) | assoc << 4 | type));
	wcur_u8(w, 0);
	wcur_u8(w, (uint8_t)len);
}

/*
 * A SCSI name string ends with a NUL and is padded with NULs to a multiple of four (SPC-4
 * 7.8.6.11).
 */
static void designator_name(struct wcur *w, unsigned assoc, const char *name)
{
	size_t len = strlen(name), padded = (len + 4) & ~(size_t)3;

	designator_head(w, CODE_SET_UTF8, assoc, DESIG_NAME, padded);
	wcur_put(w, name, len);
	wcur_zero(w, padded - len);
}

static void designator_u16(struct wcur *w, unsigned type, uint16_t id)
{
	designator_head(w, CODE_SET_BINARY, ASSOC_PORT, type, 4);
	wcur_be16(w, 0);
	wcur_be16(w, id);
}

/*
 * Device identification. The names of the LU come first, starting with the NAA, because many
 * initiators use the first name that they understand. The port is the one that this nexus uses.
 * Each portal group is one target port and a target port group of its own.
 */
static void vpd_83_identification(const struct scsi_cmd *c, const struct lu_value *v,
				  struct wcur *w)
{
	char port[ISCSI_NAME_MAX + sizeof(",t,0x0001")];
	const char *t10_id = v->id->t10_id[0] ? v->id->t10_id : v->id->serial;
	unsigned naa = lu_naa_len(v->id->naa);

	designator_head(w, CODE_SET_BINARY, ASSOC_LU, DESIG_NAA, naa);
	wcur_put(w, v->id->naa, naa);

	designator_head(w, CODE_SET_ASCII, ASSOC_LU, DESIG_T10, LU_VENDOR_LEN + strlen(t10_id));
	inquiry_ascii(w, inquiry_vendor(v), LU_VENDOR_LEN);
	wcur_put(w, t10_id, strlen(t10_id));

	designator_u16(w, DESIG_REL_PORT, c->nexus->tpgt);
	designator_u16(w, DESIG_PORT_GROUP, c->nexus->tpgt);

	/*
	 * RFC 7143 4.4.2: the name of the port is the target's name, ",t," and the portal group
	 * tag.
	 */
	snprintf(port, sizeof(port), "%s,t,0x%04x", c->target->name, c->nexus->tpgt);
	designator_name(w, ASSOC_PORT, port);
	designator_name(w, ASSOC_DEVICE, c->target->name);
}

static void vpd_86_extended(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	wcur_u8(w, 0);				     /* SPT, GRD_CHK: no protection */
	wcur_u8(w, 0x07);			     /* HEADSUP, ORDSUP, SIMPSUP */
	wcur_u8(w, mode_wce_possible(v) ? 0x01 : 0); /* V_SUP: a volatile cache */
	/* LUICLR must be one. That is true because the LUNs of a running daemon do not change. */
	wcur_u8(w, 0x01);
	wcur_zero(w, 0x3c - 4);
}

/* All I_T nexuses share all mode pages (SPC-4 7.8). 3Fh/FFh means all pages. */
static void vpd_87_mode_policy(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	wcur_u8(w, 0x3f);
	wcur_u8(w, 0xff);
	wcur_u8(w, 0); /* MLUS=0, shared */
	wcur_u8(w, 0);
}

static uint32_t blocks_of(const struct lu_value *v, uint64_t bytes)
{
	uint64_t n = bytes / v->block_size;

	return n > UINT32_MAX ? UINT32_MAX : (uint32_t)n;
}

/* Third-party copy. Windows only reads the first descriptor, and at most 255 bytes of the page. */
static void vpd_8f_copy(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	/* The list's length; for each opcode the number of service actions, and those; a pad. */
	static const uint8_t commands[] = { 10,	  0x83, 3,    0x00, 0x10, 0x11,
					    0x84, 3,	0x00, 0x03, 0x07, 0 };
	static const uint8_t descriptors[] = { 2, XCOPY_SEGMENT_TYPE, XCOPY_CSCD_TYPE, 0 };

	wcur_be16(w, 0x0000); /* block device ROD token limits */
	wcur_be16(w, 0x20);
	wcur_zero(w, 6);
	wcur_be16(w, ODX_RANGES_MAX);
	wcur_be32(w, ODX_LIFETIME_MAX_S);
	wcur_be32(w, ODX_LIFETIME_S);
	wcur_be64(w, blocks_of(v, ODX_MAX_BYTES));
	wcur_be64(w, blocks_of(v, ODX_OPTIMAL_BYTES));

	wcur_be16(w, 0x0001); /* supported commands */
	wcur_be16(w, sizeof(commands));
	wcur_put(w, commands, sizeof(commands));

	wcur_be16(w, 0x0004); /* parameter data */
	wcur_be16(w, 0x1c);
	wcur_zero(w, 4);
	wcur_be16(w, XCOPY_CSCDS_MAX);
	wcur_be16(w, XCOPY_SEGMENTS_MAX);
	wcur_be32(w, XCOPY_DESCRIPTORS_MAX);
	wcur_zero(w, 16); /* no inline data */

	wcur_be16(w, 0x0008); /* supported descriptors */
	wcur_be16(w, sizeof(descriptors));
	wcur_put(w, descriptors, sizeof(descriptors));

	wcur_be16(w, 0x000c); /* supported CSCD descriptor IDs: only indexes into the list */
	wcur_be16(w, 4);
	wcur_zero(w, 4);

	wcur_be16(w, 0x8001); /* general copy operations */
	wcur_be16(w, 0x20);
	wcur_be32(w, COPY_CONCURRENT);
	wcur_be32(w, COPY_CONCURRENT);
	wcur_be32(w, XCOPY_BLOCKS_MAX * v->block_size);
	wcur_u8(w, (uint8_t)__builtin_ctz(v->block_size)); /* DATA SEGMENT GRANULARITY */
	wcur_zero(w, 19);
}

uint32_t vpd_minimum_io(const struct io_caps *caps, uint32_t physical)
{
	return caps->io_min > physical ? caps->io_min : physical;
}

/*
 * Linux 6.1 sends no longer commands than this. So it is not the stripe itself if that is short,
 * but as many whole stripes as fill our own unit.
 */
uint32_t vpd_optimal_io(const struct lu_limits *limits, const struct io_caps *caps,
			uint32_t physical)
{
	const uint32_t stripe = caps->io_opt;

	if (limits->optimal_transfer || limits->max_transfer)
		return limits->optimal_transfer;
	if (!stripe || stripe % vpd_minimum_io(caps, physical))
		return IO_UNIT_MAX;
	return (IO_UNIT_MAX + stripe - 1) / stripe * stripe;
}

static void vpd_b0_limits(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	const uint32_t physical = v->block_size << v->phys_exp;
	bool thin = lu_thin(v);
	uint32_t atomic = v->caps.atomic_max < IO_UNIT_MAX ? v->caps.atomic_max : IO_UNIT_MAX;

	wcur_u8(w, 0); /* WSNZ=0: see WRITE_SAME_BLOCKS_MAX */
	wcur_u8(w, CAW_BLOCKS_MAX);
	/* OPTIMAL TRANSFER LENGTH GRANULARITY, MAXIMUM and OPTIMAL TRANSFER LENGTH */
	wcur_be16(w, (uint16_t)blocks_of(v, vpd_minimum_io(&v->caps, physical)));
	wcur_be32(w, blocks_of(v, v->id->limits.max_transfer ?: SCSI_XFER_MAX));
	wcur_be32(w, blocks_of(v, vpd_optimal_io(&v->id->limits, &v->caps, physical)));
	wcur_be32(w, 0); /* MAXIMUM PREFETCH LENGTH: no limit */
	wcur_be32(w, thin ? blocks_of(v, v->id->limits.max_unmap ?: UNMAP_MAX) : 0);
	wcur_be32(w, thin ? UNMAP_DESCRIPTORS_MAX : 0);
	wcur_be32(w, thin ? lu_unmap_granularity(v) : 0);
	/* UGAVALID and UNMAP GRANULARITY ALIGNMENT */
	wcur_be32(w, thin ? 0x80000000 | blocks_of(v, v->caps.discard_alignment) : 0);
	wcur_be64(w, lu_write_same_max(v));
	/*
	 * Atomic writes may start and end at any block and have no inner boundaries (SBC-4 4.29).
	 */
	wcur_be32(w, blocks_of(v, atomic));
	wcur_be32(w, 0);
	wcur_be32(w, 0);
	wcur_be32(w, 0);
	wcur_be32(w, 0);
}

static void vpd_b1_characteristics(const struct scsi_cmd *c, const struct lu_value *v,
				   struct wcur *w)
{
	/* 1: non-rotating; 0 would mean "not reported". */
	wcur_be16(w, v->caps.rotational ? 7200 : 1);
	wcur_zero(w, 2);
	wcur_u8(w, 0x01); /* VBULS: VERIFY reads unmapped blocks as zeroes */
	wcur_zero(w, 0x3c - 5);
}

uint8_t vpd_threshold_exponent(const struct lu_value *v)
{
	uint8_t e = 0;

	/*
	 * 1 MiB, so that 32 bits can count 4 PiB. 0 is not allowed, as it means that there are no
	 * thresholds.
	 */
	while ((uint64_t)v->block_size << e < (1u << 20))
		e++;
	return e;
}

static void vpd_b2_provisioning(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	bool thin = lu_thin(v);

	wcur_u8(w, thin ? vpd_threshold_exponent(v) : 0);
	/* LBPU; LBPWS, LBPWS10 and LBPRZ */
	wcur_u8(w, (thin ? 0x80 : 0) | (lu_unmap_zeroes(v) ? 0x64 : 0));
	wcur_u8(w, thin ? 0x02 : 0); /* PROVISIONING TYPE: thin */
	wcur_u8(w, 0);
}

/* Zoned block device characteristics. Hosts may read everywhere. */
static void vpd_b6_zones(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	wcur_u8(w, 0x01); /* URSWRZ */
	wcur_zero(w, 11);
	wcur_be32(w, v->caps.open_zones);
	wcur_zero(w, 0x3c - 16);
}

/* Ascending, as in page 00h (SPC-4 7.8). */
static const struct vpd_page vpd_pages[] = {
	{ 0x00, vpd_00 },
	{ 0x80, vpd_80_serial },
	{ 0x83, vpd_83_identification },
	{ 0x86, vpd_86_extended },
	{ 0x87, vpd_87_mode_policy },
	{ 0x8f, vpd_8f_copy },
	{ 0xb0, vpd_b0_limits },
	{ 0xb1, vpd_b1_characteristics },
	{ 0xb2, vpd_b2_provisioning },
	{ 0xb6, vpd_b6_zones },
};

/* The pages from B0h on belong to the type of the LU, and 8Fh to copy offload. */
static bool vpd_of_type(const struct lu_value *v, uint8_t code)
{
	if (code == 0x8f)
		return v && lu_copies(v);
	if (code < 0xb0 || !v)
		return true;
	return v->id->type != LU_TYPE_OPTICAL && (code != 0xb6 || v->id->type == LU_TYPE_ZONED);
}

/*
 * While the identity of a LU is not known, the pages that carry it do not exist: hosts take disks
 * with the same serial number for one disk, also when it is empty.
 */
static bool vpd_missing(const struct lu_value *v, uint8_t code)
{
	return v && !lu_identified(v->id) && (code == 0x80 || code == 0x83);
}

static const struct vpd_page *vpd_find(const struct lu_value *v, uint8_t code)
{
	if (vpd_missing(v, code) || !vpd_of_type(v, code))
		return NULL;
	for (unsigned i = 0; i < sizeof(vpd_pages) / sizeof(vpd_pages[0]); i++)
		if (vpd_pages[i].code == code)
			return v || code == 0 ? &vpd_pages[i] : NULL;
	return NULL;
}

static void vpd_00(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	for (unsigned i = 0; i < sizeof(vpd_pages) / sizeof(vpd_pages[0]); i++)
		if (vpd_find(v, vpd_pages[i].code))
			wcur_u8(w, vpd_pages[i].code);
}

bool vpd_supported(const struct lu_value *v, uint8_t page)
{
	return vpd_find(v, page) != NULL;
}

void vpd_build(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	const struct vpd_page *p = vpd_find(v, c->cdb[2]);

	if (!p)
		return;
	wcur_u8(w, inquiry_type(v));
	wcur_u8(w, p->code);
	wcur_be16(w, 0);
	p->body(c, v, w);
	wcur_patch_be16(w, 2, (uint16_t)(w->len - 4));
}
