/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether this server reaches a part of Ceph. The client is made anew, like that of a server that
 * starts now, and its requests end within seconds.
 */
#include <errno.h>
#include <stdlib.h>

#include "backends/rbd/ceph.h"
#include "backends/impl.h"

#define LIMIT "2" /* seconds, for each request */

static const struct ceph_setting settings[] = {
	{ "client_mount_timeout", LIMIT, NULL }, { "rados_mon_op_timeout", LIMIT, NULL },
	{ "rados_osd_op_timeout", LIMIT, NULL }, { "rbd_cache", "false", NULL },
	{ "librados_thread_count", "1", NULL },
};

struct client {
	const struct ceph *c;
	rados_t cluster;
	rados_ioctx_t pool;
};

static int client_open(struct client *k, struct ceph_place at)
{
	char why[256];

	at.settings = settings;
	at.nsettings = sizeof(settings) / sizeof(settings[0]);
	*k = (struct client){ .c = ceph_load(why, sizeof(why)) };
	/* Without a connection nothing is known of the disks. */
	return !k->c || ceph_connect(k->c, &at, &k->cluster, &k->pool, why, sizeof(why)) ? -ENOTCONN
											 : 0;
}

static void client_end(struct client *k)
{
	if (k->pool)
		k->c->rados_ioctx_destroy(k->pool);
	if (k->cluster)
		k->c->rados_shutdown(k->cluster);
}

static int read_piece(const struct client *k, const struct backend_options *o, uint64_t off,
		      size_t len)
{
	char *buf = malloc(len);
	rbd_image_t m;
	ssize_t r = !buf ? -ENOMEM
		    : o->image_id[0]
			    ? k->c->rbd_open_by_id_read_only(k->pool, o->image_id, &m, NULL)
			    : k->c->rbd_open_read_only(k->pool, o->image, &m, NULL);

	if (r >= 0) {
		r = k->c->rbd_read(m, off, len, buf);
		k->c->rbd_close(m);
	}
	free(buf);
	return r < 0 ? (int)r : 0;
}

int backend_reaches(const struct backend_options *o, uint64_t off, size_t len)
{
	struct client k;
	int r = client_open(&k, (struct ceph_place){ .conf = o->ceph_conf,
						     .user = o->user,
						     .pool = o->pool,
						     .space = o->rbd_namespace });

	r = r ? r : read_piece(&k, o, off, len);
	client_end(&k);
	return r;
}

int ceph_reaches(const struct ceph_place *at, const char *object)
{
	struct client k;
	uint64_t size;
	int r = client_open(&k, *at);

	r = r ? r : k.c->rados_stat(k.pool, object, &size, NULL);
	client_end(&k);
	return r == -ENOENT ? 0 : r < 0 ? r : 0;
}
