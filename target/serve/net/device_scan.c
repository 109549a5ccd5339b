/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/net/device_scan.h"

#include "scsi/wire.h"
#include "target/serve/net/session.h"
#include "target/state/host_luns.h"

enum {
	TEST_UNIT_READY = 0x00,
	REQUEST_SENSE = 0x03,
	PERSISTENT_RESERVE_IN = 0x5e,
	PERSISTENT_RESERVE_OUT = 0x5f,
	REPORT_LUNS = 0xa0,
	EVPD = 0x01,
	VPD_SUPPORTED_PAGES = 0x00,
	VPD_IDENTIFICATION = 0x83,
	VPD_BLOCK_LIMITS = 0xb0,
};

enum {
	LINUX_FIRST_LENGTH = 36, /* bytes */
	WHOLE_LENGTH = 96,	 /* of our standard data, which only an earlier INQUIRY tells */
	SG3_UTILS_VPD_LENGTH = 252,
	SCSI_ID_LENGTH = 254,
	PAUSE_MAX_MS = 10000, /* within a probe */
};

/* device_scan.stages */
enum stage {
	STAGE_UNUSED,
	STAGE_UNDECIDED,
	STAGE_USED,
	STAGE_FIRST_PASS,
	STAGE_SECOND_PASS,
	STAGE_SCANNING, /* until the Block Limits page */
};

bool scan_is_standard_inquiry(const uint8_t *cdb)
{
	return cdb[0] == SCAN_INQUIRY && !(cdb[1] & EVPD);
}

static bool is_vpd_inquiry(const uint8_t *cdb)
{
	return cdb[0] == SCAN_INQUIRY && cdb[1] & EVPD;
}

bool scan_may_follow(const uint8_t *cdb)
{
	return cdb[0] == TEST_UNIT_READY || cdb[0] == REQUEST_SENSE || cdb[0] == REPORT_LUNS;
}

static bool is_from_tool(enum stage stage, const uint8_t *cdb)
{
	const unsigned length = get_be16(cdb + 3);

	if (scan_is_standard_inquiry(cdb))
		return stage <= STAGE_UNDECIDED &&
		       (length == SCSI_ID_LENGTH || length == WHOLE_LENGTH);
	/* Linux asks for a page's exact length, and this one grows with the target's name. */
	if (stage == STAGE_SCANNING && cdb[2] == VPD_IDENTIFICATION)
		return false;
	return is_vpd_inquiry(cdb) && length == SG3_UTILS_VPD_LENGTH;
}

static bool is_open_iscsi(const struct session *s)
{
	static const uint8_t oui[] = { 0x00, 0x02, 0x3d };

	return !memcmp(s->nexus->nexus.isid, oui, sizeof(oui));
}

static enum stage next_stage(const struct session *s, enum stage stage, const uint8_t *cdb)
{
	const unsigned length = get_be16(cdb + 3);
	const bool standard = scan_is_standard_inquiry(cdb);

	if (is_from_tool(stage, cdb) || cdb[0] == PERSISTENT_RESERVE_IN ||
	    cdb[0] == PERSISTENT_RESERVE_OUT)
		return STAGE_USED;
	if (stage == STAGE_SCANNING)
		return STAGE_SCANNING;
	if (stage <= STAGE_UNDECIDED && scan_may_follow(cdb))
		return STAGE_UNDECIDED;
	if (stage <= STAGE_UNDECIDED && standard && !is_open_iscsi(s))
		return STAGE_SCANNING;
	if (standard && length == LINUX_FIRST_LENGTH)
		return STAGE_FIRST_PASS;
	if (standard && length == WHOLE_LENGTH && stage == STAGE_FIRST_PASS)
		return STAGE_SECOND_PASS;
	if (is_vpd_inquiry(cdb) && cdb[2] == VPD_SUPPORTED_PAGES && stage == STAGE_SECOND_PASS)
		return STAGE_SCANNING;
	return STAGE_USED;
}

/* The time counts for the session, because a host probes all its LUNs at once. */
static void end_late_probes(struct device_scan *scan)
{
	if (!scan->probed_ms || reactor_now_ms() <= scan->probed_ms + PAUSE_MAX_MS)
		return;
	scan->probed_ms = 0;
	for (unsigned lun = 0; lun <= LUN_MAX; lun++)
		if (scan->stages[lun] > STAGE_USED)
			scan->stages[lun] = STAGE_USED;
}

enum scan_result device_scan_note(struct session *s, uint16_t lun, const struct lu_value *v,
				  const uint8_t *cdb, bool writes)
{
	struct device_scan *scan = &s->device_scan;
	/* A driver waits for a LU that is becoming ready. */
	const bool awaited = v->not_ready && (v->away == LU_HERE || v->away == LU_AWAY);
	enum stage stage;

	if (scan->stages[lun] == STAGE_UNUSED && scan->after_logout &&
	    host_luns_had_logged_out(s->host)) {
		/* A device cannot be recorded for a disk without an identity. */
		if (lu_identified(v->id))
			scan->stages[lun] = STAGE_USED;
		return SCAN_AFTER_LOGOUT;
	}
	end_late_probes(scan);
	stage = writes ? STAGE_USED : next_stage(s, scan->stages[lun], cdb);
	if (stage > STAGE_USED && (cdb[0] == SCAN_INQUIRY || awaited))
		scan->probed_ms = reactor_now_ms();
	if (stage == STAGE_SCANNING && is_vpd_inquiry(cdb) && cdb[2] == VPD_BLOCK_LIMITS) {
		scan->stages[lun] = STAGE_USED;
		return SCAN_CREATED;
	}
	scan->stages[lun] = stage;
	if (stage == STAGE_SCANNING || cdb[0] == SCAN_INQUIRY || cdb[0] == REPORT_LUNS)
		return SCAN_PROBING;
	return SCAN_USING;
}

void device_scan_resume(struct session *s, uint16_t lun)
{
	s->device_scan.stages[lun] = STAGE_USED;
}
