/* SPDX-License-Identifier: Apache-2.0 */
/* Messages without their hints for the command line. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#include "target/tools/cli/terminal/cli_hints.h"

static void test_clauses(void)
{
	static const struct {
		const char *text, *rest; /* rest NULL: all of it */
		bool is_fact;
	} rows[] = {
		{ "", "" },
		{ "see 'holdfast status'", "" },
		{ "no change; add --force (\"force\": true) if you mean it", "no change" },
		{ "no host x ('holdfast host list' shows them)", "no host x" },
		{ "bad (expected a name; 'holdfast lun list' has it)", "bad (expected a name)" },
		{ "'holdfast top' shows the load; check the log", "check the log" },
		{ "add it ('holdfast a'), or name one (--target)", "add it, or name one" },
		{ "take it out ('holdfast a' or 'holdfast b') first", "take it out first" },
		{ "it is full; free it (or add --force)", "it is full; free it" },
		{ "no sentence is reworded with --force", "" },
		{ "it has data; add --erase, or --any-new-option", "it has data" },
		{ "first (give it one ('holdfast a'), and restart it)",
		  "first (give it one, and restart it)" },
		{ "Too small. If meant, cut it, and repeat this command with --force",
		  "Too small" },
		{ "a wildcard (expected address=ADDRESS,... for each)", "a wildcard" },
		{ "lost. If it has the data: holdfast lun adopt x (found a; not b)", "lost" },
		{ "one\nsee 'holdfast a'\ntwo\nsee 'holdfast b'", "one\ntwo" },
		{ "--disk is too large; add --force", "--disk is too large", true },
		{ "bad; found \"a --b\" and 'c --d' in /dev/vg--a", NULL },
		{ "run 'holdfast cluster convert' first", NULL },
		{ "read it again (with --dry-run)", "read it again" },
		{ "recover it ('holdfast recover /mnt/bob's disk')", "recover it" },
		{ "one; add --force. Two", "one. Two" },
		{ "Run on each host:\n  iscsiadm -m session --rescan\nThen wait", NULL },
		{ "a second document (expected none after ---)", NULL },
		{ "it is full, and /srv/a --old/b is overwritten", NULL },
		{ "it is full; --force-2 and --disk.img lose their data", NULL },
		{ "it has failed; /srv/a site=B and x=NAMES lose their data", NULL },
		{ "deleted (expected a copy first: cp --sparse=always a b)", NULL },
		{ "an open 'holdfast quotation", NULL },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char *text = strdup(rows[i].text);

		cli_hints_strip(text, rows[i].is_fact);
		CU_ASSERT_STRING_EQUAL(text, rows[i].rest ?: rows[i].text);
		free(text);
	}
}

static void test_members(void)
{
	json_t *o = json_pack("{s:s, s:s, s:s, s:[{s:s}]}", "note",
			      "a\nWARNING: b\n  c\nd\nWARNING: e (needs --force)", "text",
			      "a script; ls --all", "advice", "add --force", "effects", "text",
			      "warning: f; add --force");
	json_t *expected =
		json_pack("{s:s, s:[s, s], s:s, s:n, s:s, s:[{s:s}]}", "note", "a\nd\n", "warnings",
			  "b\n  c", "e", "text", "a script; ls --all", "advice", "full_advice",
			  "add --force", "effects", "text", "warning: f");
	json_t *before = json_deep_copy(o);

	unsetenv("HOLDFAST_HINTS");
	cli_hints_apply(o);
	CU_ASSERT(json_equal(o, before));
	setenv("HOLDFAST_HINTS", "0", 1);
	cli_hints_apply(o);
	CU_ASSERT(json_equal(o, expected));
	json_decref(o);
	json_decref(expected);
	json_decref(before);
}

UNIT_MAIN("cli_hints", UNIT(test_clauses), UNIT(test_members))
