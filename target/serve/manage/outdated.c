/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/outdated.h"

#include <stdlib.h>

#include "pr/state.h"
#include "target/config/config_logins.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/fnv.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/lu/lu.h"
#include "target/serve/lu/lun_map.h"
#include "target/serve/manage/open.h"
#include "target/serve/manage/outdated_record.h"
#include "target/state/host_luns.h"
#include "target/state/known_nexus.h"
#include "witness/doctor.h"

/* session_devices.flags */
enum {
	CREATED = 1, /* the session has created its device for the present LU */
	KEPT = 2,    /* it uses a device that it has not created for the present LU */
};

enum { BUCKETS = 256 };

static struct cds_list_head buckets[BUCKETS]; /* struct session_devices, by initiator name */
static CDS_LIST_HEAD(in_use);		      /* struct host_device */

bool initiator_has_no_devices(const uint8_t isid[6])
{
	static const uint8_t ipxe[] = { 0x40, 0x00, 0x27, 0x23 }; /* enterprise number 10019 */

	return witness_doctor_isid(isid) || !memcmp(isid, ipxe, sizeof(ipxe));
}

bool initiator_is_windows(const char *initiator)
{
	return !strncmp(initiator, IQN_WINDOWS, strlen(IQN_WINDOWS));
}

/* ---- with the lock --------------------------------------------------------------------------- */

static struct cds_list_head *bucket_at(unsigned i)
{
	if (!buckets[i].next)
		CDS_INIT_LIST_HEAD(&buckets[i]);
	return &buckets[i];
}

static struct cds_list_head *bucket_of(const char *initiator)
{
	return bucket_at(fnv32_text(FNV32_START, initiator) % BUCKETS);
}

/* The sessions of a host on a target share one host_entry. */
static bool any_path_has(const struct session_devices *s, uint16_t lun, unsigned flag)
{
	const struct cds_list_head *bucket = bucket_of(s->nexus->initiator);
	const struct session_devices *path;

	cds_list_for_each_entry(path, bucket, link)
		if (path->host == s->host && path->flags[lun] & flag)
			return true;
	return false;
}

static void end_use(struct host_device *d)
{
	if (d->in_use)
		cds_list_del(&d->link);
	d->in_use = DEVICE_CURRENT;
	d->refused = false;
}

static void note_use(struct host_device *d, enum device_verdict verdict, bool refused)
{
	if (!d->in_use)
		cds_list_add_tail(&d->link, &in_use);
	d->in_use = verdict;
	d->refused |= refused;
}

void outdated_end_uses(const struct lu *lu, bool (*match)(void *arg, const char *initiator),
		       void *arg)
{
	struct host_device *d, *next;

	cds_list_for_each_entry_safe(d, next, &in_use, link)
		if (d->lu == lu && match(arg, d->session->nexus->initiator))
			end_use(d);
}

static bool is_host_of(void *device, const char *initiator)
{
	const struct host_device *d = device;

	return !strcmp(d->session->nexus->initiator, initiator);
}

/* Returns a device of d's host for the same LU that is in use with old data, or NULL. */
static struct host_device *find_old_path(const struct host_device *d)
{
	struct host_device *other;

	cds_list_for_each_entry(other, &in_use, link)
		if (other->in_use == DEVICE_OLD_DATA && other->lu == d->lu &&
		    other->session->host == d->session->host)
			return other;
	return NULL;
}

/* The next list of a record, in which one path has a new device. */
struct renewal {
	const struct outdated_record *r;
	const struct nexus *created;
	struct outdated_list list;
	bool failed;
};

static void keep_path(void *renewal, const struct nexus *path)
{
	struct renewal *n = renewal;
	char why[1];

	if (strcmp(path->initiator, n->created->initiator) != 0 || nexus_eq(path, n->created))
		return;
	if (initiator_has_no_devices(path->isid) || !outdated_list_has(&n->r->list, path) ||
	    outdated_list_has(&n->list, path) || cluster_group_taken(path->tpgt, why, sizeof(why)))
		return;
	n->failed |= !outdated_list_add(&n->list, &(struct outdated_device){ .nexus = *path });
}

/* Without memory, the path stays outdated. */
void outdated_renew_path(struct outdated_record *r, const char *target, const struct nexus *path,
			 bool after_logout)
{
	const struct cds_list_head *bucket = bucket_of(path->initiator);
	struct renewal n = { r, path };
	const struct session_devices *s;

	/* Windows has one device for all paths, and probes it over only one of them. */
	if (initiator_is_windows(path->initiator))
		r->dirty |= outdated_list_drop_host(&r->list, path->initiator);
	if (!after_logout && !outdated_list_has_all_paths(&r->list, path->initiator)) {
		r->dirty |= outdated_list_drop_path(&r->list, path);
		return;
	}
	for (const struct outdated_device *d = r->list.v; d && d < r->list.v + r->list.n; d++)
		if (strcmp(d->nexus.initiator, path->initiator) != 0)
			n.failed |= !outdated_list_add(&n.list, d);
	n.failed |= n.list.n == r->list.n; /* the host is not listed */
	cds_list_for_each_entry(s, bucket, link)
		if (!strcmp(s->target, target))
			keep_path(&n, s->nexus);
	if (!after_logout)
		known_nexus_each(target, KNOWN_NEXUS_MAX, keep_path, &n);
	free(n.failed ? n.list.v : r->list.v);
	if (!n.failed)
		r->list = n.list;
	r->dirty |= !n.failed;
}

/* Windows registers only for a cluster, which may have a single node, and any initiator name. */
bool is_windows_cluster_node(const char *initiator, const struct pr_state *pr)
{
	struct nexus n;

	for (unsigned i = 0; i < pr->nregs; i++) {
		pr_nexus(pr, i, &n);
		if (!strcmp(n.initiator, initiator))
			return initiator_is_windows(initiator) ||
			       witness_key_is_windows(pr->regs[i].key);
	}
	return false;
}

/* r is the record of the disk, or NULL. */
static bool had_other_disk(const struct session_devices *s, uint16_t lun, uint64_t disk,
			   const struct outdated_record *r)
{
	const uint64_t other = host_luns_other(s->host, lun, disk);

	return other && !outdated_record_was(r, other);
}

/* ---- sessions -------------------------------------------------------------------------------- */

void session_devices_begin(struct session_devices *s)
{
	CDS_INIT_LIST_HEAD(&s->link);
	if (initiator_has_no_devices(s->nexus->isid))
		return;
	pthread_mutex_lock(&outdated_lock);
	cds_list_add_tail(&s->link, bucket_of(s->nexus->initiator));
	pthread_mutex_unlock(&outdated_lock);
}

void session_devices_see(struct session_devices *s, const struct lun_map *map, bool after_logout)
{
	pthread_mutex_lock(&outdated_lock);
	s->map = map;
	s->after_logout = after_logout;
	pthread_mutex_unlock(&outdated_lock);
}

void session_devices_end(struct session_devices *s)
{
	pthread_mutex_lock(&outdated_lock);
	cds_list_del(&s->link);
	pthread_mutex_unlock(&outdated_lock);
}

void host_device_end(struct host_device *d)
{
	pthread_mutex_lock(&outdated_lock);
	end_use(d);
	d->session->flags[d->lun] = 0;
	d->session->after_logout = false; /* the flags no longer show all its devices */
	pthread_mutex_unlock(&outdated_lock);
}

bool host_device_created(struct host_device *d, const struct lu_value *v, bool after_logout)
{
	const struct opening *o = d->lu->opening;
	/* The ID of an image is known here, also while the gateways have it offline. */
	const uint64_t disk = config_disk_id(opening_lun(o), lu_known(d->lu)->uuid);
	const struct nexus *path = d->session->nexus;
	struct outdated_record *r;
	bool all_paths_new, has_old_path;

	pthread_mutex_lock(&outdated_lock);
	r = v->not_ready && disk ? outdated_record_get(disk) : outdated_record_find(disk);
	d->session->flags[d->lun] = CREATED;
	d->created = true;
	end_use(d);
	if (initiator_is_windows(path->initiator))
		outdated_end_uses(d->lu, is_host_of, d);
	if (r && (r->loaded || !v->not_ready))
		outdated_renew_path(r, d->session->target, path, after_logout);
	else if (r)
		outdated_record_defer(r, path, after_logout);
	all_paths_new = !any_path_has(d->session, d->lun, KEPT);
	has_old_path = find_old_path(d);
	outdated_record_commit(r);
	if (all_paths_new)
		host_luns_renew(d->session->host, d->lun, opening_disk_id(o));
	return has_old_path;
}

static enum device_verdict judge(struct host_device *d, struct outdated_record *r,
				 const struct lu_value *v, bool other_disk)
{
	const struct nexus *n = d->session->nexus;

	if (other_disk && !(d->session->flags[d->lun] & CREATED))
		return DEVICE_OTHER_DISK;
	if (!r || !outdated_list_has(&r->list, n))
		return DEVICE_CURRENT;
	if (!is_windows_cluster_node(n->initiator, v->pr))
		return DEVICE_OLD_DATA;
	r->dirty |= outdated_list_drop_host(&r->list, n->initiator);
	outdated_end_uses(d->lu, is_host_of, d);
	return DEVICE_CURRENT;
}

enum device_verdict host_device_check(struct host_device *d, const struct lu_value *v, bool writes)
{
	const uint64_t disk = opening_disk_id(d->lu->opening);
	const bool other_id = host_luns_set(d->session->host, d->lun, disk);
	uint8_t *flags = &d->session->flags[d->lun];
	struct host_device *outdated = d;
	enum device_verdict verdict;
	struct outdated_record *r;
	bool other_disk;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(disk);
	other_disk = other_id && had_other_disk(d->session, d->lun, disk, r);
	if (!(*flags & CREATED))
		*flags |= KEPT;
	verdict = judge(d, r, v, other_disk);
	if (!verdict) {
		end_use(d);
		outdated = writes ? find_old_path(d) : NULL;
		verdict = outdated ? DEVICE_OLD_DATA : DEVICE_CURRENT;
	}
	if (verdict)
		note_use(outdated, verdict, writes);
	outdated_record_commit(r);
	if (other_id && !other_disk) /* its image was renamed */
		host_luns_renew(d->session->host, d->lun, disk);
	return verdict;
}

/* ---- the status ------------------------------------------------------------------------------ */

/* What a write of the session to entry i of its map would meet. */
static enum device_verdict foresee(const struct session_devices *s, unsigned i)
{
	const struct lu *lu = s->map->lus[i];
	const uint16_t lun = s->map->scsi.luns[i];
	const uint64_t disk = opening_disk_id(lu->opening);
	const struct outdated_record *r = outdated_record_find(disk);

	if (!r || !r->loaded || s->map->readonly[i] || (s->after_logout && !s->flags[lun]))
		return DEVICE_CURRENT;
	if (!(s->flags[lun] & CREATED) && had_other_disk(s, lun, disk, r))
		return DEVICE_OTHER_DISK;
	/* Each VM of a host has a session of its own, and only one of them has this disk. */
	if (nexus_is_libiscsi(s->nexus) && !s->flags[lun] &&
	    !outdated_list_has_all_paths(&r->list, s->nexus->initiator))
		return DEVICE_CURRENT;
	return outdated_list_has(&r->list, s->nexus) ? DEVICE_OLD_DATA : DEVICE_CURRENT;
}

static void each_idle(const struct session_devices *s,
		      void (*fn)(void *arg, const struct outdated_use *u), void *arg)
{
	for (unsigned i = 0; s->map && i < s->map->scsi.nluns; i++) {
		const struct outdated_use u = { s, s->map->lus[i], s->map->scsi.luns[i],
						foresee(s, i), DEVICE_IDLE };

		if (u.verdict && !opening_lun(u.lu->opening)->readonly)
			fn(arg, &u);
	}
}

void outdated_each(void (*fn)(void *arg, const struct outdated_use *u), void *arg)
{
	const struct session_devices *s;
	const struct host_device *d;

	pthread_mutex_lock(&outdated_lock);
	cds_list_for_each_entry(d, &in_use, link)
		fn(arg, &(struct outdated_use){ d->session, d->lu, d->lun, d->in_use,
						d->refused ? DEVICE_REFUSED : DEVICE_USED });
	pthread_mutex_unlock(&outdated_lock);
	/* The lock is released after each host, because reactors wait for it. */
	for (unsigned i = 0; i < BUCKETS; i++) {
		pthread_mutex_lock(&outdated_lock);
		cds_list_for_each_entry(s, bucket_at(i), link)
			each_idle(s, fn, arg);
		pthread_mutex_unlock(&outdated_lock);
	}
}

void outdated_each_host(const struct lu *lu, void (*fn)(void *arg, const char *initiator),
			void *arg)
{
	const struct outdated_record *r;
	const struct host_device *d;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(opening_disk_id(lu->opening));
	for (unsigned i = 0; r && i < r->list.n; i++)
		if (r->list.v[i].all_paths)
			fn(arg, r->list.v[i].nexus.initiator);
	cds_list_for_each_entry(d, &in_use, link)
		if (d->lu == lu)
			fn(arg, d->session->nexus->initiator);
	pthread_mutex_unlock(&outdated_lock);
}
