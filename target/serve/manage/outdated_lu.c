/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/outdated_lu.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <urcu/list.h>

#include "target/config/config_lookup.h"
#include "target/iscsi/name.h"
#include "target/runtime/base/job.h"
#include "target/runtime/log/log.h"
#include "target/serve/cluster/hosts.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/open.h"
#include "target/serve/manage/outdated_record.h"
#include "target/state/host_luns.h"
#include "target/state/state_io.h"

/* ---- the hosts that may have a device of a disk ---------------------------------------------- */

struct attached {
	const struct outdated_record *r;
	struct outdated_list hosts;
	unsigned windows; /* of them */
	int err;
};

static void add_attached(void *attached, const struct host_luns *h)
{
	struct outdated_device host = { .all_paths = true };
	struct attached *a = attached;
	bool has_disk = false;

	pthread_mutex_lock(&outdated_lock);
	for (unsigned i = 0; h->attached && i < h->ndisks; i++)
		has_disk |= h->disks[i] == a->r->disk ||
			    (h->disks[i] && outdated_record_was(a->r, h->disks[i]));
	pthread_mutex_unlock(&outdated_lock);
	if (!has_disk || outdated_list_has_all_paths(&a->hosts, h->initiator))
		return;
	memcpy(host.nexus.initiator, h->initiator, strlen(h->initiator));
	a->windows += initiator_is_windows(h->initiator);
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

/* Adds them to *list. */
static int list_attached(const struct outdated_record *r, bool shared, struct outdated_list *list)
{
	struct attached a = { .r = r, .err = host_luns_complete() };
	unsigned n;
	struct host_luns *hosts = host_luns_copy(&n);

	if (!hosts)
		return -ENOMEM;
	for (unsigned i = 0; i < n; i++)
		add_attached(&a, &hosts[i]);
	free(hosts);
	if (shared)
		add_hosts_of_gateways(&a);
	for (unsigned i = 0; !a.err && i < a.hosts.n; i++) {
		/* Windows hosts can share a disk only as a cluster. */
		if (a.windows > 1 && initiator_is_windows(a.hosts.v[i].nexus.initiator))
			continue;
		a.err = outdated_list_add(list, &a.hosts.v[i]) ? 0 : -ENOMEM;
	}
	free(a.hosts.v);
	return a.err;
}

/* ---- changes of lists ------------------------------------------------------------------------ */

struct list_change {
	struct outdated_list outdated;
	struct outdated_admission admission; /* applied afterwards; `admitted` may be NULL */
};

bool outdated_admits(const struct outdated_list *hosts, const char *initiator)
{
	for (unsigned i = 0; hosts && i < hosts->n; i++)
		if (name_match(hosts->v[i].nexus.initiator, initiator))
			return true;
	return false;
}

/* Sets *changed if the list changes. */
static int change_list(struct outdated_list *l, const struct list_change *c, bool *changed)
{
	const struct outdated_admission *a = &c->admission;

	for (unsigned i = 0; i < c->outdated.n; i++) {
		const struct outdated_device *d = &c->outdated.v[i];

		if (d->all_paths)
			outdated_list_drop_host(l, d->nexus.initiator);
		*changed = true;
		if (!outdated_list_has(l, &d->nexus) && !outdated_list_add(l, d))
			return -ENOMEM;
	}
	for (unsigned i = l->n; i--;) {
		if (!outdated_admits(a->hosts, l->v[i].nexus.initiator))
			continue;
		if (a->admitted && l->v[i].all_paths)
			a->admitted(a->arg, l->v[i].nexus.initiator);
		l->v[i] = l->v[--l->n];
		*changed = true;
	}
	return 0;
}

static int change_record(struct outdated_record *r, const struct list_change *c)
{
	int err;

	pthread_mutex_lock(&outdated_lock);
	err = change_list(&r->list, c, &r->dirty);
	pthread_mutex_unlock(&outdated_lock);
	return err;
}

/* Visits the lists of all gateways but own->gateway, until that fails. A single server has none. */
static int each_other_list(const struct outdated_place *own,
			   int (*visit)(const struct outdated_place *p, void *arg), void *arg)
{
	struct cluster_member members[MEMBERS_MAX];
	const unsigned n = own->gateway ? cluster_members(members) : 0;
	struct outdated_place place = *own;
	int err = 0;

	for (unsigned i = 0; i < n && !err; i++) {
		place.gateway = members[i].g.name;
		if (strcmp(place.gateway, own->gateway) != 0)
			err = visit(&place, arg);
	}
	cluster_members_free(members, n);
	return err;
}

/* Another gateway reads its list in each epoch, and before it takes over. */
static int change_file(const struct outdated_place *p, void *change)
{
	struct outdated_list list;
	bool changed = false;
	int err = outdated_list_load(p, &list);

	if (err == -EBADMSG) /* its gateway lists all hosts when it reads that */
		return 0;
	err = err ?: change_list(&list, change, &changed);
	if (!err && changed)
		err = outdated_list_store(p, &list);
	free(list.v);
	return err;
}

/* Windows has one device for all paths, so only one gateway has seen it being created. */
static int drop_renewed_windows(const struct outdated_place *p, void *record)
{
	struct outdated_record *r = record;
	struct outdated_list other;

	if (outdated_list_load(p, &other))
		return 0;
	pthread_mutex_lock(&outdated_lock);
	for (unsigned i = r->list.n; i--;) {
		const char *host = r->list.v[i].nexus.initiator;

		if (initiator_is_windows(host) && !outdated_list_has_all_paths(&other, host)) {
			r->list.v[i] = r->list.v[--r->list.n];
			r->dirty = true;
		}
	}
	pthread_mutex_unlock(&outdated_lock);
	free(other.v);
	return 0;
}

/* ---- opening a LU ---------------------------------------------------------------------------- */

static int load_former_ids(struct outdated_record *r, const struct outdated_lu *l)
{
	struct image_note note = { 0 };
	const int err = l->place.image ? image_note_load(l->place.dir, l->place.uuid, &note) : 0;

	pthread_mutex_lock(&outdated_lock);
	for (unsigned i = 0; !err && i < IMAGE_NAMES_MAX; i++)
		r->former[i] = note.names[i] ? config_image_id(l->format, note.names[i]) : 0;
	pthread_mutex_unlock(&outdated_lock);
	return err;
}

static void log_damage(const struct outdated_lu *l)
{
	log_warn("event=outdated_damaged lun=%s msg=\"its list of outdated devices is damaged, so "
		 "the devices of all its hosts count as outdated\"",
		 l->name);
}

/* epoch: as for outdated_record_load(). */
static int load_record(struct outdated_record *r, const struct outdated_lu *l, uint64_t epoch)
{
	struct list_change all = { 0 };
	int err = load_former_ids(r, l) ?: outdated_record_load(r, &l->place, epoch);

	if (err != -EBADMSG)
		return err;
	log_damage(l);
	err = list_attached(r, l->place.gateway, &all.outdated) ?: change_record(r, &all);
	free(all.outdated.v);
	return err;
}

/* With the lock. */
static void forget_deferred(struct outdated_record *r)
{
	free(r->deferred.v);
	r->deferred = (struct outdated_list){ 0 };
}

/* The list is complete. A device that was created while nobody served the LU has cached nothing. */
static int apply_record(struct outdated_record *r, const char *target, uint64_t epoch)
{
	pthread_mutex_lock(&outdated_lock);
	if (r->epoch == epoch) {
		for (unsigned i = 0; r->list.n && i < r->deferred.n; i++)
			outdated_renew_path(r, target, &r->deferred.v[i].nexus,
					    r->deferred.v[i].all_paths);
		forget_deferred(r);
		r->loaded = true;
	}
	pthread_mutex_unlock(&outdated_lock);
	return outdated_record_store(r);
}

/* What has happened while the LU was closed. */
struct pending_changes {
	bool replaced;
	bool has_common, has_admitted; /* these files exist */
	struct outdated_list admitted;
	struct list_change change;
};

/* Of the one list that gateways of version 0.9.0 had in common. */
static struct outdated_place common_place(const struct outdated_lu *l)
{
	return (struct outdated_place){ l->place.dir, l->place.uuid, l->place.image };
}

static int read_pending(const struct outdated_record *r, const struct outdated_lu *l,
			struct pending_changes *n)
{
	const struct outdated_place common = common_place(l);
	int err = replaced_lookup(&l->place);
	bool damaged;

	n->replaced = !err;
	if (err && err != -ENOENT)
		return err;
	err = admitted_list_load(&l->place, &n->admitted);
	n->has_admitted = err || n->admitted.n;
	n->change.admission.hosts = &n->admitted;
	if (err && err != -EBADMSG)
		return err;
	err = l->place.gateway ? outdated_list_load(&common, &n->change.outdated) : 0;
	n->has_common = err || n->change.outdated.n;
	damaged = err == -EBADMSG;
	if (damaged)
		log_damage(l);
	else if (err || !n->replaced)
		return err;
	return list_attached(r, l->place.gateway, &n->change.outdated);
}

/* The admissions go last, because a repetition would list their hosts again. */
static int forget_pending(const struct outdated_lu *l, const struct pending_changes *n)
{
	const struct outdated_place common = common_place(l);
	const struct outdated_list none = { 0 };
	int err = n->replaced ? replaced_forget(&l->place) : 0;

	if (!err && n->has_common)
		err = outdated_list_store(&common, &none);
	if (!err && n->has_admitted)
		err = admitted_list_store(&l->place, &none);
	return err;
}

/* Ends a hold of r, which may be NULL. */
static void release_record(struct outdated_record *r)
{
	if (!r)
		return;
	pthread_mutex_lock(&outdated_lock);
	r->holds--;
	outdated_record_prune(r);
	pthread_mutex_unlock(&outdated_lock);
}

/* Holds the record of a LU that this daemon serves. NULL: out of memory. */
static struct outdated_record *own_record(uint64_t disk, bool loaded)
{
	struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_get(disk);
	if (r) {
		r->holds++;
		r->standby = false;
		r->epoch = 0;
		r->loaded = loaded;
	}
	pthread_mutex_unlock(&outdated_lock);
	return r;
}

int outdated_open(const struct outdated_lu *l)
{
	struct outdated_record *r = own_record(l->disk, false);
	struct pending_changes n = { 0 };
	int err = r ? load_record(r, l, 0) : -ENOMEM;

	if (!err && outdated_any(l->disk))
		err = each_other_list(&l->place, drop_renewed_windows, r);
	err = err ?: read_pending(r, l, &n) ?: change_record(r, &n.change);
	if (!err && (n.change.outdated.n || n.admitted.n))
		err = each_other_list(&l->place, change_file, &n.change);
	/* Deferred devices are applied last, so that a failed attempt does not use them up. */
	err = err ?: outdated_record_store(r) ?: forget_pending(l, &n);
	err = err ?: apply_record(r, l->target, 0);
	release_record(r);
	free(n.admitted.v);
	free(n.change.outdated.v);
	return err;
}

int outdated_inherit(uint64_t disk)
{
	struct outdated_record *r = own_record(disk, true);
	const int err = r ? 0 : -ENOMEM;

	release_record(r);
	return err;
}

void outdated_close(uint64_t disk)
{
	struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(disk);
	if (r) {
		if (r->standby || r->loaded) /* these devices may have been used */
			forget_deferred(r);
		r->loaded = r->standby = false;
		r->epoch = 0;
		outdated_record_prune(r);
	}
	pthread_mutex_unlock(&outdated_lock);
}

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

/* ---- standing by ----------------------------------------------------------------------------- */

/* A list that is to be read. It has its own copies, because the LU may be closed meanwhile. */
struct standby_read {
	struct cds_list_head link;
	struct outdated_record *r;
	uint64_t epoch;
	struct outdated_lu l;
	char name[LU_NAME_MAX + 1], target[ISCSI_NAME_MAX + 1], dir[32];
	uint8_t uuid[16];
};

/* With outdated_lock. One job reads them all, so an object that hangs delays no takeover. */
static CDS_LIST_HEAD(standby_reads);
static bool reading;

/* With the lock. The next outdated_stand_by() repeats a read that has failed. */
static void read_ended(struct standby_read *rd, bool failed)
{
	if (failed && rd->r->epoch == rd->epoch)
		rd->r->epoch = 0;
	rd->r->holds--;
	outdated_record_prune(rd->r);
	cds_list_del(&rd->link);
	free(rd);
}

static void read_lists(void *)
{
	pthread_mutex_lock(&outdated_lock);
	while (!cds_list_empty(&standby_reads)) {
		struct standby_read *rd =
			cds_list_first_entry(&standby_reads, struct standby_read, link);
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a freed one has been unlinked */
		int err = rd->r->epoch == rd->epoch ? 0 : -ESTALE;

		pthread_mutex_unlock(&outdated_lock);
		err = err ?: load_record(rd->r, &rd->l, rd->epoch)
			     ?: apply_record(rd->r, rd->target, rd->epoch);
		pthread_mutex_lock(&outdated_lock);
		read_ended(rd, err);
	}
	reading = false;
	pthread_mutex_unlock(&outdated_lock);
}

/* With the lock. */
static void request_read(struct outdated_record *r, const struct outdated_lu *l, uint64_t epoch)
{
	struct standby_read *rd = malloc(sizeof(*rd));

	if (!rd)
		return;
	*rd = (struct standby_read){ .r = r, .epoch = epoch, .l = *l };
	(void)snprintf(rd->name, sizeof(rd->name), "%s", l->name);
	(void)snprintf(rd->target, sizeof(rd->target), "%s", l->target);
	(void)snprintf(rd->dir, sizeof(rd->dir), STATE_CEPH "%llu", (unsigned long long)epoch);
	memcpy(rd->uuid, l->place.uuid, sizeof(rd->uuid));
	rd->l.name = rd->name;
	rd->l.target = rd->target;
	rd->l.place.dir = rd->dir;
	rd->l.place.uuid = rd->uuid;
	r->epoch = epoch;
	r->holds++;
	cds_list_add_tail(&rd->link, &standby_reads);
	/* While a job of this class runs, the daemon exits without the destructors of librados. */
	reading = reading || !job_spawn(JOB_PROBE, read_lists, NULL);
	if (!reading)
		read_ended(rd, true);
}

void outdated_stand_by(const struct outdated_lu *l, uint64_t epoch)
{
	struct outdated_record *r;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_get(l->disk);
	if (r)
		r->standby = true;
	if (r && epoch && r->epoch != epoch)
		request_read(r, l, epoch);
	pthread_mutex_unlock(&outdated_lock);
}

/* ---- the administrator ----------------------------------------------------------------------- */

static bool admit_user(void *change, const char *initiator)
{
	const struct outdated_admission *a = &((const struct list_change *)change)->admission;
	const bool admitted = outdated_admits(a->hosts, initiator);

	if (admitted && a->admitted)
		a->admitted(a->arg, initiator);
	return admitted;
}

int outdated_admit(const struct lu *lu, const struct outdated_admission *a)
{
	struct list_change change = { .admission = *a };
	struct outdated_record *r;
	int err = 0;

	pthread_mutex_lock(&outdated_lock);
	r = outdated_record_find(opening_disk_id(lu->opening));
	if (r)
		r->holds++;
	if (r && r->loaded)
		err = change_list(&r->list, &change, &r->dirty);
	outdated_end_uses(lu, admit_user, &change);
	pthread_mutex_unlock(&outdated_lock);
	if (!err && r)
		err = outdated_record_store(r);
	release_record(r);
	if (err || !lu->share || backend_busy(lu->be))
		return err;
	return each_other_list(&(struct outdated_place){ .dir = opening_state(lu->opening),
							 .uuid = lu_known(lu)->uuid,
							 .gateway = cluster_name() },
			       change_file, &change);
}

int outdated_admit_later(const struct outdated_place *p, const struct outdated_list *hosts,
			 const char *file)
{
	struct outdated_list list = { 0 };
	bool changed = false;
	int err = file ? admitted_list_expire(p, file) : 0;

	err = err ?: admitted_list_load(p, &list);
	if (err == -EBADMSG)
		err = 0;
	err = err ?: change_list(&list, &(struct list_change){ .outdated = *hosts }, &changed);
	if (!err && changed)
		err = admitted_list_store(p, &list);
	free(list.v);
	return err || !file ? err : admitted_list_bind(p, file);
}

int outdated_purge(const char *dir, const uint8_t uuid[16])
{
	struct cluster_member members[MEMBERS_MAX];
	const unsigned n = state_is_shared(dir) ? cluster_members(members) : 0;
	int err = 0;

	for (unsigned i = 0; i < n && !err; i++)
		err = outdated_list_store(
			&(struct outdated_place){ dir, uuid, 0, members[i].g.name },
			&(struct outdated_list){ 0 });
	cluster_members_free(members, n);
	return err;
}

void outdated_end(void)
{
	bool busy;

	pthread_mutex_lock(&outdated_lock);
	busy = reading;
	pthread_mutex_unlock(&outdated_lock);
	if (!busy) /* otherwise the daemon exits without waiting for Ceph */
		outdated_records_end();
}
