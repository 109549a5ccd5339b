/* SPDX-License-Identifier: Apache-2.0 */
#include "target/live/probe.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/config/config_check.h"
#include "target/config/config_lookup.h"
#include "target/config/config_read.h"
#include "target/manage/open.h"

enum { PROBE_MS = 10000, POLL_US = 200, POLL_MAX_US = 20000 };

/* ---- one LUN --------------------------------------------------------------------------------- */

static const char *why_not_created(const struct config *cfg, const struct config_lun *l)
{
	char *dir = path_dir(l->path);
	/* The daemon creates data_dir. */
	const bool no_dir = access(dir, F_OK) && strcmp(dir, cfg->data_dir) != 0;
	const bool denied = access(dir, W_OK) && errno == EACCES;

	free(dir);
	if (no_dir)
		return "does not exist, nor does its directory";
	if (l->readonly)
		return "does not exist, and a read-only file is not created";
	if (denied && l->size)
		return "cannot be created, because the daemon's user may not write to its "
		       "directory";
	return l->size ? NULL : "does not exist (give a size to create it)";
}

static void note_locked_file(struct probe *p, const struct stat *st)
{
	if (p->l->readonly && !S_ISREG(st->st_mode))
		return;
	p->device = st->st_dev;
	p->inode = st->st_ino;
}

static void probe_file(const struct config *cfg, struct probe *p)
{
	struct stat st;
	off_t size;
	int fd;

	if (access(p->l->path, p->l->readonly ? R_OK : R_OK | W_OK) && errno == EACCES) {
		p->problem =
			!stat(p->l->path, &st) && S_ISBLK(st.st_mode)
				? "may not be opened by the daemon's user (a device needs a udev "
				  "rule, because chown does not last: see USER in holdfastd(8))"
				: "may not be opened by the daemon's user (chown it to that user, "
				  "who must also be able to enter its directories)";
		return;
	}
	if (stat(p->l->path, &st)) {
		p->problem = errno == ENOENT ? why_not_created(cfg, p->l) : "cannot be reached";
		return;
	}
	if (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)) {
		p->problem = "is neither a file nor a block device";
		return;
	}
	note_locked_file(p, &st);
	fd = open(p->l->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return;
	size = lseek(fd, 0, SEEK_END);
	close(fd);
	p->facts.size = size > 0 ? (uint64_t)size : 0;
	if (size > 0 && p->l->size && p->l->size != p->facts.size)
		p->problem = "has another size than the configured one (leave out size)";
}

static void probe_backing(const struct config *cfg, struct probe *p)
{
	const bool image = p->l->handler && !strcmp(p->l->handler, "qcow");
	struct stat st;

	if ((p->l->handler && !image) || stat(p->l->path, &st))
		return;
	note_locked_file(p, &st);
	if (image && config_overlays_lun(cfg, p->l))
		p->problem = "has a backing file that is the disk of another LUN (expected only "
			     "one of the two to be online)";
}

void probe_answer(const struct config *cfg, struct probe *p)
{
	struct tie_lun tie = lun_tie(p->target, p->l);
	struct disk_mark mark;
	bool copied;

	tie.added = p->questions & PROBE_ADDED && config_has_mark(p->l);
	if (p->questions & PROBE_UUID && tie_identity(&tie, p->facts.uuid) <= 0)
		memset(p->facts.uuid, 0, sizeof(p->facts.uuid));
	if (p->questions & PROBE_FILE && !strcmp(p->l->backend, "file"))
		probe_file(cfg, p);
	if (p->questions & PROBE_BACKING)
		probe_backing(cfg, p);
	if (p->questions & PROBE_OVERLAP && config_overlaps_lun(cfg, p->l))
		p->problem = "has data in common with another LUN: one is a partition or a loop "
			     "device of the other (expected a different disk)";
	if (p->questions & PROBE_NEEDS &&
	    config_lun_needs(p->l, p->questions & PROBE_CHAIN, p->device, p->inode))
		p->problem = "needs the file";
	if (p->questions & PROBE_MARK && p->l->path) {
		const bool marked = !mark_get(p->l->path, tie.state_dir, &mark, &copied) &&
				    !memcmp(mark.uuid, p->facts.uuid, sizeof(mark.uuid));

		p->facts.moved = marked && !copied;
		p->facts.unmarked = !marked;
	}
	if (p->questions & PROBE_PR)
		p->facts.pr = saved_look_pr(tie.state_dir, p->facts.uuid);
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* The caller may give up before the thread ends. The last of both frees it. */
struct job {
	struct config *now, *next; /* shares */
	unsigned refs, answered;   /* atomic */
	unsigned n;
	struct probe probes[];
};

static void job_put(struct job *j)
{
	if (__atomic_sub_fetch(&j->refs, 1, __ATOMIC_ACQ_REL))
		return;
	for (unsigned i = 0; i < j->n; i++)
		free((void *)j->probes[i].facts.pr);
	config_free(j->now);
	config_free(j->next);
	free(j);
}

static void job_run(struct job *j)
{
	for (unsigned i = 0; i < j->n; i++) {
		probe_answer(j->next, &j->probes[i]);
		__atomic_store_n(&j->answered, i + 1, __ATOMIC_RELEASE);
	}
}

static void *job_main(void *j)
{
	job_run(j);
	job_put(j);
	return NULL;
}

void probes_run(const struct config *now, const struct config *next, struct probe *probes,
		unsigned n, void (*alive)(void))
{
	uint64_t since = reactor_now_ms();
	unsigned taken = 0, us = POLL_US;
	pthread_t thread;
	struct job *j;

	if (!n)
		return;
	j = must_alloc(1, sizeof(*j) + n * sizeof(*probes));
	*j = (struct job){
		.now = config_share(now), .next = config_share(next), .refs = 2, .n = n
	};
	memcpy(j->probes, probes, n * sizeof(*probes));
	if (!pthread_create(&thread, NULL, job_main, j)) {
		pthread_detach(thread);
	} else {
		j->refs = 1;
		job_run(j);
	}
	while (taken < n && reactor_now_ms() < since + PROBE_MS) {
		usleep(us);
		us = us < POLL_MAX_US ? 2 * us : us;
		if (alive)
			alive();
		for (; taken < __atomic_load_n(&j->answered, __ATOMIC_ACQUIRE); taken++) {
			probes[taken] = j->probes[taken];
			j->probes[taken].facts.pr = NULL;
			since = reactor_now_ms();
		}
	}
	job_put(j);
}
