/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/init/drive.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backends/label.h"
#include "backends/store.h"
#include "target/config/config_look.h"
#include "target/config/config_text.h"
#include "target/runtime/base/min.h"
#include "target/tools/init/devices.h"
#include "target/tools/init/server_use.h"
#include "target/tools/init/udev_rule.h"

enum { ERASED_BYTES = 4 << 20 }; /* at each end of the disk, where hosts look for signatures */

/* ---- the key --------------------------------------------------------------------------------- */

json_t *drive_offset_json(uint64_t data_offset)
{
	char text[TEXT_SIZE_MAX];

	return data_offset ? json_string(schema_size_text(data_offset, text, sizeof(text))) : NULL;
}

/* With `format: raw`, a file that has lost the key data_offset would serve the label as data. */
bool drive_set_offset(struct txn *t, const struct txn_lun *lun, uint64_t data_offset)
{
	json_t *value = drive_offset_json(data_offset);
	const struct txn_key keys[] = { { "data_offset", json_string_value(value) ?: "" },
					{ "format", "" } };
	const bool set =
		txn_set_keys(t, lun->map, &(struct txn_key){ NULL }, keys, data_offset ? 2 : 1);

	json_decref(value);
	return set;
}

/* ---- the plan -------------------------------------------------------------------------------- */

static bool plan_erasure(const struct config_lun *l, const struct config *c, struct txn_error *e)
{
	struct device_verdict v;
	const char *why = v.obstacle;

	if (l->readonly || l->raw || l->data_offset)
		return txn_fail(e, TXN_BAD_ARGUMENT,
				"--erase excludes the keys readonly, format and data_offset");
	if (device_examine_with_data(l->path, c, &v))
		why = server_use_with_lvm(device_at(l->path), c);
	return !why ||
	       txn_fail_field(e, TXN_BACKEND, "path", "%s is not erased, because %s", l->path, why);
}

static bool require_empty(const struct config_lun *l, const struct config *c, uint64_t data_offset,
			  struct txn_error *e)
{
	struct device_verdict v;

	if (!device_examine_with_data(l->path, c, &v)) {
		txn_fail_field(e, TXN_BACKEND, "path", "%s is not available, because %s", l->path,
			       v.obstacle);
		return txn_advise(e, "choose other storage, or end that use. --keep-data takes a "
				     "device as it is");
	}
	return device_is_empty(l->path, data_offset, &v) ||
	       txn_fail_field(e, TXN_REFUSED, "path", "%s is not empty: %s", l->path, v.obstacle);
}

static bool keeps_contents(const struct config_lun *l, const struct config *c,
			   enum drive_choice choice)
{
	if (choice != DRIVE_UNDECIDED)
		return choice == DRIVE_KEEP;
	return l->readonly || l->raw || l->data_offset ||
	       (c && device_was_served_as(l->path, c, l->name));
}

bool drive_plan(const struct config_lun *l, const struct config *c, enum drive_choice choice,
		struct drive_plan *plan, struct txn_error *e)
{
	struct device_verdict v;
	uint64_t found, offset;
	struct look f;

	*plan = (struct drive_plan){ .data_offset = l->data_offset };
	if (choice == DRIVE_ERASE && !plan_erasure(l, c, e))
		return false;
	if (!device_at(l->path))
		return true;
	if (!look_at(&(const struct config_lun){ .path = l->path }, &f))
		return txn_fail_field(e, TXN_BACKEND, "path", "%s does not answer", l->path);
	found = l->raw ? 0 : device_label_offset(l->path);
	/* A read-only device can be neither erased nor labelled, so there is nothing to choose. */
	if (f.dev.readonly || keeps_contents(l, c, choice)) {
		plan->data_offset = l->data_offset ?: found;
		return true;
	}
	offset = label_choose_offset(&f.dev, l->size);
	if (choice == DRIVE_UNDECIDED && !require_empty(l, c, found ? 0 : offset, e))
		return false;
	plan->erases = choice == DRIVE_ERASE;
	if (plan->erases && !device_is_empty(l->path, found ? 0 : offset, &v))
		(void)snprintf(plan->contents, sizeof(plan->contents), "%.127s", v.obstacle);
	plan->data_offset = found && !plan->erases ? found : offset;
	plan->writes_label = offset && (plan->erases || !found);
	plan->too_small = !plan->data_offset;
	return true;
}

json_t *drive_describe(const char *path, const struct drive_plan *plan)
{
	if (plan->writes_label)
		return json_sprintf(
			"%s %sgets a label, which hides the hosts' data from this server", path,
			plan->erases ? "is erased and " : "");
	if (plan->too_small)
		return json_sprintf("%s %sis too small for a label, so it is served bare", path,
				    plan->erases ? "is erased. It " : "");
	return NULL;
}

/* ---- writing --------------------------------------------------------------------------------- */

static int erase_ends(const struct store *s)
{
	const int mode = FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE;
	const uint64_t len = min_u64(ERASED_BYTES, s->size);

	return store_fallocate(s, mode, 0, len)
		       ?: store_fallocate(s, mode, s->size - len, len)
		       ?: (fdatasync(s->fd) ? -errno : 0);
}

static bool write_device(struct store_place place, int flags, bool erases, struct txn_error *e)
{
	struct store s;
	int err = store_open(&s, place, O_RDWR | flags, STORE_UNCHECKED);

	if (!err) {
		err = erases ? erase_ends(&s) : 0;
		if (!err && place.offset)
			err = label_write(s.fd, place.offset);
		close(s.fd);
		udev_settle(); /* it locks the device while it reads the new partition table */
	}
	return !err || txn_fail_field(e, TXN_BACKEND, "path", "cannot write to %s: %s", place.path,
				      strerror(-err));
}

bool drive_apply(const char *path, const struct drive_plan *plan, struct txn_error *e)
{
	const struct store_place place = { .path = path, .offset = plan->data_offset };

	return !(plan->writes_label || plan->erases) ||
	       write_device(place, O_EXCL, plan->erases, e);
}

/* ---- the repair ------------------------------------------------------------------------------ */

/* The daemon's own claim is no obstacle, because it never touches the margins. */
static bool check_not_reused(const struct config *c, const struct config_lun *l, bool force,
			     struct txn_error *e)
{
	static const char advice[] =
		"check the LUN's path and the data on the device. --force writes the label anyway";
	const char *use = server_use(device_at(l->path), c);
	struct device_verdict v;

	if (use)
		return txn_fail(e, TXN_REFUSED, "%s gets no label, because %s", l->path, use);
	if (force)
		return true;
	if (!device_is_bound(c, l))
		return txn_fail_advice(e, TXN_NEEDS_FORCE, advice,
				       "%s is not known as the device of LUN %s", l->path, l->name);
	return device_lacks_signature(l->path, &v) ||
	       txn_fail_advice(e, TXN_NEEDS_FORCE, advice, "%s may have been used otherwise: %s",
			       l->path, v.obstacle);
}

bool drive_relabel(const struct config *c, const struct config_lun *l,
		   const struct txn_options *options, struct txn_error *e)
{
	enum label_state state = LABEL_INTACT;
	struct store s;
	int err;

	if (!l->data_offset)
		return txn_fail_advice(
			e, TXN_REFUSED,
			"a disk gets a label when 'holdfast storage replace' moves it "
			"to another device",
			"LUN %s has no key data_offset, so it has had no label", l->name);
	if (!look_answers(l->path, LOOK_REFUSE_MS) || !device_at(l->path))
		return txn_fail(e, TXN_BACKEND, "%s is not a block device that answers", l->path);
	err = store_open(&s, config_place(l), O_RDONLY, STORE_STRICT);
	if (!err) {
		err = label_read_partition(s.fd, l->data_offset, &state);
		close(s.fd);
	}
	if (state == LABEL_FORMATTED && !options->force)
		return txn_fail_advice(
			e, TXN_NEEDS_FORCE,
			"check the disk on a host, or restore it. --force writes the "
			"label anyway",
			"the partition on %s was formatted", l->path);
	if (state == LABEL_FORMATTED)
		err = -ENODATA;
	if (err && err != -ENODATA && !(err == -ERANGE && options->force))
		return txn_fail(e, TXN_REFUSED, "%s: %s", l->path, store_error_text(err));
	if (err && !check_not_reused(c, l, options->force, e))
		return false;
	return !err || options->dry_run || write_device(config_place(l), 0, false, e);
}
