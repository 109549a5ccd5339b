/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reloads that would harm hosts: another disk behind a LUN that is in use or reserved is refused,
 * and sessions from addresses that are no longer allowed end.
 */
#include <string.h>

#include "tests/daemon/control.h"
#include "tests/pr/prcmd.h"

enum { KEY = 0x1234, BLOCKS = 8, CONFIG_MAX = 4096 };

static const char luns[] = "      - {lun: 0, name: d0, path: d0.img, size: 16M}\n"
			   "      - {lun: 1, name: d1, path: d1.img, size: 16M}\n";

/* Edits of the configuration that put another disk, or none, behind LUN 0. */
static const struct edit {
	const char *from, *to;
} other_disks[] = {
	{ "d0.img", "other.img" },
	{ "path: d0.img", "backend: memory" },
	{ "lun: 0", "lun: 2" },
	{ "name: d0", "name: d0, block_size: 4096" },
	{ "name: d0", "name: d0, uuid: 5b7e1c1e-54a2-4b6f-9a55-0b7f1e3f9d10" },
	{ "name: d0", "name: d0, naa: 30000001000000AB" },
	{ "name: d0", "name: d0, serial: other" },
	{ "name: d0", "name: d0, t10_id: other" },
	{ "      - {lun: 0", "      # {lun: 0" },
};

/* Replaces the first `from` in the daemon's configuration file. */
static void config_replace(const char *from, const char *to)
{
	char text[CONFIG_MAX] = "";
	FILE *f = fopen(wire_daemon.config, "re");
	const char *at;

	if (!f || !fread(text, 1, sizeof(text) - 1, f) || fclose(f))
		abort();
	at = strstr(text, from);
	f = fopen(wire_daemon.config, "we");
	if (!at || !f ||
	    fprintf(f, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from)) < 0 || fclose(f))
		abort();
}

/* Whether a reload with these members is answered with this code and, if given, this text. */
static bool reload_says(const char *members, const char *code, const char *text)
{
	char request[100];
	json_t *answer;
	char *dump;
	bool as_said;

	(void)snprintf(request, sizeof(request), "{\"cmd\":\"reload\"%s}", members);
	answer = ask(request);
	dump = json_dumps(answer, 0);
	as_said = !strcmp(ask_code(answer), code) && (!text || strstr(dump, text));
	if (!as_said)
		printf("    %s: expected %s (%s), got %s\n", request, code, text ? text : "", dump);
	free(dump);
	json_decref(answer);
	return as_said;
}

static void each_other_disk(const char *members, const char *code, const char *text)
{
	for (size_t i = 0; i < sizeof(other_disks) / sizeof(other_disks[0]); i++) {
		const struct edit *e = &other_disks[i];

		config_replace(e->from, e->to);
		if (!reload_says(members, code, text)) {
			printf("    wrong answer to a reload with \"%s\"\n", e->to);
			CU_FAIL_FATAL("wrong answer to a reload");
		}
		config_replace(e->to, e->from);
	}
}

/* Starts a daemon with new disks and returns a session that has written to LUN 0. */
static struct wire *start_and_write(void)
{
	static uint8_t data[BLOCKS * BLOCK];
	struct wire *w;
	struct io io;

	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 1);
	fill_blocks(data, 0, BLOCKS, 1);
	io_write(&io, 0, 0, BLOCKS, data);
	CU_ASSERT_FATAL(io_good(w, &io));
	return w;
}

static bool reads_its_data(struct wire *w)
{
	static uint8_t data[BLOCKS * BLOCK];
	struct io io;

	io_read(&io, 0, 0, BLOCKS, data);
	return io_good(w, &io) && same_blocks(data, 0, BLOCKS, 1);
}

static void log_out(struct wire *w)
{
	CU_ASSERT_EQUAL(wire_logout(w, 0, 0), 0);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	wire_close(w);
}

static void test_disk_in_use(void)
{
	struct wire *w = start_and_write();

	each_other_disk("", "refused", "hosts use it");
	each_other_disk(",\"force\":true", "refused", "hosts use it");
	CU_ASSERT(reads_its_data(w));
	daemon_stop();
}

static void test_reserved_without_session(void)
{
	struct wire *w = start_and_write();

	CU_ASSERT_FATAL(!prout(w, PR_REGISTER, 0, 0, KEY, 0));
	CU_ASSERT_FATAL(!prout(w, PR_RESERVE, TYPE_EA, KEY, 0, 0));
	log_out(w);
	each_other_disk(",\"force\":true", "refused", "a host has a reservation");
	w = wire_open(&(struct login_opts){ .isid = 9 }, 1);
	CU_ASSERT_FALSE(reads_its_data(w)); /* the fence stands */
	CU_ASSERT(reads_its_data(wire_open(NULL, 1)));
	daemon_stop();
}

static void test_unused_disk_needs_force(void)
{
	log_out(start_and_write());
	each_other_disk("", "refused", "force");
	each_other_disk(",\"force\":true,\"dry_run\":true", "ok", NULL);
	CU_ASSERT(reads_its_data(wire_open(NULL, 1)));
	daemon_stop();
}

static void test_portal_networks_narrowed(void)
{
	struct wire *kept, *ended;
	char top[300];

	(void)daemon_path(""); /* claims the ports */
	(void)snprintf(
		top, sizeof(top),
		"portals:\n  - {name: a, listen: \"127.0.0.1:%u\", group: 1}\n"
		"  - {name: b, listen: \"127.0.0.1:%u\", group: 2, networks: [127.0.0.0/8]}\n",
		wire_daemon.port, wire_daemon.port2);
	daemon_start(top, NULL, NULL);
	kept = wire_open(NULL, 1);
	ended = wire_connect_to("127.0.0.1", wire_daemon.port2);
	CU_ASSERT_FATAL(ended && !wire_login(ended, &(struct login_opts){ .isid = 2 }));
	/* Narrower, but the session's address is still in it. */
	config_replace("127.0.0.0/8", "127.0.0.0/24");
	CU_ASSERT(reload_says("", "ok", NULL));
	CU_ASSERT(wire_alive(ended));
	config_replace("127.0.0.0/24", "127.0.1.0/24");
	CU_ASSERT_FATAL(reload_says("", "refused", "would end"));
	CU_ASSERT(wire_alive(ended));
	CU_ASSERT(reload_says(",\"force\":true", "ok", NULL));
	CU_ASSERT(wire_closed(ended, WIRE_MS));
	CU_ASSERT(tur_good(kept, 0));
	daemon_stop();
}

UNIT_MAIN("daemon reload guards", UNIT(test_disk_in_use), UNIT(test_reserved_without_session),
	  UNIT(test_unused_disk_needs_force), UNIT(test_portal_networks_narrowed))
