/* SPDX-License-Identifier: Apache-2.0 */
/* Part of config_check.h: the section `cluster`, and what all gateways must have alike. */
#include <string.h>

#include "backends/rbd/ceph.h"
#include "target/config/config_check.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"

/* Hosts are told the port groups of all gateways for each target. */
static void check_target(struct check *k, const yaml_node_t *map, const struct config_target *t)
{
	if (t->nportals == k->c->nportals)
		return;
	for (unsigned i = 0; i < t->nluns; i++)
		if (config_is_shared(k->c, &t->luns[i])) {
			reader_error_key(k->r, map, "portals",
					 "not all of them, although the gateways serve %s together "
					 "(expected no such key: hosts reach such a target through "
					 "all portals of all gateways)",
					 t->luns[i].name);
			return;
		}
}

static void check_local_luns(struct check *k, const yaml_node_t *map, const struct config_target *t)
{
	if (!config_target_is_shared(k->c, t))
		return;
	for (unsigned i = 0; i < t->nluns; i++)
		if (t->luns[i].name && !config_is_shared(k->c, &t->luns[i]))
			reader_warn_key(k->r, map, "luns",
					"%s is a disk of this gateway only, so hosts reach it over "
					"only some paths to this shared target (expected a target "
					"of its own)",
					t->luns[i].name);
}

static void check_groups(struct check *k)
{
	uint16_t groups[LU_ACTIVE_MAX];
	unsigned n = 0;

	for (unsigned i = 0; i < k->c->nportals; i++) {
		unsigned at = 0;

		while (at < n && groups[at] != k->c->portals[i].group)
			at++;
		if (at < n)
			continue;
		if (n == LU_ACTIVE_MAX) {
			reader_error_key(k->r, k->r->doc.root, "portals",
					 "more than %u groups (expected at most so many on a "
					 "gateway)",
					 LU_ACTIVE_MAX);
			return;
		}
		groups[n++] = k->c->portals[i].group;
	}
}

static void check_wildcards(struct check *k)
{
	char address[CONFIG_ADDRESS_MAX];

	for (unsigned i = 0; i < k->c->nportals; i++)
		if (k->c->portals[i].name && !config_portal_address(&k->c->portals[i], address))
			reader_warn_key(
				k->r, k->r->doc.root, "portals",
				"%s listens on %s, so discovery at other gateways cannot name "
				"it (expected one address in listen, or the key address)",
				k->c->portals[i].name, address);
}

/* Whether the pool can be used. The reader's path is that of the section. */
static void look_pool(struct check *k, const yaml_node_t *map)
{
	static const struct ceph_setting settings[] = {
		{ "client_mount_timeout", "5", NULL },
		{ "rados_mon_op_timeout", "5", NULL },
		{ "rados_osd_op_timeout", "5", NULL },
	};
	const struct ceph_place at = { .conf = k->c->cluster.ceph_conf,
				       .user = k->c->cluster.user,
				       .pool = k->c->cluster.pool,
				       .settings = settings,
				       .nsettings = sizeof(settings) / sizeof(settings[0]) };
	char why[256];
	const struct ceph *c = ceph_load(why, sizeof(why));
	rados_ioctx_t pool = NULL;
	rados_t cluster = NULL;

	if (!c || ceph_connect(c, &at, &cluster, &pool, why, sizeof(why)))
		reader_error_key(k->r, map, "pool", "%s", why);
	else if (!ceph_may_write(c, pool, 5000))
		reader_error_key(k->r, map, "user", CEPH_NO_WRITE);
	else if (!ceph_may_fence(c, cluster))
		reader_error_key(k->r, map, "user", CEPH_NO_FENCE);
	if (pool)
		c->rados_ioctx_destroy(pool);
	if (cluster)
		c->rados_shutdown(cluster);
}

void check_cluster(struct check *k)
{
	const struct doc *d = &k->r->doc;
	const yaml_node_t *map = doc_get(d, d->root, "cluster"),
			  *targets = doc_get(d, d->root, "targets");
	struct config *c = k->c;
	size_t mark;

	if (!map || !c->cluster.name)
		return;
	text_default(&c->cluster.pool, CONFIG_STATE_POOL);
	text_default(&c->cluster.ceph_conf, "/etc/ceph/ceph.conf");
	text_default(&c->cluster.user, "admin");
	mark = path_key(k->r, "cluster");
	if (c->cluster.ceph_conf[0] != '/')
		reader_error_key(k->r, map, "ceph_conf", "%s is relative (expected a path from /)",
				 c->cluster.ceph_conf);
	if (k->failover)
		reader_error(k->r, map,
			     "not with --failover, which is for two servers in turn (expected one "
			     "of the two)");
	if (k->look)
		look_pool(k, map);
	path_pop(k->r, mark);
	check_groups(k);
	check_wildcards(k);
	for (unsigned i = 0; i < c->ntargets; i++) {
		mark = path_key(k->r, "targets");
		path_index(k->r, i);
		check_target(k, doc_item(d, targets, i), &c->targets[i]);
		check_local_luns(k, doc_item(d, targets, i), &c->targets[i]);
		path_pop(k->r, mark);
	}
}
