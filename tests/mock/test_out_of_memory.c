/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each allocation site that a daemon reaches from its start to its stop fails once, one in each
 * run (alloc.h). The daemon may refuse to start, refuse a command or a reload, close a connection,
 * or end on purpose. It must not crash, hang, or answer wrongly, and if it goes on, everything must
 * work afterwards. $HOLDFASTD has to be the daemon of this folder.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire_impl.h"
#include "tests/mock/alloc.h"
#include "tests/pr/prcmd.h"

enum { BLOCKS = 4, PERIODIC_MS = 600 };

static struct alloc_faults *faults;
static bool gateway;
static bool arm_after_start; /* no allocation fails before a host has used the LUN */
static unsigned runs;
static struct wire *holder; /* the session that stays logged in; or NULL */

static void shell(const char *command)
{
	char text[WIRE_PATH + 200];

	snprintf(text, sizeof(text), "cd '%s' && %s", wire_daemon.dir, command);
	CU_ASSERT_EQUAL_FATAL(system(text), 0);
}

static void config_write(bool more)
{
	const char *d = wire_daemon.dir;
	FILE *f = fopen(wire_daemon.config, "we");

	if (!f)
		abort();
	fprintf(f, "state_dir: %s/state\ncontrol: %s/control.sock\nreactors: 2\n", d, d);
	daemon_write_top(f, gateway ? "" : "pr_retain: standard\n");
	fprintf(f, "portals: [{name: a, listen: \"127.0.0.1:%u\", group: 1}]\n", wire_daemon.port);
	if (gateway)
		fprintf(f, "cluster: {name: c, gateway: g, pool: p, ceph_conf: %s/ceph/conf}\n", d);
	fprintf(f, "targets:\n  - name: " WIRE_TARGET "\n    luns:\n      - {lun: 0, name: d, ");
	if (gateway)
		fprintf(f, "backend: rbd, image: d, ceph_conf: %s/ceph/conf, size: 1M}\n", d);
	else
		fprintf(f, "path: d.img, size: 1M, type: witness}\n");
	if (more)
		fprintf(f, "  - name: " WIRE_TARGET2 "\n    luns:\n"
			   "      - {lun: 0, name: more, backend: null, size: 1M}\n");
	if (fclose(f))
		abort();
}

/* Each start follows a loss of power. False: the daemon has ended before it was ready. */
static bool start(void)
{
	const uint64_t end = wire_now() + WIRE_MS;
	const char *program;
	char boot[40];

	config_write(false);
	if (gateway) /* one that remembers the LUN creates no new image */
		shell("rm -rf ceph state/cluster-c.served && mkdir ceph && touch ceph/conf && "
		      "echo 1000000 > clock");
	remove(wire_daemon.log);
	snprintf(boot, sizeof(boot), "%08x-0000-0000-0000-000000000000", ++runs);
	wire_daemon.pid = fork();
	if (!wire_daemon.pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		setenv("HOLDFAST_BOOT_ID", boot, 1);
		program = getenv("HOLDFASTD");
		if (program && freopen(wire_daemon.log, "a", stderr))
			execl(program, "holdfastd", "--config", wire_daemon.config, (char *)NULL);
		_exit(127);
	}
	while (daemon_alive() && !daemon_log_count("state=ready")) {
		CU_ASSERT_FATAL(wire_now() < end);
		wire_sleep(5);
	}
	return daemon_alive();
}

/* ---- what hosts and administrators do. Each step returns false if it was refused. ------------ */

/* A command that is not answered stays listed in its connection, so it is not on the stack. */
static struct prout cmd;

/* Repeats the command as a host does. */
static uint32_t send_cmd(struct wire *w)
{
	const uint64_t end = wire_now() + WIRE_MS;
	const struct io io = cmd.io;

	for (;;) {
		uint32_t result = io_run(w, &cmd.io) ? io_result(&cmd.io) : RES_NONE;

		CU_ASSERT(result != ST_CHECK); /* without sense data */
		if (result == RES_NONE)
			return result;
		if (wire_now() > end) {
			printf("    the last answer: %#x\n", result);
			CU_FAIL("the command is never executed");
			return result;
		}
		if (result == ST_BUSY || result == ST_FULL || io_key(&cmd.io) == 2)
			wire_sleep(10);
		else if (io_key(&cmd.io) != KEY_ATTENTION)
			return result;
		if (daemon_log_count("out of memory: it is not"))
			return RES_NONE;
		cmd.io = io;
	}
}

static bool pr_out(struct wire *w, uint8_t action, uint64_t key, uint64_t other)
{
	uint32_t result;

	prout_set(&cmd, 0, action, TYPE_WERO, key, other, 0);
	result = send_cmd(w);
	/* A conflict would mean that an earlier command got GOOD, but had no effect. */
	CU_ASSERT(result != RES_CONFLICT);
	return !result;
}

static struct wire *login(uint8_t isid)
{
	struct wire *w = wire_connect();

	return w && !wire_login(w, &(struct login_opts){ .isid = isid }) ? w : NULL;
}

static bool fence(struct wire *a, struct wire *b)
{
	static uint8_t data[BLOCK];
	static uint64_t keys; /* each is new, so that a lost registration shows */
	const uint64_t key_a = ++keys, key_b = ++keys;
	uint32_t result;

	if (!pr_out(a, PR_REGISTER_AND_IGNORE, 0, key_a) ||
	    !pr_out(b, PR_REGISTER_AND_IGNORE, 0, key_b) ||
	    !pr_out(a, PR_PREEMPT_AND_ABORT, key_a, key_b) || !pr_out(a, PR_RESERVE, key_a, 0))
		return false;
	io_write(&cmd.io, 0, 0, 1, data);
	result = send_cmd(b);
	CU_ASSERT(result != 0);
	return result == RES_CONFLICT;
}

static bool write_and_read(struct wire *w)
{
	static uint8_t data[BLOCKS * BLOCK];

	fill_blocks(data, 0, BLOCKS, runs);
	io_write(&cmd.io, 0, 0, BLOCKS, data);
	cmd.io.no_imm = cmd.io.no_unsol = true;
	if (send_cmd(w))
		return false;
	memset(data, 0, sizeof(data));
	io_read(&cmd.io, 0, 0, BLOCKS, data);
	if (send_cmd(w))
		return false;
	CU_ASSERT(same_blocks(data, 0, BLOCKS, runs));
	return true;
}

/* By signal, because ask() fails the test if the daemon ends meanwhile. */
static bool reload(bool more)
{
	const uint64_t end = wire_now() + WIRE_MS;
	const unsigned done = daemon_log_count("event=reload ");
	const unsigned ended = daemon_log_count("event=reload");

	config_write(more);
	kill(wire_daemon.pid, SIGHUP);
	while (daemon_alive() && daemon_log_count("event=reload") == ended) {
		CU_ASSERT_FATAL(wire_now() < end);
		wire_sleep(5);
	}
	return daemon_log_count("event=reload ") > done;
}

static bool use(void)
{
	struct wire *a = login(1), *b = a ? login(2) : NULL;

	holder = a;
	return b && fence(a, b) && write_and_read(a) &&
	       wire_tmf(a, TMF_LU_RESET, 0, ISCSI_TAG_NONE, 0) == TMF_RSP_COMPLETE &&
	       daemon_alive() && reload(true) && write_and_read(a) && !wire_logout(b, 0, 0);
}

/* ---- runs ------------------------------------------------------------------------------------ */

static bool exited(int status)
{
	return WIFEXITED(wire_daemon.status) && WEXITSTATUS(wire_daemon.status) == status;
}

/* The daemon asks its hosts to log out, and would then wait 1.5 s for them. */
static void stop(void)
{
	struct pollfd request = { .fd = holder ? holder->fd : -1, .events = POLLIN };

	if (daemon_alive())
		kill(wire_daemon.pid, SIGTERM);
	CU_ASSERT(request.fd < 0 || poll(&request, 1, WIRE_STOP_MS) == 1);
	wire_close_all();
	CU_ASSERT_FATAL(daemon_wait(WIRE_STOP_MS));
}

/* Returns whether the daemon has behaved. */
static bool run(void)
{
	bool works;

	faults->armed = !arm_after_start;
	if (!start())
		return !arm_after_start && !faults->armed && (exited(1) || exited(ALLOC_EXIT));
	if (arm_after_start) {
		struct wire *first = login(3);

		CU_ASSERT_FATAL(first && write_and_read(first));
		faults->armed = true;
	}
	works = use();
	if (!works && faults->armed)
		return false;
	if (gateway) /* for what it does once a second */
		shell("echo 1001000 > new && mv new clock");
	for (unsigned ms = 0; gateway && faults->armed && ms < PERIODIC_MS; ms += 10)
		wire_sleep(10);
	/* The failure may have come in the background, or may leave a LUN closed. */
	if (!faults->armed)
		works = use() || daemon_log_count("out of memory: it is not");
	stop();
	return exited(ALLOC_EXIT) || (works && exited(0));
}

static void each_site(void)
{
	const unsigned before = faults->nfailed;

	do {
		const unsigned failures = CU_get_number_of_failures();
		const bool good = run() && CU_get_number_of_failures() == failures;

		if (!good) {
			const struct alloc_site site =
				faults->armed ? (struct alloc_site){}
					      : faults->failed[faults->nfailed - 1];

			printf("    wait status %#x after a failure at %#lx in %#lx; the log:\n",
			       (unsigned)wire_daemon.status, site.call, site.outer);
			(void)fflush(stdout);
			shell("tail -n 12 log");
		}
		CU_ASSERT(good);
		daemon_stop();
	} while (!faults->armed);
	printf("    %u sites\n", faults->nfailed - before);
	CU_ASSERT(faults->nfailed > before && faults->nfailed < ALLOC_SITES);
}

static void test_server(void)
{
	const int fd = open(daemon_path("faults"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	CU_ASSERT_FATAL(fd >= 0 && !ftruncate(fd, sizeof(*faults)));
	faults = mmap(NULL, sizeof(*faults), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	CU_ASSERT_FATAL(faults != MAP_FAILED);
	setenv("MOCK_ALLOC", daemon_path("faults"), 1);
	close(fd);
	each_site();
}

/* A site that the start reaches, too, has other consequences once hosts wait for an answer. */
static void test_server_after_its_start(void)
{
	faults->nfailed = 0;
	arm_after_start = true;
	each_site();
	arm_after_start = false;
}

static void test_gateway(void)
{
	gateway = true;
	daemon_remove("state/host-luns"); /* its host has seen the server's disk at that number */
	setenv("MOCK_CLOCK", daemon_path("clock"), 1);
	each_site();
}

UNIT_MAIN("out of memory", UNIT(test_server), UNIT(test_server_after_its_start), UNIT(test_gateway))
