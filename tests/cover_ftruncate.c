/* SPDX-License-Identifier: Apache-2.0 */
/* holdfast-tcmu replaces ftruncate() for its plugins. The coverage runtime needs the real one. */
#include <sys/syscall.h>
#include <unistd.h>

int real_ftruncate(int fd, off_t size) __asm__("__wrap_ftruncate");

int real_ftruncate(int fd, off_t size)
{
	return (int)syscall(SYS_ftruncate, fd, size);
}
