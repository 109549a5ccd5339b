/* SPDX-License-Identifier: Apache-2.0 */
/* Part of replace.h: the order of the steps that apply a plan. */
#include <assert.h>
#include <fcntl.h>
#include <sys/file.h>

#include "target/config/config_backup.h"
#include "target/tools/recover/old_copies.h"
#include "target/tools/recover/replace_steps.h"
#include "target/tools/txn/in_use.h"

/* Returns a descriptor, or -1. A second command would replace the plan of the first. */
static int lock_work(struct recover *r)
{
	const int fd = recover_make_work_dir(r) ? open(r->work, O_RDONLY | O_CLOEXEC) : -1;

	if (fd >= 0 && !flock(fd, LOCK_EX | LOCK_NB))
		return fd;
	if (errno == EWOULDBLOCK)
		txn_fail_advice(&r->error, TXN_CONFLICT, "wait until that has ended",
				"another command is moving or restoring disks");
	else
		recover_io(r, -errno, "lock", r->work);
	if (fd >= 0)
		close(fd);
	return -1;
}

static bool store_plan(struct replacement *p)
{
	return recover_io(p->r, replace_store(p, NULL), "write", PATH_IN(p->r->work, RECOVER_PLAN));
}

static bool prepare_offline(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct txn_options watch = *p->r->daemon;

	watch.watch_writers = d->moves;
	/* A host that repeats its write to a dead disk disproves --hosts-restarted. */
	if ((d->readable || p->r->hosts_restarted) && !txn_await_unused(&watch, d->name, e))
		return false;
	if (d->moves)
		replace_open_source(p, d, true);
	return !d->unopened ||
	       txn_fail_advice(e, TXN_CONFLICT, "nothing was changed",
			       "cannot open the disk of %s: %s", d->name, strerror(-d->unopened));
}

static bool install_plan(struct replacement *p)
{
	struct recover *r = p->r;

	assert(!json_array_size(json_object_get(r->plan, "obstacles")));
	for (struct replace_disk *d = p->disks; d < p->disks + p->n; d++)
		if (!d->live && !prepare_offline(p, d, &r->error))
			return false;
	if (store_plan(p) && replace_take_offline(p, NULL, &r->error))
		r->stage = RECOVER_INSTALLED;
	return !r->error.kind;
}

static bool is_waiting(const struct replacement *p, const struct replace_disk *d)
{
	return replace_waiting_lun(p->r->cfg, p->r->plan, d->item);
}

static bool reread_config(struct recover *r, struct txn_error *e)
{
	recover_read_config(r, r->daemon);
	return txn_error_move(e, &r->error);
}

static bool check_moved(struct recover *r, const struct replace_disk *d, struct txn_error *e)
{
	return reread_config(r, e) && recover_serve_lun(r, r->daemon, d->item, e);
}

static bool finish_move(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	return replace_finish_move(p, d, e) && check_moved(p->r, d, e);
}

/* A question must not hold up the other copies. That for the witness comes at the start. */
static bool asks_later(const struct replacement *p, const struct replace_disk *d)
{
	return d->unreadable.n && !d->filled && !d->witness && !p->dialog->loss_accepted;
}

static bool move_offline(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	return replace_copy(p, d, e) && !asks_later(p, d) && finish_move(p, d, e);
}

/* Only the offline copy gets past errors. e has the first of those. */
static bool fall_back(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct txn_error refusal = { TXN_OK };

	if (!prepare_offline(p, d, &refusal)) {
		txn_advise(e, "take the disk out of use and offline, and repeat this command (%s)",
			   refusal.message);
		txn_error_free(&refusal);
		return false;
	}
	p->dialog->warn(p->r->daemon->arg, e->message);
	txn_error_free(e);
	d->live = d->filled = false;
	d->copied = 0;
	json_put_bool(d->item, "stays_online", false);
	recover_io(p->r, replace_store(p, d), "write", PATH_IN(p->r->work, RECOVER_PLAN));
	return txn_error_move(e, &p->r->error) && replace_take_offline(p, d, e) &&
	       reread_config(p->r, e) && move_offline(p, d, e);
}

static bool move_live(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	bool unreadable;

	if (p->stopped)
		return txn_fail(e, TXN_FAILED, "its move has not begun");
	if (replace_move_live(p, d, &unreadable, e))
		return check_moved(p->r, d, e);
	p->stopped = !unreadable;
	/* Only the administrator knows that no host needs the disk for that long. */
	if (unreadable && p->r->hosts_restarted)
		return fall_back(p, d, e);
	if (unreadable && !e->advice)
		txn_advise(e,
			   "the disk is still served from there. To copy what can be read, take it "
			   "out of use and offline, and repeat this command");
	return false;
}

/* Returns whether the disk has got its new storage just now. */
static bool replace_disk(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	struct recover *r = p->r;
	const struct config_lun *l = config_lun_named(r->cfg, d->name);
	const bool waiting = is_waiting(p, d);

	if (!l)
		return false;
	if (d->moves && waiting)
		return d->live ? move_live(p, d, e) : move_offline(p, d, e);
	if (d->moves && (!d->filled || strcmp(l->path ?: "", d->path) != 0))
		return txn_fail_advice(e, TXN_CONFLICT, "make a new plan for it",
				       "its move was cancelled");
	/* Another key is that of a later plan, or of a clone under this name. */
	return (waiting || !l->cloning) && recover_serve_lun(r, r->daemon, d->item, e) && waiting;
}

/*
 * A cluster needs its witness before any other disk. One that stays online moves last, because the
 * other copies would delay it on the new drive.
 */
enum turn { TURN_WITNESS, TURN_EARLY, TURN_DATA, TURN_LIVE_WITNESS, TURN_UNREADABLE, TURNS };

static bool has_turn(const struct replacement *p, const struct replace_disk *d, enum turn turn)
{
	if (turn == TURN_UNREADABLE)
		return d->moves && is_waiting(p, d) && !json_object_get(d->item, "error");
	if (!d->witness)
		return turn == (recover_serves_early(p->r, d->item) ? TURN_EARLY : TURN_DATA);
	return turn == (d->live ? TURN_LIVE_WITNESS : TURN_WITNESS);
}

static void replace_disks(struct replacement *p, json_t *failures)
{
	for (enum turn turn = TURN_WITNESS; turn < TURNS; turn++)
		for (struct replace_disk *d = p->disks; p->r->cfg && d < p->disks + p->n; d++) {
			struct txn_error e = { TXN_OK };

			if (!has_turn(p, d, turn))
				continue;
			if (p->r->daemon->interrupted())
				txn_fail(&e, TXN_TIMEOUT, "interrupted");
			else if (turn == TURN_UNREADABLE ? finish_move(p, d, &e)
							 : replace_disk(p, d, &e))
				p->dialog->finished(p->r->daemon->arg, d->item);
			p->cancelled |= e.cancelled;
			recover_report_lun(d->item, &e, failures);
		}
}

/* The move has succeeded even without this record. */
static void record_old_copies(const struct replacement *p)
{
	const struct recover *r = p->r;
	struct txn_error e = { TXN_OK };
	struct old_copies copies;
	const bool is_loaded = old_copies_load(r->config, &copies, &e);
	bool has_grown = false;

	for (const struct replace_disk *d = p->disks; is_loaded && d < p->disks + p->n; d++) {
		const struct config_lun *l = config_lun_named(r->cfg, d->name);

		/* A read-only file is not outdated, and may be another LUN's snapshot. */
		if (d->moves && d->filled && l && !l->readonly && !l->cloning &&
		    !strcmp(l->path ?: "", d->path) && strcmp(d->old_path, d->path) != 0)
			has_grown |=
				old_copies_add(&copies, d->name, d->uuid, d->old_path, d->inode);
	}
	if (!is_loaded || (has_grown && !old_copies_store(r->config, &copies, &e)))
		p->dialog->warn(r->daemon->arg, e.message);
	old_copies_free(&copies);
	txn_error_free(&e);
}

static void apply_plan(struct replacement *p)
{
	struct recover *r = p->r;
	json_t *failures;

	if (r->stage != RECOVER_INSTALLED && !install_plan(p))
		return;
	json_put_bool(r->plan, "installed", true);
	if (!store_plan(p) || !replace_update_tokens(r, false) || !replace_prepare_places(p) ||
	    !recover_read_config(r, r->daemon))
		return;
	failures = json_array();
	replace_disks(p, failures);
	store_plan(p); /* with the states, which a repeat reports again */
	if (r->cfg)
		record_old_copies(p);
	if (r->cfg && !json_array_size(failures))
		replace_update_tokens(r, true);
	recover_end_serving(r, r->daemon, failures);
	r->error.cancelled = r->error.kind && p->cancelled;
	json_decref(failures);
}

bool replace_apply(struct recover *r, const struct replace_dialog *dialog)
{
	struct replacement p = { r, dialog };
	const int lock = lock_work(r);

	assert(r->stage == RECOVER_NEW || r->stage == RECOVER_INSTALLED);
	if (lock < 0)
		return false;
	if (r->stage == RECOVER_NEW) {
		json_t *random = recover_random_uuid();

		json_object_set_new(r->plan, "cloning",
				    json_sprintf(CONFIG_LOST "%.8s", json_string_value(random)));
		json_decref(random);
	}
	if (replace_decode(&p))
		apply_plan(&p);
	replace_free(&p);
	close(lock);
	return !r->error.kind;
}
