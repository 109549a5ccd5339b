/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/outdated.h"

#include <errno.h>
#include <stdlib.h>

#include "pr/state.h"
#include "target/config/config_logins.h"
#include "target/runtime/log/log.h"
#include "target/serve/cluster/admin.h"
#include "target/serve/cluster/hosts.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/open.h"
#include "target/serve/manage/outdated_record.h"
#include "target/state/host_luns.h"
#include "witness/picture.h"

/* session_devices.flags */
enum {
	CREATED = 1,   /* the session has created its device for the present LU */
	UNWRITTEN = 2, /* it has created its device, and the host has not written since */
	WROTE = 4,     /* through its present device */
	KEPT = 8,      /* it uses a device that it has not created for the present LU */
};

static CDS_LIST_HEAD(sessions); /* struct session_devices */
static CDS_LIST_HEAD(in_use);	/* struct host_device */

/* Includes s itself. The sessions of a host on a target share one host_entry. */
#define for_each_path(path, s)                         \
	cds_list_for_each_entry(path, &sessions, link) \
		if ((path)->host == (s)->host)

/* ---- with the lock --------------------------------------------------------------------------- */

static bool any_path_has(const struct session_devices *s, uint16_t lun, unsigned flag)
{
	const struct session_devices *path;

	for_each_path(path, s)
	{
		if (path->flags[lun] & flag)
			return true;
	}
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

/* The path of s has a new device. Without memory, it stays outdated. */
static void renew_path(struct outdated_record *r, const struct session_devices *s)
{
	struct outdated_list others = { 0 };
	const struct session_devices *path;
	bool ok = true;

	outdated_record_drop_path(r, s->nexus);
	if (!outdated_record_has_all_paths(r, s->nexus->initiator))
		return;
	for (unsigned i = 0; i < r->list.n; i++)
		if (strcmp(r->list.v[i].nexus.initiator, s->nexus->initiator) != 0)
			ok &= outdated_list_add(&others, &r->list.v[i]);
	for_each_path(path, s)
	{
		if (!nexus_eq(path->nexus, s->nexus))
			ok &= outdated_list_add(&others, &(struct outdated_device){ *path->nexus });
	}
	free(ok ? r->list.v : others.v);
	if (ok)
		r->list = others;
	r->dirty |= ok;
}

static bool is_windows(const char *initiator)
{
	return !strncmp(initiator, IQN_WINDOWS, strlen(IQN_WINDOWS));
}

/* Windows registers only for a cluster, which may have a single node, and any initiator name. */
static bool is_windows_cluster_node(const char *initiator, const struct lu_value *v)
{
	struct nexus n;

	for (unsigned i = 0; i < v->pr->nregs; i++) {
		pr_nexus(v->pr, i, &n);
		if (!strcmp(n.initiator, initiator))
			return is_windows(initiator) || witness_key_is_windows(v->pr->regs[i].key);
	}
	return false;
}

static void end_uses_of_host(const struct lu *lu, const char *initiator)
{
	struct host_device *d, *next;

	cds_list_for_each_entry_safe(d, next, &in_use, link)
		if (d->lu == lu && !strcmp(d->session->nexus->initiator, initiator))
			end_use(d);
}

/* ---- sessions -------------------------------------------------------------------------------- */

void session_devices_begin(struct session_devices *s)
{
	pthread_mutex_lock(&outdated_lock);
	cds_list_add_tail(&s->link, &sessions);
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
	d->session->flags[d->lun] &= (uint8_t)~(CREATED | KEPT);
	pthread_mutex_unlock(&outdated_lock);
}

void host_device_elsewhere(struct host_device *d)
{
	pthread_mutex_lock(&outdated_lock);
	d->session->flags[d->lun] &= (uint8_t)~UNWRITTEN;
	pthread_mutex_unlock(&outdated_lock);
}

void host_device_created(struct host_device *d, const struct lu_value *v)
{
	const uint64_t disk = opening_disk_id(d->lu->opening);
	/* A gateway does not learn of the writes that other gateways take. */
	const bool sees_writes = !d->lu->share;
	struct outdated_record *r;
	bool all_paths_new;

	pthread_mutex_lock(&outdated_lock);
	/* The list of a closed LU is updated when it is opened. */
	r = v->not_ready ? NULL : outdated_record_find(disk);
	d->session->flags[d->lun] = CREATED | (sees_writes ? UNWRITTEN : 0);
	end_use(d);
	if (r)
		renew_path(r, d->session);
	all_paths_new = !any_path_has(d->session, d->lun, KEPT);
	outdated_record_commit(r);
	if (all_paths_new)
		host_luns_renew(d->session->host, d->lun, disk);
}

static void note_write(struct host_device *d)
{
	struct session_devices *path;

	for_each_path(path, d->session)
	{
		path->flags[d->lun] &= (uint8_t)~UNWRITTEN;
	}
	d->session->flags[d->lun] |= WROTE;
}

static enum device_verdict judge(const struct host_device *d, struct outdated_record *r,
				 const struct lu_value *v, bool had_other_disk)
{
	const struct nexus *n = d->session->nexus;

	if (had_other_disk && !(d->session->flags[d->lun] & CREATED))
		return DEVICE_OTHER_DISK;
	if (outdated_record_has(r, n) && is_windows_cluster_node(n->initiator, v)) {
		outdated_record_drop_host(r, n->initiator);
		end_uses_of_host(d->lu, n->initiator);
	}
	return outdated_record_has(r, n) ? DEVICE_OLD_DATA : DEVICE_CURRENT;
}

enum device_verdict host_device_check(struct host_device *d, const struct lu_value *v, bool writes)
{
	const uint64_t disk = opening_disk_id(d->lu->opening);
	const bool had_other_disk = host_luns_set(d->session->host, d->lun, disk);
	uint8_t *flags = &d->session->flags[d->lun];
	struct host_device *outdated = d;
	enum device_verdict verdict;
	struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(disk);
	if (!(*flags & CREATED))
		*flags |= KEPT;
	if (d->lu->share)
		*flags &= (uint8_t)~UNWRITTEN;
	verdict = judge(d, r, v, had_other_disk);
	if (!verdict) {
		end_use(d);
		outdated = writes ? find_old_path(d) : NULL;
		verdict = outdated ? DEVICE_OLD_DATA : DEVICE_CURRENT;
	}
	if (verdict)
		note_use(outdated, verdict, writes);
	else if (writes)
		note_write(d);
	outdated_record_commit(r);
	return verdict;
}

/* ---- opening a LU ---------------------------------------------------------------------------- */

/* The hosts that may have a device of a disk. */
struct attached {
	uint64_t disk;
	struct outdated_list hosts;
	unsigned windows; /* of them */
	int err;
};

static void add_attached(void *attached, const struct host_luns *h)
{
	struct outdated_device host = { .all_paths = true };
	struct attached *a = attached;
	bool has_disk = false;

	for (unsigned lun = 0; h->attached && lun < h->ndisks; lun++)
		has_disk |= h->disks[lun] == a->disk;
	for (unsigned i = 0; has_disk && i < a->hosts.n; i++)
		has_disk = strcmp(a->hosts.v[i].nexus.initiator, h->initiator) != 0;
	if (!has_disk)
		return;
	memcpy(host.nexus.initiator, h->initiator, strlen(h->initiator));
	a->windows += is_windows(h->initiator);
	if (!outdated_list_add(&a->hosts, &host))
		a->err = -ENOMEM;
}

static void add_hosts_of_gateways(struct attached *a)
{
	struct cluster_member members[MEMBERS_MAX];
	const unsigned n = cluster_members(members);

	for (unsigned i = 0; i < n && !a->err; i++) {
		const int err = cluster_host_luns(members[i].g.name, add_attached, a);

		/* A damaged record counts up to its damage. */
		if (err && err != -EBADMSG)
			a->err = err;
	}
	cluster_members_free(members, n);
}

static int list_attached(struct outdated_record *r, const struct lu *lu)
{
	struct attached a = { .disk = r->disk, .err = host_luns_complete() };
	unsigned n;
	struct host_luns *hosts = host_luns_copy(&n);

	if (!hosts)
		return -ENOMEM;
	for (unsigned i = 0; i < n; i++)
		add_attached(&a, &hosts[i]);
	free(hosts);
	if (lu->share)
		add_hosts_of_gateways(&a);
	pthread_mutex_lock(&outdated_lock);
	for (unsigned i = 0; !a.err && i < a.hosts.n; i++) {
		const char *initiator = a.hosts.v[i].nexus.initiator;

		outdated_record_drop_host(r, initiator);
		/* Windows hosts can share a disk only as a cluster. */
		if (a.windows > 1 && is_windows(initiator))
			continue;
		r->dirty = true;
		a.err = outdated_list_add(&r->list, &a.hosts.v[i]) ? 0 : -ENOMEM;
	}
	pthread_mutex_unlock(&outdated_lock);
	free(a.hosts.v);
	return a.err;
}

static bool has_unwritten_device(const struct session_devices *s, uint16_t lun, uint64_t disk)
{
	const uint64_t seen = host_luns_get(s->host, lun);

	/* A gateway knows no disk behind the number of an offline LUN. */
	if (seen && seen != disk)
		return false;
	return s->flags[lun] & UNWRITTEN && !any_path_has(s, lun, WROTE);
}

static void spare_unwritten(struct outdated_record *r, const char *target, uint16_t lun)
{
	const struct session_devices *s;

	pthread_mutex_lock(&outdated_lock);
	cds_list_for_each_entry(s, &sessions, link)
		if (!strcmp(s->target, target) && outdated_record_has(r, s->nexus) &&
		    has_unwritten_device(s, lun, r->disk))
			renew_path(r, s);
	pthread_mutex_unlock(&outdated_lock);
}

/* Sets *r to NULL if the disk has no list, and needs none. */
static int find_record(uint64_t disk, const struct outdated_place *p, bool replaced,
		       struct outdated_record **r)
{
	struct outdated_list stored;
	const int err = outdated_list_load(p, &stored);
	const bool needed = replaced || stored.n || err;

	free(stored.v);
	pthread_mutex_lock(&outdated_lock);
	*r = needed ? outdated_record_get(disk) : outdated_record_find(disk);
	pthread_mutex_unlock(&outdated_lock);
	return needed && !*r ? -ENOMEM : 0;
}

int outdated_open(const struct lu *lu, const char *target, uint64_t disk,
		  const struct outdated_place *p)
{
	struct outdated_record *r;
	int err = replaced_lookup(p);
	const bool replaced = !err;

	if (err && err != -ENOENT)
		return err;
	err = find_record(disk, p, replaced, &r);
	if (err || !r)
		return err;
	err = outdated_record_load(r, p);
	if (err == -EBADMSG)
		log_warn("event=outdated_damaged lun=%s msg=\"its list of outdated devices is "
			 "damaged, so the devices of all its hosts count as outdated\"",
			 lu->id.name);
	if (err == -EBADMSG || (!err && replaced))
		err = list_attached(r, lu);
	if (err)
		return err;
	spare_unwritten(r, target, lu->id.lun);
	return outdated_record_store(r) ?: replaced ? replaced_forget(p) : 0;
}

/* ---- the administrator ----------------------------------------------------------------------- */

bool outdated_any(uint64_t disk)
{
	const struct outdated_record *r;
	bool any;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(disk);
	any = r && r->list.n;
	pthread_mutex_unlock(&outdated_lock);
	return any;
}

void outdated_each_in_use(void (*fn)(void *arg, const struct host_device *d), void *arg)
{
	const struct host_device *d;

	pthread_mutex_lock(&outdated_lock);
	cds_list_for_each_entry(d, &in_use, link)
		fn(arg, d);
	pthread_mutex_unlock(&outdated_lock);
}

void outdated_each_host(const struct lu *lu, void (*fn)(void *arg, const char *initiator),
			void *arg)
{
	const struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(opening_disk_id(lu->opening));
	for (unsigned i = 0; r && i < r->list.n; i++)
		if (r->list.v[i].all_paths)
			fn(arg, r->list.v[i].nexus.initiator);
	pthread_mutex_unlock(&outdated_lock);
}

static void admit_listed(struct outdated_record *r, const struct outdated_admission *a)
{
	for (unsigned i = 0; r && i < r->list.n;) {
		const struct nexus n = r->list.v[i].nexus;

		if (!a->match(a->arg, n.initiator)) {
			i++;
			continue;
		}
		if (r->list.v[i].all_paths)
			a->admitted(a->arg, n.initiator);
		outdated_record_drop_host(r, n.initiator);
	}
}

int outdated_admit(const struct lu *lu, const struct outdated_admission *a)
{
	struct host_device *d, *next;
	struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(opening_disk_id(lu->opening));
	admit_listed(r, a);
	cds_list_for_each_entry_safe(d, next, &in_use, link) {
		if (d->lu != lu || !a->match(a->arg, d->session->nexus->initiator))
			continue;
		a->admitted(a->arg, d->session->nexus->initiator);
		end_use(d);
	}
	pthread_mutex_unlock(&outdated_lock);
	return r ? outdated_record_store(r) : 0;
}

void outdated_end(void)
{
	outdated_records_end();
}
