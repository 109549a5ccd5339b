/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/control_send.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "scsi/wire.h"
#include "target/base/json.h"
#include "target/log/log.h"
#include "target/snapshot/reader.h"
#include "target/stream/stream.h"

enum {
	SENDS_MAX = 16,
	/* A client that takes nothing for this long is dropped, because it pins its snapshot. */
	STALL_MS = 3600 * 1000,
	SOCKET_BUFFER = 2 * SNAPSHOT_READ_MAX,
};

struct send {
	int fd;
	unsigned slot;
	struct snapshot_set *set;
	char lun[LU_NAME_MAX + 1], name[SNAPSHOT_NAME_MAX + 1], base[STREAM_NAME_MAX + 1];
	bool dry_run;
	atomic_bool interrupted; /* by an upgrade */
	int lost;		 /* -errno: why the connection has failed */
	struct stream_writer writer;
};

static struct send *sends[SENDS_MAX];
static pthread_mutex_t sends_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool refusing;

/* ---- the connection -------------------------------------------------------------------------- */

static int put(struct send *s, struct iovec *iov, size_t count)
{
	while (count && !s->lost) {
		struct pollfd p = { .fd = s->fd, .events = POLLOUT };
		ssize_t n = sendmsg(s->fd, &(struct msghdr){ .msg_iov = iov, .msg_iovlen = count },
				    MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n < 0) {
			if (errno != EAGAIN && errno != EINTR)
				s->lost = -errno;
			else if (!poll(&p, 1, STALL_MS))
				s->lost = -ETIMEDOUT;
			continue;
		}
		for (; count && (size_t)n >= iov->iov_len; count--)
			n -= (ssize_t)iov++->iov_len;
		if (count)
			*iov = (struct iovec){ (char *)iov->iov_base + n,
					       iov->iov_len - (size_t)n };
	}
	return s->lost;
}

static int put_frame(void *arg, const void *head, size_t head_len, const void *data, size_t len)
{
	uint8_t size[4];
	struct iovec iov[] = { { size, sizeof(size) },
			       { (void *)head, head_len },
			       { (void *)data, len } };

	put_be32(size, (uint32_t)(head_len + len));
	return put(arg, iov, 3);
}

/* Takes over the answer. */
static int put_answer(struct send *s, json_t *answer)
{
	char *line = answer ? json_line(answer, JSON_COMPACT) : NULL;
	struct iovec iov[] = { { line, line ? strlen(line) : 0 }, { "\n", 1 } };
	const int err = line ? put(s, iov, 2) : -ENOMEM;

	free(line);
	json_decref(answer);
	return err;
}

/* ---- the stream ------------------------------------------------------------------------------ */

static int put_range(void *arg, uint64_t off, const void *data, uint64_t len)
{
	struct send *s = arg;
	struct pollfd p = { .fd = s->fd };

	if (s->interrupted)
		return -ECANCELED;
	/* Zeroes are not sent at once, so no failed write would show that the client is gone. */
	if (!data && poll(&p, 1, 0) > 0)
		s->lost = -EPIPE;
	return s->lost ?: stream_write_range(&s->writer, off, data, len);
}

/* Fills in the writer's counters from the extents alone. Their data may turn out to be zeroes. */
static int estimate(struct snapshot_reader *r, struct stream_writer *w)
{
	enum extent_kind kind;

	for (uint64_t off = 0, len; off < r->info.size; off += len) {
		const int err = r->ops->extent(r, off, &len, &kind);

		if (err)
			return err;
		if (kind == EXTENT_DATA) {
			w->data += len;
			w->bytes += len + STREAM_RECORD * (1 + len / SNAPSHOT_READ_MAX);
		} else if (kind == EXTENT_ZERO) {
			w->zeroes += len;
			w->bytes += STREAM_RECORD;
		}
	}
	return 0;
}

static json_t *answer(const struct send *s, const struct snapshot_reader *r,
		      const struct stream_header *h, int err)
{
	json_t *o;

	if (err && s->interrupted)
		return control_error("failed", "run the command again",
				     "cancelled by an upgrade of the daemon");
	if (err == -ESTALE)
		return control_error(
			"refused", NULL,
			"snapshot %s@%s has broken or was removed, or its LUN was closed", s->lun,
			s->name);
	if (err)
		return control_error("refused", "check the kernel log for disk errors",
				     "cannot read snapshot %s@%s: %s", s->lun, s->name,
				     strerror(-err));
	o = json_object();
	json_put_string(o, "lun", s->lun);
	json_put_string(o, "snapshot", s->name);
	json_put_string(o, "label", h->to);
	json_put_string(o, "since", *r->base.name ? r->base.name : NULL);
	json_put_string(o, "full_reason", r->full_reason);
	json_put_bool(o, "dry_run", s->dry_run);
	json_put_int(o, "size", h->size);
	json_put_int(o, "bytes", s->writer.bytes);
	json_put_int(o, "data", s->writer.data);
	json_put_int(o, "zeroes", s->writer.zeroes);
	return control_answer(o);
}

static void send_stream(struct send *s, struct snapshot_reader *r)
{
	struct stream_header h = { .size = r->info.size };
	int err;

	stream_label_put(h.to, r->info.name, stream_lun(r->uuid), r->info.id);
	if (*r->base.name)
		stream_label_put(h.from, r->base.name, stream_lun(r->uuid), r->base.id);
	err = s->dry_run ? estimate(r, &s->writer) : 0;
	if (put_answer(s, answer(s, r, &h, err)) || s->dry_run)
		return;
	err = stream_write_begin(&s->writer, &h, put_frame, s)
		      ?: snapshot_walk(r, 0, h.size, put_range, s) ?: stream_write_end(&s->writer);
	if (err)
		log_warn("event=snapshot_send lun=%s snapshot=%s bytes=%" PRIu64 " msg=\"%s: %s\"",
			 LOG_Q(s->lun), s->name, s->writer.bytes,
			 s->interrupted ? "the daemon is being upgraded"
			 : s->lost	? "the connection has ended"
					: "cannot read it",
			 strerror(-err));
	else
		log_info("event=snapshot_send lun=%s snapshot=%s since=%s bytes=%" PRIu64,
			 LOG_Q(s->lun), s->name, *h.from ? r->base.name : "-", s->writer.bytes);
	put_frame(s, NULL, 0, NULL, 0);
	put_answer(s, answer(s, r, &h, err));
}

/*
 * Turns a label in s->base into the name of its snapshot. Returns 1 if that is gone, which is
 * routine for a backup script and no error; else 0 or -errno.
 */
static int resolve_label(struct send *s, struct snapshot_error *e)
{
	struct snapshot_info *list = NULL;
	struct stream_label label;
	bool found = false;
	int n;

	if (!stream_label_get(s->base, &label))
		return 0;
	n = snapshot_list(s->set, &list, e);
	for (int i = 0; i < n && !found; i++) {
		found = !strcmp(list[i].name, s->base) ||
			(!strcmp(list[i].name, label.name) && list[i].id == label.id);
		if (found)
			snprintf(s->base, sizeof(s->base), "%s", list[i].name);
	}
	if (n < 0)
		return n;
	free(list);
	if (!found)
		*s->base = '\0';
	return !found;
}

/* ---- threads --------------------------------------------------------------------------------- */

static void send_free(struct send *s)
{
	snapshot_set_put(s->set);
	pthread_mutex_lock(&sends_lock);
	sends[s->slot] = NULL;
	pthread_mutex_unlock(&sends_lock);
	free(s);
}

static void *send_main(void *arg)
{
	struct send *s = arg;
	const int fd = s->fd, size = SOCKET_BUFFER;
	struct snapshot_error e = { 0 };
	struct snapshot_reader *r;
	int gone;

	pthread_setname_np(pthread_self(), "hf-send");
	setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	gone = resolve_label(s, &e);
	if (gone < 0 || snapshot_open(s->set, s->name, *s->base ? s->base : NULL, &r, &e)) {
		put_answer(s, control_snapshot_error(&e));
	} else {
		if (gone)
			r->full_reason = "this LUN does not have the base any more";
		send_stream(s, r);
		r->ops->close(r);
	}
	send_free(s);
	/* Last, because the client takes it as the sign that the snapshot may be deleted. */
	close(fd);
	return NULL;
}

static bool take_slot(struct send *s)
{
	pthread_mutex_lock(&sends_lock);
	while (s->slot < SENDS_MAX && sends[s->slot])
		s->slot++;
	if (s->slot < SENDS_MAX)
		sends[s->slot] = s;
	pthread_mutex_unlock(&sends_lock);
	return s->slot < SENDS_MAX;
}

json_t *control_snapshot_send(struct control_request *rq)
{
	struct send *s;
	pthread_t thread;
	int err;

	if (!rq->snapshot || strlen(rq->snapshot) > SNAPSHOT_NAME_MAX ||
	    strlen(rq->base ?: "") > STREAM_NAME_MAX)
		return control_error(
			"bad_request", NULL,
			"a snapshot's name is missing or too long (expected at most %d "
			"bytes)",
			SNAPSHOT_NAME_MAX);
	if (!rq->lu->snapshots)
		return control_error("not_found", NULL, "LUN %s has no snapshots", rq->lu->id.name);
	if (refusing)
		return control_error("refused", "try again in a moment",
				     "the daemon is being upgraded");
	s = malloc(sizeof(*s));
	if (!s)
		return control_answer(NULL);
	*s = (struct send){ .fd = *rq->fd, .dry_run = rq->dry_run };
	snprintf(s->lun, sizeof(s->lun), "%s", rq->lu->id.name);
	snprintf(s->name, sizeof(s->name), "%s", rq->snapshot);
	snprintf(s->base, sizeof(s->base), "%s", rq->base ?: "");
	if (!take_slot(s)) {
		free(s);
		return control_error("refused", "try again when one has ended",
				     "%d snapshots are being sent, which is the limit", SENDS_MAX);
	}
	s->set = snapshot_set_get(rq->lu->snapshots);
	err = pthread_create(&thread, NULL, send_main, s);
	if (err) {
		send_free(s);
		return control_error("internal",
				     "check the limits of threads (TasksMax) and memory",
				     "cannot start a thread for the command: %s", strerror(err));
	}
	pthread_detach(thread);
	*rq->fd = -1;
	return NULL;
}

void control_sends_cancel(void)
{
	pthread_mutex_lock(&sends_lock);
	for (unsigned i = 0; i < SENDS_MAX; i++)
		if (sends[i])
			shutdown(sends[i]->fd, SHUT_RDWR);
	pthread_mutex_unlock(&sends_lock);
}

void control_sends_refuse(bool refuse)
{
	refusing = refuse;
}

void control_sends_interrupt(void)
{
	pthread_mutex_lock(&sends_lock);
	for (unsigned i = 0; i < SENDS_MAX; i++)
		if (sends[i])
			sends[i]->interrupted = true;
	pthread_mutex_unlock(&sends_lock);
}

unsigned control_sends_running(void)
{
	unsigned n = 0;

	pthread_mutex_lock(&sends_lock);
	for (unsigned i = 0; i < SENDS_MAX; i++)
		n += sends[i] != NULL;
	pthread_mutex_unlock(&sends_lock);
	return n;
}
