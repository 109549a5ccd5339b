/* SPDX-License-Identifier: Apache-2.0 */
/* holdfast-doctor: reads the command line and runs the checks. */
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include <iscsi/iscsi.h>

#include "target/tools/doctor/doctor.h"
#include "target/tools/doctor/options.h"

enum {
	EXIT_FAILED = 1,
	EXIT_USAGE = 2,
	EXIT_INTERRUPTED = 130,
	TIMEOUTS_MAX = 4,
	LIMIT_DEFAULT_S = 10,
	LIMIT_MAX_S = 600,
	ISCSI_PORT = 3260
};

static const struct check *const groups[] = {
	checks_disk,	    checks_data,  checks_pr,	  checks_fence, checks_copy,
	checks_arbitration, checks_abort, checks_session, checks_last,
};
enum { NGROUPS = sizeof(groups) / sizeof(groups[0]), CHECKS_MAX = 128 };

/* ---- the command line ------------------------------------------------------------------------ */

static void usage(FILE *out)
{
	fputs("usage: holdfast doctor [OPTIONS] iscsi://[USER%-@]HOST[:PORT]/TARGET/LUN\n"
	      "       holdfast doctor [OPTIONS] [--socket PATH] [--force] LUN\n\n"
	      "Tests whether a LUN of any iSCSI target is suitable for clusters. It sends the\n"
	      "commands that Windows and Linux clusters send, and explains incorrect responses.\n"
	      "Run it only on a LUN that is not in use. The second form tests a LUN of this\n"
	      "Holdfast server, with --blank-only unless --force is given.\n\n"
	      "      --blank-only                 only read if the LUN has data or keys\n"
	      "      --drop-keys KEY              remove what a killed run has registered\n"
	      "  -2, --second-portal HOST[:PORT]  use this portal for the second path\n"
	      "  -w, --allow-writes               also test writes; overwrites and restores\n"
	      "                                   512 KiB near the end of the LUN\n"
	      "  -F, --foreign-ok                 if other hosts are registered, run only the\n"
	      "                                   checks that cannot disturb them\n"
	      "  -j, --json                       print one JSON document, including all\n"
	      "                                   commands and responses\n"
	      "  -v, --verbose                    also print the commands and responses of\n"
	      "                                   checks that passed\n"
	      "  -o, --only NAME[,NAME...]        run only these checks\n"
	      "  -l, --list                       list the checks\n"
	      "  -t, --time-limit SECONDS         timeout for each SCSI command (default 10)\n"
	      "  -r, --real-time                  test arbitration with the timing of Windows\n"
	      "                                   (default: ten times as fast)\n"
	      "  -i, --initiator NAME             use this initiator name (IQN) for all\n"
	      "                                   simulated hosts (default: one for each)\n"
	      "  -R, --restart COMMAND            test whether reservations survive a restart;\n"
	      "                                   the shell COMMAND restarts the target\n"
	      "  -V, --version                    print the version\n"
	      "  -h, --help                       print this help\n\n"
	      "example:\n"
	      "  holdfast doctor iscsi://10.0.1.1/iqn.2026-11.com.example:cluster1/0\n\n"
	      "Exit status: 0 if no check failed; 1 if a check failed; 2 if the command line is\n"
	      "invalid, the target is unreachable, or other hosts are registered.\n",
	      out);
}

static void list(const struct doctor *d)
{
	json_t *checks = json_array();

	for (unsigned g = 0; g < NGROUPS; g++)
		for (const struct check *c = groups[g]; c->name; c++)
			if (d->json)
				json_array_append_new(checks,
						      json_pack("{s:s, s:s, s:b}", "name", c->name,
								"title", c->title, "writes",
								c->needs & NEED_WRITES));
			else
				printf("%-24s%s%s\n", c->name, c->title,
				       c->needs & NEED_WRITES ? " (--allow-writes)" : "");
	if (d->json)
		print_json_line("checks", json_incref(checks));
	json_decref(checks);
}

static int refuse(struct doctor *d, const char *fmt, const char *arg)
{
	fputs("holdfast doctor: ", stderr);
	fprintf(stderr, fmt, arg);
	fputs("\n", stderr);
	snprintf(d->why, sizeof(d->why), fmt, arg);
	return EXIT_USAGE;
}

/* Replaces "-" by a line of standard input. Returns false if there is none. */
static bool read_password(char *password, size_t size)
{
	if (strcmp(password, "-"))
		return true;
	if (isatty(STDIN_FILENO) || !fgets(password, (int)size, stdin))
		return false;
	password[strcspn(password, "\r\n")] = '\0';
	return *password;
}

static bool name_in(const char *list, const char *name)
{
	size_t len = strlen(name);

	for (const char *p = list; p; p = strchr(p, ',') ? strchr(p, ',') + 1 : NULL)
		if (!strncmp(p, name, len) && (p[len] == ',' || !p[len]))
			return true;
	return false;
}

/* Whether the first name of a list with commas is a check. */
static bool known(const char *list)
{
	size_t len = strcspn(list, ",");

	for (unsigned g = 0; g < NGROUPS; g++)
		for (const struct check *c = groups[g]; c->name; c++)
			if (strlen(c->name) == len && !strncmp(c->name, list, len))
				return true;
	return false;
}

/* After libiscsi has read its own. The command of --restart must not inherit secrets. */
static void take_environment(struct doctor *d)
{
	snprintf(d->discovery_user, sizeof(d->discovery_user), "%s",
		 getenv("HOLDFAST_DISCOVERY_USERNAME") ?: "");
	snprintf(d->discovery_password, sizeof(d->discovery_password), "%s",
		 getenv("HOLDFAST_DISCOVERY_PASSWORD") ?: "");
	unsetenv("HOLDFAST_DISCOVERY_PASSWORD");
	unsetenv("LIBISCSI_CHAP_PASSWORD");
	unsetenv("LIBISCSI_CHAP_TARGET_PASSWORD");
}

/* libiscsi takes USER%PASSWORD@, USER:PASSWORD@ and the argument target_password=PASSWORD. */
static bool has_password(const char *url)
{
	static const char argument[] = "target_password=";
	const char *user = strstr(url, "//") ?: url, *at = strchr(user, '@');
	const char *own = strpbrk(user, "%:"), *mutual = strstr(url, argument);

	if (mutual)
		mutual += strlen(argument);
	if (mutual && strcspn(mutual, "&") != (*mutual == '-' ? 1U : 0U))
		return true;
	return at && own && own < at && strncmp(at - 2, "%-@", 3) != 0 &&
	       strncmp(at - 2, ":-@", 3) != 0;
}

/* Returns -1 on success, else the exit status. */
static int parse_url(struct doctor *d)
{
	struct iscsi_context *ctx;
	struct iscsi_url *u;

	if (has_password(d->url))
		return refuse(
			d,
			"other users can read a password on the command line (expected '%s' in "
			"its place and the password on standard input, or LIBISCSI_CHAP_PASSWORD)",
			"-");
	ctx = iscsi_create_context("iqn.2026-11.com.example:doctor");
	u = ctx ? iscsi_parse_full_url(ctx, d->url) : NULL;
	if (!u) {
		iscsi_destroy_context(ctx);
		return refuse(d,
			      "'%s' is not the URL of a LUN (expected "
			      "iscsi://[USER%%-@]HOST[:PORT]/TARGET/LUN)",
			      d->url);
	}
	snprintf(d->portal, sizeof(d->portal), "%s", u->portal);
	snprintf(d->target, sizeof(d->target), "%s", u->target);
	snprintf(d->user, sizeof(d->user), "%s", u->user);
	snprintf(d->password, sizeof(d->password), "%s", u->passwd);
	snprintf(d->target_user, sizeof(d->target_user), "%s", u->target_user);
	snprintf(d->target_password, sizeof(d->target_password), "%s", u->target_passwd);
	d->lun = u->lun;
	iscsi_destroy_url(u);
	if (d->second) {
		char url[300];

		snprintf(url, sizeof(url), "iscsi://%s", d->second);
		u = iscsi_parse_portal_url(ctx, url);
		if (u)
			snprintf(d->portal2, sizeof(d->portal2), "%s", u->portal);
		iscsi_destroy_url(u);
	}
	iscsi_destroy_context(ctx);
	if (d->second && !d->portal2[0])
		return refuse(d, "'%s' is not a portal (expected HOST[:PORT])", d->second);
	if (!read_password(d->password, sizeof(d->password)) ||
	    !read_password(d->target_password, sizeof(d->target_password)))
		return refuse(d,
			      "found no password for '%s' (expected a line from a pipe or a file)",
			      "-");
	return -1;
}

/* Returns -1 if the checks shall run, else the exit status. */
static int parse(struct doctor *d, int argc, char **argv)
{
	char *end;
	long s;
	int c;

	/* An error or --list can end the parsing before --json. */
	for (int i = 1; i < argc; i++)
		d->json |= !strcmp(argv[i], "-j") || !strncmp(argv[i], "--json", 6);
	while ((c = getopt_long(argc, argv, DOCTOR_LETTERS, doctor_options, NULL)) != -1) {
		switch (c) {
		case '2':
			d->second = optarg;
			break;
		case 'w':
			d->writes = true;
			break;
		case 'F':
			d->foreign_ok = true;
			break;
		case 'B':
			d->blank_only = true;
			break;
		case 'D':
			d->drop_key = strtoull(optarg, &end, 16);
			if (*end || d->drop_key >> 40 != KEY_MARK)
				return refuse(d,
					      "'%s' is not a key of this program (expected 16 "
					      "hexadecimal digits that begin with 484644)",
					      optarg);
			break;
		case 'j':
			d->json = true;
			if (optarg && strcmp(optarg, "lines"))
				return refuse(
					d,
					"--json: '%s' is not valid (expected lines, or no value)",
					optarg);
			d->json_lines |= optarg != NULL;
			break;
		case 'v':
			d->verbose = true;
			break;
		case 'o':
			d->only = optarg;
			for (const char *p = optarg; p;
			     p = strchr(p, ',') ? strchr(p, ',') + 1 : NULL)
				if (!known(p))
					return refuse(
						d, "there is no check '%s' (--list shows them)", p);
			break;
		case 'l':
			list(d);
			return 0;
		case 't':
			errno = 0;
			s = strtol(optarg, &end, 10);
			if (errno || *end || end == optarg || s < 1 || s > LIMIT_MAX_S)
				return refuse(d,
					      "the time limit must be 1 to 600 seconds, not '%s'",
					      optarg);
			d->limit_ms = (unsigned)s * 1000;
			break;
		case 'r':
			d->real_time = true;
			break;
		case 'i':
			if (strlen(optarg) > 223)
				return refuse(d, "'%s' is too long for an initiator name", optarg);
			d->initiator = optarg;
			break;
		case 'R':
			d->restart = optarg;
			break;
		case 'V':
			printf("holdfast doctor %s\n", HOLDFAST_VERSION);
			return 0;
		case 'h':
			usage(stdout);
			return 0;
		default:
			return refuse(d, "%s shows the options", "'holdfast doctor --help'");
		}
	}
	if (optind + 1 != argc) {
		usage(stderr);
		snprintf(d->why, sizeof(d->why), "expected one URL");
		return EXIT_USAGE;
	}
	d->url = argv[optind];
	return parse_url(d);
}

/* ---- the run --------------------------------------------------------------------------------- */

static void nodes_init(struct doctor *d)
{
	static const struct {
		const char *label, *host;
		uint8_t key;
	} who[MAIN_NODES] = { { "A", "a", 1 }, { "A2", "a", 1 }, { "B", "b", 2 }, { "C", "c", 3 } };
	uint32_t random = 0;

	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		random = (uint32_t)now_us();
	/* A key has 24 bits "HFD", 24 random bits of this run, and 16 bits for the node. */
	d->mark = d->drop_key ? d->drop_key >> 16 : (uint64_t)KEY_MARK << 24 | (random & 0xffffff);
	for (int i = 0; i < NODES; i++) {
		struct node *n = &d->nodes[i];

		n->d = d;
		n->label = i < MAIN_NODES ? who[i].label : "extra";
		n->portal = d->portal;
		n->isid = (random + (unsigned)i) & 0xffffff;
		if (i >= MAIN_NODES)
			continue;
		n->key = d->mark << 16 | who[i].key;
		if (d->initiator)
			snprintf(n->name, sizeof(n->name), "%s", d->initiator);
		else
			snprintf(n->name, sizeof(n->name), "iqn.2026-11.io.holdfast:doctor-%s",
				 who[i].host);
	}
	if (d->second)
		d->nodes[A2].portal = d->portal2;
}

/* Whether the check neither writes, registers nor resets. */
static bool only_reads(const struct check *c)
{
	for (const struct check *disk = checks_disk; disk->name; disk++)
		if (c == disk)
			return true;
	return name_in("latency-read,vpd-8f,discovery", c->name);
}

/* Returns why the check cannot run, or NULL. */
static const char *skip_reason(const struct doctor *d, const struct check *c)
{
	if (d->timeouts >= TIMEOUTS_MAX)
		return "the target no longer answers";
	if (d->in_use && !only_reads(c))
		return d->in_use;
	if (c->needs & NEED_WRITES && !d->writes)
		return "it writes: run it with --allow-writes";
	if (c->needs & NEED_WRITES && !d->scratch_blocks)
		return "the LUN is smaller than 8 MiB, too small for write tests";
	if (c->needs & NEED_RESTART && !d->restart)
		return "it needs a command that restarts the target: --restart COMMAND";
	if (c->needs & (NEED_ALONE | NEED_WRITES) && d->nforeign)
		return "other hosts are registered, and the check could disturb them";
	return NULL;
}

static void run_check(struct doctor *d, struct result *r)
{
	const char *why = skip_reason(d, r->check);
	int64_t start = now_us();
	bool ready = !why && clean_start(d);

	if (ready && !only_reads(r->check))
		clean_recheck(d);
	d->now = r;
	/* Check again, because another host may have registered in the meantime. */
	if (!why)
		why = skip_reason(d, r->check);
	if (why) {
		check_skip(d, "%s", why);
	} else if (!ready) {
		d->timeouts++;
		r->untested = true;
		if (doctor_stop)
			check_skip(d, "interrupted");
		else
			check_fail(d, "it cannot start, perhaps because of the previous check: %s",
				   d->why);
	} else if (r->check->steps) {
		steps_run(d, r->check->steps);
	} else {
		r->check->run(d);
	}
	r->seconds = (double)(now_us() - start) / 1e6;
	d->now = NULL;
}

/* Prints what is tested. Returns false with d->why if other hosts use the LUN. */
static bool print_start(struct doctor *d)
{
	if (!d->json)
		printf("holdfast doctor: LUN %d of %s at %s%s%s, %llu blocks of %u bytes%s\n\n",
		       d->lun, d->target, d->portal, d->second ? " and " : "",
		       d->second ? d->portal2 : "", (unsigned long long)d->blocks, d->block,
		       d->second && !d->ports_differ ? "; both portals belong to one target port"
						     : "");
	if (d->in_use || (!d->nforeign && !d->foreign_reserved))
		return true;
	if (d->foreign_ok) {
		if (!d->json)
			printf("Other hosts have %u registrations. Checks that could disturb them "
			       "are skipped.\n\n",
			       d->nforeign);
		return true;
	}
	snprintf(d->why, sizeof(d->why),
		 "the LUN is in use: %u registrations of others, the first with "
		 "key %016llx%s. --foreign-ok runs the checks that cannot disturb them%s",
		 d->nforeign, d->nforeign ? (unsigned long long)d->foreign[0] : 0,
		 d->foreign_reserved ? ", and a reservation" : "",
		 d->nforeign && d->foreign[0] >> 40 == KEY_MARK
			 ? " (the key belongs to a holdfast doctor that was killed or is still "
			   "running)"
			 : "");
	return false;
}

static const struct check cleanup_check = {
	"cleanup",
	"the LUN is as it was found",
	"holdfast-doctor(8)",
	"The registrations and reservations of this run are gone. Overwritten blocks are restored.",
	"Registrations or test data of this run stay on the disk, or nobody knows.",
	0,
	NULL,
	NULL,
};

static unsigned run_all(struct doctor *d, struct result *results)
{
	unsigned n = 0;

	for (unsigned g = 0; g < NGROUPS && !doctor_stop; g++)
		for (const struct check *c = groups[g]; c->name && !doctor_stop; c++) {
			if (d->only && !name_in(d->only, c->name))
				continue;
			results[n].check = c;
			if (d->json_lines)
				print_json_line("progress",
						json_pack("{s:s, s:i, s:i, s:n}", "text", c->title,
							  "done", 0, "total", 0, "job"));
			run_check(d, &results[n]);
			if (!d->json && !doctor_stop) {
				print_result(d, &results[n]);
				/* The output was closed: clean up and stop. */
				if (fflush(stdout))
					doctor_stop = 1;
			}
			n++;
		}
	return n;
}

static void on_signal(int sig)
{
	(void)sig;
	doctor_stop = 1;
}

static int doctor(struct doctor *d)
{
	static struct result results[CHECKS_MAX];
	int64_t start = now_us();
	unsigned n = 0;
	bool failed = false, up = clean_survey(d) && print_start(d);

	if (up) {
		n = run_all(d, results);
		results[n].check = &cleanup_check;
		d->why[0] = 0;
		if (!clean_end(d)) {
			results[n].verdict = FAIL;
			snprintf(results[n].text, sizeof(results[n].text), "%s", d->why);
		} else {
			d->why[0] = 0;
		}
		if (!d->json)
			print_result(d, &results[n]);
		n++;
	} else {
		for (int i = 0; i < NODES; i++)
			node_logout(&d->nodes[i]);
		fprintf(stderr, "holdfast doctor: %s\n", d->why);
	}
	for (unsigned i = 0; i < n; i++)
		failed |= results[i].verdict == FAIL;
	if (d->json)
		print_json(d, results, n, (double)(now_us() - start) / 1e6);
	else if (up)
		print_summary(d, results, n, (double)(now_us() - start) / 1e6);
	for (unsigned i = 0; i < n; i++)
		free(results[i].lines);
	if (fflush(stdout) || ferror(stdout))
		fprintf(stderr, "holdfast doctor: cannot write the output: %s\n", strerror(errno));
	if (doctor_stop) {
		if (up && results[n - 1].verdict == PASS)
			fputs("holdfast doctor: interrupted; the LUN is as it was found\n", stderr);
		else
			fprintf(stderr, "holdfast doctor: interrupted%s%s\n",
				up ? "; not clean: " : "", up ? results[n - 1].text : "");
		return EXIT_INTERRUPTED;
	}
	return !up ? EXIT_USAGE : failed ? EXIT_FAILED : 0;
}

int main(int argc, char **argv)
{
	static struct doctor d = { .limit_ms = LIMIT_DEFAULT_S * 1000, .sibling = -1 };
	struct sigaction sa = { .sa_handler = on_signal };
	int rc = parse(&d, argc, argv);

	if (rc > 0 && d.json)
		print_json_error(&d);
	if (rc >= 0)
		return rc;
	sigaction(SIGINT, &sa, NULL);
	sigaction(SIGTERM, &sa, NULL);
	sigaction(SIGHUP, &sa, NULL);
	/* Clean up even if the output is closed. */
	sa.sa_handler = SIG_IGN;
	sigaction(SIGPIPE, &sa, NULL);
	take_environment(&d);
	nodes_init(&d);
	return doctor(&d);
}
