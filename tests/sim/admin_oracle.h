/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The oracle of the administration worlds: rules 20 to 22 of README.md. It follows what each host
 * believes and what each session may do, and calls fail() when a command breaks a rule.
 */
#ifndef TESTS_SIM_ADMIN_ORACLE_H
#define TESTS_SIM_ADMIN_ORACLE_H

#include <jansson.h>

#include "tests/sim/admin_model.h"

void admin_oracle_start(const struct model *m);
/* The configuration that is in force. */
const struct model *admin_model(void);

/* Hosts. Each has one session at a time, and begins a login only after the last one has ended. */
void admin_login_begins(unsigned host, struct credentials presented);
void admin_login_answered(unsigned host, bool accepted);
void admin_session_ends(unsigned host, bool logout);
/* The disk that the host believes to be behind a number, or NONE. */
int admin_belief(unsigned host, unsigned number);
/* A scan has found a disk behind a number for which the host has no device yet. */
void admin_learns(unsigned host, unsigned number, int disk);

/* A read or write for a number that has a belief. Returns its ID. */
uint32_t admin_command_sent(unsigned host, unsigned number, bool write);
/* A write changes this disk, or a read was answered with its data. */
void admin_command_reached(uint32_t id, int disk);

/* A reload begins; puts its configuration in force, unless it is refused; and returns. */
void admin_reload_begins(const struct model *next, bool force);
void admin_reload_switches(void);
void admin_reload_returns(const json_t *result);
/* The daemon was killed. Work that began so many ns ago or later may not have been done. */
void admin_daemon_killed(uint64_t unsaved_ns);

#endif
