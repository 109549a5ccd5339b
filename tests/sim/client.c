/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/client.h"

#include <stdlib.h>
#include <string.h>

#include "scsi/cmd.h"
#include "target/iscsi/chap.h"

enum {
	SEGMENT = 8192,	      /* bytes of data in a PDU: the default MaxRecvDataSegmentLength */
	IMMEDIATE_MAX = 4096, /* longer writes wait for an R2T */
};
#define PATIENCE (600 * SEC)

static struct client *clients;
static struct request *requests;

static void *zeroed(size_t n)
{
	void *p = calloc(1, n ? n : 1);

	if (!p)
		abort();
	return p;
}

/* Runs events until *at is set. */
static void wait_until_set(const uint64_t *at, const char *what)
{
	const uint64_t end = sim_now + PATIENCE;

	while (!*at)
		if (event_next() > end || !event_run())
			fail("%s: not within ten minutes", what);
}

/* ---- sending ---- */

void client_send_raw(struct client *c, const void *bytes, size_t n)
{
	c->sent_at = sim_now;
	vsock_send(c->sock, bytes, n);
}

/* hdr: any header; ExpStatSN has the same place in all of them. */
static void send_pdu(struct client *c, const void *hdr, const void *data, uint32_t len)
{
	uint8_t pdu[BHS_LEN + SEGMENT] = { 0 };

	memcpy(pdu, hdr, BHS_LEN);
	put_be24(pdu + offsetof(struct bhs, data_len), len);
	put_be32(pdu + offsetof(struct bhs_nop_out, expstatsn), c->expstatsn);
	if (len)
		memcpy(pdu + BHS_LEN, data, len);
	client_send_raw(c, pdu, BHS_LEN + ((len + 3) & ~3U));
}

struct request *request_new(struct client *c, unsigned lun, uint8_t opcode, bool write,
			    uint32_t len)
{
	struct request *r = zeroed(sizeof(*r));

	r->client = c;
	r->lun = lun;
	r->cdb[0] = opcode;
	r->write = write;
	r->len = len;
	r->data = zeroed(len);
	r->next = requests;
	requests = r;
	return r;
}

static struct request *request_begin(struct request *r)
{
	struct client *c = r->client;

	r->itt = ++c->itt;
	r->cmdsn = c->cmdsn;
	r->sent_at = sim_now;
	r->done_at = 0;
	r->sense = 0;
	r->next_pending = c->pending;
	c->pending = r;
	return r;
}

struct request *request_send(struct request *r)
{
	struct client *c = request_begin(r)->client;
	const bool immediate = r->write && r->len <= IMMEDIATE_MAX && !c->withholds_data;
	struct bhs_scsi_cmd h = {
		.opcode = OP_SCSI_CMD,
		.flags = PDU_FINAL | (r->head_of_queue ? ATTR_HEAD_OF_QUEUE : ATTR_SIMPLE),
		.lun = { 0, (uint8_t)r->lun },
		.itt = be32_of(r->itt),
		.edtl = be32_of(r->len),
		.cmdsn = be32_of(c->cmdsn++),
	};

	if ((int32_t)(r->cmdsn - c->maxcmdsn) > 0)
		fail("the command window is closed");
	if (r->len)
		h.flags |= r->write ? CMD_WRITE : CMD_READ;
	memcpy(h.cdb, r->cdb, sizeof(h.cdb));
	TRACE("client %d sends itt %x lun %u: cdb %02x", vsock_fd(c->sock), r->itt, r->lun,
	      r->cdb[0]);
	send_pdu(c, &h, r->data, immediate ? r->len : 0);
	return r;
}

void request_send_data(struct request *r)
{
	const uint32_t first = be32_get(r->r2t.offset), end = first + be32_get(r->r2t.length);

	if (first == end || end > r->len)
		fail("itt %x has no valid R2T", r->itt);
	r->data_sent = true;
	for (uint32_t off = first; off < end; off += SEGMENT) {
		const bool last = end - off <= SEGMENT;
		const struct bhs_data_out h = {
			.opcode = OP_DATA_OUT,
			.flags = last ? PDU_FINAL : 0,
			.itt = r->r2t.itt,
			.ttt = r->r2t.ttt,
			.datasn = be32_of((off - first) / SEGMENT),
			.offset = be32_of(off),
		};

		send_pdu(r->client, &h, r->data + off, last ? end - off : SEGMENT);
	}
}

/* Asks to go from this stage to the full feature phase. text: keys, each followed by a newline. */
static void send_login_pdu(const struct request *r, uint8_t isid, unsigned stage, char *text)
{
	const struct bhs_login_req h = {
		.opcode = OP_LOGIN_REQ | PDU_IMMEDIATE,
		.flags = (uint8_t)(LOGIN_TRANSIT | stage << 2 | STAGE_FULL_FEATURE),
		.isid = { 0x80, 0, 0, 0, 0, isid },
		.itt = be32_of(r->itt),
	};
	const size_t n = strlen(text);

	for (size_t i = 0; i < n; i++)
		if (text[i] == '\n')
			text[i] = 0;
	send_pdu(r->client, &h, text, (uint32_t)n);
}

static struct request *login_begin(struct client *c, const char *name, uint8_t isid, unsigned stage,
				   const char *more)
{
	struct request *r = request_begin(request_new(c, 0, 0, false, 0));
	char text[512];

	(void)snprintf(text, sizeof(text), "InitiatorName=" IQN "%s\n%s%s", name,
		       strstr(more, "SessionType") ? "" : "TargetName=" IQN "sim\n", more);
	send_login_pdu(r, isid, stage, text);
	return r;
}

struct request *client_send_login(struct client *c, const char *name, uint8_t isid,
				  const char *more)
{
	return login_begin(c, name, isid, STAGE_OPERATIONAL, more);
}

struct request *client_send_chap_login(struct client *c, const char *name, uint8_t isid,
				       const char *user, const char *secret)
{
	struct request *r = login_begin(c, name, isid, STAGE_SECURITY, "AuthMethod=CHAP,None\n");

	(void)snprintf(r->chap.user, sizeof(r->chap.user), "%s", user);
	(void)snprintf(r->chap.secret, sizeof(r->chap.secret), "%s", secret);
	r->chap.isid = isid;
	return r;
}

/* key: with its "=". Returns NULL if the text does not have it. */
static const char *text_value(const char *text, uint32_t len, const char *key)
{
	for (const char *at = text; at < text + len; at += strlen(at) + 1)
		if (!strncmp(at, key, strlen(key)))
			return at + strlen(key);
	return NULL;
}

/* Answers a login response that does not end the security stage (RFC 7143 12.1.3). */
static void chap_continue(const struct request *r, const char *text, uint32_t len)
{
	const char *id = text_value(text, len, "CHAP_I="), *c = text_value(text, len, "CHAP_C=");
	char reply[256] = "CHAP_A=7\n", response[2 * CHAP_DIGEST_MAX + 3];

	if (id && c) {
		uint8_t challenge[CHAP_BINARY_MAX], digest[CHAP_DIGEST_MAX];
		const int n = binary_decode(c, challenge, sizeof(challenge));

		if (n < 0 || !chap_digest(CHAP_SHA256, (uint8_t)strtoul(id, NULL, 0),
					  r->chap.secret, challenge, (size_t)n, digest))
			fail("no response to the challenge %s", c);
		binary_encode(digest, sizeof(digest), response);
		(void)snprintf(reply, sizeof(reply), "CHAP_N=%s\nCHAP_R=%s\n", r->chap.user,
			       response);
	}
	send_login_pdu(r, r->chap.isid, STAGE_SECURITY, reply);
}

struct request *client_tmf(struct client *c, uint8_t function, unsigned lun,
			   const struct request *task)
{
	struct request *r = request_begin(request_new(c, lun, 0, false, 0));
	const struct bhs_tmf_req h = {
		.opcode = OP_TMF_REQ | PDU_IMMEDIATE,
		.function = PDU_FINAL | function,
		.lun = { 0, (uint8_t)lun },
		.itt = be32_of(r->itt),
		.rtt = be32_of(task ? task->itt : ISCSI_TAG_NONE),
		.cmdsn = be32_of(c->cmdsn),
		.refcmdsn = be32_of(task ? task->cmdsn : 0),
	};

	send_pdu(c, &h, NULL, 0);
	return r;
}

struct request *client_logout(struct client *c)
{
	struct request *r = request_begin(request_new(c, 0, 0, false, 0));
	const struct bhs_logout_req h = {
		.opcode = OP_LOGOUT_REQ | PDU_IMMEDIATE,
		.flags = PDU_FINAL | LOGOUT_SESSION,
		.itt = be32_of(r->itt),
		.cmdsn = be32_of(c->cmdsn),
	};

	send_pdu(c, &h, NULL, 0);
	return r;
}

/* ---- commands ---- */

static struct request *send_blocks(struct request *r, uint32_t lba, uint16_t blocks, uint8_t fill)
{
	put_be32(r->cdb + 2, lba);
	put_be16(r->cdb + 7, blocks);
	memset(r->data, fill, r->len);
	return request_send(r);
}

struct request *send_read(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks)
{
	return send_blocks(request_new(c, lun, 0x28, false, blocks * DISK_BLOCK), lba, blocks, 0);
}

struct request *send_write(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks,
			   uint8_t fill)
{
	return send_blocks(request_new(c, lun, 0x2a, true, blocks * DISK_BLOCK), lba, blocks, fill);
}

struct request *send_write_same(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks,
				uint8_t fill)
{
	return send_blocks(request_new(c, lun, 0x41, true, DISK_BLOCK), lba, blocks, fill);
}

struct request *send_unmap(struct client *c, unsigned lun, uint32_t lba, unsigned ranges)
{
	struct request *r = request_new(c, lun, 0x42, true, 8 + 16 * ranges);

	put_be16(r->cdb + 7, (uint16_t)r->len);
	put_be16(r->data, (uint16_t)(r->len - 2));
	put_be16(r->data + 2, (uint16_t)(r->len - 8));
	for (size_t i = 0; i < ranges; i++) {
		put_be64(r->data + 8 + 16 * i, lba + 16 * i);
		put_be32(r->data + 16 + 16 * i, 8);
	}
	return request_send(r);
}

struct request *send_flush(struct client *c, unsigned lun)
{
	return request_send(request_new(c, lun, 0x35, false, 0));
}

struct request *send_test_unit_ready(struct client *c, unsigned lun)
{
	return request_send(request_new(c, lun, 0x00, false, 0));
}

struct request *send_pr_out(struct client *c, unsigned lun, enum pr_action action, uint64_t key,
			    uint64_t action_key)
{
	struct request *r = request_new(c, lun, 0x5f, true, 24);

	r->cdb[1] = (uint8_t)action;
	r->cdb[2] = 0x05;
	r->cdb[8] = (uint8_t)r->len;
	put_be64(r->data, key);
	put_be64(r->data + 8, action_key);
	return request_send(r);
}

/* ---- receiving ---- */

union header {
	struct bhs h;
	struct bhs_scsi_rsp rsp;
	struct bhs_login_rsp login;
	struct bhs_data_in in;
	struct bhs_r2t r2t;
	struct bhs_nop_in nop;
};

static void got_ping(struct client *c, const struct bhs_nop_in *ping)
{
	const struct bhs_nop_out h = {
		.opcode = OP_NOP_OUT | PDU_IMMEDIATE,
		.flags = PDU_FINAL,
		.itt = be32_of(ISCSI_TAG_NONE),
		.ttt = ping->ttt,
		.cmdsn = be32_of(c->cmdsn),
	};

	c->pings++;
	c->ping_at = sim_now;
	if (!c->ignores_pings)
		send_pdu(c, &h, NULL, 0);
}

/* Returns whether the PDU is the last one of r. */
static bool got_for(struct request *r, const union header *p, const uint8_t *data, uint32_t len)
{
	switch (p->h.opcode) {
	case OP_R2T:
		r->r2t = p->r2t;
		r->data_sent = false;
		if (!r->client->withholds_data)
			request_send_data(r);
		return false;
	case OP_DATA_IN:
		if ((uint64_t)be32_get(p->in.offset) + len > r->len)
			fail("itt %x: too much data", r->itt);
		memcpy(r->data + be32_get(p->in.offset), data, len);
		r->status = p->in.status;
		return p->h.flags & DATAIN_STATUS;
	case OP_SCSI_RSP:
		r->status = p->rsp.status;
		if (len < 2 + 14)
			return true;
		r->information = get_be32(data + 2 + 3);
		r->sense = (uint32_t)(data[2 + 2] & 0xf) << 16 | get_be16(data + 2 + 12);
		return true;
	case OP_LOGIN_RSP:
		r->status = p->login.status_class;
		if (r->status || p->h.flags & LOGIN_TRANSIT || !r->chap.user[0])
			return true;
		chap_continue(r, (const char *)data, len);
		return false;
	default:
		r->status = p->rsp.response;
		return true;
	}
}

static void got_pdu(struct client *c, const union header *p, const uint8_t *data, uint32_t len)
{
	struct request **at = &c->pending, *r;

	c->maxcmdsn = be32_get(p->rsp.maxcmdsn);
	if (p->h.opcode == OP_ASYNC) /* it ignores a request to log out */
		return;
	if (p->h.opcode == OP_NOP_IN) {
		if (be32_get(p->nop.ttt) != ISCSI_TAG_NONE)
			got_ping(c, &p->nop);
		return;
	}
	while (*at && (*at)->itt != be32_get(p->h.itt))
		at = &(*at)->next_pending;
	r = *at;
	if (!r)
		fail("unexpected PDU: opcode %02x, itt %x", p->h.opcode, be32_get(p->h.itt));
	if (!got_for(r, p, data, len))
		return;
	*at = r->next_pending;
	c->expstatsn = be32_get(p->rsp.statsn) + 1;
	r->done_at = sim_now;
	TRACE("client %d: itt %x answered: status %02x sense %06x", vsock_fd(c->sock), r->itt,
	      r->status, r->sense);
	if (r->done)
		r->done(r);
}

void client_receive(struct client *c, size_t n)
{
	size_t at = 0;

	if (n > c->rx_arrived - c->rx_read)
		n = c->rx_arrived - c->rx_read;
	if (!n)
		return;
	vsock_read(c->sock, n);
	c->rx_read += n;
	while (c->rx_read - at >= BHS_LEN) {
		union header p;
		uint32_t len, whole;

		memcpy(&p, c->rx + at, BHS_LEN);
		len = be24_get(p.h.data_len);
		whole = BHS_LEN + ((len + 3) & ~3U);
		if (c->rx_read - at < whole)
			break;
		got_pdu(c, &p, c->rx + at + BHS_LEN, len);
		at += whole;
	}
	memmove(c->rx, c->rx + at, c->rx_arrived - at);
	c->rx_arrived -= at;
	c->rx_read -= at;
}

static void readable(void *arg, uint64_t n)
{
	struct client *c = arg;

	if (!c->stalled)
		client_receive(c, SIZE_MAX);
}

void client_input(struct client *c, const uint8_t *bytes, size_t n)
{
	if (c->rx_arrived + n > c->rx_room) {
		uint8_t *rx = realloc(c->rx, 2 * (c->rx_arrived + n));

		if (!rx)
			abort();
		c->rx = rx;
		c->rx_room = 2 * (c->rx_arrived + n);
	}
	memcpy(c->rx + c->rx_arrived, bytes, n);
	c->rx_arrived += n;
	event_in(rnd_delay(world.net_mean), false, readable, c, 0);
}

void client_closed(struct client *c)
{
	c->closed_at = sim_now;
}

/* ---- waiting, and the life of a client ---- */

uint8_t request_wait(struct request *r)
{
	wait_until_set(&r->done_at, "an answer");
	return r->status;
}

uint64_t client_wait_closed(struct client *c)
{
	wait_until_set(&c->closed_at, "the end of a connection");
	return c->closed_at;
}

struct client *client_open(void)
{
	struct client *c = zeroed(sizeof(*c));

	c->next = clients;
	clients = c;
	c->sock = vsock_new_client(c);
	c->connected_at = sim_now;
	if (!daemon_accept(c->sock))
		c->closed_at = sim_now;
	return c;
}

struct client *client_login(const char *name, uint8_t isid, unsigned luns)
{
	struct client *c = client_open();

	if (request_wait(client_send_login(c, name, isid, "")))
		fail("the login of %s is refused", name);
	for (unsigned lun = 0; lun < luns; lun++) {
		struct request *r = send_test_unit_ready(c, lun);

		for (unsigned n = 0; request_wait(r) && r->sense >> 16 == SK_UNIT_ATTENTION; n++) {
			if (n == 10)
				fail("the unit attentions of LUN %u do not end", lun);
			request_send(r);
		}
	}
	return c;
}

void client_vanish(struct client *c, bool reset)
{
	c->stalled = true;
	if (reset)
		vsock_shut(c->sock, true);
}

void clients_close(void)
{
	for (struct client *c = clients; c; c = c->next)
		client_vanish(c, true);
}

void clients_free(void)
{
	while (clients) {
		struct client *c = clients;

		clients = c->next;
		free(c->rx);
		free(c);
	}
	while (requests) {
		struct request *r = requests;

		requests = r->next;
		free(r->data);
		free(r);
	}
}
