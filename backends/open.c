/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes, opens and closes a store with its filters. Opening is a separate step, which can be
 * repeated until it succeeds.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backends/impl.h"
#include "backends/trouble.h"

static const struct backend_ops *const backend_types[] = { &file_ops, &memory_ops, &null_ops,
							   &rbd_ops,  &tcmu_ops,   &backup_ops };
static const struct backend_ops *const filter_types[] = {
	&fault_ops, &delay_ops, &iolog_ops, &volatile_ops, &check_ops,
};

/* The options for opening a chain. The store at the bottom has them, with copies of all strings. */
struct backend_plan {
	struct backend_options o;
	char *filters;	       /* o.filters, to be split */
	uint64_t since, tried; /* ms: the first and the last try to lock it, after it was opened */
	struct backend_handover handover;
};

/* The strings in struct backend_options. */
static const size_t option_texts[] = {
	offsetof(struct backend_options, type),
	offsetof(struct backend_options, path),
	offsetof(struct backend_options, filters),
	offsetof(struct backend_options, name),
	offsetof(struct backend_options, pool),
	offsetof(struct backend_options, image),
	offsetof(struct backend_options, rbd_namespace),
	offsetof(struct backend_options, ceph_conf),
	offsetof(struct backend_options, user),
	offsetof(struct backend_options, gateway),
	offsetof(struct backend_options, handler),
	offsetof(struct backend_options, config),
	offsetof(struct backend_options, backing_dir),
	offsetof(struct backend_options, destination),
	offsetof(struct backend_options, version),
	offsetof(struct backend_options, overlay),
};
enum { OPTION_TEXTS = sizeof(option_texts) / sizeof(option_texts[0]) };

struct backend_space backend_space(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return (struct backend_space){
		.size = __atomic_load_n(&be->space.size, __ATOMIC_RELAXED),
		.free = __atomic_load_n(&be->space.free, __ATOMIC_RELAXED),
		.grow = __atomic_load_n(&be->space.grow, __ATOMIC_RELAXED),
		.dev = __atomic_load_n(&be->space.dev, __ATOMIC_RELAXED),
		.used = __atomic_load_n(&be->space.used, __ATOMIC_RELAXED),
	};
}

const struct io_caps *backend_caps(const struct backend *be)
{
	return &be->caps;
}

/* ---- make ------------------------------------------------------------------------------------ */

static const struct backend_ops *ops_find(const struct backend_ops *const *table, size_t n,
					  const char *name, size_t len)
{
	for (size_t i = 0; i < n; i++)
		if (strlen(table[i]->type) == len && !memcmp(table[i]->type, name, len))
			return table[i];
	return NULL;
}
#define OPS_FIND(table, name, len) ops_find(table, sizeof(table) / sizeof((table)[0]), name, len)

static const char **option_text(struct backend_options *o, unsigned i)
{
	return (const char **)((char *)o + option_texts[i]);
}

static void plan_free(struct backend_plan *p)
{
	for (unsigned i = 0; p && i < OPTION_TEXTS; i++)
		free((void *)(uintptr_t)*option_text(&p->o, i));
	free(p);
}

static struct backend_plan *plan_new(const struct backend_options *o)
{
	struct backend_plan *p = calloc(1, sizeof(*p));
	bool whole = p;

	if (!p)
		return NULL;
	p->o = *o;
	for (unsigned i = 0; i < OPTION_TEXTS; i++) {
		const char **text = option_text(&p->o, i);
		const char *from = *text;

		*text = from ? strdup(from) : NULL;
		whole &= !from || *text;
	}
	p->filters = (char *)(uintptr_t)p->o.filters;
	if (whole)
		return p;
	plan_free(p);
	return NULL;
}

/* Makes a member of the chain that wraps next (NULL: the store). */
static struct backend *link_new(const struct backend_ops *ops, struct backend *next)
{
	struct backend *be = calloc(1, sizeof(*be));

	if (!be)
		return NULL;
	be->ops = ops;
	be->next = next;
	be->busy = true;
	be->caps.align = 1;
	return be;
}

/* Makes the filters in list, the innermost (last) one first. Splits list into their arguments. */
static int filters_new(char *list, struct backend **be, char *err, size_t errlen)
{
	const struct backend_ops *ops;
	struct backend *outer;
	char *item, *colon;

	do {
		item = strrchr(list, '|');
		item = item ? item + 1 : list;
		colon = strchr(item, ':');
		ops = OPS_FIND(filter_types, item, colon ? (size_t)(colon - item) : strlen(item));
		if (!ops) {
			snprintf(err, errlen,
				 "no filter \"%.60s\" (expected fault, delay, log, volatile or "
				 "check)",
				 item);
			return -EINVAL;
		}
		outer = link_new(ops, *be);
		if (!outer) {
			snprintf(err, errlen, "out of memory");
			return -ENOMEM;
		}
		outer->args = colon && colon[1] ? colon + 1 : NULL;
		*be = outer;
		if (item > list)
			item[-1] = 0;
	} while (item > list);
	return 0;
}

int backend_new(const struct backend_options *o, struct backend **out, char *err, size_t errlen)
{
	const struct backend_ops *ops = OPS_FIND(backend_types, o->type, strlen(o->type));
	struct backend *be;
	int r;

	*out = NULL;
	assert(errlen);
	err[0] = 0;
	if (!ops) {
		snprintf(err, errlen,
			 "no backend \"%s\" (there are file, memory, null, rbd, tcmu, backup)",
			 o->type);
		return -EINVAL;
	}
	if (!is_power_of_two(o->block_size) || o->block_size < 512 || o->block_size > 65536) {
		snprintf(err, errlen, "block size %u is not a power of two from 512 to 65536",
			 o->block_size);
		return -EINVAL;
	}
	if (o->size % o->block_size || o->size > INT64_MAX) {
		snprintf(err, errlen, "size %llu is not a whole number of %u-byte blocks",
			 (unsigned long long)o->size, o->block_size);
		return -EINVAL;
	}
	be = link_new(ops, NULL);
	if (be)
		be->plan = plan_new(o);
	if (!be || !be->plan) {
		snprintf(err, errlen, "out of memory");
		free(be);
		return -ENOMEM;
	}
	be->data_offset = o->data_offset;
	r = o->filters && o->filters[0] ? filters_new(be->plan->filters, &be, err, errlen) : 0;
	if (r) {
		backend_close(be);
		return r;
	}
	*out = be;
	return 0;
}

/* ---- open ------------------------------------------------------------------------------------ */

/* Opens a member of the chain. The one that it wraps must be open. */
static int link_open(struct backend *be, const struct backend_options *o)
{
	int r;

	be->errbuf[0] = 0;
	be->caps = be->next ? be->next->caps : (struct io_caps){ 0 };
	be->caps.prompt = false;
	if (be->next)
		be->about = be->next->about;
	be->inherited = false;
	r = be->ops->open(be, o);
	if (be->handover)
		backend_handover_close(be->handover);
	if (r && !be->errbuf[0])
		snprintf(be->errbuf, sizeof(be->errbuf), "%s", strerror(-r));
	be->opened = !r || r == -EWOULDBLOCK;
	if (!be->opened)
		be->caps = (struct io_caps){ .align = 1 };
	assert(be->caps.align && is_power_of_two(be->caps.align));
	assert(r || be->caps.size);
	return r;
}

/*
 * We are called ten times a second. A daemon that ends releases the lock soon, but another server
 * may have it for days.
 */
static bool lock_due(struct backend_plan *p)
{
	enum { SOON_MS = 10000, LATER_MS = 1000 };
	const uint64_t now = reactor_now_ms();

	if (!p->since)
		p->since = now;
	if (now > p->since + SOON_MS && now < p->tried + LATER_MS)
		return false;
	p->tried = now;
	return true;
}

/*
 * Opens the store at the bottom, or tries again to get its lock. If it has changed since the last
 * try, closes it, so that the next try begins again.
 */
static int bottom_open(struct backend *be)
{
	int r;

	if (!be->opened) {
		be->plan->since = 0;
		return link_open(be, &be->plan->o);
	}
	assert(be->ops->retry);
	if (be->ops->retry_costs && !lock_due(be->plan))
		return -EWOULDBLOCK; /* be->errbuf still says who has it */
	r = be->ops->retry(be);
	if (r && r != -EWOULDBLOCK) {
		be->ops->close(be);
		be->opened = false;
		be->caps = (struct io_caps){ .align = 1 };
	}
	return r;
}

/*
 * Opens the filters from the innermost one to be. bottom is open. *failed gets the one that fails.
 */
static int filters_open(struct backend *be, struct backend *bottom, struct backend **failed)
{
	for (struct backend *p, *end = bottom; end != be; end = p) {
		struct backend_options o = bottom->plan->o;
		int r;

		for (p = be; p->next != end; p = p->next)
			;
		o.filters = p->args;
		r = p->opened ? 0 : link_open(p, &o);
		if (r) {
			*failed = p;
			return r;
		}
	}
	return 0;
}

int backend_try(struct backend *be)
{
	struct backend *bottom = be, *failed;
	int r = 0;

	while (bottom->next)
		bottom = bottom->next;
	failed = bottom;
	if (__atomic_load_n(&bottom->busy, __ATOMIC_ACQUIRE) && !bottom->ready)
		r = bottom_open(bottom);
	bottom->ready = !r;
	if (!r)
		r = filters_open(be, bottom, &failed);
	if (r) {
		if (failed != be)
			memcpy(be->errbuf, failed->errbuf, sizeof(be->errbuf));
		/* The properties of the store may be known. Show them at the filters, too. */
		for (struct backend *p = be; p != bottom; p = p->next)
			if (!p->opened)
				p->caps = bottom->caps;
	}
	return r;
}

void backend_use(struct backend *be)
{
	/* The innermost first: when the outermost one is in use, all are. */
	for (struct backend *end = NULL, *p; end != be; end = p) {
		for (p = be; p->next != end; p = p->next)
			;
		__atomic_store_n(&p->busy, false, __ATOMIC_RELEASE);
	}
}

static struct backend *bottom_of(struct backend *be)
{
	while (be->next)
		be = be->next;
	return be;
}

bool backend_has_mark(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return be->ops->mark_get;
}

bool backend_is_migrating(struct backend *be)
{
	be = bottom_of(be);
	return be->opened && be->ops->is_migrating && be->ops->is_migrating(be);
}

ssize_t backend_mark_get(struct backend *be, char *text, size_t size, uint64_t *id)
{
	be = bottom_of(be);
	return be->opened ? be->ops->mark_get(be, text, size, id) : -ENODATA;
}

int backend_mark_put(struct backend *be, const char *text)
{
	be = bottom_of(be);
	return be->opened ? be->ops->mark_put(be, text) : -ENODEV;
}

/* Not through filters: they may have data that the file lacks. */
int backend_reflink(struct backend *be, int fd, uint64_t off, uint64_t len)
{
	if (!be->ops->reflink)
		return -EOPNOTSUPP;
	return backend_busy(be) ? -EBUSY : be->ops->reflink(be, fd, off, len);
}

uint64_t backend_reflink_span(struct backend *be, uint64_t off, uint64_t len)
{
	return be->ops->reflink_span && !backend_busy(be) ? be->ops->reflink_span(be, off, len) : 0;
}

int backend_stat(struct backend *be, const char *path, struct stat *st)
{
	be = bottom_of(be);
	if (be->ready && be->ops->status)
		return be->ops->status(be, path, st);
	return stat(path, st) ? -errno : 0;
}

int backend_grow(struct backend *be, uint64_t size)
{
	struct backend *bottom = bottom_of(be);
	int r;

	bottom->errbuf[0] = '\0';
	r = !bottom->ops->grow ? backend_fail(bottom, -EOPNOTSUPP, "a disk in %s cannot grow",
					      bottom->ops->type)
			       : bottom->ops->grow(bottom, size);
	for (struct backend *p = be; p != bottom; p = p->next) {
		if (r)
			memcpy(p->errbuf, bottom->errbuf, sizeof(p->errbuf));
		else
			__atomic_store_n(&p->caps.size, bottom->caps.size, __ATOMIC_RELEASE);
	}
	return r;
}

void backend_unuse(struct backend *be)
{
	for (; be; be = be->next)
		__atomic_store_n(&be->busy, true, __ATOMIC_RELEASE);
}

int backend_retry(struct backend *be)
{
	int r = backend_try(be);

	if (!r)
		backend_use(be);
	return r;
}

void backend_drop(struct backend *be)
{
	/* Problems that file_watch.c found in the old store. */
	const uint64_t seen = TROUBLE_BIT(TROUBLE_HUNG) | TROUBLE_BIT(TROUBLE_SHRUNK) |
			      TROUBLE_BIT(TROUBLE_DELETED) | TROUBLE_BIT(TROUBLE_MOVED) |
			      TROUBLE_BIT(TROUBLE_REPLACED) | TROUBLE_BIT(TROUBLE_IMAGE) |
			      TROUBLE_BIT(TROUBLE_SHARED) | TROUBLE_BIT(TROUBLE_FENCED) |
			      TROUBLE_BIT(TROUBLE_INACCESSIBLE) | TROUBLE_BIT(TROUBLE_ODD_SIZE);

	for (; be; be = be->next) {
		assert(__atomic_load_n(&be->busy, __ATOMIC_ACQUIRE));
		if (be->opened)
			be->ops->close(be);
		be->opened = be->ready = false;
		be->caps = (struct io_caps){ .align = 1 };
		__atomic_store_n(&be->outdated, false, __ATOMIC_RELAXED);
		__atomic_fetch_and(&be->troubles, ~seen, __ATOMIC_RELAXED);
	}
}

int backend_open(const struct backend_options *o, struct backend **out, char *err, size_t errlen)
{
	int r = backend_new(o, out, err, errlen);

	if (r)
		return r;
	r = backend_retry(*out);
	if (r)
		snprintf(err, errlen, "%s", (*out)->errbuf);
	if (r && r != -EWOULDBLOCK) {
		backend_close(*out);
		*out = NULL;
	}
	return r;
}

void backend_existing(struct backend *be, bool existing)
{
	while (be->next)
		be = be->next;
	be->plan->o.existing = existing;
}

void backend_bind(struct backend *be, const char id[IMAGE_ID_MAX])
{
	while (be->next)
		be = be->next;
	memcpy(be->plan->o.image_id, id, IMAGE_ID_MAX);
}

bool backend_is_outdated(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return __atomic_load_n(&be->outdated, __ATOMIC_ACQUIRE);
}

const char *backend_image_id(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return be->image_id;
}

int64_t backend_data_pool(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return __atomic_load_n(&be->data_pool, __ATOMIC_RELAXED);
}

int backend_clear_error(struct backend *be)
{
	int err = 0;

	for (; be && !err; be = be->next)
		if (be->ops->clear_error && !__atomic_load_n(&be->busy, __ATOMIC_ACQUIRE))
			err = be->ops->clear_error(be);
	return err;
}

void backend_close(struct backend *be)
{
	struct backend *next;

	if (be)
		backend_inherit_end(be);
	for (; be; be = next) {
		next = be->next;
		if (be->opened)
			be->ops->close(be);
		if (be->handover)
			backend_handover_close(be->handover);
		plan_free(be->plan);
		free(be);
	}
}

/* ---- handover -------------------------------------------------------------------------------- */

const char *backend_handover_obstacle(const struct backend *be)
{
	if (trouble_is_set(be, TROUBLE_EXCHANGED))
		return "its plugin has ended, and other files have the names of its image";
	for (; be; be = be->next)
		if (be->ops == &volatile_ops)
			return "the filter volatile would lose the data that is not flushed";
	return NULL;
}

struct backend_sync backend_sync_sample(struct backend *be)
{
	be = bottom_of(be);
	return be->ops->sync_sample ? be->ops->sync_sample(be) : (struct backend_sync){ 0 };
}

void backend_hurry(struct backend *be, struct io_req *io)
{
	be = bottom_of(be);
	if (be->ops->hurry)
		be->ops->hurry(be, io);
}

void backend_cancel_flushes(struct backend *be)
{
	be = bottom_of(be);
	if (be->ops->cancel_flushes)
		be->ops->cancel_flushes(be);
}

bool backend_rest(struct backend *be)
{
	be = bottom_of(be);
	return !be->ops->rest || be->ops->rest(be);
}

void backend_save(struct backend *be, bool at_rest, struct backend_handover *h)
{
	be = bottom_of(be);
	*h = BACKEND_HANDOVER_NONE;
	h->caps = be->caps;
	memcpy(h->image_id, be->image_id, IMAGE_ID_MAX);
	if (be->ops->save)
		be->ops->save(be, at_rest, h);
}

void backend_inherit(struct backend *be, struct backend_handover *h)
{
	struct backend_options *o;

	be = bottom_of(be);
	be->handover = &be->plan->handover;
	*be->handover = *h;
	h->fd = h->memory = h->observer = -1;
	backend_bind(be, h->image_id);
	o = &be->plan->o;
	/* The administrator may have enlarged a file, device or image already, or not. */
	if (o->size && o->size != h->caps.size && be->ops != &null_ops)
		o->size = o->path || o->image ? 0 : h->caps.size;
}

void backend_inherit_pass_on(struct backend *be, struct backend_handover *h)
{
	const struct backend_handover *own = bottom_of(be)->handover;

	h->observer = fcntl(__atomic_load_n(&own->observer, __ATOMIC_ACQUIRE), F_DUPFD_CLOEXEC, 0);
	h->error = __atomic_load_n(&own->error, __ATOMIC_ACQUIRE);
}

void backend_inherit_end(struct backend *be)
{
	struct backend_handover *h = bottom_of(be)->handover;

	if (!h || h->observer < 0)
		return;
	close(h->observer);
	h->observer = -1;
}

bool backend_is_inherited(const struct backend *be)
{
	while (be->next)
		be = be->next;
	return be->inherited;
}

void backend_handover_close(struct backend_handover *h)
{
	if (h->fd >= 0)
		close(h->fd);
	if (h->memory >= 0)
		close(h->memory);
	h->fd = h->memory = -1;
}
