/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/config_frame.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN		"\xe2\x80\x9c"
#define CLOSE		"\xe2\x80\x9d"
#define UUID_OF_A_PLAIN "047228c334858945bd2b6a14732e402e"

/* ---- files ---- */

static char dir[] = "/tmp/holdfast-config-XXXXXX";

static void write_file(const char *name, const char *text, mode_t mode)
{
	char path[128];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	unlink(path);
	f = fopen(path, "w");
	if (!f)
		abort();
	fputs(text, f);
	fclose(f);
	chmod(path, mode);
}

/* What is said is only a warning. */
static bool warned;

/* Loads dir/c.yaml; "@" in expected stands for the directory; expected NULL: it must be good. */
static struct config *load(const char *name, const char *expected)
{
	char path[128], want[2048] = "";
	struct config *c;
	size_t len, n = 0;
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	free(messages);
	f = open_memstream(&messages, &len);
	c = config_load(path, true, f);
	fclose(f);
	for (const char *p = expected ? expected : ""; *p; p++)
		n += (size_t)snprintf(want + n, sizeof(want) - n, *p == '@' ? "%s" : "%.1s",
				      *p == '@' ? dir : p);
	compare(name, want);
	CU_ASSERT_EQUAL(!c, expected && !warned);
	return c;
}

static void load_text(const char *text, mode_t mode, const char *expected)
{
	write_file("c.yaml", text, mode);
	config_free(load("c.yaml", expected));
}

static void test_file_itself(void)
{
	char *big = malloc((1280 << 10) + 2);

	load("missing.yaml", "@/missing.yaml: cannot open: No such file or directory (expected a "
			     "configuration file)\n");
	load(".", "@/.: is a directory (expected a configuration file)\n");
	memset(big, '#', (1280 << 10) + 1);
	big[(1280 << 10) + 1] = '\0';
	load_text(big, 0600, "@/c.yaml: longer than 1310720 bytes (expected fewer)\n");
	free(big);
	load_text("", 0600, "@/c.yaml: the file is empty (expected a mapping of keys to values)\n");
	load_text(NO_TARGETS, 0644, NULL);
}

/* A daemon that starts must serve what earlier versions served; --check says what looks wrong. */
static void test_taken_before(void)
{
	static const char *const texts[] = {
		(LUN "path: /srv/" OPEN "a" CLOSE "}\n"),
		(LUN "path: " OPEN "a" CLOSE "}\n"),
		(TARGET "auth: {user: " OPEN "u" CLOSE ", secret: " OPEN "abcdefghijkl" CLOSE
			"}\n"),
		(TARGET "initiators: [iqn.2026-11.com.example:\xef\xbd\x81]\n"),
		("state_dir: /srv/a\n  b\n" NO_TARGETS),
		(TARGET "initiators: [192.0.2.5, 'iqn.a iqn.b', hv1]\n"),
	};
	char path[128];

	snprintf(path, sizeof(path), "%s/c.yaml", dir);
	for (unsigned i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct config *c;

		write_file("c.yaml", texts[i], 0600);
		c = config_load(path, false, stderr);
		CU_ASSERT_PTR_NOT_NULL(c);
		config_free(c);
	}
}

static void test_file_fifo(void)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/fifo", dir);
	CU_ASSERT_EQUAL(mkfifo(path, 0600), 0);
	load("fifo", "@/fifo: is not a regular file (expected a configuration file)\n");
	unlink(path);
}

static void test_secret_modes(void)
{
	static const char inside[] = TARGET "auth: {user: u, secret: twelve-bytes}\n";
	static const char mutual[] = TARGET
		"auth: {user: u, secret_file: s, mutual_user: m, mutual_secret: twelve-bytes}\n";

	load_text(inside, 0600, NULL);
	load_text(inside, 0400, NULL);
	load_text(inside, 0640,
		  "@/c.yaml:3: targets[0].auth.secret: a secret in a file of mode 0640, which "
		  "others can read "
		  "(expected mode 0600, or secret_file)\n");
	load_text(inside, 0604,
		  "@/c.yaml:3: targets[0].auth.secret: a secret in a file of mode 0604, which "
		  "others can read "
		  "(expected mode 0600, or secret_file)\n");
	write_file("s", "other-secret", 0600);
	load_text(mutual, 0600, NULL);
	load_text(mutual, 0644,
		  "@/c.yaml:3: targets[0].auth.mutual_secret: a secret in a file of mode 0644, "
		  "which others can "
		  "read (expected mode 0600, or mutual_secret_file)\n");
}

static void test_secret_files(void)
{
	static const char text[] =
		TARGET "auth: {user: u, secret_file: s, mutual_user: m, mutual_secret_file: m}\n";
	struct config *c;
	char line[300];

	write_file("s", "secret-one-1\n", 0600);
	write_file("m", "secret-two-2\r\n", 0400);
	write_file("c.yaml", text, 0644);
	c = load("c.yaml", NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(c);
	CU_ASSERT_STRING_EQUAL(c->targets[0].auth.secret, "secret-one-1");
	CU_ASSERT_STRING_EQUAL(c->targets[0].auth.mutual_secret, "secret-two-2");
	config_free(c);
	write_file("m", "secret-one-1", 0600);
	load_text(text, 0644,
		  "@/c.yaml:3: targets[0].auth.mutual_secret_file: the same secret in both "
		  "directions "
		  "(expected two different ones)\n");
	/* Nor between two targets, or discovery and a target. */
	write_file("m", "secret-two-2", 0600);
	write_file("s", "secret-one-1", 0600);
	write_file("x", "secret-three", 0600);
	load_text("discovery_auth: {user: d, secret_file: m}\n" TARGET
		  "auth: {user: u, secret_file: s, mutual_user: m, mutual_secret_file: m}\n"
		  "- name: iqn.2026-11.com.example:u\n"
		  "  auth: {user: u, secret_file: x, mutual_user: m, mutual_secret_file: s}\n",
		  0600,
		  "@/c.yaml:4: targets[0].auth.mutual_secret_file: the secret that initiators use "
		  "for discovery_auth on line 1 (expected a different one, as they could pose as "
		  "this target)\n"
		  "@/c.yaml:6: targets[1].auth.mutual_secret_file: the secret that initiators use "
		  "for targets[0].auth on line 4 (expected a different one, as they could pose as "
		  "this target)\n");
	/* Nor between two hosts. */
	load_text(
		"hosts:\n"
		"- name: a\n  initiators: ['*:a']\n  auth: {user: a, secret_file: s}\n"
		"- name: b\n  initiators: ['*:b']\n"
		"  auth: {user: b, secret_file: x, mutual_user: m, mutual_secret_file: s}\n" TARGET
		"hosts: [a, b]\n",
		0600,
		"@/c.yaml:7: hosts[1].auth.mutual_secret_file: the secret that initiators use for "
		"hosts[0].auth on line 4 (expected a different one, as they could pose as this "
		"target)\n");
	warned = true;
	load_text(
		"hosts:\n- {name: a, group: g, initiators: ['*:a']}\n" NO_TARGETS, 0600,
		"@/c.yaml:2: warning: hosts[0].name: no target has \"a\" or its group in its hosts "
		"(expected one, or the host sees no more than others)\n");
	warned = false;
	write_file("m", "secret-two-2", 0640);
	load_text(text, 0644,
		  "@/c.yaml:3: targets[0].auth.mutual_secret_file: @/m has mode 0640: others can "
		  "read the secret "
		  "(expected 0600)\n");
#define HOLDS(what)                                                                  \
	"@/c.yaml:3: targets[0].auth.mutual_secret_file: the secret in @/m is " what \
	" (expected one line of 12 to 255 bytes)\n"
	write_file("m", "elevenbytes\n", 0600);
	load_text(text, 0644,
		  "@/c.yaml:3: targets[0].auth.mutual_secret_file: the secret in @/m is too short "
		  "(expected one line of 12 to 255 bytes, or allow_short_secret: on)\n");
	write_file("m", "two lines in\nhere", 0600);
	load_text(text, 0644, HOLDS("more than one line"));
	write_file("m", "", 0600);
	load_text(text, 0644, HOLDS("too short"));
	memset(line, 'x', 256);
	line[256] = '\0';
	write_file("m", line, 0600);
	load_text(text, 0644, HOLDS("too long"));
	line[255] = '\n';
	write_file("m", line, 0600);
	load_text(text, 0644, NULL);
	write_file("m", "secret-two-2\n\n", 0600);
	load_text(text, 0644, NULL);
	load_text(TARGET "auth: {user: u, secret_file: missing}\n", 0600,
		  "@/c.yaml:3: targets[0].auth.secret_file: "
		  "cannot open @/missing: No such file or directory (expected a file that holds "
		  "the secret)\n");
	load_text(TARGET "auth: {user: u, secret_file: /tmp}\n", 0600,
		  "@/c.yaml:3: targets[0].auth.secret_file: "
		  "/tmp is not a regular file (expected a file that holds the secret)\n");
}

static void write_bytes(const char *name, const char *bytes, size_t len)
{
	char path[128];
	int fd;

	write_file(name, "", 0600);
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	fd = open(path, O_WRONLY);
	if (fd < 0 || write(fd, bytes, len) != (ssize_t)len)
		abort();
	close(fd);
}

/* As Notepad writes them, a secret is the same; and what is no text is taken byte for byte. */
static void test_secret_codings(void)
{
	static const char text[] = TARGET "auth: {user: u, secret_file: s}\n";
	static const struct {
		const char *bytes;
		size_t len;
		const char *secret;
	} files[] = {
#define SECRET(bytes, secret) { bytes, sizeof(bytes) - 1, secret }
		SECRET("\xef\xbb\xbfsecret-one-1\r\n", "secret-one-1"),
		SECRET("\xff\xfes\0e\0c\0r\0e\0t\0-\0o\0n\0e\0-\0001\0\r\0\n\0", "secret-one-1"),
		SECRET("\xff\x01secret-one\xe4\n", "\xff\x01secret-one\xe4"),
	};

	write_file("c.yaml", text, 0644);
	for (unsigned i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct config *c;

		write_bytes("s", files[i].bytes, files[i].len);
		c = load("c.yaml", NULL);
		CU_ASSERT_PTR_NOT_NULL_FATAL(c);
		CU_ASSERT_STRING_EQUAL(c->targets[0].auth.secret, files[i].secret);
		config_free(c);
	}
	warned = true;
#define ODD(what)                                                                \
	"@/c.yaml:3: warning: targets[0].auth.secret_file: the secret has " what \
	" (expected none, unless the hosts' secret has it, too)\n"
	write_file("s", "secret-one-1 \n", 0600);
	config_free(load("c.yaml", ODD("a blank at its beginning or end")));
	write_file("s", "secret\xe2\x80\x93one-1\n", 0600);
	config_free(load("c.yaml", ODD("a typographic dash")));
	warned = false;
}

static void test_own_dirs(void)
{
	char text[400];

#define OWN(state, data, control)                                                       \
	snprintf(text, sizeof(text),                                                    \
		 "state_dir: %s/" state "\ndata_dir: %s/" data "\ncontrol: %s/" control \
		 "\n" NO_TARGETS,                                                       \
		 dir, dir, dir)
	OWN("run", "run/data", "run/control.sock");
	load_text(text, 0644, NULL);
	OWN("run", "data//", "other/control.sock");
	load_text(text, 0644, NULL);
	OWN("no/state", "no/data", "no/such/control.sock");
	load_text(text, 0644,
		  "@/c.yaml:1: state_dir: @/no/state cannot be created, as there is no directory "
		  "@/no (expected one: is the file system mounted?)\n"
		  "@/c.yaml:2: data_dir: @/no/data cannot be created, as there is no directory "
		  "@/no (expected one: is the file system mounted?)\n"
		  "@/c.yaml:3: control: @/no/such cannot be created, as there is no directory "
		  "@/no (expected one: is the file system mounted?)\n");
	OWN("c.yaml", "run", "c.yaml/control.sock");
	load_text(text, 0644,
		  "@/c.yaml:1: state_dir: @/c.yaml is not a directory (expected one)\n"
		  "@/c.yaml:3: control: @/c.yaml is not a directory (expected one)\n");
}

static void load_lun(const char *rest, const char *expected)
{
	char text[1024];

	snprintf(text, sizeof(text), "data_dir: %s\n" LUN "%s\n", dir, rest);
	load_text(text, 0644, expected);
}

static void load_lun_warned(const char *rest, const char *expected)
{
	char text[1024];
	struct config *c;

	snprintf(text, sizeof(text), "data_dir: %s\n" LUN "%s\n", dir, rest);
	write_file("c.yaml", text, 0644);
	warned = true;
	c = load("c.yaml", expected);
	warned = false;
	CU_ASSERT_PTR_NOT_NULL(c);
	config_free(c);
}

static void test_lun_files(void)
{
	char path[128];

	write_file("disk", "", 0600);
	snprintf(path, sizeof(path), "%s/disk", dir);
	load_lun("path: disk}", "@/c.yaml:5: targets[0].luns[0].path: @/disk is empty "
				"(expected a file that is the disk, or none and a size)\n");
	if (truncate(path, 1 << 20))
		abort();
	load_lun("path: disk}", NULL);
	load_lun("path: disk, size: 1M}", NULL);
	load_lun("path: disk, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].size: 2M, but @/disk has 1M only "
		 "(expected at most that; existing files are not grown)\n");
	load_lun("path: disk, size: 512K}",
		 "@/c.yaml:5: targets[0].luns[0].size: 512K, but @/disk has 1M "
		 "(expected that, or no size: the whole disk is served)\n");
	load_lun("path: new, size: 2M}", NULL);
	load_lun("path: new}",
		 "@/c.yaml:5: targets[0].luns[0].path: @/new does not exist "
		 "(expected an existing file or block device, or a size to create a file)\n");
	load_lun("path: new, size: 2M, readonly: on}",
		 "@/c.yaml:5: targets[0].luns[0].path: @/new does not exist "
		 "(expected an existing file or block device, as it is readonly)\n");
	load_lun("path: ., size: 2M}", "@/c.yaml:5: targets[0].luns[0].path: @ is a directory "
				       "(expected a file or a block device)\n");
	load_lun("path: /dev/null, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].path: /dev/null is neither "
		 "(expected a file or a block device)\n");
	load_lun("path: disk/x, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].path: @/disk/x: Not a directory "
		 "(expected a file or a block device)\n");
}

/* What the daemon would not create when it starts, --check does not call good. */
static void test_lun_new_file(void)
{
	char text[512];

	load_lun("path: no/dir/new, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].path: @/no/dir/new cannot be created, as there is "
		 "no directory @/no/dir (expected one: is the file system mounted?)\n");
	load_lun("path: /dev/nothing, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].path: /dev/nothing does not exist (expected a "
		 "block device; no file is created in /dev)\n");
	load_lun("path: /dev/no-group/nothing, size: 2M}",
		 "@/c.yaml:5: targets[0].luns[0].path: /dev/no-group/nothing does not exist "
		 "(expected a block device; no file is created in /dev/no-group)\n");
	/* These two it makes itself. */
	snprintf(text, sizeof(text), "data_dir: %s/none\n" LUN "path: new, size: 2M}\n", dir);
	load_text(text, 0644, NULL);
	snprintf(text, sizeof(text), "state_dir: %s/none\n" LUN "path: new, size: 2M}\n", dir);
	load_text(text, 0644, NULL);
}

/* A disk that was served and is gone is not replaced by an empty one. */
static void test_lun_gone(void)
{
	static const char known[] = "lu-" UUID_OF_A_PLAIN ".state";
	char text[512], path[128];

	snprintf(text, sizeof(text), "state_dir: %s\n" LUN "path: gone, size: 2M}\n", dir);
	load_text(text, 0644, NULL);
	write_file(known, "", 0600);
	load_text(text, 0644,
		  "@/c.yaml:5: targets[0].luns[0].path: @/gone does not exist, but this LUN was "
		  "served before, as @/lu-" UUID_OF_A_PLAIN ".state shows (expected its disk: is "
		  "the file system mounted? For a new, empty one remove @/lu-" UUID_OF_A_PLAIN
		  ".state, and its reservations with it)\n");
	write_file("gone", "", 0600);
	snprintf(path, sizeof(path), "%s/gone", dir);
	if (truncate(path, 2 << 20))
		abort();
	load_text(text, 0644,
		  "@/c.yaml:5: targets[0].luns[0].path: no host would be served: "
		  "@/lu-" UUID_OF_A_PLAIN ".state: the last acknowledged reservations cannot be "
		  "read (checksum): bring back a "
		  "copy of the file, or move it away to start without reservations, and then adopt "
		  "the LUN ('holdfast lun adopt')\n");
	snprintf(path, sizeof(path), "%s/%s", dir, known);
	unlink(path);
	load_text(text, 0644, NULL);
}

/* Hosts would see an empty disk: served all the same, and not without a word. */
static void test_lun_image(void)
{
	char disk[8192] = "vhdxfile";

	write_bytes("disk", disk, sizeof(disk));
	load_lun_warned("path: disk}",
			"@/c.yaml:5: warning: targets[0].luns[0].path: @/disk is a VHDX image: "
			"hosts see an empty disk and offer to initialise it, which destroys what "
			"it holds (expected a raw disk; to serve the disk in it, convert it: "
			"qemu-img convert -O raw IMAGE DISK; if its bytes are meant to be the "
			"disk, set format: raw)\n");
	load_lun("path: disk, format: raw}", NULL);
}

/* It may be served soon, and by the time of a restart is: no error. */
static void test_lun_locked(void)
{
	char path[128], want[256], line[512];
	int fd;

	write_file("disk", "", 0600);
	snprintf(path, sizeof(path), "%s/disk", dir);
	fd = open(path, O_RDWR);
	if (fd < 0 || ftruncate(fd, 1000) || flock(fd, LOCK_EX))
		abort();
	snprintf(want, sizeof(want),
		 "@/c.yaml:5: warning: targets[0].luns[0].path: @/disk is "
		 "locked by process %d: it is served as soon as that process releases the lock\n",
		 (int)getpid());
	snprintf(line, sizeof(line), "%s%s",
		 "@/c.yaml:5: targets[0].luns[0].path: @/disk has 1000 bytes, which is not whole "
		 "blocks (expected a multiple of block_size, 512)\n",
		 want);
	load_lun("path: disk}", line);
	if (ftruncate(fd, 1 << 20))
		abort();
	load_lun_warned("path: disk}", want);
	close(fd);
	load_lun("path: disk}", NULL);
}

static void test_lun_same_file(void)
{
	char disk[128], other[128];

	write_file("disk", "", 0600);
	snprintf(disk, sizeof(disk), "%s/disk", dir);
	snprintf(other, sizeof(other), "%s/soft", dir);
	if (truncate(disk, 1 << 20) || symlink("disk", other))
		abort();
#define SAME(path)                                                \
	"@/c.yaml:6: targets[0].luns[1].path: \"" path            \
	"\" is the file of targets[0].luns[0] on line 5 already " \
	"(expected a different one)\n"
	load_lun("path: disk}\n  - {lun: 1, name: b, path: soft}", SAME("soft"));
	unlink(other);
	if (link(disk, other))
		abort();
	load_lun("path: disk}\n  - {lun: 1, name: b, path: soft}", SAME("soft"));
	unlink(other);
	/* A directory by another name, and no file in it yet. */
	if (symlink(".", other))
		abort();
	load_lun("path: new, size: 1M}\n  - {lun: 1, name: b, path: soft/new, size: 1M}",
		 SAME("soft/new"));
	load_lun("path: new, size: 1M}\n  - {lun: 1, name: b, path: soft/old, size: 1M}", NULL);
	unlink(other);
}

/* clang-format off */
static const struct unit_test tests[] = {
	UNIT(test_file_itself),
	UNIT(test_taken_before),
	UNIT(test_file_fifo),
	UNIT(test_secret_modes),
	UNIT(test_own_dirs), UNIT(test_secret_files), UNIT(test_secret_codings),
	UNIT(test_lun_files),
	UNIT(test_lun_new_file),
	UNIT(test_lun_gone),
	UNIT(test_lun_image),
	UNIT(test_lun_locked),
	UNIT(test_lun_same_file),
};
/* clang-format on */

int main(void)
{
	static const char *const made[] = {
		"c.yaml", "s", "m", "x", "disk", "gone", "lu-" UUID_OF_A_PLAIN ".state"
	};
	int failed;

	if (!mkdtemp(dir))
		abort();
	failed = unit_run("config_files", tests, sizeof(tests) / sizeof(tests[0]));
	for (unsigned i = 0; i < sizeof(made) / sizeof(made[0]); i++) {
		char path[128];

		snprintf(path, sizeof(path), "%s/%s", dir, made[i]);
		unlink(path);
	}
	rmdir(dir);
	free(messages);
	return failed;
}
