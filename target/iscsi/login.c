/* SPDX-License-Identifier: Apache-2.0 */
/* The login phase as a state machine of stages: RFC 7143 6.3, 11.12, 11.13. */
#include "target/iscsi/login.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#include "target/iscsi/access.h"
#include "target/iscsi/chap.h"
#include "target/iscsi/keys.h"
#include "target/iscsi/name.h"

/*
 * The stage transitions that an initiator may request with the T bit (11.12.3, and the figure in
 * 6.3).
 */
static const struct {
	uint8_t from, to;
} transitions[] = {
	{ STAGE_SECURITY, STAGE_OPERATIONAL },
	{ STAGE_SECURITY, STAGE_FULL_FEATURE },
	{ STAGE_OPERATIONAL, STAGE_FULL_FEATURE },
};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* The request that is being processed. */
struct step {
	struct login *l;
	const struct login_env *env;
	const struct bhs_login_req *req;
	bool transit, more; /* T and C of the request */
	uint8_t csg, nsg;
	/* The credentials that this login needs; set by identify(). */
	const struct login_auth *auth;
	const char *auth_host; /* whose they are: struct access */
	uint8_t chap_state;    /* state before this text */
	struct chap_keys chap;
	struct text_out out;
};

void login_init(struct login *l)
{
	memset(l, 0, sizeof(*l));
	l->target_index = -1;
	params_init(&l->params);
}

static bool fail(struct login *l, enum login_status status, const char *why)
{
	l->phase = LOGIN_FAILED;
	l->status_class = (uint8_t)(status >> 8);
	l->status_detail = (uint8_t)status;
	l->why = why;
	return false;
}

/* The same about one pair. What belongs to an authentication method is not for the log. */
static bool fail_pair(struct login *l, enum login_status status, const char *why,
		      const struct pair *p)
{
	const struct key *k = key_find(p->name, p->name_len);

	l->found = k && k->type == KEY_SECURITY_DATA ? NULL : p->name;
	return fail(l, status, why);
}

/*
 * Fills the common fields of a response (11.13). TSIH is the one that the initiator sent; the
 * caller replaces it when it knows the session. The ISID is that of the first request, because the
 * PDU that we refuse may not be a login request.
 */
static void rsp_init(const struct login *l, const struct bhs_login_req *req,
		     struct bhs_login_rsp *rsp)
{
	memset(rsp, 0, sizeof(*rsp));
	rsp->opcode = OP_LOGIN_RSP;
	memcpy(rsp->isid, l->begun ? l->isid : req->isid, sizeof(rsp->isid));
	rsp->tsih = l->begun ? be16_of(l->tsih) : req->tsih;
	rsp->itt = req->itt;
	rsp->flags = req->flags & 0x0c; /* CSG */
	rsp->status_class = l->status_class;
	rsp->status_detail = l->status_detail;
}

void login_refuse(struct login *l, const struct bhs_login_req *req, uint8_t status_class,
		  uint8_t status_detail, const char *why, struct bhs_login_rsp *rsp)
{
	fail(l, (enum login_status)(status_class << 8 | status_detail), why);
	rsp_init(l, req, rsp);
}

/* Optional CHAP must be completed once it was agreed on. */
static bool auth_required(const struct step *s)
{
	return s->auth->user[0] && (!s->auth->optional || s->l->chap.state != CHAP_IDLE);
}

/* Checks opcode, version, flags and stage of the header (11.12.1 to 11.12.4). */
static bool check_header(struct step *s)
{
	struct login *l = s->l;

	if ((s->req->opcode & 0x3f) != OP_LOGIN_REQ)
		return fail(l, LOGIN_ST_INVALID_REQUEST,
			    "a request other than a login request during login");
	if (s->req->version_min > 0)
		return fail(l, LOGIN_ST_VERSION, "the initiator has no iSCSI version 0");
	if (++l->requests > LOGIN_REQUESTS_MAX)
		return fail(l, LOGIN_ST_INITIATOR_ERROR, "too many login requests");
	if (s->csg != STAGE_SECURITY && s->csg != STAGE_OPERATIONAL)
		return fail(l, LOGIN_ST_INITIATOR_ERROR, "the current stage is not a login stage");
	if (s->transit && s->more)
		return fail(l, LOGIN_ST_INITIATOR_ERROR, "T and C bit together");
	if (s->transit) {
		unsigned i = 0;

		while (i < COUNT(transitions) &&
		       (transitions[i].from != s->csg || transitions[i].to != s->nsg))
			i++;
		if (i == COUNT(transitions))
			return fail(l, LOGIN_ST_INITIATOR_ERROR, "no such stage transition");
	}
	return true;
}

/*
 * Checks the fields that all requests must repeat from the first one: ISID, TSIH and CID. The stage
 * must be the one that we last agreed to.
 */
static bool check_sequence(struct step *s)
{
	struct login *l = s->l;

	if (!l->begun) {
		l->begun = true;
		memcpy(l->isid, s->req->isid, sizeof(l->isid));
		l->tsih = be16_get(s->req->tsih);
		l->cid = be16_get(s->req->cid);
		l->cmdsn = be32_get(s->req->cmdsn);
		l->expstatsn = be32_get(s->req->expstatsn);
		l->stage = s->csg;
	}
	if (memcmp(l->isid, s->req->isid, sizeof(l->isid)) || l->tsih != be16_get(s->req->tsih) ||
	    l->cid != be16_get(s->req->cid))
		return fail(l, LOGIN_ST_INITIATOR_ERROR, "ISID, TSIH or CID changed during login");
	if (l->stage != s->csg)
		return fail(l, LOGIN_ST_INITIATOR_ERROR,
			    "a login request for another stage than agreed");
	return true;
}

/*
 * Returns whether the initiator may send this key now. *skip: it may, and the key needs no further
 * work.
 */
static bool check_key(struct step *s, const struct key *k, const struct pair *p, bool *skip)
{
	struct login *l = s->l;
	uint64_t bit = 1ull << (k - keys);
	unsigned stage_use = l->stage == STAGE_SECURITY ? KEY_IN_SECURITY : KEY_IN_OPERATIONAL;

	*skip = false;
	if (p->value_len > k->value_max)
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
				 "a value is longer than its key allows", p);
	/*
	 * Reject, NotUnderstood and Irrelevant are answers to our declarations, not offers (6.2).
	 */
	if ((k->type != KEY_TEXT || !(k->use & KEY_BY_INITIATOR)) &&
	    key_value_is_answer(p->value)) {
		*skip = true;
		return l->sent & bit || fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
						  "an answer to a key that we did not send", p);
	}
	if (!(k->use & KEY_BY_INITIATOR))
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR, "a key only a target may send", p);
	if (!(k->use & stage_use))
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
				 "a key that is not allowed in this stage", p);
	if (k->use & KEY_LEADING_ONLY && !(k->use & KEY_REPEATS) && l->tsih)
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
				 "a key of the leading login on another connection", p);
	if (l->seen & bit && !(k->use & KEY_REPEATS))
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR, "a key was sent twice", p);
	return true;
}

/* Handles declarations: the names, the alias and the session type. */
static bool declare(struct step *s, const struct key *k, const struct pair *p)
{
	struct login *l = s->l;
	bool again = l->seen & 1ull << (k - keys), same = true, discovery;
	char name[ISCSI_NAME_MAX + 1];

	l->seen |= 1ull << (k - keys);
	switch (k - keys) {
	case KEY_INITIATOR_NAME:
		if (!name_normalize(p->value, name))
			return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
					 "InitiatorName is not an iSCSI name", p);
		same = !strcmp(name, l->initiator);
		if (!again && !l->identified)
			memcpy(l->initiator, name, strlen(name) + 1);
		break;
	case KEY_TARGET_NAME:
		if (!name_normalize_target(p->value, name))
			return fail_pair(l, LOGIN_ST_NOT_FOUND, "TargetName is not an iSCSI name",
					 p);
		same = !strcmp(name, l->target);
		if (!again && !l->identified)
			memcpy(l->target, name, strlen(name) + 1);
		break;
	case KEY_SESSION_TYPE:
		discovery = !strcmp(p->value, "Discovery");
		if (!discovery && strcmp(p->value, "Normal"))
			return fail_pair(l, LOGIN_ST_SESSION_TYPE,
					 "SessionType is neither Discovery nor Normal", p);
		same = discovery == l->discovery;
		if (!again && !l->identified)
			l->discovery = discovery;
		break;
	case KEY_INITIATOR_ALIAS:
		/* It may change even in the full feature phase (13.7). */
		memcpy(l->alias, p->value, p->value_len + 1);
		return true;
	}
	/* 6.3: a value that the first text did not have cannot be added later. */
	if ((again || l->identified) && !same)
		return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
				 "a name or the session type changed during login", p);
	return true;
}

/*
 * First pass over a complete text: checks its form and whether each key is allowed, and handles
 * declarations.
 */
static bool text_scan(struct step *s)
{
	struct login *l = s->l;
	uint32_t pos = 0;
	enum pair_next got;
	struct pair p;
	bool skip;

	while ((got = pair_next(l->in, l->in_len, &pos, &p)) == PAIR_FOUND) {
		const struct key *k = key_find(p.name, p.name_len);

		if (!k)
			continue;
		if (!check_key(s, k, &p, &skip))
			return false;
		if (skip)
			continue;
		if (k->type == KEY_TEXT) {
			if (!declare(s, k, &p))
				return false;
		} else {
			l->seen |= 1ull << (k - keys);
		}
	}
	return got == PAIR_END ||
	       fail(l, LOGIN_ST_INITIATOR_ERROR, "text that is not key=value pairs closed by NUL");
}

/*
 * Checks that the target exists, is on this portal group and accepts this initiator. This is
 * repeated for each text, because the configuration can change.
 */
static bool find_target(struct step *s)
{
	const struct login_target *t;
	struct login *l = s->l;
	struct access access;
	unsigned i = 0;

	l->target_index = name_find_target(s->env, l->target);
	if (l->target_index < 0)
		return fail(l, l->identified ? LOGIN_ST_REMOVED : LOGIN_ST_NOT_FOUND,
			    l->identified ? "the target was removed during login"
					  : "no such target");
	t = &s->env->targets[l->target_index];
	while (i < t->nportals && t->portals[i].tpgt != s->env->tpgt)
		i++;
	if (i == t->nportals)
		return fail(l, LOGIN_ST_NOT_FOUND, "the target is not served by this portal group");
	access = access_to(s->env, t, l->initiator, access_host(s->env, l->initiator));
	s->auth = access.auth;
	s->auth_host = access.auth_host;
	return !access.refused || fail(l, LOGIN_ST_NOT_AUTHORIZED, access.refused);
}

/* Checks that the first complete text had all required keys (6.3, 11.12.10). */
static bool identify(struct step *s)
{
	struct login *l = s->l;

	if (!l->initiator[0])
		return fail(l, LOGIN_ST_MISSING_PARAM, "no InitiatorName");
	if (!l->discovery && !l->target[0])
		return fail(l, LOGIN_ST_MISSING_PARAM, "no TargetName in a normal session");
	if (!access_from(s->env->networks, s->env->nnetworks, s->env->peer))
		return fail(l, LOGIN_ST_NOT_AUTHORIZED,
			    "the address is not in the portal's networks");
	s->auth = &s->env->discovery_auth;
	if (!l->discovery && !find_target(s))
		return false;
	if (l->stage == STAGE_OPERATIONAL && auth_required(s) && !l->auth_done)
		return fail(l, LOGIN_ST_AUTH_FAILED,
			    "authentication is required, and the initiator skips it");
	return true;
}

/*
 * Adds TargetPortalGroupTag, which belongs into the first response with text (13.9), and
 * TargetAlias, which may be sent at any time (13.6).
 */
static void greet(struct step *s)
{
	struct login *l = s->l;

	l->identified = true;
	if (l->discovery)
		return;
	text_put_number(&s->out, KEY_TARGET_PORTAL_GROUP_TAG, s->env->tpgt);
	l->sent |= 1ull << KEY_TARGET_PORTAL_GROUP_TAG;
	if (s->env->targets[l->target_index].alias[0]) {
		text_put_key(&s->out, KEY_TARGET_ALIAS, s->env->targets[l->target_index].alias);
		l->sent |= 1ull << KEY_TARGET_ALIAS;
	}
}

/* Returns whether the list has CHAP, and no None before it. */
static bool prefers_chap(const char *list)
{
	for (;; list++) {
		size_t len = strcspn(list, ",");

		if (len == 4 && (!memcmp(list, "CHAP", 4) || !memcmp(list, "None", 4)))
			return *list == 'C';
		list += len;
		if (!*list)
			return false;
	}
}

/*
 * Chooses the authentication method (12.1): CHAP if a secret is configured, otherwise None. With an
 * optional secret, the initiator's order decides (6.2.1). If the initiator does not offer the
 * method, 6.2.1 allows to answer Reject or to end the login. We end it, because then the user sees
 * the reason.
 */
static bool auth_method(struct step *s, const char *list)
{
	struct login *l = s->l;

	if (auth_required(s) || (s->auth->user[0] && prefers_chap(list))) {
		if (!key_list_has(list, "CHAP"))
			return fail(l, LOGIN_ST_AUTH_FAILED,
				    "authentication is required, and the initiator offers no CHAP");
		l->chap.state = CHAP_AGREED;
		text_put_key(&s->out, KEY_AUTH_METHOD, "CHAP");
		return true;
	}
	if (!key_list_has(list, "None"))
		return fail(l, LOGIN_ST_AUTH_FAILED,
			    "the initiator insists on authentication, and none is configured");
	text_put_key(&s->out, KEY_AUTH_METHOD, "None");
	return true;
}

static bool security_key(struct step *s, const struct key *k, const char *value)
{
	switch (k - keys) {
	case KEY_CHAP_A:
		s->chap.a = value;
		return true;
	case KEY_CHAP_I:
		s->chap.i = value;
		return true;
	case KEY_CHAP_C:
		s->chap.c = value;
		return true;
	case KEY_CHAP_N:
		s->chap.n = value;
		return true;
	case KEY_CHAP_R:
		s->chap.r = value;
		return true;
	}
	return fail(s->l, LOGIN_ST_INITIATOR_ERROR,
		    "a key of an authentication method that was not agreed on");
}

/* Returns the values that we offer for this target. */
static struct iscsi_offer offer_of(const struct step *s)
{
	struct iscsi_offer o = s->env->offer;
	int i = s->l->target_index;

	if (i >= 0 && s->env->targets[i].first_burst &&
	    o.first_burst > s->env->targets[i].first_burst)
		o.first_burst = s->env->targets[i].first_burst;
	return o;
}

/* Second pass: negotiates one pair and writes the answer. */
static bool negotiate(struct step *s, const struct key *k, const struct pair *p)
{
	struct iscsi_offer offer = offer_of(s);
	struct login *l = s->l;
	char answer[32];

	if (!k) {
		if (!key_value_is_answer(p->value))
			text_put(&s->out, p->name, p->name_len, "NotUnderstood");
		return true;
	}
	if (k->type == KEY_TEXT || key_value_is_answer(p->value))
		return true;
	if (k == &keys[KEY_AUTH_METHOD])
		return auth_method(s, p->value);
	if (k->type == KEY_SECURITY_DATA)
		return security_key(s, k, p->value);
	if (key_negotiate(k, &offer, l->discovery, l->negotiated, &l->params, p->value, answer,
			  sizeof(answer)) == KEY_ANSWERED) {
		/*
		 * A declaration has no answer, so the initiator would take any for agreement and go
		 * by a value that we do not know.
		 */
		if (k->rule == KEY_DECLARES)
			return fail_pair(l, LOGIN_ST_INITIATOR_ERROR,
					 "a declared value is out of its range", p);
		text_put(&s->out, p->name, p->name_len, answer);
	}
	if (k->rule == KEY_DECLARES || !key_value_is_answer(answer))
		l->negotiated |= 1ull << (k - keys);
	return true;
}

/* Negotiates all pairs in order, but those that depend on others last. */
static bool text_negotiate(struct step *s)
{
	struct login *l = s->l;
	struct pair p;

	for (int last = 0; last <= 1; last++) {
		uint32_t pos = 0;

		while (pair_next(l->in, l->in_len, &pos, &p) == PAIR_FOUND) {
			const struct key *k = key_find(p.name, p.name_len);

			if ((k && k->use & KEY_LAST) == (last != 0) && !negotiate(s, k, &p))
				return false;
		}
	}
	return true;
}

static bool chap_run(struct step *s)
{
	struct login *l = s->l;
	bool any = s->chap.a || s->chap.i || s->chap.c || s->chap.n || s->chap.r;

	if (s->chap_state != CHAP_AGREED && s->chap_state != CHAP_CHALLENGED)
		return !any ||
		       fail(l, LOGIN_ST_INITIATOR_ERROR, "a CHAP key where CHAP was not agreed on");
	switch (chap_step(&l->chap, s->auth, s->env->random, &s->chap, &s->out, &l->why)) {
	case CHAP_REFUSED:
		return fail(l, LOGIN_ST_AUTH_FAILED, l->why);
	case CHAP_PROVEN:
		l->auth_done = true;
		access_prove(&(struct access){ .auth = s->auth, .auth_host = s->auth_host },
			     &l->proof);
		if (l->chap.previous)
			memcpy(l->proof.secret, s->auth->previous_secret, sizeof(l->proof.secret));
		if (s->chap.c) {
			memcpy(l->proof.mutual_user, s->auth->mutual_user,
			       sizeof(l->proof.mutual_user));
			memcpy(l->proof.mutual_secret, s->auth->mutual_secret,
			       sizeof(l->proof.mutual_secret));
		}
		break;
	case CHAP_GOING_ON:
		break;
	}
	return true;
}

/* Processes one complete text in the current stage. */
static bool text_process(struct step *s)
{
	struct login *l = s->l;
	const struct key *mrdsl = &keys[KEY_MAX_RECV_DATA_SEGMENT_LENGTH];
	uint32_t own = s->env->offer.own_max_recv_dsl;

	if (s->env->unavailable)
		return fail(l, LOGIN_ST_UNAVAILABLE,
			    "this gateway does not know the cluster's present configuration");
	if (!text_scan(s) || !identify(s))
		return false;
	if (!l->identified)
		greet(s);
	s->chap_state = l->chap.state;
	if (!text_negotiate(s))
		return false;
	if (l->stage == STAGE_SECURITY) {
		if (!chap_run(s))
			return false;
		if (s->transit && auth_required(s) && l->chap.state == CHAP_IDLE)
			return fail(l, LOGIN_ST_AUTH_FAILED,
				    "authentication is required, and the initiator offers none");
	} else if (!l->declared) {
		/*
		 * 13.12: declared once. Until then, and for the login itself, the default applies.
		 */
		l->declared = true;
		own = own < mrdsl->min ? mrdsl->min : own;
		own = own > mrdsl->max ? mrdsl->max : own;
		l->params.own_max_recv_dsl = own;
		text_put_number(&s->out, KEY_MAX_RECV_DATA_SEGMENT_LENGTH, own);
		l->sent |= 1ull << KEY_MAX_RECV_DATA_SEGMENT_LENGTH;
	}
	if (s->out.overflow)
		return fail(l, LOGIN_ST_NO_RESOURCES,
			    "the answer is longer than a negotiation may be");
	return true;
}

/* Checks the conditions for entering the full feature phase. */
static bool settle(struct step *s)
{
	const struct iscsi_offer *offer = &s->env->offer;
	struct login *l = s->l;
	struct iscsi_params *p = &l->params;

	if (auth_required(s) && !l->auth_done)
		return fail(l, LOGIN_ST_AUTH_FAILED, "authentication is required by now");
	if ((offer->header_digest_required && !p->header_digest) ||
	    (offer->data_digest_required && !p->data_digest))
		return fail(l, LOGIN_ST_INITIATOR_ERROR,
			    "a digest is required that the initiator does not use");
	if (p->first_burst > p->max_burst) {
		/*
		 * 13.14. If FirstBurstLength was not negotiated, it is lowered to MaxBurstLength.
		 */
		if (l->negotiated & 1ull << KEY_FIRST_BURST_LENGTH)
			return fail(l, LOGIN_ST_INITIATOR_ERROR,
				    "FirstBurstLength is greater than MaxBurstLength");
		p->first_burst = p->max_burst;
	}
	l->phase = LOGIN_DONE;
	return true;
}

/*
 * Sends the next part of our answer. If the initiator asked for a stage transition and nothing
 * prevents it, the response agrees.
 */
static bool respond(struct step *s, struct bhs_login_rsp *rsp, const char **text,
		    uint32_t *text_len)
{
	struct login *l = s->l;
	uint32_t n = l->out_len - l->out_pos;

	l->pending_text = n > LOGIN_PDU_TEXT_MAX;
	if (l->pending_text)
		n = LOGIN_PDU_TEXT_MAX;
	*text = l->out + l->out_pos;
	*text_len = n;
	l->out_pos += n;
	rsp->data_len = be24_of(n);
	if (l->pending_text) {
		rsp->flags |= LOGIN_CONTINUE;
		return true;
	}
	if (!s->transit || (l->stage == STAGE_SECURITY && auth_required(s) && !l->auth_done))
		return true;
	if (s->nsg == STAGE_FULL_FEATURE && !settle(s))
		return false;
	l->stage = s->nsg;
	rsp->flags |= LOGIN_TRANSIT | s->nsg;
	return true;
}

/*
 * Takes the text of one request with a valid header. *whole: the text was complete and has been
 * processed, or more of our answer is to be sent.
 */
static bool text_take(struct step *s, const void *data, uint32_t len, bool *whole)
{
	struct login *l = s->l;

	*whole = true;
	if (len > LOGIN_PDU_TEXT_MAX)
		return fail(l, LOGIN_ST_INITIATOR_ERROR,
			    "a login request with more than 8192 bytes of text");
	if (l->pending_text) {
		/* 6.2: until our answer is complete, the initiator may only ask for the rest. */
		if (len || s->more)
			return fail(l, LOGIN_ST_INITIATOR_ERROR,
				    "text before our answer was complete");
		return identify(s);
	}
	if (len > sizeof(l->in) - l->in_len)
		return fail(l, LOGIN_ST_NO_RESOURCES,
			    "the text is longer than a negotiation may be");
	if (len)
		memcpy(l->in + l->in_len, data, len);
	l->in_len += len;
	if (s->more) {
		/* A PDU without text would not make progress, so it is an error. */
		*whole = false;
		return len || fail(l, LOGIN_ST_INITIATOR_ERROR, "C bit without text");
	}
	l->out_len = l->out_pos = 0;
	s->out = (struct text_out){ .buf = l->out, .cap = sizeof(l->out) };
	if (!text_process(s))
		return false;
	l->out_len = s->out.len;
	l->in_len = 0;
	return true;
}

enum login_phase login_request(struct login *l, const struct login_env *env,
			       const struct bhs_login_req *req, const void *data, uint32_t len,
			       struct bhs_login_rsp *rsp, const char **text, uint32_t *text_len)
{
	struct step s = {
		.l = l,
		.env = env,
		.req = req,
		.transit = req->flags & LOGIN_TRANSIT,
		.more = req->flags & LOGIN_CONTINUE,
		.csg = req->flags >> 2 & 3,
		.nsg = req->flags & 3,
	};
	bool whole, ok;

	assert(data || !len);
	*text = NULL;
	*text_len = 0;
	rsp_init(l, req, rsp);
	if (l->phase == LOGIN_DONE)
		fail(l, LOGIN_ST_INVALID_REQUEST, "a login request after the login");
	ok = l->phase == LOGIN_GOING && check_header(&s) && check_sequence(&s) &&
	     text_take(&s, data, len, &whole) && (!whole || respond(&s, rsp, text, text_len));
	if (!ok) {
		assert(l->phase == LOGIN_FAILED);
		*text = NULL;
		*text_len = 0;
		rsp_init(l, req, rsp);
	}
	return l->phase;
}
