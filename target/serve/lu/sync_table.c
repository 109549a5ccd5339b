/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file is an array of struct slot in the server's byte order, and grows as slots are needed. It
 * does not outlive a boot. Another layout needs another file name.
 */
#include "target/serve/lu/sync_table.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "target/runtime/base/exit_time.h"
#include "target/runtime/base/min.h"
#include "target/runtime/log/log.h"
#include "target/runtime/loop/inherit.h"
#include "target/serve/lu/unflushed.h"

#define DESCRIPTOR_NAME "sync table"

enum { SLOT_BYTES = 64, SLOTS_MAX = 1 << 16 };

/* The time of an exit is rounded down to a second, of a clock that lags by a tick. */
enum { EXIT_ROUNDING_MS = 1100 };

struct slot {
	alignas(SLOT_BYTES) struct sync_notes notes; /* a cache line for each LU */
	uint8_t uuid[16];
	bool used;
	bool left;     /* by an earlier program */
	bool in_doubt; /* with `left`: a sync was late, or has failed */
};
static_assert(sizeof(struct slot) == SLOT_BYTES, "the next program reads the file");

static struct {
	pthread_mutex_t lock;
	int fd;
	struct slot *slots;  /* NULL: there is no table */
	unsigned count;	     /* of slots in the file */
	unsigned left;	     /* of slots with `left` */
	unsigned first_free; /* no slot before it is free */
} table = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* Of a sync that began at since_ms, or 0, in a process that ended at end_ms. */
static bool is_late(uint64_t since_ms, uint64_t end_ms)
{
	/* That was the end of another process, or the clock was set. */
	if (end_ms + EXIT_ROUNDING_MS < since_ms)
		end_ms = reactor_now_ms();
	return since_ms && end_ms >= since_ms + UNFLUSHED_LATE_MS;
}

static void slot_judge(struct slot *slot, uint64_t end_ms)
{
	const struct sync_notes *notes = &slot->notes;

	slot->in_doubt |= notes->failed || is_late(notes->thread_ms, end_ms) ||
			  is_late(notes->steps_ms, end_ms);
}

/* A slot with a sync is kept for sync_table_locked(). */
static void slot_inherit(struct slot *slot, uint64_t end_ms)
{
	if (!slot->left)
		slot_judge(slot, end_ms);
	slot->left = slot->in_doubt || slot->notes.thread_ms || slot->notes.steps_ms;
	slot->used = slot->left;
	table.left += slot->left;
}

static void slots_inherit(void)
{
	const uint64_t ago_ms = exit_time_start(), now_ms = reactor_now_ms();

	for (unsigned i = 0; i < table.count; i++)
		if (table.slots[i].used)
			slot_inherit(&table.slots[i], now_ms - min_u64(ago_ms, now_ms));
}

/* Returns the descriptor, or -errno; -EMEDIUMTYPE: the directory is not in tmpfs. */
static int table_file_open(const char *control)
{
	char path[PATH_MAX];
	struct statfs fs;
	int fd = inherit_take(DESCRIPTOR_NAME);

	if (fd >= 0)
		return fd;
	if (statfs(control, &fs))
		return -errno;
	if (fs.f_type != TMPFS_MAGIC)
		return -EMEDIUMTYPE;
	(void)snprintf(path, sizeof(path), "%s.syncs", control);
	fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd;
}

static int table_map(int fd)
{
	struct stat st;
	void *slots;

	if (fstat(fd, &st))
		return -errno;
	slots = mmap(NULL, (size_t)SLOTS_MAX * SLOT_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd,
		     0);
	if (slots == MAP_FAILED)
		return -errno;
	table.fd = fd;
	table.slots = slots;
	table.count = min_u64(st.st_size / SLOT_BYTES, SLOTS_MAX);
	return 0;
}

void sync_table_open(const char *control)
{
	const int fd = table_file_open(control);
	const int err = fd < 0 ? fd : table_map(fd);

	if (err && fd >= 0)
		close(fd);
	if (err && err != -EMEDIUMTYPE)
		log_warn("event=syncs_unrecorded errno=%d msg=\"if the daemon is killed early in a "
			 "flush that hangs, the next one cannot report that\"",
			 -err);
	if (!err)
		slots_inherit();
}

void sync_table_give(void)
{
	if (table.slots)
		inherit_give(DESCRIPTOR_NAME, table.fd);
}

static struct slot *slot_find_left(const uint8_t uuid[16])
{
	for (unsigned i = 0; table.left && i < table.count; i++) {
		struct slot *slot = &table.slots[i];

		if (slot->left && !memcmp(slot->uuid, uuid, sizeof(slot->uuid)))
			return slot;
	}
	return NULL;
}

/* Its page is allocated, because a store to a hole of a full tmpfs raises SIGBUS. */
static struct slot *slot_find_free(void)
{
	while (table.first_free < table.count && table.slots[table.first_free].used)
		table.first_free++;
	if (table.first_free < table.count)
		return &table.slots[table.first_free];
	if (!table.slots || table.count == SLOTS_MAX ||
	    posix_fallocate(table.fd, (off_t)table.count * SLOT_BYTES, SLOT_BYTES))
		return NULL;
	return &table.slots[table.count++];
}

void sync_table_locked(const uint8_t uuid[16])
{
	struct slot *slot;

	pthread_mutex_lock(&table.lock);
	slot = slot_find_left(uuid);
	if (slot)
		slot_judge(slot, reactor_now_ms());
	pthread_mutex_unlock(&table.lock);
}

struct sync_notes *sync_table_take(const uint8_t uuid[16], bool *cut_off)
{
	struct slot *slot;

	pthread_mutex_lock(&table.lock);
	slot = slot_find_left(uuid);
	*cut_off = slot && slot->in_doubt;
	if (slot)
		table.left--;
	else
		slot = slot_find_free();
	if (slot) {
		*slot = (struct slot){ .used = true };
		memcpy(slot->uuid, uuid, sizeof(slot->uuid));
	}
	pthread_mutex_unlock(&table.lock);
	return slot ? &slot->notes : NULL;
}

void sync_table_put(struct sync_notes *notes)
{
	struct slot *slot;

	if (!notes)
		return;
	slot = caa_container_of(notes, struct slot, notes);
	pthread_mutex_lock(&table.lock);
	assert(slot->used && !slot->left);
	slot->used = false;
	table.first_free = min_u64(table.first_free, slot - table.slots);
	pthread_mutex_unlock(&table.lock);
}
