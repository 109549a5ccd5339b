/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/config_frame.h"

/* ---- names and references ---- */

static void test_lun_unique(void)
{
	bad(LUN "path: a}\n  - {lun: 0, name: b, path: b}\n",
	    "t.yaml:5: targets[0].luns[1].lun: \"0\" is the number of targets[0].luns[0] on line 4 "
	    "already "
	    "(expected a different one)\n");
	bad(LUN "path: a}\n  - {lun: 1, name: a, path: b}\n",
	    "t.yaml:5: targets[0].luns[1].name: \"a\" is the name of targets[0].luns[0] on line 4 "
	    "already "
	    "(expected a different one)\n");
	/* The name is one in the file, the number one in the target. */
	bad(LUN "path: a}\n- name: iqn.2026-11.com.example:u\n  luns:\n  - {lun: 0, name: a, path: "
		"b}\n",
	    "t.yaml:7: targets[1].luns[0].name: \"a\" is the name of targets[0].luns[0] on line 4 "
	    "already "
	    "(expected a different one)\n");
	bad(LUN "path: x/a}\n  - {lun: 1, name: b, path: .//x/./a}\n",
	    "t.yaml:5: targets[0].luns[1].path: \".//x/./a\" is the path of targets[0].luns[0] on "
	    "line 4 already "
	    "(expected a different one)\n");
	bad("data_dir: /d\n" LUN "path: a}\n  - {lun: 1, name: b, path: /d/a}\n",
	    "t.yaml:6: targets[0].luns[1].path: \"/d/a\" is the path of targets[0].luns[0] on line "
	    "5 already "
	    "(expected a different one)\n");
	bad(LUN "path: a}\n  - {lun: 4096, name: b, path: b}\n",
	    "t.yaml:5: targets[0].luns[1].lun: found \"4096\" (expected a whole number from 0 to "
	    "4095)\n");
}

static void test_target_name(void)
{
	static const char *const names[] = { "iqn.2026-11.com.example",
					     "iqn.2026-11.com.example:a:b-c.1",
					     "eui.02004567a425678d", "naa.52004567ba64678d",
					     "naa.62004567ba64678d0123456789abcdef" };
	char text[100];

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(text, sizeof(text), "targets: [{name: \"%s\"}]\n", names[i]);
		config_free(good(text));
	}
#define TARGET_NAME(value, which)                                                                  \
	bad("targets: [{name: '" value "'}]\n",                                                    \
	    "t.yaml:1: targets[0].name: found \"" value "\"" which                                 \
	    " (expected a name such as iqn.2026-11.com.example:cluster1, eui. and 16 or naa. and " \
	    "16 or 32 hex digits, "                                                                \
	    "1 to 223 bytes)\n")
	TARGET_NAME("iqn.2026-11.com.example:Disk",
		    ", which has upper-case letters; iSCSI names are compared in lower case: "
		    "iqn.2026-11.com.example:disk");
	TARGET_NAME("disk", "");
	TARGET_NAME("iqn.2026-13.com.example", ", which has no month 13");
	TARGET_NAME("iqn.2026-00.com.example", ", which has no month 00");
	TARGET_NAME("iqn.2026.com.example", "");
	TARGET_NAME("iqn.2026-11.", "");
	/* And nothing about the identities of its LUNs. */
	bad("targets: [{name: x, luns: [{lun: 0, name: a, path: a}, {lun: 1, name: b, path: b}]}"
	    "]\n",
	    "t.yaml:1: targets[0].name: found \"x\" (expected a name such as "
	    "iqn.2026-11.com.example:cluster1, eui. and 16 or naa. and 16 or 32 hex digits, 1 to "
	    "223 bytes)\n");
	TARGET_NAME("iqn.", "");
	config_free(good("targets: [{name: 'iqn:2019-5.my_disk', legacy_name: on}]\n"));
#define LEGACY_NAME(value, on, which)                                                              \
	bad("targets: [{name: '" value "', legacy_name: " on "}]\n",                               \
	    "t.yaml:1: targets[0].name: found \"" value "\"" which                                 \
	    " (expected a name such as iqn.2026-11.com.example:cluster1, eui. and 16 or naa. and " \
	    "16 or 32 hex digits, 1 to 223 bytes)\n")
	LEGACY_NAME("disk", "off", "");
	LEGACY_NAME("a/1", "on",
		    ", which has a character other than a-z, 0-9, '.', ':', '-' and '_'");
	LEGACY_NAME("-a", "on", ", which does not begin with a letter or digit");
	TARGET_NAME("eui.0200", "");
	TARGET_NAME("eui.02004567a425678g", "");
	TARGET_NAME("naa.52004567ba64678d0", "");
	TARGET_NAME("iqn.2026-11.com.example:a_b",
		    ", which has a character other than a-z, 0-9, '.', ':' and '-'");
	TARGET_NAME("iqn.2026-11.com.example: b",
		    ", which has a character other than a-z, 0-9, '.', ':' and '-'");
	bad("targets:\n- name: iqn.2026-11.com.example\n- name: iqn.2026-11.com.example\n",
	    "t.yaml:3: targets[1].name: \"iqn.2026-11.com.example\" is the name of targets[0] on "
	    "line 2 already "
	    "(expected a different one)\n");
}

static void test_initiators(void)
{
	bad(TARGET "initiators: []\n",
	    "t.yaml:3: targets[0].initiators: found a list of 0 "
	    "(expected a list of 1 to 1024 initiator names or shell patterns in lower case)\n");
	bad(TARGET "initiators: iqn.x\n",
	    "t.yaml:3: targets[0].initiators: found \"iqn.x\" "
	    "(expected a list of 1 to 1024 initiator names or shell patterns in lower case)\n");
	bad(TARGET "initiators: [iqn.a, IQN.x]\n",
	    "t.yaml:3: targets[0].initiators[1]: found \"IQN.x\", which has upper-case "
	    "letters; initiator names are compared in lower case: iqn.x "
	    "(expected initiator names or shell patterns in lower case)\n");
	bad(TARGET "initiators: [iqn.a, ~, [], '']\n",
	    "t.yaml:3: targets[0].initiators[1]: found nothing (expected initiator names or shell "
	    "patterns in lower case)\n"
	    "t.yaml:3: targets[0].initiators[2]: found a list (expected initiator names or shell "
	    "patterns in lower case)\n"
	    "t.yaml:3: targets[0].initiators[3]: found \"\" (expected initiator names or shell "
	    "patterns in lower case)\n");
}

/* What no initiator can be called is refused, with what to write instead. */
static void test_impossible_patterns(void)
{
	static const char *const addresses[] = { "192.0.2.5", "192.0.2.0/24", "10.0.0.*",
						 "2001:db8::5", "192.0.2.7/24" };
	char text[256], want[256];

	for (unsigned i = 0; i < sizeof(addresses) / sizeof(addresses[0]); i++) {
		snprintf(text, sizeof(text), TARGET "initiators: ['*', '%s']\n", addresses[i]);
		snprintf(want, sizeof(want),
			 "t.yaml:3: targets[0].initiators[1]: no iSCSI name can match \"%s\" "
			 "(expected the name of an initiator; for addresses there is the key "
			 "networks)\n",
			 addresses[i]);
		bad(text, want);
	}
	bad(TARGET "initiators:\n  - iqn.2026-11.com.example:a, iqn.2026-11.com.example:b\n",
	    "t.yaml:4: targets[0].initiators[0]: no iSCSI name can match "
	    "\"iqn.2026-11.com.example:a, iqn.2026-11.com.example:b\" (expected one name in each "
	    "item of the list)\n");
	bad(TARGET "initiators: [hv1.example.com]\n",
	    "t.yaml:3: targets[0].initiators[0]: no iSCSI name can match \"hv1.example.com\" "
	    "(expected a name that begins with iqn., eui. or naa.; a Linux host has it in "
	    "/etc/iscsi/initiatorname.iscsi, Windows in the tab Configuration of the iSCSI "
	    "Initiator)\n");
}

static void test_networks(void)
{
	static const uint8_t four[16] = { [10] = 0xff, 0xff, 192, 0, 2, 0 }, six[16] = { 0x20, 1 };
	struct config *c =
		good("portals:\n- {name: a, listen: '[::]:3260', networks: [192.0.2.0/24]}\n" TARGET
		     "networks: ['2001::/16', 192.0.2.0]\n");

	CU_ASSERT_EQUAL_FATAL(c->portals[0].nnetworks, 1);
	CU_ASSERT(!memcmp(c->portals[0].networks[0].address, four, 16));
	CU_ASSERT_EQUAL(c->portals[0].networks[0].bits, 120);
	CU_ASSERT_EQUAL_FATAL(c->targets[0].nnetworks, 2);
	CU_ASSERT(!memcmp(c->targets[0].networks[0].address, six, 16));
	CU_ASSERT_EQUAL(c->targets[0].networks[0].bits, 16);
	CU_ASSERT_EQUAL(c->targets[0].networks[1].bits, 128);
	config_free(c);
#define IS_NETWORK \
	" (expected networks or addresses such as 192.0.2.0/24, 2001:db8::/64 or 192.0.2.7)\n"
	bad(TARGET "networks: [192.0.2.7/24, san.example.com]\n",
	    "t.yaml:3: targets[0].networks[0]: found \"192.0.2.7/24\", which is one address and a "
	    "network: write 192.0.2.0/24 or 192.0.2.7" IS_NETWORK
	    "t.yaml:3: targets[0].networks[1]: found \"san.example.com\"" IS_NETWORK);
}

#define HOST "hosts:\n- {name: hv1, group: cluster, initiators: ['iqn.2026-11.com.example:hv1']}\n"

static void test_hosts(void)
{
	struct config *c = good(
		HOST "- name: hv2\n  initiators: ['iqn.2026-11.com.example:hv2', 'iqn.*:old']\n"
		     "  auth: {user: hv2, secret: twelve-bytes}\n" TARGET
		     "hosts: [cluster, hv2]\n");

	CU_ASSERT_EQUAL_FATAL(c->nhosts, 2);
	CU_ASSERT_STRING_EQUAL(c->hosts[0].group, "cluster");
	CU_ASSERT(!c->hosts[0].auth.user[0] && !c->hosts[1].group && c->hosts[1].ninitiators == 2);
	CU_ASSERT_STRING_EQUAL(c->hosts[1].auth.secret, "twelve-bytes");
	CU_ASSERT_EQUAL_FATAL(c->targets[0].nhosts, 2);
	CU_ASSERT_STRING_EQUAL(c->targets[0].hosts[0].name, "cluster");
	config_free(c);

	bad(HOST TARGET "hosts: [hv1, hv3, cluster, hv1]\n",
	    "t.yaml:5: targets[0].hosts[1]: no host or group is called \"hv3\" (expected one of "
	    "the section hosts: cluster, hv1)\n"
	    "t.yaml:5: targets[0].hosts[3]: \"hv1\" a second time (expected once)\n");
	bad(TARGET "hosts: [hv1]\n", "t.yaml:3: targets[0].hosts[0]: no host or group is called "
				     "\"hv1\" (expected one of the "
				     "section hosts, which is missing)\n");
	bad(HOST "- {name: hv1, initiators: ['*:hv1']}\n"
		 "- {name: cluster, initiators: ['iqn.2026-11.com.example:hv1', 192.0.2.1]}\n"
		 "- {name: a, group: hv1}\n" NO_TARGETS,
	    "t.yaml:2: hosts[0].group: \"cluster\" is the name of a host (expected another name, "
	    "as "
	    "targets name both hosts and groups)\n"
	    "t.yaml:3: hosts[1].name: \"hv1\" is the name of hosts[0] on line 2 already (expected "
	    "a "
	    "different one)\n"
	    "t.yaml:4: hosts[2].initiators[1]: no iSCSI name can match \"192.0.2.1\" (expected the "
	    "name of an initiator; for addresses there is the key networks)\n"
	    "t.yaml:4: hosts[2].initiators[0]: \"iqn.2026-11.com.example:hv1\" belongs to hosts[0] "
	    "on "
	    "line 2 already (expected it once)\n"
	    "t.yaml:5: hosts[3].initiators: missing (expected a list of 1 to 1024 initiator names "
	    "or "
	    "shell patterns in lower case)\n"
	    "t.yaml:5: hosts[3].group: \"hv1\" is the name of a host (expected another name, as "
	    "targets name both hosts and groups)\n");
	bad(HOST TARGET "hosts: [[hv1], ~, {readonly: on}]\n",
	    "t.yaml:5: targets[0].hosts[0]: found a list (expected the name of a host or group, 1 "
	    "to "
	    "64 bytes)\n"
	    "t.yaml:5: targets[0].hosts[1]: found nothing (expected the name of a host or group, 1 "
	    "to "
	    "64 bytes)\n"
	    "t.yaml:5: targets[0].hosts[2].name: missing (expected the name of a host or group, 1 "
	    "to "
	    "64 bytes)\n");
}

/* What a host sees: names or mappings, in the order of the numbers. */
static void test_luns_of_hosts(void)
{
#define LUNS "  luns:\n  - {lun: 3, name: a, path: a}\n  - {lun: 1, name: b, path: b}\n"
	struct config *c =
		good(HOST "- {name: hv2, initiators: ['*:hv2']}\n" TARGET "hosts:\n  - hv1\n"
			  "  - name: hv2\n    readonly: on\n"
			  "    luns: [a, {name: b, lun: 0, readonly: off}]\n" LUNS);
	const struct login_grant *g = c->targets[0].hosts;

	CU_ASSERT(c->targets[0].nhosts == 2 && !g[0].readonly && !g[0].nluns && g[1].readonly);
	CU_ASSERT_EQUAL_FATAL(g[1].nluns, 2);
	CU_ASSERT_STRING_EQUAL(g[1].luns[0].name, "b");
	CU_ASSERT(g[1].luns[0].lun == 0 && !g[1].luns[0].readonly);
	CU_ASSERT_STRING_EQUAL(g[1].luns[1].name, "a");
	CU_ASSERT(g[1].luns[1].lun == 3 && g[1].luns[1].readonly);
	config_free(c);
	bad(HOST TARGET
	    "hosts: [{name: hv1, luns: [a, c, {name: b, lun: 3}, {name: a, lun: 7}]}]\n" LUNS,
	    "t.yaml:5: targets[0].hosts[0].luns[1]: the target has no LUN \"c\" (expected one of "
	    "its "
	    "names)\n"
	    "t.yaml:5: targets[0].hosts[0].luns[2]: LUN 3 is \"a\" for this host already (expected "
	    "another number)\n"
	    "t.yaml:5: targets[0].hosts[0].luns[3]: \"a\" a second time (expected once)\n");
#undef LUNS
}

/* Whoever says nothing is warned, and who says that everybody is meant is not. */
static void test_open(void)
{
	static const char disk[] = "  luns:\n  - {lun: 0, name: a, backend: memory, size: 1M}\n";
	static const struct {
		const char *before, *of_target;
		bool open;
	} t[] = {
		{ "", "", true },
		{ "portals:\n- {name: p, listen: \"[::]:3260\"}\n", "", true },
		{ "portals:\n- {name: p, listen: \"192.0.2.1:3260\"}\n", "", false },
		{ "portals:\n- {name: p, listen: \"0.0.0.0:3260\", networks: [192.0.2.0/24]}\n", "",
		  false },
		{ "", "  initiators: [\"*\"]\n", false },
		{ "", "  initiators: [iqn.2026-11.com.example:h]\n", false },
		{ "", "  networks: [192.0.2.0/24]\n", false },
		{ "", "  auth: {user: u, secret: abcdefghijklmn}\n", false },
		{ "", "  auth: {user: u, secret: abcdefghijklmn, optional: on}\n", true },
#define ONE_ADDRESS	"portals:\n- {name: p, listen: \"192.0.2.1:3260\"}\n"
#define HOST_WITH(more) "hosts:\n- {name: h, initiators: [iqn.2026-11.com.example:h]" more "}\n"
#define SECRET		", auth: {user: u, secret: abcdefghijklmn}"
		{ ONE_ADDRESS HOST_WITH(""), "", false },
		{ ONE_ADDRESS HOST_WITH(SECRET), "", false },
		{ ONE_ADDRESS HOST_WITH(SECRET), "  initiators: ['iqn.*']\n", false },
		{ ONE_ADDRESS HOST_WITH(SECRET), "  networks: [192.0.2.0/24]\n", false },
#define PATTERN(p) "  initiators: [iqn.2026-11.com.example:h, " p "]\n"
		{ "", PATTERN("'iqn.1991-05.com.microsoft:*'"), true },
		{ "", PATTERN("'iqn.1993-08.org.debian:01:*'"), true },
		{ "", PATTERN("'iqn.2026-11.com.example:[a-z]*'"), true },
		{ "", PATTERN("'iqn.2026-*'"), true },
		{ "", PATTERN("'*microsoft*'"), true },
		{ "", PATTERN("'iqn.*', '*'"), false },
		{ "", PATTERN("'iqn.1991-05.com.microsoft:*.example.com'"), false },
		{ "", PATTERN("'iqn.2026-11.com.example:node*'"), false },
		{ "", PATTERN("'iqn.2026-11.com.example:[ab]'"), false },
		{ "", PATTERN("'iqn.*'") "  auth: {user: u, secret: abcdefghijklmn}\n", false },
		{ "", PATTERN("'iqn.*'") "  networks: [192.0.2.0/24]\n", false },
#define BROAD_HOST(more) "hosts:\n- {name: h, group: g, initiators: ['iqn.*']" more "}\n"
		{ BROAD_HOST(""), "  hosts: [g]\n", true },
		{ BROAD_HOST(""), "  hosts: [{name: h, luns: [a]}]\n", true },
		{ BROAD_HOST(""), "  hosts: [g, {name: h, readonly: on}]\n", false },
		{ BROAD_HOST(""), "  hosts: [{name: h, luns: [{name: a, readonly: on}]}]\n",
		  false },
		{ BROAD_HOST(""), "  hosts: [h]\n  auth: {user: u, secret: abcdefghijklmn}\n",
		  false },
		{ BROAD_HOST(", auth: {user: u, secret: abcdefghijklmn}"), "  hosts: [h]\n",
		  false },
		{ BROAD_HOST(", auth: {user: u, secret: abcdefghijklmn, optional: on}"),
		  "  hosts: [h]\n  auth: {user: u, secret: abcdefghijklmn}\n", true },
	};

	for (unsigned i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		char text[512], *said = NULL;
		struct config *c;
		size_t len;
		FILE *f = open_memstream(&said, &len);

		snprintf(text, sizeof(text), "%stargets:\n- name: iqn.2026-11.com.example:t\n%s%s",
			 t[i].before, t[i].of_target, disk);
		c = good(text);
		CU_ASSERT_EQUAL(config_is_open(c, &c->targets[0]), t[i].open);
		config_warn_open(c, f);
		fclose(f);
		CU_ASSERT_EQUAL(strstr(said, "warning: targets[0]: everybody") != NULL, t[i].open);
		free(said);
		c->targets[0].luns[0].readonly = true;
		CU_ASSERT(!config_is_open(c, &c->targets[0]));
		config_free(c);
	}
}

static void test_address(void)
{
	static const struct {
		const char *address, *why;
	} table[] = {
		{ "203.0.113.5:13260", NULL },
		{ "[2001:db8::5]:3260", NULL },
		{ "san.example.com:3260", NULL },
		{ "san1:3260", NULL },
		{ "3com.example:3260", NULL },
		{ "203.0.113.5", "" },
		{ "203.0.113:3260", "" },
		{ "san.example.com", "" },
		{ "san..example:3260", "" },
		{ "san-.example:3260", "" },
		{ "san_a:3260", "" },
		{ ":3260", "" },
		{ "san:0", "" },
		{ "2001:db8::5:3260", "" },
		{ "0.0.0.0:3260", ", which is no address that a host can connect to" },
		{ "[::]:3260", ", which is no address that a host can connect to" },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		char text[256], want[512];

		snprintf(
			text, sizeof(text),
			"portals:\n- {name: a, listen: '0.0.0.0:3260', address: '%s'}\n" NO_TARGETS,
			table[i].address);
		if (!table[i].why) {
			config_free(good(text));
			continue;
		}
		snprintf(
			want, sizeof(want),
			"t.yaml:2: portals[0].address: found \"%s\"%s (expected the address or DNS "
			"name and the port that hosts connect to, such as 203.0.113.5:3260, 1 to "
			"63 "
			"bytes)\n",
			table[i].address, table[i].why);
		bad(text, want);
	}
}

/* [::] takes IPv4, too, unless another portal has an IPv4 address with the port. */
static void test_every_address(void)
{
	static const struct {
		const char *listen, *other, *host;
		bool ipv4;
	} table[] = {
		{ "[::]:3260", "127.0.0.1:3261", "::", true },
		{ "[::0]:3260", "[::1]:3261", "::", true },
		{ "[0:0::0]:3260", "[::]:3261", "::", true },
		{ "[::]:3260", "127.0.0.1:3260", "::", false },
		{ "[::]:3260", "0.0.0.0:3260", "::", false },
		{ "[::]:3260", "[::ffff:127.0.0.1]:3260", "::", false },
		{ "[::1]:3260", "[::1]:3261", "::1", false },
		{ "0.0.0.0:3260", "[::1]:3261", "0.0.0.0", false },
		{ "[::ffff:192.0.2.1]:3260", "[::1]:3261", "192.0.2.1", false },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		char text[256];
		struct config *c;

		snprintf(text, sizeof(text),
			 "portals:\n- {name: a, listen: '%s'}\n- {name: b, listen: "
			 "'%s'}\n" NO_TARGETS,
			 table[i].listen, table[i].other);
		c = good(text);
		CU_ASSERT_STRING_EQUAL(c->portals[0].host, table[i].host);
		CU_ASSERT_EQUAL(c->portals[0].ipv4, table[i].ipv4);
		config_free(c);
	}
}

static void test_portals(void)
{
#define LISTEN(value)                                                            \
	bad("portals: [{name: a, listen: '" value "'}]\n" NO_TARGETS,            \
	    "t.yaml:1: portals[0].listen: found \"" value                        \
	    "\" (expected a numeric address and port such as 192.0.2.1:3260 or " \
	    "[2001:db8::1]:3260, 1 to 63 bytes)\n")
	LISTEN("127.0.0.1");
	LISTEN("127.0.0.1:");
	LISTEN(":3260");
	LISTEN("127.0.0.1:0");
	LISTEN("127.0.0.1:65536");
	LISTEN("127.0.0.1:03260");
	LISTEN("127.0.0.256:3260");
	LISTEN("127.1:3260");
	LISTEN("localhost:3260");
	LISTEN("::1:3260");
	LISTEN("[::1]");
	LISTEN("[::1]3260");
	LISTEN("[127.0.0.1]:3260");
	LISTEN("[]:3260");
	LISTEN("[fe80::1%lo]:3260");
	bad("portals: [{name: a, listen: '[::1]:1', group: 0}]\n" NO_TARGETS,
	    "t.yaml:1: portals[0].group: found \"0\" (expected a whole number from 1 to 65535)\n");
	bad("portals: [{name: a, listen: '[::1]:1', group: 65536}]\n" NO_TARGETS,
	    "t.yaml:1: portals[0].group: found \"65536\" (expected a whole number from 1 to "
	    "65535)\n");
	bad("portals:\n- {name: a, listen: '[::1]:1'}\n- {name: a, listen: "
	    "'[0::1]:1'}\n" NO_TARGETS,
	    "t.yaml:3: portals[1].name: \"a\" is the name of portals[0] on line 2 already "
	    "(expected a different one)\n"
	    "t.yaml:3: portals[1].listen: \"[0::1]:1\" is the address of portals[0] on line 2 "
	    "already "
	    "(expected a different one)\n");
	bad(TARGET "portals: [default, san, default]\n",
	    "t.yaml:3: targets[0].portals[1]: no portal is called \"san\" (expected one of: "
	    "default)\n"
	    "t.yaml:3: targets[0].portals[2]: the portal \"default\" a second time (expected "
	    "once)\n");
	bad(TARGET "portals: []\n", "t.yaml:3: targets[0].portals: found a list of 0 (expected a "
				    "list of 1 to 64 names of portals)\n");
}

static void test_api(void)
{
	struct config *c = good(NO_TARGETS);

	CU_ASSERT_PTR_NULL(c->api.portal.listen);
	config_free(c);
	c = good("api: {listen: '[::]:3261'}\n" NO_TARGETS);
	CU_ASSERT(c->api.portal.port == 3261 && c->api.rate == 200 && !c->api.certificate);
	CU_ASSERT_STRING_EQUAL(c->api.user, "nobody");
	config_free(c);
	bad("api: {listen: '0.0.0.0:3260'}\n" NO_TARGETS,
	    "t.yaml:1: api.listen: 0.0.0.0:3260 is the address of portals[0] (expected another "
	    "port)\n");
	bad("api: {listen: '127.0.0.1:13260'}\nmetrics: {enabled: on}\n" NO_TARGETS,
	    "t.yaml:1: api.listen: 127.0.0.1:13260 is the address of metrics (expected another "
	    "port)\n");
	bad("api: {listen: '[::]:3261', certificate: /c}\n" NO_TARGETS,
	    "t.yaml:1: api.key: missing (expected both certificate and key, or neither)\n");
	bad("api: {listen: '[::]:3261', certificate: /c, key: k}\n" NO_TARGETS,
	    "t.yaml:1: api.key: found \"k\" (expected an absolute path, 1 to 4095 bytes)\n");
}

static void test_metrics(void)
{
	struct config *c = good(NO_TARGETS);

	CU_ASSERT(!c->metrics.enabled);
	CU_ASSERT_STRING_EQUAL(c->metrics.portal.host, "127.0.0.1");
	CU_ASSERT_EQUAL(c->metrics.portal.port, 13260);
	config_free(c);
	c = good("metrics: {enabled: on, listen: '[::]:80'}\n" NO_TARGETS);
	CU_ASSERT(c->metrics.enabled && c->metrics.portal.ipv4);
	CU_ASSERT_EQUAL(c->metrics.portal.port, 80);
	config_free(c);
	bad("metrics: {enabled: on, listen: '0.0.0.0:3260'}\n" NO_TARGETS,
	    "t.yaml:1: metrics.listen: 0.0.0.0:3260 is the address of portals[0] (expected "
	    "another port)\n");
	config_free(good("metrics: {enabled: off, listen: '0.0.0.0:3260'}\n" NO_TARGETS));
}

/* ---- what belongs together ---- */

static void test_backend(void)
{
	const struct config_lun *l;
	struct config *c;

	bad(LUN "size: 1G}\n",
	    "t.yaml:4: targets[0].luns[0].path: missing "
	    "(expected the path of a file or block device, or backend: memory)\n");
	bad(LUN "backend: memory}\n", "t.yaml:4: targets[0].luns[0].size: missing (expected a "
				      "size, as backend: memory has none of its own)\n");
	bad(LUN "backend: null}\n", "t.yaml:4: targets[0].luns[0].size: missing (expected a size, "
				    "as backend: null has none of its own)\n");
	bad(LUN "path: /a, engine: libaio}\n",
	    "t.yaml:4: targets[0].luns[0].engine: libaio without direct (expected direct: on "
	    "beside it, or another engine)\n");
	bad(LUN
	    "backend: memory, size: 1G, path: a, direct: off, engine: auto, preallocate: off}\n",
	    "t.yaml:4: targets[0].luns[0].path: has no meaning with backend: memory (expected only "
	    "with backend: file)\n"
	    "t.yaml:4: targets[0].luns[0].engine: has no meaning with backend: memory (expected "
	    "only with backend: file)\n"
	    "t.yaml:4: targets[0].luns[0].direct: has no meaning with backend: memory (expected "
	    "only with backend: file)\n"
	    "t.yaml:4: targets[0].luns[0].preallocate: has no meaning with backend: memory "
	    "(expected only with backend: file)\n");
	bad(LUN "path: a, handler: qcow}\n",
	    "t.yaml:4: targets[0].luns[0].handler: has no meaning with backend: file (expected "
	    "only with backend: tcmu)\n");
	bad(LUN "backend: tcmu, path: a}\n",
	    "t.yaml:4: targets[0].luns[0].path: has no meaning with backend: tcmu (expected only "
	    "with backend: file)\n"
	    "t.yaml:4: targets[0].luns[0].handler: missing (expected the plugin of tcmu-runner "
	    "that has the data)\n"
	    "t.yaml:4: targets[0].luns[0].config: missing (expected the path of the image)\n");
	bad(LUN "path: a, backing_dir: b}\n",
	    "t.yaml:4: targets[0].luns[0].backing_dir: has no meaning with backend: file (expected "
	    "only with backend: tcmu)\n");
	bad(LUN "backend: tcmu, handler: file_optical, config: a, backing_dir: b}\n",
	    "t.yaml:4: targets[0].luns[0].backing_dir: has no meaning with handler: file_optical "
	    "(expected only with handler: qcow)\n");
	bad(LUN "backend: tcmu, handler: qcow, config: a, block_size: 4096}\n",
	    "t.yaml:4: targets[0].luns[0].block_size: 4096, but handler: qcow needs 512 (expected "
	    "that)\n");
	bad(LUN "backend: tcmu, handler: file_optical, config: a, block_size: 512}\n",
	    "t.yaml:4: targets[0].luns[0].block_size: has no meaning for a DVD (expected none: it "
	    "is 2048)\n");
	bad(LUN "backend: tcmu, handler: file_optical, config: a, copy_offload: on}\n",
	    "t.yaml:4: targets[0].luns[0].copy_offload: is not supported for a DVD (expected "
	    "off)\n");
	bad(LUN "backend: tcmu, handler: file_zbc, config: a, size: 1G, copy_offload: on}\n",
	    "t.yaml:4: targets[0].luns[0].copy_offload: is not supported for a zoned disk, which "
	    "must be written in sequence (expected off)\n");
	c = good(LUN
		 "backend: tcmu, handler: file_zbc, config: conv-2@smr.img, size: 1G}\n"
		 "  - {lun: 1, name: b, backend: tcmu, handler: file_optical, config: /a.iso}\n"
		 "  - {lun: 2, name: c, backend: tcmu, handler: file_optical, config: /a.iso}\n");
	l = c->targets[0].luns;
	CU_ASSERT_STRING_EQUAL(l[0].path, "/var/lib/holdfast/smr.img");
	CU_ASSERT_STRING_EQUAL(l[0].config, "conv-2@/var/lib/holdfast/smr.img");
	CU_ASSERT(l[1].readonly && l[1].block_size == 2048);
	CU_ASSERT(!l[0].copy_offload && !l[1].copy_offload);
	config_free(c);
	bad(LUN "backend: tcmu, handler: qcow, config: a}\n"
		"  - {lun: 1, name: b, backend: tcmu, handler: qcow, config: a}\n",
	    "t.yaml:5: targets[0].luns[1].config: \"a\" is the disk of "
	    "targets[0].luns[0] on line 4 already (expected a different one)\n");
}

static void test_image(void)
{
	struct config *c = good(LUN "backend: rbd, image: a}\n");
	const struct config_lun *l = &c->targets[0].luns[0];

	CU_ASSERT_STRING_EQUAL(l->pool, "rbd");
	CU_ASSERT_STRING_EQUAL(l->ceph_conf, "/etc/ceph/ceph.conf");
	CU_ASSERT_STRING_EQUAL(l->user, "admin");
	CU_ASSERT(!l->rbd_namespace && !l->path && !l->size);
	config_free(c);
	/* The same name in another pool, namespace or cluster is another image. */
	config_free(good(LUN "backend: rbd, image: a}\n"
			     "  - {lun: 1, name: b, backend: rbd, image: a, pool: p}\n"
			     "  - {lun: 2, name: c, backend: rbd, image: a, namespace: n}\n"
			     "  - {lun: 3, name: d, backend: rbd, image: a, ceph_conf: /b}\n"));
	bad(LUN "backend: rbd}\n", "t.yaml:4: targets[0].luns[0].image: missing (expected the name "
				   "of an image in Ceph)\n");
	bad(LUN "backend: rbd, image: p/a, user: client.a, ceph_conf: b}\n",
	    "t.yaml:4: targets[0].luns[0].image: found \"p/a\", which has a '/' or '@': pool, "
	    "namespace and image are keys of their own (expected a name, 1 to 255 bytes)\n"
	    "t.yaml:4: targets[0].luns[0].user: found \"client.a\", which is right without "
	    "\"client.\" (expected a name, 1 to 255 bytes)\n"
	    "t.yaml:4: targets[0].luns[0].ceph_conf: b is relative (expected a path from /)\n");
	bad(LUN "path: a, image: a}\n",
	    "t.yaml:4: targets[0].luns[0].image: has no meaning with backend: file (expected only "
	    "with backend: rbd)\n");
	bad(LUN
	    "backend: rbd, image: a}\n  - {lun: 1, name: b, backend: rbd, image: a, pool: rbd}\n",
	    "t.yaml:5: targets[0].luns[1].image: \"a\" is the image of targets[0].luns[0] on line "
	    "4 already (expected a different one)\n");
}

/* As the daemon would find them wrong when it starts, and as far as it would look. */
static void test_limits(void)
{
	struct config *c = good("hosts:\n- {name: h, initiators: ['*:h'], iops: 10, burst: 5}\n" LUN
				"path: a, iops: 5000, bandwidth: 200M, burst: 60}\n");
	const struct rate_limits *l = &c->targets[0].luns[0].rate;

	CU_ASSERT(l->iops == 5000 && l->bandwidth == 200ull << 20 && l->burst == 60);
	CU_ASSERT(c->hosts[0].rate.iops == 10 && !c->hosts[0].rate.bandwidth);
	config_free(c);
	bad(LUN "path: a, burst: 5}\n",
	    "t.yaml:4: targets[0].luns[0].burst: has no meaning without a limit (expected iops or "
	    "bandwidth beside it)\n");
	bad(LUN "path: a, type: witness, iops: 5000}\n",
	    "t.yaml:4: targets[0].luns[0].iops: has no meaning for a witness (expected only with "
	    "type: data, because no limit may delay a witness)\n");
	bad(LUN "path: a, iops: 5}\n", "t.yaml:4: targets[0].luns[0].iops: found \"5\" (expected a "
				       "whole number from 10 to 100000000)\n");
}

static void test_filters(void)
{
	static const struct {
		const char *filters, *text;
	} cases[] = {
		{ "iolog", "no filter \"iolog\" (expected fault, delay, log, volatile or check)" },
		{ "log|", "no filter \"\" (expected fault, delay, log, volatile or check)" },
		{ "log:all", "filter log has no argument \"all\" (expected no arguments)" },
		{ "log|delay:msec=5",
		  "filter delay has no argument \"msec\" (expected op, ms, min_us, "
		  "max_us, seed, after)" },
		{ "delay:ms=soon|log", "filter delay: ms=\"soon\" (expected a number)" },
		{ "delay", "filter delay: give ms= or max_us=, from 1 us to an hour" },
		{ "fault:err=BAD",
		  "filter fault: err=\"BAD\" (expected an error such as EIO or ENOSPC)" },
		{ "fault:op=write+reed",
		  "filter fault: op=\"write+reed\" (expected all, or some of read, write, flush, "
		  "discard, zero, extent, space, prefetch joined by +)" },
		{ "volatile:survive=1001", "filter volatile: survive must be at most 1000" },
		{ "check:atomic=700", "filter check: atomic must be whole blocks and at most 1M" },
	};
	char text[300], expected[400];

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text), LUN "path: /no/such/file,\n     filters: \"%s\"}\n",
			 cases[i].filters);
		snprintf(expected, sizeof(expected), "t.yaml:5: targets[0].luns[0].filters: %s\n",
			 cases[i].text);
		bad(text, expected);
	}
	config_free(good(LUN "path: a, filters: \"check|volatile|fault:op=write,while=/no/such,"
			     "err=EIO|delay:ms=5|log\"}\n"));
	/* Whole blocks of which size is not known. */
	bad(LUN "path: a, block_size: 7, filters: \"check:atomic=700\"}\n",
	    "t.yaml:4: targets[0].luns[0].block_size: found \"7\" (expected 512 or 4096)\n");
}

static void test_auth(void)
{
	bad(TARGET "auth: {user: u, secret: elevenbytes}\n",
	    "t.yaml:3: targets[0].auth.secret: found 11 bytes, which needs allow_short_secret: on "
	    "(expected a secret, 12 to 255 "
	    "bytes)\n");
	bad(TARGET "auth: {user: u, secret: '', allow_short_secret: on}\n",
	    "t.yaml:3: targets[0].auth.secret: found 0 bytes (expected a secret, 1 to 255 "
	    "bytes)\n");
	bad(TARGET "auth: {optional: on}\n",
	    "t.yaml:3: targets[0].auth.user: missing (expected user and secret)\n");
	bad(TARGET "auth: {user: u}\n", "t.yaml:3: targets[0].auth.secret: missing (expected a "
					"secret, or secret_file, as user is given)\n");
	bad(TARGET "auth: {secret: twelve-bytes}\n",
	    "t.yaml:3: targets[0].auth.user: missing (expected a name, as secret is given)\n");
	bad(TARGET "auth: {}\n",
	    "t.yaml:3: targets[0].auth.user: missing (expected user and secret)\n");
	bad(TARGET "auth: {user: u, secret: twelve-bytes, secret_file: f}\n",
	    "t.yaml:3: targets[0].auth.secret_file: given beside secret (expected one of the "
	    "two)\n");
	bad(TARGET "auth: {user: u, secret: twelve-bytes, mutual_user: m}\n",
	    "t.yaml:3: targets[0].auth.mutual_secret: missing (expected a secret, or "
	    "mutual_secret_file, as mutual_user is given)\n");
	bad(TARGET "auth: {user: u, secret: twelve-bytes, mutual_secret_file: m}\n",
	    "t.yaml:3: targets[0].auth.mutual_user: missing (expected a name, as "
	    "mutual_secret_file is given)\n");
	bad(TARGET
	    "auth: {user: u, secret: twelve-bytes, mutual_user: m, mutual_secret: twelve-bytes}\n",
	    "t.yaml:3: targets[0].auth.mutual_secret: the same secret in both directions (expected "
	    "two different ones)\n");
	bad("discovery_auth: {mutual_user: m, mutual_secret: twelve-bytes}\n" NO_TARGETS,
	    "t.yaml:1: discovery_auth.user: missing (expected user and secret, as mutual "
	    "authentication comes on top of them)\n");
	bad("discovery_auth: x\n" NO_TARGETS,
	    "t.yaml:1: discovery_auth: found \"x\" (expected a mapping of keys to values)\n");
	config_free(good(TARGET "auth: {user: u, secret_file: f}\n"));
}

/*
 * Never in a message: not when it is too long, not when it has the wrong characters or is under the
 * wrong type.
 */
/* Earlier versions served this, so the daemon warns and goes on; --check refuses it. */
static void test_secret_of_another_target(void)
{
	static const char text[] =
		TARGET "auth: {user: u, secret: twelve-bytes}\n"
		       "- name: iqn.2026-11.com.example:u\n"
		       "  auth: {user: u, secret: other-secret, mutual_user: m, mutual_secret: "
		       "twelve-bytes}\n";
	struct config *c = parse(text);

	CU_ASSERT_PTR_NOT_NULL(c);
	config_free(c);
	compare(text,
		"t.yaml:5: warning: targets[1].auth.mutual_secret: the secret that initiators "
		"use for targets[0].auth on line 3 (expected a different one, as they could "
		"pose as this target)\n");
}

static void test_secrets_are_not_shown(void)
{
	char text[600];
	int n = snprintf(text, sizeof(text), TARGET "auth: {user: u, secret: ");

	memset(text + n, 's', 256);
	strcpy(text + n + 256, "}\n");
	bad(text, "t.yaml:3: targets[0].auth.secret: found 256 bytes (expected a secret, 12 to 255 "
		  "bytes)\n");
	bad(TARGET "auth: {user: u, secret: \"hidden-secret\\n\"}\n",
	    "t.yaml:3: targets[0].auth.secret: found 14 bytes, which has a control character "
	    "(expected a secret, 12 to 255 bytes)\n");
	bad(TARGET "auth: {user: u, secret: \"hidden-secret\\0\"}\n",
	    "t.yaml:3: targets[0].auth.secret: found 14 bytes (expected a secret, 12 to 255 "
	    "bytes)\n");
}

static void test_iscsi_limits(void)
{
	bad("iscsi: {first_burst_length: 1M, max_burst_length: 64K}\n" NO_TARGETS,
	    "t.yaml:1: iscsi.first_burst_length: more than max_burst_length (expected at most "
	    "64K)\n");
	bad("iscsi: {max_recv_data_segment_length: 511}\n" NO_TARGETS,
	    "t.yaml:1: iscsi.max_recv_data_segment_length: found \"511\" "
	    "(expected a size from 512 to 16777215: bytes, or a whole number and K, M, G or T)\n");
	bad("iscsi: {max_burst_length: 16M}\n" NO_TARGETS,
	    "t.yaml:1: iscsi.max_burst_length: found \"16M\" "
	    "(expected a size from 512 to 16777215: bytes, or a whole number and K, M, G or T)\n");
	bad("limits: {commands: 16, lun_commands: 17}\n" NO_TARGETS,
	    "t.yaml:1: limits.lun_commands: found 17, more than commands (expected at most 16)\n");
	bad("limits: {buffers: 1M}\n" NO_TARGETS,
	    "t.yaml:1: limits.buffers: found \"1M\" "
	    "(expected a size from 16M to 1T: bytes, or a whole number and K, M, G or T)\n");
}

/* Several at once, by line; none follows from another. */
static void test_all_errors_at_once(void)
{
	char text[5000] = NO_TARGETS;
	const char *last;

	bad("targets:\n- name: iqn.2026-11.com.example:t\n  luns:\n  - {lun: x, name: a, path: a}\n"
	    "  - {lun: x, name: a, path: b, size: 1X}\nreactors: many\nlog: 1\n",
	    "t.yaml:4: targets[0].luns[0].lun: found \"x\" (expected a whole number from 0 to "
	    "4095)\n"
	    "t.yaml:5: targets[0].luns[1].lun: found \"x\" (expected a whole number from 0 to "
	    "4095)\n"
	    "t.yaml:5: targets[0].luns[1].size: found \"1X\" (expected a size from 4K to 8192T: "
	    "bytes, or a whole number and "
	    "K, M, G or T)\n"
	    "t.yaml:5: targets[0].luns[1].name: \"a\" is the name of targets[0].luns[0] on line 4 "
	    "already "
	    "(expected a different one)\n"
	    "t.yaml:6: reactors: found \"many\" (expected a whole number from 0 to 256)\n"
	    "t.yaml:7: log: unknown key (expected one of state_dir, data_dir, control, user, "
	    "reactors, workers, driver, poll_us, zero_copy, "
	    "log_level, notify, "
	    "pr_retain, import_incomplete, iscsi, discovery_auth, limits, witness, metrics, "
	    "api, cluster, portals, hosts, "
	    "targets, backups, notifications)\n");
	for (unsigned i = 0; i < 70; i++)
		sprintf(text + strlen(text), "key%u: 1\n", i);
	CU_ASSERT_PTR_NULL(parse(text));
	last = strstr(messages, "t.yaml: and ");
	CU_ASSERT_PTR_NOT_NULL_FATAL(last);
	CU_ASSERT_STRING_EQUAL(last, "t.yaml: and 20 more errors\n");
}

UNIT_MAIN("config_rules", UNIT(test_lun_unique), UNIT(test_target_name), UNIT(test_initiators),
	  UNIT(test_impossible_patterns), UNIT(test_networks), UNIT(test_hosts),
	  UNIT(test_luns_of_hosts), UNIT(test_open), UNIT(test_address), UNIT(test_every_address),
	  UNIT(test_portals), UNIT(test_metrics), UNIT(test_api), UNIT(test_backend),
	  UNIT(test_image), UNIT(test_limits), UNIT(test_filters), UNIT(test_auth),
	  UNIT(test_secret_of_another_target), UNIT(test_secrets_are_not_shown),
	  UNIT(test_iscsi_limits), UNIT(test_all_errors_at_once))
