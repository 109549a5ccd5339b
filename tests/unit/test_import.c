/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Configurations of tgt and LIO become Holdfast's. tests/import/ has one of each as people have
 * them, and what must come out. After a change that is meant, `holdfast import` writes it again.
 */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/config/config.h"
#include "target/tools/import/import.h"
#include "tests/unit/unit.h"

typedef enum import_result import_fn(const char *file, FILE *out, FILE *errors);

/* Every secret in these tests has this word. */
#define SECRET "sesame"

static char dir[] = "/tmp/test_import.XXXXXX";
static char file[64];

struct said {
	enum import_result result;
	bool ok; /* it did not fail */
	char *out, *errors;
};

static void said_free(struct said *s)
{
	free(s->out);
	free(s->errors);
}

/* Runs an import. Whatever it prints must be a configuration that Holdfast takes. */
static struct said run(import_fn *import, const char *path)
{
	struct said s;
	size_t len, size;
	FILE *out = open_memstream(&s.out, &len), *errors = open_memstream(&s.errors, &size);
	struct config *c;

	s.result = import(path, out, errors);
	s.ok = s.result != IMPORT_FAILED;
	fclose(out);
	fclose(errors);
	CU_ASSERT_PTR_NULL(strstr(s.errors, SECRET));
	if (s.ok) {
		c = config_parse("result", s.out, len, stdout);
		CU_ASSERT_PTR_NOT_NULL_FATAL(c);
		CU_ASSERT_EQUAL(c->import_incomplete, s.result == IMPORT_INCOMPLETE);
		if (strstr(s.out, "\n#  - name"))
			CU_ASSERT_EQUAL(s.result, IMPORT_INCOMPLETE);
		config_free(c);
	} else {
		CU_ASSERT_EQUAL(len, 0);
	}
	return s;
}

static void put(const char *path, const void *data, size_t len)
{
	FILE *f = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(f);
	CU_ASSERT_EQUAL(fwrite(data, 1, len, f), len);
	fclose(f);
}

/* In JSON, ' stands for ". */
static struct said run_text(import_fn *import, const char *text)
{
	char *copy = strdup(text);

	for (char *p = copy; import == import_lio && *p; p++)
		*p = *p == '\'' ? '"' : *p;
	put(file, copy, strlen(copy));
	free(copy);
	return run(import, file);
}

static void has(const char *what, const char *text, const char *part)
{
	if (part && !strstr(text, part)) {
		printf("\n%s lacks: %s\n%s\n", what, part, text);
		CU_FAIL("a part is missing");
	}
}

/* ---- whole files ----------------------------------------------------------------------------- */

static char *get(const char *path)
{
	char *text = calloc(1, 1 << 20);
	FILE *f = fopen(path, "r");

	CU_ASSERT_PTR_NOT_NULL_FATAL(f);
	text[fread(text, 1, (1 << 20) - 1, f)] = '\0';
	fclose(f);
	return text;
}

static void same(const char *path, const char *text)
{
	char *expected = get(path);

	if (strcmp(expected, text)) {
		printf("\ndiffers from %s:\n%s\n", path, text);
		CU_FAIL("another result");
	}
	free(expected);
}

static void test_files(void)
{
	static const struct {
		import_fn *import;
		const char *file, *out, *errors;
	} table[] = {
		{ import_tgt, "tests/import/tgt.conf", "tests/import/tgt.yaml",
		  "tests/import/tgt.said" },
		{ import_lio, "tests/import/lio.json", "tests/import/lio.yaml",
		  "tests/import/lio.said" },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct said s = run(table[i].import, table[i].file);

		CU_ASSERT(s.ok);
		same(table[i].out, s.out);
		same(table[i].errors, s.errors);
		said_free(&s);
	}
}

/* An image in Ceph keeps the identity that tgtd or tcmu-runner gives it. */
static void test_rbd(void)
{
	static const struct {
		import_fn *import;
		const char *file, *naa, *serial, *t10_id, *vendor, *product;
		bool write_cache;
	} table[] = {
		{ import_tgt, "tests/import/tgt-rbd.conf", "60000000000000000e00000000010001",
		  "beaf11", "00010001", "IET", "VIRTUAL-DISK", true },
		{ import_lio, "tests/import/lio-rbd.json", "60014051111111122224333844455555",
		  "11111111-2222-4333-8444-555555555555", "11111111-2222-4333-8444-555555555555",
		  "LIO-ORG", "TCMU device", false },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct said s = run(table[i].import, table[i].file);
		struct config *c = config_parse("result", s.out, strlen(s.out), stdout);
		const struct config_lun *l;

		CU_ASSERT_EQUAL_FATAL(s.result, IMPORT_COMPLETE);
		l = &c->targets[0].luns[0];
		CU_ASSERT_STRING_EQUAL(l->backend, "rbd");
		CU_ASSERT_STRING_EQUAL(l->pool, "vms");
		CU_ASSERT_STRING_EQUAL(l->image, "disk1");
		CU_ASSERT_EQUAL(l->size, 0); /* or a missing image would be created */
		CU_ASSERT_STRING_EQUAL(l->naa, table[i].naa);
		CU_ASSERT_STRING_EQUAL(l->serial, table[i].serial);
		CU_ASSERT_STRING_EQUAL(l->t10_id, table[i].t10_id);
		CU_ASSERT_STRING_EQUAL(l->vendor, table[i].vendor);
		CU_ASSERT_STRING_EQUAL(l->product, table[i].product);
		CU_ASSERT_EQUAL(l->write_cache, table[i].write_cache);
		config_free(c);
		said_free(&s);
	}
}

/* Windows' editors write a byte-order mark, CRLF and UTF-16; others forget the last newline. */
static void test_encodings(void)
{
	static const struct {
		import_fn *import;
		const char *text;
	} table[] = {
		{ import_tgt, "# caf\xc3\xa9\n<target iqn.2020-01.com.example:a>\n"
			      "\tbacking-store /nowhere/\xc3\xa4.img\n</target>\n" },
		{ import_lio, "{ \"storage_objects\": [],\n \"targets\": [] }\n" },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		const char *text = table[i].text;
		struct said plain = run_text(table[i].import, text);
		char windows[512] = "\xef\xbb\xbf", wide[1024] = "\xff\xfe";
		size_t n = 3, w = 2, len = strlen(text);

		CU_ASSERT(plain.ok);
		for (const char *p = text; *p; p++) {
			unsigned c = (unsigned char)*p;

			if (c == '\n')
				windows[n++] = '\r';
			windows[n++] = *p;
			if (c >= 0xc0) /* two bytes of UTF-8 */
				c = (c & 0x1f) << 6 | ((unsigned char)*++p & 0x3f),
				windows[n++] = *p;
			wide[w++] = (char)c;
			wide[w++] = (char)(c >> 8);
		}
		for (unsigned k = 0; k < 3; k++) {
			struct said s;

			put(file,
			    k == 0   ? windows
			    : k == 1 ? wide
				     : text,
			    k == 0   ? n
			    : k == 1 ? w
				     : len - 1);
			s = run(table[i].import, file);
			CU_ASSERT(s.ok);
			CU_ASSERT_STRING_EQUAL(s.out, plain.out);
			CU_ASSERT_STRING_EQUAL(s.errors, plain.errors);
			said_free(&s);
		}
		said_free(&plain);
	}
}

/* ---- one thing each -------------------------------------------------------------------------- */

struct row {
	const char *text;
	const char *out, *errors; /* parts of them */
	const char *absent;	  /* what the configuration must not have */
};

static void rows(import_fn *import, const struct row *r, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		struct said s = run_text(import, r[i].text);

		if (!s.ok)
			printf("\n%s\n%s\n", r[i].text, s.errors);
		CU_ASSERT(s.ok);
		has("configuration", s.out, r[i].out);
		has("remarks", s.errors, r[i].errors);
		if (r[i].absent && strstr(s.out, r[i].absent)) {
			printf("\nconfiguration has: %s\n%s\n", r[i].absent, s.out);
			CU_FAIL("too much");
		}
		said_free(&s);
	}
}

#define INCOMPLETE     "\nimport_incomplete: on"
#define T(name, lines) "<target iqn.2020-01.com.example:" name ">\n" lines "</target>\n"

static void test_tgt(void)
{
	static const struct row table[] = {
		/* The number of the target: in the order of names, or on from a given one. */
		{ T("b", "backing-store /nowhere/b\n") T("a", "backing-store /nowhere/a\n"),
		  "serial: beaf21\n", "2 of 2 targets", "\n#  - " },
		{ T("a", "controller_tid 7\n") T("b", "backing-store /nowhere/b\n"),
		  "serial: beaf81\n", NULL, NULL },
		/* Target 1 LUN 11 and target 11 LUN 1 have one serial in tgt. */
		{ T("a", "controller_tid 1\nbacking-store /nowhere/a\nlun 11\n")
			  T("b", "controller_tid 11\nbacking-store /nowhere/b\n"),
		  "\n#  - name: \"iqn.2020-01.com.example:b\"",
		  "b/1: serial: \"beaf111\" is the serial of iqn.2020-01.com.example:a/11 already",
		  "\n#  - name: \"iqn.2020-01.com.example:a\"" },
		/* One file in two targets. */
		{ T("a", "backing-store /nowhere/x\n") T("b", "backing-store /nowhere/x\n"),
		  "\n#  - name: \"iqn.2020-01.com.example:b\"", "is the path of", NULL },
		/* tgt counts around numbers that are given. */
		{ T("a", "<backing-store /nowhere/a>\nlun 1\n</backing-store>\n"
			 "<backing-store /nowhere/b>\n</backing-store>\n"),
		  "lun: 2\n        name: b\n", NULL, NULL },
		/* The option of a LUN wins over that of its target. */
		{ T("a", "readonly 1\nvendor_id All\n<backing-store /nowhere/a>\nreadonly 0\n"
			 "vendor_id One\n</backing-store>\n"),
		  "vendor: One\n", "another T10 name", "readonly" },
		{ T("a", "backing-store /nowhere/a\nscsi_id disk1\n"), NULL, "another T10 name",
		  "t10_id" },
		{ T("a", "backing-store /nowhere/a\nscsi_id \"IET 1234 a\"\n"), NULL,
		  "another T10 name", NULL },
		{ T("a", "backing-store /nowhere/a\nscsi_id \"IET     a\"\n"), "t10_id: a\n", NULL,
		  "another T10 name" },
		{ T("a", "bs-type rbd\nbacking-store p/i\n"), NULL, "and will see none", NULL },
		{ T("a", "backing-store /nowhere/a\nreadonly 1\n"), "readonly: on\n", NULL, NULL },
		{ T("a", "backing-store /nowhere/a\nreadonly yes\n"), "\n#  - name", "for 0",
		  NULL },
		{ T("a", "backing-store /nowhere/a\nwrite-cache off\n"), "write_cache: off\n", NULL,
		  NULL },
		{ T("a", "backing-store /nowhere/a\nmode_page 8:0:18:0x10:0\n"),
		  "write_cache: off\n", NULL, NULL },
		{ T("a", "backing-store /nowhere/a\nbsoflags direct:sync\n"),
		  "write_cache: off\n        direct: on\n", NULL, NULL },
		{ T("a", "backing-store /nowhere/a\nparams scsi_sn=1,readonly=1\n"), "\n#  - name",
		  "params has 'scsi_sn='", NULL },
		{ T("a", "backing-store /nowhere/a\nblock-size 4096\n"),
		  "naa:", ":3: 'block-size' has no effect here in tgt", "block_size" },
		/* What is no disk, or none of Holdfast's. */
		{ T("a", "<backing-store /nowhere/a>\nlun 1\ndevice-type cd\n</backing-store>\n"
			 "<backing-store /nowhere/b>\nlun 2\n</backing-store>\n"),
		  "lun: 2\n", "LUN 1 (/nowhere/a) is left out: device-type cd",
		  "path: /nowhere/a" },
		{ T("a", "backing-store img/disk\n"), "\n#  - name", "a relative path", NULL },
		{ T("a", "backing-store /nowhere/a\nlun 0\n"), "\n#  - name", "1 or more", NULL },
		{ T("a", "state offline\nbacking-store /nowhere/a\n"), "\n#  - name", "offline",
		  NULL },
		/* Names that Holdfast does not have. */
		{ T("my/disk", "backing-store /nowhere/a\n"), "\n#  - name",
		  "a character other than", NULL },
		{ T("my_disk", "backing-store /nowhere/a\n"), "my_disk\"\n    legacy_name: on\n",
		  "no valid iSCSI name", INCOMPLETE },
		{ T("Disk", "backing-store /nowhere/a\n"), ":disk\"\n", "in lower case", "legacy" },
		/*
		 * A target of another driver, and a LUN, are missed as much as a target in
		 * comments.
		 */
		{ T("a", "driver iser\n"), INCOMPLETE, "its driver is iser", NULL },
		{ T("a", "bs-type rbd\nbacking-store p/i\nbacking-store p/j@monday\n"), INCOMPLETE,
		  "no snapshots", "\n#  - name" },
		/* Images in Ceph. */
		{ T("a", "bs-type rbd\nbacking-store i\nbsoflags direct\n"
			 "bsopts \"conf=/etc/ceph/b.conf;id=tgt;cluster=c\"\n"),
		  "pool: rbd\n        image: i\n        ceph_conf: /etc/ceph/b.conf\n        user: "
		  "tgt\n",
		  "object size", INCOMPLETE },
		{ T("a", "bs-type rbd\nbacking-store p/i\nbsopts cluster=c;cephx_key=sesame\n"),
		  "ceph_conf: /etc/ceph/c.conf\n", "put it into a keyring", SECRET },
		{ T("a", "<backing-store p/i>\nbs-type rbd\n</backing-store>\n"),
		  "\n#        image: i\n", "tgt-admin skips an image", NULL },
		/* Caches and alignment. */
		{ T("a", "backing-store /nowhere/a\nmode_page 8:0:18:0x14:0\n"), "naa:", NULL,
		  "write_cache" },
		{ T("a", "backing-store /nowhere/a\nbsoflags sync\n"), "write_cache: off\n",
		  "will see none", NULL },
		{ T("a", "backing-store /nowhere/a\nlbppbe 0\nla_lba 7\n"),
		  "physical_block_size: 512\n", "block 0 is aligned", NULL },
		{ T("a", "backing-store /nowhere/a\nlbppbe 8\n"), "naa:", "blocks of 131072 bytes",
		  "physical_block_size" },
		{ T("a", "backing-store /nowhere/a\nparams rotation_rate=1\n"),
		  "naa:", "params is not converted", INCOMPLETE },
		/* Who may log in. */
		{ T("a", "initiator-address ALL\nbacking-store /nowhere/a\n"), "naa:", NULL,
		  "initiators" },
		{ T("a", "initiator-address 10.0.0.1\ninitiator-name iqn.2020-01.com.example:h\n"
			 "backing-store /nowhere/a\n"),
		  "\n#    initiators: [\"iqn.2020-01.com.example:h\"]",
		  "remove 'networks:' or 'initiators:'", NULL },
		{ T("a", "initiator-address 10.0.0.1\ninitiator-address 10.1.0.0/16\n"
			 "backing-store /nowhere/a\n"),
		  "\n    networks: [\"10.0.0.1\", \"10.1.0.0/16\"]", "1 of 1", "initiators" },
		{ T("a", "initiator-address 10.1.0.7/16\nbacking-store /nowhere/a\n"),
		  "\n#    networks: []", "write 10.1.0.0/16 or 10.1.0.7", NULL },
		{ T("a", "initiator-name iqn.2020-01.com.example:h*\nbacking-store /nowhere/a\n"),
		  "initiators: [\"iqn.2020-01.com.example:h\\\\*\"]", "tgt lets all hosts in",
		  NULL },
		/* One account for all targets. */
		{ T("a", "incominguser u open-sesame-1\n") T("b", "incominguser u open-sesame-2\n"),
		  "secret: open-sesame-1\n", "another secret for the same user", "open-sesame-2" },
		{ T("a", "incominguser u sesame\n"), "\n#      secret: sesame\n", "found 6 bytes",
		  NULL },
		{ T("a", "incominguser u open-sesame-1\noutgoinguser v open-sesame-1\n"),
		  "\n#  - name", "the same secret in both directions", NULL },
		{ T("a", "outgoinguser v open-sesame-1\n"), NULL, "outgoinguser is left out",
		  "auth" },
		{ T("a", "incominguser u open-sesame-1\n")
			  T("b", "incominguser v open-sesame-2\noutgoinguser w open-sesame-1\n"),
		  "\n#  - name: \"iqn.2020-01.com.example:b\"", "could pose as this target", NULL },
		/* Discovery may not become open. */
		{ "incomingdiscoveryuser u sesame\n",
		  "discovery_auth:\n  user: u\n  secret: ", "a random secret", SECRET },
		/* The file itself. */
		{ "", "targets: []\n", "no targets", NULL },
		{ "include /nowhere/*.conf\n", NULL, ":1: no file matches /nowhere/*.conf", NULL },
		{ T("a", "backing-store \\\n  /nowhere/a # one\n\\\n"), "path: /nowhere/a\n", NULL,
		  NULL },
		{ T("a", "backing-store /nowhere/a\n") T("a", "write-cache off\n"),
		  "write_cache: off\n", "1 of 1 targets", NULL },
		{ T("a", "backing-store = \"/nowhere/a \\\"b\\\"\"\n"),
		  "path: \"/nowhere/a \\\"b\\\"\"\n", NULL, NULL },
		{ "<target iqn.2020-01.com.example:a/>\n",
		  "\n  - name: \"iqn.2020-01.com.example:a\"", NULL, NULL },
		{ T("a", "backing-storr /nowhere/a\n"), NULL, "'backing-storr' has no effect",
		  NULL },
	};

	rows(import_tgt, table, sizeof(table) / sizeof(table[0]));
}

/* tgt counts only those LUNs whose file is there when it starts. */
static void test_tgt_missing(void)
{
	char a[64], c[64], text[512];
	struct said s;

	snprintf(a, sizeof(a), "%s/a.img", dir);
	snprintf(c, sizeof(c), "%s/c.img", dir);
	put(a, "", 0);
	put(c, "", 0);
	snprintf(text, sizeof(text),
		 T("t", "backing-store %s\nbacking-store %s/b.img\nbacking-store %s\n"), c, dir, a);
	s = run_text(import_tgt, text);
	has("configuration", s.out, "\n#      - lun: 2\n#        name: c\n");
	has("remarks", s.errors, "b.img is not there");
	said_free(&s);
	unlink(a);
	unlink(c);
}

/* Two names of one file are one disk. */
static void test_same_file(void)
{
	char a[64], b[64], text[512];
	struct said s;

	snprintf(a, sizeof(a), "%s/a.img", dir);
	snprintf(b, sizeof(b), "%s/b.img", dir);
	put(a, "", 0);
	CU_ASSERT_EQUAL(symlink("a.img", b), 0);
	snprintf(text, sizeof(text), T("t", "backing-store %s\n") T("u", "backing-store %s\n"), a,
		 b);
	s = run_text(import_tgt, text);
	has("configuration", s.out, "\n#  - name: \"iqn.2020-01.com.example:u\"");
	has("remarks", s.errors, "b.img is the disk of iqn.2020-01.com.example:t/1 already");
	has("remarks", s.errors, "1 of 2 targets");
	said_free(&s);
	unlink(a);
	unlink(b);
}

#define LIO(stores, targets) "{'storage_objects': [" stores "], 'targets': [" targets "]}"
#define STORE(more)                                               \
	"{'name': 'a', 'plugin': 'fileio', 'dev': '/nowhere/a', " \
	"'wwn': '0123456789abcdef0123456789', 'write_back': true" more "}"
#define TPG(tag, ip, attributes, more)                                         \
	"{'enable': true, 'tag': " tag ", 'attributes': {" attributes "}" more \
	", 'luns': [{'index': 0, 'storage_object': '/backstores/fileio/a'}], " \
	"'portals': [{'ip_address': '" ip "'}]}"
#define NODES(acls) ", 'node_acls': [" acls "]"
#define NODE(host, index, more)                                            \
	"{'node_wwn': 'iqn.2020-01.com.example:" host "', 'mapped_luns': " \
	"[{'index': " index ", 'tpg_lun': 0, 'write_protect': false}]" more "}"
#define TARGET(name, tpgs) \
	"{'fabric': 'iscsi', 'wwn': 'iqn.2020-01.com.example:" name "', 'tpgs': [" tpgs "]}"
/* One target with one portal group. */
#define ONE(attributes, more) LIO(STORE(""), TARGET("t", TPG("1", "10.0.0.1", attributes, more)))
#define OPEN		      "'authentication': 0"
#define DEMO		      OPEN ", 'generate_node_acls': 1"
#define CHAP(secret)	      ", 'chap_userid': 'u', 'chap_password': '" secret "'"
#define HOST		      NODES(NODE("h", "0", ""))
#define TWO(h, i)	      NODES(NODE("h", "0", CHAP(h)) "," NODE("i", "0", CHAP(i)))
#define METHOD(list)	      ", 'parameters': {'AuthMethod': '" list "'}"
#define OWN(value)	      ", 'attributes': {'authentication': " value "}"
#define DISCOVERY(secret)                                                                       \
	"{'targets': [], 'fabric_modules': [{'name': 'iscsi', 'discovery_enable_auth': false, " \
	"'discovery_userid': 'u', 'discovery_password': '" secret "'}]}"
#define AT_OPEN(store)                                                                             \
	TARGET("t", "{'attributes': {" OPEN "}" HOST ", 'portals': [{'ip_address': '10.0.0.1'}], " \
		    "'luns': [{'index': 0, 'storage_object': '/backstores/" store "'}]}")
#define AT(name, nodes) TARGET(name, TPG("1", "10.0.0.1", "", nodes))

static void test_lio(void)
{
	static const struct row table[] = {
		/* Serials of other forms: digits only count, and zeroes follow. */
		{ LIO(STORE(", 'x': 1"), TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST))),
		  "naa: \"60014050123456789abcdef012345678\"\n", "1 of 1", NULL },
		{ LIO("{'name': 'a', 'plugin': 'fileio', 'dev': '/nowhere/a', 'wwn': 'Xyz-1F'}",
		      TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST))),
		  "naa: \"60014051f00000000000000000000000\"\n", NULL, NULL },
		/* Numbers in quotes, as early versions write them. */
		{ LIO(STORE(", 'attributes': {'emulate_model_alias': '1'}"),
		      TARGET("t", TPG("1", "10.0.0.1", "'authentication': '0'", HOST))),
		  "product: a\n", "1 of 1", "auth:" },
		{ LIO(STORE(", 'attributes': {'emulate_write_cache': 0}"),
		      TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST))),
		  "write_cache: off\n", NULL, NULL },
		{ LIO(STORE(", 'attributes': {'emulate_3pc': 0}"),
		      TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST))),
		  "copy_offload: off\n", NULL, NULL },
		/* The number that hosts know. */
		{ ONE(OPEN, NODES(NODE("h", "3", ""))), "lun: 3\n", "1 of 1", "lun: 0" },
		/* All hosts: LIO lets them write only if demo_mode_write_protect is 0. */
		{ ONE(DEMO, ""), "readonly: on\n", "1 of 1", "initiators" },
		{ ONE(DEMO ", 'demo_mode_write_protect': 0", ""), "naa:", "1 of 1", "readonly" },
		/* Everybody reads, one host writes. */
		{ ONE(DEMO, HOST), "\n#    initiators: []", "switch generate_node_acls off", NULL },
		{ ONE(OPEN, NODES(NODE("h", "0", "") "," NODE("i", "1", ""))),
		  "\n    hosts:\n      - name: h\n      - name: i\n        luns:\n          - "
		  "name: a\n"
		  "            lun: 1\n",
		  "1 of 1", "initiators: []" },
		/* Nobody. */
		{ ONE(OPEN, ""), "\n#  - name", "lets no initiator log in", NULL },
		/* CHAP: LIO's default is to ask for it. */
		{ ONE("", NODES(NODE("h", "0", CHAP("open-sesame-1")))), "secret: open-sesame-1\n",
		  "1 of 1", NULL },
		{ ONE("", HOST), "\n#  - name", "no CHAP user and password", NULL },
		{ ONE(OPEN, NODES(NODE("h", "0", CHAP("open-sesame-1")))),
		  "secret: open-sesame-1\n      optional: on\n", "CHAP is optional", INCOMPLETE },
		{ ONE(DEMO, CHAP("open-sesame-1")), "optional: on\n", "1 of 1", NULL },
		{ ONE(OPEN, METHOD("None") NODES(NODE("h", "0", CHAP("open-sesame-1")))),
		  "naa:", "1 of 1", "auth:" },
		{ ONE(OPEN, METHOD("CHAP") NODES(NODE("h", "0", CHAP("open-sesame-1")))),
		  "secret: open-sesame-1\n", "1 of 1", "optional" },
		/* A node ACL overrides its portal group. */
		{ ONE("", METHOD("CHAP") NODES(NODE("h", "0", OWN("0")))), "naa:", "1 of 1",
		  "auth:" },
		{ ONE("", NODES(NODE("h", "0", OWN("-1")))), "\n#  - name", "no CHAP user", NULL },
		/* A node ACL that is exempt in a portal group with CHAP only is offered None. */
		{ ONE("", METHOD("CHAP") NODES(NODE("h", "0", CHAP("a-long-secret") OWN("0")))),
		  "naa:", "1 of 1", "auth:" },
		{ ONE(OPEN, NODES(NODE("h", "0", OWN("1") CHAP("open-sesame-1")))),
		  "secret: open-sesame-1\n", "1 of 1", "optional" },
		/* Discovery, too, does CHAP with those that ask for it. */
		{ DISCOVERY("open-sesame-1"), "secret: open-sesame-1\n  optional: on\n", NULL,
		  INCOMPLETE },
		{ DISCOVERY("sesame"), "\n  optional: on\n", "the import is incomplete", SECRET },
		/* What else hosts see. */
		{ ONE(OPEN, ", 'parameters': {'TargetAlias': 'San', 'DataDigest': 'CRC32C'}" HOST),
		  "alias: San\n", "'data_digest: required'", NULL },
		{ ONE(OPEN, HOST), "physical_block_size: 512\n", "1 of 1", INCOMPLETE },
		{ LIO("{'name': 'a', 'plugin': 'fileio', 'dev': '/nowhere/a', 'wwn': '1', "
		      "'attributes': {'emulate_write_cache': 1}}",
		      AT_OPEN("fileio/a")),
		  "write_cache: off\n", "they will see none", NULL },
		{ LIO("{'name': 'a', 'plugin': 'block', 'dev': '/nowhere/a', 'wwn': '1', "
		      "'attributes': {'emulate_model_alias': 1}}",
		      AT_OPEN("block/a")),
		  "write_cache: off\n", "whether it has a write cache", NULL },
		{ LIO("{'name': 'a', 'plugin': 'fileio', 'dev': '/nowhere/a', 'wwn': '1', "
		      "'attributes': {'force_pr_aptpl': 1}}",
		      AT_OPEN("fileio/a")),
		  NULL, "reservations without APTPL", NULL },
		{ LIO("{'name': 'name-of-16-bytes', 'plugin': 'fileio', 'dev': '/nowhere/a', "
		      "'wwn': '1', "
		      "'attributes': {'emulate_model_alias': 1}}",
		      AT_OPEN("fileio/name-of-16-bytes")),
		  "t10_id: \"name-of-16-byte:1\"\n", "1 of 1", NULL },
		{ LIO("{'name': 'a', 'plugin': 'user', 'config': 'rbd/p/i;id=lio;conf=/c', 'wwn': "
		      "'1', "
		      "'attributes': {'emulate_model_alias': 1}}",
		      AT_OPEN("user/a")),
		  "image: i\n        ceph_conf: /c\n        user: lio\n", "1 of 1", "product: a" },
		{ LIO("{'name': 'a', 'plugin': 'user', 'config': 'glfs/v@h/f', 'wwn': '1'}",
		      AT_OPEN("user/a")),
		  INCOMPLETE, "only rbd is converted", NULL },
		{ ONE("'generate_node_acls': 1", CHAP("open-sesame-1")), "secret: open-sesame-1\n",
		  "1 of 1", "initiators" },
		{ ONE("", TWO("open-sesame-1", "open-sesame-2")),
		  "\n    auth:\n      user: u\n      secret: open-sesame-2\n", "1 of 1",
		  "initiators: []" },
		{ ONE("", TWO("open-sesame-1", "sesame")), "\n#hosts:\n#  - name: h\n",
		  "target: host i: auth.secret: found 6 bytes", NULL },
		/* A host has one secret. */
		{ LIO(STORE(""), AT("t", TWO("open-sesame-1", "open-sesame-2")) "," AT(
					 "u", TWO("open-sesame-3", "open-sesame-2"))),
		  "\n#  - name: \"iqn.2020-01.com.example:u\"", "another CHAP secret", NULL },
		/* Portal groups that are alike, and others. */
		{ LIO(STORE(""), TARGET("t", TPG("1", "10.0.0.1", OPEN,
						 HOST) "," TPG("2", "fd00::1", OPEN, HOST))),
		  "listen: \"[fd00::1]:3260\"\n    group: 2\n", "1 of 1", "\n#  - " },
		{ LIO(STORE(""),
		      TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST) "," TPG("2", "::0", DEMO, ""))),
		  "\n#  - name", "tpgs[1]: this portal group has other LUNs", NULL },
		/* One address cannot be in two groups. */
		{ LIO(STORE(""), TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST)) "," TARGET(
					 "u", TPG("2", "10.0.0.1", OPEN, HOST))),
		  "\n#    portals: []", "10.0.0.1:3260 is in another portal group", NULL },
		/* The same disk in two targets. */
		{ LIO(STORE(""), TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST)) "," TARGET(
					 "u", TPG("1", "10.0.0.1", OPEN, HOST))),
		  "\n#  - name: \"iqn.2020-01.com.example:u\"", "is the path of", NULL },
		{ LIO("", TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST))), "\n#  - name",
		  "no such storage object", NULL },
		/* Control characters reach neither a terminal nor the next line. */
		{ LIO("", "{'fabric': 'x\\u001b[2J\\ntargets:', 'wwn': 'w'}"), "targets: []\n",
		  "its fabric is x?[2J?targets:", "\x1b" },
	};

	rows(import_lio, table, sizeof(table) / sizeof(table[0]));
}

#define LIMITS(plugin, attributes)                                      \
	LIO("{'name': 'a', 'plugin': '" plugin                          \
	    "', 'dev': '/nowhere/a', 'config': 'rbd/p/i', 'wwn': '1', " \
	    "'attributes': {" attributes "}}",                          \
	    AT_OPEN(plugin "/a"))
#define THEN "\n        "

static void test_limits(void)
{
	static const struct row lio[] = {
		{ LIMITS("fileio", ""), "max_transfer: \"8M\"" THEN "optimal_transfer: \"8M\"\n",
		  "1 of 1", "max_unmap" },
		{ LIMITS("fileio", "'block_size': 4096, 'optimal_sectors': 16384"),
		  "optimal_transfer: \"8M\"\n", "1 of 1", NULL },
		{ LIMITS("block", "'block_size': 4096, 'optimal_sectors': 2560"),
		  "max_transfer: \"32M\"" THEN "optimal_transfer: \"10M\"\n", "1 of 1", NULL },
		{ LIMITS("block", "'optimal_sectors': 1536"), "optimal_transfer: \"1536K\"\n",
		  "1 of 1", NULL },
		{ LIMITS("block", "'optimal_sectors': 4294967288"), NULL, "1 of 1",
		  "optimal_transfer" },
		{ LIMITS("block", "'emulate_tpu': 1, 'max_unmap_lba_count': 2097152, "
				  "'max_write_same_len': 65535"),
		  "max_unmap: \"1G\"\n", "1 of 1", "max_write_same" },
		{ LIMITS("block", "'emulate_tpws': 1, 'max_write_same_len': 4194304"),
		  "max_unmap: \"2G\"" THEN "max_write_same: \"2G\"\n", "1 of 1", NULL },
		{ LIMITS("user", ""),
		  "optimal_transfer: \"1M\"" THEN "max_unmap: \"4G\"" THEN
		  "max_write_same: \"4G\"\n",
		  "1 of 1", NULL },
	};
	static const struct row tgt[] = {
		{ T("a", "backing-store /nowhere/a\n"), "max_transfer: \"32M\"\n", "1 of 1",
		  "optimal_transfer" },
		{ T("a", "backing-store /nowhere/a\noptimal_xfer_len 32768\nparams "
			 "thin_provisioning=1\n"),
		  "optimal_transfer: \"16M\"" THEN "max_unmap: \"4G\"\n", "1 of 1", NULL },
	};

	rows(import_lio, lio, sizeof(lio) / sizeof(lio[0]));
	rows(import_tgt, tgt, sizeof(tgt) / sizeof(tgt[0]));
}

/* A file of LIO is as large as LIO says, not as the file is. */
static void test_lio_size(void)
{
	static const char text[] =
		LIO("{'name': 'a', 'plugin': 'fileio', 'dev': '%s', 'size': %d, 'wwn': '01'}",
		    TARGET("t", TPG("1", "10.0.0.1", OPEN, HOST)));
	char path[64], json[1024];
	struct said s;

	snprintf(path, sizeof(path), "%s/a.img", dir);
	put(path, "", 0);
	CU_ASSERT_EQUAL(truncate(path, 1 << 20), 0);
	for (int i = -1; i <= 1; i++) {
		snprintf(json, sizeof(json), text, path, (1 << 20) + i * 4096);
		s = run_text(import_lio, json);
		has("remarks", s.errors,
		    i < 0 ? "they will see a larger disk"
		    : i	  ? "truncate -s 1052672"
			  : "1 of 1");
		CU_ASSERT_EQUAL(strstr(s.out, "\n#  - name") != NULL, i > 0);
		CU_ASSERT_EQUAL(strstr(s.errors, "hosts know a disk") != NULL, i != 0);
		said_free(&s);
	}
	/* A partial block, and the same configuration after the advice. */
	snprintf(json, sizeof(json), text, path, 1000000);
	for (int odd = 1; odd >= 0; odd--) {
		CU_ASSERT_EQUAL(truncate(path, odd ? 1000000 : 999936), 0);
		s = run_text(import_lio, json);
		has("remarks", s.errors, odd ? "truncate -s 999936" : "1 of 1");
		CU_ASSERT_EQUAL(s.result == IMPORT_INCOMPLETE, odd);
		said_free(&s);
	}
	unlink(path);
}

/* ---- files that cannot be used --------------------------------------------------------------- */

static void test_broken(void)
{
	static const struct {
		import_fn *import;
		const char *text, *errors;
	} table[] = {
		{ import_tgt, "<target a>\nbacking-store /x\n", ":1: <target> has no end" },
		{ import_tgt, "<target a>\n<backing-store /x>\nlun 1\n</target>\n",
		  ":4: </target> where <backing-store> of" },
		{ import_tgt, "</target>\n", ":1: </target> without" },
		{ import_tgt, "<target a\n", ":1: a '<' without its '>'" },
		{ import_tgt, "\n<target a>\nbacking-store\n</target>\n",
		  ":3: a word without a value" },
		{ import_tgt, "<target a>\nincominguser kvm\n  open-sesame-1\n</target>\n",
		  ":3: a word without a value" },
		{ import_tgt, "<target a>\nincominguser u\n</target>\n",
		  ":2: a user without a secret" },
		{ import_tgt,
		  "<target a>\nbacking-store /x\n<backing-store /y>\n</backing-store>\n</target>\n",
		  ":3: <backing-store> beside a line" },
		{ import_tgt,
		  "<target a>\n<backing-store /y>\n</backing-store>\nbacking-store /x\n</target>\n",
		  ":4: a line 'backing-store' beside" },
		{ import_tgt, T("a", "backing-store /x\nlun 1\nlun 2\n"),
		  ":4: 'lun' a second time" },
		{ import_tgt, "a <<END\nEND\n", "(expected it on one line)" },
		{ import_tgt, "include /nowhere/x.conf\n", ":1: cannot read /nowhere/x.conf" },
		{ import_tgt, "\xff\n", ":1: column 1: byte 0xff is not UTF-8" },
		{ import_lio, "{\"targets\": [\n{\"chap_password\": \"sesame\" \"x\"}]}",
		  ":2: column " },
		{ import_lio, "{\"targets\": [\n\n{}", ":3: column 2: ']' expected" },
		{ import_lio, "{\"targets\": \xe2\x80\x9csesame\xe2\x80\x9d}",
		  ":1: column 13: a curly quote in place of a straight quote" },
		{ import_lio, "{\"a\": 1, \"a\": 2}", "duplicate object key" },
		{ import_lio, "[]", "no \"targets\"" },
		{ import_lio, "", ":1: column 0: " },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct said s = run_text(table[i].import, table[i].text);

		CU_ASSERT(!s.ok);
		has("errors", s.errors, table[i].errors);
		said_free(&s);
	}
}

/* Files that include each other end, and each is read once. */
static void test_includes(void)
{
	char text[256];
	struct said s;

	snprintf(text, sizeof(text),
		 "include %s\ninclude %s/*\n" T("a", "backing-store /nowhere/a\n"), file, dir);
	s = run_text(import_tgt, text);
	CU_ASSERT(s.ok);
	has("remarks", s.errors, "1 of 1 targets converted");
	said_free(&s);
}

static void test_end(void)
{
	unlink(file);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
}

static void test_begin(void)
{
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(file, sizeof(file), "%s/config", dir);
}

UNIT_MAIN("import", UNIT(test_begin), UNIT(test_files), UNIT(test_rbd), UNIT(test_encodings),
	  UNIT(test_tgt), UNIT(test_tgt_missing), UNIT(test_same_file), UNIT(test_lio),
	  UNIT(test_limits), UNIT(test_lio_size), UNIT(test_broken), UNIT(test_includes),
	  UNIT(test_end))
