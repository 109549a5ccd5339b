/* SPDX-License-Identifier: Apache-2.0 */
/* Part of rescue.h: the process that reads, and the calls to it. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "target/runtime/base/min.h"
#include "target/runtime/base/spawn.h"
#include "target/tools/recover/rescue.h"

enum { POLL_MS = 100, EXIT_MS = 3000 };

/* A request, and with the results its answer. */
struct call {
	enum { CALL_STAT, CALL_EXTENT, CALL_READ, CALL_READ_DIRECT, CALL_FORGET } op;
	uint64_t off, len;
	int err;
	bool hole;
	struct stat st;
};

/* ---- the child ------------------------------------------------------------------------------- */

struct reader {
	struct store_place place;
	struct store cached, direct; /* direct.fd is -1 if the file system lacks that */
	int advice;		     /* the last one for `cached` */
	uint8_t *data;
};

/* A child that hangs must hold neither a lock nor the pipes of whoever waits for the output. */
static void close_all_but(int kept)
{
	DIR *dir = opendir("/proc/self/fd");
	const struct dirent *entry;

	if (!dir)
		_exit(1);
	while ((entry = readdir(dir))) {
		const int fd = (int)strtol(entry->d_name, NULL, 10);

		if (*entry->d_name != '.' && fd != kept && fd != dirfd(dir))
			close(fd);
	}
	closedir(dir);
}

static int become(const char *name)
{
	const struct passwd *user;

	if (!name || geteuid())
		return 0;
	user = getpwnam(name);
	if (!user)
		return -EPERM;
	return initgroups(name, user->pw_gid) || setgid(user->pw_gid) || setuid(user->pw_uid)
		       ? -errno
		       : 0;
}

static int reader_open(struct reader *r, const char *user)
{
	const int flags = O_RDONLY | O_NONBLOCK;
	/* Only root can follow a link in the daemon's /proc/PID/fd. */
	const int found = open(r->place.path, O_PATH);
	struct store_place place = r->place;
	int err = become(user);
	char link[32];

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", found);
	if (found >= 0)
		place.path = link;
	err = err ?: store_open(&r->cached, place, flags, STORE_SALVAGE);
	if (err)
		return err;
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", r->cached.fd);
	place.path = link;
	(void)store_open(&r->direct, place, flags | O_DIRECT, STORE_UNCHECKED);
	return 0;
}

static int reader_stat(struct reader *r, struct call *c)
{
	int err;

	if (fstat(r->cached.fd, &c->st))
		return -errno;
	if (!S_ISREG(c->st.st_mode) && !S_ISBLK(c->st.st_mode))
		return -EINVAL;
	err = store_attach(&r->cached, r->cached.fd, r->place, STORE_UNCHECKED);
	c->len = r->cached.size;
	return err;
}

/* c->len comes as the rest of the source. */
static void reader_extent(const struct reader *r, struct call *c)
{
	const uint64_t off = r->cached.offset + c->off, size = off + c->len;
	const off_t data = lseek(r->cached.fd, (off_t)off, SEEK_DATA);
	uint64_t end = data < 0 ? off : (uint64_t)data / RESCUE_BLOCK * RESCUE_BLOCK;

	/* ENXIO is also the answer behind the end of a source that has shrunk meanwhile. */
	if (data < 0 && errno == ENXIO && lseek(r->cached.fd, 0, SEEK_END) >= (off_t)size)
		end = size;
	c->hole = end > off;
	if (!c->hole) {
		const off_t hole = data < 0 ? -1 : lseek(r->cached.fd, data, SEEK_HOLE);

		end = hole > data ? (uint64_t)hole + -(uint64_t)hole % RESCUE_BLOCK : size;
	}
	c->len = min_u64(end, size) - off;
}

static int reader_read(struct reader *r, const struct call *c)
{
	const bool direct = c->op == CALL_READ_DIRECT && r->direct.fd >= 0;
	/* Around a bad block, readahead would hit that again for each of its neighbors. */
	const int advice = c->len > RESCUE_BLOCK ? POSIX_FADV_SEQUENTIAL : POSIX_FADV_RANDOM;
	const uint64_t padding = direct ? -c->len % RESCUE_BLOCK : 0;

	if (advice != r->advice)
		posix_fadvise(r->cached.fd, 0, 0, advice);
	r->advice = advice;
	for (uint64_t got = 0; got < c->len;) {
		const ssize_t n = store_read(direct ? &r->direct : &r->cached, r->data + got,
					     c->len + padding - got, c->off + got);

		if (n <= 0)
			return n ? -errno : -EIO;
		got += (uint64_t)n;
	}
	return 0;
}

static int reader_perform(struct reader *r, struct call *c)
{
	if (c->op == CALL_STAT)
		return reader_stat(r, c);
	if (c->op == CALL_EXTENT)
		reader_extent(r, c);
	else if (c->op == CALL_FORGET)
		store_advise(&r->cached, c->off, c->len, POSIX_FADV_DONTNEED);
	else
		return reader_read(r, c);
	return 0;
}

static _Noreturn void reader_main(int socket, uint8_t *data, struct store_place place,
				  const char *user)
{
	struct reader r = { .place = place, .advice = POSIX_FADV_NORMAL };
	struct call c;
	int err;

	r.data = data;
	/* The parent stores its progress first. */
	(void)signal(SIGINT, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN);
	close_all_but(socket);
	err = reader_open(&r, user);
	while (recv(socket, &c, sizeof(c), 0) == sizeof(c)) {
		c.err = err ?: reader_perform(&r, &c);
		if (send(socket, &c, sizeof(c), MSG_NOSIGNAL) < 0)
			break;
	}
	_exit(0);
}

/* ---- the parent ------------------------------------------------------------------------------ */

static int call_reader(struct rescue_source *s, struct call *c)
{
	struct pollfd answer = { s->socket, POLLIN };

	assert(s->pid > 0);
	if (!s->broken && send(s->socket, c, sizeof(*c), MSG_NOSIGNAL) < 0)
		s->broken = -EPIPE;
	for (unsigned ms = POLL_MS; !s->broken && poll(&answer, 1, POLL_MS) <= 0; ms += POLL_MS)
		s->broken = s->wait(s->arg, ms);
	if (!s->broken && recv(s->socket, c, sizeof(*c), 0) != sizeof(*c))
		s->broken = -EPIPE;
	return s->broken ?: c->err;
}

int rescue_open(struct rescue_source *s, struct store_place place, const char *user)
{
	int ends[2];

	assert(!s->pid && !s->data);
	s->data =
		mmap(NULL, RESCUE_CHUNK, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (s->data == MAP_FAILED)
		abort();
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return s->broken = -errno;
	s->pid = fork();
	if (!s->pid)
		reader_main(ends[1], s->data, place, user);
	s->broken = s->pid < 0 ? -errno : 0;
	s->socket = ends[0];
	close(ends[1]);
	return s->broken ?: rescue_refresh(s);
}

int rescue_refresh(struct rescue_source *s)
{
	struct call c = { CALL_STAT };
	const int err = call_reader(s, &c);

	if (!err) {
		s->st = c.st;
		s->size = c.len;
	}
	return err;
}

void rescue_close(struct rescue_source *s)
{
	if (s->pid)
		close(s->socket);
	if (s->pid > 0) {
		kill(s->pid, SIGKILL);
		/* Its close of the source can hang, too. */
		spawn_await(s->pid, &(struct spawn_wait){ .timeout_ms = EXIT_MS }, NULL);
	}
	if (s->data)
		munmap(s->data, RESCUE_CHUNK);
	*s = (struct rescue_source){ s->wait, s->arg };
}

int rescue_extent(struct rescue_source *s, uint64_t off, uint64_t *len, bool *hole)
{
	struct call c = { CALL_EXTENT, off, s->size - off };
	int err;

	assert(off < s->size);
	err = call_reader(s, &c);
	*len = c.len;
	*hole = c.hole;
	return err;
}

int rescue_read(struct rescue_source *s, uint64_t off, uint64_t len, bool direct)
{
	assert(len && len <= RESCUE_CHUNK && !(direct && off % RESCUE_BLOCK));
	return call_reader(s, &(struct call){ direct ? CALL_READ_DIRECT : CALL_READ, off, len });
}

int rescue_forget(struct rescue_source *s, uint64_t off, uint64_t len)
{
	return len ? call_reader(s, &(struct call){ CALL_FORGET, off, len }) : 0;
}
