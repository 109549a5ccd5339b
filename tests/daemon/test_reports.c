/* SPDX-License-Identifier: Apache-2.0 */
/* What administrators are told of hosts' actions: lines of the log, counters, ages of commands. */
#include <string.h>

#include "tests/daemon/control.h"
#include "tests/pr/prcmd.h"

static const char files[] = "      - {lun: 0, name: q, type: witness, path: q.img, size: 16M}\n"
			    "      - {lun: 1, name: d, path: d.img, size: 16M}\n";

/* A new state directory has no journals yet, and that is no problem. */
static void test_no_false_warnings(void)
{
	daemon_start(NULL, files, NULL);
	for (unsigned i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(prout(wire_open(NULL, 2), PR_REGISTER_AND_IGNORE, 0, 0, 1, 0), 0);
		daemon_stop();
		CU_ASSERT_EQUAL(daemon_log_count("cannot be read"), 0);
		CU_ASSERT_EQUAL(daemon_log_count("cannot be written"), 0);
		/* On a slow machine, a LUN that takes over a second to open is an error. */
		CU_ASSERT_EQUAL(daemon_log_count("level=error"),
				daemon_log_count(", does not answer\""));
		if (!i)
			daemon_restart();
	}
}

static void test_witness_lines(void)
{
	struct wire *w;

	daemon_start(NULL, files, NULL);
	w = wire_open(NULL, 1);
	CU_ASSERT_EQUAL(prout(w, PR_REGISTER, 0, 0, 1, 0), 0);
	CU_ASSERT_EQUAL(prout(w, PR_RESERVE, TYPE_WERO, 1, 0, 0), 0);
	CU_ASSERT_EQUAL(daemon_log_await("event=witness_owner lun=q", 1), 1);
	daemon_stop();
	/* The journal has everything, the log only what concerns ownership. */
	CU_ASSERT_EQUAL(daemon_log_count("event=witness_registered"), 0);
}

static void test_refused_logins(void)
{
	daemon_start(NULL, NULL, NULL);
	CU_ASSERT_EQUAL(wire_login(wire_connect(), &(struct login_opts){ .target = WIRE_TARGET2 }),
			0x0203);
	CU_ASSERT_EQUAL(
		wire_login(wire_connect(), &(struct login_opts){ .keys = "TargetAlias=x\n" }),
		0x0200);
	daemon_stop();
	CU_ASSERT_EQUAL(daemon_log_count("status=0203 why=\"no such target\"\n"), 1);
	CU_ASSERT_EQUAL(daemon_log_count("only a target may send\" found=\"TargetAlias=x\"\n"), 1);
}

static bool metric_is(const char *lun, const char *function, unsigned n)
{
	char command[400];

	snprintf(command, sizeof(command),
		 "curl -sS --noproxy '*' http://127.0.0.1:%u/metrics | grep -F '\"%s\"' | "
		 "grep '\"%s\"} %u$' > /dev/null",
		 wire_daemon.port2, lun, function, n);
	return !system(command);
}

static void test_task_management_counters(void)
{
	static const uint8_t sent[] = {
		TMF_ABORT_TASK,	    TMF_ABORT_TASK_SET, TMF_ABORT_TASK_SET,
		TMF_CLEAR_TASK_SET, TMF_CLEAR_TASK_SET, TMF_CLEAR_TASK_SET
	};
	char top[100];
	struct wire *w;

	daemon_path(""); /* claims the ports */
	snprintf(top, sizeof(top), "metrics: {enabled: on, listen: \"127.0.0.1:%u\"}\n",
		 wire_daemon.port2);
	daemon_start(top, NULL, NULL);
	w = wire_open(NULL, 1);
	for (size_t i = 0; i < sizeof(sent); i++)
		CU_ASSERT(wire_tmf(w, sent[i], 0, 0x7777, 0) >= 0);
	CU_ASSERT(daemon_log_await("event=metrics", 1));
	CU_ASSERT(metric_is("m0", "abort_task", 1));
	CU_ASSERT(metric_is("m0", "abort_task_set", 2));
	CU_ASSERT(metric_is("m0", "clear_task_set", 3));
	daemon_stop();
}

static json_int_t oldest_us(const char *request, const char *list, size_t i)
{
	json_t *answer = ask(request);
	json_t *result = json_object_get(answer, "result");
	json_t *entry = json_array_get(json_object_get(result ? result : answer, list), i);
	json_t *value = json_object_get(entry, "oldest_us");
	const json_int_t us = value ? json_integer_value(value) : -1;

	json_decref(answer);
	return us;
}

/* A LUN shows the age of its own oldest command, and a session that of all its commands. */
static void test_oldest_command(void)
{
	enum { APART_US = 20000 };
	static const char luns[] = "{\"cmd\":\"lun list\"}";
	static uint8_t data[2][BLOCK];
	char text[2 * WIRE_PATH + 300];
	const char *hang = daemon_path("hang");
	struct io io[2];
	struct wire *w;
	json_int_t later;

	snprintf(text, sizeof(text),
		 "      - {lun: 0, name: a, backend: null, size: 1M, filters: "
		 "\"fault:op=read,hang,while=%s\"}\n"
		 "      - {lun: 1, name: b, backend: null, size: 1M, filters: "
		 "\"fault:op=read,hang,while=%s\"}\n",
		 hang, hang);
	daemon_start(NULL, text, NULL);
	w = wire_open(NULL, 2);
	daemon_touch("hang");
	for (uint16_t lun = 0; lun < 2; lun++) {
		io_read(&io[lun], lun, 0, 1, data[lun]);
		CU_ASSERT(io_start(w, &io[lun]) && wire_alive(w));
		CU_ASSERT(UNIT_AWAIT(oldest_us(luns, "luns", lun) >= APART_US));
	}
	later = oldest_us(luns, "luns", 1);
	CU_ASSERT(oldest_us(luns, "luns", 0) >= later + APART_US);
	CU_ASSERT(oldest_us("{\"cmd\":\"session list\"}", "sessions", 0) >= later + APART_US);
	daemon_remove("hang");
	CU_ASSERT(io_wait(&io[0], WIRE_MS) && io_wait(&io[1], WIRE_MS));
	daemon_stop();
}

UNIT_MAIN("daemon reports", UNIT(test_no_false_warnings), UNIT(test_witness_lines),
	  UNIT(test_refused_logins), UNIT(test_task_management_counters), UNIT(test_oldest_command))
