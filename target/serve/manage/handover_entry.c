/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/handover_entry.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/serve/qos/drive_window.h"

enum { ERRNO_MAX = 4095, ALIGN_MAX = 65536 };

#define NUMBER(m)      RECORD_NUMBER(struct lu_handover, m)
#define UP_TO(m, most) RECORD_UP_TO(struct lu_handover, m, most)
#define TEXT(m)	       RECORD_TEXT(struct lu_handover, m)
#define BYTES(m)       RECORD_BYTES(struct lu_handover, m)

static const struct record_member members[] = {
	NUMBER(number),
	UP_TO(was, LU_WAS_STANDBY),
	TEXT(target),
	TEXT(name),
	BYTES(configured_uuid),
	BYTES(uuid),
	NUMBER(backing),
	NUMBER(options),
	NUMBER(epoch),
	UP_TO(since, INT64_MAX),
	NUMBER(disk.format),
	UP_TO(disk.caps.size, INT64_MAX),
	NUMBER(disk.caps.discard_granularity),
	NUMBER(disk.caps.atomic_max),
	UP_TO(disk.caps.align, ALIGN_MAX),
	NUMBER(disk.caps.extents),
	NUMBER(disk.caps.discard_is_hint),
	NUMBER(disk.caps.readonly),
	NUMBER(disk.caps.rotational),
	NUMBER(disk.caps.durable),
	NUMBER(disk.caps.commands),
	NUMBER(disk.caps.open_zones),
	UP_TO(disk.caps.io_min, IO_UNIT_MAX),
	UP_TO(disk.caps.io_opt, SCSI_XFER_MAX),
	NUMBER(disk.caps.discard_alignment),
	UP_TO(disk.error, ERRNO_MAX),
	NUMBER(disk.shrunk),
	NUMBER(disk.full),
	NUMBER(disk.image),
	NUMBER(disk.space_level),
	TEXT(disk.image_id),
	UP_TO(disk.pid, INT_MAX),
	NUMBER(disk.device),
	NUMBER(disk.inode),
	NUMBER(failed),
	NUMBER(has_outdated),
	TEXT(move),
	NUMBER(reserved6),
	NUMBER(reserved6_by.tpgt),
	BYTES(reserved6_by.isid),
	TEXT(reserved6_by.initiator),
	RECORD_ARRAY(struct lu_handover, debt.paid),
	RECORD_ARRAY(struct lu_handover, debt.priced),
	UP_TO(drive_window, WINDOW_UNLIMITED),
	UP_TO(state.file.version, INT64_MAX),
	NUMBER(state.file.doubt),
	NUMBER(state.tie.known),
	BYTES(state.tie.uuid),
	BYTES(state.tie.tie),
	TEXT(state.tie.lun),
	NUMBER(state.marked),
	NUMBER(state.ino),
	NUMBER(state.born),
	NUMBER(img.failed),
	NUMBER(img.has_modes),
	NUMBER(img.saved.wce),
	NUMBER(img.saved.d_sense),
	NUMBER(img.saved.swp),
	NUMBER(img.saved.tas),
	NUMBER(img.wce_changed),
	NUMBER(img.has_now),
	NUMBER(img.now.wce),
	NUMBER(img.now.d_sense),
	NUMBER(img.now.swp),
	NUMBER(img.now.tas),
	NUMBER(writers.kept),
	UP_TO(writers.file.version, INT64_MAX),
	NUMBER(writers.behind),
	NUMBER(writers.looking),
	{ 0 },
};

int *lu_handover_fd(struct lu_handover *h, unsigned i, const char **word)
{
	static const char *const words[LU_HANDOVER_FDS] = { "disk", "memory", "state", "writers",
							    "observer" };
	int *const fds[LU_HANDOVER_FDS] = { &h->disk.fd, &h->disk.memory, &h->state.file.fd,
					    &h->writers.file.fd, &h->disk.observer };

	if (word)
		*word = words[i];
	return fds[i];
}

void lu_handover_put(struct record_out *out, const struct lu_handover *h)
{
	const size_t room = pr_image_max() + writers_put(&h->writers.list, NULL, 0);
	uint8_t *buf = malloc(room);

	if (!buf) {
		out->failed = true;
		return;
	}
	record_begin(out, "lu");
	record_put_members(out, members, h);
	record_put_bytes(out, "pr", buf, pr_image_put(h->img.pr, buf, room));
	record_put_bytes(out, "writers", buf, writers_put(&h->writers.list, buf, room));
	free(buf);
}

/* What backends/backend.h promises of an open store. */
static bool caps_valid(const struct io_caps *c)
{
	return c->size && c->align && !(c->align & (c->align - 1)) && c->size % c->align == 0;
}

static bool is_valid(const struct lu_handover *h)
{
	if (h->reserved6 && !h->reserved6_by.initiator[0])
		return false;
	return h->was == LU_WAS_CLOSED || h->was == LU_WAS_STANDBY || caps_valid(&h->disk.caps);
}

struct lu_handover *lu_handover_get(struct record_entry *e)
{
	size_t pr_len, writers_len;
	const uint8_t *pr = record_bytes(e, "pr", &pr_len);
	const uint8_t *writers = record_bytes(e, "writers", &writers_len);
	/* In memory a registration takes less than twice its image. */
	const size_t pr_room = 2 * pr_len;
	struct lu_handover *h = calloc(1, sizeof(*h) + pr_room);

	if (!h)
		return NULL;
	record_get_members(e, members, h);
	for (unsigned i = 0; i < LU_HANDOVER_FDS; i++)
		*lu_handover_fd(h, i, NULL) = -1;
	h->img.pr = (const void *)(h + 1);
	if (!e->bad && is_valid(h) && pr && pr_image_get(pr, pr_len, (void *)(h + 1), pr_room) &&
	    (!writers || writers_get(writers, writers_len, &h->writers.list)))
		return h;
	lu_handover_free(h);
	return NULL;
}

void lu_handover_free(struct lu_handover *h)
{
	if (!h)
		return;
	for (unsigned i = 0; i < LU_HANDOVER_FDS; i++)
		if (*lu_handover_fd(h, i, NULL) >= 0)
			close(*lu_handover_fd(h, i, NULL));
	writers_free(&h->writers.list);
	free(h);
}
