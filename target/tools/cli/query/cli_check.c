/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/query/cli_check.h"

#include <stdlib.h>

#include "target/base/health.h"
#include "target/tools/cli/terminal/cli_table.h"

static void print(FILE *out, json_t *problems, json_t *worst, json_t *status)
{
	const size_t n = json_array_size(problems);
	json_t *luns = cli_at(status, "luns.total");
	const long long away = json_integer_value(cli_at(status, "luns.elsewhere"));

	fprintf(out, "HOLDFAST %s: ", health_name(health_level(worst)));
	if (worst)
		fputs(health_text(worst), out);
	else if (away)
		fprintf(out, "%lld LUNs are served here, %lld by other gateways",
			(long long)json_integer_value(luns) - away, away);
	else
		fprintf(out, "%lld LUNs are served", (long long)json_integer_value(luns));
	if (n > 1)
		fprintf(out, "; and %zu more", n - 1);
	if (status)
		fprintf(out, " | luns=%lld sessions=%lld;;;0;%lld commands=%lld",
			(long long)json_integer_value(luns),
			(long long)json_integer_value(cli_at(status, "sessions")),
			(long long)json_integer_value(cli_at(status, "sessions_max")),
			(long long)json_integer_value(cli_at(status, "tasks")));
	fputc('\n', out);
	for (size_t i = 0; n > 1 && i < n; i++) {
		const json_t *p = json_array_get(problems, i);

		fprintf(out, "%s: %s\n", health_name(health_level(p)), health_text(p));
	}
}

int cli_check(FILE *out, json_t *status)
{
	json_t *problems = health_problems(status), *worst = NULL, *p;
	enum health level;
	size_t i;

	if (!problems)
		abort();
	json_array_foreach(problems, i, p)
		if (health_level(p) > health_level(worst))
			worst = p;
	level = health_level(worst);
	if (out)
		print(out, problems, worst, status);
	json_decref(problems);
	return (int)level;
}
