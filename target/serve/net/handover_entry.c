/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields are those of the tables below, and these lists. Big endian, sizes in bytes; ua.h has
 * the form of unit attentions:
 *
 *	luns		number (2) | disk (8) | proxy id (8) | flags (1) | length of name (1) |
 *			name | unit attentions
 *	responses	LUN (2) | StatSN (4) | it reported lost writes (1) | unit attentions
 */
#include "target/serve/net/handover_entry.h"

#include <stdio.h>
#include <string.h>

#include "target/runtime/base/fnv.h"

enum {
	LUN_READONLY = 1,
	LUN_READONLY_DISK = 2,
	LUN_USED = 4,
	LUN_RESERVE6 = 8,
	LUN_SAME_DISK = 16,
	LENGTH_MIN = 512, /* this and the next: RFC 7143 13.12 to 13.14 */
	LENGTH_MAX = (1 << 24) - 1,
	WINDOW_MAX = 1 << 16,
	TASK_REPORTING_MAX = 2,
};

static const struct record_member session_members[] = {
	RECORD_NUMBER(struct session, params.header_digest),
	RECORD_NUMBER(struct session, params.data_digest),
	RECORD_NUMBER(struct session, params.initial_r2t),
	RECORD_NUMBER(struct session, params.immediate_data),
	RECORD_NUMBER(struct session, params.data_pdu_in_order),
	RECORD_NUMBER(struct session, params.data_sequence_in_order),
	RECORD_NUMBER(struct session, params.ifmarker),
	RECORD_NUMBER(struct session, params.ofmarker),
	RECORD_UP_TO(struct session, params.max_recv_dsl, LENGTH_MAX),
	RECORD_UP_TO(struct session, params.own_max_recv_dsl, LENGTH_MAX),
	RECORD_UP_TO(struct session, params.max_burst, LENGTH_MAX),
	RECORD_UP_TO(struct session, params.first_burst, LENGTH_MAX),
	RECORD_NUMBER(struct session, params.max_connections),
	RECORD_NUMBER(struct session, params.max_outstanding_r2t),
	RECORD_NUMBER(struct session, params.time2wait),
	RECORD_NUMBER(struct session, params.time2retain),
	RECORD_UP_TO(struct session, params.erl, 0),
	RECORD_UP_TO(struct session, params.task_reporting, TASK_REPORTING_MAX),
	RECORD_NUMBER(struct session, params.protocol_level),
	RECORD_TEXT(struct session, proof.user),
	RECORD_TEXT(struct session, proof.secret),
	RECORD_TEXT(struct session, proof.host),
	RECORD_TEXT(struct session, proof.mutual_user),
	RECORD_TEXT(struct session, proof.mutual_secret),
	RECORD_NUMBER(struct session, credentials),
	RECORD_TEXT(struct session, alias),
	RECORD_NUMBER(struct session, cid),
	RECORD_NUMBER(struct session, since_ns),
	RECORD_NUMBER(struct session, expcmdsn),
	RECORD_NUMBER(struct session, maxcmdsn),
	RECORD_UP_TO(struct session, window, WINDOW_MAX),
	RECORD_NUMBER(struct session, remapped),
	RECORD_NUMBER(struct session, copies),
	RECORD_NUMBER(struct session, mixed),
	RECORD_NUMBER(struct session, missed.before.luns),
	RECORD_NUMBER(struct session, missed.before.readonly),
	RECORD_NUMBER(struct session, cmds),
	RECORD_NUMBER(struct session, bytes_in),
	RECORD_NUMBER(struct session, bytes_out),
	RECORD_NUMBER(struct session, timed),
	RECORD_NUMBER(struct session, timed_ns),
	RECORD_NUMBER(struct session, delays.commands),
	RECORD_NUMBER(struct session, delays.ns),
	RECORD_NUMBER(struct session, delays.refused),
	{ 0 },
};

/* SendTargets=All begins its list again: a target that is named twice does no harm. */
static const struct record_member text_members[] = {
	RECORD_NUMBER(struct session, text.itt),
	RECORD_NUMBER(struct session, text.ttt),
	RECORD_NUMBER(struct session, text.next_ttt),
	RECORD_UP_TO(struct session, text.max_recv_dsl, LENGTH_MAX),
	RECORD_NUMBER(struct session, text.pending),
	RECORD_NUMBER(struct session, text.listing),
	{ 0 },
};

static const struct record_member saved_members[] = {
	RECORD_TEXT(struct saved_session, nexus.initiator),
	RECORD_BYTES(struct saved_session, nexus.isid),
	RECORD_NUMBER(struct saved_session, nexus.tpgt),
	RECORD_NUMBER(struct saved_session, tsih),
	RECORD_NUMBER(struct saved_session, conn),
	RECORD_NUMBER(struct saved_session, statsn),
	RECORD_NUMBER(struct saved_session, ttt),
	RECORD_NUMBER(struct saved_session, ports),
	RECORD_NUMBER(struct saved_session, zerocopy.enabled),
	RECORD_NUMBER(struct saved_session, zerocopy.next),
	RECORD_NUMBER(struct saved_session, zerocopy.oldest),
	RECORD_NUMBER(struct saved_session, zerocopy.completed),
	RECORD_NUMBER(struct saved_session, zerocopy.may_probe),
	RECORD_NUMBER(struct saved_session, host.lost),
	RECORD_NUMBER(struct saved_session, host.returned),
	RECORD_NUMBER(struct saved_session, paths.count),
	RECORD_NUMBER(struct saved_session, paths.since_ms),
	RECORD_NUMBER(struct saved_session, paths.logged),
	{ 0 },
};

/* ---- lists ----------------------------------------------------------------------------------- */

void saved_lun_put(struct wcur *c, const struct saved_lun *l)
{
	wcur_be16(c, l->lun);
	wcur_be64(c, l->disk);
	wcur_be64(c, l->proxy_id);
	wcur_u8(c, (l->readonly ? LUN_READONLY : 0) | (l->readonly_disk ? LUN_READONLY_DISK : 0) |
			   (l->used ? LUN_USED : 0) | (l->reserve6 ? LUN_RESERVE6 : 0) |
			   (l->same_disk ? LUN_SAME_DISK : 0));
	wcur_u8(c, (uint8_t)strlen(l->name));
	wcur_put(c, l->name, strlen(l->name));
	ua_mask_put(c, l->uas);
}

bool saved_lun_next(struct rcur *c, struct saved_lun *l)
{
	const uint8_t *name;
	unsigned flags, len;

	if (!c->left)
		return false;
	l->lun = rcur_be16(c);
	l->disk = rcur_be64(c);
	l->proxy_id = rcur_be64(c);
	flags = rcur_u8(c);
	len = rcur_u8(c);
	name = rcur_take(c, len);
	l->uas = ua_mask_get(c);
	c->bad |= l->lun > LUN_MAX || len > LU_NAME_MAX;
	if (c->bad)
		return false;
	memcpy(l->name, name, len);
	l->name[len] = '\0';
	l->readonly = flags & LUN_READONLY;
	l->readonly_disk = flags & LUN_READONLY_DISK;
	l->used = flags & LUN_USED;
	l->reserve6 = flags & LUN_RESERVE6;
	l->same_disk = flags & LUN_SAME_DISK;
	return true;
}

void saved_response_put(struct wcur *c, const struct saved_response *r)
{
	wcur_be16(c, r->lun);
	wcur_be32(c, r->statsn);
	wcur_u8(c, (r->told & SCSI_TOLD_LOSS) != 0);
	ua_mask_put(c, r->told);
}

bool saved_response_next(struct rcur *c, struct saved_response *r)
{
	if (!c->left)
		return false;
	r->lun = rcur_be16(c);
	r->statsn = rcur_be32(c);
	r->told = rcur_u8(c) ? SCSI_TOLD_LOSS : 0;
	r->told |= ua_mask_get(c);
	c->bad |= r->lun > LUN_MAX;
	return !c->bad;
}

/* ---- the entry ------------------------------------------------------------------------------- */

uint32_t saved_ports(const struct scsi_target *t)
{
	uint32_t sum = FNV32_START;

	for (unsigned i = 0; i < t->ntpgts; i++)
		sum = fnv32_step(sum, t->tpgts[i]);
	return sum;
}

void saved_socket_name(const struct saved_session *v, char name[SESSION_SOCKET_NAME])
{
	(void)snprintf(name, SESSION_SOCKET_NAME, "session/%u", v->conn);
}

static void put_list(struct record_out *out, const char *name, struct rcur list)
{
	record_put_bytes(out, name, list.p, list.left);
}

static struct rcur get_list(struct record_entry *e, const char *name, size_t max)
{
	size_t len;
	const uint8_t *bytes = record_bytes(e, name, &len);

	e->bad |= len > max;
	return rcur_of(bytes, len);
}

void saved_session_encode(struct record_out *out, const struct saved_session *v,
			  const struct session *s)
{
	record_begin(out, "session");
	record_put_text(out, "target", v->target);
	record_put_text(out, "portal", v->portal);
	record_put_text(out, "listen", v->listen);
	record_put_members(out, saved_members, v);
	record_put_members(out, session_members, s);
	ua_record_put(out, "missed.uas", s->missed.uas);
	if (s->text_out) {
		record_put_u64(out, "text", 1);
		record_put_members(out, text_members, s);
	}
	put_list(out, "luns", v->luns);
	put_list(out, "responses", v->responses);
	put_list(out, "tags", v->tags);
	put_list(out, "text.in", v->text_in);
	put_list(out, "text.out", v->text_out);
	put_list(out, "input", v->input);
	put_list(out, "output", v->output);
}

static void members_get(struct record_entry *e, struct session *s)
{
	record_get_members(e, session_members, s);
	s->missed.uas = ua_record_get(e, "missed.uas");
	if (record_u64(e, "text", 1))
		record_get_members(e, text_members, s);
}

static bool members_valid(struct record_entry *e)
{
	struct session s = { .text.max_recv_dsl = 0 };
	const struct iscsi_params *p = &s.params;

	members_get(e, &s);
	explicit_bzero(&s.proof, sizeof(s.proof));
	/* A rejected request gives its CmdSN back, so the window may be a little wider. */
	return s.window && s.maxcmdsn - s.expcmdsn + 1 <= 2 * s.window && p->max_outstanding_r2t &&
	       p->max_recv_dsl >= LENGTH_MIN && p->own_max_recv_dsl >= LENGTH_MIN &&
	       p->max_burst >= LENGTH_MIN && p->first_burst >= LENGTH_MIN &&
	       (!s.text.max_recv_dsl || s.text.max_recv_dsl >= LENGTH_MIN);
}

static bool lists_valid(const struct saved_session *v)
{
	struct rcur luns = v->luns, responses = v->responses;
	struct saved_response r;
	struct saved_lun l;

	for (unsigned next = 0; saved_lun_next(&luns, &l); next = l.lun + 1U)
		luns.bad |= l.lun < next;
	for (unsigned n = 0; saved_response_next(&responses, &r); n++)
		responses.bad |= n == UNACKED_MAX;
	return !luns.bad && !responses.bad && v->tags.left % 4 == 0 &&
	       (v->target[0] || !(v->luns.left || v->responses.left));
}

/* Names go into the log and into files of words and lines. */
static bool is_word(const char *name)
{
	size_t n = 0;

	while ((uint8_t)name[n] > ' ')
		n++;
	return !name[n] && n <= ISCSI_NAME_MAX;
}

bool saved_session_decode(const struct record_entry *entry, struct saved_session *v)
{
	struct record_entry *e = &v->entry;

	*v = (struct saved_session){ .entry = *entry };
	v->target = record_text(e, "target");
	v->portal = record_text(e, "portal");
	v->listen = record_text(e, "listen");
	record_get_members(e, saved_members, v);
	v->luns = get_list(e, "luns", RECORD_MAX);
	v->responses = get_list(e, "responses", RECORD_MAX);
	v->tags = get_list(e, "tags", RECORD_MAX);
	v->text_in = get_list(e, "text.in", LOGIN_TEXT_MAX);
	v->text_out = get_list(e, "text.out", TEXT_OUT_CAP);
	v->input = get_list(e, "input", RECORD_MAX);
	v->output = get_list(e, "output", BUF_MAX);
	return members_valid(e) && !e->bad && lists_valid(v) && v->tsih && v->nexus.initiator[0] &&
	       is_word(v->nexus.initiator) && is_word(v->target);
}

bool saved_session_apply(const struct saved_session *v, struct session *s)
{
	struct record_entry e = v->entry;
	const bool has_text = record_u64(&e, "text", 1);

	if (has_text && !session_text_init(s))
		return false;
	members_get(&e, s);
	s->discovery = !v->target[0];
	if (has_text && v->text_in.left)
		memcpy(s->text.in, v->text_in.p, s->text.in_len = (uint32_t)v->text_in.left);
	if (has_text && v->text_out.left)
		memcpy(s->text.out, v->text_out.p, s->text.out_len = (uint32_t)v->text_out.left);
	return true;
}
