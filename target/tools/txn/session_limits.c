/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/session_limits.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "target/config/config_logins.h"
#include "target/config/config_lookup.h"
#include "target/iscsi/name.h"
#include "target/tools/txn/txn_edit.h"
#include "target/tools/txn/txn_request.h"

struct session_counts {
	unsigned of_host;	  /* to one target; the most of any host with several per path */
	unsigned of_windows_host; /* to one target */
	unsigned of_windows_host_all; /* to all targets */
	unsigned of_target;	      /* on all gateways; the most of any target */
	unsigned of_server;
};

static bool has_several_per_path(const struct txn *t)
{
	const struct doc *d = &t->edit.doc;
	const yaml_node_t *hosts = doc_get(d, d->root, "hosts");

	for (unsigned i = 0; i < doc_count(hosts); i++) {
		const char *count = txn_text(t, doc_item(d, hosts, i), "sessions_per_path");

		if (count && strcmp(count, "1") != 0)
			return true;
	}
	return false;
}

static bool is_windows(const char *initiator)
{
	return !strncasecmp(initiator, IQN_WINDOWS, strlen(IQN_WINDOWS));
}

static bool has_windows_host(const struct txn *t)
{
	const struct doc *d = &t->edit.doc;
	const yaml_node_t *hosts = doc_get(d, d->root, "hosts");

	for (unsigned i = 0; i < doc_count(hosts); i++) {
		const yaml_node_t *names = doc_get(d, doc_item(d, hosts, i), "initiators");
		const char *first = doc_text(doc_count(names) ? doc_item(d, names, 0) : names);

		if (first && is_windows(first))
			return true;
	}
	return false;
}

static unsigned portals_of_other_gateways(struct txn *t)
{
	json_t *result = txn_request(t, json_pack("{s:s}", "cmd", "portal list"), &t->error);
	const size_t n = json_array_size(json_object_get(result, "other_gateways"));

	json_decref(result);
	return (unsigned)n;
}

static unsigned paths_to(const struct config *cfg, const struct config_target *t,
			 unsigned other_portals)
{
	return t->nportals + (config_target_is_shared(cfg, t) ? other_portals : 0);
}

static void count_windows_host(struct session_counts *c, const struct config *cfg,
			       const struct login_host *host, unsigned other_portals)
{
	char name[ISCSI_NAME_MAX + 1];
	unsigned all = 0;

	name_sample(host->initiators[0], name);
	/* With script_networks, it uses only some portals. `host script` counts them. */
	if (!is_windows(name) || host->nscript_networks)
		return;
	for (unsigned k = 0; k < cfg->ntargets; k++) {
		const struct config_target *t = &cfg->targets[k];
		const unsigned n =
			config_sessions_per_path(host, t) * paths_to(cfg, t, other_portals);

		if (config_admit(cfg, t, name, NULL, NULL).refused)
			continue;
		c->of_windows_host = MAX(c->of_windows_host, n);
		all += n;
	}
	c->of_windows_host_all = MAX(c->of_windows_host_all, all);
}

static struct session_counts count_sessions(const struct config *cfg, unsigned other_portals)
{
	struct session_counts c = { 0 };
	char name[ISCSI_NAME_MAX + 1];

	for (unsigned k = 0; k < cfg->ntargets; k++) {
		const struct config_target *t = &cfg->targets[k];
		const unsigned paths = paths_to(cfg, t, other_portals);
		unsigned per_portal = 0;

		for (unsigned i = 0; i < cfg->nhosts; i++) {
			const unsigned n = config_sessions_per_path(&cfg->hosts[i], t);

			name_sample(cfg->hosts[i].initiators[0], name);
			if (config_admit(cfg, t, name, NULL, NULL).refused)
				continue;
			per_portal += n;
			if (n > 1)
				c.of_host = MAX(c.of_host, n * paths);
		}
		c.of_target = MAX(c.of_target, per_portal * paths);
		c.of_server += per_portal * t->nportals;
	}
	for (unsigned i = 0; i < cfg->nhosts; i++)
		count_windows_host(&c, cfg, &cfg->hosts[i], other_portals);
	return c;
}

static void check_count(struct txn *t, unsigned was, unsigned is, unsigned limit, const char *whose,
			const char *reason)
{
	char effect[256];

	if (t->error.kind || is <= was || is <= limit)
		return;
	(void)snprintf(effect, sizeof(effect),
		       "%s would have up to %u sessions (expected at most %u, %s)", whose, is,
		       limit, reason);
	txn_confirm(t, "sessions_per_path", effect,
		    "give the hosts fewer sessions per path, portals or targets (or add --force)");
}

static void check_counts(struct txn *t, const struct config *before, const struct config *after)
{
	const unsigned others = after->cluster.name ? portals_of_other_gateways(t) : 0;
	const struct session_counts was = count_sessions(before, others);
	const struct session_counts is = count_sessions(after, others);

	check_count(t, was.of_windows_host, is.of_windows_host, WINDOWS_TARGET_SESSIONS_MAX,
		    "one host", "which is all that Windows can use for a disk");
	check_count(t, was.of_windows_host_all, is.of_windows_host_all, WINDOWS_SESSIONS_MAX,
		    "one host", "which is all that Windows can open");
	if (!has_several_per_path(t))
		return;
	check_count(t, was.of_host, is.of_host, PR_HOST_REGISTRANTS_WARN - 1, "one host",
		    "because each needs a registration for reservations");
	check_count(t, was.of_target, is.of_target, PR_REGISTRANTS_WARN - 1, "one target",
		    "because each needs a registration for reservations");
	check_count(t, was.of_server, is.of_server, after->limits.sessions, "this server",
		    "as set in limits.sessions");
}

bool txn_check_sessions(struct txn *t)
{
	struct config *before, *after;

	if (t->verbatim || !txn_is_edited(t))
		return true;
	if (!has_several_per_path(t) && !has_windows_host(t))
		return true;
	/* The commit reports a text that is invalid. */
	before = txn_parse_quietly(t, &t->before);
	after = txn_parse_quietly(t, &t->edit);
	if (before && after)
		check_counts(t, before, after);
	config_free(before);
	config_free(after);
	return !t->error.kind;
}
