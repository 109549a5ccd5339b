/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by the files of the simulated initiators. A path is one nexus with at most one session. */
#ifndef TESTS_SIM_INITIATOR_H
#define TESTS_SIM_INITIATOR_H

#include "scsi/nexus.h"
#include "target/iscsi/pdu.h"
#include "tests/sim/sim.h"

enum { GIVEN = 256, SPARE = 8 };

/* A connection as the initiator sees it. */
struct link {
	struct link *next; /* all of the world */
	struct vsock *s;
	struct path *p;
	uint8_t *buf; /* data from the daemon that is not a complete PDU yet */
	size_t have, room;
	uint64_t last;	 /* time of the last delivery */
	bool dead;	 /* given up, by whichever side */
	bool mute;	 /* and the daemon does not know it */
	uint64_t parsed; /* bytes that left the daemon before those in buf */
};

enum path_state { PATH_DOWN, PATH_LOGIN, PATH_UP, PATH_LEAVING };

struct path {
	struct nexus nexus;
	char name[16];
	unsigned index, node;
	uint64_t key;
	enum path_state state;
	struct link *link, *old; /* true: the new session replaces an old one */
	uint32_t session;	 /* number of the session, grows */
	uint32_t cmdsn, maxcmdsn, expstatsn, itt;
	bool immediate, initial_r2t, fast_abort;
	uint32_t first_burst, max_burst, max_recv;
	unsigned active_on[LUNS];
	unsigned active;  /* commands that are not over */
	struct cmd *cmds; /* all of them, youngest first */
	struct {
		bool pending, consumed, blocks;
		uint32_t itt;
		uint8_t function;
		unsigned lun;
		struct cmd *cmd;
		uint64_t stream_end;
	} tmf;
	uint32_t spare[SPARE]; /* tags of aborted commands, to be used again */
	unsigned nspare;
	uint64_t logout_at;
	uint64_t up_at; /* when the daemon answered its login; 0: not yet */
	/* Crowded worlds, ahead.c */
	bool witness;	/* talks to it */
	bool mixed;	/* has read from it in this session */
	uint64_t asked; /* bytes of data asked for that the daemon has not read yet */
	struct {
		uint64_t end;
		uint32_t len;
	} given[GIVEN];
	unsigned given_head, given_tail;
};

/* initiator.c, for hosts.c */
void path_send(struct path *p, struct cmd *c);
void path_mute(struct path *p); /* the path dies, and the daemon does not notice */
bool initiators_quiet(void);

/* aborted.c */
void aborted_tags(struct path *p);
uint32_t aborted_tag(struct path *p); /* for the next command */
void aborted_window(const struct path *p, uint32_t exp, uint32_t max);

/* commands.c: makes one up. */
struct cmd *command_new(struct path *p);
/* A host's: it writes (or reads) a version of its blocks, whose content command_stamp() gives. */
struct cmd *command_look(struct path *p, unsigned lun, uint64_t lba); /* a read */
struct cmd *command_host(struct path *p, bool write, unsigned lun, uint64_t lba, uint64_t n,
			 uint64_t version);
void command_stamp(uint8_t *to, uint64_t version, uint64_t block);
void *command_alloc(size_t n); /* zeroed */
void command_span(struct cmd *c, uint64_t lba, uint64_t n);
uint64_t shared_blocks(unsigned lun); /* that all initiators use: the first ones */
void command_free(struct cmd *c);

#endif
