/* SPDX-License-Identifier: Apache-2.0 */
/*
 * LD_PRELOAD library for User-Mode Linux (UML) 6.1 and 6.12, to avoid three problems seen in 6.1.
 *
 * Registers: UML saves and restores the registers of its processes with ptrace, in a buffer of 2696
 * bytes. The host accepts only the complete state, which has 11008 bytes on processors with AMX. So
 * UML panics in its first process. This library appends zeroes up to the full size. They stand for
 * the AMX tile state, which guests do not use. UML restores the registers after each system call,
 * although few change them. This library leaves that out if the process has them already.
 *
 * Network: when a write to a tap fails once, for instance because the tap is down, UML's driver
 * disables the interface for good. This library reports success instead, so only that packet is
 * lost. It prints the first few of them on the console.
 *
 * Timer: UML drops a timer signal that becomes pending inside its handler (unblock_signals() in
 * arch/um/os-Linux/signal.c). Only that handler sets the one-shot timer again, so the guest's clock
 * stops for good. This library repeats the signal until the timer is set again.
 */
#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#ifndef NT_X86_XSTATE
#define NT_X86_XSTATE 0x202
#endif
enum {
	XSTATE_MAX = 65536,
	LOST_PRINTED = 10,
	TIMER_REPEAT_NS = 100000000,
};

/* Does what glibc's ptrace() does: for PEEK requests the system call stores the result at data. */
static long ptrace_plain(long request, long pid, void *addr, void *data)
{
	long value, r;

	if (request < PTRACE_PEEKTEXT || request > PTRACE_PEEKUSER)
		return syscall(SYS_ptrace, request, pid, addr, data);
	r = syscall(SYS_ptrace, request, pid, addr, &value);
	if (r < 0)
		return r;
	errno = 0;
	return value;
}

/* The extended registers that a stopped process is known to have. */
static struct {
	long pid; /* 0: none */
	size_t len;
	uint8_t state[XSTATE_MAX];
} known;

static long xstate_get(long pid, struct iovec *iov)
{
	long r = syscall(SYS_ptrace, PTRACE_GETREGSET, pid, NT_X86_XSTATE, iov);

	known.pid = 0;
	if (r < 0 || iov->iov_len > sizeof(known.state))
		return r;
	known.pid = pid;
	known.len = iov->iov_len;
	memcpy(known.state, iov->iov_base, known.len);
	return r;
}

static long xstate_set(long pid, const struct iovec *iov)
{
	static uint8_t state[XSTATE_MAX] __attribute__((aligned(64)));
	static size_t full;
	struct iovec whole = { .iov_base = state, .iov_len = full ? full : sizeof(state) };

	if (pid == known.pid && iov->iov_len == known.len &&
	    !memcmp(known.state, iov->iov_base, known.len))
		return 0;
	known.pid = 0;
	/* Read the state once to learn its full size. */
	if (!full && syscall(SYS_ptrace, PTRACE_GETREGSET, pid, NT_X86_XSTATE, &whole) < 0)
		return -1;
	full = whole.iov_len;
	if (iov->iov_len >= full)
		return syscall(SYS_ptrace, PTRACE_SETREGSET, pid, NT_X86_XSTATE, iov);
	memset(state + iov->iov_len, 0, full - iov->iov_len);
	memcpy(state, iov->iov_base, iov->iov_len);
	return syscall(SYS_ptrace, PTRACE_SETREGSET, pid, NT_X86_XSTATE, &whole);
}

long ptrace(enum __ptrace_request request, ...)
{
	void *addr, *data;
	va_list ap;
	long pid;

	va_start(ap, request);
	pid = va_arg(ap, long);
	addr = va_arg(ap, void *);
	data = va_arg(ap, void *);
	va_end(ap);

	if (request == PTRACE_GETREGSET && (uintptr_t)addr == NT_X86_XSTATE)
		return xstate_get(pid, data);
	if (request == PTRACE_SETREGSET && (uintptr_t)addr == NT_X86_XSTATE)
		return xstate_set(pid, data);
	/* Any other request may let the process run. */
	if (request != PTRACE_GETREGS && request != PTRACE_SETREGS && request != PTRACE_GETSIGINFO)
		known.pid = 0;
	return ptrace_plain(request, pid, addr, data);
}

/* Prints a line about a lost packet: interface, size, error, and its vnet header. */
static void packet_lost(const char *ifname, int why, const struct iovec *iov, int n, size_t len)
{
	static unsigned int lost;
	char line[256];
	int at;

	if (lost++ >= LOST_PRINTED)
		return;
	at = snprintf(line, sizeof(line), "uml-shim: %s: packet of %zu bytes lost: %s; header",
		      ifname, len, strerror(why));
	for (size_t i = 0; n > 0 && i < iov[0].iov_len && i < 12; i++)
		at += snprintf(line + at, sizeof(line) - (size_t)at, " %02x",
			       ((const uint8_t *)iov[0].iov_base)[i]);
	line[at++] = '\n';
	if (write(STDERR_FILENO, line, (size_t)at) < 0)
		return;
}

/* If fd is a tap, reports a lost packet and returns true. Keeps errno. */
static bool tap_lost(int fd, const struct iovec *iov, int n, size_t *len)
{
	int why = errno;
	struct ifreq ifr;
	bool tap;

	memset(&ifr, 0, sizeof(ifr));
	tap = !ioctl(fd, TUNGETIFF, &ifr);
	*len = 0;
	for (int i = 0; i < n; i++)
		*len += iov[i].iov_len;
	if (tap)
		packet_lost(ifr.ifr_name, why, iov, n, *len);
	errno = why;
	return tap;
}

ssize_t writev(int fd, const struct iovec *iov, int n)
{
	ssize_t r = syscall(SYS_writev, fd, iov, n);
	size_t len;

	if (r >= 0 || errno == EAGAIN || errno == EINTR || !tap_lost(fd, iov, n, &len))
		return r;
	return (ssize_t)len;
}

ssize_t readv(int fd, const struct iovec *iov, int n)
{
	ssize_t r;
	size_t len;

	do
		r = syscall(SYS_readv, fd, iov, n);
	while (r < 0 && errno != EAGAIN && errno != EINTR && errno != EBADF && errno != EBADFD &&
	       errno != EIO && tap_lost(fd, iov, 0, &len));
	return r;
}

static __typeof__(timer_settime) *libc_timer_settime;

/* Not at the first call, which is on a small kernel stack. */
__attribute__((constructor)) static void find_timer_settime(void)
{
	libc_timer_settime = dlsym(RTLD_NEXT, "timer_settime");
}

int timer_settime(timer_t timer, int flags, const struct itimerspec *value, struct itimerspec *old)
{
	struct itimerspec repeated = *value;

	if (!repeated.it_interval.tv_sec && !repeated.it_interval.tv_nsec)
		repeated.it_interval.tv_nsec = TIMER_REPEAT_NS;
	return libc_timer_settime(timer, flags, &repeated, old);
}
