/* SPDX-License-Identifier: Apache-2.0 */
/* Connections: how they begin and end, and how the bytes that they receive become PDUs. */
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "target/base/mutate.h"
#include "target/log/log.h"
#include "target/base/address.h"
#include "target/net/admit.h"
#include "target/net/conn.h"
#include "target/iscsi/digest.h"
#include "target/net/mixed.h"
#include "target/net/places.h"
#include "target/net/reply.h"
#include "target/net/request.h"
#include "target/net/tmf.h"

enum {
	SCRATCH = 256 << 10, /* one read; a reactor's, so it stays in the cache */
	/*
	 * Behind the rest of a data segment this long, so much is read into the scratch area: the
	 * next header, and little of its data, which is probably as long and would be copied.
	 */
	RX_LONG = 64 << 10,
	RX_BEHIND = 1024,
	READS_PER_TURN = 4,  /* then others have their turn */
	MIXED_READS = 1,     /* the same, if a witness's commands may wait for it */
	LONE_BATCH = 8,	     /* PDUs */
	PING_EARLY_MS = 100, /* an idle time counts as limits.nop_interval if so much is missing */
};

static __thread uint8_t *scratch;
/*
 * The connection that was read last, and whether it is the only one that sends. Then nobody waits
 * for the end of the turn, and its initiator may have some answers while the others are made.
 */
static __thread const struct conn *last_read;
static __thread bool lone;
static __thread struct cds_list_head conns;
static __thread bool conns_ready;
static unsigned conn_ids;

/* ---- sending -------------------------------------------------------------------------------- */

/* Reads that waited for room in the socket go on: as many as it takes. */
static void conn_go_on(struct conn *c)
{
	while (c->state == CONN_FULL && !cds_list_empty(&c->later) && !(c->rfd.want & FD_WRITE)) {
		struct task *t = cds_list_first_entry(&c->later, struct task, cmd.wait);

		cds_list_del_init(&t->cmd.wait);
		runner_resume(&t->run);
		if (c->tx_owed >= TX_BATCH)
			conn_tx_early(c);
	}
}

static void conn_push(struct conn *c)
{
	int err = conn_tx_push(c);

	if (err == -EAGAIN) {
		conn_tx_blocked(c);
		return;
	}
	if (err) {
		conn_close(c, "the connection broke while sending");
		return;
	}
	rfd_want(&c->rfd, FD_READ);
	if (c->close_after_tx)
		conn_close(c, c->why);
	else if (!cds_list_empty(&c->later))
		conn_run(c, conn_go_on);
}

static void conn_flush(struct defer *df)
{
	struct conn *c = caa_container_of(df, struct conn, flush);

	if (c->state != CONN_MOVING)
		conn_push(c);
	mixed_look();
}

static void conn_end(struct conn *c);

/* ---- receiving ------------------------------------------------------------------------------ */

static void rx_next_header(struct conn *c)
{
	c->rx.state = RX_HEADER;
	c->rx.have = 0;
	c->rx.need = BHS_LEN;
}

static void rx_release(struct conn *c)
{
	if (c->rx.task)
		task_put(c->rx.task);
	c->rx.task = NULL;
	c->rx.r2t = NULL;
	buf_put(c->rx.buf);
	c->rx.buf = NULL;
}

static void rx_pdu_end(struct conn *c)
{
	bool ok = true;

	if (c->ddigest && c->rx.len) {
		uint32_t pad = c->rx.tail_need - 4;
		uint32_t crc = pad ? crc_add(c->rx.crc, c->rx.tail, pad) : c->rx.crc;

		ok = crc_is(c->rx.tail + pad, crc);
	}
	request_end(c, ok);
	rx_release(c);
	rx_next_header(c);
	if ((lone && c->tx_count >= LONE_BATCH) || c->tx_owed >= TX_BATCH)
		conn_tx_early(c);
}

/*
 * So much of the header is there as was needed: the basic header segment, and then additional
 * segments and the digest, if there are any.
 */
static void rx_header(struct conn *c)
{
	struct bhs *h = (struct bhs *)c->rx.hdr;
	uint32_t ahs = h->ahs_len * 4u, hd = c->hdigest ? 4 : 0;

	if (c->rx.need == BHS_LEN && (ahs || hd)) {
		c->rx.need = BHS_LEN + ahs + hd;
		return;
	}
	if (hd &&
	    !crc_is(c->rx.hdr + BHS_LEN + ahs, crc_add(crc_start(), c->rx.hdr, BHS_LEN + ahs))) {
		/*
		 * RFC 7143 7.7: with ErrorRecoveryLevel 0 the framing cannot be trusted any more.
		 */
		conn_close(c, "header digest error");
		return;
	}
	c->rx.len = be24_get(h->data_len);
	c->rx.got = 0;
	c->rx.dst = NULL;
	c->rx.room = 0;
	c->rx.crc = crc_start();
	c->rx.skip = false;
	if (c->rx.len > c->max_data_in) {
		conn_close(c, "a data segment longer than MaxRecvDataSegmentLength");
		return;
	}
	request_begin(c);
	if (c->state == CONN_CLOSING)
		return;
	c->rx.tail_have = 0;
	c->rx.tail_need = c->rx.len ? (-c->rx.len & 3) + (c->ddigest ? 4 : 0) : 0;
	c->rx.state = RX_DATA;
}

/* Takes n bytes of the data segment: copies them from p, or (p is NULL) they are in place. */
static void rx_data(struct conn *c, const uint8_t *p, uint32_t n)
{
	if (p && c->rx.got < c->rx.room) {
		uint32_t fit = c->rx.room - c->rx.got < n ? c->rx.room - c->rx.got : n;

		memcpy(c->rx.dst + c->rx.got, p, fit);
	}
	if (c->ddigest)
		c->rx.crc = crc_add(c->rx.crc, p ? p : c->rx.dst + c->rx.got, n);
	c->rx.got += n;
}

/* Goes to the next state if the current one needs no further byte. */
static void rx_advance(struct conn *c)
{
	if (c->rx.state == RX_DATA && c->rx.got == c->rx.len)
		c->rx.state = RX_TAIL;
	if (c->rx.state == RX_TAIL && c->rx.tail_have == c->rx.tail_need)
		rx_pdu_end(c);
}

static void conn_input(struct conn *c, const uint8_t *p, size_t n)
{
	while (n && c->state != CONN_CLOSING && c->state != CONN_MOVING) {
		uint32_t take;

		switch (c->rx.state) {
		case RX_HEADER:
			take = c->rx.need - c->rx.have;
			take = take < n ? take : (uint32_t)n;
			memcpy(c->rx.hdr + c->rx.have, p, take);
			c->rx.have += take;
			if (c->rx.have == c->rx.need)
				rx_header(c);
			break;
		case RX_DATA:
			take = c->rx.len - c->rx.got;
			take = take < n ? take : (uint32_t)n;
			rx_data(c, p, take);
			break;
		case RX_TAIL:
		default:
			take = c->rx.tail_need - c->rx.tail_have;
			take = take < n ? take : (uint32_t)n;
			memcpy(c->rx.tail + c->rx.tail_have, p, take);
			c->rx.tail_have += take;
			break;
		}
		p += take;
		n -= take;
		if (c->state != CONN_CLOSING)
			rx_advance(c);
	}
	if (n && c->state == CONN_MOVING)
		conn_close(c, "more bytes behind the last login request");
}

static void conn_readable(struct conn *c)
{
	/* The data of a mixed session stands in front of its own commands: it is read quickly. */
	bool brief = conns_short() && !(c->session && c->session->mixed);
	unsigned reads = brief ? MIXED_READS : READS_PER_TURN;

	lone = c == last_read;
	last_read = c;
	if (!scratch)
		scratch = aligned_alloc(4096, SCRATCH);
	for (unsigned i = 0; i < reads && c->state != CONN_CLOSING && c->state != CONN_MOVING;
	     i++) {
		if (c->tx_count > TX_HIGH) {
			rfd_want(&c->rfd, FD_WRITE);
			return;
		}
		struct iovec iov[2] = { { NULL, 0 }, { scratch, SCRATCH } };
		size_t direct = 0;
		bool emptied;
		ssize_t got;

		/* A long data segment goes straight to its place. */
		if (c->rx.state == RX_DATA && c->rx.got < c->rx.room) {
			direct = c->rx.len - c->rx.got;
			if (direct > c->rx.room - c->rx.got)
				direct = c->rx.room - c->rx.got;
			iov[0] = (struct iovec){ c->rx.dst + c->rx.got, direct };
			if (c->rx.len >= RX_LONG)
				iov[1].iov_len = RX_BEHIND;
		}
		got = direct ? readv(c->rfd.fd, iov, 2)
			     : recv(c->rfd.fd, scratch, SCRATCH, MSG_DONTWAIT);
		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0 && errno == EAGAIN)
			return;
		if (got <= 0) {
			conn_close(c, got ? "the connection broke" : "closed by the initiator");
			return;
		}
		c->last_sign = reactor_now();
		c->pinged = false; /* whatever it sent, it lives */
		emptied = (size_t)got < direct + iov[1].iov_len;
		if (direct) {
			size_t n = (size_t)got < direct ? (size_t)got : direct;

			rx_data(c, NULL, (uint32_t)n);
			rx_advance(c);
			got -= (ssize_t)n;
		}
		if (got)
			conn_input(c, scratch, (size_t)got);
		/* The socket is empty: another call would find nothing. */
		if (emptied)
			return;
	}
}

void conn_run(struct conn *c, void (*fn)(struct conn *c))
{
	c->input = true;
	fn(c);
	conn_lent_send();
	c->input = false;
	if (c->state == CONN_CLOSING)
		conn_end(c);
	else if (c->state == CONN_MOVING)
		admit_depart(c);
}

static void conn_ready(struct rfd *f, uint32_t ready)
{
	struct conn *c = caa_container_of(f, struct conn, rfd);

	if (ready & FD_WRITE) {
		/* The peer took data. That is a sign of life: our ping may still be queued. */
		c->last_sign = reactor_now();
		reactor_defer(&c->flush);
	}
	if (ready & (FD_READ | FD_ERROR))
		conn_run(c, conn_readable);
	mixed_look();
}

/* ---- life ----------------------------------------------------------------------------------- */

static void conn_timer(struct timer *t)
{
	struct conn *c = caa_container_of(t, struct conn, timer);

	conn_close(c,
		   c->state == CONN_LOGIN ? "login took too long (limits.login_timeout)" : c->why);
}

/*
 * Closes a connection whose peer gives no sign of life: it sends nothing, and takes no data either.
 * (A peer that reads slowly sees our ping only after the data before it.) Timers go off at full
 * seconds, and the answer to the last ping came a little later than that: PING_EARLY_MS.
 */
static void conn_look(struct second_timer *k)
{
	struct conn *c = caa_container_of(k, struct conn, look);
	const struct config *cfg = daemon_cfg();
	uint64_t idle_ms = (reactor_now() - c->last_sign) / 1000000;
	uint64_t interval_ms = cfg->limits.nop_interval * 1000ull;
	uint64_t limit_ms = interval_ms + cfg->limits.nop_timeout * 1000ull;
	static const uint8_t lun0[8];

	if (c->close_after_tx) /* conn_timer() closes it */
		return;
	/* A discovery session has no NOP (RFC 7143 4.3): it is closed after the same idle time. */
	if ((c->pinged || c->session->discovery) && idle_ms >= limit_ms) {
		conn_close(c, c->pinged ? "no answer to our NOP-In (limits.nop_timeout)"
					: "an idle discovery session");
		return;
	}
	if (c->pinged || c->session->discovery) {
		second_timer_arm(k, limit_ms - idle_ms);
		return;
	}
	if (idle_ms + PING_EARLY_MS < interval_ms) {
		second_timer_arm(k, interval_ms - idle_ms);
		return;
	}
	reply_nop_in(c, ISCSI_TAG_NONE, ++c->ttt & 0x7fffffff, lun0, NULL, 0);
	c->pinged = true;
	/* If it answers and then falls silent, that is noticed as early as without a ping. */
	second_timer_arm(k, limit_ms < 2 * interval_ms ? limit_ms - interval_ms : interval_ms);
}

static void half_open_end(struct conn *c)
{
	if (c->half_open)
		__atomic_sub_fetch(&logins.half_open, 1, __ATOMIC_RELAXED);
	c->half_open = false;
	if (place_leave(c->place))
		c->why = "another login needed its place (limits.logins)";
	c->place = NULL;
}

void conn_full_feature(struct conn *c)
{
	half_open_end(c);
	free(c->login);
	c->login = NULL;
	c->state = CONN_FULL;
	c->last_sign = reactor_now();
	timer_cancel(&c->timer);
	second_timer_arm(&c->look, daemon_cfg()->limits.nop_interval * 1000ull);
}

/* After accept(), and after a move from another reactor. */
void conn_attach(struct conn *c)
{
	int err;

	if (!conns_ready) {
		CDS_INIT_LIST_HEAD(&conns);
		conns_ready = true;
	}
	c->reactor = reactor_self();
	cds_list_add_tail(&c->link, &conns);
	err = rfd_add(&c->rfd, FD_READ);
	if (err)
		conn_close(c, "the event loop takes no more sockets");
}

void conn_detach(struct conn *c)
{
	mixed_leave(c);
	rfd_del(&c->rfd);
	timer_cancel(&c->timer);
	second_timer_cancel(&c->look);
	reactor_defer_cancel(&c->flush);
	cds_list_del(&c->link);
}

static void conn_begin(struct conn *c)
{
	conn_attach(c);
	if (c->state != CONN_CLOSING)
		timer_arm(&c->timer, daemon_cfg()->limits.login_timeout * 1000ull);
}

void conn_new(int fd, const struct config_portal *portal, struct place *place)
{
	struct conn *c = calloc(1, sizeof(*c));
	int one = 1;

	if (c)
		c->login = malloc(sizeof(*c->login));
	if (!c || !c->login) {
		free(c);
		place_leave(place);
		close(fd);
		__atomic_sub_fetch(&logins.half_open, 1, __ATOMIC_RELAXED);
		return;
	}
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	c->rfd.fd = fd;
	c->rfd.fn = conn_ready;
	c->portal = portal;
	c->id = __atomic_add_fetch(&conn_ids, 1, __ATOMIC_RELAXED);
	c->half_open = true;
	c->place = place;
	c->state = CONN_LOGIN;
	conn_tx_init(c);
	c->flush.fn = conn_flush;
	c->timer.fn = conn_timer;
	c->look.fn = conn_look;
	c->max_data_in = LOGIN_PDU_TEXT_MAX;
	address_names(fd, c->peer, c->local, sizeof(c->peer), c->from);
	login_init(c->login);
	rx_next_header(c);
	conn_run(c, conn_begin);
}

static void conn_end(struct conn *c)
{
	struct session *s = c->session;
	const char *who = s ? s->nexus->nexus.initiator : "-";

	half_open_end(c);
	log_about(LOG_LEVEL_INFO, (c->peer, who, s && s->node ? s->node->name : NULL, c->why),
		  "event=close conn=%u peer=%s ini=%s why=\"%s\"", c->id, c->peer, who,
		  c->why ? c->why : "");
	conn_detach(c);
	rx_release(c);
	conn_tx_end(c);
	registry_put(c->claim);
	if (s) {
		tmf_session_gone(s);
		session_free(s, c->why);
	}
	close(c->rfd.fd);
	free(c->login);
	free(c->admission);
	free(c);
}

void conn_close(struct conn *c, const char *why)
{
	if (c->state == CONN_CLOSING)
		return;
	c->why = why;
	c->state = CONN_CLOSING;
	if (!c->input)
		conn_end(c);
}

void conn_each(void (*fn)(struct conn *c, void *arg), void *arg)
{
	struct conn *c, *tmp;

	if (!conns_ready)
		return;
	cds_list_for_each_entry_safe(c, tmp, &conns, link)
		fn(c, arg);
}

void conn_trim(void)
{
	conn_tx_trim();
	free(scratch);
	scratch = NULL;
}
