/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD that lets sg3_utils work without a kernel initiator. The "device" is an
 * ordinary file, and ioctl(SG_IO) passes its command to the Unix socket $SG_SOCKET, behind which
 * sg_sessions.py keeps an iSCSI session.
 *
 * Request: the CDB in 16 bytes, the number of bytes to read (uint32_t), and the data to write.
 * Response: the SCSI status in one byte, then the data or, with CHECK CONDITION, the sense data.
 */
#include <errno.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

enum { CDB_MAX = 16, DATA_MAX = 65536, STATUS_CHECK_CONDITION = 2, DRIVER_SENSE = 8 };

static int exchange(int sock, sg_io_hdr_t *io)
{
	static uint8_t response[1 + DATA_MAX];
	uint32_t to_read = io->dxfer_direction == SG_DXFER_FROM_DEV ? io->dxfer_len : 0;
	uint8_t cdb[CDB_MAX] = { 0 };
	const struct iovec request[] = { { cdb, sizeof(cdb) },
					 { &to_read, sizeof(to_read) },
					 { io->dxferp, io->dxfer_len - to_read } };
	ssize_t len;

	if (io->cmd_len > CDB_MAX || io->dxfer_len > DATA_MAX)
		return -1;
	memcpy(cdb, io->cmdp, io->cmd_len);
	if (writev(sock, request, 3) < 0)
		return -1;
	len = read(sock, response, sizeof(response)) - 1;
	if (len < 0)
		return -1;
	io->status = response[0];
	io->masked_status = io->status >> 1;
	io->host_status = io->driver_status = io->sb_len_wr = 0;
	io->resid = (int)to_read;
	if (io->status == STATUS_CHECK_CONDITION) {
		io->driver_status = DRIVER_SENSE;
		io->sb_len_wr = len < io->mx_sb_len ? len : io->mx_sb_len;
		memcpy(io->sbp, response + 1, io->sb_len_wr);
	} else if (len > to_read) {
		return -1;
	} else if (len) {
		memcpy(io->dxferp, response + 1, len);
		io->resid -= (int)len;
	}
	return 0;
}

int ioctl(int fd, unsigned long request, ...)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const char *path = getenv("SG_SOCKET");
	int sock, result;
	va_list args;
	void *arg;

	va_start(args, request);
	arg = va_arg(args, void *);
	va_end(args);
	if (request != SG_IO || !path)
		return (int)syscall(SYS_ioctl, fd, request, arg);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	sock = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	if (sock < 0)
		return -1;
	result = connect(sock, (struct sockaddr *)&address, sizeof(address)) ?: exchange(sock, arg);
	close(sock);
	errno = result ? EIO : 0;
	return result;
}
