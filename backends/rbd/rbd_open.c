/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opens, creates, enlarges and closes an image. While it is opened or closed, operations on a
 * cluster that does not answer end after some seconds. I/O waits for as long as it takes, because
 * an I/O that timed out may still be carried out later.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "backends/rbd/rbd.h"

typedef unsigned long long ull;

/* Seconds. */
#define OPEN_LIMIT  "10"
#define CLOSE_LIMIT "5"
#define NO_LIMIT    "0"

/*
 * What we ask of the libraries, whatever ceph.conf says. A pool or an image can have options of its
 * own, which win; with `must` such an image is not served.
 */
static const struct ceph_setting settings[] = {
	{ "rbd_cache", "false", "a write in librbd's cache is lost when this server dies" },
	{ "rbd_persistent_cache_mode", "disabled",
	  "a write in a cache of this server is not safe" },
	{ FENCE_OPTION, "true", "a server that died must be fenced" },
	{ "rbd_non_blocking_aio", "true", "a hung cluster would delay other disks" },
	{ "client_mount_timeout", "5", NULL },
	{ "rados_mon_op_timeout", OPEN_LIMIT, NULL },
	{ "rados_osd_op_timeout", OPEN_LIMIT, NULL },
	/*
	 * Four threads share the work evenly, but an I/O then costs 1.4 to 1.6 times the CPU time.
	 * A single server has a client for each image, so idle images would get them, too.
	 */
	{ "librados_thread_count", "1", NULL },
	/*
	 * Beyond these limits librados stops its only thread, so a stalled pool would stop the
	 * images of other pools. The daemon limits its I/O itself.
	 */
	{ "objecter_inflight_ops", "16777216", NULL },
	{ "objecter_inflight_op_bytes", "1099511627776", NULL },
};
enum { SETTINGS = sizeof(settings) / sizeof(settings[0]) };

/* ---- the cluster ----------------------------------------------------------------------------- */

static int cluster_connect(struct image *m, const struct backend_options *o)
{
	const struct ceph_place at = {
		.conf = o->ceph_conf,
		.user = o->user,
		.pool = o->pool,
		.space = o->rbd_namespace,
		.settings = settings,
		.nsettings = SETTINGS,
	};
	char why[sizeof(m->be->errbuf)];
	int r;

	if (m->gateways) {
		r = rbd_client_get(m->ceph, &at, &m->client, &m->pool, why, sizeof(why));
		m->cluster = m->client ? rbd_client_cluster(m->client) : NULL;
	} else {
		r = ceph_connect(m->ceph, &at, &m->cluster, &m->pool, why, sizeof(why));
	}

	return r ? backend_fail(m->be, r, "%s", why) : 0;
}

/* While the image is served, its I/O has no limit. */
static void limit_set(const struct image *m, const char *seconds)
{
	if (!m->client)
		m->ceph->rados_conf_set(m->cluster, "rados_osd_op_timeout", seconds);
}

/* ---- the image ------------------------------------------------------------------------------- */

static void created_put(const struct ceph *c, rbd_image_t image)
{
	char id[IMAGE_ID_MAX], record[CREATED_MAX];

	if (c->rbd_get_id(image, id, sizeof(id)) < 0)
		return;
	(void)snprintf(record, sizeof(record), CREATED_FORMAT, id);
	c->rbd_metadata_set(image, CREATED_KEY, record);
}

void image_set_created(const struct ceph *c, rados_ioctx_t pool, const char *name)
{
	rbd_image_t image = NULL;

	if (c->rbd_open(pool, name, &image, NULL) < 0)
		return;
	created_put(c, image);
	c->rbd_close(image);
}

static int image_create(struct image *m, const struct backend_options *o)
{
	int order = 0, r;

	if (o->existing || m->checking)
		return backend_fail(m->be, -ENOENT,
				    "there is no image %s, but this LUN was served before: is it "
				    "the right cluster? No empty disk is created instead",
				    m->label);
	if (!o->size)
		return backend_fail(m->be, -ENOENT,
				    "there is no image %s (give a size to create it)", m->label);
	if (m->readonly)
		return backend_fail(m->be, -ENOENT,
				    "there is no image %s, and a read-only LUN does not create it",
				    m->label);
	r = m->ceph->rbd_create(m->pool, o->image, o->size, &order);
	if (r < 0 && r != -EEXIST)
		return backend_fail(m->be, r, "cannot create the image %s: %s", m->label,
				    strerror(-r));
	/* librbd takes the lock for it, which gateways must get only by their own rules. */
	if (r >= 0 && !o->gateways)
		image_set_created(m->ceph, m->pool, o->image);
	m->created = r >= 0 && o->gateways;
	return 0;
}

/* By the id, or with NULL by the name. Without a watch librbd also refuses writes. */
static int handle_open(struct image *m, const char *id, bool watch)
{
	const struct ceph *c = m->ceph;
	const char *what = id ? id : m->image_name;
	int (*open)(rados_ioctx_t, const char *, rbd_image_t *, const char *) =
		id ? (watch ? c->rbd_open_by_id : c->rbd_open_by_id_read_only)
		   : (watch ? c->rbd_open : c->rbd_open_read_only);
	int r;

	if (m->image)
		c->rbd_close(m->image);
	r = open(m->pool, what, &m->image, NULL);
	if (r < 0)
		m->image = NULL;
	/* Images of format 1 have no id. */
	if (r < 0 || c->rbd_get_id(m->image, m->be->image_id, IMAGE_ID_MAX) < 0)
		m->be->image_id[0] = '\0';
	return r < 0 ? r : 0;
}

/*
 * A read-only LUN needs a watch, too: only that keeps `rbd rm` from removing its image, and tells
 * of changes. But a watch needs the capability to write, and with one librbd takes the exclusive
 * lock for reading an image with a journal.
 */
static int image_open_as(struct image *m, const char *id)
{
	uint64_t features = 0;
	int r = handle_open(m, id, !m->to_write && !m->checking);

	if (!m->readonly || m->to_write || m->checking)
		return r;
	m->polled = ceph_denied(r) || (!r && m->ceph->rbd_get_features(m->image, &features) >= 0 &&
				       features & RBD_FEATURE_JOURNALING);
	return m->polled ? handle_open(m, id, false) : r;
}

static int image_find(struct image *m, const struct backend_options *o)
{
	int r = image_open_as(m, NULL);

	if (o->image_id[0] && r != -ETIMEDOUT && strcmp(m->be->image_id, o->image_id) != 0) {
		r = image_open_as(m, o->image_id);
		if (r == -ENOENT)
			return backend_fail(
				m->be, -ENODEV,
				"the image that was served before as %s (id %s) does not exist any "
				"more. To serve another one, %s",
				m->label, o->image_id,
				o->gateways
					? "take the LUN offline on all gateways and use "
					  "'holdfast cluster redefine'"
					: "use 'holdfast lun offline' and 'holdfast lun online'");
		if (r == -EROFS)
			return backend_fail(
				m->be, r,
				"the image that was served before as %s (id %s) is the source of "
				"an 'rbd migration'. To serve its target, take the LUN offline on "
				"all gateways and use 'holdfast cluster redefine'",
				m->label, o->image_id);
	} else if (r == -ENOENT) {
		r = image_create(m, o);
		if (r)
			return r;
		r = image_open_as(m, NULL);
	}
	if (!r)
		return 0;
	if (r == -ETIMEDOUT)
		return backend_fail(m->be, r, "the OSDs with the image %s do not answer", m->label);
	if (ceph_denied(r))
		return backend_fail(m->be, r,
				    "cannot open the image %s: %s (expected a user with the "
				    "capabilities mon 'profile rbd' and osd 'profile rbd pool=%s')",
				    m->label, strerror(-r), o->pool);
	return backend_fail(m->be, r, "cannot open the image %s: %s", m->label, strerror(-r));
}

/* A boolean as Ceph reads it (strict_strtob): 1 or 0; -1 if it is none. */
static int boolean_of(const char *text)
{
	char *end;
	const long n = strtol(text, &end, 10);

	if (!strcasecmp(text, "true") || !strcasecmp(text, "false"))
		return !strcasecmp(text, "true");
	return *text && !*end ? n != 0 : -1;
}

/* Whether an option of a pool or an image undoes a setting that we need. */
static bool overrides(const struct image *m, const rbd_config_option_t *o,
		      const struct ceph_setting *s)
{
	if (!s->must || o->source == RBD_CONFIG_SOURCE_CONFIG || strcmp(o->name, s->name) != 0 ||
	    ((m->gateways || m->checking) && !strcmp(s->name, FENCE_OPTION)))
		return false;
	/* librbd ignores a value that it cannot read. */
	if (boolean_of(s->value) >= 0)
		return boolean_of(o->value) == !boolean_of(s->value);
	return strcmp(o->value, s->value) != 0;
}

/* Whether a pool or the image has options that we cannot serve with. */
static int options_check(struct image *m)
{
	const struct ceph *c = m->ceph;
	rbd_config_option_t *list = NULL, *more;
	int n = 128, room, r;

	do {
		room = n;
		more = realloc(list, (size_t)room * sizeof(*list));
		if (!more) {
			free(list);
			return -ENOMEM;
		}
		list = more;
		r = c->rbd_config_image_list(m->image, list, &n);
	} while (r == -ERANGE && n > room);
	if (r < 0) {
		free(list);
		return backend_fail(m->be, r, "cannot read the options of the image %s: %s",
				    m->label, strerror(-r));
	}
	for (int i = 0; i < n && !r; i++)
		for (unsigned k = 0; k < SETTINGS && !r; k++)
			if (overrides(m, &list[i], &settings[k]))
				r = backend_fail(
					m->be, -EINVAL, "%s %s sets %s = %s (expected %s: %s)",
					list[i].source == RBD_CONFIG_SOURCE_POOL ? "the pool of"
										 : "the image",
					m->label, list[i].name, list[i].value, settings[k].value,
					settings[k].must);
	c->rbd_config_image_list_cleanup(list, n);
	free(list);
	return r;
}

/* Of several gateways another one may have made it larger, with a later configuration. */
static bool may_be_larger(const struct image *m)
{
	return m->checking || (m->gateways && m->seize(m->seize_arg));
}

/* Compares the size with the configured one. Only image_grow() changes that of an image. */
static int size_check(struct image *m, uint64_t size)
{
	if (m->want_size && size != m->want_size &&
	    !(size > m->want_size && (m->existing || may_be_larger(m))))
		return backend_fail(m->be, -EINVAL,
				    "the image %s has %llu bytes, not its size of %llu (expected "
				    "that, or no size: the whole image is served)",
				    m->label, (ull)size, (ull)m->want_size);
	if (!size || size % m->block_size)
		return backend_fail(
			m->be, -EINVAL,
			"the image %s has %llu bytes (expected whole blocks of %u bytes)", m->label,
			(ull)size, m->block_size);
	return 0;
}

int image_rollback_intent(const struct ceph *c, rbd_image_t image, struct rollback_intent *out)
{
	char text[256], *end;
	size_t size = sizeof(text);
	const int r = c->rbd_metadata_get(image, ROLLBACK_KEY, text, &size);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (strncmp(text, "1 ", 2) != 0)
		return -EBADMSG;
	out->size = strtoull(text + 2, &end, 10);
	if (*end != ' ' || strlen(end + 1) >= sizeof(out->snapshot))
		return -EBADMSG;
	memcpy(out->snapshot, end + 1, strlen(end + 1) + 1);
	return 1;
}

/* A configuration stays valid meanwhile, with the size that the image will have. */
static int rollback_check(struct image *m, uint64_t *size)
{
	struct rollback_intent intent;
	const int r = m->taken ? 0 : image_rollback_intent(m->ceph, m->image, &intent);

	if (r < 0)
		return backend_fail(m->be, r == -EBADMSG ? -EINVAL : r,
				    "cannot read %s in the metadata of the image %s: %s",
				    ROLLBACK_KEY, m->label, strerror(-r));
	if (r && !m->to_write)
		return backend_fail(
			m->be, -ERESTART,
			"its rollback to snapshot %s has not ended: take the LUN offline%s, and "
			"repeat that ('holdfast snapshot rollback' or 'holdfast backup restore')",
			intent.snapshot, m->gateways ? " on all gateways" : "");
	if (r)
		*size = intent.size;
	return 0;
}

static int caps_read(struct image *m, struct io_caps *caps)
{
	const struct ceph *c = m->ceph;
	uint64_t features = 0, flags = 0, size = 0;
	int r = c->rbd_get_features(m->image, &features);

	r = r < 0 ? r : c->rbd_get_flags(m->image, &flags);
	r = r < 0 ? r : c->rbd_get_size(m->image, &size);
	if (r < 0)
		return backend_fail(m->be, r, "cannot read the properties of the image %s: %s",
				    m->label, strerror(-r));
	r = rollback_check(m, &size);
	if (r)
		return r;
	if ((!m->readonly || m->to_write) && !(features & RBD_FEATURE_EXCLUSIVE_LOCK))
		return backend_fail(
			m->be, -EINVAL,
			"the image %s has no exclusive lock, so two servers could write "
			"to it: rbd feature enable %s exclusive-lock",
			m->label, m->label);
	m->fast_diff = features & RBD_FEATURE_FAST_DIFF && !(flags & RBD_FLAG_FAST_DIFF_INVALID);
	*caps = backend_image_caps(size, m->readonly);
	return size_check(m, size);
}

/* ---- changes of its size --------------------------------------------------------------------- */

/*
 * The image's properties have changed. On a thread of librbd, where even rbd_get_size() would wait
 * for the operation that has changed them, and that operation for this call.
 */
static void updated(void *arg)
{
	image_changed(arg);
}

int image_grow(struct backend *be, uint64_t size)
{
	struct image *m = be->priv;
	uint64_t has, want;
	int r = m->ceph->rbd_get_size(m->image, &has);

	if (r < 0)
		return backend_fail(be, r, "cannot read the size of the image %s: %s", m->label,
				    strerror(-r));
	want = size ? size : has;
	if (want < be->caps.size)
		return backend_fail(
			be, -EINVAL,
			"the image %s has %llu bytes now, and hosts were told of %llu; a "
			"disk that is served does not get smaller",
			m->label, (ull)want, (ull)be->caps.size);
	if (has > want && (size == m->want_size || may_be_larger(m)))
		want = has;
	if (has > want)
		return backend_fail(
			be, -EINVAL,
			"the image %s has %llu bytes, more than its size of %llu; leave "
			"out size to serve all of it",
			m->label, (ull)has, (ull)want);
	if (want % m->block_size)
		return backend_fail(be, -EINVAL, "%llu bytes are no whole number of %u-byte blocks",
				    (ull)want, m->block_size);
	r = has < want ? m->ceph->rbd_resize(m->image, want) : 0;
	if (r < 0)
		return backend_fail(be, r, "the image %s cannot get %llu bytes: %s", m->label,
				    (ull)want, strerror(-r));
	m->want_size = size;
	__atomic_store_n(&be->caps.size, want, __ATOMIC_RELEASE);
	return 0;
}

/* ---- open and close -------------------------------------------------------------------------- */

static struct image *image_new(struct backend *be, const struct backend_options *o)
{
	const char *space = o->rbd_namespace ? o->rbd_namespace : "";
	size_t len = strlen(o->pool) + strlen(space) + strlen(o->image) + 3;
	struct image *m = calloc(1, sizeof(*m) + len + strlen(space) + 1);

	if (!m)
		return NULL;
	m->be = be;
	m->want_size = o->size;
	m->existing = o->existing;
	m->block_size = o->block_size;
	m->readonly = o->readonly;
	m->to_write = o->to_write;
	m->gateways = o->gateways ? strdup(o->gateways) : NULL;
	snprintf(m->gateway, sizeof(m->gateway), "%s", o->gateway ? o->gateway : "");
	m->in_handover = o->in_handover;
	m->seize = o->seize;
	m->lease = o->lease;
	m->seize_arg = o->seize_arg;
	snprintf(m->name, sizeof(m->name), "%s", o->name ? o->name : "");
	snprintf(m->label, len, "%s/%s%s%s", o->pool, space, *space ? "/" : "", o->image);
	m->image_name = m->label + strlen(m->label) - strlen(o->image);
	m->space = memcpy(m->label + len, space, strlen(space) + 1);
	return m;
}

/* We have the lock: its size is final, and the image can be used. */
static int image_settle(struct image *m)
{
	struct backend *be = m->be;
	struct io_caps caps;
	int r = 0;

	if (m->created)
		created_put(m->ceph, m->image);
	m->created = false;
	/* First, so that no change of its size is missed. */
	if (!m->updates)
		r = m->ceph->rbd_update_watch(m->image, &m->update_handle, updated, m);
	if (r < 0)
		return backend_fail(be, r, "cannot watch the image %s: %s", m->label, strerror(-r));
	m->updates = true;
	r = caps_read(m, &caps);
	if (r)
		return r;
	if (be->caps.size != caps.size)
		return backend_fail(be, -ESTALE,
				    "the image %s changed its size while it was opened", m->label);
	be->caps = caps;
	r = image_io_prepare(m);
	if (r)
		return backend_fail(be, r, "cannot read the layout of the image %s: %s", m->label,
				    strerror(-r));
	__atomic_store_n(&be->data_pool, m->ceph->rbd_get_data_pool_id(m->image), __ATOMIC_RELAXED);
	limit_set(m, NO_LIMIT);
	r = image_watch(m);
	if (r)
		return backend_fail(be, r, "cannot start a thread for the image %s: %s", m->label,
				    strerror(-r));
	be->about.engine = "librbd";
	snprintf(be->about.text, sizeof(be->about.text), "engine=librbd image=%.80s", m->label);
	return 0;
}

/* The state "offline" is for what an administrator took offline. */
static int not_shut_out(struct backend *be, int r)
{
	return r != -ESHUTDOWN ? r
			       : backend_fail(be, -EACCES,
					      "Ceph refuses this server: its address is on the "
					      "blocklist (see `ceph osd blocklist ls`)");
}

/* Opens the image, and checks whether it can be served. Takes no lock. */
static int image_inspect(struct image *m, const struct backend_options *o)
{
	int r = image_find(m, o);

	r = r ? r : options_check(m);
	r = r ? r : caps_read(m, &m->be->caps);
	/* Setting the watch has proved the capabilities for the image's own pool. */
	return r ? r
		 : image_access(m, m->to_write || m->checking, m->be->errbuf,
				sizeof(m->be->errbuf));
}

int image_check(const struct ceph *c, rados_ioctx_t pool, rados_t cluster,
		const struct backend_options *o, char *why, size_t size)
{
	struct backend be = { .errbuf = "out of memory" };
	struct image *m = image_new(&be, o);
	int r = -ENOMEM;

	if (m) {
		m->ceph = c;
		m->cluster = cluster;
		m->pool = pool;
		m->checking = true;
		r = image_inspect(m, o);
		if (m->image)
			c->rbd_close(m->image);
		free(m->gateways);
		free(m);
	}
	if (r)
		snprintf(why, size, "%s", be.errbuf);
	return r;
}

static int open_once(struct backend *be, const struct backend_options *o, bool taken)
{
	struct image *m = image_new(be, o);
	int r;

	if (!m)
		return -ENOMEM;
	be->priv = m;
	m->taken = taken;
	m->ceph = ceph_load(be->errbuf, sizeof(be->errbuf));
	r = m->ceph ? cluster_connect(m, o) : -ENOPKG;
	if (!r)
		image_lock_prepare(m);
	r = r ? r : image_inspect(m, o);
	r = r ? r : m->readonly ? 0 : image_lock(m);
	r = r || taken ? r : image_settle(m);
	/* A new client gets the capabilities and the key that the user has now. */
	if ((r == -ESHUTDOWN || ceph_denied(r)) && m->client)
		rbd_client_fenced(m->client);
	r = not_shut_out(be, r);
	if (r && (taken || r != -EWOULDBLOCK))
		image_close(be);
	return r;
}

/* The shared client may be older than the capabilities. `lun add` goes by this result. */
int image_open(struct backend *be, const struct backend_options *o)
{
	const int r = open_once(be, o, false);

	return o->gateways && ceph_denied(r) ? open_once(be, o, false) : r;
}

int image_open_locked(struct backend *be, const struct backend_options *o)
{
	const int r = open_once(be, o, true);

	if (!r)
		limit_set(be->priv, NO_LIMIT);
	return r;
}

int image_retry(struct backend *be)
{
	struct image *m = be->priv;
	int r = image_lock(m);

	return not_shut_out(be, r ? r : image_settle(m));
}

void image_close(struct backend *be)
{
	struct image *m = be->priv;
	const struct ceph *c = m->ceph;

	if (m->cluster)
		limit_set(m, CLOSE_LIMIT);
	image_unwatch(m);
	while (atomic_load(&m->borrowed))
		usleep(1000);
	if (m->updates)
		c->rbd_update_unwatch(m->image, m->update_handle);
	image_unlocking(m);
	if (m->image)
		c->rbd_close(m->image);
	image_unwatched(m);
	if (m->pool)
		c->rados_ioctx_destroy(m->pool);
	if (m->cluster && !m->client)
		c->rados_shutdown(m->cluster);
	rbd_client_put(m->client);
	fence_check_free(m->fence_check);
	free(m->gateways);
	free(m);
}
