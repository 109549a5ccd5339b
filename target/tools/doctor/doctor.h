/* SPDX-License-Identifier: Apache-2.0 */
/*
 * holdfast doctor sends to a LUN the commands that clusters send, and reports the answers. One
 * thread calls all functions. Data from the target is not trusted: check the length of each answer
 * before you read it.
 *
 * Each file calls only files before it in this order: cdb*.c, answer.c, print.c, verdict.c; io.c;
 * expect.c; clean.c; steps.c; checks_*.c; main.c.
 */
#ifndef TARGET_DOCTOR_H
#define TARGET_DOCTOR_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct iscsi_context;
struct doctor;

enum {
	DATA_MAX = 65536,	 /* bytes of one answer or one write */
	SCRATCH_MAX = 512 << 10, /* bytes of the LUN that the checks may overwrite */
	FOREIGN_MAX = 64,	 /* keys of other initiators that are remembered */
	NODES = 16,		 /* sessions at most */
	TOKEN_LEN = 512,	 /* bytes of a ROD token */
};

/* ---- one command (io.c, cdb.c) --------------------------------------------------------------- */

/* A command to send. The functions of cdb.c make it, with a description in text. */
struct cdb {
	uint8_t cdb[16];
	uint8_t len;
	uint32_t in, out;    /* bytes to receive, bytes to send */
	const uint8_t *data; /* the bytes to send; cmd_start() copies them */
	uint8_t param[552];  /* a parameter list, sent if data is NULL */
	char text[120];
};

enum how {
	HOW_STATUS,  /* the target answered with a status */
	HOW_TIMEOUT, /* no answer within the time limit; the session was ended */
	HOW_LOST,    /* the connection was lost, or there was none */
	HOW_STOPPED, /* Ctrl-C */
};

struct answer {
	enum how how;
	uint8_t status, key, asc, ascq; /* SAM-5 5.3.1; sense data only with CHECK CONDITION */
	uint64_t info;			/* its INFORMATION, valid or not; 0 if there is none */
	uint32_t len;			/* bytes of data */
	const uint8_t *data;		/* valid until the node's next command */
	double ms;
};

/* One of our initiators. It keeps its name and ISID when its session ends. */
struct node {
	struct doctor *d;
	struct iscsi_context *ctx; /* NULL: not logged in */
	const char *label, *portal;
	char name[224];
	uint32_t isid;	  /* low 24 bits of a random-format ISID */
	uint64_t key;	  /* the reservation key; all paths of a host share it */
	bool r2t_only;	  /* log in with InitialR2T=Yes and ImmediateData=No */
	bool paused;	  /* do not read from the target, so R2Ts stay unanswered */
	bool broken;	  /* the connection failed; the next turn ends the session */
	int login;	  /* -1 while a request is running, then a libiscsi status */
	bool discovery;	  /* a discovery session */
	bool found;	  /* discovery listed the target */
	unsigned targets; /* how many targets discovery listed */
	struct cmd *cmds;
	uint8_t in[DATA_MAX];
};

/* A command or task management function. The caller that started it calls cmd_free(). */
struct cmd {
	struct cmd *next;
	struct node *node;
	struct cdb cdb;
	struct answer a;
	void *task; /* the struct scsi_task of libiscsi */
	uint8_t *in, *out;
	int64_t start_us;
	bool done, counted;
};

/* Ends all waits early, except in the cleanup. Set by a signal, or if the output is closed. */
extern volatile int doctor_stop;

int64_t now_us(void);
/* Runs the event loop of all sessions for ms milliseconds. */
void doctor_wait(struct doctor *d, unsigned ms);

/*
 * Logs in with the node's name and ISID. Returns false with the reason in d->why. The other
 * sessions are served meanwhile.
 */
bool node_login(struct node *n);
/*
 * Sends TEST UNIT READY until no unit attention comes. Returns how many came, or -1 if they do not
 * end. *first (may be NULL) gets the ASC and ASCQ of the first one, or 0.
 */
int node_settle(struct node *n, uint16_t *first);
void node_logout(struct node *n); /* with a Logout PDU */
void node_drop(struct node *n);	  /* closes the connection without a logout */
/*
 * Asks for SendTargets=All (RFC 7143 appendix C) in a discovery session. Sets n->found and
 * n->targets. Returns false if there was no answer.
 */
bool node_discover(struct node *n);
/* Runs the event loop until the target has sent so many bytes to a paused node, or for ms. */
void node_wait_unread(struct node *n, unsigned bytes, unsigned ms);
/* Whether the target has closed its connection. */
bool node_closed(struct node *n);

/* Sends a command and waits for its answer. Both are added to the check's transcript. */
struct answer node_do(struct node *n, const struct cdb *c);
struct cmd *cmd_start(struct node *n, const struct cdb *c);
/*
 * ABORT TASK for the command victim, and LOGICAL UNIT RESET. a.status is the response (RFC 7143
 * 11.6.1).
 */
struct cmd *cmd_abort_task(struct node *n, const struct cmd *victim);
struct cmd *cmd_lun_reset(struct node *n);
/*
 * Waits until the command has ended. With ms > 0 it returns after that many milliseconds at the
 * latest, and the command goes on. With ms == 0 the time limit counts: a command that exceeds it
 * ends its session.
 */
void cmd_wait(struct cmd *c, unsigned ms);
void cmd_free(struct cmd *c);

struct cdb cdb_tur(void);
struct cdb cdb_inquiry(int page, uint16_t len); /* page -1: the standard data */
struct cdb cdb_report_luns(uint32_t len);
struct cdb cdb_capacity10(void);
struct cdb cdb_capacity16(void);
struct cdb cdb_mode_sense6(uint8_t page);
struct cdb cdb_mode_sense10(uint8_t page);
struct cdb cdb_rtpg(void);
struct cdb cdb_read(uint64_t lba, uint16_t blocks, uint32_t block);
struct cdb cdb_write(uint64_t lba, uint16_t blocks, uint32_t block, const uint8_t *data, bool fua);
struct cdb cdb_sync(void);
struct cdb cdb_unmap(uint64_t lba, uint32_t blocks);
struct cdb cdb_write_same(uint64_t lba, uint16_t blocks, uint32_t block, const uint8_t *data,
			  bool unmap);
struct cdb cdb_compare_write(uint64_t lba, uint8_t blocks, uint32_t block, const uint8_t *data);
struct cdb cdb_orwrite(uint64_t lba, uint16_t blocks, uint32_t block, const uint8_t *data);

enum pr_in { PRIN_KEYS, PRIN_RESERVATION, PRIN_CAPABILITIES, PRIN_FULL_STATUS };
enum pr_out {
	PROUT_REGISTER,
	PROUT_RESERVE,
	PROUT_RELEASE,
	PROUT_CLEAR,
	PROUT_PREEMPT,
	PROUT_PREEMPT_ABORT,
	PROUT_REGISTER_IGNORE,
};
enum { PR_APTPL = 1, PR_ALL_TG_PT = 4, PR_SPEC_I_PT = 8 }; /* byte 20 of the parameter list */

struct cdb cdb_pr_in(enum pr_in sa, uint16_t len);
struct cdb cdb_pr_out(enum pr_out sa, uint8_t type, uint64_t key, uint64_t sa_key, uint8_t flags);

/* Copy offload (cdb_copy.c). `offset` is in blocks. */
struct cdb cdb_populate_token(uint32_t list_id, uint64_t lba, uint32_t blocks);
struct cdb cdb_write_token(uint32_t list_id, const uint8_t token[TOKEN_LEN], uint32_t offset,
			   uint64_t lba, uint32_t blocks);
struct cdb cdb_token_information(uint32_t list_id);
/* Within one LU. designator: a designation descriptor of VPD page 83h, at most 24 bytes. */
struct cdb cdb_extended_copy(const uint8_t *designator, uint32_t block, uint64_t from, uint64_t to,
			     uint16_t blocks);

/* ---- checks ---------------------------------------------------------------------------------- */

enum verdict { PASS, SKIPPED, WARN, FAIL };

enum {			 /* what a check needs; without it the check is skipped */
       NEED_WRITES = 1,	 /* --allow-writes */
       NEED_ALONE = 2,	 /* no other initiator is registered, because the check could disturb it */
       NEED_RESTART = 4, /* --restart */
};

struct check {
	const char *name, *title;
	const char *clause;  /* the standard or program that demands it */
	const char *asks;    /* what the target must do */
	const char *meaning; /* what a failure means for a Hyper-V or KVM cluster */
	unsigned needs;
	void (*run)(struct doctor *d);
	const struct step *steps; /* used if run is NULL: see steps.c */
};

/* Each table ends with an empty row. */
extern const struct check checks_disk[], checks_data[], checks_pr[], checks_fence[], checks_copy[];
extern const struct check checks_arbitration[], checks_abort[], checks_session[], checks_last[];

/* One line of a transcript. */
struct line {
	char node[8], sent[120], answer[100];
	double ms;
};

struct result {
	const struct check *check;
	enum verdict verdict;
	char text[600]; /* the first problem, the reason for a skip, or a measured value */
	struct line *lines;
	unsigned nlines;
	double seconds;
	bool untested; /* it failed because the LUN was unavailable, so `meaning` does not apply */
};

struct doctor {
	/* the command line */
	const char *url, *second, *initiator;
	bool writes, foreign_ok, json, json_lines, verbose, real_time, blank_only;
	uint64_t drop_key; /* of a killed run, or 0 */
	unsigned limit_ms;
	const char *only, *restart;
	/* the target */
	char portal[256], portal2[256], target[256], user[256], password[256];
	char target_user[256], target_password[256];
	char discovery_user[256], discovery_password[256];
	int lun;
	char why[600]; /* the reason for the last failure */
	/* the LUN */
	uint64_t blocks;
	uint32_t block;		 /* bytes */
	uint64_t scratch;	 /* the first LBA that checks may overwrite */
	uint32_t scratch_blocks; /* 0: the LUN is too small */
	uint8_t *saved;		 /* their old content; NULL before the first write */
	bool dirty;		 /* the old content must be restored */
	bool ports_differ;	 /* the two portals belong to two target ports */
	int sibling;		 /* another LUN of the target, or -1 */
	uint64_t foreign[FOREIGN_MAX];
	unsigned nforeign;
	bool foreign_reserved;
	const char *in_use; /* --blank-only: why hosts may be using the LUN, or NULL */
	/* us */
	struct node nodes[NODES];
	uint64_t mark;	    /* the first 6 bytes of our keys */
	bool cleaning;	    /* the cleanup is running; Ctrl-C does not stop it */
	unsigned failed[2]; /* logins that failed, through the first and the second portal */
	unsigned timeouts;  /* commands, logins and checks that timed out */
	double pr_ms_max;   /* the longest time that a PR command took */
	char pr_ms_what[120];
	char last_answer[100]; /* the answer to the last READ KEYS or READ RESERVATION */
	/* the check that is running */
	struct result *now;
};

enum { A, A2, B, C, MAIN_NODES }; /* A2: the second path of host A */

/* ---- results (verdict.c) --------------------------------------------------------------------- */

/*
 * Set the verdict of the current check, unless it is worse already. The first text of the worst
 * verdict is kept.
 */
void check_fail(struct doctor *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void check_warn(struct doctor *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void check_skip(struct doctor *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds a measured value, which is shown if the check passes. */
void check_note(struct doctor *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds a line to the transcript of the current check. */
void check_line(struct doctor *d, const char *node, const char *sent, const char *answer,
		double ms);

/* ---- expected answers (answer.c, expect.c) --------------------------------------------------- */

enum want {
	GOOD,
	CONFLICT,
	UA_REGS_PREEMPTED, /* 2Ah/05h */
	UA_RES_RELEASED,   /* 2Ah/04h */
	UA_RES_PREEMPTED,  /* 2Ah/03h */
	BAD_RELEASE,	   /* 5h 26h/04h */
	BAD_PARAMETER,	   /* 5h 26h/xx */
	ILLEGAL,	   /* 5h */
	ATTENTION,	   /* 6h */
	ANY,
};

bool answer_is(const struct answer *a, enum want want);
const char *want_text(enum want want);
const char *answer_text(const struct answer *a, char out[100]);
/*
 * Returns whether the answer is the expected one. If not, the check fails with a text that has the
 * command, the answer, the expected answer and why (may be NULL).
 */
bool expect(struct node *n, const struct cdb *c, const struct answer *a, enum want want,
	    const char *why);
/* node_do() and expect(). */
bool node_expect(struct node *n, const struct cdb *c, enum want want, const char *why);
uint64_t key_of(const struct doctor *d, char letter);
bool key_is_ours(const struct doctor *d, uint64_t key);

bool pr_do(struct node *n, enum pr_out sa, uint8_t type, uint64_t key, uint64_t sa_key,
	   enum want want);
/* READ KEYS. Stores the keys that are ours in keys[max]. Returns their number, or -1 on failure. */
int pr_keys(struct node *n, uint64_t *keys, unsigned max, uint32_t *generation);
bool pr_holder(struct node *n, uint64_t *key, uint8_t *type); /* type 0: no reservation */

/* ---- state of the LUN (clean.c) -------------------------------------------------------------- */

/*
 * Call before the first check. Logs in and finds out the size of the LUN, the registrations of
 * others and other LUNs. Returns false with the reason in d->why.
 */
bool clean_survey(struct doctor *d);
/*
 * Call before each check. Logs in all main nodes, removes our registrations and fetches all unit
 * attentions. Returns false with the reason in d->why.
 */
bool clean_start(struct doctor *d);
/* With --blank-only, sets d->in_use if a host has begun to use the LUN since the survey. */
void clean_recheck(struct doctor *d);
/*
 * Call at the end, also after Ctrl-C. Unregisters, restores the scratch blocks and logs out, on any
 * path that works. What cannot be restored is kept in a file. Returns false if something stayed, or
 * if that is unknown, with the reason in d->why.
 */
bool clean_end(struct doctor *d);
/*
 * The scratch blocks, which the checks may overwrite. scratch_save() keeps their old content in
 * memory; scratch_fill() calls it before the first write. Both return false if a command failed,
 * which also fails the check, and if writes are not allowed.
 */
bool scratch_save(struct doctor *d);
bool scratch_fill(struct node *n, uint8_t pattern);
/* Write or read all scratch blocks: SCRATCH_MAX bytes. They fail as scratch_fill() does. */
bool scratch_write(struct node *n, uint8_t *data);
bool scratch_read(struct node *n, uint8_t *data);
/* Returns whether all scratch blocks have this pattern. *found gets the first other byte. */
bool scratch_is(struct node *n, uint8_t pattern, uint8_t *found);
/* Returns a checksum of the scratch blocks, or 0 when the check failed. */
uint64_t scratch_sum(struct node *n);

/* ---- checks that are tables (steps.c) -------------------------------------------------------- */

enum verb { /* rows of a table in steps.c */
	    V_END,
	    V_TUR,
	    V_REGISTER,
	    V_REGISTER_IGNORE,
	    V_RESERVE,
	    V_RELEASE,
	    V_CLEAR,
	    V_PREEMPT,
	    V_PREEMPT_ABORT,
	    V_KEYS,   /* READ KEYS must list exactly these keys of ours, in any order */
	    V_HOLDER, /* READ RESERVATION must show this key and type; "" for no reservation */
	    V_WRITE,  /* writes a scratch block; without --allow-writes a WRITE of length 0 */
	    V_READ,
	    V_INQUIRY,
	    V_CAPACITY,
	    V_DROP, /* closes the connection without a logout */
	    V_LOGOUT,
	    V_LOGIN, /* also fetches all unit attentions */
};

/* Keys are letters: a, b and c are the hosts' keys, x is a key that nobody has, 0 is zero. */
struct step {
	uint8_t node, verb;
	const char *keys; /* reservation key and service action key; see also V_KEYS, V_HOLDER */
	uint8_t type, want;
	const char *why; /* the problem, if the answer is another one */
	bool soft;	 /* another answer is a warning, not a failure */
};

void steps_run(struct doctor *d, const struct step *s);

/* ---- output (print.c) ------------------------------------------------------------------------ */

extern const char *const verdict_names[];
/* Replaces everything but printable ASCII by '?', because the target may send any bytes. */
void printable(char *s);
void print_result(const struct doctor *d, const struct result *r);
void print_summary(const struct doctor *d, const struct result *r, unsigned n, double seconds);
void print_json(const struct doctor *d, const struct result *r, unsigned n, double seconds);
void print_json_line(const char *name, json_t *value); /* {name: value}; takes over the value */
void print_json_error(const struct doctor *d);	       /* only d->why */

#endif
