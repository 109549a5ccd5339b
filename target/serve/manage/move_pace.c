/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/move_pace.h"

#include "scsi/limits.h"
#include "target/runtime/base/min.h"
#include "target/serve/qos/drive_window.h"

enum {
	SHARE = 6,
	READ_COST = IO_UNIT_MAX + WINDOW_COMMAND,
	CREDIT_MAX = 2 * READ_COST,
	IDLE_MS = 1000,
	REST_MAX_MS = 50, /* a longer read has mostly waited for the hosts' commands */
	POLL_MS = 5,
};

bool move_pace_allows(struct move_pace *p, struct move_sample s, unsigned reading,
		      unsigned *wait_ms)
{
	if (s.transfers > p->transfers + p->own)
		p->others_ms = s.now_ms;
	/* Only reads that are still pending can be counted later. */
	p->own = min_u64(p->own - min_u64(p->own, s.transfers - p->transfers), reading);
	p->transfers = s.transfers;
	/* The count starts anew if the drive has been fast in between. */
	if (s.completed > p->completed)
		p->credit = min_u64(p->credit + (s.completed - p->completed) / SHARE, CREDIT_MAX);
	p->completed = s.completed;
	*wait_ms = POLL_MS;
	if (s.now_ms >= p->others_ms + IDLE_MS)
		return reading < MOVE_IDLE_READS;
	if (p->credit >= READ_COST || (!reading && s.now_ms >= p->rest_until_ms))
		return true;
	if (!reading)
		*wait_ms = (unsigned)min_u64(p->rest_until_ms - s.now_ms, POLL_MS);
	return false;
}

void move_pace_began(struct move_pace *p, uint64_t len)
{
	p->own++;
	p->credit -= min_u64(p->credit, len + WINDOW_COMMAND);
}

void move_pace_ended(struct move_pace *p, uint64_t now_ms, uint64_t took_ms)
{
	p->rest_until_ms = now_ms + min_u64(took_ms, REST_MAX_MS);
}
