/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Persistent reservations as Windows uses them for cluster validation and for cluster disks. The
 * checks are tables of steps for hosts A (with a second path, A2), B and C. C registers only where
 * a step says so.
 */
#include "target/tools/doctor/doctor.h"

#define STEP(node, verb, keys, type, want, why) { node, V_##verb, keys, type, want, why, false }
#define SOFT(node, verb, keys, type, want, why) { node, V_##verb, keys, type, want, why, true }
#define END					{ 0, V_END, NULL, 0, 0, NULL, false }

enum { WE = 1, EA = 3, WE_RO = 5, EA_RO = 6, WE_AR = 7, EA_AR = 8 }; /* SPC-4 table 64 */

/* The usual state of a Windows cluster disk: A and B are registered, A holds type 5. */
#define CLUSTER                                                                  \
	STEP(A, REGISTER, "0a", 0, GOOD, "no node can register"),                \
		STEP(B, REGISTER, "0b", 0, GOOD, "no second node can register"), \
		STEP(A, RESERVE, "a", WE_RO, GOOD, "the disk cannot be brought online")

static const struct step registering[] = {
	STEP(A, KEYS, "", 0, GOOD, "our keys are registered before any node registers"),
	STEP(A, REGISTER, "0a", 0, GOOD, "no node can register"),
	STEP(C, KEYS, "a", 0, GOOD, "a node cannot see the registrations of others"),
	STEP(A, REGISTER, "0b", 0, CONFLICT,
	     "a node can change its key without giving the old one"),
	STEP(A, REGISTER, "xb", 0, CONFLICT, "the target accepts a wrong key"),
	STEP(A, REGISTER, "ab", 0, GOOD, "a node cannot change its key"),
	STEP(B, KEYS, "b", 0, GOOD, "the old key stays, or the new one is missing"),
	STEP(A, REGISTER, "ba", 0, GOOD, "a node cannot change its key"),
	STEP(C, REGISTER, "ac", 0, CONFLICT,
	     "a node that is not registered can use another node's key"),
	STEP(A, REGISTER, "a0", 0, GOOD, "a node cannot unregister"),
	STEP(A, KEYS, "", 0, GOOD, "a node stays registered after it unregistered"),
	STEP(A, REGISTER, "00", 0, GOOD, "the target refuses a second unregistration"),
	END,
};

static const struct step ignoring[] = {
	STEP(A, REGISTER_IGNORE, "0a", 0, GOOD, "Windows and fence_scsi cannot register"),
	STEP(B, REGISTER_IGNORE, "xb", 0, GOOD,
	     "the target does not ignore the RESERVATION KEY field"),
	STEP(A, REGISTER_IGNORE, "xc", 0, GOOD, "a registered node cannot change its key"),
	STEP(A, KEYS, "bc", 0, GOOD, "READ KEYS does not list each new key once"),
	STEP(A, REGISTER_IGNORE, "00", 0, GOOD, "a node cannot unregister"),
	STEP(B, REGISTER_IGNORE, "00", 0, GOOD, "a node cannot unregister"),
	STEP(C, REGISTER_IGNORE, "00", 0, GOOD, "a node without a registration cannot unregister"),
	STEP(A, KEYS, "", 0, GOOD, "a node stays registered after it unregistered"),
	END,
};

static const struct step unregistered[] = {
	STEP(A, REGISTER, "0a", 0, GOOD, NULL),
	STEP(C, RESERVE, "0", WE_RO, CONFLICT, "a node that never registered can reserve the disk"),
	STEP(C, RESERVE, "a", WE_RO, CONFLICT, "a node can use another node's key"),
	STEP(A, RESERVE, "x", WE_RO, CONFLICT, "the target accepts a wrong key"),
	STEP(A, HOLDER, "", 0, GOOD, "a refused RESERVE made a reservation"),
	STEP(C, RELEASE, "a", WE_RO, CONFLICT, "a node can use another node's key"),
	STEP(C, CLEAR, "a", 0, CONFLICT, "a node can use another node's key"),
	STEP(C, PREEMPT, "aa", WE_RO, CONFLICT, "a fenced node can take the disk back"),
	STEP(C, PREEMPT_ABORT, "aa", WE_RO, CONFLICT, "a fenced node can take the disk back"),
	STEP(A, KEYS, "a", 0, GOOD, "a refused command changed registrations"),
	END,
};

static const struct step reserving[] = {
	CLUSTER,
	STEP(C, HOLDER, "a", WE_RO, GOOD, "a node cannot see who holds the reservation"),
	STEP(A, RESERVE, "a", WE_RO, GOOD, "the owner cannot repeat its RESERVE"),
	STEP(A, RESERVE, "a", EA_RO, CONFLICT, "a second RESERVE can change the type"),
	STEP(B, RESERVE, "b", WE_RO, CONFLICT, "two nodes can reserve the disk"),
	STEP(C, HOLDER, "a", WE_RO, GOOD, "a refused RESERVE changed the reservation"),
	STEP(A, REGISTER, "a0", 0, GOOD, "the owner cannot unregister"),
	STEP(C, HOLDER, "", 0, GOOD, "the reservation stays although its holder unregistered"),
	STEP(B, TUR, "", 0, UA_RES_RELEASED,
	     "other nodes get no unit attention that the disk is free"),
	STEP(B, RESERVE, "b", WE_RO, GOOD, "the next node cannot reserve the disk"),
	END,
};

static const struct step access_5[] = {
	CLUSTER,
	STEP(A, WRITE, "", 0, GOOD, "the owner cannot write"),
	STEP(B, WRITE, "", 0, GOOD, "other nodes cannot write: no cluster shared volume"),
	STEP(C, WRITE, "", 0, CONFLICT, "a node that never registered can write"),
	STEP(A2, WRITE, "", 0, CONFLICT, "a path that is not registered can write"),
	STEP(C, READ, "", 0, GOOD, "a node cannot inspect the disk before it registers"),
	STEP(C, TUR, "", 0, GOOD, "a node cannot inspect the disk before it registers"),
	STEP(C, INQUIRY, "", 0, GOOD, "a node cannot inspect the disk before it registers"),
	STEP(C, CAPACITY, "", 0, GOOD, "a node cannot inspect the disk before it registers"),
	STEP(C, KEYS, "ab", 0, GOOD, "a node cannot inspect the disk before it registers"),
	STEP(C, REGISTER, "0c", 0, GOOD, "another node cannot register"),
	STEP(C, WRITE, "", 0, GOOD, "a node that registered cannot write"),
	STEP(C, REGISTER, "c0", 0, GOOD, "a node cannot unregister"),
	STEP(C, WRITE, "", 0, CONFLICT, "a node can still write after it unregistered"),
	END,
};

static const struct step access_types[] = {
	STEP(A, REGISTER, "0a", 0, GOOD, NULL),
	STEP(B, REGISTER, "0b", 0, GOOD, NULL),
	SOFT(A, RESERVE, "a", WE, GOOD, "RESERVE of type 1, write exclusive, fails"),
	SOFT(B, WRITE, "", 0, CONFLICT, "type 1: other registered nodes can write"),
	SOFT(B, READ, "", 0, GOOD, "type 1: other nodes cannot read"),
	SOFT(A, RELEASE, "a", WE, GOOD, "RELEASE of type 1 fails"),
	SOFT(A, RESERVE, "a", EA, GOOD, "RESERVE of type 3, exclusive access, fails"),
	SOFT(B, READ, "", 0, CONFLICT, "type 3: other registered nodes can read"),
	SOFT(A, RELEASE, "a", EA, GOOD, "RELEASE of type 3 fails"),
	SOFT(A, RESERVE, "a", EA_RO, GOOD,
	     "RESERVE of type 6, exclusive access - registrants only, fails"),
	SOFT(B, WRITE, "", 0, GOOD, "type 6: registered nodes cannot write"),
	SOFT(C, READ, "", 0, CONFLICT, "type 6: nodes without a registration can read"),
	SOFT(A, RELEASE, "a", EA_RO, GOOD, "RELEASE of type 6 fails"),
	SOFT(B, TUR, "", 0, UA_RES_RELEASED, "type 6: registered nodes get no unit attention"),
	SOFT(A, RESERVE, "a", WE_AR, GOOD,
	     "RESERVE of type 7, write exclusive - all registrants, fails"),
	SOFT(B, RELEASE, "b", WE_AR, GOOD,
	     "type 7: only one of the registered nodes can release it"),
	SOFT(A, TUR, "", 0, UA_RES_RELEASED, "type 7: registered nodes get no unit attention"),
	SOFT(B, RESERVE, "b", EA_AR, GOOD,
	     "RESERVE of type 8, exclusive access - all registrants, fails"),
	SOFT(A, HOLDER, "0", EA_AR, GOOD, "type 8: READ RESERVATION does not show key 0"),
	SOFT(C, READ, "", 0, CONFLICT, "type 8: nodes without a registration can read"),
	SOFT(A, RELEASE, "a", EA_AR, GOOD, "RELEASE of type 8 fails"),
	END,
};

static const struct step releasing[] = {
	CLUSTER,
	STEP(B, RELEASE, "b", WE_RO, GOOD, "the target refuses RELEASE by another registered node"),
	STEP(C, HOLDER, "a", WE_RO, GOOD, "another node can release the owner's reservation"),
	STEP(A, RELEASE, "x", WE_RO, CONFLICT, "the target accepts a wrong key"),
	SOFT(A, RELEASE, "a", EA_RO, BAD_RELEASE, "the target accepts RELEASE with a wrong type"),
	STEP(C, HOLDER, "a", WE_RO, GOOD, "a refused RELEASE ended the reservation"),
	STEP(A, RELEASE, "a", WE_RO, GOOD,
	     "the owner cannot release the disk: no planned failover"),
	STEP(C, HOLDER, "", 0, GOOD, "the reservation is still there"),
	STEP(B, TUR, "", 0, UA_RES_RELEASED,
	     "other nodes get no unit attention that the disk is free"),
	STEP(B, TUR, "", 0, GOOD, "the unit attention comes twice"),
	STEP(A, TUR, "", 0, GOOD, "the node that sent RELEASE gets a unit attention"),
	STEP(C, TUR, "", 0, GOOD, "a node without a registration gets a unit attention"),
	STEP(A, RELEASE, "a", WE_RO, GOOD, "the target refuses a second RELEASE"),
	STEP(A, KEYS, "ab", 0, GOOD, "RELEASE removed registrations"),
	STEP(C, WRITE, "", 0, GOOD, "a node cannot write although there is no reservation"),
	END,
};

static const struct step preempt_member[] = {
	CLUSTER,
	STEP(C, REGISTER, "0c", 0, GOOD, NULL),
	STEP(A, PREEMPT, "ab", WE_RO, GOOD, "the owner cannot fence a node"),
	STEP(A, KEYS, "ac", 0, GOOD, "the fenced node stays registered"),
	STEP(A, HOLDER, "a", WE_RO, GOOD, "fencing a member changed the reservation"),
	STEP(B, WRITE, "", 0, UA_REGS_PREEMPTED, "the fenced node gets no unit attention"),
	STEP(B, WRITE, "", 0, CONFLICT, "the fenced node can still write: data corruption"),
	STEP(B, PREEMPT, "ba", WE_RO, CONFLICT, "the fenced node can fence the owner"),
	STEP(C, TUR, "", 0, GOOD, "a node that was not fenced gets a unit attention"),
	STEP(A, TUR, "", 0, GOOD, "the node that sent PREEMPT gets a unit attention"),
	STEP(C, WRITE, "", 0, GOOD, "other nodes can no longer write"),
	END,
};

static const struct step preempt_holder[] = {
	CLUSTER,
	STEP(B, PREEMPT, "ba", WE_RO, GOOD, "no node can take over from a dead owner"),
	STEP(C, HOLDER, "b", WE_RO, GOOD,
	     "the reservation did not move to the node that sent PREEMPT"),
	STEP(C, KEYS, "b", 0, GOOD, "the old owner stays registered"),
	STEP(A, WRITE, "", 0, UA_REGS_PREEMPTED, "the old owner gets no unit attention"),
	STEP(A, WRITE, "", 0, CONFLICT, "the old owner can still write: data corruption"),
	STEP(A, RESERVE, "a", WE_RO, CONFLICT, "the old owner can take the disk back"),
	STEP(B, WRITE, "", 0, GOOD, "the new owner cannot write"),
	END,
};

static const struct step preempt_wrong[] = {
	CLUSTER,
	STEP(A, PREEMPT, "ax", WE_RO, CONFLICT,
	     "PREEMPT of a key that no node has succeeds: the loser of a race believes it won"),
	SOFT(A, PREEMPT, "a0", WE_RO, BAD_PARAMETER,
	     "the target accepts PREEMPT of key 0 with type 5"),
	STEP(A, PREEMPT, "xb", WE_RO, CONFLICT, "the target accepts a wrong key"),
	STEP(C, PREEMPT, "0b", WE_RO, CONFLICT, "a node that is not registered can fence"),
	STEP(A, KEYS, "ab", 0, GOOD, "a refused PREEMPT removed registrations"),
	STEP(A, HOLDER, "a", WE_RO, GOOD, "a refused PREEMPT changed the reservation"),
	STEP(B, TUR, "", 0, GOOD, "a refused PREEMPT caused a unit attention"),
	END,
};

static const struct step clearing[] = {
	CLUSTER,
	STEP(B, CLEAR, "x", 0, CONFLICT, "the target accepts a wrong key"),
	STEP(C, CLEAR, "0", 0, CONFLICT, "a node that is not registered can clear"),
	STEP(B, CLEAR, "b", 0, GOOD, "Clear-ClusterDiskReservation fails"),
	STEP(C, KEYS, "", 0, GOOD, "registrations are still there"),
	STEP(C, HOLDER, "", 0, GOOD, "the reservation is still there"),
	STEP(A, TUR, "", 0, UA_RES_PREEMPTED, "registered nodes get no unit attention"),
	STEP(A, TUR, "", 0, GOOD, "the unit attention comes twice"),
	STEP(B, TUR, "", 0, GOOD, "the node that sent CLEAR gets a unit attention"),
	STEP(C, TUR, "", 0, GOOD, "a node without a registration gets a unit attention"),
	STEP(C, WRITE, "", 0, GOOD, "a node cannot write although there is no reservation"),
	END,
};

/*
 * The order of MS-CSVP: CLEAR old reservations, REGISTER, RESERVE, then PREEMPT or RELEASE. The
 * texts name the method of MS-CSVP that would fail.
 */
static const struct step validation[] = {
	STEP(A, REGISTER_IGNORE, "0a", 0, GOOD, "CprepDiskPRRegister"),
	STEP(A, CLEAR, "a", 0, GOOD, "CprepDiskPRClear"),
	STEP(A, HOLDER, "", 0, GOOD, "CprepDiskIsPRPresent"),
	STEP(A, REGISTER_IGNORE, "0a", 0, GOOD, "CprepDiskPRRegister"),
	STEP(A, RESERVE, "a", WE_RO, GOOD, "CprepDiskPRReserve"),
	STEP(A, HOLDER, "a", WE_RO, GOOD, "CprepDiskIsPRPresent: 2, held by this node"),
	STEP(B, HOLDER, "a", WE_RO, GOOD, "CprepDiskIsPRPresent: 1, held by another"),
	STEP(B, WRITE, "", 0, CONFLICT, "CprepDiskRawWrite by a node without a key"),
	STEP(B, REGISTER_IGNORE, "0b", 0, GOOD, "CprepDiskPRRegister"),
	STEP(B, WRITE, "", 0, GOOD, "CprepDiskRawWrite by a node with a key"),
	STEP(B, KEYS, "ab", 0, GOOD, "CprepDiskFindKey3"),
	STEP(B, PREEMPT, "ba", WE_RO, GOOD, "CprepDiskPRPreempt"),
	STEP(A, WRITE, "", 0, UA_REGS_PREEMPTED, "CprepDiskRawWrite by the node that lost"),
	STEP(A, WRITE, "", 0, CONFLICT, "CprepDiskRawWrite by the node that lost"),
	STEP(A, REGISTER_IGNORE, "0a", 0, GOOD, "CprepDiskPRRegister"),
	STEP(A, RESERVE, "a", WE_RO, CONFLICT, "CprepDiskPRReserve against an owner"),
	STEP(B, RELEASE, "b", WE_RO, GOOD, "CprepDiskPRRelease"),
	STEP(A, TUR, "", 0, UA_RES_RELEASED, "the other node gets no unit attention"),
	STEP(A, RESERVE, "a", WE_RO, GOOD, "CprepDiskPRReserve after a release"),
	STEP(A, RELEASE, "a", WE_RO, GOOD, "CprepDiskPRRelease"),
	STEP(B, TUR, "", 0, UA_RES_RELEASED, "the other node gets no unit attention"),
	STEP(B, REGISTER, "b0", 0, GOOD, "CprepDiskPRUnRegister"),
	STEP(A, REGISTER, "a0", 0, GOOD, "CprepDiskPRUnRegister"),
	STEP(C, KEYS, "", 0, GOOD, "registrations stay after the validation"),
	END,
};

/* Each path registers by itself. All paths of a node use the same key. */
static const struct step two_paths[] = {
	STEP(A, REGISTER_IGNORE, "0a", 0, GOOD, NULL),
	STEP(A2, REGISTER_IGNORE, "0a", 0, GOOD, "a second path cannot register the same key"),
	STEP(B, REGISTER_IGNORE, "0b", 0, GOOD, NULL),
	STEP(B, KEYS, "aab", 0, GOOD, "READ KEYS does not list the key once for each path"),
	STEP(A, RESERVE, "a", WE_RO, GOOD, NULL),
	STEP(A2, WRITE, "", 0, GOOD, "the second path cannot write"),
	STEP(A, DROP, "", 0, GOOD, NULL),
	STEP(A2, WRITE, "", 0, GOOD, "when the first path fails, the second one cannot write"),
	STEP(B, HOLDER, "a", WE_RO, GOOD, "when the first path fails, the reservation is gone"),
	STEP(A, LOGIN, "", 0, GOOD, "the path cannot log in again"),
	STEP(A, WRITE, "", 0, GOOD, "a path that logged in again cannot write"),
	STEP(B, PREEMPT, "ba", WE_RO, GOOD, "the node cannot be fenced"),
	STEP(B, KEYS, "b", 0, GOOD, "one path of the fenced node stays registered"),
	STEP(A, WRITE, "", 0, UA_REGS_PREEMPTED, "the first path gets no unit attention"),
	STEP(A2, WRITE, "", 0, UA_REGS_PREEMPTED, "the second path gets no unit attention"),
	STEP(A, WRITE, "", 0, CONFLICT, "the fenced node can write through its first path"),
	STEP(A2, WRITE, "", 0, CONFLICT, "the fenced node can write through its second path"),
	END,
};

#define SESSION_ENDS(how)                                                                        \
	CLUSTER, STEP(A, how, "", 0, GOOD, NULL),                                                \
		STEP(B, KEYS, "ab", 0, GOOD, "the owner's registration ended with its session"), \
		STEP(B, HOLDER, "a", WE_RO, GOOD,                                                \
		     "the reservation ended with the owner's session"),                          \
		STEP(C, WRITE, "", 0, CONFLICT,                                                  \
		     "any node can write while the owner is disconnected"),                      \
		STEP(A, LOGIN, "", 0, GOOD, "the owner cannot log in again"),                    \
		STEP(A, KEYS, "ab", 0, GOOD, "the owner's login removed its registration"),      \
		STEP(A, WRITE, "", 0, GOOD, "the owner cannot write after it logged in again"),  \
		STEP(A, RESERVE, "a", WE_RO, GOOD, "the owner cannot repeat its RESERVE"), END

static const struct step connection_cut[] = { SESSION_ENDS(DROP) };
static const struct step logged_out[] = { SESSION_ENDS(LOGOUT) };

/* A node is fenced while it is disconnected. After its next login it must not write. */
static const struct step fenced_away[] = {
	CLUSTER,
	STEP(B, DROP, "", 0, GOOD, NULL),
	STEP(A, PREEMPT, "ab", WE_RO, GOOD, "a disconnected node cannot be fenced"),
	STEP(A, KEYS, "a", 0, GOOD, "a disconnected node stays registered after it was fenced"),
	STEP(B, LOGIN, "", 0, GOOD, "the node cannot log in again"),
	STEP(B, WRITE, "", 0, CONFLICT, "a node that was fenced while disconnected can write"),
	STEP(B, RESERVE, "b", WE_RO, CONFLICT,
	     "a node that was fenced while disconnected can reserve"),
	END,
};

#define CLAUSE_LOSS "SPC-4 5.13.1: persistent reservations are not released by I_T nexus loss"

/* clang-format off */
const struct check checks_pr[] = {
	{ "pr-register", "nodes register, change their key, unregister",
	  "SPC-4 5.13.7, 6.16; MS-CSVP 3.4.4.9 CprepDiskPRRegister3",
	  "REGISTER adds, changes and removes one registration and checks the key.",
	  "Nodes cannot join or leave the cluster.", NEED_ALONE, NULL, registering },
	{ "pr-register-ignore", "REGISTER AND IGNORE EXISTING KEY ignores the old key",
	  "SPC-4 5.13.7; MS-CSVP 3.2.4.16 CprepDiskPRRegister",
	  "The target ignores the RESERVATION KEY field, also if the node is not registered.",
	  "Windows and fence_scsi cannot register.", NEED_ALONE, NULL, ignoring },
	{ "pr-unregistered", "a node without a registration or with a wrong key changes nothing",
	  "SPC-4 5.13.7, 5.13.11", "Every service action ends with RESERVATION CONFLICT.",
	  "A fenced node can fence the others. After any status but RESERVATION CONFLICT Windows "
	  "and Linux retry instead of giving up.", NEED_ALONE, NULL, unregistered },
	{ "pr-reserve", "only one node can reserve the disk",
	  "SPC-4 5.13.9; MS-CSVP 3.2.4.18 CprepDiskPRReserve",
	  "One RESERVE succeeds. The holder may repeat it. READ RESERVATION shows the holder.",
	  "The disk comes online on no node, or on two.", NEED_ALONE, NULL, reserving },
	{ "pr-access", "type 5 lets registered nodes write and all nodes read",
	  "SPC-4 5.13.1, table 65; SBC-3 table 13",
	  "Only writes of nodes without a registration end with RESERVATION CONFLICT.",
	  "Cluster shared volumes fail, or fenced nodes can write.", NEED_ALONE, NULL, access_5 },
	{ "pr-types", "reservations of the other types", "SPC-4 5.13.1, tables 64 and 65",
	  "Types 1, 3, 6, 7 and 8 allow and refuse access as their tables say.",
	  "Windows and fence_scsi use type 5 only; mpathpersist and guests may use others.",
	  NEED_ALONE, NULL, access_types },
	{ "pr-release", "only the owner can release, and the others get a unit attention",
	  "SPC-4 5.13.11.2.2; MS-CSVP 3.2.4.19 CprepDiskPRRelease",
	  "RELEASE by others changes nothing. After the owner's, the others get 2Ah/04h once.",
	  "Planned failover does not work.", NEED_ALONE, NULL, releasing },
	{ "pr-preempt-member", "the owner fences a member",
	  "SPC-4 5.13.11.2.4 to .6; MS-CSVP 3.4.4.11 CprepDiskPRPreempt3",
	  "Only the member's registration ends. It gets 2Ah/05h, then RESERVATION CONFLICT.",
	  "A node outside the cluster keeps writing: data corruption.", NEED_ALONE, NULL,
	  preempt_member },
	{ "pr-preempt-holder", "a node takes over from the owner",
	  "SPC-4 5.13.11.2.4 to .6; MS-CSVP 3.2.4.23 CprepDiskPRPreempt",
	  "One PREEMPT ends the owner's registration and moves the reservation.",
	  "No failover after the owner fails.", NEED_ALONE, NULL, preempt_holder },
	{ "pr-preempt-wrong", "PREEMPT of an unknown key is refused", "SPC-4 5.13.11.2.4",
	  "If no node is registered with the key, PREEMPT ends with RESERVATION CONFLICT.",
	  "In a split cluster both sides believe that they have fenced the other.", NEED_ALONE,
	  NULL, preempt_wrong },
	{ "pr-clear", "CLEAR removes everything",
	  "SPC-4 5.13.11.2.7; MS-CSVP 3.2.4.24 CprepDiskPRClear",
	  "All registrations and the reservation end. Other registered nodes get 2Ah/03h once.",
	  "Disks of a former cluster cannot be used again.", NEED_ALONE, NULL, clearing },
	{ "pr-validation", "the command sequence of Windows' cluster validation",
	  "MS-CSVP 3.2.4.15 to 3.2.4.24, 3.4.4.9 to 3.4.4.15",
	  "Two nodes register, clear, reserve, read, preempt, release and unregister.",
	  "\"Validate SCSI-3 Persistent Reservation\" fails. Microsoft then gives no support.",
	  NEED_ALONE, NULL, validation },
	{ "pr-two-paths", "two paths of a host share a key", "SPC-4 5.13.7, 6.15.2",
	  "Each path has its own registration. PREEMPT of the key removes both.",
	  "With MPIO or multipath a node loses the disk when one path fails, or a fenced node can "
	  "write through its other path.", NEED_ALONE, NULL, two_paths },
	{ "pr-session-loss", "registrations stay after a lost connection", CLAUSE_LOSS,
	  "After a reconnect the registration and the reservation are as before.",
	  "A short network failure takes the disk from its owner: its writes fail, or fenced nodes "
	  "can write.", NEED_ALONE, NULL, connection_cut },
	{ "pr-logout", "registrations stay after a logout", CLAUSE_LOSS,
	  "After logout and login the registration and the reservation are as before.",
	  "A host loses the disk when its initiator service restarts, and a guest with its own "
	  "session when it migrates.", NEED_ALONE, NULL, logged_out },
	{ "pr-fenced-away", "a node that is fenced while disconnected cannot write later",
	  "SPC-4 5.13.11.2.4",
	  "PREEMPT also removes the registration of a node without a session.",
	  "A node that hung and was fenced overwrites the new owner's data when it resumes.",
	  NEED_ALONE, NULL, fenced_away },
	{ 0 },
};
/* clang-format on */
