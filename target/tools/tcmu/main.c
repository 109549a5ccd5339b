/* SPDX-License-Identifier: Apache-2.0 */
/*
 * holdfast-tcmu: runs a plugin of tcmu-runner for one LUN of the daemon, which has started it
 * (backends/tcmu/tcmu_wire.h). It does one request after the other, since the plugins expect that.
 * When the daemon ends, in whatever way, it finishes the request that it has begun and closes the
 * disk.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "scsi/io.h"
#include "target/tools/tcmu/disk.h"

static const struct disk_kind *const kinds[] = { &qcow_kind, &optical_kind, &zoned_kind };

static int disk_open(const struct tcmu_open *o, const struct disk_kind **kind,
		     struct tcmu_opened *out, char *err)
{
	if (strcmp(o->version, HOLDFAST_VERSION))
		return disk_fail(err, -ELIBBAD,
				 "holdfast-tcmu has version " HOLDFAST_VERSION
				 ", and the daemon %.31s: run 'holdfast upgrade'",
				 o->version);
	for (unsigned i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		*kind = kinds[i];
		if (!strcmp(o->handler, kinds[i]->handler))
			return kinds[i]->open(o, out, err);
	}
	return disk_fail(err, -EINVAL, "no handler \"%.63s\"", o->handler);
}

static int request(const struct disk_kind *k, const struct tcmu_request *rq, uint8_t *memory,
		   uint32_t *got)
{
	uint8_t *buf = memory + (size_t)rq->slot * TCMU_SLOT_SIZE;

	switch (rq->op) {
	case IO_READ:
		return k->read(rq->off, rq->len, buf);
	case IO_ZERO:
		memset(buf, 0, rq->len);
		return k->write(rq->off, rq->len, buf);
	case IO_WRITE:
		return k->write(rq->off, rq->len, buf);
	case IO_FLUSH:
		return k->flush();
	case IO_QUERY:
	case IO_CONTROL:
		return k->command ? k->command(rq->cdb, buf, rq->len, got) : -EOPNOTSUPP;
	default:
		return -EOPNOTSUPP;
	}
}

int main(int argc, char **argv)
{
	const struct disk_kind *kind = NULL;
	struct tcmu_reply r = { .slot = TCMU_OPENED };
	struct tcmu_request rq;
	struct tcmu_open o = { 0 };
	uint8_t *memory = mmap(NULL, (size_t)TCMU_SLOTS * TCMU_SLOT_SIZE, PROT_READ | PROT_WRITE,
			       MAP_SHARED, TCMU_FD_MEMORY, 0);

	/* The request of another version may be shorter. disk_open() tells that daemon why. */
	if (memory == MAP_FAILED ||
	    recv(TCMU_FD_SOCKET, &o, sizeof(o), 0) < (ssize_t)sizeof(o.version)) {
		fprintf(stderr,
			"holdfast-tcmu is started by holdfastd, for LUNs with backend: tcmu\n");
		return 2;
	}
	/* A service manager may signal all processes of the daemon at its end. */
	signal(SIGTERM, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	r.result = disk_open(&o, &kind, &r.opened, r.text);
	memcpy(memory, &disk_chain, sizeof(disk_chain));
	disk_reply(&r);
	if (r.result || o.check)
		return r.result != 0;
	while (recv(TCMU_FD_SOCKET, &rq, sizeof(rq), 0) == sizeof(rq)) {
		r.slot = rq.slot;
		r.got = 0;
		r.result = request(kind, &rq, memory, &r.got);
		r.sense = disk_sense;
		disk_reply(&r);
	}
	kind->close();
	return 0;
}
