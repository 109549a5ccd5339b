/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Variables of which each reactor has one. They are thread-local variables of the reactor's own
 * thread, but its spare thread (loop/spare.h) must use the same ones. So each access goes through
 * a macro with the variable's name, which the lint checks:
 *
 *	static __thread unsigned count;
 *	#define count REACTOR_LOCAL(count)
 *
 * A program's thread-local variables are one block with the same layout in each thread, so one
 * offset serves for all. That does not hold for the variables of a shared library.
 */
#ifndef TARGET_BASE_REACTOR_LOCAL_H
#define TARGET_BASE_REACTOR_LOCAL_H

#include <stdint.h>

/* Bytes from this thread's variables to those that it uses. 0, except in a spare thread. */
extern __thread uintptr_t reactor_local_offset __attribute__((tls_model("local-exec")));

#define REACTOR_LOCAL(var) (*(typeof(var) *)((uintptr_t)&(var) + reactor_local_offset))

#endif
