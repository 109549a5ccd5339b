/* SPDX-License-Identifier: Apache-2.0 */
/* What the LUN reports about itself on every path. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/wire.h"
#include "target/tools/doctor/doctor.h"

enum { IDS_MAX = 16, ID_MAX = 256, LUNS_MAX = 32 };

/*
 * Sends a command that must end with GOOD and at least that many bytes. If not, the check fails and
 * the result's how is not HOW_STATUS.
 */
static struct answer good(struct node *n, const struct cdb *c, uint32_t least)
{
	struct answer a = node_do(n, c);

	if (expect(n, c, &a, GOOD, NULL) && a.len < least) {
		check_fail(n->d, "%s: %s: got %u bytes, expected at least %u", n->label, c->text,
			   a.len, least);
		a.how = HOW_LOST;
	}
	if (a.status)
		a.how = HOW_LOST;
	return a;
}

/* ---- INQUIRY --------------------------------------------------------------------------------- */

static void inquiry(struct doctor *d)
{
	struct cdb c = cdb_inquiry(-1, 96);
	struct answer a = good(&d->nodes[A], &c, 36);
	bool descriptor = false;

	if (a.how != HOW_STATUS)
		return;
	if (a.data[0])
		check_fail(d,
			   "peripheral qualifier and type are %02Xh, expected 00h (a connected "
			   "disk)",
			   a.data[0]);
	if (a.data[1] & 0x80)
		check_fail(d, "RMB is 1: clusters refuse removable disks");
	if (a.data[2] < 4)
		check_fail(d, "VERSION is %02Xh, expected at least 04h (SPC-2)", a.data[2]);
	if ((a.data[3] & 0x0f) != 2)
		check_fail(d, "RESPONSE DATA FORMAT is %u, expected 2", a.data[3] & 0x0f);
	if (!(a.data[7] & 2))
		check_warn(d, "CMDQUE is 0: hosts send only one command at a time");
	for (uint32_t i = 8; i < 36; i++)
		if (a.data[i] < 0x20 || a.data[i] > 0x7e)
			check_fail(d,
				   "byte %u, in vendor, product or revision, is not printable "
				   "ASCII",
				   i);
	for (uint32_t i = 58; i + 2 <= a.len && i < 74; i += 2)
		descriptor |= (get_be16(a.data + i) & 0xffe0) == 0x0960;
	if (!descriptor)
		check_warn(d, "there is no version descriptor for iSCSI (096xh)");
	if (d->ports_differ && !(a.data[6] & 0x10))
		check_warn(d, "MULTIP is 0, but there are two target ports");
	check_note(d, "%.8s %.16s %.4s", a.data + 8, a.data + 16, a.data + 32);
}

static bool page_listed(const struct answer *a, uint8_t page)
{
	for (uint32_t i = 4; i < a->len && i - 4 < get_be16(a->data + 2); i++)
		if (a->data[i] == page)
			return true;
	return false;
}

static void vpd_pages(struct doctor *d)
{
	static const struct {
		uint8_t page;
		bool must;
		const char *why;
	} wanted[] = {
		{ 0x00, true, "it is the list of pages" },
		{ 0x80, true,
		  "it has the serial number, which Windows shows and multipath may use" },
		{ 0x83, true, "hosts identify the disk by it" },
		{ 0xb0, false, "it has the limits; without it Windows and Linux send no UNMAP" },
		{ 0xb1, false, "without it hosts treat the disk as a rotating one" },
		{ 0xb2, false, "it describes thin provisioning" },
	};
	struct cdb c = cdb_inquiry(0, 255);
	struct answer a = good(&d->nodes[A], &c, 5);
	uint8_t pages[256];
	uint32_t n;

	if (a.how != HOW_STATUS)
		return;
	for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++) {
		if (page_listed(&a, wanted[i].page))
			continue;
		if (wanted[i].must)
			check_fail(d, "VPD page %02Xh is not listed: %s", wanted[i].page,
				   wanted[i].why);
		else
			check_warn(d, "VPD page %02Xh is not listed: %s", wanted[i].page,
				   wanted[i].why);
	}
	n = a.len - 4 < get_be16(a.data + 2) ? a.len - 4 : get_be16(a.data + 2);
	memcpy(pages, a.data + 4, n);
	for (uint32_t i = 0; i < n; i++) {
		if (i && pages[i] <= pages[i - 1])
			check_fail(d, "the list of VPD pages is not in ascending order");
		c = cdb_inquiry(pages[i], 1024);
		a = good(&d->nodes[A], &c, 4);
		if (a.how == HOW_STATUS &&
		    (a.data[1] != pages[i] || get_be16(a.data + 2) + 4u < a.len ||
		     (a.len < 1024 && get_be16(a.data + 2) + 4u != a.len)))
			check_fail(d,
				   "VPD page %02Xh: the answer has page code %02Xh, page length "
				   "%u and %u bytes",
				   pages[i], a.data[1], get_be16(a.data + 2), a.len);
	}
}

/* ---- page 83h -------------------------------------------------------------------------------- */

struct ids {
	unsigned n;
	struct {
		uint8_t type, len;
		uint8_t id[ID_MAX];
	} id[IDS_MAX];
	bool port, group; /* relative target port, target port group */
};

/* Reads the designators of the logical unit from VPD page 83h. */
static bool ids_get(struct node *n, struct ids *ids)
{
	struct cdb c = cdb_inquiry(0x83, 1024);
	struct answer a = good(n, &c, 4);

	memset(ids, 0, sizeof(*ids));
	if (a.how != HOW_STATUS)
		return false;
	for (uint32_t i = 4; i + 4 <= a.len; i += 4u + a.data[i + 3]) {
		uint8_t type = a.data[i + 1] & 0x0f, where = a.data[i + 1] >> 4 & 3;
		uint8_t len = a.data[i + 3];

		if (i + 4u + len > a.len) {
			check_fail(n->d,
				   "VPD page 83h: a designator of %u bytes goes beyond its "
				   "end",
				   len);
			return false;
		}
		ids->port |= where == 1 && type == 4;
		ids->group |= where == 1 && type == 5;
		if (where == 0 && ids->n < IDS_MAX) {
			ids->id[ids->n].type = type;
			ids->id[ids->n].len = len;
			memcpy(ids->id[ids->n++].id, a.data + i + 4, len);
		}
	}
	return true;
}

/* Whether designators of this type are globally unique (MS-CSVP 2.2.10, SPC-4 7.8.6). */
static bool id_is_unique(uint8_t type)
{
	return type == 2 || type == 3 || type == 8;
}

static void vpd_83(struct doctor *d)
{
	struct ids ids;
	bool unique = false;

	if (!ids_get(&d->nodes[A], &ids))
		return;
	for (unsigned i = 0; i < ids.n; i++) {
		uint8_t len = ids.id[i].len, naa = ids.id[i].id[0] >> 4;

		unique |= id_is_unique(ids.id[i].type) && len;
		if (ids.id[i].type == 2 && len != 8 && len != 12 && len != 16)
			check_fail(d, "an EUI-64 designator has %u bytes", len);
		if (ids.id[i].type == 3 && len != (naa == 6 ? 16 : 8))
			check_fail(d, "an NAA designator of type %u has %u bytes", naa, len);
		if (ids.id[i].type == 3 && len >= 8) {
			unsigned sum = 0;

			for (uint8_t j = 1; j < len; j++)
				sum |= ids.id[i].id[j];
			if (!sum)
				check_fail(d, "the NAA designator is all zeros");
		}
	}
	if (!unique)
		check_fail(d,
			   "the logical unit has no NAA, EUI-64 or SCSI name string designator "
			   "(only %u of other types)",
			   ids.n);
	if (!ids.port)
		check_warn(
			d,
			"no relative target port designator: hosts cannot distinguish the paths");
	check_note(d, "%u designators of the logical unit", ids.n);
}

static const char *ids_differ(const struct ids *x, const struct ids *y)
{
	if (x->n != y->n)
		return "it sees another number of designators";
	for (unsigned i = 0; i < x->n; i++)
		if (x->id[i].type != y->id[i].type || x->id[i].len != y->id[i].len ||
		    memcmp(x->id[i].id, y->id[i].id, x->id[i].len))
			return "it sees another designator";
	return NULL;
}

static void vpd_paths(struct doctor *d)
{
	static struct ids ids[MAIN_NODES];
	uint8_t serial[256];
	struct cdb c = cdb_inquiry(0x80, 255);
	uint32_t len = 0;

	for (int i = 0; i < MAIN_NODES; i++) {
		struct answer a = good(&d->nodes[i], &c, 4);
		const char *how;

		if (a.how != HOW_STATUS || !ids_get(&d->nodes[i], &ids[i]))
			return;
		/* ids_get() overwrote the node's buffer, so read the serial number again. */
		a = good(&d->nodes[i], &c, 4);
		if (a.how != HOW_STATUS)
			return;
		how = ids_differ(&ids[0], &ids[i]);
		if (how)
			check_fail(d, "%s, at %s: %s than A", d->nodes[i].label, d->nodes[i].portal,
				   how);
		if (i && (a.len != len || memcmp(serial, a.data, len < 256 ? len : 255)))
			check_fail(d, "%s, at %s: it sees another serial number (page 80h) than A",
				   d->nodes[i].label, d->nodes[i].portal);
		if (!i) {
			len = a.len < 255 ? a.len : 255;
			memcpy(serial, a.data, len);
		}
	}
}

static unsigned luns_get(struct doctor *d, int *luns)
{
	struct cdb c = cdb_report_luns(8 + 8 * 512);
	struct answer a = good(&d->nodes[A], &c, 8);
	unsigned n = 0;

	if (a.how != HOW_STATUS)
		return 0;
	for (uint32_t i = 8; i + 8 <= a.len && i - 8 < get_be32(a.data); i += 8)
		if (a.data[i] >> 6 < 2 && n < LUNS_MAX)
			luns[n++] = get_be16(a.data + i) & 0x3fff;
	return n;
}

static void report_luns(struct doctor *d)
{
	int luns[LUNS_MAX], lun = d->lun;
	unsigned n = luns_get(d, luns), seen = 0;
	struct cdb c = cdb_inquiry(-1, 96);

	for (unsigned i = 0; i < n; i++)
		seen += luns[i] == lun;
	if (n && n < LUNS_MAX && seen != 1)
		check_fail(d, "LUN %d is listed %u times", lun, seen);
	/* Initiators send their first commands to LUN 0, even if it has no disk (SAM-5 4.7.7). */
	d->lun = 0;
	good(&d->nodes[A], &c, 36);
	d->lun = lun;
	check_note(d, "%u LUNs", n);
}

/* A LUN that is offline may have no identity yet. That says nothing about the tested one. */
static bool ids_of_other(struct doctor *d, struct ids *ids)
{
	struct result *now = d->now;
	bool known;

	d->now = NULL;
	known = ids_get(&d->nodes[A], ids);
	d->now = now;
	return known;
}

static void vpd_unique(struct doctor *d)
{
	static struct ids mine, other;
	int luns[LUNS_MAX], lun = d->lun;
	unsigned n = luns_get(d, luns), others = 0, unknown = 0;

	if (!ids_get(&d->nodes[A], &mine))
		return;
	for (unsigned i = 0; i < n; i++) {
		struct cdb c = cdb_inquiry(-1, 96);
		struct answer a;

		if (luns[i] == lun)
			continue;
		d->lun = luns[i];
		a = node_do(&d->nodes[A], &c);
		/* Skip LUNs that are not disks, such as the controller LUN 0 of tgtd. */
		if (!answer_is(&a, GOOD) || a.len < 36 || a.data[0])
			continue;
		if (!ids_of_other(d, &other)) {
			unknown++;
			continue;
		}
		others++;
		for (unsigned j = 0; j < other.n; j++)
			for (unsigned k = 0; k < mine.n; k++)
				if (id_is_unique(mine.id[k].type) &&
				    mine.id[k].type == other.id[j].type &&
				    mine.id[k].len == other.id[j].len &&
				    !memcmp(mine.id[k].id, other.id[j].id, mine.id[k].len))
					check_fail(d,
						   "LUN %d has the same designator (type %u) as "
						   "LUN %d",
						   luns[i], mine.id[k].type, lun);
	}
	d->lun = lun;
	if (!others)
		check_skip(d, "the target has no other disk to compare");
	check_note(d, "compared with %u other disks%s", others,
		   unknown ? "; the rest report no identity" : "");
}

/* ---- geometry, modes ------------------------------------------------------------------------- */

static void capacity(struct doctor *d)
{
	struct cdb c = cdb_capacity16(), c10 = cdb_capacity10();
	struct answer a = good(&d->nodes[A], &c, 32);
	uint64_t last;
	uint32_t block;
	uint8_t thin, exponent;

	if (a.how != HOW_STATUS)
		return;
	last = get_be64(a.data);
	block = get_be32(a.data + 8);
	exponent = a.data[13] & 0x0f;
	thin = a.data[14] >> 6;
	a = good(&d->nodes[A], &c10, 8);
	if (a.how != HOW_STATUS)
		return;
	if (get_be32(a.data) != (last > 0xffffffff ? 0xffffffff : (uint32_t)last) ||
	    get_be32(a.data + 4) != block)
		check_fail(d,
			   "last LBA and block length are %u, %u in READ CAPACITY(10), but %llu, "
			   "%u in (16)",
			   get_be32(a.data), get_be32(a.data + 4), (unsigned long long)last, block);
	if (block != 512 && block != 4096)
		check_fail(d, "blocks have %u bytes: Windows supports only 512 and 4096", block);
	if (block << exponent > 4096)
		check_warn(d, "physical blocks have %u bytes: Windows supports at most 4096",
			   block << exponent);
	check_note(d, "%llu blocks of %u bytes, %s", (unsigned long long)last + 1, block,
		   thin & 2 ? "thin" : "not thin");
}

static void thin(struct doctor *d)
{
	struct cdb c = cdb_capacity16();
	struct answer a = good(&d->nodes[A], &c, 32);
	uint32_t granularity, most;

	if (a.how != HOW_STATUS)
		return;
	if (!(a.data[14] & 0x80)) {
		check_skip(d, "the LUN is not thin (LBPME 0)");
		return;
	}
	if (!(a.data[14] & 0x40))
		check_warn(d, "LBPRZ is 0: unmapped blocks may not read as zeros");
	c = cdb_inquiry(0xb2, 64);
	a = good(&d->nodes[A], &c, 8);
	if (a.how == HOW_STATUS && !(a.data[5] & 0xe0))
		check_fail(d, "LBPME is 1, but page B2h lists neither UNMAP nor WRITE SAME");
	c = cdb_inquiry(0xb0, 64);
	a = good(&d->nodes[A], &c, 36);
	if (a.how != HOW_STATUS)
		return;
	most = get_be32(a.data + 20);
	granularity = get_be32(a.data + 28);
	if (!most)
		check_warn(d, "MAXIMUM UNMAP LBA COUNT is 0: hosts send no UNMAP");
	if ((uint64_t)granularity * d->block < 32768)
		check_warn(d, "OPTIMAL UNMAP GRANULARITY is %u blocks: Windows' TRIM needs 32 KiB",
			   granularity);
	if (a.len < 36 || !(a.data[32] & 0x80))
		check_warn(d, "UGAVALID is 0");
}

static void rotation(struct doctor *d)
{
	struct cdb c = cdb_inquiry(0xb1, 64);
	struct answer a = node_do(&d->nodes[A], &c);

	if (answer_is(&a, ILLEGAL)) {
		check_warn(d, "there is no VPD page B1h: hosts treat the disk as a rotating one");
		return;
	}
	if (!expect(&d->nodes[A], &c, &a, GOOD, NULL) || a.len < 6)
		return;
	if (!get_be16(a.data + 4))
		check_warn(d, "the rotation rate is not reported (0000h)");
	check_note(d, "rotation rate %04Xh", get_be16(a.data + 4));
}

static void modes(struct doctor *d)
{
	static const struct {
		uint8_t page;
		bool must;
	} pages[] = { { 0x08, true }, { 0x0a, true }, { 0x1a, false }, { 0x3f, true } };

	for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++) {
		struct cdb c6 = cdb_mode_sense6(pages[i].page);
		struct cdb c10 = cdb_mode_sense10(pages[i].page);
		struct answer a = node_do(&d->nodes[A], &c6);

		if (!pages[i].must && answer_is(&a, ILLEGAL)) {
			check_warn(d, "the disk has no mode page %02Xh", pages[i].page);
			continue;
		}
		if (expect(&d->nodes[A], &c6, &a, GOOD, NULL)) {
			if (a.len < 4 || a.data[0] + 1u > a.len)
				check_fail(d, "%s: got %u bytes, but MODE DATA LENGTH is %u",
					   c6.text, a.len, a.len ? a.data[0] : 0);
			else if (a.data[2] & 0x80)
				check_fail(d, "the disk is write protected (WP 1)");
		}
		a = good(&d->nodes[A], &c10, 8);
		if (a.how == HOW_STATUS && get_be16(a.data) + 2u > a.len && a.len < c10.in)
			check_fail(d, "%s: got %u bytes, but MODE DATA LENGTH is %u", c10.text,
				   a.len, get_be16(a.data));
	}
}

static void alua(struct doctor *d)
{
	struct cdb inq = cdb_inquiry(-1, 96), c = cdb_rtpg();
	struct answer a = good(&d->nodes[A], &inq, 36);
	uint8_t first[2048];
	uint32_t len;

	if (a.how != HOW_STATUS)
		return;
	if (!(a.data[5] & 0x30)) {
		check_skip(d, "the LUN does not use ALUA (TPGS 0), and need not");
		return;
	}
	a = good(&d->nodes[A], &c, 12);
	if (a.how != HOW_STATUS)
		return;
	len = a.len < sizeof(first) ? a.len : sizeof(first);
	memcpy(first, a.data, len);
	for (int i = A2; i < MAIN_NODES; i++) {
		a = good(&d->nodes[i], &c, 12);
		if (a.how == HOW_STATUS && (a.len != len || memcmp(first, a.data, len)))
			check_fail(d, "%s at %s gets other target port groups than A",
				   d->nodes[i].label, d->nodes[i].portal);
	}
}

/* clang-format off */
const struct check checks_disk[] = {
	{ "inquiry", "the INQUIRY data suits a cluster disk", "SPC-4 6.6.2; WHCP",
	  "The LUN is a connected disk, conforms to SPC-2 or later, and has printable names.",
	  "Windows does not offer the disk for clusters.", 0, inquiry },
	{ "vpd-pages", "the LUN has the VPD pages that clusters read", "SPC-4 7.8; WHCP",
	  "There are pages 00h, 80h and 83h. Every listed page has its own code and length.",
	  "Windows' validation and udev read all listed pages and stop at the first wrong one.", 0,
	  vpd_pages },
	{ "vpd-83", "VPD page 83h identifies the disk",
	  "MS-CSVP 3.2.4.13 CprepDiskGetUniqueIds; SPC-4 7.8.6",
	  "The logical unit has a designator of type SCSI name string, EUI-64 or NAA.",
	  "Windows' validation fails, because nodes cannot see that it is the same disk. multipath "
	  "makes no map.", 0, vpd_83 },
	{ "vpd-paths", "the disk has the same identity for every node and path",
	  "MS-CSVP 3.2.4.13; SPC-4 7.8.6", "The designators and the serial number are equal.",
	  "Hosts treat the paths as separate disks: data corruption.", 0, vpd_paths },
	{ "vpd-unique", "no other disk of the target has the same identity",
	  "MS-CSVP 3.2.4.8 CprepDiskVerifyUnique", "LUNs have different designators.",
	  "Hosts treat two disks as two paths of one disk: data corruption.", 0, vpd_unique },
	{ "report-luns", "REPORT LUNS lists the disk once, and LUN 0 answers",
	  "SPC-4 6.33; SAM-5 4.7.7",
	  "The LUN is in the list. INQUIRY to LUN 0 succeeds.", "A scan does not find the disk.", 0,
	  report_luns },
	{ "capacity", "READ CAPACITY(10) and (16) agree", "SBC-3 5.15, 5.16; WHCP",
	  "Both report the same last LBA and block length. Blocks have 512 or 4096 bytes.",
	  "Hosts see different disk sizes, or cannot use the disk.", 0, capacity },
	{ "thin", "thin provisioning works with Windows", "SBC-3 6.6; WHCP",
	  "Pages B0h and B2h offer UNMAP, with a granularity of 32 KiB or more.",
	  "Deleted data keeps its space: hosts send no UNMAP, or it has no effect.", 0, thin },
	{ "rotation", "the disk reports its rotation rate", "SBC-3 6.6; WHCP",
	  "Page B1h has a rate that is not 0000h.",
	  "Windows does not know whether the disk is an HDD or an SSD.", 0, rotation },
	{ "modes", "the mode pages that clusters read are there, and writes are allowed",
	  "SPC-4 6.13, 6.14; SBC-3 6.5; MS-CSVP 3.4.4.8 CprepDiskIsReadOnly3",
	  "MODE SENSE(6) and (10) return pages 08h, 0Ah and 3Fh with DBD. WP is 0.",
	  "The disk is read-only, or hosts do not know whether it has a write cache.", 0, modes },
	{ "alua", "all paths report the same target port groups", "SPC-4 6.37",
	  "REPORT TARGET PORT GROUPS has the same answer through every port.",
	  "MPIO and multipath choose paths by contradictory states.", 0, alua },
	{ 0 },
};
/* clang-format on */
