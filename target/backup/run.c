/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Besides those of repository/versions.h and manifest.h, a manifest gets these members:
 *
 *	time		of the instant, in seconds since 1970
 *	job		its name at that time
 *	block_size	of the LUN
 *	snapshot, id	the name of the snapshot, and its id in hexadecimal
 *	lineage, writer	lineage.h
 *	taken_over	the last version of the previous writer in its series; or ""
 *	series		the sequence of the oldest version from which it descends
 */
#include "target/backup/run.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <time.h>

#include "target/backup/history.h"
#include "target/backup/lineage.h"
#include "target/backup/manifest.h"
#include "target/backup/policy.h"
#include "target/backup/transfer.h"
#include "target/base/json.h"
#include "target/base/min.h"
#include "target/base/size_text.h"
#include "target/config/config_read.h"
#include "target/log/log.h"
#include "target/repository/versions.h"

enum { BUSY_MS = 200, NAME_AHEAD_S = 60 };

struct member {
	struct snapshot_set *set;
	struct lineage lineage;
	json_t *listed;		/* the answer to "list" */
	const json_t *previous; /* the newest version in it; or NULL */
	bool has_base;		/* the LUN has the snapshot of that version */
	bool descends;		/* from that version */
	json_t *manifest;	/* of the new version; in run->manifests */
	json_t *answer;		/* the last one */
	bool committed;
	bool known;
	bool displaced; /* another member has its former name, and continues those versions */
};

struct run {
	struct backup_run *pub;
	struct snapshot_job *job;
	struct destination destination;
	char version[16], snapshot[SNAPSHOT_NAME_MAX + 1];
	json_t *manifests;
	uint64_t done, total; /* bytes */
	struct member *members;
	unsigned nmembers;
};

/* A range of the members. A snapshot and a connection each take only so many LUNs. */
struct batch {
	unsigned first, end;
};

typedef int step_fn(struct run *r, struct member *m, struct snapshot_error *e);

static int each_in(struct run *r, struct batch b, step_fn *step, struct snapshot_error *e)
{
	int err = 0;

	for (unsigned i = b.first; !err && i < b.end; i++)
		err = step(r, &r->members[i], e);
	return err;
}

static int each_member(struct run *r, step_fn *step, struct snapshot_error *e)
{
	return each_in(r, (struct batch){ 0, r->nmembers }, step, e);
}

static int each_batch(struct run *r,
		      int (*step)(struct run *r, struct batch b, struct snapshot_error *e),
		      struct snapshot_error *e)
{
	int err = 0;

	for (struct batch b = { 0 }; !err && b.first < r->nmembers; b.first = b.end) {
		b.end = (unsigned)min_u64(b.first + CONFIG_BACKUP_LUNS_MAX, r->nmembers);
		err = step(r, b, e);
	}
	return err;
}

/* Takes over the arguments. */
static int ask(struct run *r, struct member *m, const char *op, json_t *arguments,
	       struct snapshot_error *e)
{
	json_put_string(arguments, "op", op);
	json_put_string(arguments, "lun", m->set->l->name);
	if (!m->displaced)
		json_put_uuid(arguments, "uuid", m->set->uuid);
	return destination_call(&r->destination, arguments, &m->answer, e);
}

/* ---- snapshots ------------------------------------------------------------------------------- */

static void drop_snapshot(struct snapshot_set *s, const struct snapshot_info *i, bool is_base)
{
	struct snapshot_request rq = { SNAPSHOT_DELETE, { s }, 1, .bookmark = true };
	struct snapshot_progress result;

	memcpy(rq.name, i->name, sizeof(rq.name));
	if (i->state == SNAPSHOT_COMPLETE && i->method != SNAPSHOT_RBD &&
	    i->method != SNAPSHOT_COMMAND)
		snapshot_job_run(&rq, &result);
	rq.bookmark = false;
	if (!is_base)
		snapshot_job_run(&rq, &result);
}

void backup_drop_snapshots(struct snapshot_set *s, const char *job, const char *base)
{
	struct snapshot_info *all;
	struct snapshot_error e;
	const int n = snapshot_list(s, &all, &e);

	for (int i = 0; i < n; i++) {
		const char *dot = strchr(all[i].name, '.');

		if (snapshot_is_for_backup(all[i].name) && dot && !strcmp(dot + 1, job))
			drop_snapshot(s, &all[i], !strcmp(all[i].name, base));
	}
	free(all);
}

static int keep_only_base(struct run *r, struct member *m, struct snapshot_error *e)
{
	backup_drop_snapshots(m->set, r->pub->job->name,
			      m->committed ? r->snapshot : json_get_text(m->previous, "snapshot"));
	return 0;
}

/* Returns 1, 0 if there is none of that name, or -errno. */
static int find_snapshot(struct snapshot_set *s, const char *name, struct snapshot_info *out,
			 struct snapshot_error *e)
{
	struct snapshot_info *all;
	const int n = snapshot_list(s, &all, e),
		  at = n < 0 ? n : snapshot_find(all, (unsigned)n, name);

	if (at >= 0)
		*out = all[at];
	free(all);
	return n < 0 ? n : at >= 0;
}

/* Sets the name of the version from a time. Returns whether a member has such a version. */
static bool name_is_taken(struct run *r, time_t t)
{
	struct tm tm;

	strftime(r->version, sizeof(r->version), "%Y%m%d-%H%M%S", gmtime_r(&t, &tm));
	for (unsigned i = 0; i < r->nmembers; i++)
		if (json_find_named(json_object_get(r->members[i].listed, "versions"), r->version))
			return true;
	return false;
}

/* Runs within one second get names that are a little ahead, and stay in order. */
static void choose_name(struct run *r)
{
	time_t t = snapshot_now();

	for (time_t later = t; later < t + NAME_AHEAD_S; later++)
		if (name_is_taken(r, later))
			t = later + 1;
	name_is_taken(r, t);
	snprintf(r->snapshot, sizeof(r->snapshot), SNAPSHOT_BACKUP_PREFIX "%s.%s", r->version,
		 r->pub->job->name);
}

static bool is_changing(const struct snapshot_request *rq)
{
	bool changing = false;

	for (unsigned i = 0; i < rq->nsets; i++) {
		pthread_mutex_lock(&rq->sets[i]->lock);
		changing |= rq->sets[i]->changing;
		pthread_mutex_unlock(&rq->sets[i]->lock);
	}
	return changing;
}

/* The base's id, if the run will read only the changes since then; or 0. A repair reads more. */
static uint64_t sufficient_base(const struct member *m)
{
	const json_t *versions = json_object_get(m->listed, "versions");
	bool damaged = false;

	for (size_t i = 0; i < json_array_size(versions); i++)
		damaged |= version_is_damaged(json_array_get(versions, i));
	if (!m->has_base ||
	    (damaged && !json_is_true(json_object_get(m->listed, "changes_suffice"))))
		return 0;
	return strtoull(json_get_text(m->previous, "id"), NULL, 16);
}

/* It waits for other snapshots. One may begin just before it, and then it tries again. */
static int take_snapshot(struct run *r, struct batch b, struct snapshot_error *e)
{
	enum { TRIES = 10 };
	struct snapshot_request rq = { SNAPSHOT_CREATE, .scheduled = true, .temporary = true };
	struct snapshot_progress result;
	int err = -EBUSY;

	for (unsigned i = b.first; i < b.end; i++) {
		rq.bases[rq.nsets] = sufficient_base(&r->members[i]);
		rq.sets[rq.nsets++] = r->members[i].set;
	}
	for (unsigned i = 0; err == -EBUSY && i < TRIES; i++) {
		while (!r->job->cancel && is_changing(&rq))
			poll(NULL, 0, BUSY_MS);
		if (r->job->cancel)
			return snapshot_cancelled(e);
		if (!b.first)
			choose_name(r);
		memcpy(rq.name, r->snapshot, sizeof(rq.name));
		err = snapshot_job_run(&rq, &result);
	}
	if (err) {
		*e = result.error;
		return err;
	}
	r->pub->instant = r->pub->instant ?: result.instant;
	if (*result.warning)
		snapshot_job_warn(r->job, result.warning);
	if (b.end == r->nmembers)
		snapshot_job_instant(r->job, result.instant, result.pause_us);
	return 0;
}

/* ---- descent --------------------------------------------------------------------------------- */

static const char other_disk_hint[] =
	"restore it with 'holdfast backup restore --with-wwid'. If the disk is right, 'holdfast "
	"backup run --force' backs it up, and keeps the old versions until you delete them";
static const char other_server_hint[] =
	"remove the job from the server that hosts do not use. If they use this one, 'holdfast "
	"backup run --force' takes the backups over";

static int check_head(struct run *r, struct member *m, struct snapshot_error *e)
{
	const char *to = r->destination.to;

	m->descends = lineage_continues(&m->lineage, to, m->previous) ||
		      lineage_replaces_writer(&m->lineage, to, m->previous);
	if (m->descends || r->pub->force)
		return 0;
	return snapshot_fail(e, -ESTALE, "needs_force", other_server_hint,
			     "another server or disk has added %s@%s to %s since this one last "
			     "wrote or restored a version",
			     m->set->l->name, json_get_text(m->previous, "name"), to);
}

/* The base also counts, because another gateway may have made that version. */
static int check_descent(struct run *r, struct member *m, struct snapshot_error *e)
{
	struct snapshot_info base = { 0 };
	const int found = find_snapshot(m->set, json_get_text(m->previous, "snapshot"), &base, e);

	if (found < 0)
		return found;
	m->has_base = found && base.id == strtoull(json_get_text(m->previous, "id"), NULL, 16);
	m->descends = m->has_base || !strcmp(m->lineage.id, json_get_text(m->previous, "lineage"));
	if (m->descends && !m->has_base)
		return check_head(r, m, e);
	if (m->descends || r->pub->force)
		return 0;
	/* After a rehearsal, another restore would take the backups from the server in use. */
	if (m->previous)
		return snapshot_fail(e, -ESTALE, "needs_force",
				     m->lineage.restored ? other_server_hint : other_disk_hint,
				     "LUN %s is not the disk whose versions are in %s",
				     m->set->l->name, r->destination.to);
	if (m->known)
		return snapshot_fail(e, -ENOENT, "needs_force",
				     "check that its file system is mounted; 'holdfast backup run "
				     "--force' starts anew",
				     "%s no longer has the versions of LUN %s", r->destination.to,
				     m->set->l->name);
	return 0;
}

static int check_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	int err = ask(r, m, "list", json_pack("{s:b}", "write", true), e)
			  ?: lineage_load(m->set, r->pub->force, &m->lineage, e);

	m->listed = json_incref(m->answer);
	m->previous = json_last(json_object_get(m->listed, "versions"));
	if (!err && !*m->lineage.id) {
		/* After a rehearsal in place, a base would still show descent. */
		for (unsigned i = 0; m->lineage.restored && i < r->pub->cfg->nbackups; i++)
			backup_drop_snapshots(m->set, r->pub->cfg->backups[i].name, "");
		snprintf(m->lineage.id, sizeof(m->lineage.id), "%016" PRIx64, snapshot_random());
		err = lineage_store(m->set, &m->lineage, e);
	}
	return err ?: check_descent(r, m, e);
}

/*
 * Without tracked changes, the file may have been replaced or cut short. A disk that hosts have
 * mostly rewritten looks the same, so its backup goes on, but ages nothing out.
 */
static int check_contents(struct run *r, struct member *m, struct snapshot_error *e)
{
	const uint64_t was = json_get_int(m->previous, "data"),
		       is = json_get_int(m->answer, "data");
	const bool restored = m->lineage.restored >= (int64_t)json_get_int(m->previous, "time");
	char a[16], b[16];

	m->descends &= json_get_int(m->answer, "common") >= was / 2;
	if (m->descends || r->pub->force || restored || !m->previous)
		return 0;
	if (is < was / 2)
		return snapshot_fail(e, -ESTALE, "needs_force", other_disk_hint,
				     "LUN %s has %s of data, but its last version had %s",
				     m->set->l->name, size_text(is, a, sizeof(a)),
				     size_text(was, b, sizeof(b)));
	snprintf(r->pub->warning, sizeof(r->pub->warning),
		 "LUN %s differs from most of its last version, so the versions up to %s are kept "
		 "until you delete them",
		 m->set->l->name, json_get_text(m->previous, "name"));
	return 0;
}

/* ---- transfer -------------------------------------------------------------------------------- */

static int describe_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	struct snapshot_info info = { 0 };
	const int found = find_snapshot(m->set, r->snapshot, &info, e);
	json_t *o = m->manifest = json_object_get(r->manifests, m->set->l->name);

	if (found <= 0)
		return found ?: snapshot_not_found(m->set, r->snapshot, e);
	r->total += info.size;
	json_put_string(o, "name", r->version);
	json_put_int(o, "sequence", json_get_int(m->previous, "sequence") + 1);
	json_put_int(o, "time", (uint64_t)r->pub->instant);
	json_put_string(o, "job", r->pub->job->name);
	json_put_string(o, "lun", m->set->l->name);
	json_put_uuid(o, "uuid", m->set->uuid);
	json_put_int(o, "size", info.size);
	json_put_int(o, "block_size", m->set->l->block_size);
	json_put_string(o, "snapshot", r->snapshot);
	json_object_set_new(o, "id", json_sprintf("%016" PRIx64, info.id));
	json_put_string(o, "lineage", m->lineage.id);
	return o ? 0 : snapshot_no_memory(e);
}

static int send_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	struct transfer t = { &r->destination, .done = r->done, .total = r->total };
	const uint64_t size = json_get_int(m->manifest, "size"), sent = r->destination.link.sent;
	int err = ask(r, m, "begin",
		      json_pack("{s:I, s:s}", "size", (json_int_t)size, "previous",
				json_get_text(m->previous, "name")),
		      e);
	bool tracked = m->has_base && json_is_true(json_object_get(m->answer, "incremental"));

	err = err
		      ?: snapshot_open(m->set, r->snapshot,
				       tracked ? json_get_text(m->previous, "snapshot") : NULL,
				       &t.reader, e);
	if (err)
		return err;
	tracked = *t.reader->base.name;
	t.compare = json_is_true(json_object_get(m->answer, "compare"));
	err = transfer_run(&t, e);
	t.reader->ops->close(t.reader);
	r->done += size;
	json_array_append_new(json_object_get(r->job->output, "luns"),
			      json_pack("{s:s, s:b, s:I, s:I}", "name", m->set->l->name, "tracked",
					tracked, "read", (json_int_t)t.read, "sent",
					(json_int_t)(r->destination.link.sent - sent)));
	err = err ?: ask(r, m, "finish", json_object(), e);
	return err || tracked ? err : check_contents(r, m, e);
}

/* The former writer may be the disk that hosts use, so its last version is held. */
static const char *taken_over(const struct member *m)
{
	const bool now = m->lineage.since && !m->has_base &&
			 strcmp(json_get_text(m->previous, "writer"), m->lineage.writer);

	return m->descends ? json_get_text(m->previous, now ? "name" : "taken_over") : "";
}

static int commit_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	int err;

	json_put_int(m->manifest, "series",
		     m->descends ? json_get_int(m->previous, "series")
				 : json_get_int(m->manifest, "sequence"));
	lineage_will_write(&m->lineage, r->destination.to, m->previous, m->manifest);
	json_put_string(m->manifest, "taken_over", taken_over(m));
	err = lineage_store(m->set, &m->lineage, e);
	err = err ?: ask(r, m, "commit", json_pack("{s:O}", "manifest", m->manifest), e);
	m->committed = !err;
	if (err || !m->lineage.restored)
		return err;
	m->lineage.restored = 0;
	return lineage_store(m->set, &m->lineage, e);
}

/* ---- verification and retention -------------------------------------------------------------- */

static void add_to_output(struct run *r, const struct member *m, const char *name)
{
	json_put_int(r->job->output, name,
		     json_get_int(r->job->output, name) + json_get_int(m->answer, name));
}

static int scrub_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	/* A destination with version 0.4.0 cannot. */
	const int err =
		json_object_get(m->listed, "scrubs") ? ask(r, m, "scrub", json_object(), e) : 0;

	add_to_output(r, m, "verified");
	add_to_output(r, m, "healed");
	if (json_get_int(m->answer, "healed"))
		log_warn("event=backup_healed job=%s lun=%s bytes=%" PRIu64, r->pub->job->name,
			 m->set->l->name, json_get_int(m->answer, "healed"));
	return err;
}

static int expire_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	json_t *names = policy_expired(r->pub->job, json_object_get(m->answer, "versions"));

	return ask(r, m, "expire", json_pack("{s:o}", "names", names), e);
}

/* An error of the step is a warning. If the destination has reported it, the others go on. */
static int try_step(struct run *r, struct member *m, step_fn *step, const char *undone,
		    struct snapshot_error *e)
{
	int err = r->destination.pid ? 0 : destination_open(&r->destination, true, e);

	err = err ?: step(r, m, e);
	if (err)
		destination_close(&r->destination);
	if (err && err != -ECANCELED && undone)
		snprintf(r->pub->warning, sizeof(r->pub->warning),
			 "old versions were not %s: %.400s", undone, e->text);
	return err == -EREMOTEIO ? 0 : err;
}

static int maintain_member(struct run *r, struct member *m, struct snapshot_error *e)
{
	const int err = try_step(r, m, scrub_member, "verified", e)
				?: try_step(r, m, expire_member, "deleted", e);

	backup_history_damage(r->pub->job, m->set->l->name, json_object_get(m->answer, "versions"));
	return err;
}

static int check_newest(struct run *r, struct member *m, struct snapshot_error *e)
{
	const char *damage =
		json_get_text(json_last(json_object_get(m->answer, "versions")), "damaged");

	if (!*damage)
		return 0;
	return snapshot_fail(e, -EBADMSG, "failed",
			     "check the destination's disk; the next run repairs the backup",
			     "version %s@%s is damaged: %s", m->set->l->name, r->version, damage);
}

/* The new version exists, even if this fails. */
static int apply_retention(struct run *r, struct snapshot_error *e)
{
	each_member(r, maintain_member, e);
	return each_member(r, check_newest, e);
}

/* The last run may have lacked the space of versions that no rule keeps any more. */
static int make_room(struct run *r, struct member *m, struct snapshot_error *e)
{
	if (!r->pub->retry || !m->descends || version_is_damaged(m->previous))
		return 0;
	return try_step(r, m, expire_member, NULL, e);
}

/* ---- the run --------------------------------------------------------------------------------- */

/* No LUN is committed before all are transferred, so that they have the same versions. */
static int send_batch(struct run *r, struct batch b, struct snapshot_error *e)
{
	int err;

	destination_close(&r->destination);
	err = destination_open(&r->destination, true, e);
	r->destination.link.bandwidth = r->pub->job->bandwidth;
	err = err ?: each_in(r, b, send_member, e) ?: each_in(r, b, commit_member, e);
	r->pub->sent += r->destination.link.sent;
	json_put_int(r->job->output, "received",
		     json_get_int(r->job->output, "received") + r->destination.link.received);
	return err ?: each_in(r, b, keep_only_base, e);
}

static int make_version(struct run *r, struct snapshot_error *e)
{
	int err = each_member(r, keep_only_base, e) ?: each_batch(r, take_snapshot, e);

	r->job->output = json_pack("{s:s, s:s, s:[], s:o}", "name", r->pub->job->name, "version",
				   r->version, "luns", "skipped", json_deep_copy(r->pub->skipped));
	err = err ?: each_member(r, describe_member, e) ?: each_batch(r, send_batch, e);
	if (err)
		each_member(r, keep_only_base, e);
	return err ?: apply_retention(r, e);
}

void backup_run_skip(struct backup_run *r, const char *lun, bool unavailable,
		     const struct snapshot_error *why)
{
	json_array_append_new(r->skipped, json_pack("{s:s, s:b, s:o, s:s?}", "name", lun,
						    "unavailable", unavailable, "error",
						    json_text(why->text), "advice", why->hint));
}

static void member_free(struct member *m)
{
	json_decref(m->listed);
	json_decref(m->answer);
}

/* The destination finds the versions of a renamed LUN by its UUID, and would move them. */
static int yield_former_name(struct run *r, struct member *m, struct snapshot_error *e)
{
	const char *former = json_get_text(m->previous, "lun");

	for (const struct member *other = r->members; other < r->members + r->nmembers; other++)
		m->displaced |= other != m && !strcmp(other->set->l->name, former) &&
				!strcmp(json_get_text(other->previous, "checksum"),
					json_get_text(m->previous, "checksum"));
	if (m->displaced) {
		m->previous = NULL;
		m->has_base = m->descends = false;
	}
	return 0;
}

/* A disk that is not the known one is skipped, unless no other remains. */
static int choose_members(struct run *r, struct snapshot_error *e)
{
	int err = 0;

	for (unsigned i = 0; i < r->pub->nsets; i++) {
		struct member *m = &r->members[r->nmembers];

		*m = (struct member){ r->pub->sets[i] };
		m->known = json_has_text(r->pub->known, m->set->l->name);
		err = check_member(r, m, e);
		if (!err) {
			r->nmembers++;
			continue;
		}
		member_free(m);
		if (err != -ESTALE)
			return err;
		backup_run_skip(r->pub, m->set->l->name, false, e);
	}
	if (!r->nmembers)
		return err;
	if (json_array_size(r->pub->skipped)) /* for those who wait only for the instant */
		snapshot_job_warn(r->job, "this backup skips some LUNs; see 'holdfast status'");
	return each_member(r, yield_former_name, e);
}

int backup_run(struct backup_run *pub, struct snapshot_job *j, struct snapshot_error *e)
{
	struct run r = { pub, j, { j, pub->cfg->state_dir, pub->job->to } };
	int err;

	r.members = must_alloc(pub->nsets, sizeof(*r.members));
	r.manifests = manifest_settings(pub->cfg, pub->job);
	/* Before guests are frozen. The snapshot may take longer than a connection may be idle. */
	err = destination_open(&r.destination, true, e) ?: choose_members(&r, e);
	err = err ?: each_member(&r, make_room, e);
	destination_close(&r.destination);
	err = err ?: make_version(&r, e);
	destination_close(&r.destination);
	pub->not_mounted = r.destination.not_mounted;
	if (!err)
		log_info("event=backup_done job=%s version=%s sent=%" PRIu64, pub->job->name,
			 r.version, pub->sent);
	for (unsigned i = 0; i < r.nmembers; i++)
		member_free(&r.members[i]);
	free(r.members);
	json_decref(r.manifests);
	return err;
}
