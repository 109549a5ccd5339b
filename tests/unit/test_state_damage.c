/* SPDX-License-Identifier: Apache-2.0 */
/* Files in the state directory that are malformed or unreadable, or that contradict the disk. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "target/state/identity.h"
#include "target/state/journal_file.h"
#include "target/state/tie.h"
#include "tests/unit/unit.h"

#define RECORD(seq) "{\"seq\":" #seq ",\"time\":5}"

static const uint8_t names[16] = { 1 };
static char err[1024];

/* The tests run in a directory of their own, which this empties. */
static void begin(void)
{
	CU_ASSERT_EQUAL_FATAL(system("rm -rf ./* && mkdir state && truncate -s 1M disk"), 0);
}

/* ---- journals -------------------------------------------------------------------------------- */

/* Writes lines with the right checksums. */
static void journal_put(const char *file, const char *const *records)
{
	FILE *f = fopen(file, "we");

	if (!f)
		abort();
	for (; *records; records++)
		fprintf(f, "%08" PRIx32 " %s\n", journal_crc(*records, strlen(*records)), *records);
	CU_ASSERT_EQUAL(fclose(f), 0);
}
#define JOURNAL_PUT(file, ...) journal_put(file, (const char *const[]){ __VA_ARGS__, NULL })

static bool digit_add(void *number, const struct journal_record *r)
{
	*(uint64_t *)number = *(uint64_t *)number * 10 + r->seq;
	return true;
}

/* `sequences` has a decimal digit for each record that is read. */
static bool journal_has(int result, uint64_t sequences, unsigned skipped)
{
	uint64_t got = 0;
	unsigned bad;

	return journal_peek("state", "j", 0, digit_add, &got, &bad) == result && got == sequences &&
	       bad == skipped;
}

static void test_malformed_records(void)
{
	static const char *const bad[] = {
		"{\"sex\":2,\"time\":5}",  "{\"seq\":2,\"tide\":5}",
		"{\"seq\":-2,\"time\":5}", "{\"seq\": 2,\"time\":5}",
		"{\"seq\":2,\"time\":x}",  "{\"seq\":2}",
		"{\"seq\":0,\"time\":5}",  "{\"seq\":99999999999999999999,\"time\":5}",
	};

	begin();
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		JOURNAL_PUT("state/j.0", RECORD(1), bad[i], RECORD(3));
		CU_ASSERT(journal_has(0, 13, 1));
	}
}

static void test_records_out_of_order(void)
{
	begin();
	JOURNAL_PUT("state/j.1", RECORD(1), RECORD(3), RECORD(3), RECORD(2), RECORD(4));
	JOURNAL_PUT("state/j.0", RECORD(4), RECORD(5));
	CU_ASSERT(journal_has(0, 1345, 3));
}

/* Half of a journal must not pass for the whole. */
static void test_unreadable_journal(void)
{
	static const char *const files[] = { "state/j.0", "state/j.1" };

	for (unsigned i = 0; i < 2; i++) {
		begin();
		JOURNAL_PUT(files[!i], RECORD(1), RECORD(2));
		CU_ASSERT(journal_has(0, 12, 0));
		CU_ASSERT_EQUAL(symlink("elsewhere", files[i]), 0);
		CU_ASSERT(journal_has(-ELOOP, 0, 0));
	}
}

/* ---- the identity of a disk ------------------------------------------------------------------ */

static const struct tie_lun lun = { .state_dir = "state",
				    .path = "disk",
				    .target = "iqn.t",
				    .name = "a",
				    .uuid = names,
				    .derived = true };

static enum tie_verdict verdict;

static int serve(void)
{
	struct saved_image img;
	struct saved *saved;
	const int r = tie_open(&lun, &saved, &img, &verdict, err, sizeof(err));

	saved_close(saved);
	return r;
}

/* Another disk with the same names is not taken for the one that hosts know. */
static void test_disk_of_another_server(void)
{
	uint8_t known[16], now[16];

	begin();
	CU_ASSERT(!serve() && !system("mv disk other && rm -r state* && mkdir state"));
	CU_ASSERT(!system("truncate -s 1M disk") && !serve() && tie_identity(&lun, known) == 1);
	CU_ASSERT_EQUAL(rename("other", "disk"), 0);
	CU_ASSERT(tie_identity(&lun, now) == 1 && !memcmp(now, known, sizeof(now)));
	CU_ASSERT_EQUAL(tie_check(&lun, err, sizeof(err)), -ESTALE);
	CU_ASSERT(serve() == -ESTALE && verdict == TIE_OTHER_DISK);
}

/* A disk that was restored without its attributes is served, and `--check` says the same. */
static void test_disk_without_mark(void)
{
	begin();
	CU_ASSERT_EQUAL(serve(), 0);
	CU_ASSERT_EQUAL(system("rm -rf disk state.disks && truncate -s 1M disk"), 0);
	CU_ASSERT_EQUAL(tie_check(&lun, err, sizeof(err)), 0);
	CU_ASSERT_EQUAL(serve(), 0);
	/* Without its state, too, it is a new disk. */
	CU_ASSERT_EQUAL(system("rm -rf disk state.disks state/*.state && truncate -s 1M disk"), 0);
	CU_ASSERT_EQUAL(tie_check(&lun, err, sizeof(err)), 0);
	CU_ASSERT_EQUAL(serve(), 0);
}

/* No new identity replaces one that cannot be read. */
static void test_damaged_identity(void)
{
	static const char *const edits[] = { "1s/1/2/", "2s/.$//", "2s/.$/g/", "d" };
	char command[64];
	uint8_t uuid[16];

	for (size_t i = 0; i < sizeof(edits) / sizeof(edits[0]); i++) {
		begin();
		snprintf(command, sizeof(command), "sed -i '%s' state/*.uuid", edits[i]);
		CU_ASSERT(!serve() && !system(command));
		CU_ASSERT_EQUAL(serve(), -EUCLEAN);
		CU_ASSERT_EQUAL(identity_get("state", names, uuid), -EUCLEAN);
	}
}

/* A purge that leaves a file of the LU must fail, so that the deletion is repeated. */
static void test_purging_an_identity(void)
{
	static const uint8_t purged[16] = { 2 }, other_names[16] = { 3 }, other[16] = { 4 };
	uint8_t uuid[16];

	begin();
	CU_ASSERT_EQUAL(identity_put("state", names, purged, "iqn.t/a"), 0);
	CU_ASSERT_EQUAL(identity_retire("state", names, "iqn.t/a", 0), 0);
	CU_ASSERT_EQUAL(identity_put("state", other_names, other, "iqn.t/b"), 0);
	CU_ASSERT_EQUAL(mkdir("state/lu-02000000000000000000000000000000.state", 0700), 0);
	CU_ASSERT_EQUAL(identity_purge("state", purged), -EISDIR);

	CU_ASSERT_EQUAL(system("cd state && f=$(echo *.state) && rmdir $f && touch $f"), 0);
	CU_ASSERT_EQUAL(identity_purge("state", purged), 0);
	CU_ASSERT_EQUAL(identity_get("state", names, uuid), -ENOENT);
	CU_ASSERT_EQUAL(identity_get("state", purged, uuid), -ENOENT);
	CU_ASSERT_EQUAL(identity_get("state", other_names, uuid), 0);
	CU_ASSERT(!memcmp(uuid, other, sizeof(uuid)));
}

/* A restore waits while the state is open, and must not stop for one that is absent or damaged. */
static void test_clearing_a_failure(void)
{
	struct saved_image img;
	struct saved *saved;

	begin();
	CU_ASSERT_EQUAL(saved_clear_failure("state", names, false), 0);
	CU_ASSERT_EQUAL_FATAL(saved_open("state", names, false, &saved, &img, err, sizeof(err)), 0);
	CU_ASSERT_EQUAL(saved_clear_failure("state", names, false), -EBUSY);
	saved_close(saved);
	CU_ASSERT_EQUAL(system("truncate -s 100 state/*.state"), 0);
	CU_ASSERT_EQUAL(saved_open("state", names, false, &saved, &img, err, sizeof(err)),
			-EBADMSG);
	saved_close(saved);
	CU_ASSERT_EQUAL(saved_clear_failure("state", names, false), 0);
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_malformed_records),	UNIT(test_records_out_of_order),
		UNIT(test_unreadable_journal),	UNIT(test_disk_of_another_server),
		UNIT(test_disk_without_mark),	UNIT(test_damaged_identity),
		UNIT(test_purging_an_identity), UNIT(test_clearing_a_failure),
	};
	char dir[128], command[sizeof(dir) + 16];
	int failed;

	snprintf(dir, sizeof(dir), "%s/hf-damage.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	if (!mkdtemp(dir) || chdir(dir))
		return 1;
	failed = unit_run("state damage", tests, sizeof(tests) / sizeof(tests[0]));
	snprintf(command, sizeof(command), "rm -r '%s'", dir);
	return system(command) || failed;
}
