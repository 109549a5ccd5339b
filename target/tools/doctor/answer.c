/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the answer to a command, and compares it with an expected one. Does no I/O. */
#include <stdio.h>

#include "target/tools/doctor/doctor.h"

static const struct {
	const char *text;
	uint8_t status;
	int key, asc, ascq; /* -1: any */
} wants[] = {
	[GOOD] = { "GOOD", 0x00, -1, -1, -1 },
	[CONFLICT] = { "RESERVATION CONFLICT", 0x18, -1, -1, -1 },
	[UA_REGS_PREEMPTED] = { "unit attention 2Ah/05h, REGISTRATIONS PREEMPTED", 2, 6, 0x2a, 5 },
	[UA_RES_RELEASED] = { "unit attention 2Ah/04h, RESERVATIONS RELEASED", 2, 6, 0x2a, 4 },
	[UA_RES_PREEMPTED] = { "unit attention 2Ah/03h, RESERVATIONS PREEMPTED", 2, 6, 0x2a, 3 },
	[BAD_RELEASE] = { "5h 26h/04h, INVALID RELEASE OF PERSISTENT RESERVATION", 2, 5, 0x26, 4 },
	[BAD_PARAMETER] = { "5h 26h, INVALID FIELD IN PARAMETER LIST", 2, 5, 0x26, -1 },
	[ILLEGAL] = { "CHECK CONDITION, ILLEGAL REQUEST", 2, 5, -1, -1 },
	[ATTENTION] = { "a unit attention", 2, 6, -1, -1 },
	[ANY] = { "any answer", 0, -1, -1, -1 },
};

static const struct {
	uint8_t status;
	const char *name;
} statuses[] = {
	{ 0x00, "GOOD" },
	{ 0x02, "CHECK CONDITION" },
	{ 0x04, "CONDITION MET" },
	{ 0x08, "BUSY" },
	{ 0x28, "TASK SET FULL" },
	{ 0x30, "ACA ACTIVE" },
	{ 0x18, "RESERVATION CONFLICT" },
	{ 0x40, "TASK ABORTED" },
};

/* Names of the sense codes that clusters see often. Others are shown as numbers only. */
static const struct {
	uint16_t ascq;
	const char *name;
} senses[] = {
	{ 0x0401, "BECOMING READY" },
	{ 0x0403, "MANUAL INTERVENTION REQUIRED" },
	{ 0x0d04, "COPY TARGET DEVICE DATA UNDERRUN" },
	{ 0x1d00, "MISCOMPARE DURING VERIFY OPERATION" },
	{ 0x2000, "INVALID COMMAND OPERATION CODE" },
	{ 0x2100, "LBA OUT OF RANGE" },
	{ 0x2400, "INVALID FIELD IN CDB" },
	{ 0x2500, "LOGICAL UNIT NOT SUPPORTED" },
	{ 0x2600, "INVALID FIELD IN PARAMETER LIST" },
	{ 0x2604, "INVALID RELEASE OF PERSISTENT RESERVATION" },
	{ 0x2700, "WRITE PROTECTED" },
	{ 0x2900, "POWER ON, RESET, OR BUS DEVICE RESET OCCURRED" },
	{ 0x2901, "POWER ON OCCURRED" },
	{ 0x2903, "BUS DEVICE RESET FUNCTION OCCURRED" },
	{ 0x2907, "I_T NEXUS LOSS OCCURRED" },
	{ 0x2a03, "RESERVATIONS PREEMPTED" },
	{ 0x2a04, "RESERVATIONS RELEASED" },
	{ 0x2a05, "REGISTRATIONS PREEMPTED" },
	{ 0x2f00, "COMMANDS CLEARED BY ANOTHER INITIATOR" },
	{ 0x3f0e, "REPORTED LUNS DATA HAS CHANGED" },
	{ 0x5504, "INSUFFICIENT REGISTRATION RESOURCES" },
};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

const char *answer_text(const struct answer *a, char out[100])
{
	static const char *const hows[] = {
		[HOW_TIMEOUT] = "no answer within the time limit",
		[HOW_LOST] = "the connection was lost",
		[HOW_STOPPED] = "interrupted",
	};
	const char *name = NULL;

	if (a->how != HOW_STATUS) {
		snprintf(out, 100, "%s", hows[a->how]);
		return out;
	}
	if (a->status == 2) {
		for (size_t i = 0; i < COUNT(senses); i++)
			if (senses[i].ascq == (a->asc << 8 | a->ascq))
				name = senses[i].name;
		snprintf(out, 100, "CHECK CONDITION %Xh %02Xh/%02Xh%s%s", a->key, a->asc, a->ascq,
			 name ? " " : "", name ? name : "");
		return out;
	}
	for (size_t i = 0; i < COUNT(statuses); i++)
		if (statuses[i].status == a->status)
			name = statuses[i].name;
	if (name)
		snprintf(out, 100, "%s", name);
	else
		snprintf(out, 100, "status %02Xh", a->status);
	return out;
}

const char *want_text(enum want want)
{
	return wants[want].text;
}

bool answer_is(const struct answer *a, enum want want)
{
	if (a->how != HOW_STATUS)
		return false;
	return want == ANY || (a->status == wants[want].status &&
			       (wants[want].key < 0 || wants[want].key == a->key) &&
			       (wants[want].asc < 0 || wants[want].asc == a->asc) &&
			       (wants[want].ascq < 0 || wants[want].ascq == a->ascq));
}
