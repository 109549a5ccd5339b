/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scripted initiator of the directed cases. It sends what a case tells it to, answers R2Ts and
 * pings, and records when each answer arrived. Clients and requests live until the case ends. Times
 * are values of sim_now (ns), and 0 means "not yet".
 */
#ifndef TESTS_SIM_CLIENT_H
#define TESTS_SIM_CLIENT_H

#include "scsi/sense.h"
#include "target/iscsi/pdu.h"
#include "tests/sim/sim.h"

#define IQN "iqn.2026-11.com.example:"

/* One connection. */
struct client {
	/* A case may set these at any time. */
	bool ignores_pings;
	bool withholds_data; /* sends write data only in request_send_data() */
	bool stalled;	     /* reads from its socket only in client_receive() */
	uint8_t address[4];  /* IPv4; set it before time passes */

	uint64_t connected_at, closed_at; /* closed_at: by the daemon */
	uint64_t sent_at;		  /* its last bytes */
	uint64_t ping_at;		  /* the last ping of the daemon */
	unsigned pings;

	/* Private. */
	struct client *next;
	struct vsock *sock;
	struct request *pending;
	uint32_t itt, cmdsn, maxcmdsn, expstatsn;
	uint8_t *rx;
	size_t rx_arrived, rx_read, rx_room; /* bytes in rx */
};

/* A SCSI command, a task management function, a login or a logout. */
struct request {
	struct client *client;
	unsigned lun;
	uint8_t cdb[16];
	bool write, head_of_queue;
	uint8_t *data;
	uint32_t len;

	uint64_t sent_at, done_at;
	bool data_sent;	      /* its last R2T was answered */
	uint8_t status;	      /* SCSI status, status class of a login, or response code */
	uint32_t sense;	      /* key << 16 | ASC << 8 | ASCQ */
	uint32_t information; /* of the sense data */
	void (*done)(struct request *r); /* may be NULL */
	void *arg;

	/* Private. */
	struct request *next, *next_pending;
	uint32_t itt, cmdsn;
	struct bhs_r2t r2t; /* the last one */
	struct chap_login {
		char user[32], secret[32]; /* user "": no CHAP */
		uint8_t isid;
	} chap;
};

/* Connects and sends nothing. A connection that is refused has closed_at set. */
struct client *client_open(void);
/*
 * Sends a login request for the initiator IQN + name. more: further text keys, each followed by a
 * newline; without a SessionType it is a normal session with the target.
 */
struct request *client_send_login(struct client *c, const char *name, uint8_t isid,
				  const char *more);
/* The same, and it offers CHAP before None. The request ends with the last answer of the login. */
struct request *client_send_chap_login(struct client *c, const char *name, uint8_t isid,
				       const char *user, const char *secret);
/* Connects, logs in, and clears the unit attentions of LUNs 0 to luns - 1. */
struct client *client_login(const char *name, uint8_t isid, unsigned luns);
void client_send_raw(struct client *c, const void *bytes, size_t n);
/* Reads and handles up to n bytes that have arrived. */
void client_receive(struct client *c, size_t n);
/* task: the command for ABORT TASK, else NULL. */
struct request *client_tmf(struct client *c, uint8_t function, unsigned lun,
			   const struct request *task);
struct request *client_logout(struct client *c);
/* The client reads nothing any more. reset: the daemon is told. */
void client_vanish(struct client *c, bool reset);
/* Lets time pass until the daemon closes the connection, and returns that time. */
uint64_t client_wait_closed(struct client *c);
/* Closes all connections; and, when the daemon is gone, frees all clients and requests. */
void clients_close(void);
void clients_free(void);

/* A command with a zeroed buffer of len bytes. The caller completes the CDB, and sends it. */
struct request *request_new(struct client *c, unsigned lun, uint8_t opcode, bool write,
			    uint32_t len);
/* Sends r, or sends it again as a new command after it was answered. Returns r. */
struct request *request_send(struct request *r);
/* Answers the last R2T of r. */
void request_send_data(struct request *r);
/* Lets time pass until r is answered, and returns its status. Fails the case after ten minutes. */
uint8_t request_wait(struct request *r);

/* Each of these sends a command, and does not wait. fill: the value of each written byte. */
struct request *send_read(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks);
struct request *send_write(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks,
			   uint8_t fill);
struct request *send_write_same(struct client *c, unsigned lun, uint32_t lba, uint16_t blocks,
				uint8_t fill);
/* Unmaps so many ranges of 8 blocks, one every 16 blocks. */
struct request *send_unmap(struct client *c, unsigned lun, uint32_t lba, unsigned ranges);
struct request *send_flush(struct client *c, unsigned lun);
struct request *send_test_unit_ready(struct client *c, unsigned lun);
enum pr_action { REGISTER = 0, RESERVE = 1, PREEMPT = 4, PREEMPT_AND_ABORT = 5 };
/* The type is Write Exclusive, Registrants Only. */
struct request *send_pr_out(struct client *c, unsigned lun, enum pr_action action, uint64_t key,
			    uint64_t action_key);

/* For os.c: bytes have left the daemon; it has closed the connection. */
void client_input(struct client *c, const uint8_t *bytes, size_t n);
void client_closed(struct client *c);

#endif
