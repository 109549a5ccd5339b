/* SPDX-License-Identifier: Apache-2.0 */
/* Part of cli_change.h: `host script`. */
#include <stdlib.h>
#include <string.h>

#include "target/base/json.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/tools/cli/query/cli_ask.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/init/connect.h"
#include "target/tools/txn/ops.h"

enum { EXIT_REFUSED = 1, EXIT_USAGE = 2 };

/* Returns ADDRESS:PORT... as a new string. port: from its colon on. */
static json_t *with_port(const char *address, const char *port)
{
	return json_sprintf(strchr(address, ':') ? "[%s]%s" : "%s%s", address, port);
}

static bool is_address(const char *text)
{
	json_t *portal = with_port(text, ":1");
	char why[200];
	const bool is = portal && json_string_length(portal) < CONFIG_ADDRESS_MAX &&
			text_is_address(json_string_value(portal), why, sizeof(why));

	json_decref(portal);
	return is;
}

static bool take_key(const struct txn_key *k, enum init_platform *platform, const char **address,
		     const char **network, struct txn_error *e)
{
	struct init_plan plan = { .platform = INIT_NO_PLATFORM };

	if (!strcmp(k->name, "platform") && !*platform && init_platform(&plan, k->value, e))
		*platform = plan.platform;
	else if (!strcmp(k->name, "address") && !*address && is_address(k->value))
		*address = k->value;
	else if (!strcmp(k->name, "network") && !*network)
		*network = k->value;
	else
		txn_fail_field(
			e, TXN_BAD_ARGUMENT, k->name,
			"unexpected argument '%.100s=%.100s' (expected platform=kvm|hyper-v, "
			"address=ADDRESS and network=NETWORK, each at most once)",
			k->name, k->value);
	return !e->kind;
}

/* A portal that listens on all addresses does not say which one the host can reach. */
static bool replace_wildcards(const json_t *logins, const char *address, struct txn_error *e)
{
	json_t *login, *portal;
	size_t i, k;

	json_array_foreach(json_object_get(logins, "logins"), i, login) {
		json_t *portals = json_object_get(login, "portals");

		json_array_foreach(portals, k, portal) {
			const char *text = json_string_value(portal) ?: "";

			if (strncmp(text, "0.0.0.0:", 8) != 0 && strncmp(text, "[::]:", 5) != 0)
				continue;
			if (!address)
				return txn_fail_field(
					e, TXN_BAD_ARGUMENT, "address",
					"a portal listens on all addresses (expected "
					"address=ADDRESS, at which the host reaches this server)");
			json_array_set_new(portals, k, with_port(address, strrchr(text, ':')));
		}
	}
	return true;
}

/* Returns whether it has printed the script. Otherwise *e is set, or a message was printed. */
static bool print_script(const struct cli_args *a, enum init_platform platform, const char *address,
			 const char *network, struct txn_error *e)
{
	json_t *rq = json_pack("{s:s, s:o}", "cmd", "host logins", "host", json_text(a->v[0]));
	json_t *answer = cli_ask(a->socket, rq), *logins = answer ? cli_result(answer) : NULL;
	json_t *script = logins && replace_wildcards(logins, address, e) &&
					 (!network || init_limit_logins(logins, network, e))
				 ? init_script(logins, platform, e)
				 : NULL;
	const bool printed = script;

	if (script && a->json)
		cli_show_json(stdout, script);
	else if (script)
		(void)fputs(json_get_text(script, "text"), stdout);
	json_decref(script);
	json_decref(answer);
	json_decref(rq);
	return printed;
}

int cli_host_script(const struct cli_args *a)
{
	enum init_platform platform = INIT_NO_PLATFORM;
	struct txn_key keys[CLI_ARGS_MAX];
	struct txn_error e = { TXN_OK };
	const char *address = NULL, *network = NULL;
	int status = cli_parse_keys(a, 1, keys);

	for (int i = 0; !status && i < a->n - 1; i++)
		status = take_key(&keys[i], &platform, &address, &network, &e) ? 0 : EXIT_USAGE;
	if (!status && !print_script(a, platform, address, network, &e))
		status = e.kind == TXN_BAD_ARGUMENT ? EXIT_USAGE : EXIT_REFUSED;
	cli_error_keep(&e);
	cli_print_error(&e);
	txn_error_free(&e);
	return status;
}
