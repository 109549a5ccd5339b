/* SPDX-License-Identifier: Apache-2.0 */
/* The backend `rbd`: its table of operations, and the disk label in an image's metadata. */
#include <string.h>

#include "backends/rbd/rbd.h"

#include "target/runtime/base/fnv.h"

static ssize_t image_mark_get(struct backend *be, char *text, size_t size, uint64_t *id)
{
	const struct image *m = be->priv;
	char name[64] = "";
	int r = m->ceph->rbd_get_id(m->image, name, sizeof(name));

	if (r < 0)
		return r;
	*id = fnv64_text(FNV64_START, name);
	r = m->ceph->rbd_metadata_get(m->image, MARK_KEY, text, &size);
	if (r < 0)
		return r == -ENOENT	 ? -ENODATA
		       : r == -ERANGE	 ? -EBADMSG
		       : r == -ESHUTDOWN ? -EACCES
					 : r;
	return (ssize_t)strlen(text);
}

static int image_mark_put(struct backend *be, const char *text)
{
	const struct image *m = be->priv;
	int r = m->ceph->rbd_metadata_set(m->image, MARK_KEY, text);

	return r < 0 ? r : 0;
}

static bool image_is_migrating(struct backend *be)
{
	const struct image *m = be->priv;
	uint64_t features = 0;

	return !m->ceph->rbd_get_features(m->image, &features) && features & RBD_FEATURE_MIGRATING;
}

const struct backend_ops rbd_ops = {
	.type = "rbd",
	.open = image_open,
	.close = image_close,
	.submit = image_submit,
	.retry = image_retry,
	.retry_costs = true,
	.clear_error = image_clear_error,
	.grow = image_grow,
	.mark_get = image_mark_get,
	.mark_put = image_mark_put,
	.is_migrating = image_is_migrating,
};
