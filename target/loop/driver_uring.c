/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The io_uring driver. Each reactor has a ring. One system call in each turn submits all requests
 * and waits for events.
 *
 * One-shot polls watch the sockets, one for reading and one for writing. A poll that has fired is
 * armed again at the end of the turn. The kernel checks the socket when a poll is armed, so the
 * events are level triggered. If the reactor is no longer interested, the poll stays in the ring,
 * and its result is ignored. The ring points to a struct watch for each descriptor, which stays
 * until all its polls have ended.
 *
 * A poll holds a reference to the open file. So after rfd_del() and close() the kernel closes the
 * socket only at the end of the turn.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <liburing.h>
#include <poll.h>
#include <stdlib.h>

#include "target/loop/driver.h"

enum {
	RING_ENTRIES = 512,
	/* More completions than this wait in the kernel (IORING_FEAT_NODROP), which is slower. */
	RING_CQ_ENTRIES = 8192,
	/* Kernel threads for files. If a disk hangs, each of its requests occupies one. */
	RING_IOWQ = 64,
	DISPATCH_MAX = 512, /* completions per turn */
};

/*
 * The low bits of user_data say what a completion belongs to. All these structs are aligned to 8.
 */
enum tag { TAG_NONE, TAG_OP, TAG_READ, TAG_WRITE, TAG_WAKE, TAG_MASK = 7 };

struct watch {
	struct rfd *f; /* NULL: deleted; the watch waits for its polls to end */
	int fd;
	uint8_t armed;	   /* FD_READ, FD_WRITE: polls in the ring */
	uint8_t cancelled; /* those of them that are being cancelled */
	bool queued;	   /* in driver.changed */
	struct watch *next_changed;
	struct watch *prev, *next; /* in uring.watches */
};

struct uring {
	struct driver driver;
	struct io_uring ring;
	struct ring_op *requests, **requests_tail; /* requests to submit */
	struct watch *changed, **changed_tail;	   /* watches to arm, cancel or free, in order */
	struct watch watches;			   /* list head */
	int wake_fd;
	bool wake_armed;
	bool closing;
	uint64_t wake_value;
};

static struct uring *uring_of(struct driver *d)
{
	return (struct uring *)(void *)d;
}

static uint64_t tagged(const void *p, enum tag tag)
{
	return (uintptr_t)p | tag;
}

/* ---- opening -------------------------------------------------------------------------------- */

static const char *uring_why(int err)
{
	switch (err) {
	case -ENOSYS:
		return "this kernel has no io_uring";
	case -EPERM:
		return "io_uring is forbidden here (kernel.io_uring_disabled, or a seccomp filter)";
	case -ENOMEM:
		return "there is no memory for an io_uring (check the limit of locked memory)";
	case -EMFILE:
	case -ENFILE:
		return "there is no free file descriptor for an io_uring";
	default:
		return "io_uring_setup failed";
	}
}

static int uring_setup(struct io_uring *ring, unsigned entries, unsigned cq_entries)
{
	/*
	 * The best flags first: completions are processed only when this thread asks for them; at
	 * least without interrupting it; or as in Linux 5.11.
	 */
	static const unsigned flags[] = {
		IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN |
			IORING_SETUP_TASKRUN_FLAG | IORING_SETUP_SUBMIT_ALL,
		IORING_SETUP_COOP_TASKRUN | IORING_SETUP_TASKRUN_FLAG | IORING_SETUP_SUBMIT_ALL,
		0,
	};
	int err = -EINVAL;

	for (unsigned i = 0; err == -EINVAL && i < sizeof(flags) / sizeof(flags[0]); i++) {
		struct io_uring_params p = { .flags = flags[i] | IORING_SETUP_CQSIZE |
						      IORING_SETUP_CLAMP,
					     .cq_entries = cq_entries };

		err = io_uring_queue_init_params(entries, ring, &p);
	}
	return err;
}

static int uring_check(struct io_uring *ring, const char **why)
{
	static const int needed[] = { IORING_OP_READ, IORING_OP_WRITE, IORING_OP_POLL_ADD,
				      IORING_OP_POLL_REMOVE };
	struct io_uring_probe *probe;
	int err = 0;

	if (!(ring->features & IORING_FEAT_NODROP) || !(ring->features & IORING_FEAT_EXT_ARG)) {
		*why = "the kernel's io_uring is too old (5.11 is needed)";
		return -ENOTSUP;
	}
	probe = io_uring_get_probe_ring(ring);
	for (unsigned i = 0; !err && i < sizeof(needed) / sizeof(needed[0]); i++)
		if (!probe || !io_uring_opcode_supported(probe, needed[i]))
			err = -ENOTSUP;
	if (err)
		*why = "the kernel's io_uring lacks an operation";
	io_uring_free_probe(probe);
	return err;
}

static int uring_probe(const char **why)
{
	struct io_uring ring;
	int err = uring_setup(&ring, 4, 8);

	if (err) {
		*why = uring_why(err);
		return err;
	}
	err = uring_check(&ring, why);
	io_uring_queue_exit(&ring);
	return err;
}

static int uring_open(struct driver **out, int wake_fd, const char **why)
{
	struct uring *u = calloc(1, sizeof(*u));
	unsigned iowq[2] = { RING_IOWQ, RING_IOWQ };
	int err;

	if (!u) {
		*why = "out of memory";
		return -ENOMEM;
	}
	err = uring_setup(&u->ring, RING_ENTRIES, RING_CQ_ENTRIES);
	if (err) {
		*why = uring_why(err);
		free(u);
		return err;
	}
	/* Both are only improvements. Kernels before 5.15 and 5.18 do not have them. */
	(void)io_uring_register_iowq_max_workers(&u->ring, iowq);
	(void)io_uring_register_ring_fd(&u->ring);
	u->driver.ops = &driver_uring;
	u->requests_tail = &u->requests;
	u->changed_tail = &u->changed;
	u->watches.next = u->watches.prev = &u->watches;
	u->wake_fd = wake_fd;
	*out = &u->driver;
	return 0;
}

static void watch_free(struct watch *w)
{
	w->prev->next = w->next;
	w->next->prev = w->prev;
	free(w);
}

/* ---- descriptors ---------------------------------------------------------------------------- */

static void watch_changed(struct uring *u, struct watch *w)
{
	if (w->queued)
		return;
	w->queued = true;
	w->next_changed = NULL;
	*u->changed_tail = w;
	u->changed_tail = &w->next_changed;
}

static int uring_add(struct driver *d, struct rfd *f)
{
	struct uring *u = uring_of(d);
	struct watch *w;

	/* The ring would report this error only later, when the caller cannot handle it. */
	if (fcntl(f->fd, F_GETFD) < 0)
		return -errno;
	w = calloc(1, sizeof(*w));
	if (!w)
		return -ENOMEM;
	w->f = f;
	w->fd = f->fd;
	w->next = &u->watches;
	w->prev = u->watches.prev;
	w->prev->next = w->next->prev = w;
	f->priv = w;
	if (f->want)
		watch_changed(u, w);
	return 0;
}

static void uring_want(struct driver *d, struct rfd *f, uint32_t old)
{
	struct watch *w = f->priv;

	if (f->want & ~(uint32_t)w->armed)
		watch_changed(uring_of(d), w);
}

static void uring_del(struct driver *d, struct rfd *f)
{
	struct watch *w = f->priv;

	if (!w)
		return; /* uring_add() had failed */
	w->f = NULL;
	f->priv = NULL;
	watch_changed(uring_of(d), w); /* uring_flush() frees it */
}

static void watch_fired(struct uring *u, struct watch *w, uint32_t which, int res)
{
	struct rfd *f = w->f;
	uint32_t ready = which;

	w->armed &= (uint8_t)~which;
	if (!f) {
		if (!w->armed && !w->queued)
			watch_free(w);
		return;
	}
	if (!(f->want & which))
		return; /* no longer wanted; uring_want() arms it again */
	watch_changed(u, w);
	if (res == -ECANCELED)
		return;
	if (res < 0 || res & (POLLERR | POLLHUP | POLLNVAL))
		ready |= FD_ERROR;
	f->fn(f, ready);
}

/* ---- submitting ----------------------------------------------------------------------------- */

static struct io_uring_sqe *uring_sqe(struct uring *u)
{
	struct io_uring_sqe *sqe = io_uring_get_sqe(&u->ring);

	if (!sqe) {
		(void)io_uring_submit(&u->ring);
		sqe = io_uring_get_sqe(&u->ring);
	}
	return sqe;
}

static bool watch_arm(struct uring *u, struct watch *w, uint32_t which)
{
	struct io_uring_sqe *sqe = uring_sqe(u);

	if (!sqe)
		return false;
	io_uring_prep_poll_add(sqe, w->fd, which == FD_READ ? POLLIN : POLLOUT);
	io_uring_sqe_set_data64(sqe, tagged(w, which == FD_READ ? TAG_READ : TAG_WRITE));
	w->armed |= (uint8_t)which;
	return true;
}

static bool watch_cancel(struct uring *u, struct watch *w, uint32_t which)
{
	struct io_uring_sqe *sqe = uring_sqe(u);

	if (!sqe)
		return false;
	io_uring_prep_poll_remove(sqe, tagged(w, which == FD_READ ? TAG_READ : TAG_WRITE));
	io_uring_sqe_set_data64(sqe, tagged(NULL, TAG_NONE));
	w->cancelled |= (uint8_t)which;
	return true;
}

/* Arms and cancels polls as needed. False: the ring is full, try again in the next turn. */
static bool watch_flush(struct uring *u, struct watch *w)
{
	static const uint8_t bits[] = { FD_READ, FD_WRITE };

	for (unsigned i = 0; i < 2; i++) {
		uint8_t bit = bits[i];

		if (w->f && w->f->want & bit && !(w->armed & bit) && !watch_arm(u, w, bit))
			return false;
		if (!w->f && w->armed & bit && !(w->cancelled & bit) && !watch_cancel(u, w, bit))
			return false;
	}
	return true;
}

static bool op_prepare(struct uring *u, struct ring_op *op)
{
	struct io_uring_sqe *sqe = uring_sqe(u);

	if (!sqe)
		return false;
	op->prepare(op, sqe);
	io_uring_sqe_set_data64(sqe, tagged(op, TAG_OP));
	return true;
}

/* Puts all queued requests into the ring. False: it is full. */
static bool uring_flush(struct uring *u)
{
	struct io_uring_sqe *sqe;

	if (!u->wake_armed) {
		sqe = uring_sqe(u);
		if (!sqe)
			return false;
		io_uring_prep_read(sqe, u->wake_fd, &u->wake_value, sizeof(u->wake_value), 0);
		io_uring_sqe_set_data64(sqe, tagged(NULL, TAG_WAKE));
		u->wake_armed = true;
	}
	while (u->changed) {
		struct watch *w = u->changed;

		if (!watch_flush(u, w))
			return false;
		u->changed = w->next_changed;
		if (!u->changed)
			u->changed_tail = &u->changed;
		w->queued = false;
		if (!w->f && !w->armed)
			watch_free(w);
	}
	while (u->requests && !u->closing) {
		struct ring_op *op = u->requests;

		if (!op_prepare(u, op))
			return false;
		u->requests = op->next;
		if (!u->requests)
			u->requests_tail = &u->requests;
	}
	return true;
}

static void uring_submit(struct driver *d, struct ring_op *op)
{
	struct uring *u = uring_of(d);

	op->next = NULL;
	*u->requests_tail = op;
	u->requests_tail = &op->next;
}

/* ---- the turn ------------------------------------------------------------------------------- */

/*
 * Whether there is nothing to submit and the kernel has nothing to process for this ring. Then a
 * look at the completions needs no system call.
 */
static bool uring_quiet(struct uring *u)
{
	unsigned flags = __atomic_load_n(u->ring.sq.kflags, __ATOMIC_RELAXED);

	return u->ring.flags & IORING_SETUP_TASKRUN_FLAG && !io_uring_sq_ready(&u->ring) &&
	       !(flags & (IORING_SQ_TASKRUN | IORING_SQ_CQ_OVERFLOW));
}

static bool uring_wait(struct driver *d, int64_t ns)
{
	struct uring *u = uring_of(d);
	struct __kernel_timespec ts = { .tv_sec = ns / 1000000000, .tv_nsec = ns % 1000000000 };
	struct io_uring_cqe *cqe;
	bool all = uring_flush(u);

	if (!all || ns == 0 || io_uring_cq_ready(&u->ring)) {
		if (!uring_quiet(u))
			(void)io_uring_submit_and_get_events(&u->ring);
	} else {
		(void)io_uring_submit_and_wait_timeout(&u->ring, &cqe, 1, ns < 0 ? NULL : &ts,
						       NULL);
	}
	/*
	 * After an error (EINTR, ETIME, EBUSY, EAGAIN) requests that were not submitted are still
	 * in the ring. EBUSY and EAGAIN mean that completions must be handled first.
	 */
	return all && !io_uring_sq_ready(&u->ring);
}

static bool uring_ready(const struct driver *d)
{
	return io_uring_cq_ready(&((const struct uring *)(const void *)d)->ring);
}

static void uring_dispatch(struct driver *d)
{
	struct uring *u = uring_of(d);
	unsigned n = io_uring_cq_ready(&u->ring);

	if (n > DISPATCH_MAX)
		n = DISPATCH_MAX;
	while (n--) {
		struct io_uring_cqe *cqe;
		uintptr_t data;
		void *p;
		int res;

		if (io_uring_peek_cqe(&u->ring, &cqe))
			return;
		data = cqe->user_data;
		res = cqe->res;
		p = (void *)(data & ~(uintptr_t)TAG_MASK);
		io_uring_cqe_seen(&u->ring, cqe);
		switch (data & TAG_MASK) {
		case TAG_OP:
			if (!u->closing)
				((struct ring_op *)p)->done(p, res);
			break;
		case TAG_READ:
			watch_fired(u, p, FD_READ, res);
			break;
		case TAG_WRITE:
			watch_fired(u, p, FD_WRITE, res);
			break;
		case TAG_WAKE:
			u->wake_armed = false;
			break;
		default:
			break; /* the completion of a cancellation */
		}
	}
}

/*
 * The kernel frees a ring in the background, and with it the references to sockets. A listening
 * port would stay in use, and the next daemon could not open it. So this function first cancels all
 * polls and waits for them.
 */
static void uring_close(struct driver *d)
{
	struct uring *u = uring_of(d);
	struct watch *w;

	for (w = u->watches.next; w != &u->watches; w = w->next) {
		w->f = NULL;
		watch_changed(u, w);
	}
	u->closing = true;
	for (unsigned i = 0; i < 100 && u->watches.next != &u->watches; i++) {
		uring_wait(d, 1000000);
		uring_dispatch(d);
	}
	io_uring_queue_exit(&u->ring);
	while (u->watches.next != &u->watches)
		watch_free(u->watches.next);
	free(u);
}

const struct driver_ops driver_uring = {
	.name = "io_uring",
	.probe = uring_probe,
	.open = uring_open,
	.close = uring_close,
	.add = uring_add,
	.want = uring_want,
	.del = uring_del,
	.submit = uring_submit,
	.wait = uring_wait,
	.ready = uring_ready,
	.dispatch = uring_dispatch,
};
