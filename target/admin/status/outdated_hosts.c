/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/outdated_hosts.h"

#include <stdio.h>
#include <stdlib.h>

#include "target/runtime/base/hex.h"
#include "target/runtime/base/host_steps.h"
#include "target/runtime/base/json.h"
#include "target/admin/health/problem_list.h"
#include "target/admin/status/query.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/outdated.h"

/* A host has one problem, of the first of its devices that has gone furthest. */
struct outdated_host {
	char initiator[ISCSI_NAME_MAX + 1];
	struct outdated_use worst; /* without its session */
	json_t *luns;		   /* an object with the names of all its outdated LUNs */
};

struct outdated_hosts {
	struct outdated_host *v;
	unsigned n;
	bool incomplete;
	struct query_pr *prs;
	unsigned nprs;
};

/* NULL: out of memory. */
static struct outdated_host *host_of(struct outdated_hosts *all, const struct outdated_use *u)
{
	const char *initiator = u->session->nexus->initiator;
	struct outdated_host *h;

	for (unsigned i = all->n; i--;)
		if (!strcmp(all->v[i].initiator, initiator))
			return &all->v[i];
	h = reallocarray(all->v, all->n + 1, sizeof(*h));
	if (!h)
		return NULL;
	all->v = h;
	h += all->n++;
	*h = (struct outdated_host){ .worst = *u, .luns = json_object() };
	memcpy(h->initiator, initiator, strlen(initiator));
	return h;
}

static bool will_be_admitted(const struct outdated_hosts *all, const struct outdated_use *u)
{
	for (unsigned i = 0; u->verdict == DEVICE_OLD_DATA && i < all->nprs; i++)
		if (all->prs[i].lu == u->lu)
			return is_windows_cluster_node(u->session->nexus->initiator,
						       all->prs[i].pr);
	return false;
}

static void note_any(void *any, const struct outdated_use *)
{
	*(bool *)any = true;
}

static void note_device(void *hosts, const struct outdated_use *u)
{
	struct outdated_hosts *all = hosts;
	struct outdated_host *h;

	if (will_be_admitted(all, u))
		return;
	h = host_of(all, u);
	all->incomplete |= !h;
	if (!h)
		return;
	if (u->state > h->worst.state)
		h->worst = *u;
	json_object_set_new(h->luns, lu_known(u->lu)->name, json_true());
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

static void raise_outdated(struct problem_list *problems, const struct outdated_host *h)
{
	const struct outdated_use *u = &h->worst;
	const bool other_disk = u->verdict == DEVICE_OTHER_DISK, idle = u->state == DEVICE_IDLE;
	const struct lu_ident *id = lu_known(u->lu);
	struct problem problem = { idle ? PROBLEM_HOST_OUTDATED_IDLE : PROBLEM_HOST_OUTDATED,
				   h->initiator, .critical = u->state == DEVICE_REFUSED,
				   .lun = id->name };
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
	name_other_luns(others, sizeof(others), h->luns, id->name);
	problem_raise(problems, &problem,
		      "%s %s a device for LUN %u (%s) that %s; its writes %s refused%s",
		      h->initiator, idle ? "has not replaced" : "uses", u->lun, id->name,
		      other_disk ? "was created for another disk" : "is older than the disk's data",
		      problem.critical ? "were" : "will be", others);
}

void outdated_hosts_check(struct problem_list *problems)
{
	struct outdated_hosts all = { 0 };
	bool any = false;

	outdated_each(note_any, &any);
	if (!any)
		return;
	all.prs = query_prs(NULL, &all.nprs);
	outdated_each(note_device, &all);
	query_prs_free(all.prs, all.nprs);
	problems->incomplete |= all.incomplete;
	for (unsigned i = 0; i < all.n; i++) {
		raise_outdated(problems, &all.v[i]);
		json_decref(all.v[i].luns);
	}
	free(all.v);
}

static void add_name(void *names, const char *initiator)
{
	if (!json_has_text(names, initiator))
		json_array_append_new(names, json_text(initiator));
}

json_t *outdated_hosts_of(const struct lu *lu)
{
	json_t *names = json_array();

	if (!backend_busy(lu->be))
		outdated_each_host(lu, add_name, names);
	return names;
}
