/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/outdated_hosts.h"

#include <stddef.h>
#include <stdio.h>

#include "target/runtime/base/hex.h"
#include "target/runtime/base/host_steps.h"
#include "target/runtime/base/json.h"
#include "target/admin/health/problem_list.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/outdated.h"

struct outdated_check {
	struct problem_list *problems;
	json_t *luns; /* for each initiator, an object with the names of its outdated LUNs */
};

static void note_lun(void *check, const struct host_device *d)
{
	const struct outdated_check *c = check;
	const char *initiator = d->session->nexus->initiator;

	if (!json_object_get(c->luns, initiator))
		json_object_set_new(c->luns, initiator, json_object());
	json_object_set_new(json_object_get(c->luns, initiator), lu_known(d->lu)->name,
			    json_true());
}

/* An admission covers all disks of a host, so its problem must show that there are more. */
static void name_other_luns(char *text, size_t size, json_t *luns, const char *lun)
{
	const char *name, *first = NULL;
	size_t others = 0;
	json_t *unused;

	json_object_foreach(luns, name, unused) {
		if (strcmp(name, lun) != 0 && !others++)
			first = name;
	}
	if (others > 1)
		(void)snprintf(text, size, "; its devices for %s and %zu more are outdated, too",
			       first, others - 1);
	else if (others)
		(void)snprintf(text, size, "; its device for %s is outdated, too", first);
}

static void raise_outdated(const struct outdated_check *c, const struct host_device *d)
{
	const bool other_disk = d->in_use == DEVICE_OTHER_DISK;
	const struct lu_ident *id = lu_known(d->lu);
	struct problem problem = { PROBLEM_HOST_OUTDATED, d->session->nexus->initiator,
				   .critical = d->refused, .lun = id->name };
	char naa[2 * LU_NAA_LEN + 1], line[PROBLEM_TEXT_MAX], others[PROBLEM_TEXT_MAX] = "";

	if (other_disk) {
		problem.kind = PROBLEM_HOST_OUTDATED_NUMBER;
	} else {
		hex_put(naa, id->naa, lu_naa_len(id->naa));
		(void)snprintf(line, sizeof(line),
			       HOST_FLUSH_MAP " " HOST_DELETE_PATHS " && " HOST_RESCAN, naa, naa);
		problem.command =
			(struct problem_command){ "create a new device, on a Linux host", line };
	}
	name_other_luns(others, sizeof(others), json_object_get(c->luns, problem.subject),
			id->name);
	problem_raise(c->problems, &problem,
		      "%s uses a device for LUN %u (%s) that %s; its writes %s refused%s",
		      problem.subject, d->lun, id->name,
		      other_disk ? "was created for another disk" : "is older than the disk's data",
		      d->refused ? "were" : "will be", others);
}

/* A host has one problem: of its first device with a refused write, or else of its first. */
static void check_device(void *check, const struct host_device *d)
{
	const struct outdated_check *c = check;
	struct problem_list *problems = c->problems;
	const char *initiator = d->session->nexus->initiator;
	struct problem *earlier = problem_list_find(problems, PROBLEM_HOST_OUTDATED, initiator);

	if (!earlier) {
		raise_outdated(c, d);
	} else if (d->refused && !earlier->critical) {
		const ptrdiff_t place = earlier - problems->items;

		raise_outdated(c, d);
		if (!problems->incomplete)
			problems->items[place] = problems->items[--problems->count];
	}
}

void outdated_hosts_check(struct problem_list *problems)
{
	struct outdated_check check = { problems, json_object() };

	outdated_each_in_use(note_lun, &check);
	outdated_each_in_use(check_device, &check);
	json_decref(check.luns);
}

struct lu_hosts {
	const struct lu *lu;
	json_t *names;
};

static void add_name(void *hosts, const char *initiator)
{
	const struct lu_hosts *h = hosts;

	if (!json_has_text(h->names, initiator))
		json_array_append_new(h->names, json_text(initiator));
}

static void add_user(void *hosts, const struct host_device *d)
{
	if (d->lu == ((const struct lu_hosts *)hosts)->lu)
		add_name(hosts, d->session->nexus->initiator);
}

json_t *outdated_hosts_of(const struct lu *lu)
{
	struct lu_hosts hosts = { lu, json_array() };

	if (backend_busy(lu->be)) /* another gateway may have a newer list */
		return hosts.names;
	outdated_each_host(lu, add_name, &hosts);
	outdated_each_in_use(add_user, &hosts);
	return hosts.names;
}
