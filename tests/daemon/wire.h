/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An iSCSI initiator on raw sockets for tests, and a daemon to talk to. It sends exactly what a
 * test wants, right or wrong. It checks in every PDU that it receives what must always hold (RFC
 * 7143): StatSN has no gaps, ExpCmdSN and MaxCmdSN never decrease, DataSN, R2TSN, offsets, burst
 * lengths and F bits are right, digests are right, and padding is zero. Anything else is a
 * violation: it is printed and fails the running test.
 *
 * Single-threaded. Times are in milliseconds. In a sanitizer build (WIRE_SLOW=N) every time-out is
 * N times as long.
 *
 * The test or the daemon may stand still for seconds at any point. So a test waits for events, and
 * sets no upper limit on time but WIRE_MS. Where a fixed time-out of the daemon may end a wait, the
 * test accepts that outcome only after the time-out, counted from before its cause.
 */
#ifndef TESTS_DAEMON_WIRE_H
#define TESTS_DAEMON_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "target/iscsi/pdu.h"
#include "tests/unit/unit.h"

#define WIRE_TARGET    "iqn.2026-11.com.example:t1"
#define WIRE_TARGET2   "iqn.2026-11.com.example:t2"
#define WIRE_INITIATOR "iqn.2026-11.com.example:host"

enum {
	WIRE_MS = 60000,      /* guard against hangs: for what must arrive */
	WIRE_QUIET_MS = 150,  /* how long to wait for what must not arrive */
	WIRE_STOP_MS = 60000, /* guard against hangs: from SIGTERM to the daemon's end */
	WIRE_PATH = 240,
	BLOCK = 512,
	ATTR_UNTAGGED = 0,
	ATTR_SIMPLE = 1,
	ATTR_ORDERED = 2,
	ATTR_HEAD = 3,
	ATTR_ACA = 4,
	/* SAM-4 statuses */
	ST_GOOD = 0x00,
	ST_CHECK = 0x02,
	ST_BUSY = 0x08,
	ST_CONFLICT = 0x18,
	ST_FULL = 0x28,
	ST_ABORTED = 0x40,
	KEY_ILLEGAL = 5,
	KEY_ATTENTION = 6,
	KEY_ABORTED = 0xb,
	KEY_MISCOMPARE = 0xe,
};

/* ---- the daemon ------------------------------------------------------------------------------ */

struct daemon {
	int pid;	      /* 0: not running */
	int status;	      /* from waitpid, when it has ended */
	uint16_t port, port2; /* port2 is only used by tests with portals of their own */
	char dir[WIRE_PATH - 40], config[WIRE_PATH], log[WIRE_PATH];
	const char *option; /* of holdfastd at its next starts, or NULL */
};
extern struct daemon wire_daemon;

/*
 * Starts holdfastd with a configuration: `top` are lines for the top level of the file, `luns` the
 * lines for the LUNs of the first target (each " - {lun: ...}\n"), and `more` further lines after
 * them. Any of them may be NULL (luns: one LUN of 64 MiB in memory). Stops a daemon that still
 * runs. Returns when the daemon accepts logins. If it does not, an assertion fails and the function
 * does not return.
 */
void daemon_start(const char *top, const char *luns, const char *more);
/*
 * Writes `top` as daemon_start does, for tests that write their own configuration: the login and
 * NOP time-outs become an hour, unless `top` sets them in a line "limits: {...}".
 */
void daemon_write_top(FILE *f, const char *top);
/* Starts it again with the same files, after daemon_stop or daemon_wait. */
void daemon_restart(void);
/*
 * Sends SIGTERM and asserts that the daemon ends with status 0 and that no sanitizer reported
 * anything.
 */
void daemon_stop(void);
/*
 * Waits until the daemon has ended. True: it ended in time, and wire_daemon.status has its status.
 */
bool daemon_wait(unsigned ms);
/* Whether the daemon still runs. Does not wait. */
bool daemon_alive(void);
/* The path of a file in the daemon's directory; create it; remove it (for the filters' while=). */
const char *daemon_path(const char *name);
void daemon_touch(const char *name);
void daemon_remove(const char *name);
/* How often the log contains this text. */
unsigned daemon_log_count(const char *text);
/*
 * The same, but waits until the log contains it n times or WIRE_MS are over, because a thread of
 * its own writes the log.
 */
unsigned daemon_log_await(const char *text, unsigned n);

/* A clock in milliseconds; the factor for slow builds; a pause. */
uint64_t wire_now(void);
unsigned wire_slow(void);
void wire_sleep(unsigned ms);

/* ---- connections ----------------------------------------------------------------------------- */

struct pdu {
	union {
		uint8_t b[BHS_LEN];
		struct bhs h;
		struct bhs_scsi_cmd cmd;
		struct bhs_scsi_rsp rsp;
		struct bhs_tmf_req tmf;
		struct bhs_tmf_rsp tmf_rsp;
		struct bhs_data_out out;
		struct bhs_data_in in;
		struct bhs_r2t r2t;
		struct bhs_async async;
		struct bhs_text_req text;
		struct bhs_text_rsp text_rsp;
		struct bhs_login_req login;
		struct bhs_login_rsp login_rsp;
		struct bhs_logout_req logout;
		struct bhs_logout_rsp logout_rsp;
		struct bhs_reject reject;
		struct bhs_nop_out nop_out;
		struct bhs_nop_in nop_in;
	};
	const uint8_t *data; /* received: valid until the next receive on this connection */
	uint32_t len;
};

struct io;

struct wire {
	int fd;
	struct wire *next_open;
	bool full_feature, hdigest, ddigest, fast_abort;
	uint32_t cmdsn;	    /* the next to send */
	uint32_t expstatsn; /* the next one expected */
	bool statsn_known;
	uint32_t expcmdsn, maxcmdsn; /* the highest seen */
	uint32_t itt;		     /* the last used */
	uint16_t tsih, cid;
	uint8_t isid[6];
	/* negotiated */
	uint32_t max_send, max_recv, first_burst, max_burst, max_r2t;
	bool initial_r2t, immediate;
	/* makes the digest of the next PDU wrong */
	bool break_hdigest, break_ddigest;
	size_t chunk;	/* not 0: send everything in pieces of this many bytes */
	bool no_pong;	/* do not answer the target's pings */
	unsigned pings; /* received from the target */
	unsigned violations;
	struct io *ios; /* under way */
	uint8_t *rx;
	size_t rx_have, rx_room, rx_used;
	bool eof;
};

struct login_opts {
	const char *initiator,
		*target; /* NULL: WIRE_INITIATOR, WIRE_TARGET; "": the key is not sent */
	bool discovery;
	uint8_t isid; /* last byte of the ISID */
	uint16_t tsih, cid;
	uint32_t cmdsn;
	bool digests;	  /* offers CRC32C for both */
	const char *keys; /* more keys, each followed by a newline */
};

/* Connects. NULL if the connection is refused; no assertion fails. */
struct wire *wire_connect(void);
/* The same to another numeric address, IPv4 or IPv6, and port. */
struct wire *wire_connect_to(const char *host, uint16_t port);
/* Closes and frees a connection, or does nothing for NULL. daemon_stop closes all. */
void wire_close(struct wire *w);
/* RST instead of FIN. */
void wire_kill(struct wire *w);
/*
 * Logs in on a connection. Returns status class << 8 | detail, or -1 if the connection ended or no
 * answer came.
 */
int wire_login(struct wire *w, const struct login_opts *o);
/*
 * Connects, logs in and asserts success; o may be NULL. Consumes the power-on unit attentions of
 * LUNs 0..luns-1.
 */
struct wire *wire_open(const struct login_opts *o, unsigned luns);

/*
 * Sends a PDU. Fills in the data segment length, padding and digests; the caller sets everything
 * else. False when the connection is gone.
 */
bool wire_send(struct wire *w, struct pdu *p, const void *data, uint32_t len);
bool wire_send_ahs(struct wire *w, struct pdu *p, const void *ahs, uint32_t ahs_len,
		   const void *data, uint32_t len);
bool wire_send_raw(struct wire *w, const void *bytes, size_t len);
/*
 * Receives the next PDU unchanged. Returns 1, 0 if none came in time, or -1 if the connection has
 * ended.
 */
int wire_recv(struct wire *w, struct pdu *p, unsigned ms);
/*
 * The same, but handles PDUs for an io under way (stores Data-In, answers R2Ts, notes the status),
 * answers the target's pings, and returns 2 for both.
 */
int wire_pump(struct wire *w, struct pdu *p, unsigned ms);
/*
 * Calls wire_pump until a PDU with this opcode arrives that belongs to no io. Other PDUs that
 * belong to no io fail the test.
 */
bool wire_expect(struct wire *w, uint8_t opcode, struct pdu *p, unsigned ms);
/* Checks that nothing arrives and the connection stays open. */
bool wire_quiet(struct wire *w, unsigned ms);
/* Checks that the target closes the connection. Ignores PDUs before that. */
bool wire_closed(struct wire *w, unsigned ms);
/* Sends a ping that acknowledges up to before expstatsn. Returns whether the target answers it. */
bool wire_ping(struct wire *w, uint32_t expstatsn);
/* The same, for all that came. */
bool wire_alive(struct wire *w);
/* Waits until one of the connections has data. Returns its index, or -1. */
int wire_poll(struct wire **w, unsigned n, unsigned ms);

/* ---- commands -------------------------------------------------------------------------------- */

enum { IO_R2TS = 64 };

struct io {
	/* set by the caller */
	uint16_t lun;
	uint8_t cdb[16];
	uint8_t attr; /* ATTR_ */
	uint32_t edtl;
	bool rd, wr, immediate; /* R, W and I bits */
	uint8_t *buf;		/* edtl bytes */
	bool no_imm;		/* sends no immediate data even though it may */
	bool no_unsol;		/* sends no unsolicited data: sets F in the command */
	bool manual;		/* R2Ts are kept in r2t[], not answered */
	bool keep_cmdsn;	/* uses cmdsn below instead of the connection's */
	bool keep_itt;
	/* set by the library */
	struct wire *w;
	struct io *next;
	uint32_t itt, cmdsn;
	uint32_t sent; /* unsolicited bytes, immediate included */
	bool started, done;
	uint8_t response, status, flags;
	uint32_t residual, expdatasn;
	uint8_t sense[256];
	uint32_t sense_len;
	uint32_t got;		       /* bytes of Data-In */
	uint32_t datain_pdus, r2ts;    /* counts */
	uint32_t burst, longest_burst; /* Data-In bytes in the current sequence */
	bool status_in_data;
	uint32_t solicited; /* end of what R2Ts have asked for */
	unsigned open_r2ts, most_r2ts;
	struct bhs_r2t r2t[IO_R2TS]; /* manual */
	unsigned nr2t;
	uint64_t ended; /* wire_now() */
};

void io_read(struct io *io, uint16_t lun, uint32_t lba, uint16_t blocks, void *buf); /* READ (10) */
void io_write(struct io *io, uint16_t lun, uint32_t lba, uint16_t blocks,
	      void *buf); /* WRITE (10) */
void io_caw(struct io *io, uint16_t lun, uint32_t lba, uint8_t blocks,
	    void *buf);						    /* COMPARE AND WRITE */
void io_tur(struct io *io, uint16_t lun);			    /* TEST UNIT READY */
void io_sense(struct io *io, uint16_t lun, void *buf, uint8_t len); /* REQUEST SENSE */
/* Sends the command and its unsolicited data. */
bool io_start(struct wire *w, struct io *io);
/* Waits until the command has ended. False: it did not end in time, or the connection ended. */
bool io_wait(struct io *io, unsigned ms);
/* Starts the command and waits for it. True when it ended, with any status. */
bool io_run(struct wire *w, struct io *io);
/* The same, but true only if the status is GOOD without a residual. */
bool io_good(struct wire *w, struct io *io);
/* Forgets a command that will not end because it was aborted. Later PDUs for it are violations. */
void io_forget(struct io *io);
/* Sense key and ASC/ASCQ of what was returned; 0 and 0 without sense. */
uint8_t io_key(const struct io *io);
uint16_t io_asc(const struct io *io);
/* Waits until n of its R2Ts have arrived. */
bool io_await_r2ts(struct io *io, unsigned n);
/* Sends one Data-Out PDU of an io. */
bool io_data_out(struct io *io, uint32_t ttt, uint32_t datasn, uint32_t off, uint32_t len,
		 bool final);
/* Answers one R2T completely. */
bool io_answer(struct io *io, const struct bhs_r2t *r);

/* Sends TEST UNIT READY while it is GOOD. Returns ASC/ASCQ of the unit attention, or 0 for none. */
uint16_t wire_await_attention(struct wire *w, uint16_t lun);

/* Sends a task management function and returns its response, or -1 if none came. */
int wire_tmf(struct wire *w, uint8_t function, uint16_t lun, uint32_t rtt, uint32_t refcmdsn);
/* Only sends it, and returns its ITT. */
uint32_t wire_tmf_send(struct wire *w, uint8_t function, uint16_t lun, uint32_t rtt,
		       uint32_t refcmdsn);
/* Sends a logout and returns the response code, or -1. */
int wire_logout(struct wire *w, uint8_t reason, uint16_t cid);
uint32_t wire_next_itt(struct wire *w);
void wire_lun(uint8_t b[8], uint16_t lun);

/* Fills blocks with content that contains their LBA and a stamp, and compares it. */
void fill_blocks(uint8_t *buf, uint32_t lba, uint32_t blocks, uint32_t stamp);
bool same_blocks(const uint8_t *buf, uint32_t lba, uint32_t blocks, uint32_t stamp);

#endif
