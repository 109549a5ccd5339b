/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/host_luns.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <urcu/list.h>

#include "target/io/workers.h"
#include "target/log/log.h"
#include "target/loop/reactor.h"
#include "target/state/state_file.h"

#define HEADER "holdfast host-luns 1\n"

enum {
	BUCKETS = 1024,
	NAMES_TEXT = 2 * ISCSI_NAME_MAX + 16, /* bytes of a line without its disks */
	DISK_TEXT = 24,			      /* bytes of " NUMBER=DISK" */
	FILE_FIRST = 64 << 10,		      /* bytes that are read at first */
	FILE_MAX = 1 << 30,
};

struct host_entry {
	struct host_luns host;
	unsigned sessions;
	unsigned lost; /* sessions that ended without a logout, and have not come back */
	bool returned; /* it was still attached when its present sessions began */
	bool unlisted;
	struct host_entry *same_hash;
	struct cds_list_head link; /* in table.idle or table.active */
};

static struct {
	pthread_mutex_t lock;
	struct host_entry *buckets[BUCKETS];
	struct cds_list_head idle, active; /* without and with sessions; oldest first */
	unsigned nidle;
	const char *dir; /* NULL: not loaded yet */
	bool dirty, writing;
	uint64_t version;
	int err; /* the worker's: of the last write */
	struct work work;
} table = { .lock = PTHREAD_MUTEX_INITIALIZER,
	    .idle = CDS_LIST_HEAD_INIT(table.idle),
	    .active = CDS_LIST_HEAD_INIT(table.active) };

/* ---- the table; with the lock ---------------------------------------------------------------- */

/* The pointer to its entry, or the NULL at the end of its bucket. */
static struct host_entry **slot_of(const char *target, const char *initiator)
{
	const uint32_t hash =
		state_crc(target, strlen(target)) * 31 + state_crc(initiator, strlen(initiator));
	struct host_entry **at = &table.buckets[hash % BUCKETS];

	while (*at && (strcmp((*at)->host.initiator, initiator) != 0 ||
		       strcmp((*at)->host.target, target) != 0))
		at = &(*at)->same_hash;
	return at;
}

/* A new entry is idle. NULL: out of memory. */
static struct host_entry *entry_get(const char *target, const char *initiator)
{
	struct host_entry **at = slot_of(target, initiator), *e = *at;

	if (e)
		return e;
	e = *at = calloc(1, sizeof(*e));
	if (!e)
		return NULL;
	(void)snprintf(e->host.target, sizeof(e->host.target), "%s", target);
	(void)snprintf(e->host.initiator, sizeof(e->host.initiator), "%s", initiator);
	cds_list_add_tail(&e->link, &table.idle);
	table.nidle++;
	return e;
}

static void idle_trim(unsigned keep)
{
	struct host_entry *e, *next;

	cds_list_for_each_entry_safe(e, next, &table.idle, link) {
		if (table.nidle <= keep)
			return;
		*slot_of(e->host.target, e->host.initiator) = e->same_hash;
		cds_list_del(&e->link);
		table.nidle--;
		free(e->host.disks);
		free(e);
	}
}

/* Without memory the disk stays unrecorded, until a reload or the logout records it. */
static void disk_put(struct host_luns *h, unsigned lun, uint64_t disk)
{
	if (lun >= h->ndisks) {
		const unsigned n = (lun | 7) + 1;
		uint64_t *disks = realloc(h->disks, n * sizeof(*disks));

		if (!disks)
			return;
		memset(disks + h->ndisks, 0, (n - h->ndisks) * sizeof(*disks));
		h->disks = disks;
		h->ndisks = n;
	}
	h->disks[lun] = disk;
}

struct host_luns *host_luns_copy(unsigned *n)
{
	struct cds_list_head *const lists[] = { &table.idle, &table.active };
	struct host_luns *copy, *to;
	struct host_entry *e;
	size_t ndisks = 0;
	uint64_t *disks;

	*n = 0;
	pthread_mutex_lock(&table.lock);
	for (unsigned i = 0; i < 2; i++)
		cds_list_for_each_entry(e, lists[i], link) {
			++*n;
			ndisks += e->host.ndisks;
		}
	to = copy = malloc((*n + 1) * sizeof(*copy) + ndisks * sizeof(*disks));
	disks = copy ? (uint64_t *)(copy + *n) : NULL;
	for (unsigned i = 0; copy && i < 2; i++)
		cds_list_for_each_entry(e, lists[i], link) {
			*to = e->host;
			if (to->ndisks)
				to->disks = memcpy(disks, to->disks, to->ndisks * sizeof(*disks));
			disks += to++->ndisks;
		}
	pthread_mutex_unlock(&table.lock);
	return copy;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void file_name(char file[PATH_MAX], const char *dir)
{
	(void)snprintf(file, PATH_MAX, "%s/host-luns", dir);
}

/* Returns the text of the file for free(), or NULL. */
static char *text_of(const struct host_luns *hosts, unsigned n, size_t *len)
{
	size_t size = sizeof(HEADER);
	char *text;

	for (unsigned i = 0; i < n; i++)
		size += NAMES_TEXT + (size_t)hosts[i].ndisks * DISK_TEXT;
	text = malloc(size);
	if (!text)
		return NULL;
	*len = (size_t)snprintf(text, size, HEADER);
	for (const struct host_luns *h = hosts; h < hosts + n; h++) {
		*len += (size_t)snprintf(text + *len, size - *len, "%s %s %s", h->target,
					 h->initiator, h->attached ? "attached" : "detached");
		for (unsigned lun = 0; lun < h->ndisks; lun++)
			if (h->disks[lun])
				*len += (size_t)snprintf(text + *len, size - *len,
							 " %u=%016" PRIx64, lun, h->disks[lun]);
		text[(*len)++] = '\n';
	}
	return text;
}

char *host_luns_text(size_t *len)
{
	unsigned n;
	struct host_luns *hosts = host_luns_copy(&n);
	char *text = hosts ? text_of(hosts, n, len) : NULL;

	free(hosts);
	return text;
}

uint64_t host_luns_version(void)
{
	uint64_t version;

	pthread_mutex_lock(&table.lock);
	version = table.dir ? table.version + 1 : 0;
	pthread_mutex_unlock(&table.lock);
	return version;
}

static void write_run(struct work *w)
{
	char file[PATH_MAX], *text;
	size_t len = 0;
	int err;

	pthread_mutex_lock(&table.lock);
	table.dirty = false;
	pthread_mutex_unlock(&table.lock);
	text = host_luns_text(&len);
	file_name(file, table.dir);
	err = text ? state_replace_durably(file, text, len) : -ENOMEM;
	if (err && err != table.err)
		log_warn("event=host_luns path=%s msg=\"%s: after a restart, reloads may not know "
			 "which LUN numbers hosts have used\"",
			 LOG_Q(file), strerror(-err));
	table.err = err;
	free(text);
}

static void write_done(struct work *w);

/* Releases the lock, and has changes written. On a reactor. */
static void unlock_and_write(void)
{
	const bool begin = table.dirty && table.dir && !table.writing;

	table.version += table.dirty;
	table.writing |= begin;
	pthread_mutex_unlock(&table.lock);
	if (!begin)
		return;
	table.work = (struct work){
		.class = WORK_RECORD, .about = &table, .run = write_run, .done = write_done
	};
	work_submit(&table.work);
}

static void write_done(struct work *w)
{
	pthread_mutex_lock(&table.lock);
	table.writing = false;
	unlock_and_write();
}

/* ---- sessions -------------------------------------------------------------------------------- */

struct host_entry *host_luns_login(const char *target, const char *initiator)
{
	struct host_entry *e;

	pthread_mutex_lock(&table.lock);
	e = entry_get(target, initiator);
	if (e && e->lost)
		e->lost--;
	if (e && !e->sessions++) {
		cds_list_move(&e->link, table.active.prev);
		table.nidle--;
		table.dirty |= !e->host.attached;
		e->returned = e->host.attached;
		e->host.attached = true;
	}
	unlock_and_write();
	return e;
}

struct host_entry *host_luns_login_unlisted(void)
{
	struct host_entry *e = calloc(1, sizeof(*e));

	if (e)
		e->unlisted = true;
	return e;
}

void host_luns_prune(struct host_entry *e, const uint16_t *luns, unsigned n)
{
	unsigned at = 0;
	bool fresh;

	pthread_mutex_lock(&table.lock);
	/* Another session may have been lost since this one logged in. */
	fresh = !e->returned && !e->lost && e->sessions == 1;
	for (unsigned lun = 0; fresh && lun < e->host.ndisks; lun++) {
		if (at < n && luns[at] == lun) {
			at++;
		} else if (e->host.disks[lun]) {
			e->host.disks[lun] = 0;
			table.dirty = true;
		}
	}
	unlock_and_write();
}

void host_luns_logout(struct host_entry *e, bool logged_out)
{
	if (e->unlisted) {
		free(e->host.disks);
		free(e);
		return;
	}
	pthread_mutex_lock(&table.lock);
	e->lost += !logged_out;
	if (!--e->sessions) {
		cds_list_move(&e->link, table.idle.prev);
		table.nidle++;
		table.dirty |= !e->lost;
		e->host.attached = e->lost;
		idle_trim(HOST_LUNS_IDLE_MAX);
	}
	unlock_and_write();
}

bool host_luns_set(struct host_entry *e, uint16_t lun, uint64_t disk)
{
	uint64_t was;
	bool stale;

	pthread_mutex_lock(&table.lock);
	was = host_luns_disk(&e->host, lun);
	stale = was && was != disk && e->returned;
	if (was != disk) {
		disk_put(&e->host, lun, disk);
		table.dirty |= !e->unlisted;
	}
	unlock_and_write();
	return stale;
}

uint64_t host_luns_get(const struct host_entry *e, uint16_t lun)
{
	uint64_t disk;

	pthread_mutex_lock(&table.lock);
	disk = host_luns_disk(&e->host, lun);
	pthread_mutex_unlock(&table.lock);
	return disk;
}

void host_luns_forget(const char *target, const char *initiator, bool luns[LUN_MAX + 1],
		      bool dry_run)
{
	struct host_entry *e;

	pthread_mutex_lock(&table.lock);
	e = *slot_of(target, initiator);
	for (unsigned lun = 0; lun <= LUN_MAX; lun++) {
		luns[lun] = luns[lun] && e && host_luns_disk(&e->host, lun);
		if (luns[lun] && !dry_run) {
			e->host.disks[lun] = 0;
			table.dirty = true;
		}
	}
	unlock_and_write();
}

struct host_sessions host_luns_sessions(const struct host_entry *e)
{
	struct host_sessions now;

	pthread_mutex_lock(&table.lock);
	now = (struct host_sessions){ .lost = e->lost, .returned = e->returned };
	pthread_mutex_unlock(&table.lock);
	return now;
}

void host_luns_resume(struct host_entry *e, struct host_sessions was)
{
	pthread_mutex_lock(&table.lock);
	e->lost = was.lost;
	e->returned = was.returned;
	pthread_mutex_unlock(&table.lock);
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Returns whether it is whole. h keeps an empty target if even the names are damaged. */
static bool line_parse(char *line, struct host_luns *h)
{
	const char *target = strsep(&line, " "), *initiator = strsep(&line, " ");
	const char *state = strsep(&line, " ");

	h->attached = state && !strcmp(state, "attached");
	if (!state || (!h->attached && strcmp(state, "detached") != 0) ||
	    strlen(target) > ISCSI_NAME_MAX || strlen(initiator) > ISCSI_NAME_MAX)
		return false;
	(void)snprintf(h->target, sizeof(h->target), "%s", target);
	(void)snprintf(h->initiator, sizeof(h->initiator), "%s", initiator);
	for (char *word; (word = strsep(&line, " "));) {
		char *digits, *end;
		const unsigned long lun = strtoul(word, &digits, 10);
		uint64_t disk;

		if (digits == word || *digits++ != '=' || lun > LUN_MAX)
			return false;
		disk = strtoull(digits, &end, 16);
		if (*end || end - digits != 16)
			return false;
		if (!host_luns_disk(h, (unsigned)lun))
			disk_put(h, (unsigned)lun, disk);
	}
	return true;
}

bool host_luns_parse(char *text, void (*fn)(void *arg, const struct host_luns *h), void *arg)
{
	bool whole = !strncmp(text, HEADER, strlen(HEADER));
	char *rest = whole ? text + strlen(HEADER) : NULL;

	for (char *line; (line = strsep(&rest, "\n"));) {
		struct host_luns h = { .disks = NULL };

		whole &= !*line || line_parse(line, &h);
		if (*h.target)
			fn(arg, &h);
		free(h.disks);
	}
	return whole;
}

/* What sessions have recorded before the file was read is newer. */
static void host_take(void *damaged, const struct host_luns *h)
{
	struct host_entry *e = entry_get(h->target, h->initiator);

	if (!e) {
		*(bool *)damaged = true;
		return;
	}
	e->host.attached |= h->attached;
	e->returned |= h->attached;
	for (unsigned lun = 0; lun < h->ndisks; lun++)
		if (h->disks[lun] && !host_luns_disk(&e->host, lun))
			disk_put(&e->host, lun, h->disks[lun]);
}

/* Returns its text for free(), or NULL and sets *err. */
static char *file_read(const char *file, int *err)
{
	*err = -EFBIG;
	for (size_t size = FILE_FIRST; size <= FILE_MAX; size *= 4) {
		char *text = malloc(size + 1);
		const ssize_t n = text ? state_read(file, text, size) : -ENOMEM;

		if (text && n >= 0 && (size_t)n < size) {
			text[n] = '\0';
			return text;
		}
		free(text);
		if (n < 0) {
			*err = (int)n;
			break;
		}
	}
	return NULL;
}

void host_luns_load(const char *dir)
{
	char file[PATH_MAX], *text;
	bool damaged;
	int err;

	if (__atomic_load_n(&table.dir, __ATOMIC_ACQUIRE) || access(dir, F_OK))
		return;
	file_name(file, dir);
	text = file_read(file, &err);
	damaged = !text && err != -ENOENT;
	pthread_mutex_lock(&table.lock);
	if (text && !table.dir && !host_luns_parse(text, host_take, &damaged))
		damaged = true;
	idle_trim(HOST_LUNS_IDLE_MAX);
	__atomic_store_n(&table.dir, dir, __ATOMIC_RELEASE);
	pthread_mutex_unlock(&table.lock);
	if (damaged)
		log_warn("event=host_luns path=%s msg=\"it cannot be read whole (%s): reloads may "
			 "not know which LUN numbers hosts have used\"",
			 LOG_Q(file), text ? "damaged, or of a later version" : strerror(-err));
	free(text);
}

void host_luns_end(void)
{
	pthread_mutex_lock(&table.lock);
	idle_trim(0);
	table.dir = NULL;
	table.dirty = false;
	pthread_mutex_unlock(&table.lock);
}
