/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/file/file_foreign.h"

#include <stdio.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "target/runtime/log/log.h"

static void drop_cache(struct file *f)
{
	backend_renew_cache_epoch(f->be, backend_cache_epoch(f->be));
	log_warn("event=lun_foreign_write lun=%s path=%s msg=\"another program had it open for "
		 "writing, so its read cache is dropped\"",
		 LOG_Q(f->name), LOG_Q(f->path));
}

/* Only stores that have had a cache are watched, so fast drives pay nothing. */
int file_foreign_check(int inotify, struct file *files)
{
	struct inotify_event event; /* that of a file has no name */
	char path[32];

	for (struct file *f = files; f; f = f->watch_next) {
		if (f->foreign_watch > 0 || !__atomic_load_n(&f->be->was_cached, __ATOMIC_RELAXED))
			continue;
		if (inotify < 0)
			inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
		(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", f->fd);
		f->foreign_watch = inotify_add_watch(inotify, path, IN_CLOSE_WRITE);
	}
	while (inotify >= 0 && read(inotify, &event, sizeof(event)) > 0)
		for (struct file *f = files; f; f = f->watch_next)
			if (event.wd == f->foreign_watch && event.mask & IN_CLOSE_WRITE)
				drop_cache(f);
	return inotify;
}

void file_foreign_forget(int inotify, struct file *f)
{
	if (f->foreign_watch > 0)
		inotify_rm_watch(inotify, f->foreign_watch);
	f->foreign_watch = 0;
}
