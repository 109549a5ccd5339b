/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restores the LUN: clean_survey() notes its state before the first check, clean_start() prepares
 * it for each check, and clean_end() removes everything of this run. Only registrations whose key
 * begins with the mark of this run are removed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "scsi/wire.h"
#include "target/tools/doctor/doctor.h"

enum {
	KEYS_MAX = 64,
	CLEANUP_MS = 3000, /* time limit of a command at the end */
	AGAIN_MAX = 16,
	AGAIN_MS = 100,
	FAILED_MAX = 2,
	ROUNDS_MAX = 3,
	WRITE_EXCLUSIVE_RO = 5,
	LABELS_BYTES = 128 << 10, /* partition tables, volume labels and superblocks are in these */
	MIB = 1 << 20
};

/* ---- commands that must succeed ------------------------------------------------------- */

/*
 * Sends a command until it gets another answer than a unit attention, BUSY or TASK SET FULL, which
 * say nothing about the command itself.
 */
static struct answer do_again(struct node *n, const struct cdb *c)
{
	struct answer a = node_do(n, c);

	for (int i = 0; i < AGAIN_MAX && a.how == HOW_STATUS; i++) {
		bool busy = a.status == 0x08 || a.status == 0x28;

		if (!busy && !answer_is(&a, ATTENTION))
			break;
		if (busy)
			doctor_wait(n->d, AGAIN_MS);
		a = node_do(n, c);
	}
	return a;
}

/* Notes in d->why that a command was in vain. Returns false. */
static bool in_vain(struct node *n, const struct cdb *c, const struct answer *a)
{
	char text[100];

	snprintf(n->d->why, sizeof(n->d->why), "%s: %s: %s", n->label, c->text,
		 answer_text(a, text));
	return false;
}

/*
 * Logs in if the node has no session. At the end of the run a path may be dead, and each login
 * there may take the time limit: so a portal that failed twice is not tried again.
 */
static bool node_back(struct node *n)
{
	unsigned *failed = &n->d->failed[n->portal == n->d->portal2];

	if (n->ctx)
		return true;
	if (n->d->cleaning && *failed >= FAILED_MAX)
		return false;
	if (node_login(n))
		return true;
	(*failed)++;
	return false;
}

/*
 * READ KEYS or READ RESERVATION. Returns whether the target told its state. If it does not know the
 * command (ILLEGAL REQUEST), it has no registrations, and *none is true.
 */
static bool pr_told(struct node *n, enum pr_in sa, bool *none)
{
	struct cdb c = cdb_pr_in(sa, 24);
	struct answer a = do_again(n, &c);

	*none = answer_is(&a, ILLEGAL);
	return *none || answer_is(&a, GOOD) || in_vain(n, &c, &a);
}

/* ---- before the first check ----------------------------------------------------------- */

static bool survey_capacity(struct doctor *d)
{
	struct cdb c = cdb_capacity16();
	struct answer a = node_do(&d->nodes[A], &c);
	char text[100];

	if (answer_is(&a, GOOD) && a.len >= 12) {
		d->blocks = get_be64(a.data) + 1;
		d->block = get_be32(a.data + 8);
	} else {
		c = cdb_capacity10();
		a = node_do(&d->nodes[A], &c);
		if (!answer_is(&a, GOOD) || a.len < 8) {
			snprintf(d->why, sizeof(d->why),
				 "cannot read the capacity of LUN %d: %s: %s", d->lun, c.text,
				 answer_text(&a, text));
			return false;
		}
		d->blocks = (uint64_t)get_be32(a.data) + 1;
		d->block = get_be32(a.data + 4);
	}
	if (d->block < 512 || d->block > 4096 || d->block & (d->block - 1) || !d->blocks) {
		snprintf(d->why, sizeof(d->why), "blocks of %u bytes are not supported", d->block);
		return false;
	}
	/* Do not use the last blocks: GPT keeps its backup table there. */
	if (d->blocks * d->block >= 8 * MIB) {
		d->scratch_blocks = SCRATCH_MAX / d->block;
		d->scratch = (d->blocks - 2 * MIB / d->block) & ~(uint64_t)(65536 / d->block - 1);
	}
	return true;
}

/* Returns false if it is unknown whether others use the LUN. */
static bool survey_foreign(struct doctor *d)
{
	struct cdb c = cdb_pr_in(PRIN_KEYS, 8 + 8 * FOREIGN_MAX);
	struct node *n = &d->nodes[A];
	struct answer a;
	uint64_t key;
	uint8_t type;
	bool none;

	if (!pr_told(n, PRIN_KEYS, &none) || (!none && !pr_told(n, PRIN_RESERVATION, &none))) {
		char why[300];

		snprintf(why, sizeof(why), "%.299s", d->why);
		snprintf(d->why, sizeof(d->why), "whether others use the LUN is unknown: %s", why);
		return false;
	}
	a = node_do(n, &c);
	if (answer_is(&a, GOOD) && a.len >= 8)
		for (uint32_t i = 8;
		     i + 8 <= a.len && i - 8 < get_be32(a.data + 4) && d->nforeign < FOREIGN_MAX;
		     i += 8)
			d->foreign[d->nforeign++] = get_be64(a.data + i);
	if (pr_holder(n, &key, &type))
		d->foreign_reserved = type != 0;
	return true;
}

static void survey_siblings(struct doctor *d)
{
	struct cdb c = cdb_report_luns(4096);
	struct answer a = node_do(&d->nodes[A], &c);

	d->sibling = -1;
	if (!answer_is(&a, GOOD) || a.len < 8)
		return;
	for (uint32_t i = 8; i + 8 <= a.len && i - 8 < get_be32(a.data); i += 8) {
		/* Single level addresses below 16384 (SAM-5 4.7.7.2, 4.7.7.3). */
		int lun = get_be16(a.data + i) & 0x3fff;

		if (lun != d->lun && a.data[i] >> 6 < 2 && d->sibling < 0)
			d->sibling = lun;
	}
}

/* Returns the relative target port (SPC-4 7.8.6.7) from the node's VPD page 83h, or 0. */
static uint16_t relative_port(struct node *n)
{
	struct cdb c = cdb_inquiry(0x83, 1024);
	struct answer a = node_do(n, &c);

	if (!answer_is(&a, GOOD))
		return 0;
	for (uint32_t i = 4; i + 4 <= a.len && i + 4u + a.data[i + 3] <= a.len;
	     i += 4u + a.data[i + 3])
		if ((a.data[i + 1] & 0x3f) == 0x14 && a.data[i + 3] >= 4)
			return get_be16(a.data + i + 6);
	return 0;
}

/* Whether the blocks can be read, and are zero. */
static bool is_blank(struct doctor *d, uint64_t lba, uint64_t end)
{
	const uint32_t step = DATA_MAX / d->block;

	for (; lba < end; lba += step) {
		struct cdb c =
			cdb_read(lba, (uint16_t)(end - lba < step ? end - lba : step), d->block);
		struct answer a = do_again(&d->nodes[A], &c);

		if (!answer_is(&a, GOOD) || a.len != c.in || a.data[0] ||
		    memcmp(a.data, a.data + 1, a.len - 1))
			return false;
	}
	return true;
}

/* A mounted file system may neither register nor send commands: only its data gives it away. */
static void survey_use(struct doctor *d, uint32_t bytes)
{
	const uint64_t n = bytes / d->block < d->blocks ? bytes / d->block : d->blocks;

	if (!d->blank_only || d->in_use)
		return;
	if (d->nforeign || d->foreign_reserved)
		d->in_use = "hosts are registered on the LUN";
	else if (!is_blank(d, 0, n) || !is_blank(d, d->blocks - n, d->blocks))
		d->in_use = "the LUN is not blank, so hosts may be using it";
}

void clean_recheck(struct doctor *d)
{
	survey_use(d, LABELS_BYTES);
}

static bool keys_remove(struct node *by);

bool clean_survey(struct doctor *d)
{
	for (int i = 0; i < MAIN_NODES; i++) {
		if (!node_login(&d->nodes[i]))
			return false;
		node_settle(&d->nodes[i], NULL);
	}
	if (d->drop_key && !keys_remove(&d->nodes[A]))
		return false;
	d->nforeign = 0;
	if (!survey_capacity(d) || !survey_foreign(d))
		return false;
	survey_use(d, MIB);
	survey_siblings(d);
	if (d->second)
		d->ports_differ = relative_port(&d->nodes[A]) != relative_port(&d->nodes[A2]);
	return true;
}

/* ---- scratch -------------------------------------------------------------------------- */

/* Calls fn for all scratch blocks, in parts of at most DATA_MAX bytes. */
static bool scratch_each(struct node *n,
			 bool (*fn)(struct node *n, uint32_t at, uint16_t count, void *arg),
			 void *arg)
{
	struct doctor *d = n->d;
	uint32_t step = DATA_MAX / d->block;

	for (uint32_t at = 0; at < d->scratch_blocks; at += step)
		if (!fn(n, at,
			(uint16_t)(d->scratch_blocks - at < step ? d->scratch_blocks - at : step),
			arg))
			return false;
	return true;
}

static bool save_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct doctor *d = n->d;
	struct cdb c = cdb_read(d->scratch + at, count, d->block);
	struct answer a = node_do(n, &c);

	if (!expect(n, &c, &a, GOOD,
		    d->saved ? NULL
			     : "the old content cannot be saved, so the check does not write"))
		return false;
	if (a.len != c.in) {
		check_fail(d, "%s: %s: got %u of %u bytes", n->label, c.text, a.len, c.in);
		return false;
	}
	memcpy((uint8_t *)arg + (size_t)at * d->block, a.data, a.len);
	return true;
}

bool scratch_save(struct doctor *d)
{
	uint8_t *p;

	if (d->saved)
		return true;
	if (!d->writes || !d->scratch_blocks)
		return false;
	p = malloc((size_t)d->scratch_blocks * d->block);
	if (!p)
		abort();
	if (!scratch_each(&d->nodes[A], save_some, p)) {
		free(p);
		return false;
	}
	d->saved = p;
	d->dirty = true;
	return true;
}

static bool fill_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	static uint8_t data[DATA_MAX];
	struct cdb c = cdb_write(n->d->scratch + at, count, n->d->block, data, false);

	memset(data, *(uint8_t *)arg, sizeof(data));
	return node_expect(n, &c, GOOD, NULL);
}

bool scratch_fill(struct node *n, uint8_t pattern)
{
	return scratch_save(n->d) && scratch_each(n, fill_some, &pattern);
}

static bool write_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct doctor *d = n->d;
	struct cdb c = cdb_write(d->scratch + at, count, d->block,
				 (uint8_t *)arg + (size_t)at * d->block, false);

	return node_expect(n, &c, GOOD, NULL);
}

bool scratch_write(struct node *n, uint8_t *data)
{
	return scratch_save(n->d) && scratch_each(n, write_some, data);
}

bool scratch_read(struct node *n, uint8_t *data)
{
	return scratch_each(n, save_some, data);
}

static bool compare_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct cdb c = cdb_read(n->d->scratch + at, count, n->d->block);
	struct answer a = node_do(n, &c);
	uint8_t *pattern = arg; /* the expected byte, the byte found */

	if (!expect(n, &c, &a, GOOD, NULL))
		return false;
	pattern[1] = pattern[0];
	for (uint32_t i = 0; i < a.len; i++)
		if (a.data[i] != pattern[0]) {
			pattern[1] = a.data[i];
			return false;
		}
	return true;
}

bool scratch_is(struct node *n, uint8_t pattern, uint8_t *found)
{
	uint8_t both[2] = { pattern, pattern };
	bool same = scratch_each(n, compare_some, both);

	*found = both[1];
	return same;
}

static bool sum_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct cdb c = cdb_read(n->d->scratch + at, count, n->d->block);
	struct answer a = node_do(n, &c);
	uint64_t *sum = arg;

	if (!expect(n, &c, &a, GOOD, NULL))
		return false;
	for (uint32_t i = 0; i < a.len; i++)
		*sum = (*sum ^ a.data[i]) * 0x100000001b3u; /* FNV-1a */
	return true;
}

uint64_t scratch_sum(struct node *n)
{
	uint64_t sum = 0xcbf29ce484222325u;

	return scratch_each(n, sum_some, &sum) ? sum : 0;
}

/* ---- registrations -------------------------------------------------------------------- */

static bool nodes_ready(struct doctor *d)
{
	for (int i = 0; i < NODES; i++) {
		struct node *n = &d->nodes[i];

		if (i >= MAIN_NODES || n->paused || n->r2t_only)
			node_drop(n);
		n->r2t_only = false;
		/* At the end one path is enough. */
		if (i < MAIN_NODES && !node_back(n) && !d->cleaning)
			return false;
	}
	return true;
}

/* Returns how many of our registrations there are; -1: unknown, with d->why. */
static int keys_left(struct node *by, uint64_t *keys)
{
	bool none;
	int n;

	if (!pr_told(by, PRIN_KEYS, &none))
		return -1;
	n = none ? 0 : pr_keys(by, keys, KEYS_MAX, NULL);
	if (n < 0)
		snprintf(by->d->why, sizeof(by->d->why), "%s: READ KEYS: %s", by->label,
			 by->d->last_answer);
	return n;
}

/* Returns whether no reservation of ours is left. Otherwise, or if that is unknown: d->why. */
static bool holder_gone(struct node *by)
{
	struct doctor *d = by->d;
	uint64_t key;
	uint8_t type;
	bool none;

	if (!pr_told(by, PRIN_RESERVATION, &none))
		return false;
	if (none || d->foreign_reserved)
		return true;
	if (!pr_holder(by, &key, &type)) {
		snprintf(d->why, sizeof(d->why), "%s: READ RESERVATION: %s", by->label,
			 d->last_answer);
		return false;
	}
	if (type)
		snprintf(d->why, sizeof(d->why),
			 "a reservation of type %u with key %llx cannot be removed", type,
			 (unsigned long long)key);
	return !type;
}

/*
 * Removes registrations that their own nodes could not remove, because the target no longer
 * connects them with the node's session, or because their path is dead. Node a preempts their keys
 * instead.
 */
static void preempt_left(struct node *a, const uint64_t *keys, int n)
{
	struct cdb c = cdb_pr_out(PROUT_REGISTER_IGNORE, 0, 0, a->key, 0);

	do_again(a, &c);
	for (int i = 0; i < n; i++) {
		if (keys[i] == a->key)
			continue;
		c = cdb_pr_out(PROUT_PREEMPT, WRITE_EXCLUSIVE_RO, a->key, keys[i], 0);
		do_again(a, &c);
	}
	/* Its own key may be registered for an old session, too: preempt it and unregister. */
	c = cdb_pr_out(PROUT_PREEMPT, WRITE_EXCLUSIVE_RO, a->key, a->key, 0);
	do_again(a, &c);
	c = cdb_pr_out(PROUT_REGISTER_IGNORE, 0, 0, 0, 0);
	do_again(a, &c);
}

/* Removes our registrations, and reads them by one node. False: d->why says what is left. */
static bool keys_remove(struct node *by)
{
	struct cdb none = cdb_pr_out(PROUT_REGISTER_IGNORE, 0, 0, 0, 0);
	struct doctor *d = by->d;
	uint64_t keys[KEYS_MAX];
	int n = keys_left(by, keys);

	/* Also if the number is unknown: this may work all the same. */
	for (int i = 0; n && i < NODES; i++) {
		struct node *x = &d->nodes[i];

		/* The extra sessions of the check registration-burst may be registered, too. */
		if (x->ctx || ((i >= MAIN_NODES ? x->key != 0 : d->cleaning) && node_back(x)))
			do_again(x, &none);
	}
	if (n)
		n = node_back(by) ? keys_left(by, keys) : -1;
	if (n > 0) {
		preempt_left(by, keys, n);
		n = keys_left(by, keys);
	}
	if (n > 0)
		snprintf(d->why, sizeof(d->why),
			 "%d of our registrations cannot be removed; the "
			 "first has key %llx",
			 n, (unsigned long long)keys[0]);
	return !n;
}

bool clean_start(struct doctor *d)
{
	if (!nodes_ready(d) || !keys_remove(&d->nodes[A]) || !nodes_ready(d))
		return false;
	for (int i = 0; i < MAIN_NODES; i++)
		if (node_settle(&d->nodes[i], NULL) < 0) {
			snprintf(d->why, sizeof(d->why), "%s gets unit attentions without end",
				 d->nodes[i].label);
			return false;
		}
	return holder_gone(&d->nodes[A]);
}

/* ---- the end, on any path that works -------------------------------------------------- */

/* Returns whether it is known that no registration and no reservation of ours is left. */
static bool end_registrations(struct doctor *d)
{
	unsigned tried = 0;

	/* Each node that can log in removes its own registration. */
	nodes_ready(d);
	for (int i = 0; i < MAIN_NODES && tried < FAILED_MAX; i++) {
		struct node *n = &d->nodes[i];

		if (!node_back(n))
			continue;
		if (keys_remove(n) && holder_gone(n))
			return true;
		tried++;
	}
	return false;
}

static bool restore_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct doctor *d = n->d;
	struct cdb c = cdb_write(d->scratch + at, count, d->block,
				 (uint8_t *)arg + (size_t)at * d->block, false);
	struct answer a = do_again(n, &c);

	return answer_is(&a, GOOD) || in_vain(n, &c, &a);
}

/* *arg: set to false if the blocks are not as they were. */
static bool verify_some(struct node *n, uint32_t at, uint16_t count, void *arg)
{
	struct doctor *d = n->d;
	struct cdb c = cdb_read(d->scratch + at, count, d->block);
	struct answer a = do_again(n, &c);

	if (!answer_is(&a, GOOD) || a.len != c.in)
		return in_vain(n, &c, &a);
	*(bool *)arg &= !memcmp(a.data, d->saved + (size_t)at * d->block, a.len);
	return true;
}

/* Writes the old content, and reads it: a late write of an ended session may have come after it. */
static bool restore_by(struct node *n)
{
	struct cdb sync = cdb_sync();

	for (int i = 0; i < ROUNDS_MAX; i++) {
		bool same = true;
		struct answer a;

		if (!scratch_each(n, restore_some, n->d->saved))
			return false;
		a = do_again(n, &sync);
		/* A target without a cache may not know the command. */
		if (!answer_is(&a, GOOD) && !answer_is(&a, ILLEGAL))
			return in_vain(n, &sync, &a);
		if (!scratch_each(n, verify_some, &same))
			return false;
		if (same)
			return true;
	}
	snprintf(n->d->why, sizeof(n->d->why), "%s: other data is read than was written", n->label);
	return false;
}

static bool end_data(struct doctor *d)
{
	for (int i = 0; d->dirty && i < MAIN_NODES; i++)
		if (node_back(&d->nodes[i]) && restore_by(&d->nodes[i]))
			d->dirty = false;
	return !d->dirty;
}

/* Writes the old content of the scratch blocks to a new file. Returns 0 or an error number. */
static int keep_in(const char *dir, const struct doctor *d, char *path, size_t size)
{
	size_t left = (size_t)d->scratch_blocks * d->block;
	const uint8_t *p = d->saved;
	int fd, err = 0;

	if ((size_t)snprintf(path, size, "%s/holdfast-doctor-XXXXXX", dir) >= size)
		return ENAMETOOLONG;
	fd = mkstemp(path);
	if (fd < 0)
		return errno;
	while (left && !err) {
		ssize_t n = write(fd, p, left);

		if (n > 0) {
			p += n;
			left -= (size_t)n;
		} else if (errno != EINTR) {
			err = n ? errno : ENOSPC;
		}
	}
	if (fsync(fd) && !err)
		err = errno;
	close(fd);
	if (err)
		unlink(path);
	return err;
}

static int keep(const struct doctor *d, char *path, size_t size)
{
	const char *dir = getenv("TMPDIR");

	/* Not /tmp, which a restart may empty. */
	return dir && *dir && !keep_in(dir, d, path, size) ? 0 : keep_in("/var/tmp", d, path, size);
}

/* Says in d->why what was not cleaned up, and where the old content of the blocks is. */
static void end_why(struct doctor *d, const char *registrations, const char *data)
{
	char path[200], where[400] = "", why[600];
	int err = *data ? keep(d, path, sizeof(path)) : 0;

	if (*data && !err)
		snprintf(where, sizeof(where),
			 "%u blocks from LBA %llu on are overwritten, and their old content is in "
			 "%s (%.100s)",
			 d->scratch_blocks, (unsigned long long)d->scratch, path, data);
	else if (*data)
		snprintf(where, sizeof(where),
			 "%u blocks from LBA %llu on are overwritten, and their old content is "
			 "lost: %s cannot be written: %s (%.100s)",
			 d->scratch_blocks, (unsigned long long)d->scratch, path, strerror(err),
			 data);
	snprintf(why, sizeof(why), "%s%s%s%.150s", where, *data && *registrations ? "; " : "",
		 *registrations ? "registrations may be left: " : "", registrations);
	snprintf(d->why, sizeof(d->why), "%s", why);
}

bool clean_end(struct doctor *d)
{
	char registrations[sizeof(d->why)] = "", data[sizeof(d->why)] = "";

	d->cleaning = true;
	d->now = NULL;
	if (d->limit_ms > CLEANUP_MS)
		d->limit_ms = CLEANUP_MS;
	d->failed[0] = d->failed[1] = 0;
	/* After Ctrl-C commands may still be running: end their sessions. */
	for (int i = 0; doctor_stop && i < NODES; i++)
		node_drop(&d->nodes[i]);
	if (!end_registrations(d))
		snprintf(registrations, sizeof(registrations), "%s", d->why);
	if (!end_data(d))
		snprintf(data, sizeof(data), "%s", d->why);
	if (*registrations || *data)
		end_why(d, registrations, data);
	for (int i = 0; i < NODES; i++)
		node_logout(&d->nodes[i]);
	free(d->saved);
	d->saved = NULL;
	return !*registrations && !*data;
}
